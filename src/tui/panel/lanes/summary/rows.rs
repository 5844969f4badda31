//! Reads each row of the summary from the run's history.

use super::harms::Harms;
use super::{Reader, Row};
use crate::insight::measurement::accounts::thresholds::{STALL, WAIT_COST};
use crate::insight::measurement::accounts::{Health, ProducerAccount, simulated};
use crate::insight::measurement::impact::{Impact, Point, Track};
use crate::insight::observation::events::message::count;
use crate::insight::observation::load_scale::scheduled_rate;
use crate::insight::observation::metrics::series::Bucket;
use crate::insight::observation::names;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::text::number;
use crate::tui::panel::lanes::{LABEL_CELLS, latency, mean};
use crate::tui::style::text;
use crate::tui::widget::lane::Scale;
use crate::tui::widget::scale::nice_top;

/// A rate may exceed its schedule by this factor before the scale grows.
const RATE_TOLERANCE: f64 = 1.2;

/// A text with the name of its subject, if there is one, and without.
fn with_subject(text: String, subject: Option<&str>) -> Vec<String> {
    let named = subject.map(|it| format!("{text} in {it}"));
    named.into_iter().chain([text]).collect()
}

/// Ever fewer of the clauses, with the number of those left out: `9 lost +2 kinds`, `9 lost +2`.
fn lists(clauses: &[String]) -> Vec<String> {
    let forms = |shown: usize| {
        let [first, more] = [&clauses[..shown], &clauses[shown..]];
        let long = format!("{} +{}", first.join(", "), count(more.len() as u64, "kind"));
        [long, format!("{} +{}", first.join(", "), more.len())]
    };
    let shorter = (1..clauses.len()).rev().flat_map(forms);
    [clauses.join(", ")].into_iter().chain(shorter).collect()
}

