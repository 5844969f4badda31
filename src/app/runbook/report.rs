//! The result of `kdrill runbook`, and its exit code.

use std::ops::Range;

use serde::Serialize;

use crate::os::Exit;
use crate::rehearsal::handover::{Handover, Standing};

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
    /// Empty if the incident is not judged.
    pub(super) handover: Handover,
    pub(super) exit_code: u8,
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

impl Report {
    pub(super) fn is_failure(&self, line: &Played) -> bool {
        matches!(line.status, Status::Failed | Status::Outdated)
            || line.mistake == Some(Standing::LostRecords)
            || self.is_strict && (line.status == Status::Unsupported || line.mistake.is_some())
    }

    pub(super) fn exit(&self) -> Exit {
        let has = |status| self.lines.iter().any(|it| it.status == status);
        let unresolved = self.incident.as_ref().filter(|it| !it.is_resolved);
        let has_failed = unresolved.is_some_and(|incident| incident.undecided.is_none())
            || self.lines.iter().any(|line| self.is_failure(line));
        let is_undecided =
            unresolved.is_some() || self.lines.iter().any(|line| line.depends_on.is_some());
        if has_failed {
            Exit::Failed
        } else if is_undecided
            || has(Status::NeedsValue)
            || has(Status::NotReached)
            || !has(Status::Worked)
        {
            Exit::Inconclusive
        } else {
            Exit::Held
        }
    }
}
