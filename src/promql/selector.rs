//! `PromQL` series selectors, such as `up{job=~"kafka.*"}`, and their label matching.

use std::fmt;

use promql_parser::label::{MatchOp, Matcher};

use super::Labels;
use super::labels::{NAME, key};

/// The size of each matcher's result cache during one selection.
const MEMO_SLOTS: usize = 256;

#[derive(Clone, Debug)]
pub(crate) struct Selector {
    name: Option<String>,
    /// Further conditions on the metric name.
    on_name: Vec<Matcher>,
    /// Conditions on other labels, each with its label's key.
    on_labels: Vec<(u64, Matcher)>,
}

impl Selector {
    pub(super) fn new(name: Option<&str>, matchers: &[Matcher]) -> Self {
        let mut selector = Self {
            name: name.map(str::to_owned),
            on_name: Vec::new(),
            on_labels: Vec::new(),
        };
        for matcher in matchers.iter().cloned() {
            if matcher.name != NAME {
                selector.on_labels.push((key(&matcher.name), matcher));
            } else if selector.name.is_none()
                && matcher.op == MatchOp::Equal
                && !matcher.value.is_empty()
            {
                selector.name = Some(matcher.value);
            } else {
                selector.on_name.push(matcher);
            }
        }
        selector
    }

    /// The metric name, if the selector allows exactly one.
    pub(crate) fn name(&self) -> Option<&str> {
        self.name.as_deref()
    }

    pub(crate) fn rename(&mut self, name: &str) {
        self.name = Some(name.to_owned());
    }

    pub(crate) fn matches_name(&self, name: &str) -> bool {
        self.name().is_none_or(|own| own == name) && self.on_name.iter().all(|it| it.is_match(name))
    }

    pub(crate) fn matches(&self, labels: &Labels) -> bool {
        self.matches_name(labels.name().unwrap_or(""))
            && self.on_labels.iter().all(|(_, it)| accepts(it, labels))
    }

    /// The labels whose condition rejects all of `series`, each with its value if it must have one.
    pub(crate) fn unmet_labels(
        &self,
        series: &[&Labels],
    ) -> impl Iterator<Item = (&str, Option<&str>)> {
        let matchers = self.on_labels.iter().map(|(_, it)| it);
        let unmet = matchers
            .filter(|it| !series.is_empty() && !series.iter().any(|labels| accepts(it, labels)));
        unmet.map(|it| (&*it.name, (it.op == MatchOp::Equal).then_some(&*it.value)))
    }

    /// Whether a series could match with this value of a label.
    pub(crate) fn admits(&self, name: &str, value: &str) -> bool {
        let mut matchers = self.on_labels.iter().map(|(_, it)| it);
        matchers.all(|it| it.name != name || it.is_match(value))
    }

    /// The labels that it asks for, each with the value or pattern.
    pub(crate) fn wanted_labels(&self) -> impl Iterator<Item = (&str, &str)> {
        let matchers = self.on_labels.iter().map(|(_, it)| it);
        let positive = matchers.filter(|it| matches!(it.op, MatchOp::Equal | MatchOp::Re(_)));
        positive.map(|it| (&*it.name, &*it.value))
    }

    /// The number of conditions besides an exact metric name.
    pub(super) fn matchers(&self) -> usize {
        self.on_name.len() + self.on_labels.len()
    }

    /// Tests all labels except the name. Values repeat across series, so results are remembered.
    pub(super) fn label_filter(&self) -> impl FnMut(&Labels) -> bool {
        let mut memos = vec![[None; MEMO_SLOTS]; self.on_labels.len()];
        move |labels| {
            let mut matchers = self.on_labels.iter().zip(&mut memos);
            matchers.all(|((key, matcher), memo)| {
                let id = labels.label_id(*key);
                match &mut memo[id as usize % MEMO_SLOTS] {
                    Some((known, result)) if *known == id => *result,
                    slot => slot.insert((id, accepts(matcher, labels))).1,
                }
            })
        }
    }

    /// The labels that `absent` reports: those that one equality fixes.
    pub(super) fn fixed_labels(&self) -> Labels {
        let mut fixed: Vec<(&str, &str)> = Vec::new();
        let mut seen = Vec::new();
        for (key, matcher) in &self.on_labels {
            let is_first = matcher.op == MatchOp::Equal && !seen.contains(key);
            seen.extend(is_first.then_some(*key));
            fixed.push((&matcher.name, if is_first { &matcher.value } else { "" }));
        }
        Labels::new(fixed)
    }
}

fn accepts(matcher: &Matcher, labels: &Labels) -> bool {
    matcher.is_match(labels.get(&matcher.name).unwrap_or(""))
}

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let on_labels = self.on_labels.iter().map(|(_, matcher)| matcher);
        let matchers = self.on_name.iter().chain(on_labels);
        let matchers: Vec<_> = matchers.map(Matcher::to_string).collect();
        f.write_str(self.name().unwrap_or(""))?;
        if matchers.is_empty() {
            return Ok(());
        }
        write!(f, "{{{}}}", matchers.join(","))
    }
}
