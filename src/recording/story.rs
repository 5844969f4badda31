//! The captions of a demo for a scenario that has none: the healthy start, what starts the
//! incident, each step of its effects, the recovery and the result.
//!
//! The lanes' history decides when a caption appears, and the tested findings give the causes. A
//! caption stays while time passes, so only the result quotes what the lanes count.

mod beats;
mod cause;
mod events;
mod opening;
pub(super) mod outcome;
mod steps;
pub(super) mod window;

use super::storyboard::{STARTED, Stop};
use crate::compact::Sort;
use crate::experiment::replay::findings::{Findings, PROBLEMS_MAX};
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::history::History;
use crate::insight::measurement::impact::{Impact, Period, Track};
use crate::os::interrupt::Interrupted;
use crate::session::Session;
use crate::session::key_moment::KeyMoment;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::scene::Scene;
use crate::tui::state::model::Model;
use steps::Step;

/// The reading time of all captions, with the length of a second run.
const READING_MAX: f64 = 76.0;
/// A lane shows a new state plainly after this long.
const SETTLED: SimSpan = SimSpan::from_millis(1_200);
/// Things that are closer together happen at about the same time.
const GAP: SimSpan = SimSpan::from_seconds(3);
/// The least healthy time that a shortened demo keeps on either side of its incident.
const MARGIN: SimSpan = SimSpan::from_seconds(10);
/// The most services that a caption names.
const SERVICES_MAX: usize = 3;

pub(super) struct Story {
    /// With only the problems that are told.
    pub(super) findings: Findings,
    /// A clause on the first command that was refused.
    refusal: Option<String>,
}

/// The tracks in which records are delayed or harmed.
const fn tracks(history: &History) -> [&Track; 4] {
    [
        &history.acked,
        &history.harmed,
        &history.latency,
        &history.unread,
    ]
}

fn history(session: &Session) -> Option<&History> {
    session.insight().lanes.as_deref()
}

/// Whether a period is only the delay of clients that connect, and of groups that form.
fn is_start_up(period: &Period) -> bool {
    period.impact == Impact::Cost && period.to <= STARTED
}

/// Whether an episode lasts well beyond a time.
fn goes_on_after(episodes: &[Period], at: SimTime) -> bool {
    episodes
        .iter()
        .any(|it| it.from <= at && at + GAP.times(2) < it.to)
}

/// Whether the transaction markers show a symptom.
pub(super) const fn is_of_transactions(symptom: Symptom) -> bool {
    use WarningKind::{ReadersWaitForTransaction, TransactionTimedOut};
    matches!(
        symptom,
        Symptom::Records(Measure::Aborted)
            | Symptom::Warning(ReadersWaitForTransaction | TransactionTimedOut)
    )
}

/// Moves a run to a time in its past or future.
pub(super) fn seek(session: &mut Session, at: SimTime) -> Result<(), Interrupted> {
    if at != session.now() {
        session.approach(at);
        session.run_to("planning", at)?;
    }
    Ok(())
}

impl Story {
    /// `None` for a run that has its own captions, or whose incident keeps its cause.
    pub(super) fn of(finished: &Session) -> Option<Self> {
        let is_told = finished.is_narrated()
            || !finished.playbook().victory.is_empty()
            || finished.scenario().is_blind();
        if is_told {
            return None;
        }

        // A standing warning would only distract from an incident.
        let mut findings = Findings::keeping_commands(finished);
        let problems = &mut findings.problems;
        let has_lane = |it: &TestedProblem| {
            let mut harms = it.problem.harms.iter();
            !it.faults.is_empty() || harms.any(|it| !outcome::has_no_lane(it.symptom))
        };
        problems.truncate(PROBLEMS_MAX);
        if problems.iter().any(has_lane) {
            problems.retain(has_lane);
        }
        let refusal = finished.refused_commands().next().map(|it| it.summary);
        Some(Self { findings, refusal })
    }

    /// The symptoms of its problems, those of the worst first.
    pub(super) fn symptoms(&self) -> Vec<Symptom> {
        let problems = self.findings.problems.iter();
        let harms = problems.flat_map(|it| &it.problem.harms);
        harms.map(|it| it.symptom).collect()
    }

    /// What the panes follow: the victim of the first problem, and the first buffer to fill. The
    /// summary's lanes are enough for a consumer group or a broker.
    pub(super) fn subjects(&self, finished: &Session) -> Vec<KeyMoment> {
        let lead = self.findings.problems.first();
        let lead = lead.map(|it| finished.moment_of(it.lead()));
        let lead = lead.filter(|it| matches!(it.victim, Subject::Producer(_) | Subject::Topic(_)));

        let whole = Period {
            from: SimTime::ZERO,
            to: finished.now(),
            impact: Impact::Problem,
        };
        let full = history(finished).and_then(|it| steps::first_full(it, whole));
        let full = full.map(|(period, producer)| KeyMoment {
            at: period.from,
            symptom: Some(Symptom::Unsent),
            victim: Subject::Producer(producer),
        });
        lead.into_iter().chain(full).collect()
    }

    /// The captions from `from` to the present of `played`, which is the end of the demo.
    /// `ending` is the length of a second run, in seconds of the recording.
    pub(super) fn captions(
        &self,
        model: &Model,
        played: &Session,
        from: SimTime,
        ending: Option<f64>,
    ) -> Result<Vec<Stop>, Interrupted> {
        let triggers = played.triggers();
        let mut beats = self.beats(played, &triggers, from);
        beats.retain(|it| (from..played.now()).contains(&it.at));
        beats.stable_sort_by_key(|it| it.at);

        let mut then = played.clone();
        let mut stops = Vec::new();
        let mut said = Vec::new();
        let sample = played.simulation().config().sample;
        for beat in beats {
            let at = played.now().min(beat.at.rounded_up(sample));
            seek(&mut then, at)?;
            // Only a new trigger makes the same caption news again.
            if matches!(beat.step, Step::Trigger { .. }) {
                said.clear();
            }
            let text = beat.step.caption(&Scene::new(model, &then));
            if let Some(text) = text.filter(|it| !said.contains(it)) {
                said.push(text.clone());
                stops.push((beat.rank, Stop::new(at, text)));
            }
        }
        let result = outcome::result(&Scene::new(model, played), self, ending.is_some());
        stops.push((0, Stop::new(played.now(), result)));

        let budget = READING_MAX - ending.unwrap_or(0.0);
        stops.dedup_by(|next, stop| next.1.text == stop.1.text);
        while stops.iter().map(|(_, it)| it.reading_time()).sum::<f64>() > budget
            && let Some(index) = (0..stops.len()).max_by_key(|&it| stops[it].0)
        {
            stops.remove(index);
        }
        Ok(stops.into_iter().map(|(_, stop)| stop).collect())
    }
}
