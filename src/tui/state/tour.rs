//! The hints of a first launch, and the tour, which focuses each of the four main panes on request.

use crate::sim::time::SimTime;
use crate::tui::keys::bindings::NAMED_INPUTS;
use crate::tui::state::input::InputMsg;
use crate::tui::state::model::{Layer, Model, Notice};
use crate::tui::state::msg::{Life, Msg};
use crate::tui::state::pace::{Motion, Pace};
use crate::tui::state::pane::Pane;
use crate::tui::state::view::{BeforeTour, TimeSource};

/// A name of [`NAMED_INPUTS`] in braces stands for its key. Each caption fits two lines of 80
/// columns.
const CAPTIONS: [&str; 5] = [
    "Pane `1` is the accumulator: batches wait in the producer's buffer until a broker \
     acknowledges them. {expand} expands a pane.",
    "Pane `2` has bufferpool-wait-ratio: the share of time that send() waits for a full buffer. \
     {why} explains the state of a pane.",
    "Pane `3` is the load of each partition, where a hot key stands out. {actions} injects \
     faults, and {controls} tries other settings.",
    "Pane `4` has the markers that commit or abort transactions, if there are any. {command} \
     takes commands and Kafka's tools.",
    "{pause} pauses, the arrows seek and {next-caption} skips ahead. At the end, a dialog \
     offers fixes, and {help} lists the main keys.",
];

/// Each is shown for a third of the run. It fits 80 columns, beside the keys for help and quitting.
const HINTS: [&str; 3] = [
    "{pause} pauses, and the arrows move through time.",
    "{why} explains what is wrong, and {controls} tunes a setting.",
    "{actions} injects a fault of your own, and {undo} undoes it.",
];

/// The hint of a first launch at this time of the run, with its progress label.
pub(crate) fn hint(model: &Model, now: SimTime) -> Option<(String, String)> {
    let is_idle = model.layer == Layer::None
        && model.notice.is_none()
        && model.dialog().is_none()
        && model.tour.is_none();
    if !model.view().shows_hints || !is_idle || model.life == Life::Over {
        return None;
    }

    let share = now.as_seconds() / model.run.as_seconds();
    let index = ((share * HINTS.len() as f64) as usize).min(HINTS.len() - 1);
    let label = format!("Hint {}/{}", index + 1, HINTS.len());
    Some((label, with_keys(model, HINTS[index])))
}

/// Shows the first caption. For a person, time stands still until the tour ends.
pub(super) fn begin(model: &mut Model) {
    let before = BeforeTour {
        focus: model.focus,
        shared: model.shared,
        was_running: model.view().is_attended
            && model.view().time == TimeSource::Pace
            && model.pace.motion == Motion::Running,
    };
    if model.tour.is_none() {
        model.view_mut().before_tour = Some(before);
        if before.was_running {
            model.pace.motion = Motion::Paused;
        }
    }
    show(model, 0);
}

/// Shows the next one, if there is a tour.
pub(super) fn show_next(model: &mut Model) {
    if let Some(index) = model.tour {
        show(model, index + 1);
    }
}

/// Ends the tour.
pub(super) fn end(model: &mut Model) {
    restore_focus(model);
    model.tour = None;
    let was_running = model
        .view_mut()
        .before_tour
        .take()
        .is_some_and(|it| it.was_running);
    if was_running && model.pace.motion == Motion::Paused && model.life == Life::Going {
        model.pace = Pace::new(Motion::Running, model.pace.speed);
    }
    let key = model.settings.keymap.label_of(Msg::Tour);
    model.notice = Some(Notice::Done(format!("{key} shows the tour again")));
}

/// The tour's progress label and current caption.
pub(crate) fn caption(model: &Model) -> Option<(String, String)> {
    let index = model.tour?;
    let text = CAPTIONS.get(index)?;
    let label = format!("Tour {}/{}", index + 1, CAPTIONS.len());
    Some((label, with_keys(model, text)))
}

/// Replaces each name in braces by its key, in backticks.
fn with_keys(model: &Model, text: &str) -> String {
    let replace = |text: String, (name, action): &(&str, InputMsg)| {
        let key = model.settings.keymap.label_of(action.clone());
        text.replace(&format!("{{{name}}}"), &format!("`{key}`"))
    };
    NAMED_INPUTS.iter().fold(text.to_owned(), replace)
}

fn show(model: &mut Model, index: usize) {
    if index == CAPTIONS.len() {
        return end(model);
    }
    match Pane::MAIN.get(index) {
        Some(&pane) => model.focus_on(pane),
        None => restore_focus(model),
    }
    model.tour = Some(index);
}

/// Takes the focus off the pane that the tour points at, unless the user has moved it.
fn restore_focus(model: &mut Model) {
    let pointed = model.tour.and_then(|index| Pane::MAIN.get(index));
    if let Some(before) = model
        .view()
        .before_tour
        .filter(|_| pointed == Some(&model.focus))
    {
        model.focus_on(before.focus);
        model.shared = before.shared;
    }
}
