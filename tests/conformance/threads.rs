//! Conformance of the time spent on client and broker threads, and of the producer state that
//! short-lived producers leave in a broker.

use kdrill::kafka::compression::compression_time_ns;
use kdrill::kafka::settings::CompressionType;
use serde_json::Value;

use crate::comparison::{Comparison, Tolerance};
use crate::golden::{self, Golden};
use crate::sampled::{Sampled, config_lines, number, value_line};

const ACKED: &str = "producer.p.kdrill-records-acked";
const PRODUCER_IDS: &str = "broker.1.ProducerIdCount";
const SLEEPS: Tolerance = Tolerance::Share(0.1, "a 4 ms sleep overshoots by up to 0.4 ms");
const OTHER_PROCESSOR: Tolerance = Tolerance::Share(0.5, "the table is for another processor");
const CODECS: [(&str, CompressionType); 5] = [
    ("none", CompressionType::None),
    ("lz4", CompressionType::Lz4),
    ("snappy", CompressionType::Snappy),
    ("zstd", CompressionType::Zstd),
    ("gzip", CompressionType::Gzip),
];

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("threads");
    let compare = |(name, real): (&String, &Value)| {
        let path = golden.path(name);
        Some(match name.split_once('/')? {
            ("callback", _) => callback(path, real),
            ("compression", case) => compression(&golden, case.split_once('-')?),
            ("producer-ids", "churn") => churn(path, real),
            ("producer-ids", _) => heap(path, real),
            ("handlers", "1") => handlers(path, real),
            _ => return None,
        })
    };
    golden.cases.iter().filter_map(compare).collect()
}

fn cluster(lines: &str, partitions: u32) -> String {
    format!(
        "[cluster]\nbrokers = 1\nlink = {{ rtt = \"100us\", bandwidth = \"100Gbit/s\" }}\n{lines}\n\
         [[topic]]\nname = \"t\"\npartitions = {partitions}\nreplication-factor = 1\n"
    )
}

fn callback(path: String, real: &Value) -> Comparison {
    let load = &real["load"];
    let tables = format!(
        "{}[[producer]]\nname = \"p\"\nclient = {}\n[[producer.load]]\ntopic = \"t\"\n\
         rate = {}\ncallback-time = \"{}ms\"\n{}",
        cluster("", 1),
        real["client"],
        load["rate"],
        load["callback_ms"],
        value_line(load)
    );
    let seconds = number(&load["seconds"]);
    let acked = Sampled::run(seconds as u64, &tables, &[ACKED]).at(ACKED, seconds);
    let real = number(&real["acked"]["median"]);
    Comparison::new(path, "slow callbacks").number("acknowledged", real, acked, SLEEPS)
}

/// Java compresses on the thread that calls `send()`, and librdkafka on its broker thread.
fn compression(golden: &Golden, (client, codec): (&str, &str)) -> Comparison {
    let thread = if client == "java" {
        "caller"
    } else {
        "network"
    };
    let total = |codec: &str| {
        let case = &golden.cases[&format!("compression/{client}-{codec}")];
        number(&case["cpu_ns_per_byte"][thread]["median"])
    };
    let real = |codec: &str| total(codec) - total("none");
    let simulated = |codec: &str| {
        let (_, codec) = CODECS.iter().find(|it| it.0 == codec).expect("a codec");
        compression_time_ns(*codec, 1_000_000) as f64 / 1e6
    };
    let costlier = |cost: &dyn Fn(&str) -> f64| {
        let names = CODECS.iter().map(|(name, _)| *name);
        let names: Vec<_> = names.filter(|it| cost(it) > 1.5 * cost(codec)).collect();
        format!("[{}]", names.join(", "))
    };
    let path = golden.path(&format!("compression/{client}-{codec}"));
    Comparison::new(path, "compression time")
        .text(
            "codecs that cost 1.5 times as much",
            costlier(&real),
            costlier(&simulated),
        )
        .number(
            "added ns per byte",
            real(codec),
            simulated(codec),
            OTHER_PROCESSOR,
        )
}

