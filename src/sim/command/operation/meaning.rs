//! [`Meaning`]: a command's verb, subjects and settings, independent of how it was typed. Playbooks
//! match commands by it, and operator mode uses it to allow and delay them.

use std::mem::discriminant;

use crate::kafka::acl::{Permission, ResourceType};
use crate::kafka::quota::{QuotaEntity, QuotaName};
use crate::sim::command::{ElectionType, GroupScope};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{TopicIndex, TopicPartition};
use crate::sim::time::SimSpan;

use super::Verb;
use super::classify::REVISION;

/// The effect of a command on one process or resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Meaning {
    pub(crate) verb: Verb,
    pub(crate) effect: Effect,
    /// It cannot be undone, or it interrupts something that runs.
    pub(crate) is_disruptive: bool,
    /// The number of members, if it only scales a group.
    pub(crate) scales_to: Option<u16>,
    subjects: Vec<Subject>,
    settings: Vec<(String, Value)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    Read,
    /// An operator can make this change, and it takes this long.
    Change(SimSpan),
    /// Only a simulator can make this change.
    Fault,
}

/// Something that a command names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    Target(Target),
    Resource(ResourceType, String),
    Partition(u32),
    /// The principal of an ACL.
    Grantee(String, Permission),
    /// The two parts of a quota's entity.
    User(String),
    ClientId(String),
    Election(ElectionType),
}

/// The host, team or name that a command acts on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    Host(Peer),
    Bootstrap,
    Team(&'static str),
    /// A principal, a record key, or a name in a playbook that no host has.
    Name(String),
}

/// The new value of a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Value {
    Removed,
    Number(u64),
    /// As the user wrote it.
    Text(String),
}

impl Value {
    fn is_amount(&self) -> bool {
        match self {
            Self::Removed | Self::Number(_) => true,
            Self::Text(text) => text.starts_with(|c: char| c.is_ascii_digit()),
        }
    }
}

impl Subject {
    fn is_same_kind(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Resource(a, _), Self::Resource(b, _)) => a == b,
            _ => discriminant(self) == discriminant(other),
        }
    }

    fn overlaps(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Target(Target::Host(a)), Self::Target(Target::Host(b))) => match (*a, *b) {
                (Peer::Group(whole), Peer::Member(part, _))
                | (Peer::Member(part, _), Peer::Group(whole)) => whole == part,
                _ => a == b,
            },
            _ => self == other,
        }
    }
}

impl Meaning {
    const fn new(verb: Verb, effect: Effect) -> Self {
        Self {
            verb,
            effect,
            is_disruptive: false,
            scales_to: None,
            subjects: Vec::new(),
            settings: Vec::new(),
        }
    }

    pub(crate) const fn read(verb: Verb) -> Self {
        Self::new(verb, Effect::Read)
    }

    /// A change that an operator makes at once.
    pub(crate) const fn change(verb: Verb) -> Self {
        Self::delayed(verb, SimSpan::ZERO)
    }

    pub(crate) const fn delayed(verb: Verb, delay: SimSpan) -> Self {
        Self::new(verb, Effect::Change(delay))
    }

    pub(crate) const fn fault(verb: Verb) -> Self {
        Self::new(verb, Effect::Fault)
    }

    /// A change that cannot be undone.
    pub(crate) const fn destructive(verb: Verb) -> Self {
        let mut meaning = Self::change(verb);
        meaning.is_disruptive = true;
        meaning
    }

    pub(crate) fn with(mut self, subject: Subject) -> Self {
        self.subjects.push(subject);
        self
    }

    pub(crate) fn target(self, target: Target) -> Self {
        self.with(Subject::Target(target))
    }

    /// `Peer::Any` names no host, and so covers all of them.
    pub(crate) fn on(self, hosts: impl IntoIterator<Item = Peer>) -> Self {
        let named = hosts.into_iter().filter(|it| *it != Peer::Any);
        named.map(Target::Host).fold(self, Self::target)
    }

    pub(crate) fn topic_named(self, name: &str) -> Self {
        self.with(Subject::Resource(ResourceType::Topic, name.to_owned()))
    }

    pub(crate) fn topics(self, topics: &[TopicIndex], config: &Config) -> Self {
        let name = |it: &TopicIndex| match config.topics.get(it.index()) {
            Some(topic) => Some(topic.name.as_str()),
            None => it.internal_name(),
        };
        topics.iter().filter_map(name).fold(self, Self::topic_named)
    }

    pub(crate) fn partition(self, partition: TopicPartition, config: &Config) -> Self {
        self.topics(&[partition.topic], config)
            .with(Subject::Partition(partition.number))
    }

    pub(crate) fn scope(self, scope: &GroupScope, config: &Config) -> Self {
        match scope {
            GroupScope::AllTopics => self,
            GroupScope::Topics(topics) => self.topics(topics, config),
            GroupScope::Partitions(partitions) => {
                partitions.iter().fold(self, |meaning, partition| {
                    meaning.partition(*partition, config)
                })
            }
        }
    }

