//! A report names what else decides its figures: the price of a fix, the timing of a group's join
//! and commits, and a retention check that is yet to come.

use crate::support::sandbox::Sandbox;

const CLUSTER: &str = "
cluster.brokers = 3
topic = [{ name = 'orders', partitions = 6, replication-factor = 3 }]
";
const SHOP: &str = "
scenario.duration = '40s'
producer = [{ name = 'shop', load = [{ topic = 'orders', rate = 100 }] }]
consumer = [{ group = 'billing', topic = 'orders' }]
";

fn sandbox(text: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("s.toml", format!("{CLUSTER}{text}"));
    sandbox
}

#[test]
fn a_longer_transaction_timeout_shows_the_longer_wait_of_the_readers() {
    let sandbox = sandbox(
        "scenario.duration = '70s'
        consumer = [{ group = 'billing', topic = 'orders', isolation = 'read_committed' }]
        timeline = [{ at = '10500ms', do = 'producer pause shop --for 40s' }]
        [[producer]]
        name = 'shop'
        config = { transactional.id = 'shop', transaction.timeout.ms = 20000 }
        load = [{ topic = 'orders', rate = 100, transaction.every = '1s' }]",
    );

    // The transaction then stays open for the whole pause of 40 s.
    let report = sandbox.run("s.toml --brief", 0).out;
    let row = report.lines().find(|it| it.ends_with("worse"));
    let row = row.unwrap_or_else(|| panic!("{report}"));
    assert!(
        row.contains("readers blocked") && row.contains(" 40."),
        "{row}"
    );
}

#[test]
fn a_diff_says_that_a_larger_group_joins_later_and_misses_more_records() {
    // A second member extends the initial rebalance delay by another 3 s.
    let sandbox = sandbox(SHOP);
    let line = "diff s.toml --b members=2 --brief";
    sandbox.run(line, 1).has("B `billing` joins 3");

    for other in [
        format!("{line} --set auto.offset.reset=earliest"),
        "diff s.toml --b load.rate=200 --brief".to_owned(),
    ] {
        assert!(!sandbox.run(&other, 1).out.contains("joins"), "{other}");
    }
}

#[test]
fn a_diff_lists_a_change_of_lag_unless_it_only_waits_for_a_commit() {
    let sandbox = sandbox(SHOP);
    let lists_lag = |change: &str, code| {
        let report = sandbox
            .run(&format!("diff s.toml --brief --b {change}"), code)
            .out;
        report.lines().any(|it| it.starts_with("  lag "))
    };
    assert!(!lists_lag("members=2", 1));
    // A commit is no event, so these two runs have the same digest.
    assert!(!lists_lag("auto.commit.interval.ms=15000", 0));
    assert!(lists_lag("consumer.billing.rate=50", 1));
}

#[test]
fn a_run_between_two_retention_checks_says_that_deletions_are_due() {
    let sandbox = sandbox(SHOP);
    let is_noted = |arguments: &str| {
        let report = sandbox.run(&format!("s.toml --brief {arguments}"), 0).out;
        report.contains("still has records beyond its retention.ms")
    };
    let short = "--set retention.ms=5000 --set segment.ms=1000";
    let checked = "--set cluster.config.log.retention.check.interval.ms=1000";
    assert!(is_noted(short));
    assert!(!is_noted(&format!("{short} {checked}")));
    assert!(!is_noted(""));
}

#[test]
fn a_transactional_client_commits_before_the_next_one_replaces_it() {
    for client in ["java", "librdkafka"] {
        let sandbox = sandbox(&format!(
            "scenario.duration = '60s'
            [[producer]]
            name = 'shop'
            client = '{client}'
            config.transactional.id = 'shop'
            [[producer.load]]
            topic = 'orders'
            rate = 20
            pacing = 'open'
            records = 100
            records-per-client = 10
            transaction.records = 4"
        ));

        // Each of ten clients commits 4, 4 and 2 records.
        let report = sandbox.run("s.toml --format json", 0).json();
        let summary = &report["summary"];
        assert_eq!(
            summary["transactions"]["transactions_committed"], 30,
            "{client}: {summary}"
        );
        assert_eq!(
            summary["delivery"]["delivered_share"], 1.0,
            "{client}: {summary}"
        );
    }
}

#[test]
fn a_strict_check_fails_on_skipped_offsets_now_or_later_and_shows_their_fix() {
    let sandbox = sandbox(
        "scenario.duration = '40s'
        timeline = [{ at = '10s', do = 'kafka-topics.sh --alter --topic orders --partitions 8' }]
        expect = [{ no = ['lost'] }]
        [[producer]]
        name = 'shop'
        config.metadata.max.age.ms = 5000
        load = [{ topic = 'orders', rate = 10, key.uniform = 100 }]
        [[consumer]]
        group = 'billing'
        topic = 'orders'
        config.metadata.max.age.ms = 60000",
    );

    // The group finds the new partitions after 60 s.
    let check = "s.toml --brief --strict";
    sandbox
        .run(check, 1)
        .has("unlike `no = [\"skipped\"]`: with --until");
    sandbox
        .run(&format!("{check} --until 90s"), 1)
        .has("Set `auto.offset.reset=earliest`");
    sandbox.run(&format!("{check} --set auto.offset.reset=earliest"), 0);
}

#[test]
fn a_check_is_inconclusive_if_a_rolling_restart_never_ends() {
    let roll = "{ at = '5s', do = 'broker restart * --roll' }";
    let check = |timeline: &str, code| {
        let text = format!(
            "scenario.duration = '8s'
            producer = [{{ name = 'shop', load = [{{ topic = 'orders', rate = 100 }}] }}]
            timeline = [{timeline}]
            expect = [{{ no = ['lost'] }}]"
        );
        sandbox(&text).run("s.toml --brief", code)
    };
    check(roll, 0);
    let cut = "{ at = '1s', do = 'link cut 3 *' }";
    check(&format!("{cut}, {roll}"), 3).has("the roll has 2 brokers to go");
}

#[test]
fn a_command_to_try_drops_the_override_that_its_fix_replaces() {
    let sandbox = sandbox(&format!(
        "timeline = [{{ at = '5s', do = 'link cut shop * --for 10s' }}]{SHOP}"
    ));
    let report = sandbox.run("s.toml --brief --set producer.shop.config.buffer.memory=65536 --set load.value.bytes=1000", 0).out;
    let (_, command) = report
        .split_once("Try it")
        .unwrap_or_else(|| panic!("{report}"));
    assert_eq!(command.matches("buffer.memory=").count(), 1, "{command}");
}

#[test]
fn a_round_trip_includes_the_wait_for_distant_followers_only_with_acks_all() {
    let report = |sets: &str| {
        let line = format!("acks-1-loss --brief --until 10s --replay-budget 0 {sets}");
        Sandbox::empty().run(&line, 3)
    };

    // The producer is 1 ms from the leader, and the followers are 100 ms from it.
    report("--set acks=all").has("which acks=all extends to 101 ms");
    let slow = report("--set max.in.flight.requests.per.connection=1 --set batch.size=0");
    assert!(!slow.out.contains("acks=all extends"), "{}", slow.out);
}
