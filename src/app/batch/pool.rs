//! The worker threads of `kdrill sweep` and `kdrill swarm`. The pool's memory does not depend on
//! the number of runs.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::thread;

use crate::os::progress::STACK_BYTES;
use crate::os::task::cores;

/// The number of concurrent runs, and the flag that stops them early.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pool<'a> {
    pub(crate) jobs: usize,
    pub(crate) stop: &'a Arc<AtomicBool>,
}

/// The requested number of jobs, or one per core.
pub(crate) fn jobs(requested: Option<u16>) -> usize {
    requested.map_or_else(cores, usize::from)
}

impl Pool<'_> {
    pub(crate) fn is_stopped(self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Applies `work` to each item, and passes the results to `finished` on the calling thread, in
    /// the order in which they finish.
    pub(crate) fn run<T, R: Send>(
        self,
        items: impl Iterator<Item = T> + Send,
        work: impl Fn(T) -> R + Sync,
        mut finished: impl FnMut(R),
    ) {
        let jobs = self.jobs.min(items.size_hint().1.unwrap_or(usize::MAX));
        let items = Mutex::new(items);
        let next = || {
            let mut items = items.lock().unwrap_or_else(PoisonError::into_inner);
            items.next().filter(|_| !self.is_stopped())
        };
        let (sender, results) = mpsc::sync_channel(jobs);
        thread::scope(|scope| {
            let next = &next;
            let work = &work;
            let spawn = |_| {
                let sender = sender.clone();
                let worker =
                    move || std::iter::from_fn(next).all(|it| sender.send(work(it)).is_ok());
                let thread = thread::Builder::new().stack_size(STACK_BYTES);
                thread.spawn_scoped(scope, worker).ok()
            };
            let workers: Vec<_> = (0..jobs).map_while(spawn).collect();
            drop(sender);
            if workers.is_empty() {
                std::iter::from_fn(next).map(work).for_each(&mut finished);
            }
            results.into_iter().for_each(&mut finished);
            for worker in workers {
                // A worker that panicked lost one run, which the count of runs shows.
                let _ended = worker.join();
            }
        });
    }
}
