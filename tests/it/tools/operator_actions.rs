//! Tests the effects of operator actions that the recorded conformance sequences do not cover:
//! consumers, throttled replication and internal topics.

use kdrill::session::{Memory, Session};

use crate::support::{assert_kept, open_text, report_of, run_text, seconds, why_warnings};

/// 100 records/s to one partition on brokers 2 and 3, while broker 1 coordinates the group.
fn orders(topic: &str, consumer: &str, rest: &str) -> String {
    format!(
        r#"scenario = {{ format = 1, title = "Orders", duration = "60s" }}
        {rest}
        [cluster]
        brokers = 3
        config.group.initial.rebalance.delay.ms = 0
        [[topic]]
        name = "orders"
        replication-factor = 2
        replicas = [[2, 3]]
        {topic}
        [[producer]]
        name = "shop"
        load = [{{ topic = "orders", rate = 100, records = 3000, value = {{ bytes = 1000 }} }}]
        [[consumer]]
        group = "billing"
        topic = "orders"
        {consumer}"#
    )
}

/// Broker 3 has the first 1,000 records, and is elected after broker 2 has taken 1,000 more.
const UNCLEAN: &str = r#"timeline = [
    { at = "10s", do = "broker stop 3" },
    { at = "20s", do = "broker stop 2" },
    { at = "22s", do = "broker start 3" },
]"#;
const ALLOWS_UNCLEAN: &str = "config.unclean.leader.election.enable = true";

fn at(session: &mut Session, time: f64, line: &str) -> String {
    let _ = session.advance_to(seconds(time), u64::MAX);
    let output = session.command(line);
    output.unwrap_or_else(|it| panic!("{line}: {}", it.message))
}

#[test]
fn a_consumer_goes_back_to_where_the_logs_diverge_with_either_reset_policy() {
    // Each of the 3,000 records is read once. A request in flight at the stop can be repeated.
    let expect = r#"expect = [
        { event = "truncation-detected", count = { exactly = 1 } },
        { metric = "consumer.billing.kdrill-records-consumed", between = [2980, 3020] },
    ]"#;
    for policy in ["earliest", "latest"] {
        let consumer = format!("config.auto.offset.reset = '{policy}'");
        let text = orders(ALLOWS_UNCLEAN, &consumer, &format!("{UNCLEAN}\n{expect}"));
        assert_kept(&run_text(&text));
    }
}

#[test]
fn without_a_reset_policy_truncation_is_an_exception() {
    let consumer = "start = '2s'\nconfig.auto.offset.reset = 'none'";
    let mut session = open_text(
        &orders(ALLOWS_UNCLEAN, consumer, UNCLEAN),
        Memory::ForwardsOnly,
    );
    let reset = "--group billing --topic orders --reset-offsets --to-earliest --execute";
    at(
        &mut session,
        1.0,
        &format!("kafka-consumer-groups.sh {reset}"),
    );
    let _ = session.advance_to(session.end(), u64::MAX);
    session.finish();
    let report = report_of(&session);
    assert!(report.contains("LogTruncationException"), "{report}");
    assert!(!report.contains("NoOffsetForPartition"), "{report}");
}

#[test]
fn a_consumer_leaves_a_silent_coordinator_after_its_session_timeout() {
    // The pause is at 10 s and the timeout is 10 s. Commits that resumed only after
    // request.timeout.ms, at 40 s, would leave a lag of 2,000 at 30 s.
    let rest = r#"timeline = [{ at = "10s", do = "broker pause 1" }]
        expect = [
            { metric = "consumer.billing.kdrill-lag", at = "18s", above = 700 },
            { metric = "consumer.billing.kdrill-lag", at = "30s", below = 500 },
        ]"#;
    let consumer = "config.session.timeout.ms = 10000\nconfig.auto.commit.interval.ms = 1000";
    assert_kept(&run_text(&orders("", consumer, rest)));
}

