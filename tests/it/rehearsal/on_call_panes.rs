//! Tests that in operator (on-call) mode the dashboard's four main panes and `/metrics` show only
//! what a real operator could get.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use std::net::{Ipv4Addr, SocketAddr};

use crossterm::event::KeyCode;
use kdrill::app::placement::begin;
use kdrill::command::screen::pane::Pane;
use kdrill::report::serve::Exporter;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::Session;
use kdrill::text::number;
use kdrill::tui::panel;
use kdrill::tui::state::panes::Detail;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::monitoring::metrics_endpoint::get;
use crate::support::seconds;
use crate::support::stage::{MEDIUM, SMALL, Stage, run_of};

/// A slow disk fills the buffers. Then `shop` crashes, and broker 2 dies with its only replica.
const NIGHT: &str = r#"
scenario = { format = 1, title = "Night", duration = "120s", start = "2026-01-01T03:00:00Z" }
cluster = { brokers = 3 }
topic = [
    { name = "orders", partitions = 1, replication-factor = 1, leaders = [1] },
    { name = "pay", partitions = 1, replication-factor = 1, leaders = [2] },
]
timeline = [
    { at = "11s", do = "disk slow 1 10KiB/s" },
    { at = "31s", do = "producer crash shop" },
    { at = "31s", do = "broker kill 2" },
]
consumer = [{ group = "billing", topic = "pay" }]
prometheus = { naming = "PROFILE", scrape-interval = "5s", evaluation-interval = "5s" }
rehearsal = { briefing = "You are on call.", cause = "A disk." }
alert = [{ name = "Late", expr = "vector(time() % 3600) >= 20" }]
victory = [{ name = "never", metric = "broker.1.UnderReplicatedPartitions", above = 5 }]

[[producer]]
name = "shop"
config.buffer.memory = 200000
load = [{ topic = "orders", rate = 20, value = { bytes = 2000 } }]

[[producer]]
name = "clicks"
client = "librdkafka"
config.queue.buffering.max.messages = 1000
load = [{ topic = "orders", rate = 5 }]

[[producer]]
name = "payer"
config.transactional.id = "payer-1"
load = [{ topic = "pay", rate = 7, transaction = { every = "50s" } }]
"#;

fn on_call(profile: &str) -> Session {
    begin_with(NIGHT.replace("PROFILE", profile))
}

fn begin_with(text: String) -> Session {
    let name = "night".to_owned();
    let loaded = scenario::open(Source::Text { name, text }, &Overrides::default());
    begin(&loaded.unwrap(), Some(kdrill::rehearsal::Mode::Operator)).unwrap()
}

fn stage(profile: &str, size: (u16, u16)) -> Stage {
    stage_of(on_call(profile), size).at(25.0)
}

fn stage_of(session: Session, size: (u16, u16)) -> Stage {
    let mut stage = Stage::new("full-buffer", size);
    let settings = stage.run.model.preferences();
    stage.run = run_of(session, settings);
    stage
}

/// An expanded pane is a table.
fn tables(mut stage: Stage) -> Stage {
    stage.run.model.panes.detail = Detail::Expanded;
    stage
}

/// The line of a pane's table that begins with this name.
fn line(stage: &Stage, pane: Pane, name: &str) -> String {
    let scene = stage.run.scene();
    assert!(scene.is_expanded(), "lanes");
    let area = Rect::new(0, 0, 120, 4);
    let mut buffer = Buffer::empty(Rect::new(0, 0, 121, 4));
    panel::read(&scene, pane, area).draw(Rect { x: 1, ..area }, &mut buffer);
    let text = |y| {
        (1..121)
            .map(|x| buffer[(x, y)].symbol())
            .collect::<String>()
    };
    let found = (1..4).map(text).find(|it| it.starts_with(name));
    found.unwrap().replace('▲', " ")
}

/// The first `count` cells of that line, after the name.
fn cells(stage: &Stage, pane: Pane, name: &str, count: usize) -> Vec<String> {
    let line = line(stage, pane, name);
    let cells = line.split_whitespace().skip(1).take(count);
    cells.map(str::to_owned).collect()
}

fn query(stage: &mut Stage, expr: &str) -> f64 {
    let output = stage.run.session.command(&format!("query scalar({expr})"));
    output.unwrap().lines().next().unwrap().parse().unwrap()
}

