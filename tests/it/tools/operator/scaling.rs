//! Tests scaling consumer groups up and down in a running simulation.

use kdrill::rehearsal::Mode;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};

use super::{BILLING, Desk, SHOP};
use crate::support::{assert_kept, open_text, rejection, seconds};

const AUDIT: &str = "[[consumer]]\ngroup = 'audit'\ntopic = 'events'\n";

/// Eight seconds in, when two members of `billing` share three partitions.
fn billing(more: &str) -> Desk {
    let text = format!("{SHOP}{BILLING}members = 2\n{more}");
    let mut desk = Desk(open_text(&text, Memory::Snapshots));
    desk.waits(8.0);
    desk
}

impl Desk {
    /// The number of partitions of each member of `billing`, ascending.
    fn assignment(&mut self) -> Vec<u32> {
        let text = self.reads("kafka-consumer-groups.sh --describe --group billing --members");
        let rows = text.lines().filter(|it| it.starts_with("billing"));
        let count = |row: &str| row.split_whitespace().last()?.parse().ok();
        let mut counts: Vec<u32> = rows.filter_map(count).collect();
        counts.sort_unstable();
        counts
    }

    fn pods(&mut self) -> String {
        self.reads("kubectl get pods -l app=billing --no-headers | awk '{print $1, $2, $4}'")
    }

    /// Whether the lag of `billing` is below 6 s of traffic; it commits every 5 s.
    fn keeps_up(&self) -> bool {
        self.0.insight().groups()[0]
            .lag()
            .is_some_and(|it| it < 600)
    }
}

/// The output of [`Desk::pods`] for `count` pods that have never restarted.
fn ready(count: u32) -> String {
    let rows: Vec<_> = (1..=count)
        .map(|it| format!("billing-{it} 1/1 0\n"))
        .collect();
    rows.concat()
}

#[test]
fn every_spelling_adds_idle_members_and_restarts_none() {
    for line in [
        "deploy billing replicas=5",
        "kubectl scale deployment billing --replicas=5",
        "docker compose up -d --scale billing=5",
        "docker-compose scale billing=5",
    ] {
        let mut desk = billing(AUDIT);
        assert_eq!(desk.assignment(), [1, 2]);
        let generation = desk.0.insight().groups()[0].generation;
        desk.types(line).waits(10.0);
        assert_eq!(desk.assignment(), [0, 0, 1, 1, 1], "{line}");
        assert_eq!(desk.pods(), ready(5), "{line}");
        let group = &desk.0.insight().groups()[0];
        assert_eq!((group.members, group.idle), (5, 2));
        assert!(group.generation > generation && desk.keeps_up());
        assert_eq!(
            desk.reads("logs billing/1")
                .matches("Subscribed to")
                .count(),
            1
        );
        desk.sees("logs billing/5", "Successfully joined group");
        desk.sees(
            "query kafka_consumergroup_members{consumergroup='billing'}",
            "\n5 ",
        );
        assert_kept(&desk.0);
    }
}

#[test]
fn a_deploy_of_members_also_restarts_those_that_stay() {
    let mut desk = billing("");
    desk.types("deploy billing members=4").waits(10.0);
    assert_eq!(desk.assignment(), [0, 1, 1, 1]);
    let log = desk.reads("logs billing/1");
    assert_eq!(log.matches("Subscribed to").count(), 2);
}

#[test]
fn members_that_are_scaled_away_are_gone_until_they_return() {
    let mut desk = billing("");
    let scale = |count| format!("kubectl scale deployment billing --replicas={count}");
    desk.types(&scale(4)).waits(5.0).types(&scale(1)).waits(5.0);
    assert_eq!((desk.assignment(), desk.pods()), (vec![3], ready(1)));
    desk.waits(15.0)
        .sees("query count(up{job='consumer'})", "\n1 ");
    desk.is_refused("kubectl logs billing-3", "no host, pod or container");
    desk.types("kubectl rollout restart deployment billing");
    desk.types("kubectl rollout status deployment billing");
    desk.types("consumer restart billing");
    assert_eq!(desk.reads("docker ps -aq | grep billing"), "billing-1\n");

    let mut desk = billing("");
    desk.types(&scale(4)).waits(5.0).types(&scale(0)).waits(5.0);
    assert_eq!((desk.assignment(), desk.pods()), (vec![], ready(0)));
    desk.sees("kubectl get deployment billing", "0/0");
    desk.types("kubectl set env deployment/billing KAFKA_CLIENT_ID=second");
    desk.types(&scale(5)).waits(12.0);
    assert_eq!(
        (desk.assignment(), desk.pods()),
        (vec![0, 0, 1, 1, 1], ready(5))
    );
    desk.sees("logs billing/5", "clientId=second");
    assert!(desk.keeps_up());
}

