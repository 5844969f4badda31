//! Engine tests of the librdkafka producer in a healthy cluster: queue, polling and partitioning.

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::settings::{DeliveryReports, RdkafkaProducerSettings};
use crate::sim::config::{
    AwaitAcks, Call, Config, LoadConfig, OnRefused, Polling, ScriptRecord, ScriptStep,
};
use crate::sim::fact::{ErrorClass, Fact};
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::tests::support::{Run, TRIPS, cycle, keyless, load, rdkafka, topic, world};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::QueueView;

/// A configuration with one librdkafka producer.
pub(crate) fn configured(configure: impl Fn(&mut RdkafkaProducerSettings)) -> Config {
    let mut config = world();
    config.producers[0] = rdkafka("trips", configure);
    config
}

pub(crate) fn polling(load: LoadConfig, polling: Polling) -> LoadConfig {
    LoadConfig { polling, ..load }
}

pub(crate) fn loaded(load: LoadConfig, configure: impl Fn(&mut RdkafkaProducerSettings)) -> Config {
    let mut config = configured(configure);
    config.producers[0].loads.push(load);
    config
}

/// A topic of one partition, and `records` records sent to it at the same time.
pub(crate) fn at_once(mut config: Config, millis: u64, records: usize) -> Config {
    config.topics[0] = topic("events", 1, 1);
    let script = (0..records).map(|_| record(millis));
    config.producers[0].script.extend(script);
    config
}

pub(crate) fn record(millis: u64) -> ScriptStep {
    step(
        millis,
        Call::Produce(ScriptRecord {
            topic: TopicIndex(0),
            key: None,
            value: Some(vec![0; 10]),
            partition: Some(0),
            await_ack: AwaitAcks::None,
        }),
    )
}

pub(crate) fn step(millis: u64, call: Call) -> ScriptStep {
    ScriptStep {
        at: SimTime::from_millis(millis),
        call,
        text: String::new(),
    }
}

pub(crate) fn queue(run: &Run) -> QueueView {
    run.simulation.producer(TRIPS).queue.unwrap()
}

pub(crate) fn refusals(run: &Run, error: RdkafkaError) -> usize {
    let is_so = |fact: &Fact| {
        matches!(fact, Fact::RecordRefused { exception, .. }
            if exception.class == ErrorClass::Rdkafka(error))
    };
    run.moments(is_so).len()
}

pub(crate) fn failures(run: &Run, error: RdkafkaError) -> Vec<u64> {
    let is_so = |fact: &Fact| match fact {
        Fact::BatchFailed { exception, .. } | Fact::UnassignedFailed { exception, .. } => {
            exception.class == ErrorClass::Rdkafka(error)
        }
        _ => false,
    };
    run.moments(is_so)
}

pub(crate) fn retries(run: &Run) -> Vec<u64> {
    run.moments(|fact| matches!(fact, Fact::BatchRetried { .. }))
}

#[test]
fn a_healthy_polling_producer_gets_every_message_acked_and_empties_its_queue() {
    let limited = LoadConfig {
        records_max: Some(50_000),
        ..polling(load(10_000), Polling::Calls(1))
    };
    let run = Run::until(loaded(limited, |_| {}), 10_000);
    let totals = run.simulation.producer(TRIPS).totals;
    assert_eq!(
        (totals.records_sent, totals.records_acked),
        (50_000, 50_000)
    );
    assert_eq!(queue(&run).messages, 0);
    assert_eq!(run.simulation.requests.live(), 0);
}

#[test]
fn an_application_that_never_polls_fills_the_queue_of_a_healthy_client() {
    let never = polling(load(1_000), Polling::Never);
    let mut run = Run::new(loaded(never, |client| {
        client.queue.messages_max = Some(500);
    }));
    run.to(5_000);
    let view = queue(&run);
    assert_eq!(
        (view.messages, view.reported, view.in_flight),
        (500, 500, 0)
    );
    assert!(refusals(&run, RdkafkaError::QueueFull) > 4_000);
    assert_eq!(run.simulation.producer(TRIPS).totals.records_acked, 0);
    let written: u64 = run.records_in().iter().sum();
    assert_eq!(written, 500);
}

#[test]
fn without_a_delivery_callback_an_acked_message_leaves_the_queue_without_a_poll() {
    let never = polling(load(1_000), Polling::Never);
    let mut run = Run::new(loaded(never, |client| {
        client.queue.messages_max = Some(500);
        client.delivery_reports = DeliveryReports::None;
    }));
    run.to(5_000);
    assert_eq!(refusals(&run, RdkafkaError::QueueFull), 0);
    assert!(run.simulation.producer(TRIPS).totals.records_acked > 4_900);
}

