//! The `deploy` command, which restarts producers or a consumer group with new settings: applies
//! the changes to a run's configuration, and rejects those that the client would.

use crate::kafka::config::catalog::Component;
use crate::kafka::config::{ConfigProblem, consumer, java, rdkafka};
use crate::sim::config::{
    ClientConfig, Config, ConsumerConfig, LoadConfig, Peer, ProducerConfig, Rate, RateStep,
    ValueConfig,
};
use crate::sim::ids::{ConsumerIndex, GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};

pub(crate) const INSTANCE_ID: &str = "group.instance.id";
/// Kafka validates an instance id like a topic name.
const INSTANCE_ID_CHARS_MAX: usize = 249;

/// Restarts an application with other settings.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Deploy {
    pub(crate) target: Target,
    /// Client settings, sorted by key, with secrets masked. `None` removes one.
    pub(crate) settings: Vec<(String, Option<String>)>,
    pub(crate) application: ApplicationChanges,
    /// Set if it restores a revision instead.
    pub(crate) rollback: Option<Rollback>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Rollback {
    Previous,
    /// Revisions count from 1.
    To(usize),
}

impl Rollback {
    pub(crate) const NO_HISTORY: &str = "there is no previous revision to roll back to";
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Target {
    /// One producer, or all instances of a `count`, in ascending order.
    Producers(Vec<ProducerIndex>),
    Group(GroupIndex),
}

impl Target {
    pub(crate) fn hosts(&self) -> Vec<Peer> {
        match self {
            Self::Producers(all) => all.iter().copied().map(Peer::Producer).collect(),
            Self::Group(group) => vec![Peer::Group(*group)],
        }
    }

    /// The clients that it shares with another target, if any.
    pub(crate) fn within(&self, other: &Self) -> Option<Self> {
        let (Self::Producers(own), Self::Producers(others)) = (self, other) else {
            return (self == other).then(|| self.clone());
        };
        let common = own.iter().filter(|it| others.binary_search(it).is_ok());
        let common: Vec<_> = common.copied().collect();
        (!common.is_empty()).then_some(Self::Producers(common))
    }
}

/// Changes to the application's behavior. `None` keeps the current one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct ApplicationChanges {
    /// Millionths of records per second that a producer sends or a member processes.
    pub(crate) rate: Option<u64>,
    /// Bytes of every value.
    pub(crate) record_size: Option<u32>,
    /// The compression ratio of generated values, in millionths.
    pub(crate) compresses_to_ppm: Option<u32>,
    pub(crate) callback_time: Option<SimSpan>,
    /// 0 keeps one client for the life of the process.
    pub(crate) records_per_client: Option<u32>,
    /// How many of a group's members run.
    pub(crate) members: Option<u16>,
    /// `members` was given as `replicas`, which is no reason to restart a member.
    pub(crate) is_scaling: bool,
}

impl ApplicationChanges {
    /// Whether a real application would need another build for them.
    pub(crate) fn changes_code(self) -> bool {
        let scaling = Self {
            members: self.members,
            is_scaling: self.is_scaling,
            ..Self::default()
        };
        self != scaling
    }
}

/// The slots of a group's members, in order.
fn slots(config: &Config, group: GroupIndex) -> Vec<ConsumerIndex> {
    let all = (0..).map(ConsumerIndex).zip(&config.consumers);
    all.filter(|(_, it)| it.group == group)
        .map(|(index, _)| index)
        .collect()
}

/// The members of a group, in order.
pub(crate) fn members(config: &Config, group: GroupIndex) -> Vec<ConsumerIndex> {
    let mut members = slots(config, group);
    members.retain(|it| !config.consumers[it.index()].is_reserved);
    members
}

