//! Reserves indices in a run's [`Config`] for the producers, members and topics that commands add.
//!
//! An index is reserved when its command becomes known, after all others: first those of the
//! timeline in written order, then typed ones. A saved run writes them in that order too. Nothing
//! in the run depends on a reserved index until its command runs.

use super::{CONSUMERS_MAX, Config, ConsumerConfig, ProducerConfig, ProducerOrigin, TopicConfig};
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::command::tool::ToolProducer;
use crate::sim::config::host::ClientHost;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::time::SimTime;

/// The most members that a group can be scaled up to.
const SCALED_MEMBERS_MAX: u16 = 1_000;

/// How many of the last producers and topics of a [`Config`] are named by commands only.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Added {
    /// Clones, and the producers of tools.
    pub producers: usize,
    /// Topics that no client uses.
    pub topics: usize,
}

impl Config {
    /// The producers that commands did not add.
    pub(crate) fn first_producers(&self) -> &[ProducerConfig] {
        &self.producers[..self.producers.len() - self.added.producers]
    }

    /// The consumers that scaling did not add.
    pub(crate) fn first_consumers(&self) -> &[ConsumerConfig] {
        let mut all = self.consumers.iter();
        let last = all.rposition(|it| it.start != SimTime::NEVER);
        &self.consumers[..last.map_or(0, |it| it + 1)]
    }

    /// The topics that the cluster begins with, or that clients use.
    pub(crate) fn first_topics(&self) -> &[TopicConfig] {
        &self.topics[..self.topics.len() - self.added.topics]
    }

    /// Whether a command adds a producer or topic whose index is not reserved yet.
    pub(crate) fn lacks_place_for(&self, command: &Command) -> bool {
        match command {
            Command::CloneProducer { clone, .. } => clone.index() == self.producers.len(),
            Command::CreateTopic(new) => new.topic.index() == self.topics.len(),
            _ => false,
        }
    }

    /// Reserves the index of the producer or topic that a command adds.
    pub(crate) fn admit(&mut self, command: &Command) {
        match command {
            _ if !self.lacks_place_for(command) => {}
            Command::CloneProducer { original, .. } => {
                let origin = ProducerOrigin::Clone {
                    original: self.original_of(*original),
                };
                let original = &self.producers[original.index()];
                self.producers.push(ProducerConfig {
                    name: self.name_of_clone(&original.name),
                    origin,
                    start: SimTime::NEVER,
                    ..original.clone()
                });
                self.added.producers += 1;
            }
            Command::CreateTopic(new) => {
                self.topics.push(TopicConfig {
                    name: new.name.clone(),
                    existing: None,
                });
                self.added.topics += 1;
            }
            _ => {}
        }
    }

    /// [`Config::lacks_place_for`] for any action.
    pub(crate) fn lacks_slot_for(&self, action: &Operation) -> bool {
        let tool = action.tool_producer();
        tool.is_some_and(|it| it.index.index() == self.producers.len())
            || action.command().is_some_and(|it| self.lacks_place_for(it))
            || action
                .member_count()
                .is_some_and(|it| self.missing_members(it).is_ok_and(|it| it > 0))
    }

    /// [`Config::admit`] for any action.
    pub(crate) fn admit_operation(&mut self, action: &Operation) {
        if let Some(tool) = action.tool_producer() {
            self.admit_tool(tool);
        } else if let Some(count) = action.member_count() {
            // A count beyond a limit is refused when the deploy is applied.
            let _reserved = self.admit_members(count);
        } else if let Some(command) = action.command() {
            self.admit(command);
        }
    }

    /// How many slots a group lacks to have `count` members, or the limit that this exceeds.
    fn missing_members(&self, (group, count): (GroupIndex, u16)) -> Result<u16, String> {
        let known = self.consumers.iter().filter(|it| it.group == group).count();
        let missing = count.saturating_sub(known as u16);
        if missing == 0 {
            Ok(0)
        } else if known == 0 {
            Err("the group has no member to copy".to_owned())
        } else if count > SCALED_MEMBERS_MAX {
            Err(format!(
                "a group can be scaled up to at most {SCALED_MEMBERS_MAX} members"
            ))
        } else if self.consumers.len() + usize::from(missing) > CONSUMERS_MAX {
            Err(format!("a run can have at most {CONSUMERS_MAX} consumers"))
        } else {
            Ok(missing)
        }
    }

