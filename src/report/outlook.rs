//! Says what the faults and changes that are still in force at the end of a run will do.

use serde_json::{Value, json};

use super::harms;
use super::model::rounded;
use super::replays::{command, fault_json, sentence_case};
use crate::compact::Sort;
use crate::experiment::replay::outlook::{Continuation, Outlook};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, ProblemHarm, Symptom};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::hazard::Hazard;
use crate::insight::observation::events::message::count;
use crate::session::Session;
use crate::session::faults::{self, Fault, Remainder};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::clock::Clock;
use crate::text::strings::escaped;

/// Harms are dated to the second.
const PRECISION: SimSpan = SimSpan::from_seconds(1);

/// Escaped sentences without full stops.
pub(super) fn sentences(outlook: &Outlook, session: &Session) -> Vec<String> {
    let roll = unfinished_roll(session.simulation().brokers_to_roll());
    roll.into_iter().chain(forecast(outlook, session)).collect()
}

/// A sentence without a full stop, unless a rolling restart has reached all its brokers.
pub(super) fn unfinished_roll(waiting: usize) -> Option<String> {
    let brokers = count(waiting as u64, "broker");
    let reason = "a roll goes on only while all replicas are in sync";
    (waiting > 0).then(|| format!("The run ends with {brokers} still to restart: {reason}"))
}

/// It is empty for a change that was seen to be harmless.
fn forecast(outlook: &Outlook, session: &Session) -> Vec<String> {
    let continuation = outlook.continuation.as_ref();
    let Some(continuation) = continuation.filter(|_| !outlook.faults.is_empty()) else {
        let untested = in_force(&outlook.faults, session.clock())
            .map(|it| format!("{it}, with its later effect untested"));
        return untested.into_iter().collect();
    };

    let harms = continuation.problems.iter().flat_map(|it| &it.harms);
    let Some(worst) = harms.clone().min_by_key(|it| it.symptom.class()) else {
        let mut latent = outlook.faults.clone();
        latent.retain(|it| it.remainder == Remainder::FailsConnections);
        let text = in_force(&latent, session.clock()).map(|it| {
            let until = session.clock().at(continuation.until);
            format!("{it}. Open connections last until {until} at least, but a new one fails")
        });
        return text.into_iter().collect();
    };

    let start = |harm: &ProblemHarm| harm.whole().first.max(session.now());
    // A trend dates back to before it shows.
    let first = harms.filter(|it| {
        !matches!(it.symptom, Symptom::Ending(_)) && start(it) + PRECISION < start(worst)
    });
    let stated = first.min_by_key(|it| start(it)).into_iter().chain([worst]);
    let clauses: Vec<_> = stated.map(|it| clause(it, start(it), session)).collect();

    let causes: Vec<_> = faults::behind(&outlook.faults, worst)
        .into_iter()
        .cloned()
        .collect();
    let mut sentences = Vec::from_iter(
        in_force(&causes, session.clock()).or_else(|| in_force(&outlook.faults, session.clock())),
    );
    sentences.push(format!("If the run continues, {}", clauses.join(", and ")));
    sentences.extend(mechanism(worst));
    sentences.push(format!(
        "To see that, use `--until {:.0}s`",
        continuation.until.as_seconds().ceil()
    ));
    sentences
}

fn in_force(faults: &[Fault], clock: Clock) -> Option<String> {
    let first = sentence_case(&command(faults.first()?, clock));
    Some(match faults {
        [_] => format!("{first} is still in force"),
        [_, second] => format!("{first} and {} are still in force", command(second, clock)),
        _ => format!(
            "{first} and {} more commands are still in force",
            faults.len() - 1
        ),
    })
}

/// It has no amount, because that depends on when the copy stopped.
fn clause(harm: &ProblemHarm, start: SimTime, session: &Session) -> String {
    let name = harms::name(harm.symptom);
    let noun = match (harm.symptom, harm.symptom.measure()) {
        (Symptom::Stuck, _) => Measure::Unsettled.noun(),
        (Symptom::Ending(Hazard::FillingDisk), _) => "a filling disk".to_owned(),
        (Symptom::Ending(_), _) => format!("a {name}"),
        (Symptom::Warning(WarningKind::OffsetsSkipped), _) => Measure::OffsetsSkipped.noun(),
        (_, Some(Measure::PeakLag)) => "growing lag".to_owned(),
        (symptom, Some(measure)) if symptom.class() <= Class::Delay => measure.noun(),
        _ => format!("the warning `{name}`"),
    };

    let victim = harm.main().victims.first().unwrap_or(&Subject::Run);
    let victim = escaped(&victim.label(session.simulation().config()));
    format!("{victim} has {noun} from {}", session.clock().at(start))
}

/// The last link of the chain before its command.
fn mechanism(harm: &ProblemHarm) -> Option<String> {
    let (link, _) = harm.main().cause.notable().next_back()?;
    Some(escaped(&sentence_case(&link.text)))
}

/// `None` if there is nothing to continue the run for.
pub(super) fn json(outlook: &Outlook) -> Option<Value> {
    let continuation = |it: &Continuation| {
        let mut all: Vec<_> = it.problems.iter().flat_map(|it| &it.harms).collect();
        all.stable_sort_by_key(|it| it.whole().first);
        let harm = |it: &&ProblemHarm| {
            json!({
                "symptom": harms::name(it.symptom),
                "from_seconds": rounded(it.whole().first.as_seconds()),
            })
        };
        json!({
            "until_seconds": rounded(it.until.as_seconds()),
            "events": it.events,
            "harms": all.iter().map(harm).collect::<Vec<_>>(),
        })
    };

    if outlook.faults.is_empty() && outlook.continuation.is_none() {
        return None;
    }
    Some(json!({
        "in_force": outlook.faults.iter().map(fault_json).collect::<Vec<_>>(),
        "continued": outlook.continuation.as_ref().map(continuation),
    }))
}
