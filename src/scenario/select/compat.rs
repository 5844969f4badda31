//! Compatibility loader from a path or built-in name to the older public [`Scenario`] type.

use std::path::Path;

use crate::scenario::{Loaded, Overrides, Scenario};

use super::open_one;

/// Like [`open_one`], but returns only what [`Scenario`] can hold.
pub fn load_one(wanted: &Path, overrides: &Overrides) -> Result<Scenario, String> {
    open_one(wanted, overrides).map(Loaded::into_scenario)
}