#[test]
fn a_poll_every_second_frees_the_queue_every_second() {
    let slow = polling(load(1_000), Polling::Interval(SimSpan::from_seconds(1)));
    let mut run = Run::new(loaded(slow, |client| {
        client.queue.messages_max = Some(500);
    }));
    run.to(999);
    assert_eq!(queue(&run).messages, 500);
    run.to(1_001);
    assert!(queue(&run).messages < 10);
    run.to(10_000);
    let acked = run.simulation.producer(TRIPS).totals.records_acked;
    assert!((4_500..=5_000).contains(&acked), "{acked}");
}

#[test]
fn blocking_on_a_full_queue_deadlocks_unless_another_thread_polls() {
    let blocking = LoadConfig {
        on_refused: OnRefused::Block,
        ..polling(load(100_000), Polling::Calls(10_000))
    };
    let config = |load: LoadConfig| loaded(load, |client| client.queue.messages_max = Some(500));
    let mut run = Run::new(config(blocking.clone()));
    run.to(5_000);
    assert_eq!(run.simulation.producer(TRIPS).totals.records_sent, 500);
    // Another thread that polls lets it go on.
    let interval = Polling::Interval(SimSpan::from_millis(10));
    let run = Run::until(config(polling(blocking, interval)), 5_000);
    assert!(run.simulation.producer(TRIPS).totals.records_sent > 100_000);
    assert_eq!(refusals(&run, RdkafkaError::QueueFull), 0);
}

#[test]
fn a_retry_on_a_full_queue_polls_and_loses_nothing() {
    let retrying = LoadConfig {
        on_refused: OnRefused::Retry,
        records_max: Some(20_000),
        ..polling(load(1_000_000), Polling::Calls(1))
    };
    let mut run = Run::new(loaded(retrying, |client| {
        client.queue.messages_max = Some(500);
    }));
    run.to(20_000);
    assert_eq!(run.simulation.producer(TRIPS).totals.records_acked, 20_000);
    assert!(refusals(&run, RdkafkaError::QueueFull) > 0);
}

#[test]
fn linger_counts_from_the_oldest_message() {
    let mut slow = polling(load(1_000), Polling::Calls(1));
    slow.keys = cycle(Vec::new(), Some(0));
    slow.records_max = Some(1_000);
    let mut config = loaded(slow, |_| {});
    config.topics[0] = topic("events", 1, 1);
    let run = Run::until(config, 5_000);
    // Six records fall into five milliseconds, both ends included.
    let requests: u64 = (0..3)
        .map(|broker| run.simulation.broker(BrokerIndex(broker)).produce_requests)
        .sum();
    assert!((160..=170).contains(&requests), "{requests}");
}

#[test]
fn sticky_keyless_messages_are_spread_roughly_evenly_over_time() {
    let many = keyless(polling(load(2_000), Polling::Calls(1)));
    let run = Run::until(loaded(many, |_| {}), 60_000);
    let views = run.simulation.partition_views();
    let mean = views.iter().map(|p| p.records_in).sum::<u64>() / 12;
    // Each draw brings about 21 records, whatever their size.
    assert!(views.iter().all(|p| p.records_in.abs_diff(mean) < mean / 2));
}

#[test]
fn the_backlog_before_metadata_is_spread_and_does_not_stick() {
    let mut config = configured(|_| {});
    let keyless_record = |millis| {
        let mut step = record(millis);
        if let Call::Produce(record) = &mut step.call {
            record.partition = None;
        }
        step
    };
    config.producers[0].script = (0..1_200).map(|_| keyless_record(0)).collect();
    let mut run = Run::new(config);
    run.to(1);
    assert_eq!(queue(&run).unassigned, 1_200);
    run.to(1_000);
    let views = run.simulation.partition_views();
    assert!(
        views.iter().all(|p| (60..=140).contains(&p.records_in)),
        "{views:?}"
    );
}

#[test]
fn messages_to_a_missing_topic_fail_after_the_metadata_propagation_time() {
    let mut config = at_once(configured(|_| {}), 0, 3);
    config.topics[0].existing = None;
    for broker in &mut config.brokers {
        broker.settings.auto_create_topics = false;
    }
    // The topic is missing from 30 s until the next scan, and then gets another 30 s.
    let poll = step(40_000, Call::Poll(SimSpan::ZERO));
    let later = [record(30_500), poll, record(41_000)];
    config.producers[0].script.extend(later);
    let run = Run::until(config, 45_000);
    assert_eq!(failures(&run, RdkafkaError::UnknownTopicOrPart).len(), 1);
    assert_eq!(refusals(&run, RdkafkaError::UnknownTopic), 1);
    assert_eq!(queue(&run).unassigned, 1);
}

#[test]
fn a_message_larger_than_the_client_allows_is_refused_at_once() {
    let mut config = at_once(configured(|client| client.message_max_bytes = 1_000), 0, 1);
    if let Call::Produce(record) = &mut config.producers[0].script[0].call {
        record.value = Some(vec![0; 1_000 - 35]);
    }
    let run = Run::until(config, 1_000);
    assert_eq!(refusals(&run, RdkafkaError::MsgSizeTooLarge), 1);
}
