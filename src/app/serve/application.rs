//! Manages the application process of `kdrill serve -- COMMAND`: starts it, applies the timeline's
//! pauses and crashes to it, and ends it.

use std::ffi::OsString;
use std::io::{self, IsTerminal};
use std::process::{Child, Command, ExitStatus};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::processes::{self, FINDS_DESCENDANTS, Signal};
use crate::app::refuse;
use crate::os::Exit;
use crate::os::progress::{interrupt_flag, termination_flag};
use crate::secrets::masked;
use crate::sim::command::ProducerFault;
use crate::text::strings::escaped;

/// The number of 20 ms steps that the command gets to exit after a signal.
const GRACE_STEPS: u32 = 250;
/// A terminal sends Ctrl+C to the command as well, so kdrill sends another only after this many
/// steps.
const TERMINAL_STEPS: u32 = 100;
/// Steps between two searches for orphans that have ended.
const REAP_STEPS: u32 = 50;

/// The command's process. Dropping this kills the command if it still runs.
pub(super) struct Application {
    command: Command,
    /// `None` after a crash or an exit.
    child: Option<Child>,
    /// Whether the command leads its own process group.
    has_group: bool,
    /// The id of its process group, if kdrill runs other commands whose processes must be spared.
    isolated: Option<u32>,
    polls: u32,
}

/// Records whether kdrill has received SIGINT, SIGTERM or SIGHUP.
pub(super) struct Termination {
    /// Set by any of these signals.
    pub(super) flag: Arc<AtomicBool>,
    is_interrupt: Arc<AtomicBool>,
}

impl Termination {
    pub(super) fn listen() -> Self {
        let is_interrupt = interrupt_flag();
        let flag = termination_flag();
        #[cfg(target_os = "linux")]
        if !processes::ignores_hangup() {
            let _registered =
                signal_hook::flag::register(signal_hook::consts::SIGHUP, flag.clone());
        }
        Self { flag, is_interrupt }
    }
}

impl Application {
    /// A process with its own group cannot read the terminal, and outlives a kill of kdrill's
    /// group. It gets one for the timeline's faults, or if nothing else can reach its children.
    pub(super) fn start(mut command: Command, has_faults: bool) -> Result<Self, Exit> {
        let has_group =
            cfg!(unix) && (has_faults || !(FINDS_DESCENDANTS || io::stdin().is_terminal()));
        #[cfg(unix)]
        if has_group {
            std::os::unix::process::CommandExt::process_group(&mut command, 0);
        }
        processes::adopt_orphans();
        Ok(Self {
            child: Some(spawn(&mut command)?),
            command,
            has_group,
            isolated: None,
            polls: 0,
        })
    }

    /// Starts one of several commands. Dropping it also kills what is left of its process group.
    pub(super) fn start_isolated(mut command: Command) -> Result<Self, Exit> {
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        let child = spawn(&mut command)?;
        Ok(Self {
            isolated: Some(child.id()),
            child: Some(child),
            command,
            has_group: cfg!(unix),
            polls: 0,
        })
    }

    /// Whether the command, or a process that it has started, still runs.
    pub(super) fn has_processes(&self) -> bool {
        self.child.is_some()
            || self.isolated.is_some_and(processes::has_members)
            || !self.descendants().is_empty()
    }

    pub(super) fn apply(&mut self, fault: ProducerFault) -> Result<(), Exit> {
        match fault {
            ProducerFault::Pause => self.signal(Signal::Stop),
            ProducerFault::Resume => self.signal(Signal::Continue),
            ProducerFault::Crash => drop(self.kill()),
            ProducerFault::Restart => {
                self.kill();
                let child = spawn(&mut self.command)?;
                self.isolated = self.isolated.map(|_| child.id());
                self.child = Some(child);
            }
        }
        Ok(())
    }

