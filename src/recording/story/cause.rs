//! The captions of a demo that say why: the links of a problem's chain, each once it is true.

use super::outcome::sentence;
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::diagnosis::why::{Explanation, Link, Mechanism};
use crate::insight::observation::names;
use crate::sim::command::{Command, LinkFault};
use crate::sim::time::SimTime;
use crate::tui::scene::Scene;

/// A cause has further links only while it has fewer characters than this.
const CAUSE_CHARS_MAX: usize = 150;

/// Why a problem arises.
pub(super) struct Cause<'a> {
    pub(super) problem: &'a TestedProblem,
    /// Whether it leaves its first link to the caption of the harm to records.
    pub(super) is_split: bool,
    /// Whether an earlier caption has named a trigger.
    pub(super) has_trigger: bool,
    /// The symptom, if no step of an episode has shown it.
    pub(super) untold: Option<Symptom>,
}

/// The first link of a harm's chain, as a clause, unless the caption of a full buffer has said it.
pub(super) fn direct(cause: &Explanation) -> Option<&str> {
    let (link, mechanism) = cause.notable().next()?;
    let is_first = cause.links().first() == Some(link);
    (is_first && !has_own_step(mechanism)).then_some(&link.text)
}

const fn has_own_step(mechanism: Mechanism) -> bool {
    use WarningKind::{BufferBound, DiskFull, LagGrows, QueueFull};
    matches!(
        mechanism,
        Mechanism::Condition(BufferBound | QueueFull | LagGrows | DiskFull, _)
            | Mechanism::Overload(_)
    )
}

/// Whether a harmed producer has a connection that takes no further request.
fn is_at_request_limit(scene: &Scene<'_>, problem: &TestedProblem) -> bool {
    let simulation = scene.session.simulation();
    problem.lead().whole().producers().any(|producer| {
        let limit = simulation.client_settings(producer).max_in_flight();
        let view = scene.view(producer);
        view.connections.iter().any(|it| limit <= it.in_flight)
    })
}

/// The usual mechanisms, without the figures of their links, which are of another time.
fn general(scene: &Scene<'_>, mechanism: Mechanism, problem: &TestedProblem) -> Option<String> {
    use WarningKind::{DiskBound, ReadersWaitForTransaction, SkewedPartitions, UnderMinIsr};

    let symptom = problem.lead().symptom;
    let cause = &problem.explained.cause;

    let text = match mechanism {
        Mechanism::Condition(ReadersWaitForTransaction, _) => {
            "a read_committed consumer cannot read past a transaction that is still open"
        }
        Mechanism::Condition(SkewedPartitions, _) if super::outcome::is_of_readers(symptom) => {
            "one consumer has to read the whole hot partition, and the others cannot help it"
        }
        Mechanism::Condition(DiskBound, Subject::Broker(broker)) => {
            let broker = names::broker(scene.config(), broker);
            return Some(format!(
                "records arrive faster than broker {broker} can write them to its disk"
            ));
        }
        Mechanism::AbsentMember => {
            "a consumer that has stopped keeps its partitions until the group removes it"
        }
        Mechanism::Failover => {
            "a silent broker keeps its partitions until `broker.session.timeout.ms` has passed"
        }
        Mechanism::SlowFollower if cause.has(Mechanism::Failover) => {
            "until then, acks=all waits for it"
        }
        Mechanism::Condition(UnderMinIsr, _) => {
            "fewer replicas are in sync than `min.insync.replicas`, so acks=all writes are rejected"
        }
        Mechanism::RoundTrips if cause.is_fault() && is_at_request_limit(scene, problem) => {
            "a connection carries only a few requests at a time, so a slower link carries fewer"
        }
        Mechanism::RoundTrips if cause.is_fault() => {
            "responses come late over the degraded link, if they come at all"
        }
        Mechanism::SlowFollower => "with acks=all, a leader waits for every replica in the ISR",
        Mechanism::RoundTrips if !problem.faults.is_empty() => {
            "a connection carries only a few requests in each round trip, and they hold too few \
             records for this load"
        }
        Mechanism::SlowBroker(_) if !cause.is_fault() => {
            "requests arrive faster than a broker can handle them"
        }
        Mechanism::LinkSaturated => "the load is more than the link to the broker can carry",
        _ => return None,
    };
    Some(text.to_owned())
}

