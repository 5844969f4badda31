//! Reconnects the brokers' replica fetchers after a broker crash, a pause or a link failure.

use super::{FetcherState, Fetching};
use crate::sim::cluster::Cluster;
use crate::sim::ids::BrokerIndex;
use crate::sim::log::partition::Source;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Event, Fetcher};
use crate::sim::runtime::queue::Rank;
use crate::sim::time::SimSpan;

impl Cluster {
    /// Discards the fetches in flight to and from a dead broker. Its followers keep waiting for it
    /// until their metadata names another leader.
    pub(crate) fn drop_fetchers(&mut self, broker: BrokerIndex) {
        for other in (0..self.brokers.len() as u16).map(BrokerIndex) {
            self.drop_fetcher(broker, other);
            self.drop_fetcher(other, broker);
        }
        for index in self.brokers[broker.index()].replica_of.clone() {
            if let Some(replica) = self.partitions[index.index()].replica_mut(broker) {
                replica.source = Source::Nobody;
            }
        }
    }

    fn drop_fetcher(&mut self, follower: BrokerIndex, leader: BrokerIndex) {
        let fetcher_index = self.fetcher_index(follower, leader);
        let was_parked = self.fetchers[fetcher_index].state == Fetching::Parked;
        let turn = self.fetchers[fetcher_index].turn + 1;
        let mut joining = Vec::new();
        for &index in &self.brokers[follower.index()].replica_of {
            let partition = &mut self.partitions[index.index()];
            let high_watermark = partition.high_watermark_at(leader);
            let Some(replica) = partition.replica_mut(follower) else {
                continue;
            };
            let (Source::Fetching(from, epoch) | Source::Joining(from, epoch)) = replica.source
            else {
                continue;
            };
            if from == leader {
                if was_parked {
                    // A follower with a parked fetch already knows the high watermark.
                    let known = high_watermark.min(replica.end_offset);
                    replica.high_watermark = replica.high_watermark.max(known);
                }
                replica.source = Source::Joining(leader, epoch);
                replica.fetch_pending = false;
                joining.push(index);
            }
        }
        self.fetchers[fetcher_index] = FetcherState {
            turn,
            joining,
            ..FetcherState::default()
        };
    }

    /// Restarts the fetchers that were waiting for this broker to start.
    pub(crate) fn welcome_fetchers(&mut self, ctx: &mut Context<'_>, leader: BrokerIndex) {
        for follower in (0..self.brokers.len() as u16).map(BrokerIndex) {
            self.start_fetcher(ctx, follower, leader);
        }
    }

    fn start_fetcher(&mut self, ctx: &mut Context<'_>, follower: BrokerIndex, leader: BrokerIndex) {
        let state = &self.fetchers[self.fetcher_index(follower, leader)];
        let waits = state.state == Fetching::Idle && !state.joining.is_empty();
        if waits && self.brokers[follower.index()].is_serving() {
            self.send_fetch(ctx, follower, leader);
        }
    }

    /// Reconnects both fetchers of a link after a backoff, when the link has lost data or stalled
    /// for longer than `replica.socket.timeout.ms`.
    pub(crate) fn on_replica_link_restored(
        &mut self,
        ctx: &mut Context<'_>,
        (a, b): (BrokerIndex, BrokerIndex),
    ) {
        for (follower, leader) in [(a, b), (b, a)] {
            self.drop_fetcher(follower, leader);
            let settings = self.brokers[follower.index()].settings.replication;
            let at = ctx.now + SimSpan::from_millis(settings.fetch_backoff_ms.max(1));
            let event = Event::FetcherStarted(self.fetcher(follower, leader));
            ctx.queue.push(at, Rank::broker(follower), event);
        }
    }

    /// Renews the fetches parked at a resumed broker, and restarts its own. Their timers were
    /// ignored during the pause.
    pub(crate) fn wake_fetchers(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        for follower in (0..self.brokers.len() as u16).map(BrokerIndex) {
            let state = &self.fetchers[self.fetcher_index(follower, broker)];
            if state.state == Fetching::Parked && !state.joining.is_empty() {
                self.bring_in(ctx, follower, broker);
            }
        }
        let mut left_out = self.brokers[broker.index()].replica_of.clone();
        left_out.retain(|index| {
            let replica = self.partitions[index.index()].replica(broker);
            matches!(replica.map(|r| r.source), Some(Source::Joining(..)))
        });
        self.follow(ctx, broker, &left_out);
        self.serve_fetchers_of(ctx, broker);
    }

    /// Reconnects a fetcher after its backoff.
    pub(crate) fn on_fetcher_started(&mut self, ctx: &mut Context<'_>, fetcher: Fetcher) {
        let fetcher_index = self.fetcher_index(fetcher.follower, fetcher.leader);
        if self.fetchers[fetcher_index].turn == fetcher.turn {
            self.start_fetcher(ctx, fetcher.follower, fetcher.leader);
        }
    }
}
