//! Tests the simulated logs through the `logs` command and pane. `tests/conformance/log_lines.rs`
//! compares their wording with real Kafka's.

use crossterm::event::KeyCode;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};

use crate::support::stage::{ENTER, SMALL, Stage};
use crate::support::{open_text, seconds};

/// Three brokers that are also controllers, both kinds of producer, and a group of two.
fn text(timeline: &[(u32, &str)]) -> String {
    let step = |(at, line): &(u32, &str)| format!("{{ at = \"{at}s\", do = \"{line}\" }}");
    format!(
        r#"
        scenario = {{ title = "logs", duration = "90s", start = "2024-02-29T23:59:50Z" }}
        cluster = {{ brokers = 3, controllers = [1, 2, 3] }}
        topic = [{{ name = "orders", partitions = 3, replication-factor = 3 }}]
        consumer = [{{ group = "readers", topic = "orders", members = 2 }}]
        timeline = [{}]
        [[producer]]
        name = "app"
        config.client.id = "a\u001b[2Jb"
        config.security.protocol = "SASL_PLAINTEXT"
        config.sasl.mechanism = "PLAIN"
        config.sasl.jaas.config = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="app" password="hunter2";'
        load = [{{ topic = "orders", rate = 50, key = {{ cycle = 30 }} }}]
        [[producer]]
        name = "native"
        client = "librdkafka"
        load = [{{ topic = "orders", rate = 50, key = {{ cycle = 30 }} }}]"#,
        timeline.iter().map(step).collect::<Vec<_>>().join(", ")
    )
}

fn open(timeline: &[(u32, &str)]) -> Session {
    open_text(&text(timeline), Memory::Snapshots)
}

fn run(timeline: &[(u32, &str)]) -> Session {
    let mut session = open(timeline);
    let _ = session.advance_to(session.end(), u64::MAX);
    session
}

#[track_caller]
fn assert_logs(session: &mut Session, name: &str, parts: &[&str]) {
    let log = session.command(&format!("logs {name}")).expect("a log");
    let mut rest = log.as_str();
    for part in parts {
        let found = rest.split_once(part);
        rest = found
            .unwrap_or_else(|| panic!("no {part:?}, in order, in\n{log}"))
            .1;
    }
}

#[test]
fn a_crash_shows_in_every_log_but_the_brokers_own() {
    let mut session = run(&[(20, "broker kill 1"), (50, "broker start 1")]);
    let own = session.command("logs 1").unwrap();
    assert!(
        !own.contains("[2024-03-01 00:00:1") && !own.contains("shut down"),
        "{own}"
    );
    let start = "[2024-03-01 00:00:40,000] INFO [BrokerServer id=1] Transition from SHUTDOWN";
    assert_logs(
        &mut session,
        "1",
        &[start, "no clean shutdown file", "Kafka Server started"],
    );
    let fenced = [
        "Becoming the active controller",
        "Fencing broker 1",
        "broker 1 to unfence",
    ];
    assert_logs(&mut session, "controller", &fenced);
    let leads = [
        "Connection to 1 was disconnected",
        "Previous leader Some(1)",
        "ISR updated",
    ];
    assert_logs(&mut session, "broker 2", &leads);
    assert_logs(
        &mut session,
        "app",
        &["Node 1 disconnected", "could not be established"],
    );
    assert_logs(
        &mut session,
        "native",
        &["|1709251210.", "Disconnected", "Connection refused"],
    );
    assert_logs(
        &mut session,
        "readers",
        &["readers/1 | ", "Node 1 disconnected"],
    );
}

#[test]
fn paused_and_crashed_processes_log_nothing() {
    for (fault, name) in [
        ("broker pause 2", "2"),
        ("producer pause app", "app"),
        ("producer crash app", "app"),
        ("producer pause native", "native"),
        ("producer crash native", "native"),
        ("consumer pause readers/1", "readers/1"),
        ("consumer crash readers/1", "readers/1"),
    ] {
        let mut session = open(&[(20, fault), (21, "broker kill 3"), (22, "disk full 2")]);
        let line = format!("logs {name}");
        let _ = session.advance_to(seconds(19.999), u64::MAX);
        let before = session.command(&line).unwrap();
        let _ = session.advance_to(session.end(), u64::MAX);
        assert_eq!(session.command(&line).unwrap(), before, "{fault}");
    }
}

