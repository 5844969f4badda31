//! A simulated Prometheus server: scrapes the run and evaluates alerting and recording rules.
//!
//! Only the metrics that a rule or query selects are scraped. Scrapes and evaluations happen at
//! samples, so they do not depend on how time is sliced, and snapshots include them.

mod doubt;
mod setup;

use std::sync::Arc;

use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::ledger::Tally;
use crate::insight::observation::metrics::reading::Reading;
use crate::promql::rules::Rule;
use crate::promql::{Evaluator, Labels, Query, State, Store, Transition};
use crate::sim::fact::{Fact, Stamped};
use crate::sim::time::{SimSpan, SimTime};

pub(crate) use doubt::Doubt;
pub(crate) use setup::{INLINE, RuleId, Setup, detect_profile};

/// Samples are kept at least this long, for queries.
pub(crate) const RETENTION_MS: i64 = 3_600_000;
const FIRINGS_MAX: usize = 4_096;
/// The maximum bytes of the firings' labels and summaries.
const FIRINGS_BYTES_MAX: usize = 64 << 20;
/// A rule whose series have not appeared by then is reported.
const MATCHED_BY: SimSpan = SimSpan::from_seconds(15);

#[derive(Clone, Debug)]
pub(crate) struct Monitor {
    setup: Arc<Setup>,
    /// The scenario's clock at time zero.
    epoch_ms: i64,
    retention_ms: i64,
    /// The metrics that are scraped, each with the time of its first scrape.
    selected_metrics: Arc<SortedMap<String, SimTime>>,
    next_scrape: SimTime,
    store: Store,
    evaluator: Evaluator,
    active: SortedMap<RuleId, Active>,
    firings: Vec<Arc<Firing>>,
    firings_bytes: usize,
    /// For rules that still lack series, which of their selectors have matched any.
    unmatched: SortedMap<RuleId, Vec<bool>>,
    /// The first evaluation error of each rule, or the limit that stopped it.
    errors: SortedMap<RuleId, String>,
    has_reported_unmatched: bool,
    /// The events of the latest evaluation that had any.
    latest_events: Vec<Stamped>,
}

/// A rule with at least one pending or firing alert.
#[derive(Clone, Debug)]
pub(crate) struct Active {
    /// When its oldest alert entered its state.
    pub(crate) since: SimTime,
    pub(crate) is_firing: bool,
    pub(crate) value: f64,
}

/// Alerts of one rule that began to fire together.
#[derive(Debug)]
pub(crate) struct Firing {
    pub(crate) rule: RuleId,
    pub(crate) at: SimTime,
    /// The labels of each, and its summary.
    pub(crate) alerts: Vec<(Labels, String)>,
    pub(crate) ledger: Tally,
}

impl Monitor {
    pub(crate) fn new(setup: &Arc<Setup>, epoch_ms: i64) -> Self {
        let queries = || {
            setup
                .rules()
                .filter_map(|(id, it)| Some((id, it.query.as_ref().ok()?)))
        };
        let offset_ms = setup.groups.iter().map(|it| it.query_offset_ms).max();
        let reach_ms = queries().map(|(_, it)| it.reach_ms()).max().unwrap_or(0);
        let inputs = queries().flat_map(|(_, it)| setup.inputs(it));
        let derived = |query: &Query| query.selectors().map(|it| setup.is_derived(it)).collect();
        let interval_ms = setup.evaluation_interval.as_millis() as i64;
        Self {
            setup: Arc::clone(setup),
            epoch_ms,
            retention_ms: RETENTION_MS.max(reach_ms + offset_ms.unwrap_or(0)),
            selected_metrics: Arc::new(inputs.map(|name| (name, SimTime::ZERO)).collect()),
            next_scrape: SimTime::ZERO,
            store: Store::default(),
            evaluator: Evaluator::new(Arc::clone(&setup.groups), interval_ms),
            active: SortedMap::new(),
            firings: Vec::new(),
            firings_bytes: 0,
            unmatched: queries().map(|(id, it)| (id, derived(it))).collect(),
            errors: SortedMap::new(),
            has_reported_unmatched: false,
            latest_events: Vec::new(),
        }
    }

    pub(crate) fn setup(&self) -> &Setup {
        &self.setup
    }

    pub(crate) const fn store(&self) -> &Store {
        &self.store
    }

    /// Prometheus' timestamp of a time of the run.
    pub(crate) fn timestamp(&self, at: SimTime) -> i64 {
        self.epoch_ms + at.as_millis() as i64
    }

