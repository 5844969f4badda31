//! The released `Diagnosis` trait and `DIAGNOSES` list, as adapters over the warning table.

use strum::VariantArray;

use super::{Checked, Checkup, Scope, Subject, Verdict, WarningKind};

/// The check behind one kind of warning.
pub trait Diagnosis: Sync {
    /// The warning's name, in kebab case.
    fn name(&self) -> &'static str;
    /// A plural phrase to follow a count: "producers are buffer-bound".
    fn summary(&self) -> &'static str;
    /// The subjects that the check examines.
    fn scope(&self) -> Scope;
    /// Checks `subject`, which must be in scope.
    fn check(&self, subject: Subject, checkup: &Checkup<'_>) -> Verdict;
}

/// The first 26 warnings of the table, in display order. The array's length is released.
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
        match Self::check(*self, subject, checkup) {
            None => Verdict::Quiet,
            Some(Checked::Unsure) => Verdict::Unsure,
            Some(Checked::Raised(message)) => Verdict::Raised(message.text),
        }
    }
}
