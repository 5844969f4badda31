//! Applies Metadata responses and Produce errors to librdkafka's view of topics: existence,
//! partition counts and leaders.
//!
//! Source: `rd_kafka_topic_metadata_update`, `rd_kafka_topic_set_notexists`, `…_set_exists`,
//! `…_set_error`, `rd_kafka_topic_partition_cnt_update`, `rd_kafka_toppar_leader_update`,
//! `rd_kafka_broker_op_serve` (`RD_KAFKA_OP_PARTITION_LEAVE` and `…_JOIN`).

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::fact::Fact;
use crate::sim::fact::log_event::RdkafkaEvent;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::producer::rdkafka::partitioning::TopicState;
use crate::sim::producer::rdkafka::toppar::{Drain, Toppar};
use crate::sim::producer::rdkafka::{Rdkafka, exception};
use crate::sim::protocol::metadata::Image;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};

impl Rdkafka {
    /// Whether a topic's state is younger than `topic.metadata.propagation.max.ms`.
    fn is_propagating(&self, topic: TopicIndex, now: SimTime) -> bool {
        let grace = SimSpan::from_millis(self.settings.metadata.propagation_max_ms);
        now.since(self.topics[topic.index()].since) < grace
    }

    /// A broker does not have the topic.
    pub(super) fn miss_topic(&mut self, ctx: &mut Context<'_>, topic: TopicIndex) {
        if !self.is_propagating(topic, ctx.now) {
            self.topics[topic.index()].is_leader_unavailable = false;
            let errors = (
                RdkafkaError::UnknownPartition,
                RdkafkaError::UnknownTopicOrPart,
            );
            self.close_topic(ctx, topic, TopicState::Missing, errors);
        }
    }

    /// A broker denied access to the topic.
    pub(super) fn deny_topic(&mut self, ctx: &mut Context<'_>, topic: TopicIndex) {
        let error = RdkafkaError::TopicAuthorizationFailed;
        self.close_topic(ctx, topic, TopicState::Unauthorized, (error, error));
    }

    /// Fails the messages that have a partition, and those that have none.
    fn close_topic(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        metadata_state: TopicState,
        (partitioned, unassigned): (RdkafkaError, RdkafkaError),
    ) {
        self.topics[topic.index()].set_knowledge(metadata_state, ctx.now);
        self.remove_partitions(ctx, topic, 0, partitioned);
        let count = self.topics[topic.index()].unassigned.len();
        self.expire_unassigned(ctx, topic, count, exception(unassigned));
    }

    /// A broker has the topic. Returns whether the topic or one of its leaders is new.
    pub(super) fn update_topic(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        image: &Image,
    ) -> bool {
        let described = image.topic(topic);
        let is_propagating = self.is_propagating(topic, ctx.now);
        let state = &mut self.topics[topic.index()];
        let is_same_topic = state.id.replace(described.deletions) == Some(described.deletions);
        if is_same_topic && state.metadata_state == TopicState::Missing && is_propagating {
            // This broker may not have heard of the deletion yet.
            return false;
        }
        let mut has_changed = state.metadata_state != TopicState::Known;
        state.set_knowledge(TopicState::Known, ctx.now);
        state.updated_at = Some(ctx.now);
        if !is_same_topic {
            let count = described.partitions.len();
            self.remove_partitions(ctx, topic, count, RdkafkaError::UnknownPartition);
        }
        self.add_partitions(ctx, topic, &described.partitions);
        if has_changed {
            self.assign(ctx, topic);
        }
        let mut has_all_leaders = true;
        for toppar_index in self.topics[topic.index()].toppars.clone() {
            let toppar = &self.toppars[toppar_index as usize];
            // A lagging broker may not know the partition, or only an older leader.
            let current = image.find(toppar.partition);
            let Some(current) = current.filter(|it| it.epoch >= toppar.leader_epoch) else {
                has_all_leaders = false;
                continue;
            };
            let leader = current.leader.filter(|&it| self.is_learned(it));
            has_all_leaders &= leader.is_some();
            has_changed |= leader.is_some() && leader != toppar.thread;
            self.set_leader(ctx, toppar_index, leader, current.epoch);
        }
        self.topics[topic.index()].is_leader_unavailable &= !has_all_leaders;
        has_changed
    }

    /// A Produce response named the current leader (KIP-951).
    pub(super) fn follow_leader_hint(
        &mut self,
        ctx: &mut Context<'_>,
        toppar_index: u32,
        (leader, epoch): (BrokerIndex, u32),
    ) {
        self.add_broker(leader);
        if !self.is_removed(toppar_index)
            && epoch >= self.toppars[toppar_index as usize].leader_epoch
        {
            self.set_leader(ctx, toppar_index, Some(leader), epoch);
        }
    }