#[test]
fn pane_values_match_queries_and_tools_under_every_exporter_profile() {
    for profile in ["kdrill", "strimzi", "jmx", "wikimedia"] {
        let stage = &mut tables(stage(profile, MEDIUM));
        let [free, ratio, threads] = [
            "buffer_available_bytes",
            "bufferpool_wait_ratio",
            "waiting_threads",
        ]
        .map(|it| {
            query(
                stage,
                &format!("kafka_producer_producer_metrics_{it}{{producer='shop'}}"),
            )
        });
        let used = 200_000.0 - free;
        assert!(used > 100_000.0 && ratio > 0.0, "{used} {ratio}");
        let fill = format!(
            "{} {}",
            number::percent(used / 200_000.0),
            number::bytes_f64(used)
        );
        assert_eq!(cells(stage, Pane::Fill, "shop", 3).join(" "), fill);
        let wait = cells(stage, Pane::Wait, "shop", 2);
        // The pane rounds to 0.01, and `query` to 0.001.
        assert!((wait[0].parse::<f64>().unwrap() - ratio).abs() <= 0.0055);
        assert_eq!(wait[1], threads.to_string());
        let queued = query(stage, "librdkafka_msg_cnt");
        assert_eq!(
            cells(stage, Pane::Fill, "clicks", 1),
            [number::percent(queued / 1000.0)]
        );
        assert!(line(stage, Pane::Wait, "clicks").contains("not in librdkafka"));

        let offset = "kafka_topic_partition_current_offset{topic='pay'}";
        let [now, before, leader, isr, lso_lag] = [
            offset,
            &format!("{offset} offset 5s"),
            "kafka_topic_partition_leader{topic='pay'}",
            "kafka_topic_partition_in_sync_replica{topic='pay'}",
            "{__name__=~'kafka_cluster_.artition_.ast.table.ffset.ag',topic='pay'}",
        ]
        .map(|it| query(stage, it));
        let load = [
            ((now - before) / 5.0).to_string(),
            leader.to_string(),
            format!("{isr}/1"),
        ];
        assert_eq!(cells(stage, Pane::Partitions, "pay-0", 3), load);

        let lag = query(stage, "kafka_consumergroup_lag");
        assert_eq!(
            cells(stage, Pane::Partitions, "pay-0", 5)[3..],
            [&lag.to_string(), "billing"]
        );

        assert!(lso_lag > 0.0);
        let tool = "kafka-transactions.sh describe --transactional-id payer-1";
        let output = stage.run.session.command(tool).unwrap();
        let tool: Vec<_> = output.lines().nth(1).unwrap().split_whitespace().collect();
        let open_for = tool[7].parse::<f64>().unwrap() / 1e3;
        let lso = now - lso_lag;
        let id = tool[1];
        let producer = tool[2];
        let state = tool[4];
        assert_eq!(
            cells(stage, Pane::Markers, "pay-0", 8).join(" "),
            format!("{lso_lag} {lso} 1 {producer} {open_for:.1} s {state} {id}")
        );
    }
}

#[test]
fn figures_change_only_at_a_scrape_and_a_target_that_is_down_leaves_a_gap() {
    let rows = [
        (Pane::Fill, "shop"),
        (Pane::Wait, "shop"),
        (Pane::Partitions, "pay-0"),
        (Pane::Markers, "pay-0"),
    ];
    for profile in ["kdrill", "jmx"] {
        let screen = stage(profile, MEDIUM).at(45.0).text();
        let lane = screen
            .lines()
            .find(|it| it.contains("shop ") && it.contains('?'));
        let (before, _) = lane.and_then(|it| it.split_once("???")).expect(&screen);
        assert!(
            before.ends_with(|it| it == '·' || ('▁'..='█').contains(&it)),
            "{screen}"
        );

        let stage = tables(stage(profile, MEDIUM)).at(30.0);
        let first = |stage: &Stage| rows.map(|(pane, name)| cells(stage, pane, name, 2));
        let before = first(&stage);
        let stage = stage.at(34.9);
        assert_eq!(first(&stage), before);
        let stage = stage.at(35.0);
        assert_eq!(
            first(&stage),
            rows.map(|_| ["no", "data"].map(str::to_owned).to_vec())
        );
    }
}

