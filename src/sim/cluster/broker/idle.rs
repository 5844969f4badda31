//! The broker's closing of client connections that are idle for `connections.max.idle.ms`.
//!
//! Source: `Selector.maybeCloseOldestConnection`.

use crate::sim::cluster::Cluster;
use crate::sim::cluster::broker::handler::send_reset;
use crate::sim::cluster::broker::{Broker, consumers};
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::symptom::Detail;
use crate::sim::ids::BrokerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::{EventQueue, Rank};
use crate::sim::time::{SimSpan, SimTime};

/// The poll timeout of an idle network thread, which notices expiry no more often.
const CHECK_INTERVAL_MIN: SimSpan = SimSpan::from_millis(300);

impl Broker {
    fn idle_timeout(&self) -> SimSpan {
        SimSpan::from_millis(self.settings.requests.connections_max_idle_ms)
    }
}

/// Schedules the check for the earliest time at which any connection can expire, and returns it.
pub(in crate::sim::cluster) fn schedule_check(
    brokers: &[Broker],
    queue: &mut EventQueue<Event>,
    now: SimTime,
) -> SimTime {
    let expiry = |broker: &Broker| {
        let since = [broker.producers.idle_since(), broker.consumers.idle_since()];
        since.into_iter().flatten().fold(now, SimTime::min) + broker.idle_timeout()
    };
    let first = brokers.iter().map(expiry).min().unwrap_or(SimTime::NEVER);
    let at = first.max(now + CHECK_INTERVAL_MIN);
    if at != SimTime::NEVER {
        queue.push(at, Rank::CONTROLLER, Event::IdleCheck);
    }
    at
}

impl Cluster {
    pub(crate) fn on_idle_check(&mut self, ctx: &mut Context<'_>) {
        for (at, broker) in (0..).map(BrokerIndex).zip(&mut self.brokers) {
            if !broker.is_serving() {
                continue;
            }
            let timeout = broker.idle_timeout();
            let now = ctx.now;
            let is_expired = |since: Option<SimTime>| since.is_some_and(|it| it + timeout <= now);
            let report = |ctx: &mut Context<'_>, client| {
                ctx.symptom((client, at), Detail::IdleConnectionClosed(timeout));
            };
            for socket in broker.producers.close_all(|it| is_expired(it.idle_since())) {
                send_reset(ctx, at, socket.key);
                report(ctx, ClientIndex::Producer(socket.key.producer));
            }
            for socket in broker.consumers.close_all(|it| is_expired(it.idle_since())) {
                consumers::send_reset(ctx, socket.key);
                report(ctx, ClientIndex::Consumer(socket.key.consumer));
            }
        }
        self.idle_check_at = schedule_check(&self.brokers, ctx.queue, ctx.now);
    }
}
