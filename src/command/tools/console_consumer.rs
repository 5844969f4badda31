//! Simulates `kafka-console-consumer.sh`: parses its flags and formats the records that it reads
//! (`ConsoleConsumer`, `DefaultMessageFormatter`).

use super::common::{bootstrap_broker, flag};
use super::query::Query;
use super::reader::{Field, Read, Record, Request, Start, WAIT_MAX, separator};
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::{Kind, Problem};
use crate::command::reply::Reply;
use crate::compact::SortedMap;
use crate::kafka::settings::TimestampType;
use crate::sim::Simulation;
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::{Meaning, Subject};
use crate::sim::config::Config;
use crate::sim::simulation::reading::Visibility;
use crate::sim::time::SimSpan;
use crate::text::strings::{append, escaped, listed};

const USAGE: &str = "usage: kafka-console-consumer.sh --topic TOPIC [--from-beginning | \
                     --partition N --offset OFFSET] [--max-messages N]";
const FORMATTER_PROPERTIES: [&str; 9] = [
    "key.separator",
    "line.separator",
    "null.literal",
    "print.headers",
    "print.key",
    "print.offset",
    "print.partition",
    "print.timestamp",
    "print.value",
];
const TIMED_OUT: &str = "ERROR Error processing message, terminating consumer process: \n\
                         org.apache.kafka.common.errors.TimeoutException\n";

/// Flags of `ConsoleConsumer`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaConsoleConsumer {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Topic name
    #[arg(long, value_name = "TOPIC")]
    topic: Option<String>,
    /// Regular expression for topic names
    #[arg(long, value_name = "REGEX")]
    include: Option<String>,
    /// Read only this partition
    #[arg(long = "partition", value_name = "N")]
    number: Option<u32>,
    /// With `--partition`: an offset, `earliest` or `latest`
    #[arg(long, value_name = "OFFSET")]
    offset: Option<String>,
    /// Start at the earliest record instead of the latest
    #[arg(long)]
    from_beginning: bool,
    /// Exit after this many records
    #[arg(long, value_name = "N")]
    max_messages: Option<u64>,
    /// Exit if no record arrives for this long
    #[arg(long, value_name = "MS")]
    timeout_ms: Option<u32>,
    /// `read_uncommitted` (the default) or `read_committed`
    #[arg(long, value_name = "LEVEL")]
    isolation_level: Option<String>,
    /// A new group id; no offsets are committed
    #[arg(id = "group_id", long = "group", value_name = "GROUP")]
    group_id: Option<String>,
    /// Such as `print.key=true`, `print.offset=true` or `key.separator=:`
    #[arg(long, alias = "property", value_name = "KEY=VALUE", num_args = 0..)]
    formatter_property: Vec<String>,
    /// Only `isolation.level`, `auto.offset.reset` and `group.id` have an effect
    #[arg(long, alias = "consumer-property", value_name = "KEY=VALUE", num_args = 0..)]
    command_property: Vec<String>,
}

