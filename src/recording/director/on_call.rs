//! Replays a rehearsal attempt for `kdrill record`: the briefing, each command with its output, and
//! the debrief.

use super::{Action, BEFORE_ENTER, Director, READING, Style};
use crate::recording::journal::Journal;
use crate::recording::spec::RecordingSpec;
use crate::rehearsal::Verdict;
use crate::rehearsal::result_note::ResultNote;
use crate::secrets::Syntax;
use crate::session::Session;
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::scroll::Scroll;
use crate::tui::state::sheet::Sheet;
use crate::tui::{Patience, Run};

/// Simulated seconds per second of the recording between two commands.
const IDLE_SPEED: f64 = 64.0;
/// Longer commands are pasted.
const TYPED_BYTES_MAX: usize = 100;

impl Director {
    /// `session` is at its first page, and `journal` has the lines of the attempt.
    pub(in crate::recording) fn on_call(
        mut session: Session,
        journal: Journal,
        spec: &RecordingSpec,
    ) -> Self {
        for (_, line) in &journal {
            // Beyond the limit on secrets, the prompt refuses the line and masks those it
            // recognizes.
            let _is_known = session.secrets().learn(line, Syntax::Command);
        }
        let speed = Speed::nearest(IDLE_SPEED);
        let mut run =
            Run::new(session, spec.settings.clone(), speed, Origin::CommandLine).briefed();
        run.open_console();
        run.send(FrontEndMsg::UseIndirectControls);
        run.patience = Patience::Whole;
        let mut director = Self::of(run, journal, spec);
        director.style = Style::Attempt;
        director
            .aside
            .actions
            .extend([Action::Wait(READING), Action::Read]);
        director
    }

    /// The result in the debrief, once that is shown.
    pub(in crate::recording) fn result(&self) -> Option<ResultNote> {
        let review = self.run.model.rehearsal.debrief.as_ref();
        review.map(ResultNote::of)
    }

    /// Queues the next line if it is due, or the next page of the debrief.
    pub(super) fn take_attempt(&mut self) {
        let model = &self.run.model;
        let session = &self.run.session;
        let actions = &mut self.aside.actions;
        if model.rehearsal.debrief.is_some() {
            let is_shown = model.layer == Layer::Sheet(Sheet::Debrief);
            if is_shown && model.sheet.scroll < model.sheet.extent.scroll_max() {
                actions.extend([
                    Action::Wait(READING),
                    Action::Tell(Msg::Scroll(Scroll::PageDown)),
                ]);
            }
            self.to = session.now();
            return;
        }
        let is_decided = session.verdict() != Verdict::UnderWay;
        // After the verdict, only the diagnosis counts, but a saved attempt is played to its end.
        let is_cut = is_decided && !session.attempt().is_saved;
        let line = match self.journal.pop_front() {
            Some((_, line)) if is_cut && line.starts_with("diagnose ") => line,
            Some(_) if is_cut => return actions.push_back(Action::Pause),
            Some((at, line)) if at <= session.now() || session.is_over() => line,
            Some(later) => {
                // The question for the diagnosis pauses the run.
                if is_decided && model.playback.pace.motion == Motion::Paused {
                    actions.push_back(Action::Resume(Speed::nearest(IDLE_SPEED)));
                }
                return self.journal.push_front(later);
            }
            None if session.awaits_diagnosis() => "give-up".to_owned(),
            None => return,
        };
        if model.layer != Layer::None {
            actions.push_back(Action::Read);
        }
        actions.push_back(Action::Tell(Msg::OpenPrompt));
        if line.len() > TYPED_BYTES_MAX || line.contains(char::is_control) {
            actions.push_back(Action::Tell(Msg::Paste(line)));
        } else {
            actions.extend(line.chars().map(Action::Type));
        }
        actions.extend([
            Action::Wait(BEFORE_ENTER),
            Action::Tell(Msg::Accept),
            Action::Wait(READING),
            Action::Resume(Speed::nearest(IDLE_SPEED)),
        ]);
    }

    /// Closes whatever a command has opened and lets time pass, unless the debrief is shown.
    pub(super) fn resume(&mut self, speed: Speed) {
        if self.run.model.rehearsal.debrief.is_none() {
            if self.run.model.layer != Layer::None {
                self.tell(Msg::Close);
            }
            self.aside.actions.push_front(Action::Play(speed));
        }
    }
}
