//! The released way to trace one fact at a time.

use std::io::{self, Write};

use super::Trace;
use crate::command::Names;
use crate::insight::events::row::Event;
use crate::scenario::Scenario;
use crate::sim::fact::Stamped;

impl<W: Write> Trace<W> {
    /// Takes the next fact of a run.
    pub fn push(
        &mut self,
        stamped: &Stamped,
        scenario: &Scenario,
        names: &Names,
    ) -> io::Result<()> {
        self.write(stamped.at, Event::Fact(&stamped.fact), scenario, names)
    }
}
