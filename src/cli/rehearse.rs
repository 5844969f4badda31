//! `kdrill rehearse`: chooses the incident, and plays it in the dashboard or from a script.

mod recorder;

use std::cell::RefCell;
use std::io::{self, IsTerminal};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{SystemTime, UNIX_EPOCH};

use clap::{Args, FromArgMatches, ValueEnum};

use crate::app::dashboard::{self, Extras, has_terminal};
use crate::app::draw;
use crate::app::draw::record::Record;
use crate::app::options::address;
use crate::app::options::screen::ScreenArgs;
use crate::app::placement::setting::{Arranged, Detail, Setting, Twists};
use crate::app::placement::{begin_from, open_rehearsal, own_cluster, replay_command};
use crate::app::rehearse::{self, Format, Request, list, verify};
use crate::app::runbook::{ChecklistOptions, Maintenance};
use crate::app::{attempts, refuse};
use crate::os::{Exit, open_output, protect_inputs};
use crate::rehearsal::Mode;
use crate::report::serve::Exporter;
use crate::scenario::transplant::twist::Twist;
use crate::scenario::{Overrides, Source, library, select};
use crate::tui::{Checklist, Run, Start};

use recorder::Recorder;

/// The bound of random seeds, which keeps them short enough to retype.
const DRAWN_SEEDS: u64 = 1_000_000;
const DRAWN_VARIANTS: u64 = 9_999;

/// Options of `kdrill rehearse`.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 won, 1 lost, 2 invalid usage or scenario, 4 the debrief could not \
 be written."
)]
pub struct RehearseArgs {
    /// Incident file or built-in name; a random incident by default.
    #[arg(value_name = "NAME")]
    pub scenario: Option<PathBuf>,
    /// Pick a random incident (the default without NAME).
    #[arg(long, conflicts_with = "scenario")]
    pub random: bool,
    /// Pick among incidents of this level: 1 is the easiest.
    #[arg(long, value_name = "1..3", value_parser = clap::value_parser!(u8).range(1..=3))]
    pub level: Option<u8>,
    /// Seed for the simulation, the choice of incident and its varied parameters.
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Run headless with the commands in FILE, such as `at 75s broker start 2` or `at page+5s
    /// hint`.
    #[arg(long, value_name = "FILE")]
    pub script: Option<PathBuf>,
    /// Write the debrief to FILE atomically, as Markdown.
    #[arg(long, value_name = "FILE")]
    pub debrief: Option<PathBuf>,
    /// Debrief format.
    #[arg(long, value_name = "FORMAT", value_enum, default_value_t)]
    pub format: DebriefFormatName,
    /// Dashboard options.
    #[command(flatten)]
    pub screen: ScreenArgs,
}

/// What a debrief is printed as.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum DebriefFormatName {
    /// Markdown.
    #[default]
    Text,
    /// Machine-readable JSON.
    Json,
}

#[derive(Args)]
pub(super) struct Rehearse {
    #[command(flatten)]
    args: RehearseArgs,
    #[command(flatten)]
    options: rehearse::Options,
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

/// Plays what `kdrill rehearse` plays without arguments.
pub(super) fn random(screen: &ScreenArgs, exporter: Option<&Exporter>) -> Result<ExitCode, Exit> {
    let defaults = Rehearse::augment_args(clap::Command::new("rehearse")).get_matches_from([""]);
    let rehearse = Rehearse::from_arg_matches(&defaults);
    let mut rehearse = rehearse.map_err(|error| refuse(error.to_string()))?;
    rehearse.args.screen = screen.clone();
    rehearse.run(exporter)
}

impl Rehearse {
    /// `exporter` is one that listens already.
    pub(super) fn run(&self, exporter: Option<&Exporter>) -> Result<ExitCode, Exit> {
        if self.verify {
            return self.verify().map(Into::into);
        }
        let args = &self.args;
        if self.list {
            return Ok(list::print(args.level, self.format()).into());
        }
        let checklist = self.runbook.open(has_terminal(), args.debrief.as_deref())?;
        if self.serve_metrics.is_some() && !self.is_interactive() {
            return Err(refuse(
                "error: --serve-metrics requires a terminal: without one, a rehearsal ends at once",
            ));
        }
        let named = args.scenario.as_ref().map(named_incident);
        let named = named.transpose().map_err(refuse)?;
        if let Some((source, checklist)) = named.as_ref().zip(checklist.as_ref())
            && let Some(maintenance) = self.maintenance(source)?
        {
            return self.step_through(&maintenance, checklist.clone(), exporter);
        }
        self.incident(named, checklist, exporter)
    }

