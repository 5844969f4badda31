//! Hints for the keys and values that a first scenario tends to guess. Each leads to a valid file.

use strum::VariantArray;

use super::fields::{EXPECT, Field, Kind, TableSpec};
use super::shape::{fits, written};
use super::timing;
use super::tree::{Entry, Node, Table, Value};
use crate::command::units::{self, Quantity};
use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::outcome::RecordOutcome;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::secrets::is_plausible_key;
use crate::kafka::metric_name::MetricUnit;
use crate::sim::time::SimSpan;
use crate::text::pattern::{is_in, pattern};
use crate::text::strings::{listed, nearest};

/// A table, the words of keys that it lacks, and what to write instead.
#[rustfmt::skip]
const ELSEWHERE: [(&str, &str, &str); 30] = [
    ("the scenario", "network links latency rtt wan",
        "write [[link]] with between = [\"shop\", \"*\"], rtt = \"80ms\" and bandwidth = \"20Mbit/s\""),
    ("the scenario", "fault faults event events incident action actions chaos",
        "write [[timeline]] with at = \"10s\" and do = \"broker kill 1 --for 30s\""),
    ("the scenario", "assert assertion assertions check checks slo",
        "write [[expect]] with no = [\"acknowledged-loss\"], or max-p99 = \"500ms\""),
    ("[[link]]", "from to source target", "name both ends: between = [\"shop\", \"*\"]"),
    ("[[link]]", "latency delay", ROUND_TRIP),
    ("link = { … }", "latency delay", ROUND_TRIP),
    ("[[expect]]", "throttle throttled quota",
        "in an [[expect]] of its own, write metric = \"producer.*.produce-throttle-time-max\", \
         below = 500 and reduce = \"max\""),
    ("the scenario", "lag p99 blocked delivered",
        "a limit belongs in an [[expect]] table; with --set, write 'expect=[{max-lag=5000}]'"),
    ("value = { … }", "format type json avro protobuf encoding schema compression compressible",
        COMPRESSIBLE),
    ("[cluster]", "rack racks zone zones az azs",
        "give each broker a table of its own: [[broker]] with id = 1 and rack = \"a\""),
    ("[cluster]", "version kafka", "write kafka = \"3.9\" in [scenario]"),
    ("[cluster]", "rtt latency bandwidth network",
        "write link.rtt = \"30ms\" or link.bandwidth = \"100Mbit/s\""),
    ("[[topic]]", "rf replication", "write replication-factor = 3"),
    ("[[producer]]", "instances replicas pods", "write count = 3"),
    ("[[producer]]", "topic rate key value",
        "that belongs to a load: load = [{ topic = \"orders\", rate = 1000 }]"),
    ("[[producer]]", "transaction transactions",
        "that belongs to a load: transaction = { every = \"250ms\" }"),
    ("[[producer]]", "sync synchronous await", "that belongs to a load: await = \"each\""),
    ("[[consumer]]", "process processing throughput",
        "write the records per second of each member: rate = 500"),
    ("[[consumer]]", "instances replicas pods count consumers", "write members = 3"),
    ("[[consumer]]", "topics", "write topic = [\"orders\", \"refunds\"]"),
    ("[[producer.load]]", "size bytes", "write value.bytes = 1024"),
    ("[[producer.load]]", "sync synchronous", "write await = \"each\""),
    ("[[producer.load]]", "keys", KEYS),
    ("key = { … }", "distribution hot skew exponent", KEYS),
    ("[[expect]]", "error errors failure failures", "write no = [\"failed\", \"refused\"]"),
    ("[[expect]]", "skew imbalance hot",
        "in an [[expect]] of its own, write metric = \"topic.*.kdrill-max-over-mean\", below = 1.5 \
         and reduce = \"mean\""),
    ("[[expect]]", "throughput rate",
        "write min-delivered = \"95%\", which is a share of the load's rate"),
    ("[[expect]]", "end e2e freshness",
        "limit the producer with max-p99 = \"500ms\", and the consumers with max-lag = 5000"),
    ("[[expect]]", "isr replicas replicated",
        "in an [[expect]] of its own, write metric = \"broker.*.UnderMinIsrPartitionCount\", \
         below = 1 and reduce = \"max\""),
    ("[[expect]]", "min max",
        "the limits are min-delivered, max-p99, max-blocked and max-lag; for any other value, \
         write `metric` and `below` or `above`, with a path from `kdrill metrics`"),
];
const KEYS: &str =
    "write key = { uniform = 1000 }, or for a hot key, key = { zipf = 2.0, count = 1000 }";

