//! What an incident has cost in one run, and the figures in which two runs of it differ.

use super::outcome::ReplayOutcome;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, ProblemHarm, Symptom};
use crate::insight::measurement::accounts::Delivery;
use crate::session::Session;

/// Fewer records than this can differ with any change of timing.
const RECORDS_MIN: f64 = 5.0;

/// What the measures of a run do not say about its cost.
pub(super) struct Toll {
    services: Vec<Service>,
    /// The seconds for which groups were behind, summed over the groups.
    seconds_behind: f64,
    seconds: f64,
}

struct Service {
    name: String,
    delivery: Delivery,
    is_paced: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Figure {
    /// The records that were due without a response, and were not delivered.
    Missed,
    Late,
    /// The longest time for which a transaction blocked readers, in seconds.
    ReadersWait,
    PeakLag,
    SecondsBehind,
    Lost,
    Abandoned,
    Duplicated,
    Reordered,
    SkippedOffsets,
    /// The amount of the worst problem, if no other figure measures that.
    Problem(Symptom),
    /// The partitions that lack a replica at the end.
    UnderReplicated,
}

/// A figure without an action and with it. Less is better.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Effect {
    pub(crate) figure: Figure,
    pub(crate) before: f64,
    pub(crate) after: f64,
}

impl Effect {
    pub(crate) fn is_gain(&self) -> bool {
        self.after < self.before
    }

    pub(crate) fn size(&self) -> f64 {
        (self.after - self.before).abs()
    }
}

impl Toll {
    pub(super) fn of(run: &Session) -> Self {
        let accounts = run.accounts();
        let services = accounts.services().into_iter();
        let periods = accounts.groups.iter().flat_map(|it| it.trouble.all());
        Self {
            services: services
                .map(|(name, (first, account))| Service {
                    name: name.to_owned(),
                    delivery: account.delivery(),
                    is_paced: !run.simulation().is_unpaced(first),
                })
                .collect(),
            seconds_behind: periods.map(|it| it.to.since(it.from).as_seconds()).sum(),
            seconds: run.now().as_seconds().max(1.0),
        }
    }

    fn offered_by(&self, name: &str) -> u64 {
        let service = self.services.iter().find(|it| it.name == name);
        service.map_or(0, |it| it.delivery.offered)
    }

    fn has_paced_load(&self) -> bool {
        self.services.iter().any(|it| it.is_paced)
    }
}

/// Compares the runs of one incident. It counts against the traffic that was due without a
/// response, or else shedding load would be free.
#[derive(Clone, Copy)]
pub(super) struct Scale<'a> {
    pub(super) unaided: &'a ReplayOutcome,
    pub(super) actual: &'a ReplayOutcome,
    /// The harm that describes the worst problem.
    pub(super) lead: Option<&'a ProblemHarm>,
}