#[test]
fn added_members_process_at_the_rate_of_the_others() {
    // 100 records/s arrive, and three members process 30.
    let mut desk = billing("");
    desk.types("consumer rate billing 10")
        .types("deploy billing max.poll.records=5 members=3");
    let consumed = |desk: &mut Desk| -> u64 {
        let members = desk.waits(15.0).0.insight().consumers().iter();
        members.map(|it| it.totals.records).sum()
    };
    let before = consumed(&mut desk);
    // Each member can be one poll ahead or behind.
    assert!((consumed(&mut desk) - before).abs_diff(15 * 30) <= 3 * 5);
}

#[test]
fn added_static_members_get_their_own_instance_ids() {
    let mut desk = billing("config.group.instance.id = 'pod'\n");
    desk.types("deploy billing replicas=3").waits(8.0);
    assert_eq!(desk.assignment(), [1, 1, 1]);
    desk.sees("logs billing/3", "instanceId=pod-3");
    let generation = desk.0.insight().groups()[0].generation;
    desk.types("consumer restart billing/3").waits(8.0);
    assert_eq!(desk.0.insight().groups()[0].generation, generation);
}

#[test]
fn added_members_inherit_only_a_fault_of_the_whole_group() {
    for (cut, has_joined) in [("billing", false), ("billing/2", true)] {
        let mut desk = billing("");
        desk.types(&format!("link cut {cut} *"));
        desk.types("deploy billing replicas=3").waits(5.0);
        let log = desk.reads("logs billing/3");
        assert_eq!(
            log.contains("Discovered group coordinator"),
            has_joined,
            "{log}"
        );
    }
}

#[test]
fn scaling_replays_after_a_rewind_and_from_a_saved_file() {
    let later = "[[timeline]]\nat = '20s'\ndo = 'deploy audit replicas=3'\n";
    let mut desk = billing(&format!("{AUDIT}{later}"));
    assert_eq!(
        desk.reads("kubectl get pods -o name | grep audit"),
        "pod/audit-1\n"
    );
    for line in [
        "deploy billing replicas=4",
        "producer clone shop",
        "deploy audit replicas=2",
        "link loss * * 5%",
        "consumer pause billing/4",
        "consumer restart billing",
        "deploy billing replicas=3",
    ] {
        desk.types(line).waits(3.0);
    }
    let end = desk.0.now();
    let digest = desk.0.digest();

    let folder = tempfile::tempdir().unwrap();
    let path = desk.0.save(Some(&folder.path().join("kept"))).unwrap();
    let saved = scenario::open(Source::Path(path), &Overrides::default()).unwrap();
    let mut saved = Session::open(saved, Memory::ForwardsOnly);
    let _ = saved.advance_to(end, u64::MAX);
    assert_eq!(saved.digest(), digest);

    desk.0.rewind_to(seconds(4.5));
    assert_eq!(desk.pods(), ready(2));
    let _ = desk.0.advance_to(end, u64::MAX);
    assert_eq!(desk.0.digest(), digest);
}

#[test]
fn an_operator_waits_for_new_members_but_not_for_a_stop() {
    let mut desk = Desk(open_text(&format!("{SHOP}{BILLING}"), Memory::ForwardsOnly));
    desk.0.set_mode(Mode::Operator);
    desk.waits(5.0)
        .types("kubectl scale deployment billing --replicas=2");
    assert_eq!(desk.waits(9.0).pods(), ready(1));
    assert_eq!(desk.waits(2.0).pods(), ready(2));
    desk.types("kubectl scale deployment billing --replicas=0");
    assert_eq!(desk.pods(), ready(0));
}

#[test]
fn invalid_or_excessive_scale_commands_are_rejected_with_the_reason() {
    let mut desk = billing("");
    for (line, part) in [
        (
            "kubectl scale deployment billing --replicas=99999",
            "at most 1000 members",
        ),
        (
            "kubectl scale deployment shop --replicas=2",
            "not supported",
        ),
        ("docker compose scale billing=many", "not SERVICE=REPLICAS"),
        (
            "docker compose stop --scale billing=1",
            "only `docker compose up`",
        ),
    ] {
        desk.is_refused(line, part);
    }
    let scale = "[[timeline]]\nat = '1s'\ndo = 'deploy billing replicas=3'\n";
    let text = rejection(&format!("{SHOP}{BILLING}{AUDIT}members = 9998\n{scale}"));
    assert!(text.contains("at most 10000 consumers"), "{text}");
}
