//! The key moment of a run: when its first problem is plain to see. Screenshots go there, and
//! demos stop there.

use super::Session;
use crate::insight::diagnosis::triage::{Class, ProblemHarm, Symptom, SymptomPart, Triage};
use crate::insight::diagnosis::warning::Subject;
use crate::insight::observation::metrics::series::Series;
use crate::insight::observation::metrics::{GroupMetric, Metric, OwnMetric};
use crate::sim::time::{SimSpan, SimTime};

/// A delay or lag is at its height from this share of its peak on. The peak itself is often the
/// instant of the recovery.
const HEIGHT: f64 = 0.9;
/// The distance from the start and the end of harm, in which the panes still show a transition.
const MARGIN: SimSpan = SimSpan::from_seconds(1);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct KeyMoment {
    pub(crate) at: SimTime,
    /// `None` for a key caption, which chooses its own pane.
    pub(crate) symptom: Option<Symptom>,
    pub(crate) victim: Subject,
}

impl KeyMoment {
    /// A time alone.
    pub(crate) const fn at(at: SimTime) -> Self {
        Self {
            at,
            symptom: None,
            victim: Subject::Run,
        }
    }
}

impl Session {
    /// The key caption, or else the height of the first problem so far. Most of the harm is done by
    /// then, so a run with a cure differs.
    pub(crate) fn key_moment(&self) -> Option<KeyMoment> {
        if let Some(at) = self.key_caption_time() {
            return Some(KeyMoment::at(at));
        }
        let triage = Triage::of(&self.simulation, &self.insight, None);
        triage.leads().next().map(|it| self.moment_of(it))
    }

    pub(crate) fn moment_of(&self, problem: &ProblemHarm) -> KeyMoment {
        let victim = problem
            .main()
            .victims
            .first()
            .copied()
            .unwrap_or(Subject::Run);
        let sample = self.simulation.config().sample;
        let height = self.height(problem, victim).rounded_up(sample);
        KeyMoment {
            at: self.now().min(height),
            symptom: Some(problem.symptom),
            victim,
        }
    }

    /// The symptoms of the problems so far, those of the worst problem first.
    pub(crate) fn problems(&self) -> Vec<Symptom> {
        let triage = Triage::of(&self.simulation, &self.insight, None);
        let harms = triage.problems.iter().flat_map(|it| &it.harms);
        harms.map(|it| it.symptom).collect()
    }

    /// When a delay or lag was near its peak, and otherwise when the harm last occurred. A stall
    /// is shown before the repair of its fault.
    fn height(&self, problem: &ProblemHarm, victim: Subject) -> SimTime {
        let part = problem.main();
        let near_peak = |series| near_peak(series, part);
        let at = match (problem.symptom, victim) {
            (
                Symptom::Late | Symptom::Backlogged | Symptom::Expectations,
                Subject::Producer(it),
            ) => {
                let latency = self.insight.latency().by_record.producer(it);
                latency.and_then(|it| near_peak(it.slowest.as_ref()?).next())
            }
            // The delay lasts until the backlog has drained, which is after `send()` recovers.
            (Symptom::Unsent, Subject::Producer(it)) => {
                let waits = self.insight.own_series(it, OwnMetric::TrueWaitShare);
                waits.and_then(|it| near_peak(it).last())
            }
            (_, Subject::Group(it)) => {
                let lag = self.insight.series(Metric::group(it, GroupMetric::Lag));
                lag.and_then(|it| near_peak(it).next())
            }
            (Symptom::Records(_), _) => Some((part.last - MARGIN).max(part.first + MARGIN)),
            _ => None,
        };
        let is_stall = matches!(problem.symptom.class(), Class::Delivery | Class::Delay);
        let start = part.cause.command().map(|(at, _)| at).filter(|_| is_stall);
        let faults = self
            .applied_faults()
            .into_iter()
            .filter(|it| Some(it.at) == start);
        faults
            .filter_map(|it| Some(it.end? - MARGIN))
            .filter(|&at| part.first < at)
            .fold(at.unwrap_or(part.last), SimTime::min)
    }
}

/// The times during a part of a problem at which a series is at its height.
fn near_peak(series: &Series, part: &SymptomPart) -> impl Iterator<Item = SimTime> {
    let during = || {
        series
            .timed()
            .filter(|(at, _)| (part.first..=part.last).contains(at))
    };
    let peak = during()
        .map(|(_, it)| it.max)
        .fold(f64::MIN_POSITIVE, f64::max);
    during().filter_map(move |(at, it)| (HEIGHT * peak <= it.max).then_some(at))
}
