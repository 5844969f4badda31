//! Reads the load pane's partitions view from the session: the rows, their order, and the lines
//! below them.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::key_map::{self, KeyMap};
use super::notes::{Note, Tone};
use super::segments::Segments;
use super::severity::{self, Lags};
use super::table::{self, Visible};
use super::{BarTable, Partitions, Row, scale, sort_keys};
use crate::command::screen::pane::Pane;
use crate::compact::{Sort, SortedSet};
use crate::insight::measurement::skew::load::TopicLoad;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::metrics::sampler::traffic::Rates;
use crate::insight::observation::metrics::{Metric, PartitionMetric};
use crate::insight::observation::names;
use crate::sim::ids::TopicIndex;
use crate::sim::view::PartitionView;
use crate::text::number;
use crate::tui::panel::list;
use crate::tui::scene::Scene;
use crate::tui::state::listing::{Listing, Order};
use crate::tui::state::panes::RowKey;
use crate::tui::state::steady::{Part, State};
use crate::tui::style::text;

const PANE: Pane = Pane::Partitions;
/// The rows that the legend and the cause leave visible, if there are as many.
const ROWS_MIN: u16 = 3;
/// The maximum number of lines that they take.
const FOOTER_LINES_MAX: u16 = 3;

/// The place of the bars in the pane.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Main,
    /// Below the key map, which takes the filter and the scrolling.
    Secondary,
}

impl<'a> Partitions<'a> {
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> (Self, Vec<RowKey>) {
        Self::read_as(scene, area, Role::Main)
    }

    pub(super) fn read_as(scene: &'a Scene<'a>, area: Rect, role: Role) -> (Self, Vec<RowKey>) {
        let all = scene.partitions();
        let views = scene.topic().map_or(&*all, |topic| of_topic(&all, topic));
        let lags = Lags::read(scene);
        let loads = loads(scene, views);
        let rows = views.iter().map(|view| Row {
            view,
            rates: rates(scene, view),
            lag: lags.of(view),
        });
        let rows: Vec<_> = rows.collect();
        let mut pane = Self::without_table(scene, views, &loads);
        let mut order = match role {
            Role::Main => scene.arranged(PANE, &rows, &sort_keys(), |row| row.name(scene)),
            Role::Secondary => (0..views.len()).collect(),
        };
        pane.listed = order.len();
        let severities = severity::of_all(views, &lags, scene);
        let hot = loads.iter().flat_map(|load| &load.hot);
        let hot: SortedSet<_> = hot.map(|hot| hot.partition).collect();
        let severity =
            |index: usize| severities[index].with_flag(hot.contains(&views[index].index));
        // The footer depends on the visible rows, and takes some of their lines.
        let mut height = area.height.saturating_sub(1);
        let mut built = Vec::new();
        loop {
            scene.worst_first(PANE, &mut order, height, severity);
            let first = match role {
                Role::Main => scene
                    .model
                    .panes
                    .scroll_of(PANE, list(order.len(), height))
                    .into(),
                Role::Secondary => 0,
            };
            if role == Role::Secondary || scene.model.panes[PANE].order == Order::default() {
                let worst = order.len().min(height.into());
                group_by_topic(&mut order[..worst], views);
            }
            let indices = &order[first..order.len().min(first + usize::from(height))];
            if built.is_empty() || !built.starts_with(indices) {
                let visible = Visible {
                    views,
                    rows: &rows,
                    indices,
                    loads: &loads,
                };
                pane.fill(scene, &visible, area);
                built = indices.to_vec();
            }
            pane.table.rows.truncate(indices.len());
            let left = pane.visible(area.height);
            if usize::from(left) >= indices.len() {
                break;
            }
            height = left;
        }
        if role == Role::Main {
            pane.add_key_map(scene, area);
        }
        let keys = order.iter().map(|&it| RowKey::Partition(views[it].index));
        (pane, keys.collect())
    }

    fn without_table(scene: &'a Scene<'a>, views: &[PartitionView], loads: &[TopicLoad]) -> Self {
        // A ratio needs traffic, or a hot partition whose note gives the period.
        let is_busy = |load: &&TopicLoad| {
            scale::shows_totals(scene)
                || !load.hot.is_empty()
                || of_topic(views, load.spread.fullest.name().topic)
                    .iter()
                    .any(|it| rates(scene, it).is_some_and(|it| it.records > 0.0))
        };
        let least_even = loads.iter().filter(is_busy).max_by(|one, other| {
            one.spread
                .max_over_mean
                .total_cmp(&other.spread.max_over_mean)
        });
        let theme = scene.theme();
        let value = |load: &TopicLoad| {
            let style = if load.hot.is_empty() {
                theme.styles.frame.value
            } else {
                theme.styles.tone.warn
            };
            let ratio = Span::styled(number::ratio(load.spread.max_over_mean), style);
            let scope = theme.dim(format!(" {}", scope(scene, views, load)));
            Line::from(vec![theme.dim("max/mean "), ratio, scope])
        };
        Self {
            theme,
            spread: least_even.map(|load| load.spread),
            value: least_even.map(value).unwrap_or_default(),
            listing: Listing::table(&sort_keys()),
            listed: 0,
            table: BarTable::default(),
            footer: Vec::new(),
        }
    }

