//! One table of keys. What a key does, what the footer offers and what the help lists all come
//! from here, so they cannot disagree. The public paths are under `keymap`.

mod table;

use crate::tui::keys::key::Key;
use crate::tui::state::msg::Msg;
use crate::tui::state::view::action::Action;

pub use table::{ACTIONS, KEYMAP};

/// Where a key is pressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Context {
    /// Everywhere.
    Everywhere,
    /// The dashboard, with nothing over it.
    Dashboard,
    /// The command prompt.
    Prompt,
    /// A pane's filter, or a search in a text.
    Filter,
    /// Help, cards and other texts.
    Text,
    /// The settings.
    Settings,
    /// The question whether to leave a run.
    Leave,
    /// The list of scenarios.
    Picker,
}

impl Context {
    /// The heading of its keys in the help.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Everywhere => "Global",
            Self::Dashboard => "Dashboard",
            Self::Prompt => "Command prompt",
            Self::Filter => "Filter",
            Self::Text => "Help and output",
            Self::Settings => "Settings",
            Self::Leave => "Leaving a run",
            Self::Picker => "Scenario picker",
        }
    }

    /// Whether characters that no binding takes are typed.
    pub const fn types(self) -> bool {
        matches!(self, Self::Prompt | Self::Filter | Self::Picker)
    }
}

/// When a key does something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// Always.
    Always,
    /// While simulated time passes.
    Running,
    /// While the run goes to another moment.
    Seeking,
    /// While it waits.
    Paused,
    /// Before the run is over.
    Going,
    /// Unless the speed is real time already.
    NotRealTime,
    /// In panes that show one of several producers.
    SeveralProducers,
    /// While the focused pane stands among the others.
    Small,
    /// While the focused pane takes the whole screen.
    Expanded,
    /// In the expanded or plain dashboard where `Esc` closes something.
    Closable,
    /// In a run that was started from the list.
    FromPicker,

    /// While the run is one.
    Whole,
    /// While the run is split into two branches.
    Forked,
    /// While the focused pane has more lines than fit.
    Scrollable,
    /// While an answer to why lies on top.
    Explained,
    /// While what a tool printed lies on top, or the console's prompt is open.
    Printed,
    /// While the focused pane shows a table.
    Sortable,
    /// While a preset shows some of the panes only.
    InPreset,
    /// During the tour.
    Touring,
    /// While a rehearsal is under way.
    Rehearsing,
    /// In a rehearsal, decided or not.
    Rehearsal,
}

/// One line of the table.
#[derive(Clone, Debug)]
pub struct Binding {
    /// Where it works.
    pub context: Context,
    /// When it does something.
    pub when: When,
    /// The keys, any of them.
    pub keys: &'static [Key],
    /// The keys as people read them.
    pub shown: &'static str,
    /// What they mean.
    pub msg: Msg,
    /// What the help says; empty where the line before says it too.
    pub help: &'static str,
    /// What the footer says; empty when it says nothing.
    pub footer: &'static str,
    /// The keys as the footer shows them, which may speak for a neighbouring line too.
    pub footer_keys: &'static str,
}

/// The table, with the keys that somebody gave to its [`ACTIONS`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Keymap {
    rebound: Vec<(&'static Msg, Vec<Key>)>,
}

impl Keymap {
    /// Gives an action these keys in place of its own; none switches it off.
    pub fn bind(&mut self, action: &'static Msg, keys: Vec<Key>) {
        self.rebound.push((action, keys));
    }

    /// The keys of a line of the table.
    pub fn keys(&self, binding: &Binding) -> &[Key] {
        self.own(binding).unwrap_or(binding.keys)
    }

    /// The first of them, as people read it.
    pub fn shown(&self, binding: &Binding) -> String {
        match self.own(binding) {
            Some(keys) => keys.first().map(Key::to_string).unwrap_or_default(),
            None => binding.shown.to_owned(),
        }
    }

    /// The key of an action, for sentences that name it.
    pub fn key_of(&self, action: &Msg) -> String {
        binding_of(action).map_or_else(String::new, |binding| self.shown(binding))
    }

    /// The keys that the footer shows for a line, those of the neighbours that it speaks for too.
    pub fn footer_keys(&self, binding: &Binding) -> String {
        let now = |word: &str| {
            let mut lines = KEYMAP.iter().filter(|line| line.context == binding.context);
            lines
                .find(|line| line.shown == word)
                .map_or_else(|| word.to_owned(), |line| self.shown(line))
        };
        let words: Vec<String> = binding.footer_keys.split(' ').map(now).collect();
        words.join(" ")
    }

    /// Another line that has `key` on the dashboard, where `action` is to have it.
    pub fn rival(&self, action: &Msg, key: Key) -> Option<&'static Binding> {
        KEYMAP.iter().find(|line| {
            matches!(line.context, Context::Dashboard | Context::Everywhere)
                // These take a key for a moment only, or only where a line is typed.
                && !matches!(line.when, When::Seeking | When::Touring)
                && !matches!(line.msg, Msg::Edit(_))
                && line.msg != *action
                && self.keys(line).contains(&key)
        })
    }

    /// Keys are bound anew for the dashboard. Leaving follows wherever nothing is typed: who took
    /// `q` away must not leave by it from the help.
    fn own(&self, binding: &Binding) -> Option<&[Key]> {
        let follows = binding.msg == Msg::Quit
            && !matches!(binding.context, Context::Everywhere | Context::Prompt);
        let Some((_, keys)) = self.rebound.iter().find(|(msg, _)| **msg == binding.msg) else {
            // These defaults yield, because existing configuration files may use their keys.
            let yields =
                binding.context == Context::Dashboard && Action::of(&binding.msg).is_some();
            let mut taken = self.rebound.iter().flat_map(|(_, keys)| keys);
            return (yields && taken.any(|key| binding.keys.contains(key))).then_some(&[]);
        };
        (binding.context == Context::Dashboard || follows).then_some(keys)
    }
}

/// The line that says what an action does on the dashboard.
pub fn binding_of(action: &Msg) -> Option<&'static Binding> {
    KEYMAP
        .iter()
        .find(|line| line.context == Context::Dashboard && line.msg == *action)
}
