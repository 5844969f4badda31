//! Key dispatch of the dashboard: maps a key press to a message in the current UI state, and
//! selects the key hints for the footer.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use crate::command::screen::preset::Preset;
use crate::session::live::TIME_IS_REAL;
use crate::tui::keys::bindings::{BINDINGS, Binding, When};
use crate::tui::keys::key::Key;
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::footer::Trouble;
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::Msg;
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::panes::Detail;
use crate::tui::state::playback::{Life, TimeSource};
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::sheet::Sheet;

pub(crate) use crate::tui::keys::bindings::Context;

impl Context {
    /// The key context of the topmost layer.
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
}

impl When {
    /// Whether the condition holds for `model`.
    pub fn holds(self, model: &Model) -> bool {
        match self {
            Self::Always => true,
            Self::Running => {
                model.playback.life == Life::Going && model.playback.pace.motion == Motion::Running
            }
            Self::Seeking => matches!(model.playback.pace.motion, Motion::Seeking(_)),
            Self::Paused => {
                model.playback.life == Life::Going && model.playback.pace.motion == Motion::Paused
            }
            Self::Going => model.playback.life == Life::Going,
            Self::NotRealTime => {
                model.playback.life == Life::Going
                    && (model.playback.pace.speed != Speed::REAL || model.playback.pacing.is_some())
            }
            // Left and Right also pan the log view.
            Self::SeveralProducers => {
                (model.panes.producers > 1 && model.panes.focus.is_of_one_producer())
                    || model.panes.is_reading_log()
            }
            Self::Small => model.panes.detail == Detail::Dashboard,
            Self::Expanded => model.panes.detail == Detail::Expanded,
            Self::Closable => {
                model.panes.detail == Detail::Expanded
                    || !model.panes.filter.is_empty()
                    || model.panes.can_go_up()
            }
            Self::Whole => model.fork.is_none(),
            Self::Forked => model.fork.is_some(),
            Self::FromPicker => model.front_end.origin == Origin::Picker,
            Self::Rehearsing => model.rehearsal.stage == Rehearsing::UnderWay,
            Self::Rehearsal => model.rehearsal.stage != Rehearsing::Not,
            Self::Explained => matches!(model.layer, Layer::Sheet(Sheet::Why(_))),
            Self::Printed => {
                matches!(model.layer, Layer::Sheet(Sheet::Output(_))) || model.is_at_console()
            }
            Self::Sortable => !model.panes.listing.columns().is_empty(),
            Self::InPreset => {
                model.settings.preset != Preset::Overview || !model.panes.layout.rows.is_empty()
            }
            // Enter and Esc belong to a selected row.
            Self::Touring => {
                let has_row = model.has_direct_controls() && model.panes.selected.is_some();
                model.tour.is_some() && !has_row
            }
            Self::Scrollable => {
                model.panes[model.panes.focus].extent.scroll_max() > 0
                    || !model.panes.rows.is_empty()
            }
        }
    }
}

impl Msg {
    /// Whether its key means this action now. If not, a later row of the table gets the key.
    fn is_bound(&self, model: Option<&Model>) -> bool {
        match self {
            Self::SeekBack | Self::SeekAhead => model.is_some_and(Model::arrows_seek),
            Self::AlwaysSeekBack | Self::AlwaysSeekAhead => {
                model.is_some_and(Model::has_direct_controls)
            }
            _ => true,
        }
    }

