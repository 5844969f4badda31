//! Tests that the overview gives its height to an incident, and tells it without a false word.

use crossterm::event::KeyCode::{Down, Enter, Esc};
use kdrill::command::screen::pane::Pane;

use super::fixed_frame::{open, regex};
use crate::support::sandbox::Sandbox;
use crate::support::stage::{MEDIUM, SMALL, Stage};

const CLUSTER: &str = "
cluster.brokers = 3
topic = [{ name = 't', partitions = 6, replication-factor = 3, config.min.insync.replicas = 2 }]
consumer = [{ group = 'mail', topic = 't', members = 3 }]
";
const STEADY: &str = "{ topic = 't', rate = 300, key.uniform = 9000 }";

fn scenario(seconds: u32, loads: &str, config: &str, fault: &str) -> String {
    let timeline = Some(format!("timeline = [{{ at = '20s', do = '{fault}' }}]"));
    format!(
        "scenario.duration = '{seconds}s'{CLUSTER}{}
        producer = [{{ name = 'app', config = {{ {config} }}, load = [{loads}] }}]",
        timeline.filter(|_| !fault.is_empty()).unwrap_or_default()
    )
}

fn with_fault(fault: &str, size: (u16, u16)) -> Stage {
    open(&scenario(70, STEADY, "", fault), size)
}

/// The rows of the pane with this title.
fn rows(stage: &Stage, title: &str) -> Vec<String> {
    let screen = stage.text();
    let lines = screen.lines().skip_while(|it| !it.contains(title)).skip(1);
    let rows = lines.take_while(|it| it.starts_with('│'));
    rows.map(str::to_owned).collect()
}

/// The lines of the panes' borders.
fn borders(stage: &Stage) -> Vec<usize> {
    let screen = stage.text();
    let lines = screen.lines().enumerate();
    lines
        .filter(|it| it.1.starts_with('├'))
        .map(|it| it.0)
        .collect()
}

#[test]
fn a_flat_pane_has_one_lane_from_the_start_and_a_healthy_run_has_the_usual_heights() {
    let stage = with_fault("consumer pause mail/2 --for 30s", MEDIUM).at(1.0);
    let first = borders(&stage);
    for title in ["1 Accumulator fill", "2 bufferpool"] {
        assert_eq!(rows(&stage, title).len(), 1, "{}", stage.text());
    }
    // One of three members has two of the six partitions.
    assert_eq!(borders(&stage.shows("4 others").at(70.0)), first);

    let healthy = with_fault("", MEDIUM).at(1.0).lacks("others");
    assert!(rows(&healthy, "1 Accumulator fill").len() > 1);
}

#[test]
fn a_typed_fault_lays_the_panes_out_as_the_same_fault_in_the_timeline_does() {
    let fault = "consumer pause mail/2 --for 30s";
    let typed = with_fault("", MEDIUM).at(20.0).submit(fault);
    assert_eq!(
        borders(&typed),
        borders(&with_fault(fault, MEDIUM).at(20.0))
    );
}

#[test]
fn the_reported_ratio_is_drawn_on_the_smallest_screen_if_send_blocks() {
    let text = scenario(
        70,
        STEADY,
        "buffer.memory = 65536",
        "link cut app * --for 9s",
    );
    open(&text, (80, 23)).at(1.0).shows("│ reported ");
}

#[test]
fn only_the_partitions_of_a_stalled_member_are_marked_and_only_while_it_stalls() {
    let stage = with_fault("consumer pause mail/2 --for 25s", MEDIUM).at(19.0);
    let stage = stage.lacks("not read").at(44.0);
    assert_eq!(stage.text().matches("not read by mail").count(), 2);
    stage.at(70.0).lacks("not read").shows("has caught up");
}

#[test]
fn a_hot_partition_has_its_own_colour_and_the_title_keeps_its_key_and_peak() {
    let rates =
        "[{ from = '0s', rate = 0 }, { from = '20s', rate = 900 }, { from = '40s', rate = 0 }]";
    let loads = format!("{STEADY}, {{ topic = 't', key = ['sale'], rate = {rates} }}");
    let stage = open(&scenario(70, &loads, "", ""), MEDIUM).at(70.0);
    let screen = stage.text();
    let found = regex(r"hot key sale in (t-\d), peak ([\d.]+)×").captures(&screen);
    let found = found.expect(&screen);
    // It has 900 + 300 / 6 of 1,200 records/s, and the mean is 200.
    let peak: f64 = found[2].parse().unwrap();
    assert!((peak - 950.0 / 200.0).abs() < 0.2, "{screen}");

    let y = screen
        .lines()
        .position(|it| it.starts_with(&format!("│ {}", &found[1])));
    let axis = screen.lines().nth(1).unwrap();
    let colour = |tick| {
        let x = axis.split_once(tick).unwrap().0.chars().count();
        stage.buffer()[(x as u16, y.unwrap() as u16)].fg
    };
    assert_eq!(colour("┬10s"), colour("┬50s"));
    assert_ne!(colour("┬10s"), colour("┬30s"));
}

