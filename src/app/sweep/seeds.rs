//! The runs of `kdrill run --seeds`, which are a sweep of one cell.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::results::Outcome;
use super::runner::Runner;
use super::subject::Subject;
use crate::app::batch::pool::{self, Pool};
use crate::app::batch::progress::Progress;
use crate::app::{refuse, unwritten};
use crate::os::Exit;
use crate::report::seeds::Seeds;
use crate::scenario::Scenario;
use crate::sim::config::Arrival;
use crate::sim::time::SimTime;

/// Runs a scenario up to `until` with `count` seeds, which begin with its own.
pub(crate) fn run(
    scenario: Scenario,
    count: u32,
    until: SimTime,
    stop: &Arc<AtomicBool>,
) -> Result<Seeds, Exit> {
    let subject = Subject::of_seeds(scenario, count, until).map_err(refuse)?;
    let runner = Runner::new(subject, None);
    let pool = Pool {
        jobs: pool::jobs(None),
        stop,
    };
    let mut progress = Progress::new(count.into());
    let recorded = runner.run(pool, None, |done| progress.show(done, 0));
    recorded.map_err(unwritten)?;
    if !runner.is_complete() {
        return Err(runner.stopped(None));
    }

    let plan = &runner.subject.plan;
    let mut loads = runner
        .subject
        .base
        .config
        .producers
        .iter()
        .flat_map(|it| &it.loads)
        .peekable();
    let mut seeds = Seeds {
        count,
        first: plan.seed(0),
        is_evenly_paced: loads.peek().is_some() && loads.all(|it| it.arrival != Arrival::Poisson),
        ..Seeds::default()
    };
    for record in runner.results().records(plan) {
        match record.outcome {
            Outcome::Failed | Outcome::Invalid => seeds.failed.push(record.seed),
            Outcome::Inconclusive => seeds.inconclusive.push(record.seed),
            Outcome::Held if record.caveats.is_empty() => {}
            Outcome::Held => seeds.with_caveat = seeds.with_caveat.or(Some(record.seed)),
        }
    }
    Ok(seeds)
}
