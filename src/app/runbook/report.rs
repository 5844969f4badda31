//! The result of `kdrill runbook`, and its exit code.

use std::ops::Range;

use serde::{Serialize, Serializer};

use crate::insight::expect::judge::Outcome;
use crate::os::Exit;
use crate::rehearsal::handover::{Handover, Standing};
use crate::report::summary::SummaryTable;

#[derive(Serialize)]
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
    pub(super) exit_code: u8,
}

/// What the whole run shows.
#[derive(Serialize)]
pub(super) struct Effects {
    #[serde(serialize_with = "summary_rows")]
    pub(super) summary: SummaryTable,
    pub(super) expectations: Vec<Checked>,
    /// A clause for each service, group or broker that is in trouble because of the runbook.
    #[serde(skip)]
    pub(super) troubles: Vec<String>,
    /// A clause for each of its costs that fails nothing, and for each setting that went untested.
    pub(super) remarks: Vec<String>,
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
    /// For a refused command: an earlier line that was not played, and may be the cause.
    pub(super) depends_on: Option<usize>,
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
    /// Whether it was not played, and might have changed something.
    pub(super) const fn may_hide_change(&self) -> bool {
        matches!(self.status, Status::Unsupported | Status::NeedsValue) && !self.only_reads
    }
}

impl Report {
    pub(super) fn is_failure(&self, line: &Played) -> bool {
        matches!(line.status, Status::Failed | Status::Outdated)
            || line.mistake == Some(Standing::LostRecords)
            || line.mistake == Some(Standing::Outage) && !self.follows_unplayed(line)
            || self.is_strict && (line.status == Status::Unsupported || line.mistake.is_some())
    }

    /// Such a line may be the wait that makes this one safe.
    fn follows_unplayed(&self, line: &Played) -> bool {
        let mut earlier = self.lines.iter().filter(|it| it.line < line.line);
        earlier.any(Played::may_hide_change)
    }

    fn expectations_with(&self, outcome: Outcome) -> impl Iterator<Item = &Checked> {
        let all = self.effects.expectations.iter();
        all.filter(move |it| it.is_caused_by_runbook && it.outcome == outcome)
    }

    pub(super) fn harms(&self) -> Vec<String> {
        let outage = self.handover.outage().map(str::to_owned);
        let broken = self.expectations_with(Outcome::Failed);
        let broken = broken.map(|it| format!("the expectation \"{}\" fails", it.name));
        let troubles = self.effects.troubles.iter().cloned();
        let lost = self.handover.loss().into_iter();
        lost.chain(outage).chain(broken).chain(troubles).collect()
    }

    /// Whether the runbook does no harm. An unplayed line might prevent any but a loss of records,
    /// or do harm of its own.
    pub(super) fn safety(&self) -> Outcome {
        let is_harmful = |line: &Played| {
            line.mistake.is_some_and(|it| it <= Standing::Outage) && self.is_failure(line)
        };
        if self.lines.iter().any(is_harmful) {
            Outcome::Failed
        } else if self.lines.iter().any(Played::may_hide_change) {
            Outcome::Inconclusive
        } else if !self.harm.is_empty() {
            Outcome::Failed
        } else if self.expectations_with(Outcome::Inconclusive).count() > 0 {
            Outcome::Inconclusive
        } else {
            Outcome::Held
        }
    }

    pub(super) fn exit(&self) -> Exit {
        let safety = self.safety();
        let unresolved = self.incident.as_ref().filter(|it| !it.is_resolved);
        let has_failed = safety == Outcome::Failed
            || unresolved.is_some_and(|incident| incident.undecided.is_none())
            || self.lines.iter().any(|line| self.is_failure(line));

        let is_open = |line: &Played| {
            line.depends_on.is_some() || (line.status == Status::NotReached && !line.only_reads)
        };
        if has_failed {
            Exit::Failed
        } else if safety == Outcome::Inconclusive
            || self.lines.iter().any(is_open)
            || self.lines.iter().all(|it| it.status != Status::Worked)
        {
            Exit::Inconclusive
        } else {
            Exit::Held
        }
    }
}
