//! What a person has done on the dashboard, so that the session can be saved as a demo afterwards.
//! It stays in memory, and holds secrets as they were typed.

use std::time::Duration;

use tokio::time::Instant;

use crate::command::screen::Moment;
use crate::scenario::Scenario;
use crate::sim::time::SimTime;
use crate::tui::keys::bindings::BINDINGS;
use crate::tui::keys::key::Key;
use crate::tui::run::Run;
use crate::tui::state::footer::Trouble;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::pace::Motion;
use crate::tui::state::seek::Target;

pub(crate) struct InputLog {
    /// The run before the first input.
    pub(crate) first: Run,
    pub(crate) entries: Vec<Entry>,
    /// The result of each time that a restart loaded the scenario.
    pub(crate) loads: Vec<Result<Scenario, String>>,
    /// The last input, or the last frame in which simulated time passed.
    still_since: Instant,
    /// Whether the run has played since the last input.
    has_played: bool,
}

#[derive(Clone)]
pub(crate) enum Gesture {
    Key(Key),
    Paste(String),
    /// A click on the timeline.
    Seek(SimTime),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// It changes the input at the prompt, in a way that its key determines.
    Edit,
    /// It fills the prompt from the history or the clipboard, which a replay lacks.
    Recall,
    /// It opens or closes the prompt, or saves a demo.
    Prompt,
    Other,
}

#[derive(Clone)]
pub(crate) struct Entry {
    /// `None` if the inputs before it determine the simulated time.
    pub(crate) at: Option<SimTime>,
    /// The real time for which the screen stood still before it.
    pub(crate) pause: Duration,
    pub(crate) gesture: Gesture,
    pub(crate) kind: Kind,
    pub(crate) was_moving: bool,
    pub(crate) was_typing: bool,
    pub(crate) result: Outcome,
}

/// What an input led to.
#[derive(Clone, Default)]
pub(crate) struct Outcome {
    pub(crate) is_typing: bool,
    /// The input at the prompt.
    pub(crate) prompt: String,
    /// The number of its characters after the cursor.
    pub(crate) after_cursor: usize,
    pub(crate) command: Option<String>,
    /// The simulated time at which the user interrupted it.
    pub(crate) stopped_at: Option<SimTime>,
    /// The result of writing a file.
    pub(crate) reply: Option<Result<String, Trouble>>,
}

impl InputLog {
    pub(crate) fn new(run: &Run) -> Self {
        Self {
            first: run.clone(),
            entries: Vec::new(),
            loads: Vec::new(),
            still_since: Instant::now(),
            has_played: false,
        }
    }

    /// The entry of an input that `run` is about to handle; `None` if a replay does not need it.
    /// `key` is the key that was pressed, if one was.
    pub(crate) fn prepare(&mut self, run: &Run, msg: &Msg, key: Option<Key>) -> Option<Entry> {
        let model = &run.model;
        let gesture = match (key, msg) {
            (Some(key), _) => Gesture::Key(key),
            (_, Msg::Frame(_)) => {
                self.has_played |= model.playback.pace.motion == Motion::Running;
                self.still_since = Instant::now();
                return None;
            }
            (_, Msg::Paste(text)) if run.is_typing() => Gesture::Paste(text.clone()),
            (_, Msg::Seek(Target::Moment(Moment::At(at)))) => Gesture::Seek(*at),
            _ => Gesture::Key(key_for(msg, run)?),
        };
        let kind = match msg {
            Msg::OpenPrompt => Kind::Prompt,
            _ if model.layer != Layer::Prompt => Kind::Other,
            Msg::Edit(_) | Msg::Complete | Msg::Accept => Kind::Edit,
            Msg::HistoryOlder | Msg::HistoryNewer | Msg::Paste(_) => Kind::Recall,
            Msg::Close | Msg::Quit => Kind::Prompt,
            _ => Kind::Other,
        };
        // The end card seeks twice, and a time in its second seek would stop the first.
        let was_moving = run.is_moving() && model.end_card().is_none_or(|it| it.is_trying);
        let has_played = std::mem::take(&mut self.has_played);
        Some(Entry {
            at: (has_played || was_moving).then(|| run.session.now()),
            pause: if was_moving {
                Duration::ZERO
            } else {
                self.still_since.elapsed()
            },
            gesture,
            kind,
            was_moving,
            was_typing: run.is_typing(),
            result: Outcome::default(),
        })
    }

    /// Adds the entry of an input that `run` has handled with these `effects`.
    pub(crate) fn push(&mut self, mut entry: Entry, run: &Run, effects: &[Effect]) {
        let result = &mut entry.result;
        result.is_typing = run.is_typing();
        result.prompt = run.model.prompt.whole();
        result.after_cursor = run.model.prompt.line.after_cursor().chars().count();
        result.command = effects.iter().find_map(|effect| match effect {
            Effect::Remember(line) => Some(line.clone()),
            _ => None,
        });
        entry.kind = match &run.model.front_end.save {
            Some(request) if request.demo().is_some() => Kind::Prompt,
            _ if result.command.is_some() => Kind::Other,
            _ if entry.kind == Kind::Edit && !result.is_typing => Kind::Prompt,
            _ => entry.kind,
        };
        self.entries.push(entry);
        self.still_since = Instant::now();
    }

    /// Notes the result of the file that the last input wrote.
    pub(crate) fn reply(&mut self, reply: Result<String, Trouble>) {
        if let Some(entry) = self.entries.last_mut() {
            entry.result.reply = Some(reply);
        }
        self.still_since = Instant::now();
    }
}

/// A key that does what the mouse did.
fn key_for(msg: &Msg, run: &Run) -> Option<Key> {
    BINDINGS
        .iter()
        .filter(|it| it.msg == *msg)
        .flat_map(|it| run.model.settings.keymap.effective_keys(it))
        .copied()
        .find(|&key| run.input_of(&key.into()).as_ref() == Some(msg))
}
