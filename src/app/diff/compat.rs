//! The released entry points of `kdrill diff`, kept for library users.

use super::{Exit, Options, Request, execute, open_both};
use crate::scenario::Scenario;

/// Runs both scenarios and writes their differences.
pub fn run(request: &Request) -> Exit {
    execute(request, &Options::default()).unwrap_or_else(|exit| exit)
}

/// Like [`open_both`], but returns only what [`Scenario`] can hold.
pub fn load_both(request: &Request) -> Result<(Scenario, Scenario), String> {
    open_both(request).map(|(a, b)| (a.into_scenario(), b.into_scenario()))
}
