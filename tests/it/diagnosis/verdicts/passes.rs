//! What kdrill knows against a limit changes its result, in every front end.

use serde_json::Value;

use super::limits::{report, shop, verdicts};
use crate::support::sandbox::Sandbox;

const SASL: &str = "--set producer.shop.config.security.protocol=SASL_PLAINTEXT \
                    --set producer.shop.config.sasl.mechanism=PLAIN --set load.1.rate=20";
const REAUTH: &str = "--set cluster.config.connections.max.reauth.ms=60000";
const EXPIRY: &str = "5s credentials expire shop";
const CRASH: &str = "10s broker kill 1 --for 15s";
const ALL: &str = "min-delivered = '100%'";

fn description(report: &Value) -> &str {
    report["expectations"][0]["description"]
        .as_str()
        .expect("a text")
}

/// The report of the command that the first expectation gives for the run that failed it.
fn replayed(sandbox: &Sandbox, report: &Value) -> Value {
    let command = report["expectations"][0]["replay"].as_str();
    let arguments = command.and_then(|it| it.strip_prefix("kdrill "));
    let arguments = arguments.unwrap_or_else(|| panic!("{}", report["expectations"]));
    let line = format!("{arguments} --format json --replay-budget 0");
    sandbox.run(&line, 1).json()
}

#[test]
fn a_limit_fails_if_a_fault_that_is_in_force_breaks_it_later() {
    let sandbox = shop(&[EXPIRY], &[ALL, "min-delivered = '100%', to = '30s'"]);
    let options = format!("{SASL} {REAUTH}");
    let short = report(&sandbox, &options);
    assert_eq!(verdicts(&short), "FH");
    assert_eq!(short["summary"]["delivery"]["delivered_share"], 1.0);
    assert!(description(&short).contains("if the run continues to"));

    let longer = replayed(&sandbox, &short);
    assert!(longer["simulated_seconds"].as_f64() > Some(50.0));
    assert!(longer["summary"]["delivery"]["delivered_share"].as_f64() < Some(1.0));
}

#[test]
fn every_front_end_has_the_verdict_of_a_longer_run() {
    let sandbox = shop(&[EXPIRY], &[ALL]);
    let options = format!("{SASL} {REAUTH}");
    let text = sandbox.run(&format!("s.toml --brief --replay-budget 0 {options}"), 1);
    text.has("(if the run continues to").has("--until");
    sandbox
        .run(&format!("s.toml --format junit {options}"), 1)
        .has("<failure");
    sandbox
        .run(&format!("sweep s.toml --vary linger.ms=1,2 {options}"), 0)
        .has("0/1")
        .has("(if the run continues)");
    sandbox
        .run(&format!("shot s.toml --pane expectations {options}"), 0)
        .has("1 failed");

    let never = "--b cluster.config.connections.max.reauth.ms=0 --b 'timeline=[]'";
    let diff = sandbox.run(&format!("diff s.toml --headless {options} {never}"), 1);
    let row = diff.out.lines().rfind(|it| it.contains("min-delivered"));
    let words: Vec<_> = row.expect("a row").split_whitespace().collect();
    assert!(
        words.contains(&"failed") && words.contains(&"held"),
        "{}",
        diff.out
    );
}

#[test]
fn a_broken_credential_that_no_connection_meets_proves_nothing() {
    let unmet = report(&shop(&[EXPIRY], &[ALL]), SASL);
    assert_eq!(verdicts(&unmet), "?");
    assert!(description(&unmet).contains("fails the next connection"));
}

#[test]
fn a_count_that_grows_in_any_longer_run_describes_the_run_as_written() {
    let tables = [
        "metric = 'producer.shop.record-send-total', below = 1000",
        "metric = 'producer.shop.record-error-total', equals = 0",
        "metric = 'topic.orders.0.kdrill-high-watermark', below = 1000",
    ];
    let judged = |fault, options| verdicts(&report(&shop(&[fault], &tables), options));
    assert_eq!(judged("5s link delay shop * 2ms", SASL), "HHH");
    assert_eq!(judged(EXPIRY, &format!("{SASL} {REAUTH}")), "HFH");
}

