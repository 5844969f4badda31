//! Scenario file schema of `[prometheus]`: rule files, series naming and scrape intervals.

use super::{DURATION, Kind, TableSpec, default, optional};
use crate::insight::observation::exposition::Profile;

pub(super) static PROMETHEUS: TableSpec = TableSpec {
    name: "[prometheus]",
    help: "The simulated Prometheus: its rules, and the names and labels of its series",
    fields: &[
        optional(
            "rules",
            Kind::List(&Kind::Path),
            "rule files or `PrometheusRule` resources; `builtin` is kdrill's producer rule set",
        ),
        optional(
            "extra-rules",
            Kind::List(&Kind::Path),
            "rule files in addition to `rules`; `--rules` sets this",
        ),
        optional(
            "naming",
            Kind::Word(Profile::NAMES),
            "naming profile of series; by default, exports use `kdrill` and rules use the profile \
             that fits them best",
        ),
        optional(
            "labels",
            Kind::List(&Kind::Text),
            "labels for every series, such as \"env=prod\"",
        ),
        default("scrape-interval", DURATION, "15s", "time between scrapes"),
        default(
            "evaluation-interval",
            DURATION,
            "15s",
            "time between evaluations of a group without its own `interval`",
        ),
    ],
};
