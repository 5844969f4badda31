//! Draws the rows of one partition in the log view: its replicas, truncations, transactions and
//! consumer groups on a shared offset axis. Each row says how much it is needed.

mod election;
mod readers;
mod transactions;

use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::axis::{Axis, Focus, Zoom};
use super::entry::{Entry, Grain, site_style};
use super::log::{Log, overlap};
use super::strip::{self, Label, Strip};
use super::verdict;
use crate::compact::Sort;
use crate::insight::observation::events::message;
use crate::insight::observation::ledger::sites::SiteKind;
use crate::insight::observation::names;
use crate::kafka::settings::IsolationLevel;
use crate::sim::log::transactions::producer_states::Fate;
use crate::sim::view::log::ReplicaView;
use crate::text::number::{self, count};
use crate::tui::state::panes::LogMove;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use transactions::outcome;

/// From this width on, rows have full names and end with their log end offset.
const WIDE: u16 = 70;
const READERS_MAX: usize = 6;

/// How much a row is needed, the most first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    Subject,
    /// It shows what is wrong.
    Evidence,
    Context,
    Detail,
}

impl Need {
    pub(super) const ALL: [Self; 4] = [Self::Subject, Self::Evidence, Self::Context, Self::Detail];

    const fn evidence_if(condition: bool) -> Self {
        if condition {
            Self::Evidence
        } else {
            Self::Context
        }
    }
}

/// Lines that are shown together or not at all.
pub(super) struct Row {
    pub(super) need: Need,
    pub(super) lines: Vec<Line<'static>>,
}

/// The heading and rows of a partition, where the harm is or where the user has moved to.
pub(super) fn rows(log: &Log<'_>, width: u16, moves: &[LogMove]) -> Vec<Row> {
    let columns = Columns::of(log, width);
    let mut picture = Picture::new(log, Focus::moved(log, columns.plot, moves), columns);
    picture.heading(width);
    picture.draw("offset");
    picture.election(width);
    picture.rows
}

/// Another picture in at most `height` lines: the whole log, or its end if the first shows all.
pub(super) fn second(log: &Log<'_>, width: u16, moves: &[LogMove], height: usize) -> Option<Row> {
    let columns = Columns::of(log, width);
    let first = (height > 3)
        .then(|| Axis::new(log, Focus::moved(log, columns.plot, moves), columns.plot))?;
    let (focus, name) = if first.offsets != log.bounds() {
        (Focus::WHOLE, "whole log")
    } else if first.entries.is_empty() && !first.offsets.is_empty() {
        let zoom = Zoom::Entries(Grain::Batch);
        (
            Focus {
                zoom,
                ..Focus::WHOLE
            },
            "latest batches",
        )
    } else {
        return None;
    };
    let mut picture = Picture::new(log, focus, columns);
    if let Some(replica) = log.fullest().filter(|_| picture.is_close_up()) {
        picture.ruler(name);
        picture.replica(replica, true);
        picture.producers();
        picture.outcomes();
        picture.note();
    } else {
        picture.draw(name);
    }
    Need::ALL.into_iter().rev().find_map(|need| {
        let rows = picture
            .rows
            .iter()
            .filter(|row| row.need <= need.max(Need::Evidence));
        let lines = rows.flat_map(|row| row.lines.iter().cloned());
        let lines: Vec<_> = [Line::default()].into_iter().chain(lines).collect();
        (lines.len() <= height).then_some(Row {
            need: Need::Detail,
            lines,
        })
    })
}