#[test]
fn an_unfinished_roll_is_judged_at_its_end() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "s.toml",
        "scenario.duration = '10s'
         cluster.brokers = 4
         topic = [{ name = 'a', replicas = [[1, 2, 3]] }, { name = 'b', replicas = [[4]] }]
         timeline = [{ at = '2s', do = 'broker restart * --roll' }]
         expect = [{ max-p99 = '1s' }]
         [[producer]]
         name = 'shop'
         load = [{ topic = 'a', rate = 10 }, { topic = 'b', rate = 50 }]",
    );
    let short = report(&sandbox, "");
    assert_eq!(verdicts(&short), "F");
    let whole = replayed(&sandbox, &short);
    assert!(whole["summary"]["latency"]["latency_p99_seconds"].as_f64() > Some(1.0));

    sandbox.run("s.toml --brief --set 'topic.b.replicas=[[4,1,2]]'", 0);
}

#[test]
fn a_backlog_that_rises_or_cannot_be_read_is_inconclusive() {
    let slow = shop(
        &[],
        &["max-lag = 10000", "max-lag = 10000, to = '40s'", ALL],
    );
    assert_eq!(verdicts(&report(&slow, "--set consumer.1.rate=100")), "?HH");
    let search = slow.run("sweep s.toml --find consumer.1.rate=100..400:100", 0);
    assert!(!search.out.contains("every value tried"), "{}", search.out);

    let stops = ["10s broker stop 2", "12s broker stop 3"];
    let stuck = report(
        &shop(&stops, &["max-lag = 9000"]),
        "--set acks=1 --set load.1.rate=20",
    );
    assert_eq!(verdicts(&stuck), "?");
    assert!(description(&stuck).contains("cannot read"));
}

#[test]
fn a_command_that_tested_nothing_leaves_the_later_limits_inconclusive() {
    const QUOTA: &str = "10s kafka-configs.sh --alter --entity-type clients --entity-default \
                         --add-config consumer_byte_rate=10";
    const THREADS: &str = "10s kafka-configs.sh --alter --entity-type brokers --entity-default \
                           --add-config log.cleaner.threads=2";
    const LULL: &str =
        "--set 'load.1.rate=[{rate=20},{from=\"9s\",rate=0},{from=\"20s\",rate=20}]'";
    const INJECT: &str = "10s inject NOT_ENOUGH_REPLICAS --partition orders-3 --count 1";
    const STOP: &str = "9s broker stop 1 --for 10s";
    const SPARE: &str = "--set cluster.brokers=4 --set 'topic.orders.replicas=[[1,2,3]]' \
                         --set topic.orders.partitions=1 --set 'consumer=[]'";
    let tables = [ALL, "min-delivered = '100%', to = '8s'"];
    #[rustfmt::skip]
    let cases = [
        (&[STOP, "12s broker kill 1"][..], "", "?H", "was refused"),
        (&[STOP, "15s broker start *"], "", "HH", "delivered all"),
        (&["20s link cut shop * --for 5s"], "--set load.1.records=300", "?H", "after all traffic"),
        (&["10s broker kill 4 --for 15s"], SPARE, "?H", "tested nothing"),
        (&["12s link cut shop * --for 5s"], LULL, "?H", "while it lasted"),
        (&["12s link cut shop * --for 12s"], LULL, "HH", "delivered all"),
        (&[INJECT], "--set load.1.partition=0", "?H", "no record was sent to its partition"),
        (&[INJECT], "--set load.1.partition=3", "HH", "delivered all"),
        (&[QUOTA], "--set load.1.rate=20", "?H", "is not simulated"),
        (&[THREADS], "--set load.1.rate=20", "HH", "delivered all"),
    ];
    for (commands, options, expected, reason) in cases {
        let report = report(&shop(commands, &tables), options);
        assert_eq!(verdicts(&report), expected, "{commands:?}");
        assert!(description(&report).contains(reason), "{commands:?}");
        if expected == "?H" {
            assert!(report["caveats"].is_null(), "{}", report["caveats"]);
        }
    }

    // Without a limit, only a caveat can say it.
    let unchecked = report(&shop(&[STOP, "12s broker kill 1"], &[]), "");
    assert_eq!(unchecked["caveats"][0]["kind"], "command-refused");
}

