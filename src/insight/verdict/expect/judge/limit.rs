//! Evaluates the plain limits. Over the whole run, each reads the figure that the summary shows.

mod figure;
mod selection;

use super::breach::{Breach, Concern};
use super::{Decision, Outcome, Records, wording};
use crate::compact::{Sort, SortedMap};
use crate::insight::measurement::accounts::{READING_INTERVAL, simulated};
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::observation::names;
use crate::insight::verdict::expect::limit::{Limit, LimitKind};
use crate::sim::fact::latency::RecordLatency;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;
use crate::text::strings::escaped;
pub(super) use figure::End;
use figure::{Figure, Recovery, Service};
use selection::{Selection, Totals};

/// The time between two updates of a limit's figures during a run.
const UPDATE_INTERVAL: SimSpan = SimSpan::from_seconds(1);

#[derive(Clone, Debug)]
pub(super) struct LimitState {
    pub(super) limit: Limit,
    producers: SortedMap<ProducerIndex, Selection>,
    groups: SortedMap<GroupIndex, PeakLag>,
    next_update: SimTime,
    /// Whether the last reading of the window has been taken.
    pub(super) is_closed: bool,
    /// One for each subject that broke the limit at the last update.
    pub(super) breaches: Vec<Breach>,
    /// Whether one of them would do so even if its waiting records were delivered.
    pub(super) is_broken: bool,
}

#[derive(Clone, Copy, Debug, Default)]
struct PeakLag {
    records: u64,
    /// Those of them that were read, and only waited for their commit.
    uncommitted: u64,
    at: SimTime,
    /// Whether its lag was known at the last reading.
    is_known: bool,
}

impl LimitState {
    pub(super) fn new(limit: &Limit) -> Self {
        Self {
            limit: limit.clone(),
            producers: SortedMap::new(),
            groups: SortedMap::new(),
            next_update: limit.from,
            is_closed: false,
            breaches: Vec::new(),
            is_broken: false,
        }
    }

    pub(super) fn retime(&mut self, moved: impl Fn(SimTime) -> SimTime) {
        if SimTime::ZERO < self.limit.from {
            self.limit.from = moved(self.limit.from);
            self.next_update = self.next_update.max(self.limit.from);
        }
        self.limit.to = moved(self.limit.to);
    }

    pub(super) fn observe(&mut self, groups: &[RecordLatency]) {
        if self.limit.kind == LimitKind::MaxLag {
            return;
        }
        for own in groups.chunk_by(|one, next| one.producer == next.producer) {
            let selection = self.producers.entry(own[0].producer).or_default();
            for group in own {
                selection.add(group, &self.limit);
            }
        }
    }

    /// Reads the accounts. Returns the figures so far, if an update is due.
    pub(super) fn read(&mut self, records: Records<'_>) -> Option<Decision> {
        let now = records.simulation.now();
        let from = self.limit.from;
        if now <= from && from < now + READING_INTERVAL {
            self.read_totals(records, |it| &mut it.start);
        }
        if now < from || self.is_closed {
            return None;
        }

        self.read_lags(records);
        self.is_closed = self.limit.to <= now;
        if now < self.next_update && !self.is_closed {
            return None;
        }
        self.next_update = now + UPDATE_INTERVAL;
        self.read_totals(records, |it| &mut it.end);
        Some(self.decide(records, None))
    }

    /// Takes the last reading of the run.
    pub(super) fn read_end(&mut self, records: Records<'_>) {
        if !self.is_closed && self.limit.from <= records.simulation.now() {
            self.read_lags(records);
            self.read_totals(records, |it| &mut it.end);
        }
        for (&producer, selection) in self.producers.iter_mut() {
            selection.add_waiting(producer, &self.limit, records.simulation);
        }
    }

    fn read_totals(&mut self, records: Records<'_>, part: fn(&mut Selection) -> &mut Totals) {
        for producer in simulated(records.simulation) {
            if self.limit.selects_producer(producer, records.simulation) {
                let selection = self.producers.entry(producer).or_default();
                *part(selection) = Totals::of(producer, &self.limit, records);
            }
        }
    }

