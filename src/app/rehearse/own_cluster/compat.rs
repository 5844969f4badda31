//! The released entry point.

use super::{Loaded, Path, Source, apply, open_rehearsal_with};

/// Loads an incident as it happens in the scenario `on`. The error is what to print.
pub fn open(
    incident: &Source,
    on: &Path,
    seed: Option<u64>,
    set: &[String],
) -> Result<Loaded, String> {
    open_rehearsal_with(&apply(incident, on, seed, set)?, seed, set)
}