    /// Whether the footer lists this action now.
    fn is_offered(&self, model: &Model) -> bool {
        match self {
            Self::Runbook | Self::CopyStep => model.checklist().is_some(),
            Self::TickStep => model.is_reading_checklist(),
            Self::Open if model.is_reading_checklist() => false,
            Self::Open => model.panes.row_to_open().is_some(),
            // A lesson shows it among its own keys.
            Self::Controls => {
                model.lesson().is_none() && !model.is_on_call() && model.panes.producers > 0
            }
            Self::Undo => {
                model.what_if.is_some() || (model.has_direct_controls() && model.is_plain_run())
            }
            Self::Differences => model.what_if.is_some(),
            Self::SeekBack | Self::SeekAhead | Self::AlwaysSeekBack | Self::AlwaysSeekAhead => {
                self.is_bound(Some(model))
            }
            Self::PinNext | Self::PinPrevious => {
                model.arrows_seek() && When::SeveralProducers.holds(model)
            }
            Self::NextCaption => model.is_plain_run() && model.captions.seen > 0,
            Self::EndCard => {
                let is_due = model.playback.life == Life::Over || model.what_if.is_some();
                model.is_plain_run() && model.fork.is_none() && is_due
            }
            Self::Picker => model.front_end.origin == Origin::Picker || model.is_plain_run(),
            Self::Offer(index) => *index < model.sheet.offers.len(),
            Self::NextView => model.panes.views > 1,
            Self::Pin => model.panes.is_pinned(),
            Self::Captions => model.captions.seen > 0,
            Self::ScrollLeft | Self::ScrollRight => model.sheet.left_max > 0,
            Self::NextLog | Self::PreviousLog => model.is_reading_logs(),
            // These stay bound in operator mode, so that they can explain their refusal.
            Self::Menu | Self::Fork | Self::Save => !model.is_on_call(),
            _ => true,
        }
    }
}

/// Maps a key to the input of the first active binding in `context`, or to a refusal if the mode
/// disables it. In a text field, an unbound character becomes an insertion.
pub(crate) fn input_of(context: Context, model: Option<&Model>, event: &KeyEvent) -> Option<Msg> {
    let pressed = Key::from(event);
    let is_of_lesson = |binding: &Binding| {
        matches!(binding.msg, Msg::Hint | Msg::OpenBriefing)
            && model.is_some_and(|it| it.lesson().is_some())
    };
    let here = |binding: &&Binding| {
        (binding.context == context || binding.context == Context::Everywhere)
            && keys(binding, model).contains(&pressed)
            && (condition_holds(binding.when, model) || is_of_lesson(binding))
            && binding.msg.is_bound(model)
            && (context.types() || !matches!(binding.msg, Msg::Edit(_)))
    };
    if let Some(binding) = BINDINGS.iter().find(here) {
        if model.is_some_and(|it| is_disabled_on_call(&binding.msg, it)) {
            return Some(Msg::Refused(Trouble::new("hidden until the debrief")));
        }
        if let Some(action) = model.and_then(|it| needs_simulated_time(&binding.msg, it)) {
            let error = Trouble::new(format!("no {action}: {TIME_IS_REAL}"));
            return Some(Msg::Refused(error));
        }
        return Some(binding.msg.clone());
    }
    match (context.types(), pressed.code) {
        (_, code) if pressed.modifiers.contains(KeyModifiers::SHIFT) => {
            let unshifted = KeyEvent::new(code, pressed.modifiers - KeyModifiers::SHIFT);
            input_of(context, model, &unshifted)
        }
        (true, KeyCode::Char(c)) if pressed.modifiers.is_empty() => {
            Some(Msg::Edit(Edit::Insert(c)))
        }
        _ => None,
    }
}

/// Whether the footer of `context` lists `binding` now.
pub(crate) fn is_in_footer(binding: &Binding, context: Context, model: Option<&Model>) -> bool {
    let is_listed = binding.context == context
        && !binding.footer.is_empty()
        && !keys(binding, model).is_empty()
        && condition_holds(binding.when, model);
    let Some(model) = model.filter(|_| is_listed) else {
        return is_listed;
    };
    let has_other_meaning = binding.when == When::SeveralProducers
        && (model.arrows_seek() || model.panes.is_reading_log());
    binding.msg.is_offered(model)
        && !has_other_meaning
        && !is_disabled_on_call(&binding.msg, model)
        && needs_simulated_time(&binding.msg, model).is_none()
}

