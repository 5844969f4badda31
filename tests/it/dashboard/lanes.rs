//! Reads the overview's lanes from the drawn cells of generated runs, and compares them with the
//! CSV export, with each other, and with the text beside them.

use kdrill::tui::state::msg::Msg;

use super::fixed_frame::{FAULT_SECONDS, FRAME, RUNS, open, regex, scenario};
use crate::diagnosis::causes::generated::{self, healthy_scenario};
use crate::support::sandbox::Sandbox;
use crate::support::stage::{LARGE, MEDIUM, SMALL, Stage};
use crate::support::tier::Tier;

/// The duration of the generated runs.
const RUN_MILLIS: usize = 28_000;
/// A row has eight levels, and the top two of a lane stay free.
const LEVELS: usize = 8;
const GAP: usize = 2;

/// A line of a pane: the text about the displayed instant, and the cells of the history.
struct Row {
    text: String,
    cells: Vec<char>,
}

/// A pane's top border and its rows. The summary has the title `now`.
fn pane(screen: &str, title: &str) -> (String, Vec<Row>) {
    let axis: Vec<_> = screen.lines().nth(1).expect("an axis").chars().collect();
    let start = axis.iter().position(|&it| it == '┬').expect("a tick");
    let is_border = |line: &&str| line.starts_with(['╭', '├', '╰']);
    let mut lines = screen
        .lines()
        .skip_while(|it| !is_border(it) || !it.contains(title));
    let border = lines.next().expect(screen).to_owned();
    let end = border.chars().position(|it| "┤╮┬┼".contains(it));
    let end = end.filter(|_| title != "now").unwrap_or(axis.len() - 1);

    let row = |line: &str| Row {
        text: line.chars().take(start - 1).skip(2).collect(),
        cells: line.chars().take(end - 1).skip(start).collect(),
    };
    (
        border,
        lines.take_while(|it| !is_border(it)).map(row).collect(),
    )
}

/// The height of each column of a lane, in levels.
fn heights(rows: &[Row]) -> Vec<usize> {
    let level = |glyph| {
        ('▁'..='█')
            .position(|it| it == glyph)
            .map_or(0, |it| it + 1)
    };
    let column = |x: usize| rows.iter().map(|row| level(row.cells[x])).sum();
    (0..rows[0].cells.len()).map(column).collect()
}

/// A metric's samples in the CSV, in each of `count` equal periods of the run.
fn samples(csv: &str, path: &str, count: usize) -> Vec<Vec<f64>> {
    let mut columns = vec![Vec::new(); count];
    for line in csv.lines() {
        let fields: Vec<_> = line.split(',').collect();
        if fields[1] == path && !fields[4].is_empty() {
            let seconds: f64 = fields[2].parse().expect("a time");
            let column = (seconds * 1e3).round() as usize * count / RUN_MILLIS;
            // A period excludes its end, so the sample at the end of the run is in none.
            if let Some(column) = columns.get_mut(column) {
                column.push(fields[4].parse().expect("a value"));
            }
        }
    }
    columns
}

/// Asserts that a lane has these shares of its scale, each rounded to the nearest level.
fn assert_heights(rows: &[Row], shares: impl Iterator<Item = Option<f64>>, context: &str) {
    let levels = (rows.len() * LEVELS - GAP) as f64;
    for (column, (drawn, share)) in heights(rows).into_iter().zip(shares).enumerate() {
        let Some(share) = share else { continue };
        // Only zero has no bar.
        let least = f64::from(share > 0.0);
        let expected = (share * levels).clamp(least, levels);
        assert!(
            (drawn as f64 - expected).abs() <= 0.5 + 1e-6,
            "column {column} has {drawn} levels for {expected} in {context}"
        );
    }
}