#[test]
fn a_throttle_holds_back_a_restarted_follower_until_it_is_removed() {
    for (role, broker) in [("follower", 3), ("leader", 2)] {
        let text = orders("", "", "").replace("\"60s\"", "\"100s\"");
        let text = text.replace(
            "brokers = 3",
            "brokers = 3\nconfig.replica.fetch.max.bytes = 20000",
        );
        let mut session = open_text(&text, Memory::ForwardsOnly);
        let key = format!("{role}.replication.throttled");
        let alter = format!("kafka-configs.sh --alter --broker {broker}");
        let list = format!("kafka-configs.sh --alter --topic orders --add-config {key}.replicas=*");
        let behind = "kafka-topics.sh --describe --topic orders --under-replicated-partitions";
        at(&mut session, 1.0, &list);
        at(
            &mut session,
            1.0,
            &format!("{alter} --add-config {key}.rate=20000"),
        );
        // A replica in the ISR is not throttled, although it needs 100 kB/s.
        assert_eq!(at(&mut session, 9.0, behind), "");
        at(&mut session, 10.0, "broker stop 3");
        at(&mut session, 30.0, "broker start 3");
        // It lacks 2 MB, and can copy 50 s × 20 kB/s and one window of 11 s: 1.2 MB.
        assert!(
            at(&mut session, 80.0, behind).contains("Isr: 2\t"),
            "{role}"
        );
        at(
            &mut session,
            80.0,
            &format!("{alter} --delete-config {key}.rate"),
        );
        assert_eq!(at(&mut session, 85.0, behind), "", "{role}");
    }
}

