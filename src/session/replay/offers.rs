//! Lists the what-if replays, without a fault or with a fix, that the dashboard offers beside an
//! explanation. Listing them runs no replay.

use super::faults::Fault;
use crate::compact::Sort;
use crate::insight::fix::{self, Fix};
use crate::insight::warning::{Subject, Warning};
use crate::insight::why::Chain;
use crate::session::Session;
use crate::sim::ids::ProducerIndex;

/// One offer for each selection key.
const OFFERS_MAX: usize = 5;
/// The most faults that are offered, unless the fixes leave more keys free.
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
        let setup = self.spec.scenario.setup();
        let mut diagnoses = self.insight.diagnoses().all();
        diagnoses.retain(|it| only.is_none_or(|producer| it.producers.contains(&producer)));
        let is_concerned = |warning: &&Warning| match (warning.subject, only) {
            (Subject::Producer(subject), Some(producer)) => subject == producer,
            _ => true,
        };
        let warnings = self.insight.warnings();
        let for_harm = fix::for_harm(diagnoses.into_iter(), warnings, setup).into_iter();
        let active = warnings.active().filter(is_concerned);
        let proposals = for_harm
            .map(|(fix, _)| fix)
            .chain(active.flat_map(|it| fix::for_warnings(&[it], setup)));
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
