//! The topics view of the dashboard's load pane: one bar per topic, with its partitions' queues,
//! lag and skew, and the worst of their notes.

use ratatui::layout::Rect;
use ratatui::text::Span;

use super::bars::{self, BarRow, BarTable};
use super::columns::{Field, PROFILE_CELLS, Request};
use super::notes::{self, Note, Tone};
use super::severity::{self, Lags};
use super::{Partitions, has_markers, read, scale, sorted_field, table};
use crate::command::screen::pane::Pane;
use crate::insight::measurement::accounts::Health;
use crate::insight::measurement::skew::load::TopicLoad;
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::sampler::traffic::Rates;
use crate::insight::observation::names;
use crate::sim::view::PartitionView;
use crate::text::number;
use crate::tui::panel::rollup::{cell, no_value};
use crate::tui::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::panes::RowKey;
use crate::tui::state::steady::{Part, State};
use crate::tui::style::text;
use crate::tui::widget::table::Column;

const PANE: Pane = Pane::Partitions;
/// The column of each sort key.
const SORTED: [Field; 6] = [
    Field::Rate,
    Field::Queued,
    Field::InSync,
    Field::Lag,
    Field::Skew,
    Field::Bytes,
];

struct Row<'a> {
    scene: &'a Scene<'a>,
    views: &'a [PartitionView],
    lags: &'a Lags,
}

pub(in crate::tui::panel) fn read<'a>(
    scene: &'a Scene<'a>,
    area: Rect,
) -> (Partitions<'a>, Vec<RowKey>) {
    let views = scene.partitions();
    let lags = &Lags::read(scene);
    let sort_keys: [SortKey<Row<'_>>; 6] = [
        ("records/s", |row| row.rate(|it| it.records)),
        ("queued", Row::queued),
        ("out of sync", |row| row.out_of_sync() as f64),
        ("lag", |row| row.lag().unwrap_or(0.0)),
        ("skew", |row| {
            row.load().map_or(0.0, |it| it.spread.max_over_mean)
        }),
        ("bytes/s", |row| row.rate(|it| it.bytes)),
    ];
    let topics = views.chunk_by(|a, b| a.topic == b.topic);
    let rows: Vec<_> = topics.map(|views| Row { scene, views, lags }).collect();
    let mut order = scene.arranged(PANE, &rows, &sort_keys, Row::name);
    let height = area.height.saturating_sub(1);
    scene.worst_first(PANE, &mut order, height, |it| {
        severity::of_topic(rows[it].views, lags, scene).max()
    });
    let visible = scene.visible(PANE, &order, height).iter();
    let visible: Vec<_> = visible.map(|&it| (&rows[it], rows[it].load())).collect();
    let largest = rows.iter().map(Row::value).fold(0.0, f64::max);
    let top = scale::top(scene, |it| it.topic, largest);
    let pane = Partitions {
        theme: scene.theme(),
        table: build(scene, &visible, top, area.width),
        value: scene.theme().dim(count(rows.len() as u64, "topic")).into(),
        spread: None,
        footer: Vec::new(),
        listed: order.len(),
        listing: Listing::table(&sort_keys),
    };
    let key = |&it: &usize| RowKey::Topic(rows[it].views[0].topic);
    (pane, order.iter().map(key).collect())
}

type Visible<'a> = (&'a Row<'a>, Option<TopicLoad>);

fn build<'a>(scene: &'a Scene<'a>, visible: &[Visible<'_>], top: f64, width: u16) -> BarTable {
    let topics: Vec<_> = visible.iter().map(|(row, _)| row.views[0].topic).collect();
    let (fields, columns) = columns(scene, width);
    let bytes_max = scale::bytes_top(
        scene,
        |it| it.topic,
        visible.iter().map(|(row, _)| row.views),
    );
    let bar_row = |((row, load), difference): (&Visible<'_>, Option<String>)| {
        let cells = fields.iter().zip(&columns);
        BarRow {
            cells: cells
                .map(|it| row.cell(it, load.as_ref(), bytes_max))
                .collect(),
            value: row.value(),
            segments: Vec::new(),
            mean: None,
            is_hot: false,
            is_marked: fields.contains(&Field::Skew)
                && load.as_ref().is_some_and(|it| !it.hot.is_empty()),
            note: row.note(load.as_ref(), difference),
        }
    };
    let differences = notes::differences(scene, &topics);
    let rows: Vec<_> = visible.iter().zip(differences).map(bar_row).collect();
    let table = BarTable {
        columns,
        rows,
        top,
        has_notes: true,
        has_markers: has_markers(scene, visible.iter().flat_map(|(row, _)| row.views)),
        ..BarTable::default()
    };
    table.marked(scene.theme())
}

fn columns(scene: &Scene<'_>, width: u16) -> (Vec<Field>, Vec<Column>) {
    let config = scene.initial_config();
    let widest = text::widest(config.topics.iter().map(|it| it.name.as_str()));
    let value = if scale::shows_totals(scene) {
        Field::Records
    } else {
        Field::Rate
    };
    let request = Request {
        name: (Field::Topic, widest),
        sorted: sorted_field(scene, &SORTED).unwrap_or(value),
        value,
        optional: &[
            (Field::Queued, !scene.session.is_live()),
            (Field::Lag, !config.groups.is_empty()),
            (Field::Skew, true),
            (Field::InSync, true),
            (Field::Offline, true),
            (Field::Profile, true),
            (Field::Bytes, true),
            (Field::RecordSize, true),
        ],
        has_notes: true,
    };
    request.choose(scene, width)
}

