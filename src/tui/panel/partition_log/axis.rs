//! The log view's offset axis: which offsets it shows, and in which cells. It is either to scale,
//! or a close-up in which each entry is as wide as its text.

use std::collections::VecDeque;
use std::ops::Range;

use super::entry::{Content, Entry, Grain};
use super::log::{Log, SHORT_LOG, length};
use crate::insight::observation::ledger::sites::SiteKind;
use crate::insight::observation::names;
use crate::sim::log::transactions::lane::RunKind;
use crate::sim::view::log::ReplicaView;
use crate::text::number;
use crate::tui::state::panes::LogMove;
use crate::tui::style::text;

/// The fewest offsets on an axis to scale, unless the log is shorter.
const SPAN_MIN: u64 = 64;
/// The factor between two zoom levels to scale.
const ZOOM: u64 = 4;
/// The width of the longest word below a transaction's records.
const OUTCOME_CELLS: u16 = 9;
/// With the gap, room for `blocked` below any other record.
const BLOCKED_CELLS: u16 = 6;
/// The most cells that an entry gets for the name of its producer.
const WRITER_CELLS_MAX: u16 = 12;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Zoom {
    Entries(Grain),
    /// To scale, with this many offsets at most.
    Span(u64),
}

/// A zoom level, and the offset in the middle of the axis as far as the log's ends allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Focus {
    pub(super) zoom: Zoom,
    pub(super) offset: u64,
}

impl Focus {
    pub(super) const WHOLE: Self = Self {
        zoom: Zoom::Span(u64::MAX),
        offset: u64::MAX,
    };

    const fn entries(grain: Grain, offset: u64) -> Self {
        let zoom = Zoom::Entries(grain);
        Self { zoom, offset }
    }

    /// To scale, with `offsets` in the left half, so that the right one has room for a label.
    fn around(offsets: &Range<u64>) -> Self {
        Self {
            zoom: Zoom::Span(length(offsets).saturating_mul(ZOOM).max(SPAN_MIN)),
            offset: offsets.end,
        }
    }

    /// Where the log's harm is, or else its end.
    pub(super) fn automatic(log: &Log<'_>) -> Self {
        let view = &log.view;
        let kept = log.partition.oldest_remembered();
        let tails = log.partition.replicas().map(ReplicaView::tail);
        let cuts = log.cuts.iter().map(|cut| cut.offsets.clone());
        let cut = hull(cuts.chain(tails));
        let is_short = view.log_end_offset - view.log_start_offset <= SHORT_LOG;
        let is_tracked = log.simulation().remembers_records(view.topic);
        let grain = if is_short { Grain::Record } else { Grain::Run };
        let is_harm = |kind: SiteKind| kind != SiteKind::Deduplicated;
        let harm = log.sites.iter().filter(|site| is_harm(site.kind));
        let harm = hull(harm.map(|site| site.offsets.clone()));
        let is_stuck = log.blocker.is_some_and(|open| open.is_stuck());
        match (cut, harm) {
            _ if is_stuck => Self::entries(grain, view.last_stable_offset),
            (Some(cut), None) => Self::around(&cut),
            (Some(cut), _) if log.tally.acknowledged_lost > 0 => Self::around(&cut),
            (_, Some(harm)) if is_tracked && kept <= harm.start && length(&harm) <= 8 => {
                Self::entries(Grain::Record, harm.start)
            }
            (_, Some(harm)) => Self::around(&harm),
            _ if log.readers.iter().any(|reader| !reader.skipped.is_empty()) => Self::WHOLE,
            _ if log.cleaned_end() > view.log_start_offset => Self::entries(Grain::Run, 0),
            _ if log.partition.has_transactions() => Self::entries(
                grain,
                log.last_abort.filter(|_| !is_short).unwrap_or(u64::MAX),
            ),
            _ if is_short && is_tracked => Self::entries(Grain::Record, u64::MAX),
            _ => Self::WHOLE,
        }
    }

