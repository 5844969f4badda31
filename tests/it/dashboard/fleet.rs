//! Tests the dashboard on a fleet: following the blocked producer, drilling into services and
//! topics, folded events, and the `chart` command.

use std::collections::BTreeSet;

use crate::support::sandbox::Sandbox;
use crossterm::event::KeyCode::{Down, PageDown, Right, Tab, Up};
use kdrill::command::screen::pane::Pane;
use kdrill::command::screen::preset::Preset;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};
use kdrill::tui::state::settings::Settings;
use ratatui::layout::Rect;

use crate::support::seconds;
use crate::support::stage::{ENTER, ESC, MEDIUM, SMALL, Stage, run_of};

/// Three services of four producers; each producer sends 20 records/s to partition 47 of 48.
fn fleet(fault: &str) -> String {
    let service = |name| {
        format!(
            r#"
            [[topic]]
            name = "{name}s"
            partitions = 48
            replication-factor = 1
            [[producer]]
            name = "{name}"
            count = 4
            config.buffer.memory = 32768
            load = [{{ topic = "{name}s", rate = 20, partition = 47, value = {{ bytes = 1000 }} }}]
            "#
        )
    };
    format!(
        r#"
        scenario = {{ format = 1, title = "A fleet", duration = "20s" }}
        cluster.brokers = 3
        timeline = [{{ at = "2s", do = "{fault}" }}]
        {}"#,
        ["order", "fare", "trip"].map(service).concat()
    )
}

const CUT: &str = "link cut trip-3 *";
const KILL: &str = "broker kill 3";

fn open(text: String, size: (u16, u16), settings: Settings) -> Stage {
    let source = Source::Text {
        name: "fleet".to_owned(),
        text,
    };
    let loaded = scenario::open(source, &Overrides::default()).expect("the fleet loads");
    let session = Session::open(loaded, Memory::Snapshots);
    Stage {
        run: run_of(session, settings),
        area: Rect::new(0, 0, size.0, size.1),
        load: Box::new(|name| Err(format!("{name} has no file"))),
        left: Vec::new(),
    }
}

fn after(fault: &str, at: f64) -> Stage {
    open(fleet(fault), MEDIUM, Settings::default()).at(at)
}

fn enter(stage: Stage, line: &str) -> Stage {
    stage.type_in(line).press(&[ENTER])
}

/// The words of the first line that contains `text`, from that text on.
#[track_caller]
fn row(stage: &Stage, text: &str) -> Vec<String> {
    let screen = stage.text();
    let line = screen.lines().find_map(|it| Some(&it[it.find(text)?..]));
    let line = line.unwrap_or_else(|| panic!("no {text:?} in\n{screen}"));
    line.split_whitespace().map(str::to_owned).collect()
}

#[test]
fn the_blocked_producer_is_followed_until_another_is_pinned() {
    let stage = after(CUT, 8.0).shows("fill trip-3").type_in("}");
    let stage = stage.at(15.0).shows("fill trip-4").shows("pinned");
    stage.type_in("p").shows("fill trip-3").lacks("pinned");
}

#[test]
fn a_frame_does_not_depend_on_how_its_time_was_reached() {
    let panes = |stage: &Stage| {
        stage
            .text()
            .lines()
            .skip(2)
            .take(32)
            .collect::<Vec<_>>()
            .join("\n")
    };
    let mut stepped = after(CUT, 0.0);
    stepped.run.go_to(seconds(8.0));
    let mut rewound = after(CUT, 15.0);
    rewound.run.session.rewind_to(seconds(8.0));
    assert_eq!(panes(&stepped), panes(&after(CUT, 8.0)));
    assert_eq!(panes(&stepped), panes(&rewound));
}

