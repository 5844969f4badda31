//! Corrects the causal chains whose root the replays have refuted.

use super::Replayer;
use super::causes::Attribution;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::diagnosis::why::{Diagnosis, Explanation, Link, Mechanism};
use crate::insight::observation::events::action;
use crate::session::faults;
use crate::text::strings::escaped;

/// A diagnosis, with its causes as revised by the replays.
#[derive(Clone, Debug)]
pub(crate) struct Revised {
    pub(crate) harm: Diagnosis,
    pub(crate) explained: Explained,
}

#[derive(Clone, Debug)]
pub(crate) struct Explained {
    pub(crate) cause: Explanation,
    pub(crate) attribution: Attribution,
}

impl Explained {
    /// The end of a warning's chain, unless the chain only restates the warning.
    pub(crate) fn root(&self) -> Option<&Link> {
        let links = self.cause.links();
        links
            .last()
            .filter(|_| links.len() > 1 || self.attribution.fault.is_some())
    }
}

impl Replayer<'_> {
    pub(super) fn fault_of(&self, explanation: &Explanation) -> Option<usize> {
        faults::find(&self.faults, explanation.command()?)
    }

    /// A diagnosis whose fault has changed joins one with that fault, or gets a new chain.
    pub(super) fn revise(&self, symptom: Symptom, attributions: &[Attribution]) -> Vec<Revised> {
        let all = self
            .run
            .insight()
            .diagnoses()
            .all()
            .into_iter()
            .filter(|it| Symptom::Records(it.harm.measure()) == symptom)
            .zip(attributions.iter().copied());
        let (kept, moved): (Vec<_>, Vec<_>) =
            all.partition(|(harm, to)| self.fault_of(&harm.cause) == to.fault);
        let revised = |harm: &Diagnosis, cause, attribution| Revised {
            harm: harm.clone(),
            explained: Explained { cause, attribution },
        };
        let mut result: Vec<_> = kept
            .into_iter()
            .map(|(harm, to)| revised(harm, harm.cause.clone(), to))
            .collect();
        for (harm, to) in moved {
            let is_same = |other: &&mut Revised| {
                other.explained.attribution.fault == to.fault && is_similar(&other.harm, harm)
            };
            match result.iter_mut().find(is_same) {
                Some(other) => other.harm.absorb(harm),
                None => result.push(revised(harm, self.mechanism(harm, to.fault), to)),
            }
        }
        result
    }

    /// The causal chain of the same harm in a replay, if it ends at this fault there.
    fn mechanism(&self, harm: &Diagnosis, fault: Option<usize>) -> Explanation {
        let unfixed = self
            .outcomes
            .iter()
            .filter(|(it, _)| it.only_omits_faults());
        let candidates = unfixed.flat_map(|(_, outcome)| &outcome.diagnoses);
        let seen =
            candidates.filter(|it| is_similar(it, harm) && self.fault_of(&it.cause) == fault);
        match seen.max_by_key(|it| it.records) {
            Some(seen) => seen
                .cause
                .generalized()
                .followed_by(self.found_by_replay(fault)),
            None => self.redirected(&harm.cause, fault),
        }
    }

    /// The cause that a symptom has in a replay without other faults, if it ends at this one there.
    pub(super) fn seen_cause(&self, symptom: Symptom, fault: Option<usize>) -> Option<Explanation> {
        let unfixed = self
            .outcomes
            .iter()
            .filter(|(it, _)| it.only_omits_faults());
        let findings = unfixed
            .flat_map(|(_, it)| &it.findings)
            .filter(|it| it.symptom == symptom);
        let parts = findings
            .flat_map(|it| &it.parts)
            .filter(|it| self.fault_of(&it.cause) == fault);
        Some(parts.max_by_key(|it| it.amount)?.cause.generalized())
    }

    /// The links that are not refuted, and then the fault.
    fn redirected(&self, cause: &Explanation, fault: Option<usize>) -> Explanation {
        match cause.command() {
            Some(_) => self.found_by_replay(fault),
            None => cause.followed_by(self.found_by_replay(fault)),
        }
    }

    pub(super) fn found_by_replay(&self, fault: Option<usize>) -> Explanation {
        let Some(fault) = fault.map(|it| &self.faults[it]) else {
            return Explanation::default();
        };
        let text = match fault.steps() {
            [command] => action::words(command, self.run.simulation().config()),
            _ => None,
        };
        let text = text.unwrap_or_else(|| escaped(&fault.line));
        let link = Link::new(Some(fault.at), format!("{text} (found by replay)"));
        Explanation::default().after(Mechanism::Detail, link)
    }

    pub(super) fn explain(&self, cause: &Explanation, attribution: Attribution) -> Explained {
        let cause = if self.fault_of(cause) == attribution.fault {
            cause.clone()
        } else {
            self.redirected(cause, attribution.fault)
        };
        Explained { cause, attribution }
    }
}

/// Whether two diagnoses have the same harm and at least one producer in common.
fn is_similar(one: &Diagnosis, other: &Diagnosis) -> bool {
    one.harm == other.harm && one.producers.iter().any(|it| other.producers.contains(it))
}
