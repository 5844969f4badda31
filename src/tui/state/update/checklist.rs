//! Updates the runbook checklist of a rehearsal: showing it, copying a step to the prompt, and
//! ticking steps off.

use std::sync::Arc;

use crate::runbook::Runbook;
use crate::tui::state::checklist::{Attempt, Checklist, NO_MORE, NO_RUNBOOK, PANE, warning};
use crate::tui::state::model::{Detail, Layer, Model, Notice};
use crate::tui::state::msg::Trouble;
use crate::tui::state::view::View;
use crate::tui::state::view::selection::RowKey;

/// Numbers are indices of the runbook's entries.
pub(crate) enum ChecklistMsg {
    /// A run begins with this runbook, whose secrets are masked.
    Reset(Runbook),
    Show,
    Toggle(usize),
    /// The next line that runs comes from this command.
    Copied(usize),
    /// This line of the prompt has been run.
    Ran(String, Attempt),
}

pub(super) fn update(model: &mut Model, message: ChecklistMsg) {
    let Some(checklist) = &mut model.settings.checklist else {
        return;
    };
    match message {
        ChecklistMsg::Reset(runbook) => {
            checklist.ticked.clear();
            checklist.attempts.clear();
            checklist.runbook = Arc::new(runbook);
        }
        ChecklistMsg::Show => show(model),
        ChecklistMsg::Toggle(index) => checklist.toggle(index),
        ChecklistMsg::Copied(index) => checklist.copied = Some(index),
        ChecklistMsg::Ran(line, attempt) => {
            if checklist.note(&line, attempt) {
                select_next_step(model);
            }
        }
    }
}

/// Expands the checklist, or returns to the dashboard.
pub(super) fn toggle(model: &mut Model) {
    if model.checklist().is_none() {
        refuse(model, NO_RUNBOOK);
    } else if model.is_reading_checklist() && model.detail == Detail::Expanded {
        model.detail = Detail::Dashboard;
    } else {
        show(model);
    }
}

pub(super) fn copy_step(model: &mut Model) {
    let index = current_step(model);
    let Some(checklist) = &mut model.settings.checklist else {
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
    match (current_step(model), &mut model.settings.checklist) {
        (Some(index), Some(checklist)) => checklist.toggle(index),
        (None, Some(_)) => refuse(model, NO_MORE),
        (_, None) => refuse(model, NO_RUNBOOK),
    }
}

/// The selected entry, or else the next command.
fn current_step(model: &Model) -> Option<usize> {
    match model.view().selected {
        Some(RowKey::Step(index)) => Some(index),
        _ => model.checklist()?.next(),
    }
}

fn select_next_step(model: &mut Model) {
    if model.is_reading_checklist() {
        let next = model.checklist().and_then(Checklist::next);
        model.view_mut().selected = next.map(RowKey::Step);
    }
}

fn show(model: &mut Model) {
    model.show(PANE, View::Runbook);
    model.detail = Detail::Expanded;
    select_next_step(model);
}

fn refuse(model: &mut Model, text: &str) {
    model.notice = Some(Notice::Failed(Trouble::new(text)));
}
