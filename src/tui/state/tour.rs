//! The hints of a first launch, and the tour, which focuses each of the four main panes on request.

use crate::command::screen::pane::Pane;
use crate::sim::time::SimTime;
use crate::tui::keys::bindings::ACTIONS;
use crate::tui::state::footer::Notice;
use crate::tui::state::model::{Layer, Model, Tour};
use crate::tui::state::msg::Msg;
use crate::tui::state::pace::{Motion, Pace};
use crate::tui::state::playback::{Life, TimeSource};

/// A name of [`ACTIONS`] in braces stands for its key. Each caption fits two lines of 80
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
        && model.footer.notice.is_none()
        && model.dialog().is_none()
        && model.tour.is_none();
    if !model.footer.shows_hints || !is_idle || model.playback.life == Life::Over {
        return None;
    }

    let share = now.as_seconds() / model.playback.length.as_seconds();
    let index = ((share * HINTS.len() as f64) as usize).min(HINTS.len() - 1);
    let label = format!("Hint {}/{}", index + 1, HINTS.len());
    Some((label, with_keys(model, HINTS[index])))
}

/// Shows the first caption. For a person, time stands still until the tour ends.
pub(super) fn begin(model: &mut Model) {
    if model.tour.is_none() {
        let was_running = model.front_end.is_attended
            && model.playback.time == TimeSource::Pace
            && model.playback.pace.motion == Motion::Running;
        model.tour = Some(Tour {
            index: 0,
            focus: model.panes.focus,
            shared: model.panes.shared,
            was_running,
        });
        if was_running {
            model.playback.pace.motion = Motion::Paused;
        }
    }
    show(model, 0);
}

/// Shows the next one, if there is a tour.
pub(super) fn show_next(model: &mut Model) {
    if let Some(tour) = model.tour {
        show(model, tour.index + 1);
    }
}

/// Ends the tour.
pub(super) fn end(model: &mut Model) {
    restore_focus(model);
    let was_running = model.tour.take().is_some_and(|it| it.was_running);
    if was_running
        && model.playback.pace.motion == Motion::Paused
        && model.playback.life == Life::Going
    {
        model.playback.pace = Pace::new(Motion::Running, model.playback.pace.speed);
    }
    let key = model.settings.keymap.label_of(&Msg::Tour);
    model.footer.notice = Some(Notice::Done(format!("{key} shows the tour again")));
}

/// The tour's progress label and current caption.
pub(crate) fn caption(model: &Model) -> Option<(String, String)> {
    let index = model.tour?.index;
    let text = CAPTIONS.get(index)?;
    let label = format!("Tour {}/{}", index + 1, CAPTIONS.len());
    Some((label, with_keys(model, text)))
}

/// Replaces each name in braces by its key, in backticks.
fn with_keys(model: &Model, text: &str) -> String {
    let replace = |text: String, (name, action): &(&str, Msg)| {
        let key = model.settings.keymap.label_of(action);
        text.replace(&format!("{{{name}}}"), &format!("`{key}`"))
    };
    ACTIONS.iter().fold(text.to_owned(), replace)
}

fn show(model: &mut Model, index: usize) {
    if index == CAPTIONS.len() {
        return end(model);
    }
    match Pane::MAIN.get(index) {
        Some(&pane) => model.focus_on(pane),
        None => restore_focus(model),
    }
    model.tour = model.tour.map(|tour| Tour { index, ..tour });
}

/// Takes the focus off the pane that the tour points at, unless the user has moved it.
fn restore_focus(model: &mut Model) {
    if let Some(tour) = model.tour
        && Pane::MAIN.get(tour.index) == Some(&model.panes.focus)
    {
        model.focus_on(tour.focus);
        model.panes.shared = tour.shared;
    }
}
