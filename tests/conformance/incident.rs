//! Conformance helper: simulates a recorded client through a fault, and compares the errors, record
//! counts and times that its application sees.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::sync::LazyLock;

use kdrill::scenario::{self, Overrides, Paint, Scenario, Source};
use kdrill::sim::Simulation;
use kdrill::sim::fact::event_batch::EventBatch;
use kdrill::sim::fact::{Acknowledged, Fact, Flow, Stamped};
use regex::Regex;
use serde_json::Value;

use crate::comparison::{Comparison, Tolerance, median_and_spread, range};
use crate::trace::PRODUCER;

/// One broker and one partition. More `[cluster]` keys may follow.
pub const ONE_BROKER: &str = "[[topic]]\nname = 'orders'\n[cluster]\nbrokers = 1\n";
/// Backoff has jitter, so the median of these runs is compared.
const SEEDS: [u64; 3] = [1, 2, 3];
/// Up to 1 s for the client to start or scan for timeouts, and up to 1 s of backoff.
const SLACK: Slack = (2.0, "recorded range, plus client start and one backoff");
/// Without rebootstrapping, librdkafka's backoff grows to `reconnect.backoff.max.ms`.
const LONG_BACKOFF: Slack = (10.0, "recorded range, plus reconnect.backoff.max.ms");
/// The script calls of a transactional client.
const CALLS: [&str; 2] = ["init_transactions", "begin_transaction"];

/// How far a value may lie outside the recorded range, and why.
pub type Slack = (f64, &'static str);

/// A finished run of a scenario with one client.
pub struct Run {
    pub simulation: Simulation,
    pub facts: Vec<Stamped>,
    pub acks: Vec<Acknowledged>,
}

/// Loads a scenario; `rest` begins within `[scenario]`.
pub fn open(seconds: f64, rest: &str) -> Scenario {
    let text = format!("[scenario]\ntitle = 'incident'\nduration = '{seconds:.3}s'\n{rest}");
    let name = "incident".to_owned();
    scenario::open(Source::Text { name, text }, &Overrides::default())
        .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)))
}

impl Run {
    pub fn new(seconds: f64, rest: &str) -> Self {
        let mut simulation = Simulation::new(open(seconds, rest).config.clone());
        let _ = simulation.advance_to(simulation.end(), u64::MAX);
        let mut output = EventBatch::default();
        simulation.drain(&mut output);
        let acks = output.flows.iter().filter_map(|flow| match flow {
            Flow::Acknowledged(batch) => Some(*batch),
            _ => None,
        });
        Self {
            simulation,
            acks: acks.collect(),
            facts: output.facts,
        }
    }

    /// The times, in seconds, of the facts that match.
    pub fn times(&self, wanted: impl Fn(&Fact) -> bool) -> Vec<f64> {
        let facts = self.facts.iter().filter(|it| wanted(&it.fact));
        facts.map(|it| it.at.as_seconds()).collect()
    }

    /// The distinct errors that the application got, in the form of [`error`].
    pub fn errors(&self) -> BTreeSet<(String, String)> {
        let of_fact = |Stamped { fact, .. }: &Stamped| {
            let (from, exception) =
                match fact {
                    Fact::RecordRefused { exception, .. } => ("send", exception),
                    Fact::BatchFailed { exception, .. }
                    | Fact::UnassignedFailed { exception, .. } => ("callback", exception),
                    Fact::ClientFailed { exception, .. }
                    | Fact::ConsumerFailed { exception, .. } => ("client", exception),
                    Fact::CallReturned {
                        call, exception, ..
                    } => (*CALLS.get(*call as usize)?, exception.as_ref()?),
                    _ => return None,
                };
            Some(error(from, exception.class.name(), &exception.text))
        };
        self.facts.iter().filter_map(of_fact).collect()
    }

    /// When records were refused or failed.
    pub fn failures(&self) -> Vec<f64> {
        self.times(|fact| {
            matches!(
                fact,
                Fact::RecordRefused { .. }
                    | Fact::BatchFailed { .. }
                    | Fact::UnassignedFailed { .. }
            )
        })
    }