    /// Builds the table and the footer for the visible rows.
    fn fill(&mut self, scene: &'a Scene<'a>, visible: &Visible<'_>, area: Rect) {
        let mut segments = Segments::new(scene);
        self.table = table::build(scene, visible, &mut segments, area.width);
        let rows = visible.indices.iter().zip(&self.table.rows);
        let notes = rows.filter_map(|(&index, row)| Some((index, row.note.as_ref()?)));
        let flagged = notes.filter(|(_, note)| note.tone > Tone::Remark || !self.table.has_notes);
        let fullest = |index: usize| {
            self.spread
                .is_some_and(|it| it.fullest == visible.views[index].index)
        };
        let worst = flagged
            .rev()
            .max_by_key(|(index, note)| (note.tone, fullest(*index)));
        let note_cells = self.table.note_cells(area.width);
        let cut = worst.filter(|(_, note)| note_cells < text::width(&note.text));
        let state = State {
            rank: cut.map_or(0, |(_, note)| 1 + note.tone as u8),
            kind: cut.map(|(index, _)| index),
            value: cut.and_then(|(index, note)| {
                note.shortened(&visible.rows[index].name(scene), area.width)
            }),
        };

        let line = |note: Note| Line::from(Span::styled(note.text.clone(), note.style(self.theme)));
        let mut footer = Vec::from_iter(scene.hold(Part::Footer, state).map(line));
        let mut legend = Vec::new();
        if self.table.has_bars(area.width) {
            legend.extend(segments.legend(area.width, footer.is_empty()));
        }
        let state = State {
            rank: legend.len() as u8,
            kind: (),
            value: legend.len(),
        };
        legend.resize(scene.hold(Part::Segments, state), Line::default());
        footer.extend(legend);
        let rows = ROWS_MIN.min(u16::try_from(self.listed).unwrap_or(u16::MAX));
        footer.truncate(
            area.height
                .saturating_sub(1 + rows)
                .min(FOOTER_LINES_MAX)
                .into(),
        );
        // The lines that an earlier footer took are not given back.
        footer.resize(footer.len().max(self.footer.len()), Line::default());
        self.footer = footer;
    }

    /// Adds a short key map below the bars, if keys are split and there are lines to spare.
    fn add_key_map(&mut self, scene: &'a Scene<'a>, area: Rect) {
        let spare = usize::from(self.visible(area.height)).saturating_sub(self.listed);
        if spare == 0 || !key_map::may_split(scene) {
            return;
        }
        let lines = KeyMap::read(scene, None).short(area.width, spare);
        if !lines.is_empty() && lines.len() < spare {
            self.footer.push(Line::default());
        }
        self.footer.extend(lines);
    }
}

/// Brings the rows of each topic together, at the place of its first.
fn group_by_topic(order: &mut [usize], views: &[PartitionView]) {
    let mut topics: Vec<_> = order.iter().map(|&index| views[index].topic).collect();
    topics.dedup();
    order
        .stable_sort_by_cached_key(|&index| topics.iter().position(|&it| it == views[index].topic));
}

/// What a load covers, with its topic if `views` are of several. Its window reaches back to the
/// start only while that changes nothing, so the words stay the same.
fn scope(scene: &Scene<'_>, views: &[PartitionView], load: &TopicLoad) -> String {
    let topic = load.spread.fullest.name().topic;
    if of_topic(views, topic).len() == views.len() {
        return "recently".to_owned();
    }
    let name = text::visible(names::topic(scene.config(), topic));
    format!("recently in {name}")
}

/// The load of each topic that has enough records to judge.
fn loads(scene: &Scene<'_>, views: &[PartitionView]) -> Vec<TopicLoad> {
    let topics = views.chunk_by(|one, next| one.topic == next.topic);
    let topics = topics.filter(|partitions| partitions.len() > 1);
    topics.filter_map(|it| load(scene, it[0].topic)).collect()
}

pub(super) fn load(scene: &Scene<'_>, topic: TopicIndex) -> Option<TopicLoad> {
    let session = scene.session;
    session.insight().topic_load(session.simulation(), topic)
}

/// A partition's records and bytes in the last second. Every view and chart of the pane that shows
/// a current rate reads it here.
pub(super) fn rates(scene: &Scene<'_>, view: &PartitionView) -> Option<Rates> {
    let recent = scene.session.insight().sampler().traffic().recent();
    let whole_second = recent.rates(view.index);
    if scene.is_fleet() {
        return whole_second;
    }
    let sampled = |kind| scene.last(Metric::partition(view.name(), kind));
    let records = sampled(PartitionMetric::RecordsInRate)?;
    // A partition that was added during the run has no series of bytes.
    let size = view.bytes_in as f64 / view.records_in.max(1) as f64;
    Some(Rates {
        records,
        bytes: sampled(PartitionMetric::BytesInRate).unwrap_or(records * size),
        is_offline: view.leader.is_none(),
    })
}
