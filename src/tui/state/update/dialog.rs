//! Updates the dashboard's two dialogs: the producer controls, which try or deploy settings, and
//! the action menu of faults and repairs.

use super::{Task, dashboard};
use crate::command::screen::Moment;
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::dialog::controls::{self, Control};
use crate::tui::state::dialog::menu::{Choice, Menu, Target};
use crate::tui::state::dialog::{Controls, Dialog, Edited, Kind, Mode};
use crate::tui::state::footer::Trouble;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::{DialogMsg, RowMsg};
use crate::tui::state::panes::RowKey;
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::scroll::Scroll;
use crate::tui::state::seek;

/// The open dialog's meaning of an input, if it has one.
pub(super) fn claim(model: &Model, msg: &Msg) -> Option<DialogMsg> {
    let dialog = model.dialog()?;
    let is_searching = dialog.is_searching;
    let has_text = !dialog.search.is_empty();
    Some(match msg {
        Msg::Menu if matches!(dialog.kind, Kind::Menu(_)) => DialogMsg::Close,
        Msg::Controls if model.is_tuning() => DialogMsg::Close,
        Msg::Undo if matches!(&dialog.kind, Kind::Controls(it) if !it.edits.is_empty()) => {
            DialogMsg::Row(RowMsg::Revert)
        }
        Msg::Scroll(by) => DialogMsg::Select(*by),
        Msg::OpenFilter => DialogMsg::BeginSearch,
        Msg::Edit(Edit::Backspace) if !has_text => DialogMsg::EndSearch,
        Msg::Edit(edit) => DialogMsg::Edit(*edit),
        Msg::Paste(text) if is_searching => DialogMsg::Paste(text.clone()),
        Msg::Close if is_searching || has_text => DialogMsg::ClearSearch,
        Msg::Quit if is_searching => DialogMsg::ClearSearch,
        Msg::Accept if is_searching && matches!(dialog.kind, Kind::Controls(_)) => {
            DialogMsg::EndSearch
        }
        Msg::Close => DialogMsg::Close,
        Msg::Accept => DialogMsg::Row(RowMsg::Accept),
        Msg::ValueNext => DialogMsg::Row(RowMsg::Next),
        Msg::ValuePrevious => DialogMsg::Row(RowMsg::Previous),
        Msg::Complete => DialogMsg::Row(RowMsg::SwitchMode),
        Msg::OpenPrompt => DialogMsg::Row(RowMsg::EditCommand),
        _ => return None,
    })
}

/// Closes the menu before an input that does more than set the pace: after a rewind or in another
/// branch, the menu's targets may not exist.
pub(super) fn dismiss_menu(model: &mut Model, msg: &Msg) {
    use Msg::{Faster, Frame, Redraw, Resized, Slower, TogglePause};
    let keeps_menu = matches!(
        msg,
        Frame(_) | TogglePause | Slower | Faster | Resized | Redraw
    );
    if keeps_menu || model.dialog().is_none() {
        return;
    }
    let dialog = &mut model.dialog;
    match dialog.as_mut().map(|it| &mut it.kind) {
        // An undo or a rewind can take back what the controls have deployed.
        Some(Kind::Controls(controls)) => controls.applied.clear(),
        _ => *dialog = None,
    }
}

pub(super) fn update(model: &mut Model, message: DialogMsg, session: &Session) -> Option<Task> {
    let outcome = match message {
        DialogMsg::OpenControls(search) => open_controls(model, None, &search, session),
        DialogMsg::OpenMenu => {
            let target = target_of(model.panes.selected, session.simulation());
            open_menu(model, target, session)
        }
        DialogMsg::Close => Ok(close(model, None)),
        DialogMsg::Row(key) => {
            let dialog = model.dialog.clone()?;
            match &dialog.kind {
                Kind::Menu(menu) => {
                    let entry = menu.matching(&dialog.search).nth(dialog.selected);
                    in_menu(model, entry.map(|it| &it.choice), key, session)
                }
                Kind::Controls(controls) => {
                    in_controls(model, &dialog, controls.clone(), key, session)
                }
            }
        }
        DialogMsg::Tried {
            has_replayed,
            error,
        } => {
            // The controls show the result, instead of the replay's notice.
            model.footer.notice = None;
            if let Kind::Controls(controls) = &mut model.dialog.as_mut()?.kind {
                controls.has_replayed = has_replayed;
                controls.error = error;
            }
            Ok(None)
        }
        DialogMsg::Applied => {
            // The controls show the change, but not what it has dropped.
            if session.last_change().is_none_or(|it| it.dropped.is_empty()) {
                model.footer.notice = None;
            }
            if let Kind::Controls(controls) = &mut model.dialog.as_mut()?.kind {
                for edit in std::mem::take(&mut controls.edits) {
                    controls
                        .applied
                        .retain(|it| it.control.key != edit.control.key);
                    controls.applied.push(edit);
                }
                controls.last_change = session.last_change();
                controls.error = None;
            }
            Ok(None)
        }
        _ => {
            search_or_select(model.dialog.as_mut()?, message, session);
            Ok(None)
        }
    };
    outcome.unwrap_or_else(|error| dashboard::update(model, Msg::Refused(error)))
}

