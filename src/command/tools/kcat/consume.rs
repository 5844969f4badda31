//! Simulates `kcat -C`: reads a topic's records and prints them with a format string or as JSON.

use serde_json::Value;

use super::metadata::UNKNOWN_TOPIC;
use super::{Kcat, NO_BROKER, USAGE, unescaped};
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::command::tools::common::{bootstrap_broker, broker_id, flag};
use crate::command::tools::query::Query;
use crate::command::tools::reader::{Field, Record, Request, Start, WAIT_MAX, separator};
use crate::compact::SortedMap;
use crate::sim::Simulation;
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::config::Config;
use crate::sim::simulation::reading::Visibility;
use crate::sim::time::SimSpan;
use crate::text::strings::append;

const TOKENS: &str = "sSkKThtpo%";

pub(super) struct Consume {
    topic: String,
    request: Request,
    /// `None` prints JSON.
    format: Option<String>,
    /// The text printed for a null key or value.
    null: &'static str,
    is_quiet: bool,
}

impl Resolver<'_> {
    pub(super) fn kcat_consume(
        &self,
        tool: &Kcat,
        topic: &str,
        properties: &SortedMap<String, String>,
    ) -> Result<Consume, Problem> {
        let offset = tool.offset.as_deref().unwrap_or("beginning");
        let start = start(offset).ok_or_else(|| {
            let message = format!("the offset `{offset}` is invalid or not simulated");
            let problem = Problem::unsupported(message, self.place.of(offset));
            problem.hint("expected beginning, end, an offset, -N or s@TIME")
        })?;
        let level = properties.get("isolation.level");
        let request = Request {
            topics: Vec::from_iter(self.names.topic(topic)),
            partition: tool.partition(),
            start,
            visibility: self.visibility(level.map_or("read_committed", String::as_str))?,
            count: tool.count.filter(|&it| it > 0),
            wait: if tool.exits { SimSpan::ZERO } else { WAIT_MAX },
        };
        let format = tool.format.clone().unwrap_or_else(|| default_format(tool));
        let mut letters = format.chars();
        while letters.any(|it| it == '%') {
            if !letters.next().is_some_and(|it| TOKENS.contains(it)) {
                let message = "the format has a token other than %s %S %k %K %T %h %t %p and %o";
                return Err(self.end(message, USAGE));
            }
        }
        Ok(Consume {
            topic: topic.to_owned(),
            request,
            format: (!tool.json).then_some(format),
            null: if tool.nulls { "NULL" } else { "" },
            is_quiet: tool.quiet,
        })
    }
}

fn start(offset: &str) -> Option<Start> {
    Some(
        match (offset, offset.strip_prefix("s@"), offset.strip_prefix('-')) {
            ("beginning", ..) => Start::Earliest,
            ("end", ..) => Start::Latest,
            (_, Some(time), _) => Start::Time(time.parse().ok()?),
            (_, _, Some(count)) => Start::Tail(count.parse().ok()?),
            _ => Start::Offset(offset.parse().ok()?),
        },
    )
}

fn default_format(tool: &Kcat) -> String {
    let literal = |text: &str| text.replace('%', "%%");
    let key = tool
        .key_delimiter
        .as_deref()
        .map(|it| format!("%k{}", literal(it)));
    format!("{}%s{}", key.unwrap_or_default(), literal(&tool.delimiter))
}

impl Query for Consume {
    fn meaning(&self, _config: &Config) -> Meaning {
        Meaning::read(Verb::ConsoleConsume).topic_named(&self.topic)
    }

