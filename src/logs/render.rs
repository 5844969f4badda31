//! Formats a simulated log entry as lines, in the layout of Kafka's `log4j2.yaml` or librdkafka.

mod client;
mod routine;
mod server;

use std::fmt::Display;
use std::time::{Duration, UNIX_EPOCH};

use super::templates::Template;
use super::{is_client_start, settings};
use crate::command::tools::common::uuid;
use crate::command::tools::properties::{CLIENT_PORT as PORT, broker_ip as ip};
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::fact::log_event::{BrokerEvent, LISTED_MAX, LogEntry, LogEvent, Member, Process};
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::simulation::health::LOG_DIR;
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// 9999-12-31, the last day that has a four-digit year.
const EPOCH_MS_MAX: u64 = 253_402_300_799_999;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Level {
    Info,
    Warn,
    Error,
}

/// One line of a log. An exception is a line of its own, with the level of its message.
#[derive(Clone, Debug)]
pub(crate) struct Line {
    /// The name of the process, where several are merged.
    pub(crate) label: String,
    pub(crate) level: Level,
    pub(crate) text: String,
    /// The byte offset in `text` after the timestamp.
    pub(crate) body: usize,
    /// Milliseconds since the Unix epoch.
    pub(crate) epoch_ms: i64,
    /// The syslog severity, from 0 (emergency) to 7 (debug).
    pub(crate) severity: usize,
    /// Empty for an exception or a setting.
    pub(crate) logger: &'static str,
    /// Whether it reports that a broker or a client is starting.
    pub(crate) is_start: bool,
    /// The Java client's start entry, if this line is the heading of its settings.
    pub(crate) settings_of: Option<Box<LogEntry>>,
}

impl Line {
    pub(crate) fn labelled(&self) -> String {
        format!("{}{}", self.label, self.text)
    }

    /// Expands a settings heading into its lines. As in Kafka, the logger name comes last.
    pub(crate) fn with_settings(mut self, simulation: &Simulation) -> Vec<Self> {
        let entry = self.settings_of.take();
        let Some(settings) = entry.and_then(|it| settings::of_java(&it, simulation)) else {
            return vec![self];
        };
        let logger = format!(" ({})", self.logger);
        self.text.truncate(self.text.len() - logger.len());
        let texts = settings.iter().map(|it| format!("\t{}", escaped(it)));
        let rest = texts.chain([logger]).map(|text| Self {
            label: self.label.clone(),
            text,
            body: 0,
            logger: "",
            is_start: false,
            settings_of: None,
            ..self
        });
        std::iter::once(self.clone()).chain(rest).collect()
    }
}

pub(super) fn lines(entry: &LogEntry, simulation: &Simulation) -> Vec<Line> {
    let config = simulation.config();
    let node = match (entry.process, &entry.event) {
        (Process::Broker(it), _) | (_, &LogEvent::Controller(Some(it), _)) => {
            config.brokers[it.index()].id.into()
        }
        // As in `kafka-metadata-quorum.sh`, dedicated controllers follow the brokers.
        (Process::Controller, _) => {
            let ids = config.brokers.iter().map(|it| i64::from(it.id));
            ids.max().unwrap_or(0) + 1
        }
        _ => 0,
    };
    let mut out = Writer {
        simulation,
        config,
        entry,
        node,
        thread: String::new(),
        lines: Vec::new(),
    };
    match &entry.event {
        LogEvent::Controller(_, event) => out.controller(event),
        LogEvent::Broker(event) => out.broker(event),
        LogEvent::Group(group, event) => out.group(*group, event),
        LogEvent::Network(event) => out.network(event),
        LogEvent::Producer(event) => out.producer(event),
        LogEvent::Consumer(event) => {
            if let Process::Consumer(me) = entry.process {
                out.consumer(me, event);
            }
        }
        LogEvent::Rdkafka(event) => out.rdkafka(event),
        LogEvent::Application(failure, exception) => out.application(*failure, exception),
        LogEvent::Routine(routine, drawn) => out.routine(*routine, *drawn),
    }
    out.lines
}

struct Writer<'a> {
    simulation: &'a Simulation,
    config: &'a Config,
    entry: &'a LogEntry,
    /// The values of `%n` and `%b`.
    node: i64,
    thread: String,
    lines: Vec<Line>,
}