/// A partition in one line: its name, its log and what is wrong with it.
pub(super) fn summary(log: &Log<'_>, width: u16) -> Line<'static> {
    let mut columns = Columns::of(log, width);
    columns.plot = columns.plot.saturating_sub((columns.plot * 3 / 5).min(34));
    let focus = Some(Focus::automatic(log)).filter(|focus| matches!(focus.zoom, Zoom::Entries(_)));
    let picture = Picture::new(log, focus.unwrap_or(Focus::WHOLE), columns);
    let Theme { styles, glyphs, .. } = picture.theme;
    let mut strip = Strip::new(columns.plot);
    if let Some(replica) = log.fullest() {
        strip = picture.log_of(replica, true, styles.text.dim);
    }
    for cut in log
        .cuts
        .iter()
        .filter(|cut| !picture.is_close_up() && log.lost_in(&cut.offsets) != Some(0))
    {
        strip.fill(
            picture.axis.cells(&cut.offsets),
            glyphs.failed,
            styles.tone.bad,
        );
    }
    let name = vec![Span::styled(name(log), styles.text.strong)];
    let mut line = picture.line(name, strip, Some(log.view.log_end_offset));
    line.push_span(" ");
    push_findings(&mut line, verdict::findings(log, true), width);
    line
}

fn name(log: &Log<'_>) -> String {
    text::visible(&log.simulation().partition_name(log.view.index)).into_owned()
}

/// Appends the first finding, and as many others as fit.
fn push_findings(line: &mut Line<'static>, findings: Vec<Span<'static>>, width: u16) {
    for (index, finding) in findings.into_iter().enumerate() {
        if index > 0 && line.width() + 2 + finding.width() > width.into() {
            break;
        }
        line.push_span(Span::styled(
            if index > 0 { ", " } else { " " },
            finding.style,
        ));
        line.push_span(finding);
    }
}

/// The widths of a row's name, its cells and its log end offset. An ellipsis may flank the cells.
#[derive(Clone, Copy)]
struct Columns {
    name: u16,
    plot: u16,
    end: u16,
}

impl Columns {
    fn of(log: &Log<'_>, width: u16) -> Self {
        let (name, end) = match width {
            WIDE.. => (22, text::width(&count(log.bounds().end)).max(7)),
            _ => (17.min(width / 2), 0),
        };
        let plot = width.saturating_sub(name + end + 2);
        Self { name, plot, end }
    }
}

struct Picture<'a> {
    log: &'a Log<'a>,
    theme: &'a Theme,
    axis: Axis,
    columns: Columns,
    rows: Vec<Row>,
}

impl<'a> Picture<'a> {
    fn new(log: &'a Log<'a>, focus: Focus, columns: Columns) -> Self {
        Self {
            log,
            theme: log.scene.theme(),
            axis: Axis::new(log, focus, columns.plot),
            columns,
            rows: Vec::new(),
        }
    }

    const fn is_close_up(&self) -> bool {
        !self.axis.entries.is_empty()
    }

    fn strip(&self) -> Strip {
        Strip::new(self.columns.plot)
    }

