//! Scenario file schema of `[[consumer]]`: Java consumers in a consumer group.

use super::Field;
use super::host::{HOST_BANDWIDTH, PRINCIPAL};
use super::{
    CONFIG_FILE, CONFIG_FORMAT, CONFIG_PROFILE, CONFIG_SECTION, DURATION, Kind, RECORD_RATE,
    TableSpec, default, optional, required,
};
use crate::sim::config::CONSUMERS_MAX;

pub(crate) static CONSUMER: TableSpec = TableSpec {
    name: "[[consumer]]",
    help: "Java consumers in a consumer group, and the application that polls them",
    fields: &[
        required(
            "group",
            Kind::Name,
            "the `group.id`, also used in commands; several tables can share a group",
        ),
        required(
            "topic",
            Kind::Either(&[Kind::Name, Kind::List(&Kind::Name)]),
            "topic or topics to subscribe to",
        ),
        optional(
            "name",
            Kind::Name,
            "identifies this table for `extends` and `--set`",
        ),
        default(
            "members",
            Kind::Whole(1, CONSUMERS_MAX as i128),
            "1",
            "number of consumers, named GROUP/1, GROUP/2, …; several get a `group.instance.id` \
             with the suffix -1, -2, …",
        ),
        optional(
            "rate",
            RECORD_RATE,
            "records per second that one member can process; unlimited by default",
        ),
        optional(
            "version",
            Kind::Version,
            "client version; defaults to `scenario.kafka`",
        ),
        default(
            "start",
            DURATION,
            "0s",
            "time at which the application creates the consumer",
        ),
        RACK,
        HOST_BANDWIDTH,
        PRINCIPAL,
        CONFIG_FILE,
        CONFIG_FORMAT,
        CONFIG_PROFILE,
        CONFIG_SECTION,
        CONFIG,
        ISOLATION,
    ],
};

// Keys that the consumer of a `source` load shares.
pub(super) const RACK: Field = optional("rack", Kind::Name, "the consumer's `client.rack`");
pub(super) const CONFIG: Field = optional("config", Kind::Kafka, "Kafka consumer properties");
pub(super) const ISOLATION: Field = optional(
    "isolation",
    Kind::Word(&["read_uncommitted", "read_committed"]),
    "the `isolation.level`; read_committed hides records of open and aborted transactions",
);