#[test]
fn the_tools_list_and_move_internal_topics() {
    let text = orders("", "", "")
        .replace("brokers = 3", "brokers = 4")
        .replace(
            "name = \"shop\"",
            "name = 'shop'\nconfig.transactional.id = 'shop'",
        )
        .replace("records = 3000", "transaction = { every = '1s' }");
    let mut session = open_text(&text, Memory::ForwardsOnly);
    let all = "__consumer_offsets\n__transaction_state\norders";
    assert_eq!(at(&mut session, 5.0, "kafka-topics.sh --list").trim(), all);
    let own = at(
        &mut session,
        5.0,
        "kafka-topics.sh --list --exclude-internal",
    );
    assert_eq!(own.trim(), "orders");
    for topic in ["__consumer_offsets", "__transaction_state"] {
        let entry = format!(r#"{{"topic":"{topic}","partition":0,"replicas":[4,3,2]}}"#);
        let plan = format!(r#"--reassignment-json-file '{{"version":1,"partitions":[{entry}]}}'"#);
        at(
            &mut session,
            5.0,
            &format!("kafka-reassign-partitions.sh --execute --additional {plan}"),
        );
    }
    for topic in ["__consumer_offsets", "__transaction_state"] {
        let described = at(
            &mut session,
            10.0,
            &format!("kafka-topics.sh --describe --topic {topic}"),
        );
        let first = described.lines().nth(1).unwrap();
        assert!(first.contains("Replicas: 4,3,2\t"), "{described}");
    }
}

#[test]
fn the_tool_lists_every_partition_that_the_metric_counts() {
    // Before 30 s, no producer has used `__transaction_state`.
    for start in ["0s", "30s"] {
        let client = format!("name = 'shop'\nstart = '{start}'\nconfig.transactional.id = 'shop'");
        let text = orders("", "", "timeline = [{ at = '2s', do = 'broker stop 3' }]")
            .replace("name = \"shop\"", &client)
            .replace("records = 3000", "transaction = { every = '1s' }");
        let mut session = open_text(&text, Memory::Snapshots);
        let tool = "kafka-topics.sh --describe --under-replicated-partitions";
        let listed = at(&mut session, 20.0, tool).matches("Partition: ").count();
        let query = "query scalar(sum(kafka_server_replicamanager_underreplicatedpartitions))";
        // `orders-0`, and all 50 partitions of `__transaction_state`.
        assert_eq!(listed, 51, "{start}");
        assert_eq!(at(&mut session, 20.0, query).lines().next(), Some("51"));
    }
}

#[test]
fn a_controlled_shutdown_warns_of_loss_with_acks_1_but_not_acks_all() {
    let rest = r#"timeline = [{ at = "10s", do = "broker stop 2" }]"#;
    for (acks, warns) in [("1", true), ("all", false)] {
        let client = format!("name = 'shop'\nconfig.acks = '{acks}'");
        let session = run_text(&orders("", "", rest).replace("name = \"shop\"", &client));
        assert_eq!(report_of(&session).contains("handover-loss-risk"), warns);
    }
}

#[test]
fn the_group_tool_needs_a_coordinator_and_leaders() {
    let mut session = open_text(&orders(ALLOWS_UNCLEAN, "", UNCLEAN), Memory::ForwardsOnly);
    let describe =
        "kafka-consumer-groups.sh --describe --group billing | awk '/orders/ {print $5, $6}'";
    at(&mut session, 19.0, "consumer close billing");
    assert_eq!(at(&mut session, 21.0, describe), "- -\n");
    let reset = "kafka-consumer-groups.sh --group billing --all-topics --reset-offsets --to-latest";
    let refusal = session.command(reset).unwrap_err().message;
    assert!(refusal.contains("\"orders-0\" have no leader"), "{refusal}");

    let session = open_text(
        &orders("", "", "").replace("brokers = 3", "brokers = 4"),
        Memory::ForwardsOnly,
    );
    let state = "kafka-consumer-groups.sh --describe --group billing --state";
    let offsets = "kafka-topics.sh --describe --topic __consumer_offsets --unavailable-partitions";
    // The group's partition is number 9, and has no replica on one of the four brokers.
    let mut refusals = 0;
    for last in 1..=4 {
        let mut session = session.clone();
        for broker in (1..=4).filter(|&it| it != last) {
            at(
                &mut session,
                5.0 + f64::from(broker),
                &format!("broker stop {broker}"),
            );
        }
        let is_offline = at(&mut session, 15.0, offsets).contains("Partition: 9\t");
        assert_eq!(session.command(state).is_err(), is_offline, "broker {last}");
        refusals += u32::from(is_offline);
    }
    assert_eq!(refusals, 1);
}

#[test]
fn the_tools_use_the_configured_minimum_and_only_unfenced_brokers() {
    let mut session = open_text(
        &orders("config.min.insync.replicas = 3", "", ""),
        Memory::ForwardsOnly,
    );
    let filter =
        |name| format!("kafka-topics.sh --describe --topic orders --{name}-min-isr-partitions");
    assert!(at(&mut session, 1.0, &filter("under")).contains("Isr: 2,3"));
    assert_eq!(at(&mut session, 1.0, &filter("at")), "");
    at(&mut session, 1.0, "broker stop 2");
    let topics = r#"--topics-to-move-json-file '{"version":1,"topics":[{"topic":"orders"}]}'"#;
    let generate =
        format!("kafka-reassign-partitions.sh --generate {topics} --broker-list 1,2,3 | tail -1");
    let proposal = at(&mut session, 5.0, &generate);
    assert!(proposal.contains(r#""replicas":[1,3]"#), "{proposal}");
}

#[test]
fn a_stall_after_lowering_the_minimum_is_explained_until_the_request_times_out() {
    let text = include_str!("../../fixtures/played/operators/min-isr-late-java.toml");
    let mut session = open_text(text, Memory::ForwardsOnly);
    // Kafka resumed at 33 s: the kill at 3 s plus request.timeout.ms.
    for (time, is_stalled) in [(10.5, false), (13.0, true), (32.0, true), (34.0, false)] {
        let _ = session.advance_to(seconds(time), u64::MAX);
        let why = why_warnings(&session);
        assert_eq!(
            why.contains("did not complete the request"),
            is_stalled,
            "{why}"
        );
        assert!(!is_stalled || why.contains("broker 2 killed"), "{why}");
    }
}
