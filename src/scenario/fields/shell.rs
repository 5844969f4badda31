//! Scenario file schema of `[shell]`: host names, variables and aliases of the simulated shell.

use super::{Kind, TableSpec, optional};

pub(super) static SHELL: TableSpec = TableSpec {
    name: "[shell]",
    help: "The names that a team's runbooks use at the prompt",
    fields: &[
        optional(
            "hosts",
            Kind::List(&Kind::Text),
            "hosts, pods or containers, each with its broker id or client, such as \"ash=1\"",
        ),
        optional("host", Kind::Text, "the current host at the start"),
        optional(
            "variables",
            Kind::List(&Kind::Text),
            "variables, such as \"TOPIC=orders\"",
        ),
        optional(
            "aliases",
            Kind::List(&Kind::Text),
            "aliases of up to three words, such as \"kafka lag=kafka-consumer-groups.sh --describe\"",
        ),
    ],
};
