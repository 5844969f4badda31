//! The dashboard's warnings pane: the simulator's active and past warnings about the run, in full
//! text.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::insight::diagnosis::warning::{History, Standing, Warning};
use crate::tui::panel::events;
use crate::tui::panel::text_pane::TextPane;
use crate::tui::scene::Scene;
use crate::tui::state::panes::RowKey;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

pub(super) fn read(scene: &Scene<'_>, area: Rect) -> (TextPane, Vec<RowKey>) {
    let theme = scene.theme();
    if scene.is_secret() {
        // The warnings would reveal the cause.
        let lines = text::wrap("hidden until the debrief", area.width);
        let lines = text::styled(lines, theme.styles.text.dim);
        return (TextPane::page(theme.dim("hidden"), lines, 1), Vec::new());
    }
    let warnings = scene.session.insight().warnings();
    let all = warnings.all();
    let (active, past): (Vec<_>, Vec<_>) = (0..all.len())
        .filter(|&it| scene.shows(Pane::Warnings, || all[it].text.clone()))
        .partition(|&it| all[it].standing == Standing::Active);
    let first = scene.model.panes[Pane::Warnings].scroll;
    // Wrapping is costly, and only the focused pane needs to know its length.
    let needed = if scene.model.panes.is_focused(Pane::Warnings) {
        usize::MAX
    } else {
        usize::from(first) + usize::from(area.height)
    };
    let mut lines = Vec::new();
    let mut keys = Vec::new();
    for &index in active.iter().chain(past.iter().rev()) {
        let wrap = if all[index].standing == Standing::Active {
            active_lines
        } else {
            past_lines
        };
        lines.extend(wrap(scene, &all[index], area.width));
        keys.resize(lines.len(), RowKey::Warning(index));
        if lines.len() >= needed {
            break;
        }
    }
    if all.is_empty() {
        let text = "no warnings";
        lines.push(Line::from(Span::styled(text, theme.styles.text.dim)));
    }
    let length = lines.len();
    let first = usize::from(first).min(length.saturating_sub(area.height.into()));
    let value = counts(theme, active.len(), past.len());
    let pane = TextPane::page(value, page(theme, lines, &keys, first, area), length);
    (pane, keys)
}

/// The lines that `area` shows from `first` on. An entry that continues below ends in an ellipsis.
pub(super) fn page(
    theme: &Theme,
    mut lines: Vec<Line<'static>>,
    keys: &[RowKey],
    first: usize,
    area: Rect,
) -> Vec<Line<'static>> {
    let end = first + usize::from(area.height);
    if keys.get(end) != keys.get(end.saturating_sub(1)) {
        lines.truncate(end);
    }
    events::truncated(
        theme,
        lines.split_off(first),
        area.height.into(),
        area.width,
    )
}

pub(super) fn active_lines(scene: &Scene<'_>, warning: &Warning, width: u16) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let clock = RunClock::of(scene.session);
    let history = &warning.history;
    let styles = theme.styles;
    // The text is that of the last check that had enough data, which the panes have moved on from.
    let text = if history.latest().first == warning.last {
        format!("{} ({})", warning.text, raised(history, clock))
    } else {
        let at = clock.short(warning.last);
        format!("{} (as of {at}; {})", warning.text, raised(history, clock))
    };
    let mark = (theme.glyphs.alert, styles.tone.warn);
    text::marked(mark, &text, styles.text.plain, width)
}

fn past_lines(scene: &Scene<'_>, warning: &Warning, width: u16) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let clock = RunClock::of(scene.session);
    let history = &warning.history;
    let styles = theme.styles;
    let at = clock.short(warning.last);
    let text = text::visible(&warning.text);
    let text = format!("at {at}: {text} ({})", raised(history, clock));
    text::wrap(&text, width.saturating_sub(2))
        .into_iter()
        .map(|line| Line::from(Span::styled(format!("  {line}"), styles.text.dim)))
        .collect()
}

/// When the latest period began. That is not when the cause in the warning's text began.
fn raised(history: &History, clock: RunClock) -> String {
    let first = clock.short(history.latest().first);
    match history.count {
        1 => format!("raised at {first}"),
        times => format!("raised {times} times, last at {first}"),
    }
}

/// `2 active, 1 past`
pub(super) fn counts(theme: &Theme, active: usize, past: usize) -> Line<'static> {
    let now = Span::styled(format!("{active} active"), theme.styles.tone.warn);
    match (active, past) {
        (0, 0) => theme.dim("none").into(),
        (0, _) => theme.dim(format!("{past} past")).into(),
        (_, 0) => now.into(),
        _ => Line::from(vec![now, theme.dim(format!(", {past} past"))]),
    }
}
