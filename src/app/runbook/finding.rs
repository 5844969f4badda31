//! One finding about a runbook, and the verdict that the worst of them decides.

use serde::Serialize;

use crate::insight::observation::events::message::count;
use crate::os::Exit;

/// The worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display)]
#[serde(rename_all = "lowercase")]
pub(super) enum Severity {
    Failure,
    /// Something was not observed that could change the result.
    Open,
    /// It becomes a failure with `--strict`.
    Warning,
    /// It never changes the result.
    Note,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Finding {
    pub(super) severity: Severity,
    /// The runbook's line, if a single one is known to be the cause.
    pub(super) line: Option<usize>,
    /// Further lines that take part in it.
    #[serde(skip)]
    pub(super) other_lines: Vec<usize>,
    /// A clause.
    pub(super) text: String,
    /// Whole sentences.
    pub(super) advice: Option<String>,
    /// The command that undoes it, if a single one does.
    pub(super) undo: Option<String>,
    /// Whether it is about what the runbook does to the cluster, and not about playing it.
    #[serde(skip)]
    pub(super) is_effect: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, strum::Display)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub(super) enum Decision {
    Passed,
    Failed,
    #[default]
    Open,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Verdict {
    pub(super) result: Decision,
    pub(super) reason: String,
}

impl Finding {
    /// A finding about playing the runbook.
    pub(super) fn new(severity: Severity, text: impl Into<String>) -> Self {
        Self {
            severity,
            line: None,
            other_lines: Vec::new(),
            text: text.into(),
            advice: None,
            undo: None,
            is_effect: false,
        }
    }

    pub(super) fn effect(severity: Severity, text: impl Into<String>) -> Self {
        Self {
            is_effect: true,
            ..Self::new(severity, text)
        }
    }

    pub(super) fn at(self, line: Option<usize>) -> Self {
        Self { line, ..self }
    }

    pub(super) fn advising(self, advice: impl Into<String>) -> Self {
        Self {
            advice: Some(advice.into()),
            ..self
        }
    }

    /// A note if its line says that it is intended, and otherwise advice on how to say so.
    pub(super) fn unless_intended(mut self, is_intended: bool) -> Self {
        if is_intended {
            self.text.push_str(", as intended");
            self.severity = Severity::Note;
            self.advice = None;
            return self;
        }
        let advice = self.advice.take().map(|it| it + " ").unwrap_or_default();
        self.advising(advice + "If that is the purpose, end the line with `# kdrill: intended`.")
    }

    /// Its text, with its line.
    pub(super) fn clause(&self) -> String {
        match self.line {
            Some(line) => format!("{} (line {line})", self.text),
            None => self.text.clone(),
        }
    }
}

impl Verdict {
    pub(super) const fn exit(&self) -> Exit {
        match self.result {
            Decision::Passed => Exit::Held,
            Decision::Failed => Exit::Failed,
            Decision::Open => Exit::Inconclusive,
        }
    }

    /// `findings` are sorted, the worst first. `success` is the reason if none of them counts.
    pub(super) fn of(findings: &[Finding], success: String) -> Self {
        let Some(worst) = findings.first().filter(|it| it.severity != Severity::Note) else {
            return Self {
                result: Decision::Passed,
                reason: success,
            };
        };

        let equal = findings.iter().filter(|it| it.severity == worst.severity);
        let equal = equal.count() as u64;
        let mut reason = worst.clause();
        if equal > 1 {
            reason = format!("{reason}, and {}", count(equal - 1, "more reason"));
        }
        if worst.severity == Severity::Warning {
            reason = format!("--strict would fail it: {reason}");
        }

        let result = match worst.severity {
            Severity::Failure => Decision::Failed,
            Severity::Open => Decision::Open,
            Severity::Warning | Severity::Note => Decision::Passed,
        };
        Self { result, reason }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_finding_gives_the_result_the_reason_and_the_exit_code() {
        use Severity::{Failure, Note, Open, Warning};

        for (severities, code, reason) in [
            (&[][..], 0, "fine"),
            (&[Note], 0, "fine"),
            (&[Warning, Note], 0, "--strict would fail it: Warning"),
            (&[Open, Warning], 3, "Open"),
            (&[Failure, Failure, Open], 1, "Failure, and 1 more reason"),
        ] {
            let finding = |&it| Finding::new(it, format!("{it:?}"));
            let findings: Vec<_> = severities.iter().map(finding).collect();
            let verdict = Verdict::of(&findings, "fine".to_owned());
            assert_eq!((verdict.exit().code(), &verdict.reason[..]), (code, reason));
        }
    }
}
