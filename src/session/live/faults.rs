//! Whether the timeline's faults were applied, and whether any of them reached the real clients.

use crate::insight::events::row::Event;
use crate::insight::real_clients::Usage;
use crate::kafka::acl::ResourceType;
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::event_batch::Emitted;
use crate::sim::extension::Occurrence;
use crate::sim::fact::Fact;
use crate::sim::ids::PartitionIndex;
use crate::sim::operation::meaning::{Meaning, Subject};
use crate::sim::operation::{Operation, Step, Verb};
use crate::sim::time::{SimSpan, SimTime};

/// A client counts as active for this long after a record, since a fault may prevent its next one.
const ACTIVE: SimSpan = SimSpan::from_millis(500);

impl Session {
    /// The timeline's commands that change something, with the run's time for each.
    fn faults(&self) -> impl Iterator<Item = (SimTime, &Operation)> {
        let timeline = self.scenario.setup.timeline.iter();
        let changes = timeline.filter(|(_, operation)| {
            (operation.meanings(self.simulation.config()).iter()).any(Meaning::is_change)
        });
        changes.map(|(at, operation)| (self.after_start(*at), operation))
    }

    /// Remembers the first refused fault, unless it is listed as not applicable.
    pub(in crate::session) fn note_refused_faults(&mut self) {
        if self.simulation.timeline_start().is_none() {
            return;
        }
        for emitted in &self.output.events {
            let (event, steps) = match emitted {
                Emitted::Fact(stamped) => match &stamped.fact {
                    fact @ Fact::CommandRefused { command, .. } => {
                        (Event::Fact(fact), Operation::from(Command::clone(command)))
                    }
                    _ => continue,
                },
                Emitted::Occurrence(occurred) => {
                    match (&occurred.occurrence, &occurred.operation) {
                        (refusal @ Occurrence::OperationRefused(..), Some(operation)) => {
                            (Event::Occurrence(refusal), Operation::clone(operation))
                        }
                        _ => continue,
                    }
                }
            };
            let is_fault = self.faults().any(|(at, _)| at == emitted.at())
                && self.simulation.check_operation_is_simulated(&steps).is_ok();
            if let Some(real) = self.real_clients.as_mut().filter(|_| is_fault) {
                (real.refusal).get_or_insert_with(|| event.text(self.simulation.config()));
            }
        }
    }

    /// Whether the timeline has faults, but none that hit something which real clients were using.
    pub(crate) fn have_faults_missed(&self) -> bool {
        let Some(usage) = self.real_clients().map(|it| &it.usage) else {
            return false;
        };
        let simulation = &self.simulation;
        let reach = Reach { simulation, usage };
        let mut faults = self.faults().peekable();
        faults.peek().is_some()
            && !faults.any(|(at, operation)| {
                let is_active = usage.last_record.is_some_and(|it| at <= it + ACTIVE);
                simulation.check_operation_is_simulated(operation).is_ok()
                    && operation
                        .steps
                        .iter()
                        .any(|step| reach.of_step(step, is_active))
            })
    }
}

struct Reach<'a> {
    simulation: &'a Simulation,
    usage: &'a Usage,
}

impl Reach<'_> {
    fn of_step(&self, step: &Step, is_active: bool) -> bool {
        match *step {
            Step::Command(Command::Producer(producer, _)) => self.simulation.is_real(producer),
            _ if !is_active => false,
            Step::Command(Command::Link(a, b, _)) | Step::IdleTimeout(a, b, _) => {
                self.uses(a) && self.uses(b)
            }
            _ => (step.meanings(self.simulation.config()).iter()).any(|it| self.of_meaning(it)),
        }
    }

    /// A change misses if it names only hosts, topics or a quota that the clients do not use.
    fn of_meaning(&self, meaning: &Meaning) -> bool {
        // Another service's traffic loads the same brokers.
        let changes_load = matches!(meaning.verb, Verb::Deploy | Verb::CloneProducer);
        let mut hosts = meaning.hosts().peekable();
        let has_host = changes_load || hosts.peek().is_none() || hosts.any(|it| self.uses(it));
        let (mut topics, mut number, mut is_quota) = (Vec::new(), None, false);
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
