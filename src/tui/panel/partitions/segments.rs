//! Divides the load pane's bars into segments: by producer if several write to a topic, and
//! otherwise by hot key.
//!
//! The engine counts neither per second. A producer's segment is its share of all records that the
//! partition has stored, scaled by its current rate. A key's is its share of the topic's latest
//! records.

use ratatui::text::{Line, Span};

use super::bars::{Fill, SEGMENTS_MAX};
use crate::compact::Sort;
use crate::insight::measurement::skew::FLAG_FACTOR;
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::insight::observation::names;
use crate::insight::observation::placing::{Placer, Placing, placers};
use crate::sim::config::KeyChoice;
use crate::sim::ids::ProducerIndex;
use crate::sim::view::PartitionView;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::legend;

const KEY_CELLS_MAX: u16 = 20;
/// Among more keys than this, equally likely ones are never hot.
const EVEN_KEYS_MAX: usize = 64;
/// A hot key has at least this part of a partition's fair share.
const FAIR_SHARE_MIN: f64 = 0.25;

/// How the bars of one topic are divided.
pub(super) enum Division {
    None,
    ByProducer,
    /// By some of its keys.
    ByKey(Vec<KeyShare>),
    /// By all of its keys, which fill each bar.
    ByAllKeys(Vec<KeyShare>),
}

impl Division {
    pub(super) const fn has_segments(&self) -> bool {
        match self {
            Self::None => false,
            Self::ByProducer => true,
            Self::ByKey(keys) | Self::ByAllKeys(keys) => !keys.is_empty(),
        }
    }
}

pub(super) struct KeyShare {
    fill: Fill,
    /// The key's share of the topic's records, divided by the number of its partitions.
    share: f64,
    partitions: Vec<u32>,
}

#[derive(Clone, Copy, Default)]
struct Kinds {
    has_keys: bool,
    has_producers: bool,
}

/// The segments of one frame.
pub(super) struct Segments<'a> {
    scene: &'a Scene<'a>,
    /// By segment: its key or service, and what the legend says after it.
    labels: Vec<(String, String)>,
    /// What the segments stand for.
    kinds: Kinds,
    /// Whether some records belong to no segment.
    has_rest: bool,
    /// What the legend says about keys if no bar is divided.
    remark: Option<String>,
    /// Whether the bars are records so far, and not rates.
    pub(super) shows_totals: bool,
}

/// The name of a producer, or of all instances of its table.
pub(super) fn service<'a>(scene: &Scene<'a>, producer: ProducerIndex) -> &'a str {
    let service = scene.session.simulation().focus().service_of(producer);
    service.map_or_else(|| names::producer(scene.config(), producer), |it| &it.name)
}

/// A key as text; `""` for the empty one.
pub(super) fn key_text(key: &[u8]) -> String {
    match key {
        [] => "\"\"".to_owned(),
        _ => text::visible_bytes(key),
    }
}

/// Whether two counts are within three standard deviations of random counts with one mean.
fn is_tied(records: u64, others: u64) -> bool {
    others > 0 && (records.abs_diff(others) as f64) < 3.0 * ((records + others) as f64).sqrt()
}

impl<'a> Segments<'a> {
    pub(super) fn new(scene: &'a Scene<'a>) -> Self {
        Self {
            scene,
            labels: Vec::new(),
            kinds: Kinds::default(),
            has_rest: false,
            remark: None,
            shows_totals: false,
        }
    }

