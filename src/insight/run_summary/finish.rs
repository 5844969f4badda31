//! Ends a run. The last verdicts need its summary.

use super::RunSummary;
use crate::insight::Insight;
use crate::insight::expect::judge::Judge;
use crate::insight::expect::judge::blind_spots::Applied;
use crate::insight::real_clients::Contents;
use crate::sim::Simulation;
use crate::sim::command::operation::Step;
use crate::sim::command::{BrokerFault, Command};

impl Insight {
    /// Ends the run: reads the engine a last time and decides every pending expectation.
    pub fn finish(&mut self, simulation: &Simulation) {
        self.finish_with(simulation, None, None);
    }

    /// [`Insight::finish`], with the comparison of real clients' records. `settled` has the
    /// verdicts, if a copy of the run has reached them.
    pub(crate) fn finish_with(
        &mut self,
        simulation: &Simulation,
        contents: Option<&Contents>,
        settled: Option<Judge>,
    ) {
        self.views.update(simulation);
        self.check_up(simulation);
        self.diagnose(simulation);
        self.read_end(simulation);
        if simulation.next_timeline_command().is_none() {
            self.judge
                .close_open_windows(&self.sampler, simulation.now());
        }
        self.audit = self.ledger.audit(simulation);
        if let Some(judge) = settled {
            self.judge = judge;
            return;
        }

        self.with_judge(simulation, contents, |judge, records, insight| {
            judge.finish(records, &insight.views.groups, &insight.monitor);
        });
        let mut judge = self.judge.clone();
        let figures = || RunSummary::of(simulation, self).into_final_figures();
        let figures = (!self.is_trial).then_some(figures);
        let commands = Applied {
            last: self.applied_steps().map(|(at, _)| at).max(),
            has_crash: self.applied_steps().any(|(_, step)| {
                matches!(
                    step,
                    Step::Command(Command::Broker(_, BrokerFault::Kill { .. }))
                )
            }),
        };
        judge.conclude(self.records(simulation, contents), commands, figures);
        self.judge = judge;
    }
}
