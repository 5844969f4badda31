//! The player of `kdrill runbook`: runs a runbook's commands in order, and gives each its status.

use super::report::{Played, Report, Status};
use super::waiting::{self, Waiting};
use super::{RunbookArgs, Stage, ending};
use crate::app::refuse;
use crate::command::{self, Missing, Problem, Resembles};
use crate::os::Exit;
use crate::os::interrupt::{self, Interrupted};

use crate::runbook::{Command, Entry, Kind, Runbook, is_assignment, with_placeholders};
use crate::secrets::TooMany;

use crate::session::{Memory, Session};
use crate::shell::intent::only_reads;
use crate::sim::config::Peer;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::pattern::pattern;

/// Time between the commands of one step, unless the pause is shorter.
pub(super) const TYPING: SimSpan = SimSpan::from_seconds(2);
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

pub(super) fn play(
    mut runbook: Runbook,
    stage: &Stage,
    args: &RunbookArgs,
) -> Result<Report, Exit> {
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
    ending::complete(report, &runbook, player.session, stage)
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
        for entry in &runbook.entries {
            if matches!(entry.kind, Kind::Heading(_)) {
                section = Some(&entry.text);
            }
            let Some(command) = entry.command() else {
                continue;
            };
            let mut line = unplayed(entry, command, section);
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

            if line.status == Status::NotReached {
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
                    self.play_one(&command.input, &mut line, &lines);
                    let caveats = self.session.input_caveats();
                    block.exit = caveats.has_exited.then_some(line.line);
                    follow_retries(&mut lines, &caveats.accepted, line.line);
                    self.watch(&mut line)?;
                    interrupt::check()?;
                }
            }
            if line.status == Status::NeedsValue
                && line.at_seconds.is_none()
                && let Some(message) = unsupported(&self.session, command)
            {
                line.status = Status::Unsupported;
                line.message = Some(message);
                line.flags.clear();
            }
            if line.status == Status::Unsupported
                && line.depends_on.is_none()
                && is_about_zookeeper(&command.input)
            {
                line.status = Status::Outdated;
                let instead = if command.input.contains("--zookeeper") {
                    "use --bootstrap-server"
                } else {
                    "see kafka-metadata-quorum.sh"
                };
                line.message = Some(format!("Kafka no longer uses ZooKeeper; {instead}"));
                line.flags.clear();
            }
            lines.push(line);
        }
        Ok(lines)
    }

    /// The option that supplies what a line lacks.
    fn flag(&self, problem: &Problem) -> Option<String> {
        match problem.missing.as_ref()? {
            Missing::Value(name) => Some(variable_flag(name)),
            Missing::Host => Some("--set shell.host=HOST".to_owned()),
            Missing::Name => {
                (!self.is_on_own_cluster).then(|| "--on YOUR-SCENARIO.toml".to_owned())
            }
        }
    }

    fn play_one(&mut self, input: &str, line: &mut Played, earlier: &[Played]) {
        line.at_seconds = Some(self.session.now().as_seconds());
        let before = self.session.command_log().entries().len();
        (line.status, line.message) = match self.run(input) {
            Ok(output) => {
                line.output = shortened(output);
                let status = self.session.exit_status();
                let caveats = self.session.input_caveats();
                line.flags
                    .extend(caveats.untested.as_ref().and_then(|it| self.flag(it)));
                let status = (status != 0).then(|| format!("exit status {status}"));
                let notes = status.into_iter().chain(caveats.unknown_host.clone());
                let note = notes.reduce(|first, second| format!("{first}\n{second}"));
                caveats
                    .untested
                    .as_ref()
                    .map_or((Status::Worked, note), explained)
            }
            Err(problem) => {
                let output = self.session.partial_output().unwrap_or_default();
                line.output = shortened(output.to_owned());
                line.flags.extend(self.flag(&problem));
                line.depends_on = prerequisite(&problem, input, earlier);
                match line.depends_on {
                    Some(number) => {
                        let reason =
                            format!("it may depend on line {number}, which was not played");
                        (Status::Unsupported, Some(format!("{reason}: {problem}")))
                    }
                    None => explained(&problem),
                }
            }
        };
        line.actions = before..self.session.command_log().entries().len();
        let caveats = self.session.input_caveats();
        line.has_blind_guard = caveats.has_blind_guard;
        line.refused.clone_from(&caveats.refused);
    }
}

