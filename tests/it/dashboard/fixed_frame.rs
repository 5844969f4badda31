//! Plays runs with faults, and checks from the drawn cells that the panes stay in place and that a
//! bar's length always means the same. No time is excused.

use std::collections::BTreeMap;
use std::sync::{LazyLock, Mutex};
use std::time::Duration;

use crossterm::event::KeyCode;
use kdrill::tui::state::msg::Msg;
use regex::Regex;

use crate::support::sandbox::Sandbox;
use crate::support::stage::{MEDIUM, SMALL, Stage};
use crate::support::tier::Tier;

/// A prime, so that the frames do not keep step with batches, samples or commits.
pub(super) const FRAME: Duration = Duration::from_millis(241);
pub(super) const FAULT_SECONDS: f64 = 6.0;
const BAR_GLYPHS: &str = "▃▅▆▇■●▸";
const MEAN_GLYPH: char = '╎';

/// Each with whether it stops some of the producer's records at once.
const FAULTS: [(&str, bool); 8] = [
    ("link cut app * --for 5s", true),
    ("broker kill 2 --for 9s", true),
    ("broker pause 1 --for 4s", true),
    ("disk slow 3 40KB/s --for 8s", false),
    ("link delay app * 300ms --for 6s", false),
    ("producer crash app --for 5s", false),
    ("topic config orders max.message.bytes=100", false),
    ("consumer pause reader --for 10s", false),
];
const CLIENTS: [&str; 2] = [
    "config = { buffer.memory = 1048576, max.block.ms = 1500 }",
    "client = 'librdkafka'\nconfig = { queue.buffering.max.messages = 2000 }",
];
const LOADS: [&str; 3] = [
    "key = { uniform = 9000 }",
    "key = { zipf = 1.3, count = 500 }",
    "key = { uniform = 9000 }, pacing = 'open'",
];
pub(super) const RUNS: usize = FAULTS.len() * CLIENTS.len() * LOADS.len();

pub(super) fn scenario(number: usize) -> String {
    let (fault, _) = FAULTS[number % FAULTS.len()];
    let client = CLIENTS[number / FAULTS.len() % CLIENTS.len()];
    let load = LOADS[number / (FAULTS.len() * CLIENTS.len())];
    let consumer = if number % 2 == 1 {
        "consumer = [{ group = 'reader', topic = 'orders' }]"
    } else {
        ""
    };
    format!(
        "scenario = {{ title = 'Generated', duration = '28s', seed = {number} }}
        cluster = {{ brokers = 3 }}
        topic = [{{ name = 'orders', partitions = {}, replication-factor = 3 }}]
        timeline = [{{ at = '{FAULT_SECONDS}s', do = '{fault}' }}]
        {consumer}
        [[producer]]
        name = 'app'
        {client}
        load = [{{ topic = 'orders', rate = 600, value.bytes = 500, {load} }}]",
        3 + 3 * (number % 3),
    )
}

pub(super) fn open(text: &str, size: (u16, u16)) -> Stage {
    let sandbox = Sandbox::empty();
    sandbox.write("run.toml", text);
    Stage::opened(sandbox.open("run.toml", &[]), size)
}

/// Compiles each pattern once, since most are used on every frame.
pub(super) fn regex(pattern: &'static str) -> Regex {
    static COMPILED: Mutex<BTreeMap<&str, Regex>> = Mutex::new(BTreeMap::new());
    let compile = || Regex::new(pattern).expect("a pattern");
    let mut compiled = COMPILED.lock().expect("no earlier panic");
    compiled.entry(pattern).or_insert_with(compile).clone()
}

/// The corners, titles and labels, each with its line and column. A label moves up by a line to make
/// room for a note, so those that can have one are left out.
fn skeleton(screen: &str) -> Vec<(usize, usize, String)> {
    static PARTS: LazyLock<Regex> = LazyLock::new(|| {
        regex(concat!(
            r"[╭├┬┼] (\d ([A-Z][a-z]+|bufferpool|QUEUE)|now)|^╰",
            r"|^│ (faults|acked/s|actual|reported|blocked|refused) |┬\d+s"
        ))
    });
    let lines = screen.lines().enumerate();
    let parts = lines.flat_map(|(y, line)| {
        let column = |at: usize| line[..at].chars().count();
        let found = PARTS.find_iter(line);
        found.map(move |it| (y, column(it.start()), it.as_str().to_owned()))
    });
    parts.collect()
}