/// Adds copies of a group's last member until it has `count`.
fn add_members(config: &mut Config, (group, count): (GroupIndex, u16)) -> Result<(), String> {
    config.admit_members((group, count))?;
    let known = members(config, group).len();
    let mut slots = slots(config, group);
    slots.truncate(count.into());
    for pair in slots.windows(2).skip(known.saturating_sub(1)) {
        let last = config.consumers[pair[0].index()].clone();
        let added = &mut config.consumers[pair[1].index()];
        added.settings = last.settings;
        added.micro_records_per_second = last.micro_records_per_second;
        added.given = last.given;
        added.host = last.host;
        added.is_reserved = false;
    }
    Ok(())
}

impl Deploy {
    /// A `set producer` in the form of a deploy.
    pub(crate) fn of_setting(producer: ProducerIndex, key: &str, value: &str) -> Self {
        Self {
            target: Target::Producers(vec![producer]),
            settings: vec![(key.to_owned(), Some(value.to_owned()))],
            application: ApplicationChanges::default(),
            rollback: None,
        }
    }

    /// Applies the changed settings to a client's properties.
    pub(crate) fn change(&self, component: Component, given: &mut Vec<(String, String)>) {
        // librdkafka has aliases.
        let canonical = |name: &str| component.find(name).map(|key| key.name);
        for (key, value) in &self.settings {
            let name = canonical(key);
            given.retain(|(known, _)| known != key && (name.is_none() || canonical(known) != name));
            given.extend(value.clone().map(|value| (key.clone(), value)));
        }
    }

    /// Changes the configuration, which is incomplete after an error.
    pub(crate) fn apply(&self, config: &mut Config) -> Result<(), String> {
        match self.target {
            Target::Producers(ref producers) => {
                for &producer in producers {
                    self.apply_to_client(config, producer)?;
                    self.apply_to_loads(config, producer)?;
                }
                config.check_buffer_limit([])
            }
            Target::Group(group) => self.apply_to_group(config, group),
        }
    }

    pub(crate) fn apply_to_client(
        &self,
        config: &mut Config,
        index: ProducerIndex,
    ) -> Result<(), String> {
        let producer = &mut config.producers[index.index()];
        self.change(producer.client.component(), &mut producer.given);
        let client = match &producer.client {
            ClientConfig::Java(old) => java::validate(old.version, &producer.given)
                .map(|(settings, _)| ClientConfig::Java(settings.into())),
            ClientConfig::Rdkafka(old) => rdkafka::change(old, &producer.given)
                .map(|settings| ClientConfig::Rdkafka(settings.into())),
        };
        let client = client.map_err(|problems| refusal(&problems))?;
        let name = &producer.name;
        match (
            producer.client.transactional_id(),
            client.transactional_id(),
        ) {
            (Some(_), None) => Err(format!(
                "`{name}` uses transactions, so it needs a `transactional.id`"
            )),
            (None, Some(_)) => Err(format!(
                "`{name}` does not use transactions, so it cannot send with a `transactional.id`"
            )),
            _ => {
                producer.client = client;
                Ok(())
            }
        }
    }

    fn apply_to_loads(&self, config: &mut Config, index: ProducerIndex) -> Result<(), String> {
        let producer = &mut config.producers[index.index()];
        let changes = self.application;
        if changes == ApplicationChanges::default() {
            return Ok(());
        }
        if producer.loads.is_empty() {
            return Err(format!("`{}` has no generated load", producer.name));
        }
        let can_churn = producer.loads.len() == 1
            && producer.loads[0].threads == 1
            && producer.loads[0].replay.is_none()
            && producer.script.is_empty()
            && producer.client.transactional_id().is_none();
        if changes.records_per_client.is_some_and(|it| it > 0) && !can_churn {
            let needs = "one generated load, one thread, and no script or transactions";
            return Err(format!("`records-per-client` needs {needs}"));
        }
        change_values(producer, changes)?;
        let count = producer.loads.len() as u64;
        for load in &mut producer.loads {
            load.callback_time = changes.callback_time.unwrap_or(load.callback_time);
            if let Some(records) = changes.records_per_client {
                load.records_per_client = (records > 0).then_some(records);
            }
            if let Some(rate) = changes.rate {
                load.rate = Rate::Steps(vec![RateStep {
                    from: SimTime::ZERO,
                    micro_records_per_second: rate / count,
                    ramp: SimSpan::ZERO,
                }]);
            }
        }
        Ok(())
    }