#[test]
fn a_scenario_chooses_the_opening_view_unless_the_user_has() {
    let text = fleet(CUT) + "[view]\npreset = 'producer'\nfocus = 'wait'\nproducer = 'fare-2'";
    let stage = open(text.clone(), MEDIUM, Settings::default()).at(8.0);
    let model = stage.shows("fill fare-2").run.model;
    assert_eq!(
        (model.settings.preset, model.panes.focus),
        (Preset::Producer, Pane::Wait)
    );
    let next = open(fleet(CUT), MEDIUM, model.preferences());
    assert_eq!(next.run.model.settings.preset, Preset::Overview);
    let mut forced = Settings::default();
    forced.force_preset(Preset::Overview);
    assert_eq!(
        open(text, MEDIUM, forced).run.model.settings.preset,
        Preset::Overview
    );
}

#[test]
fn a_caption_moves_the_focus_and_can_be_hidden() {
    let text = fleet(CUT) + "[[narration]]\nat = '1s'\nsay = 'Watch the log'\nfocus = 'events'";
    let stage = open(text, SMALL, Settings::default()).at(1.5);
    assert_eq!(stage.run.model.panes.focus, Pane::Events);
    stage
        .shows("Watch the log")
        .type_in("c")
        .lacks("Watch the log");
}

#[test]
fn a_service_opens_into_producers_that_can_be_explained_and_pinned() {
    let stage = enter(after(CUT, 8.0), ":producers");
    let trip = row(&stage, "trip ");
    // One instance is blocked all the time; the other three send 20 records/s each.
    assert_eq!(trip[1..4], ["▲100%", "▲1.00", "0"]);
    assert_eq!(trip[6..8], ["4/4", "60"]);
    let stage = stage
        .press(&[Down, Down, Down, ENTER, Down, Down, Down])
        .shows("▸trip-3");
    let stage = stage
        .type_in("w")
        .shows("Why: trip-3")
        .shows("buffer.memory");
    let stage = stage
        .press(&[ESC, Up])
        .type_in("w")
        .shows("no ongoing fault");
    stage.press(&[ESC, ENTER]).shows("fill trip-2");
}

#[test]
fn a_topic_opens_into_all_its_partitions_with_the_worst_first() {
    let stage = after(CUT, 1.0).at(2.0).type_in("3e").shows("3 topics");
    let mut stage = stage.press(&[PageDown, ENTER, Down]).shows("▸trips-47");
    // Partition 143 of the run has no series. Four producers send it 20 records/s each.
    // Two seconds of them are too few to flag it as hot.
    let cells = row(&stage, "▸trips-47");
    assert!(cells.iter().any(|cell| cell == "80"), "{cells:?}");
    let mut seen = BTreeSet::new();
    for _ in 0..48 {
        seen.insert(row(&stage, "▸trips-").remove(0));
        stage = stage.press(&[Down]);
    }
    assert_eq!(seen.len(), 48);
    stage.press(&[ESC]).shows("▸trips ");
}

#[test]
fn the_heat_map_shows_traffic_then_silence_then_the_lost_leader() {
    let stage = enter(after(KILL, 16.0), ":heatmap orders-47");
    let cells = row(&stage, "│ orders-47").remove(2);
    let last = ['█', '·', '✗'].map(|it| cells.rfind(it));
    assert!(last[0].is_some() && last.is_sorted(), "{cells}");
    stage
        .press(&[Down])
        .type_in("w")
        .shows("orders-47 is offline");
}

#[test]
fn repeated_events_fold_and_open_in_full() {
    // The dead broker led a third of 3 × 48 partitions.
    let stage = after(KILL, 16.0)
        .type_in("7e")
        .shows("partition offline ×48 partitions");
    let stage = stage.shows("client started ×12 producers").press(&[Up; 60]);
    let stage = stage
        .press(&[ENTER])
        .shows("First of 12 similar events from 12 producers");
    enter(stage.press(&[ESC]), "/started fare-4").shows("1 matching");
}

#[test]
fn wide_tool_output_keeps_its_columns_and_scrolls_sideways() {
    let stage = Stage::new("readers", SMALL).at(6.0);
    let stage = enter(stage, ":kafka-consumer-groups.sh --describe --all-groups");
    let stage = stage.shows("GROUP").lacks("CLIENT-ID").shows("sideways");
    stage.press(&[Right; 12]).shows("CLIENT-ID").lacks("GROUP");
}

