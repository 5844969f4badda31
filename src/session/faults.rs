//! Identifies a run's faults, the harmful commands that a root-cause replay can leave out.

pub(crate) mod changes;
pub(crate) mod given;
mod pairing;

use crate::compact::{SortedMap, push_new};
use crate::insight::diagnosis::triage::ProblemHarm;
use crate::insight::observation::events::action;
use crate::rehearsal::log::Scheduled;
use crate::remedy::Remedy;
use crate::remedy::repair::repair_of;
use crate::secrets::masked;
use crate::session::Session;
use crate::sim::command::deploy::{ApplicationChanges, Deploy};
use crate::sim::command::operation::Operation;
use crate::sim::command::{Command, Reassign};
use crate::sim::config::Peer;
use crate::sim::time::{SimSpan, SimTime};
use given::Given;

/// A command that can cause harm, and the later commands that undo it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Fault {
    pub(crate) at: SimTime,
    /// The command line, without secrets.
    pub(crate) line: String,
    /// The harmful command, followed by those that undo or repeat it.
    pub(crate) commands: Vec<Scheduled>,
    repair: Remedy,
    /// What it did, if its line is a plan that is too long to quote.
    summary: Option<String>,
    /// The label of its timeline entry.
    pub(crate) note: Option<String>,
    /// When `--for` or a later command has restored all that it changed.
    pub(crate) end: Option<SimTime>,
    /// When a later command gave all that it changed other values, though not the scenario's own.
    replaced: Option<SimTime>,
    /// What no command restores of it.
    pub(crate) remainder: Remainder,
}

/// From the least to the most that a fault can leave behind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Remainder {
    /// Nothing, or only a rate, whose effect the trend of a backlog shows.
    None,
    Change,
    /// An address or a credential is broken, which only a new connection finds out.
    FailsConnections,
}

impl Fault {
    pub(crate) fn steps(&self) -> &[Command] {
        &self.commands[0].operation.commands
    }

    /// The remedy that a replay without it tests.
    pub(crate) const fn repair(&self) -> Remedy {
        self.repair
    }

    /// Whether it changes a setting of a client, topic or broker, or a quota.
    pub(crate) fn is_setting(&self) -> bool {
        use Command::{SetBroker, SetClient, SetQuota, SetTopic};
        self.steps().iter().any(|step| {
            matches!(
                step,
                Command::Deploy(_)
                    | SetClient { .. }
                    | SetTopic { .. }
                    | SetBroker { .. }
                    | SetQuota { .. }
            )
        })
    }

    /// Whether it restarts a client to change its settings.
    pub(crate) fn is_deploy(&self) -> bool {
        let deploys = self.commands[0].operation.client_changes();
        deploys.iter().any(|it| !it.only_scales())
    }

    /// Whether it is a deploy, or a restart of a producer or consumer.
    pub(crate) fn restarts_client(&self) -> bool {
        self.is_deploy() || self.repair == Remedy::StopGracefully
    }

    pub(crate) fn is_roll(&self) -> bool {
        matches!(self.steps(), [Command::RestartInTurn(_), ..])
    }

    /// How a sentence refers to it.
    pub(crate) fn name(&self, quote: fn(&str) -> String) -> String {
        match &self.summary {
            Some(summary) => format!("the {summary}"),
            None => quote(&self.line),
        }
    }

    /// How often its command is given.
    pub(crate) fn times(&self) -> usize {
        self.commands
            .iter()
            .filter(|it| it.operation.commands == self.steps())
            .count()
    }

    /// How long it lasts, if `--for` or a later command ends it.
    pub(crate) fn duration(&self) -> Option<SimSpan> {
        self.end.map(|end| end.since(self.at))
    }

    pub(crate) fn is_over(&self, now: SimTime) -> bool {
        self.end.is_some_and(|end| end < now)
            || matches!(
                self.steps(),
                [Command::RestartBroker(_) | Command::RestartInTurn(_), ..]
            )
    }

    /// Whether something that it has changed is not yet restored or replaced.
    pub(crate) fn is_in_force(&self, now: SimTime) -> bool {
        match self.end.or(self.replaced) {
            Some(end) => now < end && self.repair != Remedy::LowerRate,
            None => self.remainder != Remainder::None,
        }
    }

    /// Whether it begins, is repeated or ends at this time.
    pub(crate) fn acts_at(&self, at: SimTime) -> bool {
        self.end == Some(at) || self.commands.iter().any(|command| command.at == at)
    }
}

/// Since when none of these faults has been in force, if that was before `now`.
pub(crate) fn ended_at(faults: &[Fault], now: SimTime) -> Option<SimTime> {
    let mut latest = None;
    for fault in faults {
        let end = fault.end.or(fault.replaced)?;
        if fault.times() > 1 || now <= end {
            return None;
        }
        latest = latest.max(Some(end));
    }
    latest
}

/// The index of the fault that applied this step.
pub(crate) fn find(faults: &[Fault], (at, step): (SimTime, &Command)) -> Option<usize> {
    // The engine reports some commands in another form, such as a restart as a stop.
    let is_exact = |fault: &Fault| fault.acts_at(at) && fault.steps().contains(step);
    let is_rewritten = |fault: &Fault| {
        let is_indirect = |step: &Command| {
            matches!(
                step,
                Command::RestartBroker(_) | Command::KillCoordinator(_)
            )
        };
        fault.at == at && fault.steps().iter().any(is_indirect)
    };
    faults
        .iter()
        .position(is_exact)
        .or_else(|| faults.iter().position(is_rewritten))
        .or_else(|| faults.iter().position(|fault| fault.at == at))
        .or_else(|| faults.iter().position(|fault| fault.acts_at(at)))
}

