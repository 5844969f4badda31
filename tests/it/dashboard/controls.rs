//! Tests the dashboard's producer controls, what-ifs and action menu through key presses.

use std::time::Duration;

use crossterm::event::KeyCode::{self, Char, Down, End, Enter, Esc, Home, Left, Right, Tab, Up};
use kdrill::scenario::{Overrides, Source, open};
use kdrill::session::{Memory, Session};
use kdrill::tui::state::front_end::ControlSet;
use kdrill::tui::state::msg::Msg;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::theme::{Charset, Colors};

use crate::support::stage::Stage;
use crate::support::{seconds, written};

fn stage(name: &str, at: f64) -> Stage {
    Stage::new(name, (120, 36)).at(at)
}

fn of_text(text: &str, at: f64) -> Stage {
    let settings = Settings::new(Colors::True, Charset::Unicode);
    Stage::of(written(text), (120, 36), settings).at(at)
}

trait Keys {
    fn command(self, line: &str) -> Self;
    /// Selects the first row of a dialog that matches.
    fn find(self, text: &str) -> Self;
}

impl Keys for Stage {
    fn command(self, line: &str) -> Self {
        self.type_in(&format!(":{line}")).press(&[Enter])
    }

    fn find(self, text: &str) -> Self {
        self.type_in(&format!("/{text}")).press(&[Enter])
    }
}

/// The digest of a library scenario with these `--set` values and timed commands.
fn digest(name: &str, sets: &[&str], commands: &[(f64, &str)], until: f64) -> u64 {
    let overrides = Overrides {
        set: sets.iter().map(|&it| it.to_owned()).collect(),
        ..Overrides::default()
    };
    let scenario = open(Source::Embedded(name.to_owned()), &overrides).expect("valid");
    let mut session = Session::open(scenario, Memory::ForwardsOnly);
    for &(at, line) in commands {
        let _reached = session.advance_to(seconds(at), u64::MAX);
        session.command(line).expect("accepted");
    }
    let _reached = session.advance_to(seconds(until), u64::MAX);
    session.digest()
}

fn journal(stage: &Stage) -> Vec<String> {
    let deeds = stage.run.session.journal().iter();
    deeds.map(|it| it.line.clone()).collect()
}

const DOUBLE: &str = "producer.trips.config.buffer.memory=67108864";

#[test]
fn the_previous_runs_line_does_not_overwrite_the_edge_of_the_area_chart() {
    // Until it is full, the doubled buffer fills as the previous one did, along the dim line.
    let stage = stage("dead-leader", 60.0).what_if_controls();
    let stage = stage.press(&[Down, Down, Down, Right]).shows("before");
    // The ramp takes 50 s of an 80 s axis, or 20 of 32 columns; seven in eight end in a part block.
    let edges = stage.text().matches(|c| ('▁'..='▇').contains(&c)).count();
    assert!(edges >= 15, "{}", stage.text());
}

/// A copy of the dashboard with the list of all differences open.
fn differences(shown: &Stage) -> Stage {
    let mut copy = stage("full-buffer", 0.0);
    copy.run = shown.run.clone();
    copy.type_in("D")
}

#[test]
fn an_arrow_replays_the_run_and_compares_it_with_the_previous_one() {
    let stage = stage("full-buffer", 20.0)
        .what_if_controls()
        .shows("32 MiB");
    // 2,048 batches of 15 records fill at 4,000 records/s in 7.68 s, and twice as many in 15.36 s.
    let stage = stage.press(&[Down, Down, Down, Right]).shows("before");
    differences(&stage)
        .lists("buffer full at 7.")
        .shows(" s → 15.");
    let stage = stage.shows("buffer.memory <  64 MiB  > was 32 MiB");
    assert_eq!(
        stage.run.session.digest(),
        digest("full-buffer", &[DOUBLE], &[], 20.0)
    );

    // Further steps are compared with the same run, and restoring the value ends the comparison.
    let stage = stage.press(&[Right]);
    differences(&stage)
        .lists("buffer full at 7.")
        .shows("→ not yet");
    let stage = stage.press(&[Left, Left]).lacks("what if buffer.memory");
    assert_eq!(
        stage.run.session.digest(),
        digest("full-buffer", &[], &[], 20.0)
    );
}

