//! Queues `producer pause`, `resume`, `crash` and `restart` for the process of a real application
//! that `kdrill serve` has started.

use crate::sim::command::{Command, ProducerFault};
use crate::sim::simulation::Simulation;
use crate::sim::view::ProcessState;

impl Simulation {
    /// Accepts faults of the real application's process from now on. Returns whether the timeline
    /// has any.
    pub(crate) fn control_real_process(&mut self) -> bool {
        let Some(external) = &mut self.external else {
            return false;
        };
        external.process = Some(ProcessState::Running);
        let mut commands = external.timeline.iter().flat_map(|it| &it.1.commands);
        let real = external.producer;
        commands.any(|command| matches!(command, Command::Producer(it, _) if *it == real))
    }

    /// Whether a fault has left that process paused or dead.
    pub(crate) fn is_real_process_down(&self) -> bool {
        self.real_process()
            .is_ok_and(|it| it != ProcessState::Running)
    }

    /// The faults to carry out, in order.
    pub(crate) fn take_process_faults(&mut self) -> Vec<ProducerFault> {
        let faults = self.external.as_mut().map(|it| &mut it.process_faults);
        faults.map(std::mem::take).unwrap_or_default()
    }

    pub(in crate::sim::simulation) fn on_real_process_fault(
        &mut self,
        fault: ProducerFault,
    ) -> Result<(), &'static str> {
        fault.check(self.real_process()?)?;
        if let Some(external) = &mut self.external {
            external.process = Some(match fault {
                ProducerFault::Pause => ProcessState::Paused,
                ProducerFault::Resume | ProducerFault::Restart => ProcessState::Running,
                ProducerFault::Crash => ProcessState::Exited,
            });
            external.process_faults.push(fault);
        }
        Ok(())
    }

    pub(super) fn real_process(&self) -> Result<ProcessState, &'static str> {
        let state = self.external.as_ref().and_then(|it| it.process);
        state.ok_or("kdrill signals a real application only as its `-- COMMAND`, on Unix")
    }
}
