//! What `retries` and the backoff mean in time and attempts, for either client library.

use super::{Client, Meaning, Risk, risk, span};
use crate::remedy::Remedy;

/// After this many retries, every backoff has reached its maximum.
const DOUBLINGS_MAX: u32 = 64;
/// How long a crashed broker can stay leader with default settings: `broker.session.timeout.ms` of
/// 9 s, up to an eighth more until the controller checks, and a second for the client's retry.
pub(super) const FAILOVER_MS: u64 = 9_000 + 9_000 / 8 + 1_000;

/// A producer's limits on sending a batch again. Times are in milliseconds.
pub(super) struct Retries<'a> {
    /// The value of `retries`.
    pub(super) limit: u32,
    /// The shortest and the longest wait after this many earlier retries.
    pub(super) backoff: &'a dyn Fn(u32) -> [u64; 2],
    /// How long the client waits for a response.
    pub(super) response_timeout: u64,
    /// The limit on the time of all attempts.
    pub(super) expiry: u64,
    /// The key that sets `expiry`, if the client has one.
    pub(super) expiry_key: Option<&'static str>,
}

impl Retries<'_> {
    /// The shortest and the longest sum of the waits before `count` retries.
    fn waits(&self, count: u32) -> [u64; 2] {
        [0, 1].map(|bound| {
            let wait = |nth| (self.backoff)(nth)[bound];
            let capped = u64::from(count.saturating_sub(DOUBLINGS_MAX));
            let growing = (0..count.min(DOUBLINGS_MAX)).map(wait);
            growing.fold(
                wait(DOUBLINGS_MAX).saturating_mul(capped),
                u64::saturating_add,
            )
        })
    }

    /// The finding that `retries` runs out before the timeout, if it does. `counted` says which
    /// errors use a retry.
    pub(super) fn finding(&self, counted: &str, client: Client<'_>) -> Option<Meaning> {
        let [least, most] = self.waits(self.limit);
        if most >= self.expiry || self.limit >= i32::MAX as u32 {
            return None;
        }
        let (attempts, when) = match self.limit {
            0 => ("1 attempt".to_owned(), "at once".to_owned()),
            limit if least == most => (
                format!("{} attempts", limit + 1),
                format!("after {}", span(most)),
            ),
            limit => (
                format!("{} attempts", limit + 1),
                format!("after {} to {}", span(least), span(most)),
            ),
        };
        let advice = match self.expiry_key {
            Some(key) => format!(
                ", although {key} is {}. {counted} {}",
                span(self.expiry),
                Remedy::Retry.plain_advice(),
            ),
            None => format!(". {counted} To outlast a broker failure, raise retries."),
        };
        let text = format!(
            "retries={} allows {attempts}, so a retriable error that persists fails a batch \
             {when}{advice}",
            self.limit,
        );
        let found = risk(Risk::Retries, text);
        // Without an expiry, unlimited retries would never end.
        Some(match self.expiry_key {
            Some(_) => found.advising(&Remedy::Retry.settings(), client),
            None => found,
        })
    }

    /// The finding that records expire before a crashed broker has a successor, if they do.
    pub(super) fn short_expiry(&self, client: Client<'_>) -> Option<Meaning> {
        let key = self.expiry_key.filter(|_| self.expiry < FAILOVER_MS)?;
        let text = format!(
            "records fail after {} ({key}), but a crashed broker can stay leader for {}. Raise \
             the timeout, unless the application must fail fast and handles the error.",
            span(self.expiry),
            span(FAILOVER_MS.next_multiple_of(1_000)),
        );
        Some(risk(Risk::Timeout, text).advising(&Remedy::OutlastOutage.settings(), client))
    }

    /// How often a batch is sent if no response arrives.
    pub(super) fn unanswered(&self) -> String {
        let starts_in_time = |retry: u32| {
            let timeouts = self.response_timeout.saturating_mul(retry.into());
            retry <= self.limit && timeouts.saturating_add(self.waits(retry)[0]) < self.expiry
        };
        // A binary search for the last retry that can start.
        let bits = (0..31).rev().map(|bit| 1_u32 << bit);
        let last = bits.fold(0, |last, bit| {
            if starts_in_time(last | bit) {
                last | bit
            } else {
                last
            }
        });
        match last {
            0 => "Without a response, it is sent only once.".to_owned(),
            _ if last >= i32::MAX as u32 => "Without a response, it is resent forever.".to_owned(),
            _ => format!("Without a response, it is sent at most {} times.", last + 1),
        }
    }
}
