//! Scenario file schema of `[lesson]`: the measure, suggestions and next lesson of the end card.

use strum::VariantNames;

use super::expect::{ACROSS, AT, EVENT, FROM, MESSAGE, METRIC, PRODUCER, REDUCE, TO};
use super::{Kind, Merge, TableSpec, optional, required};
use crate::scenario::lesson::Effect;

pub(super) static LESSON: TableSpec = TableSpec {
    name: "[lesson]",
    help: "What the result dialog reports and offers. A file that `extends` it inherits it, \
           unless that has its own title, captions or expectations",
    fields: &[
        required(
            "measure",
            Kind::Table(&MEASURE),
            "the value that the example is about",
        ),
        optional(
            "before",
            Kind::Name,
            "the library scenario that this one changes; the dashboard draws both",
        ),
        optional("next", Kind::Name, "the library scenario to open next"),
        required(
            "suggestion",
            Kind::Tables(&SUGGESTION, Merge::Replace),
            "up to four changes to try as what-ifs",
        ),
    ],
};

static MEASURE: TableSpec = TableSpec {
    name: "measure = { … }",
    help: "One value of a run: a `metric`, or the number of times that an `event` occurs",
    fields: &[
        required(
            "label",
            Kind::Text,
            "its name on the card, such as \"acknowledged records lost\"",
        ),
        METRIC,
        ACROSS,
        AT,
        FROM,
        TO,
        REDUCE,
        EVENT,
        PRODUCER,
        MESSAGE,
    ],
};

static SUGGESTION: TableSpec = TableSpec {
    name: "[[lesson.suggestion]]",
    help: "A change that Enter tries as a what-if",
    fields: &[
        required("say", Kind::Text, "what the change does, in a few words"),
        required(
            "set",
            Kind::List(&Kind::Text),
            "the change, as with `--set`",
        ),
        required(
            "effect",
            Kind::Word(Effect::VARIANTS),
            "the promised effect on the measure: to 0, down or up by at least 10%, or within 5%",
        ),
        optional(
            "helps",
            Kind::Flag,
            "whether it is meant as a fix, as for `record --fix`; true for `removes` and `lowers`",
        ),
        optional(
            "measure",
            Kind::Table(&MEASURE),
            "replaces the example's measure for this suggestion",
        ),
    ],
};
