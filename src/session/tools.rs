//! Lets a tool that produces finish before the next command, as it would in a terminal.

use super::Session;
use crate::command::tools::FOREGROUND_MAX;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::sim::view::ProcessState;

const STEP: SimSpan = SimSpan::from_millis(10);

impl Session {
    /// Lets time pass until the tool's producer exits or goes to the background.
    pub(super) fn await_tool(&mut self, producer: ProducerIndex) {
        let until = (self.now() + FOREGROUND_MAX).min(self.end());
        while self.now() < until {
            let _reached = self.advance_to(self.now() + STEP, u64::MAX);
            if self.simulation.producer(producer).state == ProcessState::Exited {
                break;
            }
        }
    }
}
