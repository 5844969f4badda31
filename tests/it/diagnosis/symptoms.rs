//! Tests the search for symptoms that `kdrill explain`, `kdrill list` and the picker share. The
//! tests of the error catalogue play the symptoms' scenarios.

use kdrill::tui::frontend::picker::{self, Picker};
use kdrill::tui::state::msg::Msg;
use kdrill::tui::state::settings::Settings;
use serde_json::Value;

use crate::diagnosis::explain::{causes, column, errors, explained, kdrill, with_file};
use crate::support::tier::Tier;

/// The scenarios that the picker shows for `term`.
fn picked(term: &str) -> Vec<String> {
    let mut picker = Picker::new(Settings::default().looks());
    picker::update(&mut picker, Msg::Paste(term.to_owned()));
    picker.matching().iter().map(|it| it.name.clone()).collect()
}

#[test]
fn unrelated_text_and_log_lines_match_no_symptom() {
    for text in [
        "my laptop is very slow",
        "the pizza came in the wrong order",
        "my Slack messages arrive twice",
        "duplicate key value violates unique constraint",
        "Connection lost to broker 3",
        "what does max.block.ms do in a producer",
        "How do I write a Kafka producer in Rust?",
        "Could not connect to the database server",
        "TypeError: undefined is not a function",
        "nginx: invalid option",
        "The Postgres replica uses all its connections",
        "[2026-01-01 10:00:00,000] INFO kafka consumer skipped a duplicate record",
    ] {
        assert_eq!(column(&explained(text), "id"), [""; 0], "{text}");
    }
    let expired = "Expiring 1 record(s) for t-0:120001 ms has passed since batch creation";
    let log = format!("Could not send the message\n{expired}. The request has not been sent");
    assert_eq!(column(&explained(&log), "id"), ["batch-expired"]);
    let report = format!("We see duplicate messages.\n{expired}");
    let found = explained(&report);
    assert_eq!(column(&found, "id"), ["batch-expired"]);
}

#[test]
fn an_unknown_wording_is_explained_by_its_class_and_marked() {
    let wrong_type = "produce(topic, value) raises: argument hunter2 must be str, got a dict";
    for (text, id) in [
        (wrong_type, "record-type"),
        ("kafka: hunter2 is an illegal option", "configuration"),
        ("kafka: x509: hunter2 is malformed", "tls-failed"),
        ("Can a consumer rely on the ordering?", "wrong-order"),
        ("The consumer sees an odd timestmap", "missing-fields"),
    ] {
        let found = explained(text);
        assert_eq!(column(&found, "id"), [id], "{text}");
        assert_eq!(found[0]["by_class"], true);
        assert!(found[0]["stored"].is_null());
        let (_, output) = kdrill(&["explain", text], b"");
        assert!(output.contains("This is a guess") && !output.contains("hunter2"));
    }
    assert_eq!(explained("duplicates")[0]["by_class"], false);
    let log = format!("{wrong_type}\n").repeat(20);
    assert_eq!(column(&explained(&log), "id"), [""; 0]);
}

#[test]
fn a_mere_mention_makes_no_cause_likely() {
    let found = explained("The lag is never 0 on a transactional topic, although we commit");
    assert_eq!(causes(&found[0], "verdict")[..2], ["likely", "possible"]);
}

#[test]
fn explain_quotes_only_known_words_and_names_the_other_matching_symptoms() {
    let text = "Messages hunter2 are duplicated. The consumer lag grows too.";
    let (code, output) = kdrill(&["explain", text], b"");
    assert!(code == 0 && !output.contains("hunter2"), "{output}");
    assert!(output.contains("\"messages ... duplicated\""), "{output}");
    assert!(output.contains("$ kdrill explain growing-lag"), "{output}");
    let all = errors(&[text, "--all"], b"");
    assert_eq!(column(&all, "id"), ["duplicates", "growing-lag"]);

    let (code, output) = kdrill(&["explain", "customers are charged twice"], b"");
    assert!(code == 1 && output.contains("$ kdrill explain duplicates"));
}

#[test]
fn the_configuration_rules_a_cause_out_or_moves_it_up() {
    let found = with_file("duplicates", "enable.idempotence=true");
    assert_eq!(found["ruled_out"][0]["id"], "retry-duplicates");
    assert_eq!(causes(&found, "id")[0], "application-resend");
    for (file, cause) in [
        ("acks=0", "unnoticed-failure"),
        ("acks=1", "leader-only-ack"),
    ] {
        assert_eq!(causes(&with_file("data loss", file), "id")[0], cause);
    }
}

#[test]
fn the_list_and_the_picker_find_a_symptoms_scenarios() {
    for (term, names) in [
        ("duplicate messages", "double-orders resend-after-restart"),
        ("data loss", "acks-1-loss unclean exit-without-flush"),
        ("uneven", "null-keys hot-key"),
        ("lag is never 0", "lag-never-zero"),
        ("very slow", "sync-send"),
    ] {
        let list = kdrill(&["list", term], b"").1;
        let picked = picked(term);
        for name in names.split(' ') {
            assert!(list.contains(&format!("\n  {name} ")), "{name}: {list}");
            assert!(picked.iter().any(|it| it == name), "{name}: {picked:?}");
        }
    }
    assert_eq!(picked("duplicates"), picked("duplicate"));
}

