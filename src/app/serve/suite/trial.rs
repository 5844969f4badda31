//! One run of the suite: the application on a fresh cluster, and what the brokers observed.

#![expect(clippy::disallowed_methods, reason = "applications run in real time")]

use std::ffi::OsString;
use std::process::{ExitStatus, Stdio};
use std::sync::atomic::Ordering;
use std::sync::{Once, OnceLock};
use std::time::{Duration, Instant};

use signal_hook::consts::{SIGINT, SIGTERM};

use super::input::Input;
use super::output::{Capture, Output};
use crate::app::refuse;
use crate::app::serve::application::{self, Application, Termination};
use crate::app::serve::{STEP, ServerOptions};
use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::ledger::Tally;
use crate::insight::observation::names;
use crate::insight::observation::real_clients::{ContentId, Contents};
use crate::os::{Exit, print_error};
use crate::report::{Expected, Report};
use crate::scenario::{Overrides, Source};
use crate::secrets::Secrets;
use crate::session::Session;
use crate::session::live::faults::Miss;
use crate::sim::command::ProducerFault;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::time::SimSpan;
use crate::wire::traffic::{Traffic, Trigger};
use crate::wire::{Listen, Note, ServeFrame, Server};

/// What all runs have in common.
pub(super) struct Trials<'a> {
    pub(super) server: &'a ServerOptions,
    pub(super) listen: Listen,
    pub(super) overrides: &'a Overrides,
    pub(super) command: &'a [OsString],
    pub(super) termination: &'a Termination,
    /// The credentials in the command and its environment.
    pub(super) secrets: Secrets,
    /// Set if the command needs kdrill's standard input.
    pub(super) input: OnceLock<Input>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Ending {
    Exited(ExitStatus),
    /// The command exited while processes that it had started were still connected.
    LeftRunning,
    /// It was still running after this long.
    Hung(Duration),
    /// The fault left it paused or dead.
    #[default]
    Down,
}

#[derive(Debug, Default)]
pub(super) struct Observed {
    pub(super) ending: Ending,
    pub(super) elapsed: Duration,
    pub(super) was_restarted: bool,
    pub(super) output: Output,
    pub(super) traffic: Traffic,
    /// The topics of [`Traffic::topics`] that were sent records.
    pub(super) topics: SortedMap<String, Topic>,
    pub(super) contents: Contents,
    /// The results of the fault's own expectations.
    pub(super) expectations: Vec<Expected>,
    /// Why the fault has not tested the application, although it started.
    pub(super) miss: Option<String>,
    /// The time of the fault's first step after the application's last record.
    pub(super) late_step: Option<SimSpan>,
    /// Problems that the server noted, such as a client that tried TLS.
    pub(super) notes: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Topic {
    /// This and the next three are empty if the application has deleted the topic.
    pub(super) partitions: u32,
    pub(super) replicas: usize,
    pub(super) leaders: SortedSet<BrokerIndex>,
    pub(super) min_isr: usize,
    pub(super) tally: Tally,
}

impl Observed {
    /// A topic's readable records, sorted.
    pub(super) fn readable(&self, topic: &str) -> &[ContentId] {
        in_topic(&self.contents.records.readable, topic)
    }

    /// Those of them that are before the group's committed offsets.
    pub(super) fn consumed(&self, topic: &str) -> &[ContentId] {
        in_topic(&self.contents.records.consumed, topic)
    }
}

/// Those of the sorted `records` that are in `topic`.
pub(super) fn in_topic<'a>(records: &'a [ContentId], topic: &str) -> &'a [ContentId] {
    let topic = ContentId::of_topic(topic);
    let first = records.partition_point(|it| it.topic < topic);
    &records[first..records.partition_point(|it| it.topic <= topic)]
}

