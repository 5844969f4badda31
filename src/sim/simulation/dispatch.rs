//! The engine's event dispatch: routes each event from the queue to the producer, consumer, cluster
//! or network that handles it.

use crate::sim::ids::ProducerIndex;
use crate::sim::runtime::event::Event;
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;

impl Simulation {
    /// Handles one event. Producers may run ahead up to `target`.
    pub(super) fn dispatch(&mut self, at: SimTime, event: Event, target: SimTime) {
        match event {
            Event::Run { producer, turn } => {
                let limit = self.limit_of(producer, at, target);
                let (mut ctx, _, producers) = self.split(at);
                producers[producer.index()].on_turn(&mut ctx, turn, limit);
            }
            Event::Deliver(message) => self.deliver(at, message, target),
            Event::Received(message) => self.on_received(at, message, target),
            Event::StallOver(link) => self.on_stall_over(at, link),
            Event::Revert(number) => self.revert(at, number),
            Event::ConsumerTurn { consumer, turn } => {
                let (mut ctx, consumers) = self.split_consumers(at);
                consumers[consumer.index()].on_turn(&mut ctx, turn);
            }
            Event::Command(number) => self.run_action(at, number),
            Event::ReplayFetch { producer, load } => self.replay(at, producer, load),
            Event::SourcePolled(producer) => self.on_source_polled(at, producer),
            Event::SourceSignal(producer, signal) => self.on_source_signal(at, producer, signal),
            timer => {
                let (mut ctx, cluster, _) = self.split(at);
                cluster.on_timer(&mut ctx, timer);
            }
        }
    }

    /// The limit up to which a producer may run ahead from `at`.
    pub(super) fn limit_of(
        &self,
        producer: ProducerIndex,
        at: SimTime,
        target: SimTime,
    ) -> SimTime {
        let limit = self.limit(target);
        let closes_at = self.cluster.may_close_connections_at();
        if closes_at < limit {
            limit.min(closes_at.max(at) + self.network.lookahead(producer))
        } else {
            limit
        }
    }
}
