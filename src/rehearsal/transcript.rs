//! The transcript of a rehearsal attempt: the operator's timed shell inputs, from which it can be
//! replayed.
//!
//! The command log has only the commands that read or changed the cluster. The transcript also has
//! the inputs that failed, and those that changed only the shell's variables, files, functions or
//! host.

use std::fmt;
use std::sync::Arc;

use crate::command::units::show_duration;
use crate::sim::time::SimTime;

/// Inputs in time order. They are unmasked, because a later input can show that a value is secret.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Transcript(Vec<Input>);

#[derive(Clone, PartialEq)]
pub(crate) struct Input {
    pub(crate) at: SimTime,
    pub(crate) text: Arc<str>,
    /// Whether the command log has entries for it.
    pub(crate) is_logged: bool,
}

impl fmt::Debug for Transcript {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Transcript({} inputs)", self.0.len())
    }
}

impl Transcript {
    /// Adds an input after all others of its time.
    pub(crate) fn add(&mut self, input: Input) {
        let index = self.0.partition_point(|other| other.at <= input.at);
        self.0.insert(index, input);
    }

    /// Drops the logged inputs after this time. The others move to it, because rewinding does not
    /// change the shell.
    pub(super) fn truncate(&mut self, time: SimTime) {
        self.0.retain(|input| input.at <= time || !input.is_logged);
        for input in &mut self.0 {
            input.at = input.at.min(time);
        }
    }

    /// The inputs as a [script](super::script), each passed through `mask`.
    pub(crate) fn script(&self, mask: &dyn Fn(&str) -> String) -> String {
        let lines = self.0.iter().map(|input| {
            let at = show_duration(input.at.since(SimTime::ZERO));
            format!("at {at} {}\n", mask(&input.text).replace('\n', "\n> "))
        });
        lines.collect::<Vec<_>>().concat()
    }
}