    /// The automatic focus after the user's moves. A move beyond a limit has no effect.
    pub(super) fn moved(log: &Log<'_>, width: u16, moves: &[LogMove]) -> Self {
        let mut focus = Self::automatic(log);
        let bounds = log.bounds();
        let has_runs = log.partition.has_transactions() || log.partition.is_compacted();
        for step in moves {
            let shown = || Axis::new(log, focus, width).offsets;
            match (step, focus.zoom) {
                (LogMove::Left, _) => focus.offset = shown().start.saturating_sub(1),
                (LogMove::Right, _) => focus.offset = shown().end,
                (LogMove::ZoomIn, Zoom::Span(span)) => {
                    focus.zoom = match span.min(length(&bounds)) / ZOOM {
                        span if span >= SPAN_MIN => Zoom::Span(span),
                        _ if has_runs => Zoom::Entries(Grain::Run),
                        _ => Zoom::Entries(Grain::Batch),
                    };
                }
                (LogMove::ZoomIn, Zoom::Entries(Grain::Run)) => {
                    focus.zoom = Zoom::Entries(Grain::Batch);
                }
                (LogMove::ZoomIn, _) => focus.zoom = Zoom::Entries(Grain::Record),
                (LogMove::ZoomOut, zoom) => {
                    focus.zoom = match zoom {
                        Zoom::Entries(Grain::Record) => Zoom::Entries(Grain::Batch),
                        Zoom::Entries(Grain::Batch) if has_runs => Zoom::Entries(Grain::Run),
                        Zoom::Entries(_) => Zoom::Span(SPAN_MIN * ZOOM),
                        Zoom::Span(span) => Zoom::Span(span.saturating_mul(ZOOM)),
                    };
                }
            }
        }
        focus
    }
}

/// The smallest range that covers all those that are not empty.
fn hull(ranges: impl Iterator<Item = Range<u64>>) -> Option<Range<u64>> {
    let ranges = ranges.filter(|range| !range.is_empty());
    ranges.reduce(|all, next| all.start.min(next.start)..all.end.max(next.end))
}

pub(super) struct Axis {
    pub(super) offsets: Range<u64>,
    /// The entries of a close-up with their cells; empty on an axis to scale.
    pub(super) entries: Vec<(Entry, Range<u16>)>,
    /// The cells that the offsets take. One more follows, for what points at their end.
    cells: u16,
}

impl Axis {
    pub(super) fn new(log: &Log<'_>, focus: Focus, width: u16) -> Self {
        let bounds = log.bounds();
        let cells = width.saturating_sub(1);
        match focus.zoom {
            Zoom::Entries(grain) if !bounds.is_empty() => {
                let offset = focus.offset.clamp(bounds.start, bounds.end - 1);
                Self::close_up(log, (grain, offset), cells)
            }
            Zoom::Entries(_) => Self::to_scale(bounds, cells),
            Zoom::Span(span) => {
                let span = span.min(length(&bounds));
                let start = focus.offset.saturating_sub(span / 2);
                let start = start.clamp(bounds.start, bounds.end - span);
                Self::to_scale(start..start + span, cells)
            }
        }
    }

    const fn to_scale(offsets: Range<u64>, cells: u16) -> Self {
        Self {
            offsets,
            entries: Vec::new(),
            cells,
        }
    }

    /// The entry at `offset`, and on alternate sides as many neighbours as fit.
    fn close_up(log: &Log<'_>, (grain, offset): (Grain, u64), cells: u16) -> Self {
        let bounds = log.bounds();
        let first = Entry::at(log, grain, offset);
        let mut offsets = first.offsets.clone();
        let width = width_of(log, &first).min(cells);
        let mut entries = VecDeque::from([(first, width)]);
        let mut spare = cells - width;
        let mut fitting = |offset: u64| {
            let entry = Entry::at(log, grain, offset);
            let width = width_of(log, &entry);
            spare = spare.checked_sub(width)?;
            Some((entry, width))
        };
        loop {
            let count = entries.len();
            if bounds.start < offsets.start
                && let Some((entry, width)) = fitting(offsets.start - 1)
            {
                offsets.start = entry.offsets.start;
                entries.push_front((entry, width));
            }
            if offsets.end < bounds.end
                && let Some((entry, width)) = fitting(offsets.end)
            {
                offsets.end = entry.offsets.end;
                entries.push_back((entry, width));
            }
            if count == entries.len() {
                break;
            }
        }
        let mut cells = 0;
        let placed = entries.into_iter().map(|(entry, width)| {
            cells += width;
            (entry, cells - width..cells)
        });
        let entries = placed.collect();
        Self {
            offsets,
            entries,
            cells,
        }
    }

