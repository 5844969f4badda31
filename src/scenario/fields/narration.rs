//! Scenario file schema of `[view]` (initial dashboard layout) and `[[narration]]` (captions).

use strum::VariantNames;

use super::rehearsal::CONDITION;
use super::{DURATION, Kind, TableSpec, default, optional, required};
use crate::command::screen::named::NamedPane;
use crate::command::screen::preset::Preset;

const PANE: Kind = Kind::Word(NamedPane::NAMES);

pub(super) static VIEW: TableSpec = TableSpec {
    name: "[view]",
    help: "How the dashboard opens. Command-line options take precedence",
    fields: &[
        optional("preset", Kind::Word(Preset::VARIANTS), "pane layout"),
        optional(
            "panes",
            Kind::List(&Kind::Text),
            "instead of a preset: up to four rows of one or two values of `focus`, such as \
             [\"log\", \"warnings ledger\"]",
        ),
        optional("focus", PANE, "selected pane"),
        optional(
            "producer",
            Kind::Name,
            "producer to pin in the buffer panes",
        ),
        optional("topic", Kind::Name, "topic to show first"),
        optional(
            "chart",
            Kind::List(&Kind::Text),
            "metrics to open as charts, as with `:chart`",
        ),
    ],
};

pub(super) static NARRATION: TableSpec = TableSpec {
    name: "[[narration]]",
    help: "A caption appears once, and stays until the next caption. Without `at` or `when`, it \
           appears at the start",
    fields: &[
        required(
            "say",
            Kind::Text,
            "caption text; text between backticks is highlighted",
        ),
        optional(
            "at",
            Kind::Either(&[DURATION, Kind::Word(&["end"])]),
            "time that triggers the caption",
        ),
        optional(
            "when",
            Kind::Table(&CONDITION),
            "condition that triggers the caption",
        ),
        default(
            "delay",
            DURATION,
            "0s",
            "time from the trigger to the caption",
        ),
        optional("focus", PANE, "pane to select"),
        default(
            "key",
            Kind::Flag,
            "false",
            "marks the key moment, for `kdrill shot --at key`",
        ),
        default(
            "second-run",
            Kind::Flag,
            "false",
            "appears only in the second run of `kdrill record --auto`, which has the fix",
        ),
    ],
};
