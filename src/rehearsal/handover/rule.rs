//! The rule that judges an operator's change, the same for every incident.

use std::cmp::Ordering;
use std::mem::discriminant;

use super::effects::{Effect, THROTTLED};
use super::outage::MIN_ISR;
use super::state::{topics_of, whole};
use super::{Standing, Survey, safety};
use crate::compact::SortedSet;
use crate::kafka::acl::{Acl, AclOperation, Permission, ResourceType};
use crate::rehearsal::log::Entry;
use crate::sim::command::operation::Verb;
use crate::sim::command::property::{Property, PropertyOwner, RATE, Value};
use crate::sim::command::{BrokerFault, Command};
use crate::sim::config::Peer;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::view::PartitionView;

pub(super) struct Rule<'a> {
    survey: &'a Survey<'a>,
    /// The changes that the solution or a step calls for.
    prescribed: Vec<Effect>,
    /// The clients that these stop, throttle or redeploy, or else whose load is the cause.
    fixed_clients: Vec<Peer>,
    /// The parts that have a fault, or suffer from one.
    affected: SortedSet<PropertyOwner>,
}

impl<'a> Rule<'a> {
    pub(super) fn new(survey: &'a Survey<'a>) -> Self {
        let config = survey.config();
        let mut prescribed: Vec<_> = survey
            .playbook()
            .prescribed()
            .flat_map(|it| survey.effects(it))
            .collect();
        prescribed.retain(|it| !survey.is_healthy(&it.property, &it.after));
        let is_of_client = |it: &&Effect| match it.property {
            Property::Quota(..) => {
                !survey.struck.contains(&it.property) && it.after != Value::Unset
            }
            _ => is_application(&it.property),
        };
        let fixed_clients = prescribed
            .iter()
            .filter(is_of_client)
            .flat_map(|it| it.property.hosts(survey.simulation))
            .chain(survey.surging())
            .collect();
        let hosts = survey.affected_hosts();
        let topics = hosts
            .iter()
            .flat_map(|&it| topics_of(it, config))
            .map(PropertyOwner::Topic);
        let affected = hosts
            .iter()
            .copied()
            .map(PropertyOwner::Host)
            .chain(topics)
            .chain([PropertyOwner::Cluster])
            .collect();
        Self {
            survey,
            prescribed,
            fixed_clients,
            affected,
        }
    }

    /// Whether a broker had a fault when a command was given, or a
    /// client was a cause of the incident.
    pub(super) fn is_culprit(&self, host: Peer, entry: &Entry) -> bool {
        self.fixed_clients.contains(&host) || entry.impact.was_faulty(host, self.survey.simulation)
    }

    /// The changes of a property, or of one with the same effect, that the solution or a step calls
    /// for.
    pub(super) fn prescribed(&self, property: &Property) -> impl Iterator<Item = &Effect> {
        self.prescribed
            .iter()
            .filter(move |it| safety::has_same_effect(&it.property, property))
    }

    /// Judges a value other than the healthy one, which `command` of `entry` has set.
    pub(super) fn judge(
        &self,
        property: &Property,
        value: &Value,
        command: &Command,
        entry: &Entry,
    ) -> Standing {
        if let Some(weakness) = self.weakness(property, value) {
            let is_allowed = self
                .prescribed(property)
                .any(|it| self.weakness(&it.property, &it.after).is_some());
            let is_partial_repair = entry.impact.faults.contains(property)
                && entry
                    .impact
                    .all()
                    .any(|it| it.property == *property && safety::improves(it));
            return if is_allowed || is_partial_repair {
                Standing::Fix
            } else {
                weakness
            };
        }
        let is_called_for = self
            .prescribed(property)
            .any(|it| it.after.is_fault() == value.is_fault());
        // More load is no part of a fix, unless the service has recovered with it.
        if entry
            .impact
            .changes()
            .any(|it| it.property == *property && adds_load(it))
            && self.survey.rehearsal.recovery.is_none_or(|it| it.is_undone)
        {
            Standing::Unrelated
        } else if self.is_containment(property, value, command, entry) {
            Standing::Containment
        } else if is_called_for || self.addresses_fault(property, value, entry) {
            Standing::Fix
        } else if self.leaves_no_spare_replica(property, value) {
            Standing::NoSpareReplica
        } else if self.is_intended_throttle(property, value) {
            Standing::Throttle
        } else if self.is_safer(property, value) {
            Standing::Safer
        } else if self.is_related(property) {
            Standing::Related
        } else if value.is_fault() {
            Standing::Disruption
        } else {
            Standing::Unrelated
        }
    }