    fn line(&self, _names: &Names) -> String {
        let request = &self.request;
        let start = match request.start {
            Start::Earliest => None,
            Start::Latest => Some("end".to_owned()),
            Start::Offset(offset) => Some(offset.to_string()),
            Start::Tail(count) => Some(format!("-{count}")),
            Start::Time(time) => Some(format!("s@{time}")),
        };
        let is_uncommitted = request.visibility == Visibility::Uncommitted;
        let level = is_uncommitted.then_some("isolation.level=read_uncommitted");
        let values = [
            flag("-t", Some(&self.topic)),
            flag("-p", request.partition),
            flag("-o", start),
            flag("-c", request.count),
            flag("-f", self.format.as_ref().filter(|it| *it != "%s\\n")),
            flag("-X", level),
        ];
        let switches = [
            (" -e", request.wait == SimSpan::ZERO),
            (" -J", self.format.is_none()),
            (" -Z", !self.null.is_empty()),
            (" -q", self.is_quiet),
        ];
        let mut line = format!("kcat -C{}", values.concat());
        line.extend(switches.into_iter().filter(|it| it.1).map(|it| it.0));
        line
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let topic = &self.topic;
        let request = &self.request;
        let failed = || format!("% ERROR: Failed to query metadata for topic {topic}: {NO_BROKER}");
        bootstrap_broker(simulation).ok_or_else(failed)?;
        let count = request
            .topics
            .first()
            .map_or(0, |&it| simulation.partitions_of(it));
        if count == 0 {
            return Err(format!("% ERROR: Topic {topic} error: {UNKNOWN_TOPIC}"));
        }
        if let Some(number) = request.partition.filter(|&it| it >= count) {
            return Err(format!(
                "% ERROR: Topic {topic} (with partitions 0..{}): partition {number} does not exist",
                count - 1
            ));
        }
        let read = request.read(simulation);
        let lines = read.records.iter().map(|record| match &self.format {
            Some(format) => self.formatted(format, record),
            None => self.json(record, simulation),
        });
        let mut stdout = lines.collect::<String>();
        let mut stderr = String::new();
        if !stdout.is_empty() && !stdout.ends_with('\n') {
            stdout.push('\n');
        }
        let exits = request.wait == SimSpan::ZERO && !read.has_silent_partitions();
        let ends = read.ends.iter().zip(1..).filter(|_| !self.is_quiet);
        for ((partition, end), nth) in ends {
            let number = partition.name().number;
            let last = if exits && nth == read.ends.len() {
                ": exiting"
            } else {
                ""
            };
            append(
                &mut stderr,
                format_args!("% Reached end of topic {topic} [{number}] at offset {end}{last}\n"),
            );
        }
        stderr += &request.notes(&read, !exits && !request.is_satisfied(&read));
        Ok(Reply::new(stdout, stderr))
    }
}

impl Consume {
    fn formatted(&self, format: &str, record: &Record) -> String {
        let text = |field: &Option<Field>| {
            field
                .as_ref()
                .map_or(self.null.to_owned(), |it| it.text.clone())
        };
        let size = |field: &Option<Field>| match field {
            None => "-1".to_owned(),
            Some(field) => field.bytes.map_or("?".to_owned(), |it| it.to_string()),
        };
        let format = separator(&unescaped(format));
        let mut line = String::new();
        let mut letters = format.chars();
        while let Some(letter) = letters.next() {
            if letter != '%' {
                line.push(letter);
                continue;
            }
            line += &match letters.next() {
                Some('s') => text(&record.value),
                Some('S') => size(&record.value),
                Some('k') => text(&record.key),
                Some('K') => size(&record.key),
                Some('T') => record.epoch_ms.to_string(),
                Some('t') => self.topic.clone(),
                Some('p') => record.partition.name().number.to_string(),
                Some('o') => record.offset.to_string(),
                Some('%') => "%".to_owned(),
                // Records have no headers.
                _ => String::new(),
            };
        }
        line
    }

    fn json(&self, record: &Record, simulation: &Simulation) -> String {
        let value = |field: &Option<Field>| Value::from(field.as_ref().map(|it| it.text.clone()));
        format!(
            "{{\"topic\":{},\"partition\":{},\"offset\":{},\"tstype\":\"create\",\"ts\":{},\
             \"broker\":{},\"key\":{},\"payload\":{}}}\n",
            Value::from(self.topic.as_str()),
            record.partition.name().number,
            record.offset,
            record.epoch_ms,
            broker_id(simulation, record.leader),
            value(&record.key),
            value(&record.value)
        )
    }
}
