//! The result of `kdrill alerts`: which incidents each Prometheus rule caught, and which rules fire
//! on a healthy run. It is also the JSON report.

use serde::Serialize;

use super::drill::{Outcome, RECORDED_DEPTH_MAX};
use crate::app::placement::Skipped;
use crate::command::units::show_duration;
use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::ledger::Tally;
use crate::insight::observation::monitor::{Firing, RuleId, Setup, and_more};
use crate::os::Exit;
use crate::promql::Labels;
use crate::promql::rules::{Kind, Rule};
use crate::sim::time::{SimSpan, SimTime};

#[derive(Debug, Serialize)]
pub(super) struct Coverage {
    format: u32,
    passed: bool,
    pub(super) naming: String,
    pub(super) incidents: Vec<Incident>,
    /// The names of the incidents that no rule caught.
    pub(super) missed: Vec<String>,
    /// The names of the incidents that a rule might have caught, if kdrill could evaluate it in
    /// full.
    pub(super) undecided: Vec<String>,
    /// The incidents that do not apply to the cluster of `--on` or `--variant`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) skipped: Vec<Skipped>,
    /// Metric names that were read under another spelling, and averages over too short a history.
    pub(super) notes: Vec<String>,
    pub(super) healthy_runs: usize,
    pub(super) rules: Vec<RuleResult>,
}

#[derive(Debug, Serialize)]
pub(super) struct Incident {
    pub(super) scenario: String,
    pub(super) title: String,
    pub(super) fault_seconds: f64,
    pub(super) simulated_seconds: f64,
    /// Records that had failed by the end of the run.
    pub(super) records_failed: u64,
    /// The first firing of each rule, earliest first.
    pub(super) alerts: Vec<Page>,
    /// Rules that were still pending at the end, and had not fired.
    pub(super) pending: SortedSet<String>,
    /// If no rule caught the incident: the rules that might have, each with the reason.
    pub(super) undecided: Vec<String>,
    /// Why the incident tested no rule at all, if so.
    #[serde(skip)]
    pub(super) untested: Option<String>,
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
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct RuleResult {
    pub(super) name: String,
    pub(super) is_evaluated: bool,
    /// Why the rule is not evaluated, fails, or finds no series or too few samples.
    pub(super) problem: Option<String>,
    /// Whether the rule reads a series that nothing exports or records.
    #[serde(skip)]
    pub(super) lacks_series: bool,
    #[serde(skip)]
    pub(super) is_alert: bool,
    /// Why its silence in an incident is no evidence.
    #[serde(skip)]
    pub(super) incident_doubt: Option<String>,
    /// The values of `--label` that a rule without data needs.
    #[serde(skip)]
    pub(super) labels: Vec<String>,
    pub(super) caught: Vec<String>,
    /// The scenarios in whose healthy run the rule fires.
    pub(super) fires_when_healthy: Vec<String>,
    /// Why the runs do not show whether this alert is quiet without a fault.
    pub(super) undecided: Option<String>,
    /// Whether the rule fired in a healthy run, but possibly for lack of a series or of history.
    #[serde(skip)]
    may_be_noisy: bool,
}

/// A rule by its name, and its position among the rules of that name.
type Key<'a> = (&'a str, usize);

