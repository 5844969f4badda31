//! Updates the command console of a rehearsal: its keys, and the commands, output and alerts in its
//! scrollback.

use super::{checklist, dashboard};
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::console::{Console, Kind};
use crate::tui::state::footer::Notice;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::ConsoleMsg;

const INTRODUCTION: &str = "Use Kafka's tools, logs, query, kubectl get events, kubectl rollout \
    undo, wait, escalate and diagnose. `help` says more.";

const RUNBOOK_INTRODUCTION: &str = "Enter on an empty line copies the next command of the \
    runbook. Any other command works too, and `help` says more.";

/// The console's meaning of an input, if it differs from the dashboard's.
pub(super) fn claim(model: &Model, msg: &Msg) -> Option<ConsoleMsg> {
    let console = model.console()?;
    let prompt = &model.prompt;

    let is_empty = prompt.line.is_empty() && prompt.earlier().is_empty();
    let is_blank = prompt.line.text().trim().is_empty() && prompt.earlier().is_empty();
    Some(match *msg {
        Msg::Close if console.resumes_prompt && matches!(model.layer, Layer::Sheet(_)) => {
            ConsoleMsg::Resume
        }
        _ if model.layer != Layer::Prompt => return None,
        Msg::Scroll(by) => ConsoleMsg::Scroll(by),
        Msg::Expand => ConsoleMsg::ToggleSize,
        Msg::Edit(Edit::Left) if is_empty => ConsoleMsg::ScrollLeft,
        Msg::Edit(Edit::Right) if is_empty => ConsoleMsg::ScrollRight,
        // Users type `:` before each command from habit, and hold Backspace down.
        Msg::Edit(Edit::Insert(':') | Edit::Backspace) if is_empty => ConsoleMsg::Ignore,
        Msg::Quit if is_empty && console.watch.is_none() => ConsoleMsg::Leave,
        // Ctrl+C cancels, as in a shell.
        Msg::Quit => ConsoleMsg::Cancel,
        Msg::Accept if is_blank && model.checklist().is_some_and(|it| it.next().is_some()) => {
            ConsoleMsg::CopyStep
        }
        Msg::Accept if is_blank => ConsoleMsg::Cancel,
        _ => return None,
    })
}

pub(super) fn update(model: &mut Model, message: ConsoleMsg) {
    let is_at_console = model.is_at_console();

    let introduction = introduction(model);
    let console = model.console.get_or_insert_default();
    match message {
        ConsoleMsg::Open(prompt) => {
            *console = Console::default();
            console.prompt = prompt;
            console.push(Kind::Hint, introduction.to_owned());
        }
        ConsoleMsg::Scroll(by) => console.scroll(by),
        ConsoleMsg::ScrollLeft => console.scroll_left(),
        ConsoleMsg::ScrollRight => console.scroll_right(),
        ConsoleMsg::ToggleSize => console.is_enlarged = !console.is_enlarged,
        ConsoleMsg::Cancel => {
            console.return_to_end();
            model.prompt.clear();
        }
        ConsoleMsg::CopyStep => checklist::copy_step(model),
        ConsoleMsg::Leave => model.layer = Layer::None,
        ConsoleMsg::Resume => {
            console.resumes_prompt = false;
            model.layer = Layer::Prompt;
        }
        ConsoleMsg::Ignore => {}
        ConsoleMsg::Clear => console.clear(),
        ConsoleMsg::Echo {
            time,
            command,
            prompt,
            has_changed_view,
        } => {
            echo(console, &time, &command, prompt);
            console.is_enlarged &= !has_changed_view;
            model.prompt.clear();
        }
        ConsoleMsg::Reply(reply, watch) => show_reply(model, *reply, watch),
        ConsoleMsg::Renew(output, watch) => {
            console.watch = watch;
            if let Some(output) = output {
                console.renew(output);
            }
        }
        ConsoleMsg::News {
            blocks,
            alerts_seen,
        } => {
            console.alerts_seen = alerts_seen;
            for (kind, text) in blocks {
                console.push(kind, text);
            }
            if let Some(notice) = model.footer.notice.take_if(|_| is_at_console) {
                push_notice(console, notice);
            }
        }
    }
}

fn show_reply(model: &mut Model, reply: Msg, watch: Option<String>) {
    let console = model.console.get_or_insert_default();
    match reply {
        Msg::Answered(Err(error)) | Msg::Refused(error) => console.push_error(error),
        Msg::Answered(Ok(text)) | Msg::Printed(text) | Msg::Hinted(text)
            if model.dialog.is_none() =>
        {
            console.push(Kind::Output, text);
            console.watch = watch;
        }
        other => {
            console.resumes_prompt = other == Msg::OpenBriefing;
            dashboard::update(model, other);
            if model.layer == Layer::None && model.dialog.is_none() {
                model.layer = Layer::Prompt;
            }
        }
    }
}

fn introduction(model: &Model) -> &'static str {
    model
        .checklist()
        .map_or(INTRODUCTION, |_| RUNBOOK_INTRODUCTION)
}

/// Shows a command after the shell prompt at which it was typed, and takes the next prompt.
fn echo(console: &mut Console, time: &str, command: &str, next_prompt: String) {
    let prompt = std::mem::replace(&mut console.prompt, next_prompt);
    let command = command.replace('\n', "\n> ");
    console.push(Kind::Command, format!("{time} {prompt}{command}"));
    console.return_to_end();
}

fn push_notice(console: &mut Console, notice: Notice) {
    match notice {
        Notice::Done(text) => console.push(Kind::Hint, text),
        Notice::Failed(error) => console.push_error(error),
    }
}