#[test]
fn a_cut_link_shows_only_as_timeouts() {
    let mut session = run(&[(20, "link cut app 2"), (20, "link cut 1 3")]);
    assert_logs(
        &mut session,
        "app",
        &["node 2 due to request timeout", "REQUEST_TIMED_OUT"],
    );
    assert_logs(
        &mut session,
        "1",
        &["Shrinking ISR from 1,2,3 to 1,2", "ISR updated to 1,2 "],
    );
    assert_eq!(
        session.command("logs all | grep -i link").unwrap(),
        "-- no lines --\n"
    );
}

#[test]
fn a_rebalance_shows_at_the_coordinator_and_at_the_members() {
    let mut session = run(&[(20, "consumer crash readers/2")]);
    let expiry = [
        "in group readers has failed",
        "heartbeat expiration",
        "with 1 members",
    ];
    assert_logs(&mut session, "all", &expiry);
    let rejoin = [
        "already rebalancing",
        "Revoke",
        "assigned partitions: [orders-0, orders-1, orders-2]",
    ];
    assert_logs(&mut session, "readers/1", &rejoin);
}

#[test]
fn a_failed_login_shows_neither_secrets_nor_control_characters() {
    let mut session = run(&[(20, "credentials expire *"), (21, "link reset app 1")]);
    assert_logs(
        &mut session,
        "app",
        &["clientId=a\\u{1b}[2Jb", "failed authentication due to"],
    );
    assert_logs(
        &mut session,
        "1",
        &["Failed authentication with", "Invalid username"],
    );
    let all = session.command("logs all").unwrap();
    assert!(!all.contains("hunter2") && !all.contains('\u{1b}'));
}

#[test]
fn library_incidents_leave_the_lines_that_operators_search_for() {
    for (name, part) in [
        ("disk-full", "No space left on device"),
        ("unclean", "UNCLEAN partition change"),
        ("min-isr", "NotEnoughReplicasException"),
        ("zombie", "Transiting to fatal error state"),
        ("zombie-librdkafka", "|FATAL|"),
        ("txn-timeout", "Completed rollback of ongoing transaction"),
        ("acl-removed", "is Denied operation = WRITE"),
        ("poll-interval", "consumer poll timeout has expired"),
        ("dead-leader", "TimeoutException: Expiring"),
    ] {
        let loaded = scenario::open(Source::Embedded(name.to_owned()), &Overrides::default());
        let mut session = Session::open(loaded.unwrap(), Memory::ForwardsOnly);
        let _ = session.advance_to(session.end(), u64::MAX);
        assert_logs(&mut session, &format!("all | grep '{part}'"), &[part]);
    }
}

#[test]
fn logs_do_not_depend_on_slicing_rewinding_or_reading() {
    let timeline = [
        (20, "broker restart 1"),
        (40, "broker pause 2"),
        (60, "broker resume 2"),
    ];
    let mut whole = run(&timeline);
    let mut sliced = open(&timeline);
    for step in 1..=1_300 {
        let _ = sliced.advance_to(seconds(f64::from(step) * 0.0371), 7);
    }
    let _ = sliced.advance_to(seconds(50.0), u64::MAX);
    let earlier = sliced.command("logs all").unwrap();
    let _ = sliced.advance_to(sliced.end(), u64::MAX);
    assert_eq!(sliced.command("logs all"), whole.command("logs all"));
    assert_eq!(sliced.digest(), whole.digest());
    whole.rewind_to(seconds(50.0));
    assert_eq!(whole.command("logs all").unwrap(), earlier);
}

