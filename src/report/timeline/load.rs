//! Words a step of a load's schedule as a clause: a burst, a hot key or a service that starts late.

use crate::insight::observation::load_scale::scheduled_rate;
use crate::insight::observation::names;
use crate::session::faults::changes::LoadStep;
use crate::sim::config::{Config, RATE_MAX};
use crate::sim::time::SimSpan;
use crate::text::number;

/// `1,500 records/s`, or that there is no limit.
fn rate(micro_records_per_second: u64) -> String {
    if RATE_MAX * 1_000_000 <= micro_records_per_second {
        return "as many records as possible".to_owned();
    }
    number::records_per_second(micro_records_per_second as f64 / 1e6)
}

pub(super) fn clause(step: &LoadStep<'_>, config: &Config) -> String {
    let service = if step.service == step.producer.name {
        format!("`{}`", step.service)
    } else {
        format!("each instance of `{}`", step.service)
    };
    let topic = step.load.topic;
    let Some([old, new]) = step.rates else {
        let rate = scheduled_rate(step.load, true)
            .map_or_else(|| rate(u64::MAX), number::records_per_second);
        let topic = names::topic(config, topic);
        return format!("{service} starts, and sends {rate} to `{topic}`");
    };

    let [before, after] = [old, new].map(|it| it.micro_records_per_second);
    let is_relief = step.is_relief();
    let is_alone = step.producer.loads.len() == 1;
    match step.key() {
        Some(key) if after == 0 => format!("the traffic of key `{}` stops", names::key(key)),
        Some(key) if is_relief => {
            format!(
                "the traffic of key `{}` falls to {}",
                names::key(key),
                rate(after)
            )
        }
        Some(key) => {
            let client = &step.producer.client;
            let number = client.partition_of_key(key, config.partitions_of(topic));
            let topic = names::topic(config, topic);
            let target =
                number.map(|it| format!(", all of which hash to partition `{topic}-{it}`"));
            let target = target.unwrap_or_default();
            format!("key `{}` now gets {}{target}", names::key(key), rate(after))
        }
        None if after == 0 && is_alone => format!("{service} stops sending"),
        None if after == 0 => format!("the extra load of {service} stops"),
        None if before == 0 && is_alone => format!("{service} starts to send {}", rate(after)),
        None if before == 0 => format!("{service} gets an extra load of {}", rate(after)),
        None => {
            let verb = match (is_relief, new.ramp == SimSpan::ZERO) {
                (true, _) => "falls",
                (_, true) => "jumps",
                (_, false) => "begins to climb",
            };
            let from = number::signed_count(before as f64 / 1e6);
            format!(
                "the load of {service} {verb} from {from} to {}",
                rate(after)
            )
        }
    }
}
