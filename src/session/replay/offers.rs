//! The replays that the dashboard offers beside an explanation. Finding them runs none.

use super::faults::Fault;
use crate::compact::Sort;
use crate::insight::fix::{self, Fix};
use crate::insight::warning::{Subject, Warning};
use crate::insight::why::Chain;
use crate::session::Session;
use crate::sim::ids::ProducerIndex;

/// One for each key.
const OFFERS_MAX: usize = 5;
/// Faults that are offered at most, unless fixes leave more keys free.
const FAULTS_MAX: usize = 3;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Offer {
    Without(Fault),
    Try(Fix),
}

impl Session {
    /// The faults at which these chains end, other faults before them, and the fixes for the harm
    /// and the active warnings of one producer or of all.
    pub(crate) fn offers(&self, chains: &[Chain], only: Option<ProducerIndex>) -> Vec<Offer> {
        // Leaving out a challenge's fault would win it.
        if chains.is_empty() || self.challenge().is_some() {
            return Vec::new();
        }
        let setup = self.scenario.setup();
        let mut diagnoses = self.insight.diagnoses().all();
        diagnoses.retain(|it| only.is_none_or(|producer| it.producers.contains(&producer)));
        diagnoses.stable_sort_by_key(|it| it.harm.measure());
        let is_concerned = |warning: &&Warning| match (warning.subject, only) {
            (Subject::Producer(subject), Some(producer)) => subject == producer,
            _ => true,
        };
        let warnings = self.insight.warnings().active().filter(is_concerned);
        let proposals = (diagnoses.iter().flat_map(|it| fix::for_harm(it, setup)))
            .chain(warnings.flat_map(|it| fix::for_warning(it, setup)));
        let mut fixes = Vec::new();
        for fix in proposals.map(Offer::Try).take(4 * OFFERS_MAX) {
            if !fixes.contains(&fix) {
                fixes.push(fix);
            }
        }
        let roots: Vec<_> = chains.iter().filter_map(|chain| chain.last()?.at).collect();
        let mut faults = self.applied_faults();
        faults.reverse();
        faults.stable_sort_by_key(|fault| {
            roots
                .iter()
                .position(|&at| fault.acts_at(at))
                .unwrap_or(usize::MAX)
        });
        faults.truncate(FAULTS_MAX.max(OFFERS_MAX.saturating_sub(fixes.len())));
        let offers = faults.into_iter().map(Offer::Without).chain(fixes);
        offers.take(OFFERS_MAX).collect()
    }
}
