//! Decides between the limits that may hold a producer back, by replaying the run with each of them
//! relaxed.

use std::cmp::Reverse;

use super::Replayer;
use super::fixes::{FixVerdict, Score, Trial};
use crate::compact::Sort;
use crate::experiment::fix::limits::{Limit, is_about_limit};
use crate::insight::diagnosis::triage::Problem;
use crate::insight::diagnosis::why::Explanation;
use crate::session::Session;
use crate::sim::ids::ProducerIndex;

/// With this gain, no other limit needs to be tried. Four times the capacity can give 0.75.
const DECISIVE: f64 = 0.7;
/// The least gain in throughput that is not a matter of timing.
const THROUGHPUT_MIN: f64 = 0.05;
/// The same for the harm, which varies more.
const RELIEF_MIN: f64 = 0.25;

/// What the replays say about the limit behind a problem.
#[derive(Clone, Debug, Default)]
pub(crate) enum Bottleneck {
    /// The problem has another kind of cause, or the budget did not cover the replays.
    #[default]
    Untested,
    /// The limit that its chain names makes no difference, and neither does any other.
    Unconfirmed,
    Found(Box<Binding>),
}

/// The limit that binds, and the replay in which it is relaxed.
#[derive(Clone, Debug)]
pub(crate) struct Binding {
    pub(crate) limit: Limit,
    pub(crate) trial: Trial,
    /// Another limit whose replay gains a quarter or more.
    pub(crate) second: Option<Limit>,
    victims: Vec<ProducerIndex>,
}

/// From 0 to 1: the share of the harm that a replay prevents, or else of its throughput that the
/// original run lacked.
fn gain(left: f64, throughput: f64) -> f64 {
    let relief = Some(1.0 - left).filter(|&it| RELIEF_MIN <= it);
    let speedup = Some(1.0 - 1.0 / throughput).filter(|&it| THROUGHPUT_MIN <= it);
    relief.unwrap_or(0.0).max(speedup.unwrap_or(0.0))
}

impl Bottleneck {
    pub(crate) fn binding(&self) -> Option<&Binding> {
        match self {
            Self::Found(it) => Some(it),
            _ => None,
        }
    }

    /// Whether both are one limit of one producer, or one that all producers share.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        self.binding()
            .zip(other.binding())
            .is_some_and(|(one, two)| {
                let has_victim = one.victims.iter().any(|it| two.victims.contains(it));
                one.limit.mechanism.is_like(two.limit.mechanism)
                    && (has_victim || one.limit.shared().is_some())
            })
    }

    /// Corrects a chain that blames some limit for harm to one of its victims.
    pub(super) fn correct(
        &self,
        cause: &mut Explanation,
        mut harmed: impl Iterator<Item = ProducerIndex>,
        run: &Session,
    ) {
        if let Some(Binding { limit, victims, .. }) = self.binding()
            && let Some(victim) = harmed.find(|it| victims.contains(it))
            && is_about_limit(cause)
        {
            *cause = run.with_limit(cause, limit, victim);
        }
    }
}

impl Replayer<'_> {
    /// Relaxes the suspects in their order, until one is decisive.
    pub(super) fn bottleneck(&mut self, problem: &Problem) -> Bottleneck {
        let lead = problem.lead();
        let mut tested: Vec<(f64, Limit, Trial)> = Vec::new();
        for limit in self.run.suspect_limits(lead) {
            let Some(trial) = self.probe(problem, lead, limit.relaxation.clone()) else {
                continue;
            };
            if trial.verdict == FixVerdict::Untested {
                return Bottleneck::Untested;
            }

            let Score {
                left, throughput, ..
            } = trial.score;
            let gain = gain(left as f64 / 1e3, throughput);
            tested.push((gain, limit, trial));
            if DECISIVE <= gain {
                break;
            }
        }

        tested.stable_sort_by_key(|it| Reverse((1e3 * it.0) as u64));
        let has_chain = lead.main().cause.mechanisms().next().is_some();
        let mut best_first = tested.into_iter();
        match best_first.next() {
            Some((gain, limit, trial)) if gain > 0.0 => Bottleneck::Found(Box::new(Binding {
                limit,
                trial,
                second: best_first.find(|it| RELIEF_MIN <= it.0).map(|it| it.1),
                victims: lead.whole().producers().collect(),
            })),
            Some(_) if has_chain => Bottleneck::Unconfirmed,
            _ => Bottleneck::Untested,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::gain;

    #[test]
    fn a_gain_is_the_larger_of_the_relief_and_the_speedup_beyond_noise() {
        for (left, throughput, expected) in [
            // A mild overload is cured, and a heavy one only goes faster.
            (0.0, 1.1, 1.0),
            (1.0, 4.0, 0.75),
            (0.75, 1.0, 0.25),
            (0.76, 1.05, 0.0),
            (1.0, 0.5, 0.0),
            (1.0, 0.0, 0.0),
        ] {
            assert!(
                (gain(left, throughput) - expected).abs() < 1e-9,
                "{left} {throughput}"
            );
        }
    }
}
