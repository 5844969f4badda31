//! A walk over every message and report of a librdkafka client, to check its running totals.

use super::*;
use crate::kafka::rdkafka_metric::RdkafkaBrokerMetric::WaitrespMsgCnt;
use crate::sim::ids::BrokerIndex;
use crate::sim::producer::java::batch::Stage;
use crate::sim::producer::rdkafka::reports::Operation;
use crate::sim::producer::send_times::Stopwatch;
use crate::sim::producer::view::tests::{Held, Walk};
use crate::sim::protocol::request::Requests;

impl Rdkafka {
    /// Also checks the totals that only this client has.
    pub(crate) fn walk(&self, requests: &Requests, stopwatch: Stopwatch) -> Walk {
        let mut walk = Walk::default();
        let add = |walk: &mut Walk, toppar: &Toppar, stage, message: &Message| {
            walk.latencies.push(stopwatch.read(message.called, 1));
            walk.held.push(Held {
                partition: toppar.partition,
                stage,
                appended: message.enqueued,
                records: 1,
            });
        };
        for batch in self.batches.in_use() {
            let toppar = &self.toppars[batch.toppar as usize];
            walk.add_batch(toppar.partition, batch.bytes().into());
            for message in &batch.messages {
                add(&mut walk, toppar, Stage::InFlight, message);
            }
        }
        let view = self.queue_view(stopwatch.now);
        assert_eq!(view.in_flight, walk.held.len() as u64);

        for toppar in self.toppars.iter().filter(|it| it.head().is_some()) {
            walk.add_batch(toppar.partition, toppar.queued.bytes);
            for returned in &toppar.returned {
                add(&mut walk, toppar, Stage::Retrying, &returned.message);
            }
            for message in &toppar.fresh {
                add(&mut walk, toppar, Stage::Closed, message);
            }
        }
        for waiting in self.topics.values().iter().flat_map(|it| &it.unassigned) {
            walk.unassigned.push(waiting.message.enqueued);
            walk.latencies
                .push(stopwatch.read(waiting.message.called, 1));
        }

        let reports = || self.reports.waiting.iter();
        let operations = reports().filter(|it| it.operation == Operation::Own);
        assert_eq!(view.reports, operations.count() as u64);
        let reported: u32 = reports().map(|it| it.records).sum();
        assert_eq!(view.reported, u64::from(reported));
        for report in reports() {
            report.latencies(stopwatch, |it| walk.latencies.push(it));
        }

        for broker in (0..3).map(BrokerIndex) {
            let connection = self.connections.get(self.connections.slot_of(broker));
            let sent = connection.in_flight.iter();
            let written = sent.filter(|it| it.written <= stopwatch.now);
            let parts = written.flat_map(|it| &requests.get(it.request).parts);
            let awaited: u32 = parts.map(|it| it.records).sum();
            let read = self.broker_metric(requests, (broker, WaitrespMsgCnt), stopwatch.now);
            assert_eq!(read, Some(awaited.into()));
        }
        walk
    }
}