pub(super) struct Consume {
    /// `--topic NAME` or `--include REGEX`.
    selection: (&'static str, String),
    request: Request,
    has_timeout: bool,
    format: SortedMap<String, String>,
}

impl Resolver<'_> {
    pub(super) fn kafka_console_consumer(
        &self,
        tool: &KafkaConsoleConsumer,
    ) -> Result<Consume, Problem> {
        let (selection, topics) = match (&tool.topic, &tool.include) {
            (Some(name), None) => (("--topic", name), Vec::from_iter(self.names.topic(name))),
            (None, Some(regex)) if tool.number.is_none() => {
                (("--include", regex), self.matching_topics(regex)?)
            }
            (None, Some(_)) => {
                return Err(self.end("The topic is required when partition is specified.", USAGE));
            }
            _ => {
                let message = "Exactly one of the following arguments is required: [include], \
                               [topic]";
                return Err(self.end(message, USAGE));
            }
        };
        if let Some(name) = tool
            .topic
            .as_ref()
            .filter(|it| it.starts_with("__") && topics.is_empty())
        {
            let message = "reading internal topics is not simulated";
            return Err(Problem::unsupported(message, self.place.of(name)));
        }
        let properties = self.properties(&tool.command_property)?;
        let group = tool.group_id.as_ref().or(properties.get("group.id"));
        if let Some(name) = group.filter(|it| self.names.group(it).is_some()) {
            let message = format!("joining the group `{name}` from the console is not simulated");
            let problem = Problem::unsupported(message, self.place.of(name));
            return Err(problem.hint("omit the group, or use kafka-consumer-groups.sh"));
        }
        let level = tool
            .isolation_level
            .as_ref()
            .or(properties.get("isolation.level"));
        let resets = properties
            .get("auto.offset.reset")
            .is_some_and(|it| it == "earliest");
        let request = Request {
            topics,
            partition: tool.number,
            start: self.console_start(tool, resets && tool.number.is_none())?,
            visibility: self.visibility(level.map_or("read_uncommitted", String::as_str))?,
            count: tool.max_messages,
            wait: tool
                .timeout_ms
                .map_or(WAIT_MAX, |it| SimSpan::from_millis(it.into())),
        };
        Ok(Consume {
            selection: (selection.0, selection.1.clone()),
            request,
            has_timeout: tool.timeout_ms.is_some(),
            format: self.known_properties(&tool.formatter_property, &FORMATTER_PROPERTIES)?,
        })
    }

    fn console_start(
        &self,
        tool: &KafkaConsoleConsumer,
        resets_to_earliest: bool,
    ) -> Result<Start, Problem> {
        let message = match (tool.offset.as_deref(), tool.from_beginning) {
            (None, false) if !resets_to_earliest => return Ok(Start::Latest),
            (None, _) => return Ok(Start::Earliest),
            _ if tool.number.is_none() => "The partition is required when offset is specified.",
            (_, true) => "Options from-beginning and offset cannot be specified together.",
            (Some("earliest"), _) => return Ok(Start::Earliest),
            (Some("latest"), _) => return Ok(Start::Latest),
            (Some(offset), _) => match offset.parse() {
                Ok(offset) => return Ok(Start::Offset(offset)),
                Err(_) => "the offset must be earliest, latest or a non-negative number",
            },
        };
        Err(self.end(message, USAGE))
    }

    pub(super) fn visibility(&self, level: &str) -> Result<Visibility, Problem> {
        match level {
            "read_uncommitted" => Ok(Visibility::Uncommitted),
            "read_committed" => Ok(Visibility::Committed),
            _ => Err(Problem::new(
                format!("invalid isolation level `{level}`"),
                self.place.of(level),
            )
            .hint("expected read_committed or read_uncommitted")),
        }
    }

    /// Parses `KEY=VALUE` words; the last value of a key wins.
    pub(super) fn properties(
        &self,
        words: &[String],
    ) -> Result<SortedMap<String, String>, Problem> {
        let pair = |word: &String| {
            let wrong = || Problem::new("expected KEY=VALUE", self.place.of(word));
            let (key, value) = word.split_once('=').ok_or_else(wrong)?;
            Ok((key.trim().to_owned(), value.to_owned()))
        };
        words.iter().map(pair).collect()
    }

    pub(super) fn known_properties(
        &self,
        words: &[String],
        known: &[&str],
    ) -> Result<SortedMap<String, String>, Problem> {
        let properties = self.properties(words)?;
        let unknown = properties.keys().find(|it| !known.contains(&it.as_str()));
        match unknown {
            Some(key) => {
                let hint = format!("expected {}", listed(known, "or"));
                let message = format!("the property `{key}` is not simulated");
                Err(self.end(&message, &hint).of_kind(Kind::Unsupported))
            }
            None => Ok(properties),
        }
    }
}

impl Query for Consume {
    fn meaning(&self, config: &Config) -> Meaning {
        let partition = self.request.partition.map(Subject::Partition);
        let topics = Meaning::read(Verb::ConsoleConsume)
            .topic_named(&self.selection.1)
            .topics(&self.request.topics, config);
        partition.into_iter().fold(topics, Meaning::with)
    }

