//! The dry run of an automatic recording, and the captions that its findings give a scenario
//! without any. Each is one sentence, and its numbers are those of its frame.

use std::cell::OnceCell;

use crate::insight::comparison::Measure;
use crate::insight::events::message::count;
use crate::insight::load_scale::scheduled_rate;
use crate::insight::names;
use crate::insight::triage::{Amounts, ProblemHarm, Symptom, Triage};
use crate::insight::warning::Subject;
use crate::insight::why::{Explanation, Mechanism};
use crate::os::interrupt::Interrupted;
use crate::report::assessment::Assessment;
use crate::session::Session;
use crate::session::faults::Fault;
use crate::session::key_moment::KeyMoment;
use crate::session::replay::findings::PROBLEMS_MAX;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;

/// The most commands that get a caption in a run without a problem.
const FAULTS_MAX: usize = 4;

/// A caption to stop at.
#[derive(Clone)]
pub(super) struct Stop {
    pub(super) at: SimTime,
    pub(super) text: String,
    pub(super) is_key: bool,
}

impl Stop {
    pub(super) const fn new(at: SimTime, text: String) -> Self {
        Self {
            at,
            text,
            is_key: false,
        }
    }

    pub(super) const fn key(at: SimTime, text: String) -> Self {
        Self {
            at,
            text,
            is_key: true,
        }
    }
}

pub(super) struct DryRun {
    pub(super) session: Session,
    /// The end, for a run without a key moment.
    pub(super) key: KeyMoment,
    assessment: OnceCell<Assessment>,
}

impl DryRun {
    pub(super) fn to(end: SimTime, start: &Session) -> Result<Self, Interrupted> {
        let mut session = start.clone();
        session.run_to("planning", end)?;
        session.play_unchanged_lesson()?;
        let mut key = session.key_moment().unwrap_or(KeyMoment::at(session.now()));
        key.at = key.at.max(start.now());
        Ok(Self {
            session,
            key,
            assessment: OnceCell::new(),
        })
    }

    pub(super) fn assessment(&self) -> &Assessment {
        self.assessment
            .get_or_init(|| Assessment::of(&self.session))
    }

    /// Whether findings take the place of captions. An incident keeps its cause.
    pub(super) fn tells_findings(&self) -> bool {
        let session = &self.session;
        !session.is_narrated()
            && session.playbook().victory.is_empty()
            && !session.scenario().is_blind()
    }

    /// The problems and their causes, or else the first faults; and then the result.
    pub(super) fn captions(&self, from: SimTime) -> Result<Vec<Stop>, Interrupted> {
        let session = &self.session;
        let mut stops = Vec::new();
        if !self.tells_findings() {
            return Ok(stops);
        }
        let triage = Triage::of(session.simulation(), session.insight(), None);
        if let Some(problem) = triage.leads().next() {
            let problems = &self.assessment().problems;
            let joint = problems.first().map_or(&[][..], |(_, faults)| faults);
            let main = if problems.len() > 1 {
                "main problem"
            } else {
                "problem"
            };
            let text = self.harm_at(self.key, problem)?;
            stops.push(Stop::key(self.key.at, format!("The {main}: {text}.")));
            stops.extend(self.causes(problem, joint, self.key.at, ""));

            for (other, joint) in problems.iter().take(PROBLEMS_MAX).skip(1) {
                let moment = session.moment_of(other);
                let text = self.harm_at(moment, other)?;
                stops.extend(self.causes(other, joint, moment.at, " of another problem"));
                stops.push(Stop::key(moment.at, format!("Another problem: {text}.")));
            }
        } else {
            let faults = session.applied_faults().into_iter().take(FAULTS_MAX);
            stops.extend(
                faults.map(|it| Stop::new(it.at, format!("The timeline runs `{}`.", it.line))),
            );
        }
        if session.is_over() && (self.key.at < session.now() || self.key.symptom.is_none()) {
            let acked = count(triage.amounts.total(Measure::Acked), "record");
            let verdict = if self.key.symptom.is_none() {
                " and no problem"
            } else {
                ""
            };
            stops.push(Stop::new(
                session.now(),
                format!("The run ends with {acked} acknowledged{verdict}."),
            ));
        }
        stops.retain(|it| from <= it.at);
        Ok(stops)
    }

    fn harm_at(&self, moment: KeyMoment, problem: &ProblemHarm) -> Result<String, Interrupted> {
        let mut then = self.session.clone();
        then.approach(moment.at);
        then.run_to("planning", moment.at)?;
        Ok(harm(&then, problem.symptom, moment.victim))
    }

