//! `kdrill serve --suite`: runs an application on a healthy cluster to learn its traffic, then once
//! for each fault on a fresh cluster, and reports which faults it survives.

#![expect(clippy::disallowed_methods, reason = "applications run in real time")]

mod account;
mod aim;
mod baseline;
mod copies;
mod defect;
mod follow;
mod healthy;
mod input;
mod letters;
mod output;
mod pace;
mod report;
#[cfg(test)]
mod tests;
mod trial;
mod verdict;
mod worker;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use clap::Args;

use super::ServerOptions;
use super::application::Termination;
use crate::app::batch::pool::Pool;
use crate::app::{print, refuse, unwritten};
use crate::command::units;
use crate::os::{Exit, open_output, print_error};
use crate::report::Format;
use crate::scenario::served::fault::{self, Cluster, Fault};
use crate::scenario::served::placeholders;
use crate::scenario::{Overrides, Source, select};
use crate::secrets::{Secrets, Syntax};
use crate::session::Session;
use crate::sim::time::SimSpan;
use crate::text::strings::{escaped, listed};
use crate::wire::ServeFrame;
use crate::wire::traffic::{Trigger, Victims};

use aim::Aim;
use baseline::Baseline;
use report::{Row, Table};
use trial::{Observed, Trials};
use verdict::{Allowed, Judgement, Verdict};

/// The second run shows whether the application's records are repeatable.
const HEALTHY_RUNS: usize = 2;
const HEALTHY_LIMIT: Duration = Duration::from_secs(120);
/// Added to a fault's time limit, for session timeouts of 45 s and transaction timeouts of 60 s.
const RECOVERY_LIMIT: Duration = Duration::from_secs(90);

#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Suite")]
#[expect(clippy::struct_excessive_bools, reason = "flags are given or not")]
pub(crate) struct SuiteOptions {
    /// Run COMMAND through a suite of faults, and report which it survives. A SCENARIO is optional,
    /// and gives only the cluster.
    #[arg(long, requires = "command", conflicts_with = "start")]
    pub(crate) suite: bool,
    /// Add the faults in this file or directory.
    #[arg(long, value_name = "PATH", requires = "suite")]
    fault: Vec<PathBuf>,
    /// Run only these faults, such as leader-crash.
    #[arg(long, value_name = "FAULT", value_delimiter = ',', requires = "suite")]
    only: Vec<String>,
    /// Aim the faults at this topic.
    #[arg(long, value_name = "TOPIC", requires = "suite")]
    topic: Option<String>,
    /// Do not fail for these.
    #[arg(long, value_name = "WHAT", value_delimiter = ',', requires = "suite")]
    allow: Vec<Allowed>,
    /// Fail any exit code but 0, as for a test runner.
    #[arg(long, requires = "suite")]
    require_success: bool,
    /// Run this many copies of COMMAND at once, each with its own cluster [default: 1].
    #[arg(short, long, value_name = "N", requires = "suite")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=64))]
    jobs: Option<u16>,
    /// Count a run as hanging after this long. By default 2m for a healthy run; for a fault, twice
    /// the healthy run's time, the fault's duration and 90s.
    #[arg(long, value_name = "DURATION", value_parser = time_limit, requires = "suite")]
    time_limit: Option<Duration>,
    /// Show the one fault of --only on the dashboard.
    #[arg(long, requires_all = ["suite", "only"], conflicts_with_all = ["headless", "format", "output"])]
    pub(crate) watch: bool,
}

fn time_limit(text: &str) -> Result<Duration, String> {
    match units::duration(text).map_err(|error| error.to_string())? {
        SimSpan::ZERO => Err("it must be greater than 0".to_owned()),
        span => Ok(Duration::from_nanos(span.as_nanos())),
    }
}

/// The arguments of a suite.
pub(crate) struct Suite<'a> {
    pub(crate) options: &'a SuiteOptions,
    pub(crate) server: &'a ServerOptions,
    /// The scenario with the user's cluster.
    pub(crate) scenario: Option<&'a Path>,
    pub(crate) overrides: &'a Overrides,
    pub(crate) command: &'a [OsString],
}

/// A suite whose files are valid.
struct Checked<'a> {
    suite: &'a Suite<'a>,
    cluster: Cluster,
    /// The selected faults, each with its duration.
    faults: Vec<(Fault, SimSpan)>,
    files: Vec<PathBuf>,
    trials: Trials<'a>,
}

