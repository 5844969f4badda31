//! Identifies a run's faults, the harmful commands that a root-cause replay can leave out.

use std::sync::Arc;

use crate::command::render_action;
use crate::compact::{Sort, SortedMap};
use crate::insight::triage::{Finding, Part, Symptom};
use crate::rehearsal::log::Scheduled;
use crate::remedy::Remedy;
use crate::secrets::masked;
use crate::session::Session;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::operation::{Step, Validity};
use crate::sim::command::{BrokerFault, Command, ConsumerFault, LinkFault, ProducerFault};
use crate::sim::time::{SimSpan, SimTime};

/// A command that can cause harm, and the later commands that undo it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Fault {
    pub(crate) at: SimTime,
    /// The command line, without secrets.
    pub(crate) line: String,
    /// The harmful command, followed by those that undo or repeat it.
    pub(crate) commands: Vec<Scheduled>,
    repair: Remedy,
    /// The steps that would undo it; none once a command has done so.
    undo: Vec<Step>,
}

impl Fault {
    pub(super) fn steps(&self) -> &[Step] {
        &self.commands[0].operation.steps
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
                Step::Deploy(_)
                    | Step::Command(
                        SetClient { .. } | SetTopic { .. } | SetBroker { .. } | SetQuota { .. }
                    )
            )
        })
    }

    /// How often its command is given.
    pub(crate) fn times(&self) -> usize {
        self.commands
            .iter()
            .filter(|it| it.operation.steps == self.steps())
            .count()
    }

    /// How long it lasts, if `--for` or a later command ends it.
    pub(super) fn duration(&self) -> Option<SimSpan> {
        let undo = self
            .commands
            .iter()
            .find(|it| it.operation.steps != self.steps());
        self.commands[0]
            .operation
            .duration
            .or(undo.map(|it| it.at.since(self.at)))
    }

    /// Whether one of its commands, or the end of its `--for`, takes effect at this time.
    pub(crate) fn acts_at(&self, at: SimTime) -> bool {
        let end = self.commands[0]
            .operation
            .duration
            .map(|span| self.at + span);
        end == Some(at) || self.commands.iter().any(|command| command.at == at)
    }
}

/// The index of the fault that applied this step.
pub(super) fn find(faults: &[Fault], (at, step): (SimTime, &Step)) -> Option<usize> {
    // The engine reports some steps in another form, such as a restart as a stop.
    let is_exact = |fault: &Fault| fault.acts_at(at) && fault.steps().contains(step);
    let is_rewritten = |fault: &Fault| {
        let is_indirect = |step: &Step| {
            matches!(
                step,
                Step::Restart(_) | Step::Command(Command::KillCoordinator(_))
            )
        };
        fault.at == at && fault.steps().iter().any(is_indirect)
    };
    faults
        .iter()
        .position(is_exact)
        .or_else(|| faults.iter().position(is_rewritten))
        .or_else(|| faults.iter().position(|fault| fault.acts_at(at)))
}

/// Whether a step only ends a fault, and so does nothing in a replay without that fault.
fn is_recovery(step: &Step) -> bool {
    use BrokerFault::{DiskHeal, DiskRate, Slow, Start};
    use LinkFault::{Delay, Heal, Limit, Loss};
    matches!(
        step,
        Step::Command(
            Command::Broker(
                _,
                Start | BrokerFault::Resume | DiskHeal | DiskRate(None) | Slow(SimSpan::ZERO)
            ) | Command::Link(_, _, Heal | Delay(SimSpan::ZERO) | Limit(None) | Loss(0))
                | Command::Producer(_, ProducerFault::Resume)
                | Command::Consumer(_, ConsumerFault::Resume)
                | Command::Group(_, ConsumerFault::Resume)
        ) | Step::Address(_, _, None)
            | Step::HealScrapes(_)
            | Step::Credential(_, Validity::Valid)
            | Step::IdleTimeout(_, _, None)
    )
}

impl Session {
    /// The faults of the timeline and the prompt so far, in time order.
    pub(crate) fn applied_faults(&self) -> Vec<Fault> {
        self.faults_until(self.now())
    }

    /// [`Session::applied_faults`], in which a command that is given three times or more is one
    /// fault. Leaving out a single repetition would show little.
    pub(super) fn suspect_faults(&self) -> Vec<Fault> {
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
        let timeline = self.spec.scenario.setup.timeline.iter();
        let timeline = timeline.map(|(at, operation)| Scheduled {
            at: *at,
            line: render_action(operation, &self.names),
            operation: Arc::new(operation.clone()),
        });
        let typed = self.command_log().schedule().iter().cloned();
        let mut commands: Vec<_> = timeline.chain(typed).collect();
        commands.retain(|command| command.at <= end && !self.spec.omitted.contains(command));
        commands.stable_sort_by_key(|command| command.at);
        commands.dedup();
        let mut faults: Vec<Fault> = Vec::new();
        for command in commands {
            let steps = &command.operation.steps;
            let config = self.simulation.config();
            let is_change = command
                .operation
                .meanings(config)
                .iter()
                .any(Meaning::is_change);
            if !is_change || steps.iter().all(is_recovery) {
                continue;
            }
            // Group a restart with its crash: without the crash, it would be a fault itself.
            match faults
                .iter_mut()
                .rfind(|it| it.undo == *steps && it.steps() != steps)
            {
                Some(fault) => {
                    fault.undo.clear();
                    fault.commands.push(command);
                }
                None => faults.push(Fault {
                    at: command.at,
                    line: masked(&command.line),
                    repair: self.repair_for(&command).unwrap_or(Remedy::AvoidCommand),
                    undo: steps.iter().flat_map(Step::reverse).collect(),
                    commands: vec![command],
                }),
            }
        }
        faults
    }