fn seconds(point: Point) -> String {
    number::latency(point.value)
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

    pub(super) fn throughput(&self) -> Row {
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
            let has_load = self.history.offered >= 0.5;
            row.values
                .extend(has_load.then(|| format!("{acked} of {offered}")));
        }
        row.values.push(acked);
        row
    }

    /// The totals by outcome, the lost records first and then the most frequent.
    pub(super) fn harmed(&self) -> Row {
        let session = self.scene.session;
        let scale = Scale::Nominal(self.nominal_rate());
        let mut row = self.row("harmed", &self.history.harmed, false, scale);
        row.weight = 2;
        row.is_outcome = true;

        let harms = Harms::read(self.scene, self.history);
        let impact = harms.impact;
        row.impact = Some(impact);
        let clauses = harms.clauses();

        let Some((first, rest)) = clauses.split_first() else {
            // What a real client never sent, or gave up on, does not reach a broker.
            let is_observed = harms.total.sent > 0 && !session.is_live();
            row.impact = is_observed.then_some(Impact::None);
            let text = if is_observed { "none" } else { "none seen" };
            row.values = vec![text.to_owned()];
            return row;
        };
        row.worst = impact;
        row.summaries = lists(&clauses);
        // Beside another run, that number gives way if the label then fits.
        let shortest = row.summaries.last().cloned();
        row.summaries.push(first.clone());
        row.results = row.summaries.iter().cloned().chain(shortest).collect();

        let all = row.summaries[0].clone();
        let cells = self.space.text_cells.saturating_sub(LABEL_CELLS as u16 + 2);
        if !rest.is_empty() && cells < text::width(&all) {
            let mut lines = vec![first.clone()];
            for clause in rest {
                let last = lines.last_mut();
                match last.filter(|it| text::width(it) + 2 + text::width(clause) <= cells) {
                    Some(line) => *line = format!("{line}, {clause}"),
                    None => lines.push(clause.clone()),
                }
            }
            row.rest = lines.split_off(1);
            row.values = lines;
            return row;
        }

        row.values = vec![all];
        row.notes.extend(self.delivered(&harms));
        row
    }

    /// The share of the records that got through, in the worst of a few services.
    fn delivered(&self, harms: &Harms) -> Option<String> {
        let share = |it: &ProducerAccount| it.delivery().share().filter(|it| *it < 1.0);
        let text = |share| format!("{} delivered", number::share(share));
        let services = (!self.scene.is_fleet()).then(|| self.scene.session.accounts().services());
        let Some(services) = services.filter(|it| it.len() > 1) else {
            return share(&harms.total).map(text);
        };
        let shares = services
            .iter()
            .filter_map(|(name, it)| Some((name, share(&it.1)?)));
        let (name, least) = shares.min_by(|a, b| a.1.total_cmp(&b.1))?;
        Some(format!("{} in {name}", text(least)))
    }

    /// Whether a long latency is only that of delivery reports, which are never late.
    fn waits_for_poll(&self, point: Point) -> bool {
        let producer = ProducerIndex(point.subject as u16);
        let simulation = self.scene.session.simulation();
        point.impact == Impact::None
            && STALL.as_seconds() < point.value
            && (simulation.latency_limit(producer).latency + STALL).as_seconds() < point.value
            && self.scene.settings(producer).is_none()
            && !simulation.is_unpaced(producer)
    }

    pub(super) fn latency(&self) -> Row {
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
            _ if self.waits_for_poll(current) => vec![format!("{} until poll()", seconds(current))],
            _ => with_subject(seconds(current), subject(current)),
        };
        let peak = self.history.most_latency();
        row.results = with_subject(format!("peak {}", seconds(peak)), subject(peak));
        row.note_peak(track.peak, current);
        row
    }

    pub(super) fn unread(&self) -> Row {
        let track = &self.history.unread;
        let top = f64::from(WAIT_COST).max(track.series.total().max);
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
        let peak = Point {
            impact: row.worst,
            ..self.history.most_unread
        };
        let subject = subject(peak).filter(|_| config.groups.len() > 1);
        row.results = with_subject(format!("peak {}", records(peak)), subject);
        row.note_peak(track.peak.and(Some(peak)), track.last);
        row
    }

    pub(super) fn replicas(&self) -> Row {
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
        let config = self.scene.config();
        let simulation = self.scene.session.simulation();
        let mut down = config
            .broker_indices()
            .filter(|&it| simulation.is_broker_down(it));
        let topics = config.topics.iter().filter_map(|it| it.existing.as_ref());
        let mut factors = topics.filter_map(|it| it.replicas.first().map(Vec::len));
        row.values = match history.broker_behind {
            Some(broker) => {
                let name = names::broker(config, broker);
                let text = format!("broker {name} falls behind");
                let moving = (weakest.health == Health::Moving).then(|| format!("moving; {text}"));
                let forms = [text, format!("broker {name} lags")];
                moving.into_iter().chain(forms).collect()
            }
            None if weakest.health == Health::Moving => vec!["moving".to_owned()],
            None if weakest.health == Health::InSync && factors.any(|it| weakest.replicas < it) => {
                vec!["all in sync".to_owned()]
            }
            None => vec![format!("{counts} in sync"), counts],
        };

        // A broker can also stop without a fault, for example on a full disk.
        if let Some(first) = down.next().filter(|_| weakest.lacks_replicas()) {
            row.notes = vec![match down.count() {
                0 => format!("broker {} down", names::broker(config, first)),
                more => format!("{} brokers down", more + 1),
            }];
            let mut faults = self.scene.changes().iter();
            if !faults.any(|it| it.is_fault && it.is_in_force(self.scene.now())) {
                row.summaries = vec![
                    format!("{}, {}", row.values[0], row.notes[0]),
                    row.notes[0].clone(),
                ];
            }
            return row;
        }
        if let Some((least, replicas)) = history.least_in_sync
            && least < weakest.in_sync
        {
            row.notes = vec![format!("was {least} of {replicas}"), format!("was {least}")];
        }
        row
    }

    pub(super) fn disk(&self) -> Row {
        let track = &self.history.disk;
        let mut row = self.row("disk", track, false, Scale::Linear(1.0));
        let used = number::share(track.last.value);
        row.values = vec![format!("{used} of the fullest"), used];
        row.results.extend(
            track
                .peak
                .map(|it| format!("peak {}", number::share(it.value))),
        );
        row.note_peak(track.peak, track.last);
        row
    }
}

impl Row {
    /// Adds the result as a note, if its peak is far enough above the current value.
    fn note_peak(&mut self, peak: Option<Point>, current: Point) {
        let factor = |peak: Point| {
            if current.impact < peak.impact {
                1.0
            } else {
                2.0
            }
        };
        if peak.is_some_and(|it| factor(it) * current.value < it.value) {
            self.notes.clone_from(&self.results);
        }
    }
}
