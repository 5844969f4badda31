//! Conformance of the console clients, kcat and further admin tools: replays the recorded commands
//! in order, and compares their output with the real tools'.
//!
//! Left out on both sides: kdrill's notes, deprecation notices, usage texts, causes of exceptions
//! and the client's WARN lines, which the tool's log holds. Addresses, ids and clocks are masked.

use kdrill::scenario::{self, Overrides, Paint, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimSpan;
use regex::Regex;

use crate::comparison::{Comparison, Tolerance};
use crate::golden;
use crate::tools::with_status;

const MECHANISM: &str = "console clients, kcat and admin tool output";
/// `billing` leaves with offset 0 everywhere; `active` joins for the reset of all groups.
const CLUSTER: &str = r#"# What do the client tools print?
topic = [
  { name = "events", partitions = 3, replication-factor = 3, leaders = [1, 2, 3], config = { min.insync.replicas = 2, retention.ms = 3600000 } },
  { name = "strict", replicas = [[1, 3]], config.min.insync.replicas = 2 },
  { name = "single", replicas = [[3]] },
  { name = "load", replicas = [[1, 2]], config.max.message.bytes = 20000 },
]
producer = [{ name = "idle", script = [{ at = "1s", do = "flush" }] }]
consumer = [
  { group = "billing", topic = "events" },
  { group = "active", topic = "events", start = "518s" },
]
timeline = [{ at = "9s", do = "consumer close billing" }]
[scenario]
format = 1
title = "client tools"
duration = "900s"
start = "2026-01-01T00:00:00Z"
sample = "10s"
[cluster]
brokers = 3
[cluster.config]
auto.create.topics.enable = false
group.initial.rebalance.delay.ms = 0
"#;
/// The time between two cases, in which every tool exits.
const INTERVAL: SimSpan = SimSpan::from_seconds(10);

const MASKS: [(&str, &str); 15] = [
    (r"(?s)\nOption {5}.*|\njoptsimple.*|\n\d+ replica.*", ""),
    (
        r"(?m)^(# kdrill|WARN [o\[]|Warning: --|Option --|The consumer rebalance|Caused by).*\n",
        "",
    ),
    (r"(?m)^ERROR org\.\S+ - ", "ERROR "),
    (r"127\.0\.0\.1:1909(\d)", "broker-$1:9092"),
    (r"\b1\d{12}\b", "TIME"),
    (r"(TopicId|Cluster ID): [-\w]{22}", "$1: ID"),
    // KRaft names a random broker as the controller.
    (r#" \(controller\)|"controllerid":\d"#, ""),
    (r"\d+ ms has passed", "N ms has passed"),
    (r"(?s)Dynamic configs for topic __consumer_offsets.*", ""),
    // kdrill names the partitions of a third failure in a note.
    (r"; # kdrill: also failed: __consumer_offsets-.*", ""),
    (r"(?m)^Error completing .* __consumer_offsets-.*\n?", ""),
    (r"; Error completing", "\nError completing"),
    // kdrill names the replacement instead.
    (r"outdated: .* `--(.*)`", "$1 is not a recognized option"),
    // The topic keys of `--all` are compared by value.
    (
        r"(?m) sensitive=false synonyms=\{(DEFAULT_CONFIG.*)?\}$",
        "",
    ),
    (r"\n+$", ""),
];

fn session() -> Session {
    let source = Source::Text {
        name: "tools".to_owned(),
        text: CLUSTER.to_owned(),
    };
    let loaded = scenario::open(source, &Overrides::default())
        .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
    Session::open(loaded, Memory::ForwardsOnly)
}

fn answer(session: &mut Session, line: &str) -> String {
    session.command(line).unwrap_or_else(|it| it.headline())
}

fn masked(text: &str, masks: &[(Regex, &str)]) -> Vec<String> {
    let text = masks.iter().fold(text.to_owned(), |text, (regex, with)| {
        regex.replace_all(&text, *with).into_owned()
    });
    text.lines().map(str::to_owned).collect()
}

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("client-tools");
    let mut session = session();
    let masks = MASKS.map(|(regex, with)| (Regex::new(regex).expect("a regex"), with));
    let mut comparisons = Vec::new();
    for (case, recorded) in &golden.cases {
        let text = |field: &str| recorded[field].as_str().unwrap_or_default();
        let name = &case[3..];
        if name == "dead-log-dirs" {
            session.command("broker kill 3").expect("it is running");
            let _ = session.advance_to(session.now() + INTERVAL, u64::MAX);
        }
        let _ = session.advance_to(session.now() + INTERVAL, u64::MAX);
        let input = shell_words::quote(text("stdin"));
        let line = match text("stdin") {
            "" => text("command").to_owned(),
            _ => format!("{} --stdin {input}", text("command")),
        };
        let mut real = masked(text("output"), &masks);
        let mut said = masked(&answer(&mut session, &line), &masks);
        let comparison = Comparison::new(golden.path(case), MECHANISM);
        let comparison = with_status(comparison, recorded, &mut session);
        // Hash order, or standard error beside a buffered standard output.
        let unordered = [
            "api-versions",
            "configs-topics",
            "election-all",
            "kcat-tail",
        ];
        if unordered.iter().any(|it| name.ends_with(it)) {
            real.sort_unstable();
            said.sort_unstable();
        }
        comparisons.push(match name {
            "perf-throttled" => performance(comparison, &real, &said),
            "configs-broker-all" => broker_defaults(comparison, text("output"), &said),
            _ => comparison.list("output", &real, &said),
        });
    }
    comparisons
}

/// The recorded latencies are those of a cold JVM, so only layout, count and rate are compared.
fn performance(comparison: Comparison, real: &[String], said: &[String]) -> Comparison {
    let digits = Regex::new(r"\b\d+(\.| )").expect("a regex");
    let layout = |lines: &[String]| -> Vec<String> {
        let shape = |line: &String| {
            let line = digits.replace_all(line, "N$1");
            line.replace(|c: char| c.is_ascii_digit(), "0")
        };
        lines.iter().map(shape).collect()
    };
    let word = |lines: &[String], at: usize| {
        let word = lines.last().and_then(|it| it.split(' ').nth(at));
        word.and_then(|it| it.parse().ok()).unwrap_or(f64::NAN)
    };
    // 600 records at 100 per second take 6 s, plus the last latency: 2% is 120 ms.
    let tolerance = Tolerance::Share(0.02, "the last record's latency, up to 120 ms in 6 s");
    comparison
        .list("layout", &layout(real), &layout(said))
        .number("records", word(real, 0), word(said, 0), Tolerance::Exact)
        .number("records/sec", word(real, 3), word(said, 3), tolerance)
}

/// Every listed key that the recorded broker left at its default has that default.
fn broker_defaults(comparison: Comparison, real: &str, said: &[String]) -> Comparison {
    let defaults = real
        .lines()
        .filter(|it| it.contains("synonyms={DEFAULT_CONFIG"));
    let pairs = defaults.filter_map(|line| {
        let setting = line.split(" sensitive=").next()?;
        let key = &setting[..=setting.find('=')?];
        let own = said.iter().find(|it| it.starts_with(key))?;
        Some((setting, own.split(" sensitive=").next()?))
    });
    let (real, said): (Vec<_>, Vec<_>) = pairs.unzip();
    assert!(real.len() > 30, "only {} keys are compared", real.len());
    comparison.list("defaults", &real, &said)
}

/// Every option in a real tool's help is accepted, or is refused as not simulated.
pub fn compare_flags() -> Vec<Comparison> {
    let golden = golden::of("tool-flags");
    let mut session = session();
    let of_tool = |(tool, recorded): (&String, &serde_json::Value)| {
        let options = recorded["options"].as_array().into_iter().flatten();
        let real: Vec<_> = options.filter_map(|it| it.as_str()).collect();
        let mut known = real.clone();
        known.retain(|flag| {
            let said = answer(&mut session, &format!("{tool} {flag}"));
            !said.starts_with("unexpected argument") && !said.starts_with("unknown command")
        });
        Comparison::new(golden.path(tool), "tool flags").list("known flags", &real, &known)
    };
    golden.cases.iter().map(of_tool).collect()
}
