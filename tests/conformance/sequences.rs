//! Conformance of operator command sequences that `conformance/run sequences` played on real Kafka,
//! replayed at kdrill's prompt.
//!
//! Before the first step and after each one, a producer writes to every partition. A sequence
//! agrees if the tool's output, the topic's description and the record counts agree at every step.

use std::fmt::Write;
use std::path::PathBuf;
use std::sync::LazyLock;

use kdrill::session::Session;
use kdrill::sim::ids::ConsumerIndex;
use kdrill::sim::time::SimTime;
use regex::Regex;
use serde_json::{Value, json};

use crate::comparison::{Comparison, Tolerance};
use crate::golden;
use crate::tools::session_of;

const PROBE: &str = "sequences";
/// The recordings that were made after the model's last correction.
const HOLDOUT: &str = "holdout-";
/// Simulated seconds from one step to the next, and from a step to its writes. The writes come
/// after a restart and a quota window (3 s and 11 s), and end within the delivery timeout of 4 s.
const STEP_SECONDS: u64 = 22;
const SETTLE_SECONDS: u64 = 16;
/// The topic's settings that the steps can change.
const COMPARED_KEYS: [&str; 3] = ["min.insync", "unclean", "throttled"];

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of(PROBE);
    let compare = |(name, recording): (&String, &Value)| {
        let mut comparison = Comparison::new(golden.path(name), "operator sequences");
        let steps = replay(recording).into_iter();
        comparison.figures.extend(steps.flat_map(|it| it.figures));
        comparison
    };
    golden.cases.iter().map(compare).collect()
}

/// The paragraph of `docs/dev/holdouts.md` on the sequences that the model had not seen.
pub fn holdouts() -> String {
    let mut recordings = golden::of(PROBE).cases;
    recordings.retain(|name, _| name.starts_with(HOLDOUT));
    let mut misses = String::new();
    let mut agreed = 0;
    for (name, recording) in &recordings {
        match recording["first_try"][0]["text"].as_str() {
            Some(text) => drop(writeln!(misses, "- `{name}`, {text}")),
            None => agreed += 1,
        }
    }
    format!(
        "\nOf {} [operator sequences](../../conformance/README.md#operator-sequences) that the model was not fitted to,\n\
         {agreed} agreed at every step.\n{}",
        recordings.len(),
        if misses.is_empty() {
            misses
        } else {
            format!("\nThe first difference in each of the others was:\n\n{misses}")
        }
    )
}

/// For the harness: writes the differences of the recording `KDRILL_RECORDING` beside it.
#[test]
#[ignore = "conformance/run sequences calls it"]
fn compare_one_recording() {
    let path = PathBuf::from(std::env::var_os("KDRILL_RECORDING").expect("a recording"));
    let mut differences = Vec::new();
    for (step, comparison) in replay(&golden::json(&path)).iter().enumerate() {
        differences.extend(comparison.differences().map(|it| {
            let text = format!(
                "{}: Kafka `{}`, kdrill `{}`",
                it.name, it.real, it.simulated
            );
            json!({ "step": step, "text": text })
        }));
    }
    std::fs::write(path.with_extension("out"), json!(differences).to_string())
        .expect("a writable folder");
}

/// One comparison for each observation.
fn replay(recording: &Value) -> Vec<Comparison> {
    let mut session = session_of(scenario(recording));
    let records = recording["records"].as_f64().expect("a count");
    let mut is_throttled = false;
    let compare = |(step, real): (usize, &Value)| {
        let mut comparison = Comparison::new(PROBE, "");
        let name = |what: &str| format!("step {step}, {what}");
        if let Some(line) = step.checked_sub(1) {
            let line = text(&recording["sequence"]["steps"][line]);
            is_throttled |= line.contains("throttle");
            let result = session.command(line).map_err(|it| it.message);
            let (real, simulated) = answers(real, result);
            comparison = comparison.text(name("answer"), real, simulated);
        }
        let end = SimTime::from_seconds((step as u64 + 1) * STEP_SECONDS);
        let _ = session.advance_to(end, u64::MAX);
        let described = session.command("kafka-topics.sh --describe --topic orders");
        let described = description(&described.expect("the topic exists"));
        let recorded = description(text(&real["describe"]));
        comparison = comparison.list(&name("description"), &recorded, &described);
        for (what, simulated) in counts(&session) {
            let real = real[what].as_f64().expect("a count");
            // A throttled replica copies one batch per quota window, so what it lacks when it is
            // elected depends on the duration of the steps.
            let tolerance = if is_throttled && what != "acknowledged" && real > 0.0 {
                let why = "one write to a partition, under a throttle";
                Tolerance::Range((real - records).max(1.0), real + records, why)
            } else {
                Tolerance::Exact
            };
            comparison = comparison.number(name(what), real, simulated as f64, tolerance);
        }
        comparison
    };
    observations(recording)
        .iter()
        .enumerate()
        .map(compare)
        .collect()
}

