//! Lists the what-if replays, without a fault or with a fix, that the dashboard offers beside an
//! explanation. Listing them runs no replay.

use crate::compact::Sort;
use crate::experiment::fix::Fix;
use crate::insight::diagnosis::triage::{ProblemHarm, Triage};
use crate::insight::diagnosis::why::Chain;
use crate::session::Session;
use crate::session::faults::{self, Fault};
use crate::sim::ids::ProducerIndex;

/// One offer for each selection key.
const OFFERS_MAX: usize = 5;
/// The most faults that are offered, unless the fixes leave more keys free.
const FAULTS_MAX: usize = 3;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Offer {
    Without(Fault),
    Try(Box<Fix>),
}

impl Session {
    /// The faults at which these chains end, other faults before them, and the fixes for the
    /// problems of one producer or of all.
    pub(crate) fn offers(&self, chains: &[Chain], only: Option<ProducerIndex>) -> Vec<Offer> {
        // Leaving out a challenge's fault would win it.
        if chains.is_empty() || self.challenge().is_some() {
            return Vec::new();
        }
        let mut faults = self.suspect_faults();
        let triage = Triage::of(self.simulation(), self.insight(), None);
        let is_concerned = |harm: &&ProblemHarm| {
            only.is_none_or(|selected| {
                harm.parts.iter().any(|part| {
                    part.producers().next().is_none() || part.producers().any(|it| it == selected)
                })
            })
        };
        let proposals = triage
            .leads()
            .filter(is_concerned)
            .flat_map(|it| self.proposals(it, &faults::behind(&faults, it)))
            .filter(|it| !it.changes.is_empty());
        let mut fixes = Vec::new();
        for fix in proposals
            .map(|it| Offer::Try(Box::new(it)))
            .take(4 * OFFERS_MAX)
        {
            if !fixes.contains(&fix) {
                fixes.push(fix);
            }
        }
        let roots: Vec<_> = chains.iter().filter_map(|chain| chain.last()?.at).collect();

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