impl Session {
    /// The faults of the timeline and the prompt so far, in time order.
    pub(crate) fn applied_faults(&self) -> Vec<Fault> {
        self.faults_until(self.now())
    }

    /// [`Session::applied_faults`], in which a command that is given three times or more is one
    /// fault. Leaving out a single repetition would show little.
    pub(crate) fn suspect_faults(&self) -> Vec<Fault> {
        let all = self.applied_faults();
        let mut by_line = SortedMap::<&str, Vec<usize>>::new();
        for (index, fault) in all.iter().enumerate() {
            by_line.entry(&fault.line).or_default().push(index);
        }
        let mut faults = Vec::new();
        for (index, fault) in all.iter().enumerate() {
            match by_line.get(&fault.line.as_str()).filter(|it| it.len() > 2) {
                None => faults.push(fault.clone()),
                Some(series) if series[0] == index => faults.push(Fault {
                    commands: series
                        .iter()
                        .flat_map(|&it| all[it].commands.clone())
                        .collect(),
                    ..fault.clone()
                }),
                Some(_) => {}
            }
        }
        faults
    }

    /// The faults that are scheduled up to and including `end`, in time order.
    pub(crate) fn faults_until(&self, end: SimTime) -> Vec<Fault> {
        let config = self.simulation.config();
        // Later commands count too, because they end a fault as `--for` would.
        let mut pairing = pairing::Pairing::new(&self.spec.scenario.config, config);
        for Given { command, entry } in self.changes_given() {
            let steps = self.resolved_commands(&command);
            let summary = match &steps[..] {
                [it @ Command::Reassign(Reassign::Execute { .. })] => action::words(it, config),
                _ => None,
            };
            let mut repairs = steps.iter().map(|step| match step {
                // The rate of a consumer or pipeline is its speed, not its traffic.
                Command::Deploy(it)
                    if it.target.hosts().iter().any(|&host| self.consumes(host)) =>
                {
                    Remedy::RollBack
                }
                _ => repair_of(step),
            });
            let repair = repairs.next().filter(|&first| {
                command.operation.deferred().is_none() || repairs.all(|it| it == first)
            });
            let fault = Fault {
                at: command.at,
                line: masked(&command.line),
                repair: repair.unwrap_or(Remedy::AvoidCommand),
                summary,
                note: entry.and_then(|it| it.note),
                end: command.operation.duration.map(|span| command.at + span),
                replaced: None,
                remainder: Remainder::None,
                commands: vec![command],
            };
            pairing.add(fault, steps);
        }
        pairing.faults().filter(|it| it.at <= end).collect()
    }

    pub(crate) fn consumes(&self, host: Peer) -> bool {
        let groups = self.simulation.config().group_indices();
        let mut sources = groups.flat_map(|it| self.simulation.sources_of(it));
        !matches!(host, Peer::Producer(_)) || sources.any(|it| host == Peer::Producer(it.producer))
    }

    /// A command with a name such as `coordinator:GROUP` has its commands only once it is applied.
    pub(crate) fn resolved_commands(&self, command: &Scheduled) -> Vec<Command> {
        let is_kill = |it: &&Command| matches!(it, Command::KillCoordinator(_));
        let mut applied = self.insight.commands_at(command.at);
        match &command.operation.commands[..] {
            [Command::Deferred(_)] => {
                let all: Vec<_> = applied.collect();
                // A restart applies a stop of its own.
                let is_part = |it: &Command| match *it {
                    Command::Broker(own, _) => all.contains(&&Command::RestartBroker(own)),
                    _ => false,
                };
                all.iter()
                    .copied()
                    .filter(|it| !is_part(it))
                    .cloned()
                    .collect()
            }
            [step] if is_kill(&step) => vec![applied.find(is_kill).unwrap_or(step).clone()],
            commands => commands.to_vec(),
        }
    }

    pub(crate) fn omits(&self, fault: &Fault) -> bool {
        self.spec.omitted.contains(&fault.commands[0])
    }

    /// Leaves out commands that are still to come.
    pub(crate) fn omit(&mut self, commands: &[Scheduled]) {
        for command in commands {
            self.simulation.cancel(command.at, &command.operation);
            self.spec.omitted.push(command.clone());
        }
    }

    /// Restarts the clients that omitted commands would have deployed, with unchanged settings.
    pub(crate) fn restart_only(&mut self, commands: &[Scheduled]) {
        for command in commands {
            let restarts = command
                .operation
                .client_changes()
                .into_iter()
                .map(|deploy| {
                    Command::Deploy(Deploy {
                        target: deploy.target,
                        settings: Vec::new(),
                        application: ApplicationChanges::default(),
                        rollback: None,
                    })
                });
            let operation = Operation {
                line: command.line.clone(),
                commands: restarts.collect(),
                duration: None,
            };
            self.simulation.enqueue(command.at, operation);
        }
    }
}

/// The faults at which the chains of a harm end, that of the main part first.
pub(crate) fn behind<'a>(faults: &'a [Fault], harm: &ProblemHarm) -> Vec<&'a Fault> {
    let mut found = Vec::new();
    for command in harm.parts.iter().filter_map(|it| it.cause.command()) {
        if let Some(index) = find(faults, command) {
            push_new(&mut found, &faults[index]);
        }
    }
    found
}
