//! `kdrill runbook`, which plays a Markdown runbook's commands against an incident, and `kdrill
//! rehearse --runbook`, which shows it as a checklist.

mod ending;
mod finding;
mod harm;
mod play;
mod render;
mod report;
mod run;
mod status;
mod stepping;
mod unproven;
mod verdict;
mod waiting;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::{Args, ValueEnum};

use super::options::monitor::MonitorOptions;
use super::placement::{ClusterOptions, own_cluster};
use super::{refuse, rendered, unwritten};
use crate::command::units;
use crate::os::progress::{supervise, termination_flag};
use crate::os::{Exit, open_output, output_format, print_error, protect_inputs};
use crate::rehearsal::Mode;
use crate::runbook::{Runbook, Variable};
use crate::scenario::{self, Overrides, Scenario, Source, select};
use crate::sim::config::DURATION_MAX;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::escaped;
use crate::tui::Checklist;

pub(crate) use stepping::Maintenance;

/// Time added to the run for the runbook's own waits, in addition to the pauses.
const WAITS: SimSpan = SimSpan::from_seconds(1_800);
/// The same for a runbook that outlasts that run.
const WAITS_MAX: SimSpan = SimSpan::from_seconds(24 * 3_600);
/// The maximum number of warnings about lines that look like commands outside a code block.
const WARNINGS_MAX: usize = 100;

/// Play the commands of a Markdown runbook against an incident.
#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 the incident was resolved, no line failed and the runbook did no \
    harm, 1 it was not resolved, a line failed or is outdated, or the runbook did harm, 2 invalid \
    usage, runbook or scenario, 3 the result is open, as when a line that could change something \
    was not played or its effect is not simulated, 4 the report could not be written."
)]
pub(crate) struct RunbookArgs {
    /// The runbook, or - for standard input.
    #[arg(value_name = "FILE.md")]
    file: PathBuf,
    /// Scenario file or built-in name.
    #[arg(value_name = "SCENARIO")]
    scenario: PathBuf,
    #[command(flatten)]
    selection: Selection,
    /// Simulated time before each step: a code block, or a paragraph with inline commands.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = units::duration)]
    pause: SimSpan,
    /// Begin at this simulated time, instead of at the first page or after the last fault.
    #[arg(long, value_name = "TIME", value_parser = units::duration)]
    at: Option<SimSpan>,
    /// Allow only real actions, with their delays, or every command.
    #[arg(long, value_name = "MODE", value_enum, default_value = "operator")]
    mode: Mode,
    /// Also fail for unsupported lines and for warnings, such as moved keys or a planned stop
    /// of a producer.
    #[arg(long)]
    strict: bool,
    /// Override the random seed, which also varies the incident.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
    #[command(flatten)]
    monitor: MonitorOptions,
    /// Print the whole text report on a terminal too, with each command's output.
    #[arg(short, long)]
    verbose: bool,
    /// Report format; by default the extension of --output, or text.
    #[arg(long, value_name = "FORMAT", value_enum)]
    format: Option<Format>,
    /// Write the report to FILE atomically.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Format {
    /// Human-readable text.
    Text,
    /// JSON.
    Json,
    /// JUnit XML, with test cases for each command, the incident and the harm.
    Junit,
}

crate::os::contents!(Format: Text => Text, Json => Json, Junit => Junit);

/// The scenario that a runbook is played in.
struct Stage {
    /// Long enough for every command, unless its end is the incident's deadline.
    scenario: Scenario,
    overrides: Overrides,
    /// The duration as written.
    duration: SimSpan,
}

#[derive(Default, Args)]
struct Selection {
    /// Fill the runbook's placeholder or shell variable NAME, such as topic=orders.
    #[arg(long = "var", value_name = "NAME=VALUE")]
    variables: Vec<Variable>,
    /// Use only the runbook's sections whose heading contains TEXT.
    #[arg(long = "section", value_name = "TEXT")]
    sections: Vec<String>,
}

impl Selection {
    fn open(&self, path: &Path) -> Result<Runbook, String> {
        let runbook = Runbook::open(path, &self.variables, &self.sections)?;
        for name in &runbook.unused {
            let name = escaped(name);
            print_error(&format!("warning: no command of the runbook has `{name}`"));
        }
        let file = escaped(&path.display().to_string());
        let entries = &runbook.entries;
        for line in entries
            .iter()
            .flat_map(|it| &it.unfenced)
            .take(WARNINGS_MAX)
        {
            print_error(&format!(
                "warning: {file}: line {line} looks like a command, but is not played; \
                 put it in a code block"
            ));
        }
        Ok(runbook)
    }
}

/// The runbook options of `kdrill rehearse`.
#[derive(Default, Args)]
#[command(mut_arg("variables", |it| it.requires("runbook")))]
#[command(mut_arg("sections", |it| it.requires("runbook")))]
pub struct ChecklistOptions {
    /// Step through this Markdown runbook, in an incident or as planned maintenance on any other
    /// scenario; `kdrill runbook` plays it headless.
    #[arg(long, value_name = "FILE.md", conflicts_with = "script")]
    runbook: Option<PathBuf>,
    #[command(flatten)]
    selection: Selection,
}