impl Writer<'_> {
    fn write(&mut self, template: &Template, arguments: &[&dyn Display]) {
        let Template {
            logger,
            level,
            text,
        } = *template;
        let mut arguments = arguments.iter();
        let mut pieces = text.split('%');
        let mut message = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let (hole, rest) = piece.split_at(1);
            message += &escaped(&match hole {
                "n" => self.node.to_string(),
                "l" => format!("{LOG_DIR}{}", self.node),
                "c" => self.context(),
                "b" => self.thread.clone(),
                _ => arguments.next().expect("an argument per hole").to_string(),
            });
            message += rest;
        }
        assert!(arguments.next().is_none(), "too many arguments for {text}");
        let (message, exception) = message.split_once('\n').unwrap_or((&message, ""));
        let millis = self.epoch_ms(self.entry.at);
        let is_java = level.len() > 1;
        let (stamp, rest) = if is_java {
            let time = UNIX_EPOCH + Duration::from_millis(millis);
            let time = humantime::format_rfc3339_millis(time).to_string();
            let stamp = format!("[{} {},{}] ", &time[..10], &time[11..19], &time[20..23]);
            (stamp, format!("{level} {message} ({logger})"))
        } else {
            let client = escaped(self.entry.client.as_deref().unwrap_or_default());
            let stamp = format!("%{level}|{}.{:03}|", millis / 1000, millis % 1000);
            (stamp, format!("{logger}|{client}#producer-1| {message}"))
        };
        let body = stamp.len();
        let text = stamp + &rest;
        let severity = match level {
            "INFO" => 6,
            "WARN" => 4,
            number => number.parse().unwrap_or(3),
        };
        let level = match severity {
            5.. => Level::Info,
            4 => Level::Warn,
            _ => Level::Error,
        };
        let is_start = is_client_start(self.entry)
            || matches!(
                self.entry.event,
                LogEvent::Broker(BrokerEvent::Starting { .. })
            );
        let exception = (!exception.is_empty()).then(|| (exception.to_owned(), 0, ""));
        for (text, body, logger) in std::iter::once((text, body, logger)).chain(exception) {
            self.lines.push(Line {
                label: String::new(),
                epoch_ms: millis as i64,
                severity,
                logger,
                is_start,
                settings_of: None,
                level,
                text,
                body,
            });
        }
    }

    fn epoch_ms(&self, at: SimTime) -> u64 {
        (self.simulation.epoch_ms(at) as u64).min(EPOCH_MS_MAX)
    }

    /// A Java client's `LogContext`.
    fn context(&self) -> String {
        let Process::Consumer(consumer) = self.entry.process else {
            let client = self.entry.client.as_deref().unwrap_or_default();
            return format!("Producer clientId={client}");
        };
        let instance = self.simulation.instance_id(consumer);
        format!(
            "Consumer {}clientId={}, groupId={}",
            instance.map_or_else(String::new, |it| format!("instanceId={it}, ")),
            self.simulation.consumer_client_id(consumer),
            names::group(self.config, self.config.consumers[consumer.index()].group),
        )
    }

    fn id(&self, broker: BrokerIndex) -> i64 {
        self.config.brokers[broker.index()].id.into()
    }

    fn ids(&self, brokers: &[BrokerIndex], separator: &str) -> String {
        let ids: Vec<_> = brokers.iter().map(|&it| self.id(it).to_string()).collect();
        ids.join(separator)
    }

    fn partition(&self, partition: PartitionIndex) -> String {
        names::partition(self.config, partition)
    }

    /// The id that `kafka-topics.sh` shows, until the topic is deleted.
    fn topic_id(&self, topic: TopicIndex) -> String {
        uuid(names::topic(self.config, topic), self.config.seed)
    }

    /// The id that `kafka-consumer-groups.sh` shows.
    fn member(&self, (consumer, number): Member) -> String {
        let prefix = self.simulation.instance_id(consumer);
        let prefix = prefix.unwrap_or(self.simulation.consumer_client_id(consumer));
        format!("{prefix}-00000000-0000-0000-0000-{number:012}")
    }
}

fn list<T: Copy>(items: &[T], name: impl Fn(T) -> String) -> String {
    let shown = items.iter().take(LISTED_MAX).map(|&it| name(it));
    let more = (items.len() > LISTED_MAX).then(|| "...".to_owned());
    shown.chain(more).collect::<Vec<_>>().join(", ")
}
