//! The help: every key of the one table, by where it works, and every command of the prompt.

use std::sync::LazyLock;

use ratatui::text::{Line, Span};

use crate::command::{self, screen};
use crate::tui::keymap::{Context, KEYMAP};
use crate::tui::model::Model;
use crate::tui::text;

/// Words of the prompt that only a rehearsal has, with what they do.
pub(crate) const REHEARSAL_WORDS: [(&str, &str); 6] = [
    ("ack", "acknowledge the page"),
    ("briefing", "show the briefing or debrief"),
    (
        "diagnose",
        "name the cause; without an argument, list the causes",
    ),
    (
        "escalate",
        "ask another team; without an argument, list the teams",
    ),
    ("give-up", "give up and reveal the cause"),
    ("hint", "show the next hint (costs points)"),
];

/// Cells of a key; what is longer has lines of its own.
const KEY_CELLS: u16 = 11;

/// What is pressed or typed, and what that does.
type Entry = (String, String);

/// Walking the grammar takes too long for every frame.
static COMMANDS: LazyLock<Vec<Entry>> = LazyLock::new(command::reference);
static ON_CALL: LazyLock<Vec<Entry>> = LazyLock::new(command::operator_reference);

/// The entries that have what is looked for, under their headings.
pub fn lines(model: &Model, width: u16) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for (heading, mut entries) in sections(model) {
        entries.retain(|(what, help)| {
            model
                .search
                .is_found_in(&format!("{heading} {what} {help}"))
        });
        if entries.is_empty() {
            continue;
        }
        if !lines.is_empty() {
            lines.push(Line::default());
        }
        lines.push(Line::styled(heading, model.theme.styles.text.strong));
        lines.extend(
            entries
                .iter()
                .flat_map(|entry| entry_lines(model, entry, width)),
        );
    }
    lines
}

fn sections(model: &Model) -> Vec<(&'static str, Vec<Entry>)> {
    let keymap = &model.settings.keymap;
    let keys = |context: Context| {
        let bindings = KEYMAP.iter().filter(|line| {
            line.context == context && !line.help.is_empty() && !keymap.keys(line).is_empty()
        });
        (
            context.name(),
            bindings
                .map(|line| (keymap.shown(line), line.help.to_owned()))
                .collect(),
        )
    };
    let owned = |entries: &[(&str, &str)]| {
        entries
            .iter()
            .map(|&(what, help)| (what.to_owned(), help.to_owned()))
            .collect()
    };
    let commands = if model.is_on_call() {
        &ON_CALL
    } else {
        &COMMANDS
    }
    .iter();
    let glyphs = model.theme.glyphs;
    let marks = [
        (glyphs.fault, "fault or other command"),
        (glyphs.alert, "refused or failed record"),
        ("!", "alert fired"),
        (glyphs.step, "playbook step"),
    ];
    vec![
        keys(Context::Dashboard),
        ("Commands", commands.cloned().collect()),
        ("Dashboard commands", owned(screen::REFERENCE)),
        ("Rehearsal commands", owned(&REHEARSAL_WORDS)),
        ("Timeline marks", owned(&marks)),
        keys(Context::Prompt),
        keys(Context::Filter),
        keys(Context::Text),
        keys(Context::Settings),
        keys(Context::Leave),
        keys(Context::Picker),
        keys(Context::Everywhere),
    ]
}

fn entry_lines(model: &Model, (what, help): &Entry, width: u16) -> Vec<Line<'static>> {
    let styles = model.theme.styles;
    let key = |words: &str| {
        Span::styled(
            format!("  {words:<0$}", KEY_CELLS.into()),
            styles.text.accent,
        )
    };
    let mut lines = Vec::new();
    let mut beside = what.as_str();
    if KEY_CELLS <= text::width(what) {
        lines.extend(
            text::wrap(what, width.saturating_sub(2))
                .iter()
                .map(|part| Line::from(key(part))),
        );
        beside = "";
    }
    for words in text::wrap(help, width.saturating_sub(KEY_CELLS + 2)) {
        lines.push(Line::from(vec![
            key(std::mem::take(&mut beside)),
            Span::styled(words, styles.text.plain),
        ]));
    }
    lines
}
