//! Tests `producer clone`, which starts another instance of a running producer.

use kdrill::command::complete;
use kdrill::insight::observation::metrics::path;
use kdrill::sim::view::ProcessState;

use super::{Desk, SHOP};
use crate::support::{assert_kept, seconds};

const LATER: &str = "[[timeline]]\nat = '5s'\ndo = 'producer clone shop'\n";

#[test]
fn a_clone_sends_at_the_current_rate_of_its_original() {
    let mut desk = Desk::shop("");
    desk.types("rate shop 500")
        .types("producer clone shop")
        .waits(2.0);
    assert!((980..=1_000).contains(&desk.tally("shop-clone").acknowledged()));
}

#[test]
fn a_clone_inherits_settings_changed_on_its_original_at_runtime() {
    let mut desk = Desk::shop("");
    desk.types("set producer shop linger.ms=9000");
    desk.types("producer clone shop").waits(0.5);
    assert_eq!(desk.tally("shop-clone").acknowledged(), 0);
}

#[test]
fn a_clone_with_the_same_transactional_id_fences_its_original() {
    let text = SHOP.replace("rate =", "transaction = { records = 10 }, rate =");
    let mut desk = Desk::of(&(text + "config.transactional.id = 'shop-0'"));
    desk.types("producer clone shop").waits(3.0);
    let states: Vec<_> = desk
        .0
        .insight()
        .producers()
        .iter()
        .map(|it| it.state)
        .collect();
    assert_eq!(states, [ProcessState::Exited, ProcessState::Running]);
}

#[test]
fn a_second_clone_gets_a_numbered_name_that_completion_offers_immediately() {
    let mut desk = Desk::shop("");
    desk.types("producer clone shop")
        .sees("producer clone shop", "shop-clone-2");
    let offers = complete("rate shop-clone-", 16, desk.0.names());
    assert_eq!(offers[0].text, "shop-clone-2");
}

#[test]
fn rewinding_removes_a_clone_even_while_its_metric_is_sampled() {
    let mut desk = Desk::shop("");
    desk.types("producer clone shop").waits(1.0);
    let metric = path::resolve(
        "producer.shop-clone.record-send-rate",
        desk.0.simulation().config(),
    );
    desk.0.track(metric.unwrap()).unwrap();
    desk.0.rewind_to(seconds(0.5));
    desk.is_refused("producer crash shop-clone", "unknown producer");
}

#[test]
fn expectations_can_refer_to_a_clone_that_the_timeline_creates() {
    let expect =
        "[[expect]]\nmetric = 'producer.shop-clone.record-send-total'\nat = '7s'\nabove = 190";
    assert_kept(&Desk::shop(&format!("{LATER}{expect}")).waits(60.0).0);
}

#[test]
fn a_clone_typed_before_a_timeline_clone_keeps_the_digest_when_saved_twice() {
    let mut desk = Desk::shop(LATER);
    desk.types("producer clone shop").waits(6.0);
    assert_eq!(desk.saved().saved().0.digest(), desk.0.digest());
}
