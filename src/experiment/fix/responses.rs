//! Fits an operator's response to an incident: the run's own best action, given sooner, the
//! command that ends its cause, or the run without its harmful actions.

use super::target::Target;
use super::{Fix, Shown, operations};
use crate::insight::diagnosis::triage::ProblemHarm;
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::diagnosis::why::Mechanism;
use crate::insight::observation::names;
use crate::remedy::Remedy;
use crate::scenario::document::short_time;
use crate::scenario::lesson;
use crate::secrets::masked;
use crate::session::Session;
use crate::session::faults::Fault;
use crate::session::faults::given::Given;
use crate::sim::command::operation::meaning::Effect;
use crate::sim::command::{BrokerFault, Command, ConsumerFault, LinkFault, ProducerFault};
use crate::sim::config::Peer;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::listed;

/// The time in which an operator responds to a fault, unless a page says otherwise.
const REACTION: SimSpan = SimSpan::from_seconds(60);
/// The most commands of one response.
const COMMANDS_MAX: usize = 3;

/// The earliest time at which an operator could respond.
#[derive(Clone, Copy)]
pub(crate) struct Moment {
    pub(crate) at: SimTime,
    reason: &'static str,
}

impl Moment {
    /// `None` without a fault.
    pub(crate) fn of(run: &Session, causes: &[&Fault]) -> Option<Self> {
        let began = causes.first()?.at;
        Some(match run.called_at().filter(|&at| began < at) {
            Some(at) => Self {
                at,
                reason: "at the page",
            },
            None => Self {
                at: began + REACTION,
                reason: "a minute after the fault",
            },
        })
    }
}

/// A command of a response, without secrets.
#[derive(PartialEq)]
struct Line {
    text: String,
    stops_broker: bool,
}

impl From<String> for Line {
    fn from(text: String) -> Self {
        Self {
            text,
            stops_broker: false,
        }
    }
}

/// `own` are the commands of the run's best action.
pub(crate) fn proposals(
    run: &Session,
    moment: Moment,
    own: &[&Given],
    causes: &[&Fault],
    harm: &ProblemHarm,
) -> Vec<Fix> {
    // Nobody can make a link or a disk heal sooner.
    let config = run.simulation().config();
    let is_possible = |Given { command, .. }: &&Given| {
        let is_simulated = command
            .operation
            .meanings(config)
            .iter()
            .any(|it| it.effect == Effect::Fault);
        let is_repair = command
            .operation
            .commands
            .iter()
            .all(|it| it.effects(config).only_clears());
        moment.at < command.at && !(is_simulated && is_repair)
    };
    let line = |given: &&Given| Line {
        text: masked(&given.command.line),
        stops_broker: matches!(
            given.command.operation.commands[..],
            [Command::Broker(_, BrokerFault::Stop), ..]
        ),
    };
    let own = own
        .iter()
        .all(is_possible)
        .then(|| own.iter().map(line).collect());
    let in_force = causes
        .iter()
        .filter(|it| it.at < moment.at && it.end.is_none_or(|end| moment.at < end));
    let mut ending: Vec<_> = in_force.flat_map(|it| endings(it, run)).collect();
    ending.dedup();

    let mut all: Vec<Vec<Line>> = own
        .into_iter()
        .chain([ending, aborts(run, causes, harm)])
        .collect();
    all.retain(|it| (1..=COMMANDS_MAX).contains(&it.len()));
    all.dedup();
    all.iter().map(|it| response(run, moment, it)).collect()
}

/// The run without its `harmful` actions, if it has any.
pub(crate) fn without(run: &Session, harmful: Vec<Fault>) -> Option<Fix> {
    let names = names_of(&harmful, run)?;
    let mut fix = Fix {
        remedies: vec![Remedy::LeaveOutAction],
        response: Some(format!("Leave out {names}, which made the incident worse.")),
        omitted: harmful,
        ..Fix::default()
    };
    fix.describe_omission(run);
    Some(fix)
}

/// A fix that only has changes, in a run without some of its `actions`.
pub(crate) fn sparing(run: &Session, fix: &Fix, actions: &[Fault]) -> Option<Fix> {
    let names = names_of(actions, run)?;
    let changed = run.scenario().with_sets(&lesson::overrides(&fix.changes));
    let mut fix = Fix {
        omitted: actions.to_vec(),
        spared: Some(format!("Leave out {names}.")),
        // That was found with the actions.
        need: None,
        ..fix.clone()
    };
    fix.omit_from(&changed.ok()?, run);
    Some(fix)
}

/// `None` without any, or with too many for one response.
fn names_of(actions: &[Fault], run: &Session) -> Option<String> {
    let name = |it: &Fault| {
        let command = it.name(|it| format!("`{it}`"));
        format!("{command} at {}", run.clock().at(it.at))
    };
    let names: Vec<_> = actions.iter().map(name).collect();
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    (1..=COMMANDS_MAX)
        .contains(&names.len())
        .then(|| listed(&names, "and"))
}

