//! What the runs of `kdrill alerts` amount to. This is also the JSON report.

use serde::Serialize;

use super::drill::Outcome;
use crate::compact::{SortedMap, SortedSet};
use crate::insight::ledger::Tally;
use crate::insight::monitor::{Firing, RuleId, and_more};
use crate::promql::Labels;
use crate::sim::time::SimTime;

#[derive(Debug, Serialize)]
pub(super) struct Coverage {
    format: u32,
    pub(super) passed: bool,
    pub(super) naming: String,
    pub(super) incidents: Vec<Incident>,
    /// The names of the incidents that no rule caught.
    pub(super) missed: Vec<String>,
    pub(super) healthy_runs: usize,
    pub(super) rules: Vec<RuleResult>,
}

#[derive(Debug, Serialize)]
pub(super) struct Incident {
    pub(super) scenario: String,
    pub(super) title: String,
    pub(super) fault_seconds: f64,
    pub(super) simulated_seconds: f64,
    /// By the end of the run.
    pub(super) records_failed: u64,
    /// The first firing of each rule, earliest first.
    pub(super) alerts: Vec<Page>,
    /// Rules that were still pending at the end, and had not fired.
    pub(super) pending: SortedSet<String>,
}

#[derive(Debug, Serialize)]
pub(super) struct Page {
    pub(super) alert: String,
    pub(super) seconds_after_fault: f64,
    pub(super) records_failed: u64,
    pub(super) summary: String,
    labels: SortedMap<String, String>,
}

#[derive(Debug, Default, Serialize)]
pub(super) struct RuleResult {
    pub(super) name: String,
    pub(super) is_evaluated: bool,
    /// Why it is not evaluated, fails, or finds no series or too few samples.
    pub(super) problem: Option<String>,
    /// It reads a series that nothing exports or records.
    #[serde(skip)]
    pub(super) lacks_series: bool,
    pub(super) caught: Vec<String>,
    /// The scenarios in whose healthy run it fires.
    pub(super) fires_when_healthy: Vec<String>,
}

/// A rule by its name, and its position among the rules of that name.
type Key<'a> = (&'a str, usize);

impl Coverage {
    pub(super) fn of(outcomes: &[Outcome]) -> Self {
        let mut rules = rules(outcomes);
        let (healthy, faulty): (Vec<_>, Vec<_>) =
            outcomes.iter().partition(|it| it.fault.is_none());
        let mut incidents = Vec::new();
        for run in &healthy {
            let fired: SortedSet<_> = run
                .monitor
                .firings()
                .filter_map(|it| key(run, it.rule))
                .collect();
            for key in fired {
                rules
                    .entry(key)
                    .or_default()
                    .fires_when_healthy
                    .push(run.name.clone());
            }
        }
        for run in faulty {
            let pages = pages(run, &healthy);
            for (key, _) in &pages {
                rules.entry(*key).or_default().caught.push(run.name.clone());
            }
            let pending = run.monitor.pending().filter_map(|it| key(run, it.0));
            let pending = pending.filter(|key| !pages.iter().any(|it| it.0 == *key));
            incidents.push(Incident {
                scenario: run.name.clone(),
                title: run.title.clone(),
                fault_seconds: run.fault.map_or(0.0, SimTime::as_seconds),
                simulated_seconds: run.end.as_seconds(),
                records_failed: failed(&run.ledger),
                pending: pending.map(|it| it.0.to_owned()).collect(),
                alerts: pages.into_iter().map(|it| it.1).collect(),
            });
        }
        let missed = incidents.iter().filter(|it| it.alerts.is_empty());
        let missed: Vec<_> = missed.map(|it| it.scenario.clone()).collect();
        let naming = outcomes
            .first()
            .map(|it| it.monitor.setup().naming.profile.to_string());
        Self {
            format: 1,
            passed: missed.is_empty() && rules.values().all(|it| it.fires_when_healthy.is_empty()),
            naming: naming.unwrap_or_default(),
            incidents,
            missed,
            healthy_runs: healthy.len(),
            rules: rules.into_values().collect(),
        }
    }
}

