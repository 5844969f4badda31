//! Tests of a served timeline: when it starts, and the names in it that real clients create.

use kafka_protocol::messages::create_topics_request::CreatableTopic;
use kafka_protocol::messages::{CreateTopicsRequest, EndTxnRequest, InitProducerIdRequest};

use super::client::{Cluster, PLAIN, produce_request, topic};
use super::coordinator;
use crate::insight::observation::real_clients::TimelineStart;
use crate::scenario::{self, Clients, Overrides, Paint, Source};
use crate::sim::ids::{BrokerIndex, TopicIndex, TopicPartition};
use crate::sim::time::SimSpan;
use crate::wire::context::text;

/// A scenario without topics, whose timeline has this line at its start.
fn scenario_with(line: &str) -> String {
    format!(
        "[scenario]\nformat = 1\ntitle = 'Empty'\nduration = '60s'\n[cluster]\nbrokers = 3\n\
         [[producer]]\nname = 'app'\n[[timeline]]\nat = '0s'\ndo = '{line}'\n"
    )
}

/// A cluster in which a client has created `t`, and the id of its leader.
fn created(line: &str, start: TimelineStart) -> (Cluster, i32) {
    let mut cluster = Cluster::of(scenario_with(line), 1 << 30);
    cluster.session.set_timeline_start(start);
    assert_eq!(cluster.session.simulation().config().topics.len(), 0);
    let new = CreatableTopic::default().with_name(topic());
    let new = new.with_num_partitions(1).with_replication_factor(3);
    let request = CreateTopicsRequest::default().with_topics(vec![new]);
    let response = cluster.call(&mut cluster.connect(1), 5, &request);
    assert_eq!(response.topics[0].error_code, 0);
    let topic = TopicIndex(0);
    let number = 0;
    let simulation = cluster.session.simulation();
    let partition = simulation.described_partition(TopicPartition { topic, number });
    let leader = partition.unwrap().leader.unwrap();
    (cluster, i32::from(leader.0) + 1)
}

/// Returns the error code.
fn send(cluster: &mut Cluster, broker: i32, values: &[&str]) -> i16 {
    let request = produce_request(1, values, PLAIN, None);
    cluster.produce(&mut cluster.connect(broker), &request).0
}

/// Starts the timeline after one record, and plays its first instant.
fn played(line: &str) -> (Cluster, i32) {
    let (mut cluster, leader) = created(line, TimelineStart::OnRequest);
    assert_eq!(send(&mut cluster, leader, &["a"]), 0);
    assert_eq!(cluster.session.simulation().timeline_start(), None);
    cluster.session.start_timeline();
    cluster.step();
    (cluster, leader)
}

/// The ids of the brokers that accept no connections.
fn down(cluster: &Cluster) -> Vec<i32> {
    let simulation = cluster.session.simulation();
    let is_down = |id: &i32| !simulation.is_listening(BrokerIndex(*id as u16 - 1));
    (1..=3).filter(is_down).collect()
}

#[test]
fn the_first_step_applies_to_the_request_that_exceeds_the_record_count() {
    let line = "inject INVALID_RECORD --partition t-0";
    let (mut cluster, leader) = created(line, TimelineStart::AfterRecords(3));
    let codes = [&["a", "b"][..], &["c"], &["d"], &["e"]].map(|it| send(&mut cluster, leader, it));
    assert_eq!(codes, [0, 0, 87, 0]);
}

#[test]
fn leader_and_follower_roles_resolve_for_a_client_created_topic() {
    let (mut cluster, leader) = played("broker kill leader:t-0 --for 20s");
    assert_eq!(down(&cluster), [leader]);
    // By then another broker leads the partition.
    cluster.skip(SimSpan::from_seconds(30));
    assert_eq!(down(&cluster), [0; 0]);

    let (cluster, leader) = played("broker kill followers:t-0");
    let others: Vec<_> = (1..=3).filter(|id| *id != leader).collect();
    assert_eq!(down(&cluster), others);
}

#[test]
fn a_step_on_a_client_created_topic_is_neither_refused_nor_missed() {
    for line in [
        "broker kill leader:t-0 --for 8s",
        "link cut leader:t-0 followers:t-0 --for 1s",
        "broker stop followers:t-0 --for 5s",
        "responses swallow leader:t-0 --count 5",
        "link reset app *",
        "inject INVALID_RECORD --partition t-0 --count 3",
        "kafka-topics.sh --alter --topic t --partitions 6",
        "topic config t min.insync.replicas=3",
        "kafka-configs.sh --alter --entity-type topics --entity-name t --add-config retention.ms=9",
    ] {
        let session = played(line).0.settled();
        assert_eq!(session.real_clients().unwrap().refusal, None, "{line}");
        assert_eq!(session.missed_faults(), None, "{line}");
    }
}

#[test]
fn a_step_with_a_name_still_unknown_when_it_runs_is_refused_with_that_name() {
    for (line, reason) in [
        ("broker kill leader:t-1", "unknown partition `t-1`"),
        ("topic config u retention.ms=9", "'u'"),
        ("broker kill coordinator:g", "or transactional id `g`"),
        ("coordinator kill x", "unknown transactional id `x`"),
        (
            "kafka-transactions.sh forceTerminateTransaction --transactionalId x",
            "unknown transactional id `x`",
        ),
        ("kafka-consumer-groups.sh --delete --group g", "`g`"),
    ] {
        let session = played(line).0.settled();
        let refusal = session.real_clients().unwrap().refusal.clone().unwrap();
        assert!(refusal.contains(reason), "{refusal}");
    }
}

