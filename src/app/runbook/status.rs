//! Gives a runbook's command its status, whether `kdrill runbook` or a person has run it.

use super::report::{Played, Status};
use crate::command::{self, Missing, Problem, Resembles};
use crate::runbook::{Command, Entry, is_assignment, with_placeholders};
use crate::session::Session;
use crate::shell::intent::only_reads;
use crate::text::number;
use crate::text::pattern::pattern;
use crate::tui::Attempt;

/// Gives a line the result of an attempt at its `input`.
pub(super) fn record(
    line: &mut Played,
    input: &str,
    attempt: &Attempt,
    earlier: &mut [Played],
    session: &Session,
) {
    let caveats = &attempt.caveats;
    line.at_seconds = Some(attempt.at.as_seconds());
    line.actions = attempt.actions.clone();
    line.has_blind_guard = caveats.has_blind_guard;
    line.refused.clone_from(&caveats.refused);
    line.discarded = caveats.discarded.as_ref().map(|it| it.message.clone());
    follow_retries(earlier, &caveats.accepted, line.line);

    let problem = attempt.error.as_ref().or(caveats.untested.as_ref());
    line.deletion = problem.and_then(|it| deletion(it, session));
    (line.status, line.message) =
        problem.map_or((Status::Worked, caveats.unknown_host.clone()), explained);

    if attempt.is_cut_short {
        let end = number::span(session.scenario().config.duration);
        line.status = Status::NotReached;
        line.only_reads = false;
        line.message = Some(if session.is_over() {
            format!(
                "it had not finished at the run's limit of {end}; a longer `duration` raises it"
            )
        } else {
            "it was still waiting at the limit for the commands of one input".to_owned()
        });
    } else if let Some(problem) = &attempt.error
        && let Some(number) = prerequisite(problem, input, earlier)
    {
        line.depends_on = Some(number);
        line.status = Status::Unsupported;
        line.message = Some(format!(
            "it may depend on line {number}, which was not played: {problem}"
        ));
    }
}

/// Corrects the status of a line that no value would make playable, or that is outdated.
pub(super) fn refine(line: &mut Played, command: &Command, session: &Session) {
    if line.status == Status::NeedsValue
        && line.at_seconds.is_none()
        && let Some(message) = unsupported(session, command)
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
}

/// A clause on the records that a new cleanup policy deletes, and that the present one keeps.
fn deletion(problem: &Problem, session: &Session) -> Option<String> {
    let Some(Missing::Policy(topic, policy)) = problem.missing else {
        return None;
    };
    let simulation = session.simulation();
    let present = simulation.topic_settings(topic)?.cleanup_policy;
    let effect = if policy.compacts() && !present.compacts() {
        "discards each record whose key repeats, and refuses records without a key"
    } else if policy.deletes() && !present.deletes() {
        "deletes the latest record of a key once it is beyond the retention"
    } else {
        return None;
    };
    let name = simulation.config().topic_name(topic);
    Some(format!("the new cleanup policy of topic {name} {effect}"))
}

/// Clears the failure of each earlier line whose refused commands have now all been `accepted`.
fn follow_retries(earlier: &mut [Played], accepted: &[String], retry: usize) {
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

pub(super) fn variable_flag(name: &str) -> String {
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
        is_intended: command.is_intended(),
        deletion: None,
        discarded: None,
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

fn explained(problem: &Problem) -> (Status, Option<String>) {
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
