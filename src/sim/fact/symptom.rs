//! Symptoms: the connection, security, disk and memory problems that clients and brokers would log,
//! and the utilization of threads and sockets. None of it enters the digest or affects the run.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::kafka::api::Api;
use crate::kafka::listeners::Mismatch;
use crate::sim::command::operation::{Address, AddressFault, Credential, RequestDelay};
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::Exception;
use crate::sim::fact::log_event::Denial;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// A symptom that keeps recurring becomes an event at most this often.
const REPEAT_INTERVAL: SimSpan = SimSpan::from_seconds(10);
/// The time constant of [`Utilization`], in seconds.
const SMOOTHING_SECONDS: f64 = 2.0;

/// The particulars of a symptom.
#[derive(Clone, Debug, PartialEq, Eq, strum::EnumDiscriminants, Hash)]
#[strum_discriminants(
    name(SymptomKind),
    derive(Hash, PartialOrd, Ord, strum::IntoStaticStr, strum::VariantArray),
    strum(serialize_all = "kebab-case")
)]
pub enum Detail {
    RequestDelayed(RequestDelay),
    LateRequest(Api),
    /// For how long the connection was idle; `None` if it had been dropped before.
    ConnectionDropped(Option<SimSpan>),
    /// The broker's `connections.max.idle.ms`.
    IdleConnectionClosed(SimSpan),
    ConnectFailed(Address, AddressFault),
    AuthenticationFailed {
        credential: Credential,
        /// The exception that the client reports.
        exception: Arc<Exception>,
        /// The reason that the broker logs.
        reason: Arc<str>,
    },
    ProtocolMismatch(Mismatch),
    AuthorizationFailed(Arc<Denial>),
    LogDirectoryFailed {
        is_starting: bool,
    },
    LogRecovery {
        logs: usize,
        took: SimSpan,
    },
    OutOfMemory {
        producer_ids: u64,
    },
}

/// Something that went wrong at a broker, or between it and a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Symptom {
    pub(crate) kind: SymptomKind,
    pub(crate) client: Option<ClientIndex>,
    pub(crate) broker: BrokerIndex,
    pub(crate) detail: Detail,
}

impl Symptom {
    pub(crate) fn new(client: Option<ClientIndex>, broker: BrokerIndex, detail: Detail) -> Self {
        Self {
            kind: SymptomKind::from(&detail),
            client,
            broker,
            detail,
        }
    }
}

/// The latest symptom of one kind, client and broker.
#[derive(Clone, Debug)]
pub(crate) struct Seen {
    pub(crate) symptom: Symptom,
    pub(crate) last: SimTime,
    pub(crate) count: u64,
    /// Whether the same attempt has succeeded since.
    pub(crate) is_resolved: bool,
    reported: SimTime,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Symptoms(SortedMap<(SymptomKind, Option<ClientIndex>, BrokerIndex), Seen>);

impl Symptoms {
    /// Records a symptom, and returns whether it should also become an event.
    pub(crate) fn record(&mut self, now: SimTime, symptom: &Symptom) -> bool {
        let key = (symptom.kind, symptom.client, symptom.broker);
        let earlier = self.0.get(&key);
        let repeated = earlier
            .filter(|seen| symptom.client.is_some() && now.since(seen.reported) < REPEAT_INTERVAL);
        let is_new = repeated.is_none();
        let seen = Seen {
            symptom: symptom.clone(),
            last: now,
            count: earlier.map_or(0, |seen| seen.count) + 1,
            is_resolved: false,
            reported: repeated.map_or(now, |seen| seen.reported),
        };
        self.0.insert(key, seen);
        is_new
    }

    /// Marks a symptom as resolved, if `is_over` accepts its detail.
    pub(crate) fn resolve(
        &mut self,
        kind: SymptomKind,
        (client, broker): (ClientIndex, BrokerIndex),
        is_over: impl FnOnce(&Detail) -> bool,
    ) {
        if let Some(seen) = self.0.get_mut(&(kind, Some(client), broker)) {
            seen.is_resolved |= is_over(&seen.symptom.detail);
        }
    }

    /// The symptoms of one kind and client, by broker.
    pub(crate) fn of(
        &self,
        kind: SymptomKind,
        client: Option<ClientIndex>,
    ) -> impl Iterator<Item = &Seen> {
        let brokers = (kind, client, BrokerIndex(0))..=(kind, client, BrokerIndex(u16::MAX));
        self.0.range(brokers).map(|(_, seen)| seen)
    }
}

/// A client's authentication counters.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Logins {
    pub(crate) authentication: Outcomes,
    pub(crate) reauthentication: Outcomes,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Outcomes {
    pub(crate) successful: u64,
    pub(crate) failed: u64,
}

/// The share of recent time that a resource was busy, as an exponential moving average.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Utilization {
    /// The share at `at`.
    share: f64,
    at: SimTime,
    busy_until: SimTime,
}

impl Utilization {
    /// Adds work that starts now, or after earlier work.
    pub(crate) fn add(&mut self, now: SimTime, busy: SimSpan) {
        if busy > SimSpan::ZERO {
            let at = self.at.max(now);
            *self = Self {
                share: self.share(at),
                at,
                busy_until: self.busy_until.max(at) + busy,
            };
        }
    }

    /// Takes back work that has not started.
    pub(crate) fn cancel(&mut self, now: SimTime, work: SimSpan) {
        self.busy_until = self.busy_until - work.min(self.busy_until.since(now.max(self.at)));
    }

    pub(crate) fn share(self, now: SimTime) -> f64 {
        let decay = |span: SimSpan| libm::exp(-span.as_seconds() / SMOOTHING_SECONDS);
        let busy = self.busy_until.min(now).since(self.at);
        (1.0 - (1.0 - self.share) * decay(busy)) * decay(now.since(self.busy_until))
    }
}

/// Like [`Utilization`], for work that several threads share. 2.0 means two busy threads.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BusyThreads {
    threads: f64,
    at: SimTime,
}

impl BusyThreads {
    #[inline]
    pub(crate) fn add(&mut self, now: SimTime, busy: SimSpan) {
        if busy > SimSpan::ZERO {
            self.threads = self.count(now) + busy.as_seconds() / SMOOTHING_SECONDS;
            self.at = self.at.max(now);
        }
    }

    pub(crate) fn count(self, now: SimTime) -> f64 {
        self.threads * libm::exp(-now.since(self.at).as_seconds() / SMOOTHING_SECONDS)
    }
}
