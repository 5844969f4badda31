//! Long work on another thread, which stops when its result is no longer wanted.

use std::sync::mpsc::{Receiver, RecvTimeoutError, TrySendError, sync_channel};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use super::interrupt::{self, Interrupted, Status};
use super::progress::STACK_BYTES;

/// The least time between two relayed checkpoints. Each costs a wake-up of the waiting thread.
const RELAY_INTERVAL: Duration = Duration::from_millis(10);

/// Work in progress. Dropping the task interrupts the work at its next checkpoint.
pub(crate) struct Task<T> {
    statuses: Receiver<Status>,
    /// The progress as of the last call of [`Task::outlasts`].
    pub(crate) status: Option<Status>,
    /// Disconnects when the work ends.
    ended: Receiver<()>,
    /// Without a thread, the work is already done.
    thread: Result<JoinHandle<Option<T>>, Option<T>>,
}

impl<T: Send + 'static> Task<T> {
    /// Starts `work`. If the system refuses a thread, the caller's thread does it at once.
    pub(crate) fn start(work: impl FnOnce() -> T + Send + 'static) -> Self {
        let work = Arc::new(Mutex::new(Some(work)));
        let run = move || work.lock().ok()?.take().map(|work| work());
        let (sender, statuses) = sync_channel(1);
        let (running, ended) = sync_channel(0);
        let run_here = run.clone();
        let thread = thread::Builder::new().stack_size(STACK_BYTES);
        let thread = thread.spawn(move || {
            let _running = running;
            let _supervision = interrupt::supervise(move |status| match sender.try_send(status) {
                Err(TrySendError::Disconnected(_)) => Err(Interrupted),
                Ok(()) | Err(TrySendError::Full(_)) => Ok(()),
            });
            run()
        });
        Self {
            statuses,
            status: None,
            ended,
            thread: thread.map_err(|_refused| run_here()),
        }
    }

    /// Waits as [`Task::wait`] does, but returns `true` if the work continues when it `is_late`.
    pub(crate) fn outlasts(&mut self, is_late: &dyn Fn() -> bool) -> bool {
        while self.ended.recv_timeout(RELAY_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            self.status = self.statuses.try_recv().ok().or(self.status);
            if is_late() {
                return true;
            }
            if self
                .status
                .is_some_and(|it| interrupt::checkpoint(it).is_err())
            {
                break;
            }
        }
        false
    }

    /// Waits for the result, and reports the work's progress as that of this thread.
    pub(crate) fn wait(self) -> Result<T, Interrupted> {
        for status in &self.statuses {
            interrupt::checkpoint(status)?;
            let _timeout_or_end = self.ended.recv_timeout(RELAY_INTERVAL);
        }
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
