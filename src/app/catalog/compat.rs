//! The released entry points of `kdrill list`, `show`, `metrics` and `check`, which take plain
//! arguments instead of option structs.

use std::path::{Path, PathBuf};

use super::{CheckOptions, Exit, ListOptions, MetricsOptions, ShowOptions};

/// Prints the library's scenarios.
pub fn list() -> Exit {
    super::print_library(&ListOptions::default())
}

/// Prints the source of a library scenario.
pub fn show(name: &str) -> Exit {
    super::print_source(&ShowOptions {
        name: name.to_owned(),
        ..Default::default()
    })
}

/// Prints the metric paths of a scenario, or every metric if none is given.
pub fn metrics(scenario: Option<&Path>) -> Exit {
    super::print_metrics(&MetricsOptions {
        scenario: scenario.map(Path::to_owned),
        ..Default::default()
    })
}

/// Prints the problems of scenario files.
pub fn check(paths: &[PathBuf]) -> Exit {
    super::print_problems(&CheckOptions {
        paths: paths.to_vec(),
        ..Default::default()
    })
}
