//! Tests `deploy`, which restarts a client with new client and application settings.

use kdrill::command::complete;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::view::ProcessState;

use super::{BILLING, Desk, SHOP};
use crate::support::{assert_kept, open_text, rejection, seconds};

const RDKAFKA: &str = "client = 'librdkafka'\n";

/// One second into a scenario, with the keys that only `scenario::open` keeps.
fn desk(text: &str) -> Desk {
    let mut desk = Desk(open_text(text, Memory::Snapshots));
    desk.waits(1.0);
    desk
}

fn shop(more: &str) -> Desk {
    desk(&format!("{SHOP}{more}"))
}

fn acknowledged_in(desk: &mut Desk, seconds: f64) -> u64 {
    let before = desk.tally("shop").acknowledged();
    desk.waits(seconds).tally("shop").acknowledged() - before
}

#[test]
fn a_deploy_flushes_the_buffer_that_a_restart_loses() {
    for client in ["", RDKAFKA] {
        let more = format!("{client}config.linger.ms = 20000\nconfig.batch.size = 1000000\n");
        let mut deployed = shop(&more);
        let mut restarted = shop(&more);
        deployed.types("deploy shop linger.ms=20001").waits(3.0);
        restarted.types("producer restart shop").waits(3.0);
        // One second at 100 records/s was buffered; the last may be due at the deploy itself.
        let flushed = deployed.tally("shop").acknowledged();
        assert!((99..=100).contains(&flushed), "{client}: {flushed}");
        assert_eq!(restarted.tally("shop").acknowledged(), 0);
        assert_kept(&deployed.0);
    }
}

#[test]
fn a_process_that_cannot_flush_is_killed_after_30_seconds() {
    let mut desk = shop("");
    desk.types("link cut shop *").waits(1.0);
    desk.types("deploy shop linger.ms=1").waits(29.0);
    let exits = |desk: &mut Desk| desk.reads("logs shop").matches("Kafka version").count();
    assert_eq!(exits(&mut desk), 1);
    assert_eq!(exits(desk.waits(2.0)), 2);
    assert_kept(&desk.0);
}

#[test]
fn settings_are_validated_together_and_against_earlier_changes() {
    let mut desk = shop("config.enable.idempotence = true\n");
    desk.is_refused("deploy shop acks=1", "ConfigException");
    desk.types("deploy shop acks=1 enable.idempotence=false");
    desk.types("set producer shop acks=0");
    desk.is_refused("deploy shop enable.idempotence=true", "ConfigException");
    desk.types("deploy shop enable.idempotence=true acks=");
}

#[test]
fn invalid_deploy_commands_are_rejected_with_the_reason() {
    let mut desk = shop(BILLING);
    for (line, part) in [
        ("deploy", "is missing"),
        ("deploy shops acks=1", "unknown producer or consumer group"),
        ("deploy shop acks", "not KEY=VALUE"),
        ("deploy shop lingr.ms=1", "unknown setting"),
        ("deploy shop members=1", "unknown setting"),
        ("deploy shop acks=1 acks=0", "twice"),
        ("deploy shop callback-time=soon", "invalid callback-time"),
        (
            "deploy shop transactional.id=t",
            "does not use transactions",
        ),
        ("deploy billing rate=0", "more than 0"),
        ("deploy billing members=1001", "at most 1000 members"),
        ("deploy billing group.id=other", "cannot change"),
        ("deploy billing group.instance.id=a/b", "invalid"),
        ("deploy billing session.timeout.ms=10", "eartbeat"),
    ] {
        desk.is_refused(line, part);
    }
    let timeline = "[[timeline]]\nat = '5s'\ndo = 'deploy shop acks=7'\n";
    assert!(rejection(&format!("{SHOP}{timeline}")).contains("ConfigException"));
}

#[test]
fn a_new_transactional_id_ends_the_fencing_and_tools_know_it() {
    let text = SHOP.replace("rate =", "transaction = { records = 10 }, rate =");
    for client in ["", RDKAFKA] {
        for verb in ["deploy", "set producer"] {
            let mut desk = desk(&format!("{text}{client}config.transactional.id = 'shop-0'"));
            desk.types("producer clone shop").waits(5.0);
            desk.types(&format!("{verb} shop transactional.id=shop-1"));
            desk.waits(5.0).sees("kafka-transactions.sh list", "shop-1");
            let mut states = desk.0.insight().producers().iter();
            assert!(states.all(|it| it.state == ProcessState::Running));
            desk.is_refused("deploy shop transactional.id=", "uses transactions");
            desk.types("coordinator kill shop-1");
        }
    }
}

