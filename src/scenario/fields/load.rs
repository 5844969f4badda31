//! Scenario file schema of `[[producer.load]]`: a generated workload's rate and error handling.

use super::{
    DURATION, KEY, Kind, Merge, RECORD_RATE, TableSpec, VALUE, default, optional, required,
};
use crate::sim::config::{PARTITIONS_MAX, THREADS_MAX};

static REBUILD: TableSpec = TableSpec {
    name: "on-fenced = { … }",
    help: "Replaces a fenced producer with a new client",
    fields: &[required(
        "rebuild-after",
        DURATION,
        "delay before the application creates the new client",
    )],
};

static TRANSACTION: TableSpec = TableSpec {
    name: "transaction = { … }",
    help: "When to commit a transaction. Set either `records` or `every`",
    fields: &[
        optional(
            "records",
            Kind::Whole(1, u32::MAX as i128),
            "commit after this many records, counted across the producer's loads",
        ),
        optional(
            "every",
            DURATION,
            "commit this long after the transaction began",
        ),
    ],
};

pub(crate) static LOAD: TableSpec = TableSpec {
    name: "[[producer.load]]",
    help: "A generated workload. A producer can have several",
    fields: &[
        required("topic", Kind::Name, "destination topic"),
        optional(
            "replay",
            Kind::Name,
            "source topic to copy, preserving keys and per-partition order",
        ),
        required(
            "rate",
            Kind::Either(&[
                RECORD_RATE,
                Kind::Word(&["max"]),
                Kind::Tables(&RATE_STEP, Merge::Replace),
            ]),
            "records per second across all threads, a list of rate steps, or \"max\"",
        ),
        default(
            "pacing",
            Kind::Word(&["closed", "open"]),
            "closed",
            "closed: the application works for 1/rate between send() calls, so blocking lowers \
             the rate; open: records arrive regardless and queue outside the client",
        ),
        default(
            "arrival",
            Kind::Word(&["constant", "poisson"]),
            "constant",
            "distribution of the time between records",
        ),
        default(
            "threads",
            Kind::Whole(1, THREADS_MAX as i128),
            "1",
            "number of application threads; each blocks independently",
        ),
        default(
            "key",
            Kind::Either(&[
                Kind::Word(&["none"]),
                Kind::Table(&KEY),
                Kind::List(&super::keys::WEIGHTED_KEY),
            ]),
            "none",
            "record keys, or \"none\" for null keys",
        ),
        default(
            "value",
            Kind::Either(&[Kind::Word(&["null"]), Kind::Table(&VALUE)]),
            "{ bytes = 1024 }",
            "record values, or \"null\" for tombstones",
        ),
        optional(
            "partition",
            Kind::Whole(0, PARTITIONS_MAX as i128 - 1),
            "explicit partition for every record; by default the partitioner chooses",
        ),
        optional(
            "partition-weights",
            Kind::List(&Kind::Number(0.0, 1e19)),
            "each partition's relative share of the records; keys are generated to match",
        ),
        default(
            "await",
            Kind::Either(&[Kind::Word(&["none", "each"]), Kind::Table(&AWAIT)]),
            "none",
            "when the application waits for acknowledgements; \"each\" is a synchronous \
             send().get()",
        ),
        optional(
            "poll",
            Kind::Either(&[Kind::Word(&["never"]), DURATION, Kind::Table(&POLL)]),
            "librdkafka only: when poll() serves delivery reports; a duration polls from a \
             background thread; by default each thread polls after every produce()",
        ),
        default(
            "on-refused",
            Kind::Either(&[
                Kind::Word(&["drop", "retry", "spill", "block"]),
                Kind::Table(&PAUSE),
            ]),
            "drop",
            "what to do when send() rejects a record: drop it, retry it, spill it to a local \
             queue that drains in order once a send succeeds, pause and retry, or block until \
             the queue has capacity (librdkafka only)",
        ),
        default(
            "on-failed",
            Kind::Word(&["count", "resend", "spill", "exit"]),
            "count",
            "what to do when the delivery callback reports an error: count the record as \
             failed, resend it, spill it to a local queue, or exit the process; a `source` \
             defaults to \"resend\", and a Kafka Connect `config-file` to \"exit\"",
        ),
        optional(
            "callback-time",
            DURATION,
            "time that each record's delivery callback takes, on the Java sender thread or in librdkafka's poll(); none by default",
        ),
        optional(
            "records-per-client",
            Kind::Whole(1, u32::MAX as i128),
            "close the client after this many records and create a new one for the next; 1 is a \
             client per request. An open transaction is committed first",
        ),
        optional(
            "throttle",
            Kind::Table(&THROTTLE),
            "Java only: reduces the rate while a producer metric is high",
        ),
        optional(
            "records",
            Kind::Whole(1, i64::MAX as i128),
            "total number of records to send; unlimited by default",
        ),
        default(
            "at-end",
            Kind::Word(&["idle", "flush", "close", "exit"]),
            "idle",
            "what the application does after sending all `records`",
        ),
        default(
            "on-fenced",
            Kind::Either(&[Kind::Word(&["exit"]), Kind::Table(&REBUILD)]),
            "exit",
            "what to do when a transactional producer is fenced or has a fatal error",
        ),
        optional(
            "transaction",
            Kind::Table(&TRANSACTION),
            "when to commit; requires `transactional.id` and applies to all loads of the producer",
        ),
        optional(
            "source",
            Kind::Table(&super::source::SOURCE),
            "reads a topic as a consumer group and sends each record, at up to `rate`; exactly \
             once with a `transactional.id`, otherwise at least once",
        ),
    ],
};

static RATE_STEP: TableSpec = TableSpec {
    name: "rate = [{ … }]",
    help: "One step of a rate schedule",
    fields: &[
        default("from", DURATION, "0s", "start time of the step"),
        required("rate", RECORD_RATE, "records per second; 0 pauses the load"),
        default(
            "ramp",
            DURATION,
            "0s",
            "duration of a linear ramp from the previous rate",
        ),
    ],
};

static AWAIT: TableSpec = TableSpec {
    name: "await = { … }",
    help: "Waits for acknowledgements periodically",
    fields: &[required(
        "every",
        Kind::Whole(1, u32::MAX as i128),
        "number of records between waits",
    )],
};

static POLL: TableSpec = TableSpec {
    name: "poll = { … }",
    help: "Calls poll() periodically to serve delivery reports",
    fields: &[required(
        "every",
        Kind::Whole(1, u32::MAX as i128),
        "number of produce() calls per thread between polls",
    )],
};

static PAUSE: TableSpec = TableSpec {
    name: "on-refused = { … }",
    help: "Pauses after a rejected send, then retries the record",
    fields: &[required("pause", DURATION, "delay before the retry")],
};

static THROTTLE: TableSpec = TableSpec {
    name: "throttle = { … }",
    help: "Multiplies the rate by `factor` while a metric exceeds a threshold, checked every \
           second",
    fields: &[
        required(
            "metric",
            Kind::Name,
            "Kafka producer metric name, such as `bufferpool-wait-ratio`",
        ),
        required(
            "above",
            Kind::Number(0.0, 1e18),
            "threshold, in the metric's unit",
        ),
        required("factor", Kind::Number(0.0, 1.0), "rate multiplier"),
    ],
};
