//! The table of remedies. Reports, warnings, `explain`, `lint` and the fault suite take their
//! advice from it, and `experiment::fix` fits a remedy to a scenario so that it can be replayed.

pub(crate) mod repair;
pub(crate) mod typical;

use crate::compact::push_new;
use typical::Typical;

/// The advice where Kafka works as designed.
pub(crate) const NONE_NEEDED: &str = "Nothing needs fixing: transactions are meant to fence a \
    replaced producer and to abort unfinished work.";

/// What a remedy changes. This is the one order in which fixes are tried and preferred.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Approach {
    /// A setting or a safer procedure that removes the cause, or makes it harmless.
    Setting,
    /// A setting that decides how soon Kafka gives up on a peer.
    Timer,
    /// An operator's command that ends the incident sooner.
    Response,
    /// A setting that lets records wait until the cause has passed. It shortens no delay.
    Wait,
    /// The code or the number of instances of a service.
    Application,
    Hardware,
    LessTraffic,
    /// It gives up a guarantee.
    Weaken,
    /// It ends one outage and does nothing about the next, so it is no fix.
    Recovery,
}

pub(crate) struct Definition {
    approach: Approach,
    /// Whole sentences that hold for every client.
    pub(crate) advice: &'static str,
    /// The start of the advice, without the alternatives and further steps that no replay tries.
    step: &'static str,
    /// A cost that no measure of a run shows; may be empty.
    pub(crate) price: &'static str,
    /// [`Typical`] client settings.
    set: &'static [&'static str],
    /// The remedies that are applied with this one.
    pub(crate) needs: &'static [Remedy],
}

impl Remedy {
    pub(crate) fn definition(self) -> &'static Definition {
        &DEFINITIONS[self as usize]
    }

    pub(crate) fn advice(self) -> &'static str {
        self.definition().advice
    }

    /// The part of its advice that a replay tries, as a sentence.
    pub(crate) fn step(self) -> String {
        format!("{}.", self.definition().step.trim_end_matches('.'))
    }

    /// The advice for output that does not mark settings as code.
    pub(crate) fn plain_advice(self) -> String {
        self.advice().replace('`', "")
    }

    pub(crate) fn approach(self) -> Approach {
        self.definition().approach
    }

    /// Its typical settings, followed by those of its prerequisites.
    pub(crate) fn settings(self) -> Vec<Typical<'static>> {
        let Definition { set, needs, .. } = self.definition();
        let mut all: Vec<_> = set.iter().copied().map(Typical::parse).collect();
        for needed in needs.iter().flat_map(|it| it.settings()) {
            push_new(&mut all, needed);
        }
        all
    }
}

/// The advice of alternative remedies as one paragraph.
pub(crate) fn alternatives(remedies: &[Remedy]) -> String {
    let mut text = String::new();
    for remedy in remedies {
        let (initial, rest) = remedy.advice().split_at(1);
        text = match text.as_str() {
            "" => remedy.advice().to_owned(),
            _ => format!("{text} Or {}{rest}", initial.to_lowercase()),
        };
    }
    text
}

/// Declares [`Remedy`] and the [`Definition`] of each variant.
macro_rules! remedies {
    ($($name:ident: $approach:ident {
        advice: $advice:literal,
        $(further: $further:literal,)?
        $(price: $price:literal,)?
        $(set: [$($set:literal),*],)?
        $(needs: [$($needs:ident),*],)?
    })*) => {
        /// A setting, a change to the application or an operator's action.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
        #[serde(rename_all = "kebab-case")]
        pub(crate) enum Remedy {
            $($name,)*
        }

        static DEFINITIONS: &[Definition] = &[$(Definition {
            approach: Approach::$approach,
            advice: concat!($advice, $($further)?),
            step: $advice,
            price: concat!($($price)?),
            set: &[$($($set),*)?],
            needs: &[$($(Remedy::$needs),*)?],
        },)*];
    };
}

