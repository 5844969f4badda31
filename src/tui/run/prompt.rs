//! Executes a line that was typed at the dashboard's prompt or in plain mode. `command::prompt`
//! parses it; the words of the front end run here, and everything else in the session's shell.

use std::time::Duration;

use super::runbook::Outcome;
use super::{Run, chart, fork, move_session, refused, rehearsing, seek_target, watch, what_if};
use crate::command::Problem;
use crate::command::logs::LogsCommand;
use crate::command::prompt::table::{Line, RehearsalCommand, SessionCommand, Table};
use crate::command::prompt::{self, Mode, command_line};
use crate::command::screen::Moment;
use crate::logs;
use crate::scenario::library;
use crate::secrets::Syntax;
use crate::shell::input::is_plain_logs;
use crate::sim::config::Peer;
use crate::tui::state::checklist::{Attempt, MOVES_ON};
use crate::tui::state::footer::Trouble;
use crate::tui::state::lesson::Phase;
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::{ChecklistMsg, ConsoleMsg, DialogMsg, LessonMsg, PanesMsg};
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::seek::Target;
use crate::tui::state::update::dialog;

/// Real time that `wait` may take before anything is drawn.
const WAIT_AT_ONCE: Duration = Duration::from_millis(500);

impl Run {
    /// The modes that decide which words the prompt has.
    pub(super) fn modes(&self) -> Vec<Mode> {
        let modes = [
            (self.model.rehearsal.stage != Rehearsing::Not).then_some(Mode::Rehearsal),
            self.model.lesson().map(|_| Mode::Lesson),
            self.model.is_at_console().then_some(Mode::Console),
            self.model.is_plain_mode().then_some(Mode::Plain),
        ];
        modes.into_iter().flatten().collect()
    }

    /// A line that fits no word's syntax may be a call of the user's function of the same name. So
    /// may `kdrill`, and `quit` where a key can quit too.
    pub(crate) fn parse(&self, input: &str) -> Line {
        let is_user_defined = self.session.is_user_defined(input);
        match prompt::parse(input, self.session.names(), &self.modes()) {
            Line::Invalid(_) if is_user_defined => Line::Shell,
            Line::Quit if is_user_defined && !self.model.is_plain_mode() => Line::Shell,
            Line::Shell if !is_user_defined => {
                command_line::parse(input, self.session.shown_name()).unwrap_or(Line::Shell)
            }
            line => line,
        }
    }
}

/// Runs an input, or the runbook's command that it names, and returns the result for the model.
pub(super) fn execute(run: &mut Run, input: &str) -> Msg {
    let mut line = run.parse(input);
    let mut input = input.to_owned();
    let mut is_step = false;
    if let Line::Runbook(command) = line {
        match run.runbook_command(command) {
            Ok(Outcome::Step(step)) => {
                line = run.parse(&step);
                input = step;
                is_step = true;
            }
            Ok(Outcome::Reply(text)) => return Msg::Answered(Ok(text)),
            Err(text) => return Msg::Answered(Err(Trouble::new(text))),
        }
    }
    let at = run.session.now();
    let logged = run.session.command_log().entries().len();
    run.session.forget_last_input();
    let mut result = match run.session.secrets().learn(&input, Syntax::Command) {
        Ok(()) => run_line(run, line, &input),
        Err(error) => refused(String::from(error)),
    };
    run.share_secrets();
    let mut error = run.session.input_caveats().failure.clone();
    if let Msg::Answered(Err(trouble)) | Msg::Refused(trouble) = &mut result {
        // An error may quote the command.
        for text in std::iter::once(&mut trouble.text).chain(&mut trouble.hint) {
            *text = run.model.prompt.secrets.mask_error(text, &input);
        }
        error.get_or_insert_with(|| Problem::new(&trouble.text, 0..0));
        if is_step {
            trouble.hint = Some(
                trouble
                    .hint
                    .take()
                    .map_or_else(|| MOVES_ON.to_owned(), |it| format!("{it}; {MOVES_ON}")),
            );
        }
    }

    let attempt = Attempt::of(&run.session, at, logged, error);
    run.send(ChecklistMsg::Ran(input, Box::new(attempt)));
    result
}

