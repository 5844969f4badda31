//! The top lanes of the dashboard: the time axis, the faults, and the summary of the run.
//!
//! Harmed records are totals. Every other value describes the displayed instant, and has a note on
//! its worst value once that is in the past.

use std::cmp::Reverse;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::{
    LABEL_CELLS, Lane, LanePane, Lanes, Plot, Space, draw_axis, faults, latency, marked, mean,
    moment, push_right,
};
use crate::compact::Sort;
use crate::insight::accounts::thresholds::WAIT_COST;
use crate::insight::accounts::{Health, ProducerAccount, simulated};
use crate::insight::comparison::Measure;
use crate::insight::history::{History, Impact, Point, Track};
use crate::insight::load_scale::scheduled_rate;
use crate::insight::metrics::latency::windowed::Period;
use crate::insight::metrics::series::Bucket;
use crate::insight::names;
use crate::insight::run_summary::RowKind;
use crate::sim::config::TopicConfig;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;
use crate::tui::panel::{Panel, board};
use crate::tui::render::layout::lanes::axis;
use crate::tui::render::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::chart::nice_top;
use crate::tui::widget::frame::{Title, inside};
use crate::tui::widget::lane::{Bars, Scale};

/// A rate may exceed its schedule by this factor before the scale grows.
const RATE_TOLERANCE: f64 = 1.2;
/// The cells of each value on a border. They are fixed, so that a value seldom moves the next.
const BRIEF_CELLS: u16 = 24;
/// From this time on, the clock shows minutes.
const MINUTES_FROM: SimTime = SimTime::from_seconds(600);

/// One lane of the summary.
struct Row {
    label: &'static str,
    /// `None` while there is nothing to judge.
    impact: Option<Impact>,
    /// The displayed instant, in forms from the longest to the shortest.
    values: Vec<String>,
    /// The run so far, likewise.
    notes: Vec<String>,
    /// For a single line without room for a note, if the values alone would hide something.
    summaries: Vec<String>,
    /// The worst impact so far.
    worst: Impact,
    bars: Bars,
    weight: u16,
}

impl Row {
    fn new(label: &'static str, track: &Track, bars: Bars) -> Self {
        Self {
            label,
            impact: Some(track.last.impact),
            values: Vec::new(),
            notes: Vec::new(),
            summaries: Vec::new(),
            worst: track.periods.worst(),
            bars,
            weight: 1,
        }
    }

    /// The forms of a single line's text.
    fn summaries(&self) -> &[String] {
        if self.summaries.is_empty() {
            &self.values
        } else {
            &self.summaries
        }
    }

    /// The value with its longest note, on two lines if necessary. A lane of one row has a shorter
    /// note, or none.
    fn lane(self, scene: &Scene<'_>, cells: u16) -> Lane {
        let theme = scene.theme();
        let line = |impact, value: &String| marked(theme, self.label, impact, value);
        let fitting = |impact, values: &[String], cells: u16| {
            let mut lines = values.iter().map(|it| line(impact, it));
            let shortest = values.last().map(|it| line(impact, it));
            lines.find(|it| it.width() <= cells.into()).or(shortest)
        };
        let with_note = |note: &String| {
            self.values.iter().find_map(|value| {
                let mut line = line(self.impact, value);
                push_right(&mut line, theme.dim(text::visible(note)), cells).then_some(line)
            })
        };

        let text = self.notes.first().and_then(with_note).map_or_else(
            || {
                let indent = " ".repeat(LABEL_CELLS + 2);
                let below = |it: &String| theme.dim(format!("{indent}{}", text::visible(it)));
                let mut notes = self.notes.iter().map(below);
                let note = notes.find(|it| it.width() <= cells.into()).map(Line::from);
                let first = fitting(self.impact, &self.values, cells);
                first.into_iter().chain(note).collect()
            },
            |line| vec![line],
        );
        let brief = if self.summaries.is_empty() {
            self.notes.iter().find_map(with_note)
        } else {
            fitting(self.impact, &self.summaries, cells)
        };

        // A run's name follows its result.
        let cells = cells.saturating_sub(" before".len() as u16);
        let is_total = self.notes.is_empty() || self.impact.unwrap_or_default() >= self.worst;
        let result = if is_total {
            fitting(self.impact, self.summaries(), cells)
        } else {
            fitting(Some(self.worst), &self.notes, cells)
        };
        Lane {
            brief,
            result,
            weight: self.weight,
            ..Lane::new(self.label, text, Plot::Bars(self.bars))
        }
    }
}