#[test]
fn a_load_beyond_ordinary_hardware_needs_a_description_of_it() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "s.toml",
        "scenario.duration = '3s'
         cluster.brokers = 1
         topic = [{ name = 'orders', partitions = 30 }]
         expect = [{ min-delivered = '100%' }]
         [[producer]]
         name = 'shop'
         count = 30
         client = 'librdkafka'
         load = [{ topic = 'orders', rate = 100, value.bytes = 500000 }]",
    );
    sandbox.run("s.toml --brief", 3).has("`append-rate`");
    sandbox.run("s.toml --brief --set append-rate=5GB/s", 0);
    sandbox.run("s.toml --brief --set count=10", 0);
}

#[test]
fn a_bound_on_a_gauge_covers_its_whole_window() {
    let tables = [
        "metric = 'producer.shop.waiting-threads', from = '1s', below = 1",
        "metric = 'producer.shop.waiting-threads', from = '1s', equals = 0",
        "metric = 'producer.shop.buffer-available-bytes', from = '1s', above = 100000",
        "metric = 'producer.shop.buffer-available-bytes', from = '1s', between = [1e5, 1e6]",
        "metric = 'producer.shop.waiting-threads', from = '1s', below = 1, reduce = 'last'",
        "metric = 'producer.shop.waiting-threads', from = '30s', below = 1",
        "metric = 'producer.shop.record-send-total', from = '1s', above = 1000",
    ];
    let sandbox = shop(&["10s link cut shop * --for 10s"], &tables);
    let report = report(&sandbox, "--set buffer.memory=500000");
    assert_eq!(verdicts(&report), "FFFFHHH");
}

#[test]
fn a_no_list_can_forbid_skipped_records() {
    let grow = "10s kafka-topics.sh --alter --topic orders --partitions 11";
    let sandbox = shop(&[grow], &["no = ['skipped']"]);
    let late_reader = "--set producer.shop.config.metadata.max.age.ms=2000 --set load.1.rate=20 \
                       --set consumer.1.config.metadata.max.age.ms=20000";
    let judged = |reset| {
        let options = format!("{late_reader} --set auto.offset.reset={reset}");
        verdicts(&report(&sandbox, &options))
    };
    assert_eq!([judged("latest"), judged("earliest")], ["F", "H"]);
}

#[test]
fn another_timeline_keeps_a_window_with_only_a_start_and_needs_one_expectation() {
    const IMPATIENT: &str = "--set delivery.timeout.ms=3000 \
                             --set producer.shop.config.request.timeout.ms=2000";
    let line = "dead-leader --on s.toml --brief --replay-budget 0 --set load.1.rate=20";
    let open = shop(&[], &["min-delivered = '100%', from = '2s'"]);
    open.run(line, 0);
    open.run(&format!("{line} {IMPATIENT}"), 1);

    let closed = shop(&[], &["min-delivered = '100%', to = '20s'"]);
    closed.run(line, 3).has("it has a fixed time");
}

#[test]
fn a_loss_that_depends_on_the_instant_fails_with_the_command_that_shows_it() {
    let sandbox = shop(&[CRASH], &["no = ['lost']"]);
    let weak = "--set acks=1 --set load.1.rate=1000 --set linger.ms=0 --set 'consumer=[]'";
    let lucky = (0..20).find_map(|step| {
        let options = format!("{weak} --set timeline.1.at={}us", 10_000_000 + 137 * step);
        Some(report(&sandbox, &options)).filter(|it| it["totals"]["records_lost_acknowledged"] == 0)
    });
    let lucky = lucky.expect("an instant without a loss");
    assert_eq!(verdicts(&lucky), "F");

    let lost = &replayed(&sandbox, &lucky)["totals"]["records_lost_acknowledged"];
    let expected = format!("later: {lost} acknowledged but lost; a change of leader");
    assert!(
        *lost != 0 && description(&lucky).contains(&expected),
        "{lost}"
    );
}

