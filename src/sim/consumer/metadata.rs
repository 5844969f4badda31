//! A simulated consumer's metadata cache, and the rules for refreshing it.
//!
//! Source: `Metadata`, `ConsumerMetadata`. A consumer sees new partitions only on a refresh: by
//! age, after an error, or while a subscribed topic is unknown or has a leaderless partition.

use std::sync::Arc;

use crate::kafka::wire::metadata_request_bytes;
use crate::sim::consumer::Consumer;
use crate::sim::fact::Fact;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::protocol::consumer::{ConsumerRequest, RequestKind};
use crate::sim::protocol::metadata::Image;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::Lane;
use crate::sim::time::{SimSpan, SimTime};

/// A consumer's metadata.
#[derive(Clone, Debug, Default)]
pub(super) struct Metadata {
    /// The metadata in the latest response.
    pub(super) image: Option<Arc<Image>>,
    wanted: UpdateNeed,
    last_success: SimTime,
    not_before: SimTime,
    failed_attempts: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum UpdateNeed {
    /// By age only.
    Later,
    /// As soon as the backoff allows.
    #[default]
    Now,
}

impl Metadata {
    /// Requests a refresh as soon as the backoff allows.
    pub(super) fn request_update(&mut self) {
        self.wanted = UpdateNeed::Now;
    }

    /// A partition's leader according to the cached metadata.
    pub(super) fn leader(&self, partition: PartitionIndex) -> Option<BrokerIndex> {
        let image = self.image.as_ref()?;
        image.partitions.get(partition.index())?.leader
    }

    /// The time of the next refresh.
    #[inline]
    fn due(&self, max_age: SimSpan) -> SimTime {
        match self.wanted {
            UpdateNeed::Now => self.not_before,
            UpdateNeed::Later => (self.last_success + max_age).max(self.not_before),
        }
    }
}

impl Consumer {
    /// The time of the next refresh; never while one is in flight.
    pub(super) fn metadata_due(&self) -> SimTime {
        if self.has_pending_request(RequestKind::Metadata) {
            return SimTime::NEVER;
        }
        let max_age = SimSpan::from_millis(self.settings.metadata_max_age_ms);
        self.metadata.due(max_age)
    }

    /// Sends a Metadata request, if one is due and a connection is ready.
    pub(super) fn refresh_metadata(&mut self, ctx: &mut Context<'_>) {
        if self.metadata_due() > ctx.now {
            return;
        }
        let Some(broker) = self.least_loaded() else {
            return;
        };
        if !self.approach(ctx, broker, Lane::Regular) {
            return;
        }
        let name_bytes: Vec<u32> = self
            .topics
            .iter()
            .map(|topic| ctx.config.topics[topic.index()].name.len() as u32)
            .collect();
        let bytes = metadata_request_bytes(self.client_id_bytes(), &name_bytes);
        let request = ConsumerRequest::Metadata(self.topics.clone(), self.settings.topic_creation);
        self.call(ctx, (broker, Lane::Regular), request, bytes);
    }

    /// Handles a Metadata response.
    pub(super) fn on_metadata(&mut self, ctx: &mut Context<'_>, image: &Arc<Image>) {
        let before = self.metadata.image.replace(Arc::clone(image));
        if before.as_ref().is_none_or(|it| !Arc::ptr_eq(it, image)) {
            self.subscription.end_sessions();
        }
        self.metadata.last_success = ctx.now;
        self.metadata.wanted = UpdateNeed::Later;
        let mut is_missing = false;
        for &topic in &self.topics {
            let partitions = image.topic(topic).partitions.len() as u32;
            let known = before
                .as_ref()
                .map_or(0, |old| old.topic(topic).partitions.len() as u32);
            is_missing |= partitions == 0;
            if partitions != known {
                let fact = Fact::PartitionsDiscovered {
                    consumer: self.me,
                    topic,
                    partitions,
                };
                ctx.fact(self.rank, fact);
            }
        }
        let leaderless = |topic| {
            image
                .partitions_of(topic)
                .any(|partition| image.partition(partition).leader.is_none())
        };
        is_missing |= self.topics.iter().any(|&topic| leaderless(topic));
        if is_missing {
            self.metadata.wanted = UpdateNeed::Now;
            self.metadata.failed_attempts = self.metadata.failed_attempts.saturating_add(1);
        } else {
            self.metadata.failed_attempts = 0;
        }
        self.back_off_metadata(ctx);
        self.notice_partitions();
        if before.is_none() {
            self.end_bootstrap(ctx);
        }
    }

    /// Backs off after a failed Metadata request.
    pub(super) fn on_metadata_failed(&mut self, ctx: &mut Context<'_>) {
        self.metadata.wanted = UpdateNeed::Now;
        self.metadata.failed_attempts = self.metadata.failed_attempts.saturating_add(1);
        self.back_off_metadata(ctx);
    }

    fn back_off_metadata(&mut self, ctx: &Context<'_>) {
        let attempts = self.metadata.failed_attempts.saturating_sub(1);
        let wait_ms = self
            .settings
            .retry_backoff
            .backoff_ms(attempts, self.draws.bits32());
        self.metadata.not_before = ctx.now + SimSpan::from_millis(wait_ms);
    }
}