/// `read` includes the records that are read twice.
fn counts(session: &Session) -> [(&'static str, u64); 3] {
    let tally = session.insight().ledger().total();
    let lost = tally.acknowledged_lost;
    let consumer = session.simulation().consumer(ConsumerIndex(0));
    [
        ("acknowledged", tally.acknowledged_present + lost),
        ("lost", lost),
        ("read", consumer.totals.records),
    ]
}

fn observations(recording: &Value) -> &[Value] {
    recording["observed"].as_array().expect("a list")
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}

fn scenario(recording: &Value) -> String {
    let config = |table: &Value| -> String {
        let pairs = table.as_object().expect("an object").iter();
        pairs.fold(String::new(), |lines, (key, value)| {
            format!("{lines}config.{key} = {value}\n")
        })
    };
    let sequence = &recording["sequence"];
    let observed = observations(recording);
    let replicas = sequence["replicas"].as_array().expect("a list");
    let mut toml = format!(
        "scenario = {{ format = 1, title = \"A sequence\", duration = \"{}s\" }}\n\
         [cluster]\nbrokers = 3\n{}\
         [[topic]]\nname = \"orders\"\npartitions = {}\nreplicas = {}\n\
         replication-factor = {}\nhistory = \"records\"\n{}\
         [[consumer]]\ngroup = \"orders\"\ntopic = \"orders\"\n{}\
         [[producer]]\nname = \"app\"\nconfig.acks = {}\n{}",
        (observed.len() as u64 + 1) * STEP_SECONDS,
        config(&recording["cluster"]),
        replicas.len(),
        sequence["replicas"],
        replicas[0].as_array().expect("a list").len(),
        config(&sequence["config"]),
        config(&recording["consumer"]),
        sequence["acks"],
        config(&recording["producer"]),
    );
    let records = recording["records"].as_u64().expect("a count") as usize;
    for (step, real) in (0..).zip(observed) {
        let partitions = text(&real["describe"]).matches("\tPartition: ").count();
        for number in 0..partitions * records {
            let _written = write!(
                toml,
                "[[producer.script]]\nat = \"{}s\"\n\
                 do = \"produce orders partition={} value=record-00000\"\n",
                step * STEP_SECONDS + SETTLE_SECONDS,
                number % partitions
            );
        }
    }
    toml
}

/// The output of a tool that succeeds, or the error of one that fails, from Kafka and from kdrill.
fn answers(real: &Value, simulated: Result<String, String>) -> (String, String) {
    let words = |text: &str| {
        let lines = text.lines().filter(|it| !it.starts_with("# kdrill:"));
        let words = lines.flat_map(str::split_whitespace);
        words.collect::<Vec<_>>().join(" ")
    };
    let Some(output) = real["output"].as_str() else {
        return ("done".into(), simulated.err().unwrap_or("done".into()));
    };
    if real["exit"] == 0 {
        let simulated = simulated.map_or_else(|it| format!("fails: {it}"), |it| words(&it));
        return (words(output), simulated);
    }
    let reason = reason(output);
    let simulated = match simulated {
        Ok(output) => words(&output),
        Err(message) if message.contains(reason) => format!("fails: {reason}"),
        Err(message) => format!("fails: {message}"),
    };
    (format!("fails: {reason}"), simulated)
}

/// The message of the innermost exception, or else the last line.
fn reason(output: &str) -> &str {
    static MESSAGE: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = r"common\.errors\.\w+: (.*)|^Error: (.*)";
        Regex::new(pattern).expect("a pattern")
    });
    let mut lines = output.lines().filter(|it| !it.is_empty());
    let found = lines.clone().find_map(|it| MESSAGE.captures(it));
    let message = found.and_then(|it| it.iter().skip(1).flatten().next());
    message.map_or_else(|| lines.next_back().unwrap_or_default(), |it| it.as_str())
}

/// One item for each setting and each partition. Only the order of the replicas has a meaning.
fn description(output: &str) -> Vec<String> {
    static SETTING: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"[a-z.]+=(\d+:\d+(,\d+:\d+)*|[^,]*)").expect("a pattern"));
    let mut lines = output.lines();
    let settings = SETTING.find_iter(lines.next().unwrap_or_default());
    let mut items: Vec<_> = settings.map(|it| it.as_str().to_owned()).collect();
    items.retain(|it| COMPARED_KEYS.iter().any(|key| it.contains(key)));
    items.sort();
    let cell = |cell: &str| {
        let (name, list) = cell.split_once(':').unwrap_or_default();
        let mut members: Vec<_> = list.trim().split(',').collect();
        if name != "Replicas" {
            members.sort_unstable();
        }
        format!("{name}: {}", members.join(","))
    };
    let partition = |line: &str| line.split('\t').skip(2).map(cell).collect::<Vec<_>>();
    items.extend(lines.map(|it| partition(it).join(" ")));
    items
}
