//! Tests what a report says about a fault that is still in force, against a longer run.

use serde_json::Value;

use super::{LIBRDKAFKA, NO_CHANGE, Shop, TRANSACTIONAL, json, list, number, result, verdicts};

const SASL: &str = "config.security.protocol = 'SASL_PLAINTEXT', config.sasl.mechanism = 'PLAIN'";
const GROW: &str = "kafka-topics.sh --alter --topic orders --partitions 12";

fn keyed() -> Shop {
    Shop::new(20).load("key.uniform = 500")
}

fn expired_credentials() -> Shop {
    let shop = keyed().client(SASL).at(10_000, "credentials expire shop");
    shop.at(40_000, "broker restart 1")
}

fn caveat_kinds(report: &Value) -> Vec<&str> {
    let caveats = list(&report["caveats"]).iter();
    caveats.filter_map(|it| it["kind"].as_str()).collect()
}

#[test]
fn the_predicted_failures_begin_when_a_longer_run_has_them() {
    let lost_name = keyed()
        .at(10_000, "broker restart 2")
        .at(11_000, "dns fail 2");
    let cut = "link cut shop 2";
    for shop in [
        expired_credentials(),
        lost_name.clone(),
        lost_name.client(LIBRDKAFKA),
        keyed().at(10_000, "broker restart 2").at(11_000, cut),
    ] {
        let report = shop.report();
        let text = result(&report);
        assert!(
            text.contains("still in force") && !text.contains(NO_CHANGE),
            "{text}"
        );
        assert_eq!(report["summary"]["delivery"]["delivered_share"], 1.0);

        let mut harms = list(&report["outlook"]["continued"]["harms"]).iter();
        let failure = harms
            .find(|it| it["symptom"] == "failed")
            .expect("failures");
        let failed_by = |seconds: f64| {
            let line = format!("run FILE --format json --replay-budget 0 --until {seconds:.0}s");
            number(&json(&shop.printed(&line))["summary"]["delivery"]["records_failed"])
        };
        let from = number(&failure["from_seconds"]);
        assert!(
            failed_by(from - 1.0) <= 0.0 && failed_by(from + 1.0) > 0.0,
            "{text}"
        );
    }
}

#[test]
fn a_limit_that_would_fail_later_fails() {
    let report = expired_credentials().expect("min-delivered = '99%'");
    assert_eq!(verdicts(&report.measured()), [Some(false)]);

    let grown = keyed().group("members = 1").at(20_000, GROW);
    let report = grown.expect("no = ['split-key']").report();
    assert_eq!(verdicts(&report), [Some(false)]);
    assert!(caveat_kinds(&report).is_empty());
}

#[test]
fn a_harmful_fault_just_before_the_end_fails_a_limit_that_has_held_so_far() {
    for (load, command) in [
        ("key.uniform = 500", "producer crash shop"),
        (TRANSACTIONAL, "request delay EndTxn 50s --from shop"),
    ] {
        let shop = Shop::new(20).load(load).at(57_000, command);
        let report = shop.expect("min-delivered = '92%'").report();
        assert!(number(&report["summary"]["delivery"]["delivered_share"]) >= 0.92);
        assert_eq!(verdicts(&report), [Some(false)], "{command}");
    }
}

#[test]
fn without_a_budget_and_a_limit_the_fault_is_only_named() {
    let report = expired_credentials().measured();
    assert!(report["outlook"]["continued"].is_null());
    assert!(result(&report).contains("`credentials expire shop` at 10.0 s is still in force"));
}

#[test]
fn a_broken_credential_is_named_even_if_no_connection_needs_it() {
    let report = keyed()
        .client(SASL)
        .at(10_000, "credentials expire shop")
        .report();
    let text = result(&report);
    assert!(
        text.contains("a new one fails") && !text.contains(NO_CHANGE),
        "{text}"
    );
}

#[test]
fn a_harmless_change_is_continued_and_needs_no_remark() {
    for command in [
        "link delay shop * 2ms",
        "topic config orders retention.ms=3600000",
    ] {
        let shop = keyed().group("members = 2").at(10_000, command);
        let report = shop
            .expect("min-delivered = '100%', max-lag = 200")
            .report();
        assert!(number(&report["outlook"]["continued"]["until_seconds"]) >= 480.0);
        assert!(result(&report).contains(NO_CHANGE), "{}", result(&report));
        assert!(caveat_kinds(&report).is_empty(), "{command}");
    }
}

#[test]
fn a_run_is_not_continued_without_a_remaining_fault_or_for_harm_that_it_reports() {
    for command in [
        "broker restart 1",
        "dns fail 2 --for 5s",
        "rate shop 30",
        "link cut shop *",
    ] {
        let report = keyed().at(10_000, command).report();
        assert!(
            report["outlook"].is_null(),
            "{command}: {}",
            report["outlook"]
        );
    }
}
