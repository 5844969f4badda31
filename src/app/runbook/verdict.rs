//! Collects a runbook's findings from its lines, its handover and its incident, for the verdict.

use super::finding::{Finding, Severity, Verdict};
use super::report::{Played, Report, Status, line_with};
use crate::compact::{Sort, push_new};
use crate::insight::verdict::expect::judge::Outcome;
use crate::rehearsal::handover::{Row, Standing};
use crate::shell::GUARD_WARNING;
use crate::text::strings::abridged;

/// `line 4` or `lines 4, 7`; `None` without any.
pub(super) fn line_numbers<'a>(lines: impl Iterator<Item = &'a Played>) -> Option<String> {
    match &lines.map(|it| it.line).collect::<Vec<_>>()[..] {
        [] => None,
        [one] => Some(format!("line {one}")),
        all => Some(format!("lines {}", abridged(all))),
    }
}

impl Report {
    /// Completes the report with its findings and its verdict. `measured` are the findings of the
    /// comparison with runs without the runbook.
    pub(super) fn decide(&mut self, measured: Vec<Finding>) {
        // A line's measured failure says more than that the line was disruptive.
        let is_measured = |part: &Row| {
            let mut failures = measured
                .iter()
                .filter(|it| it.severity == Severity::Failure);
            (part.standing.is_needless() || part.standing == Standing::DiscardedRecords)
                && failures.any(|it| it.line.is_some() && it.line == self.line_of(part))
        };
        let parts = self.handover.parts().iter().filter(|it| !is_measured(it));
        let (mut findings, mut others): (Vec<_>, Vec<_>) = parts
            .filter_map(|it| self.finding_of(it))
            .partition(|it| it.severity < Severity::Warning);
        findings.extend(self.lines.iter().flat_map(of_line));
        findings.extend(self.of_incident());

        // A line that was not played might prevent any harm but a loss of records.
        let has_unplayed = self.lines.iter().any(Played::may_hide_change);
        findings.extend(self.of_unplayed());
        for mut finding in measured {
            if has_unplayed && finding.severity == Severity::Failure {
                finding.severity = Severity::Open;
            }
            findings.push(finding);
        }
        findings.append(&mut others);

        for finding in &mut findings {
            if self.is_strict && finding.severity == Severity::Warning {
                finding.severity = Severity::Failure;
            }
        }
        findings.stable_sort_by_key(|it| it.severity);

        let success = match &self.incident {
            Some(incident) => format!("the incident is {}", incident.text),
            None => "no line failed, and the runbook caused no loss or outage".to_owned(),
        };
        let effects = findings.iter().filter(|it| it.is_effect);
        let (harm, remarks): (Vec<_>, Vec<_>) =
            effects.partition(|it| it.severity < Severity::Warning);
        self.harm = harm.into_iter().map(Finding::clause).collect();
        self.remarks = remarks.into_iter().map(Finding::clause).collect();
        self.verdict = Verdict::of(&findings, success);
        self.exit_code = self.verdict.exit().code();
        self.findings = findings;
    }

    /// Whether the runbook does no harm.
    pub(super) fn safety(&self) -> Outcome {
        let effects = self.findings.iter().filter(|it| it.is_effect);
        match effects.map(|it| it.severity).min() {
            Some(Severity::Failure) => Outcome::Failed,
            Some(Severity::Open) => Outcome::Inconclusive,
            _ if self.lines.iter().any(Played::may_hide_change) => Outcome::Inconclusive,
            _ => Outcome::Held,
        }
    }

    fn finding_of(&self, part: &Row) -> Option<Finding> {
        let own = || self.lines.iter().filter(|it| it.has_any(&part.entries));
        let may_be_restored = || {
            let mut unplayed = self.lines.iter().filter(|it| it.may_hide_change());
            unplayed.any(|later| own().all(|it| it.line < later.line))
        };
        let severity = match part.standing {
            Standing::LostRecords | Standing::Forbidden => Severity::Failure,
            _ if part.needs_intent() && part.is_lasting && may_be_restored() => Severity::Open,
            _ if part.needs_intent() => Severity::Failure,
            Standing::Outage if self.is_strict || own().any(|it| !self.follows_unplayed(it)) => {
                Severity::Failure
            }
            Standing::Outage => Severity::Open,
            Standing::OpenFault if self.incident.as_ref()?.is_resolved => Severity::Note,
            Standing::OpenFault => return None,
            standing if standing.is_needless() && self.has_worse_part(part) => return None,
            standing if standing.is_warning() => Severity::Warning,
            _ => return None,
        };

        let risk = match part.standing {
            Standing::OpenFault => Some("and that fault is neither repaired nor handed over"),
            Standing::Disruption | Standing::Unrelated if self.incident.is_some() => {
                Some("which the incident does not require")
            }
            Standing::WeakerForATime => Some("so records are at risk meanwhile"),
            standing => standing.risk(),
        };
        let text = risk.map_or_else(|| part.text(), |risk| format!("{}, {risk}", part.text()));
        let finding = Finding {
            other_lines: own().map(|it| it.line).collect(),
            advice: part.advice.map(str::to_owned),
            undo: part.single_undo(),
            ..Finding::effect(severity, text).at(self.line_of(part))
        };
        let can_be_intended = match part.standing {
            Standing::Forbidden => false,
            Standing::NoSpareReplica | Standing::WeakerForATime => true,
            standing => standing.is_weaker() || part.needs_intent(),
        };
        Some(if can_be_intended {
            finding.unless_intended(own().any(|it| it.is_intended))
        } else {
            finding
        })
    }

