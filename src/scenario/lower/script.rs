//! Parses a scenario's `[[producer.script]]` lines (`produce`, `flush`, transactional calls and so
//! on) into the client calls of a scripted application thread.

use crate::command::words::{self, Word};
use crate::command::{Problem, units};
use crate::kafka::settings::DeliveryReports;
use crate::scenario::read::Fields;
use crate::sim::config::{AwaitAcks, Call, ScriptRecord, ScriptStep};
use crate::sim::ids::{GroupIndex, TopicIndex, TopicPartition};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings;

use super::dialect::Dialect;
use super::timeline::pointed_at;
use super::{World, rdkafka};

const CALLS: [&str; 11] = [
    "produce",
    "poll",
    "flush",
    "close",
    "new_producer",
    "exit",
    "init_transactions",
    "begin_transaction",
    "send_offsets_to_transaction",
    "commit_transaction",
    "abort_transaction",
];
const OFFSETS_USAGE: &str = "send_offsets_to_transaction GROUP TOPIC-N=OFFSET …";
const USAGE: &str = "produce TOPIC [key=K] [value=V] [partition=N] [await=true]";

/// The `[[producer.script]]` tables, in order.
pub(super) fn script(
    world: &mut World<'_>,
    producer: &Fields<'_>,
    dialect: Dialect,
) -> Vec<ScriptStep> {
    let mut steps = Vec::new();
    for fields in producer.tables("script") {
        let at = world.moment(&fields, "at").unwrap_or(SimTime::ZERO);
        let Some(line) = fields.text("do") else {
            continue;
        };
        match call(world, line, &fields, dialect) {
            Ok(call) => steps.push(ScriptStep {
                at,
                call,
                text: line.to_owned(),
            }),
            Err(problem) => {
                let problem = pointed_at(&problem, line, fields.span_of("do"), world.sources);
                world.problem(problem);
            }
        }
    }
    steps
}

fn call(
    world: &mut World<'_>,
    line: &str,
    fields: &Fields<'_>,
    dialect: Dialect,
) -> Result<Call, Problem> {
    let words = words::split(line).map_err(|open| Problem::new("unclosed quote", open.range))?;
    let Some((verb, rest)) = words.split_first() else {
        let hint = format!("expected {}", strings::listed(&CALLS, "or"));
        return Err(Problem::new("empty script call", 0..line.len()).hint(hint));
    };
    let call = match verb.text.as_str() {
        "produce" => {
            let Some(topic) = rest.first() else {
                let end = verb.range.end..verb.range.end;
                return Err(Problem::new("the topic is missing", end).hint(USAGE));
            };
            let topic = world.topic(&topic.text, fields.span_of("do"), dialect);
            return Ok(Call::Produce(record(topic, rest, dialect)?));
        }
        "poll" if dialect == Dialect::Java => {
            let message = "the Java producer has no `poll`: callbacks run on its I/O thread";
            let problem = Problem::new(message, verb.range.clone());
            return Err(problem.hint("remove the call, or set client = \"librdkafka\""));
        }
        "poll" => return Ok(Call::Poll(timeout(rest)?.unwrap_or(SimSpan::ZERO))),
        "flush" => Call::Flush,
        "close" => return Ok(Call::Close(timeout(rest)?)),
        "new_producer" => Call::NewProducer,
        "exit" => Call::Exit,
        name if name.ends_with("_transaction") || name == "init_transactions" => {
            return transactional(world, verb, rest, dialect);
        }
        other => return Err(unknown(other, verb)),
    };
    nothing_more(rest)?;
    Ok(call)
}

/// Parses a transactional call. librdkafka accepts `timeout=5s`; Java uses `max.block.ms`.
fn transactional(
    world: &World<'_>,
    verb: &Word,
    rest: &[Word],
    dialect: Dialect,
) -> Result<Call, Problem> {
    let begins = verb.text == "begin_transaction";
    let given = rest.last().filter(|word| word.text.starts_with("timeout="));
    let (rest, limit) = match given {
        Some(word) if dialect == Dialect::Java => {
            let message = "transactional calls of the Java client have no `timeout` argument";
            let problem = Problem::new(message, word.range.clone());
            return Err(problem.hint("set config.max.block.ms instead"));
        }
        Some(word) if !begins => {
            let last = std::slice::from_ref(word);
            let before = &rest[..rest.len() - 1];
            (before, timeout(last)?)
        }
        _ => (rest, None),
    };
    let call = match verb.text.as_str() {
        "init_transactions" => Call::InitTransactions,
        "begin_transaction" => Call::BeginTransaction,
        "commit_transaction" => Call::CommitTransaction,
        "abort_transaction" => Call::AbortTransaction,
        "send_offsets_to_transaction" => {
            let call = offsets(world, verb, rest)?;
            return Ok(within(call, limit));
        }
        other => return Err(unknown(other, verb)),
    };
    nothing_more(rest)?;
    Ok(within(call, limit))
}

