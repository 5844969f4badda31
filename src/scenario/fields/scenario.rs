//! Scenario file schema of the run settings, cluster, brokers, links, topics, quotas and timeline.

use super::challenge::CHALLENGE;
use super::host::{
    ACL, DISK_SIZE, DISK_USED, HEAP_SIZE, HEAP_USED, HOST_BANDWIDTH, IDLE_TIMEOUT, RECOVERY_RATE,
};
use super::lesson::LESSON;
use super::narration::{NARRATION, VIEW};
use super::portable::PORTABLE;
use super::prometheus::PROMETHEUS;
use super::shell::SHELL;
use super::{
    ALERT, BYTE_RATE, CONFIG_FILE, CONFIG_FORMAT, CONFIG_SECTION, CONSUMER, DURATION, ESCALATION,
    EXPECT, Field, Kind, Merge, PRODUCER, Presence, REHEARSAL, SHARE, STEP, TableSpec, VICTORY,
    default, optional, required, tables,
};
use crate::sim::config::{BROKERS_MAX, PARTITIONS_MAX};

pub(crate) const REQUEST_TIME_DEFAULT: &str = "100us";
pub(crate) const RTT_DEFAULT: &str = "1ms";

const BROKER_ID: Kind = Kind::Whole(0, i32::MAX as i128);

/// The top-level keys of a scenario file.
pub(crate) static ROOT: TableSpec = TableSpec {
    name: "the scenario",
    help: "The top level of a scenario file",
    fields: &[
        EXTENDS,
        optional(
            "set",
            Kind::List(&Kind::Text),
            "overrides applied after `extends`, as with `--set`: \
             \"producer.trips.load.1.rate=500\"",
        ),
        required(
            "scenario",
            Kind::Table(&SCENARIO),
            "title, duration and other run settings",
        ),
        Field {
            presence: Presence::Unless("broker"),
            ..required(
                "cluster",
                Kind::Table(&CLUSTER),
                "broker and network defaults",
            )
        },
        optional(
            "broker",
            Kind::Tables(&BROKER, Merge::By("id")),
            "per-broker overrides",
        ),
        optional(
            "link",
            Kind::Tables(&LINK, Merge::By("between")),
            "per-link network overrides",
        ),
        optional(
            "topic",
            Kind::Tables(&TOPIC, Merge::By("name")),
            "topics that exist at the start",
        ),
        required(
            "producer",
            Kind::Tables(&PRODUCER, Merge::By("name")),
            "producers and their workloads",
        ),
        optional(
            "consumer",
            Kind::Tables(&CONSUMER, Merge::By("name")),
            "consumer group members",
        ),
        tables("quota", &QUOTA, "producer quotas"),
        tables("acl", &ACL, "access control lists"),
        tables(
            "timeline",
            &TIMELINE,
            "scheduled faults and operator commands",
        ),
        tables("expect", &EXPECT, "assertions about the run"),
        optional(
            "rehearsal",
            Kind::Table(&REHEARSAL),
            "briefing, root cause and solution of a rehearsal",
        ),
        tables("alert", &ALERT, "alerting rules"),
        tables("step", &STEP, "playbook steps, shown during a rehearsal"),
        tables(
            "escalation",
            &ESCALATION,
            "what other teams do when the operator of a rehearsal asks them",
        ),
        tables(
            "victory",
            &VICTORY,
            "recovery conditions that win a rehearsal",
        ),
        optional(
            "portable",
            Kind::Table(&PORTABLE),
            "how `--on` applies the incident to another scenario",
        ),
        optional(
            "prometheus",
            Kind::Table(&PROMETHEUS),
            "Prometheus rule files and metric naming",
        ),
        optional(
            "shell",
            Kind::Table(&SHELL),
            "host names, variables and aliases",
        ),
        optional("view", Kind::Table(&VIEW), "how the dashboard opens"),
        tables("narration", &NARRATION, "captions that explain the run"),
        optional(
            "lesson",
            Kind::Table(&LESSON),
            "the measure and suggestions of the result dialog",
        ),
        optional(
            "challenge",
            Kind::Table(&CHALLENGE),
            "story, question and rules of an exercise for `kdrill learn`",
        ),
    ],
};

const EXTENDS: Field = optional(
    "extends",
    Kind::Path,
    "path or built-in name of a base scenario. Tables merge by key; producers, topics and \
     consumers by name, brokers by id, and links by endpoints. Arrays of load, script, quota, \
     acl, timeline, expect, alert, step, victory and narration replace those of the base",
);

