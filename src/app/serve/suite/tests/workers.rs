//! Tests of the verdicts on applications that consume and produce.

use super::*;
use crate::app::serve::suite::worker::Worker;

/// A worker whose output has the key of its input, and a value that is greater by 100.
fn worker(committed: u64, stored: u64, code: u8) -> Observed {
    let mut run = run(100..100 + stored);
    write(&mut run, "input", 0..30);
    weaken(&mut run, "input", Guarantee::Acks1);
    run.contents.records.consumed = ids("input", 0..committed);
    run.ending = exited(code);
    keyed(run)
}

#[test]
fn a_worker_that_stops_must_have_an_output_for_each_committed_record() {
    let healthy = [worker(30, 30, 0), worker(30, 30, 0)];
    assert!(judged(&healthy, &worker(10, 12, 1)).is_stopped());
    assert_eq!(
        found(&healthy, &worker(15, 12, 1))[0],
        (Kind::SkippedInput, 15 - 12, Cause::CommittedEarly)
    );
    assert_eq!(aims("leader-crash", &healthy[0]).unwrap()[0].0, "orders");

    let staged = |mut run: Observed| {
        write(&mut run, "app-repartition", 0..30);
        run.traffic.fetched.insert("app-repartition".to_owned());
        run
    };
    assert!(judged(&healthy.map(staged), &staged(worker(15, 12, 1))).is_stopped());
}

#[test]
fn only_its_own_dead_letter_answers_a_committed_record() {
    let healthy = [worker(30, 30, 0), worker(30, 30, 0)];
    let with_other = |values| {
        let mut run = worker(15, 12, 1);
        write(&mut run, "other", values);
        keyed(run)
    };
    // Inputs 12 to 14 have no output.
    assert!(judged(&healthy, &with_other(12..15)).is_stopped());
    assert_eq!(found(&healthy, &with_other(12..13))[0].1, 2);
    for unrelated in [50..52, 0..9, 20..29] {
        assert_eq!(found(&healthy, &with_other(unrelated))[0].1, 3);
    }
    assert_eq!(
        judged(&healthy, &with_other(50..60)).verdict,
        Verdict::Inconclusive
    );
}

#[test]
fn a_stated_count_does_not_excuse_skipped_input() {
    let healthy = [worker(30, 30, 0), worker(30, 30, 0)];
    assert_eq!(
        found(&healthy, &stating(worker(30, 27, 0), 30 + 27)),
        [(Kind::SkippedInput, 3, Cause::CommittedEarly)]
    );
}

#[test]
fn a_copy_of_one_output_does_not_answer_another_input() {
    let without_keys = |committed: u64, outputs: Vec<u64>, code| {
        let mut run = run(outputs);
        write(&mut run, "input", 0..30);
        run.contents.records.consumed = ids("input", 0..committed);
        run.ending = exited(code);
        run
    };
    let healthy = [(); 2].map(|()| without_keys(30, (100..130).collect(), 0));
    let found = found(&healthy, &without_keys(3, vec![100, 101, 101], 1));
    assert!(found.contains(&(Kind::SkippedInput, 1, Cause::CommittedEarly)));
}

/// Each of 100 keys has two inputs, and each of the first `answered` inputs has three outputs.
fn fanning_out(committed: u64, answered: u64, code: u8) -> Observed {
    let mut run = run((0..answered).flat_map(|it| [1_000 + it, 2_000 + it, 3_000 + it]));
    write(&mut run, "input", 0..200);
    run.contents.records.consumed = ids("input", 0..committed);
    run.ending = exited(code);
    keyed(run)
}

#[test]
fn further_outputs_of_a_key_do_not_answer_its_other_inputs() {
    let healthy = [(); 2].map(|()| fanning_out(200, 200, 0));
    assert!(judged(&healthy, &fanning_out(150, 150, 1)).is_stopped());
    assert_eq!(
        judged(&healthy, &fanning_out(150, 140, 1)).verdict,
        Verdict::Inconclusive
    );
    assert_eq!(
        found(&healthy, &fanning_out(200, 190, 1))[0],
        (Kind::SkippedInput, 10, Cause::CommittedEarly)
    );
}

#[test]
fn a_dead_letter_of_an_input_stands_for_its_outputs() {
    let healthy = [(); 2].map(|()| fanning_out(200, 200, 0));
    let with_letters = |inputs| {
        let mut run = rejecting(fanning_out(200, 190, 0), 1_190..1_200);
        write(&mut run, "input.DLT", inputs);
        keyed(run)
    };
    assert_eq!(found(&healthy, &with_letters(190..200)), []);
    assert_eq!(
        found(&healthy, &with_letters(190..196)),
        [(Kind::SkippedInput, 4, Cause::CommittedEarly)]
    );
}

#[test]
fn an_audit_topic_does_not_answer_for_routed_or_filtered_outputs() {
    let audited = |orders, refunds, code| {
        let mut run = worker(30, orders, code);
        write(&mut run, "refunds", refunds);
        write(&mut run, "audit", 300..330);
        keyed(run)
    };
    let routing = [(); 2].map(|()| audited(20, 220..230, 0));
    assert_eq!(
        found(&routing, &audited(17, 220..230, 1))[0],
        (Kind::SkippedInput, 3, Cause::CommittedEarly)
    );
    let filtering = [(); 2].map(|()| audited(20, 225..230, 0));
    let note = Worker::of(&Baseline::of(&filtering)).unchecked().unwrap();
    assert!(note.contains("in orders, refunds,"), "{note}");
}
