//! The tour and the picker, as a new user meets them.

use crossterm::event::{KeyCode, KeyEvent};
use kdrill::scenario::{self, Overrides, Source, library};
use kdrill::tui::frontend::picker::{self, Picker};
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::text;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::library::demos::words;
use crate::support::complaint;
use crate::support::sandbox::Sandbox;
use crate::support::stage::{ENTER, MEDIUM, SMALL, Stage};

/// One record per second for 40 s.
const QUIET: &str = r#"
scenario = { format = 1, title = "Quiet", duration = "40s" }
cluster = { brokers = 1 }
topic = [{ name = "events", partitions = 1, replication-factor = 1 }]
producer = [{ name = "app", load = [{ topic = "events", rate = 1, value = { bytes = 10 } }] }]
"#;

fn command(stage: Stage, line: &str) -> Stage {
    stage.type_in(&format!(":{line}")).press(&[ENTER])
}

fn caption(stage: &Stage) -> String {
    words(&stage.run.session.caption().expect("it has fired").say)
}

fn screen(picker: &Picker) -> String {
    let mut buffer = Buffer::empty(Rect::new(0, 0, SMALL.0, SMALL.1));
    picker::draw(&mut buffer, picker);
    words(&text::of_buffer(&buffer))
}

fn press(picker: &mut Picker, code: KeyCode) {
    let msg = Picker::meaning(&KeyEvent::from(code)).expect("the key is bound");
    picker::update(picker, msg);
}

#[test]
fn the_tour_takes_the_place_of_the_caption() {
    for size in [SMALL, MEDIUM] {
        let mut stage = Stage::narrated("zombie", size).at(1.0);
        let focus = stage.run.model.panes.focus;
        stage = stage.type_in("T");
        while stage.run.model.tour.is_some() {
            let text = words(&stage.text());
            assert!(
                text.contains("Tour ") && !text.contains(&caption(&stage)),
                "{text}"
            );
            let pointed = stage
                .run
                .model
                .tour
                .and_then(|it| kdrill::command::screen::pane::Pane::ALL[..4].get(it.index));
            assert_eq!(stage.run.model.panes.focus, *pointed.unwrap_or(&focus));
            stage = stage.press(&[ENTER]);
        }
    }
}

#[test]
fn a_changed_run_shows_its_latest_event_instead_of_a_caption() {
    let stage = Stage::narrated("zombie", SMALL).at(1.0);
    let said = caption(&stage);
    let lines_below_panes = |stage: &Stage| {
        let text = stage.text();
        text.lines()
            .rev()
            .take_while(|line| !line.starts_with('╰'))
            .count()
    };
    let stage = command(stage, "what-if linger.ms=1");
    assert!(!words(&stage.text()).contains(&said));
    // The comparison's heading and two rows, the caption's two lines and the footer.
    assert_eq!(lines_below_panes(&stage), 6);

    let stage = command(stage.type_in("u"), "broker kill 2");
    let stage = stage.shows("▸  1s ").lacks("Outdated");
    // The event keeps the caption's two lines, so the panes stay.
    assert_eq!(lines_below_panes(&stage), 3);
    let rewound = command(stage, "goto 0.5s");
    assert!(words(&rewound.text()).contains(&said));
}

#[test]
fn every_preview_has_the_whole_question_and_a_blind_one_has_no_source() {
    let mut picker = Picker::new(Settings::default().looks());
    for entry in library::list() {
        let source = Source::Embedded(entry.name.clone());
        let scenario = scenario::open(source, &Overrides::default()).expect("valid");
        picker.select(&entry.name);
        let described = screen(&picker);
        assert!(described.contains(&words(scenario.asks())), "{described}");
        assert!(!described.contains("[scenario]"), "{described}");
        press(&mut picker, KeyCode::Tab);
        assert_eq!(
            screen(&picker) == described,
            scenario.is_blind(),
            "{}",
            entry.name
        );
        press(&mut picker, KeyCode::Tab);
    }
}

#[test]
fn the_preview_lists_faults_with_a_duration_and_restarts() {
    let mut picker = Picker::new(Settings::default().looks());
    picker.select("rack-outage");
    let mut buffer = Buffer::empty(Rect::new(0, 0, 200, 60));
    picker::draw(&mut buffer, &picker);

    let described = text::of_buffer(&buffer);
    for fault in ["broker kill rack:a --for 30s", "broker restart rack:b"] {
        assert!(described.contains(fault), "{described}");
    }
}

#[test]
fn a_set_option_typed_at_the_prompt_equals_the_what_if_command() {
    const CHANGE: &str = "cluster.link.rtt=20ms";
    let digest = |line: &str| {
        let stage = command(Stage::narrated("zombie", MEDIUM).at(1.0), line);
        stage.run.session.digest()
    };
    let expected = digest(&format!("what-if {CHANGE}"));
    assert_ne!(expected, digest("help"));
    for start in [
        "--set ",
        "--set=",
        "kdrill zombie --set ",
        "kdrill run zombie --set ",
    ] {
        assert_eq!(digest(&format!("{start}{CHANGE}")), expected, "{start}");
    }
}

