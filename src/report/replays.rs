//! Formats the results of root-cause and fix replays for a run's report, as text and as JSON.

use serde_json::{Value, json};

use super::model::rounded;
use super::text::line;
use crate::compact::Sort;
use crate::insight::comparison::{Change, Measure};
use crate::insight::events::message::count;
use crate::insight::hazard::Hazard;
use crate::insight::triage::Symptom;
use crate::insight::warning::WarningKind;
use crate::session::faults::Fault;
use crate::session::replay::causes::{Conclusion, Tested};
use crate::session::replay::findings::Problem;
use crate::session::replay::fixes::{FixVerdict, Trial, UNDELIVERED};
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
    let when = match fault.times() {
        1 => "at".to_owned(),
        times => format!("{times} times from"),
    };
    format!(
        "{} {when} {} s",
        escaped(&fault.name(|it| format!("`{it}`"))),
        rounded(fault.at.as_seconds())
    )
}

/// `lost 144 → 0, but p99 3 ms → 5 ms`. Each change stays on one line.
fn with_prices<'a>(effects: &[String], prices: impl Iterator<Item = &'a Change>) -> String {
    let bound = |text: &String| text.replace(' ', BOND);
    let effects: Vec<_> = effects.iter().map(bound).collect();
    let prices: Vec<_> = prices.map(|it| bound(&it.text("→"))).collect();
    match prices[..] {
        [] => effects.join(", "),
        _ => format!("{}, but {}", effects.join(", "), prices.join(", ")),
    }
}

pub(super) fn capitalized(text: &str) -> String {
    let mut characters = text.chars();
    characters
        .next()
        .into_iter()
        .flat_map(char::to_uppercase)
        .chain(characters)
        .collect()
}

fn faults(tested: &[Tested]) -> Vec<usize> {
    tested.iter().map(|&(fault, _)| fault).collect()
}

