//! The dashboard's help sheet: a first page of main keys, then a searchable list of all keys by
//! context, commands and producer settings.

use std::sync::LazyLock;

use ratatui::text::{Line, Span};

use crate::command;
use crate::command::prompt::{self, Mode};
use crate::command::screen::Moment;
use crate::kafka::config::Modelling;
use crate::kafka::config::catalog::Component;
use crate::tui::keys::bindings::{BINDINGS, Context};
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::state::model::Model;
use crate::tui::state::msg::Msg;
use crate::tui::state::playback::TimeSource;
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::scroll::Scroll;
use crate::tui::state::seek::Target;
use crate::tui::state::sheet::Help;
use crate::tui::style::text;

type MainKeys<const N: usize> = [(&'static [Msg], &'static str); N];

static MAIN_KEYS: MainKeys<12> = [
    (
        &[Msg::TogglePause, Msg::Slower, Msg::Faster],
        "pause, slower, faster",
    ),
    (&[BACK, Msg::SeekAhead], "go back or forward in time"),
    (
        &[Msg::Controls],
        "tune the producer now; Tab there compares before and after",
    ),
    (
        &[Msg::Menu],
        "disrupt or repair: kill a broker, cut a link, add partitions",
    ),
    (&[UNDO], "undo the last change"),
    (
        &[Msg::AskWhy],
        "why: the causes of what the selected pane shows",
    ),
    (
        &[Msg::FocusNext],
        "select the next pane; 1 to 9 select one by its number",
    ),
    (
        &[Msg::Scroll(Scroll::Up), Msg::Scroll(Scroll::Down)],
        "select a row; Enter opens it",
    ),
    (
        &[Msg::Expand, Msg::NextView],
        "expand the pane; show its next view",
    ),
    (&[START, END], "rewind to the start; seek to the end"),
    (
        &[Msg::OpenPrompt],
        "type a command, such as `save shot.png` or `save demo.gif`",
    ),
    (&[Msg::Quit], "quit"),
];
static REHEARSAL_KEYS: MainKeys<10> = [
    (
        &[Msg::TogglePause, Msg::Slower, Msg::Faster],
        "pause, slower, faster",
    ),
    (
        &[Msg::OpenPrompt],
        "type a command, or one of Kafka's tools",
    ),
    (&[Msg::Acknowledge], "acknowledge the page"),
    (&[Msg::OpenBriefing], "show the briefing"),
    (&[Msg::Hint], "show a hint (costs points)"),
    (
        &[Msg::NextLog],
        "show the logs, then those of the next process",
    ),
    (&[Msg::FocusNext], "focus the next pane"),
    (&[Msg::Expand], "expand or restore the selected pane"),
    (&[Msg::OpenFilter], "filter its rows"),
    (&[Msg::Quit], "quit"),
];
const BACK: Msg = Msg::SeekBack;
const UNDO: Msg = Msg::Undo;
const START: Msg = Msg::Seek(Target::Moment(Moment::START));
/// The first keys of the rows that do not apply to real clients.
static NEEDS_REPLAY: [Msg; 5] = [BACK, UNDO, Msg::TogglePause, Msg::Controls, START];
const END: Msg = Msg::Seek(Target::Moment(Moment::End));
/// Two lines of examples. They name no client, so that they work in any scenario.
const FAULTS: [&str; 2] = [
    "broker kill 1   broker pause 1 --for 20s   broker slow 1 100ms",
    "disk slow 1 512KiB/s   link cut 1 *",
];
pub(in crate::tui) const REHEARSAL_COMMANDS: [&str; 6] = [
    "kafka-topics.sh --describe   kafka-consumer-groups.sh --list   logs",
    "kubectl get events                what changed",
    "kubectl rollout undo deploy/NAME  roll a client back",
    "escalate TEAM SUBJECT             ask about a host, client or principal",
    "wait 30s                          let time pass",
    "diagnose CAUSE                    name the cause; alone, list the causes",
];

/// The width of the key column. A longer key or command gets its own lines.
const KEY_CELLS: u16 = 11;

/// A key or command, and its description.
type Entry = (String, String);

/// Cached, because walking the grammar is too slow for every frame.
static COMMANDS: LazyLock<Vec<Entry>> = LazyLock::new(command::reference);
static ON_CALL: LazyLock<Vec<Entry>> = LazyLock::new(command::operator_reference);

