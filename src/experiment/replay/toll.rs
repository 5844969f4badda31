//! What an incident has cost in one run, and the figures in which two runs of it differ.

use std::sync::Arc;

use super::outcome::ReplayOutcome;
use super::play::Cutoff;
use crate::experiment::effects::BLOCKED_SECONDS;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Amounts, Class, ProblemHarm, Symptom};
use crate::insight::measurement::accounts::thresholds::IN_HAND_MAX;
use crate::insight::measurement::accounts::{Delivery, PartitionAccount, ProducerAccount};
use crate::rehearsal::{Rehearsal, Verdict};
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};

/// Fewer records than this can differ with any change of timing.
const RECORDS_MIN: f64 = 5.0;
/// Late records that wait for up to this many seconds count as much as missed ones.
const WAIT_AS_MISS: f64 = 60.0;

/// The least change of a rehearsal's time to recovery that counts.
pub(super) const RECOVERY_MIN: SimSpan = SimSpan::from_seconds(10);

/// What the measures of a run do not say about its cost.
pub(super) struct Toll {
    services: Vec<Service>,
    /// The seconds for which groups were behind, summed over the groups.
    seconds_behind: f64,
    /// Whether a group is still behind at the end.
    ends_behind: bool,
    /// The replicas that are out of sync at the end.
    lacking_replicas: usize,
    seconds: f64,
    /// `None` unless it is the attempt of a rehearsal, or a replay of one.
    goals: Option<Goals>,
}

#[derive(Clone, Copy)]
struct Goals {
    /// `None` unless they hold at the end.
    met_since: Option<SimTime>,
    is_confirmed: bool,
}

impl Goals {
    /// A win is final.
    fn of(rehearsal: &Rehearsal, run: &Session) -> Self {
        let confirmed = match run.verdict() {
            Verdict::Won { since, .. } => Some(since),
            _ => rehearsal.all_reached(run.now()),
        };
        Self {
            met_since: confirmed.or(rehearsal.goals_met_since()),
            is_confirmed: confirmed.is_some(),
        }
    }
}

struct Service {
    name: String,
    delivery: Delivery,
    /// The offered records, and those that the accounts excuse.
    scheduled: u64,
    is_paced: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Figure {
    /// 1 if a rehearsal's goals are not met at the end, and otherwise 0.
    Outage,
    /// The time from which they are met, in seconds.
    Recovery,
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
    SplitKeys,
    /// The amount of a problem that no other figure measures.
    Problem(Symptom),
    LackingReplicas,
}

impl Figure {
    /// The measure of a run that it is, if any.
    pub(super) const fn measure(self) -> Option<Measure> {
        Some(match self {
            Self::ReadersWait => Measure::ReadersBlocked,
            Self::PeakLag => Measure::PeakLag,
            Self::Lost => Measure::Lost,
            Self::Abandoned => Measure::Abandoned,
            Self::Duplicated => Measure::Duplicated,
            Self::Reordered => Measure::Reordered,
            Self::SkippedOffsets => Measure::OffsetsSkipped,
            Self::SplitKeys => Measure::SplitKeys,
            _ => return None,
        })
    }

    /// Whether it is about records that nothing brings back or puts right.
    pub(super) const fn is_damage(self) -> bool {
        matches!(
            self,
            Self::Lost
                | Self::Abandoned
                | Self::Duplicated
                | Self::Reordered
                | Self::SkippedOffsets
                | Self::SplitKeys
                | Self::Problem(_)
        )
    }

    const fn is_about_readers(self) -> bool {
        matches!(
            self,
            Self::ReadersWait | Self::PeakLag | Self::SecondsBehind
        )
    }
}

/// A figure without an action and with it. Less is better.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Effect {
    pub(crate) figure: Figure,
    pub(crate) before: f64,
    pub(crate) after: f64,
    /// Whether only the end of the run has kept the larger value from growing.
    pub(crate) is_open: bool,
    /// Whether it is that of a coarse copy.
    pub(crate) is_coarse: bool,
}

