//! The released entry points of `kdrill rehearse --on`, which applies an incident to a team's own
//! scenario. They are kept for library users.

use std::path::Path;

use super::{Detail, Setting, Source, arrange, arrange_any, open_rehearsal_with};
use crate::scenario::Loaded;

const fn setting<'a>(on: &'a Path, seed: Option<u64>, set: &'a [String]) -> Setting<'a> {
    Setting {
        on: Some(on),
        variant: 0,
        seed,
        set,
        detail: Detail::AsWritten,
    }
}

/// An incident as it happens in the scenario `on`. Open it with the same `seed` and `set`.
pub fn apply(
    incident: &Source,
    on: &Path,
    seed: Option<u64>,
    set: &[String],
) -> Result<Source, String> {
    arrange(incident, setting(on, seed, set)).map(|it| it.source)
}

/// [`apply`] for an incident of the library that the seed picks among those that apply.
pub fn pick(on: &Path, seed: u64, level: Option<u8>, set: &[String]) -> Result<Source, String> {
    arrange_any(seed, level, setting(on, Some(seed), set)).map(|it| it.1.source)
}

/// Loads an incident as it happens in the scenario `on`. The error is ready to print.
pub fn open(
    incident: &Source,
    on: &Path,
    seed: Option<u64>,
    set: &[String],
) -> Result<Loaded, String> {
    open_rehearsal_with(&apply(incident, on, seed, set)?, seed, set)
}
