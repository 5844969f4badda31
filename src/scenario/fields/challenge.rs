//! Scenario file schema of `[challenge]`: the question, rules and solution for `kdrill learn`.

use super::expect::ANY;
use super::{DURATION, EXPECT, Kind, Merge, TableSpec, default, optional, required, tables};

const TEXTS: Kind = Kind::List(&Kind::Text);
const COMMANDS: Kind = Kind::Tables(&COMMAND, Merge::Replace);

pub(super) static CHALLENGE: TableSpec = TableSpec {
    name: "[challenge]",
    help: "Makes this file an exercise for `kdrill learn`. Its own `[[expect]]` tables are the \
        goals",
    fields: &[
        required("format", Kind::Whole(1, 1), "exercise format version"),
        required("story", Kind::Text, "the situation, shown first"),
        required("question", Kind::Text, "what the learner predicts"),
        required(
            "choice",
            Kind::Tables(&CHOICE, Merge::Replace),
            "2 to 9 answers to the question",
        ),
        required("task", Kind::Text, "the goal, in one line"),
        optional("hints", TEXTS, "hints, shown one at a time"),
        required("explanation", Kind::Text, "shown once it is solved"),
        required("solution", COMMANDS, "commands that solve it"),
        required("wrong", COMMANDS, "the most tempting wrong answer"),
        required("why-wrong", Kind::Text, "why that answer fails"),
        optional(
            "allow",
            TEXTS,
            "`--set` paths that may change, besides producer settings; `*` is a wildcard",
        ),
        optional(
            "commands",
            Kind::List(&Kind::Command),
            "commands that may be used, besides a `deploy` of producer settings",
        ),
        tables("limit", &LIMIT, "bounds on settings"),
        tables("control", &CONTROL, "extra rows in the controls"),
    ],
};

static CHOICE: TableSpec = TableSpec {
    name: "[[challenge.choice]]",
    help: "One answer to the question",
    fields: &[
        required("say", Kind::Text, "the answer"),
        required(
            "expect",
            Kind::Table(&EXPECT),
            "what holds in the unchanged run if this answer is right",
        ),
        optional(
            "evidence",
            Kind::Text,
            "what the run shows if this answer is right; by default the observed value",
        ),
    ],
};

static COMMAND: TableSpec = TableSpec {
    name: "solution = [{ … }]",
    help: "One command of an answer",
    fields: &[
        default("at", DURATION, "0s", "when it is typed"),
        required("do", Kind::Command, "a `what-if` or another command"),
    ],
};

static LIMIT: TableSpec = TableSpec {
    name: "[[challenge.limit]]",
    help: "A bound that holds during the whole run. Without `at-least` or `at-most`, the value \
           must stay as it is",
    fields: &[
        required(
            "path",
            Kind::Text,
            "`producer.NAME.config.KEY`, or `topic.NAME.` and `partitions`, `replication-factor` \
             or `config.min.insync.replicas`",
        ),
        optional("at-least", ANY, "inclusive lower bound"),
        optional("at-most", ANY, "inclusive upper bound"),
    ],
};

static CONTROL: TableSpec = TableSpec {
    name: "[[challenge.control]]",
    help: "A choice between versions of the scenario",
    fields: &[
        required("name", Kind::Name, "its key in the controls and `what-if`"),
        required("meaning", Kind::Text, "a few words beside the name"),
        required(
            "option",
            Kind::Tables(&OPTION, Merge::Replace),
            "its values; the first is the scenario as it is",
        ),
    ],
};

static OPTION: TableSpec = TableSpec {
    name: "option = [{ … }]",
    help: "One value of a control",
    fields: &[
        required("name", Kind::Text, "the value, as shown and typed"),
        optional("set", TEXTS, "what it changes, as with `--set`"),
    ],
};