    fn line_of(&self, part: &Row) -> Option<usize> {
        Some(line_with(&self.lines, *part.entries.first()?)?.line)
    }

    fn has_worse_part(&self, part: &Row) -> bool {
        let mut worse = self
            .handover
            .parts()
            .iter()
            .filter(|it| it.standing < part.standing);
        worse.any(|it| it.entries.iter().any(|entry| part.entries.contains(entry)))
    }

    fn of_incident(&self) -> Option<Finding> {
        let incident = self.incident.as_ref().filter(|it| !it.is_resolved)?;
        if self.handover.loss().is_some() {
            return None;
        }

        let text = format!("the incident is {}", incident.text);
        let finding = match &incident.undecided {
            Some(why) => Finding::new(Severity::Open, format!("{text}, but {why}")),
            None => Finding::new(Severity::Failure, text),
        };
        Some(match &incident.unmet_goals[..] {
            [] => finding,
            goals => finding.advising(format!("Goals not met: {}.", abridged(goals))),
        })
    }

    /// One finding for each reason for which lines were not played.
    fn of_unplayed(&self) -> Vec<Finding> {
        let lines = |is_listed: fn(&Played) -> bool| {
            line_numbers(self.lines.iter().filter(|it| is_listed(it)))
        };
        let mut findings = Vec::new();

        if let Some(lines) = lines(|it| it.may_hide_change() || it.depends_on.is_some()) {
            let text = format!("{lines} could not be played, and might change something");
            let unsupported = self
                .lines
                .iter()
                .find(|it| it.may_hide_change() && it.flags.is_empty());
            let why = unsupported.and_then(|it| {
                Some(format!(
                    "Line {}: {}",
                    it.line,
                    it.message.as_deref()?.lines().next()?
                ))
            });
            let skip = "To leave a line out, end it with `# kdrill: skip`.".to_owned();
            let sentences: Vec<_> = [why, self.missing_flags(), Some(skip)]
                .into_iter()
                .flatten()
                .collect();
            let advice = sentences.join(". ");
            findings.push(Finding::new(Severity::Open, text).advising(advice));
        }
        if let Some(lines) = lines(|it| it.status == Status::NotReached && !it.only_reads) {
            let mut begun = self.lines.iter().filter(|it| it.at_seconds.is_some());
            let unfinished = begun.find(|it| it.status == Status::NotReached);
            findings.push(Finding {
                advice: unfinished
                    .and_then(|it| Some(format!("Line {}: {}.", it.line, it.message.as_ref()?))),
                ..Finding::new(Severity::Open, format!("the run ended before {lines}"))
            });
        }
        let unsupported = || {
            self.lines
                .iter()
                .filter(|it| it.status == Status::Unsupported)
        };
        if let Some(lines) = line_numbers(unsupported()).filter(|_| self.is_strict) {
            findings.push(Finding {
                other_lines: unsupported().map(|it| it.line).collect(),
                ..Finding::new(
                    Severity::Failure,
                    format!("kdrill does not support {lines}"),
                )
            });
        }
        let is_judged = |it: &Played| it.status == Status::Worked || it.deletion.is_some();
        if !self.lines.iter().any(is_judged) {
            findings.push(Finding {
                advice: self.missing_flags().map(|it| it + "."),
                ..Finding::new(Severity::Open, "no line was played")
            });
        } else if let Some(lines) =
            lines(|it| it.is_unplayed() && it.only_reads && it.depends_on.is_none())
        {
            let text = format!("{lines} could not be played, which does not affect the result");
            findings.push(Finding::new(Severity::Note, text));
        }
        findings
    }

    /// A sentence, without its full stop, on the options that would play more lines.
    pub(super) fn missing_flags(&self) -> Option<String> {
        let lines = line_numbers(self.lines.iter().filter(|it| !it.flags.is_empty()))?;
        let mut flags = Vec::new();
        for flag in self.lines.iter().flat_map(|it| &it.flags) {
            push_new(&mut flags, flag.as_str());
        }
        Some(format!("To play {lines}, add {}", flags.join(" ")))
    }
}

/// An error's first line, as a clause.
fn gist(error: &str) -> &str {
    let first = error.lines().next().unwrap_or_default();
    first
        .trim_start_matches("Error: ")
        .trim_end_matches(['.', ':'])
}

/// The findings about a line that has failed or deletes records, or whose guard cannot work.
fn of_line(line: &Played) -> impl Iterator<Item = Finding> {
    let has_failed = matches!(line.status, Status::Failed | Status::Outdated);
    let failure = has_failed.then(|| {
        let mut message = line.message.as_deref().unwrap_or_default().lines();
        let error = gist(message.next().unwrap_or_default());
        let text = match line.status {
            Status::Outdated => format!("a command is outdated: {error}"),
            _ => format!("a command fails: {error}"),
        };
        Finding {
            advice: message.next().map(str::to_owned),
            ..Finding::new(Severity::Failure, text)
        }
    });
    let guard = line
        .has_blind_guard
        .then(|| Finding::new(Severity::Note, GUARD_WARNING));
    let discarded = line.discarded.as_ref().map(|error| {
        let text = format!(
            "a command fails, and its error is discarded: {}",
            gist(error)
        );
        Finding::new(Severity::Note, text)
    });
    let deletion = line.deletion.as_ref();
    let deletion =
        deletion.map(|it| Finding::effect(Severity::Failure, it).unless_intended(line.is_intended));
    [failure, deletion, discarded, guard]
        .into_iter()
        .flatten()
        .map(|it| it.at(Some(line.line)))
}