    pub(crate) fn quota(mut self, entity: &QuotaEntity) -> Self {
        if let Some(QuotaName::Of(user)) = &entity.user {
            self.subjects.push(Subject::User(user.clone()));
        }
        if let Some(QuotaName::Of(client)) = &entity.client_id {
            self.subjects.push(Subject::ClientId(client.clone()));
        }
        self
    }

    pub(crate) fn setting(mut self, key: &str, value: Option<Value>) -> Self {
        let value = value.unwrap_or(Value::Removed);
        self.settings.push((key.to_owned(), value));
        self
    }

    pub(crate) fn settings(self, changes: &[(String, Option<String>)]) -> Self {
        changes.iter().fold(self, |meaning, (key, value)| {
            meaning.setting(key, value.clone().map(Value::Text))
        })
    }

    pub(crate) fn is_change(&self) -> bool {
        self.effect != Effect::Read
    }

    /// Whether it replaces its processes with new ones.
    pub(crate) const fn starts_anew(&self) -> bool {
        self.scales_to.is_none() && matches!(self.leaves_running(), Some(true))
    }

    /// Whether its processes run afterwards; `None` if it neither starts nor stops them.
    pub(crate) const fn leaves_running(&self) -> Option<bool> {
        match (self.verb, self.scales_to) {
            (Verb::StopBroker | Verb::StopClient, _) | (_, Some(0)) => Some(false),
            (Verb::StartBroker | Verb::RestartBroker | Verb::RestartClient | Verb::Deploy, _) => {
                Some(true)
            }
            _ => None,
        }
    }

    /// Whether both do the same to their subjects. Starting and stopping are parts of a restart.
    pub(crate) fn is_same_action(&self, other: &Self) -> bool {
        let is_control = |it: &Self| it.leaves_running().is_some();
        (self.verb == other.verb || (is_control(self) && is_control(other)))
            && self.settings == other.settings
    }

    pub(crate) fn subjects(&self) -> &[Subject] {
        &self.subjects
    }

    pub(crate) fn hosts(&self) -> impl Iterator<Item = Peer> {
        self.subjects.iter().filter_map(|it| match it {
            Subject::Target(Target::Host(host)) => Some(*host),
            _ => None,
        })
    }

    /// The team, if it is an escalation.
    pub(crate) fn team(&self) -> Option<&'static str> {
        self.subjects.iter().find_map(|it| match it {
            Subject::Target(Target::Team(team)) => Some(*team),
            _ => None,
        })
    }

    /// Whether `typed` satisfies this command. Numbers may differ: the outcome judges them.
    pub(crate) fn is_met_by(&self, typed: &Self) -> bool {
        // A rollback may change any setting, but it does not scale.
        if self.scales_to.is_none() && typed.settings.iter().any(|it| it.0 == REVISION) {
            let mut any_setting = self.clone();
            any_setting.settings.clear();
            return any_setting.matches(typed, |_, _| true);
        }
        self.matches(typed, |a, b| a == b || a.is_amount() && b.is_amount())
    }

    /// Whether `typed` is a command of this kind. If this changes settings, `typed` may give only
    /// those, of the same subjects, other values.
    pub(crate) fn is_example_of(&self, typed: &Self) -> bool {
        let is_listed = |(key, _): &(String, Value)| self.settings.iter().any(|it| it.0 == *key);
        self.verb == typed.verb
            && typed.settings.iter().all(is_listed)
            && (self.settings.is_empty() || self.subjects == typed.subjects)
    }

    /// Whether `typed` matches this forbidden command. Values must be equal.
    pub(crate) fn is_broken_by(&self, typed: &Self) -> bool {
        let spares_members = self.verb == Verb::RestartClient && typed.scales_to.is_some();
        !spares_members && self.matches(typed, |a, b| a == b)
    }

    fn matches(&self, typed: &Self, is_same: fn(&Value, &Value) -> bool) -> bool {
        let has_verb = match (self.verb, typed.verb) {
            // A deploy starts its client anew, unless it scales a group to zero.
            (Verb::RestartClient, Verb::Deploy) => typed.scales_to != Some(0),
            (Verb::StopClient, Verb::Deploy) => typed.scales_to == Some(0),
            (Verb::StartBroker, Verb::RestartBroker) | (Verb::RestartBroker, Verb::StartBroker) => {
                true
            }
            (own, other) => own == other,
        };
        // A command that names no subject of a kind covers all of that kind.
        let has_subjects = self.subjects.iter().all(|kind| {
            let own = self.subjects.iter().filter(|it| it.is_same_kind(kind));
            let overlaps = |other: &Subject| own.clone().any(|it| it.overlaps(other));
            !typed.subjects.iter().any(|it| it.is_same_kind(kind))
                || typed.subjects.iter().any(overlaps)
        });
        let is_changed = |(key, value): &(String, Value)| {
            typed
                .settings
                .iter()
                .any(|other| other.0 == *key && is_same(value, &other.1))
        };
        let has_setting = self.settings.is_empty() || self.settings.iter().any(is_changed);
        has_verb && has_subjects && has_setting
    }
}
