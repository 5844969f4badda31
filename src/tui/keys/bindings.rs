//! The dashboard's key binding types, and the user's rebindings. Key dispatch, the footer and the
//! help all read one table, so they cannot disagree. The public paths are under `keymap`.

mod table;

use crate::tui::keys::key::Key;
use crate::tui::state::msg::Msg;
use crate::tui::state::view::action::Action;

pub use table::{ACTIONS, KEYMAP};

/// The part of the UI that receives a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Context {
    /// Every context.
    Everywhere,
    /// The dashboard, with no overlay open.
    Dashboard,
    /// The command prompt.
    Prompt,
    /// A pane's filter, or a search in a text.
    Filter,
    /// Help, cards and other texts.
    Text,
    /// The settings overlay.
    Settings,
    /// The confirmation before leaving a run.
    Leave,
    /// The scenario picker.
    Picker,
}

impl Context {
    /// The heading of this context's keys in the help.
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

    /// Whether unbound characters are inserted as text.
    pub const fn types(self) -> bool {
        matches!(self, Self::Prompt | Self::Filter | Self::Picker)
    }
}

/// The condition under which a binding is active.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// Always.
    Always,
    /// While the run is playing.
    Running,
    /// While the run seeks to another time.
    Seeking,
    /// While the run is paused.
    Paused,
    /// Before the run is over.
    Going,
    /// Unless the speed is real time already.
    NotRealTime,
    /// In panes that show one of several producers.
    SeveralProducers,
    /// While the focused pane is not expanded.
    Small,
    /// While the focused pane takes the whole screen.
    Expanded,
    /// While `Esc` has something to close: an expanded pane, a filter, a selection or a drill-down.
    Closable,
    /// In a run that was started from the picker.
    FromPicker,

    /// While the run is not forked.
    Whole,
    /// While the run is split into two branches.
    Forked,
    /// While the focused pane has more lines than fit.
    Scrollable,
    /// While a why explanation is open.
    Explained,
    /// While a tool's output or the console's prompt is open.
    Printed,
    /// While the focused pane shows a table.
    Sortable,
    /// While a preset shows some of the panes only.
    InPreset,
    /// During the tour.
    Touring,
    /// While a rehearsal is in progress.
    Rehearsing,
    /// In a rehearsal, including its briefing and after its end.
    Rehearsal,
}

/// One row of the key table.
#[derive(Clone, Debug)]
pub struct Binding {
    /// The context in which the binding applies.
    pub context: Context,
    /// The condition under which the binding is active.
    pub when: When,
    /// The default keys, any of which triggers the binding.
    pub keys: &'static [Key],
    /// The keys' display label.
    pub shown: &'static str,
    /// The message that the keys send.
    pub msg: Msg,
    /// The help text; empty if another row covers this one.
    pub help: &'static str,
    /// The footer label; empty if the footer omits the binding.
    pub footer: &'static str,
    /// The keys shown in the footer, which may include those of a related row.
    pub footer_keys: &'static str,
}

/// The key table, with the user's rebindings of [`ACTIONS`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Keymap {
    rebound: Vec<(&'static Msg, Vec<Key>)>,
}

impl Keymap {
    /// Replaces an action's default keys. An empty list unbinds it.
    pub fn bind(&mut self, action: &'static Msg, keys: Vec<Key>) {
        self.rebound.push((action, keys));
    }

    /// The effective keys of a binding.
    pub fn keys(&self, binding: &Binding) -> &[Key] {
        self.rebound_keys(binding).unwrap_or(binding.keys)
    }

    /// The display label of a binding's first effective key.
    pub fn shown(&self, binding: &Binding) -> String {
        match self.rebound_keys(binding) {
            Some(keys) => keys.first().map(Key::to_string).unwrap_or_default(),
            None => binding.shown.to_owned(),
        }
    }

    /// The label of an action's key, for use in messages.
    pub fn key_of(&self, action: &Msg) -> String {
        binding_of(action).map_or_else(String::new, |binding| self.shown(binding))
    }

    /// The effective keys that the footer shows for a binding, including those of related rows.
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

    /// Another dashboard binding that would conflict if `action` were bound to `key`.
    pub fn rival(&self, action: &Msg, key: Key) -> Option<&'static Binding> {
        KEYMAP.iter().find(|line| {
            matches!(line.context, Context::Dashboard | Context::Everywhere)
                // These hold a key only briefly, or only while text is being edited.
                && !matches!(line.when, When::Seeking | When::Touring)
                && !matches!(line.msg, Msg::Edit(_))
                && line.msg != *action
                && self.keys(line).contains(&key)
        })
    }

    /// The user's keys for a binding, if rebound. Rebinding affects the dashboard context. Quit
    /// also follows in overlays, so that a user who unbound `q` cannot quit with it from the help.
    fn rebound_keys(&self, binding: &Binding) -> Option<&[Key]> {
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

/// The dashboard binding of an action.
pub fn binding_of(action: &Msg) -> Option<&'static Binding> {
    KEYMAP
        .iter()
        .find(|line| line.context == Context::Dashboard && line.msg == *action)
}