#[test]
fn commands_reach_both_runs_and_survive_rewinding_saving_and_undoing() {
    let commands = [(3.0, "rate trips 8000"), (6.0, "broker kill 2")];
    let stage = stage("full-buffer", 3.0)
        .command(commands[0].1)
        .command("goto 5s");
    let stage = stage.command("what-if buffer.memory=67108864");
    let stage = stage
        .command("goto 8s")
        .command("broker kill 1")
        .command("goto 6s");
    let stage = stage
        .command(commands[1].1)
        .press(&[Home])
        .command("goto 9s");
    assert_eq!(
        stage.run.session.digest(),
        digest("full-buffer", &[DOUBLE], &commands, 9.0)
    );

    let folder = tempfile::tempdir().unwrap();
    let path = stage
        .run
        .session
        .save(Some(&folder.path().join("saved")))
        .unwrap();
    let mut saved = Session::open(
        open(Source::Path(path), &Overrides::default()).unwrap(),
        Memory::Snapshots,
    );
    let _reached = saved.advance_to(seconds(9.0), u64::MAX);
    assert_eq!(saved.digest(), stage.run.session.digest());

    assert_eq!(
        stage.run.other.as_ref().unwrap().digest(),
        digest("full-buffer", &[], &commands, 9.0)
    );

    // The kills came after the what-if, so they are undone first. The second had dropped the first.
    let stage = stage.type_in("u").shows("undid `broker kill 2`");
    let stage = stage.type_in("u").shows("undid `broker kill 1`");
    let stage = stage.type_in("u").shows("undid what if");
    assert_eq!(
        stage.run.session.digest(),
        digest("full-buffer", &[], &commands[..1], 9.0)
    );
}

#[test]
fn a_long_replay_accepts_key_presses_and_then_resumes_the_run() {
    let mut stage = Stage::new("full-buffer", (120, 36))
        .at(59.0)
        .what_if_controls();
    // The second step may come while the first is being replayed.
    stage = stage.press(&[Down, Down, Down, Right, Right]);
    while stage.run.model.playback.seek.is_some() {
        stage = stage.shows("replaying to 59.000s");
        stage
            .run
            .handle(Msg::Frame(Duration::from_millis(50)), &stage.load);
    }
    let fourfold = "producer.trips.config.buffer.memory=134217728";
    assert_eq!(
        stage.run.session.digest(),
        digest("full-buffer", &[fourfold], &[], 59.0)
    );
    differences(&stage.shows("running")).lists("buffer full at 7.");
}

#[test]
fn an_invalid_combination_shows_kafkas_error_until_it_is_valid() {
    let explicit =
        "extends = 'full-buffer'\nset = ['producer.trips.config.enable.idempotence=true']";
    let stage = of_text(explicit, 2.0).what_if_controls();
    let before = stage.run.session.digest();
    let stage = stage.press(&[Down; 7]).press(&[Left]);
    let stage = stage
        .shows("ConfigException: Must set acks to all")
        .press(&[Enter]);
    assert_eq!(stage.run.session.digest(), before);
    let stage = stage.press(&[Down, Left]).lacks("ConfigException");
    stage.shows("what if acks=1, enable.idempotence=false");
}

#[test]
fn apply_now_deploys_all_changes_together_and_says_what_it_waits_for() {
    let stage = stage("full-buffer", 10.0)
        .what_if_controls()
        .press(&[Down, Right, Down, Down, Right]);
    assert!(journal(&stage).is_empty());
    let line = "deploy trips record-size=2048 buffer.memory=67108864";
    let stage = stage.press(&[Tab, Esc]);
    assert_eq!(journal(&stage).len(), 1);
    let stage = stage.command("goto 11s").shows("closing: waiting for");
    let stage = stage
        .type_in("w")
        .shows("`trips` is closing: waiting for")
        .press(&[Esc]);
    let stage = stage
        .command("goto 19s")
        .shows("of 64 MiB")
        .lacks("closing");
    assert_eq!(
        stage.run.session.digest(),
        digest("full-buffer", &[], &[(10.0, line)], 19.0)
    );
    // Seven records of 2 KiB fit into 16 KiB, where fifteen of 1 KiB did.
    let buffer = stage
        .run
        .session
        .simulation()
        .producer(kdrill::sim::ids::ProducerIndex(0))
        .buffer;
    assert_eq!(buffer.records.div_ceil(buffer.batches.into()), 7);
}

