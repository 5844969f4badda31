//! Tests the dashboard's flow view, the overview layout, and the scaling of charts.

use crossterm::event::KeyCode::{Down, Enter, F};
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::theme::{Charset, Colors};

use crate::support::stage::Stage;
use crate::support::written;

const SIZE: (u16, u16) = (120, 36);

/// One producer with 24 partitions on three brokers, and one command at 2 s.
fn after(client: &str, command: &str, settings: Settings) -> Stage {
    let text = format!(
        r#"scenario = {{ format = 1, title = "t", duration = "20s" }}
        cluster.brokers = 3
        topic = [{{ name = "events", partitions = 24, replication-factor = 3 }}]
        timeline = [{{ at = "2s", do = "{command}" }}]
        [[producer]]
        name = "app"
        client = "{client}"
        load = [{{ topic = "events", rate = 3000, key = {{ cycle = 999 }} }}]"#
    );
    Stage::of(written(&text), SIZE, settings).at(6.0)
}

fn unicode() -> Settings {
    Settings::new(Colors::True, Charset::Unicode)
}

fn line(stage: &Stage, text: &str) -> String {
    let screen = stage.text();
    let found = screen.lines().find(|line| line.contains(text));
    found
        .unwrap_or_else(|| panic!("no {text:?} in\n{screen}"))
        .to_owned()
}

#[test]
fn the_flow_marks_each_kind_of_bottleneck_for_both_clients() {
    for client in ["java", "librdkafka"] {
        for (command, mark) in [
            ("link cut app 2", "2 ▲link cut"),
            ("link delay app 2 300ms", "2 ▲slow link"),
            ("broker kill 2", "2 ▲down"),
            ("broker pause 2", "1 ▲slow ISR"),
            ("broker slow 2 200ms", "2 ▲slow "),
            ("disk slow 2 256KiB/s", "2 ▲slow disk"),
        ] {
            // The lane of the overview names the same obstacle for the same broker.
            let (broker, obstacle) = mark.split_once(" ▲").unwrap();
            let stage = after(client, command, unicode()).resized((120, 60));
            let row = line(&stage, &format!("│ broker {broker} "));
            assert!(row.contains(obstacle), "{row}");
            stage.type_in("1e").shows(mark);
        }
        let healthy = after(client, "rate app 2000", unicode()).lacks("▲");
        let healthy = healthy.type_in("1e").shows("2,000/s  →");
        healthy.shows("→ broker 1").shows("→ broker 3").lacks("▲");
    }
}

#[test]
fn the_rates_of_the_leaders_add_up_to_what_is_sent() {
    let stage = after("java", "rate app 2000", unicode()).type_in("1e");
    let rate = |broker| {
        let line = line(&stage, &format!("/s → broker {broker}"));
        let before = line.rsplit_once("/s → ").unwrap().0;
        before.rsplit(' ').next().unwrap().parse::<u32>().unwrap()
    };
    // At either end of the second, up to 10 ms of records linger or are in flight.
    assert!((rate(1) + rate(2) + rate(3)).abs_diff(2000) <= 20);
}

#[test]
fn leaders_that_do_not_fit_share_a_row_and_the_faulty_one_stays_visible() {
    let text = r#"scenario = { format = 1, title = "t", duration = "9s" }
        cluster.brokers = 30
        topic = [{ name = "events", partitions = 300, replication-factor = 1 }]
        timeline = [{ at = "2s", do = "link cut app 27" }]
        [[producer]]
        name = "app"
        config.buffer.memory = 2097152
        load = [{ topic = "events", rate = 900, key = { cycle = 900 } }]"#;
    let stage = Stage::of(written(text), (80, 24), unicode()).at(5.0);
    assert!(line(&stage, "│ broker 27 ").contains("✗link cut"));
    let stage = stage.shows("29 others").type_in("1e");
    stage.shows("27 ▲link cut").shows(" more");
}

#[test]
fn a_row_of_the_flow_can_be_explained() {
    let stage = Stage::new("dead-leader", SIZE)
        .at(25.0)
        .type_in("1")
        .press(&[Down])
        .type_in("w");
    stage.shows("Why: events-2").shows("broker 1 killed");
}

#[test]
fn the_overview_has_the_main_panes_and_the_others_are_a_key_away() {
    let mut stage = Stage::new("full-buffer", SIZE).at(70.0);
    for title in [
        "1 Accumulator",
        "2 bufferpool",
        "3 Per-partition",
        "4 Replicas",
        "6 Activity",
    ] {
        stage = stage.shows(title);
    }
    let stage = stage
        .shows("harmed")
        .lacks("…")
        .lacks("write rate")
        .lacks("has free memory");
    stage
        .type_in("5")
        .shows("write rate")
        .type_in("8")
        .shows("has free memory");
}

#[test]
fn idle_partitions_show_no_load_share() {
    let stage = Stage::new("full-buffer", SIZE).at(70.0);
    let load = line(&stage, "│ events-0");
    let (_, bar) = load
        .split_once("0 ")
        .and_then(|it| it.1.split_once("0 "))
        .expect("a rate of 0");
    assert!(bar.trim_start().starts_with("broker"), "{load}");
}

#[test]
fn a_disk_at_its_configured_rate_is_not_called_slow() {
    let stage = Stage::new("slow-intake", SIZE).at(8.0).lacks("slow disk");
    let stage = stage.type_in("1e").lacks("slow disk");
    let stage = stage.shows("▲disk busy").shows("disk at its write limit");
    let text = stage.text().replace('│', " ");
    let words: Vec<_> = text.split_whitespace().collect();
    let advice = "; the application slows to 50% while bufferpool-wait-ratio > 0.1";
    assert!(words.join(" ").contains(advice), "{text}");
}

