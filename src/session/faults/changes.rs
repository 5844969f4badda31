//! The faults and changes of a run as the dashboard's time axis shows them: each with its start,
//! its end if it has one, and a label of a few words.

use super::{Fault, Remainder};
use crate::compact::Sort;
use crate::insight::observation::names;
use crate::rehearsal::log::Entry;
use crate::remedy::Remedy;
use crate::secrets::masked;
use crate::session::Session;
use crate::session::background::Job;
use crate::sim::command::{BrokerFault, Command, ConsumerFault, LinkFault, ProducerFault};
use crate::sim::config::{Config, LoadConfig, Peer, ProducerConfig, RATE_MAX, Rate, RateStep};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;
use crate::text::pattern::is_in;

/// A rate schedule with more steps than this is a pattern, and none of them is marked.
const RATE_STEPS_MAX: usize = 4;
/// A producer that starts earlier is part of the run's start-up.
const LATE_START: SimTime = SimTime::from_seconds(3);

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Change {
    pub(crate) from: SimTime,
    /// `None` for an instant, and [`SimTime::NEVER`] for a fault that nothing ends.
    pub(crate) to: Option<SimTime>,
    /// At least one, from the longest to the shortest. They are not escaped.
    pub(crate) labels: Vec<String>,
    /// Whether something is broken, and not only changed.
    pub(crate) is_fault: bool,
    /// Whether the report has measured it as a response to the incident.
    pub(crate) is_action: bool,
}

impl Change {
    pub(crate) const fn instant(at: SimTime, labels: Vec<String>) -> Self {
        Self {
            from: at,
            to: None,
            labels,
            is_fault: false,
            is_action: false,
        }
    }

    pub(crate) fn is_in_force(&self, now: SimTime) -> bool {
        self.from <= now && self.to.is_some_and(|to| now < to)
    }
}

impl Session {
    /// The past and future faults, commands and steps of a load's rate, in time order.
    pub(crate) fn all_changes(&self) -> Vec<Change> {
        let mut changes = self.fault_changes();
        changes.extend(self.load_steps().iter().map(LoadStep::change));
        changes.stable_sort_by_key(|it| it.from);
        changes
    }

    /// Every frame draws these, so they are kept until the run tells more about a command.
    fn fault_changes(&self) -> Vec<Change> {
        let timeline = self.spec.scenario.config.commands();
        let resolved = timeline.filter(|(at, it)| {
            matches!(it, Command::Deferred(_) | Command::KillCoordinator(_))
                && self.insight.commands_at(*at).next().is_some()
        });
        let progress = [self.given, self.refusal_count(), resolved.count()];
        let mut known = self.fault_changes.of(&self.spec);
        known
            .take_if(|it| it.work.0 != progress || self.is_live() || self.has_typed_at(self.now()));
        let known = known.get_or_insert_with(|| {
            let mut faults = self.faults_until(SimTime::NEVER);
            faults.retain(|it| !self.has_refused(&it.commands[0]));
            let changes = faults.iter().map(|it| self.change_of(it));
            Job {
                spec: self.spec.clone(),
                work: (progress, changes.collect()),
            }
        });
        known.work.1.clone()
    }

    /// Whether the timeline or the user kills the coordinator of a `transactional.id`.
    pub(crate) fn kills_coordinator(&self) -> bool {
        let faults = self.faults_until(SimTime::NEVER);
        let mut commands = faults.iter().flat_map(Fault::steps);
        commands.any(|it| matches!(it, Command::KillCoordinator(_)))
    }

    /// Only what the user has typed, for a rehearsal that hides its faults.
    pub(crate) fn typed_changes(&self) -> Vec<Change> {
        let config = self.simulation.config();
        let entries = self.command_log().entries().iter();
        let own = entries.filter(|it| it.team().is_none() && !it.scheduled.is_empty());
        let change = |entry: &Entry| {
            let labels = match entry.operation.as_ref().map(|it| &it.commands[..]) {
                Some([command]) => labels(command, config),
                _ => None,
            };
            Change::instant(
                entry.at,
                labels.unwrap_or_else(|| labels_of_line(&masked(&entry.line))),
            )
        };
        own.map(change).collect()
    }

    pub(crate) fn change_of(&self, fault: &Fault) -> Change {
        let config = self.simulation.config();
        let labels = match &self.resolved_commands(&fault.commands[0])[..] {
            [command] => labels(command, config),
            _ => None,
        };
        let labels =
            labels.unwrap_or_else(|| labels_of_line(fault.summary.as_ref().unwrap_or(&fault.line)));
        // A fault that is there from the start describes the environment.
        let is_event = fault.at > SimTime::ZERO || fault.end.is_some();
        let resizes = matches!(fault.steps()[..], [Command::ResizeDisk(..)]);
        let is_fault = breaks(fault.repair()) && is_event && !resizes;
        let lasts = is_fault && fault.remainder != Remainder::None;
        let to = fault.end.or(lasts.then_some(SimTime::NEVER));

        // With real clients, the timeline begins at their first record.
        let start = match self.simulation.timeline_start() {
            _ if self.has_typed_at(fault.at) || !self.is_live() => SimTime::ZERO,
            start => start.unwrap_or(self.now()),
        };
        let shifted = |at: SimTime| start + at.since(SimTime::ZERO);
        Change {
            from: shifted(fault.at),
            to: to.map(|it| {
                if it == SimTime::NEVER {
                    it
                } else {
                    shifted(it)
                }
            }),
            labels: fault.note.iter().cloned().chain(labels).collect(),
            is_fault,
            is_action: false,
        }
    }