    /// The inverse of [`Monitor::timestamp`].
    pub(crate) fn time_of(&self, timestamp: i64) -> SimTime {
        SimTime::from_millis((timestamp - self.epoch_ms).max(0) as u64)
    }

    pub(crate) fn active(&self, rule: RuleId) -> Option<&Active> {
        self.active.get(&rule)
    }

    /// The pending alerts, each with the time at which it will fire.
    pub(crate) fn pending(&self) -> impl Iterator<Item = (RuleId, &Labels, SimTime)> {
        let pending = self
            .evaluator
            .alerts()
            .filter(|it| it.state == State::Pending);
        pending.map(|it| {
            let due = it.since_ms + self.setup.rule(it.rule).for_ms;
            (it.rule, &it.labels, self.time_of(due))
        })
    }

    pub(crate) fn firings(&self) -> impl DoubleEndedIterator<Item = &Firing> {
        self.firings.iter().map(|it| &**it)
    }

    pub(crate) fn latest_events(&self) -> &[Stamped] {
        &self.latest_events
    }

    pub(crate) fn error(&self, rule: RuleId) -> Option<&str> {
        self.errors.get(&rule).map(String::as_str)
    }

    /// A selector that the rule needs, and that has matched no series so far.
    pub(crate) fn unmatched(&self, rule: RuleId) -> Option<String> {
        let matched = self.unmatched.get(&rule)?;
        let query = &self.setup.rule(rule).query;
        let missing = query.as_ref().ok()?.missing(&|index, _| matched[index]);
        missing.map(ToString::to_string)
    }

    pub(crate) fn selected_metrics(&self) -> impl Iterator<Item = &String> {
        self.selected_metrics.keys()
    }

    /// The time from which all of these metrics are scraped; `None` if one is not.
    pub(crate) fn scraped_since(&self, names: &SortedSet<String>) -> Option<SimTime> {
        let mut times = names.iter().map(|name| self.selected_metrics.get(name));
        times.try_fold(SimTime::ZERO, |latest, it| Some(latest.max(*it?)))
    }

    /// Includes these metrics from the next scrape on.
    pub(crate) fn select_metrics(&mut self, names: impl IntoIterator<Item = String>) {
        for name in names {
            Arc::make_mut(&mut self.selected_metrics)
                .entry(name)
                .or_insert(self.next_scrape);
        }
    }

    fn ingest(&mut self, now: SimTime, series: Vec<(Labels, f64)>) {
        for (&rule, matched) in self.unmatched.iter_mut() {
            let selectors = self
                .setup
                .rule(rule)
                .query
                .iter()
                .flat_map(Query::selectors);
            for (matched, selector) in matched.iter_mut().zip(selectors) {
                *matched = *matched || series.iter().any(|(labels, _)| selector.matches(labels));
            }
        }
        let complete: Vec<_> = self
            .unmatched
            .keys()
            .copied()
            .filter(|&rule| self.unmatched(rule).is_none())
            .collect();
        self.unmatched.retain(|rule, _| !complete.contains(rule));
        let at_ms = self.timestamp(now);
        self.store.scrape(at_ms, series);
        self.store.retain_since(at_ms - self.retention_ms);
    }

    /// Evaluates the groups that are due, and returns the events that result.
    fn evaluate(&mut self, now: SimTime, ledger: &Tally) -> Vec<Fact> {
        let at_ms = self.timestamp(now);
        let transitions = self.evaluator.evaluate_due(&mut self.store, at_ms);
        let mut events = self.new_problems(now);
        if !transitions.is_empty() {
            self.note_active();
        }
        for of_rule in transitions.chunk_by(|a, b| a.rule == b.rule) {
            let rule = of_rule[0].rule;
            let to = |state| of_rule.iter().filter(move |it| it.to == state);
            let name = &self.setup.rule(rule).name;
            let alerts: Vec<_> = to(State::Firing)
                .map(|it| (it.labels.clone(), summary(it)))
                .collect();
            if let Some((_, text)) = alerts.first() {
                events.push(Fact::AlertFiring(
                    name.clone(),
                    and_more(text, alerts.len()),
                ));
                if self.firings.len() < FIRINGS_MAX && self.firings_bytes < FIRINGS_BYTES_MAX {
                    let bytes = alerts.iter().map(|it| it.0.bytes() + it.1.len());
                    self.firings_bytes += bytes.sum::<usize>();
                    self.firings.push(Arc::new(Firing {
                        rule,
                        at: now,
                        alerts,
                        ledger: *ledger,
                    }));
                }
            }
            if to(State::Resolved).count() > 0 && !self.active(rule).is_some_and(|it| it.is_firing)
            {
                events.push(Fact::AlertResolved(name.clone()));
            }
        }
        events
    }