fn assert_agrees_with_csv(number: usize, size: (u16, u16)) {
    let text = scenario(number);
    let sandbox = Sandbox::empty();
    sandbox.write("run.toml", &text);
    let csv = sandbox
        .run("run.toml --format csv --replay-budget 0", 0)
        .out;
    let screen = open(&text, size).at(28.0).text();
    let context = format!("run {number}:\n{screen}");

    let (_, summary) = pane(&screen, "now");
    let count = summary[0].cells.len();
    let fault = summary[0].cells.iter().position(|&it| it == '▼');
    let expected = FAULT_SECONDS as usize * 1_000 * count / RUN_MILLIS;
    assert_eq!(fault, Some(expected), "{context}");

    let (title, rows) = pane(&screen, "3 Per-partition load");
    let top = &regex(r"0 to ([\d,]+) records/s").captures(&title);
    let labels: Vec<_> = (0..rows.len())
        .filter(|&y| rows[y].text.starts_with("orders-"))
        .collect();
    // A narrow title may have no room for the scale.
    for &y in labels.iter().filter(|_| top.is_some()) {
        let top: f64 = top.as_ref().expect("a scale")[1]
            .replace(',', "")
            .parse()
            .expect("a number");
        let partition = &rows[y].text["orders-".len()..][..1];
        let path = format!("topic.orders.{partition}.kdrill-records-in-rate");
        let columns = samples(&csv, &path, count).into_iter();
        let means = columns.map(|it| Some(it.iter().sum::<f64>() / it.len() as f64 / top));
        assert_heights(
            &rows[y - labels[0]..=y],
            means,
            &format!("{path} of {context}"),
        );
    }
    // Flat partitions share a lane. It counts each column's records, which the CSV does not have.
    let is_flat = rows.iter().any(|it| it.text.starts_with("all "));
    assert!(
        size == SMALL || (top.is_some() && (is_flat || !labels.is_empty())),
        "{context}"
    );

    // Only the Java client has this metric, and none while its process is down.
    let free = samples(&csv, "producer.app.buffer-available-bytes", count).into_iter();
    let fills = free.map(|it| Some(1.0 - it.into_iter().reduce(f64::min)? / 1_048_576.0));
    assert_heights(&pane(&screen, "├ 1 ").1, fills, &context);
}

/// The panes, without the header, the captions and the footer.
fn panes(stage: &Stage) -> String {
    let screen = stage.text();
    let lines = screen.lines().filter(|it| it.starts_with(['╭', '├', '│']));
    lines.collect::<Vec<_>>().join("\n")
}

/// Asserts that the words on a screen agree with its figures.
fn assert_is_consistent(stage: &Stage, context: &str) {
    let screen = stage.text();
    let context = format!("{context} at {}:\n{screen}", stage.now());
    let (_, summary) = pane(&screen, "now");
    let text: String = summary.iter().flat_map(|it| [&it.text, "\n"]).collect();
    let number = |text: &str| text.replace(',', "").parse::<f64>().expect("a number");

    let (title, fill) = pane(&screen, "├ 1 ");
    let share = regex(r"^ *(\d+)%")
        .captures(&fill[0].text)
        .map_or(0.0, |it| number(&it[1]));
    let says_full = regex("is blocked|blocks|full|FULL").is_match(&title);
    assert!(!says_full || share >= 50.0, "{context}");

    let now = stage.now().as_seconds();
    let time = regex(r"(since|ended at) ([\d.]+)s").captures(&text);
    assert!(time.is_none_or(|it| number(&it[2]) <= now), "{context}");

    let unread = regex(r"unread +. ([\d,]+)[^\n]*\n? *peak ([\d,]+)\s").captures(&text);
    assert!(
        unread.is_none_or(|it| number(&it[1]) <= number(&it[2])),
        "{context}"
    );

    let tally = stage.run.session.insight().ledger().total();
    let is_harmless = text.contains("harmed   ✓");
    assert!(
        !is_harmless || tally.failed() + tally.acknowledged_lost == 0,
        "{context}"
    );

    for row in pane(&screen, "3 Per-partition load").1 {
        assert!(!regex(r"[ ▲✗]0 .*hot").is_match(&row.text), "{context}");
    }
}

fn assert_history_is_the_same_however_reached(number: usize, size: (u16, u16)) {
    let text = scenario(number);
    let mut played = open(&text, size);
    let mut sought = open(&text, size);
    let mut rewound = open(&text, size);

    for frame in 1.. {
        played.run.handle(Msg::Frame(FRAME), &played.load);
        if !played.run.is_moving() {
            break;
        }
        assert_is_consistent(&played, &format!("run {number}"));
        if frame % 16 == 0 {
            let now = played.now();
            sought.run.go_to(now);
            rewound = rewound
                .submit("goto end")
                .submit(&format!("goto {}ms", now.as_millis()));
            assert_eq!(panes(&played), panes(&sought), "run {number}");
            assert_eq!(panes(&played), panes(&rewound), "run {number}");
        }
    }
}

fn assert_generated_runs(tier: Tier) {
    for number in tier.select(0..RUNS, 25) {
        for size in [SMALL, MEDIUM] {
            assert_agrees_with_csv(number, size);
            assert_history_is_the_same_however_reached(number, size);
        }
    }
}

