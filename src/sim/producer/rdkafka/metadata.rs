//! librdkafka's Metadata requests: their triggers, the choice of broker, and the metadata cache.
//!
//! Several requests can be in flight. A refresh that finds no broker up is dropped: only a timer
//! repeats it, or a new connection if the topic is not cached.
//!
//! Source: `rd_kafka_metadata_refresh_topics`, `rd_kafka_metadata_fast_leader_query`,
//! `rd_kafka_topic_scan_all`, `rd_kafka_handle_Metadata`, `rdkafka_metadata_cache.c`.

use crate::kafka::wire::metadata_request_bytes;
use crate::sim::fact::Fact;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::producer::rdkafka::partitioning::{Topic, TopicState};
use crate::sim::producer::rdkafka::retry::Lost;
use crate::sim::producer::rdkafka::{Rdkafka, SCAN_INTERVAL, next_tick};
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ConnectionState;

/// How long the cache keeps the response that a topic does not exist.
const MISSING_TOPIC_LIFETIME: SimSpan = SimSpan::from_millis(100);

/// The main thread's timers for metadata.
#[derive(Clone, Debug)]
pub(crate) struct Metadata {
    /// When the fast leader query runs next.
    query_at: SimTime,
    /// Its current interval, without jitter.
    query_interval_ms: u64,
    /// The next periodic refresh.
    refresh_at: SimTime,
    /// The next topic scan.
    scan_at: SimTime,
    /// When the next message of a partition without a leader times out.
    pub(super) leaderless_expiry: SimTime,
    /// Failed requests, each repeated to the same broker from this time on.
    pub(super) retries: Vec<(BrokerIndex, SimTime)>,
}

/// A topic's entry in the metadata cache.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Cache {
    #[default]
    Empty,
    /// A request is in flight. It keeps new connections from asking too, until this time.
    Requested(SimTime),
    Valid {
        inserted: SimTime,
        expires: SimTime,
    },
}

impl Metadata {
    pub fn new(now: SimTime, refresh_interval_ms: Option<u64>) -> Self {
        let refresh_at = refresh_interval_ms.map(|ms| now + SimSpan::from_millis(ms));
        Self {
            query_at: SimTime::NEVER,
            query_interval_ms: 0,
            refresh_at: refresh_at.unwrap_or(SimTime::NEVER),
            scan_at: now + SCAN_INTERVAL,
            leaderless_expiry: SimTime::NEVER,
            retries: Vec::new(),
        }
    }
}

impl Rdkafka {
    /// Runs the timers that are due, and returns the next one.
    pub(super) fn serve_metadata(&mut self, ctx: &mut Context<'_>) -> SimTime {
        if self.metadata.scan_at <= ctx.now {
            self.metadata.scan_at = next_tick(self.metadata.scan_at, SCAN_INTERVAL, ctx.now);
            self.metadata.leaderless_expiry = ctx.now;
            self.scan_topics(ctx);
            self.keep_cluster_connection(ctx.now);
        }
        if self.metadata.leaderless_expiry <= ctx.now {
            self.metadata.leaderless_expiry = self.expire_leaderless(ctx);
        }
        if self.metadata.refresh_at <= ctx.now
            && let Some(ms) = self.settings.metadata.refresh_interval_ms
        {
            let interval = SimSpan::from_millis(ms.max(1));
            self.metadata.refresh_at = next_tick(self.metadata.refresh_at, interval, ctx.now);
            self.refresh(ctx, self.used_topics());
        }
        if self.metadata.query_at <= ctx.now {
            self.query_leaders(ctx);
        }
        let mut next = self.metadata.scan_at.min(self.metadata.leaderless_expiry);
        if !self.metadata.retries.is_empty() {
            next = next.min(self.retry_metadata(ctx));
        }
        next.min(self.metadata.refresh_at)
            .min(self.metadata.query_at)
    }

