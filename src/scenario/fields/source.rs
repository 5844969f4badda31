//! The consumer of a consume-transform-produce load.

use super::{
    CONFIG_FILE, CONFIG_FORMAT, CONFIG_PROFILE, CONFIG_SECTION, Kind, TableSpec, optional, required,
};

pub(super) static SOURCE: TableSpec = TableSpec {
    name: "source = { … }",
    help: "A Java consumer in the producer's process. The load sends every record that it reads",
    fields: &[
        required("topic", Kind::Name, "topic to read"),
        required(
            "group",
            Kind::Name,
            "the `group.id`; each of the producer's `count` replicas is one member",
        ),
        optional(
            "version",
            Kind::Version,
            "consumer version; defaults to `scenario.kafka`",
        ),
        optional("rack", Kind::Name, "the consumer's `client.rack`"),
        CONFIG_FILE,
        CONFIG_FORMAT,
        CONFIG_PROFILE,
        CONFIG_SECTION,
        optional("config", Kind::Kafka, "Kafka consumer properties"),
        optional(
            "isolation",
            Kind::Word(&["read_uncommitted", "read_committed"]),
            "the `isolation.level`; read_committed hides records of open and aborted transactions",
        ),
    ],
};