    /// The scheduled changes of each service's loads, and the late starts of services.
    pub(crate) fn load_steps(&self) -> Vec<LoadStep<'_>> {
        let simulation = &self.simulation;
        let mut found = Vec::new();
        let mut previous = None;

        for index in simulation.exact_producers() {
            let service = names::service_of(simulation, index);
            if previous.replace(service) == Some(service) {
                continue;
            }
            let producer = &simulation.config().producers[index.index()];
            let step = |at, load, rates| LoadStep {
                at,
                service,
                producer,
                load,
                rates,
            };

            // A producer that a command starts has that command's mark.
            let is_planned = index.index() < self.scenario().config.first_producers().len();
            if is_planned && LATE_START <= producer.start {
                found.extend(
                    producer
                        .loads
                        .first()
                        .map(|it| step(producer.start, it, None)),
                );
            }
            for load in &producer.loads {
                if let Rate::Steps(steps) = &load.rate
                    && steps.len() <= RATE_STEPS_MAX
                {
                    let pairs = steps.windows(2).map(|it| [it[0], it[1]]);
                    found.extend(pairs.map(|it| step(it[1].from, load, Some(it))));
                }
            }
        }
        found
    }
}

/// A load that starts late, or changes its rate by its schedule.
pub(crate) struct LoadStep<'a> {
    pub(crate) at: SimTime,
    pub(crate) service: &'a str,
    pub(crate) producer: &'a ProducerConfig,
    pub(crate) load: &'a LoadConfig,
    /// The previous step and the new one; `None` for the start of the producer.
    pub(crate) rates: Option<[RateStep; 2]>,
}

impl LoadStep<'_> {
    /// The key of a load that has only one.
    pub(crate) fn key(&self) -> Option<&[u8]> {
        match &self.load.keys.keys[..] {
            [key] => Some(key),
            _ => None,
        }
    }

    pub(crate) fn is_relief(&self) -> bool {
        let rates = self
            .rates
            .map(|it| it.map(|it| it.micro_records_per_second));
        rates.is_some_and(|[old, new]| new < old)
    }

    fn change(&self) -> Change {
        let Some([_, step]) = self.rates else {
            let labels = vec![format!("{} starts", self.service), "start".to_owned()];
            return Change::instant(self.at, labels);
        };

        let rate = rate(step.micro_records_per_second);
        let kind = match self.key() {
            Some(key) => String::from_utf8_lossy(key),
            None if step.ramp == SimSpan::ZERO => "load".into(),
            None => "ramp to".into(),
        };
        Change::instant(self.at, vec![format!("{kind} {rate}"), rate])
    }
}

/// Whether a command with this repair breaks something. Others change a setting, a rate or the
/// placement of data.
const fn breaks(repair: Remedy) -> bool {
    matches!(
        repair,
        Remedy::RepairDisk
            | Remedy::LargerDisk
            | Remedy::RepairBroker
            | Remedy::RestoreBroker
            | Remedy::RepairNetwork
            | Remedy::RestoreProcess
            | Remedy::RemoveError
            | Remedy::FasterConsumers
            | Remedy::RemoveDenial
            | Remedy::GrantAccess
            | Remedy::RenewCredentials
            | Remedy::CorrectAddress
    )
}

fn rate(micro_records_per_second: u64) -> String {
    if RATE_MAX * 1_000_000 <= micro_records_per_second {
        return "max".to_owned();
    }
    number::rate(micro_records_per_second as f64 / 1e6)
}

/// A command line, and its first three, two and one words. One setting does not stand for several.
pub(crate) fn labels_of_line(line: &str) -> Vec<String> {
    let words: Vec<_> = line.split(' ').collect();
    let setting = words
        .iter()
        .find_map(|it| Some(it.split_once('=')?.0.trim_matches('\'')));
    let setting = setting.filter(|it| it.contains('.') && !it.starts_with('-'));
    if let Some(tool) = words[0].strip_prefix("kafka-") {
        let tool = setting.unwrap_or(tool.trim_end_matches(".sh"));
        return vec![line.to_owned(), gist(&words[1..]), tool.to_owned()];
    }

    let counts = [words.len(), 3, 2, 1].map(|it| it.min(words.len()));
    let is_fair = |&count: &usize| count == words.len() || !words[count - 1].contains('=');
    let counts = counts.into_iter().filter(is_fair);
    let mut labels: Vec<_> = counts.map(|it| words[..it].join(" ")).collect();
    // The verb alone would not say what has changed.
    if let Some(setting) = setting {
        labels.splice(1.., [setting.to_owned()]);
    }
    labels
}

