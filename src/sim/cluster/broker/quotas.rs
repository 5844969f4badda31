//! Broker enforcement of producer byte-rate quotas.
//!
//! Each broker measures separately, and counts a whole request when it completes. A client over its
//! quota gets an immediate response with the time for which its connection is muted (KIP-219).
//!
//! Source: `KafkaApis.handleProduceRequest`, `ClientQuotaManager`. Simplification: a quota change
//! reaches all brokers at once.

use std::sync::Arc;

use crate::kafka::quota::{Quota, QuotaEntity, QuotaSensor, QuotaShare, quota_of};
use crate::sim::cluster::Cluster;
use crate::sim::config::Config;
use crate::sim::config::host::ClientIndex;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::protocol::request::{ApiKey, RequestId};
use crate::sim::runtime::access::Access;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimSpan;

/// The request's length prefix, which does not count towards the quota.
const LENGTH_BYTES: u32 = 4;

/// The cluster's quotas, and the producers' client ids.
#[derive(Clone, Debug)]
pub(crate) struct Quotas {
    given: Vec<Quota>,
    /// By producer.
    client_ids: Vec<Arc<str>>,
}

/// The user and client id whose bytes a broker counts together.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ShareKey {
    principal: Option<Arc<str>>,
    client_id: Option<Arc<str>>,
}

impl Quotas {
    /// The scenario's initial quotas.
    pub fn new(config: &Config) -> Self {
        let producers = config.producers.iter();
        Self {
            given: config.quotas.clone(),
            client_ids: producers
                .map(|producer| producer.client.client_id().into())
                .collect(),
        }
    }

    /// Resizes for this many producers. A cloned producer sets its client id when it starts.
    pub(crate) fn make_room(&mut self, producers: usize) {
        self.client_ids.resize(producers, Arc::default());
    }

    /// The quota that applies to a producer, and the key under which it is shared.
    fn of(&self, producer: ProducerIndex, access: &Access) -> Option<(&Quota, ShareKey)> {
        if self.given.is_empty() {
            return None;
        }
        let client_id = self.client_ids.get(producer.index())?;
        let principal = access.known_principal(ClientIndex::Producer(producer))?;
        let user = principal.strip_prefix("User:").unwrap_or(principal);
        let quota = quota_of(&self.given, user, client_id)?;
        let key = ShareKey {
            principal: quota.entity.user.is_some().then(|| Arc::clone(principal)),
            client_id: (quota.entity.share() == QuotaShare::ClientId)
                .then(|| Arc::clone(client_id)),
        };
        Some((quota, key))
    }

    /// Sets or removes an entity's quota.
    fn set(&mut self, entity: &QuotaEntity, producer_byte_rate: Option<u64>) {
        self.given.retain(|quota| quota.entity != *entity);
        self.given
            .extend(producer_byte_rate.map(|producer_byte_rate| Quota {
                entity: entity.clone(),
                producer_byte_rate,
            }));
    }
}

impl Cluster {
    /// The configured quotas, in the order in which they were set.
    pub(crate) fn quotas(&self) -> &[Quota] {
        &self.quotas.given
    }

    /// `kafka-configs.sh --alter` of users or clients.
    pub(crate) fn set_quota(&mut self, entity: &QuotaEntity, producer_byte_rate: Option<u64>) {
        self.quotas.set(entity, producer_byte_rate);
    }

    /// Changes a producer's client id.
    pub(crate) fn name_client(&mut self, producer: ProducerIndex, client_id: &str) {
        self.quotas.client_ids[producer.index()] = client_id.into();
    }

    /// The broker's sensor for a producer's quota, with its key.
    pub(crate) fn quota_sensor(
        &self,
        (at, producer): (BrokerIndex, ProducerIndex),
        access: &Access,
    ) -> Option<(&ShareKey, &QuotaSensor)> {
        let (_, key) = self.quotas.of(producer, access)?;
        self.brokers[at.index()].quota_sensors.get_key_value(&key)
    }

    /// Charges a completed Produce request to its quota, and returns the throttle time.
    pub(crate) fn throttle_ms(&mut self, ctx: &Context<'_>, at: BrokerIndex, id: RequestId) -> u32 {
        let request = ctx.requests.get(id);
        if request.api != ApiKey::Produce {
            return 0;
        }
        let bytes = request.bytes.saturating_sub(LENGTH_BYTES);
        self.charge_quota(ctx, (at, request.channel.producer), bytes)
    }

    /// Counts bytes towards a producer's quota, and returns its throttle time in milliseconds.
    pub(crate) fn charge_quota(
        &mut self,
        ctx: &Context<'_>,
        (at, producer): (BrokerIndex, ProducerIndex),
        bytes: u32,
    ) -> u32 {
        let Some((quota, key)) = self.quotas.of(producer, ctx.access) else {
            return 0;
        };
        let broker = &mut self.brokers[at.index()];
        let windows = broker.settings.requests;
        let sensor = broker.quota_sensors.entry(key).or_insert_with(|| {
            QuotaSensor::new(windows.quota_window_num, windows.quota_window_size_seconds)
        });
        let now_ms = ctx.now.as_millis();
        sensor.record(bytes, now_ms);
        let throttle_ms = sensor.throttle_ms(quota.producer_byte_rate, now_ms);
        sensor.record_throttle(throttle_ms, now_ms);
        broker.throttled += SimSpan::from_millis(u64::from(throttle_ms));
        throttle_ms
    }
}
