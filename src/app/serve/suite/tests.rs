//! Tests of the suite's verdicts and aims, on constructed observations. `tests/it/serve/suite.rs`
//! runs it with a client.

mod letters;
mod workers;

use std::time::Duration;

use super::baseline::Baseline;
use super::defect::{Cause, Kind, Stop};
use super::trial::{Ending, Observed, Topic};
use super::verdict::{Allowed, Judgement, Rules, Verdict, judge};
use super::{aim, fault, healthy};
use crate::compact::Sort;
use crate::insight::observation::ledger::Tally;
use crate::insight::observation::outcome::RecordOutcome::{
    AcknowledgedLoss, Duplicate, Reorder, Repeat, Unwritten,
};
use crate::insight::observation::real_clients::ContentId;
use crate::kafka::error::ErrorCode;
use crate::sim::ids::GroupIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::wire::traffic::{GroupUse, Guarantee, SLOT, Slot, Trigger, Victims};

fn exited(code: u8) -> Ending {
    #[cfg(unix)]
    let status = std::os::unix::process::ExitStatusExt::from_raw(i32::from(code) << 8);
    #[cfg(windows)]
    let status = std::os::windows::process::ExitStatusExt::from_raw(code.into());
    Ending::Exited(status)
}

/// A successful run that stored these records in `orders`, one in each slot.
fn run(records: impl IntoIterator<Item = u64>) -> Observed {
    let mut run = Observed {
        ending: exited(0),
        ..Observed::default()
    };
    write(&mut run, "orders", records);
    run
}

fn ids(topic: &str, values: impl IntoIterator<Item = u64>) -> Vec<ContentId> {
    let id = |value| ContentId {
        topic: ContentId::of_topic(topic),
        key: None,
        value: Some(value),
    };
    values.into_iter().map(id).collect()
}

/// Gives each record the last two digits of its value as its key.
fn keyed(mut run: Observed) -> Observed {
    let records = &mut run.contents.records;
    for list in [
        &mut records.readable,
        &mut records.unwritten,
        &mut records.consumed,
    ] {
        for record in list.iter_mut() {
            record.key = record.value.map(|it| it % 100);
        }
        list.stable_sort();
    }
    run
}

fn rejecting(mut run: Observed, values: impl IntoIterator<Item = u64>) -> Observed {
    run.contents.records.unwritten = ids("orders", values);
    run.traffic
        .topics
        .get_mut("orders")
        .unwrap()
        .errors
        .push(ErrorCode::InvalidRecord);
    run
}

fn write(run: &mut Observed, topic: &str, records: impl IntoIterator<Item = u64>) {
    let records = ids(topic, records);
    let traffic = run.traffic.topics.entry(topic.to_owned()).or_default();
    let traffic = traffic.writers.entry(Guarantee::Idempotent).or_default();
    traffic.records = records.len() as u64;
    let slot = |index| Slot {
        start: SimTime::ZERO + SLOT.times(index),
        records: 1,
        bytes: 1_200,
    };
    traffic.slots = (0..traffic.records).map(slot).collect();
    let shape = Topic {
        partitions: 3,
        replicas: 3,
        min_isr: 2,
        ..Topic::default()
    };
    run.topics.insert(topic.to_owned(), shape);
    run.contents.records.readable.extend(records);
    run.contents.records.readable.stable_sort();
}

/// Gives a topic's producer other settings.
fn weaken(run: &mut Observed, topic: &str, guarantee: Guarantee) {
    let writers = &mut run.traffic.topics.get_mut(topic).unwrap().writers;
    let writer = writers.remove(&Guarantee::Idempotent).unwrap();
    writers.insert(guarantee, writer);
}

fn tally<'a>(run: &'a mut Observed, topic: &str) -> &'a mut Tally {
    &mut run.topics.get_mut(topic).unwrap().tally
}

fn stating(mut run: Observed, count: u64) -> Observed {
    run.output.statements.insert(None, count);
    run
}

/// Two healthy runs of an application whose 30 records are always the same.
fn repeatable() -> [Observed; 2] {
    [run(0..30), run(0..30)]
}

/// The same for 30 records with unique values.
fn unique() -> [Observed; 2] {
    [run(100..130), run(200..230)]
}

/// The same for a varying number of records.
fn varying() -> [Observed; 2] {
    [run(0..30), run(0..31)]
}

