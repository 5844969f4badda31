//! Scenario file schema of a load's `source`: the consumer of a consume-transform-produce loop.

use super::consumer::{CONFIG, ISOLATION, RACK};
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
        RACK,
        CONFIG_FILE,
        CONFIG_FORMAT,
        CONFIG_PROFILE,
        CONFIG_SECTION,
        CONFIG,
        ISOLATION,
    ],
};