#[test]
fn the_lanes_have_the_scraped_values_and_reveal_no_fault() {
    let stage = stage("jmx", MEDIUM).at(30.0);
    let lane = |stage: &Stage, title: &str, name: &str| {
        let screen = stage.text();
        let (_, rest) = screen.split_once(title).unwrap();
        let row = rest
            .lines()
            .find(|it| it.starts_with(&format!("│ {name} ")));
        let mut parts = row.expect(&screen).split('│').skip(1).map(str::to_owned);
        [parts.next().unwrap(), parts.next().unwrap()]
    };
    let [text, history] = lane(&stage, "1 Buffer fill", "shop");
    let table = cells(
        &tables(self::stage("jmx", MEDIUM).at(30.0)),
        Pane::Fill,
        "shop",
        1,
    );
    assert!(
        text.contains(&table[0]) && !history.contains('?'),
        "{text}{history}"
    );

    // `shop` crashes at 31 s. The scrape at 35 s is the first to miss it.
    let stage = stage.at(34.9);
    assert_eq!(lane(&stage, "1 Buffer fill", "shop")[0], text);
    let stage = stage.at(45.0);
    let [text, history] = lane(&stage, "1 Buffer fill", "shop");
    assert!(
        text.contains("no data") && history.ends_with("????"),
        "{text}{history}"
    );

    let [_, marks] = lane(&stage, "now", "faults");
    assert_eq!(marks.trim(), "!");
    let stage = stage.lacks("┊").lacks("slow disk").lacks("crash");
    let stage = stage.submit("give-up").press(&[KeyCode::Esc]).type_in("0");
    stage.shows("slow disk");
}

#[test]
fn the_smallest_screen_has_the_alerts_and_all_four_panes_and_their_keys() {
    let mut stage = stage("jmx", SMALL).shows("Late");
    for title in [
        "1 Buffer fill",
        "2 bufferpool-wait-ratio",
        "3 Partitions",
        "4 Transactions",
    ] {
        stage = stage.shows(title);
    }
    let stage = stage.type_in("6").shows("hidden until the debrief");
    let stage = stage.type_in("5").shows("records sent/s").shows("Late");
    let stage = stage
        .press(&[KeyCode::F(1)])
        .shows("shop, fill 0 to 100%")
        .shows("┬03:00:20");
    let stage = stage.press(&[KeyCode::Left]).shows("payer, pinned");
    let stage = stage
        .press(&[KeyCode::F(3)])
        .lacks("Buffer fill")
        .type_in("4e")
        .shows("Ongoing");
    stage.type_in("i").shows("describe-producers");
}

#[test]
fn the_paged_producer_is_listed_first_and_a_truncated_table_shows_its_row_count() {
    // `shop` has the fullest buffer, but the page names `payer`, between two scrapes.
    let paged = "up{producer='payer'} and on () vector(time() % 3600) >= 22";
    let text = NIGHT
        .replace("PROFILE", "jmx")
        .replace("vector(time() % 3600) >= 20", paged)
        .replace(
            "evaluation-interval = \"5s\"",
            "evaluation-interval = \"1s\"",
        );
    let stage = stage_of(begin_with(text), SMALL);
    assert_eq!(stage.run.session.now(), seconds(22.0));
    let screen = stage.text();
    let (_, lanes) = screen.split_once("2 bufferpool-wait-ratio").unwrap();
    assert!(
        lanes.lines().nth(1).unwrap().starts_with("│ payer "),
        "{screen}"
    );

    let stage = tables(stage);
    let scene = stage.run.scene();
    let area = Rect::new(1, 0, 40, 2);
    let mut buffer = Buffer::empty(Rect::new(0, 0, 41, 2));
    panel::read(&scene, Pane::Fill, area).draw(area, &mut buffer);
    let text = |y| (1..7).map(|x| buffer[(x, y)].symbol()).collect::<String>();
    assert_eq!([text(0), text(1)], ["1 of 3", "payer "]);
}

/// In both incidents, the paged producer's partitions have become quieter than those of others.
#[test]
fn among_healthy_partitions_those_of_the_paged_producers_topic_are_listed_first() {
    for (name, topic) in [("waiting-messages", "scans"), ("waiting-orders", "orders")] {
        let session = begin(&crate::support::plays::open(name, None), None).unwrap();
        let stage = tables(stage_of(session, SMALL));
        for partition in 0..3 {
            // Only the first three rows are searched.
            let row = format!("{topic}-{partition}");
            assert!(
                line(&stage, Pane::Partitions, &row).contains("3/3"),
                "{name}"
            );
        }
    }
}

