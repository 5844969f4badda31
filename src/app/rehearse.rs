//! `kdrill rehearse`: chooses the incident, and plays it in the dashboard or from a script.

mod list;
mod recorder;
mod scripted;
mod verify;

use std::cell::RefCell;
use std::io::{self, IsTerminal};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{SystemTime, UNIX_EPOCH};

use clap::{Args, ValueEnum};

use super::attempts;
use super::dashboard::{self, Extras, has_terminal};
use super::draw::record::Record;
use super::options::address;
use super::options::monitor::MonitorOptions;
use super::options::screen::ScreenOptions;
use super::placement::setting::{Arranged, Detail, Setting, Twists};
use super::placement::{ClusterOptions, begin_from, own_cluster, replay_command};
use super::runbook::{ChecklistOptions, Maintenance};
use super::{draw, refuse, unwritten};
use crate::os::output::Destination;
use crate::os::{Content, Exit, check_output, open_output, protect_inputs};
use crate::rehearsal::Mode;
use crate::rehearsal::debrief::Debrief;
use crate::rehearsal::debrief::page::Page;
use crate::report::serve::Exporter;
use crate::scenario::transplant::twist::Twist;
use crate::scenario::{Overrides, Source, library, select};
use crate::tui::{Checklist, Run, Start};

use recorder::Recorder;

/// The bound of random seeds, which keeps them short enough to retype.
const DRAWN_SEEDS: u64 = 1_000_000;
const DRAWN_VARIANTS: u64 = 9_999;

/// Rehearse an incident: respond to a page, then read the debrief.
#[derive(Default, Args)]
#[command(
    after_help = "Exit codes: 0 won, 1 lost, 2 invalid usage or scenario, 4 the debrief could not \
 be written."
)]
#[expect(clippy::struct_excessive_bools, reason = "flags are given or not")]
pub(crate) struct RehearseArgs {
    /// File or built-in name of an incident, or of any scenario with a fault; a random incident by
    /// default.
    #[arg(value_name = "NAME")]
    scenario: Option<PathBuf>,
    /// Pick a random incident (the default without NAME).
    #[arg(long, conflicts_with = "scenario")]
    random: bool,
    /// Pick among incidents of this level: 1 is the easiest.
    #[arg(long, value_name = "1..3", value_parser = clap::value_parser!(u8).range(1..=3))]
    level: Option<u8>,
    /// Seed for the simulation, the choice of incident and its varied parameters.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Run headless with the commands in FILE, such as `at 75s broker start 2` or `at page+5s
    /// hint`.
    #[arg(long, value_name = "FILE")]
    script: Option<PathBuf>,
    /// Write the debrief to FILE atomically, as Markdown.
    #[arg(long, value_name = "FILE")]
    debrief: Option<PathBuf>,
    /// Debrief format.
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t)]
    format: Format,
    #[command(flatten)]
    screen: ScreenOptions,
    /// What you can see and do; operator on a terminal, practice with --script.
    #[arg(long, value_name = "MODE")]
    mode: Option<Mode>,
    #[command(flatten)]
    monitor: MonitorOptions,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
    /// Print the whole debrief on a terminal too, and not only its opening.
    #[arg(short, long)]
    verbose: bool,
    #[command(flatten)]
    runbook: ChecklistOptions,
    /// Serve Prometheus metrics at ADDRESS while you play, such as 127.0.0.1:9464; port 0 picks a
    /// free port. On call, only the series of real exporters are served.
    #[arg(long, value_name = "ADDRESS", value_parser = address, conflicts_with = "script")]
    serve_metrics: Option<SocketAddr>,
    /// Check an incident instead of playing it: doing nothing must page and lose, the solution must
    /// win and the trap must not, also with other seeds and in variants. Without NAME, check the
    /// library. With --twist, list the combinations that apply. Exits with 1 if something is wrong.
    #[arg(long, conflicts_with_all = ["random", "level", "script", "debrief", "runbook", "serve_metrics"])]
    verify: bool,
    /// List the incidents with your rehearsals, wins, best score and complications won.
    #[arg(long, conflicts_with_all = ["scenario", "verify", "script", "debrief", "variant", "twist", "on"])]
    list: bool,
}

/// The format of a printed debrief.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Markdown.
    #[default]
    Text,
    /// Machine-readable JSON.
    Json,
}

/// Plays what `kdrill rehearse` plays without arguments.
pub(super) fn random(
    screen: &ScreenOptions,
    exporter: Option<&Exporter>,
) -> Result<ExitCode, Exit> {
    let args = RehearseArgs {
        screen: screen.clone(),
        ..RehearseArgs::default()
    };
    args.run(exporter)
}

