//! Describes harm in sentences: the amount of a symptom, and what a problem did to whom.

use std::cmp::Reverse;

use crate::compact::{Sort, push_new};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, Problem, ProblemHarm, Symptom};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::hazard::Hazard;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::insight::run_summary::RunSummary;
use crate::session::Session;
use crate::text::number::{self, plural};
use crate::text::strings::{append, escaped, listed};

/// The most harms, and the most victims of one, that a headline names.
const NAMED_MAX: usize = 3;

/// The name of a symptom in JSON.
pub(super) fn name(symptom: Symptom) -> &'static str {
    match symptom {
        Symptom::Records(measure) => measure.label(),
        Symptom::Unsent => Measure::Unsent.label(),
        Symptom::Stuck => "stuck",
        Symptom::Late => Measure::Late.label(),
        Symptom::Backlogged => Measure::Backlogged.label(),
        Symptom::Ending(hazard) => hazard.into(),
        Symptom::Expectations => "expectations",
        Symptom::Warning(kind) => kind.name(),
    }
}

/// An amount with its unit.
pub(super) fn value(symptom: Symptom, amount: u64) -> String {
    match symptom {
        Symptom::Warning(WarningKind::SkewedPartitions) => {
            format!("{:.1} times", 1.0 + amount as f64 / 100.0)
        }
        Symptom::Warning(kind) if kind != WarningKind::OffsetsSkipped => {
            format!("{} s", number::count(amount))
        }
        Symptom::Ending(Hazard::MovedKeys) => format!("{amount}%"),
        _ => number::count(amount),
    }
}

/// `3,172 records fail`.
pub(super) fn clause(symptom: Symptom, amount: u64) -> String {
    clause_after("", symptom, amount)
}

/// [`clause`] for the amount in a coarse copy.
pub(super) fn rough_clause(symptom: Symptom, amount: u64) -> String {
    clause_after(number::ABOUT, symptom, number::rough(amount))
}

fn clause_after(prefix: &str, symptom: Symptom, amount: u64) -> String {
    let [name, value] = [
        name(symptom).to_owned(),
        prefix.to_owned() + &value(symptom, amount),
    ];
    let count = |amount, noun| prefix.to_owned() + &count(amount, noun);
    let be = plural(amount.max(1), "is", "are");
    let fail = plural(amount.max(1), "fails", "fail").to_owned();
    let (noun, verb) = match symptom {
        Symptom::Warning(WarningKind::OffsetsSkipped) => ("offset", format!("{be} skipped")),
        Symptom::Warning(WarningKind::ReadersWaitForTransaction) if amount == 0 => {
            return "readers do not wait".to_owned();
        }
        Symptom::Warning(_) if amount == 0 => return format!("there is no `{name}` warning"),
        Symptom::Warning(WarningKind::SkewedPartitions) => {
            return format!("the busiest partition gets {value} the mean");
        }
        Symptom::Warning(WarningKind::ReadersWaitForTransaction) => {
            return format!("readers are blocked for over {value}");
        }
        Symptom::Warning(_) => return format!("the `{name}` warning lasts for {value}"),
        Symptom::Ending(Hazard::MovedKeys) => return format!("{value} of the keys move"),
        Symptom::Ending(Hazard::FillingDisk) => ("disk", format!("{be} filling up")),
        Symptom::Ending(_) if amount == 0 => return format!("there is no {name}"),
        Symptom::Ending(_) => {
            return format!("the run ends with a {name} of {}", count(amount, "record"));
        }
        Symptom::Expectations => ("expectation", fail),
        Symptom::Records(Measure::Failed) => ("record", fail),
        Symptom::Records(Measure::Refused) => ("send() call", format!("{be} {name}")),
        Symptom::Unsent if amount == 0 => return "every record is sent".to_owned(),
        Symptom::Unsent => ("record", format!("{be} never sent")),
        _ => ("record", format!("{be} {name}")),
    };

    match amount {
        0 => format!("no {noun} {verb}"),
        _ => format!("{} {verb}", count(amount, noun)),
    }
}