pub(super) fn ending(ending: Ending) -> String {
    match ending {
        Ending::Exited(status) => match status.code() {
            Some(code) => format!("it exited with {code}"),
            None => format!("it ended by {status}"),
        },
        Ending::LeftRunning => {
            "the command exited, but its child processes were still connected".to_owned()
        }
        Ending::Hung(limit) => format!("still running after {} s", limit.as_secs_f64().round()),
        Ending::Down => "the fault left it paused or dead".to_owned(),
    }
}

impl Ending {
    /// The signal that ended the command, also if a shell reports it as 128 more.
    pub(super) fn signal(self) -> Option<i32> {
        let Self::Exited(status) = self else {
            return None;
        };
        #[cfg(unix)]
        if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
            return Some(signal);
        }
        Some(status.code()? - 128).filter(|it| (1..32).contains(it))
    }

    /// Whether it is how a harness ends a service: by SIGINT, SIGTERM or `timeout`.
    pub(super) fn is_termination(self) -> bool {
        const TIMED_OUT: i32 = 124;
        matches!(self.signal(), Some(SIGINT | SIGTERM))
            || matches!(self, Self::Exited(status) if status.code() == Some(TIMED_OUT))
    }
}

/// The application's process and output.
struct Running {
    application: Application,
    capture: Capture,
    began: Instant,
    was_restarted: bool,
}

impl Running {
    /// Applies the timeline's faults to the process, and returns how it has ended, if it has.
    fn poll(&mut self, session: &mut Session) -> Result<Option<Ending>, Exit> {
        if let Some(status) = self.application.exit_status() {
            return Ok(Some(Ending::Exited(status)));
        }
        for fault in session.live().take_process_faults() {
            self.was_restarted |= fault == ProducerFault::Restart;
            self.application.apply(fault)?;
        }
        Ok(session.has_outlasted_application().then_some(Ending::Down))
    }
}