#[test]
fn a_new_rate_needs_no_restart() {
    let stage = stage("full-buffer", 2.0).type_in("t").press(&[Left]);
    assert_eq!(journal(&stage), ["rate trips 5000"]);
}

#[test]
fn a_script_without_direct_controls_deploys_only_on_enter() {
    let mut stage = stage("full-buffer", 2.0);
    stage.run.model.front_end.controls = ControlSet::Indirect;
    let stage = stage.type_in("t").press(&[Tab, Left]);
    assert!(journal(&stage).is_empty());
    let stage = stage.shows("rate trips 5000").press(&[Enter]);
    assert_eq!(journal(&stage), ["rate trips 5000"]);
}

#[test]
fn every_main_setting_of_both_clients_can_be_stepped() {
    for (client, rows) in [("java", 19), ("librdkafka", 20)] {
        // With a count, an alias, two loads and a range of sizes.
        let alias = if client == "java" {
            "linger.ms"
        } else {
            "queue.buffering.max.ms"
        };
        let text = format!(
            r#"scenario = {{ format = 1, title = "t", duration = "2s" }}
            cluster.brokers = 3
            topic = [{{ name = "a.b", partitions = 3, replication-factor = 2 }}]
            [[producer]]
            name = "app"
            count = 2
            client = "{client}"
            config = {{ "{alias}" = 7 }}
            load = [{{ topic = "a.b", rate = 30, value = {{ min = 10, max = 190 }} }}, {{ topic = "a.b", rate = 30 }}]"#
        );
        for row in 0..rows {
            let step = |key| {
                of_text(&text, 1.0)
                    .what_if_controls()
                    .press(&vec![Down; row])
                    .press(&[key])
            };
            // Some are at their upper end, or invalid above it.
            let stage = Some(step(Right)).filter(|it| it.run.other.is_some());
            let stage = stage.unwrap_or_else(|| step(Left));
            assert!(
                stage.run.other.is_some(),
                "{client} row {row}:\n{}",
                stage.text()
            );
            let new = &stage.run.session;
            let old = stage.run.other.as_ref().unwrap();
            assert_ne!(
                new.scenario().config,
                old.scenario().config,
                "{client} row {row}"
            );
            stage.lacks("changed it again").lacks("✗ ");
        }
    }
}

#[test]
fn any_other_setting_can_be_searched_for() {
    let stage = stage("full-buffer", 1.0)
        .what_if_controls()
        .lacks("retry.backoff.ms");
    let stage = stage.find("retry.backoff.ms").press(&[Right]);
    let stage = stage
        .shows("what if retry.backoff.ms=200")
        .shows("no difference so far");
    // `:` leaves the command at the prompt, for a value between the steps.
    let stage = stage.type_in(":5").press(&[Enter]);
    stage.shows("what if retry.backoff.ms=2005");
}

#[test]
fn a_what_if_that_a_command_overrides_says_so() {
    let stage = stage("full-buffer", 1.0)
        .command("rate trips 3000")
        .command("goto 2s");
    stage
        .what_if_controls()
        .press(&[Right])
        .shows("rate is 3,000 now");
}

#[test]
fn a_what_if_that_cannot_be_compared_is_refused() {
    for (line, error) in [
        ("what-if", "requires KEY=VALUE"),
        ("what-if lingr.ms=5", "did you mean `linger.ms`"),
        ("what-if linger.ms=soon", "ConfigException"),
        ("what-if cluster.brokers=4", "cannot add, remove or rename"),
        ("what-if topic.events.partitions=0", "partitions"),
        ("what-if compresses-to=-0.5", "a number from 0 to 1"),
        (
            "what-if ssl.key.password=hunter2hunter2",
            "may hold a secret",
        ),
    ] {
        let stage = stage("full-buffer", 1.0)
            .command(line)
            .shows(error)
            .lacks("hunter2");
        assert!(stage.run.other.is_none(), "{line}");
    }
    let forked = stage("full-buffer", 1.0).type_in("F");
    forked.command("what-if linger.ms=50").shows("a forked run");
    let rehearsal = Stage::rehearsal((120, 36)).at(1.0);
    rehearsal
        .command("what-if linger.ms=50")
        .shows("only after its debrief");
}