/// `None` for a scenario's own `[[alert]]`, which is not under test.
fn key(run: &Outcome, id: RuleId) -> Option<Key<'_>> {
    let setup = run.monitor.setup();
    let name = setup.rule(id).name.as_str();
    let namesakes = setup
        .rules()
        .filter(|(other, rule)| *other < id && rule.name == name);
    (!setup.is_inline(id.0)).then(|| (name, namesakes.count()))
}

fn rules(outcomes: &[Outcome]) -> SortedMap<Key<'_>, RuleResult> {
    let mut rules = SortedMap::<Key<'_>, RuleResult>::new();
    let mut matched = SortedSet::new();
    for run in outcomes {
        let (monitor, setup) = (&run.monitor, run.monitor.setup());
        for (index, skipped) in setup.skipped.iter().enumerate() {
            let result = rules
                .entry((&skipped.name, usize::MAX - index))
                .or_default();
            (result.name, result.problem) = (skipped.name.clone(), Some(skipped.reason.clone()));
            result.lacks_series = skipped.lacks_series;
        }
        for (id, rule) in setup.rules() {
            let Some(key) = key(run, id) else { continue };
            let result = rules.entry(key).or_default();
            (result.name, result.is_evaluated) = (rule.name.clone(), true);
            match (monitor.error(id), monitor.unmatched(id)) {
                (Some(error), _) => {
                    matched.insert(key);
                    result.problem = Some(format!("fails in {}: {error}", run.name));
                }
                (None, None) if matched.insert(key) => result.problem = None,
                (None, Some(selector)) if !matched.contains(&key) => {
                    result.problem = Some(format!("no series matches {selector}"));
                }
                _ => {}
            }
            if result.problem.is_none() {
                result.problem = setup.short_range(rule);
            }
        }
    }
    rules
}

/// An alert catches an incident if it begins to fire after the fault, and does not fire without it.
fn pages<'a>(run: &'a Outcome, healthy: &[&Outcome]) -> Vec<(Key<'a>, Page)> {
    let fault = run.fault.unwrap_or(SimTime::ZERO);
    let twin = healthy
        .iter()
        .find(|it| it.name == run.name && it.title == run.title);
    let baselines = twin.map_or(healthy, std::slice::from_ref);
    let firings = baselines
        .iter()
        .flat_map(|it| it.monitor.firings().map(move |firing| (*it, firing)));
    let noise: SortedSet<(Option<Key<'_>>, Option<&Labels>)> = firings
        .flat_map(|(run, it)| {
            it.alerts
                .iter()
                .map(|alert| (key(run, it.rule), twin.map(|_| &alert.0)))
        })
        .collect();
    let mut pages: Vec<(Key<'_>, Page)> = Vec::new();
    for Firing {
        rule,
        at,
        alerts,
        ledger,
    } in run.monitor.firings().filter(|it| fault <= it.at)
    {
        let Some(key) = key(run, *rule).filter(|key| !pages.iter().any(|it| it.0 == *key)) else {
            continue;
        };
        let is_new = |it: &&(Labels, String)| !noise.contains(&(Some(key), twin.map(|_| &it.0)));
        let new: Vec<_> = alerts.iter().filter(is_new).collect();
        pages.extend(new.first().map(|(labels, summary)| {
            let page = Page {
                alert: key.0.to_owned(),
                seconds_after_fault: at.since(fault).as_seconds(),
                records_failed: failed(ledger),
                summary: and_more(summary, new.len()),
                labels: labels
                    .iter()
                    .map(|(name, value)| (name.into(), value.into()))
                    .collect(),
            };
            (key, page)
        }));
    }
    pages
}

/// Records whose send failed or was refused, or that were abandoned or lost.
fn failed(ledger: &Tally) -> u64 {
    ledger.failed() + ledger.refused + ledger.abandoned() + ledger.acknowledged_lost
}
