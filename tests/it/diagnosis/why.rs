//! Tests the why explanations (`w`) on library scenarios: each causal chain ends at the root cause.

mod obstacles;
mod root_causes;

use std::fmt::Write as _;

use crossterm::event::KeyCode;
use kdrill::insight::diagnosis::why::{Question, why};
use kdrill::scenario::{Overrides, Source, open};
use kdrill::session::{Memory, Session};
use kdrill::sim::ids::ProducerIndex;
use kdrill::sim::time::{SimSpan, SimTime};

use crate::support::embedded;
use crate::support::stage::Stage;

const FIRST: Question = Question::Producer(ProducerIndex(0));

/// The answer to a question at a time of a scenario, one link per line.
fn asked(scenario: &str, second: u64, question: Question) -> String {
    let loaded = open(Source::Embedded(scenario.to_owned()), &Overrides::default());
    let mut session = Session::open(loaded.expect("the library loads"), Memory::Snapshots);
    let _reached = session.advance_to(SimTime::from_seconds(second), u64::MAX);
    let mut text = String::new();
    for chain in why(question, session.simulation(), session.insight()) {
        for link in chain {
            let at = link
                .at
                .map_or(String::new(), |at| format!("{:.1}s", at.as_seconds()));
            let _written = writeln!(text, "{at:>7} {}", link.text);
        }
    }
    text
}

#[test]
fn a_thread_blocked_on_buffer_memory_is_traced_to_the_cut_link() {
    insta::assert_snapshot!(asked("full-buffer", 100, FIRST));
}

#[test]
fn a_full_buffer_with_slow_disks_is_attributed_to_excess_load() {
    insta::assert_snapshot!(asked("full-buffer", 30, FIRST));
}

#[test]
fn a_full_buffer_is_traced_to_the_one_dead_leader_whose_batches_fill_it() {
    insta::assert_snapshot!(asked("dead-leader", 75, Question::Warnings));
}

#[test]
fn missing_topic_metadata_is_traced_to_refused_connections() {
    insta::assert_snapshot!(asked("five-minutes-refused", 100, FIRST));
}

#[test]
fn a_quota_is_not_mistaken_for_an_outage() {
    insta::assert_snapshot!(asked("quota", 30, FIRST));
}

#[test]
fn slow_acks_all_writes_are_traced_to_the_dead_follower() {
    insta::assert_snapshot!(asked("dead-follower", 12, Question::Partitions));
}

#[test]
fn an_isr_below_the_minimum_is_traced_to_the_killed_brokers() {
    insta::assert_snapshot!(asked("min-isr", 60, Question::Partitions));
}

#[test]
fn stalled_consumers_are_traced_to_the_hanging_transaction() {
    insta::assert_snapshot!(asked("hanging-transaction", 30, Question::Transactions));
}

#[test]
fn a_digit_in_the_why_view_seeks_to_the_time_of_that_step() {
    let stage = Stage::monochrome(embedded("full-buffer"))
        .submit("goto 100s")
        .press(&['w', '2'].map(KeyCode::Char));
    let filled = SimTime::from_nanos(7_598_500_000);
    let apart = stage.now().since(filled).max(filled.since(stage.now()));
    assert!(apart < SimSpan::from_millis(2), "{}", stage.now());
}

#[test]
fn the_panes_that_show_lag_say_why_a_group_falls_behind() {
    for question in [Question::Partitions, Question::Transactions] {
        let said = asked("one-lagging-reader", 60, question);
        assert!(said.contains("group `billing` has a lag of"), "{said}");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "long lessons"]
    fn a_run_in_which_nothing_is_wrong_has_nothing_to_explain() {
        let questions = [
            FIRST,
            Question::Partitions,
            Question::Transactions,
            Question::Cluster,
            Question::Warnings,
            Question::Events,
        ];
        for question in questions {
            assert_eq!(asked("ten-quiet-producers", 20, question), "");
        }
    }
}
