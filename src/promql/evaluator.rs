//! Runs rule groups on their intervals, and keeps the state of alerts.

use std::sync::Arc;

use super::eval::has_duplicates;
use super::index::Index;
use super::labels::NAME;
use super::rules::{Group, Kind, Rule};
use super::store::Written;
use super::{Labels, Store, Value, Vector, template};
use crate::compact::Sort;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Pending,
    Firing,
    /// No longer firing. Only transitions have this state.
    Resolved,
    /// No longer pending, without having fired. Only transitions have this state.
    Inactive,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Transition {
    /// The positions of the group, and of the rule in it.
    pub(crate) rule: (usize, usize),
    pub(crate) labels: Labels,
    pub(crate) to: State,
    /// The latest value for which the expression held.
    pub(crate) value: f64,
    /// Expanded; empty unless the alert starts firing.
    pub(crate) annotations: Vec<(String, String)>,
}

/// A pending or firing instance of an alerting rule.
#[derive(Clone, Debug)]
pub(crate) struct Alert {
    pub(crate) rule: (usize, usize),
    /// Includes `alertname` and the rule's labels.
    pub(crate) labels: Labels,
    pub(crate) state: State,
    /// When it entered this state.
    pub(crate) since_ms: i64,
    pub(crate) value: f64,
    /// The labels that the expression returned.
    pub(super) source: Labels,
    /// Its series in `ALERTS`.
    series: Labels,
    /// When the expression stopped holding, during `keep_firing_for`.
    cleared_ms: Option<i64>,
}

#[derive(Clone, Debug, Default)]
struct RuleState {
    alerts: Vec<Alert>,
    written: Written,
    error: Option<String>,
}

#[derive(Clone, Debug)]
pub(crate) struct Evaluator {
    groups: Arc<[Group]>,
    default_interval_ms: i64,
    /// The time of the previous call.
    last_ms: Option<i64>,
    /// By group and rule.
    states: Vec<Vec<Arc<RuleState>>>,
}

impl Evaluator {
    pub(crate) fn new(groups: Arc<[Group]>, default_interval_ms: i64) -> Self {
        let states = |group: &Group| group.rules.iter().map(|_| Arc::default()).collect();
        Self {
            states: groups.iter().map(states).collect(),
            groups,
            default_interval_ms: default_interval_ms.max(1),
            last_ms: None,
        }
    }

    /// Runs, at `at_ms`, each group that reached a multiple of its interval since the last call.
    ///
    /// The first call runs all groups. Transitions are ordered by rule, then by labels.
    pub(crate) fn evaluate_due(&mut self, store: &mut Store, at_ms: i64) -> Vec<Transition> {
        let mut transitions = Vec::new();
        let last_ms = self.last_ms.replace(at_ms);
        for (number, (group, states)) in self.groups.iter().zip(&mut self.states).enumerate() {
            let interval_ms = group.interval_ms.unwrap_or(self.default_interval_ms).max(1);
            if last_ms.is_some_and(|it| it.div_euclid(interval_ms) >= at_ms.div_euclid(interval_ms))
            {
                continue;
            }
            for (index, (rule, state)) in group.rules.iter().zip(states).enumerate() {
                let mut run = Run {
                    group,
                    rule,
                    id: (number, index),
                    at_ms,
                    transitions: Vec::new(),
                };
                let state = Arc::make_mut(state);
                state.error = run.evaluate(state, store, self.default_interval_ms).err();
                run.transitions
                    .stable_sort_by(|a, b| a.labels.cmp(&b.labels));
                transitions.append(&mut run.transitions);
            }
        }
        transitions
    }

    /// The pending and firing alerts, ordered by rule.
    pub(crate) fn alerts(&self) -> impl Iterator<Item = &Alert> {
        self.states.iter().flatten().flat_map(|state| &state.alerts)
    }

    /// Why the rule's latest evaluation failed, if it did.
    pub(crate) fn error(&self, (group, index): (usize, usize)) -> Option<&str> {
        self.states.get(group)?.get(index)?.error.as_deref()
    }
}

/// One evaluation of one rule.
struct Run<'a> {
    group: &'a Group,
    rule: &'a Rule,
    id: (usize, usize),
    at_ms: i64,
    transitions: Vec<Transition>,
}