#[test]
fn a_missing_guarantee_is_inconclusive_only_where_it_matters() {
    const PLAIN: &str = "--set enable.idempotence=false";
    const CUT: &str = "10s link reset shop *";
    let tables = ["no = ['lost']", "no = ['duplicate']", "no = ['reorder']"];
    let one_in_flight = format!("{PLAIN} --set max.in.flight.requests.per.connection=1");
    #[rustfmt::skip]
    let cases = [
        (CRASH, "", "HHH"),
        (CRASH, "--set acks=1", "???"),
        (CRASH, "--set acks=1 --set retries=0", "?HH"),
        (CRASH, PLAIN, "H??"),
        (CRASH, &one_in_flight, "H?H"),
        (CUT, "--set acks=1", "H??"),
        ("10s rate shop 0.2", "--set acks=1", "HHH"),
    ];
    for (fault, options, expected) in cases {
        // A crash hardly ever meets one of so few records.
        let report = report(
            &shop(&[fault], &tables),
            &format!("--set load.1.rate=0.3 {options}"),
        );
        assert_eq!(verdicts(&report), expected, "{fault} {options}");
    }
}

#[test]
fn a_producer_without_retries_or_with_a_tight_transaction_is_spared_only_by_chance() {
    let judged = |fault, options: &str| {
        let sandbox = shop(&[fault], &["no = ['failed', 'aborted']"]);
        verdicts(&report(
            &sandbox,
            &format!("--set load.1.rate=0.3 {options}"),
        ))
    };
    let plain = "--set enable.idempotence=false";
    assert_eq!(judged("10s broker restart 2", plain), "H");
    assert_ne!(
        judged("10s broker restart 2", &format!("{plain} --set retries=0")),
        "H"
    );

    let transactions = "--set transactional.id=till --set load.1.transaction.every=5s";
    let pause = |ms| {
        let options = format!("{transactions} --set transaction.timeout.ms={ms}");
        judged("11s producer pause shop --for 8s", &options)
    };
    assert_eq!(pause(14_000), "H");
    assert_ne!(pause(12_000), "H");
}

#[test]
fn a_group_that_falls_behind_may_yet_skip_records() {
    let judged = |fault| verdicts(&report(&shop(&[fault], &["no = ['skipped']"]), ""));
    assert_eq!(judged("20s consumer crash billing"), "?");
    assert_eq!(judged("10s consumer pause billing --for 5s"), "H");
}

#[test]
fn a_restart_that_happens_to_find_the_buffer_empty_is_no_pass() {
    // One record a second waits for 300 ms.
    let sandbox = shop(&["10.7s producer restart shop"], &["no = ['abandoned']"]);
    let lucky = report(&sandbox, "--set load.1.rate=1 --set linger.ms=300");
    assert_eq!(lucky["totals"]["records_abandoned"], 0);
    assert_eq!(verdicts(&lucky), "F");
    assert_eq!(replayed(&sandbox, &lucky)["totals"]["records_abandoned"], 1);

    let graceful = shop(
        &["10.2s deploy shop linger.ms=200"],
        &["no = ['abandoned']"],
    );
    graceful.run("s.toml -q --set load.1.rate=1 --set linger.ms=300", 0);
}

#[test]
fn a_limit_is_judged_at_the_worst_phase_of_the_heartbeat() {
    // The last heartbeat before 9.9 s is at 8 s, so the session of 9 s ends 7.1 s after the crash.
    let crash = ["9.9s broker kill 1 --for 15s"];
    let sandbox = shop(&crash, &["max-p99 = '8.5s'", "max-p99 = '12s'"]);
    let lucky = report(&sandbox, "");
    assert_eq!(verdicts(&lucky), "FH");
    assert!(description(&lucky).contains("with the fault 0.1 s later"));

    let p99 = |it: &Value| it["summary"]["latency"]["latency_p99_seconds"].as_f64();
    assert!(p99(&lucky) < Some(8.5) && Some(8.5) < p99(&replayed(&sandbox, &lucky)));
}

#[test]
fn a_window_moves_with_the_fault_that_it_follows() {
    // Unless the window moves too, it begins before the cut ends.
    let commands = [
        "8.1s broker kill 1 --for 12s",
        "25s link cut shop * --for 3s",
    ];
    let sandbox = shop(&commands, &["max-p99 = '500ms', from = '29s', to = '32s'"]);
    assert_eq!(verdicts(&report(&sandbox, "")), "H");
}
