//! Compares a cluster with the healthy one: who changed what, and which faults are open.

use std::cmp::Ordering;

use super::effects::{self, Effect};
use super::harm::{Exposure, Risk};
use super::pauses::Limit;
use super::rule::is_application;
use super::state::{State, whole};
use super::{safety, wording};
use crate::compact::{SortedMap, SortedSet};
use crate::insight::Insight;
use crate::insight::observation::events::message::count;
use crate::rehearsal::Rehearsal;
use crate::rehearsal::log::{CommandLog, Entry};
use crate::rehearsal::playbook::Playbook;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::command::property::{Property, PropertyOwner, Value};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicIndex, TopicPartition};
use crate::sim::time::SimTime;

/// What a command changes, and what it found. It is taken when the command is given.
#[derive(Clone, Debug, Default)]
pub(crate) struct Impact {
    /// By step.
    pub(super) effects: Vec<Vec<Effect>>,
    pub(super) exposures: Vec<Exposure>,
    pub(super) limits: Vec<(ProducerIndex, Limit)>,
    /// The faults that were open.
    pub(super) faults: Vec<Property>,
    /// The brokers that were stopping, down or missing from an ISR.
    pub(super) out_of_sync: Vec<BrokerIndex>,
    /// The properties of which an escalation has told their owner.
    pub(crate) reported: Vec<Property>,
}

impl Impact {
    pub(super) fn all(&self) -> impl DoubleEndedIterator<Item = &Effect> {
        self.effects.iter().flatten()
    }

    pub(crate) fn limits_a_producer(&self) -> bool {
        !self.limits.is_empty()
    }

    /// The last effect on each property, if that changes it.
    pub(crate) fn changes(&self) -> impl Iterator<Item = &Effect> {
        let last: SortedMap<_, _> = self.all().map(|it| (&it.property, it)).collect();
        last.into_values().filter(|it| it.before != it.after)
    }

    /// Whether a broker, or a client's own application, had a fault when the command was given.
    pub(super) fn was_faulty(&self, host: Peer, simulation: &Simulation) -> bool {
        self.faults.iter().any(|fault| match (host, fault) {
            (
                _,
                Property::Scrapes(_)
                | Property::IdleTimeout(..)
                | Property::Setting(PropertyOwner::Cluster, _),
            ) => false,
            (Peer::Broker(_), _) => fault.hosts(simulation).contains(&host),
            _ => is_application(fault) && fault.part() == PropertyOwner::Host(host),
        })
    }

    /// Whether it changes at most one property, or one setting of several instances.
    pub(super) fn is_single_change(&self) -> bool {
        let mut changed: Vec<_> = self.changes().map(|it| &it.property).collect();
        changed.dedup_by(
            |a, b| matches!((a, b), (Property::Setting(_, a), Property::Setting(_, b)) if a == b),
        );
        changed.len() <= 1
    }

    /// Whether it changes the settings, access or resources of a broker or client.
    pub(crate) fn reconfigures(&self, host: Peer, simulation: &Simulation) -> bool {
        self.changes().any(|it| match it.property {
            Property::Setting(PropertyOwner::Host(Peer::Producer(_) | Peer::Group(_)), _)
            | Property::Credential(_)
            | Property::Acl(_)
            | Property::Quota(..)
            | Property::Heap(_)
            | Property::DiskSize(_) => it.property.hosts(simulation).contains(&whole(host)),
            _ => false,
        })
    }

    /// Whether it makes all the changes of `other`.
    pub(crate) fn covers(&self, other: &Self) -> bool {
        other.changes().next().is_some()
            && other.changes().all(|theirs| {
                self.all()
                    .any(|it| it.property == theirs.property && it.after == theirs.after)
            })
    }
}

pub(crate) struct Survey<'a> {
    pub(super) rehearsal: &'a Rehearsal,
    pub(super) simulation: &'a Simulation,
    pub(super) insight: &'a Insight,
    pub(super) log: &'a CommandLog,
    pub(super) entries: &'a [Entry],
    /// The cluster before the incident, with the routine changes since.
    pub(super) healthy: State,
    /// The cluster once the operator's commands in progress have finished.
    pub(super) state: State,
    /// The properties that the incident's faults have changed.
    pub(super) struck: SortedSet<Property>,
}