/// One row of the table: a fault with its aim, or the reason to skip it.
struct Job<'a> {
    fault: &'a Fault,
    aim: Result<Aim, String>,
    /// Whether other jobs have the same fault.
    is_one_of_several: bool,
    /// Whether the command that repeats the run needs `--topic`.
    needs_topic: bool,
    limit: Duration,
}

impl<'a> Suite<'a> {
    pub(crate) fn run(&'a self, format: Format, output: Option<&Path>) -> Result<Exit, Exit> {
        if format == Format::Csv {
            return Err(refuse("error: --suite writes text, json or junit"));
        }
        let began = Instant::now();
        let termination = Termination::listen();
        let checked = self.check(&termination)?;
        let destination = open_output(output, format, &checked.files)?;
        let is_streamed = format == Format::Text && output.is_none();
        let mut table = Table::new(is_streamed, checked.faults.len() + 1);
        checked.fill(&mut table)?;
        let exit = table.verdict().exit();
        let written = destination.write(&table.render(format, began.elapsed()));
        written
            .map(|()| exit)
            .map_err(|error| exit.merge(unwritten(error)))
    }

    /// Runs one fault while `show` displays it, and then prints its result. `show` calls its second
    /// argument for every frame, and returns the session unless a signal has ended it.
    pub(crate) fn watch(
        &'a self,
        show: impl FnOnce(Session, ServeFrame<'_>) -> Result<Option<Session>, Exit>,
    ) -> Result<Exit, Exit> {
        let termination = Termination::listen();
        let checked = self.check(&termination)?;
        if checked.faults.len() > 1 {
            return Err(refuse(
                "error: --watch shows one fault; name only one with --only",
            ));
        }
        let began = Instant::now();
        let mut table = Table::new(true, 2);
        if let Some(healthy) = checked.learn(&mut table)? {
            let job = checked.jobs(&healthy).swap_remove(0);
            let row = checked.row(&job, &Baseline::of(&healthy), |source, trigger| {
                table.suspend(|| checked.trials.watch(source, trigger, show))
            });
            table.insert(1, row?);
        }
        let printed = print(&table.render(Format::Text, began.elapsed()));
        Ok(table.verdict().exit().merge(printed))
    }

    /// Loads the cluster and every fault, so that a mistake shows before anything runs.
    fn check(&'a self, termination: &'a Termination) -> Result<Checked<'a>, Exit> {
        if self.server.port.is_some() && self.options.jobs > Some(1) {
            return Err(refuse(
                "error: each job needs its own ports; omit --port or --jobs",
            ));
        }
        let load = |source| self.server.load(&source, self.overrides, true);
        let own = self
            .scenario
            .map(|path| load(select::one(path).map_err(refuse)?));
        let own = own.transpose()?;
        let mut cluster =
            Cluster::new(own.as_ref(), self.server.producer.as_deref()).map_err(refuse)?;
        let healthy = load(cluster.healthy())?;
        cluster.brokers = healthy
            .config
            .brokers
            .iter()
            .map(|broker| broker.id)
            .collect();
        for note in own.iter().flat_map(|scenario| &scenario.notes) {
            print_error(&note.rendered);
        }
        let mut faults = Vec::new();
        let mut files = healthy.files().to_vec();
        for fault in self.selected(fault::load(&self.options.fault).map_err(refuse)?)? {
            let scenario = load(fault.example(&cluster))?;
            files.extend(fault.path.clone());
            faults.push((fault, scenario.config.duration));
        }
        let trials = Trials {
            server: self.server,
            listen: self.server.listen()?,
            overrides: self.overrides,
            command: self.command,
            termination,
            secrets: self.secrets(),
            input: std::sync::OnceLock::new(),
        };
        Ok(Checked {
            suite: self,
            cluster,
            faults,
            files,
            trials,
        })
    }

    fn selected(&self, mut faults: Vec<Fault>) -> Result<Vec<Fault>, Exit> {
        let only = &self.options.only;
        let is_named = |fault: &Fault, name: &String| [&fault.name, &fault.title].contains(&name);
        if let Some(unknown) = only
            .iter()
            .find(|name| !faults.iter().any(|it| is_named(it, name)))
        {
            let names: Vec<_> = faults.iter().map(|fault| fault.name.as_str()).collect();
            return Err(refuse(format!(
                "error: --only names no fault: `{}`\n\nthe faults are {}",
                escaped(unknown),
                escaped(&listed(&names, "and"))
            )));
        }
        faults.retain(|fault| only.is_empty() || only.iter().any(|name| is_named(fault, name)));
        Ok(faults)
    }

