//! What a test can ask of a `kdrill serve` session: to run a command, and why the cluster has not
//! settled.

use crate::command::Problem;
use crate::session::Session;
use crate::sim::command::Command;
use crate::sim::command::operation::{Operation, Verb};
use crate::sim::simulation::settling::Unsettled;

impl Session {
    /// Runs a command as the prompt does, but without access to any real file. It also fails if the
    /// cluster refuses it.
    pub(crate) fn run_requested(&mut self, text: &str) -> Result<String, Problem> {
        // Only the shell reads files, and only in these folders. No command writes one.
        self.shell.folders.clear();
        self.take_refusal();
        let known = self.journal().len();
        let output = self.command(text);
        let result = if let Some(refusal) = self.take_refusal() {
            Err(Problem::on_line(refusal, text).rejected())
        } else {
            self.note_requested_faults(known);
            output
        };
        if let (Some(real), Some(_)) = (&mut self.real_clients, self.simulation.timeline_start()) {
            real.has_failed_request |= result.is_err();
        }
        result
    }

    /// Finishes this instant, and returns the engine's latest refusal since the last call.
    fn take_refusal(&mut self) -> Option<String> {
        let _reached = self.advance_to(self.now(), u64::MAX);
        self.real_clients.as_mut()?.last_refusal.take()
    }

    /// Keeps the commands from index `first` of the log, unless they only set a test up or clean
    /// up after it: those before the timeline starts, and those that create or delete a topic.
    fn note_requested_faults(&mut self, first: usize) {
        let config = self.simulation.config();
        let start = self.simulation.timeline_start();
        let is_fault = |operation: &Operation| {
            let meanings = operation.meanings(config);
            let mut verbs = meanings.iter().map(|meaning| meaning.verb);
            verbs.any(|verb| !matches!(verb, Verb::CreateTopic | Verb::DeleteTopic))
        };
        if let (Some(real), Some(_)) = (&mut self.real_clients, start) {
            let added = self.spec.attempt.log.schedule().iter().skip(first);
            let faults = added.filter(|command| is_fault(&command.operation));
            real.requested_faults
                .extend(faults.map(|command| (command.at, Operation::clone(&command.operation))));
        }
    }

    /// The transactional ids that the commands from index `first` of the log terminate.
    pub(crate) fn terminated_ids(&self, first: usize) -> Vec<String> {
        let added = self.journal().iter().skip(first);
        let id = |step: &Command| match step {
            Command::ForceTerminate(id) => Some(id.clone()),
            _ => None,
        };
        let commands = added.flat_map(|command| &command.operation.commands);
        commands.filter_map(id).collect()
    }

    /// Says what the cluster is waiting for.
    pub(crate) fn unsettled_reason(&self, unsettled: Unsettled) -> String {
        let broker = |index| self.names.broker_name(index);
        let partition = |index| self.simulation.partition_name(index);
        match unsettled {
            Unsettled::Scheduled(at) => format!(
                "a step of the timeline or the end of a --for is due in {:.1} s",
                at.since(self.now()).as_seconds()
            ),
            Unsettled::NotFenced(index) => {
                format!("broker {} is unreachable but not fenced", broker(index))
            }
            Unsettled::InTransition(index) => {
                format!("broker {} is starting or shutting down", broker(index))
            }
            Unsettled::NoLeader(index) => format!("{} has no leader", partition(index)),
            Unsettled::Reassigning(index) => format!("{} is being reassigned", partition(index)),
            Unsettled::CatchingUp(index, replica) => format!(
                "broker {} has not joined the ISR of {}",
                broker(replica),
                partition(index)
            ),
            Unsettled::StillInIsr(index, replica) => format!(
                "broker {} cannot fetch but is still in the ISR of {}",
                broker(replica),
                partition(index)
            ),
            Unsettled::Terminating(id) => format!("the transaction of {id} is being terminated"),
            Unsettled::Rebalancing(group) => {
                format!("group {} is rebalancing", self.names.group_name(group))
            }
        }
    }
}
