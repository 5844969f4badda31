//! Tests of the verdicts on applications with dead-letter topics.

use super::*;

#[test]
fn an_exit_status_a_statement_or_a_dead_letter_reports_a_failure() {
    let mut failed = run(0..25);
    failed.ending = exited(1);
    let mut diverted = run(0..25);
    write(&mut diverted, "orders.DLT", 25..30);
    for reported in [failed, stating(run(0..25), 25), diverted] {
        let judgement = judged(&repeatable(), &reported);
        assert_eq!(judgement.verdict, Verdict::Survived);
        assert!(judgement.summary.starts_with("reported"), "{judgement:?}");
    }
    let mut too_few = run(0..25);
    write(&mut too_few, "orders.DLT", 25..27);
    assert_eq!(judged(&repeatable(), &too_few).verdict, Verdict::Failed);
}

#[test]
fn extra_records_in_an_existing_dead_letter_topic_may_explain_missing_ones() {
    let with_letters = |orders: u64, letters: u64| {
        let mut run = run(0..orders);
        write(&mut run, "orders.DLT", 100..100 + letters);
        run
    };
    let healthy = [with_letters(30, 8), with_letters(30, 8)];
    for (run, verdict) in [
        (with_letters(28, 10), Verdict::Inconclusive),
        (with_letters(28, 9), Verdict::Failed),
        (rejecting(with_letters(28, 10), 108..110), Verdict::Survived),
        (
            rejecting(with_letters(28, 10), 28..30),
            Verdict::Inconclusive,
        ),
        (rejecting(with_letters(28, 12), 28..30), Verdict::Failed),
        (stating(with_letters(28, 10), 38), Verdict::Survived),
        (stating(with_letters(28, 10), 40), Verdict::Failed),
    ] {
        let judgement = judged(&healthy, &run);
        assert_eq!(judgement.verdict, verdict, "{judgement:?}");
    }
}

#[test]
fn unmatched_records_pass_only_for_exactly_those_that_never_arrived() {
    let alerting = |alerts: u64| {
        let mut run = run(0..25);
        write(&mut run, "alerts", 500..500 + alerts);
        run
    };
    for (run, verdict) in [
        (alerting(4), Verdict::Failed),
        (alerting(5), Verdict::Survived),
        (alerting(6), Verdict::Inconclusive),
        (rejecting(alerting(5), 25..30), Verdict::Inconclusive),
    ] {
        assert_eq!(judged(&unique(), &run).verdict, verdict);
    }
}

#[test]
fn a_value_that_repeats_does_not_identify_a_dead_letter() {
    let constant = |run| {
        let mut run = keyed(run);
        for record in &mut run.contents.records.readable {
            record.value = Some(7);
        }
        run
    };
    let mut diverted = run(0..25);
    write(&mut diverted, "orders.DLT", 25..30);
    assert_eq!(found(&unique().map(constant), &constant(diverted)), []);
}