fn run_line(run: &mut Run, line: Line, input: &str) -> Msg {
    let phase = run.model.lesson().map(|it| it.phase);
    match line {
        Line::Next => LessonMsg::NextChallenge.into(),
        Line::Briefing if phase.is_some() => LessonMsg::Briefing.into(),
        _ if phase == Some(Phase::Predicting) => {
            LessonMsg::Predict(input.trim().parse().unwrap_or(0)).into()
        }
        Line::Rehearsal(RehearsalCommand::Hint) if phase.is_some() => LessonMsg::Hint.into(),
        Line::Check => LessonMsg::Check.into(),
        Line::Clear => ConsoleMsg::Clear.into(),
        Line::Quit => Msg::Answered(Ok("quitting".to_owned())),
        Line::Open(name) => Msg::Answered(Err(not_opened(&name))),
        Line::Restart => Msg::Restart,
        Line::Briefing => Msg::OpenBriefing,
        Line::Help(search) => Msg::HelpOn(search),
        Line::Goto(time) => seek_target(run, Target::Moment(time)),
        Line::Save(file) => super::save::request(run, file),
        Line::Undo => super::undo::last_change(run),
        Line::Fork => fork::split(run),
        Line::Drop(branch) => fork::drop_branch(run, branch),
        Line::Config(search) => Msg::Answered(open_controls(run, search)),
        Line::WhatIf(command) => what_if::command(run, command),
        Line::Chart(paths) => Msg::Answered(chart::command(run, &paths)),
        Line::Table(table, filter) => Msg::Answered(open_table(run, table, filter)),
        Line::Rehearsal(command) => rehearsing::command(&mut run.session, command),
        Line::Session(SessionCommand::Logs(command))
            if command.follows && is_plain_logs(input, run.session.names()) =>
        {
            Msg::Answered(Ok(follow_logs(run, command)))
        }
        // Run a long wait as a seek, to show progress. Not in the console, which it would pause.
        Line::Session(SessionCommand::Wait(span))
            if run.is_interactive()
                && !run.model.is_at_console()
                && !run.session.is_on_call()
                && run.session.replay_time(span) > WAIT_AT_ONCE =>
        {
            seek_target(run, Target::Moment(Moment::Later(span)))
        }
        Line::Invalid(problem) => Msg::Answered(Err(Trouble::of(problem))),
        Line::Session(_) | Line::Runbook(_) | Line::Plain(_) | Line::Shell => {
            let explain = |problem, run: &Run| {
                if run.session.is_user_defined(input) {
                    return problem;
                }
                prompt::explain(problem, input, run.session.names(), &run.modes())
            };
            run_in_shell(run, input)
                .unwrap_or_else(|problem| Msg::Answered(Err(Trouble::of(explain(problem, run)))))
        }
    }
}

/// The reply to `kdrill NAME`. It is seen only if the front end does not open that scenario.
fn not_opened(name: &str) -> Trouble {
    let missing = library::find(name).err();
    match missing.and_then(|missing| missing.nearest) {
        Some(near) => Trouble::with_hint(
            "the library has no such scenario",
            &format!("did you mean `kdrill {near}`?"),
        ),
        None => Trouble::with_hint("cannot open that from here", command_line::IN_TERMINAL),
    }
}

fn open_controls(run: &mut Run, search: String) -> Result<String, Trouble> {
    dialog::check_controls(&run.model, &run.session)?;
    run.send(DialogMsg::OpenControls(search));
    Ok("showing the producer's settings".to_owned())
}

fn open_table(run: &mut Run, table: Table, filter: String) -> Result<String, Trouble> {
    if run.model.is_on_call() {
        let hint = "use `query` or Kafka's tools";
        return Err(Trouble::with_hint("hidden until the debrief", hint));
    }
    run.send(PanesMsg::Table(table, filter));
    let shown = match table {
        Table::Producers => "producers by service",
        Table::Topics => "load by topic",
        Table::HeatMap => "records/s by partition",
    };
    Ok(format!("showing {shown}"))
}

fn follow_logs(run: &mut Run, command: LogsCommand) -> String {
    let source = command.source.unwrap_or(Peer::Any);
    // Following a log counts as reading it.
    run.session.record_logs_read(source);
    run.send(PanesMsg::FollowLogs(command));
    let config = run.session.simulation().config();
    format!("following {}", logs::source_name(config, source))
}

/// Hands an input to the session, and returns what to show.
fn run_in_shell(run: &mut Run, text: &str) -> Result<Msg, Problem> {
    let refusals = run.session.refusal_count();
    let before = run.session.last_change();
    let result = run.session.command(text);
    let dropped = super::undo::dropped(run, before.as_ref());
    // Process the command's immediate events, so that they show in a paused run too.
    move_session(run, |session| {
        let _reached = session.advance_to(session.now(), u64::MAX);
    });
    let is_watched = run.session.watch().is_some();
    let status = run.session.exit_status();
    let reply = match (result, run.session.partial_output()) {
        // Left at the prompt, the input would invite repeating the commands that did run.
        (Err(_), Some(output)) => Msg::Printed(output.to_owned()),
        (Err(problem), None) if is_watched => Msg::Printed(format!("error: {problem}\n")),
        (Err(problem), None) => return Err(problem),
        (Ok(output), _) if output.is_empty() && is_watched => {
            Msg::Printed(watch::NO_OUTPUT.to_owned())
        }
        (Ok(output), _) if is_watched => Msg::Printed(format!("{}\n", output.trim_end())),
        (Ok(output), _) if output.is_empty() && status != 0 => {
            Msg::Answered(Ok(format!("no output; exit status {status}")))
        }
        (Ok(output), _) if output.is_empty() && text.contains('|') && !text.contains('>') => {
            Msg::Answered(Ok("no output".to_owned()))
        }
        // The confirmation was written before the engine tried the command.
        (Ok(text), _) if run.session.has_confirmed() => {
            let reason = run.session.refusal_of_last_typed(refusals);
            Msg::Answered(Ok(reason.map_or(text, |it| format!("no effect: {it}"))))
        }
        (Ok(output), _) => Msg::Printed(output),
    };
    Ok(match (reply, dropped) {
        (Msg::Printed(output), Some(note)) if !output.is_empty() => {
            Msg::Printed(format!("{}\n\nnote: {note}\n", output.trim_end()))
        }
        (_, Some(note)) => Msg::Answered(Ok(note)),
        (reply, None) => reply,
    })
}