#[test]
fn an_edited_file_is_not_mistaken_for_the_effect_of_a_what_if() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("mine.toml");
    std::fs::write(&path, "extends = 'full-buffer'").unwrap();
    let scenario = open(Source::Path(path.clone()), &Overrides::default()).unwrap();
    let stage = Stage::of(scenario.into(), (120, 36), Settings::default()).at(1.0);
    std::fs::write(&path, "extends = 'full-buffer'\nscenario.seed = 8").unwrap();
    stage
        .command("what-if linger.ms=50")
        .shows("what if linger.ms=50")
        .shows("seed 7");
}

#[test]
fn what_ifs_add_up_and_the_header_names_them_with_their_producers() {
    let stage = stage("ten-quiet-producers", 1.0).command("what-if linger.ms=50");
    let stage = stage.command("what-if batch.size=1024");
    let stage = stage
        .shows("what if quiet-* linger.ms=50; quiet-* batch.size=1024")
        .type_in("u");
    let stage = stage.shows("what if quiet-* linger.ms=50").type_in("u");
    assert!(stage.run.other.is_none());
    stage
        .type_in("u")
        .shows("no change to undo")
        .lacks("linger.ms");
}

#[test]
fn a_run_that_is_over_keeps_its_what_if_and_offers_no_actions() {
    let stage = stage("bigger-buffer", 60.0)
        .type_in("t")
        .press(&[Left, Tab]);
    let stage = stage
        .shows("the run is over; Home rewinds it")
        .shows("what if rate=");
    stage
        .press(&[Esc])
        .type_in("d")
        .shows("the run is over")
        .lacks("Actions");
}

#[test]
fn a_rewind_closes_a_menu_whose_target_it_removes() {
    let stage = stage("full-buffer", 1.0)
        .command("producer clone trips")
        .type_in("d");
    stage.shows("trips-clone").press(&[Home]).lacks("Actions");
}

#[test]
fn a_what_if_is_saved_from_a_text_that_has_its_own_overrides() {
    let text = "extends = 'full-buffer'\nset = ['producer.trips.load.1.rate=100']";
    let stage = of_text(text, 1.0).command("what-if linger.ms=50");
    let folder = tempfile::tempdir().unwrap();
    let path = stage.run.session.save(Some(&folder.path().join("saved")));
    let saved = std::fs::read_to_string(path.unwrap()).unwrap();
    assert!(saved.contains("rate=100") && saved.contains("linger.ms=50"));
}

#[test]
fn a_what_if_can_be_forked_or_kept_as_the_only_run() {
    let what_if = || stage("full-buffer", 1.0).command("what-if linger.ms=50");
    what_if().type_in("F").shows("branch B").shows("A → B");
    let kept = what_if().command("drop a").lacks("Watch the difference");
    // The header still names the changed value, and the line of differences is gone.
    assert_eq!(kept.text().matches("what if linger.ms=50").count(), 1);
    let set = "producer.trips.config.linger.ms=50";
    assert_eq!(
        kept.run.session.digest(),
        digest("full-buffer", &[set], &[], 1.0)
    );
}

#[test]
fn a_new_user_kills_a_broker_and_finds_the_setting_that_prevents_the_failures() {
    let healthy = "extends = 'dead-leader'\ntimeline = []\nexpect = []\nnarration = []";
    let stage = of_text(healthy, 5.0).type_in("d").press(&[Enter]);
    let stage = stage
        .shows(":broker kill 1")
        .press(&[Enter])
        .command("goto 70s");
    let stage = stage
        .shows("events-2 holds 100% of the buffer (no leader)")
        .press(&[End]);
    let stage = stage
        .type_in("t")
        .press(&[Up, Up])
        .shows("copies of each")
        .press(&[Right]);
    let text = stage.text();
    let line = text
        .lines()
        .skip_while(|it| !it.starts_with(" what if replication-factor=2"))
        .nth(1);
    assert!(
        line.is_some_and(|it| it.contains("failed") && it.contains("→ 0")),
        "{text}"
    );
}