    fn secrets(&self) -> Secrets {
        let mut secrets = Secrets::default();
        // Neither a command line nor an environment reaches the limit on the number of secrets.
        let _learned = secrets.learn(&self.repeat_command(None, None), Syntax::Command);
        for (name, value) in std::env::vars_os() {
            let _learned =
                secrets.learn_inherited(&name.to_string_lossy(), &value.to_string_lossy());
        }
        secrets
    }

    /// The command line that shows one fault on the dashboard. It is not masked.
    fn repeat_command(&self, fault: Option<&Fault>, topic: Option<&str>) -> String {
        let path = |path: &Path| path.to_string_lossy().into_owned();
        let mut words = ["kdrill", "serve", "--suite"].map(str::to_owned).to_vec();
        words.extend(self.scenario.map(path));
        let mut options = self.server.arguments();
        options.extend(self.overrides.seed.map(|seed| ("--seed", seed.to_string())));
        options.extend(self.overrides.set.iter().map(|set| ("--set", set.clone())));
        options.extend(
            fault
                .and_then(|it| it.path.as_deref())
                .map(|it| ("--fault", path(it))),
        );
        options.extend(fault.map(|fault| ("--only", fault.name.clone())));
        options.extend(topic.map(|topic| ("--topic", topic.to_owned())));
        words.extend(
            options
                .into_iter()
                .flat_map(|(flag, value)| [flag.to_owned(), value]),
        );
        words.extend(["--watch", "--"].map(str::to_owned));
        words.extend(
            self.command
                .iter()
                .map(|word| word.to_string_lossy().into_owned()),
        );
        shell_words::join(words)
    }
}

