//! The dashboard's key binding types, and the user's rebindings. Key dispatch, the footer and the
//! help all read one table, so they cannot disagree.

mod table;

use crate::tui::keys::key::Key;
use crate::tui::state::msg::Msg;

pub(crate) use table::ACTIONS;
pub use table::BINDINGS;

/// The part of the UI that receives a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Context {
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
pub(crate) enum When {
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

/// What a binding does if the configuration file gives one of its default keys to another action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Conflict {
    /// The file is refused.
    Refuses,
    /// The binding has no keys. A new binding yields, because stored files may use its key.
    Yields,
}

/// One row of the key table.
#[derive(Clone, Debug)]
pub struct Binding {
    /// The context in which the binding applies.
    pub(crate) context: Context,
    /// The condition under which the binding is active.
    pub(crate) when: When,
    /// The default keys, any of which triggers the binding.
    pub(crate) keys: &'static [Key],
    /// The keys' display label.
    pub(crate) label: &'static str,
    /// The message that the keys send.
    pub(crate) msg: Msg,
    /// The help text; empty if another row covers this one.
    pub help: &'static str,
    /// The footer label; empty if the footer omits the binding.
    pub(crate) footer: &'static str,
    /// The keys shown in the footer, which may include those of a related row.
    pub(crate) footer_keys: &'static str,
    pub(crate) conflict: Conflict,
}

/// The key table, with the user's rebindings.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Keymap {
    rebound: Vec<(Msg, Vec<Key>)>,
}

impl Keymap {
    /// Replaces the default keys of an input. An empty list unbinds it.
    pub(crate) fn rebind(&mut self, msg: Msg, keys: Vec<Key>) {
        self.rebound.push((msg, keys));
    }

    /// The user's keys for a binding, or else its default keys.
    pub(crate) fn effective_keys(&self, binding: &Binding) -> &[Key] {
        self.rebound_keys(binding).unwrap_or(binding.keys)
    }

    /// The display label of a binding's first effective key.
    pub(crate) fn label(&self, binding: &Binding) -> String {
        match self.rebound_keys(binding) {
            Some(keys) => keys.first().map(Key::to_string).unwrap_or_default(),
            None => binding.label.to_owned(),
        }
    }

    /// The label of the dashboard key that sends `msg`, for use in messages.
    pub(crate) fn label_of(&self, msg: &Msg) -> String {
        dashboard_binding(msg).map_or_else(String::new, |binding| self.label(binding))
    }

    /// The effective keys that the footer shows for a binding, including those of related rows.
    pub(crate) fn footer_label(&self, binding: &Binding) -> String {
        let now = |word: &str| {
            BINDINGS
                .iter()
                .find(|row| row.context == binding.context && row.label == word)
                .map_or_else(|| word.to_owned(), |row| self.label(row))
        };
        let words: Vec<String> = binding.footer_keys.split(' ').map(now).collect();
        words.join(" ")
    }

    /// Whether `binding` would conflict if `msg` were bound to `key` on the dashboard.
    pub(crate) fn conflicts(&self, binding: &Binding, msg: &Msg, key: Key) -> bool {
        // The arrows choose a producer only where they do not seek.
        let share_arrows = |seek: &Msg, other: &Msg| {
            matches!(seek, Msg::SeekBack | Msg::SeekAhead)
                && matches!(other, Msg::ProducerNext | Msg::ProducerPrevious)
        };
        matches!(binding.context, Context::Dashboard | Context::Everywhere)
            && !share_arrows(msg, &binding.msg)
            && !share_arrows(&binding.msg, msg)
            // These hold a key only briefly, or only while text is being edited.
            && !matches!(binding.when, When::Seeking | When::Touring)
            && !matches!(binding.msg, Msg::Edit(_))
            && binding.msg != *msg
            && self.effective_keys(binding).contains(&key)
    }

    /// The user's keys for a binding, if rebound. Rebinding affects the dashboard context. Quit
    /// also follows in overlays, so that a user who unbound `q` cannot quit with it from the help.
    fn rebound_keys(&self, binding: &Binding) -> Option<&[Key]> {
        let follows = binding.msg == Msg::Quit
            && !matches!(binding.context, Context::Everywhere | Context::Prompt);
        let Some((_, keys)) = self.rebound.iter().find(|(msg, _)| *msg == binding.msg) else {
            let yields = binding.conflict == Conflict::Yields;
            let mut taken = self.rebound.iter().flat_map(|(_, keys)| keys);
            return (yields && taken.any(|key| binding.keys.contains(key))).then_some(&[]);
        };
        (binding.context == Context::Dashboard || follows).then_some(keys)
    }
}

/// The dashboard binding that sends `msg`.
pub(crate) fn dashboard_binding(msg: &Msg) -> Option<&'static Binding> {
    BINDINGS
        .iter()
        .find(|row| row.context == Context::Dashboard && row.msg == *msg)
}