    /// The cell in which an offset begins; for one outside the axis, that of the nearer end.
    pub(super) fn x(&self, offset: u64) -> u16 {
        let mut entries = self.entries.iter();
        let entry = entries.find(|(entry, _)| entry.offsets.contains(&offset));
        let (offsets, cells) = match entry {
            Some((entry, cells)) => (&entry.offsets, cells.clone()),
            None => (&self.offsets, 0..self.cells),
        };
        let before = offset.clamp(offsets.start, offsets.end) - offsets.start;
        let scaled = u128::from(before) * u128::from(cells.end - cells.start);
        cells.start + (scaled / u128::from(length(offsets).max(1))) as u16
    }

    /// The cells of these offsets: at least one, unless none of them is on the axis.
    pub(super) fn cells(&self, offsets: &Range<u64>) -> Range<u16> {
        let start = self.x(offsets.start);
        let end = self.x(offsets.end);
        let is_shown = offsets.start.max(self.offsets.start) < offsets.end.min(self.offsets.end);
        start..end.max(start + u16::from(is_shown))
    }

    /// The offsets in each cell of an axis to scale.
    pub(super) fn columns(&self) -> impl Iterator<Item = (u16, Range<u64>)> {
        let first = |x: u16| {
            let scaled = u128::from(x) * u128::from(length(&self.offsets));
            self.offsets.start + (scaled / u128::from(self.cells)) as u64
        };
        (0..self.cells).map(move |x| (x, first(x)..first(x + 1).max(first(x) + 1)))
    }

    /// The offsets to label: the first of each entry, or round ones.
    pub(super) fn ticks(&self) -> Vec<u64> {
        if !self.entries.is_empty() {
            let entries = self.entries.iter().map(|(entry, _)| entry);
            let entries = entries.filter(|entry| matches!(entry.content, Content::Records(_)));
            return entries.map(|entry| entry.offsets.start).collect();
        }
        let label = text::width(&number::count(self.offsets.end)) + 6;
        let least = length(&self.offsets) / u64::from((self.cells / label).max(1));
        let power = 10_u64.pow(least.max(1).ilog10());
        let mut steps = [1, 2, 5, 10]
            .into_iter()
            .map(|step| power.saturating_mul(step));
        let step = steps.find(|step| *step >= least).unwrap_or(power);
        let multiples = self.offsets.start.div_ceil(step)..=self.offsets.end / step;
        multiples.map(|multiple| multiple * step).collect()
    }
}

/// The cells of an entry: those of the widest text in its column, and a gap.
fn width_of(log: &Log<'_>, entry: &Entry) -> u16 {
    let offset = text::width(&number::count(entry.offsets.start));
    let least = match (entry.content, entry.run) {
        (Content::Gap, _) => return 4,
        (_, RunKind::Records(..)) => offset.max(OUTCOME_CELLS),
        _ if log.blocker.is_some() => offset.max(BLOCKED_CELLS),
        _ => offset,
    };
    let stamp = entry
        .stamp
        .map_or(0, |(id, epoch)| text::width(&format!("{id}/{epoch}")));
    let ledger = log.scene.session.insight().ledger();
    let is_shared = ledger.only_producer_of(log.view.index).is_none();
    let writer = entry.identity().filter(|_| is_shared);
    let writer = writer.map_or(0, |it| {
        text::width(names::producer(log.scene.config(), it.0))
    });
    (text::width(&entry.text).max(least).max(stamp) + 2).max(writer.min(WRITER_CELLS_MAX) + 1)
}
