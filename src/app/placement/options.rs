//! `--on`, `--variant`, `--twist` and `--focus`: the options that choose the cluster of a scenario.
//! Every subcommand that runs one shares them, so they give the same incident everywhere.

use std::path::{Path, PathBuf};

use clap::Args;
use clap::builder::{PossibleValuesParser, RangedU64ValueParser, TypedValueParser};

use crate::app::options::focus::FocusOptions;
use crate::app::placement::own_cluster::FITTING;
use crate::app::placement::setting::{Arranged, Detail, Setting, Twists};
use crate::app::placement::trial::Trial;
use crate::app::rendered;
use crate::insight::verdict::caveat::Caveat;
use crate::os::progress::supervise;
use crate::os::{output, print_error};
use crate::scenario::secrets::redact_override;
use crate::scenario::transplant::twist::Twist;
use crate::scenario::transplant::{changes_host, standalone};
use crate::scenario::{self, Overrides, Problems, Scenario, Source, select};
use crate::sim::time::SimSpan;
use crate::text::strings::escaped;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ClusterOptions {
    /// Apply the faults to the cluster and clients of your own scenario, with targets chosen by
    /// the seed.
    #[arg(long, value_name = "SCENARIO")]
    pub(crate) on: Option<PathBuf>,
    /// Change the incident's targets, names and timing; 0 is the incident as written.
    #[arg(long, value_name = "N", value_parser = variant_number())]
    pub(crate) variant: Option<u64>,
    /// Add this complication to the variant; `any` draws one. All complications have the same
    /// playbook, hint count and time limit.
    #[arg(long, value_name = "NAME", value_parser = twist_name())]
    pub(crate) twist: Option<Twists>,
    #[command(flatten)]
    pub(crate) focus: FocusOptions,
}

/// Parses the value of `--variant`.
fn variant_number() -> RangedU64ValueParser {
    clap::value_parser!(u64).range(..=999_999_999)
}

fn twist_name() -> impl TypedValueParser<Value = Twists> {
    let names = Twist::all().iter().map(|it| it.name.as_str());
    PossibleValuesParser::new(["any"].into_iter().chain(names)).map(|name| {
        let named = Twist::all().iter().find(|it| it.name == name);
        named.map_or(Twists::Any, Twists::Named)
    })
}

/// A scenario that does not apply to the chosen cluster.
#[derive(Debug, serde::Serialize)]
pub(crate) struct Skipped {
    pub(crate) scenario: String,
    /// Names the cluster and what it lacks.
    pub(crate) reason: String,
}

/// A scenario on the chosen cluster.
#[derive(Clone)]
pub(crate) struct Placed {
    pub(crate) source: Source,
    pub(crate) caveats: Vec<Caveat>,
}

impl From<Source> for Placed {
    fn from(source: Source) -> Self {
        Self {
            source,
            caveats: Vec::new(),
        }
    }
}

impl Placed {
    /// [`select::open_until`], with the overrides for which the scenario was fitted.
    pub(crate) fn open_until(
        &self,
        overrides: Overrides,
        until: Option<SimSpan>,
    ) -> Result<Scenario, Problems> {
        Ok(select::open_until(&self.source, overrides, until)?.with_caveats(&self.caveats))
    }
}

impl ClusterOptions {
    /// Whether scenarios run on the clusters of their own files.
    pub(crate) fn is_as_written(&self) -> bool {
        self.on.is_none() && self.variant.unwrap_or(0) == 0 && self.twist.is_none()
    }

    /// The focus as values of `--set`. A moved scenario has its focus in its text instead.
    pub(crate) fn overrides(&self) -> Vec<String> {
        let focus = self.focus.overrides().into_iter();
        focus.filter(|_| self.is_as_written()).collect()
    }

    /// `set` has all overrides.
    pub(crate) fn setting<'a>(&'a self, seed: Option<u64>, set: &'a [String]) -> Setting<'a> {
        Setting {
            on: self.on.as_deref(),
            variant: self.variant.unwrap_or(self.twist.is_some().into()),
            twist: self.twist,
            seed,
            set,
            detail: match &self.focus {
                it if it.exact => Detail::Exact,
                it if it.is_given() => Detail::Focused(&it.focus),
                _ => Detail::AsWritten,
            },
            player: None,
            is_random: false,
        }
    }