    fn topics_where(&self, is_wanted: impl Fn(&Topic) -> bool) -> Vec<TopicIndex> {
        let wanted = self.topics.iter().filter(|(_, topic)| is_wanted(topic));
        wanted.map(|it| TopicIndex(it.0 as u16)).collect()
    }

    /// Requests these topics from any usable broker.
    pub(super) fn refresh(&mut self, ctx: &mut Context<'_>, topics: Vec<TopicIndex>) {
        if topics.is_empty() {
            return;
        }
        if let Some(broker) = self.usable_broker(ctx.now) {
            return self.request_metadata(ctx, broker, topics);
        }
        for topic in topics {
            let cache = &mut self.topics[topic.index()].cache;
            if matches!(cache, Cache::Requested(_)) {
                *cache = Cache::Empty;
            }
        }
    }

    /// A new connection requests the topics that are neither cached nor requested.
    pub(super) fn refresh_uncached(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        let topics = self.topics_where(|topic| match topic.cache {
            Cache::Empty => true,
            Cache::Requested(until) => until <= ctx.now,
            Cache::Valid { .. } => false,
        });
        for topic in &topics {
            self.topics[topic.index()].cache = Cache::Requested(self.socket_deadline(ctx.now));
        }
        if !topics.is_empty() {
            self.request_metadata(ctx, broker, topics);
        }
    }

    pub(super) fn request_metadata(
        &mut self,
        ctx: &mut Context<'_>,
        broker: BrokerIndex,
        topics: Vec<TopicIndex>,
    ) {
        let names: Vec<u32> = topics
            .iter()
            .map(|topic| ctx.config.topics[topic.index()].name.len() as u32)
            .collect();
        let bytes = metadata_request_bytes(self.client_id.len() as u32, &names);
        let slot = self.connections.slot_of(broker);
        let request = self.queue_request(ctx, slot, ApiKey::Metadata, bytes);
        ctx.requests.get_mut(request).topics.extend(topics);
        let trigger = SimSpan::from_millis(self.settings.metadata.rebootstrap_trigger_ms);
        self.rebootstrap_by(ctx.now + trigger);
    }

    /// Starts the fast leader query again, with its shortest interval.
    pub(super) fn restart_leader_query(&mut self, now: SimTime) {
        self.metadata.query_at = now;
        self.metadata.query_interval_ms = 0;
        self.wake_by(now);
    }

    /// A Produce request failed in a way that suggests another leader.
    pub(super) fn suspect_leader(&mut self, toppar_index: u32, now: SimTime) {
        let topic = self.toppars[toppar_index as usize].topic;
        self.topics[topic.index()].is_leader_unavailable = true;
        let soon = now + SimSpan::from_millis(self.settings.metadata.refresh_fast_interval_ms);
        if self.metadata.query_at > soon {
            self.restart_leader_query(now);
        }
    }

    /// The fast leader query repeats with the retry backoff while any topic needs it.
    fn query_leaders(&mut self, ctx: &mut Context<'_>) {
        let topics = self.topics_where(|topic| {
            topic.metadata_state != TopicState::Missing
                && (topic.is_leader_unavailable || topic.toppars.is_empty())
        });
        if topics.is_empty() {
            self.metadata.query_at = SimTime::NEVER;
            return;
        }
        self.refresh(ctx, topics);
        let max_ms = self.settings.retry_backoff_max_ms;
        let (interval_ms, percent) = match self.metadata.query_interval_ms {
            0 => (self.settings.retry_backoff_ms, 100),
            ms => (2 * ms, self.jitter_percent()),
        };
        self.metadata.query_interval_ms = interval_ms.min(max_ms);
        let wait_us = (interval_ms * percent * 10).min(max_ms * 1_000);
        self.metadata.query_at = ctx.now + SimSpan::from_micros(wait_us);
    }