    fn is_interactive(&self) -> bool {
        has_terminal() && self.args.script.is_none()
    }

    /// Plays the `named` incident, or else a drawn one.
    fn incident(
        &self,
        named: Option<Source>,
        checklist: Option<Checklist>,
        exporter: Option<&Exporter>,
    ) -> Result<ExitCode, Exit> {
        let args = &self.args;
        let set = &self.options.overrides();
        let is_interactive = self.is_interactive();
        let own = &self.options.cluster;
        // Other options can refer to the names of the incident as written.
        let can_vary = (args.seed.is_none() && own.on.is_none())
            && (self.options.set.is_empty() && own.overrides().is_empty())
            && matches!(named, None | Some(Source::Embedded(_)));
        let picks_variant = can_vary && is_interactive && checklist.is_none();
        let picks_game =
            own.twist.is_some() && args.seed.is_none() && (is_interactive || named.is_none());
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
        let seed = args.seed.or_else(|| is_drawn.then(fresh_seed));
        let mut setting = Setting {
            variant,
            twist,
            is_random: drawn.is_some(),
            player: is_interactive.then(|| self.options.mode.unwrap_or(Mode::Operator)),
            ..own.setting(seed, set)
        };
        if is_interactive && own.on.is_some() && setting.detail == Detail::AsWritten {
            setting.detail = Detail::Quick;
        }
        // A combined scenario does not refer to the incident's file.
        protect_inputs(args.debrief.as_deref(), &args.scenario)?;
        let shown = args.scenario.as_ref().map(|it| it.display().to_string());
        let arranged = match shown.zip(named) {
            Some((name, incident)) if drawn.is_some() => {
                own_cluster::arrange_drawn(&incident, &record, &mut setting).map(|it| (name, it))
            }
            Some((name, incident)) => own_cluster::arrange(&incident, setting).map(|it| (name, it)),
            None if twist.is_some() => own_cluster::arrange_any(args.level, Some(&record), setting),
            None => self.any_incident(setting),
        };
        let (name, arranged) = arranged.map_err(refuse)?;
        let mut arguments = setting.arguments(&name, &arranged);
        if can_vary && variant == 0 && seed.is_none() {
            // Without the option, a terminal would draw a variant.
            arguments += " --variant 0";
        }
        let request = Request {
            source: arranged.source.clone(),
            seed,
            script: args.script.clone(),
            debrief: args.debrief.clone(),
            format: self.format(),
        };
        if is_interactive {
            return self.on_screen(&request, checklist, &arguments, arranged, exporter);
        }
        let replay = (variant > 0).then(|| replay_command(&arguments));
        rehearse::execute(&request, &self.options, replay, arranged.trials).map(Into::into)
    }