remedies! {
    // === Durability and order ===
    AcksAll: Setting {
        advice: "Wait for all in-sync replicas with `acks=all`.",
        set: ["acks=all"],
        needs: [Idempotence],
    }
    TwoInSync: Setting {
        advice: "Keep three replicas with `min.insync.replicas=2`.",
        price: "Writes are rejected while fewer replicas are in sync.",
        needs: [AcksAll, Replicate],
    }
    CleanElections: Setting {
        advice: "Disable `unclean.leader.election.enable`, and use `min.insync.replicas=2`.",
        price: "A partition stays offline until an in-sync replica returns.",
        needs: [TwoInSync],
    }
    Replicate: Setting {
        advice: "Raise the replication factor above `min.insync.replicas`, to three or more.",
        price: "An existing topic gets its new replicas only through a reassignment.",
    }
    SpreadRacks: Setting {
        advice: "Reassign each partition's replicas to different racks.",
    }
    TolerateOneFailure: Setting {
        advice: "Keep `min.insync.replicas` one below the replication factor.",
        price: "One replica fewer is then sure to hold an acknowledged record.",
    }
    OneInSync: Weaken {
        advice: "As a last resort, lower `min.insync.replicas` to 1.",
        price: "One more failure can then lose acknowledged records.",
    }
    Idempotence: Setting {
        advice: "Enable idempotence, so that retries neither duplicate nor reorder records.",
        set: ["enable.idempotence=true", "acks=all"],
    }
    UpgradeClient: Application {
        advice: "Upgrade to a client version that has idempotence, and enable that.",
    }
    KeepProducerIds: Setting {
        advice: "Keep the brokers' `producer.id.expiration.ms` above the delivery timeout.",
    }
    Flush: Application {
        advice: "Call `flush()` or `close()` before exiting.",
    }
    DurableSource: Application {
        advice: "After a crash, send the unacknowledged records again from a durable source.",
    }

    // === Outages ===
    Retry: Setting {
        advice: "Let the client retry until its timeout, which is safe only with idempotence.",
        set: ["retries=2147483647"],
        needs: [Idempotence],
    }
    OutlastOutage: Wait {
        advice: "Give records time to outlast the delay.",
        set: ["delivery.timeout.ms>=600000"],
    }
    LargerBuffer: Wait {
        advice: "Enlarge the client's buffer for a temporary backlog.",
        set: ["buffer.memory=BYTES"],
    }
    LongerBlock: Wait {
        advice: "Let `send()` wait longer with `max.block.ms`.",
        price: "The calling thread is blocked meanwhile.",
        set: ["max.block.ms>=10000"],
    }
    FailFast: Recovery {
        advice: "A lower `max.block.ms` delivers no more records, but frees the calling thread \
            sooner.",
    }
    KeepMetadata: Setting {
        advice: "Let the client keep its metadata while no broker is reachable.",
        price: "It then does not find brokers that return at new addresses.",
        set: ["metadata.recovery.strategy=none"],
    }
    LongerRequests: Timer {
        advice: "Let requests wait longer for their response.",
        set: ["request.timeout.ms>=90000"],
    }
    ShorterRequests: Timer {
        advice: "Time out an unanswered request sooner, so that it is retried on a new \
            connection.",
        price: "A broker that is only slow then gets more retries.",
        needs: [Idempotence],
    }
    FasterFailover: Timer {
        advice: "Fence a dead broker sooner with `broker.session.timeout.ms`.",
        price: "A broker that merely pauses for the shorter timeout is then fenced too.",
    }
    FasterIsrShrink: Timer {
        advice: "Remove a lagging follower from the ISR sooner with `replica.lag.time.max.ms`.",
        price: "A shorter lag then shrinks the ISR too.",
    }
    ControlledShutdown: Setting {
        advice: "Stop brokers with a controlled shutdown, which moves their leaders first.",
    }
    StaggerRestarts: Setting {
        advice: "Stop the next broker only after the last one has rejoined every ISR.",
    }
    KeepRunning: Setting {
        advice: "Do not restart a producer that still holds records. Let it deliver them first.",
    }
    SeparateProducers: Application {
        advice: "Use a separate producer for each topic, so that the others keep their buffer \
            space.",
    }
    CloseIdle: Setting {
        advice: "Close idle connections before the network drops them, with \
            `connections.max.idle.ms`.",
        set: ["connections.max.idle.ms<=180000", "metadata.max.age.ms<=180000"],
    }

    // === An operator's actions ===
    ActSooner: Response {
        advice: "End the incident sooner.",
    }
    LeaveOutAction: Response {
        advice: "Leave out the action that made the incident worse.",
    }
    StopBroker: Response {
        advice: "Stop the slow broker, so that the others take over its partitions.",
        price: "The broker's partitions then lack a replica until it is back.",
    }
    RollBack: Setting {
        advice: "Roll back the configuration change",
        further: ", or do not repeat it.",
    }
    GrantAccess: Setting {
        advice: "Grant the missing ACL with `kafka-acls.sh --add`, and restart a client that has \
            had a fatal error.",
    }
    RemoveDenial: Setting {
        advice: "Remove the ACL that denies the request, because no grant overrides it.",
    }
    RewindOffsets: Setting {
        advice: "Do not move a group's offsets past records that it needs. To undo that, reset \
            them to where they were, while the records are retained.",
    }
    DedicatedControllers: Hardware {
        advice: "Restore a majority of the controllers, and run them apart from the brokers.",
    }
    RenewCredentials: Setting {
        advice: "Renew the credentials or certificate, and restart a client that started without \
            valid ones.",
    }
    CorrectAddress: Setting {
        advice: "Correct the failing address, in `advertised.listeners`, `bootstrap.servers` or \
            DNS.",
    }
    MatchProtocol: Setting {
        advice: "Set `security.protocol` to the listener's, or use the port of another listener.",
    }
    CreateTopic: Setting {
        advice: "Create the topic, or correct its name.",
    }
    RepairDisk: Hardware {
        advice: "Repair or replace the slow disk",
        further: ", or move its partitions to other brokers.",
    }
    RepairBroker: Hardware {
        advice: "Remove what pauses or slows the broker",
        further: ", or move its partitions to other brokers.",
    }
    ThrottleReassignment: Setting {
        advice: "Throttle the reassignment a little above its partitions' replication traffic.",
        price: "The move is slow, and stalls if the load rises to the throttle.",
    }
    RestoreBroker: Recovery {
        advice: "Bring the broker back, or prevent its outage.",
    }
    RepairNetwork: Recovery {
        advice: "Repair the network.",
    }
    RestoreProcess: Recovery {
        advice: "Restart or resume the process, and remove what stopped it.",
    }
    StopGracefully: Application {
        advice: "Let the process close its client before it restarts.",
    }
    RemoveError: Recovery {
        advice: "Remove the cause of the broker's error, and restart a producer that it has ended.",
    }
    AvoidCommand: Recovery {
        advice: "Avoid that operation.",
    }
    WatchBlockedThreads: Setting {
        advice: "To notice a blocked thread, also alert on `waiting-threads` and \
            `buffer-available-bytes`.",
    }

    // === Throughput and capacity ===
    RaiseQuota: Setting {
        advice: "Raise the client's `producer_byte_rate` quota above its load.",
        price: "The brokers must have that capacity to spare.",
    }
    SeparateQuota: Setting {
        advice: "Give the heavy client a `client.id` and a quota of its own.",
        price: "The brokers must have that capacity to spare.",
    }
    AddQuota: Setting {
        advice: "Limit the heavy client with a `producer_byte_rate` quota.",
        price: "That client takes longer.",
    }
    LowerRate: LessTraffic {
        advice: "Lower the send rate",
        further: ", or spread the peak over more time.",
        price: "Fewer records are sent in that time.",
    }
    Compress: Setting {
        advice: "Compress the records with a fast codec.",
        set: ["compression.type?=lz4"],
    }
    NoCompression: Setting {
        advice: "Turn compression off for values that do not compress.",
        set: ["compression.type=none"],
    }
    KeepCodec: Setting {
        advice: "Set `compression.type=producer` on the topic, so that brokers store batches as \
            they are.",
    }
    LargerRequests: Setting {
        advice: "Raise the limit that caps each request.",
    }
    LargerBatches: Setting {
        advice: "Send fewer, larger batches with `linger.ms` and `batch.size`.",
        set: ["linger.ms>=20", "batch.size>=131072"],
    }
    SmallerBatches: Setting {
        advice: "Keep `batch.size` times the number of partitions well below `buffer.memory`.",
        set: ["batch.size<=16384"],
    }
    NoLinger: Setting {
        advice: "Lower `linger.ms`.",
        set: ["linger.ms=0"],
    }
    MoreInFlight: Setting {
        advice: "Allow five requests in flight, with idempotence to keep the order.",
        needs: [Idempotence],
    }
    Asynchronous: Application {
        advice: "Send asynchronously instead of waiting for each acknowledgement.",
        price: "Errors then arrive in callbacks.",
    }
    Poll: Application {
        advice: "Call `rd_kafka_poll()` regularly.",
    }
    FastCallbacks: Application {
        advice: "Move slow work from the delivery callback to another thread.",
    }
    ShareProducer: Application {
        advice: "Reuse one long-lived producer.",
    }
    SocketBuffers: Setting {
        advice: "Let the operating system size the socket buffers of the client and the brokers.",
        set: ["send.buffer.bytes=-1"],
    }
    FetchBuffers: Setting {
        advice: "Set the consumer's `receive.buffer.bytes` and the brokers' \
            `socket.send.buffer.bytes` to -1.",
    }
    ReplicaBuffers: Setting {
        advice: "Set the brokers' `replica.socket.receive.buffer.bytes` and \
            `socket.send.buffer.bytes` to -1.",
    }
    MoreHandlers: Setting {
        advice: "Raise the brokers' `num.io.threads`.",
        price: "The brokers need the CPU for them.",
    }
    SpreadLeaders: Setting {
        advice: "Spread the partition leaders evenly over the brokers.",
    }
    FasterDisks: Hardware {
        advice: "Add disk throughput, with faster disks or more brokers.",
    }
    MoreBandwidth: Hardware {
        advice: "Add network bandwidth",
        further: ", or spread the load over more hosts.",
    }
    MoveCloser: Hardware {
        advice: "Run the producer closer to the brokers.",
    }
    LimitRetention: Setting {
        advice: "Decide how long records must be kept, and then set `retention.ms` or \
            `retention.bytes`, or add disk space. Kafka frees the space of a deleted segment only \
            after `file.delete.delay.ms`.",
    }
    LargerDisk: Hardware {
        advice: "Free or add disk space. If a broker has halted, start it again.",
        price: "The disk fills again unless retention keeps up.",
    }
    LargerHeap: Hardware {
        advice: "Raise the brokers' heap",
        further: ", or lower `producer.id.expiration.ms`.",
    }

    // === Records and keys ===
    LargerRecords: Setting {
        advice: "Raise each size limit that the records exceed",
        further: ", the producer's and the topic's, or store the payload elsewhere.",
        set: ["max.request.size=BYTES"],
    }
    FitBatches: Setting {
        advice: "Keep `batch.size` below the topic's `max.message.bytes`.",
        set: ["batch.size<=16384"],
    }
    EntityKeys: Application {
        advice: "Give each record the key of its entity",
        further: ", or stop compacting the topic.",
        price: "Compaction keeps only the last record of each key, so use real keys.",
    }
    NoCompaction: Weaken {
        advice: "Decide how long records must be kept, because a topic with \
            `cleanup.policy=delete` accepts records without a key, but deletes them by age.",
    }
    SpreadKeyless: Setting {
        advice: "Let the partitioner spread records that need no key: send a null key, not an \
            empty or constant one.",
    }
    DefaultPartitioner: Setting {
        advice: "Remove `partitioner.class`, so that the default partitioner uses every partition.",
    }
    AdaptivePartitioner: Setting {
        advice: "Use the default partitioner of Java client 3.3 or later, which spreads \
            keyless records evenly and avoids a slow broker.",
    }
    AnyRack: Setting {
        advice: "Run producers in every rack",
        further: ", or turn `partitioner.rack.aware` off.",
        price: "Traffic between racks may cost more.",
    }
    RefreshMetadata: Setting {
        advice: "Refresh the metadata more often, so that new partitions are found sooner.",
        set: ["metadata.max.age.ms<=60000"],
    }
    DistinctKeys: Application {
        advice: "Use many distinct keys, and leave the partition to the partitioner.",
        price: "Only records with the same key keep their order.",
    }
    Salt: Application {
        advice: "Salt the hot key",
        further: ", unless the topic is compacted.",
        price: "The records of a salted key lose their order.",
    }
    NoSalt: Application {
        advice: "Do not salt the keys of a compacted topic.",
        price: "The hot key then loads one partition.",
    }
    SameHash: Setting {
        advice: "Use one hash everywhere: librdkafka's `partitioner=murmur2_random` matches \
            Java.",
        price: "On an existing topic this moves keys, so let consumers catch up first.",
    }
    SameSerializer: Application {
        advice: "Serialize the key in the same way in every service.",
        price: "On an existing topic this moves keys, so let consumers catch up first.",
    }
    KeepPartitions: Setting {
        advice: "Keep the partition count of a keyed topic. To grow, copy it to a larger topic, or \
            pause the producers until consumers have caught up.",
    }

    // === Transactions ===
    ExactlyOnce: Application {
        advice: "Write the output and its offsets in one transaction, and read it with \
            `read_committed`.",
        needs: [Idempotence],
    }
    FenceInstances: Setting {
        advice: "Give the instances that do the same work one `transactional.id`",
        further: ", or deduplicate downstream.",
    }
    UniqueTransactionalId: Setting {
        advice: "Give each instance its own `transactional.id`, which stays the same across its \
            restarts.",
        price: "The instances must then work on different input.",
        set: ["transactional.id=NAME-INSTANCE"],
    }
    ExitWhenFenced: Application {
        advice: "Treat fencing as fatal: close the producer and exit, because another instance has \
            taken over.",
    }
    CommitSooner: Application {
        advice: "End each transaction sooner.",
    }
    LargerTransactions: Application {
        advice: "Put more records into each transaction.",
    }
    LongerTransactions: Timer {
        advice: "Raise `transaction.timeout.ms`, at most to the brokers' \
            `transaction.max.timeout.ms`.",
        price: "A dead producer then blocks `read_committed` consumers for longer.",
        set: ["transaction.timeout.ms>=900000"],
    }
    AllowTransactionTimeout: Setting {
        advice: "Raise the brokers' `transaction.max.timeout.ms`",
        further: ", or lower the client's timeout.",
        price: "A dead producer then blocks `read_committed` consumers for longer.",
    }
    ReuseTransactionalId: Setting {
        advice: "Start the successor of a dead producer with the same `transactional.id`, which \
            aborts the open transaction at once.",
    }
    SmallerStateLog: Setting {
        advice: "Fit the replicas of `__transaction_state` to the number of brokers.",
        price: "Transactions then have fewer copies of their state.",
    }
    ShorterTransactions: Setting {
        advice: "Lower `transaction.timeout.ms`",
        further: ", and restart a dead producer with the same `transactional.id`.",
        price: "Every transaction must then end within that time.",
        set: ["transaction.timeout.ms<=10000"],
    }
    KeepTransactionalIds: Setting {
        advice: "Raise the brokers' `transactional.id.expiration.ms` above the longest idle \
            time",
        further: ", and create a new producer.",
    }
    VerifyTransactions: Setting {
        advice: "Let brokers verify transactional writes, which needs Kafka 3.6.",
        price: "A transaction that already hangs still needs `kafka-transactions.sh abort`.",
    }
    AbortHanging: Setting {
        advice: "Run `kafka-transactions.sh find-hanging` and `abort`, and then send any committed \
            records of it again.",
    }

    // === Consumers ===
    MoreConsumers: Application {
        advice: "Add consumers, up to one for each partition.",
    }
    MorePartitions: Application {
        advice: "Add partitions, and a consumer for each.",
        price: "On an existing topic this moves keys, so let consumers catch up first.",
    }
    FasterConsumers: Application {
        advice: "Speed up the consumers' processing.",
    }
    LargerFetches: Setting {
        advice: "Raise `max.partition.fetch.bytes` and `fetch.max.bytes`.",
        needs: [FetchBuffers],
    }
    FewerConsumers: Application {
        advice: "Remove consumers or add partitions",
        further: ", unless the idle members are standbys.",
    }
    ShorterPolls: Setting {
        advice: "Lower `max.poll.records`, so that members rejoin a rebalance sooner.",
    }
    CommitOffsetsSooner: Setting {
        advice: "Commit offsets more often, or allow for one commit interval in the limit.",
    }
    SmallerPolls: Setting {
        advice: "Lower `max.poll.records`, so that one poll is processed within \
            `max.poll.interval.ms`.",
        set: ["max.poll.records<=100", "max.poll.interval.ms>=600000"],
    }
    StaticMembership: Setting {
        advice: "Give each consumer its own stable `group.instance.id`, so that a restart within \
            `session.timeout.ms` causes no rebalance.",
        price: "A member's partitions are not read while it restarts.",
        set: ["group.instance.id=INSTANCE"],
    }
    ShorterSession: Setting {
        advice: "Notice a dead consumer sooner with `session.timeout.ms`.",
        price: "A consumer that merely pauses for the shorter timeout then causes a rebalance too.",
    }
    FindNewPartitions: Setting {
        advice: "Let consumers find new partitions sooner, and read them from the start.",
        set: ["metadata.max.age.ms<=5000", "auto.offset.reset=earliest"],
    }
    ResetEarliest: Setting {
        advice: "Start a partition without a valid offset at its earliest record.",
        set: ["auto.offset.reset=earliest"],
    }
    LongerRetention: Setting {
        advice: "Keep records for longer than consumers can lag, with `retention.ms` and \
            `retention.bytes`.",
        price: "The brokers need the disk space.",
    }
}
