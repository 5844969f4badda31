//! The simulated Kafka cluster: brokers, their partitions, the controller and the coordinators.
//!
//! [`Cluster`] routes messages and timers to four roles: `broker`, `controller`, the `group`
//! coordinator and the `transaction` coordinator. The state of the last three is private to their
//! modules.

mod background;
mod broker;
mod controller;
mod group;
mod log_events;
mod monitoring;
mod partitions;
mod setup;
mod transaction;

use std::sync::Arc;

pub(crate) use broker::Broker;
pub(crate) use broker::meters::{Meters, Timer, Traffic};
pub(crate) use broker::retention::RETENTION_DELAY;
pub(crate) use controller::Controller;
pub(crate) use controller::placement::RackList;
pub(super) use controller::quorum::NO_CONTROLLER;
pub(crate) use controller::reassign::ReassignFailure;
pub(crate) use monitoring::{LeaderState, ReplicaState};

use crate::compact::SortedMap;
use crate::sim::cluster::group::{Group, OffsetsTopic};
use crate::sim::cluster::transaction::Transactions;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicPartition};
use crate::sim::log::batches::RealRecords;
use crate::sim::log::partition::Partition;
use crate::sim::protocol::consumer::ConsumerRequest;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::event::{Event, Message};
use crate::sim::time::SimTime;
use background::Background;
use broker::dynamic::Dynamic;
use broker::fetch_session::FetchSessions;
use broker::quotas::Quotas;
use broker::recompression::Recompression;
use broker::replication::FetcherState;
use controller::configs::TopicConfigs;
use controller::quorum::Quorum;
use partitions::Partitions;

/// All brokers, partitions and the controller.
#[derive(Clone, Debug)]
pub struct Cluster {
    brokers: Vec<Broker>,
    /// By [`PartitionIndex`].
    partitions: Partitions,
    /// Each topic's partitions by number, including topics that may be created later.
    topics: Vec<Arc<[PartitionIndex]>>,
    fetchers: Vec<FetcherState>,
    fetch_sessions: FetchSessions,
    controller: Controller,
    groups: Vec<Group>,
    offsets_topic: OffsetsTopic,
    quotas: Quotas,
    recompression: Recompression,
    transactions: Transactions,
    quorum: Quorum,
    /// The indices of deleted topics' partitions, which a recreated topic reuses.
    deleted: SortedMap<TopicPartition, PartitionIndex>,
    /// Record counts of deleted partitions that held real clients' records.
    deleted_real: Vec<RealRecords>,
    /// The records that topics held when they were deleted.
    pub(super) records_deleted: u64,
    topic_configs: Arc<TopicConfigs>,
    dynamic: Dynamic,
    roll: broker::roll::Roll,
    /// The time of the next check for idle connections.
    idle_check_at: SimTime,
    /// Whether any broker has ever had a reason to exit without a command.
    has_exit_causes: bool,
    background: Background,
    /// One bit for each leader that has appended a bulk in the current background tick.
    has_new_bulks: u128,
}

impl Cluster {
    /// The broker with this index.
    #[inline]
    pub fn broker(&self, broker: BrokerIndex) -> &Broker {
        &self.brokers[broker.index()]
    }

    /// The partition with this index.
    pub fn partition(&self, partition: PartitionIndex) -> &Partition {
        &self.partitions[partition.index()]
    }

    /// All partitions, by index; those of topics that do not exist (yet) included.
    pub(crate) fn partitions(&self) -> &Partitions {
        &self.partitions
    }

    /// Each topic's partitions, in order of partition number.
    pub(crate) fn topics(&self) -> &[Arc<[PartitionIndex]>] {
        &self.topics
    }

    /// The controller.
    pub(crate) fn controller(&self) -> &Controller {
        &self.controller
    }

    /// The earliest time at which a broker may close a connection without a command or a request
    /// from its client. Producers cannot run ahead of that.
    #[inline]
    pub(crate) fn may_close_connections_at(&self) -> SimTime {
        if self.has_exit_causes && self.brokers.iter().any(Broker::may_exit) {
            SimTime::ZERO
        } else {
            self.idle_check_at
        }
    }

    /// Handles a message that has reached a broker.
    pub(crate) fn on_message(
        &mut self,
        ctx: &mut Context<'_>,
        broker: BrokerIndex,
        message: Message,
    ) {
        // The kernel accepts connections even while the process is paused.
        let is_connection_attempt = matches!(message, Message::Call(id)
            if ctx.calls.get(id).is_some_and(|it| matches!(it.request, ConsumerRequest::Connect)));
        if !is_connection_attempt && self.brokers[broker.index()].stalls(message) {
            return;
        }
        match message {
            Message::Connect(channel) => self.on_connect(ctx, broker, channel),
            Message::Closed(channel) => self.brokers[broker.index()].producers.on_closed(channel),
            Message::Request(request) => self.on_request(ctx, broker, request),
            Message::Fetch(fetcher) => self.on_fetch(ctx, fetcher),
            Message::Fetched(fetcher) => self.on_fetched(ctx, fetcher),
            Message::Call(id) => self.on_call(ctx, id),
            Message::ConsumerClosed(wire) => self.brokers[broker.index()].consumers.on_closed(wire),
            Message::PeerRequest(id) => self.on_peer_request(ctx, id),
            Message::PeerResponse(id) => self.on_peer_response(ctx, id),
            Message::Accepted(_)
            | Message::ConsumerResponse(_)
            | Message::Refusal(_)
            | Message::ConsumerReset(_)
            | Message::Refused(_)
            | Message::SynTimeout(_)
            | Message::Reset(_)
            | Message::Response(_) => {}
        }
    }