#[test]
fn the_logs_command_accepts_process_names_and_tail_and_rejects_bad_arguments() {
    let mut session = run(&[(20, "broker restart 2")]);
    let mut output = |line: &str| session.command(line).map_err(|it| it.to_string());
    let whole = output("logs 2").unwrap();
    assert_eq!(output("logs broker 2").unwrap(), whole);
    assert_eq!(output("logs broker-2").unwrap(), whole);
    let tail = output("logs 2 --tail 3").unwrap();
    assert!(tail.lines().count() == 3 && whole.ends_with(&tail));
    assert!(
        output("logs | grep native")
            .unwrap()
            .contains("librdkafka producer")
    );
    assert!(
        output("logs reader")
            .unwrap_err()
            .contains("did you mean `readers`?")
    );
    assert!(
        output("logs broker 9")
            .unwrap_err()
            .contains("no process named `broker 9`")
    );
    assert!(
        output("logs 2 --tail")
            .unwrap_err()
            .contains("requires a number")
    );
    assert!(
        output("logs 2 --since")
            .unwrap_err()
            .contains("unknown option")
    );
}

fn command(stage: Stage, line: &str) -> Stage {
    stage.type_in(&format!(":{line}")).press(&[ENTER])
}

#[test]
fn the_pane_follows_holds_filters_and_rewinds() {
    let stage = Stage::new("dead-leader", SMALL).at(30.0);
    let stage = stage.type_in(":logs -f tr").press(&[KeyCode::Tab, ENTER]);
    let stage = stage
        .shows("trips, following")
        .shows("could not be established");
    let stage = stage
        .press(&[KeyCode::Up])
        .shows("held at 00:00:30")
        .at(140.0)
        .lacks("Expiring");
    let stage = stage
        .press(&[KeyCode::Down])
        .shows("following")
        .shows("Expiring");
    let stage = stage
        .type_in("/fencing")
        .press(&[ENTER])
        .shows("no matching lines");
    let stage = stage
        .type_in("l")
        .shows("all, following")
        .shows("Fencing broker 1");
    command(stage, "goto 5s").lacks("Fencing broker 1");
}

#[test]
fn each_branch_of_a_fork_has_its_own_logs() {
    let stage = Stage::new("dead-leader", SMALL).at(1.0).type_in("F");
    let stage = command(command(stage, "broker stop 2"), "logs 2 -f");
    let mut stage = stage.shows("controlled shutdown.");
    let other = stage.run.other.as_mut().unwrap();
    assert!(
        !other
            .command("logs 2")
            .unwrap()
            .contains("controlled shutdown")
    );
}

#[test]
fn clients_log_their_library_version_and_settings() {
    let mut session = open(&[]);
    let _ = session.advance_to(seconds(1.0), u64::MAX);
    let producer = [
        "INFO ProducerConfig values: \n\tacks = -1\n\tbatch.size = 16384\n",
        "\tbootstrap.servers = [bootstrap:9092]\n",
        "\tclient.id = a\\u{1b}[2Jb\n",
        "\tlinger.ms = 5\n",
        "\tsasl.jaas.config = [hidden]\n",
        "\tsasl.mechanism = PLAIN\n",
        "\n (org.apache.kafka.common.config.AbstractConfig)\n",
        "Kafka version: 4.",
    ];
    assert_logs(&mut session, "app", &producer);
    let consumer = [
        "ConsumerConfig values",
        "\tgroup.id = readers\n",
        "Kafka version: 4.",
    ];
    assert_logs(&mut session, "readers/2", &consumer);
    assert_logs(&mut session, "native", &["librdkafka version 2.16.0"]);
    let found = session.command("kubectl logs app | grep -A5 'ProducerConfig values'");
    assert_eq!(found.unwrap().lines().count(), 6);
    let tail = session.command("logs app --tail 20").unwrap();
    assert_eq!(tail.lines().count(), 20);
}