impl RehearseArgs {
    /// `exporter` is one that listens already.
    pub(crate) fn run(&self, exporter: Option<&Exporter>) -> Result<ExitCode, Exit> {
        if self.verify {
            return self.verify().map(Into::into);
        }
        if self.list {
            return Ok(list::print(self.level, self.format).into());
        }
        check_output(self.debrief.as_deref(), &[Content::Markdown])?;
        let checklist = self.runbook.open(has_terminal(), self.debrief.as_deref())?;
        if self.serve_metrics.is_some() && !self.is_interactive() {
            return Err(refuse(
                "error: --serve-metrics requires a terminal: without one, a rehearsal ends at once",
            ));
        }
        let named = self.scenario.as_ref().map(named_incident);
        let named = named.transpose().map_err(refuse)?;
        if let Some((source, checklist)) = named.as_ref().zip(checklist.as_ref())
            && let Some(maintenance) = self.maintenance(source)?
        {
            let set = self.overrides();
            let setting = self.setting(self.seed, &set);
            let Ok(drill) = own_cluster::try_arrange(source, setting).map_err(refuse)? else {
                return self.step_through(&maintenance, checklist.clone(), exporter);
            };
            let name = self.scenario.clone().unwrap_or_default();
            let arguments = setting.arguments(&name.display().to_string(), &drill);
            return self.on_screen(
                self.seed,
                Some(checklist.clone()),
                &arguments,
                drill,
                exporter,
            );
        }
        self.incident(named, checklist, exporter)
    }

    /// The `--set` overrides, preceded by those equivalent to the monitor options.
    fn overrides(&self) -> Vec<String> {
        [
            self.monitor.overrides(),
            self.set.clone(),
            self.cluster.overrides(),
        ]
        .concat()
    }