/// 200 clients write to one partition each, then 10 clients to three.
fn churn(path: String, real: &Value) -> Comparison {
    let steps = real["steps"].as_array().expect("steps");
    let step = |index: usize| {
        let step = &steps[index];
        (number(&step["seconds"]), number(&step["ProducerIdCount"]))
    };
    let first = step(0);
    let second = step(1);
    let last = step(steps.len() - 1);
    let calls = (0..3).map(|it| format!("{{ at = \"12s\", do = \"produce t partition={it}\" }}"));
    let tables = format!(
        "{}[[producer]]\nname = \"p\"\n[[producer.load]]\ntopic = \"t\"\nrate = 20\n\
         records = 200\nrecords-per-client = 1\nvalue = {{ bytes = 1 }}\n\
         [[producer]]\nname = \"wide\"\ncount = 10\nscript = [{}]",
        cluster(&config_lines(&real["broker"]), 3),
        calls.collect::<Vec<_>>().join(", ")
    );
    let run = Sampled::run(60, &tables, &[PRODUCER_IDS]);
    let at = |seconds| run.at(PRODUCER_IDS, seconds);
    Comparison::new(path, "producer churn")
        .number("after 200 clients", first.1, at(first.0), Tolerance::Exact)
        .number("after 10 more", second.1, at(30.0), Tolerance::Exact)
        .number("after expiration", last.1, at(last.0), Tolerance::Exact)
}

fn heap(path: String, real: &Value) -> Comparison {
    const USED: &str = "broker.1.kdrill-heap-used-ratio";
    let batches = number(&real["batches_per_id"]);
    let tables = format!(
        "{}[[producer]]\nname = \"p\"\n[[producer.load]]\ntopic = \"t\"\nrate = 50\n\
         records = {}\nrecords-per-client = {batches}\nvalue = {{ bytes = 1 }}",
        cluster("heap-size = \"100kB\"", 1),
        batches * 100.0
    );
    let run = Sampled::run(20, &tables, &[USED, PRODUCER_IDS]);
    let bytes = (run.at(USED, 20.0) * 100_000.0 / run.at(PRODUCER_IDS, 20.0)).round();
    let tolerance = Tolerance::Share(0.1, "the repetitions differ by up to 7%");
    let real = number(&real["heap_bytes_per_id"]["median"]);
    Comparison::new(path, "producer churn")
        .number("heap bytes per producer id", real, bytes, tolerance)
        .calibrated("bytes per producer id with one batch")
}

/// Six producers keep one handler busy. Each has one request at the broker at a time, so a request
/// waits for the five others.
fn handlers(path: String, real: &Value) -> Comparison {
    const QUEUED: &str = "broker.1.kdrill-request-queue-ms";
    const IDLE: &str = "broker.1.RequestHandlerAvgIdlePercent";
    let median = &real["median"];
    let broker = config_lines(&real["broker"]);
    let tables = format!(
        "{}[[producer]]\nname = \"p\"\ncount = {}\n{}config.buffer.memory = 2000000\n\
         [[producer.load]]\ntopic = \"t\"\nrate = \"max\"\nvalue = {{ bytes = 10000 }}",
        cluster(
            &format!("{broker}request-time = \"{}ms\"", median["LocalTimeMs"]),
            1
        ),
        real["producers"],
        config_lines(&real["config"])
    );
    let run = Sampled::run(15, &tables, &[QUEUED, IDLE]);
    let is_saturated = |idle: f64| (idle < 0.05).to_string();
    Comparison::new(path, "request handler pool")
        .number(
            "RequestQueueTimeMs",
            number(&median["RequestQueueTimeMs"]),
            run.at(QUEUED, 15.0).round(),
            Tolerance::Share(0.2, "medians in whole ms, on shared cores"),
        )
        .text(
            "handlers idle less than 5%",
            is_saturated(number(&real["BrokerRequestHandlerAvgIdlePercent"])),
            is_saturated(run.at(IDLE, 15.0)),
        )
        .calibrated("request-time, from LocalTimeMs")
}
