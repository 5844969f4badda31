//! Progress bars on standard error. They appear only on a terminal and are cleared on drop.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use super::interrupt::{self, Interrupted, Supervision};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// Runs that finish sooner than this show no bar.
const DELAY: Duration = Duration::from_millis(100);
/// The usual stack size of a main thread.
pub(crate) const STACK_BYTES: usize = 8 << 20;

/// A bar of `length` steps, or a spinner that counts bytes if the length is unknown.
pub(crate) fn bar(length: Option<u64>) -> ProgressBar {
    let template = match length {
        Some(_) => "{wide_bar} {percent:>3} %  {msg}  {eta} left",
        None => "{spinner} {msg}  {bytes} read in {elapsed}",
    };
    styled(length, template)
}

/// A bar that counts `length` long steps, and keeps its clock running between them.
pub(crate) fn steps(length: u64) -> ProgressBar {
    let bar = styled(Some(length), "{bar:16} {pos}/{len} {elapsed}  {wide_msg}");
    if !bar.is_hidden() {
        bar.enable_steady_tick(5 * DELAY);
    }
    bar
}

fn styled(length: Option<u64>, template: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(length, ProgressDrawTarget::stderr());
    match ProgressStyle::with_template(template) {
        Ok(style) => bar.with_style(style.progress_chars("━╸─")),
        Err(_template) => bar,
    }
}

/// A flag that Ctrl+C sets from now on, instead of ending the process.
pub(crate) fn interrupt_flag() -> Arc<AtomicBool> {
    let flag = Arc::new(AtomicBool::new(false));
    // Without a handler Ctrl+C still ends the process, only less gracefully.
    let _registered = signal_hook::flag::register(signal_hook::consts::SIGINT, Arc::clone(&flag));
    flag
}

/// [`interrupt_flag`] for SIGTERM too.
pub(crate) fn termination_flag() -> Arc<AtomicBool> {
    let flag = interrupt_flag();
    let _registered = signal_hook::flag::register(signal_hook::consts::SIGTERM, Arc::clone(&flag));
    flag
}

/// Shows the progress of this thread's long work under `name`, until the result is dropped. The
/// work stops when `interrupted` is set. Without that flag, a signal ends the process as usual.
pub(crate) fn supervise(name: &str, interrupted: Option<Arc<AtomicBool>>) -> Supervision {
    const STEPS: u64 = 1_000;
    let name = escaped(name);
    // The number of waits is not known, so there is no estimate of the time left.
    let bar = styled(Some(STEPS), "{bar:16} {wide_msg} {elapsed}");
    interrupt::supervise(move |status| {
        if !bar.is_hidden() && bar.elapsed() >= DELAY {
            bar.set_message(format!("{name}: {}, at {}", status.activity, status.now));
            bar.set_position((status.share() * STEPS as f64) as u64);
        }
        match &interrupted {
            Some(flag) if flag.load(Ordering::Relaxed) => Err(Interrupted),
            _ => Ok(()),
        }
    })
}

/// Runs `load` on another thread behind a spinner. If `interrupted` is set first, returns `None`
/// and abandons the thread: the process is about to exit.
pub(crate) fn loading<T: Send + 'static>(
    name: &str,
    interrupted: &AtomicBool,
    load: impl FnOnce() -> T + Clone + Send + 'static,
) -> Option<T> {
    let (done, is_done) = channel::<()>();
    let thread = std::thread::Builder::new();
    let there = load.clone();
    let Ok(thread) = thread.stack_size(STACK_BYTES).spawn(move || {
        let _dropped_when_done = done;
        there()
    }) else {
        return Some(load());
    };
    let spinner = styled(None, "{spinner} loading {msg}  {elapsed}");
    while is_done.recv_timeout(DELAY) == Err(RecvTimeoutError::Timeout) {
        if interrupted.load(Ordering::Relaxed) {
            return None;
        }
        // Standard input may be the terminal.
        if name != "-" && spinner.elapsed() >= 3 * DELAY {
            spinner.set_message(escaped(name));
            spinner.tick();
        }
    }
    Some(
        thread
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic)),
    )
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

    /// Shows the time reached, and returns whether to continue.
    pub(crate) fn continues(&mut self, reached: SimTime, interrupted: &AtomicBool) -> bool {
        self.show(reached);
        !interrupted.load(Ordering::Relaxed)
    }

    /// Prints a line above the bar.
    pub(crate) fn note(&self, text: &str) {
        self.bar.suspend(|| super::print_error(text));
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
