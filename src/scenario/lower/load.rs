//! Converts a scenario's `[[producer.load]]` table to a validated generated workload.

use crate::kafka::metric_name::ProducerMetric;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::config::{
    Arrival, AtEnd, AwaitAcks, ClientConfig, LoadConfig, LoadTransaction, OnFailed, OnFenced,
    OnRefused, Pacing, Rate, RateStep, Throttle, TransactionEnd,
};
use crate::sim::ids::TopicIndex;
use crate::sim::time::{SimSpan, SimTime};

use super::dialect::Dialect;
use super::{World, keys, rdkafka, source, values, zero};

/// One `[[producer.load]]`.
pub(super) fn load(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    dialect: Dialect,
    client: &ClientConfig,
    imported: Option<OnFailed>,
) -> LoadConfig {
    let name = fields.text("topic").unwrap_or("?");
    let topic = world.topic(name, fields.span_of("topic"), dialect);
    let keys = keys::shared::keys(world, fields, topic, client);
    explicit_partition(world, fields, topic.index(), dialect);
    let polling = rdkafka::polling(world, fields, dialect);
    let replay = source::topic(world, fields, topic).or_else(|| replay(world, fields, topic));
    let on_refused = match replay {
        // A replay must preserve order, so it retries by default.
        Some(_) if !fields.has("on-refused") => OnRefused::Retry,
        _ => on_refused(fields),
    };
    rdkafka::check_load(world, fields, dialect, (polling, on_refused));
    LoadConfig {
        topic,
        replay,
        rate: rate(world, fields),
        pacing: match fields.text("pacing") {
            Some("open") => Pacing::Open,
            _ => Pacing::Closed,
        },
        arrival: match fields.text("arrival") {
            Some("poisson") => Arrival::Poisson,
            _ => Arrival::Constant,
        },
        threads: fields.whole("threads").unwrap_or(1),
        keys,
        values: values::values(world, fields),
        compresses_to_ppm: values::compresses_to_ppm(fields),
        await_acks: await_acks(fields),
        polling,
        on_refused,
        on_failed: on_failed(world, fields, client, imported),
        callback_time: fields.duration("callback-time").unwrap_or(SimSpan::ZERO),
        records_per_client: fields.whole("records-per-client"),
        throttle: throttle(world, fields),
        records_max: fields.whole("records"),
        at_end: at_end(world, fields),
        transaction: transaction(world, fields, client),
    }
}

/// Reads `on-failed`. `imported` is the framework's default.
fn on_failed(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    client: &ClientConfig,
    imported: Option<OnFailed>,
) -> OnFailed {
    match fields.text("on-failed").filter(|_| fields.has("on-failed")) {
        None => imported.unwrap_or(OnFailed::Count),
        // A source resends by returning to its committed offsets.
        Some("resend") if !fields.has("source") => OnFailed::Resend,
        Some("spill") => OnFailed::Spill,
        Some("exit") => OnFailed::Exit,
        Some("count") if fields.has("source") => {
            if client.transactional_id().is_some() {
                let problem = Problem::new("a transactional `source` cannot skip a failed record");
                let label = "the failure aborts its transaction; expected \"resend\" or \"exit\"";
                world.problem(problem.at(fields.span_of("on-failed"), label));
            }
            OnFailed::Skip
        }
        Some(_) => OnFailed::Count,
    }
}

/// When transactions commit, and how the application handles being fenced.
fn transaction(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    client: &ClientConfig,
) -> Option<LoadTransaction> {
    let rebuild = fields.table("on-fenced");
    let rebuild = rebuild.and_then(|table| table.duration("rebuild-after"));
    let on_fenced = rebuild.map_or(OnFenced::Exit, OnFenced::Rebuild);
    let Some(table) = fields.table("transaction") else {
        // A source commits after each poll(), which no count of records describes.
        let ends = TransactionEnd::Records(u32::MAX);
        let is_needed = fields.has("source") && client.transactional_id().is_some();
        return is_needed.then_some(LoadTransaction { ends, on_fenced });
    };
    let every = table.duration("every").filter(|_| table.has("every"));
    let ends = match (table.whole::<u32>("records"), every) {
        (Some(records), None) => TransactionEnd::Records(records),
        (None, Some(every)) if every > SimSpan::ZERO => TransactionEnd::Every(every),
        _ => {
            let problem =
                Problem::new("`transaction` requires either `records` or a non-zero `every`");
            let label = "expected { records = 500 } or { every = \"1s\" }";
            world.problem(problem.at(table.span, label));
            return None;
        }
    };
    Some(LoadTransaction { ends, on_fenced })
}