/// The commands with which an operator ends a fault, or takes its broker out of service. One with
/// `--for` ends when its process can come back, so nobody could start that sooner.
fn endings(fault: &Fault, run: &Session) -> Vec<Line> {
    let config = run.simulation().config();
    let can_start = fault.commands[0].operation.duration.is_none();
    let ending = |step: &Command| {
        let of_broker = |verb, broker| format!("broker {verb} {}", names::broker(config, broker));
        let stop = |broker| Line {
            text: of_broker("stop", broker),
            stops_broker: true,
        };
        Some(Line::from(match *step {
            Command::Broker(it, BrokerFault::DiskRate(_) | BrokerFault::Slow(_)) => {
                return Some(stop(it));
            }
            Command::Link(Peer::Broker(_), Peer::Broker(_), _) => return None,
            Command::Link(Peer::Broker(it), _, fault)
            | Command::Link(_, Peer::Broker(it), fault)
                if fault != LinkFault::Reset =>
            {
                return Some(stop(it));
            }
            Command::Broker(it, BrokerFault::Pause) => of_broker("restart", it),
            Command::Broker(it, BrokerFault::Kill { .. } | BrokerFault::Stop) if can_start => {
                of_broker("start", it)
            }
            Command::Producer(it, fault)
                if fault == ProducerFault::Pause
                    || (fault == ProducerFault::Crash && can_start) =>
            {
                format!("producer restart {}", names::producer(config, it))
            }
            Command::Group(it, fault) if is_stop(fault, can_start) => {
                format!("consumer restart {}", names::group(config, it))
            }
            Command::Consumer(it, fault) if is_stop(fault, can_start) => {
                format!("consumer restart {}", names::consumer(config, it))
            }
            _ => return None,
        }))
    };
    fault.steps().iter().filter_map(ending).collect()
}

const fn is_stop(fault: ConsumerFault, can_start: bool) -> bool {
    match fault {
        ConsumerFault::Pause => true,
        ConsumerFault::Crash | ConsumerFault::Close => can_start,
        ConsumerFault::Resume | ConsumerFault::Restart => false,
    }
}

/// The commands that abort the transactions for which readers wait.
fn aborts(run: &Session, causes: &[&Fault], harm: &ProblemHarm) -> Vec<Line> {
    let config = run.simulation().config();
    let cause = &harm.main().cause;
    if cause.has(Mechanism::Hanging) {
        let views = run.insight().partitions().iter();
        let open = views.filter(|it| it.last_stable_offset < it.high_watermark);
        let oldest =
            open.min_by_key(|it| run.simulation().opened_at(it.index, it.last_stable_offset));
        return Vec::from_iter(oldest.map(|it| {
            format!(
                "kafka-transactions.sh abort --topic {} --partition {} --start-offset {}",
                names::topic(config, it.topic),
                it.number,
                it.last_stable_offset
            )
            .into()
        }));
    }

    let is_blocked = cause.has_condition(WarningKind::ReadersWaitForTransaction);
    let ids = causes
        .iter()
        .flat_map(|it| it.steps())
        .filter_map(|step| match *step {
            Command::Producer(it, _) if is_blocked => names::transactional_id(config, it),
            _ => None,
        });
    let tool = "kafka-transactions.sh forceTerminateTransaction --transactionalId";
    ids.map(|it| format!("{tool} {}", shell_words::quote(it)).into())
        .collect()
}

/// A command that the timeline has later is moved, and any other is added.
fn response(run: &Session, moment: Moment, lines: &[Line]) -> Fix {
    let given = run.changes_given();
    let is_stop = lines.iter().any(|it| it.stops_broker);
    let quoted: Vec<_> = lines.iter().map(|it| format!("`{}`", it.text)).collect();
    let mut fix = Fix {
        remedies: vec![if is_stop {
            Remedy::StopBroker
        } else {
            Remedy::ActSooner
        }],
        response: Some(format!(
            "Run {} at {}, {}.",
            listed(
                &quoted.iter().map(String::as_str).collect::<Vec<_>>(),
                "and"
            ),
            run.clock().at(moment.at),
            moment.reason
        )),
        ..Fix::default()
    };

    let mut entries = run.scenario().document.count("timeline");
    for Line { text: line, .. } in lines {
        let later = given
            .iter()
            .find(|it| moment.at < it.command.at && masked(&it.command.line) == *line);
        fix.changes.push(
            if let Some(entry) = later.and_then(|it| it.entry.as_ref()) {
                (
                    format!("timeline.{}.at", entry.number),
                    short_time(moment.at),
                )
            } else {
                entries += 1;
                let line = later.map_or(line, |it| &it.command.line);
                (
                    format!("timeline.{entries}"),
                    operations::entry(moment.at, line),
                )
            },
        );
        let text = format!("{line} at {}", run.clock().short_time(moment.at));
        fix.shown.push(Shown::new(Target::default(), line, text));
    }
    fix
}