/// Clears the failure of each earlier line whose refused commands have now all been `accepted`.
pub(super) fn follow_retries(earlier: &mut [Played], accepted: &[String], retry: usize) {
    for line in earlier.iter_mut().filter(|it| !it.refused.is_empty()) {
        line.refused.retain(|it| !accepted.contains(it));
        if line.refused.is_empty() {
            line.status = Status::Worked;
            line.message = Some(format!(
                "it was refused, but line {retry} repeats it with success"
            ));
            line.depends_on = None;
        }
    }
}

fn is_about_zookeeper(input: &str) -> bool {
    pattern!(r"(?im)^[^#]*\b(zookeeper|zk(cli|server)?)\d*\b").is_match(input)
}

fn variable_flag(name: &str) -> String {
    let name = name.replace(|c: char| !c.is_alphanumeric() && c != '_', "-");
    format!("--var {name}=VALUE")
}

pub(super) fn unplayed(entry: &Entry, command: &Command, section: Option<&String>) -> Played {
    let flags = command.missing.iter().map(|it| variable_flag(it));
    let flags: Vec<_> = flags.filter(|_| command.skip.is_none()).collect();
    let (status, message) = match (command.skip, flags.join(" ")) {
        (Some(why), _) => (Status::Skipped, why.to_owned()),
        (None, flags) if flags.is_empty() => (Status::NotReached, "the run was over".to_owned()),
        (None, flags) => (Status::NeedsValue, format!("add {flags}")),
    };
    Played {
        line: entry.line,
        section: section.cloned(),
        command: entry.text.clone(),
        status,
        at_seconds: None,
        message: Some(message),
        flags,
        output: String::new(),
        is_needless_disruption: false,
        mistake: None,
        only_reads: is_assignment(&command.input)
            || only_reads(&with_placeholders(&command.input, "x")),
        depends_on: None,
        has_blind_guard: false,
        refused: Vec::new(),
        actions: 0..0,
    }
}

/// Why a command is unsupported whatever its placeholders stand for. It is tried on copies of the
/// run with the names of a broker, a producer and a group.
fn unsupported(session: &Session, command: &Command) -> Option<String> {
    let names = session.names();
    let broker = names.brokers().next()?;
    let problem_with = |value: &str| {
        let problem = session
            .clone()
            .command(&with_placeholders(&command.input, value))
            .err()?;
        Some(explained(&problem))
    };
    let problem = problem_with(&format!("placeholder-{broker}"))?;
    let other = format!("replacement-{broker}");
    let mut clients = names.producers().take(1).chain(names.groups().take(1));
    let is_general = problem_with(&other).as_ref() == Some(&problem)
        && clients.all(|it| problem_with(it).as_ref() == Some(&problem));
    let (status, message) = problem;
    message.filter(|_| status == Status::Unsupported && is_general)
}

/// The latest unplayed line that might have prevented a failure: any, if the cluster's state is
/// the cause, or else one that mentions the name that was refused.
fn prerequisite(problem: &Problem, input: &str, earlier: &[Played]) -> Option<usize> {
    let name = input.get(problem.range.clone()).unwrap_or_default();
    let name = name.rsplit('=').next()?.trim_matches(['"', '\'']);
    let is_name = name.starts_with(char::is_alphabetic);
    let is_gap = |c: char| c.is_whitespace() || "=,;\"'".contains(c);
    let might_prevent = |line: &&Played| match problem.kind {
        command::Kind::Rejected => true,
        command::Kind::Failed => is_name && line.command.split(is_gap).any(|word| word == name),
        _ => false,
    };
    let is_unplayed = |line: &&Played| line.may_hide_change() && line.depends_on.is_none();
    let mut unplayed = earlier.iter().filter(is_unplayed);
    Some(unplayed.rfind(might_prevent)?.line)
}

pub(super) fn explained(problem: &Problem) -> (Status, Option<String>) {
    use command::Kind::{Failed, NeedsValue, Outdated, Rejected, UnknownCommand, Unsupported};
    let status = match problem.kind {
        Failed | Rejected | UnknownCommand(Resembles::KafkaTool) => Status::Failed,
        NeedsValue => Status::NeedsValue,
        Outdated => Status::Outdated,
        Unsupported | UnknownCommand(_) => Status::Unsupported,
    };
    let text = match problem.kind {
        // The list of all commands is no help here.
        UnknownCommand(Resembles::Nothing) => problem.message.clone(),
        _ => problem.description(),
    };
    (status, Some(text))
}

fn shortened(mut output: String) -> String {
    if output.len() > OUTPUT_MAX {
        let end = (0..=OUTPUT_MAX).rfind(|it| output.is_char_boundary(*it));
        output.truncate(end.unwrap_or(0));
        output.push_str("\n[output truncated]");
    }
    output
}
