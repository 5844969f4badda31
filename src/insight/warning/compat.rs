//! The released view of the warning table.

use strum::VariantArray;

use super::{Checkup, Scope, Subject, Verdict, WarningKind};

/// One way in which things go wrong.
pub trait Diagnosis: Sync {
    /// Its name in kebab case.
    fn name(&self) -> &'static str;
    /// What fits behind a count: "producers are buffer-bound".
    fn summary(&self) -> &'static str;
    /// Which subjects it looks at.
    fn scope(&self) -> Scope;
    /// What it says of `subject`, which is in its scope.
    fn check(&self, subject: Subject, checkup: &Checkup<'_>) -> Verdict;
}

/// All diagnoses, in the order in which they are shown.
pub static DIAGNOSES: [&dyn Diagnosis; 26] = {
    let mut all: [&dyn Diagnosis; 26] = [&WarningKind::VARIANTS[0]; 26];
    let mut index = 1;
    while index < all.len() {
        all[index] = &WarningKind::VARIANTS[index];
        index += 1;
    }
    all
};

impl Diagnosis for WarningKind {
    fn name(&self) -> &'static str {
        Self::name(*self)
    }

    fn summary(&self) -> &'static str {
        self.definition().summary
    }

    fn scope(&self) -> Scope {
        Self::scope(*self)
    }

    fn check(&self, subject: Subject, checkup: &Checkup<'_>) -> Verdict {
        Self::check(*self, subject, checkup)
    }
}
