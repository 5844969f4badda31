//! Conformance with real brokers for a full disk, log recovery after a crash, and stopping with and
//! without controlled shutdown.

use kdrill::sim::fact::{BrokerState, Fact};
use kdrill::sim::ids::BrokerIndex;
use serde_json::Value;

use crate::comparison::{Comparison, Tolerance, median_and_spread, range, runs};
use crate::golden::{self, Golden};
use crate::incident::{self, ONE_BROKER, Run, Slack, at, items, median, number, recorded};

const FIRST: BrokerIndex = BrokerIndex(0);
/// When the fault of a case without clients happens.
const FAULT_SECONDS: f64 = 2.0;
const IDLE_PRODUCER: &str = "[[producer]]\nname = 'idle'\nscript = [{ do = 'flush' }]\n";
/// The last heartbeat is up to 500 ms old, and sessions are checked every 3000 / 8 ms.
const LEADER: Slack = (
    0.875,
    "recorded range, plus a heartbeat and a session check",
);
const EXIT: Slack = (0.25, "recorded range, plus half a heartbeat interval");
/// [`LEADER`], and up to 1 s of `retry.backoff.max.ms`.
const GAP: Slack = (1.875, "a heartbeat, a session check and one backoff");

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("disks");
    let of_case = |(name, case): (&String, &Value)| {
        let new = |mechanism| Comparison::new(golden.path(name), mechanism);
        let parts: Vec<_> = name.split('-').collect();
        match parts[..] {
            ["controlled", _, enable] => {
                let stop = at(FAULT_SECONDS, "broker stop 1");
                departure(new("broker shutdown"), case, &idle(enable, &stop))
            }
            ["full", _, "broker"] => {
                let halt = new("full disk").calibrated("time from the failed write to the halt");
                departure(halt, case, &idle("true", &at(FAULT_SECONDS, "disk full 1")))
            }
            ["full", layout, "client", _] => client(new("full disk"), case, &golden, layout),
            ["full", ..] => start(new("full disk"), case),
            _ => recovery(new("log recovery").calibrated("recovery rate"), case),
        }
    };
    golden.cases.iter().map(of_case).collect()
}

/// The probe's cluster: broker 1 leads, and is not a controller.
fn cluster(topic: &str, controlled_shutdown: &str) -> String {
    format!(
        "[cluster]\nbrokers = 3\ncontrollers = [2, 3]\nconfig.broker.session.timeout.ms = 3000\n\
         config.broker.heartbeat.interval.ms = 500\nconfig.replica.lag.time.max.ms = 4000\n\
         config.auto.leader.rebalance.enable = false\n\
         config.controlled.shutdown.enable = {controlled_shutdown}\n\
         [[topic]]\nname = '{topic}'\nreplication-factor = 3\nreplicas = [[1, 2, 3]]\n\
         config.min.insync.replicas = 2\n"
    )
}

fn idle(controlled_shutdown: &str, timeline: &str) -> Run {
    Run::new(
        30.0,
        &(cluster("orders", controlled_shutdown) + IDLE_PRODUCER + timeline),
    )
}

/// When broker 1 entered a state.
fn became(run: &Run, state: BrokerState) -> Vec<f64> {
    run.times(|fact| {
        *fact
            == Fact::BrokerChanged {
                broker: FIRST,
                state,
            }
    })
}

fn departure(comparison: Comparison, case: &Value, run: &Run) -> Comparison {
    let after = |times: Vec<f64>| times.first().map_or(f64::NAN, |at| at - FAULT_SECONDS);
    let moved = after(run.times(|fact| matches!(fact, Fact::LeaderChanged { .. })));
    // After a controlled shutdown, the broker is fenced at the moment that it exits.
    let ended = after(
        [BrokerState::Dead, BrokerState::Fenced]
            .map(|it| became(run, it))
            .concat(),
    );
    comparison
        .near("time to exit, s", &recorded(case, "/exit_s"), ended, EXIT)
        .near(
            "time to new leader, s",
            &recorded(case, "/leader_change_s"),
            moved,
            LEADER,
        )
}

