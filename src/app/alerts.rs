//! `kdrill alerts`: runs incidents against Prometheus rules, and reports which would have paged.

mod coverage;
mod drill;
mod render;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use clap::{Args, ValueEnum};

use super::batch::pool::{self, Pool};
use super::{refuse, rendered, unwritten};
use crate::app::options::monitor::MonitorOptions;
use crate::app::placement::{ClusterOptions, Placed, Skipped};
use crate::command::units;
use crate::compact::Sort;
use crate::os::progress::{bar, interrupt_flag};
use crate::os::{Exit, interrupt, open_output};
use crate::scenario::{Overrides, Scenario, Source, library, open, select};
use crate::sim::config::DURATION_MAX;
use crate::sim::time::SimSpan;

use coverage::Coverage;
use drill::{Drill, Outcome};

/// Options of `kdrill alerts`.
#[derive(Clone, Debug, Args)]
#[non_exhaustive]
#[command(about = "Check which incidents your Prometheus rules would page for", long_about = None)]
#[command(
    after_help = "Exit codes: 0 every incident is caught and no rule fires on a healthy run, \
    1 an incident is not caught or a rule fires on a healthy run, 2 invalid usage, rules or \
    scenario, 3 an incident or a false alarm is undecided, 4 the report could not be written."
)]
pub struct AlertsOptions {
    /// Rule file, `PrometheusRule` resource or folder of them; `builtin` is kdrill's producer
    /// rules.
    #[arg(value_name = "RULES")]
    pub file: PathBuf,
    /// Scenario files, folders or built-in names; by default all built-in incidents.
    #[arg(value_name = "SCENARIO")]
    pub scenarios: Vec<PathBuf>,
    /// Further rule files, and metric naming.
    #[command(flatten)]
    pub monitor: MonitorOptions,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Let an incident last at most this long; a rule that needs longer is undecided.
    #[arg(long, value_name = "TIME", default_value = "1h", value_parser = units::duration)]
    pub max_time: SimSpan,
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Override a value in every scenario, such as prometheus.scrape-interval=30s.
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Report format.
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t)]
    pub format: AlertsFormat,
    /// Write the report to FILE atomically.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

/// A format of the alert coverage report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
#[non_exhaustive]
pub enum AlertsFormat {
    /// Human-readable text.
    #[default]
    Text,
    /// JSON.
    Json,
    /// JUnit XML, with one test case per incident and per rule.
    Junit,
}

/// Runs the scenarios and writes the report.
pub fn run(options: &AlertsOptions) -> Exit {
    report(options).unwrap_or_else(|exit| exit)
}

fn report(options: &AlertsOptions) -> Result<Exit, Exit> {
    let (sources, skipped) = sources(options).map_err(refuse)?;
    let scenarios = load(&sources, options).map_err(refuse)?;
    let interrupted = interrupt_flag();
    let inputs = scenarios.iter().flat_map(|(it, _)| it.files());
    let destination = open_output(options.output.as_deref(), inputs)?;
    let drills = scenarios
        .iter()
        .flat_map(|(it, length)| Drill::of(it, *length, options.max_time));
    let outcomes = run_all(&drills.collect::<Vec<_>>(), &interrupted).ok_or(Exit::Interrupted)?;
    let coverage = Coverage::of(&outcomes, skipped);
    let text = match options.format {
        AlertsFormat::Text => render::text(&coverage),
        AlertsFormat::Json => format!("{:#}\n", serde_json::json!(coverage)),
        AlertsFormat::Junit => render::junit(&coverage),
    };
    destination.write(&text).map_err(unwritten)?;
    Ok(coverage.exit())
}

/// The scenarios on the chosen cluster, and those that do not apply to it. The rules under test
/// take no part in fitting an incident.
fn sources(options: &AlertsOptions) -> Result<(Vec<Placed>, Vec<Skipped>), String> {
    let sources = if options.scenarios.is_empty() {
        library::incidents()
            .iter()
            .map(|it| Source::Embedded(it.name.clone()))
            .collect()
    } else {
        let selected: Result<_, _> = select::select(&options.scenarios).into_iter().collect();
        selected.map_err(|nothing| nothing.to_string())?
    };
    let overrides = Overrides {
        seed: options.seed,
        set: options.set.clone(),
        ..Overrides::default()
    };
    options.cluster.apply_all(sources, &overrides)
}

/// Loads each scenario, extended by `--max-time`, together with its original duration.
fn load(sources: &[Placed], options: &AlertsOptions) -> Result<Vec<(Scenario, SimSpan)>, String> {
    let mut monitor = options.monitor.clone();
    monitor.rules.insert(0, options.file.clone());
    let mut set = [options.set.clone(), options.cluster.overrides()].concat();
    // Only the given rules are checked.
    set.extend(
        monitor
            .overrides()
            .into_iter()
            .chain(["prometheus.rules=[]".to_owned()]),
    );
    let open = |placed: &Placed, until| {
        let overrides = Overrides {
            seed: options.seed,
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
            open(source, Some((length + options.max_time).min(DURATION_MAX)))?,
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
    use clap::{Command, FromArgMatches};

    use super::*;

    #[test]
    fn without_a_scenario_no_incident_is_skipped() {
        let command = AlertsOptions::augment_args(Command::new("alerts"));
        let matches = command.get_matches_from(["alerts", "builtin"]);
        let (placed, skipped) =
            sources(&AlertsOptions::from_arg_matches(&matches).unwrap()).unwrap();

        let names: Vec<_> = placed.iter().map(|it| select::shown(&it.source)).collect();
        let all = library::list().into_iter();
        let incidents = all.filter(|it| it.category == "incidents");
        assert_eq!(names, incidents.map(|it| it.name).collect::<Vec<_>>());
        assert!(skipped.is_empty());
    }
}
