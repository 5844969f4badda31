//! Tests that simulating large fleets costs in proportion to their activity. These tests count
//! events and bytes; `benches/fleet.py` measures time.

use kdrill::session::{Memory, Session};
use kdrill::sim::ids::ProducerIndex;

use crate::support::{assert_kept, open_text, report_of, run_text, seconds};

/// `pods` producers of 200 records/s each, on one topic with a consumer group.
fn fleet(pods: u32, duration: &str, more: &str) -> String {
    format!(
        r#"# How does a fleet take the crash of a broker?
        [scenario]
        format = 1
        title = "A fleet"
        duration = "{duration}"
        [cluster]
        brokers = 3
        [[timeline]]
        at = "1s"
        do = "broker kill 2"
        [[topic]]
        name = "orders"
        partitions = 6
        replication-factor = 3
        [[producer]]
        name = "service"
        count = {pods}
        [[producer.load]]
        topic = "orders"
        rate = 200
        arrival = "poisson"
        key = {{ uniform = 1000 }}
        value = {{ bytes = 500 }}
        [[consumer]]
        group = "readers"
        topic = "orders"
        {more}
        "#
    )
}

fn flat_out(client: &str, config: &str) -> String {
    format!(
        r#"# What does a loop cost that is refused all the time?
        [scenario]
        format = 1
        title = "Flat out"
        duration = "3s"
        [cluster]
        brokers = 1
        link = {{ rtt = "1ms", bandwidth = "10Mbit/s" }}
        [[topic]]
        name = "t"
        partitions = 1
        replication-factor = 1
        [[producer]]
        name = "p"
        client = "{client}"
        {config}
        [[producer.load]]
        topic = "t"
        rate = 10000000
        on-refused = "drop"
        value = {{ bytes = 100 }}
        "#
    )
}

#[test]
fn idle_partitions_cause_no_events() {
    let idle = "[[topic]]\nname = \"idle\"\npartitions = 10000\nreplication-factor = 3";
    let events = |more| {
        run_text(&fleet(2, "3s", more))
            .simulation()
            .events_handled()
    };
    assert_eq!(events(idle), events(""));
}

#[test]
fn the_backlog_of_a_dead_replica_is_not_copied_into_snapshots() {
    let mut session = open_text(&fleet(2, "60s", ""), Memory::ForwardsOnly);
    let mut measure = |at| {
        let _ = session.advance_to(seconds(at), u64::MAX);
        let simulation = session.simulation();
        let logs = simulation.partitions();
        let batches: usize = logs.map(|it| simulation.log_batches(it).count()).sum();
        (batches, simulation.bytes_copied())
    };
    let early = measure(20.0);
    let late = measure(60.0);
    // 40 s of 400 records/s, in batches of one or two.
    let batches = late.0 - early.0;
    assert!(batches > 8_000, "{batches}");
    // A copied batch takes 56 bytes. What may grow is an index of 3 bytes per batch, and up to 64
    // batches per partition that are not packed yet.
    let bound = 4 * batches + 6 * 64 * 56;
    assert!(late.1 < early.1 + bound, "{early:?} {late:?}");
}

#[test]
fn a_fleet_gives_the_same_report_when_sliced_and_rewound() {
    let text = fleet(120, "1500ms", "");
    let mut sliced = open_text(&text, Memory::Snapshots);
    while sliced.now() < seconds(1.3) {
        let _ = sliced.advance_to(seconds(1.3), 777);
    }
    sliced.rewind_to(seconds(0.7));
    let _ = sliced.advance_to(sliced.end(), u64::MAX);
    sliced.finish();
    let whole = run_text(&text);
    assert_eq!(sliced.digest(), whole.digest());
    assert_eq!(report_of(&sliced), report_of(&whole));
}

#[test]
fn more_than_a_thousand_producers_run() {
    let session = run_text(&fleet(1_500, "1s", "").replace("rate = 200", "rate = 20"));
    let last = session.simulation().producer_totals(ProducerIndex(1_499));
    assert!(last.records_sent > 0);
    assert_kept(&session);
}

fn calls(session: &Session) -> u64 {
    let totals = session.simulation().producer_totals(ProducerIndex(0));
    totals.records_sent + totals.records_refused
}

#[test]
fn millions_of_refusals_are_all_counted_without_an_event_each() {
    for text in [
        flat_out("java", "config = { \"max.block.ms\" = 0 }"),
        flat_out("librdkafka", ""),
    ] {
        let session = run_text(&text);
        // 3 s at 10 M calls/s. The last step of 100 µs, 1,000 calls, may be incomplete.
        assert!(
            calls(&session).abs_diff(30_000_000) <= 1_000,
            "{}",
            calls(&session)
        );
        // 100,000 single refusals and 30,000 steps, at no more than a few events each.
        assert!(session.simulation().events_handled() < 1_000_000);
        assert_kept(&session);
    }
}
