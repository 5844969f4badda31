//! Background work that is valid for one version of a run.

use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::spec::RunSpec;

/// A clone starts empty. Dropping the slot stops its work.
pub(super) struct Slot<T>(Mutex<Option<Job<T>>>);

pub(super) struct Job<T> {
    /// The run when the work began.
    pub(super) spec: RunSpec,
    pub(super) work: T,
}

impl<T> Slot<T> {
    pub(super) const fn empty() -> Self {
        Self(Mutex::new(None))
    }

    /// The job, unless it began for another run than `spec`.
    pub(super) fn of(&self, spec: &RunSpec) -> MutexGuard<'_, Option<Job<T>>> {
        let mut job = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        job.take_if(|it| !it.spec.is_same_run(spec));
        job
    }
}

impl<T> Clone for Slot<T> {
    fn clone(&self) -> Self {
        Self::empty()
    }
}

impl<T> fmt::Debug for Slot<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Slot")
    }
}