/// What the arguments of one of Kafka's tools change, such as `orders retention.ms=1000`.
fn gist(arguments: &[&str]) -> String {
    const IGNORED_OPTIONS: &str = "--bootstrap-server --bootstrap-controller --entity-type";
    const IGNORED_FLAGS: &str = "--alter --execute --add-config --entity-name --topic --group";

    let mut words = Vec::new();
    let mut arguments = arguments.iter();
    while let Some(word) = arguments.next() {
        if is_in(word, IGNORED_OPTIONS) {
            arguments.next();
        } else if !is_in(word, IGNORED_FLAGS) {
            words.push(word.trim_start_matches('-'));
        }
    }
    words.join(" ")
}

/// A subject with its state, such as `broker 2 down`, and the state alone.
fn labels(command: &Command, config: &Config) -> Option<Vec<String>> {
    let broker = |index| format!("broker {}", names::broker(config, index));
    let producer = |index| names::producer(config, index).to_owned();
    let group = |index| names::group(config, index).to_owned();
    let (subject, state) = match *command {
        Command::RestartBroker(index) | Command::Roll(index) | Command::RestartInTurn(index) => {
            (broker(index), "restart".to_owned())
        }
        Command::Broker(index, fault) => (broker(index), broker_state(fault)?),
        Command::Link(a, b, fault) => {
            return Some(link(a, b, &link_state(fault)?, config));
        }
        Command::Producer(index, fault) => (producer(index), producer_state(fault)),
        Command::Group(index, fault) => (group(index), consumer_state(fault)),
        Command::Consumer(index, fault) => (names::consumer(config, index), consumer_state(fault)),
        Command::SetRate {
            producer: index,
            micro_records_per_second,
        } => (producer(index), rate(micro_records_per_second)),
        Command::SetQuota {
            producer_byte_rate: Some(limit),
            ..
        } => ("quota".to_owned(), number::byte_rate(limit as f64)),
        Command::AddPartitions { topic, partitions } => (
            names::topic(config, topic).to_owned(),
            format!("{partitions} partitions"),
        ),
        _ => return None,
    };
    Some(vec![format!("{subject} {state}"), state])
}

fn broker_state(fault: BrokerFault) -> Option<String> {
    let state = match fault {
        BrokerFault::Kill { .. } => "down",
        BrokerFault::Stop => "stopped",
        BrokerFault::Pause => "paused",
        BrokerFault::DiskRate(Some(_)) => "slow disk",
        BrokerFault::DiskFull => "disk full",
        BrokerFault::Slow(_) => "slow",
        BrokerFault::Fence => "fenced",
        _ => return None,
    };
    Some(state.to_owned())
}

/// `shop to broker 2 cut`, `broker 2 link cut` and `cut`.
fn link(a: Peer, b: Peer, state: &str, config: &Config) -> Vec<String> {
    let name = |peer| match peer {
        Peer::Any => None,
        Peer::Producer(index) => Some(names::producer(config, index).to_owned()),
        Peer::Group(index) => Some(names::group(config, index).to_owned()),
        other => Some(names::peer(config, other)),
    };
    let subjects = match (name(a), name(b)) {
        (Some(a), Some(b)) => vec![format!("{a} to {b}"), format!("{b} link")],
        (Some(one), None) | (None, Some(one)) => vec![format!("{one} link")],
        (None, None) => vec!["all links".to_owned()],
    };
    let labels = subjects.iter().map(|it| format!("{it} {state}"));
    labels.chain([state.to_owned()]).collect()
}

fn link_state(fault: LinkFault) -> Option<String> {
    Some(match fault {
        LinkFault::Cut => "cut".to_owned(),
        LinkFault::Refuse => "refused".to_owned(),
        LinkFault::Reset => "reset".to_owned(),
        LinkFault::Loss(_) => "lossy".to_owned(),
        LinkFault::Delay(span) => format!("+{}", number::span(span)),
        LinkFault::Limit(Some(bytes)) => number::byte_rate(bytes as f64),
        LinkFault::Limit(None) | LinkFault::Heal => return None,
    })
}

fn producer_state(fault: ProducerFault) -> String {
    let state = match fault {
        ProducerFault::Pause => "paused",
        ProducerFault::Resume => "resumed",
        ProducerFault::Crash => "crash",
        ProducerFault::Restart => "restart",
    };
    state.to_owned()
}

fn consumer_state(fault: ConsumerFault) -> String {
    let state = match fault {
        ConsumerFault::Pause => "paused",
        ConsumerFault::Resume => "resumed",
        ConsumerFault::Crash => "crash",
        ConsumerFault::Restart => "restart",
        ConsumerFault::Close => "closed",
    };
    state.to_owned()
}