/// A bar's value, and the least and the most cells that it can have: the mean's mark hides one.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Bar {
    value: f64,
    cells: [usize; 2],
}

impl Bar {
    fn of(value: &str, drawn: &str) -> Self {
        let glyphs: Vec<_> = drawn.chars().collect();
        let last = glyphs.iter().rposition(|&it| BAR_GLYPHS.contains(it));
        let least = last.map_or(0, |it| it + 1);
        let hidden = usize::from(glyphs.get(least) == Some(&MEAN_GLYPH));
        Self {
            value: value.replace(',', "").parse().expect("a number"),
            cells: [least, least + hidden],
        }
    }
}

/// The bars of a screen, by their kind and row.
fn bars(screen: &str) -> BTreeMap<(&'static str, String), Bar> {
    static LOAD: LazyLock<Regex> = LazyLock::new(|| {
        regex(r"^│ (orders-\d) +[▲✗]?([\d,]+) ([▃▅▆▇■●▸╎ ]*)(│|hot|broker \d  │)")
    });
    static FILL: LazyLock<Regex> = LazyLock::new(|| regex(r"^│ +(\d+)% (▆*)·* of"));

    let mut bars = BTreeMap::new();
    for line in screen.lines() {
        if let Some(it) = LOAD.captures(line) {
            bars.insert(("load", it[1].to_owned()), Bar::of(&it[2], &it[3]));
        }
        if let Some(it) = FILL.captures(&line.replace("<1%", "0%")) {
            bars.insert(("gauge", String::new()), Bar::of(&it[1], &it[2]));
        }
    }
    bars
}

fn assert_is_fixed(number: usize, size: (u16, u16)) {
    let text = scenario(number);
    let mut stage = open(&text, size);
    // The lanes appear with the first sample.
    stage.run.handle(Msg::Frame(FRAME), &stage.load);
    let first = skeleton(&stage.text());
    let mut seen: BTreeMap<&str, Vec<Bar>> = BTreeMap::new();
    let mut first_mark = None;

    loop {
        stage.run.handle(Msg::Frame(FRAME), &stage.load);
        if !stage.run.is_moving() {
            break;
        }
        let now = stage.now();
        let screen = stage.text();
        let place = format!("run {number} at {now}:\n{screen}");
        assert_eq!(skeleton(&screen), first, "{place}");

        let shown = bars(&screen);
        for ((kind, _), bar) in &shown {
            let earlier = seen.entry(kind).or_default();
            let is_shorter = |long: &Bar, short: &Bar| {
                long.value > short.value && long.cells[1] < short.cells[0]
            };
            let other = earlier
                .iter()
                .find(|it| is_shorter(it, bar) || is_shorter(bar, it));
            assert_eq!(other, None, "{kind} {bar:?} in {place}");
            assert!(bar.value < 1.0 || bar.cells[1] > 0, "{kind} in {place}");
            earlier.push(*bar);
        }

        if screen.lines().skip(2).any(|it| it.contains(['▲', '✗'])) {
            first_mark.get_or_insert(now.as_seconds());
        }
    }

    assert!(first.len() >= 6, "{first:?}");
    // Partitions that all stay flat share a lane, which has no bar.
    let has_load = seen.contains_key("load") || stage.text().contains("│ all ");
    assert!(seen.contains_key("gauge") && has_load, "{}", stage.text());
    let (_, is_stall) = FAULTS[number % FAULTS.len()];
    let is_skewed = text.contains("zipf");
    if is_stall && !is_skewed {
        let delay = first_mark.map(|it| it - FAULT_SECONDS);
        assert!(
            delay.is_some_and(|it| (0.0..2.0).contains(&it)),
            "run {number}: {delay:?}"
        );
    }
}