    /// Decides how to divide the bars of the topic that has these partitions.
    pub(super) fn divide(&mut self, partitions: &[PartitionView]) -> Division {
        let scene = self.scene;
        let topic = partitions[0].topic;
        let loads: Vec<_> = placers(scene.config(), topic).collect();
        let is_known = scene.session.simulation().focus().has_topic(topic);
        let Some(first) = loads.first().filter(|_| is_known) else {
            return Division::None;
        };
        let name = |load: &Placer<'_>| service(scene, load.producer);
        if loads.iter().any(|load| name(load) != name(first)) {
            // The order of the scenario keeps each service's pattern stable.
            for load in &loads {
                self.has_rest |= self.fill(name(load), "").is_none();
            }
            self.kinds.has_producers = true;
            return Division::ByProducer;
        }
        let is_keyless =
            |load: &Placer<'_>| load.first_key().is_none() && load.load.replay.is_none();
        let is_alone = scene.config().topics.len() == 1 && partitions.len() > 1;
        if is_alone && !scene.is_secret() && !scene.is_scripted() && loads.iter().all(is_keyless) {
            let method = first
                .current(scene.session.simulation())
                .placing
                .method(None);
            self.remark = Some(format!("records have no key; partitioning: {method}"));
        }
        let is_uneven = |load: &Placer<'_>| {
            let keys = &load.load.keys;
            matches!(keys.choice, KeyChoice::Weighted(_))
                || (1..=EVEN_KEYS_MAX).contains(&keys.keys.len())
        };
        let is_explicit = |load: &Placer<'_>| matches!(load.placing, Placing::Named(_));
        if partitions.len() == 1 || !loads.iter().any(is_uneven) || loads.iter().any(is_explicit) {
            return Division::None;
        }
        let keys = self.hot_keys(*first, partitions);
        let covered: f64 = keys
            .iter()
            .map(|it| it.share * it.partitions.len() as f64)
            .sum();
        if covered > 0.999 {
            return Division::ByAllKeys(keys);
        }
        self.has_rest = true;
        Division::ByKey(keys)
    }

    fn hot_keys(&mut self, load: Placer<'a>, partitions: &[PartitionView]) -> Vec<KeyShare> {
        let simulation = self.scene.session.simulation();
        let topic = load.load.topic;
        let (keys, keyed) = simulation.keys_sent(topic);
        let total = keyed.max(partitions.iter().map(|it| it.records_in).sum()) as f64;
        let known = simulation.known_partitions(load.producer, topic);
        let count = known.unwrap_or(partitions.len() as u32);
        let least = match keys as usize {
            ..=SEGMENTS_MAX => 0.0,
            _ => (FLAG_FACTOR / keys as f64).max(FAIR_SHARE_MIN / partitions.len() as f64),
        };
        let mut hottest = simulation.hottest_keys(topic, SEGMENTS_MAX + 1);
        let runner_up = hottest.get(SEGMENTS_MAX).map_or(0, |it| it.records);
        hottest.truncate(SEGMENTS_MAX);
        if keys as usize <= SEGMENTS_MAX {
            // Keys of equal frequency would swap their patterns with every record.
            hottest.stable_sort_by(|a, b| a.key.cmp(&b.key));
        }
        let mut shares = Vec::new();
        for (rank, key) in hottest.iter().enumerate() {
            let name = key_text(&key.key);
            let history = self.scene.history().filter(|_| !self.shows_totals);
            let recent = history.and_then(|it| it.partitions.key_share(topic, &key.key));
            let share = recent.unwrap_or(key.records as f64 / total);
            let name = text::fit(&name, KEY_CELLS_MAX, self.scene.theme().glyphs.ellipsis);
            let percent = number::percent(share);
            if share < least {
                if rank == 0 && FLAG_FACTOR / keys as f64 <= share {
                    self.remark = Some(format!("no hot key: the busiest, {name}, has {percent}"));
                }
                continue;
            }
            // Keys of equal frequency, such as the salts of one key, would take turns.
            if is_tied(key.records, runner_up) && share < 1.0 / partitions.len() as f64 {
                continue;
            }
            let placing = load.current(simulation).placing;
            if let Some(partitions) = placing.destinations(&key.key, count)
                && let Some(fill) = self.fill(&name, &percent)
            {
                self.kinds.has_keys = true;
                shares.push(KeyShare {
                    fill,
                    share: share / partitions.len() as f64,
                    partitions,
                });
            }
        }
        shares
    }

    /// The pattern of a key or service; `None` once all patterns are taken.
    fn fill(&mut self, name: &str, detail: &str) -> Option<Fill> {
        let known = self.labels.iter().position(|(known, _)| known == name);
        let index = known.unwrap_or(self.labels.len());
        match self.labels.get_mut(index) {
            // Topics can differ in a key's share.
            Some((_, shown)) if shown != detail => shown.clear(),
            None if index < SEGMENTS_MAX => self.labels.push((name.to_owned(), detail.to_owned())),
            None => return None,
            Some(_) => {}
        }
        Some(Fill::Segment(index))
    }

    /// The segments of a partition whose bar is `share` of its topic's load.
    pub(super) fn of(
        &self,
        division: &Division,
        view: &PartitionView,
        share: f64,
    ) -> Vec<(Fill, f64)> {
        let is_here = |key: &&KeyShare| key.partitions.contains(&view.number);
        match division {
            Division::ByAllKeys(keys) => {
                let sum: f64 = keys.iter().filter(is_here).map(|key| key.share).sum();
                keys.iter()
                    .filter(is_here)
                    .map(|key| (key.fill, key.share / sum))
                    .collect()
            }
            Division::ByKey(keys) if share > 0.0 => {
                let here = keys.iter().filter(is_here);
                here.map(|key| (key.fill, key.share / share)).collect()
            }
            Division::ByProducer => {
                let mut sums = [0.0; SEGMENTS_MAX];
                let mut total = 0.0;
                let ledger = self.scene.session.insight().ledger();
                for (producer, records) in ledger.stored_by_producer(view.index) {
                    let name = service(self.scene, producer);
                    let records = records as f64 * self.weight(producer);
                    if let Some(index) = self.labels.iter().position(|(it, _)| it == name) {
                        sums[index] += records;
                    }
                    total += records;
                }
                let total = f64::max(total, f64::MIN_POSITIVE);
                let segment = |(index, sum): (usize, f64)| (Fill::Segment(index), sum / total);
                sums.into_iter().enumerate().map(segment).collect()
            }
            Division::ByKey(_) | Division::None => Vec::new(),
        }
    }

    /// What each of a producer's stored records adds to a bar; 0 in a rate if it has stopped.
    fn weight(&self, producer: ProducerIndex) -> f64 {
        if self.shows_totals {
            return 1.0;
        }
        let insight = self.scene.session.insight();
        let index = producer.index();
        let acked = self.scene.last(Metric::own(producer, OwnMetric::AckRate));
        let sent = || Some(insight.sampler().pressure().loads.get(index)?.send_rate);
        let rate = acked.filter(|rate| rate.is_finite()).or_else(sent);
        let total = insight
            .producers()
            .get(index)
            .map(|it| it.totals.records_acked);
        rate.unwrap_or(0.0) / total.unwrap_or(0).max(1) as f64
    }

    /// Legends for a title, from all segments to only the first; none if no bar is divided.
    pub(super) fn brief_legends(&self) -> Vec<Line<'static>> {
        let theme = self.scene.theme();
        let item = |(index, (name, _)): (usize, &(String, String))| {
            let fill = Fill::Segment(index);
            let glyph = Span::styled(fill.glyph(theme), fill.style(theme));
            vec![glyph, theme.dim(format!(" {}", text::visible(name)))]
        };
        let items: Vec<_> = self.labels.iter().enumerate().map(item).collect();
        let legend = |count: usize| Line::from(items[..count].join(&Span::raw("  ")));
        (1..=items.len()).rev().map(legend).collect()
    }

    /// The legend in lines of `width` cells; empty if no bar is divided.
    pub(super) fn legend(&self, width: u16, allows_remark: bool) -> Vec<Line<'static>> {
        let theme = self.scene.theme();
        let ((lead, subject), rest) = match (self.kinds.has_keys, self.kinds.has_producers) {
            (false, false) => {
                let remark = self.remark.as_deref().filter(|_| allows_remark);
                let shown = remark.filter(|it| text::width(it) <= width);
                return Vec::from_iter(shown.map(|it| theme.dim(it).into()));
            }
            (true, false) => (("estimated", "by key:"), "other keys"),
            (false, true) if self.shows_totals => (("by", "producer:"), "others"),
            (false, true) => (("estimated", "by producer:"), "others"),
            (true, true) => (("estimated", "by key or producer:"), "others"),
        };
        let item = |fill: Fill, label: &str| {
            (
                fill.glyph(theme),
                text::visible(label.trim_end()).into_owned(),
                fill.style(theme),
            )
        };
        let labels = self.labels.iter().enumerate();
        let labels = labels
            .map(|(index, (name, detail))| item(Fill::Segment(index), &format!("{name} {detail}")));
        let lead = (lead, subject.to_owned(), theme.styles.text.dim);
        let items = [lead].into_iter().chain(labels);
        legend::keys(
            theme,
            width,
            items.chain(self.has_rest.then(|| item(Fill::Rest, rest))),
        )
    }
}