    /// Reserves the slots that a group lacks to have `count` members.
    pub(crate) fn admit_members(
        &mut self,
        (group, count): (GroupIndex, u16),
    ) -> Result<(), String> {
        let missing = self.missing_members((group, count))?;
        if let Some(last) = self.consumers.iter().rfind(|it| it.group == group).cloned() {
            let name = &self.groups[group.index()].name;
            let numbers = last.number + 1..=last.number + missing;
            self.consumers.extend(numbers.map(|number| ConsumerConfig {
                number,
                name: format!("{name}-{number}"),
                start: SimTime::NEVER,
                instance_id: None,
                is_reserved: true,
                ..last.clone()
            }));
        }
        Ok(())
    }

    /// Reserves a tool's producer and its topic; `false` if they are reserved already.
    pub(crate) fn admit_tool(&mut self, tool: &ToolProducer) -> bool {
        if tool.index.index() != self.producers.len() {
            return false;
        }
        let (topic, name) = tool.topic.clone();
        if topic.index() == self.topics.len() {
            let existing = None;
            self.topics.push(TopicConfig { name, existing });
            self.added.topics += 1;
        }
        self.producers.push(ProducerConfig {
            name: self.unused_name(tool.name),
            origin: ProducerOrigin::Tool,
            client: tool.client.clone(),
            rack: None,
            host: ClientHost::default(),
            given: tool.given.clone(),
            start: SimTime::NEVER,
            monitor: None,
            loads: tool.load.iter().cloned().collect(),
            script: tool.script.clone(),
            trace: Vec::new(),
            curves: [].into(),
        });
        self.added.producers += 1;
        true
    }

    /// The producer that a clone descends from; any other producer itself.
    pub(crate) fn original_of(&self, producer: ProducerIndex) -> ProducerIndex {
        match self.producers[producer.index()].origin {
            ProducerOrigin::Clone { original } => original,
            ProducerOrigin::Scenario | ProducerOrigin::Tool => producer,
        }
    }

    /// Each clone, and its original.
    pub(crate) fn clones(&self) -> impl Iterator<Item = (ProducerIndex, ProducerIndex)> {
        let added = self.first_producers().len() as u16..self.producers.len() as u16;
        let pairs = added
            .map(ProducerIndex)
            .map(|it| (it, self.original_of(it)));
        pairs.filter(|(clone, original)| clone != original)
    }

    /// Whether a tool started this producer.
    pub(crate) fn is_tool(&self, producer: ProducerIndex) -> bool {
        let config = self.producers.get(producer.index());
        config.is_some_and(|it| it.origin == ProducerOrigin::Tool)
    }

    /// The producers that tools have started.
    pub(crate) fn tool_producers(&self) -> impl Iterator<Item = ProducerIndex> {
        let added = self.first_producers().len() as u16..self.producers.len() as u16;
        added.map(ProducerIndex).filter(|&it| self.is_tool(it))
    }

    /// The first unused name among `trips-clone`, `trips-clone-2`, ….
    pub(crate) fn name_of_clone(&self, original: &str) -> String {
        self.unused_name(&format!("{original}-clone"))
    }

    fn unused_name(&self, wanted: &str) -> String {
        let is_taken = |name: &str| {
            self.producers.iter().any(|producer| producer.name == name)
                || self.groups.iter().any(|group| group.name == name)
        };
        let mut name = wanted.to_owned();
        let mut number = 1;
        while is_taken(&name) {
            number += 1;
            name = format!("{wanted}-{number}");
        }
        name
    }

    /// Removes all producers, consumers and topics that commands have added.
    pub(crate) fn forget_added(&mut self) {
        self.producers.truncate(self.first_producers().len());
        self.consumers.truncate(self.first_consumers().len());
        self.topics.truncate(self.first_topics().len());
        self.added = Added::default();
    }
}
