//! Applies the commands of an [`Operation`] to the simulation, and reverts them after its
//! `--for` duration.

use std::sync::Arc;

use crate::kafka::acl::Authorizer;
use crate::sim::command::operation::{Deferred, Operation};
use crate::sim::fact::Fact;
use crate::sim::runtime::event::Event;
use crate::sim::runtime::queue::Rank;
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;

/// The brokers' error for ACL requests without an authorizer.
pub(crate) const NO_AUTHORIZER: &str = "No Authorizer is configured on the broker";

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
                let operation = Arc::new(operation);
                let reason = reason.into();
                self.outbox.fact(
                    at,
                    Rank::CONTROLLER,
                    Fact::OperationRefused { operation, reason },
                );
            }
        }
    }

    pub(super) fn apply_operation(&mut self, at: SimTime, operation: Operation) {
        if let Some(deferred) = operation.deferred().cloned() {
            return self.apply_deferred(at, operation, &deferred);
        }
        let line = operation.line.clone();
        let duration = operation.duration;
        let mut reverse = Vec::new();
        // The operation is applied if any of its commands without a fact of their own is.
        let mut outcome = None;
        for command in &operation.commands {
            if command.has_own_fact() {
                let applied = self.apply_until(at, command.clone(), duration.map(|it| at + it));
                reverse.extend(applied.iter().flat_map(|it| it.effects(&self.config).undo));
                continue;
            }
            match self.execute(at, command) {
                Ok(()) => {
                    reverse.extend(command.effects(&self.config).undo);
                    outcome = Some(Ok(()));
                }
                Err(reason) => {
                    outcome.get_or_insert(Err(reason));
                }
            }
        }
        if let Some(outcome) = outcome {
            let operation = Arc::new(operation);
            let fact = match outcome {
                Ok(()) => Fact::OperationApplied(operation),
                Err(reason) => Fact::OperationRefused { operation, reason },
            };
            self.outbox.fact(at, Rank::CONTROLLER, fact);
        }
        if let Some(duration) = duration.filter(|_| !reverse.is_empty()) {
            let reverse = Operation {
                line,
                commands: reverse,
                duration: None,
            };
            self.push_action(at + duration, reverse, Event::Revert);
        }
    }

    pub(super) fn revert(&mut self, at: SimTime, number: u32) {
        self.barriers.pop_front();
        let operation = Arc::clone(&self.actions[number as usize].1);
        // A command fails only if another has already ended the fault.
        for command in &operation.commands {
            if command.has_own_fact() {
                self.apply_command(at, command.clone());
            } else {
                let _ended = self.execute(at, command);
            }
        }
        self.outbox
            .fact(at, Rank::CONTROLLER, Fact::OperationReverted(operation));
    }

    pub(super) fn authorizer_mut(&mut self) -> Result<&mut Authorizer, &'static str> {
        self.access.authorizer.as_mut().ok_or(NO_AUTHORIZER)
    }
}