/// The help's lines: the main keys, or the entries that match the search, under their headings.
pub fn lines(model: &Model, width: u16) -> Vec<Line<'static>> {
    if model.sheet.help == Help::MainKeys && model.sheet.search.is_empty() {
        return main_keys(model, width);
    }
    matching(model, &model.sheet.search, width)
}

/// [`lines`] for another search than the model's.
pub(crate) fn matching(model: &Model, search: &LineEdit, width: u16) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for (heading, mut entries) in sections(model, search) {
        entries.retain(|(what, help)| search.is_found_in(&format!("{heading} {what} {help}")));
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

/// The first page, which fits on one screen even at the minimum size.
fn main_keys(model: &Model, width: u16) -> Vec<Line<'static>> {
    let styles = model.theme.styles.text;
    let (keys, heading, commands) = match model.rehearsal.stage {
        Rehearsing::Briefing | Rehearsing::UnderWay => (
            &REHEARSAL_KEYS[..],
            "Commands to start with",
            &REHEARSAL_COMMANDS[..],
        ),
        Rehearsing::Not | Rehearsing::Decided => {
            (&MAIN_KEYS[..], "Faults to try at the prompt", &FAULTS[..])
        }
    };
    let entry = |(actions, help): &(&[Msg], &str)| {
        let keys: Vec<_> = actions
            .iter()
            .map(|it| model.settings.keymap.label_of(it))
            .collect();
        (keys.join(" "), (*help).to_owned())
    };
    let mut lines: Vec<_> = keys
        .iter()
        .filter(|it| {
            model.playback.time != TimeSource::WallClock || !NEEDS_REPLAY.contains(&it.0[0])
        })
        .map(entry)
        // The user's configuration may have given a default key to another action.
        .filter(|(keys, _)| !keys.trim().is_empty())
        .flat_map(|it| entry_lines(model, &it, width))
        .collect();
    lines.push(Line::styled(heading, styles.strong));
    lines.extend(
        commands
            .iter()
            .map(|it| Line::styled(format!("  {it}"), styles.accent)),
    );
    lines.push(Line::styled(
        "Down lists all keys and commands; / searches them and Kafka's settings",
        styles.dim,
    ));
    lines
}

/// The clients' settings, which only a search lists.
fn settings(search: &LineEdit) -> Vec<Entry> {
    let all = [
        (Component::Producer, "Java"),
        (Component::Librdkafka, "librdkafka"),
    ];
    let keys = all.into_iter().flat_map(|(component, client)| {
        let keys = component
            .keys()
            .filter(|(_, key)| key.modelling == Modelling::Modelled);
        keys.map(move |(name, key)| (name, client, key.help))
    });
    keys.filter(|it| !search.is_empty() && search.is_found_in(it.0))
        .map(|(name, client, help)| (name.to_owned(), format!("{client}: {help}")))
        .collect()
}

fn sections(model: &Model, search: &LineEdit) -> Vec<(&'static str, Vec<Entry>)> {
    let keymap = &model.settings.keymap;
    let keys = |context: Context| {
        let bindings = BINDINGS.iter().filter(|line| {
            line.context == context
                && !line.help.is_empty()
                && !keymap.effective_keys(line).is_empty()
        });
        (
            context.name(),
            bindings
                .map(|line| (keymap.label(line), line.help.to_owned()))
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
        ("Dashboard commands", owned(&prompt::reference(None))),
        (
            "Rehearsal commands",
            owned(&prompt::reference(Some(Mode::Rehearsal))),
        ),
        (
            "Console commands",
            owned(&prompt::reference(Some(Mode::Console))),
        ),
        (
            "Exercise commands",
            owned(&prompt::reference(Some(Mode::Lesson))),
        ),
        (
            "Plain mode commands",
            owned(&prompt::reference(Some(Mode::Plain))),
        ),
        ("Producer settings", settings(search)),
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
    let key = |text: &str| {
        Span::styled(
            format!("  {text:<0$}", KEY_CELLS.into()),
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
    for text in text::wrap(help, width.saturating_sub(KEY_CELLS + 2)) {
        lines.push(Line::from(vec![
            key(std::mem::take(&mut beside)),
            Span::styled(text, styles.text.plain),
        ]));
    }
    lines
}
