//! Decides which of a run's absent records fail it: those that the application did not report, and
//! committed input without an output.

use super::baseline::Baseline;
use super::defect::{Basis, Cause, Defect, Kind};
use super::follow::Absence;
use super::letters::Letters;
use super::pace::{FixedTime, ends_stalled, fixed_time};
use super::trial::{Ending, Observed, ending};
use super::worker::{Skipped, Worker};
use crate::text::number::count;
use crate::text::strings::escaped;

const ADVICE: &str = "Give each record a unique key, or print `kdrill: delivered N`";
const COUNT_ADVICE: &str = "To decide that, print `kdrill: delivered N`";

#[derive(Default)]
pub(super) struct Account {
    pub(super) findings: Vec<Defect>,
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
        let worker = Worker::of(baseline);
        let letters = Letters::of(run, baseline);
        let absence = Absence::of(run, baseline, &letters);
        if has_stopped(run, baseline) {
            let records = match absence.count() + absence.admitted {
                0 => "no record is known to be missing".to_owned(),
                absent => not_stored(absent, baseline),
            };
            account.report = Some(format!("reported: {}; {records}", ending(run.ending)));
            // An exit with an error does not take back a false count.
            account.findings = absence.findings;
            account
                .findings
                .retain(|it| it.basis == Some(Basis::Statement));
        } else {
            account.weigh(absence, &worker, &letters, run, baseline);
        }
        if account.report.is_some() && worker.has_unlinked_output() {
            account
                .caveats
                .push("its commits are not fully checked".to_owned());
        }
        if let Some(skipped) = worker.skipped(run, baseline, &letters) {
            account.add_skipped(&skipped, &letters, run);
        }
        account
    }

    fn add_skipped(&mut self, skipped: &Skipped<'_>, letters: &Letters<'_>, run: &Observed) {
        let finding = Defect::new(Kind::SkippedInput, skipped.records, &[skipped.input], run);
        let summary = &finding.summary;
        if let Some(other) = letters.candidate(skipped.records).filter(|it| it.is_new) {
            self.doubt = Some(format!(
                "{}. Keep a dead letter's value or unique key",
                other.doubt(summary)
            ));
        } else if let Some(each) = skipped.assumed_fan_out {
            self.doubt = Some(format!(
                "{summary}, if each has the average of {each}. Unique input keys would show that"
            ));
        } else {
            self.findings.push(finding);
        }
    }

    /// For an application that ended as usual.
    fn weigh(
        &mut self,
        mut absence: Absence<'_>,
        worker: &Worker<'_>,
        letters: &Letters<'_>,
        run: &Observed,
        baseline: &Baseline<'_>,
    ) {
        let is_diverted = |it: &mut Defect| {
            it.basis != Some(Basis::Statement)
                && worker.has_diverted(&it.topics[0], run, baseline, letters)
        };
        let diverted: u64 = absence
            .findings
            .extract_if(.., is_diverted)
            .map(|it| it.records)
            .sum();
        let diversion = || {
            format!(
                "reported: {} not stored, but their input is in another topic",
                count(diverted)
            )
        };
        let absent = absence.count();
        if run.ending == Ending::Down || run.ending.is_termination() {
            // It may have had no time to retry or report, but a final error had reached it.
            absence.findings.retain(|it| {
                it.basis == Some(Basis::Statement)
                    || matches!(it.cause, Cause::IgnoredError | Cause::TransactionNotRedone)
            });
            self.caveats
                .push("it was ended from outside, so unsent records do not count".to_owned());
        }
        let early = ended_early(run, baseline, absent - absence.count());
        let admission = || {
            format!(
                "reported: it stated a lower count; {}",
                not_stored(absence.admitted, baseline)
            )
        };
        self.report = absence
            .dead_letters
            .iter()
            .next()
            .map(|(topic, records)| written(*records, topic))
            .or_else(|| (diverted > 0).then(diversion))
            .or_else(|| (absence.admitted > 0).then(admission));
        let untraced = || {
            format!(
                "{} sent but not stored, unless sent again with another value. {ADVICE}",
                count(absence.untraced)
            )
        };
        self.doubt = (absence.untraced > 0).then(untraced).or(early);
        if absence.count() > 0 {
            self.explain(absence, letters, run, baseline);
        }
    }

    /// Fails for the absent records, unless unmatched dead letters or a fixed sending time may
    /// explain them. Only records that never arrived can pass in that way.
    fn explain(
        &mut self,
        absence: Absence<'_>,
        letters: &Letters<'_>,
        run: &Observed,
        baseline: &Baseline<'_>,
    ) {
        let absent = absence.count();
        let findings = absence.findings;
        let never_arrived = findings
            .iter()
            .all(|it| it.basis == Some(Basis::HealthyRuns) && it.cause == Cause::NeverSent);
        let is_stated = findings.iter().any(|it| it.basis == Some(Basis::Statement));
        if let Some(topic) = letters.of_input(run).filter(|_| !is_stated) {
            self.doubt = Some(format!(
                "{} not stored, but their input may be in {}. {COUNT_ADVICE}",
                count(absent),
                escaped(topic)
            ));
            return;
        }
        let other = letters
            .candidate(absent)
            .filter(|it| !is_stated && (never_arrived || it.is_new || it.records == absent));
        let pace = fixed_time(run, baseline.healthy()).filter(|_| never_arrived);
        let fewer = format!("{} fewer than when healthy", count(absent));
        match (other, pace) {
            (Some(it), _) if never_arrived && it.is_new && it.records == absent => {
                self.report = Some(written(absent, it.topic));
                self.caveats.push("matched only by their number".to_owned());
            }
            (Some(it), _) => {
                let doubt = it.doubt(&format!("{} not stored", count(absent)));
                self.doubt = Some(format!("{doubt}. {COUNT_ADVICE}"));
            }
            (None, Some(FixedTime::Evident)) => self
                .caveats
                .push(format!("{fewer}, as it seems to send for a fixed time")),
            (None, Some(FixedTime::Possible)) => {
                self.doubt = Some(format!(
                    "{fewer}. If it sends for a fixed time, print `kdrill: delivered N`"
                ));
            }
            (None, None) => self.findings = findings,
        }
    }
}

/// The doubt if a signal ended a service before it had recovered. `absent` records may have been
/// dropped, or still held by its client.
fn ended_early(run: &Observed, baseline: &Baseline<'_>, absent: u64) -> Option<String> {
    run.ending.is_termination().then_some(())?;
    if absent > 0 {
        return Some(format!(
            "{} not stored when it was ended. Let it run longer, and print `kdrill: delivered N`",
            count(absent)
        ));
    }
    let is_unfinished = !baseline.is_counted();
    let is_early = run.late_step.is_some() || ends_stalled(run, baseline.healthy());
    (is_unfinished && is_early)
        .then(|| "it was ended before it had recovered. Let it run longer".to_owned())
}

/// Without the number of a healthy run, only the records that a broker saw are known.
fn not_stored(records: u64, baseline: &Baseline<'_>) -> String {
    let bound = if baseline.is_counted() {
        ""
    } else {
        "at least "
    };
    format!("{bound}{} not stored", count(records))
}

fn written(records: u64, topic: &str) -> String {
    format!("reported: {} written to {}", count(records), escaped(topic))
}
