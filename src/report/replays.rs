//! Formats what the replays show about the causes of a symptom, as text and as JSON.

use serde_json::{Value, json};

use super::harms;
use super::model::rounded;
use crate::compact::Sort;
use crate::experiment::replay::actions::Response;
use crate::experiment::replay::causes::{Causes, Conclusion, Tested};
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::diagnosis::triage::{Role, Symptom};
use crate::session::faults::Fault;
use crate::text::clock::Clock;
use crate::text::number;
use crate::text::strings::{capitalized, escaped, listed};

/// The most commands that one sentence names.
const NAMED_MAX: usize = 4;
/// A difference of less than 1/N is no clear effect.
const PARTS: u64 = 10;

/// The causes of a symptom, with what is needed to describe them.
#[derive(Clone, Copy)]
pub(super) struct Replays<'a> {
    pub(super) symptom: Symptom,
    /// Its amount in the whole run.
    pub(super) total: u64,
    pub(super) causes: &'a Causes,
    pub(super) faults: &'a [Fault],
    /// The timeline says what its actions did.
    pub(super) response: &'a Response,
    pub(super) clock: Clock,
    /// Why something is untested.
    pub(super) obstacle: &'static str,
}

/// `` `broker kill 1` at 10.0 s ``.
pub(super) fn command(fault: &Fault, clock: Clock) -> String {
    let when = match fault.times() {
        1 => "at".to_owned(),
        times => format!("{times} times from"),
    };
    let name = escaped(&fault.name(|it| format!("`{it}`")));
    format!("{name} {when} {}", clock.at(fault.at))
}

/// Capitalizes a plain first word. Settings, metrics, partitions and calls keep their case.
pub(super) fn sentence_case(text: &str) -> String {
    let word = text.split([' ', ',']).next().unwrap_or_default();
    if word.chars().all(|it| it.is_ascii_lowercase()) {
        capitalized(text)
    } else {
        text.to_owned()
    }
}

fn faults(tested: &[Tested]) -> Vec<usize> {
    tested.iter().map(|&(fault, _)| fault).collect()
}

