//! Connects a session to the simulated shell, which expands typed input (pipes, variables, loops)
//! and passes each command to the command parser.

use std::mem;
use std::path::Path;

use super::Session;
use crate::command::logs::LogsCommand;
use crate::command::{Names, Problem, Reply};
use crate::logs::Line;
use crate::logs::processes::Processes;
use crate::rehearsal::log::{Entry, Kind};
use crate::scenario::short_name;
use crate::secrets::Secrets;
use crate::shell::{self, Backend, Caveats, Watch};
use crate::sim::Simulation;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::operation::{Operation, Verb};
use crate::sim::command::{BrokerFault, Command};
use crate::sim::config::Peer;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimSpan;

impl Session {
    /// Runs a command now, and returns its output or a one-sentence description of its effect.
    ///
    /// `text` may be written as in a runbook: with paths, variables, pipes, wrappers and several
    /// lines. It never starts a process, opens a socket or writes a file. If any of its commands
    /// fails, the first failure is returned; see [`Session::partial_output`].
    pub fn command(&mut self, text: &str) -> Result<String, Problem> {
        let began = self.now();
        self.begin_input(text);
        let mut shell = mem::take(&mut self.shell);
        let result = shell.run(self, text);
        self.end_input(began, text);
        self.shell = shell;
        result
    }

    /// [`Session::command`] on a host, which does not stay the current one.
    pub(crate) fn command_on(&mut self, host: &str, text: &str) -> Result<String, Problem> {
        self.shell.host = Some(host.to_owned());
        let result = self.command(text);
        self.shell.host.take_if(|it| it == host);
        result
    }

    /// Whether `text` needs more lines: a continuation, quote, pipe, here-document or loop is open.
    #[doc(hidden)]
    pub fn is_incomplete(text: &str) -> bool {
        shell::input::is_incomplete(text)
    }

    /// Lets commands read the files in this folder, in preference to those beside the scenario.
    #[doc(hidden)]
    pub fn allow_folder(&mut self, folder: &Path) {
        self.shell.folders.push(folder.to_owned());
    }

    /// Everything that the last [`Session::command`] printed, if it failed after other output.
    #[doc(hidden)]
    pub fn partial_output(&self) -> Option<&str> {
        self.shell.partial_output.as_deref()
    }

    /// The new output of the last command, if that was a `watch` or follows a log, and is due.
    /// Any other command ends it, and so does rewinding.
    #[doc(hidden)]
    pub fn renew_watch(&mut self) -> Option<String> {
        let now = self.now();
        self.shell.watch.take_if(|it| now < it.renewed);
        self.watch().filter(|it| it.renewed + it.every <= now)?;
        let mut shell = mem::take(&mut self.shell);
        let log = self.command_log().clone();
        let output = shell.renew(self);
        self.shell = shell;
        // Keep repeated reads out of the log: the operator typed the command only once.
        if self.changes() == log.schedule().len() {
            *self.log_mut() = log;
        }
        output
    }

    /// Whether the first word of `line` is an alias or a function of the user.
    pub(crate) fn is_user_defined(&self, line: &str) -> bool {
        line.split_whitespace()
            .next()
            .is_some_and(|name| self.shell.defines(name))
    }

    pub(crate) const fn watch(&self) -> Option<&Watch> {
        self.shell.watch.as_ref()
    }

    pub(crate) fn end_watch(&mut self) {
        self.shell.watch = None;
    }

    /// The host that commands run on, if any.
    pub(crate) fn shell_host(&self) -> Option<&str> {
        self.shell.host.as_deref()
    }

    /// Whether the last command returned a one-line description of its effect, and not output.
    pub(crate) const fn has_confirmed(&self) -> bool {
        self.shell.has_confirmed
    }

    /// The exit status of the last command.
    pub(crate) const fn exit_status(&self) -> u8 {
        self.shell.status
    }

    /// From now on, the commands are those of a runbook under test.
    pub(crate) const fn test_runbook(&mut self) {
        self.spec.attempt.outlasts_verdict = true;
        self.shell.is_runbook = true;
    }