    fn line(&self, _names: &Names) -> String {
        let request = &self.request;
        let mut line = "kafka-console-consumer.sh".to_owned();
        line += &flag(self.selection.0, Some(&self.selection.1));
        line += &flag("--partition", request.partition);
        if let Start::Offset(offset) = request.start {
            line += &flag("--offset", Some(offset));
        }
        line += &flag("--max-messages", request.count);
        if self.has_timeout {
            line += &flag("--timeout-ms", Some(request.wait.as_millis()));
        }
        if request.visibility == Visibility::Committed {
            line.push_str(" --isolation-level read_committed");
        }
        for (key, value) in &self.format {
            line += &flag("--formatter-property", Some(format!("{key}={value}")));
        }
        if request.start == Start::Earliest {
            line.push_str(" --from-beginning");
        }
        line
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let mut stdout = self.warning(simulation).unwrap_or_default();
        let read = if stdout.is_empty() {
            self.request.read(simulation)
        } else {
            Read::default()
        };
        for record in &read.records {
            stdout.push_str(&self.formatted(record, simulation));
        }
        let is_waiting = !self.request.is_satisfied(&read);
        let mut stderr = String::new();
        if is_waiting && self.has_timeout {
            stderr.push_str(TIMED_OUT);
        }
        stderr.push_str(&self.request.notes(&read, is_waiting && !self.has_timeout));
        let count = read.records.len();
        append(
            &mut stderr,
            format_args!("Processed a total of {count} messages\n"),
        );
        Ok(Reply::new(stdout, stderr))
    }

    fn is_admin_request(&self) -> bool {
        false
    }
}

impl Consume {
    /// The warning that the client logs repeatedly if it gets no metadata for the topic.
    fn warning(&self, simulation: &Simulation) -> Option<String> {
        const CONTEXT: &str = "WARN [Consumer clientId=console-consumer]";
        if bootstrap_broker(simulation).is_none() {
            return Some(format!(
                "{CONTEXT} Bootstrap broker bootstrap:9092 (id: -1 rack: null isFenced: false) \
                 disconnected\n"
            ));
        }
        let mut topics = self.request.topics.iter();
        let is_missing = topics.all(|&it| simulation.partitions_of(it) == 0);
        (is_missing && self.selection.0 == "--topic").then(|| {
            format!(
                "{CONTEXT} The metadata response from the cluster reported a recoverable issue \
                 with correlation id 2 : {{{}=UNKNOWN_TOPIC_OR_PARTITION}}\n",
                escaped(&self.selection.1)
            )
        })
    }

    fn formatted(&self, record: &Record, simulation: &Simulation) -> String {
        let text =
            |key: &str, default: &str| separator(self.format.get(key).map_or(default, |it| it));
        let shown = |field: &Option<Field>| {
            field
                .as_ref()
                .map_or_else(|| text("null.literal", "null"), |it| it.text.clone())
        };
        let name = record.partition.name();
        let clock = match simulation
            .topic_settings(name.topic)
            .map(|it| it.timestamp_type)
        {
            Some(TimestampType::LogAppendTime) => "LogAppendTime",
            _ => "CreateTime",
        };
        let columns = [
            ("print.timestamp", format!("{clock}:{}", record.epoch_ms)),
            ("print.partition", format!("Partition:{}", name.number)),
            ("print.offset", format!("Offset:{}", record.offset)),
            ("print.headers", "NO_HEADERS".to_owned()),
            ("print.key", shown(&record.key)),
            ("print.value", shown(&record.value)),
        ];
        let printed = columns.into_iter().filter(|(key, _)| {
            let given = self.format.get(*key);
            given.map_or(*key == "print.value", |it| {
                it.trim().eq_ignore_ascii_case("true")
            })
        });
        let cells: Vec<_> = printed.map(|(_, cell)| cell).collect();
        cells.join(&text("key.separator", "\t")) + &text("line.separator", "\n")
    }
}