pub(crate) static SCENARIO: TableSpec = TableSpec {
    name: "[scenario]",
    help: "Run settings",
    fields: &[
        EXTENDS,
        default("format", Kind::Whole(1, 1), "1", "scenario format version"),
        optional(
            "title",
            Kind::Text,
            "short title; the file's name by default",
        ),
        optional(
            "description",
            Kind::Text,
            "one paragraph on what the scenario demonstrates",
        ),
        optional(
            "level",
            Kind::Word(&["beginner", "intermediate", "advanced"]),
            "Kafka experience that the scenario assumes",
        ),
        required("duration", DURATION, "length of the run in simulated time"),
        default(
            "seed",
            Kind::Whole(0, u64::MAX as i128),
            "1",
            "random seed; the same seed gives the same run",
        ),
        default(
            "kafka",
            Kind::Version,
            "4.3",
            "Kafka version of the brokers, and the default for Java clients",
        ),
        default(
            "start",
            Kind::Instant,
            "2026-01-01T00:00:00Z",
            "simulated wall-clock time at the start of the run",
        ),
        default("sample", DURATION, "100ms", "metric sampling interval"),
        default(
            "blind",
            Kind::Flag,
            "false",
            "hide the title, timeline and root cause of a rehearsal until its debrief",
        ),
        optional(
            "focus",
            Kind::List(&Kind::Text),
            "producer tables and consumer groups to simulate exactly; the others only load the \
             brokers. All are exact by default",
        ),
    ],
};

pub(crate) static CLUSTER: TableSpec = TableSpec {
    name: "[cluster]",
    help: "Broker and network defaults",
    fields: &[
        optional(
            "brokers",
            Kind::Whole(1, BROKERS_MAX as i128),
            "number of brokers, with ids from 1; omit it to define each broker in a [[broker]] \
             table",
        ),
        optional(
            "link",
            Kind::Table(&LINK_DEFAULT),
            "default settings of all network links",
        ),
        optional(
            "append-rate",
            BYTE_RATE,
            "disk write throughput per broker, shared by leader and follower appends; unlimited \
             by default",
        ),
        default(
            "request-time",
            DURATION,
            REQUEST_TIME_DEFAULT,
            "time that a Produce request occupies a request handler; other requests take no time",
        ),
        DISK_SIZE,
        DISK_USED,
        RECOVERY_RATE,
        HEAP_SIZE,
        HEAP_USED,
        HOST_BANDWIDTH,
        CONFIG_FILE,
        CONFIG_FORMAT,
        CONFIG_SECTION,
        optional("config", Kind::Kafka, "Kafka broker properties"),
        optional(
            "transaction-version",
            Kind::Whole(1, 2),
            "finalized `transaction.version` feature, which selects the transaction protocol of \
             clients from 4.0; by default 2, or 1 for brokers before 4.0",
        ),
        default(
            "next-producer-id",
            Kind::Whole(0, (i64::MAX / 2) as i128),
            "0",
            "first producer id that the controller assigns",
        ),
        optional(
            "controllers",
            Kind::List(&BROKER_ID),
            "ids of brokers with process.roles=broker,controller; the first starts as the \
             active controller. By default, controllers are dedicated nodes that never fail",
        ),
        optional(
            "moved-leader",
            Kind::Word(&["named", "unnamed"]),
            "whether a NOT_LEADER_OR_FOLLOWER response names the current leader (KIP-951); by \
             default it does from Kafka 3.7",
        ),
    ],
};

static BROKER: TableSpec = TableSpec {
    name: "[[broker]]",
    help: "One broker. Omitted keys default to those of [cluster]",
    fields: &[
        required("id", BROKER_ID, "the broker's `node.id`"),
        optional("rack", Kind::Name, "the broker's `broker.rack`"),
        optional("append-rate", BYTE_RATE, "disk write throughput"),
        optional(
            "request-time",
            DURATION,
            "processing time per Produce request",
        ),
        DISK_SIZE,
        DISK_USED,
        RECOVERY_RATE,
        HEAP_SIZE,
        HEAP_USED,
        HOST_BANDWIDTH,
        CONFIG_FILE,
        CONFIG_FORMAT,
        CONFIG_SECTION,
        optional("config", Kind::Kafka, "Kafka broker properties"),
    ],
};

