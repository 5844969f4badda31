//! Tests that a rehearsal attempt played at the console can be saved, and that `kdrill record`
//! replays it with the same result.

use crossterm::event::{KeyCode, KeyEvent};

use super::*;
use crate::app::options::parse;
use crate::app::placement::open_rehearsal;
use crate::os::interrupt::{self, Interrupted};
use crate::scenario::Source;
use crate::tui::state::front_end::Origin;
use crate::tui::state::msg::Msg;
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::Settings;
use crate::tui::{Patience, Run};

const INCIDENT: &str = r#"
scenario = { format = 1, title = "A password expires", duration = "90s" }
cluster = { brokers = 1, config.connections.max.reauth.ms = 2000 }
topic = [{ name = "orders", partitions = 1, replication-factor = 1 }]
timeline = [{ at = "3s", do = "credentials expire User:shop" }]
step = [{ say = "Read the log.", require = "logs shop", hints = ["Try `logs shop`."] }]
rehearsal = { briefing = "b", cause = "c", diagnosis = "credentials-expired" }

[[producer]]
name = "shop"
config = { "security.protocol" = "SASL_SSL", "sasl.mechanism" = "SCRAM-SHA-512" }
load = [{ topic = "orders", rate = 2 }]

[[alert]]
name = "Stalled"
metric = "producer.shop.kdrill-longest-wait-ms"
above = 3000

[[victory]]
metric = "producer.shop.kdrill-records-acked"
increase-over = "2s"
above = 0
for = "10s"
"#;
const ALTER: &str = "kafka-configs.sh --alter --entity-type users --entity-name shop --add-config";
const RENEW: &str = "credentials renew User:shop";
const WAIT: &str = "wait 10m";
const DIAGNOSE: &str = "diagnose credentials-expired";

/// An operator at the console, in a folder with the incident.
struct Operator {
    folder: tempfile::TempDir,
    run: Run,
}

impl Operator {
    fn on_call() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("incident.toml");
        std::fs::write(&file, INCIDENT).unwrap();
        let scenario = open_rehearsal(&Source::Path(file), None, &[]).unwrap();
        let session = begin(&scenario, Some(Mode::Operator)).unwrap();
        let mut run = Run::new(
            session,
            Settings::default(),
            Speed::REAL,
            Origin::CommandLine,
        );
        run.open_console();
        run.patience = Patience::Whole;
        Self { folder, run }
    }

    fn enter(&mut self, inputs: &[&str]) {
        for input in inputs {
            let enter = KeyEvent::from(KeyCode::Enter);
            for msg in [Msg::OpenPrompt, Msg::Paste((*input).to_owned())] {
                self.run.handle(msg, &|_| Err(String::new()));
            }
            let accept = self.run.input_of(&enter).unwrap();
            self.run.handle(accept, &|_| Err(String::new()));
        }
    }

    /// Leaves the screen, and returns the saved attempt, which must be a win.
    fn saved_win(&mut self) -> String {
        let review = self.run.debrief().unwrap();
        let script = self.run.session.attempt_script(&review);
        assert_eq!(review.verdict, "won", "{script}");
        assert_eq!(ResultNote::find(&script), Some(ResultNote::of(&review)));
        script
    }

    fn record(&self, script: &str) -> Exit {
        let path = |name| self.folder.path().join(name);
        std::fs::write(path("attempt.txt"), script).unwrap();
        let [incident, script, output] = ["incident.toml", "attempt.txt", "attempt.cast"]
            .map(|it| path(it).display().to_string());
        let words = [
            &incident, "--size", "80x24", "--script", &script, "-o", &output,
        ];
        let mut args: RecordArgs = parse(&words).unwrap();
        // Fewer frames than the flag allows keep the test short.
        args.fps.value = 1;
        args.run().unwrap()
    }
}

/// Wins with these inputs, checks that the recording has the same result, and returns the script.
fn replayed(inputs: &[&str]) -> String {
    let mut operator = Operator::on_call();
    operator.enter(inputs);
    operator.enter(&[WAIT, DIAGNOSE]);
    let script = operator.saved_win();
    assert_eq!(operator.record(&script), Exit::Held, "{script}");
    script
}

#[test]
fn inputs_that_change_only_the_shell_are_replayed() {
    for inputs in [
        &["export U=shop", "credentials renew User:$U"][..],
        &[
            "fix() {\ncredentials renew $1\n}",
            "alias f=fix",
            "f User:shop",
        ],
        &[
            "cat > user <<EOF\nshop\nEOF",
            "credentials renew User:$(cat user)",
        ],
        &["U=shop; no-such-command", "credentials renew User:$U"],
        &[
            "no-such-command",
            "[ $? = 0 ] || credentials renew User:shop",
        ],
        &["ack", "hint", "logs shop -f", RENEW],
        &[
            RENEW,
            WAIT,
            "CAUSE=credentials-expired",
            "hint",
            "diagnose $CAUSE",
        ],
    ] {
        replayed(inputs);
    }
}

#[test]
fn only_passwords_are_masked_and_the_replay_wins() {
    for (before, list) in [
        (
            "true",
            "'SCRAM-SHA-256=[password=zq7a],SCRAM-SHA-512=[password=zq7b]'",
        ),
        ("true", "SCRAM-SHA-512=[password=zq7,zq7,iterations=8192]"),
        ("export P=zq7abc", r#""SCRAM-SHA-512=[password=$P]""#),
        (
            "a=zq7abc; b=zq7def",
            r#""SCRAM-SHA-512=[password=$a-${b}]""#,
        ),
        (r#"P="zq7'zq7""#, r#""SCRAM-SHA-512=[password=$P]""#),
        (
            "echo zq7abc > f; PW=$(cat f | head -1)",
            "SCRAM-SHA-512=[password=$PW]",
        ),
        ("C='SCRAM-SHA-512=[password=zq7abc]'", "$C"),
        ("true", "'SCRAM-SHA-512=[password=password]'"),
        ("true", "'SCRAM-SHA-512=[password=kafka]'"),
    ] {
        let script = replayed(&[before, &format!("{ALTER} {list}")]);
        assert!(!script.contains("zq7"), "{script}");
        assert!(!script.contains("=password]") && !script.contains("=kafka]"));
    }
}

#[test]
fn commands_after_an_interruption_or_the_debrief_are_not_saved() {
    let mut operator = Operator::on_call();
    let supervision = interrupt::supervise(|_| Err(Interrupted));
    operator.enter(&[&format!("{RENEW}; sleep 5; broker stop 1")]);
    drop(supervision);
    operator.enter(&[WAIT, "give-up", DIAGNOSE]);
    let script = operator.saved_win();
    assert!(!script.contains("broker stop") && !script.contains(DIAGNOSE));
    assert_eq!(operator.record(&script), Exit::Held, "{script}");
}

#[test]
fn a_recording_fails_only_if_it_differs_from_the_saved_result() {
    let mut operator = Operator::on_call();
    operator.enter(&[RENEW, WAIT, DIAGNOSE]);
    let script = operator.saved_win();
    let without = |parts: &[&str]| -> String {
        let is_kept = |line: &&str| !parts.iter().any(|part| line.contains(part));
        script.split_inclusive('\n').filter(is_kept).collect()
    };
    // Another verdict, and another score.
    assert_eq!(operator.record(&without(&[RENEW])), Exit::Failed);
    assert_eq!(operator.record(&without(&[DIAGNOSE])), Exit::Failed);
    assert_eq!(operator.record(&without(&[RENEW, "# result"])), Exit::Held);
}
