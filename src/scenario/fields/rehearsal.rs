//! Scenario file schema of an on-call rehearsal: alerts, playbook steps and recovery conditions.

use super::expect::{ACROSS, ANY, COUNT, MESSAGE, PRODUCER};
use super::{DURATION, Field, Kind, SHARE, TableSpec, default, optional, required, tables};

const METRIC: Field = optional(
    "metric",
    Kind::Text,
    "metric path, such as `producer.trips.bufferpool-wait-ratio`; evaluated at every sample",
);
const BELOW: Field = optional("below", ANY, "exclusive upper bound, in the metric's unit");
const ABOVE: Field = optional("above", ANY, "exclusive lower bound, in the metric's unit");
const EQUALS: Field = optional(
    "equals",
    ANY,
    "required value, to within rounding of its last digit",
);
const BETWEEN: Field = optional("between", Kind::List(&ANY), "inclusive range [min, max]");
const GROWTH: Field = optional(
    "increase-over",
    DURATION,
    "compare the metric's increase over this window, like PromQL's increase()",
);
const EVENT: Field = optional(
    "event",
    Kind::Name,
    "an exception that the application received, or an event kind such as `leader-changed`",
);
const OFTEN: Field = optional(
    "count",
    Kind::Table(&COUNT),
    "number of events since the start of the run; at least one by default",
);
const FOR: Field = default(
    "for",
    DURATION,
    "0s",
    "how long the condition must hold continuously",
);
const WARNING: Field = optional(
    "warning",
    Kind::Name,
    "name of a warning that must be active, such as `buffer-bound`",
);
const COMMANDS: Kind = Kind::Either(&[Kind::Command, Kind::List(&Kind::Command)]);
const ALERT_NAME: Field = optional("alert", Kind::Text, "name of an alert that must be firing");

pub(crate) static REHEARSAL: TableSpec = TableSpec {
    name: "[rehearsal]",
    help: "Settings of an on-call rehearsal",
    fields: &[
        required(
            "briefing",
            Kind::Text,
            "briefing shown to the operator at the start",
        ),
        required("cause", Kind::Text, "root cause, shown in the debrief"),
        optional(
            "diagnosis",
            Kind::Either(&[Kind::Name, Kind::List(&Kind::Name)]),
            "the cause that `diagnose` must name, such as `disk-full`, or a list of correct ones",
        ),
        tables(
            "causes",
            &CAUSE,
            "causes that `diagnose` offers besides the built-in ones; those that `diagnosis` does \
             not name are decoys",
        ),
        optional(
            "solution",
            Kind::List(&Kind::Text),
            "timed commands that resolve the incident: \"at 75s broker start 2\" or, relative \
             to the first page, \"at page+5s broker start 2\"",
        ),
        optional(
            "trap",
            Kind::List(&Kind::Text),
            "common but ineffective fixes, in the format of `solution`; shown in the debrief",
        ),
        optional(
            "response",
            Kind::List(&Kind::Text),
            "what was done in the real incident, in the format of `solution`; without a \
             `solution`, the debrief compares with it. A drill sets it to the timeline's actions",
        ),
        optional(
            "variant",
            Kind::Whole(0, i64::MAX as i128),
            "set by `--variant`; above 0, logs have routine lines and an escalation must name \
             its subject",
        ),
        optional("twist", Kind::Table(&TWIST), "set by `--twist`"),
        optional(
            "unavoidable",
            Kind::Whole(0, i64::MAX as i128),
            "bad records that cost no error budget; `--variant` sets it to the solution's count",
        ),
        optional(
            "services",
            Kind::List(&Kind::Text),
            "producer tables whose records count in `ledger` totals, the error budget and the \
             debrief; all by default. A focused `--on` sets it to leave out the bystanders",
        ),
        optional(
            "begins",
            DURATION,
            "earliest time at which the outcome can be decided; defaults to the first timeline \
             entry that is not `routine`, or to the first rise of a load if that is earlier",
        ),
        optional(
            "deadline",
            DURATION,
            "time by which the incident must be resolved; defaults to the end of the run",
        ),
        optional(
            "objective",
            Kind::Table(&OBJECTIVE),
            "service level objective, which sets the error budget",
        ),
        tables(
            "vary",
            &VARY,
            "values randomized by the seed, so that rehearsals differ",
        ),
    ],
};

static CAUSE: TableSpec = TableSpec {
    name: "causes = [{ … }]",
    help: "A custom cause that `diagnose` offers",
    fields: &[
        required(
            "diagnosis",
            Kind::Name,
            "its name, such as `record-too-large`",
        ),
        required(
            "description",
            Kind::Text,
            "a few words, shown beside the name",
        ),
    ],
};

static TWIST: TableSpec = TableSpec {
    name: "twist = { … }",
    help: "A complication of the incident, which the debrief explains",
    fields: &[
        required("name", Kind::Text, "the value of `--twist`"),
        required("description", Kind::Text, "shown in the debrief"),
        optional("until", DURATION, "earliest time of a win"),
    ],
};

