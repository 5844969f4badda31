//! Formats the results of root-cause and fix replays for a run's report, as text and as JSON.

use serde_json::{Value, json};

use super::model::rounded;
use super::text::line;
use crate::compact::Sort;
use crate::insight::comparison::{Change, Measure};
use crate::insight::events::message::count;
use crate::insight::warning::WarningKind;
use crate::session::replay::Symptom;
use crate::session::replay::causes::{Conclusion, Tested};
use crate::session::replay::faults::Fault;
use crate::session::replay::findings::Problem;
use crate::session::replay::fixes::{Trial, UNDELIVERED, Verdict};
use crate::text::number;
use crate::text::strings::{append, escaped, listed};

/// The most commands that one sentence names.
const NAMED_MAX: usize = 4;
/// The most improvements listed for a fix, besides the one that it targets.
const GAINS_MAX: usize = 2;

/// A non-breaking space, which keeps one change on one line until the text is wrapped.
const BOND: &str = "\u{a0}";

pub(super) fn unbound(text: &str) -> String {
    text.replace(BOND, " ")
}

/// A problem with what is needed to describe it.
#[derive(Clone, Copy)]
pub(super) struct Replays<'a> {
    pub(super) problem: &'a Problem,
    pub(super) faults: &'a [Fault],
    pub(super) is_live: bool,
}

/// `` `broker kill 1` at 10 s ``.
pub(super) fn command(fault: &Fault) -> String {
    format!(
        "`{}` at {} s",
        escaped(&fault.line),
        rounded(fault.at.as_seconds())
    )
}

fn faults(tested: &[Tested]) -> Vec<usize> {
    tested.iter().map(|&(fault, _)| fault).collect()
}

