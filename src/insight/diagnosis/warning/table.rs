//! The table of all warnings, in display order: each one's check, summary, trigger and remedies.
//!
//! A condition, such as a `Check::ProducerCondition`, also joins `why` chains; list one that makes
//! records late in `condition::holding_up` or `condition::overloading`.

use super::kind::Check::{
    Broker, BrokerCondition, Group, GroupCondition, Producer, ProducerCondition, Run, Topic,
};
use super::kind::{Definition, Total};
use super::{
    aborts, batching, cluster, compression, consumer, keys, producer, progress, quota, rdkafka,
    rebalances, replication, skew, source, transactions, waiting,
};
use crate::insight::measurement::condition;
use crate::remedy::Remedy;

/// Declares [`WarningKind`] and the [`Definition`] of each variant.
macro_rules! warnings {
    ($($kind:ident {
        check: $check:expr,
        summary: $summary:literal,
        trigger: $trigger:literal,
        remedies: [$($remedy:ident),*],
        $(total: $total:ident,)?
        $(cause: $cause:literal,)?
    })*) => {
        /// A warning. Its name is that of the variant, in kebab case.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[derive(strum::EnumString, strum::IntoStaticStr, strum::VariantArray)]
        #[strum(serialize_all = "kebab-case")]
        pub enum WarningKind {
            $(#[doc = concat!("Some ", $summary, ".")] $kind,)*
        }

        /// By [`WarningKind`].
        pub(super) static DEFINITIONS: &[Definition] = &[$(Definition {
            check: $check,
            summary: $summary,
            #[cfg(test)]
            trigger: $trigger,
            remedies: &[$(Remedy::$remedy),*],
            total: [$(Total::$total,)? Total::None][0],
            cause: concat!($($cause)?),
        },)*];
    };
}

warnings! {
    AcknowledgedLoss {
        check: Run(cluster::acknowledged_loss),
        summary: "losses of acknowledged records",
        trigger: "Acknowledged records are missing from the log.",
        remedies: [AcksAll, TwoInSync, CleanElections],
    }
    PartitionsOffline {
        check: Topic(replication::partitions_offline),
        summary: "topics have offline partitions",
        trigger: "A partition has no leader.",
        remedies: [Replicate, SpreadRacks, StaggerRestarts, RestoreBroker],
    }
    UnderMinIsr {
        check: Topic(replication::under_min_isr),
        summary: "topics are under min ISR",
        trigger: "A partition's ISR is smaller than `min.insync.replicas`.",
        remedies: [Replicate, TolerateOneFailure, SpreadRacks, StaggerRestarts, RestoreBroker,
            OneInSync],
    }
    DeadLeaderPinsPool {
        check: Run(cluster::dead_leader_pins_pool),
        summary: "unavailable leaders pin buffer memory",
        trigger: "Records for partitions without a live leader hold at least 25% of a producer's \
            buffer or queue.",
        remedies: [Replicate, SeparateProducers],
    }
    BufferBound {
        check: Producer(waiting::buffer_bound),
        summary: "producers are buffer-bound",
        trigger: "Threads spent at least 10% of the last 10 s waiting for buffer or queue \
            capacity.",
        remedies: [LargerBuffer, LowerRate],
    }
    BufferFilling {
        check: Producer(waiting::buffer_filling),
        summary: "producer buffers are filling",
        trigger: "The buffer is at least 25% used, has grown for 3 s and will be full within 60 \
            s.",
        remedies: [LargerBuffer, LowerRate],
    }
    ReportsUnpolled {
        check: Producer(rdkafka::reports_unpolled),
        summary: "producers do not poll",
        trigger: "Unpolled delivery reports occupy at least 25% of librdkafka's queue.",
        remedies: [Poll],
    }
    QueueFull {
        check: Producer(rdkafka::queue_full),
        summary: "producers have a full queue",
        trigger: "librdkafka's queue is at least 99% full, mostly with undelivered messages.",
        remedies: [LargerBuffer, LowerRate],
    }
    MetadataBlocked {
        check: Producer(waiting::metadata_blocked),
        summary: "producers are blocked on metadata",
        trigger: "`send()` has waited at least 1 s for metadata.",
        remedies: [CreateTopic, KeepMetadata, LongerBlock, FailFast],
    }
    MetricLies {
        check: Producer(waiting::metric_lies),
        summary: "producers under-report bufferpool-wait-ratio",
        trigger: "`bufferpool-wait-ratio` is falling or zero while a thread has waited at least \
            5 s for memory.",
        remedies: [WatchBlockedThreads],
    }
    BatchesExpiring {
        check: Producer(producer::batches_expiring),
        summary: "producers have expiring batches",
        trigger: "Records expired in the last 10 s.",
        remedies: [OutlastOutage],
        total: OfRun,
    }
    ReorderingRisk {
        check: Producer(producer::reordering_risk),
        summary: "producers may reorder records",
        trigger: "A non-idempotent, asynchronous producer that allows several in-flight requests \
            retried in the last 10 s.",
        remedies: [Idempotence],
    }
    TinyBatches {
        check: Producer(batching::tiny_batches),
        summary: "producers send tiny batches",
        trigger: "Batches average under 2 records, and the producer sends at least 1,000 small \
            ones a second or waits for acknowledgements half of the time.",
        remedies: [Asynchronous, LargerTransactions, LargerBatches],
    }
    LostAtExit {
        check: Producer(producer::lost_at_exit),
        summary: "producers lost records at exit",
        trigger: "A producer process exited with buffered records.",
        remedies: [Flush, DurableSource],
    }
    Throttled {
        check: Producer(quota::throttled),
        summary: "producers are throttled by quotas",
        trigger: "The client's metrics show a throttle time, and a broker has throttled it under \
            its present quota in the last 11 s.",
        remedies: [SeparateQuota, RaiseQuota, Compress, LowerRate],
    }
    SplitKeys {
        check: Topic(keys::split_keys),
        summary: "topics have keys on several partitions",
        trigger: "A tracked key has records on several partitions.",
        remedies: [SameHash, KeepPartitions],
        total: OfRun,
    }
    OutOfOrderReads {
        check: Group(keys::out_of_order_reads),
        summary: "consumer groups read keys out of order",
        trigger: "A group consumed a tracked record after a newer one with the same key.",
        remedies: [SameHash, KeepPartitions],
        total: OfRun,
    }
    SkewedPartitions {
        check: Topic(skew::skewed_partitions),
        summary: "topics have partition skew",
        trigger: "One partition receives far more records than the topic's mean.",
        remedies: [SpreadKeyless, Salt, DistinctKeys, AnyRack, RefreshMetadata],
    }
    MixedHashing {
        check: Topic(skew::mixed_hashing),
        summary: "topics have producers with different partitioners",
        trigger: "Two producers map the same key to different partitions.",
        remedies: [SameHash],
        total: OfRun,
    }
    DiskBound {
        check: Broker(cluster::disk_bound),
        summary: "brokers are disk-bound",
        trigger: "A broker's disk write backlog is at least 1 s.",
        remedies: [ThrottleReassignment, Compress, SpreadLeaders, FasterDisks],
    }
    CompressedInVain {
        check: Producer(compression::compressed_in_vain),
        summary: "producers have ineffective compression",
        trigger: "A Java producer has compressed at least 100 records, but `compression-rate-avg` \
            is at least 0.95.",
        remedies: [NoCompression],
    }
    CompressedTwice {
        check: Topic(compression::compressed_twice),
        summary: "topics are recompressed by brokers",
        trigger: "A topic's `compression.type` differs from a producer's codec.",
        remedies: [KeepCodec],
    }
    ReadersWaitForTransaction {
        check: Group(transactions::readers_wait),
        summary: "read_committed groups are blocked by an open transaction",
        trigger: "A `read_committed` group is blocked by a transaction that is hanging or has \
            been open for 5 s.",
        remedies: [CommitSooner, ShorterTransactions],
    }
    LagGrows {
        check: Group(consumer::lag_grows),
        summary: "consumer groups have growing lag",
        trigger: "Lag grew every second for 10 s, by at least 5% of the records produced and by \
            1,000 records (or half of those produced, if fewer). Or its minimum rose that much \
            in two such periods in a row; the 5% is enough if the group is 20 s behind. Or the \
            group has not read a partition that has records for over 10 s.",
        remedies: [MoreConsumers, FasterConsumers],
        total: OfPeriod,
    }
    MoreMembersThanPartitions {
        check: Group(consumer::more_members_than_partitions),
        summary: "consumer groups have idle members",
        trigger: "A stable group has members without partitions.",
        remedies: [FewerConsumers],
    }
    RebalanceStalls {
        check: Group(consumer::rebalance_stalls),
        summary: "consumer groups have a stalled rebalance",
        trigger: "A group has been rebalancing for at least 10 s.",
        remedies: [StaticMembership, ShorterSession, RestoreProcess],
    }
    RepeatedRebalances {
        check: Group(rebalances::repeated_rebalances),
        summary: "consumer groups rebalance repeatedly",
        trigger: "A group had at least 2 member restarts and 3 rebalances in the last 120 s.",
        remedies: [StaticMembership],
    }
    SourceDuplicates {
        check: Group(source::source_duplicates),
        summary: "consumer groups sent source records twice",
        trigger: "A `source` load sent records again, not counting aborted transactions.",
        remedies: [ExactlyOnce],
        total: OfRun,
    }
    AuthenticationFailing {
        check: ProducerCondition(condition::authentication_failing),
        summary: "producers cannot authenticate",
        trigger: "A TLS or SASL handshake failed in the last 10 s, or a Java producer is stuck \
            without a producer id after one.",
        remedies: [RenewCredentials],
        cause: "the client's credentials or a certificate are invalid",
    }
    AuthorizationFailing {
        check: ProducerCondition(condition::authorization_failing),
        summary: "producers are denied by ACLs",
        trigger: "A broker denied a request in the last 10 s.",
        remedies: [GrantAccess, RemoveDenial],
        cause: "no ACL allows the request",
    }
    AddressUnreachable {
        check: ProducerCondition(condition::address_unreachable),
        summary: "producers cannot reach an address",
        trigger: "A bootstrap or advertised address failed in the last 10 s.",
        remedies: [CorrectAddress],
        cause: "the address is wrong",
    }
    IdleConnectionsDropped {
        check: ProducerCondition(condition::idle_connections_dropped),
        summary: "producers lose idle connections",
        trigger: "A middlebox dropped a request on an idle connection in the last 30 s.",
        remedies: [CloseIdle],
        cause: "the link's idle-timeout is shorter than the client's connections.max.idle.ms",
    }
    LateRequests {
        check: ProducerCondition(condition::late_requests),
        summary: "producers have requests that outlived their connection",
        trigger: "A request of a non-idempotent or transactional producer arrived on a replaced \
            connection in the last 10 s.",
        remedies: [Idempotence, VerifyTransactions],
        cause: "the network held the request for longer than the client's timeout",
    }
    SlowCallbacks {
        check: ProducerCondition(condition::slow_callbacks),
        summary: "producers are held up by their callbacks",
        trigger: "Delivery callbacks take at least 85% of the time.",
        remedies: [FastCallbacks],
        cause: "callbacks run one at a time, each for the load's callback-time",
    }
    CompressionBound {
        check: ProducerCondition(condition::compression_bound),
        summary: "producers are limited by compression",
        trigger: "The threads that compress spend at least 85% of their time on it.",
        remedies: [Compress, NoCompression],
        cause: "the codec in compression.type is too slow for this rate",
    }
    HostBandwidthBound {
        check: ProducerCondition(condition::host_bandwidth_bound),
        summary: "producers saturate their network interface",
        trigger: "A producer uses at least 85% of its `host-bandwidth`.",
        remedies: [Compress, MoreBandwidth],
        cause: "all connections of a host share its host-bandwidth",
    }
    SocketBufferBound {
        check: ProducerCondition(condition::socket_buffer_bound),
        summary: "producers are limited by socket buffers",
        trigger: "A producer's connection waits for its TCP window at least half of the time.",
        remedies: [SocketBuffers],
        cause: "a connection carries one window per round trip: the smaller of the client's send \
            buffer and the broker's socket.receive.buffer.bytes",
    }
    ClientChurn {
        check: ProducerCondition(condition::client_churn),
        summary: "producers keep creating clients",
        trigger: "An application has created at least 100 clients.",
        remedies: [ShareProducer],
        total: OfRun,
        cause: "the application keeps replacing its producer",
    }
    ConsumersLockedOut {
        check: GroupCondition(condition::consumers_locked_out),
        summary: "groups cannot reach or use the cluster",
        trigger: "A member had an address, protocol, idle connection, authentication or \
            authorization failure in the last 30 s.",
        remedies: [GrantAccess, RemoveDenial, RenewCredentials, CorrectAddress, MatchProtocol],
        cause: "the consumer's security settings, ACLs or links exclude it",
    }
    FetchBufferBound {
        check: GroupCondition(condition::fetch_buffer_bound),
        summary: "groups are limited by socket buffers",
        trigger: "Fetch responses wait for the TCP window at least half of the time.",
        remedies: [FetchBuffers],
        cause: "a connection carries one window per round trip: the smaller of the consumer's \
            receive.buffer.bytes and the broker's socket.send.buffer.bytes",
    }
    DiskFull {
        check: BrokerCondition(condition::disk_full),
        summary: "brokers have a full disk",
        trigger: "A write to a broker's log directory failed.",
        remedies: [LimitRetention, LargerDisk],
        cause: "producers wrote more than retention deleted",
    }
    DiskFilling {
        check: BrokerCondition(condition::disk_filling),
        summary: "brokers are running out of disk space",
        trigger: "At least 85% of `disk-size` is in use.",
        remedies: [LimitRetention, LargerDisk],
        cause: "producers write more than retention deletes",
    }
    HeapPressure {
        check: BrokerCondition(condition::heap_pressure),
        summary: "brokers are running out of heap",
        trigger: "Live data takes at least 85% of `heap-size`.",
        remedies: [ShareProducer, LargerHeap],
        cause: "brokers keep each producer id until producer.id.expiration.ms",
    }
    HandlersSaturated {
        check: BrokerCondition(condition::handlers_saturated),
        summary: "brokers have no idle request handler",
        trigger: "A request waits at least 20 ms for a request handler.",
        remedies: [LargerRequests, LargerBatches, MoreHandlers],
        cause: "requests arrive faster than the handlers complete them",
    }
    BrokerBandwidthBound {
        check: BrokerCondition(condition::broker_bandwidth_bound),
        summary: "brokers saturate their network interface",
        trigger: "A broker uses at least 85% of its `host-bandwidth` in one direction.",
        remedies: [ThrottleReassignment, Compress, SpreadLeaders, MoreBandwidth],
        cause: "producers, followers and consumers share the broker's host-bandwidth",
    }
    ReplicationBufferBound {
        check: BrokerCondition(condition::replication_buffer_bound),
        summary: "followers are limited by socket buffers",
        trigger: "A follower's fetch responses wait for the TCP window at least half of the time.",
        remedies: [ReplicaBuffers],
        cause: "a connection carries one window per round trip: the smaller of \
            replica.socket.receive.buffer.bytes and socket.send.buffer.bytes",
    }
    ExitedOnFailedSend {
        check: Producer(producer::exited_on_failed_send),
        summary: "producers exited at a failed send",
        trigger: "A producer is down because a send failed in a load with `on-failed = \"exit\"`, \
            the default for Kafka Connect.",
        remedies: [RestoreProcess],
    }
    ProtocolMismatch {
        check: ProducerCondition(condition::protocol_mismatch),
        summary: "producers use the wrong security protocol",
        trigger: "A connection failed in the last 10 s because the listener has another security \
            protocol.",
        remedies: [MatchProtocol],
        cause: "the client's security.protocol, PLAINTEXT by default, must be the listener's",
    }
    MarkerSkipped {
        check: Topic(transactions::marker_skipped),
        summary: "topics missed a transaction marker",
        trigger: "A transaction ended while a partition had no leader, so Kafka 4.3 or later wrote \
            no marker there. Its records are still open, or a later marker reversed their outcome.",
        remedies: [AbortHanging],
        total: OfRun,
    }
    NoProgress {
        check: Producer(progress::no_progress),
        summary: "producers make no progress",
        trigger: "For 5 s beyond `linger.ms`, a producer with records to deliver got no \
            acknowledgement, or with `acks=0` no append, or its transactions all failed. It may be \
            blocked, failing, paused or down.",
        remedies: [RestoreBroker, RepairNetwork, RestoreProcess],
    }
    LingerBound {
        check: Producer(batching::linger_bound),
        summary: "producers wait for linger.ms",
        trigger: "Threads wait for acknowledgements half of the time, and `linger.ms` is most of \
            that wait.",
        remedies: [NoLinger, Asynchronous],
    }
    StickySkew {
        check: Topic(skew::sticky_skew),
        summary: "topics are skewed by a sticky partitioner",
        trigger: "One partition has over twice its share of the records without a key, because \
            Java's `batch.size` or librdkafka's `sticky.partitioning.linger.ms` keeps them there: \
            for 100 records and 15 s, or for 20 records while a group lags on it.",
        remedies: [DistinctKeys],
    }
    TransactionTimedOut {
        check: Producer(aborts::transaction_timed_out),
        summary: "producers had a transaction time out",
        trigger: "A coordinator aborted a transaction for `transaction.timeout.ms`, and the id has \
            not committed since.",
        remedies: [CommitSooner, LongerTransactions, ShorterTransactions],
    }
    TransactionalIdExpired {
        check: ProducerCondition(condition::transactional_id_expired),
        summary: "producers have an expired transactional.id",
        trigger: "A coordinator has removed a producer's `transactional.id`, because it was unused \
            for `transactional.id.expiration.ms`.",
        remedies: [KeepTransactionalIds],
        cause: "no transaction began or ended for transactional.id.expiration.ms",
    }
    HandoverLossRisk {
        check: Producer(producer::handover_loss_risk),
        summary: "producers may lose records in a leader handover",
        trigger: "In the last 10 s, a running leader gave up a partition to which a producer was \
            writing with `acks=1`. Real brokers can lose records there, even where kdrill loses none.",
        remedies: [AcksAll],
    }
    MixedSerializers {
        check: Topic(keys::mixed_serializers),
        summary: "topics have producers with different key serializers",
        trigger: "Producers serialize the same key to different bytes.",
        remedies: [SameSerializer],
        total: OfRun,
    }
    NotCoPartitioned {
        check: Group(keys::not_co_partitioned),
        summary: "consumer groups read topics that are not co-partitioned",
        trigger: "A group reads two topics with the same keys and partition count, and a key is \
            on different partitions of them.",
        remedies: [SameHash, SameSerializer],
        total: OfRun,
    }
    SaltedCompacted {
        check: Topic(keys::salted_compacted),
        summary: "compacted topics have salted keys",
        trigger: "A compacted topic has several salts of one key.",
        remedies: [NoSalt],
        total: OfRun,
    }
    RepeatedRecords {
        check: Run(keys::repeated_records),
        summary: "applications sent a record twice",
        trigger: "A partition has two scripted records with the same key and value, from \
            different producers or producer ids, and neither is aborted or open. Only the \
            first 256 offsets of a partition are searched.",
        remedies: [FenceInstances],
        total: OfRun,
    }
    OffsetsSkipped {
        check: Group(consumer::offsets_skipped),
        summary: "consumer groups skipped records",
        trigger: "A group has passed over offsets without reading them.",
        remedies: [LongerRetention, ResetEarliest],
        total: OfRun,
    }
    PollIntervalExceeded {
        check: Group(consumer::poll_interval_exceeded),
        summary: "consumer groups have members that poll too rarely",
        trigger: "A running member has recently left its group for exceeding \
            `max.poll.interval.ms`.",
        remedies: [SmallerPolls],
        total: OfRun,
    }
    ReassignmentStalled {
        check: Topic(replication::reassignment_stalled),
        summary: "topics have a reassignment that does not catch up",
        trigger: "The new replicas of a topic have come no closer to their leaders for 30 s.",
        remedies: [ThrottleReassignment],
    }
    NoGroupCoordinator {
        check: Group(consumer::no_coordinator),
        summary: "consumer groups have no coordinator",
        trigger: "A group's partition of `__consumer_offsets` has no leader.",
        remedies: [Replicate, RestoreBroker],
    }
    UnusedPartitions {
        check: Topic(skew::unused_partitions),
        summary: "topics have partitions that get no records",
        trigger: "Half of a topic's partitions get no records, although no partition is hot.",
        remedies: [DefaultPartitioner, DistinctKeys],
    }
}
