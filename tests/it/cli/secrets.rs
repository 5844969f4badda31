//! Tests that no report, trace, recording, error or saved file holds a secret. `Sandbox::run`
//! checks both streams of every command.

use kdrill::session::{Memory, Session};

use crate::support::sandbox::{SECRET, Sandbox};
use crate::support::stage::{ENTER, MEDIUM, Stage};

const SCENARIO: &str = r#"extends = "base.toml"
# config.ssl.key.password = "S3CRET"
producer = [{ name = "p", config = { "our.pin" = "S3CRET" } }]
victory = [{ metric = "ledger.records-failed", equals = 1 }]
[rehearsal]
briefing = "b"
cause = "c"
solution = ["at 1s set producer p ssl.key.password=S3CRET"]
[[timeline]]
at = "1s"
do = "set producer p 'sasl.jaas.config=a.B required password=S3CRET;'"
"#;

#[test]
fn reports_traces_recordings_and_debriefs_hide_secrets() {
    let sandbox = Sandbox::of("import");
    sandbox.write("s.toml", SCENARIO);
    for line in [
        "check s.toml",
        "run s.toml",
        "run s.toml --format json",
        "run s.toml --trace -",
        "s.toml --plain",
        "record s.toml --fps 5",
        "shot s.toml --at 2s --pane events --size 200x60",
    ] {
        sandbox.run(line, 0).has("[hidden]");
    }
    sandbox
        .pipe(
            "at 2s broker config 1 listener.name.a.ssl.key.password=S3CRET",
            "rehearse s.toml --script -",
            1,
        )
        .has("listener.name.a.ssl.key.password=");
    for set in [
        "producer.p.config.our.pin=S3CRET",
        "producer.p.config.sasl.jaas.config=S3CRET",
        r#"producer.p.config={pin="S3CRET"}"#,
    ] {
        sandbox
            .run(
                &format!("diff base.toml --b '{set}' --b scenario.duration=2s --format json"),
                1,
            )
            .has("[hidden]");
    }
}

#[test]
fn errors_hide_secrets() {
    let sandbox = Sandbox::of("import");
    for text in [
        r"ssl.key.password=S3CRET\user",
        "acks=1\\\npin=S3CRET",
        "{\"acks\": 9, \"pin\": \"S3CRET\"}",
        "{\"pin\": S3CRET",
        "a:\n  b: \"S3CRET",
    ] {
        sandbox.pipe(text, "lint -", 2);
    }
    for command in [
        "set producer p ssl.key.password S3CRET",
        "set producer p ssl.key.password:S3CRET",
        "set producer p pin=a S3CRET",
        "topic config t pin=S3CRET",
        "pin=S3CRET",
        "broker kill pin=S3CRET",
        "kafka-configs.sh --alter --broker 1 --add-config ssl.key.password=a,S3CRET",
        "kafka-configs.sh --alter --user u --add-config SCRAM-SHA-256=[password=S3CRET]",
    ] {
        sandbox.write(
            "s.toml",
            format!("extends = 'base.toml'\ntimeline = [{{ at = '1s', do = '{command}' }}]"),
        );
        sandbox.run("check s.toml", 2);
    }
}

#[test]
fn a_saved_session_holds_no_secret_even_where_it_copies_the_scenario() {
    let sandbox = Sandbox::of("import");
    sandbox.write("s.toml", SCENARIO);
    let mut session = Session::open(
        sandbox.open(
            "s.toml",
            &["producer.p.config.ssl.keystore.password=S3CRET"],
        ),
        Memory::Snapshots,
    );
    session
        .command("set producer p ssl.key.password=S3CRET")
        .unwrap();
    for name in ["extending.toml", "copying.toml"] {
        session.save(Some(&sandbox.path(name))).unwrap();
        assert!(
            !sandbox.read(name).contains(SECRET),
            "{}",
            sandbox.read(name)
        );
        sandbox.write("s.toml", "");
    }
}

#[test]
fn the_prompt_does_not_echo_a_secret() {
    Stage::new("full-buffer", MEDIUM)
        .type_in(":set producer trips ssl.key.password=S3CRET")
        .shows("ssl.key.password=******")
        .press(&[ENTER])
        .lacks(SECRET);
}
