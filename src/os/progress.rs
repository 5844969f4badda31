//! Progress bars on standard error. They appear only on a terminal and are cleared on drop.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// Runs that finish sooner than this show no bar.
const DELAY: Duration = Duration::from_millis(100);

/// A bar of `length` steps, or a spinner that counts bytes if the length is unknown.
pub(crate) fn bar(length: Option<u64>) -> ProgressBar {
    let template = match length {
        Some(_) => "{wide_bar} {percent:>3} %  {msg}  {eta} left",
        None => "{spinner} {msg}  {bytes} read in {elapsed}",
    };
    let bar = ProgressBar::with_draw_target(length, ProgressDrawTarget::stderr());
    match ProgressStyle::with_template(template) {
        Ok(style) => bar.with_style(style.progress_chars("━╸─")),
        Err(_template) => bar,
    }
}

/// The progress of a headless run.
pub(crate) struct ProgressLine {
    name: String,
    target: SimTime,
    bar: ProgressBar,
}

impl ProgressLine {
    /// A bar for a run that ends at `target`.
    pub(crate) fn new(name: &str, target: SimTime) -> Self {
        Self {
            name: escaped(name),
            target,
            bar: bar(Some(target.as_millis())),
        }
    }

    /// Shows the simulated time reached.
    pub(crate) fn show(&mut self, reached: SimTime) {
        if self.bar.is_hidden() || self.bar.elapsed() < DELAY {
            return;
        }
        self.bar
            .set_message(format!("{}: {reached} of {}", self.name, self.target));
        self.bar.set_position(reached.as_millis());
    }
}