fn assert_healthy_runs_have_no_alarm(tier: Tier) {
    // The others restart a broker or a client.
    let is_undisturbed = |text: &String| !text.contains("broker ") && !text.contains("deploy");
    let all = (0..generated::RUNS).map(healthy_scenario);
    for text in tier.select(all.filter(is_undisturbed), 5) {
        let mut stage = open(&text, MEDIUM);
        // A prime number of milliseconds, so that the frames do not keep step with commits.
        for frame in 1..80 {
            stage = stage.at(f64::from(frame) * 1.009);
            let has_alarm = stage.styles().contains(['r', 'y']);
            assert!(!has_alarm, "{text}\n{}\n{}", stage.text(), stage.styles());
        }
    }
}

#[test]
fn sampled_lanes_agree_with_the_csv_and_with_their_notes() {
    assert_generated_runs(Tier::Sample);
}

#[test]
fn sampled_healthy_runs_have_no_amber_or_red() {
    assert_healthy_runs_have_no_alarm(Tier::Sample);
}

#[test]
fn no_harmed_partition_is_hidden_beside_a_spare_row_and_hidden_harm_shows() {
    for partitions in [2, 5, 9, 14, 36, 90] {
        let text = format!(
            "scenario = {{ title = 'Many', duration = '20s' }}
            cluster.brokers = 2
            topic = [{{ name = 't', partitions = {partitions}, replication-factor = 1 }}]
            timeline = [{{ at = '5s', do = 'broker kill 2' }}]
            [[producer]]
            name = 'app'
            load = [{{ topic = 't', rate = 900, key.cycle = 9000 }}]"
        );
        let mut stage = open(&text, SMALL).at(10.0);
        let views = stage.run.session.insight().partitions();
        let leaders = views.iter().map(|it| it.leader);
        let down = leaders.filter(|it| it.is_none_or(|it| it.0 == 1)).count();

        for size in [(80, 23), SMALL, (100, 30), MEDIUM, LARGE] {
            stage = stage.resized(size);
            let screen = stage.text();
            let (_, rows) = pane(&screen, "3 Per-partition load");
            let own: Vec<_> = rows.iter().filter(|it| it.text.starts_with("t-")).collect();
            let marked = own.iter().filter(|it| it.text.contains('✗')).count();
            let last = rows.iter().rfind(|it| !it.text.trim().is_empty());
            let last = &last.expect("a row").text;
            let count = |pattern| {
                let found = regex(pattern).captures(last);
                found.map_or(0, |it| it[1].parse::<usize>().expect("a count"))
            };

            let hidden = count(r"^(\d+) others");
            assert_eq!(own.len() + hidden, partitions, "{screen}");
            assert!(marked == down || own.len() + 1 == rows.len(), "{screen}");
            assert_eq!(marked + count(r"(\d+) affected"), down, "{screen}");
        }
    }
}

/// A Java producer with these settings and a `read_committed` group, and one command at 10 s.
fn after(config: &str, load: &str, command: &str) -> Stage {
    let text = format!(
        "scenario.duration = '40s'
        cluster.brokers = 3
        topic = [{{ name = 't', partitions = 3, replication-factor = 3 }}]
        consumer = [{{ group = 'g', topic = 't', isolation = 'read_committed' }}]
        timeline = [{{ at = '10s', do = '{command}' }}]
        [[producer]]
        name = 'app'
        config = {{ {config} }}
        load = [{{ topic = 't', rate = 300, key.cycle = 900, {load} }}]"
    );
    open(&text, SMALL)
}

#[test]
fn a_group_that_a_broker_keeps_from_reading_is_marked() {
    // The followers stay in the ISR for 30 s, so no high watermark moves.
    let cut = after("acks = 1", "", "link cut 1 2,3 --for 9s").at(9.9);
    let cut = cut.shows("unread   ✓").at(13.0).shows("unread   ▲");
    cut.shows("unreadable").at(39.0).shows("unread   ✓");

    let every = "transaction.every = '700ms'";
    let paused = after("transactional.id = 'a'", every, "producer pause app").at(9.9);
    paused.shows("unread   ✓").at(14.0).shows("unread   ▲");
}

#[test]
fn records_that_queue_in_the_application_are_not_called_never_sent() {
    let stalled = |pacing| {
        let load = format!("pacing = '{pacing}'");
        after("buffer.memory = 65536", &load, "link cut app * --for 8s").at(17.0)
    };
    stalled("closed").shows("never sent").lacks("not yet sent");

    let open = stalled("open").shows("not yet sent").lacks("never sent");
    open.at(40.0).lacks(" sent");
}