    /// `None` unless the scenario, on its own cluster, has no goals.
    fn maintenance(&self, source: &Source) -> Result<Option<Maintenance>, Exit> {
        let own = &self.options.cluster;
        if own.on.is_some() || own.variant > Some(0) || own.twist.is_some() {
            return Ok(None);
        }
        let overrides = Overrides {
            seed: self.args.seed,
            vary: self.args.seed,
            set: self.options.overrides(),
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
        let args = &self.args;
        if self.format() == Format::Json {
            return Err(refuse(
                "error: for a JSON report of maintenance, use `kdrill runbook`",
            ));
        }
        let inputs = maintenance
            .files()
            .iter()
            .chain(&args.scenario)
            .chain(&args.screen.looks.config);
        let file = args
            .debrief
            .as_deref()
            .map(|it| open_output(Some(it), inputs))
            .transpose()?;
        let session = maintenance.begin(self.options.mode.unwrap_or(Mode::Operator))?;

        let own = dashboard::serve(self.serve_metrics)?;
        let extras = Extras {
            exporter: own.as_ref().or(exporter),
            checklist: Some(checklist),
            ..Extras::default()
        };
        let outcome = dashboard::show(Start::Run(Box::new(session)), &args.screen, extras)?;

        let stepped = outcome
            .run
            .and_then(|run| Some((run.model.checklist()?.clone(), run.session)));
        let Some((checklist, session)) = stepped.filter(|it| it.0.has_begun()) else {
            return Ok(outcome.exit.code().into());
        };
        maintenance
            .conclude(session, &checklist, file, self.options.verbose)
            .map(Into::into)
    }

    const fn format(&self) -> Format {
        match self.args.format {
            DebriefFormatName::Text => Format::Text,
            DebriefFormatName::Json => Format::Json,
        }
    }

    fn verify(&self) -> Result<Exit, Exit> {
        let embedded = |it: &library::Entry| (it.name.clone(), Source::Embedded(it.name.clone()));
        let incidents = match &self.args.scenario {
            Some(name) => vec![(
                name.display().to_string(),
                named_incident(name).map_err(refuse)?,
            )],
            None => library::incidents().iter().map(embedded).collect(),
        };
        let own = &self.options.cluster;
        let set = self.options.overrides();
        let setting = own.setting(self.args.seed, &set);
        if setting.twist.is_some() {
            return verify::twists::run(&incidents, setting, self.format());
        }
        // Other options can refer to the names of the incident as written.
        let can_vary =
            own.variant.is_none() && own.on.is_none() && setting.seed.is_none() && set.is_empty();
        let jobs = verify::jobs(&incidents, setting, can_vary);
        verify::run(
            &jobs,
            self.options.mode.unwrap_or(Mode::Operator),
            self.format(),
        )
    }

    /// The name of a drawn incident, and that incident in `setting`.
    fn any_incident(&self, setting: Setting<'_>) -> Result<(String, Arranged), String> {
        let draw = setting.seed.unwrap_or(setting.variant);
        let level = self.args.level;
        if setting.on.is_some() {
            return own_cluster::arrange_any(level, None, setting);
        }
        let earlier = attempts::earlier();
        let last = earlier.last();
        // An explicit seed or variant must select the same incident again.
        let is_chosen = self.args.seed.is_some() || self.options.cluster.variant > Some(0);
        let last = last.filter(|_| !is_chosen).map(|it| it.scenario.as_str());
        let name = draw::pick(draw, level, last);
        let name = name.ok_or("error: the library has no incident of this level")?;
        let arranged = own_cluster::arrange(&Source::Embedded(name.clone()), setting)?;
        Ok((name, arranged))
    }

    /// Plays the rehearsal in the dashboard. `arguments` select the same incident again.
    fn on_screen(
        &self,
        request: &Request,
        checklist: Option<Checklist>,
        arguments: &str,
        arranged: Arranged,
        exporter: Option<&Exporter>,
    ) -> Result<ExitCode, Exit> {
        let screen = &self.args.screen;
        let set = self.options.overrides();
        let scenario = open_rehearsal(&request.source, request.seed, &set).map_err(refuse)?;
        let inputs = scenario.files().iter().chain(&screen.looks.config);
        let file = rehearse::open_debrief(request, inputs)?;
        let session = begin_from(&scenario, self.options.mode, arranged.opening);
        let mut session = session.map_err(refuse)?;
        let has_trials = arranged.trials.is_some();
        session.set_trials(arranged.trials);
        session.set_replay(Some(replay_command(arguments)));
        if self.args.scenario.is_none() {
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
        let reviewed = outcome.run.and_then(|mut run| Some((run.debrief()?, run)));
        let Some((review, run)) = reviewed else {
            return Ok(outcome.exit.code().into());
        };
        // Plain mode has no sheet on which to read the rest.
        let is_verbose = self.options.verbose || screen.is_plain();
        let exit = rehearse::conclude(&review, is_verbose, file, request.format);
        recorder.into_inner().finish(&run, &review);
        Ok(match exit {
            Exit::Held if !is_decided => outcome.exit.code().into(),
            // Only a rehearsal that was won has a time of mitigation.
            Exit::Held if review.times.mitigate.is_none() => Exit::Failed.into(),
            exit => exit.into(),
        })
    }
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
