//! A check that passes says what it has not tested: settings that it could not read, a disk that
//! fills later, and brokers or replicas whose real state the run lacks.

use crate::support::sandbox::Sandbox;

const GATE: &str = "
scenario.duration = '20s'
cluster.brokers = 3
topic = [{ name = 'orders', partitions = 3, replication-factor = 3 }]
expect = [{ min-delivered = '100%' }]
[[producer]]
name = 'shop'
config-file = 'shop.properties'
load = [{ topic = 'orders', rate = 200 }]
";
const CHECK: &str = "gate.toml --brief --strict";

fn gate(properties: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("gate.toml", GATE);
    sandbox.write("shop.properties", properties);
    sandbox
}

#[test]
fn a_check_does_not_pass_if_it_cannot_read_a_setting_that_decides_the_run() {
    gate("broker.id=1\nlog.dirs=/data\nnum.io.threads=8\n")
        .run("gate.toml", 2)
        .has("this is a broker's configuration");

    let open = gate("acks=${ACKS}\n");
    open.run("gate.toml", 3).has("gives no value for acks");
    let report = open.run("gate.toml --format json --set expect=[]", 0);
    assert_eq!(report.json()["caveats"][0]["kind"], "config-not-applied");
    open.run(&format!("{CHECK} --set acks=all"), 0);

    gate("acks=${ACKS:all}\nbootstrap.servers=${KAFKA}\nclient.id=${HOST}\n").run(CHECK, 0);
}

#[test]
fn a_disk_that_fills_soon_is_inconclusive_and_a_later_one_a_caveat() {
    let sandbox = gate("acks=all\n");
    // Each broker stores 200 KiB/s, which fills the free 8 MiB in about 40 s.
    let disk = "--set disk-size=1GiB --set disk-used=1016MiB";
    sandbox
        .run(&format!("gate.toml --brief {disk}"), 3)
        .has("but at this rate, the disk of broker");
    let later = "--set disk-size=10GiB";
    sandbox.run(&format!("gate.toml --brief {later}"), 0);
    sandbox
        .run(&format!("{CHECK} {later}"), 1)
        .has("holds only so far: at this rate, the disk of broker");
    sandbox
        .run(
            &format!("gate.toml --brief {disk} --until 90s --replay-budget 0"),
            1,
        )
        .has("FAILED min-delivered");

    // A week of retention needs about 120 GB.
    sandbox.run(&format!("{CHECK} --set disk-size=1000GiB"), 0);
}

#[test]
fn a_timeline_for_all_of_three_brokers_says_that_it_spares_a_fourth() {
    let sandbox = gate("acks=all\n");
    let report = |brokers: u8| {
        let gate = GATE.replace("brokers = 3", &format!("brokers = {brokers}"));
        sandbox.write("gate.toml", gate.replace("rate = 200", "rate = 5"));
        sandbox.run("rolling-restart --on gate.toml --brief", 0)
    };
    report(4).has("the faults hit only 3 of your 4 brokers");
    assert!(!report(3).out.contains("faults hit only"));
}

#[test]
fn a_report_says_that_it_has_healed_the_replicas_of_a_listing() {
    for (isr, is_healed) in [("1,2", true), ("1,2,3", false)] {
        let sandbox = Sandbox::empty();
        let listing = format!(
            "Topic: orders\tPartitionCount: 1\tReplicationFactor: 3\tConfigs:\n\
             \tTopic: orders\tPartition: 0\tLeader: 1\tReplicas: 1,2,3\tIsr: {isr}\n"
        );
        sandbox.write("topics.txt", listing);
        sandbox.run("new --describe topics.txt --rate 5 -o ours.toml", 0);

        let calm = "ours.toml --brief --set timeline=[]";
        let report = sandbox.run(calm, 0).out;
        let words: Vec<_> = report.split_whitespace().collect();
        let is_said = words.join(" ").contains("all replicas in sync");
        assert_eq!(is_said, is_healed, "{report}");
    }
}

#[test]
fn lint_has_a_risk_for_the_settings_with_which_a_run_refuses_records() {
    let crash = "gate.toml --format json --replay-budget 0 \
                 --set \"timeline=[{at='2s',do='broker kill 1'}]\"";
    for (properties, code) in [
        ("max.block.ms=100\nbuffer.memory=262144\n", 1),
        ("max.block.ms=100\n", 0),
        ("max.block.ms=0\n", 1),
    ] {
        let sandbox = gate(properties);
        sandbox.run("lint shop.properties --rate 200", code);
        sandbox.run(crash, code);
    }

    // At this rate, 500 messages last for a part of a failover, and 5,000 for all of it.
    for (messages, code) in [(500, 1), (5000, 0)] {
        let queue = format!("enable.idempotence=true\nqueue.buffering.max.messages={messages}\n");
        let sandbox = gate(&queue);
        let review = sandbox.run("lint shop.properties --rate 200", code);
        let advice = "queue.buffering.max.messages=4800";
        assert_eq!(review.out.contains(advice), code == 1, "{}", review.out);
        sandbox.run(crash, code);
    }

    // Such an application waits instead.
    gate("buffer.memory=262144\n").run("lint shop.properties --rate 200", 0);
}

#[test]
fn a_fix_for_a_rising_lag_shows_that_the_growth_ends() {
    let sandbox = gate("acks=all\n");
    let slow = "[[consumer]]\ngroup = 'billing'\ntopic = 'orders'\nrate = 150\n";
    sandbox.write("gate.toml", format!("{GATE}{slow}"));
    let report = sandbox.run("gate.toml --brief --until 90s", 0).out;
    let row = report.lines().find(|it| it.contains("lag growth/s"));
    assert!(row.is_some_and(|it| it.ends_with(" 0")), "{report}");
}