#[test]
fn the_skew_in_the_title_is_that_of_the_rates_below_it() {
    let stage = open(&scenario(9, STEADY, "", ""), MEDIUM).at(8.0);
    let screen = stage.text();
    let rate = regex(r"│ t-\d +(\d+) ");
    let rates = rate.captures_iter(&screen).map(|it| it[1].parse().unwrap());
    let rates: Vec<f64> = rates.collect();
    let skew = rates.iter().copied().fold(0.0, f64::max) * 6.0 / rates.iter().sum::<f64>();
    stage.shows(&format!("max/mean {skew:.2}"));
}

#[test]
fn the_smallest_screen_has_every_count_of_harm() {
    let config = "buffer.memory = 65536, max.block.ms = 2000, delivery.timeout.ms = 6000, \
                  request.timeout.ms = 3000";
    let text = scenario(50, STEADY, config, "broker kill 2,3 --for 15s");
    let sandbox = Sandbox::empty();
    sandbox.write("run.toml", &text);
    let report = sandbox
        .run("run.toml --format json --replay-budget 0", 0)
        .json();
    let screen = open(&text, SMALL).at(50.0).text().replace(',', "");
    for (key, label) in [
        ("records_failed", "failed"),
        ("records_never_sent", "never sent"),
    ] {
        let count = &report["summary"]["delivery"][key];
        assert!(
            screen.contains(&format!("{count} {label}")),
            "{label}: {screen}"
        );
    }
}

#[test]
fn a_constant_delay_has_one_colour_and_harms_no_record() {
    let text = scenario(
        60,
        "{ topic = 't', rate = 700, key.uniform = 2000 }",
        "",
        "link delay app 2 25ms --for 18s",
    );
    let stage = open(&text, MEDIUM).at(60.0);
    let screen = stage.text();
    let harmed = screen
        .lines()
        .find(|it| it.starts_with("│ harmed"))
        .unwrap();
    assert!(
        harmed.contains("✓ none") && !harmed.contains('~'),
        "{screen}"
    );

    let buffer = stage.buffer();
    let delayed = screen
        .lines()
        .enumerate()
        .filter(|it| it.1.contains(" broker 2  │"));
    let changes = delayed.map(|(y, _)| {
        let colours: Vec<_> = (47..116).map(|x| buffer[(x, y as u16)].fg).collect();
        colours.windows(2).filter(|it| it[0] != it[1]).count()
    });
    assert_eq!(changes.collect::<Vec<_>>(), [2, 2], "{screen}");
}

#[test]
fn the_rows_of_a_buffer_add_up_and_lead_with_the_broker_that_has_the_fault() {
    let text = scenario(70, STEADY, "buffer.memory = 1048576", "link cut app 1");
    let stage = open(&text, MEDIUM).at(30.0);
    let share = regex(r"^│[^│]*?(\d+)% ");
    let rows = rows(&stage, "1 Accumulator fill");
    let shares = rows.iter().filter_map(|it| share.captures(it));
    let shares: Vec<i32> = shares.map(|it| it[1].parse().unwrap()).collect();
    // Each is rounded, and `<1%` reads as 1.
    assert!(
        (shares[0] - shares[1..].iter().sum::<i32>()).abs() <= 3,
        "{rows:#?}"
    );

    let text = scenario(70, STEADY, "buffer.memory = 262144", "disk slow 2 2KiB/s");
    open(&text, SMALL)
        .at(40.0)
        .shows("slow disk ")
        .shows("│ broker 2 ");
}

#[test]
fn a_long_run_has_one_format_for_all_its_times() {
    let text = scenario(
        1200,
        "{ topic = 't', rate = 1 }",
        "",
        "broker kill 2 --for 11m",
    );
    let stage = open(&text, MEDIUM)
        .at(1200.0)
        .shows("now 20:00.000 of 20:00");
    let screen = stage.shows("ended at 11:20").text();
    assert!(!regex(r"\d(s|m)\b").is_match(&screen), "{screen}");
}

#[test]
fn a_timeout_is_on_the_lane_of_the_producer_that_has_crashed() {
    let load = "{ topic = 't', rate = 50, transaction.every = '3s' }";
    let config = "transactional.id = 'app', transaction.timeout.ms = 9000";
    let stage = open(&scenario(60, load, config, "producer crash app"), SMALL).at(60.0);
    let rows = rows(&stage, "4 Transaction markers");
    assert!(
        rows[0].contains("app") && rows[0].contains("TIMEOUT"),
        "{rows:#?}"
    );
}

#[test]
fn a_mark_is_named_after_its_setting() {
    let alter = "kafka-configs.sh --bootstrap-server kafka-1:9092 --alter --entity-type topics \
                 --entity-name t --add-config max.message.bytes=3000000,segment.ms=6000000";
    with_fault(alter, SMALL)
        .at(30.0)
        .shows("▼max.message.bytes");
}

#[test]
fn esc_closes_the_log_that_enter_has_opened() {
    let stage = with_fault("", MEDIUM).at(3.0).type_in("3");
    let stage = stage.press(&[Down, Enter]).shows("Partition log");
    let stage = stage.press(&[Esc]).lacks("Partition log");
    assert_eq!(stage.run.model.panes.focus, Pane::Partitions);
}

#[test]
fn records_that_waited_in_the_application_stay_among_the_harmed() {
    let load = "{ topic = 't', rate = 50, await = 'each', pacing = 'open' }";
    let text = scenario(70, load, "", "link delay app * 40ms --for 15s");
    let stage = open(&text, (80, 24)).at(70.0);
    stage.shows("late before send()").shows("has recovered");
}
