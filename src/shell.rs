//! The simulated shell: interprets runbook-style shell input (pipes, variables, loops, host tools)
//! and reduces it to kdrill commands against the simulation.
//!
//! It starts no process, opens no socket and writes no file. Only [`files`] reads real files.
//! Anything unsupported is an error, never empty output.
//!
//! A new command declares its `Options`. A wrapper starts its command through `process.rs`, which
//! decides what that inherits.

mod absent;
mod builtins;
mod clock;
mod condition;
mod expand;
mod fields;
mod files;
mod filters;
mod host;
pub(crate) mod input;
pub(crate) mod intent;
mod machine;
mod nesting;
mod options;
mod process;
mod redirect;
mod scope;
mod support;
mod switches;
mod tool;
mod variables;
pub(crate) mod work;
mod wrappers;
mod xargs;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::command::{Names, Problem, Reply};
use crate::compact::SortedMap;
use crate::logs::Line;
use crate::logs::processes::Processes;
use crate::secrets::{Secrets, Syntax};
use crate::sim::Simulation;
use crate::sim::command::operation::Verb;
use crate::sim::config::Peer;
use crate::sim::fact::log_event::Process;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::{SimSpan, SimTime};
use machine::Machine;
use scope::{Scope, Variable};

pub(crate) use builtins::complete;
pub(crate) use expand::is_name;
pub(crate) use switches::Switches;

/// The most bytes in any output, pipe or variable, and in all written files together.
const TEXT_BYTES_MAX: usize = 8 << 20;

pub(crate) const GUARD_WARNING: &str = "kafka-consumer-groups.sh exits with 0 even when it \
    refuses, so a test of its status guards nothing; search its output for `Error` instead";

/// The run that commands act on.
pub(crate) trait Backend {
    /// Runs one line of the command grammar.
    fn execute(&mut self, line: &str) -> Result<Reply, Problem>;
    /// Reports a read that has no grammar line, such as `df 2`.
    fn inspected(&mut self, tool: &str, verb: Verb, host: Option<Peer>);
    /// Removes the file that `disk full` has left. `line` is the command that does so.
    fn free_disk(&mut self, broker: BrokerIndex, line: &str) -> Result<(), Problem>;
    /// Reads a log: its lines, oldest first, and whether older ones are omitted.
    fn logs(&mut self, source: Peer) -> (Vec<Line>, bool);
    /// Applies the commands that were submitted at the current simulated time.
    fn settle(&mut self);
    /// The number of commands that have changed the run.
    fn changes(&self) -> usize;
    fn is_rehearsal(&self) -> bool;
    /// Whether actions have the delays of operator mode.
    fn is_operator(&self) -> bool;
    /// Whether a delayed action on this broker or client has yet to finish.
    fn is_changing(&self, host: Peer) -> bool;
    /// Whether such actions leave it running; `None` unless one starts or stops it.
    fn will_run(&self, host: Peer) -> Option<bool>;
    /// What the latest change is waiting for, if it is queued.
    fn awaited(&self) -> Option<String>;
    fn simulation(&self) -> &Simulation;
    fn names(&self) -> &Names;
    fn processes(&self) -> &Processes;
}

/// What a scenario declares in `[shell]`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Profile {
    /// Each host name, with the broker id or client name that it stands for.
    pub(crate) hosts: Vec<(String, String)>,
    /// The current host at the start.
    pub(crate) host: Option<String>,
    pub(crate) variables: Vec<(String, String)>,
    pub(crate) aliases: Vec<(String, String)>,
}

/// A command that is repeated as simulated time passes.
#[derive(Clone, Debug)]
pub(crate) struct Watch {
    text: String,
    host: Option<String>,
    pub(crate) every: SimSpan,
    pub(crate) renewed: SimTime,
    /// Set for `tail -f` and the like: when following began.
    pub(crate) follows_from: Option<SimTime>,
}

/// What the result of an input does not show, such as the assumptions that it needed.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Caveats {
    /// A condition that kdrill could not test, or a host whose name is an unset variable.
    pub(crate) untested: Option<Problem>,
    /// A note on a host that the scenario does not have.
    pub(crate) unknown_host: Option<String>,
    /// Its first failure, also where that is shown only as part of the output.
    pub(crate) failure: Option<Problem>,
    /// The first failure that does not count, because its error went to `/dev/null`.
    pub(crate) discarded: Option<Problem>,
    /// Whether it tests a status to which [`GUARD_WARNING`] applies.
    pub(crate) has_blind_guard: bool,
    pub(crate) halt: Option<Halt>,
    /// The commands that were refused with the status 0, if nothing else has failed.
    pub(crate) refused: Vec<String>,
    /// The commands of the same tool that succeeded.
    pub(crate) accepted: Vec<String>,
}