/// The name of the action, if connected real clients rule it out because time must be real.
fn needs_simulated_time(msg: &Msg, model: &Model) -> Option<&'static str> {
    Some(match msg {
        _ if model.playback.time == TimeSource::Pace => return None,
        Msg::TogglePause | Msg::Step => "pause",
        Msg::Slower | Msg::Faster => "other speed",
        Msg::StepBack
        | Msg::Seek(_)
        | Msg::NextCaption
        | Msg::AlwaysSeekBack
        | Msg::AlwaysSeekAhead => "rewind or skip",
        Msg::Fork => "fork",
        Msg::Restart => "restart",
        Msg::Save => "saved run",
        Msg::Controls => "what-if",
        _ => return None,
    })
}

/// Whether a key leads to something that operator mode hides.
fn is_disabled_on_call(msg: &Msg, model: &Model) -> bool {
    model.is_on_call()
        && match *msg {
            Msg::Focus(pane) => model.hides(pane),
            Msg::AskWhy | Msg::Tour | Msg::Captions => true,
            _ => false,
        }
}

/// Whether a condition holds. Without a run, every condition but `Seeking` does.
fn condition_holds(when: When, model: Option<&Model>) -> bool {
    model.map_or(when != When::Seeking, |model| when.holds(model))
}

fn keys<'a>(binding: &Binding, model: Option<&'a Model>) -> &'a [Key] {
    model.map_or(binding.keys, |model| {
        model.settings.keymap.effective_keys(binding)
    })
}

#[cfg(test)]
mod tests {
    use crossterm::event::KeyModifiers;

    use super::*;
    use crate::command::screen::Moment;
    use crate::tui::state::seek::Target;

    #[test]
    fn no_key_has_two_bindings_in_the_same_context_and_state() {
        for (index, one) in BINDINGS.iter().enumerate() {
            for other in &BINDINGS[index + 1..] {
                let shared = one.keys.iter().any(|key| other.keys.contains(key));
                let same = one.context == other.context && one.when == other.when;
                assert!(
                    !(shared && same),
                    "{} and {}: {}",
                    one.label,
                    other.label,
                    one.help
                );
            }
        }
    }

    #[test]
    fn shift_is_ignored_when_looking_up_a_character_or_back_tab() {
        let question = KeyEvent::new(KeyCode::Char('?'), KeyModifiers::SHIFT);
        assert_eq!(
            input_of(Context::Dashboard, None, &question),
            Some(Msg::Help)
        );
        let back = KeyEvent::new(KeyCode::BackTab, KeyModifiers::SHIFT);
        assert_eq!(
            input_of(Context::Dashboard, None, &back),
            Some(Msg::FocusPrevious)
        );
    }

    #[test]
    fn letters_are_typed_where_a_line_is_typed_and_control_keys_are_not() {
        let q = KeyEvent::new(KeyCode::Char('q'), KeyModifiers::NONE);
        assert_eq!(input_of(Context::Dashboard, None, &q), Some(Msg::Quit));
        assert_eq!(
            input_of(Context::Prompt, None, &q),
            Some(Msg::Edit(Edit::Insert('q')))
        );
        let control_c = KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL);
        for context in [
            Context::Prompt,
            Context::Filter,
            Context::Text,
            Context::Leave,
        ] {
            assert_eq!(input_of(context, None, &control_c), Some(Msg::Quit));
        }
        let unbound = KeyEvent::new(KeyCode::Char('x'), KeyModifiers::CONTROL);
        assert_eq!(input_of(Context::Prompt, None, &unbound), None);
    }

    #[test]
    fn editing_keys_do_nothing_where_no_line_is_typed() {
        let home = KeyEvent::new(KeyCode::Home, KeyModifiers::NONE);
        assert_eq!(
            input_of(Context::Dashboard, None, &home),
            Some(Msg::Seek(Target::Moment(Moment::START)))
        );
        let backspace = KeyEvent::new(KeyCode::Backspace, KeyModifiers::NONE);
        assert_eq!(input_of(Context::Dashboard, None, &backspace), None);
    }

    #[test]
    fn escape_never_quits() {
        for binding in BINDINGS {
            let is_escape = binding.keys.iter().any(|key| key.code == KeyCode::Esc);
            assert!(!is_escape || binding.msg != Msg::Quit);
        }
    }
}