#[test]
fn no_record_is_slower_than_its_delivery_timeout_and_no_outcome_is_dropped_silently() {
    let timeouts = "delivery.timeout.ms = 4000, request.timeout.ms = 3000";
    let stage = after(timeouts, "", "broker kill 2 --for 18s").at(40.0);
    let stage = stage.shows("peak 4.0 s").shows(" failed").lacks(", …");
    stage.shows(" late").resized(LARGE).shows(" late");
}

#[test]
fn a_small_group_that_falls_behind_rises_beside_a_large_one() {
    let text = "scenario.duration = '80s'
        cluster.brokers = 1
        topic = [{ name = 'big' }, { name = 'small' }]
        producer = [{ name = 'p', load = [{ topic = 'big', rate = 3000 }, { topic = 'small', rate = 100 }] }]
        consumer = [
            { group = 'fast', topic = 'big', rate = 2950, config.auto.offset.reset = 'earliest' },
            { group = 'slow', topic = 'small', rate = 50, config.auto.offset.reset = 'earliest' },
        ]";
    // `fast` has more unread records throughout, but `slow` ends 40 s behind.
    let screen = open(text, SMALL).at(80.0).shows("in slow").text();
    let (_, rows) = pane(&screen, "now");
    let lane = rows.iter().position(|it| it.text.starts_with("unread"));
    let heights = heights(&rows[lane.expect("a lane")..][..1]);
    assert!(heights[10] < heights[heights.len() - 1], "{screen}");
}

#[test]
fn a_broker_that_stops_without_a_fault_is_named_and_a_paused_leader_is_marked() {
    let text = |rest| {
        format!(
            "scenario.duration = '30s'
            cluster.brokers = 2
            producer = [{{ name = 'p', config.acks = 0, load = [{{ topic = 't', rate = 900, value.bytes = 1000 }}] }}]
            {rest}"
        )
    };
    let full = "topic = [{ name = 't', replication-factor = 2 }]
        broker = [{ id = 2, disk-size = '10MB' }]";
    let stage = open(&text(full), SMALL).at(5.0).lacks(" down");
    stage.at(29.0).shows("broker 2 down");

    let paused = "topic = [{ name = 't', leaders = [2] }]
        timeline = [{ at = '5s', do = 'broker pause 2' }]";
    let screen = open(&text(paused), MEDIUM).at(8.0).text();
    assert!(
        regex("t-0 +✗ broker 2 paused").is_match(&screen),
        "{screen}"
    );
}

#[test]
fn a_late_poll_explains_a_long_latency_without_a_mark() {
    let text = "scenario.duration = '30s'
        cluster.brokers = 1
        topic = [{ name = 't' }]
        producer = [{ name = 'p', client = 'librdkafka', load = [{ topic = 't', rate = 9, poll = '8s' }] }]";
    open(text, MEDIUM).at(16.5).shows("until poll()").lacks("▲");
}

#[test]
fn a_fault_that_ends_on_the_line_of_another_has_a_mark_at_its_end() {
    let second = "'producer crash app' }, { at = '15s', do = 'broker pause 1 --for 9s";
    let text = scenario(1).replace("'broker kill 2 --for 9s", second);
    // Above an expanded pane, all faults share one row.
    let screen = open(&text, (80, 23)).at(28.0).type_in("e").text();
    let (_, rows) = pane(&screen, "now");
    // The pause ends at 24 s, in the last column that begins before that.
    let column = (24_000 * rows[0].cells.len()).div_ceil(RUN_MILLIS) - 1;
    assert_eq!(rows[0].cells[column], '┤', "{screen}");
}

#[test]
fn the_shared_lane_is_the_same_with_a_filter_that_hides_nothing() {
    // With a filter its records are added up, and otherwise taken from those of whole topics.
    let text = scenario(1).replace("partitions = 6", "partitions = 20");
    let others = |stage: &Stage| {
        let (_, rows) = pane(&stage.text(), "3 Per-partition load");
        let last = rows.last().expect("a row");
        assert!(last.text.contains("others"), "{}", stage.text());
        heights(std::slice::from_ref(last))
    };
    let stage = open(&text, SMALL).at(27.0);
    let unfiltered = others(&stage);
    assert!(unfiltered.contains(&0) && unfiltered.iter().any(|&it| it > 1));
    assert_eq!(
        others(&stage.type_in("3/orders").shows("/orders")),
        unfiltered
    );
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every frame of 46 runs, at two sizes"]
    fn the_other_lanes_agree_with_the_csv_and_with_their_notes() {
        assert_generated_runs(Tier::Rest);
    }

    #[test]
    #[ignore = "80 frames of 19 runs"]
    fn the_other_healthy_runs_have_no_amber_or_red() {
        assert_healthy_runs_have_no_alarm(Tier::Rest);
    }
}
