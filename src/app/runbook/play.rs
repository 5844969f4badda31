//! The player of `kdrill runbook`: runs a runbook's commands in order, and gives each its status.

use super::report::{Played, Report, Status};
use super::run::SETTLING;
use super::waiting::{self, Waiting};
use super::{RunbookArgs, Stage, ending, status};
use crate::app::refuse;
use crate::command::{Missing, Problem};
use crate::os::Exit;
use crate::os::interrupt::{self, Interrupted};
use crate::rehearsal::Verdict;
use crate::runbook::{Kind, Runbook, is_assignment};
use crate::secrets::TooMany;
use crate::session::{Memory, Session};
use crate::shell::Halt;
use crate::sim::config::Peer;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::Attempt;

/// Time between the commands of one step, unless the pause is shorter.
pub(super) const TYPING: SimSpan = SimSpan::from_seconds(2);
/// The time that a run needs after planned maintenance, to show what that has done.
const AFTERMATH: SimSpan = SimSpan::from_seconds(600);
/// Bytes of one command's output that the report keeps.
const OUTPUT_MAX: usize = 16 << 10;

/// The code block or paragraph that is being played.
#[derive(Default)]
struct Block {
    /// Its first line.
    step: usize,
    /// The line at which `exit` or `set -e` has ended it.
    exit: Option<usize>,
}

struct Player {
    session: Session,
    /// Where a line runs that needs a host and names none.
    faulty_host: Option<String>,
    has_assumed_host: bool,
    is_on_own_cluster: bool,
}

/// Plays the runbook, and again in a longer run if it outlasts that of `stage`.
pub(super) fn play(runbook: &Runbook, stage: &Stage, args: &RunbookArgs) -> Result<Report, Exit> {
    let (report, session) = play_lines(runbook.clone(), stage, args)?;
    let aftermath = session.maintenance().map_or(SETTLING, |_| AFTERMATH);
    let has_begun = report.start_seconds < session.end().as_seconds();
    let is_lost = matches!(session.verdict(), Verdict::Lost { .. });
    if !has_begun || is_lost || session.now() + aftermath <= session.end() {
        return ending::complete(report, runbook, session, stage);
    }

    drop(session);
    let stage = stage.prolonged().map_err(refuse)?;
    let (report, session) = play_lines(runbook.clone(), &stage, args)?;
    ending::complete(report, runbook, session, &stage)
}

/// The beginning and the lines of a report, and the run after the last line.
fn play_lines(
    mut runbook: Runbook,
    stage: &Stage,
    args: &RunbookArgs,
) -> Result<(Report, Session), Exit> {
    let scenario = stage.scenario.clone();
    let is_judged = !scenario.playbook.victory.is_empty();
    let delay = stage.start(args.at);
    let mut session = if is_judged {
        Session::open(scenario, Memory::ForwardsOnly)
    } else {
        Session::for_maintenance(scenario, SimTime::ZERO + delay, Memory::ForwardsOnly)
    };
    session.set_mode(args.mode);
    session.test_runbook();
    if let Some(folder) = runbook.folder() {
        session.allow_folder(folder);
    }
    let masked = runbook.mask(session.secrets());
    masked.map_err(|_| refuse(format!("error: {}", TooMany::MESSAGE)))?;
    session.prepare_queries(runbook.commands().map(|(_, it)| it.input.as_str()));
    let mut player = Player {
        session,
        faulty_host: None,
        has_assumed_host: false,
        is_on_own_cluster: args.cluster.on.is_some(),
    };

    if is_judged && args.at.is_none() {
        player
            .session
            .wait_for(SimTime::NEVER, |it| it.called_at().is_some())?;
    } else {
        player.session.pass(delay)?;
    }
    let start = player.session.now();
    let page = page(&player.session);
    player.faulty_host = faulty_host(&player.session);
    let lines = player.play_all(&runbook, args.pause)?;

    let report = Report {
        is_strict: args.strict,
        start_seconds: start.as_seconds(),
        page,
        assumed_host: player.faulty_host.filter(|_| player.has_assumed_host),
        lines,
        ..Report::default()
    };
    Ok((report, player.session))
}

/// The host of the first broker that has a fault of its own.
fn faulty_host(session: &Session) -> Option<String> {
    let broker = session.survey()?.faults().iter().find_map(|fault| {
        let mut brokers = fault.hosts(session.simulation());
        brokers.retain(|it| matches!(it, Peer::Broker(_)));
        brokers.pop().filter(|_| brokers.is_empty())
    })?;
    Some(format!("kafka-{}", session.names().peer_name(broker)))
}

fn page(session: &Session) -> Option<String> {
    let rehearsal = session.rehearsal()?;
    let first = rehearsal.pages().first()?;
    Some(rehearsal.playbook().alerts[first.alert].name.clone())
}

