//! A simulated consumer's requests in flight, with their kinds and timeouts.

use crate::sim::ids::BrokerIndex;
use crate::sim::protocol::consumer::{CallId, Identity, RequestKind};
use crate::sim::runtime::network::Lane;
use crate::sim::time::SimTime;

#[derive(Clone, Debug)]
pub(super) struct InFlight {
    /// By broker: there is one fetch to each at most.
    fetches: Vec<Option<Sent>>,
    others: Vec<Sent>,
    /// Requests so far.
    sent: u64,
    /// How many there are of each kind.
    counts: [u16; RequestKind::Fetch as usize + 1],
    first_deadline: SimTime,
}

/// One request in flight.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sent {
    /// Its number among all requests; [`InFlight::push`] sets it.
    pub(super) number: u64,
    pub(super) id: CallId,
    pub(super) kind: RequestKind,
    pub(super) broker: BrokerIndex,
    pub(super) lane: Lane,
    pub(super) at: SimTime,
    /// The member id and generation at the time of sending.
    pub(super) identity: Identity,
    pub(super) deadline: SimTime,
}

impl InFlight {
    pub(super) fn new(brokers: usize) -> Self {
        Self {
            fetches: vec![None; brokers],
            others: Vec::new(),
            sent: 0,
            counts: Default::default(),
            first_deadline: SimTime::NEVER,
        }
    }

    pub(super) fn prefetch(&self, broker: BrokerIndex) {
        crate::sim::cache::prefetch_at(&self.fetches, broker.index());
        crate::sim::cache::prefetch_at(&self.fetches, broker.index() + 1);
    }

    pub(super) fn push(&mut self, mut sent: Sent) {
        self.sent += 1;
        sent.number = self.sent;
        self.counts[sent.kind as usize] += 1;
        self.first_deadline = self.first_deadline.min(sent.deadline);
        match sent.kind {
            RequestKind::Fetch => self.fetches[sent.broker.index()] = Some(sent),
            _ => self.others.push(sent),
        }
    }

    pub(super) fn remove(&mut self, id: CallId, broker: BrokerIndex) -> Option<Sent> {
        let fetch = self.fetches[broker.index()].take_if(|sent| sent.id == id);
        let sent = fetch.or_else(|| {
            let index = self.others.iter().position(|sent| sent.id == id)?;
            Some(self.others.remove(index))
        })?;
        self.counts[sent.kind as usize] -= 1;
        if sent.deadline == self.first_deadline {
            let deadlines = self.iter().map(|sent| sent.deadline);
            self.first_deadline = deadlines.min().unwrap_or(SimTime::NEVER);
        }
        Some(sent)
    }

    pub(super) fn has(&self, kind: RequestKind) -> bool {
        self.counts[kind as usize] > 0
    }

    pub(super) const fn first_deadline(&self) -> SimTime {
        self.first_deadline
    }

    /// In no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Sent> {
        self.others.iter().chain(self.fetches.iter().flatten())
    }
}