impl Replays<'_> {
    /// `3,172 records fail`.
    fn clause(self, amount: u64) -> String {
        let (noun, [one, several]) = match self.problem.finding.symptom {
            Symptom::Warning(WarningKind::OffsetsSkipped) => {
                ("offset", ["is skipped", "are skipped"].map(str::to_owned))
            }
            Symptom::Warning(kind) if amount == 0 => {
                return format!("{} is not raised", kind.name());
            }
            Symptom::Warning(WarningKind::SkewedPartitions) => {
                return format!("the skew is {}", self.value(amount));
            }
            Symptom::Warning(kind) => {
                return format!("{} holds for {}", kind.name(), self.value(amount));
            }
            Symptom::Ending(Hazard::MovedKeys) => return format!("{amount}% of the keys move"),
            Symptom::Ending(Hazard::FillingDisk) => (
                "disk",
                ["is filling up", "are filling up"].map(str::to_owned),
            ),
            Symptom::Ending(_) if amount == 0 => return format!("there is no {}", self.name()),
            Symptom::Ending(_) => {
                return format!(
                    "the run ends with a {} of {}",
                    self.name(),
                    count(amount, "record")
                );
            }
            Symptom::Expectations => ("expectation", ["fails", "fail"].map(str::to_owned)),
            Symptom::Unsent | Symptom::Stuck | Symptom::Late | Symptom::Backlogged => (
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
        match self.problem.finding.symptom {
            Symptom::Records(measure) => measure.label(),
            Symptom::Unsent => Measure::Unsent.label(),
            Symptom::Stuck => "stuck",
            Symptom::Late => Measure::Late.label(),
            Symptom::Backlogged => Measure::Backlogged.label(),
            Symptom::Ending(hazard) => hazard.into(),
            Symptom::Expectations => "expectations",
            Symptom::Warning(kind) => kind.name(),
        }
    }

    fn value(self, amount: u64) -> String {
        match self.problem.finding.symptom {
            Symptom::Warning(WarningKind::SkewedPartitions) if amount == 0 => "none".to_owned(),
            Symptom::Warning(WarningKind::SkewedPartitions) => {
                format!("{:.1}x", 1.0 + amount as f64 / 100.0)
            }
            Symptom::Warning(kind) if kind != WarningKind::OffsetsSkipped => {
                format!("{} s", number::count(amount))
            }
            Symptom::Ending(Hazard::MovedKeys) => format!("{amount}%"),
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
            _ => format!(" instead of {}", self.value(self.problem.finding.amount)),
        };
        let command = command(&self.faults[fault]);
        let clause = self.clause(amount);
        format!("Without {command}, {clause}{instead}.")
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

    /// The share of the symptom that its cause explains, as a clause.
    pub(super) fn share(self, victims: Option<&str>) -> String {
        let victims = victims.map(|it| format!(" ({it})")).unwrap_or_default();
        self.clause(self.problem.amount()) + &victims
    }

    /// The one sentence that says most about the cause of the main part.
    pub(super) fn evidence(self) -> Option<String> {
        let causes = &self.problem.causes;
        let own = causes
            .effects
            .iter()
            .find(|&&(fault, _)| Some(fault) == self.problem.explained.attribution.fault);
        match own {
            Some(&own) if !matches!(causes.conclusion, Conclusion::Together(_)) => {
                Some(self.without(own))
            }
            // The effects are those of another part.
            None if self.problem.faults.is_empty() && !causes.effects.is_empty() => None,
            _ => self.causes().into_iter().next(),
        }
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

    /// `` `acks=all`: lost 144 → 0, p99 3 ms → 5 ms ``: the target, side effects, other gains.
    pub(super) fn trial(self, trial: &Trial, gains_max: usize) -> String {
        let label = capitalized(&escaped(&trial.fix.label()));
        let Some(amount) = trial.amount else {
            return format!("{label} is untested: {}.", self.untested());
        };
        let symptom = self.problem.finding.symptom;
        let [before, after] = [self.problem.finding.amount, amount].map(|it| self.value(it));
        let mut effects = vec![format!("{} {before} → {after}", self.name())];
        // The seconds of a warning say less than the measure behind it.
        let is_timed = matches!(symptom, Symptom::Warning(_) | Symptom::Ending(_))
            && symptom != Symptom::Warning(WarningKind::SkewedPartitions);
        let gains = || {
            trial
                .changes
                .iter()
                .filter(|it| trial.verdict == FixVerdict::Helps && it.is_better())
        };
        let own = gains().filter(|it| is_timed && it.measure() == symptom.measure());
        let prices = trial.regressions().filter(|it| match trial.verdict {
            FixVerdict::Postpones => UNDELIVERED.map(Some).contains(&it.measure()),
            FixVerdict::Helps | FixVerdict::Harmful => trial.prices().any(|price| price == *it),
            _ => false,
        });
        let others = gains()
            .filter(|it| ![symptom.measure(), Some(Measure::Skew)].contains(&it.measure()))
            .take(gains_max);
        effects.extend(own.chain(others).map(|it| it.text("→")));
        let [failed, fail] = trial.failed_expectations;
        let still_fails =
            failed > 0 && failed == fail && self.problem.finding.main().fails_expectation();
        effects.extend(
            (trial.verdict == FixVerdict::Helps
                && failed != fail
                && symptom != Symptom::Expectations)
                .then(|| format!("failed expectations {failed} → {fail}")),
        );
        let effects = with_prices(&effects, prices);
        match (trial.verdict, &trial.broken) {
            (FixVerdict::Helps, _)
                if trial.stuck > 0 && symptom == Symptom::Records(Measure::Failed) =>
            {
                format!(
                    "{label}: {effects}. {} still stuck at the end may fail later.",
                    count(trial.stuck, "record")
                )
            }
            (FixVerdict::Helps, _) if still_fails => {
                format!("{label}: {effects}. The expectation still fails.")
            }
            (FixVerdict::Helps, _) => format!("{label}: {effects}."),
            (FixVerdict::Harmful, Some(name)) => format!(
                "{label} fails the expectation \"{}\": {effects}.",
                escaped(name)
            ),
            (FixVerdict::Harmful, None) => format!("{label} does worse harm: {effects}."),
            (FixVerdict::Postpones, _) => {
                format!("{label} leaves the records undelivered or the backlog growing: {effects}.")
            }
            (FixVerdict::Inconclusive, _) => {
                format!("{label} differs no more than another seed: {effects}.")
            }
            _ => format!("{label} does not help: {effects}."),
        }
    }

    /// Says that there is no fix, and what was tried.
    pub(super) fn failures(self) -> String {
        let mut tried = Vec::new();
        for trial in &self.problem.trials {
            let result = match trial.verdict {
                FixVerdict::Postpones => " (only postpones the harm)",
                FixVerdict::Harmful => " (does other harm)",
                _ => "",
            };
            crate::compact::push_new(&mut tried, escaped(&trial.fix.title()) + result);
        }
        match &tried[..] {
            [] => "No setting is known to help.".to_owned(),
            tried => format!("No setting that was tried helps: {}.", tried.join(", ")),
        }
    }

    /// What to do, what a replay showed, and the price that it cannot show.
    pub(super) fn recommendation(self, trial: &Trial, gains_max: usize) -> String {
        let result = self.trial(trial, gains_max);
        if trial.verdict > FixVerdict::Untested {
            return result;
        }
        let advice = escaped(&trial.fix.advice());
        let mut sentences = vec![advice.as_str(), &result];
        for price in trial.fix.prices() {
            sentences.push(price);
        }
        sentences.join(" ")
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
        let trials = self.problem.with_sibling().flat_map(|it| &it.trials);
        for (index, trial) in trials.enumerate() {
            line(
                text,
                &head(if index == 0 { "Fixes" } else { "" }),
                &self.recommendation(trial, GAINS_MAX),
            );
            if trial.verdict == FixVerdict::Helps {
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
                "targets": trial.fix.targets(),
                "set": trial.fix.overrides(),
                "remedies": trial.fix.remedies,
                "advice": trial.fix.advice(),
                "prices": trial.fix.prices().collect::<Vec<_>>(),
                "verdict": <&str>::from(trial.verdict),
                "amount": trial.amount,
                "changes": trial.changes,
                "text": unbound(&self.trial(trial, GAINS_MAX)),
            })
        };
        json!({
            "symptom": self.name(),
            "role": self.problem.finding.role,
            "amount": self.problem.finding.amount,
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
