//! Conformance of requests in flight, their latency and their timeouts on a saturated link.

use serde_json::Value;

use crate::comparison::{Comparison, Tolerance};
use crate::golden;
use crate::sampled::{Sampled, config_lines, number, value_line};

const MECHANISM: &str = "requests on a saturated link";
const TOLERANCE: Tolerance = Tolerance::Share(0.25, "the accuracy required of the model");
const WARM_UP_SECONDS: f64 = 8.0;
const SECONDS: u64 = 20;

const ACKNOWLEDGED: &str = "producer.p.kdrill-records-acked";
const FAILED: &str = "producer.p.kdrill-records-failed";
const STORED: &str = "topic.t.0.LogEndOffset";
const JAVA_IN_FLIGHT: &str = "producer.p.requests-in-flight";
const JAVA_LATENCY_MS: &str = "producer.p.request-latency-avg";
const RDKAFKA_IN_FLIGHT: &str = "producer.p.node.1.waitresp_cnt";
const RDKAFKA_LATENCY_SUM_US: &str = "producer.p.node.1.rtt.sum";
const RDKAFKA_RESPONSES: &str = "producer.p.node.1.rtt.cnt";

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("slow-link");
    let compare = |(name, real): (&String, &Value)| {
        let comparison = case(golden.path(name), real);
        if name.starts_with("holdout/") {
            comparison
        } else {
            comparison.calibrated("payload per send buffer")
        }
    };
    golden.cases.iter().map(compare).collect()
}

fn case(path: String, real: &Value) -> Comparison {
    let is_java = real["client"] == "java";
    let mut metrics = vec![ACKNOWLEDGED, FAILED, STORED];
    if is_java {
        metrics.extend([JAVA_IN_FLIGHT, JAVA_LATENCY_MS]);
    } else {
        metrics.extend([RDKAFKA_IN_FLIGHT, RDKAFKA_LATENCY_SUM_US, RDKAFKA_RESPONSES]);
    }
    let run = Sampled::run(SECONDS, &scenario(real), &metrics);

    let last = |metric| run.at(metric, SECONDS as f64);
    let mean = |metric| {
        let mut samples = run.series(metric);
        samples.retain(|&(at, _)| at >= WARM_UP_SECONDS);
        samples.iter().map(|(_, value)| value).sum::<f64>() / samples.len() as f64
    };
    let (in_flight, latency_ms) = if is_java {
        (mean(JAVA_IN_FLIGHT), last(JAVA_LATENCY_MS))
    } else {
        let latency_us = mean(RDKAFKA_LATENCY_SUM_US) / mean(RDKAFKA_RESPONSES);
        (mean(RDKAFKA_IN_FLIGHT), latency_us / 1000.0)
    };

    let mut comparison = Comparison::new(path, MECHANISM);
    for (name, key, simulated) in [
        ("requests in flight", "requests_in_flight", in_flight),
        ("request latency, ms", "request_latency_ms", latency_ms),
        ("acknowledged", "acknowledged", last(ACKNOWLEDGED)),
        ("failed", "failed", last(FAILED)),
        ("log end", "stored", last(STORED)),
    ] {
        comparison = comparison.number(name, number(&real[key]["median"]), simulated, TOLERANCE);
    }
    comparison
}

/// The recorded limit counts IP packets, of which 1,448 in 1,500 bytes are payload.
fn scenario(real: &Value) -> String {
    format!(
        "[cluster]\nbrokers = 1\nlink = {{ rtt = \"{}ms\", bandwidth = \"{:.0}B/s\" }}\n\
         [[topic]]\nname = \"t\"\npartitions = 1\nreplication-factor = 1\n\
         [[producer]]\nname = \"p\"\nclient = {}\n{}\
         [[producer.load]]\ntopic = \"t\"\npacing = \"open\"\nrate = {}\n{}\n",
        real["round_trip_ms"],
        number(&real["bandwidth"]) * 1448.0 / 1500.0,
        real["client"],
        config_lines(&real["config"]),
        real["load"]["rate"],
        value_line(&real["load"]),
    )
}
