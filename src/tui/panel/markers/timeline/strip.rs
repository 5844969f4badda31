//! Lays out one lane of the dashboard's transaction timeline in cells: states, such as open or
//! paused, as a background, and events, such as commits, on top.

use std::ops::RangeInclusive;

use ratatui::style::{Modifier, Style};
use ratatui::text::{Line, Span};
use strum::VariantArray;

use crate::compact::Sort;
use crate::insight::transaction_history::{Activity, Lane, Run};
use crate::sim::time::SimTime;
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::glyph::ASCII;
use crate::tui::style::theme::Theme;

/// Cells that an event may move to the right to stay visible beside earlier ones.
const SHIFT_MAX: usize = 3;

/// What a cell shows, in ascending order of importance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Symbol {
    One(Activity),
    /// Transactions that commit too often to be drawn separately.
    Commits,
}

impl Symbol {
    /// Glyph, name and style.
    pub(super) fn appearance(self, theme: &Theme) -> (&'static str, &'static str, Style) {
        let (glyphs, text, tone) = (theme.glyphs, theme.styles.text, theme.styles.tone);
        let either = |unicode, ascii| {
            if glyphs.bar == ASCII.bar {
                ascii
            } else {
                unicode
            }
        };
        let marker = |style: Style| style.add_modifier(Modifier::BOLD | Modifier::REVERSED);
        let Self::One(activity) = self else {
            return ("c", "frequent commits", tone.good);
        };
        match activity {
            Activity::Idle => (glyphs.free, "", text.dim),
            Activity::Open => (glyphs.bar, "open", text.accent),
            Activity::Completing => (either("┅", "~"), "markers pending", tone.warn),
            Activity::Paused => (glyphs.threshold, "paused", text.plain),
            Activity::Unstable | Activity::Stalled => (either("░", "#"), "LSO<HW", tone.warn),
            Activity::Write => (either("●", "o"), "write", text.accent),
            Activity::Begin => ("B", "begin", text.strong),
            Activity::Prepare => ("P", "prepare", text.strong),
            Activity::Init => ("I", "init", text.plain),
            Activity::Commit => ("C", "COMMIT", marker(tone.good)),
            Activity::Error => (glyphs.failed, "error", tone.bad),
            Activity::Exit => ("E", "EXIT", tone.bad),
            Activity::Abort => ("A", "ABORT", marker(tone.warn)),
            Activity::Fenced => ("F", "FENCED", marker(tone.bad)),
        }
    }
}

/// Maps times to cells.
#[derive(Clone, Copy, Debug)]
pub(super) struct Scale {
    pub(super) window: TimeWindow,
    pub(super) now: SimTime,
    pub(super) cells: u16,
}

impl Scale {
    fn columns(self, run: &Run) -> Option<RangeInclusive<usize>> {
        let column = |at| self.window.column(at, self.cells).map(usize::from);
        Some(column(run.from.max(self.window.from))?..=column(run.to.min(self.now))?)
    }
}

/// The cells of a lane. Unless the lag has its own row, a stall hides steady traffic.
pub(super) fn layout(
    lane: &Lane,
    scale: Scale,
    has_lag_row: bool,
    hidden: Option<Activity>,
) -> Vec<Option<Symbol>> {
    let mut states = vec![None; scale.cells.into()];
    let mut events: Vec<Vec<(SimTime, Activity)>> = vec![Vec::new(); states.len()];
    let mut commits = vec![0; states.len()];
    for &activity in Activity::VARIANTS.iter().filter(|&&it| Some(it) != hidden) {
        for run in lane.runs(activity) {
            for x in scale.columns(run).into_iter().flatten() {
                if !activity.is_event() {
                    states[x] = Some(activity);
                } else if events[x].last().is_none_or(|last| last.1 != activity) {
                    events[x].push((run.from, activity));
                }
                if activity == Activity::Commit {
                    commits[x] += run.count;
                }
            }
        }
    }
    let nearby = |x: usize| x.saturating_sub(SHIFT_MAX)..(x + SHIFT_MAX + 1).min(states.len());
    let mut cells: Vec<_> = states.iter().map(|state| state.map(Symbol::One)).collect();
    for (x, events) in events.iter_mut().enumerate() {
        if commits[nearby(x)].iter().sum::<u64>() > SHIFT_MAX as u64 {
            events.retain(|event| event.1 > Activity::Commit);
            if commits[x] > 0 && (has_lag_row || states[x] != Some(Activity::Stalled)) {
                cells[x] = Some(Symbol::Commits);
            }
        }
    }
    // Continuous writes are a background too: they must not push other events aside.
    let is_write = |event: &(SimTime, Activity)| event.1 == Activity::Write;
    let writes: Vec<bool> = events.iter().map(|it| it.iter().any(is_write)).collect();
    for x in (1..cells.len()).filter(|&x| writes[x - 1] && writes[x]) {
        if writes[nearby(x)].iter().filter(|&&write| write).count() > SHIFT_MAX {
            events[x].retain(|event| !is_write(event));
            if has_lag_row || states[x] != Some(Activity::Stalled) {
                cells[x] = Some(Symbol::One(Activity::Write));
            }
        }
    }
    place_events(events, &mut cells);
    cells
}

/// Places each column's events in time order. If they do not fit, the least important are dropped.
fn place_events(columns: Vec<Vec<(SimTime, Activity)>>, cells: &mut [Option<Symbol>]) {
    let mut placed = Vec::new();
    let mut free = 0;
    for (x, mut events) in columns.into_iter().enumerate() {
        free = free.max(x);
        events.drain(..events.len().saturating_sub(x + SHIFT_MAX + 1 - free));
        events.stable_sort();
        for (_, event) in events {
            placed.push((free, event));
            free += 1;
        }
    }
    // Events that ran over the right edge move back.
    let mut end = cells.len();
    for (x, event) in placed.into_iter().rev() {
        let Some(last) = end.checked_sub(1) else {
            break;
        };
        end = x.min(last);
        cells[end] = Some(Symbol::One(event));
    }
}

/// The cells as text. Outcomes and long states are spelled out where that hides nothing.
pub(super) fn line(mut cells: &[Option<Symbol>], theme: &Theme) -> Line<'static> {
    let is_blank =
        |cell: &&Option<Symbol>| matches!(cell, None | Some(Symbol::One(Activity::Idle)));
    let mut line = Line::default();
    while let Some((&cell, rest)) = cells.split_first() {
        let (glyph, name, style) = cell.map_or((" ", "", Style::new()), |it| it.appearance(theme));
        let length = cells.iter().take_while(|&&next| next == cell).count();
        let text = match cell {
            Some(Symbol::One(event)) if event.is_event() => {
                let fits = rest.iter().take_while(is_blank).count() >= name.len();
                let follows_letter = line
                    .spans
                    .last()
                    .is_some_and(|span| span.content.ends_with(char::is_alphabetic));
                if fits && !follows_letter && name.starts_with(glyph) {
                    name
                } else {
                    glyph
                }
                .to_owned()
            }
            Some(Symbol::One(_)) if !name.is_empty() && length >= name.len() + 4 => {
                let around = length - name.len() - 2;
                let (left, right) = (glyph.repeat(around / 2), glyph.repeat(around.div_ceil(2)));
                format!("{left} {name} {right}")
            }
            _ => glyph.repeat(length),
        };
        cells = &cells[text.chars().count()..];
        line.push_span(Span::styled(text, style));
    }
    line
}
