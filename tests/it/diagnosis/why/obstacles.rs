//! Tests that the flow view, the warnings and the why explanation (`w`) name the same obstacle, and
//! that `w` traces it to its fault.

use kdrill::app::swarm::draw;
use kdrill::command::screen::pane::Pane;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimTime;
use kdrill::tui::Run;
use kdrill::tui::state::settings::Settings;

use crate::diagnosis::agreement::{disagreements, inspect, joined};
use crate::support::sandbox::fixtures;
use crate::support::seconds;
use crate::support::stage::run_of;
use crate::support::tier::Tier;

fn open(source: Source, time: f64) -> Run {
    let loaded = scenario::open(source, &Overrides::default()).expect("a valid scenario");
    let session = Session::open(loaded, Memory::ForwardsOnly);
    let mut run = run_of(session, Settings::default());
    run.go_to(seconds(time));
    run
}

fn fixture(name: &str, time: f64) -> Run {
    open(
        Source::Path(fixtures(&format!("obstacles/{name}.toml"))),
        time,
    )
}

fn library(name: &str, time: f64) -> Run {
    open(Source::Embedded(name.to_owned()), time)
}

/// A pane's text, and the chains of `w` in it.
fn shown(run: &mut Run, pane: Pane) -> (String, Vec<String>) {
    let (lines, chains) = inspect(run, pane).expect("not a blind rehearsal");
    (lines.join("\n"), chains.iter().map(joined).collect())
}

fn check_views(tier: Tier) {
    let fixtures = ["slow-replication", "disk-and-link", "two-together"].map(|it| fixture(it, 0.0));
    let generated = (0..12).map(|seed| {
        let name = format!("seed {seed}");
        let text = draw(seed).toml("Agreement", "");
        open(Source::Text { name, text }, 0.0)
    });
    let mut problems = Vec::new();
    for mut run in tier.select(fixtures.into_iter().chain(generated), 4) {
        for second in (3..run.session.end().as_seconds() as u64).step_by(3) {
            run.go_to(SimTime::from_seconds(second));
            problems.extend(disagreements(&mut run));
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
fn the_views_agree_on_sampled_fixtures_and_generated_runs() {
    check_views(Tier::Sample);
}

/// Each round trip between brokers 1 and 2 takes 600 ms, and the slow disk needs 32 ms for a batch.
#[test]
fn a_delayed_replication_link_is_named_with_or_without_a_slow_disk() {
    for name in ["slow-replication", "disk-and-link"] {
        let (flow, why) = shown(&mut fixture(name, 15.0), Pane::Fill);
        assert!(flow.contains("brokers wait for replicas"), "{flow}");
        let root = "link delayed by 300 ms between broker 1 and broker 2";
        assert!(why[0].ends_with(root), "{why:#?}");
    }
}

#[test]
fn a_warning_names_all_brokers_that_share_the_obstacle() {
    let run = library("full-buffer", 20.0);
    let mut warnings = run.session.insight().warnings().active();
    let text = &warnings
        .find(|it| it.kind.name() == "buffer-bound")
        .unwrap()
        .text;
    assert!(
        text.ends_with("the disks of brokers 1, 2 and 3 are the bottleneck"),
        "{text}"
    );
}

#[test]
fn a_backlog_that_drains_after_a_crash_is_due_to_the_crash() {
    let mut run = library("ten-quiet-producers", 10.0);
    run.session.command("broker kill 2").unwrap();
    run.go_to(seconds(19.4));
    let (_, why) = shown(&mut run, Pane::Fill);
    assert!(
        why[0].contains("draining the backlog") && why[0].ends_with("broker 2 killed"),
        "{why:#?}"
    );
}

#[test]
fn a_backlog_that_began_before_a_fault_is_still_due_to_the_load() {
    let mut run = library("full-buffer", 20.0);
    run.session.command("link cut trips 1 --for 2s").unwrap();
    run.go_to(seconds(40.0));
    let (_, why) = shown(&mut run, Pane::Fill);
    assert!(why[0].contains("has a target rate of 10000"), "{why:#?}");
}

#[test]
fn each_flagged_partition_has_its_own_chain() {
    let (_, why) = shown(&mut library("hot-key", 20.0), Pane::Partitions);
    let of = |name| why.iter().find(|it| it.starts_with(name)).expect(name);
    assert!(of("events-7").contains("key tenant-1"), "{why:#?}");
    assert!(of("events-6").contains("times the mean"), "{why:#?}");
}

#[test]
fn split_keys_lead_to_the_added_partitions() {
    let mut run = library("grow-3-to-4", 0.0);
    run.go_to(run.session.end());
    let (_, why) = shown(&mut run, Pane::Partitions);
    let split = why
        .iter()
        .find(|it| it.contains("has records on partitions"));
    assert!(
        split.is_some_and(|it| it.ends_with("partition count set to 4 on events")),
        "{why:#?}"
    );
}

#[test]
fn an_under_replicated_partition_leads_to_the_missing_broker() {
    let mut run = library("ten-quiet-producers", 1.0);
    run.session.command("broker stop 2").unwrap();
    run.go_to(seconds(10.0));
    let (_, why) = shown(&mut run, Pane::Partitions);
    assert!(why[0].contains("is under-replicated: broker 2"), "{why:#?}");
    assert!(why[0].ends_with("broker 2 stopped gracefully"), "{why:#?}");
}

/// Broker 2 follows broker 4, and loses the records that the new leader, broker 1, never got.
#[test]
fn a_follower_that_loses_its_tail_is_not_taken_for_the_former_leader() {
    let (_, why) = shown(&mut fixture("two-together", 49.0), Pane::Warnings);
    let lost = why.iter().find(|it| it.contains("were lost")).unwrap();
    assert!(lost.ends_with("broker 4 killed"), "{lost}");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "more seeds"]
    fn the_views_agree_on_the_other_fixtures_and_generated_runs() {
        check_views(Tier::Rest);
    }
}
