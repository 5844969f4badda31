//! The dashboard's first-run tour: five captions, each of which focuses the pane that it
//! introduces.

use crate::tui::keys::keymap::ACTIONS;
use crate::tui::state::model::{Model, Notice};
use crate::tui::state::msg::Msg;
use crate::tui::state::pane::Pane;

/// A name of [`ACTIONS`] in braces stands for its key.
const CAPTIONS: [(Pane, &str); 5] = [
    (
        Pane::Fill,
        "This is a Kafka producer in simulated time. Pane 1 follows its records from send() to the \
         brokers, and marks the bottleneck. {pause} pauses, {slower} and {faster} change the speed.",
    ),
    (
        Pane::Wait,
        "Pane 2 shows the time that send() is blocked: the client's metric, and the actual share. \
         {why} explains the state of any pane.",
    ),
    (
        Pane::Partitions,
        "Digits and {focus-next} focus a pane, {expand} expands it, {sort} sorts and \
         {filter} filters its rows. {preset-producer} to {preset-rehearsal} are presets with \
         fewer, larger panes.",
    ),
    (
        Pane::Fill,
        "{actions} offers faults, such as killing a broker. {controls} opens the producer's \
         settings, and replays the run with each change. {command} takes commands and Kafka's tools.",
    ),
    (
        Pane::Warnings,
        "{mark-before} and {mark-after} seek through time, {fork} forks the run to compare \
         two actions, {save} saves it. {help} lists the main keys, {settings} opens \
         the settings.",
    ),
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
    let key = model.settings.keymap.key_of(&Msg::Tour);
    model.notice = Some(Notice::Done(format!("{key} shows the tour again")));
}

/// The tour's progress label and current caption.
pub(crate) fn caption(model: &Model) -> Option<(String, String)> {
    let index = model.tour?;
    let (_, text) = CAPTIONS.get(index)?;
    let keymap = &model.settings.keymap;
    let text = ACTIONS
        .iter()
        .fold((*text).to_owned(), |text, (name, action)| {
            text.replace(
                &format!("{{{name}}}"),
                &format!("`{}`", keymap.key_of(action)),
            )
        });
    Some((format!("Tour {}/{}", index + 1, CAPTIONS.len()), text))
}

fn show(model: &mut Model, index: usize) {
    match CAPTIONS.get(index) {
        Some((pane, _)) => {
            model.tour = Some(index);
            model.focus_on(*pane);
        }
        None => end(model),
    }
}
