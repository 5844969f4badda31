//! The notes beside the load pane's bars: what is wrong with a partition, and how topics that are
//! compared differ in their producers.

use ratatui::style::Style;

use super::read::rates;
use super::segments::service;
use crate::compact::Sort;
use crate::insight::measurement::accounts::Health;
use crate::insight::measurement::history::is_available;
use crate::insight::measurement::skew::load::{Hot, Reason, unaware_producer};
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::names;
use crate::insight::observation::placing::{Placer, placers};
use crate::kafka::config::shown;
use crate::sim::ids::TopicIndex;
use crate::sim::view::PartitionView;
use crate::tui::panel::flow::status::obstacle_text;
use crate::tui::scene::{COMPARED_TOPICS_MAX, Scene};
use crate::tui::state::steady::{Part, State};
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// Only this many of a topic's hot partitions get a cause, which takes a pass over all keys.
const CAUSES_MAX: usize = 3;
/// The traits of a load that come before its settings.
const FIXED_TRAITS: usize = 4;

/// Greater is worse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tone {
    Remark,
    Warning,
    Failure,
}

impl Tone {
    pub(super) const fn glyph(self, theme: &Theme) -> &'static str {
        match self {
            Self::Remark => "",
            Self::Warning => theme.glyphs.alert,
            Self::Failure => theme.glyphs.failed,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Note {
    pub(super) tone: Tone,
    /// Escaped for a terminal.
    pub(super) text: String,
    /// The length in bytes of `text` without its detail.
    short: usize,
}

impl Note {
    /// A note of the form `▲ headline: detail`.
    pub(super) fn new(theme: &Theme, tone: Tone, headline: &str, detail: Option<String>) -> Self {
        let headline = text::visible(headline);
        let mut text = match tone {
            Tone::Remark => headline.into_owned(),
            Tone::Warning | Tone::Failure => format!("{} {headline}", tone.glyph(theme)),
        };
        let short = text.len();
        if let Some(detail) = detail {
            text.extend([": ", &text::visible(&detail)]);
        }
        Self { tone, text, short }
    }

    /// The byte offset of the headline, after the mark.
    fn start(&self) -> usize {
        match self.tone {
            Tone::Remark => 0,
            Tone::Warning | Tone::Failure => self.text.find(' ').map_or(0, |index| index + 1),
        }
    }

    /// The longest form that fits into `cells`, with a partition's name: the whole note, its detail
    /// or its headline.
    pub(super) fn shortened(&self, name: &str, cells: u16) -> Option<Self> {
        let mut detail = self.clone();
        if self.has_detail() {
            detail.text.drain(self.start()..self.short + ": ".len());
        }
        let mut headline = self.clone();
        headline.drop_detail();

        let forms = [self.clone(), detail, headline].map(|it| it.named(name));
        forms.into_iter().find(|it| text::width(&it.text) <= cells)
    }

    /// The same note about the partition of this name.
    pub(super) fn named(mut self, name: &str) -> Self {
        let start = self.start();
        let name = format!("{}: ", text::visible(name));
        self.text.insert_str(start, &name);
        self.short += name.len();
        self
    }

    pub(super) fn drop_detail(&mut self) {
        self.text.truncate(self.short);
    }

    pub(super) const fn has_detail(&self) -> bool {
        self.short < self.text.len()
    }

    pub(super) const fn style(&self, theme: &Theme) -> Style {
        match self.tone {
            Tone::Remark => theme.styles.text.dim,
            Tone::Warning => theme.styles.tone.warn,
            Tone::Failure => theme.styles.tone.bad,
        }
    }
}

/// The most serious fact about `view`. `hot` are the hot partitions of its topic.
pub(super) fn of(scene: &Scene<'_>, view: &PartitionView, hot: &[Hot]) -> Option<Note> {
    let theme = scene.theme();
    if view.leader.is_none() {
        return Some(Note::new(theme, Tone::Failure, "offline: no leader", None));
    }
    if Health::of(view) == Health::UnderMinIsr {
        let detail = format!("{} in sync, {} needed", view.isr.len(), view.min_isr);
        return Some(Note::new(
            theme,
            Tone::Failure,
            "under min ISR",
            Some(detail),
        ));
    }
    if let Some([text, _]) = unnoticed_outage(scene, view) {
        return Some(Note::new(theme, Tone::Failure, &text, None));
    }
    if has_lost_records(scene, view) {
        return Some(Note::new(theme, Tone::Failure, "lost acked records", None));
    }

    let value = if let Some(rank) = hot.iter().position(|it| it.partition == view.index) {
        // The bar shows the last second, whose multiple can differ.
        let factor = hot[rank].factor;
        let window = hot[rank].window_brief();
        let headline = format!("{factor:.1}{} mean {window}", theme.glyphs.times);
        let is_explained = rank < CAUSES_MAX && !scene.is_secret();
        let cause = is_explained.then(|| cause(scene, &hot[rank], view));
        Some(Note::new(theme, Tone::Warning, &headline, cause))
    } else {
        backlog(scene, view)
    };
    // Both describe the last few seconds, in which a sticky partitioner comes and goes.
    let state = State {
        rank: value.is_some().into(),
        kind: (),
        value,
    };
    scene
        .hold(Part::Note(view.index), state)
        .or_else(|| unused(scene, view))
}

/// The fault that stops a partition's writes before the controller has noticed it: in full and in
/// brief.
pub(super) fn unnoticed_outage(scene: &Scene<'_>, view: &PartitionView) -> Option<[String; 2]> {
    let simulation = scene.session.simulation();
    let leader = view.leader.filter(|_| !is_available(view, simulation))?;
    if simulation.is_serving(leader) {
        return Some(["a needed replica is down", "replica down"].map(str::to_owned));
    }
    let name = names::broker(scene.config(), leader);
    let (state, brief) = if simulation.is_broker_down(leader) {
        ("down", "leader down")
    } else {
        ("paused", "paused")
    };
    Some([format!("broker {name} {state}"), brief.to_owned()])
}

/// Why a partition is hot, in a few words.
pub(super) fn cause(scene: &Scene<'_>, hot: &Hot, view: &PartitionView) -> String {
    let session = scene.session;
    if hot.sticky.is_some() {
        return "sticky partitioner".to_owned();
    }
    let sampled = of_topic(session.insight().partitions(), view.topic);
    let view = sampled
        .iter()
        .find(|it| it.index == view.index)
        .unwrap_or(view);
    Reason::of(session.simulation(), sampled, view).brief
}

/// The note of a partition that has stalled or that a fault holds up, while others flow.
fn backlog(scene: &Scene<'_>, view: &PartitionView) -> Option<Note> {
    let backlogs = scene.backlogs();
    let producer = backlogs.producer(view.index)?;
    scene
        .session
        .insight()
        .partitions()
        .iter()
        .find(|it| !backlogs.has(it) && it.records_in > 0)?;

    let cause = match backlogs.fault(view, scene.session.simulation()) {
        Some(_) if scene.is_secret() => None,
        Some(it) => Some(obstacle_text(scene, it, &[view.leader?], producer)),
        None if rates(scene, view)?.records == 0.0 => None,
        None => return None,
    };
    Some(Note::new(scene.theme(), Tone::Warning, "backlog", cause))
}

/// The note for an added partition that a producer has not discovered.
fn unused(scene: &Scene<'_>, view: &PartitionView) -> Option<Note> {
    let scene = Some(scene).filter(|scene| !scene.is_secret())?;
    let (producer, _) = unaware_producer(scene.session.simulation(), view.topic, view.number)?;
    let name = names::producer(scene.config(), producer);
    let headline = format!("not yet in the metadata of {name}");
    Some(Note::new(scene.theme(), Tone::Remark, &headline, None))
}

pub(super) fn has_lost_records(scene: &Scene<'_>, view: &PartitionView) -> bool {
    let ledger = scene.session.insight().ledger();
    !scene.is_secret()
        && ledger.total().acknowledged_lost > 0
        && ledger.of_partition(view.index).acknowledged_lost > 0
}

/// For each of a few topics that one service writes to, how that differs from the others.
pub(super) fn differences(scene: &Scene<'_>, topics: &[TopicIndex]) -> Vec<Option<String>> {
    let is_comparison = (2..=COMPARED_TOPICS_MAX).contains(&topics.len()) && !scene.is_secret();
    if !is_comparison || scene.session.is_live() {
        return vec![None; topics.len()];
    }
    let of_topic = |&topic| {
        let mut loads = placers(scene.config(), topic);
        let first = loads.next()?;
        let name = service(scene, first.producer);
        let is_only = loads.all(|load| service(scene, load.producer) == name);
        is_only.then(|| traits(scene, first))
    };
    let all: Vec<Option<Vec<String>>> = topics.iter().map(of_topic).collect();
    let sharers = |item: &String| all.iter().flatten().filter(|it| it.contains(item)).count();
    let differing = |traits: &Option<Vec<String>>| {
        let mut own: Vec<_> = traits.iter().flatten().collect();
        // The rarest settings come first, in case the note is cut.
        own.get_mut(FIXED_TRAITS..)?
            .stable_sort_by_key(|item| sharers(item));
        own.retain(|item| sharers(item) < all.iter().flatten().count());
        let own: Vec<_> = own.into_iter().map(String::as_str).collect();
        (!own.is_empty()).then(|| own.join(", "))
    };
    all.iter().map(differing).collect()
}

/// A load's partition count, keys, partitioner, client and settings.
fn traits(scene: &Scene<'_>, load: Placer<'_>) -> Vec<String> {
    /// Settings that the partitioner's name covers, or that only identify a client.
    const OMITTED: [&str; 6] = [
        "partitioner",
        "hot.",
        "vip.",
        "client.",
        "boot",
        "transactional",
    ];
    let simulation = scene.session.simulation();
    let client = simulation.client_settings(load.producer);
    let load = load.current(simulation);
    // Replayed records keep their keys, for which any key can stand.
    let key = load.load.replay.map_or(load.first_key(), |_| Some(b"key"));
    let keys = match key {
        _ if load.load.replay.is_some() => "replayed",
        None => "null key",
        Some([]) => "empty key",
        Some(key) if load.placing.destinations(key, 1).is_none() => "keys ignored",
        Some(_) => "keyed",
    };
    let library = client.java().map_or("librdkafka", |_| "Java");
    let partitions = count(
        simulation.partitions_of(load.load.topic).into(),
        "partition",
    );
    let words: [&str; FIXED_TRAITS] = [&partitions, keys, load.placing.method(key), library];
    let given = simulation.client_properties(load.producer).iter();
    let given = given.filter(|(key, _)| !OMITTED.iter().any(|it| key.starts_with(it)));
    let settings = given.map(|(key, value)| match key.as_str() {
        "compression.type" | "compression.codec" => value.clone(),
        _ => format!("{key}={}", shown(key, value)),
    });
    words
        .into_iter()
        .map(str::to_owned)
        .chain(settings)
        .collect()
}