impl Effect {
    pub(crate) fn is_gain(&self) -> bool {
        self.after < self.before
    }

    /// Whether clients notice it.
    pub(crate) fn is_felt(&self) -> bool {
        self.figure != Figure::LackingReplicas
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
        let simulation = run.simulation();
        let partitions = run.insight().partitions().iter();
        let partitions = partitions.map(|it| PartitionAccount::of(it, simulation));
        let service = |(name, (first, account)): (&str, (_, ProducerAccount))| {
            // A pipeline reads the input of unfinished work again, so its shortfall is lag.
            let is_pipeline = simulation.config().has_source(first);
            let mut delivery = account.delivery();
            if is_pipeline {
                let finished = delivery
                    .offered
                    .saturating_sub(account.abandoned + account.aborted);
                delivery.offered = finished.max(delivery.delivered);
            }
            Service {
                name: name.to_owned(),
                delivery,
                scheduled: delivery.offered + account.skipped,
                is_paced: !is_pipeline && !simulation.is_unpaced(first),
            }
        };
        Self {
            services: services.map(service).collect(),
            ends_behind: periods
                .clone()
                .any(|it| run.now().since(it.to).as_seconds() < 1.0),
            lacking_replicas: partitions
                .map(|it| it.replicas.saturating_sub(it.in_sync))
                .sum(),
            seconds_behind: periods.map(|it| it.to.since(it.from).as_seconds()).sum(),
            seconds: run.now().as_seconds().max(1.0),
            goals: run
                .rehearsal()
                .filter(|_| run.is_attempt())
                .map(|it| Goals::of(it, run)),
        }
    }

    fn scheduled_by(&self, name: &str) -> u64 {
        let service = self.services.iter().find(|it| it.name == name);
        service.map_or(0, |it| it.scheduled)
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
    /// The symptoms of all problems.
    pub(super) symptoms: &'a [Symptom],
}

impl<'a> Scale<'a> {
    /// For the variations of a run, against the traffic of the run itself.
    pub(super) const fn of_run(run: &'a ReplayOutcome, lead: &'a ProblemHarm) -> Self {
        Self {
            unaided: run,
            actual: run,
            lead: Some(lead),
            symptoms: &[],
        }
    }

    /// The records that were due from a service and that it did not even offer.
    fn shed_by(self, service: &Service) -> u64 {
        let [unaided, actual] = [self.unaided, self.actual].map(|it| &it.toll);
        let offered = service.scheduled;
        let due = match (service.is_paced, actual.has_paced_load()) {
            (true, _) => unaided.scheduled_by(&service.name),
            // Slowing a bulk load down for the sake of other services misses no record.
            (false, true) => offered,
            (false, false) => [unaided, actual]
                .map(|it| it.scheduled_by(&service.name))
                .into_iter()
                .fold(0, u64::max),
        };
        // Runs differ by the few records that are under way at their end.
        let shed = due.saturating_sub(offered);
        if due as f64 / actual.seconds < shed as f64 {
            shed
        } else {
            0
        }
    }

    pub(super) fn shed(self, run: &ReplayOutcome) -> u64 {
        run.toll.services.iter().map(|it| self.shed_by(it)).sum()
    }

    /// Nothing was due from an instance that an action has started, but what it delivers counts.
    fn missed(self, run: &ReplayOutcome) -> u64 {
        let known = &self.unaided.toll.services;
        let services = run.toll.services.iter();
        let original = services
            .clone()
            .filter(|it| known.iter().any(|own| own.name == it.name));
        let offered: u64 = original.map(|it| it.delivery.offered).sum();
        (offered + self.shed(run)).saturating_sub(services.map(|it| it.delivery.delivered).sum())
    }

