//! Schedules an operator's actions, with their delays. Those on one broker or client take effect in
//! the order in which they were typed; all others overlap.

use std::sync::Arc;

use crate::command::units::show_duration;
use crate::command::{self, Problem};
use crate::rehearsal::Mode;
use crate::rehearsal::log::{Entry, Scheduled};
use crate::rehearsal::operator::STOP_TIMEOUT;
use crate::session::Session;
use crate::sim::command::deploy::Rollback;
use crate::sim::command::operation::meaning::{Effect, Meaning};
use crate::sim::command::operation::{BROKER_START, Operation, Verb};
use crate::sim::command::property::Property;
use crate::sim::command::{BrokerFault, Command, ConsumerFault, ProducerFault};
use crate::sim::config::Peer;
use crate::sim::time::SimSpan;
use crate::sim::view::ProcessState;

impl Session {
    /// Logs an accepted change and gives it to the engine: at once, or with an operator's delays.
    /// Returns what to tell the operator instead of the operation's own reply.
    pub(in crate::session) fn act(
        &mut self,
        mut entry: Entry,
        operation: &Arc<Operation>,
    ) -> Result<Option<String>, Problem> {
        let canonical = command::render_operation(operation, &self.names);
        let delay = operation.delay(self.simulation.config());
        let delay = delay.filter(|_| self.mode() == Mode::Operator);
        // The nominal delay; a hung broker takes longer.
        let expected = delay.unwrap_or_default();
        let at_once = || Scheduled {
            at: entry.at,
            line: entry.line.clone(),
            operation: Arc::clone(operation),
        };
        let graceful = self.graceful_restart(&entry, operation, expected);
        entry.scheduled = match delay.and_then(|_| self.broker_control(operation)) {
            Some(scheduled) => scheduled,
            None if expected == SimSpan::ZERO && graceful.is_none() => vec![at_once()],
            None if self.undoes_pending_deploy(operation) => vec![Scheduled {
                at: entry.at + expected,
                ..at_once()
            }],
            None => {
                let operation = graceful.unwrap_or_else(|| Operation::clone(operation));
                vec![self.after(expected, operation)]
            }
        };
        let is_repeated = self.is_pending(&entry);
        self.queue(&mut entry);
        let Some(done) = entry.done_at().filter(|_| !is_repeated) else {
            entry.meanings = Vec::new();
            entry.scheduled = Vec::new();
            self.record(entry);
            let why = if is_repeated {
                "already in progress"
            } else {
                "nothing to do"
            };
            return Ok(Some(format!("{why}: {canonical}")));
        };
        for meaning in &mut entry.meanings {
            meaning.is_disruptive |= self.interrupts(meaning);
        }
        self.add_impact(&mut entry, operation);
        let is_delayed = entry.at < done;
        entry.completion = is_delayed.then(|| (done, format!("finished: {canonical}")));
        let is_queued = entry.awaits.is_some();
        self.submit(entry)?;
        Ok(if is_queued {
            Some(format!("{canonical}: queued"))
        } else if expected > SimSpan::ZERO {
            Some(format!(
                "{canonical}: takes about {}",
                show_duration(expected)
            ))
        } else {
            is_delayed.then(|| format!("{canonical}: waiting for the process to exit"))
        })
    }

    /// The brokers and clients that an action starts, stops or changes. Kafka's tools act at once,
    /// and have none.
    fn targets(&self, entry: &Entry) -> Vec<Peer> {
        let is_ordered = |it: &&Meaning| {
            it.leaves_running().is_some() || it.effect != Effect::Change(SimSpan::ZERO)
        };
        let ordered = entry.meanings.iter().filter(is_ordered);
        let mut hosts: Vec<_> = ordered.flat_map(Meaning::hosts).collect();
        for command in entry.operation.iter().flat_map(|it| &it.commands) {
            if let Command::Credential(it, _) = command {
                hosts.extend(Property::Credential(it.clone()).hosts(&self.simulation));
            }
        }
        hosts
    }

    /// Whether it is a rollback whose revisions are known only once an earlier deploy has finished.
    pub(in crate::session) fn undoes_pending_deploy(&self, operation: &Operation) -> bool {
        let is_release = |it: &Meaning| it.verb == Verb::Deploy && it.starts_anew();
        let is_deploying = |&host: &Peer| {
            self.in_progress()
                .any(|it| it.meaning_for(host).is_some_and(is_release))
        };
        let [Command::Deploy(deploy)] = &operation.commands[..] else {
            return false;
        };
        deploy.rollback == Some(Rollback::Previous)
            && deploy.target.hosts().iter().any(is_deploying)
    }

    /// The latest of the operator's actions in progress on a host.
    fn last_action_on(&self, host: Peer) -> Option<&Entry> {
        let overlaps = |other: &Peer| host.includes(*other) || other.includes(host);
        self.in_progress()
            .filter(|it| self.targets(it).iter().any(overlaps))
            .last()
    }

    /// Whether the actions in progress leave a process running; `None` unless one starts or stops
    /// it.
    pub(in crate::session) fn pending_run_state(&self, host: Peer) -> Option<bool> {
        self.in_progress()
            .filter_map(|it| it.meaning_for(host)?.leaves_running())
            .last()
    }

