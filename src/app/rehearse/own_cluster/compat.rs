//! The released entry points of `kdrill rehearse --on`, which applies an incident to a team's own
//! scenario. They are kept for library users.

use std::path::{Path, PathBuf};

use clap::Args;

use super::{Setting, Source, arrange, arrange_any, open_rehearsal_with};
use crate::app::focus_options::FocusOptions;
use crate::app::rehearse::Detail;
use crate::app::rehearse::cluster_options::variant_number;
use crate::scenario::Loaded;

// clap would take a doc comment for the description of the command that this extends.
#[cfg_attr(doc, doc = "The scenario that an incident happens in.")]
#[cfg_attr(not(doc), expect(missing_docs, reason = "documented for rustdoc only"))]
#[derive(Clone, Debug, Default, Args)]
#[non_exhaustive]
pub struct OwnClusterOptions {
    /// Apply the incident to your own scenario, with targets chosen by the seed.
    #[arg(long, value_name = "SCENARIO")]
    pub on: Option<PathBuf>,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Change the incident's targets, names and timing; 0 is the incident as written.
    #[arg(long, value_name = "N", value_parser = variant_number())]
    variant: Option<u64>,
    #[command(flatten)]
    focus: FocusOptions,
}

const fn setting<'a>(on: &'a Path, seed: Option<u64>, set: &'a [String]) -> Setting<'a> {
    Setting {
        twist: None,
        on: Some(on),
        variant: 0,
        seed,
        set,
        detail: Detail::AsWritten,
        player: None,
        is_random: false,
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
    arrange_any(level, None, setting(on, Some(seed), set)).map(|it| it.1.source)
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