    pub(super) fn weakness(&self, property: &Property, value: &Value) -> Option<Standing> {
        let healthy = &self.survey.healthy;
        match (property, value, healthy.get(property)) {
            (Property::Acl(acl), ..) => (safety::widens_access(acl, value)
                || (*value == Value::Set && self.is_unused_grant(acl)))
            .then_some(Standing::WiderAccess),
            (&Property::Partitions(topic), Value::Number(_), Value::Number(_)) => self
                .survey
                .config()
                .producers
                .iter()
                .any(|it| it.sends_keys_to(topic))
                .then_some(Standing::MovedKeys),
            // In an incident, a move off a faulty broker may have to give up a rack.
            (_, Value::Brokers(now), Value::Brokers(before))
                if self.survey.playbook().is_maintenance()
                    && safety::has_fewer_racks(now, before, self.survey.config()) =>
            {
                Some(Standing::WeakerDurability)
            }
            (Property::Setting(_, key), _, before) if key == "security.protocol" => {
                safety::drops_security(value, before).then_some(Standing::WiderAccess)
            }
            _ => (safety::compare(property, value, healthy) == Some(Ordering::Less))
                .then_some(Standing::WeakerDurability),
        }
    }

    /// Whether a difference of this standing, left behind, fails a runbook that does not intend it.
    pub(super) fn needs_intent(
        &self,
        standing: Standing,
        property: &Property,
        value: &Value,
    ) -> bool {
        let survey = self.survey;
        match (standing, property) {
            // What a client needs that the scenario lacks is unknown.
            (Standing::WiderAccess, Property::Acl(acl)) => {
                safety::widens_access(acl, value) || !property.hosts(survey.simulation).is_empty()
            }
            (Standing::NoSpareReplica, _) => {
                let mut partitions = self.without_spare_replica(property.part());
                partitions.any(|it| survey.is_in_use(it.topic))
            }
            _ => standing.is_weaker() || standing == Standing::Throttle,
        }
    }

    /// Whether an ACL allows something that no client of its principal does.
    fn is_unused_grant(&self, acl: &Acl) -> bool {
        let config = self.survey.config();
        let is_topic = acl.pattern.resource == ResourceType::Topic;
        let uses = |&host: &Peer| match (host, acl.operation) {
            (Peer::Producer(_), AclOperation::Read) | (Peer::Group(_), AclOperation::Write)
                if is_topic =>
            {
                false
            }
            _ => {
                !is_topic
                    || topics_of(host, config)
                        .iter()
                        .any(|&it| config.topic_name(it) == acl.pattern.name)
            }
        };
        acl.permission == Permission::Allow
            && !Property::Acl(acl.clone())
                .hosts(self.survey.simulation)
                .iter()
                .any(uses)
    }

    /// Whether it is a quota that a fault changes, or a setting of an affected part that a fault,
    /// the solution or a step changes elsewhere.
    fn is_related(&self, property: &Property) -> bool {
        let Property::Setting(part, key) = property else {
            return matches!(property, Property::Quota(..))
                && self.survey.struck.contains(property);
        };
        let mut known = self
            .prescribed
            .iter()
            .map(|it| &it.property)
            .chain(self.survey.struck.iter());
        key != RATE
            && self.affected.contains(part)
            && known.any(|it| matches!(it, Property::Setting(_, own) if own == key))
    }