#[test]
fn the_application_changes_its_rate_and_callback() {
    let mut desk = shop("");
    desk.types("deploy shop rate=1000").waits(2.0);
    // A linger of 5 ms holds back 5 records at each end.
    assert!((990..=1_010).contains(&acknowledged_in(&mut desk, 1.0)));
    desk.types("deploy shop callback-time=10ms").waits(2.0);
    // 100 callbacks a second, of batches of at most 16384 / 200 records.
    assert!(acknowledged_in(&mut desk, 10.0) <= 1_000 + 3 * 82);
    desk.types("deploy shop callback-time=").waits(33.0);
    assert!((990..=1_010).contains(&acknowledged_in(&mut desk, 1.0)));
}

#[test]
fn all_instances_stop_creating_clients() {
    let text = SHOP.replace("rate = 100", "records-per-client = 1, rate = 2");
    let mut desk = desk(&format!("{text}count = 2\n"));
    let clients = |desk: &mut Desk| desk.reads("logs shop-2").matches("Kafka version").count();
    desk.types("deploy shop records-per-client=").waits(1.0);
    let before = clients(&mut desk);
    assert_eq!(clients(desk.waits(3.0)), before);
    desk.types("deploy shop records-per-client=1").waits(3.0);
    assert!(clients(&mut desk) > before + 1);
}

#[test]
fn a_partitioner_that_is_set_before_the_start_applies() {
    let late = format!("{RDKAFKA}start = '3s'\n");
    let offsets = |desk: &mut Desk| desk.waits(9.0).reads("kafka-get-offsets.sh --topic events");
    let configured = offsets(&mut shop(&format!("{late}config.partitioner = 'murmur2'")));
    assert_ne!(offsets(&mut shop(&late)), configured);
    for verb in ["deploy", "set producer"] {
        let line = format!("{verb} shop partitioner=murmur2");
        assert_eq!(offsets(shop(&late).types(&line)), configured);
    }
}

#[test]
fn a_group_scales_and_takes_new_settings() {
    let mut desk = shop(&format!("{BILLING}members = 3\n"));
    let members = |desk: &mut Desk, id: &str| {
        let line = "kafka-consumer-groups.sh --describe --group billing --members";
        let text = desk.waits(12.0).reads(line);
        text.lines().filter(|line| line.contains(id)).count()
    };
    assert_eq!(members(&mut desk, "consumer-billing"), 3);
    desk.types("deploy billing members=2 client.id=second");
    assert_eq!(members(&mut desk, "second"), 2);
    desk.types("deploy billing client.id=third");
    assert_eq!(members(&mut desk, "third"), 2);
    desk.types("deploy billing members=3 client.id= group.instance.id=pod");
    assert_eq!(members(&mut desk, "consumer-billing-pod-"), 3);
}

#[test]
fn deploys_replay_after_a_rewind_and_from_a_saved_file_without_secrets() {
    let mut desk = shop(&format!("config.enable.idempotence = true\n{BILLING}"));
    let reply = desk.reads("deploy shop ssl.key.password=S3CRET enable.idempotence=false rate=50");
    assert!(
        !reply.contains("S3CRET") && reply.contains("rate=50"),
        "{reply}"
    );
    desk.waits(2.0).types("set producer shop acks=1").waits(2.0);
    desk.types("deploy billing rate=20").waits(9.0);
    let end = desk.0.now();
    let digest = desk.0.digest();

    let folder = tempfile::tempdir().unwrap();
    let path = desk.0.save(Some(&folder.path().join("kept"))).unwrap();
    assert!(!std::fs::read_to_string(&path).unwrap().contains("S3CRET"));
    let saved = scenario::open(Source::Path(path), &Overrides::default()).unwrap();
    let mut saved = Session::open(saved, Memory::ForwardsOnly);
    let _ = saved.advance_to(end, u64::MAX);
    assert_eq!(saved.digest(), digest);

    desk.0.rewind_to(seconds(0.5));
    desk.is_refused("deploy shop acks=1", "ConfigException");
    let _ = desk.0.advance_to(end, u64::MAX);
    assert_eq!(desk.0.digest(), digest);
}

#[test]
fn completion_offers_client_and_application_keys() {
    let desk = shop(BILLING);
    let first = |line: &str| complete(line, line.len(), desk.0.names())[0].text.clone();
    assert_eq!(first("deploy bi"), "billing");
    assert_eq!(first("deploy shop acks=1 callb"), "callback-time=");
    assert_eq!(first("deploy billing max.poll.r"), "max.poll.records=");
}
