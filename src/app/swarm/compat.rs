//! Released entry points.

use std::sync::Arc;

use super::{Ending, Verdict, draw, judge_plan, judge_run};
use crate::scenario::Scenario;

/// Generates, runs and checks the plan for a seed.
pub fn judge(seed: u64) -> Verdict {
    judge_plan(&draw(seed))
}

/// Runs a scenario and checks it. Whether it drains is checked where all loads end by themselves
/// and no broker or link is down at the end.
pub fn judge_scenario(scenario: &Scenario) -> Verdict {
    judge_run(&Arc::clone(&scenario.config).into(), Ending::Open).0
}
