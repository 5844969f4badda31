//! Evaluates Prometheus rule groups at their intervals, and tracks pending and firing alerts.

use std::sync::Arc;

use super::eval::has_duplicates;
use super::index::Index;
use super::labels::{NAME, name_id};
use super::rules::{Group, Kind, Rule};
use super::store::{Size, Written};
use super::work::UNITS_MAX;
use super::{Labels, Store, Value, Vector, Work, template};
use crate::compact::{Sort, SortedMap};

/// The most series that all rules together may store, including those of `ALERTS`.
const RECORDED_SERIES_MAX: usize = 100_000;
/// The memory limit for the labels and samples of those series.
const RECORDED_BYTES_MAX: usize = 256 << 20;
/// The work limit for one evaluation of all rules, after which no further rule starts.
const ROUND_UNITS_MAX: usize = 2 * UNITS_MAX;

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
    /// The index of the group, and of the rule within it.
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
    /// The work units used by the latest evaluation.
    units: usize,
    /// Whether the rule exceeded one of kdrill's limits, and so is not evaluated again.
    is_stopped: bool,
}

/// The size of the series that rules have written to the store.
#[derive(Clone, Debug, Default)]
struct Recorded {
    /// Each metric's size as of its latest write, by name id.
    sizes: SortedMap<u64, Size>,
    total: Size,
}

