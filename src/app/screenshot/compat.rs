//! The released entry points of `kdrill shot`, kept for library users.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::{Exit, Options, Request, Still, execute, go_to_time, start};
use crate::scenario::Scenario;

/// Runs the scenario up to the requested time and writes the frame.
pub fn run(request: &Request) -> Exit {
    execute(request, &Options::default()).unwrap_or_else(|exit| exit)
}

/// Like [`run`], at the scenario's key moment instead of [`Request::at`].
pub fn run_at_key(request: &Request) -> Exit {
    let options = Options {
        is_at_key: true,
        ..Options::default()
    };
    execute(request, &options).unwrap_or_else(|exit| exit)
}

impl Still {
    /// Runs the scenario up to the requested time and draws the frame.
    pub fn take(scenario: Scenario, request: &Request) -> Self {
        let mut run = start(Arc::new(scenario).into(), request);
        go_to_time(&mut run, request.at, &AtomicBool::new(false));
        Self::draw(run, request)
    }
}
