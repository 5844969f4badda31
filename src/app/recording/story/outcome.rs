//! The closing captions of a demo: what a run has done to its records, without and with a change.

use crate::insight::events::message::count;
use crate::insight::hazard::Hazard;
use crate::insight::history::{Impact, Track};
use crate::insight::names;
use crate::insight::triage::{Amounts, Symptom, Triage};
use crate::insight::warning::{Subject, WarningKind};
use crate::session::Session;
use crate::session::replay::problem::TestedProblem;
use crate::sim::ids::GroupIndex;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::text::strings::listed;
use crate::tui::panel::lanes::summary::harms::{Harms, Outcome};
use crate::tui::render::scene::Scene;

/// The most kinds of harm that a caption lists.
const HARMS_MAX: usize = 3;
/// Any change of timing can alter the number of harmed records by a tenth.
const SMALLER: f64 = 0.9;

/// A clause with its full stop. Its first letter is a capital, unless a name or setting is first.
pub(super) fn sentence(clause: &str) -> String {
    let word = clause.split(' ').next().unwrap_or_default();
    if word.is_empty() || !word.chars().all(|it| it.is_ascii_lowercase()) {
        return format!("{clause}.");
    }
    format!("{}{}.", word[..1].to_ascii_uppercase(), &clause[1..])
}

/// A latency as its lane has it.
pub(super) fn seconds(seconds: f64) -> String {
    number::span(SimSpan::from_micros((seconds * 1e6) as u64))
}

/// Whether a problem shows as unread records.
pub(super) const fn is_of_readers(symptom: Symptom) -> bool {
    use WarningKind::{LagGrows, ReadersWaitForTransaction};
    matches!(
        symptom,
        Symptom::Ending(Hazard::RisingLag) | Symptom::Warning(LagGrows | ReadersWaitForTransaction)
    )
}

/// Whether a problem is a warning or a threat, and neither harmed nor unread records.
pub(super) const fn has_no_lane(symptom: Symptom) -> bool {
    matches!(symptom, Symptom::Warning(_) | Symptom::Ending(_)) && !is_of_readers(symptom)
}

/// A warning or a threat as it stands in `session`.
pub(super) fn problem(session: &Session, symptom: Symptom, victim: Subject) -> Option<String> {
    let insight = session.insight();
    match symptom {
        Symptom::Ending(hazard) => {
            let amounts = Amounts::new(session.simulation(), insight);
            let threat = amounts
                .ending
                .threats(hazard)
                .find(|it| it.subject == victim);
            Some(threat?.text.clone())
        }
        Symptom::Warning(kind) => {
            let mut warnings = insight.warnings().all().iter();
            let index = warnings.position(|it| it.kind() == Some(kind) && it.subject == victim)?;
            Some(insight.warnings().headline(index).to_owned())
        }
        _ => None,
    }
}

/// What the lanes show of a whole run.
struct Toll {
    /// Such as `9 records lost and 4 failed`.
    harmed: Option<String>,
    /// Their number.
    records: u64,
    /// Such as `some waited for up to 9.2 s`.
    delayed: Option<String>,
    /// Whether a lane still has an impact.
    is_ongoing: bool,
}

impl Toll {
    fn read(scene: &Scene<'_>) -> Option<Self> {
        let history = scene.history()?;
        let harms = Harms::read(scene, history);
        let harms = harms.counts.iter().filter(|it| it.0 != Outcome::Late);
        let clause = |(index, &(outcome, records)): (usize, &(Outcome, u64))| match index {
            0 => format!("{} {}", count(records, "record"), outcome.label()),
            _ => format!("{} {}", number::count(records), outcome.label()),
        };
        let records = harms.clone().map(|it| it.1).sum();
        let clauses: Vec<_> = harms.take(HARMS_MAX).enumerate().map(clause).collect();
        let clauses: Vec<_> = clauses.iter().map(String::as_str).collect();

        let latency = history.latency.peak;
        let latency = latency.map(|it| format!("some waited for up to {}", seconds(it.value)));
        let unread = history.unread.peak.map(|it| {
            let group = names::group(scene.config(), GroupIndex(it.subject as u16));
            format!(
                "`{group}` fell up to {} records behind",
                number::signed_count(it.value)
            )
        });
        let has_impact = |it: &&Track| history.current(&it.periods) != Impact::None;
        Some(Self {
            harmed: (!clauses.is_empty()).then(|| listed(&clauses, "and")),
            records,
            delayed: latency.or(unread),
            is_ongoing: super::tracks(history).iter().any(has_impact),
        })
    }
}

/// The first problem of a run that no lane has.
fn unseen_problem(session: &Session) -> Option<String> {
    let triage = Triage::of(session.simulation(), session.insight(), None);
    let lead = triage.leads().find(|it| has_no_lane(it.symptom))?;
    problem(session, lead.symptom, session.moment_of(lead).victim)
}

/// The last caption of the first run. Without a change to follow, it says what else can be done.
pub(super) fn result(scene: &Scene<'_>, problems: &[TestedProblem], has_change: bool) -> String {
    let Some(toll) = Toll::read(scene) else {
        return String::new();
    };
    let result = match (toll.harmed, toll.delayed) {
        (Some(harmed), _) => format!("The result: {harmed}."),
        (None, Some(delayed)) => format!("No record was lost, but {delayed}."),
        (None, None) => match unseen_problem(scene.session) {
            Some(problem) => format!("No record was lost, but {problem}."),
            None => "Every record was delivered in time.".to_owned(),
        },
    };
    let recovery = toll
        .is_ongoing
        .then_some("The run ends without a recovery.".to_owned());

    let advice = match problems.first() {
        _ if has_change => None,
        None => Some("No change is needed.".to_owned()),
        Some(problem) => {
            let rollback = problem.proposed_fix().map(|it| it.fix.advice());
            let remedy = || problem.advice.first().map(|it| it.advice().to_owned());
            let advice = rollback.or_else(remedy);
            Some(advice.unwrap_or_else(|| "No setting is known to prevent this.".to_owned()))
        }
    };
    let sentences = [recovery, Some(result), advice].into_iter().flatten();
    sentences.collect::<Vec<_>>().join(" ")
}

/// What remains in the second of two runs, as a clause. `is_gain` is whether its aim improved.
pub(in crate::app::recording) fn with_change(
    [before, scene]: &[Scene<'_>; 2],
    is_gain: bool,
) -> String {
    let (Some(before), Some(toll)) = (Toll::read(before), Toll::read(scene)) else {
        return String::new();
    };
    let is_smaller = (toll.records as f64) < SMALLER * before.records as f64;
    let remainder = toll.delayed.or_else(|| unseen_problem(scene.session));

    match (toll.harmed, remainder) {
        (Some(harmed), _) if is_smaller => format!("the harm is smaller: {harmed}"),
        (Some(harmed), _) if is_gain => {
            format!("the problem is eased, but the result is still {harmed}")
        }
        (Some(harmed), _) => format!("the result is {harmed}"),
        (None, Some(remainder)) if toll.is_ongoing => {
            format!("there is still a backlog, and {remainder}")
        }
        (None, Some(remainder)) => format!("every record got through, but {remainder}"),
        (None, None) => "every record got through in time".to_owned(),
    }
}
