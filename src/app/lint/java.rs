//! The paragraphs of `kdrill lint` for a Java producer: the guarantees, buffer capacity, batching
//! and timeouts that its configuration gives.

use super::retries::{FAILOVER_MS, Retries};
use super::{
    Client, LintArgs, Meaning, Risk, bytes, guarantees, meaning, record_size, risk, seconds, span,
    without_idempotence,
};
use crate::import::config::PythonClient;
use crate::kafka::settings::{Acks, CompressionType, JavaProducerSettings};
use crate::kafka::size::{FillingBatch, RecordSize, payload_bytes, upper_bound_estimate};
use crate::remedy::Remedy;
use crate::remedy::typical::Typical;
use crate::text::number::plural;

/// The limit when counting the records that fit into a batch.
const RECORDS_MAX: u32 = 1_000_000;

/// The errors that use a retry (`Sender.canRetry`).
const COUNTED: &str = "Every retriable error counts, such as NOT_LEADER_OR_FOLLOWER in a leader \
    change, or NOT_ENOUGH_REPLICAS with acks=all.";

/// For a Python client, leaves out what describes only the Java client that stands in for it.
pub(super) fn meanings(
    settings: &JavaProducerSettings,
    python: Option<PythonClient>,
    client: Client<'_>,
    args: &LintArgs,
) -> Vec<Meaning> {
    let (expiry_key, expiry) = match python {
        None => (Some("delivery.timeout.ms"), settings.delivery_timeout_ms),
        Some(it) if it.is_before(2, 2, 0) => (None, u64::MAX),
        Some(_) => (Some("delivery_timeout_ms"), settings.delivery_timeout_ms),
    };
    let backoff = |nth| [0, u32::MAX].map(|draw| settings.retry_backoff.backoff_ms(nth, draw));
    let retries = Retries {
        limit: settings.retries,
        backoff: &backoff,
        response_timeout: settings.request_timeout_ms,
        expiry,
        expiry_key,
    };
    // With acks=0, the client sees neither a response nor an error. aiokafka has no `retries`.
    let has_retries = settings.acks != Acks::None && python != Some(PythonClient::Aiokafka);
    let retries = has_retries.then_some(&retries);
    let mut meanings = vec![guarantees(promise(settings), risks(settings), client)];
    meanings.extend(retries.and_then(|it| it.finding(COUNTED, client)));
    meanings.extend(retries.and_then(|it| it.short_expiry(client)));
    meanings.extend(record_size(
        record_bytes(args),
        ("max.request.size", settings.max_request_size),
        client,
        args,
    ));
    if python.is_some() {
        meanings.push(batches(settings, args));
        meanings.extend(retries.map(|it| {
            let timeout = span(settings.request_timeout_ms);
            let text = format!("a batch's request times out after {timeout} (request_timeout_ms).");
            meaning("delivery", format!("{text} {}", it.unanswered()))
        }));
        meanings.extend(transactions(settings));
        return meanings;
    }
    meanings.extend([
        buffer(settings, args),
        partitions(settings, args),
        batches(settings, args),
        blocking(settings, client, args),
        delivery(settings, retries),
        in_flight(settings),
    ]);
    meanings.extend(compression(settings));
    meanings.extend(transactions(settings));
    meanings
}

fn risks(settings: &JavaProducerSettings) -> Vec<Risk> {
    if settings.idempotence {
        return Vec::new();
    }
    without_idempotence(Some(settings.acks), settings.retries)
}

fn promise(settings: &JavaProducerSettings) -> String {
    let acks = match settings.acks {
        Acks::None => {
            "acks=0: a record succeeds once it is written to the socket; broker errors are \
             not reported, and offsets are -1"
        }
        Acks::Leader => {
            "acks=1: a record is acknowledged once the leader appends it; it is lost if the \
             leader fails before a follower replicates it"
        }
        Acks::All => {
            "acks=all: a record is acknowledged once every in-sync replica has it; the \
             topic's min.insync.replicas (default 1) sets the minimum ISR size"
        }
    };
    let order = if settings.acks == Acks::None {
        "a batch that was sent is not retried"
    } else if settings.idempotence {
        "idempotent: retries cause no duplicates or reordering within one producer session"
    } else if settings.retries == 0 {
        "not idempotent, no retries: any error fails the batch, even a leader change"
    } else if settings.max_in_flight == 1 {
        "not idempotent, one request in flight: retries can duplicate, and reorder only if a \
         request that timed out arrives late"
    } else {
        "not idempotent, several requests in flight: retries can duplicate and reorder"
    };
    format!("{acks}; {order}.")
}

/// Records that fit into one batch.
fn records_in_batch(settings: &JavaProducerSettings, args: &LintArgs) -> u32 {
    let payload = payload_bytes(None, Some(args.value_bytes.value), &[]);
    let mut batch = FillingBatch::with_first(settings.batch_size, payload);
    while batch.records() < RECORDS_MAX && batch.append(0, RecordSize::new(payload)) {}
    batch.records()
}

/// The bytes that one batch allocates from the buffer pool.
fn batch_bytes(settings: &JavaProducerSettings, args: &LintArgs) -> u64 {
    u64::from(settings.batch_size.max(record_bytes(args)))
}

/// The size that the client checks and allocates for a batch of one record.
fn record_bytes(args: &LintArgs) -> u32 {
    upper_bound_estimate(payload_bytes(None, Some(args.value_bytes.value), &[]))
}

/// The batches and the records that fit into the buffer.
fn capacity(settings: &JavaProducerSettings, args: &LintArgs) -> (u64, u64) {
    let batches = settings.buffer_memory / batch_bytes(settings, args);
    let records = batches * u64::from(records_in_batch(settings, args));
    (batches, records)
}