/// Why an input has ended early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Halt {
    /// `exit` or `set -e` would have ended a script.
    Exit,
    /// It has run the most commands that one input may.
    Limit,
}

/// The shell state that persists between inputs. Rewinding the run does not change it.
#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct State {
    hosts: Vec<(String, String)>,
    pub(crate) host: Option<String>,
    scope: Scope,
    /// What the scenario declares, and every login on every host therefore has.
    site: Scope,
    /// In-memory files, written by redirection.
    files: SortedMap<String, Arc<str>>,
    /// Where real files may be read.
    pub(crate) folders: Vec<PathBuf>,
    /// Whether the inputs are the lines of a runbook under test. They then share their switches,
    /// and a command on a broker that does not exist fails.
    pub(crate) is_runbook: bool,
    pub(crate) switches: Switches,
    /// When each process was last asked to start.
    starts: SortedMap<Process, SimTime>,
    /// When each broker or producer was last stopped by scaling its workload down.
    scaled_down: SortedMap<Process, SimTime>,
    /// When the pods of each process were deleted, by a restart or by scaling.
    deleted: SortedMap<Process, Vec<SimTime>>,
    /// The credentials in everything that has entered the shell.
    pub(crate) secrets: Secrets,
    pub(crate) status: u8,
    /// Whether that status is from a tool that exits with 0 after a refusal.
    hides_refusals: bool,
    pub(crate) watch: Option<Watch>,
    /// What the last input printed, if it failed after printing something.
    pub(crate) partial_output: Option<String>,
    /// Whether the last successful input printed only a confirmation.
    pub(crate) has_confirmed: bool,
    /// Whether a command of the last input failed that is not an inspection.
    pub(crate) has_failed_change: bool,
    /// The caveats of the last input.
    pub(crate) caveats: Caveats,
}

/// Without the variables and files, which may hold credentials.
impl fmt::Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("State").finish_non_exhaustive()
    }
}

impl State {
    pub(crate) fn new(profile: &Profile, scenario_file: Option<&Path>) -> Self {
        let mut secrets = Secrets::default();
        // A variable whose secrets cannot be masked stays unset.
        let variables = profile.variables.iter().filter_map(|(name, value)| {
            secrets.learn_variable(name, value).ok()?;
            Some((name.clone(), Variable::exported(value)))
        });
        let mut site = Scope::default();
        site.variables = variables.collect();
        let mut aliases = profile.aliases.clone();
        aliases.retain(|(_, value)| secrets.learn(value, Syntax::Command).is_ok());
        site.aliases = aliases.into_iter().collect();
        let mut scope = site.clone();
        scope.start_shell(SimTime::ZERO);
        let folder = scenario_file
            .filter(|it| !crate::os::input::is_inherited(it))
            .and_then(Path::parent);
        Self {
            hosts: profile.hosts.clone(),
            host: profile.host.clone(),
            scope,
            site,
            secrets,
            folders: folder.map(Path::to_owned).into_iter().collect(),
            ..Self::default()
        }
    }

    pub(crate) fn defines(&self, name: &str) -> bool {
        self.scope.aliases.contains_key(name) || self.scope.functions.contains_key(name)
    }

    /// Runs one complete input. It ends the current watch.
    pub(crate) fn run(&mut self, backend: &mut dyn Backend, text: &str) -> Result<String, Problem> {
        self.watch = None;
        self.caveats = Caveats::default();
        self.has_failed_change = false;
        if !self.is_runbook {
            self.switches = Switches::default();
        }
        // Do not charge this input for earlier work, such as reading a runbook.
        self.secrets.take_cost();
        self.secrets.set_public(&backend.names().all());
        Machine::new(self, backend, &input::as_prose(text)).run(None)
    }

    /// Runs the watched command again.
    pub(crate) fn renew(&mut self, backend: &mut dyn Backend) -> Option<String> {
        let watch = self.watch.take()?;
        let result = Machine::new(self, backend, "").run(Some(watch));
        Some(result.unwrap_or_else(|problem| {
            let partial = self.partial_output.take();
            partial.unwrap_or_else(|| machine::error_line(&problem))
        }))
    }
}
