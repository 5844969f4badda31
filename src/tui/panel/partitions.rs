//! The dashboard's per-partition load pane: each partition's leader, ISR, write rate, queued bytes
//! and consumer lag, with the topic's skew and hottest keys.

mod bars;
pub(super) mod by_topic;
mod columns;
pub(super) mod heat_map;
pub(super) mod key_map;
mod read;
pub(super) mod severity;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::insight::metrics::reading::Spread;
use crate::insight::skew::FLAG_FACTOR;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::text::number;
use crate::tui::panel::{Panel, list};
use crate::tui::render::layout::right_of;
use crate::tui::render::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::model::Extent;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::table::{Column, Table, total_cells};

use columns::{NAME_CELLS_MIN, QUEUED, columns, history_cells};

/// The maximum width of a hot key, and the minimum to which it is truncated.
const KEY_CELLS_MAX: u16 = 16;
const KEY_CELLS_MIN: u16 = 6;
/// A queue of fewer batches is never flagged.
const QUEUE_BATCHES_MIN: u32 = 8;
/// Nor is one of fewer bytes: many producers with one lingering batch each are no backlog.
const QUEUE_BYTES_MIN: u64 = 64 << 10;
/// From this width on, the hottest keys stand beside a cause.
const KEYS_WIDTH_MIN: u16 = 36;
/// From this height on, the pane says why a partition is flagged.
const CAUSE_HEIGHT_MIN: u16 = 7;

const SORT_KEYS: [SortKey<Row>; 6] = [
    ("records/s", |row| row.records.unwrap_or(0.0)),
    ("bytes/s", |row| row.bytes.unwrap_or(0.0)),
    ("queued", |row| row.queued_bytes as f64),
    ("lag", |row| row.lag.unwrap_or(0) as f64),
    ("out of sync", |row| {
        row.replicas.saturating_sub(row.isr) as f64
    }),
    ("leader", |row| {
        row.broker
            .map_or(f64::INFINITY, |broker| f64::from(broker.0))
    }),
];

/// One partition's row.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// The partition's name, such as `events-3`.
    pub name: String,
    /// The leader.
    pub broker: Option<BrokerIndex>,
    /// The leader's node id.
    pub leader: Option<String>,
    /// The number of in-sync replicas.
    pub isr: usize,
    /// The number of replicas.
    pub replicas: usize,
    /// Its topic.
    pub topic: TopicIndex,
    /// Records appended per second, if sampled.
    pub records: Option<f64>,
    /// Bytes appended per second, if sampled.
    pub bytes: Option<f64>,
    /// Batches in all accumulators.
    pub queued_batches: u32,
    /// Bytes in those batches.
    pub queued_bytes: u64,
    /// Records appended so far.
    pub records_total: u64,
    /// Next offset to be written.
    pub end_offset: u64,
    /// First offset that consumers may not read yet.
    pub high_watermark: u64,
    /// The largest lag of any consumer group, in records; `None` if no group reads it.
    pub lag: Option<u64>,
    /// Records per second over the chart window, one value per cell; empty if there is no room to
    /// show it.
    pub history: Vec<Option<f64>>,
}

/// The content of the per-partition load pane.
#[derive(Debug)]
pub struct Partitions<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// The partitions in order. In a fleet, only visible rows have a name and a leader id.
    pub rows: Vec<Row>,
    /// Always 0: every partition has a row.
    pub unread: usize,
    /// The reason that one partition has far more load than the others, if one has.
    pub cause: Option<String>,
    /// The spread of the most skewed topic, once it has records.
    pub spread: Option<Spread>,
    /// The hottest keys of that topic.
    pub hottest: Vec<HotKey>,
    /// The indexes of the shown rows, in display order.
    row_indices: Vec<usize>,
    first: u16,
    /// Set with real clients, whose queued batches are unknown.
    has_unknown_queues: bool,
}

/// A key and how often it was sent.
#[derive(Clone, Debug, PartialEq)]
pub struct HotKey {
    /// The key, escaped for display.
    pub key: String,
    /// Its share of all records of its topic.
    pub share: f64,
    /// The key's partition; `None` if it goes to several.
    pub partition: Option<u32>,
}

