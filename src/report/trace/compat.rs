//! `Trace::push`, which writes one fact to a JSON event trace. Kept for API compatibility.

use std::io::{self, Write};

use super::Trace;
use crate::command::Names;
use crate::insight::events::row::Event;
use crate::scenario::Scenario;
use crate::sim::fact::Stamped;

impl<W: Write> Trace<W> {
    /// Writes the next fact of a run, if it passes the filter.
    pub fn push(
        &mut self,
        stamped: &Stamped,
        scenario: &Scenario,
        names: &Names,
    ) -> io::Result<()> {
        self.write(stamped.at, Event::Fact(&stamped.fact), scenario, names)
    }
}