impl Player {
    /// Lets a `watch` run until it has nothing more to show.
    fn watch(&mut self, line: &mut Played) -> Result<(), Interrupted> {
        let reads = &self.session.command_log().entries()[line.actions.clone()];
        for wait in waiting::of_watch(&self.session, reads) {
            self.session.wait_until(wait)?;
            self.session.pass(TYPING)?;
            if let Some(output) = self.session.renew_watch() {
                line.output = shortened(output);
            }
        }
        Ok(())
    }

    /// Runs an input, and again on the faulty broker if it has only lacked a host.
    fn run(&mut self, input: &str) -> Result<String, Problem> {
        let changes = self.session.journal().len();
        let result = self.session.command(input);
        let problem = result
            .as_ref()
            .err()
            .or(self.session.input_caveats().untested.as_ref());
        if let Some(host) = &self.faulty_host
            && problem.is_some_and(|it| it.missing == Some(Missing::Host))
            && changes == self.session.journal().len()
        {
            self.has_assumed_host = true;
            return self.session.command_on(host, input);
        }
        result
    }

    fn play_all(&mut self, runbook: &Runbook, pause: SimSpan) -> Result<Vec<Played>, Interrupted> {
        let mut lines = Vec::new();
        let mut section = None;
        let mut step = None;
        let mut block = Block::default();
        // No line runs after one that has not finished.
        let mut is_stuck = false;
        for entry in &runbook.entries {
            if matches!(entry.kind, Kind::Heading(_)) {
                section = Some(&entry.text);
            }
            let Some(command) = entry.command() else {
                continue;
            };
            let mut line = status::unplayed(entry, command, section);
            if block.step != command.step {
                self.session.begin_block();
                block = Block {
                    step: command.step,
                    exit: None,
                };
            }
            if let Some(exit) = block.exit {
                line.status = Status::Skipped;
                line.message = Some(format!("line {exit} has ended the script"));
                line.flags.clear();
            }

            if line.status == Status::NotReached && !is_stuck {
                if !is_assignment(&command.input) {
                    let is_same_step = step.replace(command.step) == Some(command.step);
                    if is_same_step {
                        self.session.pass(TYPING.min(pause))?;
                    } else {
                        self.session.pass(pause)?;
                        self.session.wait_until(&waiting::OWN_ACTIONS)?;
                    }
                }
                if !self.session.is_over() {
                    self.play_one(&command.input, &mut line, &mut lines);
                    let has_exited = self.session.input_caveats().halt == Some(Halt::Exit);
                    block.exit = has_exited.then_some(line.line);
                    is_stuck = line.status == Status::NotReached;
                    self.watch(&mut line)?;
                    interrupt::check()?;
                }
            }
            status::refine(&mut line, command, &self.session);
            lines.push(line);
        }
        Ok(lines)
    }

    /// The option that supplies what a line lacks.
    fn flag(&self, problem: &Problem) -> Option<String> {
        match problem.missing.as_ref()? {
            Missing::Value(name) => Some(status::variable_flag(name)),
            Missing::Host => Some("--set shell.host=HOST".to_owned()),
            Missing::Name => {
                (!self.is_on_own_cluster).then(|| "--on YOUR-SCENARIO.toml".to_owned())
            }
            Missing::Policy(..) => None,
        }
    }

    fn play_one(&mut self, input: &str, line: &mut Played, earlier: &mut [Played]) {
        let at = self.session.now();
        let logged = self.session.command_log().entries().len();
        let (output, error) = match self.run(input) {
            Ok(output) => (output, None),
            Err(problem) => {
                let output = self.session.partial_output().unwrap_or_default();
                (output.to_owned(), Some(problem))
            }
        };
        let attempt = Attempt::of(&self.session, at, logged, error);
        status::record(line, input, &attempt, earlier, &self.session);

        let problem = attempt.error.as_ref().or(attempt.caveats.untested.as_ref());
        line.flags.extend(problem.and_then(|it| self.flag(it)));
        line.output = shortened(output);
        if let (Status::Worked, code @ 1..) = (line.status, self.session.exit_status()) {
            let notes = [format!("exit status {code}")].into_iter();
            line.message = Some(
                notes
                    .chain(line.message.take())
                    .collect::<Vec<_>>()
                    .join("\n"),
            );
        }
    }
}

fn shortened(mut output: String) -> String {
    if output.len() > OUTPUT_MAX {
        let end = (0..=OUTPUT_MAX).rfind(|it| output.is_char_boundary(*it));
        output.truncate(end.unwrap_or(0));
        output.push_str("\n[output truncated]");
    }
    output
}