    /// Forwards the signal, and kills any process that is left after the grace period. `step`
    /// serves clients for one step.
    pub(super) fn terminate(
        &mut self,
        termination: &Termination,
        step: &mut dyn FnMut(),
    ) -> Option<ExitStatus> {
        let (signal, delay) = if termination.is_interrupt.load(Ordering::Relaxed) {
            let is_shared =
                !self.has_group && (io::stdin().is_terminal() || io::stderr().is_terminal());
            (
                Signal::Interrupt,
                if is_shared { TERMINAL_STEPS } else { 0 },
            )
        } else {
            (Signal::Terminate, 0)
        };
        // Once the command has ended, nothing leads to those that have left its group.
        let known = self.isolated.map_or(Vec::new(), |_| self.descendants());
        let mut status = None;
        for count in 0..GRACE_STEPS {
            // Processes that have outlived the command are cleaning up.
            if count == delay && (delay == 0 || self.child.is_some()) {
                self.signal(signal);
                self.signal(Signal::Continue);
            }
            step();
            status = status.or_else(|| self.exit_status());
            if !self.has_processes() {
                break;
            }
        }
        for id in known {
            processes::send(id, false, Signal::Kill);
        }
        let killed = self.kill();
        status.or(killed)
    }

    /// The status of a process that has just ended by itself.
    pub(super) fn exit_status(&mut self) -> Option<ExitStatus> {
        self.polls += 1;
        if self.isolated.is_none() && self.polls.is_multiple_of(REAP_STEPS) {
            self.descendants();
        }
        let status = self.child.as_mut()?.try_wait().ok()??;
        self.child = None;
        Some(status)
    }

    /// Kills the command and its descendants. Returns `None` if the command had already ended.
    pub(super) fn kill(&mut self) -> Option<ExitStatus> {
        // A stopped parent cannot start another child in between.
        self.signal(Signal::Stop);
        self.signal(Signal::Kill);
        let mut child = self.child.take()?;
        child.kill().and_then(|()| child.wait()).ok()
    }

    fn descendants(&self) -> Vec<u32> {
        let command = self.child.as_ref().map(Child::id);
        match (self.isolated, command) {
            (None, _) => processes::descendants(command),
            (Some(_), Some(command)) => processes::descendants_of(command, None),
            (Some(_), None) => Vec::new(),
        }
    }

    fn signal(&self, signal: Signal) {
        if let Some(group) = self.isolated {
            // A descendant can have left the group. The others must not get a signal twice.
            let is_repeatable = !matches!(signal, Signal::Interrupt | Signal::Terminate);
            for id in self.descendants().into_iter().filter(|_| is_repeatable) {
                processes::send(id, false, signal);
            }
            processes::send(group, true, signal);
        } else if FINDS_DESCENDANTS {
            for id in self.descendants() {
                processes::send(id, false, signal);
            }
        } else if let Some(child) = &self.child {
            processes::send(child.id(), self.has_group, signal);
        }
    }
}

impl Drop for Application {
    fn drop(&mut self) {
        if self.child.is_some() || self.isolated.is_some() {
            self.kill();
        }
    }
}

/// The command, with `KAFKA_BOOTSTRAP_SERVERS` set; `None` if `words` is empty.
pub(super) fn command(words: &[OsString], bootstrap: &str, keeps_stdout: bool) -> Option<Command> {
    let (program, arguments) = words.split_first()?;
    let mut command = Command::new(program);
    command
        .args(arguments)
        .env("KAFKA_BOOTSTRAP_SERVERS", bootstrap);
    if !keeps_stdout {
        command.stdout(io::stderr());
    }
    Some(command)
}

fn spawn(command: &mut Command) -> Result<Child, Exit> {
    command.spawn().map_err(|error| {
        let program = command.get_program().to_string_lossy();
        let is_name = |name: &&str| name.chars().all(|it| it.is_alphanumeric() || it == '_');
        let assigned = program.split_once('=').map(|(name, _)| name);
        refuse(match assigned.filter(is_name) {
            Some(name) => format!(
                "error: cannot start `{name}=[hidden]`: {error}\n\n\
                 to set a variable, use `env`: -- env {name}=VALUE COMMAND"
            ),
            None => format!(
                "error: cannot start `{}`: {error}",
                escaped(&masked(&program))
            ),
        })
    })
}