    /// The first acknowledgement after the last failure.
    fn recovered(&self) -> Option<f64> {
        let last = *self.failures().last()?;
        let mut acks = self.acks.iter().map(|batch| batch.at.as_seconds());
        acks.find(|&at| at >= last)
    }
}

/// Where an error surfaced with its class, and its text without counts, times and addresses.
fn error(from: &str, class: &str, text: &str) -> (String, String) {
    static COUNT: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\d+( record| ms has)").expect("a valid pattern"));
    static ADDRESS: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\w+://\S+/").expect("a valid pattern"));
    // The text of a failed produce() is the Python binding's, not librdkafka's.
    let is_bindings = from == "send" && !class.ends_with("Exception");
    let text = COUNT.replace_all(if is_bindings { "" } else { text }, "N$1");
    let text = ADDRESS.replace_all(&text, "").into_owned();
    (format!("{class} from {from}"), text)
}

/// librdkafka's error callback is left out, because the simulated application has none.
fn recorded_errors(run: &Value) -> BTreeSet<(String, String)> {
    let of_entry = |entry: &Value| {
        let mut message = text(&entry["text"]).to_owned();
        let from = match text(&entry["from"]) {
            "error_callback" => return None,
            "send_future" => "send",
            "poll" => "client",
            "constructor" => {
                message = format!("{message}: {}", text(&entry["cause"]["text"]));
                "client"
            }
            other => other,
        };
        let class = entry["code"].as_str().or(entry["class"].as_str())?;
        // The library reports the superclass of Sasl- and SslAuthenticationException.
        let class = class.rsplit('.').next()?;
        let class = class.trim_start_matches("Sasl").trim_start_matches("Ssl");
        Some(error(from, class, &message))
    };
    items(&run["errors"]).iter().filter_map(of_entry).collect()
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or(f64::NAN)
}

pub fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// A case's repetitions, or the case itself if it was recorded once.
pub fn repetitions(case: &Value) -> &[Value] {
    match items(&case["runs"]) {
        [] => std::slice::from_ref(case),
        runs => runs,
    }
}

/// A number from each repetition that has it.
pub fn recorded(case: &Value, pointer: &str) -> Vec<f64> {
    let runs = repetitions(case).iter();
    runs.filter_map(|run| run.pointer(pointer)?.as_f64())
        .collect()
}

/// A timeline entry.
pub fn at(seconds: f64, command: &str) -> String {
    format!("[[timeline]]\nat = '{seconds:.3}s'\ndo = '{command}'\n")
}

/// Recorded client properties as scenario keys.
pub fn properties(config: &Value) -> String {
    let mut keys = String::new();
    for (key, value) in config.as_object().into_iter().flatten() {
        let _written = writeln!(keys, "config.'{key}' = {value}");
    }
    keys
}

/// The table of a recorded client. It starts 50 ms late, so that faults fall between its records.
pub fn client(client: &Value, principal: &str) -> String {
    let config = &client["config"];
    let topic = &client["topic"];
    let start = number(&client["start"]) + 0.05;
    let common = format!(
        "start = '{start:.3}s'\nprincipal = '{principal}'\n{}",
        properties(config)
    );
    if client["kind"] == "consume" {
        let group = &config["group.id"];
        return format!("[[consumer]]\ngroup = {group}\ntopic = {topic}\n{common}");
    }
    let library = &client["library"];
    let poll = if library == "java" {
        ""
    } else {
        "poll = '50ms'"
    };
    let work = if config["transactional.id"].is_string() {
        let [init, begin] = CALLS;
        format!("script = [{{do = '{init}'}}, {{do = '{begin}'}}, {{do = 'produce orders'}}]")
    } else {
        // The first step sends one record at once, before the first Metadata request.
        format!(
            "[[producer.load]]\ntopic = {topic}\nvalue.bytes = {}\nrate = [{{ rate = 10000 }}, \
             {{ from = '{:.5}s', rate = {} }}, {{ from = '{}s', rate = 0 }}]\n{poll}",
            client["size"],
            start + 0.000_15,
            client["rate"],
            client["stop"]
        )
    };
    format!("[[producer]]\nname = 'app'\nclient = {library}\n{common}{work}\n")
}