    pub(super) fn value(self, figure: Figure, run: &ReplayOutcome) -> f64 {
        let met_since = run.toll.goals.map(|it| it.met_since);
        match figure {
            Figure::Outage => f64::from(met_since == Some(None)),
            Figure::Recovery => met_since.flatten().map_or(0.0, SimTime::as_seconds),
            Figure::Missed => self.missed(run) as f64,
            Figure::Late if !run.toll.has_paced_load() => 0.0,
            Figure::Late => (run.amount(Symptom::Late) + run.amount(Symptom::Backlogged)) as f64,
            Figure::SecondsBehind => run.toll.seconds_behind,
            Figure::Problem(symptom) => run.amount(symptom) as f64,
            Figure::LackingReplicas => run.toll.lacking_replicas as f64,
            _ => figure
                .measure()
                .and_then(|it| run.measures.value(it))
                .unwrap_or(0.0),
        }
    }

    /// `None` if the runs differ by no more than timing explains.
    pub(super) fn effect(self, figure: Figure, runs: [&ReplayOutcome; 2]) -> Option<Effect> {
        let [before, after] = runs.map(|it| self.value(figure, it));
        let larger = before.max(after);
        let toll = &self.actual.toll;
        // The traffic of a service that misses nothing cannot blur what another misses.
        let misses = |name: &str| {
            let all = runs.iter().flat_map(|it| &it.toll.services);
            all.filter(|it| it.name == name).any(|it| {
                let missed =
                    self.shed_by(it) + it.delivery.offered.saturating_sub(it.delivery.delivered);
                it.delivery.offered as f64 / toll.seconds < missed as f64
            })
        };
        let is_narrowed =
            figure == Figure::Missed && toll.services.iter().any(|it| misses(&it.name));
        let services = toll
            .services
            .iter()
            .filter(|it| !is_narrowed || misses(&it.name));
        let offered: u64 = services.map(|it| it.delivery.offered).sum();
        let second = offered as f64 / toll.seconds;
        let records = |share: f64| (2.0 * second).max(share * larger).min(larger / 2.0);

        let least = match figure {
            // A rehearsal ends while records are under way, and each restart skips some.
            Figure::Missed if toll.goals.is_some() => records(0.01).max(RECORDS_MIN).max(second),
            Figure::Missed => records(0.01).max(RECORDS_MIN),
            Figure::Late => records(0.1).max(RECORDS_MIN),
            Figure::ReadersWait => (0.1 * larger).max(BLOCKED_SECONDS),
            Figure::PeakLag if runs.iter().all(|it| it.toll.seconds_behind == 0.0) => return None,
            Figure::PeakLag => (0.05 * larger).max(RECORDS_MIN),
            Figure::SecondsBehind => (0.05 * larger).max(5.0),
            Figure::Abandoned => (0.1 * larger).max((IN_HAND_MAX + 1) as f64),
            Figure::Outage | Figure::LackingReplicas => 1.0,
            Figure::Recovery if before.min(after) == 0.0 => return None,
            // Goals that held only in replays are no recovery.
            Figure::Recovery if self.value(figure, self.actual) == 0.0 => return None,
            Figure::Recovery => RECOVERY_MIN.as_seconds(),
            _ => (0.1 * larger).max(1.0),
        };
        let is_open = match figure {
            Figure::Recovery => runs[usize::from(before < after)]
                .toll
                .goals
                .is_some_and(|it| !it.is_confirmed),
            _ => figure.is_about_readers() && after < before && runs[0].toll.ends_behind,
        };
        let effect = Effect {
            figure,
            before,
            after,
            is_open,
            is_coarse: runs.iter().any(|it| it.is_coarse),
        };
        // Records that get through at last reach their readers as a backlog, which is no cost.
        let both = |measure| runs.map(|it| it.measures.value(measure).unwrap_or(0.0));
        let [fewer, more] = both(Measure::Consumed);
        // After a rebalance, a group also consumes more by reading records again.
        let rereads = both(Measure::Rebalances)[0] < both(Measure::Rebalances)[1]
            && self.missed(runs[0]) <= self.missed(runs[1]) + second as u64;
        let is_released = figure.is_about_readers()
            && !rereads
            && !effect.is_gain()
            && !self.hits_consumers()
            && fewer + records(0.01) < more;
        (least <= effect.size() && !is_released).then_some(effect)
    }