#[test]
fn a_term_matches_the_start_or_another_form_of_a_word() {
    assert_eq!(picked("very"), [""; 0]);
    assert_eq!(picked("slow-c"), ["slow-callback", "slow-consumer"]);
    for (term, name) in [
        ("zomb", "zombie"),
        ("deliv", "unclean"),
        ("certificates", "expired-certificate"),
        ("the salting", "hot-key-salted"),
        ("acks=all", "slow-follower"),
        ("block.ms", "max-block-2s"),
    ] {
        assert!(picked(term).iter().any(|it| it == name), "{term}");
    }
}

#[test]
fn explain_and_list_suggest_each_other_only_if_the_other_has_a_result() {
    let (_, output) = kdrill(&["explain", "zombie"], b"");
    assert!(output.contains("$ kdrill zombie") && !output.contains("kdrill list"));
    let (code, output) = kdrill(&["list", "InvalidTopicException"], b"");
    assert!(code == 1 && output.contains("1. The topic name is not valid"));
    assert!(kdrill(&["list", "zebra"], b"").1.contains("  duplicates "));
}

fn check_symptoms(tier: Tier) {
    let read = |text| toml::from_str::<Value>(text).expect("TOML");
    let words = read(include_str!("../../../src/explain/words.toml"));
    let stop: Vec<_> = words["stop"].as_str().expect("text").split(' ').collect();
    let file = read(include_str!("../../../src/explain/symptoms.toml"));
    for symptom in tier.select(file["symptom"].as_array().expect("a list"), 6) {
        let id = symptom["id"].as_str().expect("text");
        let (code, output) = kdrill(&["explain", id], b"");
        let title = symptom["title"].as_str().expect("text");
        assert!(code == 0 && output.starts_with(title), "{id}: {output}");
        let phrasings = symptom["phrasings"].as_array().expect("a list").iter();
        for phrasing in phrasings.filter_map(Value::as_str) {
            let mut terms = phrasing.split([' ', '|', '+']);
            assert!(!terms.any(|it| stop.contains(&it)), "{phrasing}");
        }
    }
}

#[test]
fn sampled_symptoms_are_found_by_their_ids_and_have_no_stop_word_in_a_phrasing() {
    check_symptoms(Tier::Sample);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a process for each symptom"]
    fn the_other_symptoms_are_found_by_their_ids_and_have_no_stop_word_in_a_phrasing() {
        check_symptoms(Tier::Rest);
    }

    #[test]
    #[ignore = "a process for each report"]
    fn a_report_leads_to_its_symptom_and_its_cause_is_among_the_first_three() {
        let table = "\
            duplicates retry-duplicates Data is duplicated when we restart the brokers
            duplicates uncommitted-offsets The consumer gets the same message again after a rebalance
            missing-records leader-only-ack Losing messages in a failover test
            missing-records no-flush No duplicates, but the last few records never reach the topic
            nothing-arrives no-flush no error, but nothing arrives
            nothing-arrives forked-producer kafka-python doesn't send anything from a Celery task
            nothing-arrives advertised-address Messages never reach the broker. Kafka runs in Docker.
            nothing-arrives offset-latest My consumer doesn't get any messages
            no-callback never-polls The delivery callback is never called
            wrong-order several-partitions Messages are not received in the order they were sent
            split-key key-ignored With kafka-go the same key goes to different partitions
            uneven-partitions fixed-partition confluent-kafka-go writes everything to partition 0
            low-throughput long-linger very slow
            low-throughput synchronous-send We can only send 100 messages per second
            high-latency batch-timeout Each WriteMessages call takes 1s
            high-latency idle-drop After an idle hour, the first message takes 30 seconds
            blocked-send unread-results Sarama's async producer blocks indefinitely
            blocked-send cluster-unreachable producer.flush() never returns while Kafka is down
            growing-lag hot-key Lag keeps growing on one partition
            stuck-lag marker-lag lag is never 0
            rebalances slow-poll The consumer group keeps rebalancing
            growing-memory never-polls What could cause this memory growth?
            split-key key-ignored Events with one key are not written to the same partition
            partition-ignored partitioner-decides The SyncProducer doesn't honor the partition field
            nothing-arrives offsets-log-missing With the Helm chart, I see no output in the consumer
            cannot-connect advertised-address How do I produce from outside the container?
            failed-sends idle-drop Our producer keeps timing out
            growing-memory never-polls RSS climbs until the pod is killed. We use librdkafka.";
        for row in table.lines() {
            let [symptom, cause, text] = row.trim().splitn(3, ' ').collect::<Vec<_>>()[..] else {
                panic!("{row}");
            };
            let found = explained(text);
            assert_eq!(column(&found, "id"), [symptom], "{text}");
            assert!(causes(&found[0], "id")[..3].contains(&cause), "{text}");
        }
    }
}