    /// The summaries of a rule's alerts that fire now, the newest first.
    pub(crate) fn firing_summaries(&self, rule: RuleId) -> Vec<&str> {
        let firing = self
            .evaluator
            .alerts()
            .filter(|it| it.rule == rule && it.state == State::Firing);
        let mut labels: SortedSet<_> = firing.map(|it| it.labels.clone()).collect();
        let fired = self
            .firings()
            .rev()
            .filter(|it| it.rule == rule)
            .flat_map(|it| &it.alerts);
        fired
            .filter(|(own, _)| labels.remove(own))
            .map(|(_, summary)| summary.as_str())
            .collect()
    }

    fn note_active(&mut self) {
        let mut all = SortedMap::<RuleId, Active>::new();
        for alert in self.evaluator.alerts() {
            let active = Active {
                since: self.time_of(alert.since_ms),
                is_firing: alert.state == State::Firing,
                value: alert.value,
            };
            let order = |it: &Active| (!it.is_firing, it.since);
            if all
                .get(&alert.rule)
                .is_none_or(|it| order(&active) < order(it))
            {
                all.insert(alert.rule, active);
            }
        }
        self.active = all;
    }

    /// Reports rules that are skipped, fail or match no series, so that none is silent unexplained.
    fn new_problems(&mut self, now: SimTime) -> Vec<Fact> {
        let problem = |rule: &Rule, text| Fact::RuleProblem(rule.name.clone(), text);
        let mut events = Vec::new();
        if now == SimTime::ZERO {
            events.extend(self.setup.skipped.iter().map(|it| {
                Fact::RuleProblem(it.name.clone(), format!("is not evaluated: {}", it.reason))
            }));
            let respelled = self.setup.respelled.iter().cloned();
            events.extend(respelled.map(|(rule, note)| Fact::RuleProblem(rule, note)));
        }
        let reports_unmatched = !self.has_reported_unmatched && SimTime::ZERO + MATCHED_BY <= now;
        self.has_reported_unmatched |= reports_unmatched;
        for (id, rule) in self.setup.rules() {
            if now == SimTime::ZERO {
                events.extend(self.setup.short_range(rule).map(|it| problem(rule, it)));
            }
            let is_new = |error: &&str| {
                let known = self.errors.get(&id);
                known.is_none_or(|it| self.evaluator.is_stopped(id) && it != error)
            };
            if let Some(error) = self.evaluator.error(id).filter(is_new) {
                self.errors.insert(id, error.to_owned());
                events.push(problem(rule, format!("failed: {error}")));
            }
            if reports_unmatched && let Some(selector) = self.unmatched(id) {
                events.push(problem(rule, format!("finds no series for {selector}")));
            }
        }
        events
    }

    /// Scrapes and evaluates the rules, if either is due. Returns the resulting events.
    pub(in crate::insight) fn sample(&mut self, run: &Reading<'_>) -> Vec<Stamped> {
        let now = run.simulation.now();
        if self.next_scrape <= now {
            let interval = self.setup.scrape_interval;
            self.next_scrape =
                SimTime::ZERO + interval.times(now.as_nanos() / interval.as_nanos() + 1);
            if !self.selected_metrics.is_empty() {
                let is_selected = |name: &str| self.selected_metrics.contains_key(name);
                self.ingest(now, self.setup.naming.scrape(run, &is_selected));
            }
        }
        if self.setup.groups.is_empty() {
            return Vec::new();
        }
        let facts = self.evaluate(now, &run.ledger.total()).into_iter();
        let events: Vec<_> = facts.map(|it| Stamped::aside(now, 0, it)).collect();
        if !events.is_empty() {
            self.latest_events.clone_from(&events);
        }
        events
    }
}

/// An alert's text: the first of the usual annotations, or else its labels.
fn summary(alert: &Transition) -> String {
    let annotation = |key| alert.annotations.iter().find(|it| it.0 == key);
    let text = ["description", "summary", "message"]
        .into_iter()
        .find_map(annotation);
    let text = text.map_or_else(|| alert.labels.to_string(), |it| it.1.clone());
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The summary of one alert, with a suffix for the others if it represents `count` alerts.
pub(crate) fn and_more(text: &str, count: usize) -> String {
    match count {
        0 | 1 => text.to_owned(),
        _ => format!("{text} (and {} more)", count - 1),
    }
}
