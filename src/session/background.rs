//! Background work and results that are valid for one version of a run.

use std::any::Any;
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::Session;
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

impl Session {
    /// Lends the work that a higher layer keeps for this version of the run.
    pub(crate) fn with_attached<T: Any + Default + Send, R>(
        &self,
        act: impl FnOnce(&mut T) -> R,
    ) -> R {
        let mut job = self.attached.of(&self.spec);
        let job = job.get_or_insert_with(|| Job {
            spec: self.spec.clone(),
            work: Box::new(T::default()),
        });
        act(job.work.downcast_mut().expect("only one type is attached"))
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
