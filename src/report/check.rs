//! The verdict of a report: that of its expectations, and what `--strict` and `--seeds` add to it.

use super::Report;
use super::seeds::Seeds;
use crate::insight::verdict::caveat::{Caveat, CaveatKind};
use crate::insight::verdict::expect::judge::Outcome;

impl Report {
    /// Makes it the report of a check, with `--strict` or `--seeds`.
    pub(crate) fn begin_check(&mut self, is_strict: bool) {
        self.is_strict = is_strict;
        if self.expectations.is_empty() {
            let summary = "the scenario has no expectations";
            let detail = "nothing is checked; add an [[expect]] table, such as \
                no = [\"acknowledged-loss\"]";
            self.caveats
                .push(Caveat::new(CaveatKind::NoExpectations, summary, detail));
        } else if self.fails_by_caveats()
            && self.verdict_of_expectations() == Outcome::Held
            && self.outlook.is_empty()
            && !self.caveats.iter().any(Caveat::is_about_harm)
        {
            // The fix of a problem that the expectations allow would not pass the check.
            for description in &mut self.descriptions {
                description.is_side_effect = true;
            }
        }
    }

    pub(crate) fn add_seeds(&mut self, seeds: Seeds) {
        self.seeds = Some(Seeds {
            replay: self.command_line.unchanged(),
            ..seeds
        });
    }

    pub(crate) const fn fails_by_caveats(&self) -> bool {
        self.is_strict && !self.caveats.is_empty()
    }

    /// An error message for each caveat that fails the run.
    pub(crate) fn strict_failures(&self) -> impl Iterator<Item = String> {
        let caveats = self.caveats.iter().filter(|_| self.is_strict);
        caveats.map(|it| format!("error: --strict fails on a caveat: {}", it.text()))
    }

    pub(super) fn verdict_of_expectations(&self) -> Outcome {
        let expectations = self.expectations.iter();
        Outcome::overall(expectations.map(|it| it.held.map_or(Outcome::Inconclusive, Outcome::of)))
    }

    /// The verdict of the expectations, of all seeds and of `--strict`.
    pub(crate) fn verdict(&self) -> Outcome {
        let seeds = self.seeds.as_ref().map(Seeds::outcome);
        let strict = self.fails_by_caveats().then_some(Outcome::Failed);
        Outcome::overall(
            [Some(self.verdict_of_expectations()), seeds, strict]
                .into_iter()
                .flatten(),
        )
    }
}
