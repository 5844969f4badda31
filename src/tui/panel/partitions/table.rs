//! Builds the bar table of the load pane's partitions view from its visible rows.

use ratatui::text::Span;

use super::bars::{self, BarRow, BarTable};
use super::columns::{Field, Request};
use super::notes::{self, Note, Tone};
use super::segments::{Division, Segments};
use super::{Row, has_markers, scale, sorted_field};
use crate::insight::measurement::skew::load::{Hot, TopicLoad};
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::names;
use crate::sim::view::PartitionView;
use crate::text::number;
use crate::tui::panel::rollup::{cell, no_value};
use crate::tui::scene::{COMPARED_TOPICS_MAX, Scene};
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::widget::table::Column;

/// The column of each of the view's sort keys.
const SORTED: [Field; 6] = [
    Field::Rate,
    Field::Bytes,
    Field::Queued,
    Field::Lag,
    Field::Isr,
    Field::Leader,
];

/// From this width on, topics that are compared have a column of notes.
const NOTES_WIDTH_MIN: u16 = 76;

/// The rows to show.
pub(super) struct Visible<'a> {
    /// The partitions of all rows.
    pub(super) views: &'a [PartitionView],
    pub(super) rows: &'a [Row<'a>],
    /// The visible ones.
    pub(super) indices: &'a [usize],
    pub(super) loads: &'a [TopicLoad],
}

impl Visible<'_> {
    fn shown(&self) -> impl Iterator<Item = &Row<'_>> {
        self.indices.iter().map(|&index| &self.rows[index])
    }
}

/// A topic that has visible rows.
struct Topic<'a> {
    partitions: &'a [PartitionView],
    hot: &'a [Hot],
    /// The sum of its bars.
    total: f64,
    division: Division,
    /// A remark for the first of its rows that has no note.
    remark: Option<String>,
}

/// What cells share.
struct Format {
    shortener: Shortener,
    /// The value that fills a bar of bytes.
    bytes_top: f64,
}

pub(super) fn build<'a>(
    scene: &'a Scene<'a>,
    visible: &Visible<'_>,
    segments: &mut Segments<'a>,
    width: u16,
) -> BarTable {
    let shows_totals = scale::shows_totals(scene);
    let value = move |row: &Row<'_>| match row.rates {
        _ if shows_totals => row.view.records_in as f64,
        rates => rates.map_or(0.0, |it| it.records),
    };
    segments.shows_totals = shows_totals;
    let mut topics = topics(scene, visible, segments, &value);
    let has_notes = scene.compares_topics() && NOTES_WIDTH_MIN <= width;
    let (fields, columns) = columns(scene, has_notes, width);

    let largest = visible.rows.iter().map(value).fold(0.0, f64::max);
    let top = scale::top(scene, |it| it.partition, largest);
    let format = Format::of(scene, visible, columns[0].cells);
    let theme = scene.theme();
    let bar_row = |row: &Row<'_>| {
        let view = row.view;
        let topic = topics
            .iter_mut()
            .find(|it| it.partitions[0].topic == view.topic)?;
        let note = notes::of(scene, view, topic.hot);
        let mut remark = || topic.remark.take().filter(|_| has_notes);
        let note = note.or_else(|| Some(Note::new(theme, Tone::Remark, &remark()?, None)));
        let cells = fields.iter().zip(&columns);
        Some(BarRow {
            cells: cells.map(|it| format.cell(scene, it, row)).collect(),
            value: value(row),
            segments: segments.of(&topic.division, view, value(row) / topic.total),
            mean: topic.mean(),
            is_hot: topic.is_hot(view),
            is_marked: false,
            note,
        })
    };
    let bar_rows = visible.shown().filter_map(bar_row).collect();
    let table = BarTable {
        columns,
        rows: bar_rows,
        top,
        has_notes,
        heading: if shows_totals { "so far" } else { "" },
        has_markers: has_markers(scene, visible.shown().map(|row| row.view)),
        mean_label: match &topics[..] {
            [topic] if shows_totals => topic.mean().map(|_| "mean".to_owned()),
            [topic] => topic.mean().map(|it| format!("mean {}", number::rate(it))),
            _ => Some("mean of its topic".to_owned()),
        },
    };
    table.marked(theme)
}

fn topics<'a, 'v>(
    scene: &'a Scene<'a>,
    visible: &Visible<'v>,
    segments: &mut Segments<'a>,
    value: &dyn Fn(&Row<'_>) -> f64,
) -> Vec<Topic<'v>> {
    let mut shown = Vec::new();
    for row in visible.shown() {
        if !shown.contains(&row.view.topic) {
            shown.push(row.view.topic);
        }
    }
    let differences = notes::differences(scene, &shown);
    let topic = |(&topic, difference): (_, Option<String>)| {
        let partitions = of_topic(visible.views, topic);
        let first = visible.views.partition_point(|it| it.topic < topic);
        let rows = &visible.rows[first..][..partitions.len()];
        let load = visible
            .loads
            .iter()
            .find(|it| it.spread.fullest.name().topic == topic);
        let skew = load.filter(|_| (2..=COMPARED_TOPICS_MAX).contains(&shown.len()));
        let skew = skew.map(|it| format!("max/mean {}", number::ratio(it.spread.max_over_mean)));
        let remarks: Vec<_> = skew.into_iter().chain(difference).collect();
        Topic {
            partitions,
            hot: load.map_or(&[], |load| &load.hot),
            total: rows.iter().map(value).sum(),
            division: match shown.len() {
                ..=COMPARED_TOPICS_MAX => segments.divide(partitions),
                _ => Division::None,
            },
            remark: (!remarks.is_empty()).then(|| remarks.join("; ")),
        }
    };
    shown.iter().zip(differences).map(topic).collect()
}

