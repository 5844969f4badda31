//! Tests the `rollback` command, and the deploy revisions that it restores.

use kdrill::rehearsal::Mode;
use kdrill::session::Memory;

use super::{BILLING, Desk, SHOP};
use crate::support::{open_text, rejection, seconds};

impl Desk {
    /// The records that `shop` gets acknowledged in four seconds, after one to restart.
    fn sent_in_four_seconds(&mut self) -> u64 {
        let before = self.waits(1.0).tally("shop").acknowledged_present;
        self.waits(4.0).tally("shop").acknowledged_present - before
    }

    fn properties(&self, producer: &str) -> Vec<(String, String)> {
        let names = self.0.names();
        let client = names.producer(producer).and_then(|it| names.client(it));
        client.expect("a producer").1.to_vec()
    }
}

/// At most a batch or two is in flight at either end of the interval.
#[track_caller]
fn assert_rate(sent: u64, per_second: u64) {
    assert!(sent.abs_diff(4 * per_second) <= per_second / 4, "{sent}");
}

#[test]
fn a_rollback_restores_code_and_unset_settings_and_a_second_one_undoes_it() {
    let mut desk = Desk::shop("");
    let original = desk.properties("shop");
    desk.is_refused("rollback shop", "no previous revision");
    desk.types("deploy shop rate=20 linger.ms=7");
    assert_rate(desk.sent_in_four_seconds(), 20);
    let released = desk.properties("shop");
    assert_rate(desk.types("rollback shop").sent_in_four_seconds(), 100);
    assert_eq!(desk.properties("shop"), original);
    assert_rate(desk.types("rollback shop").sent_in_four_seconds(), 20);
    assert_eq!(desk.properties("shop"), released);
    desk.is_refused("rollback shop --to-revision 4", "already deployed");
    desk.is_refused("rollback shop --to-revision 5", "the latest is 4");
    desk.types("deploy shop records-per-client=1 callback-time=1s");
    desk.waits(5.0)
        .types("kubectl rollout undo deploy/shop --to-revision=1");
    assert_rate(desk.waits(2.0).sent_in_four_seconds(), 100);

    // `scenario::open` returns a `Config`, whose timeline cannot hold deploys.
    let folder = tempfile::tempdir().expect("there is room");
    let path = desk.0.save(Some(&folder.path().join("kept")));
    let text = std::fs::read_to_string(path.expect("it can be saved")).expect("it can be read");
    let mut saved = open_text(&text, Memory::ForwardsOnly);
    let _ = saved.advance_to(desk.0.now(), u64::MAX);
    assert_eq!(saved.digest(), desk.0.digest());
}

#[test]
fn traffic_is_restored_only_if_the_release_changed_the_rate() {
    let mut desk = Desk::shop("");
    desk.types("set producer shop linger.ms=7").waits(1.0);
    desk.types("rate shop 200").types("rollback shop");
    assert_rate(desk.sent_in_four_seconds(), 200);
    desk.types("deploy shop rate=20").waits(1.0);
    assert_rate(desk.types("rollback shop").sent_in_four_seconds(), 200);
}

#[test]
fn a_group_gets_its_rate_and_instance_ids_back_but_keeps_its_scale() {
    let mut desk = Desk::shop(&format!("{BILLING}members = 2\n"));
    desk.types("deploy billing replicas=3");
    desk.is_refused("rollback billing", "no previous revision");
    desk.types("deploy billing rate=1 group.instance.id=pod");
    desk.types("deploy billing replicas=4").waits(5.0);
    desk.sees("logs billing/4 --tail 1", "instanceId=pod-4");
    desk.types("rollback billing").waits(1.0);
    for member in ["billing/1", "billing/4"] {
        let log = desk.reads(&format!("logs {member} --tail 1"));
        assert!(!log.contains("instanceId"), "{log}");
        let index = desk.0.names().member(member).expect(member).consumer;
        assert_eq!(desk.0.simulation().consumer(index).rate, None);
    }
    let pods = "kubectl get pods -l app=billing --no-headers | wc -l";
    assert_eq!(desk.types("deploy billing members=1").reads(pods), "1\n");
    assert_eq!(desk.types("rollback billing").reads(pods), "4\n");
}

#[test]
fn a_timeline_can_roll_back_and_a_rewind_forgets_later_revisions() {
    let at = |time, line| format!("[[timeline]]\nat = '{time}s'\ndo = '{line}'\n");
    let early = format!("{SHOP}{}", at(2, "rollback shop"));
    assert!(rejection(&early).contains("no previous revision"));
    let text = early + &at(1, "deploy shop rate=20");
    let mut desk = Desk(open_text(&text, Memory::Snapshots));
    assert_rate(desk.waits(2.0).sent_in_four_seconds(), 100);
    desk.0.rewind_to(seconds(0.5));
    desk.is_refused("rollback shop", "no previous revision");
}

#[test]
fn a_delayed_rollback_undoes_the_last_deploy_before_it_was_typed() {
    let later = "[[timeline]]\nat = '10s'\ndo = 'deploy shop rate=50'\n";
    for (timeline, typed, rate) in [(later, "true", 100), ("", "deploy shop rate=50", 20)] {
        let mut desk = Desk(open_text(&format!("{SHOP}{timeline}"), Memory::Snapshots));
        desk.types("deploy shop rate=20").waits(1.0);
        desk.0.set_mode(Mode::Operator);
        desk.types(typed).waits(1.0);
        desk.sees("rollback shop", "takes about 30s");
        assert_rate(desk.waits(30.0).sent_in_four_seconds(), rate);
    }
}