fn search_or_select(dialog: &mut Dialog, message: DialogMsg, session: &Session) {
    match message {
        DialogMsg::Select(by) => {
            let wraps = by == Scroll::Up && dialog.selected == 0 && dialog.search.is_empty();
            let rows = match &dialog.kind {
                Kind::Controls(it) => match controls::list(session, it.producer, &dialog.search) {
                    rows if wraps => controls::wrap_target(&rows) + 1,
                    rows => rows.len(),
                },
                Kind::Menu(menu) => menu.matching(&dialog.search).count(),
            };
            dialog.select(by, rows);
        }
        DialogMsg::BeginSearch => dialog.is_searching = true,
        DialogMsg::EndSearch => dialog.is_searching = false,
        DialogMsg::ClearSearch => *dialog = Dialog::new(dialog.kind.clone()),
        DialogMsg::Edit(edit) => dialog.selected *= usize::from(!dialog.search.apply(edit)),
        DialogMsg::Paste(text) => {
            dialog.search.paste(&text);
            dialog.selected = 0;
        }
        _ => {}
    }
}

/// The task that a key leads to, or the reason that it is refused.
type Outcome = Result<Option<Task>, Trouble>;

fn open_controls(
    model: &mut Model,
    producer: Option<ProducerIndex>,
    search: &str,
    session: &Session,
) -> Outcome {
    let followed = check_controls(model, session)?;
    // A challenge is judged on a whole run, and one that is over has no present to change.
    let mode = match deploying(model) {
        mode if model.what_if_obstacle(session).is_some() => mode,
        Mode::Live if model.lesson().is_none() && !session.is_over() => Mode::Live,
        _ => Mode::WhatIf,
    };
    let mut dialog = Dialog::new(Kind::Controls(Controls {
        producer: producer.unwrap_or(followed),
        mode,
        edits: Vec::new(),
        applied: Vec::new(),
        last_change: None,
        error: None,
        has_replayed: false,
    }));
    dialog.search.set(search);
    model.dialog = Some(dialog);
    Ok(None)
}

/// How edits are deployed. In a rehearsal every deploy is graded, so it takes Enter.
fn deploying(model: &Model) -> Mode {
    if model.has_direct_controls() && model.rehearsal.stage == Rehearsing::Not {
        Mode::Live
    } else {
        Mode::Apply
    }
}

fn open_menu(model: &mut Model, target: Target, session: &Session) -> Outcome {
    check_off_call(model)?;
    if session.is_over() {
        return Err(Trouble::new(run_over_text(model)));
    }
    let producer = followed_producer(model, session);
    let is_blind = model.is_secret(session);
    let mut menu = Menu::of(target, session.simulation(), producer, is_blind);
    if target == Target::All && model.has_direct_controls() && !is_blind {
        menu.lead_with_repairs(session.simulation());
    }
    model.dialog = Some(Dialog::new(Kind::Menu(menu)));
    Ok(None)
}

/// The producer whose controls would open, or the reason that none can.
pub(crate) fn check_controls(model: &Model, session: &Session) -> Result<ProducerIndex, Trouble> {
    check_off_call(model)?;
    followed_producer(model, session).ok_or_else(|| Trouble::new("the scenario has no producer"))
}

fn followed_producer(model: &Model, session: &Session) -> Option<ProducerIndex> {
    let last = session
        .simulation()
        .config()
        .producers
        .len()
        .checked_sub(1)?;
    Some(ProducerIndex(model.panes.producer.min(last) as u16))
}

fn run_over_text(model: &Model) -> String {
    let start = Msg::Seek(seek::Target::Moment(Moment::START));
    format!(
        "the run is over; {} rewinds it",
        model.settings.keymap.label_of(&start)
    )
}

fn check_off_call(model: &Model) -> Result<(), Trouble> {
    let text = "on call, use Kafka's tools, `deploy` and `escalate` at the prompt";
    model
        .is_on_call()
        .then(|| Trouble::new(text))
        .map_or(Ok(()), Err)
}

/// Closes the dialog, and runs a command as if it were typed.
fn close(model: &mut Model, command: Option<String>) -> Option<Task> {
    model.dialog = None;
    command.map(Task::Command)
}

/// Closes the dialog, and leaves its command at the prompt to be changed.
fn edit_command(model: &mut Model, command: &str) -> Option<Task> {
    model.prompt.clear();
    model.prompt.paste(command);
    model.layer = Layer::Prompt;
    close(model, None)
}