impl Recorded {
    /// Accounts for a write, unless it would exceed a limit.
    fn admit(&mut self, store: &Store, name: &str, samples: &Vector) -> Result<(), String> {
        let id = name_id(name);
        let before = self.sizes.entry(id).or_default();
        let after = store.size_with(id, samples);
        let total = Size {
            series: self.total.series - before.series + after.series,
            bytes: self.total.bytes - before.bytes + after.bytes,
        };
        if total.series > RECORDED_SERIES_MAX && !samples.is_empty() {
            return Err(format!(
                "the rules exceed the limit of {RECORDED_SERIES_MAX} recorded series"
            ));
        }
        if total.bytes > RECORDED_BYTES_MAX && !samples.is_empty() {
            let limit = RECORDED_BYTES_MAX >> 20;
            return Err(format!(
                "the rules exceed the limit of {limit} MiB of recorded series"
            ));
        }
        *before = after;
        self.total = total;
        Ok(())
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Evaluator {
    groups: Arc<[Group]>,
    default_interval_ms: i64,
    /// The time of the previous call.
    last_ms: Option<i64>,
    /// By group and rule.
    states: Vec<Vec<Arc<RuleState>>>,
    recorded: Recorded,
}

impl Evaluator {
    pub(crate) fn new(groups: Arc<[Group]>, default_interval_ms: i64) -> Self {
        let states = |group: &Group| group.rules.iter().map(|_| Arc::default()).collect();
        Self {
            states: groups.iter().map(states).collect(),
            groups,
            default_interval_ms: default_interval_ms.max(1),
            last_ms: None,
            recorded: Recorded::default(),
        }
    }

    /// Runs, at `at_ms`, each group that reached a multiple of its interval since the last call.
    ///
    /// The first call runs all groups. Transitions are ordered by rule, then by labels.
    pub(crate) fn evaluate_due(&mut self, store: &mut Store, at_ms: i64) -> Vec<Transition> {
        let mut transitions = Vec::new();
        let mut units = 0;
        let last_ms = self.last_ms.replace(at_ms);
        let share = self.share();
        for (number, (group, states)) in self.groups.iter().zip(&mut self.states).enumerate() {
            let interval_ms = group.interval_ms.unwrap_or(self.default_interval_ms).max(1);
            if last_ms.is_some_and(|it| it.div_euclid(interval_ms) >= at_ms.div_euclid(interval_ms))
            {
                continue;
            }
            for (index, (rule, state)) in group.rules.iter().zip(states).enumerate() {
                if state.is_stopped {
                    continue;
                }
                let mut run = Run {
                    group,
                    rule,
                    id: (number, index),
                    at_ms,
                    default_step_ms: self.default_interval_ms,
                    work: Work::default(),
                    transitions: Vec::new(),
                };
                let state = Arc::make_mut(state);
                if units > ROUND_UNITS_MAX || state.units > share {
                    let limit =
                        format!("all rules exceed the limit of {ROUND_UNITS_MAX} units of work");
                    run.stop(state, &limit);
                } else {
                    run.evaluate(state, store, &mut self.recorded);
                }
                state.units = run.work.used().min(UNITS_MAX);
                units += state.units;
                run.transitions
                    .stable_sort_by(|a, b| a.labels.cmp(&b.labels));
                transitions.append(&mut run.transitions);
            }
        }
        transitions
    }

    /// The work above which a rule is stopped. If the running rules together exceeded the round's
    /// limit, this is an equal share of it, so that they do not exceed it at every evaluation.
    fn share(&self) -> usize {
        let left = self.states.iter().flatten().filter(|it| !it.is_stopped);
        if left.clone().map(|it| it.units).sum::<usize>() > ROUND_UNITS_MAX {
            ROUND_UNITS_MAX / left.count()
        } else {
            UNITS_MAX
        }
    }

    /// The pending and firing alerts, ordered by rule.
    pub(crate) fn alerts(&self) -> impl Iterator<Item = &Alert> {
        self.states.iter().flatten().flat_map(|state| &state.alerts)
    }

    /// Whether the rule exceeded one of kdrill's limits. Its error then names the limit.
    pub(crate) fn is_stopped(&self, (group, index): (usize, usize)) -> bool {
        self.states[group][index].is_stopped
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
    default_step_ms: i64,
    work: Work,
    transitions: Vec<Transition>,
}

impl Run<'_> {
    /// An error writes nothing and leaves the alerts unchanged. Exceeding a limit ends the alerts.
    fn evaluate(&mut self, state: &mut RuleState, store: &mut Store, recorded: &mut Recorded) {
        let announced = state.alerts.clone();
        let query_ms = self.at_ms - self.group.query_offset_ms;
        let samples = self.samples(&mut state.alerts, store, query_ms);
        let name = self.rule.metric_name();
        let allowed = self.work.check().and_then(|()| match &samples {
            Ok(samples) if !self.exceeds_group_limit(samples) => {
                recorded.admit(store, name, samples)
            }
            _ => Ok(()),
        });
        match (allowed, samples) {
            (Err(limit), _) => {
                state.alerts = announced;
                self.stop(state, &limit);
            }
            (_, Err(error)) => state.error = Some(error),
            (_, Ok(samples)) if self.exceeds_group_limit(&samples) => {
                let limit = self.group.limit.unwrap_or(0);
                let count = samples.len();
                state.alerts = announced;
                self.end_all(
                    state,
                    format!("exceeded limit of {limit} with {count} series"),
                );
            }
            (_, Ok(samples)) => {
                state.written = store.write(query_ms, &state.written, samples);
                state.error = None;
            }
        }
    }

    fn exceeds_group_limit(&self, samples: &Vector) -> bool {
        self.group.limit.is_some_and(|limit| samples.len() > limit)
    }

    fn stop(&mut self, state: &mut RuleState, limit: &str) {
        state.is_stopped = true;
        self.end_all(state, format!("{limit}; it is not evaluated again"));
    }

    /// Replaces this evaluation's transitions with the end of every alert.
    fn end_all(&mut self, state: &mut RuleState, error: String) {
        self.transitions.clear();
        for alert in std::mem::take(&mut state.alerts) {
            self.end(&alert);
        }
        state.error = Some(error);
    }

    /// The samples that the rule writes. An alerting rule also updates its alerts.
    fn samples(
        &mut self,
        alerts: &mut Vec<Alert>,
        store: &Store,
        query_ms: i64,
    ) -> Result<Vector, String> {
        let query = self.rule.query.as_ref().map_err(ToString::to_string)?;
        let result =
            match query.eval_unordered(store, query_ms, self.default_step_ms, &self.work)? {
                Value::Vector(vector) => vector,
                Value::Scalar(value) => vec![(Labels::new([]), value)],
                _ => return Err("rule result is not a vector or scalar".to_owned()),
            };
        if self.rule.kind == Kind::Record {
            return self.record(result);
        }
        self.alert(alerts, result)?;
        Ok(alerts.iter().map(|it| (it.series.clone(), 1.0)).collect())
    }

    fn record(&self, mut result: Vector) -> Result<Vector, String> {
        for (labels, _) in &mut result {
            let own = self.rule.labels.iter().map(|it| (&*it.0, &*it.1));
            *labels = labels.with(own.chain([(NAME, &*self.rule.name)]));
            self.work.spend_on_labels(labels)?;
        }
        if has_duplicates(&result) {
            return Err(DUPLICATES.to_owned());
        }
        Ok(result)
    }

    fn alert(&mut self, alerts: &mut Vec<Alert>, result: Vector) -> Result<(), String> {
        let labelled = self.label(alerts, &result)?;
        if has_duplicates(&labelled) {
            return Err(DUPLICATES.to_owned());
        }
        let known: Index = alerts.iter().map(|it| it.labels.id()).collect();
        let mut holds = vec![false; alerts.len()];
        for ((labels, value), (source, _)) in labelled.into_iter().zip(result) {
            if let Some(at) = known.get(labels.id()) {
                let alert = &mut alerts[at];
                alert.value = value;
                alert.source = source;
                alert.cleared_ms = None;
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
    fn label(&self, alerts: &[Alert], result: &Vector) -> Result<Vector, String> {
        let varies = self
            .rule
            .labels
            .iter()
            .any(|(_, text)| template::uses_value(text));
        let sources = alerts.iter().filter(|_| !varies).map(|it| it.source.id());
        let sources: Index = sources.collect();
        let label = |(source, value): &(Labels, f64)| {
            if let Some(at) = sources.get(source.id()) {
                return Ok((alerts[at].labels.clone(), *value));
            }
            let own = expand(&self.rule.labels, source, *value, &self.work);
            let own = own.iter().map(|it| (&*it.0, &*it.1));
            let fixed = [(NAME, ""), ("alertname", &*self.rule.name)];
            let labels = source.with(own.chain(fixed));
            self.work.spend_on_labels(&labels)?;
            Ok((labels, *value))
        };
        result.iter().map(label).collect()
    }

    /// Updates an alert's state, and returns whether it is still pending or firing.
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
        alert.state = state;
        alert.since_ms = self.at_ms;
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
            annotations: expand(annotations, &alert.source, alert.value, &self.work),
        });
    }
}

const DUPLICATES: &str =
    "vector contains metrics with the same labelset after applying rule labels";

/// A template that fails stays as written. The result is incomplete if the work runs out.
pub(super) fn expand(
    templates: &[(String, String)],
    labels: &Labels,
    value: f64,
    work: &Work,
) -> Vec<(String, String)> {
    let expand = |(name, text): &(String, String)| {
        let expanded = template::expand(text, labels, value, work);
        work.spend_on_text(64 + name.len()).ok()?;
        Some((name.clone(), expanded.unwrap_or_else(|_| text.clone())))
    };
    templates.iter().map_while(expand).collect()
}