    /// A command with a name such as `coordinator:GROUP` has its steps only once it is applied.
    fn repair_for(&self, command: &Scheduled) -> Option<Remedy> {
        if command.operation.deferred().is_none() {
            return command.operation.steps.first().map(repair_of);
        }
        let mut repairs = self.insight.steps_at(command.at).map(repair_of);
        let first = repairs.next()?;
        repairs.all(|it| it == first).then_some(first)
    }

    pub(crate) fn omits(&self, fault: &Fault) -> bool {
        self.spec.omitted.contains(&fault.commands[0])
    }

    /// Leaves out commands that are still to come.
    pub(super) fn omit(&mut self, commands: &[Scheduled]) {
        for command in commands {
            self.simulation.cancel(command.at, &command.operation);
            self.spec.omitted.push(command.clone());
        }
    }
}

/// The remedy that a replay without this step tests.
pub(super) fn repair_of(step: &Step) -> Remedy {
    match step {
        Step::Command(command) => match command {
            Command::SetClient { .. }
            | Command::SetTopic { .. }
            | Command::SetBroker { .. }
            | Command::SetQuota { .. } => Remedy::RollBack,
            Command::Broker(_, BrokerFault::DiskRate(_)) => Remedy::RepairDisk,
            Command::Broker(_, BrokerFault::DiskFull) => Remedy::LargerDisk,
            Command::Broker(_, BrokerFault::Slow(_) | BrokerFault::Pause) => Remedy::RepairBroker,
            Command::Broker(..) | Command::KillCoordinator(_) => Remedy::RestoreBroker,
            Command::Link(..) | Command::SwallowResponses { .. } => Remedy::RepairNetwork,
            Command::Producer(_, ProducerFault::Restart)
            | Command::Consumer(_, ConsumerFault::Restart)
            | Command::Group(_, ConsumerFault::Restart) => Remedy::StopGracefully,
            Command::Producer(..) | Command::Consumer(..) | Command::Group(..) => {
                Remedy::RestoreProcess
            }
            Command::ResetOffsets(_) | Command::DeleteOffsets { .. } | Command::DeleteGroup(_) => {
                Remedy::RewindOffsets
            }
            Command::Inject { .. } => Remedy::RemoveError,
            Command::SetRate { .. } => Remedy::LowerRate,
            Command::SetConsumerRate { .. } => Remedy::FasterConsumers,
            _ if command.growth().is_some() => Remedy::KeepPartitions,
            _ => Remedy::AvoidCommand,
        },
        Step::Deploy(it) if it.application.rate.is_some() && it.settings.is_empty() => {
            Remedy::LowerRate
        }
        Step::Deploy(_) | Step::ResizeHeap(..) => Remedy::RollBack,
        Step::ResizeDisk(..) => Remedy::LargerDisk,
        Step::AddAcls(_) => Remedy::RemoveDenial,
        Step::ResetGroups(_) => Remedy::RewindOffsets,
        Step::RemoveAcls(_) => Remedy::GrantAccess,
        Step::Credential(..) => Remedy::RenewCredentials,
        Step::Address(..) => Remedy::CorrectAddress,
        Step::Restart(_) => Remedy::RestoreBroker,
        Step::DelayRequest(_) | Step::IdleTimeout(..) => Remedy::RepairNetwork,
        _ => Remedy::AvoidCommand,
    }
}

/// The parts of a finding that one fix can address: those with the main part's mechanism.
pub(super) fn addressed(finding: &Finding) -> impl Iterator<Item = &Part> {
    let main = finding.main();
    let is_direct = finding.symptom.is_left_to_chance();
    let repair = |it: &Part| it.cause.command().map(|(_, step)| repair_of(step));
    finding.parts.iter().filter(move |it| {
        let is_like = if is_direct {
            it.cause.mechanisms().next() == main.cause.mechanisms().next()
        } else {
            it.cause.has_root_of(&main.cause)
                || (repair(it) == repair(main)
                    && (repair(it).is_some() || matches!(finding.symptom, Symptom::Warning(_))))
        };
        is_like && it.is_intended == main.is_intended
    })
}

/// The faults at which the [`addressed`] chains end, that of the main part first.
pub(super) fn behind<'a>(faults: &'a [Fault], finding: &Finding) -> Vec<&'a Fault> {
    let mut found = Vec::new();
    for part in [finding.main()].into_iter().chain(addressed(finding)) {
        let fault = part
            .cause
            .command()
            .and_then(|it| find(faults, it))
            .map(|it| &faults[it]);
        found.extend(fault.filter(|it| !found.contains(it)));
    }
    found
}
