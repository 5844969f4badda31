//! The conformance values known to be outside their tolerance. `docs/explanation/conformance.md`
//! publishes each one, which also pins it: the page goes stale if the simulated value changes. The
//! other values of a case must still agree.

/// An explanation, and the `(probe/case, value)` pairs that it covers.
pub const KNOWN_MISSES: &[(&str, &[(&str, &str)])] = &[
    (
        "Kafka counts an ISR change only if the `AlterPartition` response reaches the leader before \
         the new metadata. On a broker that is not the active controller, either can come first; \
         in the simulator the response always does.",
        &[(
            "exporter/recovered/jmx/2",
            "kafka_server_replicamanager_isrexpandspersec",
        )],
    ),
    (
        "A controlled shutdown is faster and cleaner in the simulator. The recorded times \
         include signal handling, shutdown hooks and metadata log writes. Some recorded runs \
         also had duplicates or reordering that no simulated run shows.",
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
        "A leader crash duplicates fewer records than recorded, and a crash of the active \
         controller loses more with acks=1. The cause is not known.",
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
        "A slow follower rejoins the ISR sooner than recorded. The recording delays fetches in \
         a proxy, whereas the simulation cuts the link.",
        &[("failover/isr-slow", "time to full ISR, ms")],
    ),
    (
        "After one kind of connection reset, the median run finishes later than recorded. The \
         real broker's request time and connection setup time were not recorded.",
        &[(
            "retries-live/reset-after-acks-all-in-flight-5",
            "last callback, ms",
        )],
    ),
    (
        "Round-robin batches are smaller than recorded, probably because the real partitioner \
         visits partitions in hash map order.",
        &[
            ("sticky/exact-far-round-robin", "batch-size-avg"),
            ("sticky/exact-uniform-round-robin", "batch-size-avg"),
        ],
    ),
    (
        "Transaction call and consumer latencies differ by milliseconds to tens of \
         milliseconds. The recorded values include the recording machine's processing time, \
         which is not modelled.",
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
        "A simulated broker exits as soon as its leaders have moved, or at once without \
         controlled shutdown. A real one needs another 1 to 2 s to stop its threads and its JVM.",
        &[
            ("disks/controlled-shutdown-false", "time to exit, s"),
            ("disks/controlled-shutdown-true", "time to exit, s"),
        ],
    ),
    (
        "Simulated log recovery costs time per byte. Real recovery also costs time per batch, so \
         a segment of small batches takes longer.",
        &[("disks/recovery-128-mib-1-per-batch", "recovery time, ms")],
    ),
    (
        "While authentication fails, each send() blocks until the next attempt has failed. The \
         recorded attempts took longer, probably because of cryptography on a busy machine, which \
         is not modelled. More simulated calls therefore fail in the same time.",
        &[("security/scram-late-no-idempotence-java", "failed")],
    ),
    (
        "kafka-acls.sh rejects these commands for the same reason, but in other words.",
        &[
            ("security/tool-028-bad-principal", "output"),
            ("security/tool-034-unknown-option", "output"),
            ("security/tool-038-no-authorizer-remove", "output"),
        ],
    ),
    (
        "With 64 KiB segmentation offload, the recorded kernel lets a 1 MB write overfill the \
         send buffer. The model follows the send-buffers recording, in which it does not.",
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
        "A 32 KiB send buffer carries less per round trip than the formula gives. No buffer \
         this small was used for calibration.",
        &[(
            "throughput/grid/java-40ms-128k-5-send-32k",
            "records per second",
        )],
    ),
    (
        "The request is within 0.1% of four receive windows. It takes four round trips in the \
         model and five in the recording.",
        &[("throughput/grid/java-50ms-512k-1", "records per second")],
    ),
    (
        "The compression table is for a fast desktop core and native libraries. The recording \
         ran on shared virtual cores, and includes each client's copying. The order of the \
         codecs agrees.",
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
        "The simulated value is the remaining wait of the newest queued request, and its \
         handler never waits for a core.",
        &[("threads/handlers/1", "RequestQueueTimeMs")],
    ),
    (
        "Every producer id costs the same heap. A real one grows with each of its last five \
         batches.",
        &[("threads/producer-ids/heap-5", "heap bytes per producer id")],
    ),
    (
        "Random choices decide the outcome: when a refused client rebootstraps, which brokers it is \
         already connected to, and the backoffs. Each of these agrees with at least half of eight \
         other seeds.",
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
        "The backoffs decide whether a batch of 75 records is acknowledged just before it expires. \
         It is in the recordings, and with 22 of 31 seeds.",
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
        "A real tool takes a few tenths of a second, so the first failed message expires just after \
         a timeout scan instead of at it. With the command 0.2 s later, the simulated errors agree.",
        &[(
            "scenarios/min-isr-transaction-timeout-rdkafka",
            "app: errors",
        )],
    ),
    (
        "A real `commitTransaction()` fails about 0.4 s after its batch expires, and the simulated one \
         at once. The next transaction therefore expires just before the run ends, not just after.",
        &[
            ("scenarios/crash-restart-offline-java", "app: failed"),
            ("scenarios/crash-restart-offline-java", "ABORT markers"),
        ],
    ),
    (
        "The real client learns of the deletion before it sends the last batch, which the abort then \
         fails. The simulated one has usually sent it, so it expires.",
        &[
            ("scenarios/recreate-transaction-java", "app: errors"),
            (
                "scenarios/recreate-transaction-java",
                "app: first failed callback, s",
            ),
        ],
    ),
    (
        "Real brokers apply a leader change at different times, so the old leader can acknowledge a \
         record that the new one never fetches. kdrill loses none, and raises `handover-loss-risk`.",
        &[("scenarios/rolling-acks-1-java", "acknowledged but lost")],
    ),
    (
        "With `max.in.flight=1`, cycling keys and an exact round trip, librdkafka's simulated \
         partition rotation repeats itself and starves some partitions. With 205 ms in place of \
         200 ms, it agrees.",
        &[(
            "scenarios/rotation-rdkafka",
            "app: p99 latency by record, ms",
        )],
    ),
    (
        "These values vary between the real runs. The simulated one lies within or near their range, \
         but no single run agrees as a whole.",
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
        "The player's proxy has already received the requests of a closed connection, and forwards \
         them all. On the limited interface of the slow-link probe, only the next one arrives, as in \
         the model.",
        &[
            ("scenarios/slow-link-java", "failed but stored"),
            ("scenarios/slow-link-java", "log end of orders"),
        ],
    ),
    (
        "After a timeout on a saturated link, the first Produce request of the simulated client's new \
         connection waits for the last request of the closed one. Real connections share the link.",
        &[("slow-link/java-16k-5-timeout", "request latency, ms")],
    ),
    (
        "A few records are in flight at a fault, and their number differs by a factor of about three. \
         The cause is not known.",
        &[
            ("scenarios/acks-0-crash-rdkafka", "acknowledged but lost"),
            ("scenarios/timeout-offline-3.9", "failed but stored"),
        ],
    ),
    (
        "With acks=0, delivery reports stop sooner than recorded after a link has become slow. The \
         recording limits the link in a proxy, whose receive buffer takes data at full speed.",
        &[(
            "scenarios/acks-0-small-writes-rdkafka",
            "app: longest gap between acknowledgements, s",
        )],
    ),
    (
        "A third transaction begins 5 s before a quota is lifted, so it ends close to its timeout. \
         It commits in the simulator, and timed out in three of four recorded runs.",
        &[("scenarios/quota-rebuild-rdkafka", "ABORT markers")],
    ),
];

/// Whether a value is a known miss.
pub fn contains(case: &str, name: &str) -> bool {
    KNOWN_MISSES
        .iter()
        .any(|(_, misses)| misses.contains(&(case, name)))
}
