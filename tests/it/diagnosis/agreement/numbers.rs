//! Compares the numbers in active warnings with the panes, or with the engine's state and the
//! client's metrics, at the time of the warning's check.

use std::sync::LazyLock;

use kdrill::command::screen::pane::Pane;
use kdrill::insight::diagnosis::warning::{Subject, Warning};
use kdrill::insight::observation::names;
use kdrill::kafka::metric_name::ProducerMetric;
use kdrill::session::Session;
use kdrill::sim::view::PartitionView;
use kdrill::tui::Run;
use regex::Regex;

use super::inspect;

/// By warning, the numbers that [`expected`] derives.
const NUMBERS: [(&str, &str); 11] = [
    ("acknowledged-loss", r"^([\d,]+) record"),
    ("lag-grows", r"lag ([\d,]*\d)"),
    (
        "more-members-than-partitions",
        r"(\d+) members for (\d+) partitions: (\d+)",
    ),
    (
        "under-min-isr",
        r"ISR size (\d+), min.insync.replicas=(\d+)",
    ),
    (
        "readers-wait-for-transaction",
        r"offset (\d+) \(high watermark (\d+)\)",
    ),
    ("throttled", r"up to (\d+) ms"),
    ("metric-lies", r"ratio \(([\d.]+)\)"),
    ("disk-bound", r"backlog is ([\d.]+) s"),
    ("lost-at-exit", r"lost ([\d,]+) record"),
    ("queue-full", r"of ([\d,]+) undelivered"),
    ("reports-unpolled", r"reports of ([\d,]+) message"),
];

static PATTERNS: LazyLock<[Regex; 11]> =
    LazyLock::new(|| NUMBERS.map(|(_, pattern)| Regex::new(pattern).expect("a pattern")));

/// The warnings that were checked just now, and whose numbers differ from their source.
pub fn mismatches(run: &mut Run) -> Vec<String> {
    let active = run.session.insight().warnings().active();
    let current: Vec<_> = active
        .filter(|it| it.last == run.session.now())
        .cloned()
        .collect();
    let mut found = Vec::new();
    for warning in current {
        let Some(index) = NUMBERS
            .iter()
            .position(|(name, _)| *name == warning.kind.name())
        else {
            continue;
        };
        let Some(captures) = PATTERNS[index].captures(&warning.text) else {
            found.push(format!("`{}` lacks its numbers", warning.text));
            continue;
        };
        let shown: Vec<_> = captures
            .iter()
            .skip(1)
            .flatten()
            .map(|it| it.as_str())
            .collect();
        if let Some(expected) = expected(&warning, &run.session)
            && !shown
                .iter()
                .map(|it| it.replace(',', ""))
                .eq(expected.clone())
        {
            found.push(format!("`{}` should have {expected:?}", warning.text));
        }
        if warning.kind.name() == "lag-grows" {
            found.extend(missing_lag(run, shown[0]));
        }
    }
    found
}

/// With a transactional producer, the pane shows markers instead of consumers.
fn missing_lag(run: &mut Run, lag: &str) -> Option<String> {
    let (lines, _) = inspect(run, Pane::Markers)?;
    let groups: Vec<_> = lines
        .iter()
        .filter(|line| line.contains(" stable"))
        .collect();
    let is_shown = groups
        .iter()
        .any(|line| line.contains(&format!("lag {lag} ")));
    let has_all = groups.len() == run.session.insight().groups().len();
    (has_all && !is_shown).then(|| format!("no lag of {lag} in {groups:?}"))
}

fn expected(warning: &Warning, session: &Session) -> Option<Vec<String>> {
    let simulation = session.simulation();
    let partition = || -> Option<PartitionView> {
        simulation.partition_views().into_iter().find(|view| {
            let name = names::partition(simulation.config(), view.index);
            warning.text.split(' ').any(|word| word == name)
        })
    };
    let whole = |numbers: &[u64]| Some(numbers.iter().map(u64::to_string).collect());
    match (warning.kind.name(), warning.subject) {
        ("acknowledged-loss", _) => whole(&[session.insight().ledger().total().acknowledged_lost]),
        ("lag-grows", Subject::Group(it)) => {
            // The library's groups start on empty logs, so without an offset a whole log is lag.
            let partitions = simulation.group(it).partitions;
            let lags = partitions
                .iter()
                .map(|it| it.lag().unwrap_or(it.high_watermark));
            whole(&[lags.sum()])
        }
        ("more-members-than-partitions", Subject::Group(it)) => {
            let members = simulation.group_members(it);
            let idle = members.iter().filter(|it| it.assigned.is_empty()).count();
            let partitions = simulation.group(it).partitions.len();
            whole(&[members.len(), partitions, idle].map(|count| count as u64))
        }
        ("under-min-isr", _) => {
            partition().and_then(|it| whole(&[it.isr.len() as u64, it.min_isr as u64]))
        }
        ("readers-wait-for-transaction", _) => {
            partition().and_then(|it| whole(&[it.last_stable_offset, it.high_watermark]))
        }
        ("throttled", Subject::Producer(it)) => {
            whole(&[simulation.producer_metric(it, ProducerMetric::ProduceThrottleTimeMax)? as u64])
        }
        ("metric-lies", Subject::Producer(it)) => {
            let ratio = simulation.producer_metric(it, ProducerMetric::BufferpoolWaitRatio)?;
            // The sum of no waits is a negative zero.
            Some(vec![format!("{:.2}", ratio.abs())])
        }
        ("disk-bound", Subject::Broker(it)) => Some(vec![format!(
            "{:.1}",
            simulation.broker(it).disk_backlog.as_seconds()
        )]),
        ("lost-at-exit", Subject::Producer(it)) => {
            whole(&[simulation.producer(it).totals.records_abandoned])
        }
        ("queue-full", Subject::Producer(it)) => {
            let queue = simulation.producer(it).queue?;
            whole(&[queue.unassigned + queue.waiting + queue.in_flight + queue.retrying])
        }
        ("reports-unpolled", Subject::Producer(it)) => {
            whole(&[simulation.producer(it).queue?.reported])
        }
        _ => None,
    }
}

/// The library's test makes the same comparison for every scenario, but only six times each.
#[test]
fn the_numbers_in_a_warning_match_the_simulation_at_every_check() {
    for (name, end) in [
        ("readers", 10),
        ("rack-outage", 22),
        ("exit-without-flush", 6),
        ("idle-consumers", 75),
        ("queue-full", 22),
        ("acks-1-loss", 21),
    ] {
        let mut stage = crate::support::stage::Stage::narrated(name, crate::support::stage::MEDIUM);
        for second in 1..=end {
            stage = stage.at(second.into());
            assert_eq!(mismatches(&mut stage.run), [""; 0], "{name} at {second} s");
        }
    }
}