impl ChecklistOptions {
    /// Reads the runbook, if there is one; `output` must not replace it. Errors have been printed.
    pub fn open(
        &self,
        has_terminal: bool,
        output: Option<&Path>,
    ) -> Result<Option<Checklist>, Exit> {
        let Some(path) = &self.runbook else {
            return Ok(None);
        };
        if !has_terminal {
            return Err(refuse(
                "error: --runbook needs a terminal\n\n\
                 `kdrill runbook FILE.md SCENARIO` plays a runbook without one",
            ));
        }
        protect_inputs(output, [path])?;
        let runbook = self.selection.open(path).map_err(refuse)?;
        Ok(Some(Checklist::new(runbook)))
    }
}

impl RunbookArgs {
    /// Plays the runbook and writes the report.
    pub(crate) fn run(&self) -> Result<Exit, Exit> {
        let format = output_format(self.format, self.output.as_deref())?;
        let runbook = self.selection.open(&self.file).map_err(refuse)?;
        let commands = runbook.commands().count();
        if commands == 0 {
            return Err(refuse(format!(
                "error: {} has no commands\n\nput them in a code block marked `sh`, or after `$ `",
                escaped(&self.file.display().to_string())
            )));
        }
        let stage = self.load(commands).map_err(refuse)?;
        let scenario = &stage.scenario;
        let inputs = scenario.files().iter().chain([&self.file, &self.scenario]);
        let destination = open_output(self.output.as_deref(), format, inputs)?;
        let supervision = supervise(&scenario.name, Some(termination_flag()));
        let report = play::play(&runbook, &stage, self)?;
        drop(supervision);
        // The files that commands read are known only now.
        protect_inputs(self.output.as_deref(), [])?;
        let text = match format {
            Format::Text if destination.is_terminal() && !self.verbose => {
                render::brief(&report, "`--verbose` shows each of them.")
            }
            Format::Text => render::text(&report, self.verbose),
            Format::Json => format!("{:#}\n", serde_json::to_value(&report).unwrap_or_default()),
            Format::Junit => render::junit(&report),
        };
        destination.write(&text).map_err(unwritten)?;
        Ok(report.verdict.exit())
    }

    fn load(&self, commands: usize) -> Result<Stage, String> {
        let mut overrides = Overrides {
            seed: self.seed,
            vary: self.seed,
            set: [
                self.set.clone(),
                self.cluster.overrides(),
                self.monitor.overrides(),
            ]
            .concat(),
            until: None,
        };
        let mut source = self
            .cluster
            .apply(select::one(&self.scenario)?, &overrides)?
            .source;
        // A scenario that makes no drill is one for planned maintenance.
        let setting = self.cluster.setting(self.seed, &overrides.set);
        if setting.is_as_written()
            && self.at.is_none()
            && let Ok(incident) = own_cluster::try_arrange(&source, setting)?
        {
            overrides.set = incident.remaining(&overrides.set);
            source = incident.source;
        }
        let pauses = (self.pause.min(DURATION_MAX) + play::TYPING).times(commands as u64);
        Stage::open(&source, overrides, self.at, pauses)
    }
}

impl Stage {
    /// `pauses` is the time that passes between the commands.
    fn open(
        source: &Source,
        mut overrides: Overrides,
        at: Option<SimSpan>,
        pauses: SimSpan,
    ) -> Result<Self, String> {
        let open = |overrides: &Overrides| {
            scenario::open(source.clone(), overrides).map_err(|it| rendered(&it))
        };
        let mut scenario = open(&overrides)?;
        let duration = scenario.config.duration;

        let playbook = &scenario.playbook;
        if playbook.victory.is_empty() || playbook.deadline.is_some() {
            let start = at.unwrap_or_default().max(duration);
            overrides.until = Some((start.min(DURATION_MAX) + pauses + WAITS).min(DURATION_MAX));
            scenario = open(&overrides)?;
        }
        Ok(Self {
            scenario,
            overrides,
            duration,
        })
    }

    /// The same stage with room for the longest runbook. An incident keeps its deadline.
    fn prolonged(&self) -> Result<Self, String> {
        let end = self.scenario.config.duration;
        let overrides = Overrides {
            until: Some((self.duration + WAITS_MAX).max(end).min(DURATION_MAX)),
            ..self.overrides.clone()
        };
        let scenario = self.scenario.reopen(&overrides);
        let mut scenario = scenario.map_err(|it| rendered(&it))?;
        let playbook = Arc::make_mut(&mut scenario.playbook);
        playbook.deadline.get_or_insert(SimTime::ZERO + end);
        Ok(Self {
            scenario,
            overrides,
            duration: self.duration,
        })
    }

    /// When a runbook begins unless it waits for a page: `at`, or soon after the last fault.
    fn start(&self, at: Option<SimSpan>) -> SimSpan {
        let last_fault = self
            .scenario
            .config
            .timeline
            .iter()
            .map(|(at, _)| *at)
            .max();
        let settled = last_fault.unwrap_or_default().since(SimTime::ZERO) + run::SETTLING;
        at.unwrap_or(settled).min(self.scenario.config.duration)
    }
}
