//! `kdrill alerts`: runs incidents against Prometheus rules, and reports which would have paged.

mod coverage;
mod drill;
mod render;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use clap::{Args, ValueEnum};

use super::batch::pool::{self, Pool};
use super::options;
use super::options::monitor::MonitorOptions;
use super::placement::{ClusterOptions, Placed, Skipped};
use super::{refuse, rendered, unwritten};
use crate::command::units;
use crate::compact::Sort;
use crate::os::progress::{bar, interrupt_flag};
use crate::os::{Exit, interrupt, open_output, output_format};
use crate::scenario::{Overrides, Scenario, Source, library, open, select};
use crate::sim::config::DURATION_MAX;
use crate::sim::time::SimSpan;

use coverage::Coverage;
use drill::{Drill, Outcome};

/// Check which incidents your Prometheus rules would page for.
#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 every incident is caught and no rule fires on a healthy run, \
    1 an incident is not caught or a rule fires on a healthy run, 2 invalid usage, rules or \
    scenario, 3 an incident or a false alarm is undecided, 4 the report could not be written."
)]
pub(crate) struct AlertsArgs {
    /// Rule file, `PrometheusRule` resource or folder of them; `builtin` is kdrill's producer
    /// rules.
    #[arg(value_name = "RULES")]
    file: PathBuf,
    /// Scenario files, folders or built-in names; by default all built-in incidents.
    #[arg(value_name = "SCENARIO")]
    scenarios: Vec<PathBuf>,
    #[command(flatten)]
    monitor: MonitorOptions,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Extend an incident to at most this long after its fault, but never shorten it; a rule that
    /// needs longer is undecided.
    #[arg(long, value_name = "TIME", default_value = "1h", value_parser = units::duration)]
    max_time: SimSpan,
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Override a value in every scenario, such as prometheus.scrape-interval=30s.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
    /// Report format; by default the extension of --output, or text.
    #[arg(long, value_name = "FORMAT", value_enum)]
    format: Option<Format>,
    /// Write the report to FILE atomically.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// A format of the alert coverage report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Human-readable text.
    Text,
    /// JSON.
    Json,
    /// JUnit XML, with one test case per incident and per rule.
    Junit,
}

crate::os::contents!(Format: Text => Text, Json => Json, Junit => Junit);

impl AlertsArgs {
    /// Runs the scenarios and writes the report.
    pub(crate) fn run(&self) -> Result<Exit, Exit> {
        let format = output_format(self.format, self.output.as_deref())?;
        let (sources, skipped) = sources(self).map_err(refuse)?;
        let scenarios = load(&sources, self).map_err(refuse)?;
        let interrupted = interrupt_flag();
        let inputs = scenarios.iter().flat_map(|(it, _)| it.files());
        let destination = open_output(self.output.as_deref(), format, inputs)?;
        let drills = scenarios
            .iter()
            .flat_map(|(it, length)| Drill::of(it, *length, self.max_time));
        let outcomes =
            run_all(&drills.collect::<Vec<_>>(), &interrupted).ok_or(Exit::Interrupted)?;
        let coverage = Coverage::of(&outcomes, skipped);
        let text = match format {
            Format::Text => render::text(&coverage),
            Format::Json => format!("{:#}\n", serde_json::json!(coverage)),
            Format::Junit => render::junit(&coverage),
        };
        destination.write(&text).map_err(unwritten)?;
        Ok(coverage.exit())
    }
}

/// The scenarios on the chosen cluster, and those that do not apply to it. The rules under test
/// take no part in fitting an incident.
fn sources(args: &AlertsArgs) -> Result<(Vec<Placed>, Vec<Skipped>), String> {
    let sources = if args.scenarios.is_empty() {
        library::incidents()
            .iter()
            .map(|it| Source::Embedded(it.name.clone()))
            .collect()
    } else {
        let selected: Result<_, _> = select::select(&args.scenarios).into_iter().collect();
        selected.map_err(|nothing| nothing.to_string())?
    };
    let overrides = options::overrides(args.seed, &args.set, &[]);
    args.cluster.apply_all(sources, &overrides)
}

/// Loads each scenario, extended by `--max-time`, together with its original duration.
fn load(sources: &[Placed], args: &AlertsArgs) -> Result<Vec<(Scenario, SimSpan)>, String> {
    let mut monitor = args.monitor.clone();
    monitor.rules.insert(0, args.file.clone());
    let mut set = [args.set.clone(), args.cluster.overrides()].concat();
    // Only the given rules are checked.
    set.extend(
        monitor
            .overrides()
            .into_iter()
            .chain(["prometheus.rules=[]".to_owned()]),
    );
    let open = |placed: &Placed, until| {
        let overrides = Overrides {
            seed: args.seed,
            until,
            set: set.clone(),
            vary: None,
        };
        let loaded = open(placed.source.clone(), &overrides).map_err(|it| rendered(&it))?;
        Ok::<_, String>(loaded.with_caveats(&placed.caveats))
    };
    let load = |source: &Placed| {
        let length = open(source, None)?.config.duration;
        Ok((
            open(source, Some((length + args.max_time).min(DURATION_MAX)))?,
            length,
        ))
    };
    sources.iter().map(load).collect()
}

/// Runs on all cores, and returns the outcomes in order; `None` if interrupted.
fn run_all(drills: &[Drill], interrupted: &Arc<AtomicBool>) -> Option<Vec<Outcome>> {
    let progress = bar(Some(drills.iter().map(|it| it.end.as_millis()).sum()));
    let pool = Pool {
        jobs: pool::jobs(None),
        stop: interrupted,
    };
    let run = |(index, drill): (usize, &Drill)| {
        let _settling = interrupt::stop_at(interrupted);
        let outcome = drill.run(&mut |gained| {
            progress.inc(gained.as_millis());
            !pool.is_stopped()
        });
        Some((index, outcome?))
    };
    let mut outcomes = Vec::new();
    pool.run(drills.iter().enumerate(), run, |done| outcomes.extend(done));
    if pool.is_stopped() {
        return None;
    }
    assert_eq!(outcomes.len(), drills.len(), "a run panicked");
    outcomes.stable_sort_by_key(|(index, _)| *index);
    Some(outcomes.into_iter().map(|(_, outcome)| outcome).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::options::parse;

    #[test]
    fn without_a_scenario_no_incident_is_skipped() {
        let (placed, skipped) = sources(&parse(&["builtin"]).unwrap()).unwrap();

        let names: Vec<_> = placed.iter().map(|it| select::shown(&it.source)).collect();
        let all = library::list().into_iter();
        let incidents = all.filter(|it| it.category == "incidents");
        assert_eq!(names, incidents.map(|it| it.name).collect::<Vec<_>>());
        assert!(skipped.is_empty());
    }
}
