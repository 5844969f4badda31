//! Tests of simulated broker and client logs: export to files, and retention in memory.

use std::fs;
use std::path::Path;

use crate::logs::export::Export;
use crate::scenario::{self, Overrides, Source};
use crate::session::{Memory, Session};
use crate::sim::fact::log_event::Process;
use crate::sim::ids::ProducerIndex;

/// The only broker is dead from 1 s, and the producers keep reconnecting.
fn open(names: &[&str]) -> Session {
    let producer = |name| {
        format!(
            "{{ name = \"{name}\", config.reconnect.backoff.max.ms = 50, \
             config.retry.backoff.ms = 20, config.retry.backoff.max.ms = 20, \
             load = [{{ topic = \"orders\", rate = 1 }}] }}"
        )
    };
    let text = format!(
        r#"
        scenario = {{ title = "outage", duration = "200s" }}
        cluster = {{ brokers = 1 }}
        topic = [{{ name = "orders", partitions = 1, replication-factor = 1 }}]
        producer = [{}]
        timeline = [{{ at = "1s", do = "broker kill 1" }}]"#,
        names.iter().map(producer).collect::<Vec<_>>().join(", ")
    );
    let source = Source::Text {
        name: "outage".to_owned(),
        text,
    };
    let loaded = scenario::open(source, &Overrides::default()).expect("a valid scenario");
    Session::open(loaded, Memory::ForwardsOnly)
}

fn export(session: &mut Session, directory: &Path) {
    let mut export = Export::create(directory, session.simulation(), &[]).unwrap();
    let _ = session.advance_observing(session.end(), u64::MAX, &mut |session, batch| {
        export.observe(batch, session.simulation()).unwrap();
    });
    export.commit().unwrap();
}

#[test]
fn a_file_is_complete_although_the_session_keeps_a_tail() {
    let mut session = open(&["app"]);
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("producer-app.log");
    fs::write(&path, "an earlier run\n").unwrap();
    export(&mut session, directory.path());
    let (kept, dropped) = session.logs.counts(Process::Producer(ProducerIndex(0)));
    assert!(
        kept == 2_000 && dropped > 0,
        "{kept} kept, {dropped} dropped"
    );

    let file = fs::read_to_string(path).unwrap();
    let printed = session.command("logs app").unwrap();
    let (notice, tail) = printed.split_once('\n').unwrap();
    assert!(notice.contains("older lines are omitted"), "{notice}");
    // The settings are printed although later entries are dropped.
    let (start, tail) = tail.split_at(tail.find("\n[2026-01-01 00:01").unwrap());
    assert!(start.contains("\tretry.backoff.ms = 20\n"), "{start}");
    assert!(file.contains(start) && file.ends_with(tail));
    assert!(file.len() > printed.len());
}

#[test]
fn names_that_differ_only_in_case_get_their_own_files() {
    let session = open(&["app", "App"]);
    let directory = tempfile::tempdir().unwrap();
    let export = Export::create(directory.path(), session.simulation(), &[]);
    export.unwrap().commit().unwrap();
    let files = fs::read_dir(directory.path()).unwrap();
    let mut names: Vec<_> = files.map(|it| it.unwrap().file_name()).collect();
    names.sort();
    assert_eq!(
        names,
        [
            "broker-1.log",
            "controller.log",
            "producer-app.log",
            "producer-app~1.log"
        ]
    );
}

#[test]
fn inputs_and_the_targets_of_links_are_never_overwritten() {
    let mut session = open(&["app"]);
    let directory = tempfile::tempdir().unwrap();
    let input = directory.path().join("keys.txt");
    fs::write(&input, "keys").unwrap();
    fs::hard_link(&input, directory.path().join("producer-app.log")).unwrap();
    let inputs = [input.clone()];
    let refused = Export::create(directory.path(), session.simulation(), &inputs);
    assert!(refused.unwrap_err().to_string().contains("also an input"));
    assert!(!directory.path().join("controller.log").exists());

    export(&mut session, directory.path());
    assert_eq!(fs::read_to_string(input).unwrap(), "keys");
}

#[test]
fn a_clone_shares_every_entry() {
    let mut session = open(&["app"]);
    let _ = session.advance_to(session.end(), u64::MAX);
    assert!(session.logs.bytes_copied() > 100_000);
    let clone = session.logs.clone();
    assert!(clone.bytes_copied() < 100);
}
