//! Ends a run in one direction: it completes the measurements, and then judges the expectations.

use std::borrow::Cow;
use std::sync::Arc;

use super::Insight;
use crate::insight::measurement::accounts::{Accounts, Settlement};
use crate::insight::measurement::ending::{self, Ending};
use crate::insight::measurement::trend::Calm;
use crate::insight::observation::real_clients::Contents;
use crate::insight::verdict::expect::judge::Judge;
use crate::sim::Simulation;
use crate::sim::time::SimTime;

/// The measurements that exist only at the end of a run.
#[derive(Debug)]
pub(super) struct Settled {
    at: SimTime,
    ending: Ending,
    settlement: Settlement,
}

/// The results of finishing a run that take time, so that another thread can find them.
pub(crate) struct Conclusion {
    settled: Option<Arc<Settled>>,
    judge: Judge,
}

impl Insight {
    /// Ends the run: reads the engine a last time and decides every pending expectation.
    pub fn finish(&mut self, simulation: &Simulation) {
        self.finish_with(simulation, None, None);
    }

    /// [`Insight::finish`], with the comparison of real clients' records, and the conclusion if a
    /// copy of the run has reached that.
    pub(crate) fn finish_with(
        &mut self,
        simulation: &Simulation,
        contents: Option<&Contents>,
        known: Option<Conclusion>,
    ) {
        self.observe_end(simulation);
        if let Some(conclusion) = known {
            self.settled = conclusion.settled;
            self.judge = conclusion.judge;
            return;
        }

        if !self.is_trial {
            let ending = self.ending(simulation).into_owned();
            self.settled = Some(Arc::new(Settled {
                at: simulation.now(),
                settlement: ending.settle(self.accounts(simulation)),
                ending,
            }));
        }

        self.with_judge(simulation, contents, |judge, records, insight| {
            judge.finish(records, &insight.monitor, &insight.ending(simulation));
        });
    }

    fn observe_end(&mut self, simulation: &Simulation) {
        self.views.update(simulation);
        self.latency
            .by_record
            .read_end(simulation, &self.views.producers);
        self.add_group_accounts(simulation);
        for (view, account) in self.views.groups.iter().zip(&mut self.group_accounts) {
            account.read_end(view, simulation);
        }

        self.check_up(simulation);
        self.diagnose(simulation);
        self.read_end(simulation);
        if simulation.next_timeline_command().is_none() {
            self.judge
                .close_open_windows(&self.sampler, simulation.now());
        }
        self.audit = self.ledger.audit(simulation);
    }

    pub(crate) const fn judge_mut(&mut self) -> &mut Judge {
        &mut self.judge
    }

    /// Whether the expectation with this index would fail if the run ended now, and not merely for
    /// records that still wait.
    pub(crate) fn is_broken(&self, index: usize, simulation: &Simulation) -> bool {
        self.judge.is_broken(index, self.records(simulation, None))
    }

    pub(crate) fn conclusion(&self) -> Conclusion {
        Conclusion {
            settled: self.settled.clone(),
            judge: self.judge.clone(),
        }
    }

    /// `None` for a run that has not ended, or has been continued since.
    fn settled(&self, simulation: &Simulation) -> Option<&Settled> {
        self.settled
            .as_deref()
            .filter(|it| it.at == simulation.now())
    }

    pub(crate) fn accounts<'a>(&'a self, simulation: &'a Simulation) -> Accounts<'a> {
        Accounts {
            simulation,
            views: &self.views,
            ledger: &self.ledger,
            aborted: &self.aborted,
            latencies: &self.latency.by_record,
            groups: &self.group_accounts,
            settlement: self.settled(simulation).map(|it| &it.settlement),
        }
    }

    /// How the run ends, or would end now.
    pub(crate) fn ending(&self, simulation: &Simulation) -> Cow<'_, Ending> {
        if let Some(settled) = self.settled(simulation) {
            return Cow::Borrowed(&settled.ending);
        }
        let accounts = self.accounts(simulation);
        Cow::Owned(Ending::of(accounts, &self.curves, self.calm(simulation)))
    }

    pub(crate) fn calm(&self, simulation: &Simulation) -> Calm {
        ending::calm(simulation, self.applied_commands())
    }
}
