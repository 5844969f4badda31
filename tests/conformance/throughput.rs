//! Conformance of one connection's throughput by client, round trip, batch size, in-flight limit,
//! codec and socket buffers.

use serde_json::Value;

use crate::comparison::{Comparison, Tolerance};
use crate::golden::{self, Golden};
use crate::sampled::{Sampled, config_lines, number, value_line};

const MECHANISM: &str = "throughput over a long round trip";
const TOLERANCE: Tolerance = Tolerance::Share(0.15, "the accuracy required of the model");
const WARM_UP_SECONDS: f64 = 5.0;
const SECONDS: u64 = 12;

pub fn compare() -> Vec<Comparison> {
    let holdout = golden::of("throughput-holdout");
    let mut all = grid(&golden::of("throughput"), "grid/java-10ms-16k-1");
    all.extend(grid(&holdout, "request-time"));
    let send_buffers = golden::of("send-buffers");
    for (name, real) in &send_buffers.cases {
        all.push(case(send_buffers.path(name), real, 0.0));
    }
    all
}

/// `timing` has one small request in flight, so it shows what a request costs beyond the round
/// trip on the recording machine. That is the scenario's `request-time`.
fn grid(golden: &Golden, timing: &str) -> Vec<Comparison> {
    let real = &golden.cases[timing];
    let records_per_batch = (number(&real["metrics"]["batch-size-avg"]) / 1000.0).floor();
    let cycle_ms = 1000.0 * records_per_batch / number(&real["records_per_second"]);
    let request_ms = cycle_ms - number(&real["round_trip_ms"]);
    let compare = |(name, real): (&String, &Value)| {
        let comparison = case(golden.path(name), real, request_ms);
        if name == timing {
            comparison.calibrated("request-time")
        } else if name.starts_with("calibration/") {
            comparison.calibrated("window per buffer size")
        } else {
            comparison
        }
    };
    golden.cases.iter().map(compare).collect()
}

fn case(path: String, real: &Value, request_ms: f64) -> Comparison {
    let config = config_lines(&real["config"]);
    let value = value_line(&real["load"]);
    let cluster = format!(
        "[cluster]\nbrokers = 1\nrequest-time = \"{request_ms:.2}ms\"\n\
         link = {{ rtt = \"{}ms\", bandwidth = \"100Gbit/s\" }}\n{}\
         [[topic]]\nname = \"t\"\npartitions = 1\nreplication-factor = 1\n",
        real["round_trip_ms"],
        config_lines(&real["broker"])
    );
    let load = format!("[[producer.load]]\ntopic = \"t\"\nrate = \"max\"\n{value}\n");
    let client = &real["client"];
    let (clients, metric) = if client == "java-consumer" {
        let clients = format!(
            "[[producer]]\nname = \"p\"\nconfig.batch.size = 1000000\n\
             config.send.buffer.bytes = -1\n{load}\
             [[consumer]]\ngroup = \"g\"\ntopic = \"t\"\n\
             config.auto.offset.reset = \"earliest\"\n{config}"
        );
        (clients, "consumer.g.kdrill-records-consumed")
    } else {
        let clients = format!(
            "[[producer]]\nname = \"p\"\nclient = {client}\n{config}{load}on-refused = \"retry\""
        );
        (clients, "producer.p.kdrill-records-acked")
    };
    let mut samples = Sampled::run(SECONDS, &(cluster + &clients), &[metric]).series(metric);
    samples.retain(|&(at, _)| at >= WARM_UP_SECONDS);
    Comparison::new(path, MECHANISM).number(
        "records per second",
        number(&real["records_per_second"]),
        slope(&samples).round(),
        TOLERANCE,
    )
}

/// By least squares, as in the probe.
fn slope(points: &[(f64, f64)]) -> f64 {
    let mean_time = points.iter().map(|(at, _)| at).sum::<f64>() / points.len() as f64;
    let moment = |of: fn(&(f64, f64)) -> f64| -> f64 {
        points.iter().map(|it| (it.0 - mean_time) * of(it)).sum()
    };
    moment(|it| it.1) / moment(|it| it.0)
}