fn buffer(settings: &JavaProducerSettings, args: &LintArgs) -> Meaning {
    let (batches, records) = capacity(settings, args);
    let lasts = records as f64 / args.rate.value as f64;
    let text = format!(
        "{} holds {batches} batches of {}, or {records} records: {} of this load if \
         acknowledgements stop. Memory is allocated in whole batches, even if they are \
         partly filled.",
        bytes(settings.buffer_memory),
        bytes(batch_bytes(settings, args)),
        seconds(lasts),
    );
    meaning("buffer", text)
}

fn partitions(settings: &JavaProducerSettings, args: &LintArgs) -> Meaning {
    let batch = batch_bytes(settings, args);
    let open = batch * u64::from(args.partitions);
    let share = open as f64 / settings.buffer_memory as f64;
    let most = settings.buffer_memory / batch;
    let warning = if share > 0.5 && record_bytes(args) <= settings.batch_size {
        format!(
            " Open batches alone use most of the pool. {}",
            Remedy::SmallerBatches.plain_advice()
        )
    } else {
        String::new()
    };
    let text = format!(
        "one open batch for each of {} partitions uses {} ({:.1} % of the pool); {most} \
         partitions would exhaust the pool.{warning}",
        args.partitions,
        bytes(open),
        share * 100.0,
    );
    meaning("partitions", text)
}

fn batches(settings: &JavaProducerSettings, args: &LintArgs) -> Meaning {
    let records = records_in_batch(settings, args);
    let fill = f64::from(records) * f64::from(args.partitions) / args.rate.value as f64;
    let linger = settings.linger_ms as f64 / 1e3;
    let goes = if fill <= linger {
        format!(
            "it is full before linger.ms ({}) expires",
            span(settings.linger_ms)
        )
    } else {
        let waited = (linger * args.rate.value as f64 / f64::from(args.partitions)).max(1.0);
        format!(
            "linger.ms ({}) expires first, at about {waited:.0} {}",
            span(settings.linger_ms),
            plural(waited.round() as u64, "record", "records")
        )
    };
    let text = format!(
        "a batch holds {records} {}. With evenly distributed keys it fills in {}: \
         {goes}. Batches keep filling while they wait for a slow broker.",
        plural(records, "record", "records"),
        seconds(fill),
    );
    meaning("batches", text)
}

fn blocking(settings: &JavaProducerSettings, client: Client<'_>, args: &LintArgs) -> Meaning {
    let default = [Typical::exactly("max.block.ms", "60000")];
    let text = format!(
        "send() blocks the calling thread while it waits for metadata and buffer memory. The \
         combined limit is {} (max.block.ms); the record then fails with a TimeoutException.",
        span(settings.max_block_ms),
    );
    if settings.max_block_ms == 0 {
        let first = "A new client has no metadata yet, so even its first send() fails.";
        return risk(Risk::Blocking, format!("{text} {first}")).advising(&default, client);
    }

    let (_, records) = capacity(settings, args);
    let bridged_ms = settings.max_block_ms as f64 + 1e3 * records as f64 / args.rate.value as f64;
    if FAILOVER_MS as f64 <= bridged_ms {
        return meaning("blocking", text);
    }

    let text = format!(
        "{text} At this rate, that can happen {} after a broker crashes, which can stay leader for \
         {}. Unless the application handles the error, let it wait longer.",
        seconds(bridged_ms / 1e3),
        span(FAILOVER_MS.next_multiple_of(1_000)),
    );
    Meaning {
        assumed: (!args.rate.is_given).then_some("--rate"),
        ..risk(Risk::Blocking, text).advising(&default, client)
    }
}

fn delivery(settings: &JavaProducerSettings, retries: Option<&Retries<'_>>) -> Meaning {
    let attempts = retries.map_or_else(
        || "It is never sent twice.".to_owned(),
        |it| it.unanswered() + " A batch that fails may still have been written.",
    );
    let text = format!(
        "a request times out after {} (request.timeout.ms). A batch expires after {} \
         (delivery.timeout.ms) with a TimeoutException; waiting for a connection to its leader \
         uses no attempt. {attempts}",
        span(settings.request_timeout_ms),
        span(settings.delivery_timeout_ms),
    );
    meaning("delivery", text)
}

fn in_flight(settings: &JavaProducerSettings) -> Meaning {
    let most = u64::from(settings.max_in_flight) * u64::from(settings.max_request_size);
    let text = format!(
        "up to {} requests of {} (max.request.size), or {} per broker; send() rejects a \
         record larger than max.request.size.",
        settings.max_in_flight,
        bytes(u64::from(settings.max_request_size)),
        bytes(most),
    );
    meaning("in flight", text)
}

fn compression(settings: &JavaProducerSettings) -> Option<Meaning> {
    let codec = settings.compression.codec;
    (codec != CompressionType::None).then(|| {
        let text = format!(
            "{}: compression is per batch, so small batches gain little; each batch still \
             allocates batch.size. The counts and times above are for uncompressed records.",
            codec.name(),
        );
        meaning("compression", text)
    })
}

fn transactions(settings: &JavaProducerSettings) -> Option<Meaning> {
    let id = settings.transactional_id.as_ref()?;
    let text = format!(
        "transactional.id {}: another producer with this id fences this one. An open \
         transaction blocks read_committed consumers and is aborted after {} \
         (transaction.timeout.ms, checked every 10 s).",
        id.escape_debug(),
        span(settings.transaction_timeout_ms),
    );
    Some(meaning("transactions", text))
}