    /// The arguments with which `kdrill record` opens the same scenario, with secrets masked.
    pub(crate) fn arguments(&self, name: &str, overrides: &Overrides) -> String {
        let set: Vec<_> = overrides.set.iter().map(|it| redact_override(it)).collect();
        let mut arranged = Arranged::from(Source::Embedded(name.to_owned()));
        arranged.twist = self.twist.map(|twist| match twist {
            Twists::Any => "any".to_owned(),
            Twists::Named(twist) => twist.name.clone(),
        });
        self.setting(overrides.seed, &set)
            .arguments(name, &arranged)
    }

    /// Loads the scenario `wanted` on the chosen cluster. The error is ready to print.
    pub(crate) fn open(&self, wanted: &Path, overrides: &Overrides) -> Result<Scenario, String> {
        if self.is_as_written() {
            return select::open_one(wanted, overrides);
        }
        let placed = self.apply(select::one(wanted)?, overrides)?;
        let loaded = scenario::open(placed.source, overrides).map_err(|it| rendered(&it))?;
        Ok(loaded.with_caveats(&placed.caveats))
    }

    /// A scenario on the chosen cluster. Open it with the same overrides.
    pub(crate) fn apply(&self, scenario: Source, overrides: &Overrides) -> Result<Placed, String> {
        let (mut moved, _) = self.apply_all(vec![scenario], overrides)?;
        Ok(moved.remove(0))
    }

    /// The scenarios that apply to the chosen cluster, and the others. Fails if none applies.
    pub(crate) fn apply_all(
        &self,
        scenarios: Vec<Source>,
        overrides: &Overrides,
    ) -> Result<(Vec<Placed>, Vec<Skipped>), String> {
        if self.is_as_written() {
            return Ok((
                scenarios.into_iter().map(Placed::from).collect(),
                Vec::new(),
            ));
        }
        let _progress = supervise(FITTING, None);
        let trial = Trial::new(self.setting(overrides.seed, &overrides.set))?;
        // A setting that survives an incident fails its trial, but must be possible to try.
        let unchanged = (!overrides.set.is_empty()).then(|| self.setting(overrides.seed, &[]));
        let unchanged = std::cell::LazyCell::new(|| Trial::new(unchanged?).ok());
        let may_refit = overrides
            .set
            .iter()
            .any(|it| changes_host(it) && !it.starts_with("prometheus."));
        let mut moved = Vec::new();
        let mut skipped = Vec::new();
        for source in scenarios {
            let loaded = scenario::open(source, &Overrides::default());
            let loaded = loaded.map_err(|it| rendered(&it))?;
            // The moved scenario does not refer to these files.
            for file in loaded.files() {
                output::protect(file);
            }
            let scenario = loaded.name.clone();
            let shown = &trial.host.shown;
            let plain =
                std::cell::LazyCell::new(|| unchanged.as_ref()?.fit_any(loaded.clone()).ok());
            let fitted = trial.fit_any(loaded.clone()).or_else(|why| {
                let fitted = plain.clone().ok_or_else(|| why.clone())?;
                let why = why.lines().next().unwrap_or_default();
                print_error(&format!(
                    "note: the fault is fitted to {shown} without your overrides; with them, {why}"
                ));
                Ok::<_, String>(fitted)
            });
            match fitted {
                Ok(fitted) => {
                    if loaded.playbook.victory.is_empty() {
                        print_error(&format!(
                            "note: only the timeline of `{}` moves to {shown}, not its settings, \
                             load, captions or expectations",
                            escaped(&scenario)
                        ));
                    }
                    let (source, mut caveats) = standalone::with_expectations(&fitted, &trial.host);
                    caveats.extend(standalone::spared_brokers(&loaded, &trial.host));
                    if may_refit && let Some(plain) = plain.as_ref() {
                        caveats.extend(standalone::refitted(&fitted, plain));
                    }
                    moved.push(Placed { source, caveats });
                }
                Err(why) => skipped.push(Skipped {
                    reason: trial.refusal(&scenario, &why),
                    scenario,
                }),
            }
        }
        if moved.is_empty() && !skipped.is_empty() {
            let errors = skipped.iter().map(|it| format!("error: {}", it.reason));
            return Err(errors.collect::<Vec<_>>().join("\n"));
        }
        Ok((moved, skipped))
    }
}
