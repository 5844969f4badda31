//! The paragraphs of `kdrill lint` for a librdkafka producer: the guarantees, queue capacity,
//! batching and timeouts that its configuration gives.

use super::retries::{FAILOVER_MS, Retries};
use super::{
    Client, LintArgs, Meaning, Risk, bytes, guarantees, meaning, record_size, risk, seconds, span,
    without_idempotence,
};
use crate::kafka::backoff::{JITTER_PERCENT, rdkafka_backoff_us};
use crate::kafka::config::catalog::Component;
use crate::kafka::settings::{Acks, DeliveryReports, RdkafkaProducerSettings, RequiredAcks};

/// The errors that use a retry (`rd_kafka_handle_Produce_error`).
const COUNTED: &str = "Timeouts, lost connections and NOT_ENOUGH_REPLICAS with acks=all count; \
    NOT_LEADER_OR_FOLLOWER in a leader change does not, and is retried beyond the limit.";

pub(super) fn meanings(
    settings: &RdkafkaProducerSettings,
    client: Client<'_>,
    args: &LintArgs,
) -> Vec<Meaning> {
    let range = (settings.retry_backoff_ms, settings.retry_backoff_max_ms);
    let jitter = [100 - JITTER_PERCENT, 100 + JITTER_PERCENT];
    let backoff = |nth| jitter.map(|percent| rdkafka_backoff_us(range, nth + 1, percent) / 1_000);
    let retries = Retries {
        limit: settings.retries,
        backoff: &backoff,
        response_timeout: settings.connections.socket_timeout_ms,
        expiry_key: Some("message.timeout.ms"),
        expiry: settings.message_timeout_ms.unwrap_or(u64::MAX),
    };
    // With acks=0, the client sees neither a response nor an error.
    let retries = (settings.acks != RequiredAcks::Valid(Acks::None)).then_some(&retries);
    let risks = match settings.acks {
        _ if settings.idempotence.is_on() => Vec::new(),
        RequiredAcks::Valid(acks) => without_idempotence(Some(acks), settings.retries),
        RequiredAcks::Refused(_) => without_idempotence(None, settings.retries),
    };
    let mut meanings = vec![guarantees(promise(settings), risks, client)];
    meanings.extend(retries.and_then(|it| it.finding(COUNTED, client)));
    meanings.extend(retries.and_then(|it| it.short_expiry(client)));
    meanings.extend(record_size(
        args.value_bytes.value,
        ("message.max.bytes", settings.message_max_bytes),
        client,
        args,
    ));
    meanings.extend([
        queue(settings, client, args),
        reports(settings),
        batches(settings, args),
        delivery(settings, retries),
        in_flight(settings),
    ]);
    meanings
}

fn promise(settings: &RdkafkaProducerSettings) -> String {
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
    let order = if settings.acks == RequiredAcks::Valid(Acks::None) {
        "a message that was sent is not retried"
    } else if settings.idempotence.is_on() {
        "idempotent: retries cause no duplicates or reordering"
    } else if settings.retries == 0 {
        "not idempotent, no retries except in a leader change"
    } else if settings.max_in_flight == 1 {
        "not idempotent: retries can duplicate and reorder, even with one request in flight; only \
         idempotence keeps the order"
    } else {
        "not idempotent: retries can duplicate and reorder"
    };
    format!("{acks}; {order}.")
}

fn queue(settings: &RdkafkaProducerSettings, client: Client<'_>, args: &LintArgs) -> Meaning {
    let by_bytes = settings.queue.value_bytes_max / u64::from(args.value_bytes.value.max(1));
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
        seconds(records as f64 / args.rate.value as f64),
    );
    if FAILOVER_MS as f64 <= 1e3 * records as f64 / args.rate.value as f64 {
        return meaning("queue", text);
    }

    let text = format!(
        "{text} A crashed broker can stay leader for {}, so an application that does not retry \
         drops records.",
        span(FAILOVER_MS.next_multiple_of(1_000)),
    );
    // Room for two failovers, in each limit that lacks it.
    let needed = 2 * FAILOVER_MS.div_ceil(1_000) * args.rate.value;
    let kbytes = (needed * u64::from(args.value_bytes.value)).div_ceil(1_024);
    let limits = [
        ("queue.buffering.max.messages", by_number, needed),
        ("queue.buffering.max.kbytes", by_bytes, kbytes),
    ];
    let short = limits.into_iter().filter(|&(_, holds, _)| holds < needed);
    let changes = short.map(|(key, _, value)| {
        let value = value.min(i32::MAX as u64).to_string();
        client.notation.change(Component::Librdkafka, key, &value)
    });
    Meaning {
        assumed: (!args.rate.is_given).then_some("--rate"),
        ..risk(Risk::Blocking, text).changing(changes.collect())
    }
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

fn batches(settings: &RdkafkaProducerSettings, args: &LintArgs) -> Meaning {
    let by_bytes = settings.batch_size_bytes / args.value_bytes.value.max(1);
    let records = by_bytes.min(settings.batch_messages_max).max(1);
    let linger = settings.linger_us as f64 / 1e6;
    // The first message starts the linger.
    let waiting = 1.0 + linger * args.rate.value as f64 / f64::from(args.partitions);
    let waiting = waiting.min(f64::from(records));
    let text = format!(
        "up to about {records} messages; about {waiting:.0} accumulate per partition in {} \
         (linger.ms). A request carries one partition's batch.",
        seconds(linger),
    );
    meaning("batches", text)
}

fn delivery(settings: &RdkafkaProducerSettings, retries: Option<&Retries<'_>>) -> Meaning {
    let expiry = match settings.message_timeout_ms {
        None => "never expires (message.timeout.ms)".to_owned(),
        Some(timeout) => format!(
            "expires after {} (message.timeout.ms), or up to {} later in a reconnect backoff",
            span(timeout),
            span(settings.connections.reconnect_backoff_max_ms),
        ),
    };
    let attempts =
        retries.map_or_else(|| "It is never sent twice.".to_owned(), Retries::unanswered);
    let text = format!(
        "a request times out after {} (socket.timeout.ms), and a broker waits up to {} for \
         replication (request.timeout.ms). A message {expiry}; waiting for a connection to its \
         leader uses no attempt. {attempts}",
        span(settings.connections.socket_timeout_ms),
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
