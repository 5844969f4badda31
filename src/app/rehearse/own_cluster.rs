//! `kdrill rehearse --on` and `--variant`: apply an incident to a team's own scenario, or to a
//! generated cluster.

mod compat;

use std::path::PathBuf;

use clap::Args;
use clap::builder::RangedU64ValueParser;

use crate::app::focus_options::FocusOptions;
use crate::os::progress::supervise;
use crate::scenario::Source;
use crate::text::strings::{append, escaped};

use super::setting::{Arranged, Detail, Setting};
use super::trial::Trial;
use super::{open_rehearsal_with, picker};

pub use compat::{apply, open, pick};

/// The progress line does not name the incident, which may be a blind one.
const FITTING: &str = "fitting the incident";

// clap would take a doc comment for the description of the command that this extends.
#[cfg_attr(doc, doc = "The scenario that an incident happens in.")]
#[cfg_attr(not(doc), expect(missing_docs, reason = "documented for rustdoc only"))]
#[derive(Clone, Debug, Default, Args)]
#[non_exhaustive]
pub struct OwnClusterOptions {
    /// Apply the incident to your own scenario, with victims chosen by the seed.
    #[arg(long, value_name = "SCENARIO")]
    pub on: Option<PathBuf>,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Change the incident's victims, names and timing; 0 is the incident as written.
    #[arg(long, value_name = "N", value_parser = variant_number())]
    pub(crate) variant: Option<u64>,
    #[command(flatten)]
    pub(crate) focus: FocusOptions,
}

impl OwnClusterOptions {
    /// The values of `--set`, and the focus of an incident that is played as written.
    pub(crate) fn overrides(&self) -> Vec<String> {
        let is_as_written = self.on.is_none() && self.variant.unwrap_or(0) == 0;
        let focus = self.focus.overrides().into_iter().filter(|_| is_as_written);
        self.set.iter().cloned().chain(focus).collect()
    }

    /// `set` has all overrides.
    pub(crate) fn setting<'a>(&'a self, seed: Option<u64>, set: &'a [String]) -> Setting<'a> {
        Setting {
            on: self.on.as_deref(),
            variant: self.variant.unwrap_or(0),
            seed,
            set,
            detail: match &self.focus {
                it if it.exact => Detail::Exact,
                it if it.is_given() => Detail::Focused(&it.focus),
                _ => Detail::AsWritten,
            },
        }
    }
}

/// Parses the value of `--variant`.
pub(crate) fn variant_number() -> RangedU64ValueParser {
    clap::value_parser!(u64).range(..=999_999_999)
}

/// An incident as it happens in `setting`. Open it with the same `seed` and `set`.
pub(crate) fn arrange(incident: &Source, setting: Setting<'_>) -> Result<Arranged, String> {
    if setting.on.is_none() && setting.variant == 0 {
        return Ok(incident.clone().into());
    }
    let loaded = open_rehearsal_with(incident, None, &[])?;
    let _progress = supervise(FITTING, None);
    let trial = Trial::new(setting)?;
    let (name, shown) = (escaped(&loaded.name), &trial.host.shown);
    (trial.fit(loaded)).map_err(|why| format!("error: `{name}` does not apply to {shown}: {why}"))
}

/// [`arrange`] for the incident of the library that `draw` picks among those that apply.
/// Also returns its name.
pub(crate) fn arrange_any(
    draw: u64,
    level: Option<u8>,
    setting: Setting<'_>,
) -> Result<(String, Arranged), String> {
    let _progress = supervise(FITTING, None);
    let trial = Trial::new(setting)?;
    let mut reasons = format!("error: no incident applies to {}", trial.host.shown);
    for name in picker::shuffled(draw, level, setting.variant) {
        let incident = open_rehearsal_with(&Source::Embedded(name.clone()), None, &[])?;
        match trial.fit(incident) {
            Ok(arranged) => return Ok((name, arranged)),
            Err(why) => append(&mut reasons, format_args!("\n  {name}: {why}")),
        }
    }
    Err(reasons)
}