impl Coverage {
    pub(super) fn of(outcomes: &[Outcome], skipped: Vec<Skipped>) -> Self {
        let mut rules = rules(outcomes);
        let (healthy, faulty): (Vec<_>, Vec<_>) =
            outcomes.iter().partition(|it| it.fault.is_none());
        let mut incidents = Vec::new();
        let mut notes = SortedSet::new();
        for run in &healthy {
            let fired: SortedSet<_> = run.monitor.firings().map(|firing| firing.rule).collect();
            for &id in fired.iter().filter(|&&id| !is_heartbeat(run, id)) {
                let Some(key) = key(run, id) else { continue };
                let rule = rules.entry(key).or_default();
                match firing_doubt(run, id) {
                    Some(doubt) => {
                        rule.undecided = Some(doubt);
                        rule.may_be_noisy = true;
                    }
                    None => rule.fires_when_healthy.push(run.name.clone()),
                }
            }
        }
        for run in faulty {
            let pages = pages(run, &healthy);
            for (key, _) in &pages {
                rules.entry(*key).or_default().caught.push(run.name.clone());
            }
            notes.extend(notes_of(run));
            let pending = run.monitor.pending().filter_map(|it| key(run, it.0));
            let pending = pending.filter(|key| !pages.iter().any(|it| it.0 == *key));
            incidents.push(Incident {
                scenario: run.name.clone(),
                title: run.title.clone(),
                fault_seconds: run.fault.map_or(0.0, SimTime::as_seconds),
                simulated_seconds: run.end.as_seconds(),
                records_failed: failed(&run.ledger),
                pending: pending.map(|it| it.0.to_owned()).collect(),
                undecided: if pages.is_empty() {
                    might_have_paged(run, &mut rules)
                } else {
                    Vec::new()
                },
                untested: run
                    .caveats
                    .first()
                    .filter(|_| run.is_untested)
                    .map(|it| it.summary.clone()),
                alerts: pages.into_iter().map(|it| it.1).collect(),
            });
        }
        let names = |is_wanted: fn(&Incident) -> bool| {
            let wanted = incidents.iter().filter(|incident| is_wanted(incident));
            wanted.map(|incident| incident.scenario.clone()).collect()
        };
        let setup = outcomes.first().map(|run| run.monitor.setup());
        let respelled = setup.iter().flat_map(|setup| &setup.respelled);
        let mut coverage = Self {
            format: 1,
            passed: false,
            naming: setup.map_or_else(String::new, |setup| setup.naming.profile.to_string()),
            missed: names(|incident| incident.alerts.is_empty() && incident.undecided.is_empty()),
            undecided: names(|incident| !incident.undecided.is_empty()),
            notes: respelled
                .map(|(rule, note)| format!("{rule} {note}"))
                .chain(notes.iter().cloned())
                .collect(),
            incidents,
            skipped,
            healthy_runs: healthy.len(),
            rules: rules.into_values().collect(),
        };
        coverage.passed = coverage.exit() == Exit::Held;
        coverage
    }

    pub(super) fn exit(&self) -> Exit {
        let rules = || self.rules.iter();
        if !self.missed.is_empty() || rules().any(|rule| !rule.fires_when_healthy.is_empty()) {
            Exit::Failed
        } else if !self.undecided.is_empty() || rules().any(|rule| rule.may_be_noisy) {
            Exit::Inconclusive
        } else {
            Exit::Held
        }
    }
}

/// Whether a rule reads no exported series, as `vector(1)` does, so that no fault can affect it.
fn is_heartbeat(run: &Outcome, id: RuleId) -> bool {
    let setup = run.monitor.setup();
    is_constant(setup, setup.rule(id), RECORDED_DEPTH_MAX)
}

fn is_constant(setup: &Setup, rule: &Rule, depth: usize) -> bool {
    let Ok(query) = &rule.query else {
        return false;
    };
    query.selectors().all(|selector| {
        let rules = setup.rules().map(|(_, it)| it);
        let mut inputs = rules
            .filter(|it| it.kind == Kind::Record && selector.matches_name(&it.name))
            .peekable();
        depth > 0 && inputs.peek().is_some() && inputs.all(|it| is_constant(setup, it, depth - 1))
    }) && setup.inputs(query).is_empty()
}

/// The notes on an incident's run and its rules.
fn notes_of(run: &Outcome) -> impl Iterator<Item = String> {
    let caveats = run
        .caveats
        .iter()
        .map(|it| format!("{}: {}", run.name, it.text()));
    let heartbeats = run
        .monitor
        .setup()
        .alerts()
        .filter(|&(id, _)| is_heartbeat(run, id));
    let heartbeats = heartbeats.map(|(_, rule)| {
        format!(
            "{} reads no series, so it is neither a catch nor a false alarm",
            rule.name
        )
    });
    caveats.chain(heartbeats).chain(early_averages(run))
}

/// A note for each alert that fired before the range of its average was full.
fn early_averages(run: &Outcome) -> impl Iterator<Item = String> {
    run.monitor.firings().filter_map(|firing| {
        let query = run.monitor.setup().rule(firing.rule).query.as_ref().ok()?;
        let range = SimSpan::from_millis(query.spans().averaged_ms as u64);
        let name = key(run, firing.rule)?.0;
        let is_counted = run.doubts[&firing.rule].firing.is_none();
        (is_counted && firing.at < SimTime::ZERO + range).then(|| {
            format!(
                "{name} averages over {}, but fired on a shorter history; on a real cluster it \
                 fires later",
                show_duration(range)
            )
        })
    })
}