/// A topic's means over its partitions, for flagging outliers.
#[derive(Clone, Copy, Debug, Default)]
struct Means {
    records: f64,
    bytes: f64,
    queued: f64,
}

/// Groups rows by topic. A topic's partitions are adjacent.
fn topics(rows: &[Row]) -> impl Iterator<Item = &[Row]> {
    rows.chunk_by(|one, next| one.topic == next.topic)
}

impl Panel for Partitions<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let mut value = self.title_value();
        if usize::from(width) < value.width() {
            value.spans.truncate(2);
        }
        value
    }

    fn listing(&self) -> Listing {
        Listing::table(&SORT_KEYS)
    }

    fn height(&self, area: Rect) -> u16 {
        // The heading, the hottest keys, and a cause that may come.
        self.extent(area)
            .lines
            .saturating_add(3)
            .max(CAUSE_HEIGHT_MIN)
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.row_indices.len(), self.visible(area.height))
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        self.render(area, buffer);
    }
}

impl Partitions<'_> {
    /// The value in the pane's title.
    pub fn title_value(&self) -> Line<'static> {
        let styles = self.theme.styles;
        let Some(Spread {
            max_over_mean: max,
            cv,
            ..
        }) = self.spread
        else {
            return Line::default();
        };
        let style = if max > FLAG_FACTOR {
            styles.tone.warn
        } else {
            styles.frame.value
        };
        Line::from(vec![
            Span::styled("max/mean ", styles.text.dim),
            Span::styled(number::ratio(max), style),
            Span::styled("  Cv ", styles.text.dim),
            Span::styled(number::ratio(cv), styles.frame.value),
        ])
    }

    /// The rows that fit into `height` lines, after the heading and the notes below.
    pub fn visible(&self, height: u16) -> u16 {
        let below = [self.shows_keys(height), self.shows_cause(height)];
        let below = below.into_iter().filter(|shows| *shows).count() as u16;
        height.saturating_sub(1 + below) + u16::from(self.shares_line(height))
    }

    /// Whether the cause and the hottest keys share a line, so that one more row fits.
    fn shares_line(&self, height: u16) -> bool {
        let both = self.shows_keys(height) && self.shows_cause(height);
        both && usize::from(height) < self.row_indices.len() + 3
    }

    fn shows_cause(&self, height: u16) -> bool {
        self.cause.is_some() && height >= CAUSE_HEIGHT_MIN
    }

    fn shows_keys(&self, height: u16) -> bool {
        !self.hottest.is_empty() && height >= 6
    }

    /// The means of every row's topic, row by row.
    fn means(&self) -> Vec<Means> {
        let mut all = Vec::with_capacity(self.rows.len());
        for rows in topics(&self.rows) {
            // Partitions that are not sampled are left out of the mean, not counted as zero.
            let mean = |value_of: fn(&Row) -> Option<f64>| {
                let sampled = rows.iter().filter_map(value_of);
                let (count, sum) =
                    sampled.fold((0_u32, 0.0), |(n, sum), value| (n + 1, sum + value));
                sum / f64::from(count.max(1))
            };
            let means = Means {
                records: mean(|row| row.records),
                bytes: mean(|row| row.bytes),
                queued: mean(|row| Some(row.queued_bytes as f64)),
            };
            all.extend(rows.iter().map(|_| means));
        }
        all
    }

    /// A formatted value, flagged if it is above twice the mean.
    fn value_span(&self, show: fn(f64) -> String, value: Option<f64>, mean: f64) -> Span<'static> {
        let styles = self.theme.styles;
        let Some(value) = value else {
            return Span::styled(self.theme.glyphs.none, styles.text.dim);
        };
        let text = show(value);
        if value > FLAG_FACTOR * mean && mean > 0.0 {
            Span::styled(
                format!("{}{text}", self.theme.glyphs.alert),
                styles.tone.warn,
            )
        } else if value == 0.0 {
            Span::styled(text, styles.text.dim)
        } else {
            Span::styled(text, styles.text.plain)
        }
    }

    /// A shortener that keeps the rows' topic names distinguishable.
    fn shortener(&self, cells: u16) -> Shortener {
        let names = || self.rows.iter().map(|row| topic_and_number(&row.name));
        let numbers = text::widest(names().map(|(_, number)| number));
        let width = cells.saturating_sub(numbers + 1);
        Shortener::of(
            names().map(|(topic, _)| topic),
            width,
            self.theme.glyphs.ellipsis,
        )
    }

    fn cells(&self, row: &Row, means: &Means, name_format: (Shortener, u16)) -> Vec<Span<'static>> {
        let styles = self.theme.styles;
        let leader = match &row.leader {
            Some(id) => Span::styled(id.clone(), styles.text.plain),
            None => Span::styled("none", styles.tone.bad),
        };
        let isr_style = if row.isr < row.replicas {
            styles.tone.warn
        } else {
            styles.text.dim
        };
        let queued = row.queued_bytes as f64;
        let is_known = !self.has_unknown_queues;
        // A small queue is normal, however small the others are.
        let few = row.queued_batches < QUEUE_BATCHES_MIN || row.queued_bytes < QUEUE_BYTES_MIN;
        let queued_mean = if few { f64::INFINITY } else { means.queued };
        let mut cells = vec![
            Span::styled(shown_name(row, name_format), styles.text.plain),
            leader,
            Span::styled(format!("{}/{}", row.isr, row.replicas), isr_style),
            self.value_span(number::short, row.records, means.records),
            self.value_span(number::bytes_f64, row.bytes, means.bytes),
            self.value_span(number::bytes_f64, is_known.then_some(queued), queued_mean),
        ];
        let counted = |value, style| Span::styled(number::count(value), style);
        cells.extend([
            self.lag(row.lag),
            counted(row.records_total, styles.text.plain),
            counted(row.end_offset, styles.text.dim),
            counted(row.high_watermark, styles.text.dim),
            if is_known {
                Span::styled(row.queued_batches.to_string(), styles.text.dim)
            } else {
                super::rollup::no_value(self.theme)
            },
        ]);
        cells
    }

    /// The consumer lag; a dash if no group reads the partition.
    fn lag(&self, lag: Option<u64>) -> Span<'static> {
        let styles = self.theme.styles;
        match lag {
            None => Span::styled(self.theme.glyphs.none, styles.text.dim),
            Some(0) => Span::styled("0", styles.text.dim),
            Some(lag) => Span::styled(number::short(lag as f64), styles.text.plain),
        }
    }

    /// Why a partition is flagged.
    fn cause_line(&self) -> Line<'static> {
        let text = self.cause.as_deref().unwrap_or_default();
        let line = format!("{}{text}", self.theme.glyphs.alert);
        Line::from(Span::styled(line, self.theme.styles.tone.warn))
    }

    fn keys(&self, width: u16) -> Line<'static> {
        let styles = self.theme.styles;
        let mut spans = vec![Span::styled("hottest keys  ", styles.text.dim)];
        for key in &self.hottest {
            let destination = match key.partition {
                Some(partition) => partition.to_string(),
                None => "several".to_owned(),
            };
            let (share, arrow) = (number::percent(key.share), self.theme.glyphs.arrow);
            let text = format!(" {share} {arrow}{destination}");
            let used: usize = spans.iter().map(Span::width).sum();
            let available = usize::from(width).saturating_sub(used + text::width(&text) as usize);
            // Only the hottest key is truncated to fit; others are left out.
            let is_first = spans.len() == 1;
            let cells = KEY_CELLS_MAX.min(text::width(&key.key));
            let cells = if is_first {
                cells.min(available as u16)
            } else {
                cells
            };
            if available < usize::from(cells) || cells < KEY_CELLS_MIN.min(text::width(&key.key)) {
                break;
            }
            let name = text::fit(&key.key, cells, self.theme.glyphs.ellipsis).into_owned();
            spans.extend([
                Span::styled(name, styles.text.plain),
                Span::styled(text, styles.text.dim),
                Span::raw("   "),
            ]);
        }
        Line::from(spans)
    }
}