#[test]
fn each_start_logs_the_settings_of_its_time() {
    let mut session = run(&[
        (10, "deploy app linger.ms=70 acks=1 callback-time=1ms"),
        (10, "deploy native linger.ms=80"),
        (10, "deploy readers max.poll.records=7"),
        (30, "producer restart app"),
        (50, "rollback app"),
    ]);
    let lingers = session.command("logs app | grep linger.ms").unwrap();
    let expected = [5, 70, 70, 5].map(|it| format!("\tlinger.ms = {it}\n"));
    assert_eq!(lingers, expected.concat());
    let idempotence = ["true", "false", "false", "true"].map(|it| format!("idempotence = {it}"));
    assert_logs(
        &mut session,
        "app",
        &idempotence.each_ref().map(String::as_str),
    );
    assert_logs(
        &mut session,
        "native",
        &["9092} (application)", "linger.ms=80}"],
    );
    let records = ["max.poll.records = 500\n", "max.poll.records = 7\n"];
    assert_logs(&mut session, "readers/1", &records);
    assert!(
        !session
            .command("logs all")
            .unwrap()
            .contains("callback-time")
    );
}

#[test]
fn the_pane_shows_only_the_heading_of_the_settings() {
    let stage = command(Stage::new("dead-leader", SMALL).at(1.0), "logs trips -f");
    stage
        .shows("ProducerConfig values")
        .lacks("value.serializer");
}

#[test]
fn many_clients_do_not_displace_other_lines() {
    let mut session = run(&[
        (5, "link reset app 1"),
        (85, "deploy app records-per-client=1"),
    ]);
    let log = session.command("logs app").unwrap();
    let count = |part| log.matches(part).count();
    assert!(count("ProducerConfig values") > count("\tacks = ") && count("\tacks = ") > 0);
    assert!(log.contains("omitted") && log.contains("Node 1 disconnected"));
}

fn variant(number: u32, timeline: &[(u32, &str)]) -> Session {
    let rehearsal = format!("rehearsal = {{ briefing = 'b', cause = 'c', variant = {number} }}");
    open_text(
        &format!("{rehearsal}\n{}", text(timeline)),
        Memory::Snapshots,
    )
}

#[test]
fn routine_lines_depend_on_neither_slicing_nor_rewinding_and_change_no_digest() {
    let mut plain = variant(0, &[]);
    let mut whole = variant(1, &[]);
    let mut sliced = variant(1, &[]);
    for step in 1..=1_000 {
        let _ = sliced.advance_to(seconds(f64::from(step) * 0.0371), 7);
    }
    let _ = sliced.advance_to(seconds(50.0), u64::MAX);
    let earlier = sliced.command("logs all").unwrap();
    for session in [&mut plain, &mut whole, &mut sliced] {
        let _ = session.advance_to(session.end(), u64::MAX);
    }
    assert_eq!(whole.digest(), plain.digest());
    let all = whole.command("logs all").unwrap();
    assert_eq!(sliced.command("logs all").unwrap(), all);
    let quiet = plain.command("logs all").unwrap();
    for part in [
        "controller events",
        "no open connection",
        "liveness",
        "Reading orders-",
    ] {
        assert!(all.contains(part) && !quiet.contains(part), "{part}");
    }
    whole.rewind_to(seconds(50.0));
    assert_eq!(whole.command("logs all").unwrap(), earlier);
    let _ = whole.advance_to(whole.end(), u64::MAX);
    assert_eq!(whole.command("logs all").unwrap(), all);
}

#[test]
fn routine_lines_stop_with_their_process() {
    let faults = [
        (22, "broker pause 2"),
        (22, "broker kill 3"),
        (20, "producer pause app"),
        (20, "producer crash native"),
        (20, "consumer pause readers/1"),
        (20, "consumer crash readers/2"),
    ];
    let mut session = variant(1, &faults);
    let mut read_at = |at| {
        let _ = session.advance_to(seconds(at), u64::MAX);
        ["2", "3", "app", "native", "readers"].map(|it| session.command(&format!("logs {it}")))
    };
    assert_eq!(read_at(23.0), read_at(90.0));
    // Without a majority there is no active controller.
    assert!(
        !session
            .command("logs controller")
            .unwrap()
            .contains("controller events")
    );
}