/// Runs a scenario with each seed, for as long as the recorded client ran.
pub fn simulate(client: &Value, scenario: &str) -> Vec<Run> {
    let seconds = number(&client["stop"]) + number(&client["drain"]);
    let run = |seed| Run::new(seconds, &format!("seed = {seed}\n{scenario}"));
    SEEDS.map(run).into()
}

/// The median of a value; NaN if most runs lack it.
pub fn median(runs: &[Run], value: impl Fn(&Run) -> Option<f64>) -> f64 {
    median_and_spread(
        runs.iter()
            .map(|it| value(it).unwrap_or(f64::NAN))
            .collect(),
    )
    .0
}

impl Comparison {
    /// Adds a value that must lie in the recorded range, widened by `slack`. If that range includes
    /// zero, only its upper bound says anything. No recorded value and NaN both mean "never".
    pub fn near(self, name: &str, real: &[f64], simulated: f64, (slack, why): Slack) -> Self {
        let shown = if simulated.is_nan() {
            "never".to_owned()
        } else {
            format!("{simulated:.2}")
        };
        if real.is_empty() {
            return self.text(name, "never", shown);
        }
        let (low, high) = range(real);
        let low = low - slack;
        let high = high + slack;
        if low > 0.0 {
            let tolerance = Tolerance::Range(low, high, why);
            return self.number(
                name,
                median_and_spread(real.to_vec()).0,
                simulated,
                tolerance,
            );
        }
        let bound = format!("at most {high:.2}");
        let simulated = if simulated <= high { &bound } else { &shown };
        self.text(name, &bound, simulated)
    }

    /// Adds the errors. One that only some repetitions had is neither required nor wrong.
    pub fn errors(self, case: &Value, run: &Run) -> Self {
        let sets: Vec<_> = repetitions(case).iter().map(recorded_errors).collect();
        let count = |error: &(String, String)| sets.iter().filter(|it| it.contains(error)).count();
        let describe = |errors: BTreeSet<(String, String)>| {
            let errors = errors.into_iter();
            let regular = errors.filter(|it| [0, sets.len()].contains(&count(it)));
            let (classes, texts): (BTreeSet<_>, BTreeSet<_>) = regular.unzip();
            let texts = texts.into_iter().filter(|text| !text.is_empty());
            (
                classes.into_iter().collect::<Vec<_>>().join(", "),
                texts.collect::<Vec<_>>(),
            )
        };
        let real = describe(sets[0].clone());
        let simulated = describe(run.errors());
        self.text("errors", real.0, simulated.0)
            .list("error messages", &real.1, &simulated.1)
    }

    /// Adds the errors, the record counts, and when failures begin and end.
    pub fn outcome(mut self, case: &Value, runs: &[Run]) -> Self {
        let client = &repetitions(case)[0]["client"];
        let is_slow = client["library"] == "librdkafka"
            && client["config"]["metadata.recovery.strategy"] == "none";
        let slack = if is_slow { LONG_BACKOFF } else { SLACK };
        for name in ["acknowledged", "failed"] {
            let simulated = median(runs, |run| {
                let totals = run.simulation.producer_totals(PRODUCER);
                Some(match name {
                    "failed" => totals.records_failed + totals.records_refused,
                    _ => totals.records_acked,
                } as f64)
            });
            // The records of the slack in time, but no more than a quarter of the count.
            let real = recorded(case, &format!("/{name}"));
            let records = (slack.0 * number(&client["rate"])).min((real[0] / 4.0).round());
            self = self.near(name, &real, simulated, (records, slack.1));
        }
        let first_failure = |run: &Value| {
            let errors = items(&run["errors"]).iter();
            let of_records =
                |it: &&Value| ["send", "send_future", "callback"].contains(&text(&it["from"]));
            let times = errors
                .filter(of_records)
                .map(|it| number(&it["first_last_s"][0]));
            times.reduce(f64::min)
        };
        let real: Vec<_> = repetitions(case).iter().filter_map(first_failure).collect();
        let simulated = median(runs, |run| run.failures().first().copied());
        let recovered = (recorded(case, "/recovered_s"), median(runs, Run::recovered));
        self.errors(case, &runs[0])
            .near("first failure, s", &real, simulated, SLACK)
            .near("recovery, s", &recovered.0, recovered.1, slack)
    }
}