#[test]
fn the_selected_row_offers_its_faults_and_then_its_repairs() {
    let stage = stage("ten-quiet-producers", 2.0)
        .type_in("5")
        .press(&[Down, Down]);
    let stage = stage
        .type_in("d")
        .shows("Actions: broker 2")
        .press(&[Enter]);
    let stage = stage.command("goto 3s").type_in("d").press(&[Enter]);
    let stage = stage
        .type_in("3")
        .press(&[Down])
        .type_in("d")
        .shows("Actions: partition");
    let stage = stage
        .find("link")
        .shows("Actions: link from")
        .press(&[Enter]);
    let lines = journal(&stage);
    assert_eq!(lines[..2], ["broker kill 2", "broker start 2"]);
    assert!(lines[2].starts_with("link cut quiet-"), "{lines:?}");
}

#[test]
fn every_action_is_a_command_that_the_run_accepts() {
    const SCENARIO: &str = r#"scenario = { format = 1, title = "t", duration = "9s" }
        cluster.brokers = 3
        topic = [{ name = "events", partitions = 1, replication-factor = 3 }]
        producer = [{ name = "app", load = [{ topic = "events", rate = 10 }] }]
        consumer = [{ group = "readers", topic = "events" }]"#;
    let paths: [&[&str]; 7] = [
        &["broker 1"],
        &["producer"],
        &["all links"],
        &["topic"],
        &["topic", "partition events"],
        &["group"],
        &["group", "member readers"],
    ];
    let mut commands = 0;
    for path in paths {
        for row in 0..13 {
            let menu = path
                .iter()
                .fold(of_text(SCENARIO, 1.0).type_in("d"), |it, text| {
                    it.find(text)
                });
            let prompt = menu.press(&vec![Down; row]).type_in(":");
            let line = prompt.run.model.prompt.line.text();
            if !line.is_empty() {
                let mut session = prompt.run.session;
                session
                    .command(&line)
                    .unwrap_or_else(|it| panic!("{line}: {it}"));
                commands += 1;
            }
        }
    }
    assert!(commands > 40, "{commands}");
}

#[test]
fn the_controls_and_actions_menus_are_disabled_while_on_call() {
    let mut stage = Stage::rehearsal((120, 36));
    assert!(stage.run.session.go_on_call());
    let keys: [KeyCode; 2] = [Char('t'), Char('d')];
    for key in keys {
        stage = stage
            .press(&[key])
            .shows("on call, use")
            .lacks("Controls")
            .lacks("Actions");
    }
}

#[test]
fn bare_names_work_where_they_are_unambiguous() {
    let one = stage("full-buffer", 1.0)
        .command("set linger.ms=50")
        .command("set trips rate=5");
    assert_eq!(
        journal(&one),
        ["set producer trips linger.ms=50", "rate trips 5"]
    );
    let one = one
        .command("chart bufferpool-wait-ratio")
        .shows("bufferpool-wait-ratio   0 to 1")
        .shows("│ trips ");
    let one = one
        .lacks("true-bufferpool")
        .command("chart producer.trips.*queue-time*");
    let one = one
        .shows("record-queue-time-avg")
        .shows("record-queue-time-max");
    let one = one
        .command("chart a")
        .shows("matches more than 12")
        .press(&[Esc]);
    one.command("kill broker 2")
        .shows("did you mean `broker kill 2`");

    let several = stage("ten-quiet-producers", 1.0).command("set linger.ms=50");
    assert!(journal(&several.shows("several producers have this setting")).is_empty());
    let both_clients = stage("two-clients", 0.0).command("set buffer.memory=1048576");
    assert_eq!(journal(&both_clients).len(), 1);
}

#[test]
fn completion_and_help_know_the_settings() {
    let open = || stage("full-buffer", 1.0);
    let keys = open().type_in(":set producer trips b").press(&[Tab]);
    keys.shows("buffer.memory=")
        .shows("33554432")
        .shows("Total bytes");
    let values = open().type_in(":set buffer.memory=").press(&[Tab]);
    values
        .shows("32 MiB, the current value")
        .shows("buffer.memory=67108864");
    open()
        .command("config linger")
        .shows("tune trips  linger.ms <")
        .lacks("batch.size");
    open()
        .command("help linger")
        .shows("Producer settings")
        .shows("linger.ms");
}

#[test]
fn help_opens_on_one_screen_of_main_keys() {
    let stage = Stage::new("tour", (80, 24))
        .type_in("?")
        .shows("tune the producer");
    assert_eq!(stage.run.model.sheet.extent.scroll_max(), 0);
    stage
        .shows("broker kill 1")
        .press(&[Down])
        .shows("stop seeking");
}