impl<'a> Survey<'a> {
    /// The cluster now, also after the verdict.
    pub(crate) fn of(
        rehearsal: &'a Rehearsal,
        log: &'a CommandLog,
        simulation: &'a Simulation,
        insight: &'a Insight,
    ) -> Self {
        Self::with(
            State::of(simulation, insight),
            rehearsal,
            log,
            simulation,
            insight,
        )
    }

    /// The cluster at the verdict, or now if there is none.
    pub(crate) fn at_verdict(
        rehearsal: &'a Rehearsal,
        log: &'a CommandLog,
        simulation: &'a Simulation,
        insight: &'a Insight,
    ) -> Self {
        let state = rehearsal
            .final_state
            .as_deref()
            .cloned()
            .unwrap_or_else(|| State::of(simulation, insight));
        Self::with(state, rehearsal, log, simulation, insight)
    }

    fn with(
        state: State,
        rehearsal: &'a Rehearsal,
        log: &'a CommandLog,
        simulation: &'a Simulation,
        insight: &'a Insight,
    ) -> Self {
        let now = state.at;
        let healthy = rehearsal.healthy.as_deref().unwrap_or(&state).clone();
        let mut survey = Self {
            rehearsal,
            simulation,
            insight,
            log,
            entries: log.until(now),
            healthy,
            state,
            struck: SortedSet::new(),
        };
        let period = survey.healthy.at..=now;
        for (at, command) in insight
            .applied_commands()
            .filter(|(at, _)| period.contains(at))
        {
            if !log
                .schedule()
                .iter()
                .any(|it| it.at == at && it.operation.commands.contains(command))
            {
                survey.add_timeline_command(at, command);
            }
        }
        // The engine applies a command of this instant with its next command.
        let is_pending = |it: &&Entry| match it.team() {
            Some(_) => it.done_at() == Some(now),
            None => it.is_in_progress(now) || it.at == now,
        };
        for effect in survey
            .entries
            .iter()
            .filter(is_pending)
            .flat_map(|it| it.impact.all())
        {
            survey
                .state
                .set(effect.property.clone(), effect.after.clone());
        }
        survey
    }

    fn add_timeline_command(&mut self, at: SimTime, step: &Command) {
        let playbook = self.playbook();
        for Effect {
            property, after, ..
        } in self.effects(step)
        {
            if playbook.routine.contains(step) || (at < playbook.begins && !after.is_fault()) {
                self.healthy.set(property, after);
            } else if after != *self.healthy.get(&property) {
                self.struck.insert(property);
            }
        }
    }