#[test]
fn other_errors_are_reported_at_load() {
    for (line, message) in [
        ("broker kill leader:t", "`t` is not a partition"),
        ("broker kill leader:t-0 --for 0s", "--for must be"),
        ("link cut leader:t-0 ap", "unknown link endpoint `ap`"),
        ("inject NO_SUCH --partition t-0", "unknown error code"),
        (
            "topic config t min.insync.replicas=x",
            "min.insync.replicas",
        ),
        (
            "kafka-topics.sh --alter --topic t",
            "--partitions is missing",
        ),
        ("kafka-topics.sh --describe --topic t", "at the prompt"),
    ] {
        let name = "test".to_owned();
        let text = scenario_with(line);
        let source = Source::Text { name, text };
        let problems = scenario::open_for(Clients::Real, source, &Overrides::default());
        let rendered = problems.unwrap_err().render(Paint::Plain);
        let title = rendered.lines().next().unwrap();
        assert!(title.contains(message), "{rendered}");
    }
}

#[test]
fn a_group_and_a_transactional_id_of_one_name_have_their_own_coordinators() {
    for (role, key_type) in [("coordinator", 0), ("txn-coordinator", 1)] {
        let line = format!("broker kill {role}:shop");
        let (mut cluster, _) = created(&line, TimelineStart::OnRequest);
        let streams = [0, 1].map(|key_type| coordinator(&mut cluster, key_type, "shop"));
        init(&mut cluster, "shop");
        let port = streams[key_type].peer_addr().unwrap().port();
        let ports = cluster.server.sockets.ports();
        let id = (1..).zip(ports).find(|it| it.1 == port).unwrap().0;
        cluster.session.start_timeline();
        cluster.step();
        assert_eq!(down(&cluster), [id], "{role}");
    }
}

/// Returns the producer id and epoch.
fn init(cluster: &mut Cluster, id: &str) -> (i64, i16) {
    let mut stream = coordinator(cluster, 1, id);
    let request = InitProducerIdRequest::default().with_transaction_timeout_ms(10_000);
    let request = request.with_transactional_id(Some(text(id).into()));
    let mut producer = (-1, -1);
    cluster.until(|cluster| {
        let given = cluster.call(&mut stream, 4, &request);
        producer = (given.producer_id.0, given.producer_epoch);
        producer.0 >= 0
    });
    producer
}

#[test]
fn a_forced_termination_fences_the_real_producer() {
    let line = "kafka-transactions.sh forceTerminateTransaction --transactionalId shop";
    let (mut cluster, leader) = created(line, TimelineStart::OnRequest);
    let (id, epoch) = init(&mut cluster, "shop");
    let request = produce_request(-1, &["a"], (id, epoch, 0), Some("shop"));
    let response = cluster.call(&mut cluster.connect(leader), 12, &request);
    assert_eq!(response.responses[0].partition_responses[0].error_code, 0);
    cluster.session.start_timeline();
    cluster.skip(SimSpan::from_seconds(1));
    let end = EndTxnRequest::default().with_transactional_id(text("shop").into());
    let end = end.with_producer_id(id.into()).with_producer_epoch(epoch);
    let mut stream = coordinator(&mut cluster, 1, "shop");
    let response = cluster.call(&mut stream, 5, &end.with_committed(true));
    // PRODUCER_FENCED
    assert_eq!(response.error_code, 90);
    assert_eq!(cluster.settled().missed_faults(), None);
}

#[test]
fn app_is_a_known_transactional_id_only_after_a_client_initializes_it() {
    let (mut cluster, _) = created("link reset app *", TimelineStart::OnRequest);
    let line = "broker pause txn-coordinator:app";
    let problem = cluster.session.run_requested(line).unwrap_err();
    assert!(problem.message.contains("unknown transactional id"));
    init(&mut cluster, "app");
    assert!(cluster.session.run_requested(line).is_ok());
}

#[test]
fn a_producer_that_starts_after_a_termination_has_settled_is_not_fenced() {
    let (mut cluster, leader) = created("link delay app * 1ms", TimelineStart::OnRequest);
    let send = |cluster: &mut Cluster, (id, epoch)| {
        let request = produce_request(-1, &["a"], (id, epoch, 0), Some("shop"));
        let response = cluster.call(&mut cluster.connect(leader), 12, &request);
        response.responses[0].partition_responses[0].error_code
    };
    let first = init(&mut cluster, "shop");
    assert_eq!(send(&mut cluster, first), 0);
    let line = "kafka-transactions.sh forceTerminateTransaction --transactionalId shop";
    // The second one retries for longer than the first.
    for _ in 0..2 {
        assert!(cluster.session.run_requested(line).is_ok());
    }
    let unsettled = cluster.session.simulation().unsettled().unwrap();
    let reason = cluster.session.unsettled_reason(unsettled);
    assert_eq!(reason, "the transaction of shop is being terminated");
    cluster.until(|cluster| cluster.session.simulation().unsettled().is_none());
    let second = init(&mut cluster, "shop");
    cluster.skip(SimSpan::from_seconds(1));
    assert_eq!(send(&mut cluster, second), 0);
}
