//! What logs read from the engine.

use crate::sim::log_event::LogEntry;
use crate::sim::simulation::Simulation;

impl Simulation {
    /// The log entries that belong to the last [`Simulation::drain`], in each process's order.
    pub(crate) fn log_entries(&self) -> &[LogEntry] {
        self.outbox.drained_log()
    }
}
