//! The paragraphs of `kdrill lint` for a librdkafka producer: the guarantees, queue capacity,
//! batching and timeouts that its configuration gives.

use super::{LintOptions, Meaning, bytes, meaning, seconds, span};
use crate::kafka::settings::{Acks, DeliveryReports, RdkafkaProducerSettings, RequiredAcks};

pub(super) fn meanings(settings: &RdkafkaProducerSettings, options: &LintOptions) -> Vec<Meaning> {
    vec![
        promise(settings),
        queue(settings, options),
        reports(settings),
        batches(settings, options),
        delivery(settings),
        in_flight(settings),
    ]
}

fn promise(settings: &RdkafkaProducerSettings) -> Meaning {
    let acks = match settings.acks {
        RequiredAcks::Valid(Acks::None) => "acks=0: broker errors are not reported",
        RequiredAcks::Valid(Acks::Leader) => {
            "acks=1: a message is acknowledged once the leader appends it, and can be lost \
             if the leader fails"
        }
        RequiredAcks::Valid(Acks::All) => {
            "acks=all: a message is acknowledged once every in-sync replica has it"
        }
        RequiredAcks::Refused(_) => "brokers reject this acks value",
    };
    let order = if settings.idempotence.is_on() {
        "idempotent: retries cause no duplicates or reordering"
    } else if settings.retries == 0 {
        "not idempotent, no retries"
    } else if settings.max_in_flight == 1 {
        "not idempotent, one request in flight: retries can duplicate but not reorder"
    } else {
        "not idempotent: retries can duplicate and reorder"
    };
    meaning("guarantees", format!("{acks}; {order}."))
}

fn queue(settings: &RdkafkaProducerSettings, options: &LintOptions) -> Meaning {
    let by_bytes = settings.queue.value_bytes_max / u64::from(options.value_bytes.max(1));
    let by_number = settings.queue.messages_max.map_or(u64::MAX, u64::from);
    let records = by_bytes.min(by_number);
    let limit = if by_number <= by_bytes {
        format!("queue.buffering.max.messages, {by_number}")
    } else {
        format!(
            "queue.buffering.max.kbytes, {} of values",
            bytes(settings.queue.value_bytes_max)
        )
    };
    let text = format!(
        "{records} messages ({limit}): {} of this load if acknowledgements stop. produce() \
         then fails immediately with _QUEUE_FULL: call poll() and retry.",
        seconds(records as f64 / options.rate as f64),
    );
    meaning("queue", text)
}

fn reports(settings: &RdkafkaProducerSettings) -> Meaning {
    let text = match settings.delivery_reports {
        DeliveryReports::All => {
            "a message counts against the queue limits until poll() serves its delivery \
             report, so the queue fills if the application never polls."
        }
        DeliveryReports::OnlyErrors => {
            "only failures are reported; delivered messages leave the queue immediately."
        }
        DeliveryReports::None => "delivery reports are disabled, so failures are silent.",
    };
    meaning("reports", text.to_owned())
}

fn batches(settings: &RdkafkaProducerSettings, options: &LintOptions) -> Meaning {
    let by_bytes = settings.batch_size_bytes / options.value_bytes.max(1);
    let records = by_bytes.min(settings.batch_messages_max).max(1);
    let linger = settings.linger_us as f64 / 1e6;
    let waiting = (linger * options.rate as f64 / f64::from(options.partitions)).max(1.0);
    let text = format!(
        "up to about {records} messages; about {waiting:.0} accumulate per partition in {} \
         (linger.ms). A request carries one partition's batch.",
        seconds(linger),
    );
    meaning("batches", text)
}

fn delivery(settings: &RdkafkaProducerSettings) -> Meaning {
    let limit = settings
        .message_timeout_ms
        .map_or("indefinitely".to_owned(), |limit| {
            format!("for {}", span(limit))
        });
    let retries = match settings.retries {
        retries if retries >= i32::MAX as u32 => "with no retry limit".to_owned(),
        retries => format!("with at most {retries} retries"),
    };
    let text = format!(
        "delivery is attempted {limit} (message.timeout.ms) after produce(), {retries}; a \
         broker waits up to {} for replication (request.timeout.ms).",
        span(settings.request_timeout_ms),
    );
    meaning("delivery", text)
}

fn in_flight(settings: &RdkafkaProducerSettings) -> Meaning {
    let text = format!(
        "up to {} requests per broker; produce() rejects a message larger than {} \
         (message.max.bytes).",
        settings.max_in_flight,
        bytes(u64::from(settings.message_max_bytes)),
    );
    meaning("in flight", text)
}
