//! Simulates `kafka-topics.sh --create` and `--delete`: validation, command lines and output.
//!
//! Source: `TopicCommand`, `Topic.validate`. Simplification: `--topic` is a name, never a pattern.

use crate::kafka::config::topic;
use crate::kafka::message::TOPICS_COMMAND_ERROR;
use crate::kafka::settings::TopicSettings;
use crate::kafka::version::KafkaVersion;
use crate::sim::Simulation;
use crate::sim::command::{Command, IfNeedless, Layout, NewTopic};
use crate::sim::config::TOPICS_MAX;
use crate::sim::ids::TopicIndex;

use super::{KafkaTopics, assignment};
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::{Kind, Problem};

/// The maximum length of a topic name, in characters.
const NAME_CHARS_MAX: usize = 249;
pub(crate) const INTERNAL: [&str; 3] = [
    "__consumer_offsets",
    "__transaction_state",
    "__cluster_metadata",
];
const MAY_COLLIDE: &str = "WARNING: Due to limitations in metric names, topics with a period ('.') \
                           or underscore ('_') could collide. To avoid issues it is best to use \
                           either, but not both.\n";

impl Resolver<'_> {
    pub(crate) fn create_or_delete(&self, tool: &KafkaTopics) -> Result<Command, Problem> {
        let Some(name) = &tool.topic else {
            let end = self.place.end;
            return Err(Problem::new("--topic is missing", end..end));
        };
        if tool.create {
            return self.new_topic(name, tool).map(Command::CreateTopic);
        }
        if tool.if_exists {
            return Ok(Command::DeleteTopic(name.clone(), IfNeedless::Pass));
        }
        self.topic(name)?;
        Ok(Command::DeleteTopic(name.clone(), IfNeedless::Fail))
    }

    fn new_topic(&self, name: &str, tool: &KafkaTopics) -> Result<NewTopic, Problem> {
        let given = self.own_configs(tool)?;
        let layout = self.layout(tool)?;
        if let Some(flaw) = flaw(name) {
            return Err(self.refused(&format!("Topic name is invalid: {flaw}"), name));
        }
        let next = TopicIndex(self.names.topics().count() as u16);
        let topic = self.names.topic(name).unwrap_or(next);
        if topic.index() >= TOPICS_MAX {
            let problem = self.refused(&format!("too many topics (limit: {TOPICS_MAX})."), name);
            return Err(problem.of_kind(Kind::Unsupported));
        }
        Ok(NewTopic {
            topic,
            name: name.to_owned(),
            layout,
            given,
            if_needless: if tool.if_not_exists {
                IfNeedless::Pass
            } else {
                IfNeedless::Fail
            },
        })
    }

    fn own_configs(&self, tool: &KafkaTopics) -> Result<Vec<(String, String)>, Problem> {
        let mut given = Vec::new();
        for setting in &tool.topic_setting {
            given.push(self.key_and_value(setting)?);
            let checked =
                topic::validate(KafkaVersion::DEFAULT, &TopicSettings::defaults(), &given);
            if let Some(wrong) = checked.err().into_iter().flatten().next() {
                let problem = self.refused(&wrong.text, setting);
                return Err(wrong.hint.into_iter().fold(problem, Problem::hint));
            }
        }
        Ok(given)
    }

    fn layout(&self, tool: &KafkaTopics) -> Result<Layout, Problem> {
        match (
            &tool.replica_assignment,
            tool.partitions,
            tool.replication_factor,
        ) {
            (Some(text), None, None) => {
                let partitions = text.split(',').count() as u32;
                self.replica_assignment(text, partitions)
                    .map(Layout::Placed)
            }
            (Some(text), partitions, _) => {
                let other = partitions.map_or("replication-factor", |_| "partitions");
                let message = format!(
                    "Option \"[replica-assignment]\" can't be used with option \"[{other}]\""
                );
                Err(Problem::new(message, self.place.of(text)))
            }
            (None, _, Some(0 | 32_768..)) => Err(self.refused(
                "The replication factor must be between 1 and 32767 inclusive",
                "--replication-factor",
            )),
            (None, Some(0), _) => Err(self.refused("The partitions must be greater than 0", "0")),
            (None, partitions, factor) => Ok(Layout::Counted {
                partitions,
                factor: factor.map(|factor| factor as u16),
            }),
        }
    }

    fn refused(&self, text: &str, word: &str) -> Problem {
        Problem::new(format!("{TOPICS_COMMAND_ERROR}{text}"), self.place.of(word))
    }
}

/// Why a topic name is invalid; `None` if it is valid.
pub(crate) fn flaw(name: &str) -> Option<String> {
    let is_legal = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    Some(match name {
        "" => "the empty string is not allowed".to_owned(),
        "." | ".." => format!("'{name}' is not allowed"),
        _ if INTERNAL.contains(&name) => format!("'{name}' is an internal topic"),
        _ if name.chars().count() > NAME_CHARS_MAX => {
            format!("the length of '{name}' is longer than the max allowed length {NAME_CHARS_MAX}")
        }
        _ if name.chars().all(is_legal) => return None,
        _ => format!(
            "'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' \
             and '-'"
        ),
    })
}

pub(crate) fn outcome(command: &Command, simulation: &Simulation) -> Result<String, String> {
    let checked = simulation.check_admin(command);
    checked.map_err(|text| format!("{TOPICS_COMMAND_ERROR}{text}"))?;
    let Command::CreateTopic(NewTopic { topic, name, .. }) = command else {
        return Ok(String::new());
    };
    let warning = if name.contains(['.', '_']) {
        MAY_COLLIDE
    } else {
        ""
    };
    if simulation.config().lacks_place_for(command) || simulation.partitions_of(*topic) == 0 {
        return Ok(format!("{warning}Created topic {name}.\n"));
    }
    Ok(warning.to_owned())
}

pub(crate) fn create_line(new: &NewTopic, names: &Names) -> String {
    let mut words = vec![topic_flag(&new.name)];
    match &new.layout {
        Layout::Counted { partitions, factor } => {
            words.extend(partitions.map(|count| format!("--partitions {count}")));
            words.extend(factor.map(|count| format!("--replication-factor {count}")));
        }
        Layout::Placed(placed) => words.push(format!(
            "--replica-assignment {}",
            assignment(placed, names)
        )),
    }
    for (key, value) in &new.given {
        words.push(format!("--config {key}={}", shell_words::quote(value)));
    }
    if new.if_needless == IfNeedless::Pass {
        words.push("--if-not-exists".to_owned());
    }
    format!("kafka-topics.sh --create {}", words.join(" "))
}

pub(crate) fn delete_line(name: &str, if_needless: IfNeedless) -> String {
    let passes = match if_needless {
        IfNeedless::Fail => "",
        IfNeedless::Pass => " --if-exists",
    };
    format!("kafka-topics.sh --delete {}{passes}", topic_flag(name))
}

/// Uses `--topic=NAME` if the name would otherwise be taken for a flag.
fn topic_flag(name: &str) -> String {
    let between = if name.starts_with('-') { '=' } else { ' ' };
    format!("--topic{between}{}", shell_words::quote(name))
}