/// `events-3`; where there is little room the topic is cut and the number stays.
fn shown_name(row: &Row, (shortener, cells): (Shortener, u16)) -> String {
    if text::width(&row.name) <= cells {
        return row.name.clone();
    }
    let (topic, number) = topic_and_number(&row.name);
    let topic = shortener.fit(topic, cells.saturating_sub(text::width(number) + 1));
    format!("{topic}-{number}")
}

/// `events` and `3` of `events-3`.
fn topic_and_number(name: &str) -> (&str, &str) {
    name.rsplit_once('-').unwrap_or((name, ""))
}

/// The part of `area` before its last `cells` cells, and those.
fn split(area: Rect, cells: u16) -> (Rect, Rect) {
    let cells = cells.min(area.width);
    let left = area.width - cells;
    let gap = u16::from(cells > 0).min(left);
    (
        Rect {
            width: left - gap,
            ..area
        },
        right_of(area, left),
    )
}

impl Widget for &Partitions<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let area = area.intersection(buffer.area);
        if area.is_empty() {
            return;
        }
        let longest = text::widest(self.rows.iter().map(|row| row.name.as_str()));
        let visible = usize::from(self.visible(area.height));
        let first = usize::from(self.first.min(self.extent(area).scroll_max()));
        let row_indices = &self.row_indices[first..(first + visible).min(self.row_indices.len())];
        let has_readers = row_indices.iter().any(|&it| self.rows[it].lag.is_some());
        // A terminal may be narrower than a partition's name.
        let name = longest
            .max(NAME_CELLS_MIN)
            .min((area.width / 3).max(NAME_CELLS_MIN));
        let chosen = columns(area.width, name, has_readers);
        let columns: Vec<Column> = chosen.iter().map(|(_, column)| *column).collect();
        let means = self.means();

        let shown = row_indices
            .iter()
            .map(|&index| (&self.rows[index], &means[index]));
        let rows = self.table_rows(shown.clone(), &chosen);
        let height = area.height.min(visible as u16 + 1);
        Table::new(self.theme, &columns, &rows).render(Rect { height, ..area }, buffer);
        let bars = right_of(area, total_cells(&columns) + 2);
        let (bars, history) = split(bars, history_cells(area.width));
        self.draw_bars(row_indices, columns::has_totals(area.width), bars, buffer);
        self.draw_histories(shown.map(|(row, _)| row), history, buffer);
        if self.row_indices.is_empty() {
            text::put(
                buffer,
                area,
                (0, 1),
                "no partition",
                self.theme.styles.text.dim,
            );
        }
        self.draw_notes(area, buffer);
    }
}