impl Replays<'_> {
    fn clause(self, amount: u64) -> String {
        if self.causes.is_coarse {
            harms::rough_clause(self.symptom, amount)
        } else {
            harms::clause(self.symptom, amount)
        }
    }

    fn commands(self, faults: impl IntoIterator<Item = usize>, last: &str) -> String {
        let mut named: Vec<_> = faults
            .into_iter()
            .map(|it| command(&self.faults[it], self.clock))
            .collect();
        if named.len() > NAMED_MAX {
            let more = named.len() - NAMED_MAX + 1;
            named.splice(NAMED_MAX - 1.., [format!("{more} more")]);
        }
        listed(&named.iter().map(String::as_str).collect::<Vec<_>>(), last)
    }

    fn without(self, (fault, amount): Tested) -> String {
        let command = command(&self.faults[fault], self.clock);
        if let Some(wait) = self.causes.wait_of(fault) {
            let wait = number::span(wait);
            return format!("Without {command}, the wait of {wait} does not occur.");
        }

        let instead = match amount {
            0 => String::new(),
            _ => format!(", instead of {}", harms::value(self.symptom, self.total)),
        };
        let clause = self.clause(amount);
        format!("Without {command}, {clause}{instead}.")
    }

    /// [`Replays::conclusion`] for faults that are needed together.
    fn together(self, needed: &[usize]) -> (String, Vec<usize>) {
        let effects = self.causes.effects.iter();
        let mut own = effects.filter(|(fault, _)| needed.contains(fault));
        let commands = self.commands(needed.to_vec(), "and");
        if own.any(|&(_, amount)| amount > 0) {
            return (
                format!("{commands} are needed together for most of it."),
                Vec::new(),
            );
        }

        let one = if needed.len() == 2 {
            "either"
        } else {
            "any one"
        };
        let text = format!(
            "{commands} are needed together: without {one}, {}.",
            self.clause(0)
        );
        (text, needed.to_vec())
    }

    /// The conclusion as a sentence, and the faults that it fully covers.
    fn conclusion(self) -> Option<(String, Vec<usize>)> {
        let causes = self.causes;
        Some(match &causes.conclusion {
            Conclusion::NoFault | Conclusion::Effects => return None,
            Conclusion::Untested => (
                format!("No replay has tested the cause: {}.", self.obstacle),
                causes.untested.clone(),
            ),
            Conclusion::Together(needed) => self.together(needed),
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
                format!(
                    "The faults did not cause this: without them, {}.",
                    self.clause(*left)
                ),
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
        let causes = self.causes;
        let (conclusion, stated) = self.conclusion().unzip();
        let is_new = |fault: &usize| stated.as_ref().is_none_or(|it| !it.contains(fault));
        let mut sentences = Vec::from_iter(conclusion.as_deref().map(sentence_case));
        let effects = causes.effects.iter().filter(|(fault, _)| is_new(fault));
        sentences.extend(effects.map(|&effect| self.without(effect)));
        for &(fault, amount) in causes.alone.iter().filter(|(fault, _)| is_new(fault)) {
            let command = command(&self.faults[fault], self.clock);
            let clause = self.clause(amount);
            sentences.push(format!("With only {command}, {clause}."));
        }
        // A fault without which there is far more of the symptom has a clear effect too.
        let unclear = causes
            .others
            .iter()
            .filter(|it| it.1 <= self.total + self.total / PARTS);
        let mut others: Vec<_> = unclear
            .map(|it| it.0)
            .chain(causes.cleared.clone())
            .collect();
        others.retain(|fault| !faults(&causes.alone).contains(fault));
        let untested = format!("Untested ({})", self.obstacle);
        for (label, mut named) in [
            ("No clear effect", others),
            (&untested, causes.untested.clone()),
        ] {
            named.retain(|it| is_new(it) && !self.response.has(&self.faults[*it].commands[0]));
            named.stable_sort_by_key(|&fault| fault);
            if !named.is_empty() {
                sentences.push(format!("{label}: {}.", self.commands(named, "and")));
            }
        }
        sentences
    }

    /// The one sentence that says most about the cause of a problem.
    pub(super) fn evidence(self, problem: &TestedProblem) -> Option<String> {
        let causes = self.causes;
        let own = causes
            .effects
            .iter()
            .find(|&&(fault, _)| Some(fault) == problem.explained.attribution.fault);
        let is_joint =
            |fault| matches!(&causes.conclusion, Conclusion::Together(all) if all.contains(&fault));
        match own {
            Some(&(fault, amount)) if !is_joint(fault) => Some(self.without((fault, amount))),
            // The effects are those of another problem.
            None if problem.faults.is_empty() && !causes.effects.is_empty() => None,
            _ => self.causes().into_iter().next(),
        }
    }

    pub(super) fn json(self, role: Role, fixes: &[Value]) -> Value {
        let causes = self.causes;
        let fault = |index: usize| fault_json(&self.faults[index]);
        let tested = |&(index, amount): &Tested, has_effect: bool| {
            let fault = &self.faults[index];
            json!({
                "command": fault.line,
                "seconds": rounded(fault.at.as_seconds()),
                "amount": amount,
                "has_effect": has_effect,
            })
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
        json!({
            "symptom": harms::name(self.symptom),
            "amount": self.total,
            "role": role,
            "fixes": fixes,
            "conclusion": <&str>::from(&causes.conclusion),
            "causes": named,
            "without": without,
            "cleared": causes.cleared.iter().copied().map(fault).collect::<Vec<_>>(),
            "untested": causes.untested.iter().copied().map(fault).collect::<Vec<_>>(),
            "text": self.causes().join(" "),
        })
    }
}

pub(super) fn fault_json(fault: &Fault) -> Value {
    json!({ "command": fault.line, "seconds": rounded(fault.at.as_seconds()) })
}