fn judged(healthy: &[Observed], run: &Observed) -> Judgement {
    judge(run, &Baseline::of(healthy), Rules::default())
}

fn found(healthy: &[Observed], run: &Observed) -> Vec<(Kind, u64, Cause)> {
    let judgement = judged(healthy, run);
    let expected = match judgement.findings[..] {
        [] => Verdict::Survived,
        _ => Verdict::Failed,
    };
    assert_eq!(judgement.verdict, expected, "{}", judgement.summary);
    let findings = judgement.findings.iter();
    findings.map(|it| (it.kind, it.records, it.cause)).collect()
}

#[test]
fn records_are_missing_only_if_their_number_is_known() {
    let missing = [(Kind::Missing, 5, Cause::NeverSent)];
    assert_eq!(found(&repeatable(), &run(0..25)), missing);
    assert_eq!(found(&unique(), &run(0..25)), missing);
    assert_eq!(found(&varying(), &run(0..25)), []);
    assert_eq!(found(&varying(), &stating(run(0..25), 30)), missing);
    let notes = healthy::notes(&Baseline::of(&varying()), None);
    assert!(notes[0].contains("varies between healthy runs"));
}

#[test]
fn different_values_with_the_same_record_count_are_not_a_loss() {
    assert_eq!(found(&repeatable(), &run(5..35)), []);
}

#[test]
fn a_repeat_does_not_hide_a_missing_record() {
    for healthy in [repeatable(), unique()] {
        assert_eq!(
            found(&healthy, &run((0..28).chain([3, 4]))),
            [
                (Kind::Records(Repeat), 2, Cause::ApplicationResend),
                (Kind::Missing, 2, Cause::NeverSent)
            ]
        );
    }
}

#[test]
fn equal_records_are_repeats_only_beyond_those_of_healthy_runs() {
    let constant = |count| run(std::iter::repeat_n(7, count));
    let healthy = [constant(30), constant(30)];
    assert_eq!(found(&healthy, &constant(30)), []);
    assert_eq!(found(&healthy, &constant(33))[0].1, 3);
    assert_eq!(found(&[constant(30), constant(31)], &constant(40)), []);
}

#[test]
fn repeats_after_a_restart_have_the_restart_as_their_cause() {
    let mut restarted = run((0..30).chain(0..10));
    restarted.was_restarted = true;
    let expected = [(Kind::Records(Repeat), 10, Cause::Restarted)];
    assert_eq!(found(&repeatable(), &restarted), expected);
}

#[test]
fn an_acknowledged_loss_is_found_once_whatever_the_exit_status() {
    for code in [0, 1] {
        let mut lossy = run(0..24);
        lossy.ending = exited(code);
        tally(&mut lossy, "orders").acknowledged_lost = 6;
        weaken(&mut lossy, "orders", Guarantee::Acks1);
        let expected = [(Kind::Records(AcknowledgedLoss), 6, Cause::Acks1)];
        let found = found(&repeatable(), &lossy);
        assert_eq!(found[..1], expected);
        assert_eq!(
            found.len(),
            1 + usize::from(code),
            "the other says that it stopped"
        );
    }
}

#[test]
fn each_flag_allows_only_its_own_harm() {
    let healthy = repeatable();
    let mut retried = run((0..30).chain([1]));
    let tally = tally(&mut retried, "orders");
    tally.duplicated = 2;
    tally.reordered = 3;
    retried.contents.records.overtaken = ids("orders", 0..3);
    let kinds = |allowed| {
        let findings = judge(
            &retried,
            &Baseline::of(&healthy),
            Rules {
                allowed,
                ..Rules::default()
            },
        )
        .findings;
        findings.iter().map(|it| it.kind).collect::<Vec<_>>()
    };
    assert_eq!(kinds(&[Allowed::Duplicates]), [Kind::Records(Reorder)]);
    assert_eq!(
        kinds(&[Allowed::Reordering]),
        [Kind::Records(Duplicate), Kind::Records(Repeat)]
    );
    assert_eq!(kinds(&[Allowed::Duplicates, Allowed::Reordering]), []);
}