impl Checked<'_> {
    fn pool(&self) -> Pool<'_> {
        Pool {
            jobs: self.suite.options.jobs.map_or(1, usize::from),
            stop: &self.trials.termination.flag,
        }
    }

    /// Adds the healthy row, and returns the healthy runs if the application can be tested.
    fn learn(&self, table: &mut Table) -> Result<Option<Vec<Observed>>, Exit> {
        let runs = table.progress().during("healthy", || {
            let runs = self.healthy_runs()?;
            // Input that the command does not need may belong to the script around kdrill.
            if runs.iter().all(|run| run.topics.is_empty())
                && let Some(input) = input::Input::read(self.healthy_limit(), self.pool().stop)?
            {
                self.trials.input.get_or_init(|| input);
                return self.healthy_runs();
            }
            Ok(runs)
        })?;
        table.insert(0, self.healthy_row(&runs)?);
        Ok((table.verdict() == Verdict::Survived).then_some(runs))
    }

    /// Runs everything, and adds a row for each run.
    fn fill(&self, table: &mut Table) -> Result<(), Exit> {
        let (progress, Some(runs)) = (table.progress(), self.learn(table)?) else {
            return Ok(());
        };
        let baseline = Baseline::of(&runs);
        let jobs = self.jobs(&runs);
        table.expect(jobs.len() + 1);
        table.notes = healthy::notes(&baseline, self.suite.options.topic.as_deref());
        let mut result = Ok(());
        let has_error = AtomicBool::new(false);
        let waiting = (1..)
            .zip(&jobs)
            .take_while(|_| !has_error.load(Ordering::Relaxed));
        let run = |(index, job): (usize, &Job<'_>)| {
            let run = |source: &Source, trigger| self.trials.run(source, Some(trigger), job.limit);
            (
                index,
                progress.during(&job.fault.title, || self.row(job, &baseline, run)),
            )
        };
        self.pool().run(waiting, run, |(index, row)| match row {
            Ok(row) => table.insert(index, row),
            Err(exit) => {
                result = Err(exit);
                has_error.store(true, Ordering::Relaxed);
            }
        });
        if self.pool().is_stopped() {
            return Err(Exit::Interrupted);
        }
        result?;
        // The pool drops the result of a worker that panics.
        assert_eq!(table.faults().count(), jobs.len(), "a run has no result");
        Ok(())
    }

    fn healthy_limit(&self) -> Duration {
        self.suite.options.time_limit.unwrap_or(HEALTHY_LIMIT)
    }

    /// Stops after a run that shows that the application cannot be tested.
    fn healthy_runs(&self) -> Result<Vec<Observed>, Exit> {
        let limit = self.healthy_limit();
        let mut runs = Vec::new();
        let is_broken = AtomicBool::new(false);
        let run = |_| {
            let run = self.trials.run(&self.cluster.healthy(), None, limit);
            let is_usable = run
                .as_ref()
                .is_ok_and(|run| healthy::problem(run).is_none());
            is_broken.fetch_or(!is_usable, Ordering::Relaxed);
            run
        };
        let waiting = (0..HEALTHY_RUNS).take_while(|_| !is_broken.load(Ordering::Relaxed));
        self.pool().run(waiting, run, |run| runs.push(run));
        if self.pool().is_stopped() {
            return Err(Exit::Interrupted);
        }
        runs.into_iter().collect()
    }

    fn healthy_row(&self, runs: &[Observed]) -> Result<Row, Exit> {
        let (mut judgement, run) = healthy::judge(runs, &self.suite.options.allow);
        if self.suite.options.require_success && run.ending.is_termination() {
            judgement = healthy::unsuccessful(run);
        }
        if let Some(topic) = &self.suite.options.topic
            && judgement.verdict == Verdict::Survived
            && !aim::ranked(run).contains(&topic.as_str())
        {
            return Err(refuse(format!(
                "error: --topic names no topic that the application writes: `{}`\n\nit writes {}",
                escaped(topic),
                listed(&aim::ranked(run), "and")
            )));
        }
        Ok(Row::healthy(judgement, run))
    }

    fn jobs(&self, healthy: &[Observed]) -> Vec<Job<'_>> {
        let options = self.suite.options;
        let slowest = healthy
            .iter()
            .map(|run| run.elapsed)
            .max()
            .unwrap_or_default();
        let mut jobs = Vec::new();
        let needs_topic = aim::ranked(&healthy[0]).len() > 1;
        for (fault, duration) in &self.faults {
            let aims = match aim::of(fault, &healthy[0], options.topic.as_deref()) {
                Ok(aims) => aims.into_iter().map(Ok).collect(),
                Err(reason) => vec![Err(reason)],
            };
            let limit = slowest * 2 + Duration::from_nanos(duration.as_nanos()) + RECOVERY_LIMIT;
            let is_one_of_several = aims.len() > 1;
            jobs.extend(aims.into_iter().map(|aim| Job {
                fault,
                aim,
                is_one_of_several,
                needs_topic,
                limit: options.time_limit.unwrap_or(limit),
            }));
        }
        jobs
    }

    fn row(
        &self,
        job: &Job<'_>,
        baseline: &Baseline<'_>,
        run: impl FnOnce(&Source, Trigger) -> Result<Observed, Exit>,
    ) -> Result<Row, Exit> {
        let aim = match &job.aim {
            Ok(aim) => aim,
            Err(reason) => {
                return Ok(Row::new(
                    job.fault,
                    Judgement::new(Verdict::Skipped, reason),
                ));
            }
        };
        let mut steps = job.fault.timeline(&self.cluster, aim.sizes);
        let source = job.fault.scenario(&self.cluster, &steps);
        let run = run(&source, aim.trigger.clone())?;
        let topic = aim.trigger.topic.as_str();
        let judge = match job.fault.path {
            Some(_) => verdict::judge_every_step,
            None => verdict::judge,
        };
        let rules = verdict::Rules {
            allowed: &self.suite.options.allow,
            is_routine: job.fault.is_routine(),
            requires_success: self.suite.options.require_success,
        };
        let mut judgement = judge(&run, baseline, rules);
        if job.is_one_of_several {
            judgement.summary = format!("in {topic}: {}", judgement.summary);
        }
        let repeat = self
            .suite
            .repeat_command(Some(job.fault), job.needs_topic.then_some(topic));
        match run.traffic.victims.as_ref().map(Victims::names) {
            Some(names) => {
                for (_, line) in &mut steps {
                    *line = placeholders::replaced(line, &names);
                }
            }
            None => steps.clear(),
        }
        let row = Row::new(job.fault, judgement).with_run(&run);
        Ok(row.with_commands(&steps, &repeat, &self.trials.secrets))
    }
}
