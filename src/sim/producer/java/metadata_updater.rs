//! The Java producer's metadata refresh: sends Metadata requests, applies their responses, and
//! rebootstraps from `bootstrap.servers`.
//!
//! Source: `NetworkClient.DefaultMetadataUpdater`, `NetworkClient.handleRebootstrap`.

use crate::kafka::error::ErrorCode;
use crate::kafka::settings::RecoveryStrategy;
use crate::kafka::wire::metadata_request_bytes;
use crate::sim::fact::Fact;
use crate::sim::fact::log_event::ProducerEvent;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::producer::connections::Slot;
use crate::sim::producer::java::client::{Client, Wakeup};
use crate::sim::producer::java::metadata::{MetadataChange, RackLocality};
use crate::sim::producer::java::network::LeastLoaded;
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::runtime::context::Context;

impl Client {
    /// Rebootstraps if updates have failed for too long, and requests an update if one is due.
    pub(super) fn update_metadata(&mut self, ctx: &mut Context<'_>) {
        let now_ms = ctx.now.as_millis();
        if self.metadata.rebootstrap_ms(&self.settings.metadata) <= now_ms {
            self.close_connections(ctx, self.known_nodes());
            self.rebootstrap(ctx);
        }
        if self.is_update_due(now_ms) {
            self.update_metadata_now(ctx);
        }
    }

    pub(super) fn is_update_due(&mut self, now_ms: u64) -> bool {
        let backoff = self.settings.retry_backoff;
        let draws = &mut self.draws.retry_backoff;
        self.metadata.redraw_backoff(now_ms, backoff, draws);
        self.metadata.due_ms(&self.settings.metadata) <= now_ms
    }

    #[cold]
    fn update_metadata_now(&mut self, ctx: &mut Context<'_>) {
        let now_ms = ctx.now.as_millis();
        self.metadata.attempt_started_ms.get_or_insert(now_ms);
        let mut found = self.least_loaded_node(ctx);
        let rebootstraps = self.settings.metadata.recovery == RecoveryStrategy::Rebootstrap;
        if rebootstraps && matches!(found, LeastLoaded::Nobody) {
            // Kafka also rebootstraps from the bootstrap addresses, which only restarts the timer.
            self.metadata.attempt_started_ms = Some(now_ms);
            if !self.metadata.nodes.is_empty() {
                self.rebootstrap(ctx);
                found = self.least_loaded_node(ctx);
            }
        }
        let poll_ms = self.settings.reconnect_backoff.initial_ms.max(1);
        match found {
            LeastLoaded::Node(slot) if self.approach(ctx, slot) => {
                self.send_metadata_request(ctx, slot);
            }
            LeastLoaded::Node(_) | LeastLoaded::Connecting(_) => self.poll_every(poll_ms, now_ms),
            LeastLoaded::Busy | LeastLoaded::Nobody => {
                self.sleep.wake_by_ms(now_ms.saturating_add(poll_ms));
            }
        }
    }

    fn send_metadata_request(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        let now_ms = ctx.now.as_millis();
        let topics = self.metadata.begin_update(now_ms, &self.settings.metadata);
        let name_bytes: Vec<_> = topics
            .iter()
            .map(|t| ctx.config.topics[t.index()].name.len() as u32)
            .collect();
        let id = self.connections.open_request(ctx, slot, ApiKey::Metadata);
        ctx.requests.get_mut(id).topics.extend(topics);
        let bytes = metadata_request_bytes(self.client_id.len() as u32, &name_bytes);
        self.transmit(ctx, slot, id, bytes);
    }

    pub(super) fn fail_metadata_update(&mut self, ctx: &Context<'_>) {
        let backoff = self.settings.retry_backoff;
        self.metadata
            .fail_update(ctx.now.as_millis(), backoff, &mut self.draws.retry_backoff);
    }

    /// Forgets brokers and topics, and starts from `bootstrap.servers` again.
    #[cold]
    fn rebootstrap(&mut self, ctx: &mut Context<'_>) {
        self.fix_weights();
        self.metadata.rebootstrap(ctx.now.as_millis());
        for queue_index in 0..self.accumulator.queues.len() as u32 {
            self.accumulator.front_mut(queue_index).leader = None;
        }
        self.sort_by_leader();
        self.wakeups.push(Wakeup::Metadata);
        self.log(ctx, ProducerEvent::Rebootstrapped);
        ctx.fact(self.rank, Fact::Rebootstrapped { producer: self.me });
    }

