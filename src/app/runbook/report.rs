//! The result of `kdrill runbook`, as its JSON report has it.

use std::ops::Range;

use serde::{Serialize, Serializer};

use super::finding::{Finding, Severity, Verdict};
use crate::insight::verdict::expect::judge::Outcome;
use crate::rehearsal::handover::{Handover, Standing};
use crate::report::summary::SummaryTable;

#[derive(Default, Serialize)]
pub(super) struct Report {
    pub(super) format: u32,
    pub(super) runbook: String,
    pub(super) scenario: String,
    pub(super) title: String,
    pub(super) seed: u64,
    pub(super) mode: String,
    pub(super) is_strict: bool,
    pub(super) start_seconds: f64,
    /// The alert that had fired first when the runbook began.
    pub(super) page: Option<String>,
    /// The faulty broker's host, if a line needed a host and named none.
    pub(super) assumed_host: Option<String>,
    pub(super) lines: Vec<Played>,
    /// `None` if the scenario has no victory conditions.
    pub(super) incident: Option<Incident>,
    pub(super) handover: Handover,
    #[serde(flatten)]
    pub(super) effects: Effects,
    /// A clause for each harm that the runbook has done.
    pub(super) harm: Vec<String>,
    /// A clause for each effect that fails nothing, and for each setting that went untested.
    pub(super) remarks: Vec<String>,
    /// The worst first.
    pub(super) findings: Vec<Finding>,
    pub(super) verdict: Verdict,
    pub(super) exit_code: u8,
}

/// What the whole run shows.
#[derive(Default, Serialize)]
pub(super) struct Effects {
    #[serde(serialize_with = "summary_rows")]
    pub(super) summary: SummaryTable,
    pub(super) expectations: Vec<Checked>,
}

/// One of the user's expectations.
#[derive(Serialize)]
pub(super) struct Checked {
    pub(super) name: String,
    #[serde(serialize_with = "outcome_word")]
    pub(super) outcome: Outcome,
    pub(super) observed: String,
    /// Whether its outcome is better in every replay without the runbook.
    pub(super) is_caused_by_runbook: bool,
}

fn summary_rows<S: Serializer>(table: &SummaryTable, serializer: S) -> Result<S::Ok, S::Error> {
    table.json().serialize(serializer)
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes a reference"
)]
fn outcome_word<S: Serializer>(outcome: &Outcome, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&outcome.word().to_lowercase())
}

#[derive(Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Played {
    pub(super) line: usize,
    /// The nearest heading above the command.
    pub(super) section: Option<String>,
    pub(super) command: String,
    pub(super) status: Status,
    pub(super) at_seconds: Option<f64>,
    pub(super) message: Option<String>,
    /// The options of `kdrill runbook` that it lacks.
    #[serde(skip)]
    pub(super) flags: Vec<String>,
    pub(super) output: String,
    pub(super) is_needless_disruption: bool,
    /// The worst row of the handover that costs this line points.
    pub(super) mistake: Option<Standing>,
    /// Whether it is meant to change nothing.
    #[serde(skip)]
    pub(super) only_reads: bool,
    /// Whether it ends with `# kdrill: intended`.
    #[serde(skip)]
    pub(super) is_intended: bool,
    /// For a change of a cleanup policy, which is not played: a clause on what it would delete.
    #[serde(skip)]
    pub(super) deletion: Option<String>,
    /// The error of a command that sends it to `/dev/null`.
    #[serde(skip)]
    pub(super) discarded: Option<String>,
    /// For a refused command: an earlier line that was not played, and may be the cause.
    pub(super) depends_on: Option<usize>,
    /// Whether it tests the status of a tool that exits with 0 after a refusal.
    #[serde(skip)]
    pub(super) has_blind_guard: bool,
    /// The refused commands that make it fail, and that a later line may still repeat.
    #[serde(skip)]
    pub(super) refused: Vec<String>,
    /// The command's indices in the command log.
    #[serde(skip)]
    pub(super) actions: Range<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, strum::Display, strum::VariantArray)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub(super) enum Status {
    Worked,
    Failed,
    Outdated,
    Unsupported,
    #[strum(to_string = "needs a value")]
    NeedsValue,
    Skipped,
    #[strum(to_string = "not reached")]
    NotReached,
}

#[derive(Serialize)]
pub(super) struct Incident {
    pub(super) is_resolved: bool,
    /// If the incident is not resolved: why the runbook might resolve it nevertheless.
    pub(super) undecided: Option<String>,
    pub(super) text: String,
    /// When all goals began to hold.
    pub(super) resolved_seconds: Option<f64>,
    pub(super) deadline_seconds: f64,
    pub(super) unmet_goals: Vec<String>,
}

impl Played {
    pub(super) fn has_any(&self, entries: &[usize]) -> bool {
        entries.iter().any(|it| self.actions.contains(it))
    }

    pub(super) const fn is_unplayed(&self) -> bool {
        matches!(self.status, Status::Unsupported | Status::NeedsValue)
    }

    /// Whether it was not played, and might have changed something that is unknown.
    pub(super) const fn may_hide_change(&self) -> bool {
        self.is_unplayed() && !self.only_reads && self.deletion.is_none()
    }
}

/// The line that has given the command with this log index.
pub(super) fn line_with(lines: &[Played], entry: usize) -> Option<&Played> {
    lines.iter().find(|it| it.actions.contains(&entry))
}

impl Report {
    pub(super) fn is_failure(&self, line: &Played) -> bool {
        let mut failures = self
            .findings
            .iter()
            .filter(|it| it.severity == Severity::Failure);
        failures.any(|it| it.line == Some(line.line) || it.other_lines.contains(&line.line))
    }

    /// Such a line may be the wait that makes this one safe.
    pub(super) fn follows_unplayed(&self, line: &Played) -> bool {
        let mut earlier = self.lines.iter().filter(|it| it.line < line.line);
        earlier.any(Played::may_hide_change)
    }
}