#[test]
fn a_chart_completes_its_metric_and_includes_the_past() {
    let path = "producer.fare-2.record-send-total";
    let stage = after(CUT, 3.0);
    let digest = stage.run.session.digest();
    let stage = stage
        .type_in(":chart prod")
        .press(&[Tab])
        .type_in("fare-2.record-send-t");
    let stage = stage
        .press(&[Tab])
        .shows(path)
        .press(&[ENTER])
        .shows("2 Chart");
    let session = &stage.run.session;
    let metric =
        kdrill::insight::observation::metrics::path::resolve(path, session.simulation().config())
            .unwrap();
    // One sample every 100 ms from 0 to 3 s.
    assert_eq!(session.insight().series(metric).unwrap().len(), 31);
    assert_eq!(session.digest(), digest);
    let stage = enter(stage, ":chart off").lacks("2 Chart");
    let stage = enter(stage, ":chart").shows("requires a metric");
    enter(stage, " producer.fare-2.record-sent-total").shows("did you mean");
}

#[test]
fn every_view_draws_with_any_selection_at_any_size() {
    for size in [SMALL, (100, 30), (160, 24), (200, 60)] {
        let mut stage = open(fleet(KILL), size, Settings::default()).at(3.0);
        for pane in '1'..='9' {
            for _view in 0..3 {
                stage = stage
                    .type_in(&format!("{pane}v"))
                    .press(&[PageDown])
                    .lacks("NaN");
                stage = stage.press(&[ENTER]).lacks("NaN").press(&[ESC]);
            }
        }
    }
}

#[test]
fn a_blocked_partition_is_traced_to_a_slowed_disk_with_little_backlog() {
    let stage = enter(Stage::new("tour", MEDIUM).at(30.0), ":heatmap rides-1");
    stage
        .press(&[Down])
        .type_in("w")
        .shows("Why: rides-1")
        .shows("disk");
}

#[test]
fn a_scenario_opens_on_its_chart_unless_a_preset_is_chosen() {
    let sandbox = Sandbox::of("import");
    sandbox.write(
        "chart.toml",
        "extends = 'base.toml'\nview.chart = ['producer.*.request-rate']",
    );
    sandbox.run("shot chart.toml", 0).has("request-rate");
    sandbox
        .run("shot chart.toml --preset overview", 0)
        .has("Per-partition load");
    sandbox.write(
        "typo.toml",
        "extends = 'base.toml'\nview.chart = ['producer.p.request-rat']",
    );
    sandbox.run("shot typo.toml", 2).has("did you mean");
}

#[test]
fn the_lagging_consumer_is_shown_when_not_all_members_fit() {
    // acme hashes to partition 12, which the range assignor gives to the thirteenth member.
    Sandbox::of("import")
        .run(
            "shot multi-tenant-one-hash --at key --size 120x36 --preset overview --pane consumers",
            0,
        )
        .has("13 events 12 lag");
}

#[test]
fn panes_show_their_key_text_without_truncation() {
    for (shot, text) in [
        ("socket-buffers --at key", "│ client-only "),
        ("compression-cost --at key --size 80x24", "│ lz4 "),
        ("serializer-drift --at key --size 80x24", "4 keys │"),
        ("expired-certificate --at key", "certificate expired"),
        (
            "grow-latest --at key --preset overview --pane consumers",
            "skipped in added partitions",
        ),
        ("max-block-2s-pause --at key --pane fill", "100% "),
        ("max-block-2s-pause --at key --pane wait", "/s accepted"),
    ] {
        let command = format!("shot {shot}");
        let printed = Sandbox::empty().run(&command, 0).has(text);
        assert!(!printed.out.contains("not shown"), "{}", printed.out);
    }
}

#[test]
fn producers_with_numbered_names_are_not_grouped_into_a_service() {
    let text = include_str!("../../../scenarios/delivery/linger-grid.toml").to_owned();
    let stage = enter(
        open(text, MEDIUM, Settings::default()).at(0.5),
        ":producers",
    );
    assert!(row(&stage, "linger-20 ").contains(&"1/1".to_owned()));
}
