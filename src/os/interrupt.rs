//! Progress reporting and cooperative cancellation for long work, such as a replay or `wait`.
//!
//! A front end [`supervise`]s the work on its thread, and loops call [`checkpoint`]. Without a
//! supervisor, as in a program that uses the library, no progress is shown and nothing is
//! cancelled.

use std::cell::RefCell;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use crate::sim::time::SimTime;

/// The progress of a long operation, in simulated time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Status {
    /// A label for the work, such as "waiting".
    pub(crate) activity: &'static str,
    pub(crate) from: SimTime,
    pub(crate) now: SimTime,
    /// The latest time at which the work ends.
    pub(crate) until: SimTime,
}

impl Status {
    /// The share that is done, from 0 to 1.
    pub(crate) fn share(&self) -> f64 {
        let all = self.until.since(self.from).as_nanos().max(1);
        (self.now.since(self.from).as_nanos() as f64 / all as f64).min(1.0)
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} of {}", self.activity, self.now, self.until)
    }
}

/// The user has stopped the work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Interrupted;

impl fmt::Display for Interrupted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("interrupted")
    }
}

type Callback = Box<dyn FnMut(Status) -> Result<(), Interrupted>>;

struct Supervisor {
    callback: Callback,
    outcome: Result<(), Interrupted>,
}

/// Set by the signals that end the dashboard, for work that cannot await its input. It exists once
/// the dashboard handles them, since their default actions never return after that.
pub(crate) static ENDING_FLAG: OnceLock<Arc<AtomicBool>> = OnceLock::new();

thread_local! {
    static SUPERVISOR: RefCell<Option<Supervisor>> = const { RefCell::new(None) };
}

/// Ends a supervision when it is dropped, and restores the one before.
#[must_use]
pub(crate) struct Supervision(Option<Supervisor>);

impl Drop for Supervision {
    fn drop(&mut self) {
        SUPERVISOR.set(self.0.take());
    }
}

/// Passes the checkpoints of this thread to `callback`, until it fails.
pub(crate) fn supervise(
    callback: impl FnMut(Status) -> Result<(), Interrupted> + 'static,
) -> Supervision {
    Supervision(SUPERVISOR.replace(Some(Supervisor {
        callback: Box::new(callback),
        outcome: Ok(()),
    })))
}

/// Stops this thread's work when `flag` is set, and shows no progress.
pub(crate) fn stop_at(flag: &Arc<AtomicBool>) -> Supervision {
    let flag = Arc::clone(flag);
    supervise(move |_| {
        (!flag.load(Ordering::Relaxed))
            .then_some(())
            .ok_or(Interrupted)
    })
}

/// Reports progress. Call it every few milliseconds. After one failure, every later call fails.
pub(crate) fn checkpoint(status: Status) -> Result<(), Interrupted> {
    SUPERVISOR.with_borrow_mut(|supervisor| {
        supervisor.as_mut().map_or(Ok(()), |it| {
            it.outcome = it.outcome.and_then(|()| (it.callback)(status));
            it.outcome
        })
    })
}

/// Fails if a checkpoint of the current supervision has failed.
pub(crate) fn check() -> Result<(), Interrupted> {
    SUPERVISOR.with_borrow(|it| it.as_ref().map_or(Ok(()), |it| it.outcome))
}