#[test]
fn a_total_never_cancels_a_rejected_record() {
    let rejected = |stored| rejecting(run(0..stored), 50..52);
    let ignored = [(Kind::Records(Unwritten), 2, Cause::IgnoredError)];
    assert_eq!(
        judged(&unique(), &rejected(30)).verdict,
        Verdict::Inconclusive
    );
    assert_eq!(found(&unique().map(keyed), &keyed(rejected(34))), ignored);
    let resent = keyed(rejecting(run(0..30), 110..112));
    assert_eq!(found(&unique().map(keyed), &resent), []);
    assert_eq!(found(&unique(), &rejected(28)), ignored);
    assert_eq!(found(&varying(), &rejected(28)), ignored);
    // Healthy runs agree on their count, but have lost records too.
    let runs = [rejected(28), rejected(28)];
    assert_eq!(healthy::judge(&runs, &[]).0.verdict, Verdict::Failed);
}

#[test]
fn an_untriggered_or_missed_fault_or_a_record_gap_is_inconclusive() {
    let mut unstarted = run(0..3);
    let mut missed = run(0..30);
    let mut evicted = run(0..3);
    unstarted.ending = exited(1);
    unstarted.traffic.trigger = Some(Trigger::default());
    missed.miss = Some("a reason".to_owned());
    evicted.contents.repeated.gap = Some("a reason".to_owned());
    for run in [unstarted, missed, evicted] {
        assert_eq!(judged(&repeatable(), &run).verdict, Verdict::Inconclusive);
    }
}

#[test]
fn healthy_runs_must_end_write_and_state_their_total() {
    let silent = || Observed {
        ending: exited(0),
        ..Observed::default()
    };
    let mut hung = run(0..30);
    let mut renamed = silent();
    hung.ending = Ending::Hung(Duration::from_secs(1));
    write(&mut renamed, "orders-7f3a", 0..30);
    for other in [hung, silent(), stating(run(0..30), 29), renamed] {
        let runs = [run(0..30), other];
        assert_eq!(healthy::judge(&runs, &[]).0.verdict, Verdict::Inconclusive);
    }
    let boasts = [stating(run(0..30), 31)];
    assert_eq!(healthy::judge(&boasts, &[]).0.verdict, Verdict::Failed);
}

fn aims(name: &str, healthy: &Observed) -> Result<Vec<(String, u64)>, String> {
    let faults = fault::load(&[]).unwrap();
    let fault = faults.iter().find(|fault| fault.name == name).unwrap();
    let aims = aim::of(fault, healthy, None)?.into_iter();
    Ok(aims
        .map(|aim| (aim.trigger.topic, aim.trigger.records))
        .collect())
}

#[test]
fn a_fault_starts_after_a_third_of_the_records_and_targets_the_weakest_producer() {
    let mut healthy = run(0..30);
    write(&mut healthy, "audit", 0..9);
    write(&mut healthy, "app-counts-changelog", 0..90);
    let [orders, audit] = [("orders", 10), ("audit", 3)].map(|(name, n)| (name.to_owned(), n));
    assert_eq!(aims("leader-crash", &healthy), Ok(vec![orders.clone()]));
    assert_eq!(
        aims("rejected-records", &healthy),
        Ok(vec![orders, audit.clone()])
    );
    weaken(&mut healthy, "audit", Guarantee::Acks1);
    assert_eq!(aims("leader-crash", &healthy), Ok(vec![audit]));
}

#[test]
fn a_fault_trigger_counts_records_of_the_weaker_of_two_producers_of_a_topic() {
    let mut healthy = run(0..9);
    weaken(&mut healthy, "orders", Guarantee::Acks1);
    write(&mut healthy, "orders", 0..90);
    assert_eq!(aims("leader-crash", &healthy).unwrap()[0].1, 9 / 3);
}

#[test]
fn a_finding_names_every_topic_with_its_cause() {
    let mut retried = run(0..30);
    write(&mut retried, "a", 0..30);
    write(&mut retried, "b", 0..30);
    for topic in ["a", "b", "orders"] {
        tally(&mut retried, topic).duplicated = 2;
    }
    weaken(&mut retried, "a", Guarantee::AcksAll);
    weaken(&mut retried, "b", Guarantee::AcksAll);
    let findings = judged(&repeatable(), &retried).findings;
    let found = findings
        .iter()
        .map(|it| (it.records, it.topics.join(" "), it.cause));
    assert_eq!(
        found.collect::<Vec<_>>(),
        [
            (4, "a b".to_owned(), Cause::NoIdempotence),
            (2, "orders".to_owned(), Cause::ProducerReset)
        ]
    );
}

