//! Reads the per-partition load pane's data from the session: each partition's rates and queue, the
//! cause of any skew, and the hottest keys.

use ratatui::layout::Rect;

use super::severity::{self, Lags};
use super::{HotKey, Partitions, QUEUE_BATCHES_MIN, Row, SORT_KEYS, history_cells};
use crate::insight::metrics::metric::{Metric, PartitionFigure};
use crate::insight::metrics::reading::{Spread, of_topic};
use crate::insight::names;
use crate::insight::skew::{self, Cause, Finding};
use crate::sim::ids::TopicIndex;
use crate::sim::view::PartitionView;
use crate::tui::render::scene::Scene;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::selection::RowKey;
use crate::tui::style::text;

/// The maximum number of hot keys shown.
const KEYS_MAX: usize = 8;

impl<'a> Partitions<'a> {
    pub(crate) fn read_rows(scene: &'a Scene<'a>, area: Rect) -> (Self, Vec<RowKey>) {
        let all = scene.partitions();
        let views = scene.topic().map_or(&*all, |topic| of_topic(&all, topic));
        let lags = Lags::read(scene);
        let mut rows: Vec<Row> = views
            .iter()
            .map(|view| read_row(scene, view, lags.of(view)))
            .collect();
        if !scene.is_fleet() || scene.filter(Pane::Partitions).is_some() {
            for (row, view) in rows.iter_mut().zip(views) {
                label(scene, row, view);
            }
        }
        let row_indices =
            scene.arranged(Pane::Partitions, &rows, &SORT_KEYS, |row| row.name.clone());
        let spread = least_even(views);
        let topic = spread.map(|spread| spread.fullest.name().topic);
        let cause = topic
            .and_then(|topic| skew_cause(scene, of_topic(views, topic)))
            .or_else(|| queue_cause(scene, views))
            .filter(|_| !scene.is_secret());
        let hottest = topic.map_or(Vec::new(), |topic| hottest(scene, topic));

        let first = scene.model.scroll[Pane::Partitions.index()];
        let mut pane = Self {
            theme: scene.theme(),
            rows,
            unread: 0,
            cause,
            spread,
            hottest,
            row_indices,
            first,
            has_unknown_queues: scene.session.is_live(),
        };
        let (height, severities) = (pane.visible(area.height), severity::of_all(views, &lags));
        scene.worst_first(Pane::Partitions, &mut pane.row_indices, height, |it| {
            severities[it]
        });
        for &index in scene.visible(Pane::Partitions, &pane.row_indices, height) {
            let (row, view) = (&mut pane.rows[index], &views[index]);
            label(scene, row, view);
            row.history = history(scene, view, history_cells(area.width));
        }
        let keys = pane
            .row_indices
            .iter()
            .map(|&it| RowKey::Partition(views[it].index))
            .collect();
        (pane, keys)
    }
}

fn label(scene: &Scene<'_>, row: &mut Row, view: &PartitionView) {
    row.name = names::partition(scene.config(), view.index);
    row.leader = view.leader.map(|it| names::broker(scene.config(), it));
}

fn history(scene: &Scene<'_>, view: &PartitionView, cells: u16) -> Vec<Option<f64>> {
    if !scene.is_fleet() {
        return scene.means(
            Metric::Partition(view.name(), PartitionFigure::RecordsInRate),
            cells,
        );
    }
    let (traffic, window) = (scene.session.insight().sampler().traffic(), scene.window());
    let interval = |x| traffic.between(window.start_of(x, cells), window.start_of(x + 1, cells));
    (0..cells)
        .map(|x| Some(interval(x)?.rates(view.index)?.records))
        .collect()
}

fn read_row(scene: &Scene<'_>, view: &PartitionView, lag: Option<u64>) -> Row {
    let rate = |metric| scene.last(Metric::Partition(view.index.name(), metric));
    let (records, bytes) = if scene.is_fleet() {
        let recent = scene.session.insight().sampler().traffic().recent();
        recent
            .rates(view.index)
            .map(|it| (it.records, it.bytes))
            .unzip()
    } else {
        (
            rate(PartitionFigure::RecordsInRate),
            rate(PartitionFigure::BytesInRate),
        )
    };
    Row {
        name: String::new(),
        topic: view.topic,
        broker: view.leader,
        leader: None,
        isr: view.isr.len(),
        replicas: view.replicas.len(),
        records,
        bytes,
        queued_batches: view.queued_batches,
        queued_bytes: view.queued_bytes,
        records_total: view.records_in,
        end_offset: view.log_end_offset,
        high_watermark: view.high_watermark,
        lag,
        history: Vec::new(),
    }
}

/// The spread of the least even topic, by what came in since the start.
fn least_even(views: &[PartitionView]) -> Option<Spread> {
    let topics = views.chunk_by(|one, next| one.topic == next.topic);
    topics
        .filter_map(Spread::of)
        .max_by(|one, other| one.max_over_mean.total_cmp(&other.max_over_mean))
}

/// Why the fullest partition of a topic has so many records, where it has too many.
fn skew_cause(scene: &Scene<'_>, topic: &[PartitionView]) -> Option<String> {
    let first = topic.first()?;
    let Finding::Skewed(skew) = skew::find(scene.session.simulation(), first.topic, topic) else {
        return None;
    };
    let name = names::partition(scene.config(), skew.spread.fullest);
    let cause = skew.brief(scene.session.simulation());
    Some(format!("{name}: {cause}"))
}

/// Why the longest queue is so long, where it is too long and a broker is the reason.
fn queue_cause(scene: &Scene<'_>, rows: &[PartitionView]) -> Option<String> {
    let longest = rows.iter().max_by_key(|row| row.queued_bytes)?;
    let topic = rows.iter().filter(|row| row.topic == longest.topic);
    let (count, sum) = topic.fold((0_u64, 0_u64), |(count, sum), row| {
        (count + 1, sum + row.queued_bytes)
    });
    let mean = sum as f64 / count.max(1) as f64;
    let is_long = QUEUE_BATCHES_MIN <= longest.queued_batches
        && longest.queued_bytes as f64 > skew::FLAG_FACTOR * mean;
    let leader = longest.leader.filter(|_| is_long)?;
    let is_slow = skew::slow_brokers(scene.session.simulation()).contains(&leader);
    let text = Cause::SlowBroker(leader).words(scene.config());
    is_slow.then(|| {
        format!(
            "{} blocked: {text}",
            names::partition(scene.config(), longest.index)
        )
    })
}

fn hottest(scene: &Scene<'_>, topic: TopicIndex) -> Vec<HotKey> {
    let simulation = scene.session.simulation();
    let (_, total) = simulation.keys_sent(topic);
    simulation
        .hottest_keys(topic, KEYS_MAX)
        .into_iter()
        .map(|key| HotKey {
            key: text::visible_bytes(&key.key),
            share: key.records as f64 / total.max(1) as f64,
            partition: key.partition,
        })
        .collect()
}
