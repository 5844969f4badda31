//! One lane of the dashboard's transaction timeline: states, such as open or paused, as a
//! background, and events, such as commits, as words on top.

use std::borrow::Cow;
use std::ops::Range;

use ratatui::text::{Line, Span};

use super::symbol::Symbol;
use crate::compact::{Sort, SortedSet};
use crate::insight::observation::transaction_history::{Activity, Lane, Run};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::theme::Theme;

/// An event is frequent, and becomes a background, if more than this many of the bins that are at
/// most this far away have one.
const NEARBY: usize = 3;
/// A glyph and a space on either side of a run's label.
const LABEL_MARGINS: usize = 4;
/// Markers that are written faster than this are shown as part of the open transaction.
const BRIEF: SimSpan = SimSpan::from_millis(100);

const STATES: [(Activity, Symbol); 6] = [
    (Activity::Idle, Symbol::Idle),
    (Activity::Open, Symbol::Open),
    (Activity::Completing, Symbol::Completing),
    (Activity::Paused, Symbol::Paused),
    (Activity::Unstable, Symbol::Blocked),
    (Activity::Stalled, Symbol::Stalled),
];
/// The most important first, because frequent outcomes hide routine events.
const EVENTS: [(Activity, Symbol); 8] = [
    (Activity::Fenced, Symbol::Fenced),
    (Activity::Exit, Symbol::Exit),
    (Activity::Abort, Symbol::Abort),
    (Activity::Commit, Symbol::Commit),
    (Activity::Error, Symbol::Error),
    (Activity::Init, Symbol::Init),
    (Activity::Begin, Symbol::Begin),
    (Activity::Write, Symbol::Write),
];

/// Which events are guaranteed the width of their word, from the most to the fewest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Detail {
    /// All, and `init` has its epoch.
    Epochs,
    Words,
    /// All but `init`, `begin` and `error`.
    Outcomes,
    /// Aborts and failures. From here on, a bin shows only its most important event.
    Aborts,
    /// Exits, timeouts and fencing.
    Failures,
    /// None. Aborts and failures cover the routine events after them, and the axis is linear.
    Glyphs,
}

/// The time window, divided into bins of equal duration.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bins {
    pub(super) window: TimeWindow,
    pub(super) now: SimTime,
    pub(super) count: u16,
}