/// What the victims did or suffered. `None` for what only its own message describes.
fn predicate(harm: &ProblemHarm, summary: &RunSummary) -> Option<String> {
    let records = count(harm.amount, "record");
    let acknowledged = count(harm.amount, "acknowledged record");
    let value = value(harm.symptom, harm.amount);
    let of_groups = |measure| {
        let measures = &summary.triage.amounts.summary;
        let victims = harm.whole().victims.into_iter();
        let lag = victims
            .filter_map(|it| match it {
                Subject::Group(group) => measures.of_group(measure, group),
                _ => None,
            })
            .reduce(f64::max);
        count(lag.map_or(harm.amount, |it| it as u64), "record")
    };

    Some(match harm.symptom {
        Symptom::Records(Measure::Lost) => format!("lost {acknowledged}"),
        Symptom::Records(Measure::Refused) => {
            format!("had {} refused", count(harm.amount, "send() call"))
        }
        Symptom::Records(Measure::Abandoned) => format!("abandoned {records} at exit"),
        Symptom::Records(Measure::Aborted) => format!("had {acknowledged} aborted"),
        Symptom::Records(Measure::Duplicated) => format!("duplicated {records}"),
        Symptom::Records(Measure::Reordered) => format!("wrote {records} out of order"),
        Symptom::Records(_) => format!("failed to deliver {records}"),
        Symptom::Unsent => format!("never sent {records}"),
        Symptom::Stuck => format!("had {records} pending for over 5 s at the end"),
        Symptom::Late => format!("had {}", count(harm.amount, "late record")),
        Symptom::Backlogged => format!("passed {records} to send() late"),
        Symptom::Ending(Hazard::RisingLag) => {
            format!("ended with a rising lag of {}", of_groups(Measure::Lag))
        }
        Symptom::Warning(WarningKind::LagGrows | WarningKind::RebalanceStalls) => {
            format!("fell up to {} behind", of_groups(Measure::PeakLag))
        }
        Symptom::Warning(WarningKind::OffsetsSkipped) => {
            format!("skipped {}", count(harm.amount, "offset"))
        }
        Symptom::Warning(WarningKind::ReadersWaitForTransaction) => {
            let wait = Measure::ReadersBlocked.text(summary.value(Measure::ReadersBlocked));
            format!("waited up to {wait} for an open transaction")
        }
        Symptom::Warning(WarningKind::NoGroupCoordinator) => {
            format!("had no coordinator to commit offsets to for {value}")
        }
        Symptom::Warning(WarningKind::SkewedPartitions) => {
            format!("had {value} the mean load on one partition")
        }
        Symptom::Warning(WarningKind::SplitKeys | WarningKind::MixedHashing) => {
            let keys = Some(summary.count(Measure::SplitKeys)).filter(|&it| it > 0)?;
            format!("had {} split over several partitions", count(keys, "key"))
        }
        Symptom::Ending(_) | Symptom::Warning(_) | Symptom::Expectations => return None,
    })
}

/// ``Producers `web` and `job` ``, escaped.
fn victims(harm: &ProblemHarm, session: &Session) -> Option<String> {
    let simulation = session.simulation();
    let config = simulation.config();
    let mut noun = "";
    let mut all = Vec::new();
    for victim in harm.whole().victims {
        let name;
        (noun, name) = match victim {
            Subject::Producer(it) => (
                "Producer",
                format!("`{}`", names::service_of(simulation, it)),
            ),
            Subject::Group(it) => ("Group", format!("`{}`", names::group(config, it))),
            Subject::Topic(it) => ("Topic", format!("`{}`", names::topic(config, it))),
            Subject::Broker(it) => ("Broker", names::broker(config, it)),
            Subject::Run => return None,
        };
        push_new(&mut all, escaped(&name));
    }

    all.stable_sort_by_key(String::clone);
    let suffix = plural(all.len() as u64, "", "s");
    if all.len() > NAMED_MAX {
        let more = format!("{} more", all.len() - 1);
        all.splice(1.., [more]);
    }
    Some(format!("{noun}{suffix} {}", joined(&all)))
}

pub(super) fn joined(items: &[String]) -> String {
    listed(&items.iter().map(String::as_str).collect::<Vec<_>>(), "and")
}

/// Sentences on whom a problem harmed, and how. It is empty if the message of a warning or
/// hazard describes the problem. Delays beside worse harm are left to the summary,
/// unless they have further victims.
pub(super) fn headline(problem: &Problem, session: &Session, summary: &RunSummary) -> String {
    let lead = problem.lead();
    let is_stated = |harm: &&ProblemHarm| match harm.symptom {
        symptom if symptom == lead.symptom => true,
        Symptom::Stuck => false,
        symptom => symptom.class() < Class::Delay || symptom == Symptom::Ending(Hazard::RisingLag),
    };
    let described = |harm| Some((victims(harm, session)?, predicate(harm, summary)?));
    if matches!(lead.symptom, Symptom::Ending(_)) || described(lead).is_none() {
        return String::new();
    }

    let mut sentences: Vec<(String, Vec<String>)> = Vec::new();
    let named = lead.whole().victims;
    let delays_others = |harm: &ProblemHarm| {
        harm.symptom == Symptom::Late && harm.whole().victims.iter().any(|it| !named.contains(it))
    };
    let harms = problem.harms.iter();
    let mut stated: Vec<_> = harms
        .filter(|it| is_stated(it) || delays_others(it))
        .collect();
    stated[1..].stable_sort_by_key(|it| (!is_stated(it), Reverse(it.amount)));
    for (subject, predicate) in stated.into_iter().filter_map(described).take(NAMED_MAX) {
        match sentences.iter_mut().find(|(known, _)| *known == subject) {
            Some((_, predicates)) => push_new(predicates, predicate),
            None => sentences.push((subject, vec![predicate])),
        }
    }

    let mut text = String::new();
    for (subject, predicates) in sentences.into_iter().take(2) {
        append(
            &mut text,
            format_args!("{subject} {}. ", joined(&predicates)),
        );
    }
    text.trim_end().to_owned()
}
