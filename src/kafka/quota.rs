//! Producer byte-rate quotas: which quota applies to a client, and how long a broker throttles it.
//!
//! Invariant: of several quotas that match a client, the most specific applies, in Kafka's order.
//!
//! Source: `ClientQuotaManager`, `DefaultQuotaCallback`, `QuotaUtils`, KIP-124, KIP-219, KIP-546.

use super::metric_window::{MetricWindow, Sensor};

/// The user of an unauthenticated connection (`KafkaPrincipal.ANONYMOUS`).
pub(crate) const ANONYMOUS: &str = "ANONYMOUS";

/// A named quota entity, or the default for those without a quota of their own.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum QuotaName {
    /// This user, or this `client.id`.
    Of(String),
    /// `<default>`.
    Default,
}

/// The user, client id or both that a quota applies to. At least one is present.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct QuotaEntity {
    /// `--entity-type users`; `None` if the user does not matter.
    pub user: Option<QuotaName>,
    /// `--entity-type clients`; `None` if the `client.id` does not matter.
    pub client_id: Option<QuotaName>,
}

/// A limit of the bytes that producers may send to one broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quota {
    /// The clients that it applies to.
    pub(crate) entity: QuotaEntity,
    /// `producer_byte_rate`, in bytes per second for each broker, at least 1.
    pub(crate) producer_byte_rate: u64,
}

/// The connections whose bytes count together towards a quota, at one broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuotaShare {
    /// All connections with one `client.id`.
    ClientId,
    /// All connections of one user.
    User,
}

impl QuotaEntity {
    /// Its precedence for a client, 0 being the highest; `None` if it does not match.
    ///
    /// Source: `DefaultQuotaCallback.quotaMetricTags`.
    fn precedence(&self, user: &str, client_id: &str) -> Option<u8> {
        let fits = |name: &QuotaName, own: &str| match name {
            QuotaName::Of(name) => (name == own).then_some(0),
            QuotaName::Default => Some(1),
        };
        match (&self.user, &self.client_id) {
            (Some(user_name), Some(client)) => {
                let by_user: u8 = fits(user_name, user)?;
                Some(by_user * 3 + fits(client, client_id)?)
            }
            (Some(user_name), None) => Some(fits(user_name, user)? * 3 + 2),
            (None, Some(client)) => Some(6 + fits(client, client_id)?),
            (None, None) => None,
        }
    }

    /// The connections that share a quota of this entity.
    pub const fn share(&self) -> QuotaShare {
        match self.client_id {
            Some(_) => QuotaShare::ClientId,
            None => QuotaShare::User,
        }
    }
}

/// The quota that applies to a client.
pub(crate) fn quota_of<'a>(quotas: &'a [Quota], user: &str, client_id: &str) -> Option<&'a Quota> {
    let fitting = quotas.iter().filter_map(|quota| {
        let precedence = quota.entity.precedence(user, client_id)?;
        Some((precedence, quota))
    });
    fitting
        .min_by_key(|(precedence, _)| *precedence)
        .map(|(_, quota)| quota)
}

/// One broker's byte rate and throttle times for the connections that share a quota.
#[derive(Clone, Debug)]
pub struct QuotaSensor {
    rate: Sensor,
    /// The throttle times that were imposed, in milliseconds.
    throttles: Sensor,
}

impl QuotaSensor {
    /// An empty sensor with `quota.window.num` windows of `quota.window.size.seconds`.
    pub fn new(window_num: u32, window_size_seconds: u32) -> Self {
        let window = MetricWindow::new(window_num, u64::from(window_size_seconds) * 1_000);
        Self {
            rate: Sensor::new(window),
            throttles: Sensor::new(window),
        }
    }

    /// Records the bytes of a handled request.
    pub fn record(&mut self, bytes: u32, now_ms: u64) {
        self.rate.record(f64::from(bytes), now_ms);
    }