impl Cause<'_> {
    /// The links to tell, from the harm to the root.
    fn links(&self) -> impl Iterator<Item = (&Link, Mechanism)> {
        let cause = &self.problem.explained.cause;
        let symptom = self.problem.lead().symptom;
        let is_limited = matches!(
            cause.command(),
            Some((_, Command::Link(.., LinkFault::Limit(_))))
        );

        let links = cause.notable();
        let links = links.skip(usize::from(self.is_split && direct(cause).is_some()));
        // A full disk has its own caption, so its reason would follow the wrong link.
        let mut follows_full_disk = false;
        let links = links.filter(move |&(_, mechanism)| {
            let is_its_reason = follows_full_disk && mechanism == Mechanism::Reason;
            follows_full_disk = matches!(mechanism, Mechanism::Condition(WarningKind::DiskFull, _));
            !is_its_reason
        });
        links.filter_map(move |(link, mechanism)| match mechanism {
            _ if has_own_step(mechanism) => None,
            Mechanism::Condition(WarningKind::ReadersWaitForTransaction, _) => {
                Some((link, mechanism))
            }
            Mechanism::Condition(kind, _) if symptom == Symptom::Warning(kind) => None,
            // The round trip is the chain's last guess, and other links say more.
            Mechanism::RoundTrips
                if self.problem.is_limit_unconfirmed() || cause.has(Mechanism::Synchronous) =>
            {
                None
            }
            Mechanism::RoundTrips if is_limited => Some((link, Mechanism::LinkSaturated)),
            _ => Some((link, mechanism)),
        })
    }

    /// When the last of its links became true. The time of the first is only that of the diagnosis.
    pub(super) fn since(&self) -> Option<SimTime> {
        let first = self.problem.explained.cause.links().first();
        let links = self.links().filter(|(link, _)| Some(*link) != first);
        links.filter_map(|(link, _)| link.at).max()
    }

    /// The one service that it harms, if others have been affected too, perhaps for another reason.
    fn only_victim<'s>(&self, scene: &Scene<'s>) -> Option<&'s str> {
        let service = |it| names::service_of(scene.session.simulation(), it);
        let part = self.problem.lead().whole();
        let name = service(part.producers().next()?);

        let mut all = scene.history()?.producers.iter();
        let has_others = all.any(|(&it, own)| {
            service(it) != name && own.periods.all().iter().any(|it| !super::is_start_up(it))
        });
        (has_others && part.producers().all(|it| service(it) == name)).then_some(name)
    }

    /// Its links from the root on. A reason stays after the link that it explains.
    pub(super) fn caption(&self, scene: &Scene<'_>) -> Option<String> {
        let mut groups: Vec<Vec<String>> = Vec::new();
        let mut follows_general = false;
        for (link, mechanism) in self.links() {
            match groups.last_mut().filter(|_| mechanism == Mechanism::Reason) {
                // The trigger is the reason for a general mechanism.
                Some(_) if follows_general && self.has_trigger => {}
                Some(group) => group.push(link.text.clone()),
                None => {
                    let general = general(scene, mechanism, self.problem);
                    follows_general = general.is_some();
                    groups.push(vec![general.unwrap_or_else(|| link.text.clone())]);
                }
            }
        }

        let mut clauses = groups.iter().rev().flatten();
        let root = clauses.next()?;
        let mut caption = match self.only_victim(scene) {
            _ if self.problem.is_limit_unconfirmed() => format!("A likely cause is that {root}."),
            Some(name) => format!("For `{name}`, the cause is that {root}."),
            None if self.untold == Some(Symptom::Late) => format!("Records are delayed: {root}."),
            None => format!("Why? {}", sentence(root)),
        };
        for clause in clauses {
            if caption.len() + clause.len() < CAUSE_CHARS_MAX {
                caption = format!("{caption} {}", sentence(clause));
            }
        }
        Some(caption)
    }
}