    /// The broker that a step kills although it could have shut down in a controlled way, because
    /// at most its links to clients have a fault.
    pub(super) fn needless_kill(&self, step: &Command, entry: &Entry) -> Option<BrokerIndex> {
        let &Command::Broker(broker, BrokerFault::Kill { .. }) = step else {
            return None;
        };
        let is_client = |host| matches!(whole(host), Peer::Producer(_) | Peer::Group(_));
        let spares_broker = |fault: &Property| match *fault {
            Property::Link(one, other) if is_client(one) || is_client(other) => true,
            _ => !fault
                .hosts(self.survey.simulation)
                .contains(&Peer::Broker(broker)),
        };
        let is_needless = entry.impact.faults.iter().all(spares_broker)
            && self.survey.playbook().prescribed().all(|it| it != step);
        is_needless.then_some(broker)
    }

    /// Whether it creates a topic, or raises a minimum, so that a partition needs all its replicas.
    /// A single broker can have no spare.
    fn leaves_no_spare_replica(&self, property: &Property, value: &Value) -> bool {
        let survey = self.survey;
        let is_raised =
            safety::compare(property, value, &survey.healthy) == Some(Ordering::Greater);
        let applies = match property {
            Property::Setting(_, key) => key == MIN_ISR && is_raised,
            Property::Partitions(_) => *survey.healthy.get(property) == Value::Unset,
            _ => false,
        };
        let mut partitions = self.without_spare_replica(property.part());
        applies && survey.config().brokers.len() > 1 && partitions.next().is_some()
    }

    /// The partitions of a topic, or of the cluster, that need all their replicas.
    fn without_spare_replica(&self, part: PropertyOwner) -> impl Iterator<Item = &PartitionView> {
        self.survey.insight.partitions().iter().filter(move |it| {
            [PropertyOwner::Cluster, PropertyOwner::Topic(it.topic)].contains(&part)
                && it.replicas.len() <= it.min_isr
        })
    }

    /// Whether it throttles replication for a reassignment, or for any purpose in maintenance.
    fn is_intended_throttle(&self, property: &Property, value: &Value) -> bool {
        let survey = self.survey;
        matches!(property, Property::Setting(_, key) if key.contains(THROTTLED))
            && *value != Value::Unset
            && (survey.playbook().is_maintenance()
                || survey.entries.iter().any(|it| it.has_verb(Verb::Reassign)))
    }

    /// Whether it stops, throttles or rolls back a culprit, or moves work off a faulty broker.
    fn is_containment(
        &self,
        property: &Property,
        value: &Value,
        command: &Command,
        entry: &Entry,
    ) -> bool {
        let is_limit = match (property, value, self.survey.healthy.get(property)) {
            (_, Value::Brokers(now), Value::Brokers(before)) => {
                let is_relieved = |it: &BrokerIndex| {
                    !now.contains(it)
                        || now.iter().position(|own| own == it)
                            > before.iter().position(|own| own == it)
                };
                return before
                    .iter()
                    .any(|it| is_relieved(it) && self.is_culprit(Peer::Broker(*it), entry));
            }

            (Property::Setting(_, key), ..) => {
                key == RATE || matches!(command, Command::Deploy(it) if it.rollback.is_some())
            }
            (Property::Acl(acl), ..) => {
                (acl.permission == Permission::Deny) == (*value == Value::Set)
            }
            (Property::Quota(..), ..) => *value != Value::Unset,
            (&Property::Process(Peer::Producer(it)), Value::Stopped, _) => self.is_dispensable(it),
            (Property::Process(_), Value::Stopped, _) => true,
            _ => false,
        };
        let hosts = property.hosts(self.survey.simulation);
        is_limit && !hosts.is_empty() && hosts.iter().all(|&it| self.is_culprit(it, entry))
    }

    /// Whether each topic of a producer has another one that is not stopped.
    fn is_dispensable(&self, producer: ProducerIndex) -> bool {
        let config = self.survey.config();
        let runs = |it: &Peer| *self.survey.state.get(&Property::Process(*it)) != Value::Stopped;
        let others = config
            .producer_indices()
            .filter(|&it| it != producer)
            .map(Peer::Producer)
            .filter(runs);
        let written: SortedSet<_> = others.flat_map(|it| topics_of(it, config)).collect();
        topics_of(Peer::Producer(producer), config)
            .iter()
            .all(|it| written.contains(it))
    }