fn assert_runs_are_fixed(tier: Tier) {
    for number in tier.select(0..RUNS, 9) {
        assert_is_fixed(number, SMALL);
        assert_is_fixed(number, MEDIUM);
    }
}

#[test]
fn sampled_faults_move_no_pane_and_change_no_scale() {
    assert_runs_are_fixed(Tier::Sample);
}

#[test]
fn a_stall_shortens_the_load_bars_and_the_recovery_restores_them() {
    // Three evenly keyed partitions get 200 records/s each, with a standard deviation of 12.
    let cells_at = |second| {
        let shown = bars(&open(&scenario(0), MEDIUM).at(second).text());
        let loads = shown.iter().filter(|((kind, _), _)| *kind == "load");
        loads.map(|(_, bar)| bar.cells[1]).collect::<Vec<_>>()
    };
    let [healthy, stalled, recovered] = [5.0, 9.0, 26.0].map(cells_at);

    assert_eq!(stalled, [0, 0, 0]);
    let [before, after] = [healthy, recovered].map(|it| it.iter().sum::<usize>());
    // Their sum is 600 in both, and each of the three bars is rounded by up to half a cell.
    assert!(
        before > 20 && before.abs_diff(after) <= 3,
        "{before} {after}"
    );
}

#[test]
fn a_catch_up_is_clipped_with_a_mark_and_a_steady_hot_partition_is_not() {
    let is_clipped = |stage: &Stage| regex("[▃▅▆▇■●]▸").is_match(&stage.text());
    let mut outage = open(&scenario(0), MEDIUM).at(11.0);
    while !is_clipped(&outage) {
        let next = outage.now().as_seconds() + 0.5;
        assert!(next < 20.0, "{}", outage.text());
        outage = outage.at(next);
    }

    // The scale cannot foresee this: after a deploy, every record goes to the same partition.
    let moved = scenario(8)
        .replace("key = { uniform = 9000 }", "key = ['']")
        .replace(FAULTS[0].0, "deploy app partitioner=consistent");
    let stage = open(&moved, MEDIUM).at(20.0);
    let shown = bars(&stage.text());
    assert!(
        shown.values().any(|it| it.value > 550.0),
        "{}",
        stage.text()
    );
    assert!(!is_clipped(&stage), "{}", stage.text());
}

#[test]
fn the_summary_shows_current_latency_and_total_harm() {
    let refusing = scenario(0).replace("1048576", "262144");
    let stage = open(&refusing, MEDIUM).at(5.0);
    let stage = stage.shows("harmed   ✓").shows("latency  ✓").at(10.0);
    let stage = stage.shows("harmed   ✗").shows("latency  ✗").at(26.0);
    let stage = stage.shows("harmed   ✗").shows("latency  ✓").shows("peak");

    // A preset has the lanes too, or else their values on its bottom border.
    let stage = stage.press(&[KeyCode::F(1)]).resized((80, 23));
    let stage = stage.shows("│ harmed   ✗").press(&[KeyCode::F(4)]);
    stage.shows("╰ harmed ✗");
}

#[test]
fn the_summary_marks_slow_harm_and_leaves_its_healthy_twin_alone() {
    let run = |load: &str, rest: &str| {
        let text = format!(
            "scenario = {{ title = 'Slow', duration = '90s' }}
            cluster.brokers = 1
            topic = [{{ name = 't' }}]
            producer = [{{ name = 'p', load = [{{ topic = 't', rate = 100, {load} }}] }}]
            {rest}"
        );
        open(&text, SMALL).at(85.0)
    };
    let reader = |rate| format!("consumer = [{{ group = 'g', topic = 't', rate = {rate} }}]");
    // 5 records/s too few are 425 records after 85 s, which is less than 5 s of traffic.
    run("", &reader(95)).shows("unread   ✗");
    run("", &reader(200)).shows("unread   ✓").lacks("✗");

    // A round trip of 40 ms allows 20 of the 100 records/s.
    let delay = "timeline = [{ at = '10s', do = 'link delay p * 20ms' }]";
    let waits = "await = 'each'";
    run(waits, delay).shows("harmed   ✗");
    run("await = 'each', arrival = 'poisson', pacing = 'open'", "").shows("harmed   ✓ none");
}