const COMPRESSIBLE: &str = "the format matters only for compression: write compresses-to = 0.3, \
    which holds for every codec. To compare codecs, give real values, one in each line: \
    value = { sample = \"values.jsonl\" }";
const ROUND_TRIP: &str = "write the time of a round trip, such as rtt = \"80ms\"";

/// A table, and a typical one to show beside its keys.
#[rustfmt::skip]
const EXAMPLES: [(&str, &str); 12] = [
    ("[scenario]", "duration = \"60s\""),
    ("[cluster]", "brokers = 3"),
    ("[[topic]]", "name = \"orders\", partitions = 6 and replication-factor = 3"),
    ("[[producer]]", "config.linger.ms = 20 and load = [{ topic = \"orders\", rate = 1000 }]"),
    ("[[producer.load]]", "topic = \"orders\", rate = 1000 and value.bytes = 1024"),
    ("[[consumer]]", "group = \"billing\", topic = \"orders\", members = 3 and rate = 500"),
    ("[[timeline]]", "at = \"10s\" and do = \"broker kill 1 --for 30s\""),
    ("[[expect]]", "no = [\"acknowledged-loss\"], or max-p99 = \"500ms\""),
    ("[[quota]]", "client-id = \"shop\" and producer-byte-rate = \"1MiB/s\""),
    ("key = { … }", "key = { uniform = 1000 }"),
    ("value = { … }", "value = { bytes = 1024, compresses-to = 0.3 }"),
    ("transaction = { … }", "transaction = { every = \"250ms\" }"),
];

/// A word of a key or metric, and the plain limit that it suggests.
#[rustfmt::skip]
const LIMITS: [(&str, &str); 4] = [
    ("lag", "max-lag = 5000"),
    ("p99 p95 p50 p999 latency delay", "max-p99 = \"500ms\""),
    ("blocked block blocking wait", "max-blocked = \"1s\""),
    ("delivered delivery unsent sent success", "min-delivered = \"100%\""),
];

fn has_word(name: &str, words: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.split(['-', '_', '.', ' ']).any(|it| is_in(it, words))
}

/// The plain limit that a name suggests, as it is written.
pub(super) fn limit_for(name: &str) -> Option<&'static str> {
    let found = LIMITS.iter().find(|(words, _)| has_word(name, words));
    found.map(|&(_, limit)| limit)
}

/// `replication.factor`, which TOML reads as a table with one key.
fn whole_key(entry: &Entry) -> String {
    match entry.node.as_table().map(|it| &it.entries[..]) {
        Some([inner, ..]) if inner.key_span.start == entry.key_span.end + 1 => {
            format!("{}.{}", entry.key, whole_key(inner))
        }
        _ => entry.key.clone(),
    }
}