#[test]
fn a_growing_backlog_is_never_said_to_have_no_bottleneck() {
    Stage::new("bulk-backfill", SIZE)
        .at(2.0)
        .type_in("1e")
        .lacks("no bottleneck");
}

#[test]
fn panes_agree_on_the_counts_of_errors_and_unpolled_delivery_reports() {
    let stage = Stage::narrated("acl-removed", SIZE).at(13.0);
    let failed = stage.run.session.insight().ledger().total().failed();
    let screen = stage.text();
    let repeats = format!("×{failed}");
    assert_eq!(screen.matches(&repeats).count(), 1, "{screen}");

    // The buffer's contents and its metrics count the same reports.
    let screen = Stage::new("queue-full", SIZE)
        .at(1.0)
        .type_in("1ev/reported")
        .text();
    let count = |pattern| {
        let found = regex::Regex::new(pattern).unwrap().captures(&screen);
        found.expect(&screen)[1].to_owned()
    };
    assert_eq!(
        count(r"not polled +([\d,]+)"),
        count(r"reported-messages +([\d,]+)")
    );
}

#[test]
fn the_end_of_a_planned_stop_or_failed_start_is_no_further_failure() {
    let stage = after("java", "broker stop 2", unicode()).type_in("7e");
    stage.shows("is in controlled shutdown").lacks("is fenced");
    let stage = Stage::narrated("bootstrap-dns", SIZE)
        .at(16.0)
        .type_in("7e");
    stage.shows("abandoned at exit").lacks("empty buffer");
    let stage = Stage::new("acks-all-min-isr-2", (120, 200)).at(51.0);
    let screen = stage.type_in("7e").text();
    assert_eq!(
        screen.matches("broker 1 is starting").count(),
        1,
        "{screen}"
    );
}

#[test]
fn every_preset_has_one_time_axis_with_the_faults_below_it() {
    let mut stage = Stage::new("tour", SIZE).at(46.0);
    for preset in 1..=5 {
        stage = stage.press(&[F(preset)]);
        let screen = stage.text();
        let lines_with = |text| {
            let lines = screen.lines().enumerate();
            let found = lines.filter(|(_, line)| line.contains(text));
            found.map(|(y, _)| y).collect::<Vec<_>>()
        };
        assert_eq!(lines_with("┬10s"), [1], "{screen}");
        assert_eq!(lines_with("▼").first(), Some(&2), "{screen}");
    }
}

#[test]
fn the_window_reaches_past_the_first_fault_and_doubles_when_it_is_used_up() {
    let span = |stage: &Stage| stage.run.scene().window().span().as_seconds().round() as u64;
    let spans = [1.0, 8.0, 70.0, 190.0].map(|at| span(&Stage::new("full-buffer", SIZE).at(at)));
    // The link is cut at 60 s, which is the end of the first minute.
    assert_eq!(spans, [120, 120, 120, 190]);

    let long = "scenario = { title = 'Long', duration = '400s' }
        cluster.brokers = 1
        topic = [{ name = 't' }]
        producer = [{ name = 'p', load = [{ topic = 't', rate = 1 }] }]";
    let at = |second| span(&Stage::monochrome(crate::support::written(long)).at(second));
    assert_eq!(
        [1.0, 60.0, 61.0, 200.0, 300.0].map(at),
        [60, 60, 120, 240, 400]
    );

    // Zooming starts from what is shown.
    assert_eq!(
        span(&Stage::new("full-buffer", SIZE).at(8.0).type_in("+")),
        60
    );
}

#[test]
fn a_caption_disappears_at_the_next_fault() {
    let said = "b initialized the same transactional.id";
    let stage = Stage::narrated("zombie", SIZE).at(32.0).shows(said);
    stage.at(42.0).lacks(said);
}

#[test]
fn captions_and_expectations_are_outdated_after_an_intervention() {
    let stage = Stage::narrated("full-buffer", SIZE)
        .at(10.0)
        .type_in("8")
        .lacks("utdated");
    let stage = stage.type_in(":broker kill 2").press(&[Enter]);
    let stage = stage.lacks("The buffer is full").shows("outdated");
    // Before the command, the run is still the scenario's.
    stage.type_in(":goto 9s").press(&[Enter]).lacks("utdated");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every size"]
    fn the_partition_that_holds_the_pool_is_named_at_every_size_and_without_colour() {
        for size in [(80, 24), SIZE, (200, 55)] {
            for charset in [Charset::Unicode, Charset::Ascii] {
                let settings = Settings::new(Colors::None, charset);
                let stage =
                    Stage::of(crate::support::embedded("dead-leader"), size, settings).at(76.0);
                let stage = stage
                    .shows("events-2 holds 100% of the buffer")
                    .type_in("1e");
                let stage = stage.shows("send() is blocked: events-2 holds 100% of the buffer");
                let (bar, bar_end) = match charset {
                    Charset::Ascii => ("========", "x !no leader"),
                    Charset::Unicode => ("▅▅▅▅▅▅▅▅", "✗ ▲no leader"),
                };
                let row = line(&stage, bar_end);
                assert!(row.contains("events-2") && row.contains(bar), "{row}");
            }
        }
    }
}
