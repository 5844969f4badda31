//! The process of `kdrill serve -- COMMAND`.

use std::ffi::OsString;
use std::io;
use std::process::{Child, Command, ExitStatus};

use crate::app::refuse;
use crate::os::{Exit, print_error};
use crate::sim::command::ProducerFault;
use crate::text::strings::escaped;

/// Dropping it kills the process.
pub(super) struct Application {
    command: Command,
    /// `None` after a crash or an exit.
    child: Option<Child>,
    /// Whether it leads a process group, so that faults also reach what a script has started.
    has_group: bool,
}

#[derive(Clone, Copy)]
enum Signal {
    Stop,
    Continue,
    Interrupt,
    Kill,
}

impl Application {
    /// A process with its own group cannot read the terminal, so only faults should ask for one.
    pub(super) fn start(mut command: Command, has_group: bool) -> Result<Self, Exit> {
        #[cfg(unix)]
        if has_group {
            std::os::unix::process::CommandExt::process_group(&mut command, 0);
        }
        Ok(Self {
            child: Some(spawn(&mut command)?),
            command,
            has_group,
        })
    }

    pub(super) fn apply(&mut self, fault: ProducerFault) -> Result<(), Exit> {
        print_error(match fault {
            ProducerFault::Pause => "note: the timeline pauses the command",
            ProducerFault::Resume => "note: the timeline resumes the command",
            ProducerFault::Crash => "note: the timeline kills the command, and the run goes on",
            ProducerFault::Restart => "note: the timeline restarts the command",
        });
        match fault {
            ProducerFault::Pause => self.signal_group(Signal::Stop),
            ProducerFault::Resume => self.signal_group(Signal::Continue),
            ProducerFault::Crash => drop(self.kill()),
            ProducerFault::Restart => {
                self.kill();
                self.child = Some(spawn(&mut self.command)?);
            }
        }
        Ok(())
    }

    /// Passes on Ctrl+C, which the terminal sends only to kdrill's own group.
    pub(super) fn interrupt(&self) {
        self.signal_group(Signal::Interrupt);
        self.signal_group(Signal::Continue);
    }

    /// The status of a process that has just ended by itself.
    pub(super) fn exit_status(&mut self) -> Option<ExitStatus> {
        let status = self.child.as_mut()?.try_wait().ok()??;
        self.child = None;
        Some(status)
    }

    /// `None` if no process was left.
    pub(super) fn kill(&mut self) -> Option<ExitStatus> {
        self.signal_group(Signal::Kill);
        let mut child = self.child.take()?;
        child.kill().and_then(|()| child.wait()).ok()
    }

    fn signal_group(&self, signal: Signal) {
        if let Some(child) = self.child.as_ref().filter(|_| self.has_group) {
            send(child, signal);
        }
    }
}

impl Drop for Application {
    fn drop(&mut self) {
        self.kill();
    }
}

/// `None` without a program.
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
        let program = escaped(&command.get_program().to_string_lossy());
        refuse(format!("error: cannot start `{program}`: {error}"))
    })
}

#[cfg(unix)]
fn send(leader: &Child, signal: Signal) {
    use rustix::process::{self, Pid};

    let signal = match signal {
        Signal::Stop => process::Signal::STOP,
        Signal::Continue => process::Signal::CONT,
        Signal::Interrupt => process::Signal::INT,
        Signal::Kill => process::Signal::KILL,
    };
    let _gone = process::kill_process_group(Pid::from_child(leader), signal);
}

#[cfg(not(unix))]
fn send(_: &Child, _: Signal) {}