/// What to write instead of an unknown key.
pub(super) fn for_unknown(spec: &TableSpec, table: &Table, entry: &Entry) -> String {
    let whole = whole_key(entry);
    // `max-p999` asks for another percentile than `max-p99`.
    let is_typo_of = |typed: &str, known: &str| {
        typed.len() > 3
            && strsim::osa_distance(typed, known) == 1
            && typed
                .matches(char::is_numeric)
                .eq(known.matches(char::is_numeric))
    };
    let first_part = nearest(&entry.key, spec.names());
    let near = first_part.filter(|it| is_typo_of(&entry.key, it));
    let near = near
        .or_else(|| nearest(&whole, spec.names()))
        .or(first_part);
    let did_you_mean = |near| match (spec.field(near).map(|it| it.kind), &entry.node.value) {
        (
            Some(Kind::Quantity(it @ (Quantity::ByteRate | Quantity::Duration))),
            Value::Integer(_),
        ) => {
            format!("did you mean `{near}`? It takes {}", it.expected())
        }
        _ => format!("did you mean `{near}`?"),
    };
    // `end` is near `at-end`, but only `at_end` is a way to mistype it.
    let is_typo = near.is_some_and(|it| {
        let takes_value = |field: &Field| fits(&field.kind, &entry.node.value);
        is_typo_of(&whole, it) && spec.field(it).is_some_and(takes_value)
    });

    let specific = || {
        as_property(spec, &whole)
            .or_else(|| as_expectation(spec, table, &whole, &entry.node))
            .or_else(|| timing::hint(spec, table, &entry.key))
            .or_else(|| {
                let mut own = ELSEWHERE.iter().filter(|(name, ..)| *name == spec.name);
                let (.., hint) = own.find(|(_, words, _)| has_word(&whole, words))?;
                Some((*hint).to_owned())
            })
    };
    let hint = if is_typo { None } else { specific() };
    hint.or(near.map(did_you_mean)).unwrap_or_else(|| {
        let names: Vec<&str> = spec.names().collect();
        let keys = format!("valid keys in {}: {}", spec.name, listed(&names, "and"));
        match EXAMPLES.iter().find(|(name, _)| *name == spec.name) {
            Some((_, example)) => format!("for example, write {example}; {keys}"),
            None => keys,
        }
    })
}

fn as_property(spec: &TableSpec, key: &str) -> Option<String> {
    use Component::{Broker, Consumer, Librdkafka, Producer, Topic};
    let components: &[Component] = match spec.name {
        _ if !spec.fields.iter().any(|it| matches!(it.kind, Kind::Kafka)) => return None,
        "[[producer]]" => &[Producer, Librdkafka],
        "[[consumer]]" => &[Consumer],
        "[[topic]]" => &[Topic],
        _ => &[Broker],
    };
    let key = key.replace(['-', '_'], ".");
    let is_known = components.iter().any(|it| it.find(&key).is_some());
    (is_known && is_plausible_key(&key))
        .then(|| format!("Kafka properties go under `config.`, so write config.{key}"))
}

fn as_expectation(spec: &TableSpec, table: &Table, key: &str, node: &Node) -> Option<String> {
    if spec.name != EXPECT.name {
        return None;
    }

    let number = written(&node.value).parse::<f64>().ok();
    if table.get("metric").is_some() && has_word(key, "max maximum under most") {
        let bound = match number.unwrap_or(0.1) {
            0.0 => "equals = 0".to_owned(),
            limit => format!("below = {limit}"),
        };
        return Some(format!(
            "for an upper limit, write {bound} and reduce = \"max\""
        ));
    }
    if table.get("metric").is_some() && has_word(key, "min minimum over least") {
        let limit = number.unwrap_or(100.0);
        return Some(format!(
            "for a lower limit, write above = {limit} and reduce = \"min\""
        ));
    }

    if let Some(percentile) = ["p50", "p95", "p999"]
        .into_iter()
        .find(|it| has_word(key, it))
    {
        return Some(format!(
            "in an [[expect]] of its own, write metric = \
             \"producer.*.kdrill-record-latency-{percentile}-ms\" and below = 500"
        ));
    }

    let outcome = RecordOutcome::suggested(key).or_else(|| {
        let mut words = key.split(['-', '_']);
        words.find_map(RecordOutcome::suggested)
    });
    let example = match (limit_for(key), outcome) {
        _ if has_word(key, "service") => "producer = \"NAME\"".to_owned(),
        _ if has_word(key, "consumer") && !has_word(key, "lag") => "group = \"NAME\"".to_owned(),
        (Some(limit), _) => limit.to_owned(),
        (None, Some(outcome)) => format!("no = [\"{}\"]", outcome.keyword()),
        (None, None) => return None,
    };
    Some(format!("write {example}"))
}

/// What to write instead of a word that a key does not take.
pub(super) fn for_word(key: &str, word: &str) -> Option<&'static str> {
    match key {
        "as" if has_word(word, "json avro protobuf") => Some(COMPRESSIBLE),
        "key" => Some(KEYS),
        _ => None,
    }
}