    /// Begins a code block of a runbook, to which no earlier `set -e` applies.
    pub(crate) fn begin_block(&mut self) {
        self.shell.switches = shell::Switches::default();
    }

    /// The assumptions that the last command made.
    pub(crate) const fn input_caveats(&self) -> &Caveats {
        &self.shell.caveats
    }

    /// Clears those caveats and any `set -e` before a typed input, which may not reach the shell.
    pub(crate) fn forget_last_input(&mut self) {
        self.begin_block();
        self.shell.caveats = Caveats::default();
    }

    /// Keeps the allowed folders and the known credentials of another run of the scenario.
    pub(crate) fn inherit_from(&mut self, other: &Self) {
        self.shell.folders.clone_from(&other.shell.folders);
        self.shell.secrets = other.shell.secrets.clone();
        self.shell.is_runbook = other.shell.is_runbook;
    }

    /// The credentials that the run has seen, with the current names of the cluster.
    pub(crate) fn secrets(&mut self) -> &mut Secrets {
        self.shell.secrets.set_public(&self.names.all());
        let controls = self
            .spec
            .scenario
            .challenge
            .iter()
            .flat_map(|it| &it.controls);
        self.shell
            .secrets
            .set_controls(controls.map(|it| it.name.clone()));
        self.shell
            .secrets
            .set_short_names(short_name::public_names());
        &mut self.shell.secrets
    }
}

impl Backend for Session {
    fn execute(&mut self, line: &str) -> Result<Reply, Problem> {
        Self::execute(self, line)
    }

    fn inspected(&mut self, tool: &str, verb: Verb, host: Option<Peer>) {
        let name = host.map(|it| shell_words::quote(&self.names.peer_name(it)).into_owned());
        let line = format!("{tool} {}", name.unwrap_or_default());
        self.record_read(&line, Meaning::read(verb).on(host));
    }

    fn free_disk(&mut self, broker: BrokerIndex, line: &str) -> Result<(), Problem> {
        // Like a resize, this frees space, so it satisfies a playbook's `disk resize`.
        let meaning = Meaning::change(Verb::ResizeDisk).on([Peer::Broker(broker)]);
        let on_disk = |fault| Operation::from(Command::Broker(broker, fault));
        let no_steps = Operation {
            commands: Vec::new(),
            ..on_disk(BrokerFault::DiskHeal)
        };
        self.check_real(&no_steps, line)?;
        // Healing also restores the disk's throughput, which removing a file does not.
        let rate = self.simulation.disk_rate(broker);
        let is_changed = rate != self.simulation.config().brokers[broker.index()].append_rate;
        let faults = [BrokerFault::DiskHeal].into_iter();
        let faults = faults.chain(is_changed.then_some(BrokerFault::DiskRate(rate)));
        self.submit(Entry {
            meanings: vec![meaning],
            scheduled: faults
                .map(|it| self.after(SimSpan::ZERO, on_disk(it)))
                .collect(),
            ..Entry::new(self.now(), line, Kind::Change)
        })
    }

    fn logs(&mut self, source: Peer) -> (Vec<Line>, bool) {
        self.settle();
        self.log_lines(source, &LogsCommand::default())
    }

    fn settle(&mut self) {
        let _reached = self.advance_to(self.now(), u64::MAX);
    }

    fn changes(&self) -> usize {
        self.journal().len()
    }

    fn is_rehearsal(&self) -> bool {
        self.rehearsal.is_some()
    }

    fn is_operator(&self) -> bool {
        self.mode() == crate::rehearsal::Mode::Operator
    }

    fn is_changing(&self, host: Peer) -> bool {
        let mut meanings = self.in_progress().flat_map(|it| &it.meanings);
        meanings.any(|it| it.hosts().any(|other| other == host))
    }

    fn will_run(&self, host: Peer) -> Option<bool> {
        self.pending_run_state(host)
    }

    fn awaited(&self) -> Option<String> {
        self.command_log().entries().last()?.awaits.clone()
    }

    fn simulation(&self) -> &Simulation {
        &self.simulation
    }

    fn names(&self) -> &Names {
        &self.names
    }

    fn processes(&self) -> &Processes {
        &self.logs.processes
    }
}
