//! The released entry points of `kdrill swarm`, kept for library users.

use std::sync::Arc;

use super::{
    Ending, Exit, Options, Request, ShardOptions, Verdict, draw, execute, judge_plan, judge_run,
};
use crate::scenario::Scenario;

/// Runs the request and prints the results.
pub fn run(request: &Request) -> Exit {
    run_with(request, &ShardOptions::default())
}

/// [`run`] with a results file or a shard, if `shards` names one.
pub fn run_with(request: &Request, shards: &ShardOptions) -> Exit {
    let mut options = Options::default();
    options.shards.clone_from(shards);
    execute(request, &options).unwrap_or_else(|exit| exit)
}

/// Generates, runs and checks the plan for a seed.
pub fn judge(seed: u64) -> Verdict {
    judge_plan(&draw(seed))
}

/// Runs a scenario and checks it. Recovery is checked only if all loads end by themselves and no
/// broker or link is down at the end.
pub fn judge_scenario(scenario: &Scenario) -> Verdict {
    judge_run(&Arc::clone(&scenario.config).into(), Ending::Open).0
}