    /// Applies a Metadata response, ignoring partitions with a stale leader epoch.
    #[cold]
    pub(super) fn on_metadata(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        let request = ctx.requests.get(id);
        let Some(image) = request.image.clone() else {
            return;
        };
        let mut topics = request.topics.clone();
        let denied = request.denied_topics.clone();
        self.fix_weights();
        let max_idle_ms = self.settings.metadata.max_idle_ms;
        for idle in self.metadata.drop_idle(ctx.now.as_millis(), max_idle_ms) {
            self.forget_topic(idle);
            topics.retain(|topic| *topic != idle);
        }
        let mut change = MetadataChange::Unchanged;
        let mut wants_another = false;
        for &topic in &topics {
            if denied.contains(&topic) {
                self.log_topic_error(ctx, topic, ErrorCode::TopicAuthorizationFailed);
                self.metadata.topic_mut(topic).denied_at = ctx.now;
                self.forget_topic(topic);
                continue;
            }
            let known = image.topic(topic);
            if !self.follow_deletions(topic, known.deletions) || known.partitions.is_empty() {
                self.log_topic_error(ctx, topic, ErrorCode::UnknownTopicOrPartition);
                wants_another = true;
                continue;
            }
            let before = self.metadata.topic(topic);
            let from = before.queues.len();
            let to = known.partitions.len();
            if !before.is_known || from < to {
                change = MetadataChange::Newer;
            }
            self.learn_partitions(topic, &known.partitions);
            if (1..to).contains(&from) {
                self.emit_learned(ctx, topic, (from as u32, to as u32));
            }
            for queue_index in self.metadata.topic(topic).queues.clone() {
                let queue = &mut self.accumulator.queues[queue_index as usize];
                // The response may be from a broker with stale metadata.
                let state = image.find(queue.partition);
                let Some(state) = state.filter(|state| state.epoch >= queue.leader_epoch) else {
                    continue;
                };
                let is_newer = state.epoch > queue.leader_epoch;
                queue.leader_epoch = state.epoch;
                self.accumulator.front_mut(queue_index).leader = state.leader;
                wants_another |= state.leader.is_none();
                if is_newer {
                    change = MetadataChange::Newer;
                    self.skip_backoff(queue_index);
                }
            }
        }
        self.learn_brokers(ctx, &image.unfenced);
        self.sort_by_leader();
        let backoff = self.settings.retry_backoff;
        let moment = (change, ctx.now.as_millis());
        self.metadata
            .end_update(moment, &topics, backoff, &mut self.draws.retry_backoff);
        if wants_another {
            self.metadata.request_update();
        }
        self.wakeups.push(Wakeup::Metadata);
        if change == MetadataChange::Newer {
            let producer = self.me;
            let topics = self.metadata.topics_known();
            ctx.fact(self.rank, Fact::MetadataUpdated { producer, topics });
        }
    }

    /// Stores a response's broker list, which has the unfenced brokers.
    fn learn_brokers(&mut self, ctx: &Context<'_>, unfenced: &[bool]) {
        let own_rack = self.rack(ctx.config);
        let nodes = (0_u16..).zip(unfenced).zip(&ctx.config.brokers);
        let nodes = nodes
            .filter(|((_, unfenced), _)| **unfenced)
            .map(|((broker, _), config)| {
                let rack_locality = RackLocality::of(own_rack.as_deref(), config.rack.as_deref());
                (BrokerIndex(broker), rack_locality)
            });
        self.metadata.learn_nodes(nodes);
    }

    /// Removes a topic's partitions and leaders from the metadata.
    fn forget_topic(&mut self, topic: TopicIndex) {
        let state = self.metadata.topic_mut(topic);
        state.is_known = false;
        for &queue_index in &state.queues {
            self.accumulator.front_mut(queue_index).leader = None;
        }
    }

    fn emit_learned(&self, ctx: &mut Context<'_>, topic: TopicIndex, (from, to): (u32, u32)) {
        let producer = self.me;
        let fact = Fact::PartitionsLearned {
            producer,
            topic,
            from,
            to,
        };
        ctx.fact(self.rank, fact);
    }
}