    /// The start of a sentence, if the load at the end of a chain rises by its schedule.
    fn surge(&self, cause: &Explanation) -> Option<String> {
        let Mechanism::Overload(producer) = cause.mechanisms().next_back()? else {
            return None;
        };
        let simulation = self.session.simulation();
        let mut loads = simulation.config().producers[producer.index()].loads.iter();
        let rises = loads.any(|it| scheduled_rate(it, true) < scheduled_rate(it, false));
        rises.then(|| {
            format!(
                "the load of `{}` rises, and ",
                names::service_of(simulation, producer)
            )
        })
    }

    /// A caption for each of the joint `faults` of a problem, or else for the root of its chain.
    /// `key` is the time at which the problem is shown, and `whose` follows the word "cause".
    fn causes(
        &self,
        problem: &ProblemHarm,
        faults: &[Fault],
        key: SimTime,
        whose: &str,
    ) -> Vec<Stop> {
        let name = |fault: &Fault| fault.name(|line| format!("`{line}`"));
        if (2..=FAULTS_MAX).contains(&faults.len()) {
            let caption =
                |it: &Fault| format!("One of {} causes{whose}: {}.", faults.len(), name(it));
            return faults
                .iter()
                .map(|it| Stop::new(it.at, caption(it)))
                .collect();
        }

        let part = problem.main();
        // The first link of a warning is the warning itself.
        let own = usize::from(matches!(problem.symptom, Symptom::Warning(_)));
        let links = part.cause.links().get(own..).unwrap_or_default();
        let Some(root) = links.last() else {
            return Vec::new();
        };
        let (at, cause) = if let Some((at, _)) = part.cause.command() {
            // A chain ends at only one step of a command that has several.
            let faults = self.session.applied_faults();
            let is_composite =
                |it: &&Fault| it.at == at && it.commands[0].operation.steps.len() > 1;
            let composite = faults.iter().find(is_composite);
            (at, composite.map_or(root.text.clone(), name))
        } else {
            // The panes mark a bottleneck only once it has lasted.
            let marked = key.min(part.first + SimSpan::from_seconds(1));
            // The load at the end of a chain is the same in a healthy run.
            let limit = part.cause.key_link().filter(|it| links.contains(it));
            let surge = self.surge(&part.cause).unwrap_or_default();
            (marked, surge + &limit.unwrap_or(root).text)
        };
        vec![Stop::new(at, format!("The cause{whose}: {cause}."))]
    }
}

/// A symptom as it stands in `session`, without a full stop.
fn harm(session: &Session, symptom: Symptom, victim: Subject) -> String {
    let simulation = session.simulation();
    let insight = session.insight();
    let amounts = Amounts::new(simulation, insight);
    let records = count(amounts.of(symptom), "record");
    match (symptom, victim) {
        (Symptom::Records(Measure::Lost), _) => format!("{records} acknowledged, and then lost"),
        (Symptom::Records(Measure::Refused), _) => {
            let calls = count(amounts.of(symptom), "send() call");
            match amounts.of(Symptom::Unsent) {
                0 => format!("{calls} refused so far"),
                unsent => format!(
                    "{calls} refused and {} unsent so far",
                    count(unsent, "record")
                ),
            }
        }
        (Symptom::Records(measure), _) => format!("{records} {} so far", measure.label()),
        (Symptom::Unsent, _) => {
            format!("the application cannot keep its rate, with {records} unsent so far")
        }
        (Symptom::Stuck, _) => format!("{records} stuck without an acknowledgement"),
        (Symptom::Ending(hazard), _) if symptom.measure().is_none() => {
            let threat = amounts
                .ending
                .threats(hazard)
                .find(|it| it.subject == victim);
            threat
                .map_or(hazard.into(), |it| it.text.as_str())
                .to_owned()
        }
        (Symptom::Warning(kind), _) => {
            let mut warnings = insight.warnings().all().iter();
            let index = warnings.position(|it| it.kind() == Some(kind) && it.subject == victim);
            index
                .map_or(kind.name(), |it| insight.warnings().headline(it))
                .to_owned()
        }
        (_, Subject::Producer(producer)) => {
            let latency = insight.record_latency(simulation, [producer]);
            let longest = latency
                .quantile(1.0)
                .unwrap_or(SimSpan::ZERO)
                .max(latency.backlog.max);
            let name = names::producer(simulation.config(), producer);
            format!(
                "records of `{name}` have waited for up to {}",
                number::span(longest)
            )
        }
        (_, Subject::Group(group)) => {
            let lag = count(
                insight
                    .accounts(simulation)
                    .lag(&insight.groups()[group.index()])
                    .unwrap_or(0),
                "record",
            );
            format!(
                "group `{}` is {lag} behind",
                names::group(simulation.config(), group)
            )
        }
        _ => "an expectation fails".to_owned(),
    }
}