impl Partitions<'_> {
    /// The rows of the table, in these columns.
    fn table_rows<'r>(
        &self,
        rows: impl Iterator<Item = (&'r Row, &'r Means)>,
        columns: &[(usize, Column)],
    ) -> Vec<Vec<Span<'static>>> {
        let cells_of = |at: usize| {
            let column = columns.iter().find(|(index, _)| *index == at);
            column.map_or(0, |(_, column)| column.cells)
        };
        let width = usize::from(cells_of(QUEUED));
        let name_format = (self.shortener(cells_of(0)), cells_of(0));
        rows.map(|(row, means)| {
            let mut cells = self.cells(row, means, name_format);
            if let Some(queued) = cells.get_mut(QUEUED)
                && width < queued.width()
            {
                queued.content = queued.content.replace(' ', "").into();
            }
            let chosen = columns.iter().filter_map(|(index, _)| cells.get(*index));
            chosen.cloned().collect()
        })
        .collect()
    }

    /// Draws the cause of the skew and the hottest keys below the rows.
    fn draw_notes(&self, area: Rect, buffer: &mut Buffer) {
        let height = area.height;

        if self.shares_line(height) {
            let mut line = self.cause_line();
            let used = u16::try_from(line.width()).unwrap_or(u16::MAX);
            let width = area.width.saturating_sub(used.saturating_add(3));
            if KEYS_WIDTH_MIN <= width {
                line.push_span("   ");
                line.extend(self.keys(width));
            }
            text::put_line(buffer, area, height - 1, &line);
            return;
        }
        if self.shows_cause(height) {
            let below = 1 + u16::from(self.shows_keys(height));
            text::put_line(buffer, area, height - below, &self.cause_line());
        }
        if self.shows_keys(height) {
            text::put_line(buffer, area, height - 1, &self.keys(area.width));
        }
    }
}

/// The lines that the pane's current view can fill, without charts.
pub(crate) fn lines(scene: &Scene<'_>) -> u16 {
    scene.wants().partitions.saturating_add(2)
}