static OBJECTIVE: TableSpec = TableSpec {
    name: "objective = { … }",
    help: "A service level objective. Rejected, failed, lost and late records count against it",
    fields: &[
        required(
            "share",
            SHARE,
            "fraction of records that must be acknowledged in time",
        ),
        default(
            "within",
            DURATION,
            "2s",
            "latency target, from a batch's first record to its acknowledgement",
        ),
    ],
};

static VARY: TableSpec = TableSpec {
    name: "vary = [{ … }]",
    help: "A randomized value. Set either `between` or `one-of`",
    fields: &[
        required(
            "path",
            Kind::Text,
            "path as for `--set`, such as `cluster.append-rate` or `timeline.1.at`",
        ),
        optional(
            "between",
            Kind::List(&Kind::Either(&[Kind::Text, ANY])),
            "inclusive range [min, max] of durations, byte rates or numbers",
        ),
        optional(
            "one-of",
            Kind::List(&Kind::Either(&[Kind::Text, ANY, Kind::List(&Kind::Text)])),
            "values to choose from",
        ),
        optional(
            "together",
            Kind::Name,
            "group name; entries in a group choose the same index of their `one-of`",
        ),
    ],
};

pub(crate) static ALERT: TableSpec = TableSpec {
    name: "[[alert]]",
    help: "An alerting rule, evaluated at every sample unless it has an `expr`. As in Prometheus, \
           it is inactive, pending, firing or resolved",
    fields: &[
        required("name", Kind::Text, "alert name"),
        default(
            "follow-up",
            Kind::Flag,
            "false",
            "the alert pages only after another has, and then for each series that starts firing",
        ),
        optional(
            "expr",
            Kind::Text,
            "PromQL expression, evaluated on the intervals of `[prometheus]`",
        ),
        optional(
            "keep-firing-for",
            DURATION,
            "how long the alert keeps firing after `expr` stops holding",
        ),
        METRIC,
        BELOW,
        ABOVE,
        EQUALS,
        BETWEEN,
        GROWTH,
        ACROSS,
        EVENT,
        PRODUCER,
        MESSAGE,
        OFTEN,
        WARNING,
        FOR,
        optional("say", Kind::Text, "message shown when the alert fires"),
    ],
};

pub(super) static CONDITION: TableSpec = TableSpec {
    name: "when = { … }",
    help: "A condition. Set exactly one of `metric`, `event`, `warning` and `alert`",
    fields: &[
        METRIC, BELOW, ABOVE, EQUALS, BETWEEN, GROWTH, ACROSS, EVENT, PRODUCER, MESSAGE, OFTEN,
        WARNING, ALERT_NAME, FOR,
    ],
};

pub(crate) static VICTORY: TableSpec = TableSpec {
    name: "[[victory]]",
    help: "A recovery condition. All of them must hold at the same time, after the first page",
    fields: &[
        optional(
            "name",
            Kind::Text,
            "display name; generated from the condition by default",
        ),
        optional(
            "healthy",
            Kind::Text,
            "a producer table whose records must not be late, fail or stay unsent, or a group \
             that must keep up",
        ),
        METRIC,
        BELOW,
        ABOVE,
        EQUALS,
        BETWEEN,
        GROWTH,
        ACROSS,
        EVENT,
        PRODUCER,
        MESSAGE,
        OFTEN,
        FOR,
    ],
};

pub(crate) static STEP: TableSpec = TableSpec {
    name: "[[step]]",
    help: "One step of the playbook",
    fields: &[
        optional(
            "name",
            Kind::Name,
            "name by which `after` refers to this step",
        ),
        optional(
            "after",
            Kind::Name,
            "earlier step that must be done before this one opens",
        ),
        optional(
            "when",
            Kind::Either(&[DURATION, Kind::Table(&CONDITION)]),
            "time or condition that opens the step, such as { alert = \"SendErrors\" }; the \
             first page by default",
        ),
        required("say", Kind::Text, "message shown when the step opens"),
        optional(
            "require",
            Kind::Either(&[
                Kind::Command,
                Kind::List(&Kind::Command),
                Kind::Table(&CONDITION),
            ]),
            "what completes the step: a command, any of several commands, or a condition",
        ),
        default(
            "optional",
            Kind::Flag,
            "false",
            "skipping the step costs nothing",
        ),
        optional("forbid", COMMANDS, "commands that lower the score"),
        optional(
            "before",
            DURATION,
            "time allowed after the step opens; exceeding it lowers the score",
        ),
        optional(
            "hints",
            Kind::List(&Kind::Text),
            "hints, least specific first; each one used lowers the score",
        ),
    ],
};

pub(crate) static ESCALATION: TableSpec = TableSpec {
    name: "[[escalation]]",
    help: "What another team does after `escalate TEAM`. A team without an entry finds nothing",
    fields: &[
        required(
            "team",
            Kind::Name,
            "application, network, platform, security or storage",
        ),
        default(
            "delay",
            DURATION,
            "60s",
            "time until the team acts and replies",
        ),
        optional("do", COMMANDS, "timeline commands that the team runs"),
        optional(
            "about",
            Kind::List(&Kind::Text),
            "in a variant, the team acts only if asked about one of these: \"broker 3\", \
             \"rack:a\", \"User:shop\" or a client's name",
        ),
        required("reply", Kind::Text, "what the team tells the operator"),
    ],
};
