//! The lanes of pane 3: one for each partition, or for each topic of a large cluster. Those that do
//! not fit share the last lane, which has their mean load and their worst state.

mod title;

use std::cmp::Reverse;

use ratatui::text::{Line, Span};

use super::bars::{BarRow, Fill};
use super::read::{load, rates};
use super::segments::{Division, Segments};
use super::{notes, scale, sort_keys};
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::compact::{Sort, SortedMap};
use crate::insight::measurement::accounts::Health;
use crate::insight::measurement::history::{PartitionHistory, is_available};
use crate::insight::measurement::impact::{Impact, Periods};
use crate::insight::measurement::skew::load::TopicLoad;
use crate::insight::observation::load_scale::Peak;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::metrics::sampler::traffic::Interval;
use crate::insight::observation::metrics::{Metric, PartitionMetric};
use crate::insight::observation::names;
use crate::sim::ids::{GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::view::PartitionView;
use crate::text::number;
use crate::tui::panel::lanes::{
    Lane, Lanes, Plot, Space, equal_height, equalize, mean, moment, share_scale,
};
use crate::tui::panel::list;
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::panes::RowKey;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::widget::lane::{Bars, Scale, appearance};
use crate::tui::widget::scale::nice_top;

const PANE: Pane = Pane::Partitions;
/// The cells of a rate with its mark, and the least of a bar.
const RATE_CELLS: u16 = 7;
const BAR_CELLS_MIN: u16 = 6;
/// The cells of the leader or a note, if the bar then still has this many.
const NOTE_CELLS: u16 = 10;
const BAR_CELLS_BESIDE_NOTE: u16 = 10;
/// The title has `max/mean` for the most skewed of this many topics.
const SKEWED_TOPICS_MAX: usize = 8;

/// Lanes that change get this many rows before the flat ones stop sharing one.
const TALL_ROWS: usize = 3;

/// The partitions of one lane: a single one, or all of a topic.
type Unit<'a> = &'a [PartitionView];

/// Some units, and those of their partitions that are left out.
type Parts<'a> = [&'a [Unit<'a>]; 2];

/// What the bars of one topic share.
struct Topic {
    load: Option<TopicLoad>,
    division: Division,
    /// The sum of its bars, and their number.
    total: f64,
    partitions: usize,
    longest: f64,
    /// The longest bar of a partition that is not hot.
    usual_max: f64,
}

impl Topic {
    fn mean(&self) -> f64 {
        self.total / self.partitions as f64
    }
}

struct Reader<'a> {
    scene: &'a Scene<'a>,
    space: Space,
    by_topic: bool,
    shows_totals: bool,
    segments: Segments<'a>,
    topics: SortedMap<TopicIndex, Topic>,
    /// The value of a full bar.
    top: f64,
    name_cells: u16,
    /// By partition index: when it was unavailable or delayed. It is empty if none ever was.
    delays: Vec<Option<&'a Periods>>,
}

/// The lanes that the scenario can come to need.
pub(crate) fn count(scene: &Scene<'_>) -> u16 {
    let count = match scene.pane_view(PANE) {
        View::Topics => scene.initial_config().topics.len(),
        _ => scene.planned_partitions(scene.topic()),
    };
    u16::try_from(count).unwrap_or(u16::MAX)
}

/// The rows that a demo keeps for a partition of its other run.
pub(crate) fn paired(scene: &Scene<'_>) -> u16 {
    scene.demo().is_some_and(|it| it.pairs_partition).into()
}

pub(in crate::tui::panel) fn read(scene: &Scene<'_>, space: Space) -> Lanes {
    let by_topic = scene.pane_view(PANE) == View::Topics;
    let all = scene.partitions();
    let topic = scene.topic().filter(|_| !by_topic);
    let views = topic.map_or(&*all, |it| of_topic(&all, it));
    let mut reader = Reader::new(scene, space, by_topic);

    let mut units: Vec<Unit<'_>> = views
        .chunk_by(|one, next| by_topic && one.topic == next.topic)
        .filter(|it| scene.shows(PANE, || reader.name(it)))
        .collect();
    let rows = usize::from(
        space
            .rows
            .saturating_sub(paired(scene))
            .max(space.rows.min(1)),
    );
    let changing = units.iter().filter(|it| reader.will_change(it)).count();
    let rows = match changing {
        0 => rows,
        _ => rows.min((changing + 1).max(rows / TALL_ROWS)),
    };
    let page = if units.len() > rows {
        rows.saturating_sub(1)
    } else {
        units.len()
    };
    if page < units.len() {
        units.stable_sort_by_cached_key(|it| Reverse(reader.rank(it)));
        units[..page].stable_sort_by_key(|it| it[0].name());
    }
    let keys: Vec<_> = units.iter().map(|it| reader.key(it)).collect();
    let first = usize::from(
        scene
            .model
            .panes
            .scroll_of(PANE, list(units.len(), page as u16)),
    );
    let shown: Vec<_> = units.drain(first..first + page).collect();

    reader.prepare(&shown, &all);
    let names: Vec<_> = shown.iter().map(|it| reader.name(it)).collect();
    let ellipsis = scene.theme().glyphs.ellipsis;
    let shortener = Shortener::of(
        names.iter().map(String::as_str),
        reader.name_cells,
        ellipsis,
    );
    let mut lanes: Vec<_> = shown.iter().map(|it| reader.lane(it, shortener)).collect();
    if !units.is_empty() {
        // It is quicker to take the few shown ones from whole topics than to add up all others.
        let topics: Vec<_> = views
            .chunk_by(|one, next| one.topic == next.topic)
            .collect();
        let parts = match scene.filter(PANE) {
            Some(_) => [&units[..], &[]],
            None => [&topics[..], &shown[..]],
        };
        lanes.push(reader.others(&units, parts, page == 0));
    }
    // A short load has no steady rate that could set the scale.
    let top = scale::history_top(scene, reader.peak(), reader.top);
    share_scale(&mut lanes, |highest| top.unwrap_or(highest.max(1.0)));

    // Rows for partitions that the timeline has yet to add stay free.
    let planned = lanes.len().max(rows.min(count(scene).into()));
    equalize(&mut lanes, equal_height(space, planned));
    Lanes {
        all: lanes,
        values: reader.values(),
        keys,
        page: page as u16,
        listing: Some(Listing::table(&sort_keys())),
        ..Lanes::default()
    }
}

/// The records that a unit received in an interval.
fn records(interval: Interval<'_>, unit: Unit<'_>) -> u64 {
    match unit {
        [_] => interval.totals(unit).records,
        _ => interval.records_of(unit[0].topic),
    }
}

impl<'a> Reader<'a> {
    fn new(scene: &'a Scene<'a>, space: Space, by_topic: bool) -> Self {
        let config = scene.config();
        let widest = if by_topic {
            text::widest(config.topic_indices().map(|it| config.topic_name(it)))
        } else {
            scene.partition_name_cells(scene.topic())
        };
        let most = space
            .text_cells
            .saturating_sub(RATE_CELLS + 1 + BAR_CELLS_MIN);
        let shows_totals = scale::shows_totals(scene);
        let mut segments = Segments::new(scene);
        segments.shows_totals = shows_totals;

        let mut delays = Vec::new();
        for (partition, periods) in scene
            .history()
            .into_iter()
            .flat_map(|it| &it.partitions.delays)
        {
            delays.resize(delays.len().max(partition.index() + 1), None);
            delays[partition.index()] = Some(periods);
        }
        Self {
            scene,
            space,
            by_topic,
            shows_totals,
            segments,
            topics: SortedMap::new(),
            top: 1.0,
            delays,
            name_cells: widest.max("99 others".len() as u16).min(most),
        }
    }

    /// The part of a peak load that one lane has.
    fn peak(&self) -> fn(Peak) -> f64 {
        if self.by_topic {
            |it| it.topic
        } else {
            |it| it.partition
        }
    }

    /// Reads the scale, and what the shown partitions of each topic share.
    fn prepare(&mut self, shown: &[Unit<'_>], all: &[PartitionView]) {
        let largest = shown.iter().map(|it| self.value(it)).fold(0.0, f64::max);
        self.top = nice_top(scale::top(self.scene, self.peak(), largest));

        for unit in shown.iter().filter(|_| !self.by_topic) {
            let index = unit[0].topic;
            if self.topics.get(&index).is_none() {
                let partitions = of_topic(all, index);
                let is_judged = partitions.len() > 1 && self.topics.len() < SKEWED_TOPICS_MAX;
                let load = is_judged.then(|| load(self.scene, index)).flatten();
                let hot = load.as_ref().filter(|it| !it.hot.is_empty());
                let usual = partitions.chunks(1);
                let usual =
                    usual.filter(|it| hot.is_some_and(|hot| hot.hot(it[0].index).is_none()));
                let topic = Topic {
                    usual_max: usual.map(|it| self.value(it)).fold(0.0, f64::max),
                    load,
                    division: self.segments.divide(partitions),
                    total: self.value(partitions),
                    partitions: partitions.len(),
                    longest: partitions
                        .chunks(1)
                        .map(|it| self.value(it))
                        .fold(0.0, f64::max),
                };
                self.topics.insert(index, topic);
            }
        }
    }

    fn name(&self, unit: Unit<'_>) -> String {
        let config = self.scene.config();
        let name = match unit {
            [view] if !self.by_topic => names::partition(config, view.index),
            _ => names::topic(config, unit[0].topic).to_owned(),
        };
        text::visible(&name).into_owned()
    }

    const fn key(&self, unit: Unit<'_>) -> RowKey {
        if self.by_topic {
            RowKey::Topic(unit[0].topic)
        } else {
            RowKey::Partition(unit[0].index)
        }
    }

    /// The records per second, or so far.
    fn value(&self, unit: Unit<'_>) -> f64 {
        let value = |view: &PartitionView| match rates(self.scene, view) {
            _ if self.shows_totals => view.records_in as f64,
            rates => rates.map_or(0.0, |it| it.records),
        };
        unit.iter().map(value).sum()
    }

    /// When these partitions were unavailable or delayed.
    fn delays(&self, unit: Unit<'_>) -> impl Iterator<Item = &'a Periods> {
        let views = if self.delays.is_empty() { &[] } else { unit };
        views
            .iter()
            .filter_map(|it| *self.delays.get(it.index.index())?)
    }

    /// The entries that these partitions have in one part of the history.
    fn entries<'v, T>(
        &self,
        unit: Unit<'v>,
        part: fn(&PartitionHistory) -> &SortedMap<PartitionIndex, T>,
    ) -> impl Iterator<Item = &'a T> + use<'a, 'v, T>
    where
        T: 'a,
    {
        let all = self.scene.history().map(|it| part(&it.partitions));
        let all = all.filter(|it| !it.is_empty()).into_iter();
        all.flat_map(move |all| unit.iter().filter_map(|it| all.get(&it.index)))
    }

    /// When their records were harmed, which a blind rehearsal hides.
    fn harms<'v>(&self, unit: Unit<'v>) -> impl Iterator<Item = &'a Periods> + use<'a, 'v> {
        let unit = if self.scene.is_secret() { &[] } else { unit };
        self.entries(unit, |it| &it.harms).map(|it| &it.1)
    }

    fn periods(&self, unit: Unit<'_>) -> impl Iterator<Item = &'a Periods> {
        self.delays(unit)
            .chain(self.harms(unit))
            .chain(self.entries(unit, |it| &it.unread).map(|it| &it.1))
    }

    fn will_change(&self, unit: Unit<'_>) -> bool {
        let changing = self.scene.changing().filter(|it| !it.partitions.is_empty());
        changing.is_some_and(|all| unit.iter().any(|it| all.partitions.contains(&it.index)))
    }

    fn current(&self, unit: Unit<'_>) -> Impact {
        let Some(history) = self.scene.history() else {
            return Impact::None;
        };
        let impacts = self.periods(unit).map(|it| history.current(it));
        impacts.max().unwrap_or_default()
    }

    fn has_lost_records(&self, unit: Unit<'_>) -> bool {
        let mut views = unit.iter();
        self.harms(unit).next().is_some() && views.any(|it| notes::has_lost_records(self.scene, it))
    }

    /// Greater is more worth a lane. No part of it ever falls, so lanes do not take turns: lost
    /// records, the worst impact, how early that began, a past skew, a later change, and the focus.
    fn rank(&self, unit: Unit<'_>) -> impl Ord + use<> {
        let scene = self.scene;
        let periods = self.periods(unit).flat_map(Periods::all);
        let worst = periods.map(|it| (it.impact, Reverse(it.from))).max();
        let is_in_focus = scene.session.simulation().focus().has_topic(unit[0].topic);
        let differences = scene.demo().filter(|it| it.pairs_partition);
        let differences = differences.and_then(|it| it.differences.as_ref());
        (
            differences.and_then(|it| it.get(&self.name(unit)).copied()),
            self.has_lost_records(unit),
            worst,
            self.entries(unit, |it| &it.hot).next().is_some(),
            self.will_change(unit),
            is_in_focus,
        )
    }

    /// The mean records per second of `units` in each past column. They have the records of the
    /// first of `parts` without those of the second.
    fn history(&self, units: &[Unit<'_>], parts: Parts<'_>) -> Vec<Option<f64>> {
        let insight = self.scene.session.insight();
        let columns = self.space.columns;
        if let [[view]] = units
            && let Some(series) = insight.series(Metric::partition(
                view.name(),
                PartitionMetric::RecordsInRate,
            ))
        {
            // A partition that was added later had no records before.
            let values = columns.values(series, mean).into_iter();
            return values.map(|it| it.or(Some(0.0))).collect();
        }

        let traffic = insight.sampler().traffic();
        let mut last = None;
        let rate = |column| {
            let (from, to) = columns.times(column);
            let interval = traffic.between(from, to).unwrap_or(traffic.recent());
            let (start, end) = interval.times();
            if last.is_none_or(|(times, _)| times != (start, end)) {
                let [all, excluded] =
                    parts.map(|it| it.iter().map(|it| records(interval, it)).sum::<u64>());
                let records = all.saturating_sub(excluded);
                let seconds = end.since(start).as_seconds().max(f64::MIN_POSITIVE);
                last = Some(((start, end), records as f64 / seconds / units.len() as f64));
            }
            last.map(|(_, rate)| rate)
        };
        (0..columns.past()).map(rate).collect()
    }

    fn bars(&self, units: &[Unit<'_>], parts: Parts<'_>) -> Plot {
        let columns = self.space.columns;
        let delays = units.iter().flat_map(|it| self.delays(it));
        let mut bars = Bars {
            impacts: columns.impacts(delays.flat_map(Periods::all)),
            ..Bars::new(
                self.scene.theme(),
                self.history(units, parts),
                Scale::Linear(self.top),
            )
        };
        // The catch-up of some must not hide that others are still affected.
        if let [[_]] = units {
            bars.clear_catch_up();
        }

        let hot = units.iter().flat_map(|it| self.entries(it, |it| &it.hot));
        let hot = columns.impacts(hot.flat_map(|it| it.1.all())).into_iter();
        bars.is_hot = hot.map(|it| it != Impact::None).collect();

        let unread = units
            .iter()
            .flat_map(|it| self.entries(it, |it| &it.unread))
            .map(|it| &it.1);
        let harms = units.iter().flat_map(|it| self.harms(it)).chain(unread);
        let harms = columns.impacts(harms.flat_map(Periods::all));
        for (impact, harm) in bars.impacts.iter_mut().zip(harms) {
            *impact = harm.max(*impact);
        }
        Plot::Bars(bars)
    }

    /// A name and a value with the mark of its impact.
    fn lead(&self, name: &str, value: f64, impact: Impact) -> Line<'static> {
        let theme = self.scene.theme();
        let (glyph, style) = appearance(theme, impact);
        let mark = if impact == Impact::None { "" } else { glyph };
        let value = format!("{mark}{}", number::short(value));
        Line::from(vec![
            theme.plain(format!("{name:0$}", self.name_cells.into())),
            Span::styled(format!("{value:>0$} ", RATE_CELLS.into()), style),
        ])
    }

    fn lane(&self, unit: Unit<'_>, shortener: Shortener) -> Lane {
        let theme = self.scene.theme();
        let name = self.name(unit);
        let value = self.value(unit);
        let mut line = self.lead(
            &shortener.fit(&name, self.name_cells),
            value,
            self.current(unit),
        );

        let cells = self.space.text_cells.saturating_sub(line.width() as u16);
        let topic = self.topics.get(&unit[0].topic);
        let failure = self.failure(unit).map(|it| (it, Impact::Problem));
        let unread = self.absent_reader(unit).map(|group| {
            let name = text::visible(names::group(self.scene.config(), group));
            let forms = [format!("not read by {name}"), "not read".to_owned()];
            (forms, Impact::Cost)
        });
        if let Some((forms, impact)) = failure.or(unread) {
            // The rate would read as the number of those records.
            line.spans.pop();
            let (glyph, style) = appearance(theme, impact);
            let fitting = forms
                .iter()
                .find(|it| text::width(it) + 2 <= cells + RATE_CELLS);
            let text = format!(" {glyph} {}", fitting.unwrap_or(&forms[1]));
            line.push_span(Span::styled(text, style));
        } else {
            let has_note = NOTE_CELLS + BAR_CELLS_BESIDE_NOTE <= cells;
            let bar = BarRow {
                cells: Vec::new(),
                value,
                segments: topic.map_or_else(Vec::new, |it| {
                    self.segments.of(&it.division, &unit[0], value / it.total)
                }),
                mean: topic
                    .filter(|it| it.partitions > 1 && it.total > 0.0)
                    .map(Topic::mean),
                is_hot: false,
                is_marked: false,
                note: None,
            };
            let cells = cells - if has_note { NOTE_CELLS } else { 0 };
            let is_divided = self.topics.values().any(|it| it.division.has_segments());
            let rest = if is_divided { Fill::Rest } else { Fill::Whole };
            line.extend(bar.bar(theme, rest, self.top, cells));
            line.extend(has_note.then(|| self.note(unit, topic)));
        }

        Lane {
            key: Some(self.key(unit)),
            result: self.space.is_paired.then(|| self.result(unit, &name)),
            ..Lane::new(name, vec![line], self.bars(&[unit], [&[unit], &[]]))
        }
    }

    /// What stands for the whole run beside another.
    fn result(&self, unit: Unit<'_>, name: &str) -> Line<'static> {
        let theme = self.scene.theme();
        let periods = self.periods(unit).flat_map(Periods::all);
        let hot = self.entries(unit, |it| &it.hot).map(|it| it.0.factor);
        let result = match (hot.reduce(f64::max), periods.map(|it| it.to).max()) {
            (Some(peak), _) => {
                let text = format!("peak {peak:.1}{}", theme.glyphs.times);
                Span::styled(text, theme.styles.chart.hot)
            }
            (None, Some(to)) => theme.plain(format!("hit until {}", moment(self.scene, to))),
            (None, None) => theme.dim("normal"),
        };
        Line::from(vec![theme.plain(format!("{name} ")), result])
    }

    /// The group that is not reading a single partition now.
    fn absent_reader(&self, unit: Unit<'_>) -> Option<GroupIndex> {
        let (group, periods) = self
            .entries(unit, |it| &it.unread)
            .next()
            .filter(|_| !self.by_topic)?;
        (self.scene.history()?.current(periods) != Impact::None).then_some(*group)
    }

    /// Why partitions are unavailable, or that they have lost records: in full and in brief.
    fn failure(&self, unit: Unit<'_>) -> Option<[String; 2]> {
        let scene = self.scene;
        let simulation = scene.session.simulation();
        self.periods(unit).next()?;
        let mut unavailable = unit.iter().filter(|it| !is_available(it, simulation));
        let Some(view) = unavailable.next() else {
            let has_lost = self.has_lost_records(unit);
            return has_lost.then(|| ["lost acked records", "lost records"].map(str::to_owned));
        };

        Some(match view.leader {
            _ if self.by_topic => {
                let count = 1 + unavailable.count();
                let brief = format!("{count} down");
                [format!("{count} of {} unavailable", unit.len()), brief]
            }
            None => ["offline: no leader", "no leader"].map(str::to_owned),
            Some(_) if Health::of(view) == Health::UnderMinIsr => {
                let detail = format!("under min ISR: {} of {}", view.isr.len(), view.min_isr);
                [detail, "< min ISR".to_owned()]
            }
            Some(_) => notes::unnoticed_outage(scene, view)?,
        })
    }

    /// The leader, or that a partition is hot. A topic has the number of its partitions.
    fn note(&self, unit: Unit<'_>, topic: Option<&Topic>) -> Span<'static> {
        let theme = self.scene.theme();
        // A partition is judged over several seconds, in which its rate may have fallen.
        let topic = topic.filter(|it| it.usual_max < self.value(unit));
        let load = topic.and_then(|it| it.load.as_ref().filter(|load| load.is_current()));
        match (load.and_then(|it| it.hot(unit[0].index)), unit[0].leader) {
            _ if self.by_topic => theme.dim(format!(" {}{}", theme.glyphs.times, unit.len())),
            (Some(_), _) => {
                let factor = topic.map_or(0.0, |it| self.value(unit) / it.mean());
                let text = format!(" hot {factor:.1}{}", theme.glyphs.times);
                Span::styled(text, theme.styles.chart.hot)
            }
            (None, leader) => {
                let name = leader.map(|it| names::broker(self.scene.config(), it));
                theme.dim(name.map_or_else(String::new, |it| format!(" broker {it}")))
            }
        }
    }

    /// The lane of the units that have none of their own.
    fn others(&self, units: &[Unit<'_>], parts: Parts<'_>, is_all: bool) -> Lane {
        let theme = self.scene.theme();
        let name = match units {
            _ if is_all => format!("all {}", units.len()),
            _ => format!("{} others", number::short(units.len() as f64)),
        };
        let sum: f64 = units.iter().map(|it| self.value(it)).sum();
        let (value, scope) = if self.shows_totals {
            (sum, "in all")
        } else {
            (sum / units.len() as f64, "mean")
        };
        let impacts: Vec<_> = units.iter().map(|it| self.current(it)).collect();
        let worst = impacts.iter().copied().max().unwrap_or_default();
        let mut line = self.lead(&name, value, worst);
        line.spans[0].style = theme.styles.text.dim;

        let now = impacts.iter().filter(|it| **it != Impact::None).count();
        let earlier = units.iter().filter(|it| self.periods(it).next().is_some());
        let fits = |note: &String| line.width() + note.len() <= self.space.text_cells.into();
        let note = match (now, earlier.count()) {
            (0, 0) => theme.dim(scope),
            (0, earlier) => {
                let note = Some(format!("({earlier} hit earlier)")).filter(fits);
                theme.dim(note.unwrap_or_else(|| scope.to_owned()))
            }
            (now, _) => {
                let note = Some(format!("({now} affected)")).filter(fits);
                let note = note.unwrap_or_else(|| format!("({now} hit)"));
                Span::styled(note, appearance(theme, worst).1)
            }
        };
        line.push_span(note);
        Lane::new("others", vec![line], self.bars(units, parts))
    }
}