/// What to write instead of a value of the wrong type.
pub(super) fn for_value(table: &Table, key: &str, node: &Node) -> Option<String> {
    let text = written(&node.value);
    if let Some(number) = in_digits(&text) {
        return Some(format!("write {key} = {number}"));
    }

    match key {
        "replicas" if text.parse::<u16>().is_ok() => {
            Some(format!("for a count, write replication-factor = {text}"))
        }
        "key" if text.parse::<u32>().is_ok() => Some(KEYS.to_owned()),
        "bytes" if node.as_table().is_some() => {
            Some("for a range of sizes, write value = { min = 100, max = 2000 }".to_owned())
        }
        "rate" if node.as_table().is_some() && table.get("group").is_none() => Some(
            "for a rate that changes, write rate = [{ from = \"0s\", rate = 200 }, \
             { from = \"10s\", rate = 3000, ramp = \"60s\" }]"
                .to_owned(),
        ),
        "producer" | "group" if node.as_array().is_some() => {
            Some("give each name a table of its own".to_owned())
        }
        "isolation" => Some("write isolation = \"read_committed\"".to_owned()),
        "max-lag" => Some("lag is a number of records, as in max-lag = 5000".to_owned()),
        "no" if RecordOutcome::named(&text).is_some() => Some(format!("write no = [\"{text}\"]")),
        "below" | "above" | "equals" => Some(in_unit(table.get("metric")?.as_text()?, key, &text)),
        _ => None,
    }
}

/// A whole number such as `10k` or `10,000` as TOML takes it.
pub(super) fn in_digits(text: &str) -> Option<String> {
    if pattern!(r"^[1-9][0-9]{0,2}(,[0-9]{3})+$").is_match(text) {
        return Some(text.replace(',', ""));
    }
    let millionths = units::record_rate(text).ok()?;
    let is_whole = text.ends_with(['k', 'K', 'M']) && millionths.is_multiple_of(1_000_000);
    is_whole.then(|| (millionths / 1_000_000).to_string())
}

/// What to write for a quantity with a comma between its digits. Before three digits, the comma
/// may separate thousands.
pub(super) fn without_comma(text: &str) -> Option<String> {
    let decimals = pattern!(r"^[0-9]+,([0-9]+)").captures(text.trim())?;
    let text = text.replace(' ', "");
    let [decimal, whole] = [".", ""].map(|it| text.replace(',', it));
    Some(match (decimals[1].len(), text.matches(',').count()) {
        (3, 1) => format!("write \"{whole}\", or \"{decimal}\" with a decimal point"),
        (_, 1) => format!("write \"{decimal}\""),
        _ => format!("write \"{whole}\""),
    })
}

/// The bare number for a bound that was written with a unit.
fn in_unit(path: &str, key: &str, bound: &str) -> String {
    let mut all = Scope::VARIANTS.iter().flat_map(|it| it.definitions());
    let unit = all.find(|it| path.ends_with(&format!(".{}", it.name)));
    let Some(unit) = unit.map(|it| it.unit) else {
        return "write a bare number in the metric's unit, such as 200 for 200 ms".to_owned();
    };

    let seconds = units::duration(bound).ok().map(SimSpan::as_seconds);
    let value = match unit {
        MetricUnit::Seconds => seconds,
        MetricUnit::Milliseconds => seconds.map(|it| it * 1e3),
        MetricUnit::Microseconds => seconds.map(|it| it * 1e6),
        MetricUnit::Nanoseconds => seconds.map(|it| it * 1e9),
        MetricUnit::Bytes => units::size(bound).ok().map(|it| it as f64),
        MetricUnit::BytesPerSecond => units::byte_rate(bound).ok().map(|it| it as f64),
        MetricUnit::Ratio => units::share(bound).ok().map(|it| f64::from(it) / 1e6),
        _ => None,
    };
    let number = value.map_or("a bare number".to_owned(), |it| {
        format!("{key} = {}", (it * 1e6).round() / 1e6)
    });
    match unit.symbol() {
        "" => format!("this metric has no unit, so write {number}"),
        symbol => format!("this metric is in {symbol}, so write {number}"),
    }
}