#[test]
fn a_command_line_that_cannot_run_at_the_prompt_gets_advice() {
    for (line, advice) in [
        ("--set", "requires PATH=VALUE"),
        ("kdrill hot-kye", "did you mean `kdrill hot-key`?"),
        ("kdrill hot-key --set scenario.seed=2", "in your terminal"),
        ("kdrill", "in your terminal"),
    ] {
        command(Stage::new("zombie", MEDIUM), line).shows(advice);
    }
}

#[test]
fn an_output_name_of_another_format_is_refused_unless_a_format_is_given() {
    let sandbox = Sandbox::empty();
    sandbox.write("quiet.toml", QUIET);
    for (line, name) in [
        ("shot quiet.toml --at 0s", "x.jpg"),
        ("shot quiet.toml --at 0s", "x.GIF"),
        ("record quiet.toml --to 0s", "x.mp4"),
        ("record quiet.toml --to 0s", "x.svg"),
        ("sweep quiet.toml", "x.xlsx"),
        ("merge quiet.toml", "x.pdf"),
    ] {
        sandbox
            .run(&format!("{line} -o {name}"), 2)
            .has("supported extensions");
        assert!(!sandbox.path(name).exists());
    }
    for name in ["x", "x.log", "x.out", "x.txt", "tmp.Xa3bC9"] {
        sandbox.run(&format!("shot quiet.toml --at 0s -o {name}"), 0);
        sandbox.run(&format!("record quiet.toml --to 0s -o {name}"), 0);
    }
    sandbox.run("shot quiet.toml --at 0s --format svg -o x.xml", 0);
}

#[test]
fn a_key_script_that_ends_early_gets_a_suggestion_and_can_quit() {
    let sandbox = Sandbox::empty();
    sandbox.write("quiet.toml", QUIET);
    let note = |script: &str, options: &str| {
        sandbox.write("talk.keys", script);
        let line = "record quiet.toml --keys talk.keys --fps 5 --speed 2 --size 80x24 -o x.cast";
        let output = sandbox.command(&format!("{line} {options}")).output();
        String::from_utf8(output.expect("it runs").stderr).expect("text")
    };
    // The first whole second after the last action.
    assert!(note("at 2.5s press e", "").contains("`--to 3s`"));
    assert!(!note("at 2.5s press e", "--to 30s").contains("note"));
    assert!(!note("at 35s press e", "").contains("note"));
    assert!(!note("type \":q\"\npress Enter", "").contains("note"));
}

#[test]
fn a_misspelt_subcommand_is_suggested_with_any_options() {
    let sandbox = Sandbox::empty();
    for (line, meant) in [
        ("lern", "kdrill learn"),
        ("lern --list", "kdrill learn"),
        ("rehearsal slow-acks", "kdrill rehearse"),
        ("shto zombie", "kdrill shot"),
        ("tuor", "tour"),
    ] {
        sandbox
            .run(line, 2)
            .has(&format!("did you mean `{meant}`?"));
    }
    sandbox.write("lern", QUIET);
    sandbox.run("lern", 0);
}

#[test]
fn the_suggested_path_of_a_kafka_property_works() {
    for (set, path) in [
        ("trips.linger.ms=20", "producer.trips.config.linger.ms"),
        ("trips.acks=all", "producer.trips.config.acks"),
        ("producer.trips.acks=all", "producer.trips.config.acks"),
        ("producer.linger.ms=20", "producer.trips.config.linger.ms"),
        (
            "events.retention.ms=60000",
            "topic.events.config.retention.ms",
        ),
        ("cluster.num.io.threads=4", "cluster.config.num.io.threads"),
    ] {
        let message = complaint(&format!("full-buffer --set {set}"));
        assert!(
            message.contains(&format!("did you mean `{path}`?")),
            "{message}"
        );
        let (_, value) = set.split_once('=').expect("it has a value");
        let overrides = Overrides {
            set: vec![format!("{path}={value}")],
            ..Overrides::default()
        };
        assert!(scenario::open(Source::Embedded("full-buffer".into()), &overrides).is_ok());
    }
}

#[test]
fn a_colon_opens_the_prompt_from_every_dialog() {
    for key in ["w", "?", "i", "S", "B"] {
        let stage = command(
            Stage::narrated("acks-1-loss", MEDIUM).at(21.0),
            "rate trips 9",
        );
        let stage = command(stage.type_in(key), "broker start 1");
        assert_eq!(stage.run.session.journal().len(), 2, "{key}");
    }
}

#[test]
fn the_wait_ratio_is_explained_from_the_blocked_share() {
    let stage = Stage::narrated("full-buffer", MEDIUM)
        .at(30.0)
        .type_in("2w");
    stage
        .shows("send() of trips was blocked for")
        .shows("the buffer is full");
}
