//! The dashboard's first-run tour: five captions about its keys, which hold for any layout.

use crate::tui::keys::bindings::NAMED_INPUTS;
use crate::tui::state::model::{Model, Notice};
use crate::tui::state::msg::Msg;

/// A name of [`NAMED_INPUTS`] in braces stands for its key. Each caption fits two lines of 80
/// columns.
const CAPTIONS: [&str; 5] = [
    "This is Kafka in simulated time. {next-caption} skips to the next caption, {pause} pauses or \
     resumes, and {slower} and {faster} change the speed.",
    "A digit or {focus-next} focuses a pane, and {expand} expands it. {why} explains the state of \
     the focused pane.",
    "`1` shows a producer's buffer, `2` its waits, and `3` the partitions. {preset-producer} to \
     {preset-rehearsal} choose other sets of panes.",
    "{actions} injects faults, {controls} replays the run with other settings, and {command} takes \
     commands and Kafka's tools.",
    "When a lesson ends, a card offers fixes, and `Enter` tries one. {help} lists the main keys, \
     and {settings} opens the settings.",
];

/// Shows the first caption.
pub(super) fn begin(model: &mut Model) {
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
    model.tour = None;
    let key = model.settings.keymap.label_of(Msg::Tour);
    model.notice = Some(Notice::Done(format!("{key} shows the tour again")));
}

/// The tour's progress label and current caption.
pub(crate) fn caption(model: &Model) -> Option<(String, String)> {
    let index = model.tour?;
    let text = CAPTIONS.get(index)?;
    let keymap = &model.settings.keymap;
    let text = NAMED_INPUTS
        .iter()
        .fold((*text).to_owned(), |text, (name, action)| {
            text.replace(
                &format!("{{{name}}}"),
                &format!("`{}`", keymap.label_of(action.clone())),
            )
        });
    Some((format!("Tour {}/{}", index + 1, CAPTIONS.len()), text))
}

fn show(model: &mut Model, index: usize) {
    if index < CAPTIONS.len() {
        model.tour = Some(index);
    } else {
        end(model);
    }
}