    /// Opens the file of `--debrief`, which must not be one of `inputs`.
    fn open_debrief<'a>(
        &self,
        inputs: impl IntoIterator<Item = &'a PathBuf>,
    ) -> Result<Option<Destination>, Exit> {
        let file = self.debrief.as_deref();
        file.map(|_| open_output(file, Content::Markdown, inputs))
            .transpose()
    }

    fn setting<'a>(&'a self, seed: Option<u64>, set: &'a [String]) -> Setting<'a> {
        Setting {
            player: self
                .is_interactive()
                .then(|| self.mode.unwrap_or(Mode::Operator)),
            ..self.cluster.setting(seed, set)
        }
    }

    fn is_interactive(&self) -> bool {
        has_terminal() && self.script.is_none()
    }

    /// Plays the `named` incident, or else a drawn one.
    fn incident(
        &self,
        named: Option<Source>,
        checklist: Option<Checklist>,
        exporter: Option<&Exporter>,
    ) -> Result<ExitCode, Exit> {
        let set = &self.overrides();
        let is_interactive = self.is_interactive();
        let own = &self.cluster;
        // Other options can refer to the names of the incident as written.
        let can_vary = (self.seed.is_none() && own.on.is_none())
            && (self.set.is_empty() && own.overrides().is_empty())
            && named.as_ref().is_none_or(is_built_in);
        let picks_variant = can_vary && is_interactive && checklist.is_none();
        let picks_game =
            own.twist.is_some() && self.seed.is_none() && (is_interactive || named.is_none());
        let drawn = (own.variant.is_none() && (picks_variant || picks_game))
            .then(|| 1 + fresh_seed() % DRAWN_VARIANTS);
        let variant = drawn.unwrap_or(own.setting(None, set).variant);
        // A variant that is given must select the same game for everyone.
        let record = drawn.map_or_else(Record::default, |_| Record::read());
        let twist = own
            .twist
            .or_else(|| drawn.map(|_| default_twist(named.as_ref(), &record)));
        // Without a name or variant, each invocation gets a new random seed.
        let is_drawn = named.is_none() && variant == 0;
        let seed = self.seed.or_else(|| is_drawn.then(fresh_seed));
        let mut setting = Setting {
            variant,
            twist,
            is_random: drawn.is_some(),
            ..self.setting(seed, set)
        };
        if is_interactive && own.on.is_some() && setting.detail == Detail::AsWritten {
            setting.detail = Detail::Quick;
        }
        // A combined scenario does not refer to the incident's file.
        protect_inputs(self.debrief.as_deref(), &self.scenario)?;
        let shown = self.scenario.as_ref().map(|it| it.display().to_string());
        let arranged = match shown.zip(named) {
            Some((name, incident)) if drawn.is_some() => {
                own_cluster::arrange_drawn(&incident, &record, &mut setting).map(|it| (name, it))
            }
            Some((name, incident)) => own_cluster::arrange(&incident, setting).map(|it| (name, it)),
            None if twist.is_some() => own_cluster::arrange_any(self.level, Some(&record), setting),
            None => self.any_incident(setting),
        };
        let (name, arranged) = arranged.map_err(refuse)?;
        let mut arguments = setting.arguments(&name, &arranged);
        if can_vary && variant == 0 && seed.is_none() {
            // Without the option, a terminal would draw a variant.
            arguments += " --variant 0";
        }
        if is_interactive {
            return self.on_screen(seed, checklist, &arguments, arranged, exporter);
        }
        let replay = (variant > 0).then(|| replay_command(&arguments));
        scripted::run(self, seed, replay, arranged).map(Into::into)
    }

    /// `None` unless the scenario, on its own cluster, has no goals.
    fn maintenance(&self, source: &Source) -> Result<Option<Maintenance>, Exit> {
        let own = &self.cluster;
        if own.on.is_some() || own.variant > Some(0) || own.twist.is_some() {
            return Ok(None);
        }
        let overrides = Overrides {
            seed: self.seed,
            vary: self.seed,
            set: self.overrides(),
            until: None,
        };
        Maintenance::of(source, overrides)
    }

    /// Shows planned maintenance beside its runbook, and then judges the steps that were taken.
    fn step_through(
        &self,
        maintenance: &Maintenance,
        checklist: Checklist,
        exporter: Option<&Exporter>,
    ) -> Result<ExitCode, Exit> {
        if self.format == Format::Json {
            return Err(refuse(
                "error: for a JSON report of maintenance, use `kdrill runbook`",
            ));
        }
        let inputs = maintenance
            .files()
            .iter()
            .chain(&self.scenario)
            .chain(&self.screen.appearance.config);
        let file = self.open_debrief(inputs)?;
        let session = maintenance.begin(self.mode.unwrap_or(Mode::Operator))?;

        let own = dashboard::serve(self.serve_metrics)?;
        let extras = Extras {
            exporter: own.as_ref().or(exporter),
            checklist: Some(checklist),
            ..Extras::default()
        };
        let outcome = dashboard::show(Start::Run(Box::new(session)), &self.screen, extras)?;

        let stepped = outcome
            .run
            .and_then(|run| Some((run.model.checklist()?.clone(), run.session)));
        let Some((checklist, session)) = stepped.filter(|it| it.0.has_begun()) else {
            return Ok(outcome.exit.code().into());
        };
        maintenance
            .conclude(session, &checklist, file, self.verbose)
            .map(Into::into)
    }

    fn verify(&self) -> Result<Exit, Exit> {
        let embedded = |it: &library::Entry| (it.name.clone(), Source::Embedded(it.name.clone()));
        let incidents = match &self.scenario {
            Some(name) => vec![(
                name.display().to_string(),
                named_incident(name).map_err(refuse)?,
            )],
            None => library::incidents().iter().map(embedded).collect(),
        };
        let own = &self.cluster;
        let set = self.overrides();
        let setting = own.setting(self.seed, &set);
        if setting.twist.is_some() {
            return verify::twists::run(&incidents, setting, self.format);
        }
        // Other options can refer to the names of the incident as written.
        let can_vary =
            own.variant.is_none() && own.on.is_none() && setting.seed.is_none() && set.is_empty();
        let jobs = verify::jobs(&incidents, setting, can_vary);
        verify::run(&jobs, self.mode.unwrap_or(Mode::Operator), self.format)
    }

    /// The name of a drawn incident, and that incident in `setting`.
    fn any_incident(&self, setting: Setting<'_>) -> Result<(String, Arranged), String> {
        let draw = setting.seed.unwrap_or(setting.variant);
        let level = self.level;
        if setting.on.is_some() {
            return own_cluster::arrange_any(level, None, setting);
        }
        let earlier = attempts::earlier();
        let last = earlier.last();
        // An explicit seed or variant must select the same incident again.
        let is_chosen = self.seed.is_some() || self.cluster.variant > Some(0);
        let last = last.filter(|_| !is_chosen).map(|it| it.scenario.as_str());
        let name = draw::pick(draw, level, last);
        let name = name.ok_or("error: the library has no incident of this level")?;
        let arranged = own_cluster::arrange(&Source::Embedded(name.clone()), setting)?;
        Ok((name, arranged))
    }

    /// Plays the rehearsal in the dashboard. `arguments` select the same incident again.
    fn on_screen(
        &self,
        seed: Option<u64>,
        checklist: Option<Checklist>,
        arguments: &str,
        arranged: Arranged,
        exporter: Option<&Exporter>,
    ) -> Result<ExitCode, Exit> {
        let screen = &self.screen;
        let set = self.overrides();
        let scenario = arranged.open(seed, &set).map_err(refuse)?;
        let inputs = scenario.files().iter().chain(&screen.appearance.config);
        let file = self.open_debrief(inputs)?;
        let session = begin_from(&scenario, self.mode, arranged.opening);
        let mut session = session.map_err(refuse)?;
        let has_trials = arranged.trials.is_some();
        session.set_trials(arranged.trials);
        session.set_replay(Some(replay_command(arguments)));
        if self.scenario.is_none() {
            session.hide_name();
        }
        // A variant has no other briefing than the one that was printed during its trials.
        if scenario.playbook.variant > 0 && has_trials && io::stderr().is_terminal() {
            session.mark_briefed();
        }
        let own = dashboard::serve(self.serve_metrics)?;
        let recorder = RefCell::new(Recorder::new(arguments, arranged.twist.as_deref()));
        let record = |run: &Run| recorder.borrow_mut().follow(run);
        let extras = Extras {
            observer: Some(&record),
            arguments: Some(arguments),
            exporter: own.as_ref().or(exporter),
            checklist,
            ..Extras::default()
        };
        let outcome = dashboard::show(Start::Run(Box::new(session)), screen, extras)?;
        let is_decided = outcome.run.as_ref().is_some_and(|run| run.is_decided());
        let debriefed = outcome.run.and_then(|mut run| Some((run.debrief()?, run)));
        let Some((debrief, run)) = debriefed else {
            return Ok(outcome.exit.code().into());
        };
        // Plain mode has no sheet on which to read the rest.
        let is_verbose = self.verbose || screen.is_plain();
        let exit = conclude(&debrief, is_verbose, file, self.format);
        recorder.into_inner().finish(&run, &debrief);
        Ok(match exit {
            Exit::Held if !is_decided => outcome.exit.code().into(),
            // Only a rehearsal that was won has a time of mitigation.
            Exit::Held if debrief.times.mitigate.is_none() => Exit::Failed.into(),
            exit => exit.into(),
        })
    }
}