fn in_menu(model: &mut Model, choice: Option<&Choice>, key: RowMsg, session: &Session) -> Outcome {
    match (key, choice) {
        (RowMsg::Accept, Some(Choice::Command(line))) => Ok(close(model, Some(line.clone()))),
        (RowMsg::EditCommand, Some(Choice::Command(line))) => Ok(edit_command(model, line)),
        (RowMsg::EditCommand, _) => {
            Ok(close(model, None).or_else(|| dashboard::update(model, Msg::OpenPrompt)))
        }
        (RowMsg::Accept | RowMsg::Next, Some(Choice::Open(target))) => {
            open_menu(model, *target, session)
        }
        (RowMsg::Accept | RowMsg::Next, Some(Choice::Controls(producer))) => {
            open_controls(model, Some(*producer), "", session)
        }
        (RowMsg::Previous, _) => open_menu(model, Target::All, session),
        _ => Ok(None),
    }
}

fn in_controls(
    model: &mut Model,
    dialog: &Dialog,
    mut controls: Controls,
    key: RowMsg,
    session: &Session,
) -> Outcome {
    let rows = controls::list(session, controls.producer, &dialog.search);
    let name = session.names().producer_name(controls.producer);
    let has_changed = match (key, rows.get(dialog.selected)) {
        (RowMsg::Next, Some(row)) => step(&mut controls, row, 1, session),
        (RowMsg::Previous, Some(row)) => step(&mut controls, row, -1, session),
        (RowMsg::Next | RowMsg::Previous, None) => false,
        (RowMsg::SwitchMode, _) => {
            let (mode, obstacle) = match controls.mode {
                Mode::WhatIf => (
                    deploying(model),
                    deploy_obstacle(model, &controls, session).map(Trouble::new),
                ),
                Mode::Apply | Mode::Live => (Mode::WhatIf, model.what_if_obstacle(session)),
            };
            obstacle.map_or(Ok(()), Err)?;
            controls.mode = mode;
            controls.applied.clear();
            true
        }
        (RowMsg::Accept, _) if controls.error.is_some() && !controls.edits.is_empty() => false,
        (RowMsg::Accept, _) => {
            let deploys = controls.mode == Mode::Apply && !controls.edits.is_empty();
            let command = deploys.then(|| controls.command(name, &controls.changes()));
            return Ok(close(model, command));
        }
        (RowMsg::EditCommand, Some(row)) => {
            // The selected key comes last, where the cursor is.
            let mut changes = controls.changes();
            changes.retain(|(key, _)| *key != row.key && !controls.has_replayed);
            changes.push((row.key.clone(), controls.value(row, session)));
            return Ok(edit_command(model, &controls.command(name, &changes)));
        }
        (RowMsg::EditCommand, None) => return Ok(dashboard::update(model, Msg::OpenPrompt)),
        (RowMsg::Revert, _) => {
            controls.edits.clear();
            true
        }
    };
    if let Some(dialog) = &mut model.dialog {
        dialog.kind = Kind::Controls(controls);
        dialog.is_searching = false;
    }
    Ok(has_changed.then_some(Task::TryEdits))
}

/// Gives a setting its next or previous value, and returns whether there is one.
fn step(controls: &mut Controls, row: &Control, by: isize, session: &Session) -> bool {
    // An edit keeps the values that it began with, although its replay may change the row's.
    let row = &controls
        .edited(&row.key)
        .map_or(row, |it| &it.control)
        .clone();
    let value = controls.value(row, session);
    let original = controls
        .edited(&row.key)
        .map_or(&value, |it| &it.original)
        .clone();
    let Some(value) = row.step(&original, &value, by) else {
        return false;
    };
    controls.edits.retain(|it| it.control.key != row.key);
    let applied = controls.applied.iter().find(|it| it.control.key == row.key);
    if value
        != row
            .scale
            .canonical(applied.map_or(&original, |it| &it.value))
    {
        let control = row.clone();
        controls.edits.push(Edited {
            control,
            original,
            value,
        });
    }
    true
}

/// Why the edits cannot be deployed, whatever their values.
pub(crate) fn deploy_obstacle(
    model: &Model,
    controls: &Controls,
    session: &Session,
) -> Option<String> {
    let mut others = controls
        .edits
        .iter()
        .filter(|it| !it.control.is_deployable());
    let fixed = others.find_map(|it| match it.control.grown_topic() {
        Some(_) if controls.edits.len() == 1 => None,
        Some(_) => Some("add partitions separately from other changes".to_owned()),
        None => Some(format!("only a what-if can change {}", it.control.name)),
    });
    fixed.or_else(|| session.is_over().then(|| run_over_text(model)))
}

/// The action menu's target for the selected row.
fn target_of(row: Option<RowKey>, simulation: &Simulation) -> Target {
    match row {
        Some(RowKey::Broker(it)) => Target::Broker(it),
        Some(RowKey::Topic(it)) => Target::Topic(it),
        Some(RowKey::Partition(it)) => Target::Partition(it),
        Some(RowKey::Producers(from, to)) => Target::Producers(from, to),
        Some(RowKey::Group(it)) => Target::Group(it),
        Some(RowKey::Consumer(group, it)) => {
            let before = simulation
                .members_of(group)
                .take_while(|&other| other != it);
            Target::Member(group, before.count() as u16 + 1)
        }
        Some(RowKey::Warning(_) | RowKey::Event(..) | RowKey::Step(_)) | None => Target::All,
    }
}