    /// Whether it gives a faulty setting another value, or overrides it for the same client.
    fn addresses_fault(&self, property: &Property, value: &Value, entry: &Entry) -> bool {
        let simulation = self.survey.simulation;
        let overrides = |fault: &Property| match (property, fault) {
            (Property::Acl(own), Property::Acl(lost)) => {
                *value == Value::Set
                    && own.permission == Permission::Allow
                    && own.principal == lost.principal
                    && (own.pattern == lost.pattern
                        || own.pattern.resource != lost.pattern.resource)
            }
            (Property::Quota(..), Property::Quota(..)) => property
                .hosts(simulation)
                .iter()
                .any(|it| fault.hosts(simulation).contains(it)),
            _ => false,
        };
        entry
            .impact
            .faults
            .iter()
            .any(|it| it == property || overrides(it))
    }

    /// Whether it adds durability or capacity to an affected part.
    fn is_safer(&self, property: &Property, value: &Value) -> bool {
        let survey = self.survey;
        let is_affected = self.affected.contains(&property.part());
        let is_stronger =
            safety::compare(property, value, &survey.healthy) == Some(Ordering::Greater);
        match (property, value, survey.healthy.get(property)) {
            (Property::Members(_), Value::Number(now), Value::Number(before)) => {
                is_affected && now > before
            }
            // What has filled one broker's disk or heap can fill the others'.
            (Property::DiskSize(_) | Property::Heap(_), Value::Number(now), before) => {
                let was_full = match *property {
                    Property::DiskSize(it) => survey.struck.contains(&Property::Disk(it)),
                    _ => false,
                };
                let is_short = self
                    .prescribed
                    .iter()
                    .any(|it| discriminant(&it.property) == discriminant(property))
                    || was_full;
                is_short && !matches!(before, Value::Number(before) if now < before)
            }
            (_, _, Value::Brokers(before)) => {
                is_stronger
                    && (is_affected
                        || before.iter().any(|&it| {
                            self.affected
                                .contains(&PropertyOwner::Host(Peer::Broker(it)))
                        }))
            }
            (Property::Setting(_, key), ..) if key.contains(THROTTLED) => {
                survey.entries.iter().any(|it| it.has_verb(Verb::Reassign))
            }
            // Expiring producer ids frees a heap that is too small.
            (Property::Setting(_, key), ..) if key.starts_with("producer.id.expiration") => self
                .prescribed
                .iter()
                .any(|it| matches!(it.property, Property::Heap(_))),
            // With all replicas required, any restart stops the writes.
            (&Property::Setting(PropertyOwner::Topic(topic), ref key), Value::Text(least), _)
                if key == MIN_ISR =>
            {
                let mut partitions = survey.simulation.described_partitions(topic).into_iter();
                is_stronger
                    && is_affected
                    && least
                        .parse()
                        .is_ok_and(|least: usize| partitions.all(|it| least < it.replicas.len()))
            }
            // A longer retention protects only a group that is behind.
            (Property::Setting(_, key), ..) if safety::is_cleanup(key) => {
                is_stronger
                    && property.hosts(survey.simulation).iter().any(|&it| {
                        matches!(it, Peer::Group(_))
                            && self.affected.contains(&PropertyOwner::Host(it))
                    })
            }
            _ => is_stronger && is_affected,
        }
    }
}

fn adds_load(effect: &Effect) -> bool {
    match (effect.property.part(), &effect.before, &effect.after) {
        (PropertyOwner::Host(Peer::Producer(_)), Value::Rate(old), Value::Rate(new)) => old < new,
        _ => false,
    }
}

/// Whether a property is a client's process, size or setting.
pub(super) const fn is_application(property: &Property) -> bool {
    matches!(
        property.part(),
        PropertyOwner::Host(Peer::Producer(_) | Peer::Group(_))
    ) && !matches!(property, Property::Scrapes(_))
}
