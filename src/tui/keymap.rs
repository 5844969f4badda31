//! One table of keys. What a key does, what the footer offers and what the help lists all come
//! from here, so they cannot disagree.

mod table;

use crossterm::event::{KeyCode, KeyEvent};

use crate::tui::key::Key;
use crate::tui::line_edit::Edit;
use crate::tui::model::{Detail, Layer, Model, Origin, Rehearsing, Sheet};
use crate::tui::msg::{Life, Msg};
use crate::tui::pace::{Motion, Speed};
use crate::tui::preset::Preset;
use crate::tui::view::action::Action;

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

    /// The context of what lies on top.
    pub const fn of(layer: &Layer) -> Self {
        match layer {
            Layer::None => Self::Dashboard,
            Layer::Sheet(_) => Self::Text,
            Layer::Settings(_) => Self::Settings,
            Layer::Prompt => Self::Prompt,
            Layer::Filter | Layer::Search(_) => Self::Filter,
            Layer::Leave => Self::Leave,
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
    /// While what a tool printed lies on top.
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

impl When {
    /// Whether that is so now.
    pub fn holds(self, model: &Model) -> bool {
        match self {
            Self::Always => true,
            Self::Running => model.life == Life::Going && model.pace.motion == Motion::Running,
            Self::Seeking => matches!(model.pace.motion, Motion::Seeking(_)),
            Self::Paused => model.life == Life::Going && model.pace.motion == Motion::Paused,
            Self::Going => model.life == Life::Going,
            Self::NotRealTime => model.life == Life::Going && model.pace.speed != Speed::REAL,
            Self::SeveralProducers => model.producers > 1 && model.focus.is_of_one_producer(),
            Self::Small => model.detail == Detail::Dashboard,
            Self::Expanded => model.detail == Detail::Expanded,
            Self::Closable => {
                model.detail == Detail::Expanded || !model.filter.is_empty() || model.can_go_up()
            }
            Self::Whole => model.fork.is_none(),
            Self::Forked => model.fork.is_some(),
            Self::FromPicker => model.origin == Origin::Picker,
            Self::Rehearsing => model.rehearsing == Rehearsing::UnderWay,
            Self::Rehearsal => model.rehearsing != Rehearsing::Not,
            Self::Explained => matches!(model.layer, Layer::Sheet(Sheet::Why(_))),
            Self::Printed => matches!(model.layer, Layer::Sheet(Sheet::Output(_))),
            Self::Sortable => !model.listing.columns().is_empty(),
            Self::InPreset => model.settings.preset != Preset::Overview,
            Self::Touring => model.tour.is_some(),
            Self::Scrollable => {
                model.extents[model.focus.index()].scroll_max() > 0 || !model.view().rows.is_empty()
            }
        }
    }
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
        let follows = binding.msg == Msg::Quit && binding.context != Context::Everywhere;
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

/// The message of a key in a context, if it means anything there. A key that is bound for another
/// state (`When`) still means what its table line says, except that lines that hold come first.
pub fn lookup(context: Context, model: Option<&Model>, event: &KeyEvent) -> Option<Msg> {
    let pressed = Key::from(event);
    let here = |binding: &&Binding| {
        (binding.context == context || binding.context == Context::Everywhere)
            && keys(binding, model).contains(&pressed)
            && is_so(binding.when, model)
            && (context.types() || !matches!(binding.msg, Msg::Edit(_)))
    };
    if let Some(binding) = KEYMAP.iter().find(here) {
        return Some(binding.msg.clone());
    }
    match (context.types(), pressed.code) {
        (true, KeyCode::Char(c)) if pressed.modifiers.is_empty() => {
            Some(Msg::Edit(Edit::Insert(c)))
        }
        _ => None,
    }
}

/// The bindings that do something in a context now, for the footer.
pub fn offered(context: Context, model: Option<&Model>) -> impl Iterator<Item = &'static Binding> {
    KEYMAP.iter().filter(move |binding| {
        binding.context == context
            && !binding.footer.is_empty()
            && !(matches!(binding.msg, Msg::Preset(_) | Msg::AskWhy)
                && model.is_some_and(Model::is_on_call))
            && Action::of(&binding.msg)
                .zip(model)
                .is_none_or(|(action, model)| action.is_offered(model))
            && !keys(binding, model).is_empty()
            && is_so(binding.when, model)
    })
}

/// Whether a binding does something now. Where no run is shown, no run goes anywhere.
fn is_so(when: When, model: Option<&Model>) -> bool {
    model.map_or(when != When::Seeking, |model| when.holds(model))
}

fn keys<'a>(binding: &Binding, model: Option<&'a Model>) -> &'a [Key] {
    model.map_or(binding.keys, |model| model.settings.keymap.keys(binding))
}

#[cfg(test)]
mod tests {
    use crossterm::event::KeyModifiers;

    use super::*;
    use crate::command::screen::Moment;
    use crate::tui::seek::Target;

    fn pressed(code: KeyCode, modifiers: KeyModifiers) -> KeyEvent {
        KeyEvent::new(code, modifiers)
    }

    #[test]
    fn no_key_means_two_things_in_one_place_and_state() {
        for (place, one) in KEYMAP.iter().enumerate() {
            for other in &KEYMAP[place + 1..] {
                let shared = one.keys.iter().any(|key| other.keys.contains(key));
                let same = one.context == other.context && one.when == other.when;
                assert!(
                    !(shared && same),
                    "{} and {}: {}",
                    one.shown,
                    other.shown,
                    one.help
                );
            }
        }
    }

    #[test]
    fn shift_is_part_of_a_character() {
        let question = pressed(KeyCode::Char('?'), KeyModifiers::SHIFT);
        assert_eq!(lookup(Context::Dashboard, None, &question), Some(Msg::Help));
        let back = pressed(KeyCode::BackTab, KeyModifiers::SHIFT);
        assert_eq!(
            lookup(Context::Dashboard, None, &back),
            Some(Msg::FocusPrevious)
        );
    }

    #[test]
    fn letters_are_typed_where_a_line_is_typed_and_control_keys_are_not() {
        let q = pressed(KeyCode::Char('q'), KeyModifiers::NONE);
        assert_eq!(lookup(Context::Dashboard, None, &q), Some(Msg::Quit));
        assert_eq!(
            lookup(Context::Prompt, None, &q),
            Some(Msg::Edit(Edit::Insert('q')))
        );
        let control_c = pressed(KeyCode::Char('c'), KeyModifiers::CONTROL);
        for context in [
            Context::Prompt,
            Context::Filter,
            Context::Text,
            Context::Leave,
        ] {
            assert_eq!(lookup(context, None, &control_c), Some(Msg::Quit));
        }
        let unbound = pressed(KeyCode::Char('x'), KeyModifiers::CONTROL);
        assert_eq!(lookup(Context::Prompt, None, &unbound), None);
    }

    #[test]
    fn editing_keys_do_nothing_where_no_line_is_typed() {
        let home = pressed(KeyCode::Home, KeyModifiers::NONE);
        assert_eq!(
            lookup(Context::Dashboard, None, &home),
            Some(Msg::Seek(Target::Moment(Moment::START)))
        );
        let backspace = pressed(KeyCode::Backspace, KeyModifiers::NONE);
        assert_eq!(lookup(Context::Dashboard, None, &backspace), None);
    }

    #[test]
    fn escape_never_quits() {
        for binding in KEYMAP {
            let is_escape = binding.keys.iter().any(|key| key.code == KeyCode::Esc);
            assert!(!is_escape || binding.msg != Msg::Quit);
        }
    }
}
