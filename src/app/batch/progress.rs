//! The progress display of `kdrill sweep` and `kdrill swarm`: a bar on a terminal, occasional lines
//! otherwise.

use indicatif::ProgressBar;
use std::io::IsTerminal;
use std::path::Path;

use super::journal;
use crate::os::print_error;
use crate::os::progress::bar;
use crate::text::number::plural;

/// The maximum number of progress lines without a terminal.
const LINES_MAX: u64 = 20;

/// The progress display.
pub(crate) struct Progress {
    runs: u64,
    bar: Option<ProgressBar>,
}

impl Progress {
    /// Starts at zero of `runs`.
    pub(crate) fn new(runs: u64) -> Self {
        let is_terminal = std::io::stderr().is_terminal();
        Self {
            runs,
            bar: is_terminal.then(|| bar(Some(runs))),
        }
    }

    /// Starts at the `done` runs that `file` already has, and prints a note about them.
    pub(crate) fn resuming(runs: u64, done: u64, file: &Path) -> Self {
        let mut progress = Self::new(runs);
        if done > 0 {
            let file = journal::shown(file);
            print_error(&format!("resuming: {done} runs are already in {file}"));
            progress.bar = progress.bar.map(|bar| bar.with_position(done));
            progress.bar.iter().for_each(ProgressBar::reset_eta);
        }
        progress
    }

    /// Updates the counts of finished and failed runs.
    pub(crate) fn show(&mut self, done: u64, failures: usize) {
        let failed = match failures {
            0 => String::new(),
            _ => format!(", {failures} failure{}", plural(failures, "", "s")),
        };
        if let Some(bar) = &self.bar {
            bar.set_position(done);
            bar.set_message(format!("{done} of {} runs{failed}", self.runs));
            return;
        }
        let step = self.runs.div_ceil(LINES_MAX).max(100);
        if done.is_multiple_of(step) && done < self.runs {
            print_error(&format!("{done} of {} runs{failed}", self.runs));
        }
    }

    /// Prints a line above the bar.
    pub(crate) fn print(&mut self, text: &str) {
        match &self.bar {
            Some(bar) => bar.println(text),
            None => print_error(text),
        }
    }
}
