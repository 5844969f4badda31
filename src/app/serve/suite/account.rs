//! Decides which of a run's absent records fail it: those that the application did not report, and
//! committed input without an output.

use super::baseline::{Baseline, Identity, covers};
use super::finding::{Basis, Cause, Finding};
use super::follow::Absence;
use super::pace::{FixedTime, ends_stalled, fixed_time};
use super::trial::{Ending, Observed, ending};
use super::worker::skipped_input;
use crate::text::number::count;
use crate::text::strings::escaped;

const ADVICE: &str = "Give each record a unique key, or print `kdrill: delivered N`";

#[derive(Default)]
pub(super) struct Account {
    pub(super) findings: Vec<Finding>,
    /// How the application reported a failure.
    pub(super) report: Option<String>,
    /// Why the records prove too little.
    pub(super) doubt: Option<String>,
    /// What may be wrong, but cannot be checked.
    pub(super) caveats: Vec<String>,
}

/// Whether the application exited with an error that healthy runs do not end with.
pub(super) fn has_stopped(run: &Observed, baseline: &Baseline<'_>) -> bool {
    matches!(run.ending, Ending::Exited(status) if !status.success())
        && run.ending != baseline.healthy().ending
}

impl Account {
    pub(super) fn of(run: &Observed, baseline: &Baseline<'_>) -> Self {
        let mut account = Self::default();
        // Without all records, a comparison would take the others for missing.
        if run.contents.repeated.gap.is_some() || matches!(run.ending, Ending::Hung(_)) {
            return account;
        }
        let mut absence = Absence::of(run, baseline);
        if has_stopped(run, baseline) {
            let records = match absence.count() + absence.admitted {
                0 => "no record is known to be missing".to_owned(),
                absent => format!("{} not stored", count(absent)),
            };
            account.report = Some(format!("reported: {}; {records}", ending(run.ending)));
            account.findings.extend(skipped_input(run, baseline));
            return account;
        }
        let absent = absence.count();
        if run.ending == Ending::Down || run.ending.is_termination() {
            // It may have had no time to retry or report, but a final error had reached it.
            absence.findings.retain(|it| {
                it.basis == Some(Basis::Statement)
                    || matches!(it.cause, Cause::IgnoredError | Cause::TransactionNotRedone)
            });
            account
                .caveats
                .push("it was ended from outside, so unsent records do not count".to_owned());
        }
        let doubt = ended_early(run, baseline, absent - absence.count());
        account.weigh(absence, run, baseline);
        account.doubt = account.doubt.or(doubt);
        if account.findings.is_empty() && run.output.statements.is_empty() {
            account.findings.extend(skipped_input(run, baseline));
        }
        account
    }

    /// For an application that ended as usual.
    fn weigh(&mut self, absence: Absence<'_>, run: &Observed, baseline: &Baseline<'_>) {
        let admission = || {
            format!(
                "reported: it stated a lower count; {} not stored",
                count(absence.admitted)
            )
        };
        self.report = absence
            .dead_letters
            .iter()
            .next()
            .map(|(topic, records)| written(*records, topic))
            .or_else(|| (absence.admitted > 0).then(admission));
        self.doubt = beyond_statement(run, baseline).or_else(|| {
            (absence.untraced > 0).then(|| {
                format!(
                    "{} sent but not stored, unless sent again with another value. {ADVICE}",
                    count(absence.untraced)
                )
            })
        });
        for extra in &absence.extra {
            if baseline
                .topics
                .get(extra.topic)
                .is_some_and(|it| it.identity != Identity::Key)
                && !covers(&run.output.statements, extra.topic)
            {
                self.caveats.push(format!(
                    "{} more in {}; without unique keys, copies with new values are not recognized",
                    count(extra.count),
                    extra.topic
                ));
            }
        }
        if absence.count() > 0 {
            self.explain(absence, run, baseline);
        }
    }

    /// Fails for the absent records, unless dead letters or a fixed sending time can explain them.
    fn explain(&mut self, absence: Absence<'_>, run: &Observed, baseline: &Baseline<'_>) {
        let absent = absence.count();
        let all_have = |basis| absence.findings.iter().all(|it| it.basis == Some(basis));
        let never_arrived = all_have(Basis::HealthyRuns)
            && absence
                .findings
                .iter()
                .all(|it| it.cause == Cause::NeverSent);
        let is_stated = absence
            .findings
            .iter()
            .any(|it| it.basis == Some(Basis::Statement));
        let is_new = |topic| !baseline.topics.contains_key(topic);
        let letters = absence
            .extra
            .iter()
            .find(|it| absent <= it.count && !is_stated && (never_arrived || is_new(it.topic)));
        let fewer = format!("{} fewer than when healthy", count(absent));
        match (
            letters,
            fixed_time(run, baseline.healthy()).filter(|_| never_arrived),
        ) {
            (Some(it), _) if never_arrived && is_new(it.topic) => {
                self.report = Some(written(it.count, it.topic));
            }
            (Some(it), _) => {
                self.doubt = Some(format!(
                    "{} not stored, and the {} more in {} cannot be matched with them. Keep a dead \
                     letter's value or unique key, or print `kdrill: delivered N`",
                    count(absent),
                    count(it.count),
                    escaped(it.topic)
                ));
            }
            (None, Some(FixedTime::Evident)) => self
                .caveats
                .push(format!("{fewer}, as it seems to send for a fixed time")),
            (None, Some(FixedTime::Possible)) => {
                self.doubt = Some(format!(
                    "{fewer}. If it sends for a fixed time, print `kdrill: delivered N`"
                ));
            }
            (None, None) => self.findings = absence.findings,
        }
    }
}

/// The doubt if a signal ended a service before it had recovered. `absent` records may have been
/// dropped, or still held by its client.
fn ended_early(run: &Observed, baseline: &Baseline<'_>, absent: u64) -> Option<String> {
    const REMEDY: &str = "Let it run longer, and print `kdrill: delivered N`";
    (run.ending.is_termination() && run.output.statements.is_empty()).then_some(())?;
    if absent > 0 {
        return Some(format!(
            "{} not stored when it was ended. {REMEDY}",
            count(absent)
        ));
    }
    let is_unfinished = !baseline.names(|it| it.count.is_none()).is_empty();
    let is_early = run.late_step.is_some() || ends_stalled(run, baseline.healthy());
    (is_unfinished && is_early).then(|| format!("it was ended before it had recovered. {REMEDY}"))
}

fn written(records: u64, topic: &str) -> String {
    format!("reported: {} written to {}", count(records), escaped(topic))
}

/// The doubt if the log has more records than were stated, and no key shows whether they are
/// copies. After a lower count than usual, they are failed sends that were stored.
fn beyond_statement(run: &Observed, baseline: &Baseline<'_>) -> Option<String> {
    let unkeyed = baseline.names(|it| it.identity != Identity::Key);
    run.output.statements.iter().find_map(|(topic, &stated)| {
        let topic = topic.as_deref();
        let stored = baseline.stored(run, topic);
        let is_unkeyed = unkeyed
            .iter()
            .any(|name| topic.is_none_or(|it| it == *name));
        let is_counted = baseline.names(|it| it.count.is_none()).is_empty();
        let are_failed_sends = is_counted && stored <= baseline.stored(baseline.healthy(), topic);
        (stated < stored && is_unkeyed && !are_failed_sends).then(|| {
            format!(
                "it stated {}, but {} are stored. Unique keys would show whether the others are \
                 copies",
                count(stated),
                count(stored)
            )
        })
    })
}