    pub(crate) fn record_throttle(&mut self, throttle_ms: u32, now_ms: u64) {
        if throttle_ms > 0 {
            self.throttles.record(throttle_ms.into(), now_ms);
        }
    }

    /// The broker's `byte-rate` metric.
    pub(crate) fn byte_rate(&self, now_ms: u64) -> Option<f64> {
        self.rate.rate(now_ms)
    }

    /// The broker's `throttle-time` metric: the mean over throttled requests, or 0 without any.
    pub(crate) fn throttle_time_ms(&self, now_ms: u64) -> f64 {
        self.throttles.avg(now_ms).unwrap_or(0.0)
    }

    /// The throttle time for the latest request, in milliseconds; 0 within the quota.
    ///
    /// `(observed − quota) / quota × window`: the time for the rate over the window to fall to the
    /// quota. There is no upper limit.
    ///
    /// Source: `QuotaUtils.throttleTime`.
    pub fn throttle_ms(&self, producer_byte_rate: u64, now_ms: u64) -> u32 {
        let quota = producer_byte_rate.max(1) as f64;
        let observed = self.rate.rate(now_ms).unwrap_or(0.0);
        if observed <= quota {
            return 0;
        }
        let throttle = (observed - quota) / quota * self.rate.span_ms(now_ms);
        // `Math.round`: halves go up.
        (throttle + 0.5).min(f64::from(u32::MAX)) as u32
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entity(user: Option<&str>, client_id: Option<&str>) -> QuotaEntity {
        let name = |name: &str| match name {
            "<default>" => QuotaName::Default,
            name => QuotaName::Of(name.to_owned()),
        };
        QuotaEntity {
            user: user.map(name),
            client_id: client_id.map(name),
        }
    }

    #[test]
    fn the_most_specific_quota_applies_in_kafkas_order_of_precedence() {
        let order = [
            (Some("ann"), Some("shop")),
            (Some("ann"), Some("<default>")),
            (Some("ann"), None),
            (Some("<default>"), Some("shop")),
            (Some("<default>"), Some("<default>")),
            (Some("<default>"), None),
            (None, Some("shop")),
            (None, Some("<default>")),
        ];
        let quotas = (1..).zip(order).map(|(rate, (user, client_id))| Quota {
            entity: entity(user, client_id),
            producer_byte_rate: rate,
        });
        let mut left: Vec<Quota> = quotas.collect();
        left.reverse();
        let mut held = Vec::new();
        while let Some(best) = quota_of(&left, "ann", "shop") {
            held.push(best.producer_byte_rate);
            left.pop();
        }
        assert_eq!(held, [1, 2, 3, 4, 5, 6, 7, 8]);
    }

    #[test]
    fn a_quota_for_another_client_id_does_not_apply() {
        let quotas = [Quota {
            entity: entity(None, Some("shop")),
            producer_byte_rate: 1,
        }];
        assert_eq!(quota_of(&quotas, ANONYMOUS, "trips"), None);
    }

    #[test]
    fn a_new_sensor_computes_the_throttle_time_over_ten_full_windows() {
        // 15 MB in one second against 1 MB/s: 1.5 MB/s over the ten seconds that are taken to
        // have passed, and 5 seconds until they are paid for.
        let mut sensor = QuotaSensor::new(11, 1);
        sensor.record(15_000_000, 1_000);
        assert_eq!(sensor.throttle_ms(1_000_000, 1_000), 5_000);
        assert_eq!(sensor.throttle_ms(2_000_000, 1_000), 0);
    }

    #[test]
    fn a_burst_causes_throttling_until_its_sample_expires() {
        let mut sensor = QuotaSensor::new(11, 1);
        sensor.record(15_000_000, 1_000);
        assert_eq!(sensor.throttle_ms(1_000_000, 6_000), 5_000);
        assert_eq!(sensor.throttle_ms(1_000_000, 11_500), 4_500);
        assert_eq!(sensor.throttle_ms(1_000_000, 12_000), 0);
    }
}