struct Reader<'a> {
    scene: &'a Scene<'a>,
    history: &'a History,
    space: Space,
}

type ReadRow = fn(&Reader<'_>) -> Row;

/// The rows of a run, in the order of their lanes. A blind rehearsal hides them.
fn rows(scene: &Scene<'_>) -> Vec<ReadRow> {
    let session = scene.session;
    let config = scene.initial_config();
    let exists = |kind: RowKind| kind.exists(session.simulation(), session.insight());
    let is_replicated = |topic: &TopicConfig| {
        let existing = topic.existing.as_ref();
        existing.is_none_or(|it| it.replicas.iter().any(|replicas| replicas.len() > 1))
    };
    let all: [(ReadRow, bool); 6] = [
        (|it| it.throughput(), true),
        (|it| it.harmed(), true),
        (|it| it.latency(), true),
        (
            |it| it.unread(),
            !config.groups.is_empty() || session.is_live(),
        ),
        (
            |it| it.replicas(),
            config.brokers.len() > 1 && config.topics.iter().any(is_replicated),
        ),
        (|it| it.disk(), exists(RowKind::Disks)),
    ];
    let shown = all.into_iter().filter(|it| it.1 && !scene.is_secret());
    shown.map(|(row, _)| row).collect()
}

/// The number of the summary's lanes, with that of the faults. The few calls of a script need no
/// others beside the panes that it has chosen.
pub(crate) fn lanes(scene: &Scene<'_>) -> u16 {
    if scene.is_scripted() && !scene.session.is_live() && !scene.is_default_layout() {
        return 1;
    }
    1 + (rows(scene).len() + board::lanes::totals(scene).len()) as u16
}

fn read(scene: &Scene<'_>, space: Space) -> Lanes {
    let rows = rows(scene);
    let spare = space.rows.saturating_sub(1 + rows.len() as u16);
    let pairs = 2 * u16::from(scene.is_comparison());
    let height = 1 + faults::overlaps(scene).min(spare.saturating_sub(pairs));
    let mut lanes = vec![faults::lane(scene, space, height)];

    if let Some(history) = scene.history() {
        let reader = Reader {
            scene,
            history,
            space,
        };
        let rows = rows.iter().map(|row| row(&reader));
        lanes.extend(rows.map(|it| it.lane(scene, space.text_cells)));
    }
    lanes.extend(board::lanes::summary(scene, space));
    Lanes {
        all: lanes,
        ..Lanes::default()
    }
}

/// Draws the displayed time and the axis on the top border, and the lanes below them.
pub(crate) fn draw(scene: &Scene<'_>, outline: Rect, buffer: &mut Buffer) {
    let theme = scene.theme();
    let title = Title {
        theme,
        name: Line::from(vec![
            theme.dim("now "),
            Span::styled(clock(scene, scene.now()), theme.styles.text.strong),
            theme.dim(format!(" of {}", moment(scene, scene.session.end()))),
        ]),
        value: Line::default(),
    };
    (&title).render(outline, buffer);
    draw_axis(scene, axis(outline), buffer);

    let area = inside(outline);
    LanePane::read(scene, area, &read).draw(area, buffer);
}

/// The values of the summary that have no lane, each with its column on a border. As many as fit
/// into `width` are chosen, the worst first.
pub(crate) fn brief(scene: &Scene<'_>, width: u16) -> Vec<(u16, Line<'static>)> {
    let Some(history) = scene.history() else {
        return Vec::new();
    };
    let mut space = Space::of(scene, Rect::ZERO);
    space.text_cells = BRIEF_CELLS;
    let reader = Reader {
        scene,
        history,
        space,
    };

    let lanes = inside(scene.summary()).height.saturating_sub(1);
    let rows = rows(scene).into_iter().skip(lanes.into());
    let mut rows: Vec<_> = rows.map(|row| row(&reader)).enumerate().collect();
    rows.stable_sort_by_key(|(_, row)| Reverse(row.impact.unwrap_or_default()));
    rows.truncate((width / BRIEF_CELLS).into());
    rows.stable_sort_by_key(|(order, _)| *order);

    let mut x = 0;
    let mut values = Vec::new();
    for (_, row) in rows {
        let value = row.summaries().last().map_or("", String::as_str);
        let mut line = marked(scene.theme(), "", row.impact, value);
        line.spans[0] = scene.theme().plain(format!(" {} ", row.label));
        line.push_span(" ");

        let cells = (line.width() as u16).max(BRIEF_CELLS);
        values.push((x, line));
        x += cells;
    }
    values
}

/// `23.500s`, or `25:00.000` in a long run.
pub(in crate::tui::panel) fn clock(scene: &Scene<'_>, at: SimTime) -> String {
    let clock = scene.session.clock();
    if at < MINUTES_FROM || clock.0.is_some() {
        return clock.time(at);
    }
    let millis = at.as_millis();
    let seconds = millis / 1_000 % 60;
    format!("{}:{seconds:02}.{:03}", millis / 60_000, millis % 1_000)
}

/// A text with the name of its subject, if there is one, and without.
fn with_subject(text: String, subject: Option<&str>) -> Vec<String> {
    let named = subject.map(|it| format!("{text} in {it}"));
    named.into_iter().chain([text]).collect()
}

/// Ever fewer of the clauses, each time with the number of those left out: `9 lost, 4 failed +1`.
fn lists(clauses: &[String]) -> Vec<String> {
    let list = |count: usize| match clauses.len() - count {
        0 => clauses.join(", "),
        more => format!("{} +{more}", clauses[..count].join(", ")),
    };
    (1..=clauses.len()).rev().map(list).collect()
}

fn seconds(point: Point) -> String {
    number::span(SimSpan::from_micros((point.value * 1e6) as u64))
}

impl Reader<'_> {
    fn row(&self, label: &'static str, track: &Track, is_mean: bool, scale: Scale) -> Row {
        let pick: fn(&Bucket) -> f64 = if is_mean { mean } else { |it| it.max };
        let bars = self.space.bars(self.scene.theme(), track, pick, scale);
        Row::new(label, track, bars)
    }

    /// The rate that sets the scale of throughput: the scheduled one, unless more was sustained.
    fn nominal_rate(&self) -> f64 {
        let simulation = self.scene.session.simulation();
        let producers = simulated(simulation).map(|it| &simulation.config().producers[it.index()]);
        let loads = producers.flat_map(|it| &it.loads);
        let scheduled: f64 = loads.filter_map(|it| scheduled_rate(it, false)).sum();
        if self.history.sustained <= RATE_TOLERANCE * scheduled {
            scheduled.max(1.0)
        } else {
            nice_top(self.history.sustained)
        }
    }

    fn throughput(&self) -> Row {
        let session = self.scene.session;
        let simulation = session.simulation();
        let track = &self.history.acked;
        let scale = Scale::Nominal(self.nominal_rate());
        let mut row = self.row("acked/s", track, true, scale);
        row.bars.clear_catch_up();
        row.weight = 3;
        // The mark is held for a second, so that it does not flicker, unless the rate is met.
        let is_short = track.last.value < self.history.offered || track.last.value == 0.0;
        let impact = self.history.current(&track.periods).when(is_short);
        let is_idle = track.last.value + self.history.offered == 0.0 && impact == Impact::None;
        row.impact = (!is_idle).then_some(impact);

        let acked = number::signed_count(track.last.value);
        let is_paced = simulated(simulation).all(|it| !simulation.is_unpaced(it));
        if is_paced && !session.is_live() && !self.scene.is_scripted() {
            let offered = number::signed_count(self.history.offered);
            row.values.push(format!("{acked} of {offered}"));
        }
        row.values.push(acked);
        row
    }

    /// The totals by outcome, the lost records first and then the most frequent.
    fn harmed(&self) -> Row {
        let session = self.scene.session;
        let simulation = session.simulation();
        let accounts = session.accounts();
        let scale = Scale::Nominal(self.nominal_rate());
        let mut row = self.row("harmed", &self.history.harmed, false, scale);
        row.weight = 2;

        let mut total = ProducerAccount::default();
        let mut late = 0;
        let mut impact = Impact::None;
        for producer in simulation.exact_producers() {
            let account = accounts.producer(producer);
            impact = impact.max(account.impact());
            total += account;
            late += self.late_records(producer);
        }
        let deleted = simulation.records_deleted();
        // Until the run ends, a pending record is only late.
        let stuck = if session.is_over() {
            total.unsettled
        } else {
            0
        };
        let is_gone = deleted + self.history.skipped + stuck > 0;
        impact = impact.max(Impact::of(is_gone, late > 0));
        row.impact = Some(impact);

        let mut counts = [
            (Measure::Lost, total.lost),
            (Measure::Failed, total.failed),
            (Measure::NeverSent, total.never_sent),
            (Measure::Refused, total.refusals),
            (Measure::Abandoned, total.abandoned),
            (Measure::Duplicated, total.duplicated),
            (Measure::Reordered, total.reordered),
            (Measure::Deleted, deleted),
            (Measure::Aborted, total.aborted),
            (Measure::AtRisk, total.at_risk),
        ];
        counts.stable_sort_by_key(|&(measure, count)| (measure != Measure::Lost, Reverse(count)));
        let counts = counts.map(|(measure, count)| (measure.label().to_string(), count));
        let others = [
            ("skipped", self.history.skipped),
            ("pending", stuck),
            ("late", late),
        ];
        let others = others.map(|(label, count)| (label.to_owned(), count));
        let clauses = counts.into_iter().chain(others).filter(|it| it.1 > 0);
        let clauses: Vec<_> = clauses
            .map(|(label, count)| format!("{} {label}", number::count(count)))
            .collect();

        let Some((first, rest)) = clauses.split_first() else {
            // What a real client never sent, or gave up on, does not reach a broker.
            let is_observed = total.sent > 0 && !session.is_live();
            row.impact = is_observed.then_some(Impact::None);
            let text = if is_observed { "none" } else { "none seen" };
            row.values = vec![text.to_owned()];
            return row;
        };
        row.worst = impact;
        row.summaries = lists(&clauses);
        let all = row.summaries[0].clone();
        if !rest.is_empty() && self.space.text_cells < LABEL_CELLS as u16 + 2 + text::width(&all) {
            row.values = vec![first.clone()];
            row.notes = lists(rest);
            return row;
        }

        row.values = vec![all];
        let share = total.delivery().share().filter(|it| *it < 1.0);
        row.notes
            .extend(share.map(|it| format!("{} delivered", number::share(it))));
        row
    }

    /// The late records of a producer with a rate limit, whether they are acknowledged or stuck.
    fn late_records(&self, producer: ProducerIndex) -> u64 {
        let session = self.scene.session;
        let latencies = &session.insight().latency().by_record;
        let history = self.history.producers.get(&producer);
        let was_affected = history.is_some_and(|it| !it.periods.all().is_empty());
        match latencies.producer(producer).filter(|_| was_affected) {
            None => 0,
            Some(own) if own.overdue.is_none() => own.late.records,
            Some(_) => {
                let all = latencies.read(session.simulation(), [producer], Period::Recent);
                all.late.records
            }
        }
    }

    fn latency(&self) -> Row {
        let track = &self.history.latency;
        let scale = Scale::Logarithmic(latency::top(track.series.total().max));
        let mut row = self.row("latency", track, false, scale);
        row.weight = 3;

        let config = self.scene.config();
        let subject = |point: Point| {
            let is_named = config.producers.len() > 1 && point.impact != Impact::None;
            is_named.then(|| names::producer(config, ProducerIndex(point.subject as u16)))
        };
        let current = self.history.current_latency();
        row.impact = (current.value > 0.0).then_some(current.impact);
        row.values = match current.value {
            0.0 => vec!["no records".to_owned()],
            _ => with_subject(seconds(current), subject(current)),
        };
        if let Some(peak) = track.peak.filter(|it| is_past(*it, current)) {
            row.notes = with_subject(format!("peak {}", seconds(peak)), subject(peak));
        }
        row
    }

    fn unread(&self) -> Row {
        let track = &self.history.unread;
        let accounts = self.scene.session.accounts();
        let levels = accounts.groups.iter().map(|it| it.backlog.notable_level());
        let routine = WAIT_COST * levels.fold(1.0, f32::max);
        let top = f64::from(routine).max(track.series.total().max);
        let mut row = self.row("unread", track, false, Scale::Linear(nice_top(top)));
        row.weight = 2;

        let config = self.scene.config();
        let subject = |point: Point| {
            let is_named = config.groups.len() == 1 || point.impact != Impact::None;
            let group = GroupIndex(point.subject as u16);
            (is_named && point.subject < config.groups.len()).then(|| names::group(config, group))
        };
        if config.groups.is_empty() {
            row.impact = None;
        }
        let records = |point: Point| number::signed_count(point.value);
        let value = match self.history.unreadable {
            unreadable if track.last.value < 2.0 * unreadable as f64 => {
                format!("{} unreadable", number::count(unreadable))
            }
            _ => records(track.last),
        };
        row.values = with_subject(value, subject(track.last));
        if let Some(peak) = track.peak.filter(|it| is_past(*it, track.last)) {
            let subject = subject(peak).filter(|_| config.groups.len() > 1);
            row.notes = with_subject(format!("peak {}", records(peak)), subject);
        }
        row
    }

    fn replicas(&self) -> Row {
        let history = self.history;
        let theme = self.scene.theme();
        let track = &history.replicas;
        // Half of a row, since a full set of replicas is the usual state.
        let bars = self
            .space
            .bars(theme, track, |it| it.min, Scale::Linear(2.0));
        let mut row = Row::new("replicas", track, bars);
        row.weight = 0;

        let Some(weakest) = history.weakest else {
            row.impact = None;
            row.values = vec!["no data".to_owned()];
            return row;
        };
        let counts = format!("{} of {}", weakest.in_sync, weakest.replicas);
        row.values = match history.broker_behind {
            Some(broker) => {
                let name = names::broker(self.scene.config(), broker);
                let text = format!("broker {name} falls behind");
                let moving = (weakest.health == Health::Moving).then(|| format!("moving; {text}"));
                let forms = [text, format!("broker {name} lags")];
                moving.into_iter().chain(forms).collect()
            }
            None if weakest.health == Health::Moving => vec!["moving".to_owned()],
            None => vec![format!("{counts} in sync"), counts],
        };
        if let Some((least, replicas)) = history.least_in_sync
            && least < weakest.in_sync
        {
            row.notes = vec![format!("was {least} of {replicas}"), format!("was {least}")];
        }
        row
    }

    fn disk(&self) -> Row {
        let track = &self.history.disk;
        let mut row = self.row("disk", track, false, Scale::Linear(1.0));
        let used = number::share(track.last.value);
        row.values = vec![format!("{used} of the fullest"), used];
        if let Some(peak) = track.peak.filter(|it| is_past(*it, track.last)) {
            row.notes = vec![format!("peak {}", number::share(peak.value))];
        }
        row
    }
}

/// Whether a peak is far enough above the current value to be worth a note.
fn is_past(peak: Point, current: Point) -> bool {
    let factor = if current.impact < peak.impact {
        1.0
    } else {
        2.0
    };
    factor * current.value < peak.value
}
