//! The Java producer's metadata cache (`Metadata`, `ProducerMetadata`): known topics and brokers,
//! and when the next refresh is due.

use crate::kafka::backoff::ExponentialBackoff;
use crate::kafka::settings::{MetadataSettings, RecoveryStrategy};
use crate::sim::Sparse;
use crate::sim::fact::Exception;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::runtime::rng::Stream;
use crate::sim::time::SimTime;
use std::sync::Arc;

/// A client's metadata.
#[derive(Clone, Debug)]
pub(crate) struct ClientMetadata {
    topics: Sparse<TopicState>,
    /// Brokers from the last response; none means that bootstrap addresses are used.
    pub(crate) nodes: Vec<BrokerIndex>,
    /// By broker: its rack relative to the client's, from the last response that listed it.
    standings: Vec<RackLocality>,
    /// Incremented by every update.
    pub version: u64,
    /// Last successful full update (milliseconds of the client's clock).
    pub(crate) last_success_ms: Option<u64>,
    pending: Pending,
    not_before_ms: u64,
    /// When the present backoff began, and its exponent.
    backoff: Option<(u64, u32)>,
    failed_attempts: u32,
    equivalent_responses: u32,
    /// When `version` last grew.
    updated_ms: u64,
    /// Since when an update has been due without success, or the latest rebootstrap.
    pub(crate) attempt_started_ms: Option<u64>,
    /// Whether a Metadata request is in flight.
    pub in_flight: InFlightUpdate,
    /// Thrown to the next call that waits for metadata (`Metadata.fatalError`).
    pub(crate) authentication_error: Option<Arc<Exception>>,
}

/// A topic as the client sees it.
#[derive(Clone, Debug, Default)]
pub(crate) struct TopicState {
    /// When the application last used it; `None` if unused or dropped as idle.
    used_ms: Option<u64>,
    /// Not fetched yet, so a partial update suffices.
    is_new: bool,
    /// By partition number: the index of its queue in the accumulator.
    pub(crate) queues: Vec<u32>,
    /// Whether `queues` is valid. A rebootstrap clears this.
    pub(crate) is_known: bool,
    /// How often a topic of its name was deleted, as far as the client has heard.
    pub(crate) deletions: u32,
    /// When a response last said that the client may not describe it.
    pub(crate) denied_at: SimTime,
}

/// A broker's rack relative to the client's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RackLocality {
    /// One of the two has no rack, or the broker is not known.
    Unknown,
    /// In the client's own rack.
    SameRack,
    /// In another rack.
    OtherRack,
}

impl RackLocality {
    /// Compares the client's rack with a `broker.rack`.
    pub fn of(client: Option<&str>, broker: Option<&str>) -> Self {
        match (client, broker) {
            (Some(client), Some(broker)) if client == broker => Self::SameRack,
            (Some(_), Some(_)) => Self::OtherRack,
            _ => Self::Unknown,
        }
    }
}

/// What has to be fetched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pending {
    Nothing,
    NewTopics,
    Everything,
}

/// The kind of Metadata request in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InFlightUpdate {
    /// None.
    None,
    /// One that lists new topics only.
    Partial,
    /// One that lists all topics.
    Full,
}

impl ClientMetadata {
    /// Nothing known; the first update is due at once.
    pub fn new() -> Self {
        Self {
            topics: Sparse::default(),
            nodes: Vec::new(),
            standings: Vec::new(),
            version: 0,
            last_success_ms: None,
            pending: Pending::Everything,
            not_before_ms: 0,
            backoff: None,
            failed_attempts: 0,
            equivalent_responses: 0,
            updated_ms: 0,
            attempt_started_ms: None,
            in_flight: InFlightUpdate::None,
            authentication_error: None,
        }
    }

    /// A topic.
    pub fn topic(&self, topic: TopicIndex) -> &TopicState {
        static UNUSED: TopicState = TopicState {
            used_ms: None,
            is_new: false,
            queues: Vec::new(),
            is_known: false,
            deletions: 0,
            denied_at: SimTime::ZERO,
        };
        self.topics.get(topic.index()).unwrap_or(&UNUSED)
    }

    /// A topic, to learn its partitions.
    #[inline]
    pub(crate) fn topic_mut(&mut self, topic: TopicIndex) -> &mut TopicState {
        &mut self.topics[topic.index()]
    }

    /// Partitions of a topic, if its metadata is known.
    #[inline]
    pub fn partitions(&self, topic: TopicIndex) -> Option<&[u32]> {
        let state = self.topic(topic);
        state.is_known.then_some(state.queues.as_slice())
    }

    /// Whether a call that has waited for this topic since `started` gets an exception.
    pub(crate) fn has_error_for(&self, topic: TopicIndex, started: SimTime) -> bool {
        self.authentication_error.is_some() || started < self.topic(topic).denied_at
    }

