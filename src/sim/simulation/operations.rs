//! Applies the steps of a command line (an [`Operation`]) to the simulation, and reverts them after
//! its `--for` duration.

use std::borrow::Cow;
use std::sync::Arc;

use crate::kafka::acl::Authorizer;
use crate::sim::command::operation::{Deferred, Operation, Step};
use crate::sim::command::{BrokerFault, Command};
use crate::sim::extension::Occurrence;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::network::LinkChange;
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;

/// The brokers' error for ACL requests without an authorizer.
pub(crate) const NO_AUTHORIZER: &str = "No Authorizer is configured on the broker";

type Outcome = Result<(), Cow<'static, str>>;

impl Simulation {
    /// Resolves the names of a deferred operation, and applies the result.
    fn apply_deferred(&mut self, at: SimTime, operation: Operation, deferred: &Deferred) {
        let resolved = (deferred.resolve)(&operation.line, self).and_then(|resolved| {
            if self.config.lacks_slot_for(&resolved) {
                return Err("it would add a client or a topic that the scenario lacks".to_owned());
            }
            Ok(resolved)
        });
        match resolved {
            Ok(resolved) => {
                self.note_resolved(at, &resolved);
                self.apply_operation(at, resolved);
            }
            Err(reason) => {
                let refusal = Occurrence::OperationRefused(operation.line.clone(), reason);
                self.outbox.operation(at, refusal, operation);
            }
        }
    }

    pub(super) fn apply_operation(&mut self, at: SimTime, operation: Operation) {
        if let Some(deferred) = operation.deferred().cloned() {
            return self.apply_deferred(at, operation, &deferred);
        }
        let Operation {
            line,
            steps,
            duration,
        } = operation.clone();
        let mut reverse = Vec::new();
        let mut occurrence = None;
        for step in steps {
            // Released commands report themselves.
            if let Step::Command(command) = step {
                if let (
                    &Command::SetRate {
                        producer,
                        micro_records_per_second,
                    },
                    Some(duration),
                ) = (&command, duration)
                {
                    self.producers[producer.index()]
                        .begin_burst(micro_records_per_second, at + duration);
                }
                let applied = self.apply_command(at, command).map(Arc::unwrap_or_clone);
                reverse.extend(
                    applied
                        .into_iter()
                        .flat_map(|it| Step::Command(it).effects(&self.config).undo),
                );
                continue;
            }
            match self.apply_step(at, &step) {
                Ok(()) => {
                    reverse.extend(step.effects(&self.config).undo);
                    occurrence = Some(Occurrence::OperationApplied(line.clone()));
                }
                Err(reason) => {
                    occurrence
                        .get_or_insert(Occurrence::OperationRefused(line.clone(), reason.into()));
                }
            }
        }
        if let Some(occurrence) = occurrence {
            self.outbox.operation(at, occurrence, operation);
        }
        if let Some(duration) = duration.filter(|_| !reverse.is_empty()) {
            let reverse = Operation {
                line,
                steps: reverse,
                duration: None,
            };
            self.push_action(at + duration, reverse, Event::Revert);
        }
    }

    pub(super) fn revert(&mut self, at: SimTime, number: u32) {
        self.barriers.pop_front();
        let operation = Operation::clone(&self.actions[number as usize].1);
        for step in &operation.steps {
            // It fails only if another command has already ended the fault.
            let _ended = self.apply_step(at, step);
        }
        let occurrence = Occurrence::OperationReverted(operation.line.clone());
        self.outbox.operation(at, occurrence, operation);
    }

    fn apply_step(&mut self, at: SimTime, step: &Step) -> Outcome {
        const NO_CLIENT_LINK: &str = "there is no client link between these hosts";
        let (mut ctx, cluster, producers) = self.split(at);
        match *step {
            Step::Command(ref command) => drop(self.apply_command(at, command.clone())),
            Step::Restart(broker) => {
                if !cluster.broker(broker).is_stopping_or_down() {
                    self.apply_command(at, Command::Broker(broker, BrokerFault::Stop))
                        .ok_or("the broker cannot shut down now")?;
                }
                self.apply_step(at, &Step::Start(broker))?;
            }
            Step::Start(broker) => cluster.start_when_down(&mut ctx, broker)?,
            Step::RevertLink(a, b, fault) => {
                self.change_links(at, (a, b), LinkChange::Revert(fault))?;
            }
            Step::RevertDiskRate(broker) => cluster.revert_disk_rate(&mut ctx, broker),
            Step::ResizeDisk(broker, size) => cluster.resize_disk(&mut ctx, broker, size),
            Step::ResizeHeap(broker, size) => cluster.resize_heap(broker, size)?,
            Step::Roll(broker) => cluster.roll(broker)?,
            Step::RestartInTurn(broker) => cluster.restart_in_turn(&mut ctx, broker),
            Step::RevertRate(producer) => producers[producer.index()].end_burst(&mut ctx),
            Step::DelayRequest(delay) => self.request_delays.push(delay),
            Step::IdleTimeout(a, b, timeout) => {
                let is_found = self.network.set_idle_timeout((a, b), |_| timeout);
                is_found.then_some(()).ok_or(NO_CLIENT_LINK)?;
            }
            Step::RevertIdleTimeout(a, b) => {
                self.network
                    .set_idle_timeout((a, b), |configured| configured);
            }
            Step::Address(address, clients, fault) => {
                self.access.set_address(address, clients, fault);
            }
            Step::FailScrapes(host) => self.failing_scrapes.push(host),
            Step::HealScrapes(host) => self.failing_scrapes.retain(|it| *it != host),
            Step::Credential(ref credential, validity) => {
                self.access.check(credential)?;
                self.access.set_credential(credential, validity, at);
            }
            Step::Deploy(ref deploy) => self.deploy(at, deploy)?,
            Step::Produce(ref tool) => self.start_tool(at, tool),
            Step::ResetGroups(ref reset) => self.reset_groups(at, reset)?,
            Step::StoreQuota(ref entity, key, bits) => {
                self.store_quota((entity.clone(), key), bits);
            }
            Step::Deferred(_) => return Err("its names are not resolved".into()),
            Step::AddAcls(ref acls) => self.authorizer_mut()?.acls.extend(acls.iter().cloned()),
            Step::RemoveAcls(ref filter) => self
                .authorizer_mut()?
                .acls
                .retain(|acl| !filter.selects(acl)),
        }
        Ok(())
    }

    fn authorizer_mut(&mut self) -> Result<&mut Authorizer, &'static str> {
        self.access.authorizer.as_mut().ok_or(NO_AUTHORIZER)
    }
}
