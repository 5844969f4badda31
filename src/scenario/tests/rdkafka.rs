//! Tests of loading scenarios with librdkafka producers, and of keys that only they accept.

use std::sync::Arc;

use crate::kafka::config::rdkafka;
use crate::kafka::rdkafka_partitioner::RdkafkaPartitioner;
use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::settings::{DeliveryReports, RdkafkaProducerSettings};
use crate::sim::config::{Call, Config, OnRefused, Polling};
use crate::sim::time::SimSpan;

use super::*;

/// [`SMALL`] with librdkafka, and more lines for the producer and its load.
fn small(producer: &str, load: &str) -> String {
    let client = format!("name = \"trips\"\nclient = \"librdkafka\"\n{producer}");
    small_and(load).replacen("name = \"trips\"", &client, 1)
}

/// [`SMALL`] with a Java client, and more lines for the producer and its load.
fn java(producer: &str, load: &str) -> String {
    let client = format!("name = \"trips\"\n{producer}");
    small_and(load).replacen("name = \"trips\"", &client, 1)
}

fn all(texts: &[String]) -> String {
    let refused: Vec<String> = texts.iter().map(|text| refused(text)).collect();
    refused.join("\n\n")
}

#[test]
fn an_invalid_config_is_rejected_with_librdkafkas_error_messages() {
    golden(
        "an_invalid_config_is_rejected_with_librdkafkas_error_messages",
        &all(&[
            small("config.buffer.memory = 33554432\nconfig.linger.sm = 5", ""),
            small(
                "config.batch.size = 0\nconfig.partitioner = \"murmur3\"",
                "",
            ),
            small("config.enable.idempotence = true\nconfig.acks = 1", ""),
            small("config.linger.ms = 900000", ""),
            small("config.dr_msg_cb = \"print\"", ""),
            small("version = \"9.1\"", ""),
            small("config.transactional.id = \"t\"", ""),
        ]),
    );
}

#[test]
fn librdkafka_only_settings_are_rejected_for_a_java_producer() {
    golden(
        "librdkafka_only_settings_are_rejected_for_a_java_producer",
        &all(&[
            java("delivery-report = \"none\"", ""),
            java("", "poll = \"never\"\n"),
            java("", "on-refused = \"block\"\n"),
            java("", "[[producer.script]]\ndo = \"poll 1s\"\n"),
            java(
                "version = \"2.16\"\nclient = \"java\"",
                "poll = { every = 0 }\n",
            ),
            java("version = \"9.0\"", ""),
        ]),
    );
}

#[test]
fn invalid_polling_and_waits_on_unavailable_reports_or_metrics_are_rejected() {
    golden(
        "invalid_polling_and_waits_on_unavailable_reports_or_metrics_are_rejected",
        &all(&[
            small("", "poll = \"soon\"\n"),
            small("", "poll = \"0s\"\n"),
            small(
                "delivery-report = \"none\"",
                "await = \"each\"\non-failed = \"resend\"\n",
            ),
            small(
                "config.delivery.report.only.error = true",
                "await = { every = 5 }\n",
            ),
            small(
                "delivery-report = \"none\"",
                "[[producer.script]]\ndo = \"produce events await=true\"\n",
            ),
            small(
                "",
                "throttle = { metric = \"bufferpool-wait-ratio\", above = 0.1, factor = 0.5 }\n",
            ),
        ]),
    );
}

fn config(text: &str) -> Arc<Config> {
    load_text(text).unwrap().config
}

fn client(config: &Config) -> &RdkafkaProducerSettings {
    config.producers[0].client.rdkafka().unwrap()
}

#[test]
fn a_producer_with_librdkafka_has_its_defaults_and_not_the_clusters_version() {
    let config = config(&small("", ""));
    let defaults = RdkafkaProducerSettings::defaults(RdkafkaVersion::DEFAULT);
    assert_eq!(*client(&config), defaults);
    assert_eq!(config.producers[0].loads[0].polling, Polling::Calls(1));
}

#[test]
fn librdkafka_properties_accept_aliases_and_version_sets_the_client_version() {
    let lines = "version = \"2.12.1\"\nconfig.linger.ms = 0.5\n\
                 config.partitioner = \"murmur2_random\"\n\
                 config.queue.buffering.max.messages = 100";
    let config = config(&small(lines, ""));
    let client = client(&config);
    assert_eq!(client.version, RdkafkaVersion::new(2, 12, 1));
    assert_eq!(client.linger_us, 500);
    assert_eq!(client.partitioner, RdkafkaPartitioner::Murmur2Random);
    assert_eq!(client.queue.messages_max, Some(100));
}

#[test]
fn a_load_is_polled_by_calls_by_time_or_never() {
    for (written, polling) in [
        ("{ every = 100 }", Polling::Calls(100)),
        ("\"100ms\"", Polling::Interval(SimSpan::from_millis(100))),
        ("\"never\"", Polling::Never),
    ] {
        let config = config(&small("", &format!("poll = {written}\n")));
        assert_eq!(config.producers[0].loads[0].polling, polling);
    }
}

#[test]
fn blocking_on_a_full_queue_without_a_polling_thread_gives_a_note() {
    let blocks = small("", "on-refused = \"block\"\n");
    assert_eq!(
        config(&blocks).producers[0].loads[0].on_refused,
        OnRefused::Block
    );
    assert!(
        noted(&blocks).contains("no thread calls poll() while"),
        "{}",
        noted(&blocks)
    );
    let polled = small("", "on-refused = \"block\"\npoll = \"10ms\"\n");
    assert_eq!(noted(&polled), "");
}

#[test]
fn disabled_delivery_reports_stay_disabled_after_a_config_change() {
    let config = config(&small("delivery-report = \"none\"", ""));
    assert_eq!(client(&config).delivery_reports, DeliveryReports::None);
    let changed = rdkafka::change(client(&config), &[]).unwrap();
    assert_eq!(changed.delivery_reports, DeliveryReports::None);
}

#[test]
fn script_poll_calls_parse_with_an_optional_timeout() {
    let script = "[[producer.script]]\ndo = \"poll\"\n[[producer.script]]\ndo = \"poll 1s\"\n";
    let config = config(&small("", script));
    let calls: Vec<_> = config.producers[0]
        .script
        .iter()
        .map(|step| &step.call)
        .collect();
    assert_eq!(
        calls,
        [
            &Call::Poll(SimSpan::ZERO),
            &Call::Poll(SimSpan::from_seconds(1))
        ]
    );
}

#[test]
fn settings_that_librdkafka_silently_ignores_or_changes_give_notes() {
    let noted = noted(&small(
        "rack = \"r1\"\nconfig.linger.ms = 0\nconfig.batch.size = \"16k\"",
        "",
    ));
    for part in [
        "uses client.rack only for consumers",
        "do not stick",
        "parses 16",
    ] {
        assert!(noted.contains(part), "{noted}");
    }
}