#[test]
fn the_partition_counts_are_those_of_the_alerts() {
    for profile in ["kdrill", "strimzi", "jmx", "wikimedia"] {
        // Both topics have one replica, so only `__transaction_state` can be under-replicated.
        let mut stage = stage(profile, MEDIUM).at(55.0);
        let name = "(?i)kafka_server_replicamanager_underreplicatedpartitions";
        let count = query(&mut stage, &format!("sum({{__name__=~'{name}'}})"));
        assert!(count > 0.0);
        stage.shows(&format!("offline, {count} under-replicated"));
    }
}

#[test]
fn a_failed_scrape_shows_as_missing_data_while_the_process_works() {
    let faults = r#"timeline = [
        { at = "12s", do = "scrape fail payer --for 14s" },
        { at = "12s", do = "scrape fail 2 --for 14s" },"#;
    for profile in ["kdrill", "strimzi", "jmx", "wikimedia"] {
        let text = NIGHT.replace("PROFILE", profile);
        let session = begin_with(text.replace("timeline = [", faults));
        let mut stage = tables(stage_of(session, MEDIUM)).at(25.0);
        assert_eq!(cells(&stage, Pane::Fill, "payer", 2), ["no", "data"]);
        stage = stage.type_in("3").shows("no data from 1 broker");
        let series = "kafka_producer_producer_metrics_buffer_total_bytes{producer='payer'}";
        let rate = "irate(kafka_topic_partition_current_offset{topic='pay'}[10s])";
        for (expr, expected) in [
            ("count(up == 0)", 2.0),
            (&format!("absent({series})"), 1.0),
            // `payer` still writes to broker 2.
            (&format!("{rate} > bool 0"), 1.0),
        ] {
            assert!((query(&mut stage, expr) - expected).abs() < 1e-9, "{expr}");
        }
        // The scrape at 30 s is the first after the faults have ended.
        let mut stage = stage.at(30.5);
        assert!(query(&mut stage, "min(up)") > 0.0);
        assert!(!line(&stage, Pane::Fill, "payer").contains("no data"));
    }
}

#[test]
fn queries_and_the_time_bar_keep_the_wall_clock() {
    let mut stage = stage("kdrill", SMALL);
    let chart = stage
        .run
        .session
        .command("query --chart count(up)")
        .unwrap();
    assert!(
        chart.contains("03:00:00") && chart.contains("at 03:00:25,"),
        "{chart}"
    );
    // The run lasts 120 s.
    let stage = stage.type_in(":give-up\n").press(&[KeyCode::Esc]);
    stage.shows("03:02:00").lacks("120.000s");
}

#[test]
fn the_header_leaves_out_the_parts_of_a_page_that_do_not_fit() {
    for width in (80..130).step_by(7) {
        let text = NIGHT.replace("PROFILE", "jmx");
        let text = text.replace(
            "\"Late\"",
            "\"UnderReplicatedPartitions\", say = \"a replica is behind\"",
        );
        let stage = stage_of(begin_with(text), (width, 24));
        let screen = stage.text();
        let header = screen.lines().next().unwrap();
        assert!(
            header.contains("PAGE UnderReplicatedPartitions"),
            "{header}"
        );
        assert_eq!(
            header.contains(", s"),
            header.contains(", since 03:00:20"),
            "{header}"
        );
    }
}

#[test]
fn only_real_exporters_that_are_up_are_served() {
    for profile in ["kdrill", "jmx"] {
        let mut session = on_call(profile);
        let exporter = Exporter::bind(SocketAddr::from((Ipv4Addr::LOCALHOST, 0))).unwrap();
        let mut page = |at| {
            let _reached = session.advance_to(seconds(at), u64::MAX);
            exporter.publish(&session);
            let page = get(exporter.address(), "/metrics");
            let all = page.clone() + &get(exporter.address(), "/metrics/kdrill");
            assert!(!all.contains("kdrill_"), "{all}");
            let has = |name, label| {
                page.lines()
                    .any(|it| it.starts_with(name) && it.contains(label))
            };
            [
                has("kafka_producer", "producer=\"shop\""),
                has(
                    "kafka_cluster_partition_laststableoffsetlag",
                    "topic=\"pay\"",
                ),
                has("librdkafka_msg_cnt", "clicks"),
            ]
        };
        assert_eq!(page(25.0), [true; 3]);
        assert_eq!(page(35.0), [false, false, true]);
    }
}
