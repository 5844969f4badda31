//! What the replays showed about each problem of a run, as sentences and as JSON.

use serde_json::{Value, json};

use super::model::rounded;
use super::text::line;
use crate::insight::comparison::{Change, Measure};
use crate::insight::events::message::count;
use crate::session::replay::Symptom;
use crate::session::replay::causes::{Conclusion, Tested};
use crate::session::replay::faults::Fault;
use crate::session::replay::findings::Problem;
use crate::session::replay::fixes::{Trial, Verdict};
use crate::text::number;
use crate::text::strings::{escaped, listed};

/// Commands that one sentence names at most.
const NAMED_MAX: usize = 4;
/// Improvements that a fix lists besides the one that it aims at.
const GAINS_MAX: usize = 2;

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

impl Replays<'_> {
    /// `3,172 records fail`.
    fn clause(self, amount: u64) -> String {
        let (noun, [one, several]) = match self.problem.symptom {
            Symptom::Warning(kind) if amount == 0 => {
                return format!("{} is not raised", kind.name());
            }
            Symptom::Warning(kind) => {
                return format!("{} holds for {}", kind.name(), self.value(amount));
            }
            Symptom::Expectations => ("expectation", ["fails", "fail"].map(str::to_owned)),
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

    fn value(self, amount: u64) -> String {
        match self.problem.symptom {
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
        let (command, clause) = (command(&self.faults[fault]), self.clause(amount));
        format!("Without {command}, {clause}{instead}.")
    }

    pub(super) fn untested(self) -> &'static str {
        if self.is_live {
            "a run with real clients cannot be replayed"
        } else {
            "raise --replay-budget"
        }
    }

    /// The conclusion, and then the evidence that it does not state. Empty if nothing can be
    /// left out.
    pub(super) fn causes(self) -> Vec<String> {
        let causes = &self.problem.causes;
        let faults = |tested: &[Tested]| tested.iter().map(|&(fault, _)| fault).collect::<Vec<_>>();
        let (mut effects, mut others) = (causes.effects.clone(), faults(&causes.others));
        let conclusion = match &causes.conclusion {
            Conclusion::NoFault => return Vec::new(),
            Conclusion::Untested => Some(format!("The cause is untested: {}.", self.untested())),
            Conclusion::Effects => None,
            Conclusion::Together(needed) => {
                let left = effects.iter().filter(|(fault, _)| needed.contains(fault));
                let left = left.map(|&(_, amount)| amount).max().unwrap_or(0);
                effects.retain(|&(fault, _)| left > 0 || !needed.contains(&fault));
                Some(format!(
                    "{} are needed together: without {}, {}{}.",
                    self.commands(needed.iter().copied(), "and"),
                    if needed.len() == 2 {
                        "either"
                    } else {
                        "any one"
                    },
                    self.clause(left),
                    if left > 0 { " at most" } else { "" },
                ))
            }
            Conclusion::Enough(enough) => {
                others.retain(|fault| !faults(enough).contains(fault));
                let least = enough.iter().map(|&(_, amount)| amount).min().unwrap_or(0);
                let (either, bound) = match enough.len() {
                    1 => ("", ""),
                    _ => ("Either ", " at least"),
                };
                let commands = self.commands(faults(enough), "or");
                Some(format!(
                    "{either}{commands} is enough: alone, {}{bound}.",
                    self.clause(least)
                ))
            }
            Conclusion::Combined(left) => Some(format!(
                "No single command decides: without all of {}, {}.",
                self.commands(
                    [faults(&effects), std::mem::take(&mut others)].concat(),
                    "and"
                ),
                self.clause(*left)
            )),
            Conclusion::Unrelated(left) => {
                others.clear();
                Some(format!("Even without any command, {}.", self.clause(*left)))
            }
            Conclusion::Chance(noise) => {
                others.clear();
                let (seed, amount) = noise.furthest;
                let clause = self.clause(amount);
                Some(format!(
                    "Replays cannot confirm a cause: with seed {seed}, {clause}."
                ))
            }
        };
        let mut sentences = Vec::from_iter(conclusion);
        sentences.extend(effects.into_iter().map(|effect| self.without(effect)));
        if !others.is_empty() {
            sentences.push(format!(
                "No clear effect: {}.",
                self.commands(others, "and")
            ));
        }
        if !causes.untested.is_empty() && causes.conclusion != Conclusion::Untested {
            let commands = self.commands(causes.untested.iter().copied(), "and");
            sentences.push(format!("Untested ({}): {commands}.", self.untested()));
        }
        sentences
    }

    /// `` `acks=all`: lost 144 → 0, duplicated 0 → 30 ``: the aim, the price, then other gains.
    pub(super) fn trial(self, trial: &Trial) -> String {
        let label = escaped(&trial.fix.label());
        let Some(amount) = trial.amount else {
            return format!("{label} is untested: {}.", self.untested());
        };
        let (name, own) = match self.problem.symptom {
            Symptom::Records(measure) => (measure.label(), Some(measure)),
            Symptom::Warning(kind) => (kind.name(), None),
            Symptom::Expectations => ("failed expectations", None),
        };
        let [before, after] = [self.problem.amount, amount].map(|it| self.value(it));
        let is_other = |change: &&Change| change.measure() != own;
        let gains = trial
            .changes
            .iter()
            .filter(|it| it.is_better())
            .filter(is_other);
        let gains = gains.take(if trial.verdict == Verdict::Helps {
            GAINS_MAX
        } else {
            0
        });
        let price = trial
            .price()
            .filter(|_| trial.verdict <= Verdict::Postpones);
        let mut effects = vec![format!("{name} {before} → {after}")];
        effects.extend(price.chain(gains).map(|change| change.text("→")));
        let effects = effects.join(", ");
        match (trial.verdict, trial.fix.caveat) {
            (Verdict::Helps, Some(caveat)) => format!("{label}: {effects}; {caveat}."),
            (Verdict::Helps, None) => format!("{label}: {effects}."),
            (Verdict::Postpones, _) => format!("{label} gets no more records through: {effects}."),
            (Verdict::Inconclusive, _) => {
                format!("{label} differs no more than another seed: {effects}.")
            }
            _ => format!("{label} does not help: {effects}."),
        }
    }

    /// Both as labelled lines. `head` turns a label into the start of its line.
    pub(super) fn write(self, text: &mut String, head: impl Fn(&str) -> String) {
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
                &self.trial(trial),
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
                    *text += &format!("{}  --set {set}\n", head(""));
                }
            }
        }
    }

    pub(super) fn json(self) -> Value {
        let causes = &self.problem.causes;
        let fault = |index: usize| {
            let fault = &self.faults[index];
            json!({ "command": fault.line, "seconds": rounded(fault.at.as_seconds()) })
        };
        let tested = |&(index, amount): &Tested, has_effect: bool| {
            let mut value = fault(index);
            (value["amount"], value["has_effect"]) = (json!(amount), json!(has_effect));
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
                "settings": trial.fix.settings,
                "set": trial.fix.overrides(),
                "verdict": <&str>::from(trial.verdict),
                "amount": trial.amount,
                "changes": trial.changes,
                "text": self.trial(trial),
            })
        };
        json!({
            "symptom": match self.problem.symptom {
                Symptom::Records(measure) => measure.label(),
                Symptom::Expectations => "expectations",
                Symptom::Warning(kind) => kind.name(),
            },
            "amount": self.problem.amount,
            "conclusion": <&str>::from(&causes.conclusion),
            "causes": named,
            "without": without,
            "untested": causes.untested.iter().copied().map(fault).collect::<Vec<_>>(),
            "text": self.causes().join(" "),
            "fixes": self.problem.trials.iter().map(trial).collect::<Vec<_>>(),
        })
    }
}