    /// A row's line. For a log with this `end`, it shows that, and where the log goes on.
    fn line(&self, name: Vec<Span<'static>>, strip: Strip, end: Option<u64>) -> Line<'static> {
        let ellipsis = self.theme.glyphs.ellipsis;
        let shown = &self.axis.offsets;
        let mut line = Line::default();
        let mut spare = self.columns.name;
        for span in name {
            let fitted = text::fit(&span.content, spare, ellipsis).into_owned();
            spare -= text::width(&fitted);
            line.push_span(Span::styled(fitted, span.style));
        }
        line.push_span(" ".repeat(spare.into()));
        let flank = |is_cut: bool| self.theme.dim(if is_cut { ellipsis } else { " " });
        line.push_span(flank(
            end.is_some() && self.log.view.log_start_offset < shown.start,
        ));
        line.extend(strip.spans());
        if let Some(end) = end {
            line.push_span(flank(shown.end < end));
            if self.columns.end > 0 {
                let end = format!("{:>1$}", count(end), self.columns.end.into());
                line.push_span(self.theme.dim(end));
            }
        }
        line
    }

    fn push(&mut self, need: Need, name: &str, strip: Strip) {
        let lines = vec![self.line(vec![self.theme.dim(name)], strip, None)];
        self.rows.push(Row { need, lines });
    }

    fn push_labels(&mut self, need: Need, labels: Vec<Label>) {
        let strips = strip::labels(self.theme, labels, self.columns.plot + self.columns.end + 1);
        let lines = strips
            .into_iter()
            .map(|strip| self.line(Vec::new(), strip, None));
        let lines = lines.collect();
        self.rows.push(Row { need, lines });
    }

    fn heading(&mut self, width: u16) {
        let log = self.log;
        let Theme { styles, glyphs, .. } = self.theme;
        let mut line = Line::from(if log.is_selected {
            Span::styled(
                format!("{} {}", glyphs.selected, name(log)),
                styles.text.selected,
            )
        } else {
            Span::styled(name(log), styles.text.strong)
        });
        line.push_span(" ");
        push_findings(&mut line, verdict::findings(log, false), width);
        let view = &log.view;
        let isr = format!("ISR {} of {}", view.isr.len(), view.replicas.len());
        let epoch = view.leader_epoch;
        let min = view.min_isr;
        let texts = [
            format!("leader epoch {epoch}, {isr}, min.insync.replicas={min}"),
            format!("epoch {epoch}, {isr}, min {min}"),
            format!("{isr}, min {min}"),
        ];
        let spare = usize::from(width).saturating_sub(line.width());
        if let Some(text) = texts.iter().find(|text| text.len() + 2 <= spare) {
            line.push_span(self.theme.dim(format!("{text:>spare$}")));
        }
        let need = Need::Subject;
        let lines = vec![line];
        self.rows.push(Row { need, lines });
    }

    /// In a close-up, what describes the entries comes directly below them.
    fn draw(&mut self, ruler: &str) {
        let log = self.log;
        let fullest = log.fullest().map(|replica| replica.broker);
        let replicas = log.partition.replicas();
        let (upper, lower): (Vec<_>, Vec<_>) =
            replicas.partition(|replica| !self.is_close_up() || Some(replica.broker) == fullest);
        self.sent();
        self.ruler(ruler);
        for replica in upper {
            self.replica(replica, Some(replica.broker) == fullest);
        }
        self.sequences();
        self.producers();
        self.outcomes();
        self.push_labels(Need::Evidence, verdict::record_labels(log, &self.axis));
        for replica in lower {
            self.replica(replica, false);
        }
        self.truncations();
        let is_held = log.blocker.is_some_and(|open| open.is_stuck())
            || log.unclean_epoch.is_some()
            || self.axis.x(log.view.high_watermark) + 1 < self.axis.x(log.view.log_end_offset);
        self.push_labels(
            Need::evidence_if(is_held),
            verdict::offset_labels(log, &self.axis),
        );
        self.visibility(IsolationLevel::ReadCommitted);
        self.visibility(IsolationLevel::ReadUncommitted);
        for reader in log.readers.iter().take(READERS_MAX) {
            self.reader(reader);
        }
        self.note();
    }

    fn entries(&self) -> impl Iterator<Item = &Entry> + Clone {
        self.axis.entries.iter().map(|(entry, _)| entry)
    }

    /// A strip with a word in the column of each entry.
    fn words(&self, word: impl Fn(&Entry) -> Option<(String, Style)>) -> Strip {
        let mut strip = self.strip();
        for (entry, cells) in &self.axis.entries {
            if let Some((word, style)) = word(entry) {
                let width = (cells.end - cells.start).saturating_sub(1);
                strip.put(
                    cells.start,
                    &text::fit(&word, width, self.theme.glyphs.ellipsis),
                    style,
                );
            }
        }
        strip
    }

    fn ruler(&mut self, name: &str) {
        let mut strip = Strip::new(self.columns.plot + self.columns.end + 1);
        let dim = self.theme.styles.text.dim;
        if self.columns.end > 0 {
            strip.put(strip.width() - 7, "log end", dim);
        }
        // A narrow axis may have no round offset, and then shows its first.
        let mut ticks = self.axis.ticks();
        if ticks.len() < 2 {
            ticks.insert(0, self.axis.offsets.start);
        }
        for offset in ticks {
            let x = self.axis.x(offset);
            let mut label = count(offset);
            if !self.is_close_up() {
                label.insert_str(0, self.theme.glyphs.joints[0b0100]);
            }
            if strip.is_blank(x..x + text::width(&label) + 1) {
                strip.put(x, &label, dim);
            }
        }
        self.push(Need::Evidence, name, strip);
    }

    /// Whether a retry touched any of the offsets that are shown.
    fn is_retried(&self) -> bool {
        self.log.sites.iter().any(|site| {
            site.kind != SiteKind::Unacknowledged && overlap(&site.offsets, &self.axis.offsets)
        })
    }

    /// The entries of one producer in the order in which it sent them, if a retry touched any.
    fn sent(&mut self) {
        let sent = self
            .entries()
            .filter_map(|entry| Some((entry.identity()?, entry)));
        let mut sent: Vec<_> = sent.collect();
        sent.stable_sort_by_key(|(identity, _)| *identity);
        sent.dedup_by_key(|(identity, _)| *identity);
        let mut producers = sent.iter().map(|((producer, _), _)| producer);
        if !self.is_retried()
            || producers
                .next()
                .is_none_or(|first| producers.any(|other| other != first))
        {
            return;
        }
        let mut strip = self.strip();
        let mut next = 0;
        for ((_, entry), (_, cells)) in sent.iter().zip(&self.axis.entries) {
            let x = cells.start.max(next);
            strip.put(x, &entry.text, self.theme.styles.text.plain);
            next = x + text::width(&entry.text) + 1;
        }
        self.push(Need::Evidence, "sent in this order", strip);
    }

    /// The part of the partition's log that a replica has, as a bar or `with_entries`.
    fn log_of(&self, replica: ReplicaView, with_entries: bool, style: Style) -> Strip {
        let log = self.log;
        let axis = &self.axis;
        let glyphs = self.theme.glyphs;
        let start = log.view.log_start_offset;
        let end = replica.shared_end;
        if with_entries && self.is_close_up() {
            return self.words(|entry| {
                (entry.offsets.start < end).then(|| (entry.text.clone(), entry.style))
            });
        }
        let mut strip = self.strip();
        strip.fill(axis.cells(&(start..end)), glyphs.bar, style);
        if self.is_close_up() {
            strip.fill(
                axis.x(log.view.high_watermark)..axis.x(end),
                glyphs.known,
                style,
            );
            return strip;
        }
        strip.fill(
            axis.x(log.view.high_watermark) + 1..axis.x(end),
            glyphs.known,
            style,
        );
        if start < log.cleaned_end() {
            let clean = log.partition.clean_records();
            for (x, offsets) in axis.columns() {
                let next = clean.get(clean.partition_point(|kept| kept.offset < offsets.start));
                if offsets.end <= log.cleaned_end().min(end)
                    && next.is_none_or(|kept| offsets.end <= kept.offset)
                {
                    strip.fill(x..x + 1, glyphs.free, self.theme.styles.text.dim);
                }
            }
        }
        for site in &log.sites {
            let letter = match site.kind {
                SiteKind::Duplicate(_) => "D",
                SiteKind::Reordered => "R",
                SiteKind::Unacknowledged => "F",
                SiteKind::Deduplicated => continue,
            };
            let cells = axis.cells(&(site.offsets.start..site.offsets.end.min(end)));
            strip.fill(cells, letter, site_style(self.theme, site.kind));
        }
        strip
    }

    fn replica(&mut self, replica: ReplicaView, is_fullest: bool) {
        let log = self.log;
        let Theme { styles, glyphs, .. } = self.theme;
        let (role, role_style) = verdict::role(log, replica);
        let is_in_isr = log.view.isr.contains(&replica.broker);
        let bar = if is_fullest {
            styles.text.accent
        } else if is_in_isr {
            styles.text.plain
        } else {
            styles.text.dim
        };
        let mut strip = self.log_of(replica, is_fullest, bar);
        let tail = replica.tail();
        let end = self.axis.x(replica.end_offset);
        let behind = log.view.log_end_offset.saturating_sub(replica.end_offset);
        let is_visibly_behind = end + 1 < self.axis.x(log.view.log_end_offset);
        if !tail.is_empty() {
            let (texts, style) = verdict::truncation(log, &tail, "not on the leader");
            strip.fill(self.axis.cells(&tail), glyphs.failed, style);
            if !(is_fullest && self.is_close_up()) {
                strip.label(self.axis.cells(&tail), &texts, style);
            }
        } else if behind > 0 && log.view.leader == Some(replica.broker) {
            let texts = [format!(
                "lacks the last {}",
                message::count(behind, "record")
            )];
            strip.label(end..end, &texts, styles.tone.bad);
        } else if behind > 0 && !is_fullest && (is_visibly_behind || !is_in_isr) {
            let short = format!("{} behind", count(behind));
            let state = if is_in_isr {
                "still in the ISR"
            } else {
                "not in the ISR"
            };
            strip.label(
                end..end,
                &[format!("{short}, {state}"), short],
                styles.tone.warn,
            );
        }
        let is_down = !log.scene.is_secret() && log.simulation().is_broker_down(replica.broker);
        let need = if is_fullest {
            Need::Subject
        } else if !tail.is_empty() || !is_in_isr || is_down {
            Need::Evidence
        } else if self.is_close_up() {
            Need::Detail
        } else if is_visibly_behind {
            Need::Evidence
        } else if log
            .partition
            .replicas()
            .all(|other| log.view.isr.contains(&other.broker))
        {
            Need::Detail
        } else {
            Need::Context
        };
        let prefix = if self.columns.end > 0 { "broker " } else { "" };
        let broker = names::broker(log.scene.config(), replica.broker);
        let name = vec![
            self.theme.plain(format!("{prefix}{broker} ")),
            Span::styled(role, role_style),
        ];
        let lines = vec![self.line(name, strip, Some(replica.end_offset))];
        self.rows.push(Row { need, lines });
    }

    /// The truncated records that no replica has any more.
    fn truncations(&mut self) {
        let log = self.log;
        for cut in &log.cuts {
            let mut tails = log.partition.replicas().map(ReplicaView::tail);
            let is_held =
                tails.any(|tail| tail.start == cut.offsets.start && cut.offsets.end <= tail.end);
            if is_held || !overlap(&cut.offsets, &self.axis.offsets) {
                continue;
            }
            let mut strip = self.strip();
            let cells = self.axis.cells(&cut.offsets);
            let (texts, style) = verdict::truncation(log, &cut.offsets, "truncated");
            strip.fill(cells.clone(), self.theme.glyphs.failed, style);
            strip.label(cells, &texts, style);
            let need = Need::evidence_if(
                log.lost_in(&cut.offsets) != Some(0) || log.tally.acknowledged_lost == 0,
            );
            self.push(
                need,
                &format!("removed at {}", number::moment(cut.at)),
                strip,
            );
        }
    }

    /// Explains what the picture abbreviates or does not know.
    fn note(&mut self) {
        let log = self.log;
        let theme = self.theme;
        let kept = log.partition.oldest_remembered();
        let cleaned = log.view.log_start_offset..log.cleaned_end();
        let mut positions = log.readers.iter().filter_map(|it| it.progress.position);
        let reads_cleaned = positions.any(|position| cleaned.contains(&position));
        let note = if reads_cleaned {
            Some("simplified: consumers also read removed offsets".to_owned())
        } else if !self.is_close_up() {
            let keys =
                [Fate::Committed, Fate::Aborted, Fate::Open].map(|fate| outcome(theme, fate));
            let keys = keys.map(|(word, glyph)| format!("{glyph} {word}"));
            log.partition.has_transactions().then(|| keys.join("  "))
        } else if log.cleaned_end().max(self.axis.offsets.start) < kept {
            Some(format!(
                "batches before offset {} are kept only as totals",
                count(kept)
            ))
        } else if self.entries().any(|entry| entry.is_numbered(log)) {
            // Real clients share one numbering, by arrival.
            let whose = if log.partition.has_real_records() {
                "a producer's, or the real clients',"
            } else {
                "a producer's"
            };
            Some(format!("#n: {whose} record n in this partition"))
        } else {
            None
        };
        if let Some(note) = note {
            let mut strip = Strip::new(self.columns.plot + self.columns.end + 1);
            let note = text::fit(&note, strip.width(), theme.glyphs.ellipsis);
            strip.put(0, &note, theme.styles.text.dim);
            let need = if reads_cleaned {
                Need::Evidence
            } else {
                Need::Detail
            };
            self.push(need, "", strip);
        }
    }
}