    fn apply_to_group(&self, config: &mut Config, group: GroupIndex) -> Result<(), String> {
        if let Some(count) = self.application.members {
            add_members(config, (group, count))?;
        }
        if self.only_scales() {
            return Ok(());
        }
        let members = members(config, group);
        for (number, &index) in (1..).zip(&members) {
            let member = &mut config.consumers[index.index()];
            self.change(Component::Consumer, &mut member.given);
            (member.settings, _) = consumer::validate(member.settings.version, &member.given)
                .map_err(|problems| refusal(&problems))?;
            member.micro_records_per_second =
                self.application.rate.or(member.micro_records_per_second);
            if self.changes(INSTANCE_ID) {
                name_instance(member, (members.len() > 1).then_some(number))?;
            }
        }
        Ok(())
    }

    /// Whether it changes only the number of members, so that those that stay keep running.
    pub(crate) fn only_scales(&self) -> bool {
        let changes = self.application;
        changes.is_scaling && changes.rate.is_none() && self.settings.is_empty()
    }

    pub(crate) fn changes(&self, key: &str) -> bool {
        self.settings.iter().any(|(changed, _)| changed == key)
    }
}

/// Applies `record-size` and `compresses-to` to all loads.
fn change_values(producer: &mut ProducerConfig, changes: ApplicationChanges) -> Result<(), String> {
    if changes.record_size.is_none() && changes.compresses_to_ppm.is_none() {
        return Ok(());
    }
    if !producer.loads.iter().all(generates_values) {
        let name = &producer.name;
        return Err(format!("`{name}` does not generate its values from a size"));
    }
    for load in &mut producer.loads {
        if let Some(bytes) = changes.record_size {
            load.values = ValueConfig::Fixed(bytes);
        }
        load.compresses_to_ppm = changes.compresses_to_ppm.or(load.compresses_to_ppm);
    }
    // They were measured on the old values.
    producer.curves = [].into();
    Ok(())
}

/// Whether a load's values have only a size: they are no sample, copy or tombstone.
pub(crate) fn generates_values(load: &LoadConfig) -> bool {
    load.replay.is_none()
        && matches!(
            load.values,
            ValueConfig::Fixed(_) | ValueConfig::Uniform(..)
        )
}

/// Validates `group.instance.id`, and makes it unique with the member's number.
fn name_instance(member: &mut ConsumerConfig, number: Option<u16>) -> Result<(), String> {
    let Some(id) = &mut member.settings.instance_id else {
        return Ok(());
    };
    check_instance_id(id).map_err(|why| format!("invalid `{INSTANCE_ID}`: {why}"))?;
    if let Some(number) = number {
        *id = format!("{id}-{number}").into();
        member.given.retain(|(key, _)| key != INSTANCE_ID);
        member.given.push((INSTANCE_ID.to_owned(), id.to_string()));
    }
    Ok(())
}

pub(crate) fn check_instance_id(id: &str) -> Result<(), String> {
    let is_legal = |it: char| it.is_ascii_alphanumeric() || "._-".contains(it);
    if id.len() > INSTANCE_ID_CHARS_MAX || matches!(id, "." | "..") || !id.chars().all(is_legal) {
        return Err(format!(
            "expected at most {INSTANCE_ID_CHARS_MAX} ASCII letters, digits, '.', '_' or '-'"
        ));
    }
    Ok(())
}

/// The first exception that the client's constructor throws.
fn refusal(problems: &[ConfigProblem]) -> String {
    let text =
        |it: &ConfigProblem| format!("{}: {}", it.error.name(), it.text.trim_end_matches('.'));
    problems.first().map(text).unwrap_or_default()
}