fn is_built_in(incident: &Source) -> bool {
    let mut all = library::incidents().iter();
    all.any(|it| matches!(incident, Source::Embedded(name) if *name == it.name))
}

/// A player who names an incident meets it without a twist until they have won it.
fn default_twist(named: Option<&Source>, record: &Record) -> Twists {
    match named {
        Some(Source::Embedded(name)) if !record.has_won(name) => Twists::Named(&Twist::all()[0]),
        _ => Twists::Any,
    }
}

/// A random seed, taken from the system clock.
#[expect(
    clippy::disallowed_methods,
    reason = "a person wants another incident each time; the run is a function of this seed"
)]
fn fresh_seed() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    let nanos = now.map_or(0, |since| since.subsec_nanos());
    u64::from(nanos) / 7 % DRAWN_SEEDS
}

fn named_incident(wanted: &PathBuf) -> Result<Source, String> {
    let found = select::select(std::slice::from_ref(wanted)).pop();
    let found = found.ok_or("error: no incident given")?;
    found.map_err(|nothing| nothing.to_string())
}

/// Prints the debrief of a rehearsal on a terminal: only its opening, unless it `is_verbose`.
fn conclude(
    debrief: &Debrief,
    is_verbose: bool,
    file: Option<Destination>,
    format: Format,
) -> Exit {
    let text = match format {
        Format::Json => debrief.json(),
        Format::Text if is_verbose => Page::of(debrief).plain(),
        Format::Text => Page::brief(debrief),
    };
    publish(&text, &debrief.markdown(), file)
}

/// Prints `text`, and writes `markdown` to a file where one is named.
fn publish(text: &str, markdown: &str, file: Option<Destination>) -> Exit {
    // The debrief is printed even if its file cannot be written.
    let written = file.map_or(Ok(()), |file| file.write(markdown));
    match written.and(Destination::stdout().write(text)) {
        Ok(()) => Exit::Held,
        Err(error) => unwritten(error),
    }
}
