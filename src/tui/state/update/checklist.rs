//! Updates the runbook checklist of a rehearsal: showing it, copying a step to the prompt, and
//! ticking steps off.

use crate::command::screen::view::View;
use crate::tui::state::checklist::{Checklist, NO_MORE, NO_RUNBOOK, PANE, warning};
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::parts::ChecklistMsg;
use crate::tui::state::panes::{Detail, RowKey};

pub(super) fn update(model: &mut Model, message: ChecklistMsg) {
    match (message, &mut model.checklist) {
        (ChecklistMsg::Reset(runbook), checklist) => *checklist = Some(Checklist::new(*runbook)),
        (_, None) => {}
        (ChecklistMsg::Show, _) => show(model),
        (ChecklistMsg::Toggle(index), Some(checklist)) => checklist.toggle(index),
        (ChecklistMsg::Copied(index), Some(checklist)) => checklist.copied = Some(index),
        (ChecklistMsg::Ran(line, attempt), Some(checklist)) => {
            if checklist.note(&line, *attempt) {
                select_next_step(model);
            }
        }
    }
}

/// Expands the checklist, or returns to the dashboard.
pub(super) fn toggle(model: &mut Model) {
    if model.checklist().is_none() {
        refuse(model, NO_RUNBOOK);
    } else if model.is_reading_checklist() && model.panes.detail == Detail::Expanded {
        model.panes.detail = Detail::Dashboard;
    } else {
        show(model);
    }
}

pub(super) fn copy_step(model: &mut Model) {
    let index = current_step(model);
    let Some(checklist) = &mut model.checklist else {
        return refuse(model, NO_RUNBOOK);
    };
    checklist.copied = index.and_then(|it| checklist.command_at(it));
    let Some(command) = checklist
        .copied
        .and_then(|it| checklist.entries()[it].command())
    else {
        return refuse(model, NO_MORE);
    };
    let input = command.input.clone();
    let warning = warning(command);
    model.prompt.clear();
    model.prompt.paste(&input);
    model.prompt.trouble = model.prompt.trouble.take().or(warning.map(Trouble::new));
    model.layer = Layer::Prompt;
}

pub(super) fn tick_step(model: &mut Model) {
    match (current_step(model), &mut model.checklist) {
        (Some(index), Some(checklist)) => checklist.toggle(index),
        (None, Some(_)) => refuse(model, NO_MORE),
        (_, None) => refuse(model, NO_RUNBOOK),
    }
}

/// The selected entry, or else the next command.
fn current_step(model: &Model) -> Option<usize> {
    match model.panes.selected {
        Some(RowKey::Step(index)) => Some(index),
        _ => model.checklist()?.next(),
    }
}

fn select_next_step(model: &mut Model) {
    if model.is_reading_checklist() {
        let next = model.checklist().and_then(Checklist::next);
        model.panes.selected = next.map(RowKey::Step);
    }
}

fn show(model: &mut Model) {
    model.show(PANE, View::Runbook);
    model.panes.detail = Detail::Expanded;
    select_next_step(model);
}

fn refuse(model: &mut Model, text: &str) {
    model.footer.notice = Some(Notice::Failed(Trouble::new(text)));
}
