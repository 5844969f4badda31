//! Routes text editing, history, completion and Enter to the dashboard's open layer: the prompt, a
//! filter, a search or a confirmation.

use crate::tui::keys::line_edit::{Edit, LineEdit};
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::tour;
use crate::tui::state::update::Task;

pub(super) fn type_in(model: &mut Model, msg: Msg) -> Option<Task> {
    match &model.layer {
        Layer::Prompt => return type_command(model, msg),
        Layer::Filter => {
            let pane = model.panes.filtered;
            model.panes[pane].scroll = 0;
            if ends_line(&mut model.panes.filter, msg) {
                model.layer = Layer::None;
            }
        }
        Layer::Search(sheet) => {
            model.sheet.scroll = 0;
            if ends_line(&mut model.sheet.search, msg) {
                model.layer = Layer::Sheet(sheet.clone());
            }
        }
        _ if msg != Msg::Accept => {}
        Layer::Leave => return Some(Task::Effect(Effect::ToPicker)),
        Layer::Settings(setting) => return Some(Task::Effect(Effect::Keep(*setting))),
        Layer::None => tour::show_next(model),
        Layer::Sheet(_) => {}
    }
    None
}

fn type_command(model: &mut Model, msg: Msg) -> Option<Task> {
    let prompt = &mut model.prompt;
    match msg {
        Msg::Edit(Edit::Backspace) if prompt.line.is_empty() && prompt.reopen_line() => {}
        // Backspace on an empty line leaves the prompt, as in editors.
        Msg::Edit(Edit::Backspace) if prompt.line.is_empty() => model.layer = Layer::None,
        Msg::Edit(edit) => prompt.edit(edit),
        Msg::Paste(text) => prompt.paste(&text),
        Msg::HistoryOlder => prompt.older(),
        Msg::HistoryNewer => prompt.newer(),
        Msg::Complete if !prompt.next_offer() => {
            return Some(Task::Complete(prompt.line.before_cursor()));
        }
        // A trailing backslash continues the command, as in a shell.
        Msg::Accept if prompt.line.text().ends_with('\\') => {
            prompt.edit(Edit::End);
            prompt.edit(Edit::Backspace);
        }
        Msg::Accept if prompt.open_line() => {}
        Msg::Accept => match prompt.accept() {
            Some(line) => return Some(Task::Command(line)),
            None => model.layer = Layer::None,
        },
        _ => {}
    }
    None
}

/// Applies a message to a filter or search line, and returns whether editing is finished.
fn ends_line(line: &mut LineEdit, msg: Msg) -> bool {
    match msg {
        Msg::Edit(Edit::Backspace) if line.is_empty() => return true,
        Msg::Accept => return true,
        Msg::Edit(edit) => {
            line.apply(edit);
        }
        Msg::Paste(text) => line.paste(&text),
        _ => {}
    }
    false
}