impl Bins {
    fn of(self, run: &Run) -> Range<usize> {
        let bin = |at| self.window.column(at, self.count).map(usize::from);
        let from = run.from.max(self.window.from);
        let to = run.to.min(self.now);
        let first = (from <= to).then(|| bin(from)).flatten();
        let last = if from < to { bin(to) } else { first };
        first
            .zip(last)
            .map_or(0..0, |(first, last)| first..last + 1)
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Event {
    pub(super) bin: usize,
    pub(super) at: SimTime,
    symbol: Symbol,
    epoch: Option<i16>,
}

impl Event {
    fn word(self, detail: Detail) -> Option<Cow<'static, str>> {
        let word = self.symbol.word()?;
        Some(match self.epoch {
            Some(epoch) if detail == Detail::Epochs => format!("{word} epoch {epoch}").into(),
            _ => word.into(),
        })
    }

    pub(super) const fn ends_process(self) -> bool {
        matches!(self.symbol, Symbol::Exit | Symbol::Crash)
    }

    /// The cells that it is guaranteed, including the one after a word.
    pub(super) fn width(self, detail: Detail) -> usize {
        let is_spelled = match detail {
            Detail::Epochs | Detail::Words => true,
            Detail::Outcomes => self.symbol >= Symbol::Commit && self.symbol != Symbol::Error,
            Detail::Aborts => self.symbol >= Symbol::Abort,
            Detail::Failures => self.symbol >= Symbol::Exit,
            Detail::Glyphs => false,
        };
        let word = self.word(detail).filter(|_| is_spelled);
        word.map_or(1, |word| word.len() + 1)
    }
}

#[derive(Debug)]
pub(super) struct Strip {
    /// The most important state within each bin.
    background: Vec<Option<Symbol>>,
    /// The state at the end of each bin, which fills the rest of a bin that is several cells wide.
    lasting: Vec<Option<Symbol>>,
    /// In time order.
    events: Vec<Event>,
}

/// Shows the aborts at these times as timeouts.
fn add_timeouts(events: &mut Vec<Event>, timeouts: &[SimTime], bins: Bins) {
    for &at in timeouts {
        if let Some(bin) = bins.window.column(at, bins.count) {
            events.retain(|event| (event.at, event.symbol) != (at, Symbol::Abort));
            events.push(Event {
                bin: bin.into(),
                at,
                symbol: Symbol::Timeout,
                epoch: None,
            });
        }
    }
}

impl Strip {
    /// `timeouts` are the times of aborts after `transaction.timeout.ms`. A secret lane shows
    /// neither pauses nor crashes, since either may be the fault that a rehearsal asks for.
    pub(super) fn read(lane: &Lane, bins: Bins, timeouts: &[SimTime], is_secret: bool) -> Self {
        let count = usize::from(bins.count);
        let mut states = vec![None; count];
        let mut lasting = vec![None; count];
        for (activity, symbol) in STATES {
            if is_secret && activity == Activity::Paused {
                continue;
            }
            for run in lane.runs(activity) {
                let is_brief = symbol == Symbol::Completing && run.to.since(run.from) < BRIEF;
                let symbol = if is_brief { Symbol::Open } else { symbol };
                let covered = bins.of(run);
                let end = covered.end.saturating_sub((run.to <= bins.now).into());
                lasting[covered.start..end].fill(Some(symbol));
                states[covered].fill(Some(symbol));
            }
        }
        let mut frequent = vec![None; count];
        let mut events = Vec::new();
        for (activity, symbol) in EVENTS {
            let mut found = Vec::new();
            for run in lane.runs(activity) {
                found.extend(bins.of(run).map(|bin| (bin, run.from)));
            }
            if found.is_empty() {
                continue;
            }
            // The number of bins with such an event before each bin.
            let mut before = vec![0; count + 1];
            for &(bin, _) in &found {
                before[bin + 1] = 1;
            }
            for bin in 0..count {
                before[bin + 1] += before[bin];
            }
            let can_repeat = !symbol.run_labels().is_empty();
            let is_routine = symbol < Symbol::Abort && symbol != Symbol::Init;
            for (bin, at) in found {
                let nearby = bin.saturating_sub(NEARBY)..(bin + NEARBY + 1).min(count);
                if can_repeat && before[nearby.end] - before[nearby.start] > NEARBY {
                    frequent[bin] = frequent[bin].or(Some(symbol));
                } else if !(is_routine && frequent[bin] > Some(symbol)) {
                    let symbol = match symbol {
                        Symbol::Exit if !is_secret && lane.has_crashed_at(at) => Symbol::Crash,
                        other => other,
                    };
                    let epoch = lane.epoch_at(at).filter(|_| symbol == Symbol::Init);
                    events.push(Event {
                        bin,
                        at,
                        symbol,
                        epoch,
                    });
                }
            }
        }
        add_timeouts(&mut events, timeouts, bins);
        events.stable_sort_by_key(|event| (event.bin, event.at, event.symbol));
        events.dedup_by_key(|event| (event.bin, event.symbol));
        // A stall matters more than the traffic behind it.
        for bin in 0..count {
            if frequent[bin].is_some() && states[bin] != Some(Symbol::Stalled) {
                states[bin] = frequent[bin];
                lasting[bin] = frequent.get(bin + 1).copied().flatten().or(lasting[bin]);
            }
        }
        Self {
            background: states,
            lasting,
            events,
        }
    }

    /// The events that are drawn, in time order.
    pub(super) fn events(&self, detail: Detail) -> Vec<Event> {
        if detail < Detail::Aborts {
            return self.events.clone();
        }
        let bins = self.events.chunk_by(|a, b| a.bin == b.bin);
        let worst = bins.filter_map(|events| events.iter().max_by_key(|event| event.symbol));
        let mut events: Vec<_> = worst.copied().collect();
        events.retain(|event| detail < Detail::Glyphs || event.symbol != Symbol::Begin);
        // Lesser events would take the place of a word, as the errors that follow from fencing do.
        events.dedup_by(|next, event| {
            let is_covered = match detail {
                Detail::Glyphs => next.symbol < Symbol::Abort && Symbol::Abort <= event.symbol,
                _ => (event.symbol, next.symbol) == (Symbol::Fenced, Symbol::Error),
            };
            is_covered && next.bin < event.bin + event.width(Detail::Words)
        });
        events
    }