#[test]
fn coordinator_loss_is_planned_only_while_a_group_is_active() {
    let mut healthy = run(0..30);
    assert!(aims("group-coordinator-loss", &healthy).is_err());
    assert!(aims("fencing", &healthy).is_err());
    let mut joined_after = |slots| {
        healthy.traffic.group = Some(GroupUse {
            index: GroupIndex(0),
            name: "billing".to_owned(),
            first: SimTime::ZERO + SLOT.times(slots),
            last: SimTime::ZERO + SimSpan::from_seconds(60),
        });
        aims("group-coordinator-loss", &healthy)
    };
    // 21 records come before the group, and a third of the other 9.
    assert_eq!(joined_after(21).unwrap()[0].1, 21 + 3);
    assert!(joined_after(30).is_err());
}

#[test]
fn a_single_replica_skips_only_the_faults_that_need_followers() {
    let mut healthy = run(0..30);
    healthy.topics.get_mut("orders").unwrap().replicas = 1;
    assert!(aims("too-few-replicas", &healthy).is_err());
    assert!(aims("leader-crash", &healthy).is_ok());
}

#[test]
fn a_unique_key_shows_a_copy_with_another_value() {
    let resent = || stating(run((0..30).chain([103, 104])), 30);
    assert_eq!(
        found(&unique().map(keyed), &keyed(resent())),
        [(Kind::Records(Repeat), 2, Cause::ApplicationResend)]
    );
    assert_eq!(judged(&unique(), &resent()).verdict, Verdict::Inconclusive);
}

#[test]
fn order_does_not_matter_between_keys() {
    let mut retried = keyed(run(0..30));
    tally(&mut retried, "orders").reordered = 3;
    assert_eq!(found(&unique().map(keyed), &retried), []);
}

#[test]
fn stopping_fails_after_a_routine_fault_or_a_signal_unless_it_is_allowed() {
    const SEGMENTATION_FAULT: u8 = 128 + 11;
    let plain = Rules::default();
    let routine = Rules {
        is_routine: true,
        ..plain
    };
    let allowing = Rules {
        allowed: &[Allowed::Stopping],
        ..routine
    };
    let strict = Rules {
        requires_success: true,
        ..plain
    };
    for (code, rules, stop) in [
        (1, plain, Stop::Tolerated),
        (1, routine, Stop::Routine),
        (SEGMENTATION_FAULT, plain, Stop::Signal),
        (SEGMENTATION_FAULT, allowing, Stop::Tolerated),
        (1, strict, Stop::Unsuccessful),
    ] {
        let mut stopped = run(0..25);
        stopped.ending = exited(code);
        let judgement = judge(&stopped, &Baseline::of(&repeatable()), rules);
        assert_eq!(judgement.findings[0].kind, Kind::Stopped(stop));
        assert_eq!(
            judgement.verdict == Verdict::Survived,
            stop == Stop::Tolerated
        );
    }
}

#[test]
fn more_records_without_keys_are_inconclusive_unless_duplicates_are_allowed() {
    let healthy = unique();
    let mut resent = run(0..32);
    resent.traffic.victims = Some(Victims {
        topic: "orders".to_owned(),
        ..Victims::default()
    });
    assert_eq!(judged(&healthy, &resent).verdict, Verdict::Inconclusive);
    let rules = Rules {
        allowed: &[Allowed::Duplicates],
        ..Rules::default()
    };
    assert_eq!(
        judge(&resent, &Baseline::of(&healthy), rules).verdict,
        Verdict::Survived
    );
}

#[test]
fn a_service_that_is_ended_without_its_records_or_during_a_stall_does_not_pass() {
    let ended = |mut run: Observed| {
        run.ending = exited(128 + 15);
        run
    };
    let mut stalled = run(0..10);
    stalled.elapsed = Duration::from_secs(5);
    for (healthy, run, verdict) in [
        (repeatable(), run(0..30), Verdict::Survived),
        (repeatable(), run(0..10), Verdict::Inconclusive),
        (varying(), stalled, Verdict::Inconclusive),
    ] {
        assert_eq!(judged(&healthy.map(ended), &ended(run)).verdict, verdict);
    }
}
