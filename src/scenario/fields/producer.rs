//! Scenario file schema of `[[producer]]`, with its `monitor` and `[[producer.script]]` tables.

use super::host::{HOST_BANDWIDTH, PRINCIPAL};
use super::{
    CONFIG_FILE, CONFIG_FORMAT, CONFIG_PROFILE, CONFIG_SECTION, DURATION, Kind, LOAD, TableSpec,
    default, optional, required, tables,
};
use crate::sim::config::PRODUCERS_MAX;

pub(crate) static PRODUCER: TableSpec = TableSpec {
    name: "[[producer]]",
    help: "A producer client and the application that uses it",
    fields: &[
        required(
            "name",
            Kind::Name,
            "producer name, used in commands and metric paths",
        ),
        default(
            "client",
            Kind::Word(&["java", "librdkafka"]),
            "java",
            "client library; detected if `config-file` is set",
        ),
        optional(
            "version",
            Kind::Version,
            "client version; defaults to `scenario.kafka` for Java and 2.16 for librdkafka. \
             Without `client`, the release of a kafka-python `config-file`",
        ),
        optional(
            "count",
            Kind::Whole(1, PRODUCERS_MAX as i128),
            "number of instances, named NAME-1, NAME-2, …",
        ),
        default(
            "start",
            DURATION,
            "0s",
            "time at which the application creates the producer",
        ),
        optional(
            "rack",
            Kind::Name,
            "rack of the producer's host; also sets `client.rack` on Java clients from 4.4",
        ),
        HOST_BANDWIDTH,
        PRINCIPAL,
        CONFIG_FILE,
        CONFIG_FORMAT,
        CONFIG_PROFILE,
        CONFIG_SECTION,
        optional(
            "config",
            Kind::Kafka,
            "Kafka producer properties; `partitioner.class` also accepts \
             com.example.HotKeySpread, com.example.VipRouting and com.example.Crc32",
        ),
        optional(
            "delivery-report",
            Kind::Word(&["callback", "none"]),
            "librdkafka only: whether a delivery report callback is registered (the default); \
             without one, acknowledged messages leave the queue immediately",
        ),
        optional(
            "trace",
            Kind::List(&Kind::Payload),
            "keys whose records are traced for the `follow` command",
        ),
        optional(
            "monitor",
            Kind::Table(&MONITOR),
            "Java only: a monitoring agent that reads the client's metrics; none by default, \
             and kdrill's own sampling does not affect them",
        ),
        tables("load", &LOAD, "generated workloads"),
        tables(
            "script",
            &SCRIPT,
            "client calls made in order by an additional application thread",
        ),
    ],
};

static MONITOR: TableSpec = TableSpec {
    name: "monitor = { … }",
    help: "A monitoring agent. Reading a rate metric starts its first sample window and resets \
           windows that expired without events",
    fields: &[
        required("every", DURATION, "interval between reads"),
        default("from", DURATION, "0s", "time of the first read"),
    ],
};

static SCRIPT: TableSpec = TableSpec {
    name: "[[producer.script]]",
    help: "One call of the scripted application thread",
    fields: &[
        default(
            "at",
            DURATION,
            "0s",
            "earliest time of the call; it also waits for the previous call to return",
        ),
        required(
            "do",
            Kind::Call,
            "`produce TOPIC [key=K] [value=V] [partition=N] [await=true]`, `flush`, `close \
             [TIMEOUT]`, `new_producer`, `exit`, `init_transactions`, `begin_transaction`, \
             `send_offsets_to_transaction GROUP TOPIC-N=OFFSET …`, `commit_transaction` or \
             `abort_transaction`; librdkafka also has `poll [TIMEOUT]`, and `timeout=TIME` \
             after blocking transactional calls",
        ),
    ],
};