    /// Once a second: forgets the state of topics that left the cache, and requests those that are
    /// unknown, lack a leader, or have one that cannot be reached.
    fn scan_topics(&mut self, ctx: &mut Context<'_>) {
        self.evict(ctx.now);
        for topic in self.used_topics() {
            self.expire_unpartitioned(ctx, topic);
            let state = &mut self.topics[topic.index()];
            if !matches!(state.cache, Cache::Valid { .. }) {
                state.set_knowledge(TopicState::Unknown, ctx.now);
            }
        }
        // A partition without a leader stays active.
        let leaderless = self.active_toppars().filter(|it| it.thread.is_none());
        let unreachable = self.brokers().filter(|&it| self.is_connecting(it));
        let toppar_indexes = unreachable.flat_map(|it| &self.threads[it.index()].toppars);
        let lost = leaderless
            .chain(toppar_indexes.map(|&toppar_index| &self.toppars[toppar_index as usize]));
        let mut topics = self.topics_where(|topic| {
            topic.metadata_state == TopicState::Unknown
                || topic.toppars.is_empty()
                || self.bootstrap.is_active
        });
        for toppar in lost {
            if !topics.contains(&toppar.topic) {
                topics.push(toppar.topic);
            }
        }
        self.refresh(ctx, topics);
    }

    /// Entries leave the cache in insertion order, so one that is still valid keeps all later
    /// ones. A response lists missing topics last.
    fn evict(&mut self, now: SimTime) {
        let valid_since = |topic: &Topic| match topic.cache {
            Cache::Valid { inserted, expires } if expires > now => Some(inserted),
            _ => None,
        };
        let oldest = self.topics.values().iter().filter_map(valid_since).min();
        for topic in self.topics.values_mut() {
            if let Cache::Valid { inserted, .. } = topic.cache
                && oldest.is_none_or(|oldest| inserted < oldest)
            {
                topic.cache = Cache::Empty;
            }
        }
    }

    pub(super) fn metadata_failed(&mut self, broker: BrokerIndex, lost: Lost, now: SimTime) {
        let retries = &mut self.metadata.retries;
        if lost != Lost::Decommissioned && retries.iter().all(|it| it.0 != broker) {
            let backoff = SimSpan::from_millis(self.settings.retry_backoff_ms);
            retries.push((broker, now + backoff));
        }
    }

    fn retry_metadata(&mut self, ctx: &mut Context<'_>) -> SimTime {
        let mut next = SimTime::NEVER;
        for (broker, at) in std::mem::take(&mut self.metadata.retries) {
            if at > ctx.now {
                next = next.min(at);
            } else if self.state_of(broker) == ConnectionState::Ready {
                self.request_metadata(ctx, broker, self.used_topics());
                continue;
            } else {
                self.want_connection(broker, ctx.now);
            }
            self.metadata.retries.push((broker, at));
        }
        next
    }

    /// Applies a Metadata response.
    pub(super) fn learn(&mut self, ctx: &mut Context<'_>, id: RequestId) {
        let request = ctx.requests.get(id);
        let Some(image) = request.image.clone() else {
            return;
        };
        let topics = request.topics.clone();
        let denied = request.denied_topics.clone();
        if !self.bootstrap.is_active {
            // Skipped on the first response, which closes the bootstrap connection.
            self.hasten_producer_id(ctx.now);
        }
        self.learn_brokers(ctx, &image.unfenced);
        let mut has_changed = false;
        for topic in topics {
            let mut lifetime = SimSpan::from_millis(self.settings.metadata.max_age_ms);
            if denied.contains(&topic) {
                self.deny_topic(ctx, topic);
            } else if image.topic(topic).partitions.is_empty() {
                lifetime = lifetime.min(MISSING_TOPIC_LIFETIME);
                self.miss_topic(ctx, topic);
            } else {
                has_changed |= self.update_topic(ctx, topic, &image);
            }
            self.topics[topic.index()].cache = Cache::Valid {
                inserted: ctx.now,
                expires: ctx.now + lifetime,
            };
        }
        if has_changed {
            let fact = Fact::MetadataUpdated {
                producer: self.me,
                topics: self.topics_known(),
            };
            ctx.fact(self.rank, fact);
        }
        for broker in self.brokers() {
            self.wake_thread(broker, ctx.now);
        }
    }
}