impl Run<'_> {
    /// A failure writes nothing and leaves the alerts as they are, unless they exceed the limit.
    fn evaluate(
        &mut self,
        state: &mut RuleState,
        store: &mut Store,
        default_step_ms: i64,
    ) -> Result<(), String> {
        let query = self.rule.query.as_ref().map_err(ToString::to_string)?;
        let query_ms = self.at_ms - self.group.query_offset_ms;
        let result = match query.eval_unordered(store, query_ms, default_step_ms)? {
            Value::Vector(vector) => vector,
            Value::Scalar(value) => vec![(Labels::new([]), value)],
            _ => return Err("rule result is not a vector or scalar".to_owned()),
        };
        let limit = self.group.limit.unwrap_or(usize::MAX);
        let announced = self.group.limit.map(|_| state.alerts.clone());
        let samples = match self.rule.kind {
            Kind::Record => self.record(result)?,
            Kind::Alert => {
                self.alert(&mut state.alerts, result)?;
                (state.alerts.iter().map(|it| (it.series.clone(), 1.0))).collect()
            }
        };
        if samples.len() > limit {
            state.alerts.clear();
            self.transitions.clear();
            announced.iter().flatten().for_each(|alert| self.end(alert));
            return Err(format!(
                "exceeded limit of {limit} with {} series",
                samples.len()
            ));
        }
        state.written = store.write(query_ms, &state.written, samples);
        Ok(())
    }

    fn record(&self, mut result: Vector) -> Result<Vector, String> {
        for (labels, _) in &mut result {
            let own = self.rule.labels.iter().map(|it| (&*it.0, &*it.1));
            *labels = labels.with(own.chain([(NAME, &*self.rule.name)]));
        }
        if has_duplicates(&result) {
            return Err(DUPLICATES.to_owned());
        }
        Ok(result)
    }

    fn alert(&mut self, alerts: &mut Vec<Alert>, result: Vector) -> Result<(), String> {
        let labelled = self.label(alerts, &result);
        if has_duplicates(&labelled) {
            return Err(DUPLICATES.to_owned());
        }
        let known: Index = alerts.iter().map(|it| it.labels.id()).collect();
        let mut holds = vec![false; alerts.len()];
        for ((labels, value), (source, _)) in labelled.into_iter().zip(result) {
            if let Some(at) = known.get(labels.id()) {
                let alert = &mut alerts[at];
                (alert.value, alert.source, alert.cleared_ms) = (value, source, None);
                holds[at] = true;
                continue;
            }
            let mut alert = Alert {
                rule: self.id,
                series: labels.clone(),
                labels,
                state: State::Pending,
                since_ms: self.at_ms,
                value,
                source,
                cleared_ms: None,
            };
            if self.rule.for_ms > 0 {
                self.enter(&mut alert, State::Pending);
            }
            alerts.push(alert);
        }
        let mut holds = holds.into_iter();
        alerts.retain_mut(|alert| self.advance(alert, holds.next().unwrap_or(true)));
        Ok(())
    }

    /// The labels of the alert for each sample. Known ones are reused if they cannot change.
    fn label(&self, alerts: &[Alert], result: &Vector) -> Vector {
        let varies = (self.rule.labels.iter()).any(|(_, text)| template::uses_value(text));
        let sources = alerts.iter().filter(|_| !varies).map(|it| it.source.id());
        let sources: Index = sources.collect();
        let label = |(source, value): &(Labels, f64)| {
            if let Some(at) = sources.get(source.id()) {
                return (alerts[at].labels.clone(), *value);
            }
            let own = expand(&self.rule.labels, source, *value);
            let own = own.iter().map(|it| (&*it.0, &*it.1));
            let fixed = [(NAME, ""), ("alertname", &*self.rule.name)];
            (source.with(own.chain(fixed)), *value)
        };
        result.iter().map(label).collect()
    }

    /// Returns whether the alert stays.
    fn advance(&mut self, alert: &mut Alert, holds: bool) -> bool {
        if !holds {
            let cleared_ms = *alert.cleared_ms.get_or_insert(self.at_ms);
            let stays = alert.state == State::Firing
                && self.at_ms - cleared_ms < self.rule.keep_firing_for_ms;
            if !stays {
                self.end(alert);
            }
            return stays;
        }
        if alert.state == State::Pending && self.at_ms - alert.since_ms >= self.rule.for_ms {
            self.enter(alert, State::Firing);
        }
        true
    }

    fn enter(&mut self, alert: &mut Alert, state: State) {
        let name = if state == State::Firing {
            "firing"
        } else {
            "pending"
        };
        alert.series = alert.labels.with([(NAME, "ALERTS"), ("alertstate", name)]);
        (alert.state, alert.since_ms) = (state, self.at_ms);
        self.announce(alert, state);
    }

    fn end(&mut self, alert: &Alert) {
        let fired = alert.state == State::Firing;
        self.announce(
            alert,
            if fired {
                State::Resolved
            } else {
                State::Inactive
            },
        );
    }

    fn announce(&mut self, alert: &Alert, to: State) {
        let annotations = if to == State::Firing {
            &self.rule.annotations[..]
        } else {
            &[]
        };
        self.transitions.push(Transition {
            rule: self.id,
            labels: alert.labels.clone(),
            to,
            value: alert.value,
            annotations: expand(annotations, &alert.source, alert.value),
        });
    }
}

const DUPLICATES: &str =
    "vector contains metrics with the same labelset after applying rule labels";

pub(super) fn expand(
    templates: &[(String, String)],
    labels: &Labels,
    value: f64,
) -> Vec<(String, String)> {
    let expand = |(name, text): &(String, String)| {
        let expanded = template::expand(text, labels, value);
        (name.clone(), expanded.unwrap_or_else(|_| text.clone()))
    };
    templates.iter().map(expand).collect()
}
