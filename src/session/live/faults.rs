//! Checks, for `kdrill serve`, that the scenario's faults were applied and affected the real
//! clients, so that a test does not pass without testing anything.

use crate::insight::observation::events::message::sentence;
use crate::insight::observation::real_clients::Usage;
use crate::insight::verdict::caveat::Refusal;
use crate::kafka::acl::ResourceType;
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::command::operation::meaning::{Meaning, Subject};
use crate::sim::command::operation::{Operation, Verb};
use crate::sim::config::Peer;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::time::{SimSpan, SimTime};

/// How the faults of a run failed to test the real clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Miss {
    /// No fault affected anything that the real clients used.
    All,
    /// The fault at this timeline time came after the clients' last record.
    Late(SimSpan),
}

impl Session {
    /// The timeline's commands that change something, each with its time in the run. A deferred
    /// one that has run is there twice: as it is written, and resolved.
    fn faults(&self) -> impl Iterator<Item = (SimTime, &Operation)> {
        let timeline = self.spec.scenario.config.timeline.iter();
        let timeline = timeline.map(|(at, operation)| (self.after_start(*at), operation));
        let resolved = self.simulation.resolved_operations();
        let all = timeline.chain(resolved.map(|(at, operation)| (*at, operation)));
        all.filter(|(_, operation)| {
            operation
                .meanings(self.simulation.config())
                .iter()
                .any(Meaning::is_change)
        })
    }

    /// Remembers the latest refusal, and the first refused fault of the timeline that is not listed
    /// as not applicable.
    pub(in crate::session) fn note_refused_faults(&mut self) {
        if self.real_clients.is_none() {
            return;
        }
        for emitted in &self.output.facts {
            let Some(refusal) = Refusal::of(emitted) else {
                continue;
            };
            let is_fault = self.simulation.timeline_start().is_some()
                && self.faults().any(|(at, _)| at == emitted.at)
                && self
                    .simulation
                    .check_operation_is_simulated(&refusal.operation)
                    .is_ok();
            if let Some(real) = &mut self.real_clients {
                let text = sentence(&emitted.fact, self.simulation.config());
                if is_fault {
                    real.refusal.get_or_insert_with(|| text.clone());
                }
                real.last_refusal = Some(text);
            }
        }
    }

    /// `None` if there are no faults, or they have tested the real clients. A fault that a test has
    /// requested is never late, because the test has chosen its time.
    pub(crate) fn missed_faults(&self) -> Option<Miss> {
        let simulation = &self.simulation;
        let real = self.real_clients()?;
        let usage = &real.usage;
        let reach = Reach { simulation, usage };
        let has_request = real.has_failed_request || !real.requested_faults.is_empty();
        if self.faults().next().is_none() && !has_request {
            return None;
        }
        let mut has_hit = real.requested_faults.iter().any(|(at, operation)| {
            usage.is_active_at(*at)
                && operation
                    .commands
                    .iter()
                    .any(|command| reach.of_step(command))
        });
        let mut late = None;
        for (at, operation) in self.faults() {
            let is_simulated = simulation.check_operation_is_simulated(operation).is_ok();
            for command in operation
                .commands
                .iter()
                .filter(|it| is_simulated && reach.of_step(it))
            {
                if usage.is_active_at(at) || matches!(command, Command::Producer(..)) {
                    has_hit = true;
                } else if !real.is_command_down {
                    late.get_or_insert(at.since(self.after_start(SimTime::ZERO)));
                }
            }
        }
        late.map(Miss::Late).or((!has_hit).then_some(Miss::All))
    }
}

struct Reach<'a> {
    simulation: &'a Simulation,
    usage: &'a Usage,
}

impl Reach<'_> {
    fn of_step(&self, command: &Command) -> bool {
        match *command {
            _ if command.effects(self.simulation.config()).only_clears() => false,
            Command::FailScrapes(_) | Command::Deferred(_) => false,
            Command::Producer(producer, _) => self.simulation.is_real(producer),
            Command::Link(a, b, _) | Command::IdleTimeout(a, b, _) => match (a, b) {
                (Peer::Broker(broker), client @ Peer::Producer(_))
                | (client @ Peer::Producer(_), Peer::Broker(broker)) => {
                    self.uses(client) && self.contacts(broker)
                }
                _ => self.uses(a) && self.uses(b),
            },
            Command::SwallowResponses { broker, .. } => self.contacts(broker),
            Command::DelayRequest(delay) if self.simulation.is_delay_waiting(delay) => false,
            // A client that stays connected never resolves an address again.
            Command::Address(..) if !self.usage.was_refused => false,
            _ => command
                .meanings(self.simulation.config())
                .iter()
                .any(|it| self.of_meaning(it)),
        }
    }

    /// Whether the clients have sent requests to a broker, or would have if they had reached it.
    fn contacts(&self, broker: BrokerIndex) -> bool {
        let simulation = self.simulation;
        let is_used = |partition: &PartitionIndex| {
            let mut used = self.usage.partitions.iter();
            used.any(|it| it.name().topic == partition.name().topic)
        };
        self.usage.brokers.contains(&broker)
            || simulation
                .partitions()
                .filter(is_used)
                .any(|it| simulation.partition_state(it).leader == Some(broker))
    }

    /// Whether a change affects the clients: not if it names only unused hosts, topics or quotas.
    fn of_meaning(&self, meaning: &Meaning) -> bool {
        // Another service's traffic loads the same brokers.
        let changes_load = matches!(meaning.verb, Verb::Deploy | Verb::CloneProducer);
        let mut hosts = meaning.hosts().peekable();
        let has_host = changes_load || hosts.peek().is_none() || hosts.any(|it| self.uses(it));
        let mut topics = Vec::new();
        let mut number = None;
        let mut is_quota = false;
        for subject in meaning.subjects() {
            match subject {
                Subject::Resource(ResourceType::Topic, name) => topics.push(name.as_str()),
                Subject::Partition(it) => number = Some(*it),
                Subject::User(_) | Subject::ClientId(_) => is_quota = true,
                _ => {}
            }
        }
        let is_acl = matches!(meaning.verb, Verb::AddAcls | Verb::RemoveAcls);
        let is_named = |partition: &PartitionIndex| {
            let name = partition.name();
            let used = self.simulation.config().topics[name.topic.index()]
                .name
                .as_str();
            let covers = |named: &&str| {
                *named == used || (is_acl && (*named == "*" || used.starts_with(named)))
            };
            topics.iter().any(covers) && number.is_none_or(|it| it == name.number)
        };
        meaning.is_change()
            && has_host
            && (topics.is_empty() || self.usage.partitions.iter().any(is_named))
            && (!is_quota || self.usage.was_throttled)
    }

    fn uses(&self, host: Peer) -> bool {
        let simulation = self.simulation;
        match host {
            Peer::Broker(broker) => {
                let mut partitions = self.usage.partitions.iter();
                self.usage.brokers.contains(&broker)
                    || partitions
                        .any(|&it| simulation.replica_ends(it).iter().any(|it| it.0 == broker))
            }
            Peer::Producer(producer) => simulation.is_real(producer),
            Peer::Group(group) | Peer::Member(group, _) => !simulation
                .config()
                .consumers
                .iter()
                .any(|it| it.group == group),
            Peer::Controller | Peer::Any => true,
        }
    }
}