#[test]
fn both_wait_ratios_are_sums_of_the_threads() {
    // From the cut on, the buffer fills within 4 s, and then all 8 threads wait.
    let threads = scenario(0)
        .replace("rate = 600", "rate = 600, threads = 8")
        .replace("max.block.ms = 1500", "max.block.ms = 60000")
        .replace("--for 5s", "--for 20s");
    let stage = open(&threads, MEDIUM).at(20.0);
    stage.shows("actual   8.00").shows("sums of 8 threads");
}

#[test]
fn a_healed_cut_is_blamed_until_tcp_retransmits() {
    // Retransmissions come 0.2, 0.6, 1.4, 3.0 and 6.2 s after the cut, which lasts for 5 s.
    let stage = open(&scenario(0), MEDIUM).at(FAULT_SECONDS + 5.6);
    let stage = stage.shows("▲was cut").lacks("in-flight limit");
    stage.at(FAULT_SECONDS + 9.0).lacks("was cut");
}

#[test]
fn a_file_without_a_title_or_expectations_is_no_what_if() {
    let text = "scenario.duration = '9s'
        cluster.brokers = 1
        topic = [{ name = 't' }]
        producer = [{ name = 'p', load = [{ topic = 't', rate = 10 }] }]";
    let screen = open(text, MEDIUM).at(1.0).lacks("what if").text();

    let header: Vec<_> = screen.split_whitespace().take(2).collect();
    assert_ne!(header[0], header[1], "the name is repeated as a title");
}

#[test]
fn a_partition_that_has_lost_records_stays_in_a_short_table() {
    let text = "scenario.duration = '60s'
        cluster.brokers = 3
        topic = [{ name = 't', partitions = 12, replication-factor = 3 }]
        producer = [{ name = 'p', config.acks = 1, load = [{ topic = 't', rate = 120, key.uniform = 999 }] }]
        timeline = [
            { at = '5s', do = 'link cut 3 1,2 --for 3s' },
            { at = '7s', do = 'broker kill 3 --for 12s' },
        ]";
    // Broker 3 leads every third partition, of which this is the last.
    open(text, MEDIUM).at(55.0).shows("│ t-11 ");
}

#[test]
fn readers_are_blocked_since_the_first_write_of_a_dead_transaction() {
    let text = "scenario.duration = '99s'
        cluster.brokers = 3
        topic = [{ name = 't' }]
        timeline = [{ at = '20.5s', do = 'producer crash dead' }]
        [[producer]]
        name = 'dead'
        config = { transactional.id = 'dead', transaction.timeout.ms = 900000 }
        load = [{ topic = 't', rate = 900, transaction.every = '300ms' }]
        [[producer]]
        name = 'other'
        load = [{ topic = 't', rate = 50 }]";
    // It began at most 0.3 s before the crash. The log has long forgotten that batch.
    let stage = open(text, MEDIUM).at(22.5).shows("never sent");
    let screen = stage.at(70.5).text();
    assert!(
        regex(r"readers wait 50\.[0-3] s").is_match(&screen),
        "{screen}"
    );
}

#[test]
fn records_above_a_stalled_high_watermark_mark_the_consumers() {
    let text = scenario(1)
        .replace(FAULTS[1].0, "broker stop 2")
        .replace("factor = 3", "factor = 3, config.min.insync.replicas = 3")
        .replace("max.block.ms = 1500", "acks = 1");
    let stage = open(&text, MEDIUM).at(5.0).lacks("unreadable");
    stage.at(12.0).shows("unread   ▲").shows("unreadable");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every frame of 42 runs, at two sizes"]
    fn the_other_faults_move_no_pane_and_change_no_scale() {
        assert_runs_are_fixed(Tier::Rest);
    }
}
