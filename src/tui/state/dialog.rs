//! The state of the dashboard's two dialogs, the producer controls and the action menu. Each is a
//! searchable list, which is open while the run continues.
//!
//! A dialog takes the keys that it knows; all others keep their meaning on the dashboard.

pub(crate) mod controls;
pub(crate) mod menu;
pub(crate) mod steps;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use crate::command;
use crate::command::prompt::table::Change;
use crate::session::Session;
use crate::session::undo::TypedChange;
use crate::sim::ids::ProducerIndex;
use crate::tui::keys::key::Key;
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::state::msg::Msg;
use crate::tui::state::scroll::Scroll;
use controls::Control;
use menu::Menu;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Dialog {
    pub(crate) kind: Kind,
    pub(crate) search: LineEdit,
    /// Whether characters go into `search`.
    pub(crate) is_searching: bool,
    /// An index into the rows that match `search`.
    pub(crate) selected: usize,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Kind {
    Controls(Controls),
    Menu(Menu),
}

/// The edits made since the controls were opened.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Controls {
    pub(crate) producer: ProducerIndex,
    pub(crate) mode: Mode,
    pub(crate) edits: Vec<Edited>,
    /// The edits that [`Mode::Live`] has deployed, the latest last.
    pub(crate) applied: Vec<Edited>,
    /// The command that deployed the last of them.
    pub(crate) last_change: Option<TypedChange>,
    /// Why the edits cannot be applied.
    pub(crate) error: Option<String>,
    /// Whether the run is a what-if of these edits.
    pub(crate) has_replayed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// Every change replays the run.
    WhatIf,
    /// Enter deploys all changes together.
    Apply,
    /// Every change is deployed at once.
    Live,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Edited {
    pub(crate) control: Control,
    pub(crate) original: String,
    pub(crate) value: String,
}

impl Dialog {
    pub(crate) fn new(kind: Kind) -> Self {
        Self {
            kind,
            search: LineEdit::default(),
            is_searching: false,
            selected: 0,
        }
    }

    /// The message of a key that means something else here than on the dashboard.
    pub(crate) fn meaning(event: &KeyEvent) -> Option<Msg> {
        let key = Key::from(event);
        Some(match key.code {
            _ if key.modifiers.contains(KeyModifiers::SHIFT) => return None,
            KeyCode::Up => Msg::Scroll(Scroll::Up),
            KeyCode::Down => Msg::Scroll(Scroll::Down),
            KeyCode::PageUp => Msg::Scroll(Scroll::PageUp),
            KeyCode::PageDown => Msg::Scroll(Scroll::PageDown),
            KeyCode::Left => Msg::ValuePrevious,
            KeyCode::Right => Msg::ValueNext,
            KeyCode::Tab | KeyCode::BackTab => Msg::Complete,
            KeyCode::Enter => Msg::Accept,
            KeyCode::Esc => Msg::Close,
            _ => return None,
        })
    }

    /// The key hints for the footer.
    pub(crate) fn keys(&self) -> &'static [(&'static str, &'static str)] {
        match &self.kind {
            Kind::Menu(_) => &[
                ("Up Down", "select"),
                ("Enter", "choose"),
                ("Left", "all targets"),
                (":", "edit"),
                ("/", "search"),
                ("Esc", "close"),
            ],
            Kind::Controls(controls) if controls.mode == Mode::WhatIf => &[
                ("Left Right", "change"),
                ("Up Down", "setting"),
                ("Tab", "apply now"),
                ("/", "search"),
                ("Esc", "close"),
                (":", "type a value"),
            ],
            Kind::Controls(controls) if controls.mode == Mode::Live => &[
                ("Left Right", "change"),
                ("Up Down", "setting"),
                ("Tab", "what if"),
                ("/", "search"),
                ("Esc", "close"),
                (":", "type a value"),
            ],
            Kind::Controls(_) => &[
                ("Left Right", "change"),
                ("Enter", "deploy"),
                ("Tab", "what if"),
                ("/", "search"),
                ("Esc", "cancel"),
                (":", "type a value"),
                ("Up Down", "setting"),
            ],
        }
    }

    /// Moves the selection among `rows` rows; single steps wrap around.
    pub(crate) fn select(&mut self, by: Scroll, rows: usize) {
        const PAGE: usize = 8;
        let last = rows.saturating_sub(1);
        self.selected = match by {
            Scroll::Up => self.selected.checked_sub(1).unwrap_or(last),
            Scroll::Down => (self.selected + 1) % (last + 1),
            Scroll::PageUp => self.selected.saturating_sub(PAGE),
            Scroll::PageDown => (self.selected + PAGE).min(last),
        };
    }
}

impl Controls {
    pub(crate) fn edited(&self, key: &str) -> Option<&Edited> {
        let mut all = self.edits.iter().chain(&self.applied);
        all.find(|it| it.control.key == key)
    }

    /// The edited value of a setting, or else its current one.
    pub(crate) fn value(&self, control: &Control, session: &Session) -> String {
        let edited = self.edited(&control.key).map(|it| it.value.clone());
        edited.unwrap_or_else(|| control.value(session, self.producer))
    }

    pub(crate) fn changes(&self) -> Vec<Change> {
        let change = |it: &Edited| (it.control.key.clone(), it.value.clone());
        self.edits.iter().map(change).collect()
    }

    /// The prompt command that makes these changes to the named producer.
    pub(crate) fn command(&self, name: &str, changes: &[Change]) -> String {
        let verb = match (self.mode, changes) {
            // A new rate needs no restart.
            (Mode::Apply | Mode::Live, [(key, rate)]) if key == "rate" => {
                return command::join(&["rate", name, rate]);
            }
            (Mode::Apply | Mode::Live, [(path, count)]) if grown(path).is_some() => {
                let topic = grown(path).unwrap_or_default();
                let arguments = command::join(&["--topic", topic, "--partitions", count]);
                return format!("kafka-topics.sh {} --alter {arguments}", menu::BOOTSTRAP);
            }
            (Mode::Apply | Mode::Live, _) => "deploy",
            (Mode::WhatIf, _) => "what-if",
        };
        let changes: Vec<_> = changes
            .iter()
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        let words: Vec<_> = [verb, name]
            .into_iter()
            .chain(changes.iter().map(String::as_str))
            .collect();
        command::join(&words)
    }
}

/// `events` of `topic.events.partitions`.
fn grown(path: &str) -> Option<&str> {
    path.strip_prefix("topic.")?.strip_suffix(".partitions")
}
