//! Scenario file schema of `[portable]`: how an incident is applied to another scenario.

use super::scenario::TIMELINE;
use super::{CLUSTER, Kind, TableSpec, VICTORY, optional, tables};
use crate::scenario::transplant::NEED_NAMES;

const NUMBER: Kind = Kind::Whole(0, i32::MAX as i128);
const TEXTS: Kind = Kind::List(&Kind::Text);

pub(crate) static PORTABLE: TableSpec = TableSpec {
    name: "[portable]",
    help: "How `--on` and `--variant` apply this incident to another scenario",
    fields: &[
        optional(
            "needs",
            Kind::List(&Kind::Word(NEED_NAMES)),
            "what the targets in the other scenario must have",
        ),
        optional(
            "never",
            Kind::Text,
            "why the incident applies to no other scenario; variants ignore it",
        ),
        optional(
            "producer",
            Kind::Name,
            "the producer that a target replaces; by default the first that is not brought",
        ),
        optional(
            "topic",
            Kind::Name,
            "the topic that a target replaces; by default that of the producer's first load",
        ),
        optional("partition", NUMBER, "the partition that a target replaces"),
        optional(
            "group",
            Kind::Name,
            "the consumer group that a target replaces; by default the first, if `needs` asks for \
             one or `[[victory]]` names it",
        ),
        optional(
            "brokers",
            Kind::List(&NUMBER),
            "the brokers that become the partition's leader, its followers, then other brokers; \
             by default those that the timeline names",
        ),
        optional(
            "rack",
            Kind::Name,
            "the rack that becomes the rack of the partition's leader",
        ),
        optional(
            "brings",
            Kind::List(&Kind::Name),
            "producers that are part of the fault, and are added to the other scenario",
        ),
        optional(
            "replace",
            Kind::List(&TEXTS),
            "pairs of text and replacement, which can use measured values such as `{rate*0.5}`",
        ),
        optional(
            "without",
            TEXTS,
            "omit the list entries that contain one of these texts",
        ),
        optional(
            "briefing",
            Kind::Text,
            "follows a generated description of the other scenario",
        ),
        optional(
            "keeps",
            TEXTS,
            "client settings of the incident's producer, `record-size` or `partition-weights`, \
             that its target gets on a generated cluster",
        ),
        optional(
            "variant",
            TEXTS,
            "values of this file that differ under `--variant`, each as for `--set`",
        ),
        optional("cause", Kind::Text, "replaces `[rehearsal] cause`"),
        optional("solution", TEXTS, "replaces `[rehearsal] solution`"),
        optional("trap", TEXTS, "replaces `[rehearsal] trap`"),
        optional(
            "cluster",
            Kind::Table(&CLUSTER),
            "values that are assumed if the other scenario's `[cluster]` does not set them",
        ),
        optional(
            "config",
            Kind::Kafka,
            "producer properties that the target of `--on` has in its first revision",
        ),
        tables("timeline", &TIMELINE, "additional faults"),
        tables("victory", &VICTORY, "additional recovery conditions"),
    ],
};