fn client(comparison: Comparison, case: &Value, golden: &Golden, layout: &str) -> Comparison {
    let broker = &golden.cases[&format!("full-{layout}-broker")];
    let scenario = cluster(layout, "true")
        + &incident::client(&case["client"], "app")
        + &at(
            number(&broker["first_failed_write_on_client_clock_s"]),
            "disk full 1",
        );
    let runs = incident::simulate(&case["client"], &scenario);
    let gap = median(&runs, |run| {
        let gaps = run
            .acks
            .windows(2)
            .map(|it| it[1].at.since(it[0].at).as_seconds());
        gaps.reduce(f64::max)
    });
    let real = &case["longest_gap_from_to_s"];
    let real = [number(&real[1]) - number(&real[0])];
    let comparison =
        comparison
            .outcome(case, &runs)
            .near("longest gap between acks, s", &real, gap, GAP);
    // Only the Java client logs its retries.
    let Some(log) = case["log"].as_object() else {
        return comparison;
    };
    let code = "KAFKA_STORAGE_ERROR";
    let retries =
        runs[0].times(|it| matches!(it, Fact::BatchRetried { error, .. } if error.name() == code));
    comparison.text(
        format!("retries after {code}"),
        log.keys().any(|line| line.contains(code)).to_string(),
        (!retries.is_empty()).to_string(),
    )
}

fn start(comparison: Comparison, case: &Value) -> Comparison {
    let mut timeline = at(FAULT_SECONDS, "disk full 1") + &at(10.0, "broker start 1");
    if case["free_bytes"] != 0 {
        timeline += &at(9.0, "disk heal 1");
    }
    let simulation = idle("true", &timeline).simulation;
    let is_running = simulation.broker(FIRST).state == BrokerState::Running;
    let is_in_isr = simulation.partition_views()[0].isr.contains(&FIRST);
    comparison
        .text(
            "starts",
            case["started"].to_string(),
            is_running.to_string(),
        )
        .text(
            "rejoins the ISR",
            case["in_isr"].to_string(),
            is_in_isr.to_string(),
        )
}

/// How much longer a start takes after a crash than after a clean shutdown.
fn recovery(comparison: Comparison, case: &Value) -> Comparison {
    let name = "recovery time, ms";
    let start = |fault: &str| {
        // Existing data counts as the active segment, up to half of segment.bytes.
        let scenario = format!(
            "{ONE_BROKER}disk-used = '{}B'\nconfig.log.segment.bytes = {}\n{IDLE_PRODUCER}{}{}",
            case["segment_bytes"],
            i32::MAX,
            at(FAULT_SECONDS, fault),
            at(15.0, "broker start 1")
        );
        let running = became(&Run::new(60.0, &scenario), BrokerState::Running);
        running.last().map_or(f64::NAN, |at| at * 1e3)
    };
    let simulated = start("broker kill 1") - start("broker stop 1");
    let millis = |key: &str| {
        runs(
            &items(&case[key])
                .iter()
                .map(|it| it["ms"].clone())
                .collect(),
        )
    };
    let (fastest, slowest) = range(&millis("after_clean_stop"));
    let real: Vec<_> = millis("after_kill").iter().map(|ms| ms - fastest).collect();
    let (low, high) = range(&real);
    if low <= 0.0 {
        // The recovery is lost in the spread of the clean starts.
        return comparison.near(name, &[0.0], simulated, (slowest - fastest, ""));
    }
    // The same order of magnitude: a factor of the square root of 10 either way.
    let factor = 10_f64.sqrt();
    let why = "the order of magnitude of the recorded range";
    let tolerance = Tolerance::Range(low / factor, high * factor, why);
    comparison.number(name, median_and_spread(real).0, simulated, tolerance)
}
