//! Planned maintenance on the dashboard: its run, and the verdict on the steps that were taken.

use std::ops::Range;
use std::path::PathBuf;

use super::report::{Played, Report, Status};
use super::{Stage, ending, render, status};
use crate::app::{refuse, unwritten};
use crate::command::Kind;
use crate::os::Exit;
use crate::os::output::Destination;
use crate::os::progress::{supervise, termination_flag};
use crate::rehearsal::Mode;
use crate::scenario::{self, Overrides, Source};
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::{Attempt, Checklist};

/// The time that a team has for its steps, beyond the runbook's own waits.
const STEPPING: SimSpan = SimSpan::from_seconds(5_400);

pub(crate) struct Maintenance(Stage);

impl Maintenance {
    /// `None` for an incident, and for a scenario that does not load.
    pub(crate) fn of(source: &Source, overrides: Overrides) -> Result<Option<Self>, Exit> {
        let written = scenario::open(source.clone(), &Overrides::default());
        if !written.is_ok_and(|it| it.playbook.victory.is_empty()) {
            return Ok(None);
        }
        let stage = Stage::open(source, overrides, None, STEPPING).map_err(refuse)?;
        Ok(Some(Self(stage)))
    }

    /// The files that the scenario reads.
    pub(crate) fn files(&self) -> &[PathBuf] {
        self.0.scenario.files()
    }

    /// The run at the time of the first step.
    pub(crate) fn begin(&self, mode: Mode) -> Result<Session, Exit> {
        let scenario = self.0.scenario.clone();
        let _progress = supervise(&scenario.name, None);
        let begins = SimTime::ZERO + self.0.start(None);
        Ok(Session::for_stepping(scenario, begins, mode)?)
    }

    /// Prints the verdict, and writes the whole report to `file`.
    pub(crate) fn conclude(
        &self,
        mut session: Session,
        checklist: &Checklist,
        file: Option<Destination>,
        is_verbose: bool,
    ) -> Result<Exit, Exit> {
        let progress = supervise(&self.0.scenario.name, Some(termination_flag()));
        let start = self.0.start(None);
        // The user may have rewound to before a step.
        let last = session.command_log().entries().last().map(|it| it.at);
        session.run_to("playing", last.unwrap_or_default().max(session.now()))?;

        let report = Report {
            start_seconds: start.as_seconds(),
            lines: lines(checklist, &session),
            ..Report::default()
        };
        let report = ending::complete(report, &checklist.runbook, session, &self.0)?;
        drop(progress);

        let whole = render::text(&report, false);
        let text = if is_verbose {
            whole.clone()
        } else {
            render::brief(
                &report,
                "`--verbose` or `--debrief FILE` gives the whole report.",
            )
        };
        let written = file.map_or(Ok(()), |file| file.write(&whole));
        written
            .and(Destination::stdout().write(&text))
            .map_err(unwritten)?;
        Ok(report.verdict.exit())
    }
}

/// The runbook's commands, each with the result of its last attempt.
fn lines(checklist: &Checklist, session: &Session) -> Vec<Played> {
    let is_logged = |at: SimTime, actions: Range<usize>| {
        let logged = session.command_log().entries().get(actions);
        logged.is_some_and(|it| it.first().is_none_or(|it| it.at == at))
    };

    let entries = checklist.entries().iter().enumerate();
    let commands = entries.filter_map(|(index, it)| Some((index, it, it.command()?)));
    let mut lines = Vec::new();
    for (index, entry, command) in commands {
        let mut line = status::unplayed(entry, command, None);
        let lacks_value = |attempt: &Attempt| {
            let error = attempt.error.as_ref();
            !command.missing.is_empty() && error.is_some_and(|it| it.kind == Kind::NeedsValue)
        };
        match checklist.attempts.get(&index) {
            // A change after a rewind has dropped it.
            Some(attempt) if !is_logged(attempt.at, attempt.actions.clone()) => {}
            Some(attempt) if lacks_value(attempt) && checklist.has_failed(index) => {}
            Some(attempt) if attempt.error.is_none() || checklist.has_failed(index) => {
                status::record(&mut line, &command.input, attempt, &mut lines, session);
            }
            _ if checklist.is_done(index) => {
                line.status = Status::Skipped;
                line.message = Some("it was ticked by hand".to_owned());
            }
            _ => {}
        }
        status::refine(&mut line, command, session);
        line.flags.clear();
        lines.push(line);
    }
    lines
}