/// The topic that a load copies.
fn replay(world: &mut World<'_>, fields: &Fields<'_>, topic: TopicIndex) -> Option<TopicIndex> {
    let span = fields.span_of("replay");
    let source = world.topic_that(fields.text("replay")?, span, "no records to replay");
    let exists = world
        .topics
        .get(source.index())
        .is_some_and(|topic| topic.existing.is_some());
    if source == topic {
        let problem = Problem::new("`replay` and `topic` must differ");
        world.problem(problem.at(span, "expected another topic"));
    } else if !exists {
        let problem = Problem::unknown("`replay` topic");
        world.problem(problem.at(span, "expected an existing topic"));
    }
    let others = ["key", "value", "partition", "pacing", "arrival"].into_iter();
    let resends = matches!(fields.text("on-failed"), Some("resend" | "spill"));
    let others = others.filter(|other| fields.has(other));
    for other in others.chain(resends.then_some("on-failed")) {
        let problem = Problem::new(format!("`replay` cannot be combined with `{other}`"));
        let label = "keys, values and order come from the source topic";
        world.problem(problem.at(fields.span_of(other), label));
    }
    if fields
        .whole::<u32>("threads")
        .is_some_and(|threads| threads > 1)
    {
        let problem = Problem::new("`replay` requires `threads = 1`");
        world.problem(problem.at(
            fields.span_of("threads"),
            "multiple threads would reorder records",
        ));
    }
    Some(source)
}

/// Warns about an out-of-range `partition`. It is legal: the Java client waits for the partition.
fn explicit_partition(world: &mut World<'_>, fields: &Fields<'_>, topic: usize, dialect: Dialect) {
    let existing = world
        .topics
        .get(topic)
        .and_then(|topic| topic.existing.as_ref());
    let partitions = existing.map(|existing| existing.replicas.len());
    if let (Some(partition), Some(count)) = (fields.whole::<usize>("partition"), partitions)
        && partition >= count
    {
        let note = Problem::new(format!(
            "`partition` is out of range: the topic has {count} partitions, numbered from 0"
        ));
        let label = dialect.of_unknown_partition();
        world
            .diagnostics
            .note(note.at(fields.span_of("partition"), label));
    }
}

fn rate(world: &mut World<'_>, fields: &Fields<'_>) -> Rate {
    if fields.text("rate") == Some("max") {
        return Rate::Max;
    }
    let steps = fields.tables("rate");
    if let Some(rate) = fields.record_rate("rate").filter(|_| steps.is_empty()) {
        if rate == 0 {
            let hint = "to delay the load, use rate = [{ from = \"10s\", rate = 1000 }]";
            world.problem(zero(fields, "rate").hint(hint));
        }
        return Rate::Steps(vec![RateStep {
            from: SimTime::ZERO,
            micro_records_per_second: rate,
            ramp: SimSpan::ZERO,
        }]);
    }
    Rate::Steps(rate_steps(world, fields, &steps))
}

fn rate_steps(world: &mut World<'_>, fields: &Fields<'_>, steps: &[Fields<'_>]) -> Vec<RateStep> {
    let mut lowered: Vec<RateStep> = Vec::new();
    for step in steps {
        let Some(from) = world.moment(step, "from") else {
            continue;
        };
        if lowered.last().is_some_and(|last| last.from >= from) {
            let problem = Problem::new("`rate` steps are not in chronological order");
            world.problem(problem.at(step.span, "must start after the previous step"));
        }
        lowered.push(RateStep {
            from,
            micro_records_per_second: step.record_rate("rate").unwrap_or(1),
            ramp: step.duration("ramp").unwrap_or(SimSpan::ZERO),
        });
    }
    let is_silent = lowered
        .iter()
        .all(|step| step.micro_records_per_second == 0);
    if fields.has("rate") && is_silent && world.diagnostics.is_clean() {
        let problem = Problem::new("`rate` is zero in every step");
        world.problem(problem.at(fields.span_of("rate"), "must be greater than 0"));
    }
    lowered
}

fn await_acks(fields: &Fields<'_>) -> AwaitAcks {
    match fields.table("await").and_then(|table| table.whole("every")) {
        Some(every) => AwaitAcks::Every(every),
        None if fields.text("await") == Some("each") => AwaitAcks::Every(1),
        None => AwaitAcks::None,
    }
}

fn on_refused(fields: &Fields<'_>) -> OnRefused {
    match fields
        .table("on-refused")
        .and_then(|table| table.duration("pause"))
    {
        Some(pause) => OnRefused::Pause(pause),
        None => match fields.text("on-refused") {
            Some("retry") => OnRefused::Retry,
            Some("spill") => OnRefused::Spill,
            Some("block") => OnRefused::Block,
            _ => OnRefused::Drop,
        },
    }
}

fn throttle(world: &mut World<'_>, fields: &Fields<'_>) -> Option<Throttle> {
    let table = fields.table("throttle")?;
    let name = table.text("metric")?;
    let Some(metric) = ProducerMetric::from_name(name) else {
        let known = ProducerMetric::ALL.iter().map(|metric| metric.name());
        let near = crate::text::strings::nearest(name, known);
        let problem = Problem::unknown(format!("producer metric `{name}`"));
        world.problem(
            problem
                .at(table.span_of("metric"), "not supported")
                .maybe(near),
        );
        return None;
    };
    Some(Throttle {
        metric,
        above: table.number("above")?,
        factor_ppm: (table.number("factor")? * 1e6).round() as u32,
    })
}

fn at_end(world: &mut World<'_>, fields: &Fields<'_>) -> AtEnd {
    if fields.has("at-end") && !fields.has("records") {
        let note = Problem::new("`at-end` has no effect without `records`");
        world
            .diagnostics
            .note(note.at(fields.span_of("at-end"), "the load never ends"));
    }
    match fields.text("at-end") {
        Some("flush") => AtEnd::Flush,
        Some("close") => AtEnd::Close,
        Some("exit") => AtEnd::Exit,
        _ => AtEnd::Idle,
    }
}