    fn set_leader(
        &mut self,
        ctx: &mut Context<'_>,
        toppar_index: u32,
        leader: Option<BrokerIndex>,
        epoch: u32,
    ) {
        let toppar = &mut self.toppars[toppar_index as usize];
        toppar.leader_epoch = epoch;
        if toppar.thread != leader {
            self.move_to(ctx, toppar_index, leader);
        }
    }

    /// Whether a partition no longer belongs to its topic.
    pub(super) fn is_removed(&self, toppar_index: u32) -> bool {
        let toppar = &self.toppars[toppar_index as usize];
        toppar.number as usize >= self.topics[toppar.topic.index()].toppars.len()
    }

    /// Removes the partitions from number `count` on, and fails their messages.
    fn remove_partitions(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        count: usize,
        error: RdkafkaError,
    ) {
        let known = self.topics[topic.index()].toppars.clone();
        if known.len() <= count {
            return;
        }
        let from = known.len() as u32;
        let to = count as u32;
        self.log(ctx, RdkafkaEvent::PartitionCount { topic, from, to });
        for &toppar_index in &known[count..] {
            self.move_to(ctx, toppar_index, None);
            self.fail_queued(ctx, toppar_index, error);
            self.active.remove(toppar_index);
            // A successor inherits only the producer id and the message numbers.
            let toppar = &mut self.toppars[toppar_index as usize];
            toppar.is_active = false;
            toppar.leader_epoch = 0;
            toppar.sequences.next_ack = 0;
            toppar.sequences.next_err = 0;
            if let Some(own) = &mut self.transactions {
                own.leave(toppar_index);
            }
        }
        self.topics[topic.index()].toppars.truncate(count);
    }

    fn add_partitions(
        &mut self,
        ctx: &mut Context<'_>,
        topic: TopicIndex,
        partitions: &[PartitionIndex],
    ) {
        let known = self.topics[topic.index()].toppars.len();
        if known > 0 && known < partitions.len() {
            let from = known as u32;
            let to = partitions.len() as u32;
            self.log(ctx, RdkafkaEvent::PartitionCount { topic, from, to });
            let fact = Fact::PartitionsLearned {
                producer: self.me,
                topic,
                from,
                to,
            };
            ctx.fact(self.rank, fact);
        }
        self.toppars.reserve(partitions.len().saturating_sub(known));
        for &partition in partitions.iter().skip(known) {
            let number = partition.name().number;
            let state = &mut self.topics[topic.index()];
            if number as usize == state.toppar_indexes.len() {
                let first = self.first_ordinals.get(&partition).copied().unwrap_or(0);
                state.toppar_indexes.push(self.toppars.len() as u32);
                self.toppars
                    .push(Toppar::new(partition, topic, number, first));
            }
            let toppar_index = state.toppar_indexes[number as usize];
            state.toppars.push(toppar_index);
            self.activate(toppar_index);
        }
    }

    /// Moves a partition to its new leader's thread, and requeues the old thread's unsent requests.
    pub(super) fn move_to(
        &mut self,
        ctx: &mut Context<'_>,
        toppar_index: u32,
        leader: Option<BrokerIndex>,
    ) {
        if let Some(before) = self.toppars[toppar_index as usize].thread {
            self.pull_back(ctx, toppar_index);
            let thread = &mut self.threads[before.index()];
            if let Ok(index) = thread.toppars.binary_search(&toppar_index) {
                thread.toppars.remove(index);
            }
            if !thread.active.remove(toppar_index) {
                // Passes skip inactive partitions, so set the wake time of the last pass here.
                self.toppars[toppar_index as usize].wake.at = thread.lingered_at;
            }
        }
        let toppar = &mut self.toppars[toppar_index as usize];
        toppar.thread = leader;
        toppar.is_active = false;
        if self.settings.idempotence.is_on() && toppar.in_flight > 0 {
            toppar.sequences.drain = Drain::Until;
        }
        if let Some(leader) = leader {
            let toppars = &mut self.threads[leader.index()].toppars;
            let at = toppars.partition_point(|&other| other < toppar_index);
            toppars.insert(at, toppar_index);
            self.interrupt_thread(leader, ctx.now);
        } else {
            self.metadata.leaderless_expiry = ctx.now;
        }
        self.activate(toppar_index);
    }
}
