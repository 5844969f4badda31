//! Names whom a problem harms, and from when.

use crate::compact::push_new;
use crate::insight::comparison::Measure;
use crate::insight::names;
use crate::insight::triage::{Finding, SymptomPart};
use crate::insight::warning::Subject;
use crate::session::Session;
use crate::session::faults::addressed;
use crate::text::strings::escaped;

/// Such as `checkout, from 50.0 s`, escaped.
pub(super) fn of(finding: &Finding, session: &Session) -> Option<String> {
    let simulation = session.simulation();
    let config = simulation.config();
    let parts = || [finding.main()].into_iter().chain(addressed(finding));
    let mut all = Vec::new();
    for victim in parts().flat_map(|it| &it.victims) {
        let name = match *victim {
            Subject::Producer(it) => names::service_of(simulation, it).to_owned(),
            Subject::Group(it) => format!("group {}", names::group(config, it)),
            Subject::Topic(it) => format!("topic {}", names::topic(config, it)),
            Subject::Broker(it) => format!("broker {}", names::broker(config, it)),
            Subject::Run => continue,
        };
        push_new(&mut all, escaped(&name));
    }
    let names = match &all[..] {
        [] => return None,
        [one] => one.clone(),
        [one, other] => format!("{one} and {other}"),
        [one, others @ ..] => format!("{one} and {} more", others.len()),
    };
    // A warning about consumers is raised only after they have stalled for a while.
    let start = |part: &SymptomPart| match part.cause.command() {
        Some((at, _)) if finding.symptom.measure() == Some(Measure::PeakLag) => at.min(part.first),
        _ => part.first,
    };
    // A stall that no sample has explained has no known start.
    Some(
        match parts().map(start).min().filter(|&it| it < session.now()) {
            Some(start) => format!("{names}, from {:.1} s", start.as_seconds()),
            None => names,
        },
    )
}
