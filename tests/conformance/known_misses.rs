//! The conformance values known to be outside their tolerance. `conformance/results.md`
//! publishes each one, which also pins it: the page goes stale if the simulated value changes. The
//! other values of a case must still agree.

/// An explanation, and the `(probe/case, value)` pairs that it covers.
pub const KNOWN_MISSES: &[(&str, &[(&str, &str)])] = &[
    (
        "A real leader counts an ISR change only if it receives the `AlterPartition` response \
         before it receives the new metadata. On a real broker that is not the active controller, \
         either can arrive first. In kdrill, the response always arrives first.",
        &[(
            "exporter/recovered/jmx/2",
            "kafka_server_replicamanager_isrexpandspersec",
        )],
    ),
    (
        "A controlled shutdown is faster and cleaner in kdrill than on a real broker. The \
         recorded times include signal handling, shutdown hooks and metadata log writes. Some \
         recorded runs also had duplicates or reordering that no simulated run shows.",
        &[
            ("failover/isr-shutdown", "time to ISR shrink, ms"),
            ("failover/isr-shutdown", "longest gap between acks, ms"),
            ("failover/shutdown/acks-0", "longest gap between acks, ms"),
            ("failover/shutdown/acks-1", "longest gap between acks, ms"),
            ("failover/shutdown/acks-all", "longest gap between acks, ms"),
            (
                "failover/shutdown/acks-all-idempotent",
                "longest gap between acks, ms",
            ),
            ("failover/shutdown/acks-1", "out of order (nonzero runs)"),
            ("failover/shutdown/acks-all", "duplicated (nonzero runs)"),
            ("failover/shutdown/leader", "time to new leader, ms"),
        ],
    ),
    (
        "A leader crash duplicates fewer records in kdrill than in the recordings. With acks=1, a \
         crash of the active controller loses more records in kdrill than in the recordings. The \
         cause of these differences is not known.",
        &[
            (
                "failover/crash-of-controller/acks-1",
                "acknowledged and lost (nonzero runs)",
            ),
            (
                "failover/crash-of-controller/acks-all",
                "duplicated (nonzero runs)",
            ),
            ("failover/crash/acks-all", "duplicated (nonzero runs)"),
        ],
    ),
    (
        "A slow follower rejoins the ISR sooner in kdrill than in the recording. In the \
         recording, a proxy delays the follower's fetches, whereas the simulation cuts the link.",
        &[("failover/isr-slow", "time to full ISR, ms")],
    ),
    (
        "After one kind of connection reset, the median simulated run finishes later than the \
         median recorded run. The real broker's request time and connection setup time were not \
         recorded.",
        &[(
            "retries-live/reset-after-acks-all-in-flight-5",
            "last callback, ms",
        )],
    ),
    (
        "With the round-robin partitioner, batches are smaller in kdrill than in the recordings. \
         The probable reason is that the real partitioner visits partitions in hash map order.",
        &[
            ("sticky/exact-far-round-robin", "batch-size-avg"),
            ("sticky/exact-uniform-round-robin", "batch-size-avg"),
        ],
    ),
    (
        "The simulated latencies of transaction calls and of consumers differ from the recorded \
         latencies by milliseconds to tens of milliseconds. The recorded values include the \
         processing time of the machine that made the recording, which kdrill does not model.",
        &[
            ("transactions/java-1/back-to-back", "first produce, ms"),
            ("transactions/rdkafka/back-to-back", "first produce, ms"),
            ("transactions/rdkafka/back-to-back", "second produce, ms"),
            ("transactions/rdkafka/back-to-back", "commit, ms"),
            (
                "transactions/java-1/readers",
                "read_uncommitted latency, ms",
            ),
            ("transactions/java-1/readers", "read_committed latency, ms"),
            (
                "transactions/java-2/readers",
                "read_uncommitted latency, ms",
            ),
            ("transactions/java-2/readers", "read_committed latency, ms"),
            (
                "transactions/rdkafka/readers",
                "read_uncommitted latency, ms",
            ),
            ("transactions/rdkafka/readers", "read_committed latency, ms"),
        ],
    ),
    (
        "In a controlled shutdown, a simulated broker exits as soon as other brokers lead its \
         partitions. Without controlled shutdown, it exits at once. A real broker needs another 1 \
         to 2 s to stop its threads and its JVM.",
        &[
            ("disks/controlled-shutdown-false", "time to exit, s"),
            ("disks/controlled-shutdown-true", "time to exit, s"),
        ],
    ),
    (
        "In kdrill, log recovery takes a fixed time per byte. A real broker also spends time on \
         each batch, so it takes longer to recover a segment of small batches.",
        &[("disks/recovery-128-mib-1-per-batch", "recovery time, ms")],
    ),
    (
        "While authentication fails, each send() blocks until the next authentication attempt has \
         failed. The real attempts took longer than the simulated attempts, probably because of \
         cryptography on a busy machine, which kdrill does not model. In the same period, more \
         calls of send() therefore fail in kdrill.",
        &[("security/scram-late-no-idempotence-java", "failed")],
    ),
    (
        "The real kafka-acls.sh and kdrill's simulated tool reject these commands for the same \
         reason, but their error messages are worded differently.",
        &[
            ("security/tool-028-bad-principal", "output"),
            ("security/tool-034-unknown-option", "output"),
            ("security/tool-038-no-authorizer-remove", "output"),
        ],
    ),
    (
        "With a TCP segmentation offload size of 64 KiB, the real kernel in these recordings lets \
         a 1 MB write overfill the socket's send buffer. kdrill's model follows a different \
         recording, `send-buffers`, in which a write does not overfill the buffer. The case \
         without offload misses by almost as much, and the reason for that is not known.",
        &[
            ("throughput/calibration/consumer-auto", "records per second"),
            ("throughput/calibration/send-512k", "records per second"),
            ("throughput/calibration/send-default", "records per second"),
            (
                "throughput/calibration/send-default-no-offload",
                "records per second",
            ),
            (
                "throughput/grid/java-100ms-1m-5-send-256k-receive-1m",
                "records per second",
            ),
        ],
    ),
    (
        "A real send buffer of 32 KiB carries less data per round trip than kdrill's formula \
         predicts. The formula was not calibrated with any buffer this small.",
        &[(
            "throughput/grid/java-40ms-128k-5-send-32k",
            "records per second",
        )],
    ),
    (
        "The size of the request is within 0.1% of the size of four TCP receive windows. Sending \
         the request takes four round trips in kdrill and five in the recording.",
        &[("throughput/grid/java-50ms-512k-1", "records per second")],
    ),
    (
        "kdrill's compression speeds are those of native libraries on a fast desktop core. The \
         recording ran on shared virtual cores, and its times include the time that each client \
         spends copying data. The codecs rank in the same order of speed in kdrill and in the \
         recording.",
        &[
            ("threads/compression/java-lz4", "added ns per byte"),
            ("threads/compression/java-zstd", "added ns per byte"),
            ("threads/compression/librdkafka-gzip", "added ns per byte"),
            ("threads/compression/librdkafka-lz4", "added ns per byte"),
            ("threads/compression/librdkafka-snappy", "added ns per byte"),
            ("threads/compression/librdkafka-zstd", "added ns per byte"),
        ],
    ),
    (
        "The simulated value is the time that the newest request in the queue still has to wait \
         for a request handler. A simulated handler never waits for a CPU core, whereas the real \
         broker ran on shared cores.",
        &[("threads/handlers/1", "RequestQueueTimeMs")],
    ),
    (
        "In kdrill, every producer id uses the same amount of heap. A real broker needs more for \
         each of the producer's last five batches.",
        &[("threads/producer-ids/heap-5", "heap bytes per producer id")],
    ),
    (
        "Random choices decide the outcome of these scenarios: when a client rebootstraps after \
         its connections are refused, which brokers the client is already connected to, and how \
         long its backoffs are. Each case was also simulated with eight other seeds, and agrees \
         with the recording for at least half of them.",
        &[
            ("scenarios/refused-rebootstrap-java", "app: failed"),
            (
                "scenarios/refused-rebootstrap-java",
                "app: first refused send, s",
            ),
            ("scenarios/quota-expiry-rdkafka", "app: acknowledged"),
            ("scenarios/quota-expiry-rdkafka", "app: failed"),
            ("scenarios/reassign-refused-rdkafka", "app: failed"),
            ("scenarios/password-transaction-java", "app: acknowledged"),
            ("scenarios/password-transaction-java", "app: failed"),
            (
                "scenarios/password-transaction-java",
                "app: first failed callback, s",
            ),
            (
                "scenarios/password-transaction-java",
                "app: first failed call, s",
            ),
            ("scenarios/password-transaction-java", "app: errors"),
            ("scenarios/password-transaction-java", "COMMIT markers"),
            ("scenarios/password-transaction-java", "ABORT markers"),
            ("scenarios/password-transaction-java", "log end of orders"),
        ],
    ),
    (
        "The random lengths of the backoffs decide whether a batch of 75 records is acknowledged \
         just before it would expire. The batch is acknowledged in the recordings. In kdrill, it \
         is acknowledged with 22 of 31 seeds, but not with the seed of these cases.",
        &[
            ("scenarios/move-lagging-3.8", "app: failed"),
            ("scenarios/move-lagging-3.8", "failed but stored"),
            ("scenarios/move-lagging-4.1", "app: failed"),
            ("scenarios/move-lagging-4.1", "failed but stored"),
            ("scenarios/move-lagging-4.2", "app: failed"),
            ("scenarios/move-lagging-4.2", "failed but stored"),
        ],
    ),
    (
        "A real Kafka tool takes a few tenths of a second to run its command. In the recording, \
         the first failed message therefore expires just after one of librdkafka's timeout scans, \
         whereas in kdrill it expires at that scan. If the simulated command runs 0.2 s later, \
         the simulated errors agree with the recording.",
        &[(
            "scenarios/min-isr-transaction-timeout-rdkafka",
            "app: errors",
        )],
    ),
    (
        "A real `commitTransaction()` fails about 0.4 s after its batch expires, whereas the \
         simulated call fails at once. The next transaction therefore expires just before the end \
         of the simulated run, but would expire just after the end of the real run.",
        &[
            ("scenarios/crash-restart-offline-java", "app: failed"),
            ("scenarios/crash-restart-offline-java", "ABORT markers"),
        ],
    ),
    (
        "The real client learns that the topic was deleted before it sends the last batch, so \
         that batch fails when the transaction is aborted. The simulated client has usually sent \
         the batch by then, so the batch expires instead.",
        &[
            ("scenarios/recreate-transaction-java", "app: errors"),
            (
                "scenarios/recreate-transaction-java",
                "app: first failed callback, s",
            ),
        ],
    ),
    (
        "Real brokers apply a leader change at different times, so the old leader can acknowledge \
         a record that the new leader never fetches. kdrill loses no record in this way, and \
         raises the warning `handover-loss-risk` instead.",
        &[("scenarios/rolling-acks-1-java", "acknowledged but lost")],
    ),
    (
        "This scenario has `max.in.flight=1`, keys that repeat in a cycle, and a constant \
         round-trip time of 200 ms. Under these conditions, the simulated librdkafka client \
         rotates through the partitions in a repeating pattern that starves some of them. With a \
         round-trip time of 205 ms, the simulated latency agrees with the recording.",
        &[(
            "scenarios/rotation-rdkafka",
            "app: p99 latency by record, ms",
        )],
    ),
    (
        "These values vary between the real runs. Each simulated value lies within or near the \
         range of the real values, but no single real run agrees with the simulation in all of \
         its values.",
        &[
            (
                "scenarios/delay-timeout-duplicates-java",
                "app: acknowledged",
            ),
            ("scenarios/grow-in-crash-rdkafka", "failed but stored"),
            ("scenarios/quota-large-rdkafka", "failed but stored"),
            ("scenarios/flush-each-rdkafka", "app: acknowledged"),
            ("scenarios/flush-each-rdkafka", "log end of orders"),
        ],
    ),
    (
        "In the recording of this scenario, a proxy slows the link. When the client closes a \
         connection, the proxy has already received that connection's requests, and forwards them \
         all to the broker. The `slow-link` probe limits the rate of a network interface instead. \
         In that probe, as in kdrill, only the next request reaches the broker.",
        &[
            ("scenarios/slow-link-java", "failed but stored"),
            ("scenarios/slow-link-java", "log end of orders"),
        ],
    ),
    (
        "After a timeout on a saturated link, the client closes its connection and opens a new \
         one. In kdrill, the first Produce request on the new connection waits for the last \
         request on the closed connection. On a real network, the two connections share the link.",
        &[("slow-link/java-16k-5-timeout", "request latency, ms")],
    ),
    (
        "A few records are in flight when the fault happens. Their number differs between kdrill \
         and the recording by a factor of about three. The cause is not known.",
        &[
            ("scenarios/acks-0-crash-rdkafka", "acknowledged but lost"),
            ("scenarios/timeout-offline-3.9", "failed but stored"),
        ],
    ),
    (
        "With acks=0, after a link has become slow, delivery reports stop sooner in kdrill than \
         in the recording. In the recording, a proxy limits the link's rate, and the proxy's \
         receive buffer still accepts data at full speed.",
        &[(
            "scenarios/acks-0-small-writes-rdkafka",
            "app: longest gap between acknowledgements, s",
        )],
    ),
    (
        "The third transaction begins 5 s before a quota is lifted, so the transaction ends close \
         to its timeout. It commits in kdrill, but it timed out in three of four recorded runs.",
        &[("scenarios/quota-rebuild-rdkafka", "ABORT markers")],
    ),
];

/// Whether a value is a known miss.
pub fn contains(case: &str, name: &str) -> bool {
    KNOWN_MISSES
        .iter()
        .any(|(_, misses)| misses.contains(&(case, name)))
}