    /// The cells for the label of a pause that begins between the events of two bins.
    pub(super) fn pause_width(&self, from: usize, to: usize) -> usize {
        let is_paused = |bin: usize| self.background.get(bin) == Some(&Some(Symbol::Paused));
        let was_paused = from.checked_sub(1).is_some_and(is_paused);
        if was_paused || !(from + 1..to).any(is_paused) {
            return 0;
        }
        Symbol::Paused.run_labels()[0].len() + LABEL_MARGINS
    }

    /// The lane as text, given the first column of each bin and the end of the last. The symbols
    /// that are drawn as glyphs are added to `legend`.
    pub(super) fn line(
        &self,
        (columns, detail): (&[usize], Detail),
        theme: &Theme,
        legend: &mut SortedSet<Symbol>,
    ) -> Line<'static> {
        let width = self.background.len();
        let cells = spread(columns, |bin| (self.background[bin], self.lasting[bin]));
        let mut free = 0;
        let place = |event: Event| {
            let start = columns[event.bin].max(free);
            free = start + event.width(detail);
            (start, event)
        };
        let placed: Vec<_> = self.events(detail).into_iter().map(place).collect();
        let mut line = Line::default();
        let mut end = 0;
        for (index, &(start, event)) in placed.iter().enumerate() {
            let before = cells.get(end..start).unwrap_or_default();
            push_background(&mut line, before, theme, legend);
            let next = placed.get(index + 1).map_or(width + 1, |next| next.0);
            // Only a failure or a word with its own room may hide frequent events or a blocked
            // partition. Where commits have no room, one of them must not look more important than
            // an abort.
            let hides_nothing = |length: usize| {
                let covered = &cells[start.min(width)..(start + length).min(width)];
                let is_routine = event.symbol == Symbol::Commit
                    || (detail == Detail::Glyphs && event.symbol == Symbol::Init);
                !is_routine
                    && covered.iter().all(|&cell| cell <= Some(Symbol::Write))
                    && !covered
                        .iter()
                        .skip(1)
                        .any(|&cell| matches!(cell, Some(Symbol::Blocked | Symbol::Stalled)))
            };
            let may_hide = event.symbol >= Symbol::Abort || event.width(detail) > 1;
            let span = match event.word(detail) {
                Some(word)
                    if start + word.len() < next && (may_hide || hides_nothing(word.len())) =>
                {
                    Span::styled(word, event.symbol.word_style(theme))
                }
                _ => {
                    legend.insert(event.symbol);
                    let appearance = event.symbol.appearance(theme);
                    Span::styled(appearance.glyph, appearance.style)
                }
            };
            end = start + span.width();
            let is_word = span.width() > 1;
            line.push_span(span);
            if is_word && end + 1 == next && next < width {
                line.push_span(" ");
                end += 1;
            }
        }
        let rest = cells.get(end..).unwrap_or_default();
        push_background(&mut line, rest, theme, legend);
        line
    }
}

/// The value of each cell, given the first column of each bin and the end of the last. `of` has a
/// bin's values for its first cell and for any others. Bins that share a cell show their maximum.
fn spread<T: Copy + Default + Ord>(columns: &[usize], of: impl Fn(usize) -> (T, T)) -> Vec<T> {
    let mut cells = vec![T::default(); columns.len() - 1];
    for (bin, ends) in columns.windows(2).enumerate() {
        let (mut value, rest) = of(bin);
        for cell in cells
            .iter_mut()
            .take(ends[1].max(ends[0] + 1))
            .skip(ends[0])
        {
            *cell = std::mem::replace(&mut value, rest).max(*cell);
        }
    }
    cells
}

/// Appends runs of glyphs, each with a label in its middle if that fits.
fn push_background(
    line: &mut Line<'static>,
    cells: &[Option<Symbol>],
    theme: &Theme,
    legend: &mut SortedSet<Symbol>,
) {
    for run in cells.chunk_by(PartialEq::eq) {
        let Some(symbol) = run[0] else {
            line.push_span(" ".repeat(run.len()));
            continue;
        };
        legend.insert(symbol);
        let appearance = symbol.appearance(theme);
        let glyphs = |count| appearance.glyph.repeat(count);
        let mut labels = symbol.run_labels().iter();
        let text = match labels.find(|label| label.len() + LABEL_MARGINS <= run.len()) {
            Some(label) => {
                let around = run.len() - label.len() - 2;
                let left = glyphs(around / 2);
                let right = glyphs(around.div_ceil(2));
                format!("{left} {label} {right}")
            }
            None => glyphs(run.len()),
        };
        line.push_span(Span::styled(text, appearance.style));
    }
}