/// Why a rule's firing is not evidence in this run, if it is not.
fn firing_doubt(run: &Outcome, id: RuleId) -> Option<String> {
    let doubt = run.doubts[&id].firing.as_ref()?;
    Some(format!("may fire only because {doubt}"))
}

/// The alerts whose result in this run is not evidence, each with the reason.
fn might_have_paged<'a>(
    run: &'a Outcome,
    rules: &mut SortedMap<Key<'a>, RuleResult>,
) -> Vec<String> {
    let setup = run.monitor.setup();
    let skipped = setup.skipped.iter().filter(|rule| rule.kind == Kind::Alert);
    let skipped = skipped.map(|rule| format!("{}: {}", rule.name, rule.reason));
    let alerts = setup.alerts().filter(|&(id, _)| !is_heartbeat(run, id));
    let doubted = alerts.filter_map(|(id, _)| {
        let has_fired = run.monitor.firings().any(|firing| firing.rule == id);
        let key = key(run, id)?;
        // A doubtful false alarm hides whether the incident would have set the alert off.
        let noisy = rules.get(&key).filter(|rule| rule.may_be_noisy);
        let doubt = firing_doubt(run, id).or_else(|| noisy?.undecided.clone());
        let doubt = doubt.filter(|_| has_fired);
        let doubt = doubt.or(run.doubts[&id].silence.clone())?;
        if let Some(rule) = rules.get_mut(&key) {
            rule.incident_doubt.get_or_insert_with(|| doubt.clone());
        }
        Some(format!("{}: {doubt}", key.0))
    });
    let untested = run.caveats.first().filter(|_| run.is_untested);
    let untested = untested.map(|it| format!("any rule, but {}", it.summary));
    untested.into_iter().chain(skipped).chain(doubted).collect()
}

/// Identifies a rule across runs; `None` for a scenario's own `[[alert]]`, which is not under test.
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
    let mut observed = SortedSet::new();
    let has_healthy_run = outcomes.iter().any(|run| run.fault.is_none());
    for run in outcomes {
        let monitor = &run.monitor;
        let setup = run.monitor.setup();
        for (index, skipped) in setup.skipped.iter().enumerate() {
            let result = rules
                .entry((&skipped.name, usize::MAX - index))
                .or_default();
            result.name.clone_from(&skipped.name);
            result.problem = Some(skipped.reason.clone());
            result.lacks_series = skipped.lacks_series;
            result.is_alert = skipped.kind == Kind::Alert;
            result.undecided = (skipped.kind == Kind::Alert).then(|| skipped.reason.clone());
        }
        for (id, rule) in setup.rules() {
            let Some(key) = key(run, id) else { continue };
            let result = rules.entry(key).or_default();
            result.name.clone_from(&rule.name);
            result.is_evaluated = true;
            result.is_alert = rule.kind == Kind::Alert;
            match (monitor.error(id), monitor.unmatched(id)) {
                (Some(error), _) => {
                    matched.insert(key);
                    result.problem = Some(format!("fails in {}: {error}", run.name));
                }
                (None, None) if matched.insert(key) => {
                    result.problem = None;
                    result.labels.clear();
                }
                (None, Some(selector)) if !matched.contains(&key) => {
                    result.problem = Some(format!("no series matches {selector}"));
                    result.labels.extend(
                        run.doubts
                            .get(&id)
                            .into_iter()
                            .flat_map(|it| it.labels.clone()),
                    );
                }
                _ => {}
            }
            if result.problem.is_none() {
                result.problem = setup.short_range(rule);
            }
            // One healthy run that has all of an alert's series decides it.
            if rule.kind == Kind::Alert
                && (run.fault.is_none() || !has_healthy_run)
                && !observed.contains(&key)
            {
                result.undecided.clone_from(&run.doubts[&id].silence);
                observed.extend(result.undecided.is_none().then_some(key));
            }
        }
    }
    rules
}

/// An alert catches an incident if it begins to fire after the fault, and does not fire without it.
/// One that may fire for lack of a series catches nothing.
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
        if run.doubts[rule].firing.is_some() || is_heartbeat(run, *rule) {
            continue;
        }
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
