//! Broker handling of fetch and group requests from real (external) clients, which arrive on a
//! simulated producer's connection.

use crate::kafka::error::ErrorCode;
use crate::sim::cluster::Cluster;
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex};
use crate::sim::protocol::consumer::{CallId, ConnectionId, ConsumerRequest, ConsumerResponse};
use crate::sim::protocol::external::Details;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::Lane;

impl Cluster {
    /// Converts the request into a consumer call, and handles it.
    pub(super) fn on_external_call(
        &mut self,
        ctx: &mut Context<'_>,
        (at, id): (BrokerIndex, RequestId),
        denied: Option<ErrorCode>,
    ) {
        let Some(exchange) = &mut ctx.requests.get_mut(id).external else {
            return;
        };
        exchange.incarnation = self.brokers[at.index()].incarnation;
        let (Some((consumer, mut request)), details) =
            (exchange.call.clone(), std::mem::take(&mut exchange.details))
        else {
            return;
        };
        if denied.is_none() {
            self.prepare_group_request(ctx.config, at, &mut request, &details);
        }
        exchange.details = details.clone();
        let wire = ConnectionId::new(consumer, (at, Lane::Regular), 0);
        let call_id = ctx.calls.open(wire, ConsumerRequest::ApiVersions);
        let Some(call) = ctx.calls.get_mut(call_id) else {
            return;
        };
        call.origin = Some(id);
        match (denied, details) {
            (Some(error), _) => {
                self.respond_to_consumer(ctx, call_id, ConsumerResponse::Error(error), 0);
            }
            (None, Details::Fetch(limits)) => {
                call.request = request;
                // Real clients get no fetch session, so each fetch has one until the next sweep.
                self.sweep_fetch_sessions(ctx.calls);
                let session = self.fetch_sessions.open(wire, limits);
                self.start_fetch(ctx, call_id, session);
            }
            (None, _) => self.on_group_request(ctx, at, (call_id, request)),
        }
    }

    /// Completes a call, and responds to the request that carried it.
    pub(super) fn respond_to_external(
        &mut self,
        ctx: &mut Context<'_>,
        (call, id): (CallId, RequestId),
        response: ConsumerResponse,
        bytes: u32,
    ) {
        let call = ctx.calls.take(call);
        let request = ctx.requests.get_mut(id);
        let (Some(call), Some(exchange), at) = (call, &mut request.external, request.broker) else {
            return;
        };
        if exchange.incarnation != self.brokers[at.index()].incarnation {
            return ctx.requests.release(id);
        }
        if let (ConsumerRequest::Fetch(_), Some((_, own))) = (&call.request, &mut exchange.call) {
            *own = call.request;
        }
        exchange.response = response;
        self.complete_group_response(exchange);
        self.respond(ctx, at, id, bytes);
    }

    /// Marks the partition as holding real records. It retains their batches so that they can be
    /// fetched, and is no longer compacted, since the cleaner does not know their keys.
    pub(crate) fn keep_batches(&mut self, index: PartitionIndex, producer: ProducerIndex) {
        if !self.partitions()[index.index()].log.has_real_records() {
            let partition = &mut self.partitions[index.index()];
            partition.log.keep_real_records(producer);
            partition.compaction = None;
        }
    }

    /// The real records that were appended, and those that were aborted, also in deleted topics.
    pub(crate) fn real_records(&self) -> (u64, u64) {
        let kept = self
            .partitions()
            .iter()
            .filter_map(|it| it.log.real_records());
        let all = kept.chain(&self.deleted_real);
        all.fold((0, 0), |sum, it| (sum.0 + it.appended, sum.1 + it.aborted))
    }
}