    /// Replaces the broker list with that of a response.
    pub(crate) fn learn_nodes(&mut self, nodes: impl Iterator<Item = (BrokerIndex, RackLocality)>) {
        self.nodes.clear();
        for (broker, rack_locality) in nodes {
            self.nodes.push(broker);
            if self.standings.len() <= broker.index() {
                self.standings
                    .resize(broker.index() + 1, RackLocality::Unknown);
            }
            self.standings[broker.index()] = rack_locality;
        }
    }

    /// A broker's rack relative to the client's.
    #[inline]
    pub(crate) fn rack_locality(&self, broker: BrokerIndex) -> RackLocality {
        let known = self.standings.get(broker.index());
        known.copied().unwrap_or(RackLocality::Unknown)
    }

    /// How many topics are known.
    pub(crate) fn topics_known(&self) -> u32 {
        self.topics.iter().filter(|it| it.1.is_known).count() as u32
    }

    /// Renews a topic (`ProducerMetadata.add`): unknown ones are fetched at once.
    pub(crate) fn touch(&mut self, topic: TopicIndex, now_ms: u64) {
        let state = &mut self.topics[topic.index()];
        let is_first = state.used_ms.replace(now_ms).is_none();
        if is_first && !state.is_known {
            state.is_new = true;
            self.equivalent_responses = 0;
            self.not_before_ms = 0;
            self.backoff = None;
            if self.pending == Pending::Nothing {
                self.pending = Pending::NewTopics;
            }
        }
    }

    /// A waiting `send()` renews its topic and asks for it, at first and after each update.
    pub(crate) fn request_topic(&mut self, topic: TopicIndex) {
        let used_ms = self.topic(topic).used_ms.unwrap_or(0);
        self.touch(topic, used_ms.max(self.updated_ms));
        if self.topic(topic).is_new {
            if self.pending == Pending::Nothing {
                self.pending = Pending::NewTopics;
            }
        } else {
            self.request_update();
        }
    }

    /// Requests a full update, subject to the backoff.
    pub(crate) fn request_update(&mut self) {
        self.pending = Pending::Everything;
    }

    /// When the next update is due, on the client's clock.
    pub(crate) fn due_ms(&self, settings: &MetadataSettings) -> u64 {
        if self.in_flight != InFlightUpdate::None {
            return u64::MAX;
        }
        let wanted = match self.pending {
            Pending::Nothing => self
                .last_success_ms
                .unwrap_or(0)
                .saturating_add(settings.max_age_ms),
            Pending::NewTopics | Pending::Everything => 0,
        };
        wanted.max(self.not_before_ms)
    }

    /// Draws the backoff's jitter again, as `Metadata.timeToAllowUpdate` does at every check.
    ///
    /// An update can thus be due when a connection starts and not due when it is refused. That is
    /// no failed update, so the client goes on to the other nodes and then rebootstraps.
    pub(crate) fn redraw_backoff(
        &mut self,
        now_ms: u64,
        backoff: ExponentialBackoff,
        draws: &mut Stream,
    ) {
        let is_wanted = self.pending != Pending::Nothing && self.in_flight == InFlightUpdate::None;
        let Some((since_ms, exponent)) = self.backoff.filter(|_| is_wanted) else {
            return;
        };
        if now_ms >= since_ms.saturating_add(backoff.backoff_ms(exponent, u32::MAX)) {
            self.backoff = None;
        } else {
            self.not_before_ms = since_ms + backoff.backoff_ms(exponent, draws.bits32());
        }
    }

    /// When updates will have failed for longer than the rebootstrap trigger.
    pub(crate) fn rebootstrap_ms(&self, settings: &MetadataSettings) -> u64 {
        match (self.attempt_started_ms, settings.rebootstrap_trigger_ms) {
            (Some(started), Some(trigger))
                if settings.recovery == RecoveryStrategy::Rebootstrap =>
            {
                started.saturating_add(trigger).saturating_add(1)
            }
            _ => u64::MAX,
        }
    }

    /// The topics that the next request lists.
    pub(crate) fn begin_update(
        &mut self,
        now_ms: u64,
        settings: &MetadataSettings,
    ) -> Vec<TopicIndex> {
        let age = now_ms.saturating_sub(self.last_success_ms.unwrap_or(0));
        let is_partial = self.pending == Pending::NewTopics && age < settings.max_age_ms;
        self.in_flight = if is_partial {
            InFlightUpdate::Partial
        } else {
            InFlightUpdate::Full
        };
        if age >= settings.max_age_ms {
            self.equivalent_responses = 0;
        }
        self.topics
            .iter()
            .filter(|(_, topic)| topic.used_ms.is_some() && (topic.is_new || !is_partial))
            .map(|(topic_index, _)| TopicIndex(topic_index as u16))
            .collect()
    }