fn within(call: Call, limit: Option<SimSpan>) -> Call {
    match limit {
        Some(limit) => Call::Within(Box::new(call), limit),
        None => call,
    }
}

fn unknown(name: &str, verb: &Word) -> Problem {
    let problem = Problem::new(format!("unknown call `{name}`"), verb.range.clone());
    let near = strings::nearest(name, CALLS);
    problem.maybe(near, || {
        format!("expected {}", strings::listed(&CALLS, "or"))
    })
}

/// Parses `send_offsets_to_transaction`: a group, and the next offset to read per partition.
fn offsets(world: &World<'_>, verb: &Word, rest: &[Word]) -> Result<Call, Problem> {
    let usage = format!("usage: {OFFSETS_USAGE}");
    let Some((group, partitions)) = rest.split_first() else {
        let end = verb.range.end..verb.range.end;
        return Err(Problem::new("the group is missing", end).hint(usage));
    };
    let Some(at) = world
        .groups
        .iter()
        .position(|(name, _)| *name == group.text)
    else {
        let message = format!("unknown consumer group `{}`", group.text);
        return Err(Problem::new(message, group.range.clone()).hint(usage));
    };
    let mut offsets = Vec::new();
    for word in partitions {
        let known = word.text.split_once('=').and_then(|(partition, offset)| {
            let (topic, number) = partition.rsplit_once('-')?;
            let topic = world.topics.iter().position(|known| known.name == topic)?;
            let topic = TopicIndex(topic as u16);
            let number = number.parse::<u32>().ok()?;
            Some((
                TopicPartition { topic, number },
                offset.parse::<u64>().ok()?,
            ))
        });
        let Some(known) = known else {
            let message = format!(
                "invalid offset `{}`: expected TOPIC-N=OFFSET with an existing topic",
                word.text
            );
            return Err(Problem::new(message, word.range.clone()).hint(usage));
        };
        offsets.push(known);
    }
    Ok(Call::SendOffsets(GroupIndex(at as u16), offsets))
}

fn nothing_more(rest: &[Word]) -> Result<(), Problem> {
    match rest.first() {
        Some(word) => {
            let message = format!("unexpected argument `{}`", word.text);
            Err(Problem::new(message, word.range.clone()))
        }
        None => Ok(()),
    }
}

/// Parses a call's optional timeout argument.
fn timeout(rest: &[Word]) -> Result<Option<SimSpan>, Problem> {
    let Some((first, more)) = rest.split_first() else {
        return Ok(None);
    };
    nothing_more(more)?;
    let timeout = first.text.strip_prefix("timeout=").unwrap_or(&first.text);
    units::duration(timeout)
        .map(Some)
        .map_err(|error| Problem::new(error.to_string(), first.range.clone()))
}

fn record(topic: TopicIndex, rest: &[Word], dialect: Dialect) -> Result<ScriptRecord, Problem> {
    let mut record = ScriptRecord {
        topic,
        key: None,
        value: None,
        partition: None,
        await_ack: AwaitAcks::None,
    };
    for option in rest.iter().skip(1) {
        let problem = |message: String| {
            Err(Problem::new(message, option.range.clone()).hint(format!("usage: {USAGE}")))
        };
        match option.text.split_once('=') {
            Some(("key", key)) => record.key = Some(key.as_bytes().to_vec()),
            Some(("value", value)) => record.value = Some(value.as_bytes().to_vec()),
            Some(("partition", number)) => match number.parse::<u32>() {
                Ok(number) => record.partition = Some(number),
                Err(_) => return problem(format!("invalid partition number `{number}`")),
            },
            Some(("await", "true")) => match dialect {
                Dialect::Librdkafka(reports) if reports != DeliveryReports::All => {
                    return problem(rdkafka::unheard(reports).to_owned());
                }
                _ => record.await_ack = AwaitAcks::Every(1),
            },
            Some(("await", "false")) => record.await_ack = AwaitAcks::None,
            _ => return problem(format!("unexpected argument `{}`", option.text)),
        }
    }
    Ok(record)
}