    fn hits_consumers(self) -> bool {
        let measure = self.lead.and_then(|it| it.symptom.measure());
        measure == Some(Measure::PeakLag)
    }

    /// What differs about a rehearsal's goals.
    pub(super) fn goal_effect(self, runs: [&ReplayOutcome; 2]) -> Option<Effect> {
        let figures = [Figure::Outage, Figure::Recovery];
        figures.into_iter().find_map(|it| self.effect(it, runs))
    }

    /// The first figure that differs, in the problem's own measure if that does. The first gain
    /// follows a cost, and every harm to records is listed.
    pub(super) fn effects(self, runs: [&ReplayOutcome; 2]) -> Vec<Effect> {
        use Figure as F;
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
        figures.extend([
            F::Lost,
            F::Abandoned,
            F::Duplicated,
            F::Reordered,
            F::SkippedOffsets,
            F::SplitKeys,
        ]);
        let own = self.lead.map(|it| it.symptom);
        let unmeasured = self.symptoms.iter().copied().filter(|&it| {
            it.class() == Class::Keys || (it.class() == Class::Risk && Some(it) == own)
        });
        let is_counted = |it: &Symptom| {
            figures
                .iter()
                .any(|own| own.measure().is_some() && own.measure() == it.measure())
        };
        let unmeasured: Vec<_> = unmeasured
            .filter(|it| !is_counted(it))
            .map(F::Problem)
            .collect();
        figures.extend(unmeasured);
        figures.push(F::LackingReplicas);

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

        // A record that is missed instead of late was not on time.
        let misses = |it: &Effect| matches!(it.figure, F::Missed | F::Abandoned) && !it.is_gain();
        if all.iter().any(misses) {
            all.retain(|it| it.figure != F::Late || !it.is_gain());
        }

        // Holding producers up also lowers their readers' lag.
        let is_for_readers = all
            .first()
            .is_some_and(|it| it.is_gain() && it.figure.is_about_readers());
        let is_bought = |it: &Effect| is_for_readers && it.figure == F::Late;
        let first = all.first().map(|it| it.figure);
        let gain = all.iter().find(|it| it.is_gain()).map(|it| it.figure);
        all.retain(|it| {
            [first, gain].contains(&Some(it.figure))
                || (!it.is_gain()
                    && (it.figure == F::Missed || it.figure.is_damage() || is_bought(it)))
        });
        all
    }

    /// All the harm of a run in the unit of its problem, with late records as well as missed ones.
    pub(super) fn harm(self, run: &ReplayOutcome) -> f64 {
        self.value(Figure::Missed, run) + self.delay()(&run.amounts)
    }

    /// Ends a replay once its [`Scale::harm`] is sure to exceed `most`.
    pub(super) fn beyond(self, most: f64) -> Cutoff {
        let delay = self.delay();
        Arc::new(move |replay: &Session| {
            let amounts = Amounts::new(replay.simulation(), replay.insight());
            let missed = amounts.total(Measure::Failed) + amounts.total(Measure::Dropped);
            most < missed as f64 + delay(&amounts)
        })
    }

    /// What the delays of a run add to its harm.
    fn delay(self) -> impl Fn(&Amounts) -> f64 + use<> {
        let hits_consumers = self.hits_consumers();
        let is_paced = self.actual.toll.has_paced_load();
        move |amounts| {
            let value = |measure| amounts.summary.value(measure).unwrap_or(0.0);
            if hits_consumers {
                return value(Measure::PeakLag);
            }
            let late = amounts.of(Symptom::Late) + amounts.of(Symptom::Backlogged);
            let wait = amounts.longest_wait(|_| true).unwrap_or_default();
            let wait = wait.as_seconds().max(value(Measure::BacklogWait));
            let weight = if is_paced { wait / WAIT_AS_MISS } else { 0.0 };
            late as f64 * weight.min(1.0)
        }
    }
}