impl Replays<'_> {
    /// `3,172 records fail`.
    fn clause(self, amount: u64) -> String {
        let (noun, [one, several]) = match self.problem.symptom {
            Symptom::Warning(kind) if amount == 0 => {
                return format!("{} is not raised", kind.name());
            }
            Symptom::Warning(WarningKind::SkewedPartitions) => {
                return format!("the skew is {}", self.value(amount));
            }
            Symptom::Warning(kind) => {
                return format!("{} holds for {}", kind.name(), self.value(amount));
            }
            Symptom::Expectations => ("expectation", ["fails", "fail"].map(str::to_owned)),
            Symptom::Unsent | Symptom::Stuck | Symptom::Late => (
                "record",
                ["is", "are"].map(|verb| format!("{verb} {}", self.name())),
            ),
            Symptom::Records(Measure::Failed) => ("record", ["fails", "fail"].map(str::to_owned)),
            Symptom::Records(measure) => (
                if measure == Measure::Refused {
                    "send() call"
                } else {
                    "record"
                },
                ["is", "are"].map(|verb| format!("{verb} {}", measure.label())),
            ),
        };
        match amount {
            0 => format!("no {noun} {one}"),
            1 => format!("1 {noun} {one}"),
            _ => format!("{} {several}", count(amount, noun)),
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self.problem.symptom {
            Symptom::Records(measure) => measure.label(),
            Symptom::Unsent => Measure::Unsent.label(),
            Symptom::Stuck => "stuck",
            Symptom::Late => Measure::Late.label(),
            Symptom::Expectations => "expectations",
            Symptom::Warning(kind) => kind.name(),
        }
    }

    fn value(self, amount: u64) -> String {
        match self.problem.symptom {
            Symptom::Warning(WarningKind::SkewedPartitions) if amount == 0 => "none".to_owned(),
            Symptom::Warning(WarningKind::SkewedPartitions) => {
                format!("{:.1}x", 1.0 + amount as f64 / 100.0)
            }
            Symptom::Warning(_) => format!("{} s", number::count(amount)),
            _ => number::count(amount),
        }
    }

    fn commands(self, faults: impl IntoIterator<Item = usize>, last: &str) -> String {
        let mut named: Vec<_> = faults
            .into_iter()
            .map(|it| command(&self.faults[it]))
            .collect();
        if named.len() > NAMED_MAX {
            let more = named.len() - NAMED_MAX + 1;
            named.splice(NAMED_MAX - 1.., [format!("{more} more")]);
        }
        listed(&named.iter().map(String::as_str).collect::<Vec<_>>(), last)
    }

    fn without(self, (fault, amount): Tested) -> String {
        let instead = match amount {
            0 => String::new(),
            _ => format!(" instead of {}", self.value(self.problem.amount)),
        };
        let command = command(&self.faults[fault]);
        let clause = self.clause(amount);
        format!("Without {command}, {clause}{instead}.")
    }

    /// The fix for a cause that is itself a change of settings: its replay is the test.
    pub(super) fn undo(self) -> Option<String> {
        let mut effects = self.problem.causes.effects.iter();
        let &(fault, amount) = effects.find(|&&(fault, _)| self.faults[fault].is_setting())?;
        let [before, after] = [self.problem.amount, amount].map(|it| self.value(it));
        let command = command(&self.faults[fault]);
        Some(format!(
            "Leave out {command}: {} {before} → {after}.",
            self.name()
        ))
    }

    pub(super) fn untested(self) -> &'static str {
        if self.is_live {
            "a run with real clients cannot be replayed"
        } else {
            "raise --replay-budget"
        }
    }

    /// The conclusion as a sentence, and the faults that it fully covers.
    fn conclusion(self) -> Option<(String, Vec<usize>)> {
        let causes = &self.problem.causes;
        Some(match &causes.conclusion {
            Conclusion::NoFault | Conclusion::Effects => return None,
            Conclusion::Untested => (
                format!("The cause is untested: {}.", self.untested()),
                causes.untested.clone(),
            ),
            Conclusion::Together(needed) => {
                let left = causes
                    .effects
                    .iter()
                    .filter(|(fault, _)| needed.contains(fault));
                let left = left.map(|&(_, amount)| amount).max().unwrap_or(0);
                let one = if needed.len() == 2 {
                    "either"
                } else {
                    "any one"
                };
                let commands = self.commands(needed.clone(), "and");
                let clause = self.clause(left);
                match left {
                    0 => (
                        format!("{commands} are needed together: without {one}, {clause}."),
                        needed.clone(),
                    ),
                    _ => (
                        format!("{commands} are needed together for most of it."),
                        Vec::new(),
                    ),
                }
            }
            Conclusion::Enough(enough) => {
                let least = enough.iter().map(|&(_, amount)| amount).min().unwrap_or(0);
                let commands = self.commands(faults(enough), "or");
                let clause = self.clause(least);
                let text = match enough.len() {
                    1 => format!("{commands} is enough: with no other command, {clause}."),
                    _ => format!(
                        "Either {commands} is enough: with only one of them, {clause} at least."
                    ),
                };
                (text, faults(enough))
            }
            Conclusion::Combined(left) => {
                let all = format!(
                    "all {} commands, {}.",
                    self.faults.len(),
                    self.clause(*left)
                );
                match causes.untested[..] {
                    [] => (
                        format!("No single command decides, but without {all}"),
                        faults(&causes.others),
                    ),
                    _ => (format!("Without {all}"), Vec::new()),
                }
            }
            Conclusion::Unrelated(left) => (
                format!("Even without any command, {}.", self.clause(*left)),
                faults(&causes.others),
            ),
            Conclusion::Chance(noise) => {
                let seed = noise.furthest.0;
                let clause = self.clause(noise.furthest.1);
                (
                    format!("Replays cannot confirm a cause: with seed {seed}, {clause}."),
                    faults(&causes.others),
                )
            }
        })
    }

    /// The conclusion, then the evidence that it does not state. Empty without a suspect fault.
    pub(super) fn causes(self) -> Vec<String> {
        let causes = &self.problem.causes;
        let (conclusion, stated) = self.conclusion().unzip();
        let is_new = |fault: &usize| stated.as_ref().is_none_or(|it| !it.contains(fault));
        let mut sentences = Vec::from_iter(conclusion);
        let effects = causes.effects.iter().filter(|(fault, _)| is_new(fault));
        sentences.extend(effects.map(|&effect| self.without(effect)));
        for &(fault, amount) in causes.alone.iter().filter(|(fault, _)| is_new(fault)) {
            let command = command(&self.faults[fault]);
            let clause = self.clause(amount);
            sentences.push(format!("With only {command}, {clause}."));
        }
        let mut others = [faults(&causes.others), causes.cleared.clone()].concat();
        others.retain(|fault| !faults(&causes.alone).contains(fault));
        let untested = format!("Untested ({})", self.untested());
        for (label, mut named) in [
            ("No clear effect", others),
            (&untested, causes.untested.clone()),
        ] {
            named.retain(is_new);
            named.stable_sort_by_key(|&fault| fault);
            if !named.is_empty() {
                sentences.push(format!("{label}: {}.", self.commands(named, "and")));
            }
        }
        sentences
    }

    /// `` `acks=all`: lost 144 → 0, duplicated 0 → 30 ``: the target, side effects, other gains.
    pub(super) fn trial(self, trial: &Trial, gains_max: usize) -> String {
        let label = escaped(&trial.fix.label());
        let Some(amount) = trial.amount else {
            return format!("{label} is untested: {}.", self.untested());
        };
        let own = match self.problem.symptom {
            Symptom::Records(measure) => Some(measure),
            Symptom::Unsent => Some(Measure::Unsent),
            Symptom::Late => Some(Measure::Late),
            Symptom::Warning(WarningKind::SkewedPartitions) => Some(Measure::Skew),
            _ => None,
        };
        let [before, after] = [self.problem.amount, amount].map(|it| self.value(it));
        let is_gain = |change: &&Change| {
            trial.verdict == Verdict::Helps && change.is_better() && change.measure() != own
        };
        let is_price = |change: &&Change| match trial.verdict {
            Verdict::Postpones => UNDELIVERED.map(Some).contains(&change.measure()),
            verdict => verdict == Verdict::Helps,
        };
        let gains = trial.changes.iter().filter(is_gain).take(gains_max);
        let others = trial
            .regressions()
            .filter(is_price)
            .chain(gains)
            .map(|change| change.text("→"));
        let [failed, fail] = trial.failed_expectations;
        let is_help = trial.verdict == Verdict::Helps;
        let expectations =
            (is_help && failed != fail).then(|| format!("failed expectations {failed} → {fail}"));
        let effects = [format!("{} {before} → {after}", self.name())]
            .into_iter()
            .chain(others)
            .chain(expectations);
        let effects = effects
            .map(|it| it.replace(' ', BOND))
            .collect::<Vec<_>>()
            .join(", ");
        match (trial.verdict, trial.fix.caveat) {
            (Verdict::Helps, _) if trial.stuck > 0 && own == Some(Measure::Failed) => {
                let stuck = count(trial.stuck, "record");
                format!("{label} leaves {stuck} stuck, which may fail later: {effects}.")
            }
            (Verdict::Helps, Some(caveat)) => format!("{label}: {effects}; {caveat}."),
            (Verdict::Helps, None) => format!("{label}: {effects}."),
            (Verdict::Postpones, _) => {
                format!("{label} mostly leaves the records undelivered: {effects}.")
            }
            (Verdict::Inconclusive, _) => {
                format!("{label} differs no more than another seed: {effects}.")
            }
            _ => format!("{label} does not help: {effects}."),
        }
    }

    /// Writes the causes and fixes as labelled lines. `head` formats a label as a line prefix.
    pub(super) fn write(self, report: &mut String, head: impl Fn(&str) -> String) {
        let text = &mut String::new();
        for (index, sentence) in self.causes().iter().enumerate() {
            line(
                text,
                &head(if index == 0 { "Replays" } else { "" }),
                sentence,
            );
        }
        for (index, trial) in self.problem.trials.iter().enumerate() {
            line(
                text,
                &head(if index == 0 { "Fixes" } else { "" }),
                &self.trial(trial, GAINS_MAX),
            );
            if trial.verdict == Verdict::Helps {
                for set in trial.fix.overrides() {
                    // Not wrapped, so that it can be copied.
                    let set = escaped(&set);
                    let is_plain = set
                        .chars()
                        .all(|c| c.is_ascii_alphanumeric() || "._-=".contains(c));
                    let set = if is_plain {
                        set.as_str().into()
                    } else {
                        shell_words::quote(&set)
                    };
                    append(text, format_args!("{}  --set {set}\n", head("")));
                }
            }
        }
        *report += &unbound(text);
    }

    pub(super) fn json(self) -> Value {
        let causes = &self.problem.causes;
        let fault = |index: usize| {
            let fault = &self.faults[index];
            json!({ "command": fault.line, "seconds": rounded(fault.at.as_seconds()) })
        };
        let tested = |&(index, amount): &Tested, has_effect: bool| {
            let mut value = fault(index);
            value["amount"] = json!(amount);
            value["has_effect"] = json!(has_effect);
            value
        };
        let effects = causes.effects.iter().map(|it| tested(it, true));
        let without: Vec<_> = effects
            .chain(causes.others.iter().map(|it| tested(it, false)))
            .collect();
        let named: Vec<_> = match &causes.conclusion {
            Conclusion::Together(needed) => needed.iter().copied().map(fault).collect(),
            Conclusion::Enough(tested) => tested.iter().map(|&(index, _)| fault(index)).collect(),
            _ => causes
                .effects
                .iter()
                .map(|&(index, _)| fault(index))
                .collect(),
        };
        let trial = |trial: &Trial| {
            json!({
                "settings": trial.fix.settings(),
                "set": trial.fix.overrides(),
                "verdict": <&str>::from(trial.verdict),
                "amount": trial.amount,
                "changes": trial.changes,
                "text": unbound(&self.trial(trial, GAINS_MAX)),
            })
        };
        json!({
            "symptom": self.name(),
            "amount": self.problem.amount,
            "conclusion": <&str>::from(&causes.conclusion),
            "causes": named,
            "without": without,
            "cleared": causes.cleared.iter().copied().map(fault).collect::<Vec<_>>(),
            "untested": causes.untested.iter().copied().map(fault).collect::<Vec<_>>(),
            "text": self.causes().join(" "),
            "fixes": self.problem.trials.iter().map(trial).collect::<Vec<_>>(),
        })
    }
}