    /// Whether the latest action on each target does the same already. As in Kubernetes, a restart
    /// during a rollout replaces the process only once.
    fn is_pending(&self, entry: &Entry) -> bool {
        let only_starts = entry
            .meanings
            .iter()
            .all(|it| it.starts_anew() && it.verb != Verb::Deploy);
        let is_covered = |&host: &Peer| {
            self.last_action_on(host).is_some_and(|last| {
                last.line == entry.line
                    || (only_starts && last.meaning_for(host).is_some_and(Meaning::starts_anew))
            })
        };
        match &self.targets(entry)[..] {
            [] => self.in_progress().any(|it| it.line == entry.line),
            targets => targets.iter().all(is_covered),
        }
    }

    /// Postpones an action, so that it takes effect after the earlier ones on its targets.
    fn queue(&self, entry: &mut Entry) {
        let earlier = self
            .targets(entry)
            .into_iter()
            .filter_map(|it| self.last_action_on(it));
        let first = entry.scheduled.iter().map(|it| it.at).min();
        if let Some(last) = earlier.max_by_key(|it| it.done_at())
            && let Some((first, done)) = first.zip(last.done_at())
            && first < done
        {
            for scheduled in &mut entry.scheduled {
                scheduled.at += done.since(first);
            }
            entry.awaits = Some(format!(
                "`{}` finishes at {}",
                last.line,
                self.clock().time(done)
            ));
        }
    }

    /// The deploy that stands for the planned restart of a client that works, which takes `delay`.
    /// A producer flushes its records, and a group's members leave without a session timeout.
    fn graceful_restart(
        &self,
        entry: &Entry,
        operation: &Operation,
        delay: SimSpan,
    ) -> Option<Operation> {
        let simulation = &self.simulation;
        let rehearsal = self.rehearsal()?;
        let is_maintenance = self.spec.maintenance.is_some();

        let (host, is_graceful) = match *operation.command()? {
            Command::Producer(producer, ProducerFault::Restart) if delay > SimSpan::ZERO => {
                let host = Peer::Producer(producer);
                let mut earlier = self.command_log().until(entry.at).iter();
                let is_fixed = is_maintenance
                    || rehearsal.recovery().is_some()
                    || earlier.any(|it| it.impact.reconfigures(host, simulation));
                let can_flush = simulation.producer(producer).state == ProcessState::Running
                    && !simulation.is_client_unusable(producer);
                // A playbook's own restart is played as its author tested it.
                let is_prescribed = self.playbook().calls_for(entry.meanings.first()?);
                (host, is_fixed && can_flush && !is_prescribed)
            }
            Command::Group(group, ConsumerFault::Restart) => {
                let is_planned = is_maintenance || self.command_log().has_added_partitions();
                let can_close = simulation
                    .members_of(group)
                    .all(|it| simulation.consumer(it).state == ProcessState::Running);
                (Peer::Group(group), is_planned && can_close)
            }
            _ => return None,
        };

        let name = is_graceful.then(|| self.names.peer_name(host))?;
        command::parse_operation(&shell_words::join(["deploy", &name]), &self.names).ok()
    }

    /// The operations that a service manager performs for `broker stop`, `start` and `restart`;
    /// `None` for any other operation.
    fn broker_control(&self, operation: &Operation) -> Option<Vec<Scheduled>> {
        let mut scheduled = Vec::new();
        for command in &operation.commands {
            let (broker, stops, starts) = match *command {
                Command::Broker(it, BrokerFault::Stop) => (it, true, false),
                Command::Broker(it, BrokerFault::Start) => (it, false, true),
                Command::RestartBroker(it) => (it, true, true),
                _ => return None,
            };
            let mut stopped = SimSpan::ZERO;
            let pending = self.pending_run_state(Peer::Broker(broker));
            if pending.unwrap_or(!self.simulation.is_stopping_or_down(broker)) {
                if !stops && pending.is_none() {
                    continue;
                }
                let mut fault = BrokerFault::Stop;
                if pending.is_some() || !self.simulation.is_serving(broker) {
                    let lose_tail_records = 0;
                    // A broker that is only starting has no leadership to hand over.
                    stopped = pending.map_or(STOP_TIMEOUT, |_| SimSpan::ZERO);
                    fault = BrokerFault::Kill { lose_tail_records };
                }
                scheduled.push(self.after(stopped, Command::Broker(broker, fault).into()));
            }
            if starts {
                // A restart also waits for a shutdown that is still in progress.
                let restart = Operation {
                    line: format!("broker restart {}", self.names.broker_name(broker)),
                    commands: vec![Command::RestartBroker(broker)],
                    duration: None,
                };
                scheduled.push(self.after(stopped + BROKER_START, restart));
            }
        }
        Some(scheduled)
    }

    /// Whether a command stops a process that is running now, and that can work without a restart.
    fn interrupts(&self, meaning: &Meaning) -> bool {
        let simulation = &self.simulation;
        let runs = |state| !matches!(state, ProcessState::Exited | ProcessState::NotStarted);
        let member_runs = |it| runs(simulation.consumer(it).state);
        let is_running = |host| match host {
            Peer::Broker(it) => !simulation.is_stopping_or_down(it),
            Peer::Producer(it) => {
                runs(simulation.producer(it).state) && !simulation.is_client_unusable(it)
            }
            Peer::Group(it) => simulation
                .members_of(it)
                .skip(meaning.scales_to.unwrap_or(0).into())
                .any(member_runs),
            Peer::Member(group, number) => simulation.members_of(group).any(|it| {
                simulation.config().consumers[it.index()].number == number && member_runs(it)
            }),
            Peer::Controller | Peer::Any => false,
        };
        matches!(
            meaning.verb,
            Verb::StopBroker
                | Verb::RestartBroker
                | Verb::StopClient
                | Verb::RestartClient
                | Verb::Deploy
        ) && meaning.hosts().any(is_running)
    }
}