impl Trials<'_> {
    /// Starts the cluster and the application. Without a trigger, the timeline starts at the first
    /// record.
    fn start(
        &self,
        source: &Source,
        trigger: Option<Trigger>,
    ) -> Result<(Session, Server, Running), Exit> {
        let scenario = self
            .server
            .load(source, self.overrides, true)?
            .judging_only_real_clients();
        let (mut session, mut server) = self.server.bind(scenario, &self.listen)?;
        server.observe(&mut session, trigger);
        let unreadable =
            |error| refuse(format!("error: cannot read the command's output: {error}"));
        let (capture, pipe) = Capture::start().map_err(unreadable)?;
        let command = application::command(self.command, &server.bootstrap(), true);
        let mut command = command.expect("the suite has a command");
        command.stdin(
            self.input
                .get()
                .map_or(Ok(Stdio::null()), Input::replay)
                .map_err(unreadable)?,
        );
        command
            .stdout(pipe.try_clone().map_err(unreadable)?)
            .stderr(pipe);
        if cfg!(unix) {
            session.live().control_real_process();
        }
        let running = Running {
            application: Application::start_isolated(command)?,
            capture,
            began: Instant::now(),
            was_restarted: false,
        };
        Ok((session, server, running))
    }

    /// Runs the application until it exits or `limit` has passed.
    pub(super) fn run(
        &self,
        source: &Source,
        trigger: Option<Trigger>,
        limit: Duration,
    ) -> Result<Observed, Exit> {
        let (mut session, mut server, mut running) = self.start(source, trigger)?;
        let ending = loop {
            if self.termination.flag.load(Ordering::Relaxed) {
                static MESSAGE: Once = Once::new();
                MESSAGE.call_once(|| print_error("\nstopping the command, for up to 5 s"));
                let mut serve = || server.serve_for(&mut session, STEP);
                running.application.terminate(self.termination, &mut serve);
                return Err(Exit::Interrupted);
            }
            server.serve_for(&mut session, STEP);
            match running.poll(&mut session)? {
                Some(ending) => break ending,
                None if running.began.elapsed() >= limit => break Ending::Hung(limit),
                None => {}
            }
        };
        self.finish((session, server, running), ending)
    }

    /// Runs the application for as long as `show` displays it.
    pub(super) fn watch(
        &self,
        source: &Source,
        trigger: Trigger,
        show: impl FnOnce(Session, ServeFrame<'_>) -> Result<Option<Session>, Exit>,
    ) -> Result<Observed, Exit> {
        let (session, mut server, mut running) = self.start(source, Some(trigger))?;
        let mut ending = Ok(None);
        let shown = show(session, &mut |session, span| {
            let note = server.serve_frame(session, span);
            if ending != Ok(None) {
                return note;
            }
            ending = running.poll(session);
            let has_ended = (ending != Ok(None)).then(|| Note {
                text: "the command has ended; quit to see the verdict".to_owned(),
                is_problem: false,
            });
            has_ended.or(note)
        });
        let session = shown?.ok_or(Exit::Interrupted)?;
        let Some(ending) = ending? else {
            print_error("there is no verdict, because the command was still running");
            return Err(Exit::Inconclusive);
        };
        self.finish((session, server, running), ending)
    }

    /// Ends what is left of the application, lets the cluster settle, and audits its records.
    fn finish(
        &self,
        (mut session, mut server, mut running): (Session, Server, Running),
        mut ending: Ending,
    ) -> Result<Observed, Exit> {
        let elapsed = running.began.elapsed();
        if let Some(real) = session.real_clients_mut() {
            real.is_command_down = ending == Ending::Down;
        }
        if !matches!(ending, Ending::Exited(_)) {
            running.application.kill();
        }
        if server.disconnect(&mut session) && running.application.has_processes() {
            ending = Ending::LeftRunning;
        }
        drop(running.application);
        session.settle_cluster().map_err(|_| Exit::Interrupted)?;
        server.finish(&mut session);
        let traffic = server.take_traffic();
        let miss = session.missed_faults();
        let notes = server.take_notes().iter().filter(|note| note.is_problem);
        let real = session.real_clients().expect("a served run");
        let missed = (miss == Some(Miss::All))
            .then(|| "it did not affect anything that the application used".to_owned());
        let unplayable = session.not_applicable().into_iter().next();
        let unplayable = unplayable.map(|part| format!("`{part}` needs a simulated client"));
        Ok(Observed {
            ending,
            elapsed,
            was_restarted: running.was_restarted,
            output: running.capture.finish(&self.secrets),
            topics: topics_of(&session, &traffic),
            traffic,
            contents: real.contents.clone().unwrap_or_default(),
            expectations: Report::of(&session).expectations,
            miss: real.refusal.clone().or(unplayable).or(missed),
            late_step: match miss {
                Some(Miss::Late(at)) => Some(at),
                _ => None,
            },
            notes: notes.map(|note| note.text.clone()).collect(),
        })
    }
}

fn topics_of(session: &Session, traffic: &Traffic) -> SortedMap<String, Topic> {
    let simulation = session.simulation();
    let ledger = session.insight().ledger();
    let name_of =
        |partition: PartitionIndex| names::topic(simulation.config(), partition.name().topic);
    let written = traffic
        .topics
        .iter()
        .filter(|(_, topic)| topic.records() > 0);
    let mut topics: SortedMap<_, _> = written
        .map(|(name, _)| (name.clone(), Topic::default()))
        .collect();
    for partition in simulation.partitions() {
        if let Some(topic) = topics.get_mut(name_of(partition)) {
            let state = simulation.partition_state(partition);
            topic.partitions += 1;
            topic.leaders.extend(state.leader);
            topic.replicas = state.replicas.len();
            topic.min_isr = state.min_isr;
        }
    }
    let used = session
        .real_clients()
        .into_iter()
        .flat_map(|real| &real.usage.partitions);
    for &partition in used {
        if let Some(topic) = topics.get_mut(name_of(partition)) {
            let is_real = |producer| simulation.is_real(producer);
            topic.tally.add(&ledger.of_producers_in(partition, is_real));
        }
    }
    topics
}