    pub(super) fn playbook(&self) -> &'a Playbook {
        self.rehearsal.playbook()
    }

    pub(super) fn config(&self) -> &'a Config {
        self.simulation.config()
    }

    pub(super) fn effects(&self, command: &Command) -> Vec<Effect> {
        effects::of(command, &self.state, &self.healthy, self.config())
    }

    /// The impact of steps that an operator or a team starts now.
    pub(crate) fn impact<'s>(&self, steps: impl IntoIterator<Item = &'s Command>) -> Impact {
        let is_out_of_sync = |broker: &BrokerIndex| {
            let mut partitions = self.insight.partitions().iter();
            let restart = Command::RestartBroker(*broker);
            let mut pending = self
                .entries
                .iter()
                .filter(|it| it.is_in_progress(self.state.at) && it.team().is_none())
                .flat_map(|it| &it.scheduled);
            self.simulation.is_stopping_or_down(*broker)
                || pending.any(|it| it.operation.commands.contains(&restart))
                || partitions.any(|it| it.replicas.contains(broker) && !it.isr.contains(broker))
        };
        let mut impact = Impact {
            out_of_sync: self
                .config()
                .broker_indices()
                .filter(is_out_of_sync)
                .collect(),
            faults: self.faults(),
            ..Impact::default()
        };
        let is_own =
            |it: &Property| *self.healthy.get(it) == Value::Unset && self.writer(it).is_some();
        let is_own_topic =
            |risk| matches!(risk, Risk::Deleted(it) if is_own(&Property::Partitions(it)));
        for step in steps {
            let effects = self.effects(step);
            for risk in Risk::of(step, &effects, &self.healthy, self.config()) {
                if !is_own_topic(risk) && impact.exposures.iter().all(|it| it.risk != risk) {
                    let purged = effects
                        .iter()
                        .filter_map(|it| risk.purged(it, self.simulation))
                        .max();
                    impact.exposures.push(Exposure {
                        purged: purged
                            .filter(|_| self.playbook().keeps_records())
                            .unwrap_or(0),
                        risk,
                        before: risk.counter(self.simulation, self.insight),
                    });
                }
            }
            impact.effects.push(effects);
        }

        let limits = impact
            .changes()
            .filter_map(|it| Limit::of(it, self.simulation));
        impact.limits = limits.collect();
        impact
    }

    /// Whether a value is as good as the healthy one, however it is spelled.
    pub(super) fn is_healthy(&self, property: &Property, value: &Value) -> bool {
        let healthy = self.healthy.get(property);
        value == healthy
            || (healthy.is_fault() && !value.is_fault())
            || safety::compare(property, value, &self.healthy).is_some_and(Ordering::is_eq)
    }

    /// The properties that differ from the healthy cluster.  A deleted topic has only one.
    pub(super) fn differences(&self) -> impl Iterator<Item = &Property> {
        self.state
            .properties(&self.healthy)
            .filter(|it| self.is_different(it))
    }

    pub(super) fn is_different(&self, property: &Property) -> bool {
        let is_of_deleted = match (property, property.part()) {
            (Property::Setting(..) | Property::Replicas(_), PropertyOwner::Topic(topic)) => {
                topic.internal_name().is_none()
                    && *self.state.get(&Property::Partitions(topic)) == Value::Unset
            }
            _ => false,
        };
        !is_of_deleted && !self.is_healthy(property, self.state.get(property))
    }

    /// The index of the command or escalation that gave a property its value.
    pub(super) fn writer(&self, property: &Property) -> Option<usize> {
        let value = self.state.get(property);
        let writes = |it: &Effect| {
            // Deleting an override can leave the same value in effect.
            let is_deleted = matches!(property, Property::Setting(..)) && it.before != it.after;
            it.property == *property
                && (it.before != *value || is_deleted)
                && match property {
                    // Killing a broker that hangs leaves the fault open.
                    Property::Process(Peer::Broker(_)) if it.before.is_fault() => false,
                    // The value in effect is not always the one that was typed.
                    Property::Setting(..) | Property::Members(_) | Property::Replicas(_) => true,
                    _ => it.after == *value,
                }
        };
        self.entries.iter().rposition(|it| {
            (it.team().is_none() || !it.is_in_progress(self.state.at))
                && it.impact.all().any(writes)
        })
    }

    /// The differences that the incident has caused.
    pub(crate) fn faults(&self) -> Vec<Property> {
        let is_fault = |property: &Property| {
            self.struck.contains(property)
                || match (property, self.state.get(property)) {
                    // A job may simply have finished.
                    (&Property::Process(Peer::Producer(it)), Value::Stopped) => {
                        self.simulation.has_exited_on_failure(it)
                            || self.simulation.has_failed_to_construct(it)
                    }
                    (_, value) => value.is_fault(),
                }
        };
        self.differences()
            .filter(|it| is_fault(it) && self.writer(it).is_none())
            .cloned()
            .collect()
    }

    /// The faults that the operator has made, and the incident's properties that the operator has
    /// left at another value than the healthy one.
    pub(crate) fn operators_faults(&self) -> Vec<Property> {
        let is_own = |property: &&Property| {
            let writer = self.writer(property).map(|it| &self.entries[it]);
            (self.struck.contains(*property) || self.state.get(property).is_fault())
                && writer.is_some_and(|it| it.team().is_none())
        };
        self.differences().filter(is_own).cloned().collect()
    }

    /// Whether the incident has changed a property that a command has
    /// since repaired, or is repairing.
    pub(crate) fn is_repaired(&self, property: &Property) -> bool {
        let mut later = self
            .config()
            .commands()
            .filter(|(at, _)| self.state.at < *at);
        let recurs =
            later.any(|(_, it)| self.effects(it).iter().any(|it| it.property == *property));
        self.struck.contains(property) && !recurs && !self.is_different(property)
    }

    /// Whether the fault that these operations repair is over, and they would change nothing else.
    pub(crate) fn has_repaired(&self, operations: &[Operation]) -> bool {
        let impact = self.impact(operations.iter().flat_map(|it| &it.commands));
        impact.effects.iter().all(|it| !it.is_empty())
            && impact.all().any(|it| self.is_repaired(&it.property))
            && impact.changes().all(|it| self.is_repaired(&it.property))
    }

    /// The properties that a team can confirm as part of the incident,
    /// although they are no open fault.
    pub(crate) fn involved(&self) -> Vec<Property> {
        let solution = self
            .playbook()
            .solution
            .operations
            .iter()
            .flat_map(|it| &it.commands);
        let fixed = solution
            .flat_map(|it| self.effects(it))
            .map(|it| it.property);
        self.struck.iter().cloned().chain(fixed).collect()
    }

    /// The brokers and clients that have a fault, or suffer from one.
    pub(crate) fn affected_hosts(&self) -> Vec<Peer> {
        let properties = [self.involved(), self.faults()].concat();
        let hosts = properties.iter().flat_map(|it| it.hosts(self.simulation));
        hosts
            .chain(self.rehearsal.victims.iter().copied())
            .chain(self.surging())
            .collect()
    }

    /// The producers whose load has risen in an incident without a solution, which would name them.
    pub(super) fn surging(&self) -> impl Iterator<Item = Peer> {
        let playbook = self.playbook();
        let is_unsolved = playbook.solution.lines.is_empty() && !playbook.is_maintenance();
        let period = playbook.begins..=self.state.at;
        let rises = self
            .rehearsal
            .written
            .rises()
            .filter(move |it| is_unsolved && period.contains(&it.0));
        rises.map(|it| Peer::Producer(it.1))
    }

    /// Whether an application writes or reads a topic.
    pub(super) fn is_in_use(&self, topic: TopicIndex) -> bool {
        let tools: Vec<_> = self.config().tool_producers().map(Peer::Producer).collect();
        let hosts = Property::Partitions(topic).hosts(self.simulation);
        hosts.iter().any(|it| !tools.contains(it))
    }

    pub(crate) fn describe(&self, property: &Property) -> String {
        wording::difference(
            property,
            self.state.get(property),
            self.healthy.get(property),
            self.config(),
        )
    }

    /// A clause for each risk that is left at the end, and that is no mistake: a quota that the
    /// operator has tightened, and partitions whose spare replicas are out of sync.
    pub(crate) fn open_risks(&self) -> Vec<String> {
        let is_tightened = |property: &&Property| {
            let is_lower = match (self.state.get(property), self.healthy.get(property)) {
                (Value::Number(now), Value::Number(before)) => now < before,
                (_, before) => *before == Value::Unset,
            };
            matches!(property, Property::Quota(..)) && is_lower && self.writer(property).is_some()
        };
        let quotas = self.differences().filter(is_tightened);
        let mut risks: Vec<_> = quotas
            .map(|it| format!("{}, and can throttle that client", self.describe(it)))
            .collect();

        let partitions = self.insight.partitions().iter();
        let exposed =
            partitions.filter(|it| it.isr.len() <= it.min_isr && it.min_isr < it.replicas.len());
        if let exposed @ 1.. = exposed.count() {
            risks.push(format!(
                "no spare replica is in sync for {}, so another broker's stop is an outage",
                count(exposed as u64, "partition")
            ));
        }
        risks
    }

    /// The partition whose replicas these are, if it is being reassigned.
    fn moving(&self, property: &Property) -> Option<TopicPartition> {
        let moving = self.simulation.moving_partitions().into_iter();
        let mut names = moving.map(|it| self.simulation.partition(it).name());
        names.find(|&it| *property == Property::Replicas(it))
    }

    /// Whether a property has its healthy value, and no change of it is under way.
    pub(crate) fn is_restored(&self, property: &Property) -> bool {
        !self.is_different(property) && self.moving(property).is_none()
    }

    /// The command with which a fault's owner ends it.
    /// A process that failed by itself would fail again.
    pub(crate) fn repair(&self, property: &Property) -> Option<String> {
        let is_consequence =
            matches!(property, Property::Process(_)) && !self.struck.contains(property);
        if let Some(partition) = self.moving(property) {
            return Some(wording::cancel(partition, self.config()));
        }
        wording::repair(
            property,
            self.state.get(property),
            self.healthy.get(property),
            self.config(),
        )
        .filter(|_| !is_consequence)
    }
}