impl Scale<'_> {
    fn missed(self, run: &ReplayOutcome) -> u64 {
        let [unaided, actual] = [self.unaided, self.actual].map(|it| &it.toll);
        let of = |service: &Service| {
            let Delivery {
                offered, delivered, ..
            } = service.delivery;
            let due = match (service.is_paced, actual.has_paced_load()) {
                (true, _) => unaided.offered_by(&service.name),
                // Slowing a bulk load down for the sake of other services misses no record.
                (false, true) => offered,
                (false, false) => [unaided, actual]
                    .map(|it| it.offered_by(&service.name))
                    .into_iter()
                    .fold(0, u64::max),
            };
            // Runs differ by the few records that are under way at their end.
            let is_shed = due as f64 / actual.seconds < due.saturating_sub(offered) as f64;
            (if is_shed { due } else { offered }) - delivered
        };
        run.toll.services.iter().map(of).sum()
    }

    fn value(self, figure: Figure, run: &ReplayOutcome) -> f64 {
        let measure = match figure {
            Figure::Missed => return self.missed(run) as f64,
            Figure::Late if !run.toll.has_paced_load() => return 0.0,
            Figure::Late => {
                return (run.amount(Symptom::Late) + run.amount(Symptom::Backlogged)) as f64;
            }
            Figure::SecondsBehind => return run.toll.seconds_behind,
            Figure::Problem(symptom) => return run.amount(symptom) as f64,
            Figure::ReadersWait => Measure::ReadersBlocked,
            Figure::PeakLag => Measure::PeakLag,
            Figure::Lost => Measure::Lost,
            Figure::Abandoned => Measure::Abandoned,
            Figure::Duplicated => Measure::Duplicated,
            Figure::Reordered => Measure::Reordered,
            Figure::SkippedOffsets => Measure::OffsetsSkipped,
            Figure::UnderReplicated => Measure::UnderReplicated,
        };
        run.measures.value(measure).unwrap_or(0.0)
    }

    /// `None` if the runs differ by no more than timing explains.
    fn effect(self, figure: Figure, runs: [&ReplayOutcome; 2]) -> Option<Effect> {
        let [before, after] = runs.map(|it| self.value(figure, it));
        let larger = before.max(after);
        let toll = &self.actual.toll;
        let offered: u64 = toll.services.iter().map(|it| it.delivery.offered).sum();
        let second = offered as f64 / toll.seconds;
        let records = |share: f64| (2.0 * second).max(share * larger).min(larger / 2.0);

        let least = match figure {
            Figure::Missed => records(0.01).max(RECORDS_MIN),
            Figure::Late => records(0.1).max(RECORDS_MIN),
            Figure::ReadersWait => (0.1 * larger).max(2.0),
            Figure::PeakLag if runs.iter().all(|it| it.toll.seconds_behind == 0.0) => return None,
            Figure::PeakLag => (0.05 * larger).max(RECORDS_MIN),
            Figure::SecondsBehind => (0.05 * larger).max(5.0),
            // A restart abandons the few records that are in flight.
            Figure::Abandoned => second.max(0.1 * larger).max(RECORDS_MIN),
            Figure::UnderReplicated => 1.0,
            _ => (0.1 * larger).max(1.0),
        };
        let effect = Effect {
            figure,
            before,
            after,
        };
        (least <= effect.size()).then_some(effect)
    }

    fn hits_consumers(self) -> bool {
        let measure = self.lead.and_then(|it| it.symptom.measure());
        measure == Some(Measure::PeakLag)
    }

    /// The first figure that differs, in the problem's own measure if that does. The first gain
    /// follows a cost, and every harm to records is listed.
    pub(super) fn effects(self, runs: [&ReplayOutcome; 2]) -> Vec<Effect> {
        use Figure as F;
        const HARMS: [F; 6] = [
            F::Missed,
            F::Lost,
            F::Abandoned,
            F::Duplicated,
            F::Reordered,
            F::SkippedOffsets,
        ];
        let mut figures = vec![
            F::Missed,
            F::Late,
            F::ReadersWait,
            F::PeakLag,
            F::SecondsBehind,
        ];
        if self.hits_consumers() {
            figures.rotate_left(2);
        }
        figures.extend(&HARMS[1..]);
        let own = self.lead.map(|it| it.symptom);
        let is_unmeasured = |it: &Symptom| matches!(it.class(), Class::Keys | Class::Risk);
        figures.extend(own.filter(is_unmeasured).map(F::Problem));
        figures.push(F::UnderReplicated);

        let mut all: Vec<_> = figures
            .iter()
            .filter_map(|&it| self.effect(it, runs))
            .collect();
        // Lost records are missed too.
        let lost = all
            .iter()
            .find(|it| it.figure == F::Lost && !it.is_gain())
            .copied();
        all.retain(|it| {
            it.figure != F::Missed
                || it.is_gain()
                || lost.is_none_or(|lost| 2.0 * lost.size() < it.size())
        });

        let first = all.first().map(|it| it.figure);
        let gain = all.iter().find(|it| it.is_gain()).map(|it| it.figure);
        all.retain(|it| {
            [first, gain].contains(&Some(it.figure))
                || (HARMS.contains(&it.figure) && !it.is_gain())
        });
        all
    }

    /// All the harm of a run in the unit of its problem, with late records as well as missed ones.
    pub(super) fn harm(self, run: &ReplayOutcome) -> f64 {
        let figures = if self.hits_consumers() {
            [Figure::Missed, Figure::PeakLag]
        } else {
            [Figure::Missed, Figure::Late]
        };
        figures.iter().map(|&it| self.value(it, run)).sum()
    }
}
