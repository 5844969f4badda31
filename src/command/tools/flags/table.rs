//! Table of the real Kafka CLI tools' flags that kdrill ignores, or rejects with a reason.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Treatment {
    /// Passed to the grammar. With `takes_text`, the next word is its value.
    Parsed {
        takes_text: bool,
    },
    /// Dropped, because it cannot change a simulated outcome.
    Ignored,
    IgnoredWithValue,
    NotSimulated,
    /// Kafka has removed it; the text names the replacement.
    Outdated(&'static str),
    Help,
    Version,
}

use Treatment::{Help, Ignored, IgnoredWithValue, NotSimulated, Outdated, Version};

/// Flags or subcommands, separated by spaces.
type Rows = &'static [(&'static str, Treatment)];

const USE_BOOTSTRAP_SERVER: Treatment = Outdated("use --bootstrap-server");

const KAFKA: Rows = &[
    ("--help -h", Help),
    ("--version", Version),
    (
        "--bootstrap-server --command-config --stdin",
        IgnoredWithValue,
    ),
    ("--zookeeper --zk-tls-config-file", USE_BOOTSTRAP_SERVER),
];

const KCAT: Rows = &[
    ("--help -h", Help),
    ("-b -F -m -d", IgnoredWithValue),
    ("-v -u -E -O", Ignored),
    ("-G -H -l -T -s -r -V", NotSimulated),
];

const BY_TOOL: &[(&str, Rows)] = &[
    (
        "kafka-acls.sh",
        &[
            ("--delegation-token --user-principal", NotSimulated),
            ("--authorizer --authorizer-properties", USE_BOOTSTRAP_SERVER),
        ],
    ),
    (
        "kafka-cluster.sh",
        &[
            ("-b -c --config --bootstrap-controller", IgnoredWithValue),
            ("list-endpoints unregister", NotSimulated),
        ],
    ),
    (
        "kafka-features.sh",
        &[(
            "disable downgrade feature-dependencies upgrade version-mapping",
            NotSimulated,
        )],
    ),
    (
        "kafka-configs.sh",
        &[
            ("--bootstrap-controller", IgnoredWithValue),
            (
                "--add-config-file --broker-logger --client-metrics --group --ip --ip-defaults",
                NotSimulated,
            ),
        ],
    ),
    (
        "kafka-console-consumer.sh",
        &[
            ("--consumer.config", IgnoredWithValue),
            ("--skip-message-on-error", Ignored),
            ("--key-deserializer --value-deserializer", IgnoredWithValue),
            (
                "--enable-systest-events --formatter --formatter-config",
                NotSimulated,
            ),
            ("--whitelist", Outdated("use --include")),
            ("--new-consumer", Outdated("remove the flag")),
        ],
    ),
    (
        "kafka-console-producer.sh",
        &[
            ("--producer.config", IgnoredWithValue),
            ("--line-reader --reader-config", NotSimulated),
            ("--broker-list", USE_BOOTSTRAP_SERVER),
        ],
    ),
    (
        "kafka-consumer-groups.sh",
        &[
            ("--timeout", IgnoredWithValue),
            ("--type --validate-regex", NotSimulated),
            ("--new-consumer", Outdated("remove the flag")),
        ],
    ),
    (
        "kafka-dump-log.sh",
        &[
            ("--max-message-size", IgnoredWithValue),
            (
                "--cluster-metadata-decoder --index-sanity-check --key-decoder-class --max-bytes \
                 --offsets-decoder --remote-log-metadata-decoder --share-group-state-decoder \
                 --skip-record-metadata --transaction-log-decoder --value-decoder-class \
                 --verify-index-only",
                NotSimulated,
            ),
        ],
    ),
    (
        "kafka-get-offsets.sh",
        &[
            ("--exclude-internal-topics", Ignored),
            ("--broker-list", USE_BOOTSTRAP_SERVER),
        ],
    ),
    (
        "kafka-leader-election.sh",
        &[("--admin.config", IgnoredWithValue)],
    ),
    (
        "kafka-metadata-quorum.sh",
        &[
            ("--human-readable", Ignored),
            ("add-controller remove-controller", NotSimulated),
        ],
    ),
    (
        "kafka-producer-perf-test.sh",
        &[
            ("--producer.config", IgnoredWithValue),
            (
                "--payload-delimiter --payload-file --payload-monotonic \
                 --transaction-duration-ms --transactional-id --warmup-records",
                NotSimulated,
            ),
        ],
    ),
    (
        "kafka-reassign-partitions.sh",
        &[
            (
                "--bootstrap-controller --replica-alter-log-dirs-throttle --timeout",
                IgnoredWithValue,
            ),
            ("--disallow-replication-factor-change", NotSimulated),
        ],
    ),
    (
        "kafka-topics.sh",
        &[
            ("--partition-size-limit-per-response", IgnoredWithValue),
            ("--topic-id", NotSimulated),
            (
                "--delete-config",
                Outdated("use kafka-configs.sh --alter --topic TOPIC --delete-config KEY"),
            ),
        ],
    ),
    (
        "kafka-transactions.sh",
        &[("--transactional-id-pattern", NotSimulated)],
    ),
];

/// The listed flags of a tool, by its canonical name.
pub(super) fn flags(tool: &str) -> impl Iterator<Item = (&'static str, Treatment)> {
    let shared = if tool == "kcat" { KCAT } else { KAFKA };
    let own = BY_TOOL.iter().filter(move |(name, _)| *name == tool);
    let rows = own.flat_map(|(_, rows)| *rows).chain(shared);
    rows.flat_map(|&(names, treatment)| names.split(' ').map(move |name| (name, treatment)))
}
