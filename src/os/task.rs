//! Long work on another thread, which stops when its result is no longer wanted.

use std::sync::mpsc::{Receiver, TrySendError, sync_channel};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};

use super::interrupt::{self, Interrupted, Status};
use super::progress::STACK_BYTES;

/// Work in progress. Dropping the task interrupts the work at its next checkpoint.
pub(crate) struct Task<T> {
    statuses: Receiver<Status>,
    /// Without a thread, the work is already done.
    thread: Result<JoinHandle<Option<T>>, Option<T>>,
}

impl<T: Send + 'static> Task<T> {
    /// Starts `work`. If the system refuses a thread, the caller's thread does it at once.
    pub(crate) fn start(work: impl FnOnce() -> T + Send + 'static) -> Self {
        let work = Arc::new(Mutex::new(Some(work)));
        let run = move || work.lock().ok()?.take().map(|work| work());
        let (sender, statuses) = sync_channel(1);
        let run_here = run.clone();
        let thread = thread::Builder::new().stack_size(STACK_BYTES);
        let thread = thread.spawn(move || {
            let _supervision = interrupt::supervise(move |status| match sender.try_send(status) {
                Err(TrySendError::Disconnected(_)) => Err(Interrupted),
                Ok(()) | Err(TrySendError::Full(_)) => Ok(()),
            });
            run()
        });
        Self {
            statuses,
            thread: thread.map_err(|_refused| run_here()),
        }
    }

    /// Waits for the result, and reports the work's progress as that of this thread.
    pub(crate) fn wait(self) -> Result<T, Interrupted> {
        self.statuses.iter().try_for_each(interrupt::checkpoint)?;
        let result = match self.thread.map(JoinHandle::join) {
            Ok(Err(panic)) => std::panic::resume_unwind(panic),
            Ok(Ok(result)) | Err(result) => result,
        };
        result.ok_or(Interrupted)
    }
}

/// The number of threads that can run at once.
pub(crate) fn cores() -> usize {
    thread::available_parallelism().map_or(1, std::num::NonZeroUsize::get)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::time::SimTime;

    const STATUS: Status = Status {
        activity: "testing",
        from: SimTime::ZERO,
        now: SimTime::ZERO,
        until: SimTime::NEVER,
    };

    #[test]
    fn interrupting_the_wait_stops_the_work() {
        let (stopped, has_stopped) = sync_channel(1);
        let task = Task::start(move || {
            while interrupt::checkpoint(STATUS).is_ok() {}
            stopped.send(())
        });
        let _supervision = interrupt::supervise(|_| Err(Interrupted));
        assert_eq!(task.wait(), Err(Interrupted));
        assert_eq!(has_stopped.recv(), Ok(()));
    }
}