impl Row<'_> {
    fn name(&self) -> String {
        text::visible(names::topic(self.scene.config(), self.views[0].topic)).into_owned()
    }

    fn rate(&self, of: fn(Rates) -> f64) -> f64 {
        let rates = self
            .views
            .iter()
            .filter_map(|it| read::rates(self.scene, it));
        rates.map(of).sum()
    }

    /// What its bar shows.
    fn value(&self) -> f64 {
        if scale::shows_totals(self.scene) {
            self.views.iter().map(|it| it.records_in as f64).sum()
        } else {
            self.rate(|it| it.records)
        }
    }

    fn queued(&self) -> f64 {
        self.views.iter().map(|it| it.queued_bytes as f64).sum()
    }

    fn out_of_sync(&self) -> usize {
        let views = self.views.iter();
        views
            .filter(|it| it.leader.is_none() || it.isr.len() < it.replicas.len())
            .count()
    }

    fn lag(&self) -> Option<f64> {
        let lags = self.views.iter().filter_map(|it| self.lags.of(it));
        lags.reduce(|a, b| a + b).map(|it| it as f64)
    }

    fn load(&self) -> Option<TopicLoad> {
        read::load(self.scene, self.views[0].topic)
    }

    /// The note of the worst partition, or else how the topic's producer differs from the others.
    fn note(&self, load: Option<&TopicLoad>, difference: Option<String>) -> Option<Note> {
        let hot = load.map_or(&[][..], |load| &load.hot);
        let worst = self.views.iter().rev().max_by_key(|view| {
            let is_hottest = hot.first().is_some_and(|it| it.partition == view.index);
            (
                Health::of(view).max(Health::UnderReplicated),
                is_hottest,
                self.scene.backlogs().has(view),
            )
        })?;
        let state = State {
            rank: u8::from(self.scene.backlogs().has(worst)) + u8::from(worst.leader.is_none()),
            kind: worst.number,
            value: worst.number as usize,
        };
        let held = self.scene.hold(Part::WorstOf(worst.topic), state);
        let worst = self
            .views
            .get(held)
            .filter(|_| hot.is_empty())
            .unwrap_or(worst);
        let name = format!("partition {}", worst.number);
        let is_writable = Health::of(worst).is_writable();
        // The factor has a column of its own.
        if let Some(hot) = hot
            .first()
            .filter(|_| is_writable && !self.scene.is_secret())
        {
            let cause = Some(notes::cause(self.scene, hot, worst));
            return Some(Note::new(self.scene.theme(), Tone::Warning, &name, cause));
        }
        let note = notes::of(self.scene, worst, hot).filter(|note| note.tone > Tone::Remark);
        let named = note.map(|note| note.named(&name));
        named.or_else(|| {
            Some(Note::new(
                self.scene.theme(),
                Tone::Remark,
                &difference?,
                None,
            ))
        })
    }

    /// The records of each partition so far; of the fullest among neighbours if there are many.
    fn profile(&self) -> String {
        let chunks = self
            .views
            .chunks(self.views.len().div_ceil(PROFILE_CELLS.into()));
        let peak = |views: &[PartitionView]| {
            views.iter().map(|it| it.records_in).max().unwrap_or(0) as f64
        };
        let theme = self.scene.theme();
        let top = peak(self.views).max(1.0);
        bars::levels(theme, chunks.map(peak), top).replace(' ', theme.glyphs.free)
    }

    fn cell(
        &self,
        (field, column): (&Field, &Column),
        load: Option<&TopicLoad>,
        bytes_max: f64,
    ) -> Span<'static> {
        let theme = self.scene.theme();
        let all = self.views.len();
        let value = |value: Option<f64>, show, is_flagged| {
            value.map_or_else(|| no_value(theme), |it| cell(theme, it, show, is_flagged))
        };
        match field {
            Field::Topic => theme.plain(self.name()),
            Field::InSync => match self.out_of_sync() {
                0 => theme.dim(format!("{all}/{all}")),
                out => Span::styled(format!("{}/{all}", all - out), theme.styles.tone.warn),
            },
            Field::Offline => {
                let offline = self.views.iter().filter(|it| it.leader.is_none()).count();
                cell(theme, offline as f64, number::short, offline > 0)
            }
            Field::Queued if !self.scene.session.is_live() => {
                cell(theme, self.queued(), number::bytes_f64, false)
            }
            Field::Lag => value(self.lag(), number::short, false),
            Field::Skew => {
                let is_hot = load.is_some_and(|load| !load.hot.is_empty());
                value(
                    load.map(|it| it.spread.max_over_mean),
                    number::ratio,
                    is_hot,
                )
            }
            Field::Profile => Span::styled(self.profile(), theme.styles.buffer.ready),
            Field::RecordSize => value(table::record_size(self.views), number::bytes_f64, false),
            Field::Bytes => cell(theme, self.rate(|it| it.bytes), number::bytes_f64, false),
            Field::BytesBar => {
                bars::gauge(theme, self.rate(|it| it.bytes) / bytes_max, column.cells)
            }
            Field::Rate => cell(theme, self.rate(|it| it.records), number::short, false),
            Field::Records => cell(theme, self.value(), number::short, false),
            _ => no_value(theme),
        }
    }
}