    fn read_lags(&mut self, records: Records<'_>) {
        if self.limit.kind != LimitKind::MaxLag {
            return;
        }
        let groups = records.simulation.config().group_indices();
        for (group, account) in groups.zip(records.accounts.groups) {
            let peak = self.groups.entry(group).or_default();
            peak.is_known = account.lag.is_some();
            if let Some(lag) = account.lag.filter(|&it| peak.records < it) {
                peak.records = lag;
                peak.uncommitted = account.uncommitted;
                peak.at = records.simulation.now();
            }
        }
    }

    fn figures(&self, records: Records<'_>, end: Option<End<'_>>) -> Vec<Figure> {
        let simulation = records.simulation;
        let limit = &self.limit;
        let mut services = SortedMap::<&str, Vec<_>>::new();
        for producer in simulated(simulation).filter(|&it| limit.selects_producer(it, simulation)) {
            let name = names::service_of(simulation, producer);
            let instance = self.producers.get(&producer).map(|it| (producer, it));
            services.entry(name).or_default().extend(instance);
        }

        let of_service = |(name, instances)| {
            let service = Service {
                name,
                instances,
                limit,
                records,
            };
            service.figure(end)
        };
        let of_group = |(&group, peak): (_, &PeakLag)| {
            let name = names::group(simulation.config(), group);
            limit.selects(name).then(|| peak.figure(group, name, limit))
        };
        let services = services.into_iter().filter_map(of_service);
        let groups = self.groups.iter().filter_map(of_group);
        services.chain(groups).collect()
    }

    /// The verdict at the `end` of the run, or else as far as the run has decided it.
    pub(super) fn decide(&mut self, records: Records<'_>, end: Option<End<'_>>) -> Decision {
        let mut figures = self.figures(records, end);
        let limit = &self.limit;
        let sign = match limit.kind {
            LimitKind::MinDelivered => 1.0,
            _ => -1.0,
        };
        figures.stable_sort_by(|one, other| (sign * one.value).total_cmp(&(sign * other.value)));

        let overall = Outcome::overall(figures.iter().map(|it| it.outcome(limit)));
        let Some(worst) = figures.iter().find(|it| it.outcome(limit) == overall) else {
            return match end {
                Some(_) => Outcome::Inconclusive
                    .with("no record was sent; give a producer a load in this time".to_owned()),
                None => Outcome::Pending.with("no data yet".to_owned()),
            };
        };
        let is_decided = match overall {
            _ if end.is_some() => true,
            Outcome::Failed => worst.recovery == Recovery::Nothing,
            _ => self.is_closed && matches!(limit.kind, LimitKind::MaxBlocked | LimitKind::MaxLag),
        };

        let mut observed = worst.text.clone();
        let all = figures.len();
        let within = figures.iter().filter(|it| limit.allows(it.value)).count();
        if all > 1 {
            observed = format!("{within} of {all} within the limit; {observed}");
        }
        if let Some(doubt) = worst.doubt.as_ref().filter(|_| is_decided) {
            observed = format!("{observed}; but {doubt}");
        }

        figures.retain(|it| it.outcome(limit) == Outcome::Failed);
        self.is_broken = figures.iter().any(|it| it.recovery != Recovery::Delivery);
        self.breaches = figures.into_iter().map(|it| it.breach).collect();
        if is_decided {
            overall.with(observed)
        } else {
            Outcome::Pending.with(observed)
        }
    }
}

impl PeakLag {
    fn figure(self, group: GroupIndex, name: &str, limit: &Limit) -> Figure {
        let name = escaped(name);
        let value = self.records as f64;
        let mut text = match self.records {
            0 if !self.is_known => format!("no lag was measured for `{name}`"),
            0 => format!("`{name}` had no lag"),
            peak => format!(
                "the lag of `{name}` peaked at {} after {}",
                number::count(peak),
                wording::time(self.at)
            ),
        };
        if !limit.allows(value) && self.records < 2 * self.uncommitted {
            let read = number::count(self.uncommitted);
            text = format!("{text}; {read} were read, and waited for the next offset commit");
        }

        let doubt = "the group has no offsets, so its lag is unknown; let a member join it first";
        Figure {
            value,
            text,
            doubt: (!self.is_known && limit.allows(value)).then(|| doubt.to_owned()),
            recovery: Recovery::Nothing,
            breach: Breach {
                concern: Concern::Other,
                subjects: vec![Subject::Group(group)],
            },
        }
    }
}