/// Fields of a link, with its defaults.
static LINK_DEFAULT: TableSpec = TableSpec {
    name: "link = { … }",
    help: "Network settings of every link without a [[link]] table",
    fields: &[
        default("rtt", DURATION, RTT_DEFAULT, "round-trip time"),
        default(
            "jitter",
            DURATION,
            "0s",
            "maximum random extra delay per message",
        ),
        default(
            "bandwidth",
            BYTE_RATE,
            "1Gbit/s",
            "bandwidth in each direction",
        ),
        default(
            "loss",
            SHARE,
            "0",
            "fraction of messages delayed by TCP retransmission",
        ),
        IDLE_TIMEOUT,
    ],
};

static LINK: TableSpec = TableSpec {
    name: "[[link]]",
    help: "One network link. Omitted keys default to those of `cluster.link`",
    fields: &[
        required(
            "between",
            Kind::List(&Kind::Either(&[Kind::Text, BROKER_ID])),
            "two endpoints, each a producer, a consumer group, a broker id, \"controller\" or \
             \"*\"",
        ),
        optional("rtt", DURATION, "round-trip time"),
        optional("jitter", DURATION, "maximum random extra delay per message"),
        optional("bandwidth", BYTE_RATE, "bandwidth in each direction"),
        optional(
            "loss",
            SHARE,
            "fraction of messages delayed by TCP retransmission",
        ),
        IDLE_TIMEOUT,
    ],
};

static TOPIC: TableSpec = TableSpec {
    name: "[[topic]]",
    help: "One topic",
    fields: &[
        required("name", Kind::Name, "topic name"),
        default(
            "partitions",
            Kind::Whole(1, PARTITIONS_MAX as i128),
            "1",
            "number of partitions",
        ),
        default(
            "replication-factor",
            Kind::Whole(1, BROKERS_MAX as i128),
            "1",
            "number of replicas per partition",
        ),
        optional(
            "leaders",
            Kind::List(&BROKER_ID),
            "the preferred leader of each partition by broker id; a shorter list repeats",
        ),
        optional(
            "replicas",
            Kind::List(&Kind::List(&BROKER_ID)),
            "each partition's broker ids, preferred leader first; further partitions are placed round robin, across racks",
        ),
        optional(
            "initial-leaders",
            Kind::List(&BROKER_ID),
            "each partition's leader at the start; the preferred leader by default",
        ),
        optional(
            "start-offsets",
            Kind::Numbered(&Kind::Whole(0, i64::MAX as i128)),
            "initial log offset by partition number, such as { 2 = 40 }",
        ),
        optional(
            "history",
            Kind::Word(&["records", "batches", "sums"]),
            "log detail to keep: every record, every batch, or only totals; \"records\" by \
             default if scripts, traced keys, compaction or a log expectation need it, or if the \
             timeline may move keys and there are at most 500,000 keyed records; otherwise \"sums\"",
        ),
        optional("config", Kind::Kafka, "Kafka topic properties"),
    ],
};

static QUOTA: TableSpec = TableSpec {
    name: "[[quota]]",
    help: "A producer quota, enforced per broker. The most specific matching quota applies",
    fields: &[
        optional(
            "client-id",
            Kind::Text,
            "a `client.id`, or `<default>` for all others; clients with the same id share the \
             quota",
        ),
        optional(
            "user",
            Kind::Text,
            "a user principal, or `<default>`; see the producer's `principal`",
        ),
        required(
            "producer-byte-rate",
            BYTE_RATE,
            "the `producer_byte_rate`, in request bytes per second",
        ),
    ],
};

pub(super) static TIMELINE: TableSpec = TableSpec {
    name: "[[timeline]]",
    help: "A scheduled command",
    fields: &[
        required(
            "at",
            DURATION,
            "time since the start of the run or, with `scenario.start`, a time of day in UTC",
        ),
        required(
            "do",
            Kind::Command,
            "command to run, as typed at the `:` prompt",
        ),
        optional(
            "note",
            Kind::Text,
            "label in the report's timeline and on the time axis",
        ),
        optional(
            "role",
            Kind::Word(&["action", "cause"]),
            "whether the report measures it as a response to the incident; inferred by default",
        ),
        default(
            "routine",
            Kind::Flag,
            "false",
            "in a rehearsal, the change is harmless and no part of the incident",
        ),
    ],
};