impl Topic<'_> {
    fn mean(&self) -> Option<f64> {
        (self.partitions.len() > 1).then(|| self.total / self.partitions.len() as f64)
    }

    fn is_hot(&self, view: &PartitionView) -> bool {
        self.hot.iter().any(|it| it.partition == view.index)
    }
}

fn columns(scene: &Scene<'_>, has_notes: bool, width: u16) -> (Vec<Field>, Vec<Column>) {
    let config = scene.initial_config();
    let mut topics = config.topics.iter().filter_map(|it| it.existing.as_ref());
    let value = if scale::shows_totals(scene) {
        Field::Records
    } else {
        Field::Rate
    };
    let request = Request {
        name: (Field::Partition, scene.partition_name_cells(scene.topic())),
        sorted: sorted_field(scene, &SORTED).unwrap_or(value),
        value,
        optional: &[
            (Field::Leader, true),
            (Field::Queued, !scene.session.is_live()),
            (Field::Lag, !config.groups.is_empty()),
            (
                Field::Isr,
                topics.any(|it| it.replicas.iter().any(|all| all.len() > 1)),
            ),
            (Field::Bytes, true),
            (Field::EndOffset, true),
            (Field::HighWatermark, true),
        ],
        has_notes,
    };
    request.choose(scene, width)
}

/// `events` and `3` of `events-3`.
fn topic_and_number(name: &str) -> (&str, &str) {
    name.rsplit_once('-').unwrap_or((name, ""))
}

impl Format {
    fn of(scene: &Scene<'_>, visible: &Visible<'_>, name_cells: u16) -> Self {
        let names: Vec<_> = visible.shown().map(|row| row.name(scene)).collect();
        let names = || names.iter().map(|name| topic_and_number(name));
        let numbers = text::widest(names().map(|(_, number)| number));
        let topics = names().map(|(topic, _)| topic);
        let cells = name_cells.saturating_sub(numbers + 1);
        let views = visible.indices.iter().map(|&it| &visible.views[it..=it]);
        Self {
            shortener: Shortener::of(topics, cells, scene.theme().glyphs.ellipsis),
            bytes_top: scale::bytes_top(scene, |it| it.partition, views),
        }
    }

    /// `events-3`; in few cells, the topic is cut and the number stays.
    fn name(&self, name: &str, cells: u16) -> String {
        let (topic, number) = topic_and_number(name);
        let topic = self
            .shortener
            .fit(topic, cells.saturating_sub(text::width(number) + 1));
        format!("{topic}-{number}")
    }

    fn cell(
        &self,
        scene: &Scene<'_>,
        (field, column): (&Field, &Column),
        row: &Row<'_>,
    ) -> Span<'static> {
        let theme = scene.theme();
        let styles = theme.styles;
        let view = row.view;
        let bytes = row.rates.map(|it| it.bytes);
        let value = |value: Option<f64>, show| {
            value.map_or_else(|| no_value(theme), |it| cell(theme, it, show, false))
        };
        match field {
            Field::Partition => theme.plain(self.name(&row.name(scene), column.cells)),
            Field::Leader => view.leader.map_or_else(
                || Span::styled("none", styles.tone.bad),
                |it| theme.plain(names::broker(scene.config(), it)),
            ),
            Field::Isr => {
                let text = format!("{}/{}", view.isr.len(), view.replicas.len());
                if view.isr.len() < view.replicas.len() {
                    Span::styled(text, styles.tone.warn)
                } else {
                    theme.dim(text)
                }
            }
            Field::EndOffset => theme.dim(number::count(view.log_end_offset)),
            Field::HighWatermark => theme.dim(number::count(view.high_watermark)),
            Field::Queued => {
                let known = Some(view.queued_bytes as f64).filter(|_| !scene.session.is_live());
                value(known, number::bytes_f64)
            }
            Field::Lag => value(row.lag.map(|lag| lag as f64), number::short),
            Field::RecordSize => value(record_size(std::slice::from_ref(view)), number::bytes_f64),
            Field::Bytes => value(bytes, number::bytes_f64),
            Field::BytesBar => {
                bars::gauge(theme, bytes.unwrap_or(0.0) / self.bytes_top, column.cells)
            }
            Field::Rate => value(row.rates.map(|it| it.records), number::short),
            Field::Records => value(Some(view.records_in as f64), number::short),
            Field::Topic | Field::InSync | Field::Offline | Field::Skew | Field::Profile => {
                no_value(theme)
            }
        }
    }
}

/// The mean bytes that a record takes in these partitions.
pub(super) fn record_size(partitions: &[PartitionView]) -> Option<f64> {
    let sum = |value: fn(&PartitionView) -> u64| partitions.iter().map(value).sum::<u64>() as f64;
    let records = sum(|it| it.records_in);
    (records > 0.0).then(|| sum(|it| it.bytes_in) / records)
}
