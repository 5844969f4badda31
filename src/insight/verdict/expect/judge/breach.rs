//! What each failed expectation is about, so that a report can lead with the harm behind it.

use super::proof::outcomes_of;
use super::{Judge, State};
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::verdict::expect::expectation::Check;
use crate::sim::time::SimSpan;

#[derive(Clone, Debug)]
pub(crate) struct Breach {
    pub(crate) concern: Concern,
    /// [`Subject::Ledger`] stands for all producers.
    pub(crate) subjects: Vec<Subject>,
}

#[derive(Clone, Debug)]
pub(crate) enum Concern {
    Outcomes(Vec<RecordOutcome>),
    /// The delivered share, and whether records that were never sent have lowered it.
    Undelivered {
        has_unsent: bool,
    },
    /// A producer's latency, with the value that was too high.
    Latency(SimSpan),
    /// Any other metric, such as a rate or lag.
    Other,
}

impl Judge {
    /// Without the expectations of a lesson, which require its harm.
    pub(crate) fn breaches(&self) -> Vec<Breach> {
        let of_records = |outcomes, producer: Option<_>| Breach {
            concern: Concern::Outcomes(outcomes),
            subjects: vec![producer.map_or(Subject::Ledger, Subject::ProducerLedger)],
        };
        let mut breaches = Vec::new();
        for (index, expectation) in self.expectations.iter().enumerate() {
            if expectation.is_lesson || !self.judgements[index].fails_as_written() {
                continue;
            }
            if let State::Limit(state) = &self.states[index] {
                breaches.extend_from_slice(&state.breaches);
                continue;
            }
            breaches.extend(match (&self.states[index], &expectation.check) {
                (State::Metric(state), _) => state.breach(),
                (_, Check::No { outcomes, only }) => Some(of_records(outcomes.clone(), *only)),
                (_, Check::Event(check)) if check.at_least == 0 => {
                    Some(of_records(outcomes_of(&check.event), check.producer))
                }
                _ => None,
            });
        }
        breaches
    }
}