    /// Handles an expired timer.
    #[expect(clippy::too_many_lines, reason = "one exhaustive match")]
    pub(crate) fn on_timer(&mut self, ctx: &mut Context<'_>, event: Event) {
        match event {
            Event::RequestHandled {
                broker,
                incarnation,
                request,
            } => {
                self.on_request_handled(ctx, (broker, incarnation), request);
            }
            Event::PurgatoryExpired(request) => self.on_purgatory_expired(ctx, request),
            Event::FollowerAppended(fetcher) => self.on_follower_appended(ctx, fetcher),
            Event::IsrExpiration {
                broker,
                incarnation,
            } => {
                self.on_isr_expiration(ctx, broker, incarnation);
            }
            Event::IsrRetry {
                broker,
                incarnation,
            } => self.on_isr_retry(ctx, broker, incarnation),
            Event::Heartbeat {
                broker,
                incarnation,
            } => {
                self.on_heartbeat(ctx, broker, incarnation);
            }
            Event::IdleCheck => self.on_idle_check(ctx),
            Event::BackgroundTick => self.on_background_tick(ctx),
            Event::HeapCheck => self.on_heap_check(ctx),
            Event::LogDirectoryFailed {
                broker,
                incarnation,
            } => self.on_log_directory_failed(ctx, broker, incarnation),
            Event::SessionCheck => self.on_session_check(ctx),
            Event::LeaderRebalance => self.on_leader_rebalance(ctx),
            Event::LogCleaner => self.on_log_cleaner(ctx),
            Event::LogRetention => self.on_log_retention(ctx),
            Event::ProducerIdExpiration => self.on_producer_id_expiration(ctx),
            Event::ThrottleOver { broker, channel } => self.read_next(ctx, broker, channel),
            Event::MetadataApplied {
                broker,
                incarnation,
            } => {
                self.on_metadata_applied(ctx, broker, incarnation);
            }
            Event::Registration {
                broker,
                incarnation,
            } => {
                self.on_registration(ctx, broker, incarnation);
            }
            Event::ShutdownDone {
                broker,
                incarnation,
            } => {
                self.on_shutdown_done(ctx, broker, incarnation);
            }

            Event::CallHandled {
                broker,
                incarnation,
                call,
            } => self.on_call_handled(ctx, (broker, incarnation), call),
            Event::FetchExpired(call) => self.on_fetch_expired(ctx, call),
            Event::GroupSession { group, member } => self.on_group_session(ctx, group, member),
            Event::GroupRebalance { group, turn } => self.on_group_rebalance(ctx, group, turn),

            Event::Loopback(message) => self.on_loopback(ctx, message),
            Event::PeerCallExpired(call) => self.lose_peer_call(ctx, call),
            Event::StateAppendExpired(append) => self.on_state_append_expired(ctx, append),
            Event::TransactionCompletion(id_index) => self.go_on_completing(ctx, id_index),
            Event::TransactionScan {
                broker,
                incarnation,
            } => self.on_transaction_scan(ctx, (broker, incarnation)),
            Event::VerifyAgain(request) => self.on_verify_again(ctx, request),
            Event::TransactionTermination { id_index, tries } => {
                self.on_termination(ctx, id_index, tries);
            }

            Event::AlterPartition {
                broker,
                incarnation,
            } => {
                self.on_alter_partition(ctx, broker, incarnation);
            }
            Event::IsrAltered {
                broker,
                incarnation,
            } => {
                self.on_isr_altered(ctx, broker, incarnation);
            }
            Event::QuorumTick => self.on_quorum_tick(ctx),
            Event::FetchWaited(fetcher) => self.on_fetch_waited(ctx, fetcher),
            Event::FetchRetried {
                follower,
                partition,
            } => {
                if let Some(index) = self.find(partition) {
                    self.on_fetch_retried(ctx, follower, index);
                }
            }
            Event::FetcherStarted(fetcher) => self.on_fetcher_started(ctx, fetcher),
            Event::UncleanElection => self.on_unclean_election(ctx),
            Event::ReplicationQuota {
                broker,
                incarnation,
            } => {
                self.on_replication_quota(ctx, broker, incarnation);
            }
            Event::Run { .. }
            | Event::Deliver(_)
            | Event::Received(_)
            | Event::StallOver(_)
            | Event::Revert(_)
            | Event::ConsumerTurn { .. }
            | Event::Command(_)
            | Event::SourcePolled(_)
            | Event::SourceSignal(..)
            | Event::ReplayFetch { .. } => unreachable!("dispatched by the simulation"),
        }
    }
}