    /// Records a successful update, and starts the backoff.
    pub(crate) fn end_update(
        &mut self,
        (change, now_ms): (MetadataChange, u64),
        requested: &[TopicIndex],
        backoff: ExponentialBackoff,
        draws: &mut Stream,
    ) {
        let is_full = self.in_flight == InFlightUpdate::Full;
        if is_full {
            self.last_success_ms = Some(now_ms);
        }
        self.in_flight = InFlightUpdate::None;
        self.failed_attempts = 0;
        self.attempt_started_ms = None;
        self.version += 1;
        self.updated_ms = now_ms;
        for &topic in requested {
            self.topics[topic.index()].is_new = false;
        }
        self.equivalent_responses = match change {
            MetadataChange::Newer => 0,
            MetadataChange::Unchanged => self.equivalent_responses.saturating_add(1),
        };
        let left = self.topics.values().iter().any(|topic| topic.is_new);
        self.pending = if !is_full && self.pending == Pending::Everything {
            Pending::Everything
        } else if left {
            Pending::NewTopics
        } else {
            Pending::Nothing
        };
        let wait = self.equivalent_responses.saturating_sub(1);
        self.not_before_ms = now_ms + backoff.backoff_ms(wait, draws.bits32());
        self.backoff = Some((now_ms, wait));
    }

    /// The request failed, or its connection did.
    pub(crate) fn fail_update(
        &mut self,
        now_ms: u64,
        backoff: ExponentialBackoff,
        draws: &mut Stream,
    ) {
        self.in_flight = InFlightUpdate::None;
        let wait = backoff.backoff_ms(self.failed_attempts, draws.bits32());
        self.backoff = Some((now_ms, self.failed_attempts));
        self.failed_attempts = self.failed_attempts.saturating_add(1);
        self.equivalent_responses = 0;
        self.not_before_ms = now_ms + wait;
        self.pending = Pending::Everything;
    }

    /// Back to the bootstrap addresses: cached topics are gone.
    pub(crate) fn rebootstrap(&mut self, now_ms: u64) {
        self.nodes.clear();
        self.version += 1;
        self.updated_ms = now_ms;
        self.pending = Pending::Everything;
        self.attempt_started_ms = Some(now_ms);
        for topic in self.topics.values_mut() {
            topic.is_known = false;
        }
    }

    /// Stops asking for topics that nobody used for `metadata.max.idle.ms`, and returns them. A
    /// topic stays until its first response (`ProducerMetadata.retainTopic`).
    pub(crate) fn drop_idle(&mut self, now_ms: u64, max_idle_ms: u64) -> Vec<TopicIndex> {
        let is_expired = |used_ms| now_ms.saturating_sub(used_ms) >= max_idle_ms;
        let idle: Vec<_> = self
            .topics
            .iter()
            .filter(|(_, topic)| !topic.is_new && topic.used_ms.is_some_and(is_expired))
            .map(|(topic_index, _)| TopicIndex(topic_index as u16))
            .collect();
        for topic in &idle {
            self.topics[topic.index()].used_ms = None;
        }
        idle
    }
}

/// Whether a Metadata response changed what the client knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MetadataChange {
    /// A newer leader epoch, or a topic seen for the first time.
    Newer,
    /// It was equivalent to the previous one.
    Unchanged,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::settings::JavaProducerSettings;
    use crate::kafka::version::KafkaVersion;

    const TOPIC: TopicIndex = TopicIndex(0);

    #[test]
    fn the_first_send_to_a_topic_makes_a_metadata_request_due_at_once() {
        let settings = JavaProducerSettings::defaults(KafkaVersion::DEFAULT).metadata;
        let mut metadata = ClientMetadata::new();
        metadata.pending = Pending::Nothing;
        metadata.not_before_ms = 500;
        metadata.touch(TOPIC, 100);
        assert_eq!(metadata.due_ms(&settings), 0);
        assert_eq!(metadata.begin_update(100, &settings), [TOPIC]);
    }

    #[test]
    fn with_no_update_pending_metadata_is_refreshed_after_metadata_max_age_ms() {
        let settings = JavaProducerSettings::defaults(KafkaVersion::DEFAULT).metadata;
        let mut metadata = ClientMetadata::new();
        metadata.pending = Pending::Nothing;
        metadata.last_success_ms = Some(1000);
        assert_eq!(metadata.due_ms(&settings), 301_000);
    }

    #[test]
    fn a_broker_is_classified_as_same_rack_other_rack_or_unknown() {
        let rack_locality = |broker| RackLocality::of(Some("a"), broker);
        assert_eq!(rack_locality(Some("a")), RackLocality::SameRack);
        assert_eq!(rack_locality(Some("b")), RackLocality::OtherRack);
        assert_eq!(rack_locality(None), RackLocality::Unknown);
        assert_eq!(RackLocality::of(None, Some("a")), RackLocality::Unknown);
        let mut metadata = ClientMetadata::new();
        metadata.learn_nodes([(BrokerIndex(2), RackLocality::OtherRack)].into_iter());
        let standings = [0, 2, 9].map(|broker| metadata.rack_locality(BrokerIndex(broker)));
        assert_eq!(
            standings,
            [
                RackLocality::Unknown,
                RackLocality::OtherRack,
                RackLocality::Unknown
            ]
        );
    }

    #[test]
    fn a_rebootstrap_forgets_topics() {
        let mut metadata = ClientMetadata::new();
        metadata.topic_mut(TOPIC).is_known = true;
        metadata.rebootstrap(0);
        assert_eq!(metadata.partitions(TOPIC), None);
    }
}
