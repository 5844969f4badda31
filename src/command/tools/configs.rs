//! Simulates `kafka-configs.sh`: parses and renders its configuration and quota commands.

pub(crate) mod brokers;
mod listing;
pub(crate) mod output;
pub(crate) mod quotas;
mod scram;

use crate::kafka::config::{shown, topic};
use crate::kafka::quota::{QuotaEntity, QuotaName};
use crate::kafka::settings::TopicSettings;
use crate::kafka::version::KafkaVersion;
use crate::sim::command::{Command, Inquiry};
use crate::sim::ids::TopicIndex;

use super::common::flag;
use crate::command::names::Names;
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::{Missing, Problem};

/// The prefix that `ConfigCommand` puts before an exception's message.
pub(crate) const ERROR: &str = "Error while executing config command: ";
/// The tool's error for an invalid combination of entity types.
pub(crate) const NOT_TOGETHER: &str =
    "Only 'users' and 'clients' entity types may be specified together";
const PRODUCER_BYTE_RATE: &str = "producer_byte_rate";
const USAGE: &str = "usage: kafka-configs.sh --alter|--describe --entity-type \
                     topics|brokers|clients|users --entity-name NAME [--add-config K=V,…] \
                     [--delete-config K,…]";

/// The entity whose configuration is described or altered.
enum Entity {
    Topic(TopicIndex),
    Quota(QuotaEntity),
}

/// Flags of `ConfigCommand`.
#[derive(Debug, clap::Args)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the actions of Kafka's tool are flags, and it counts them itself"
)]
pub(crate) struct KafkaConfigs {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Change a configuration
    #[arg(long)]
    alter: bool,
    /// Show configurations
    #[arg(long)]
    describe: bool,
    /// With `--describe` of topics or brokers: every key, with its effective value
    #[arg(long)]
    all: bool,
    /// `topics`, `brokers`, `clients` or `users`; the last two can be combined
    #[arg(long, value_name = "TYPE")]
    entity_type: Vec<String>,
    /// Entity name
    #[arg(long, value_name = "NAME")]
    entity_name: Vec<String>,
    /// Select the default entity of the type
    #[arg(long)]
    entity_default: bool,
    /// Short for `--entity-type topics --entity-name`
    #[arg(long, value_name = "TOPIC")]
    topic: Option<String>,
    /// Short for `--entity-type brokers --entity-name`
    #[arg(long, value_name = "BROKER")]
    broker: Option<String>,
    /// Short for `--entity-type brokers --entity-default`
    #[arg(long)]
    broker_defaults: bool,
    /// Short for `--entity-type clients --entity-name`
    #[arg(long, value_name = "CLIENT_ID")]
    client: Option<String>,
    /// Short for `--entity-type clients --entity-default`
    #[arg(long)]
    client_defaults: bool,
    /// Short for `--entity-type users --entity-name`; unauthenticated clients are `ANONYMOUS`
    #[arg(long, value_name = "USER")]
    user: Option<String>,
    /// Short for `--entity-type users --entity-default`
    #[arg(long)]
    user_defaults: bool,
    /// `producer_byte_rate=1048576`, or `retention.ms=3600000,max.message.bytes=2000000`
    #[arg(long, value_name = "KEY=VALUE,…")]
    add_config: Option<String>,
    /// Configuration overrides to remove
    #[arg(long, value_name = "KEY,…")]
    delete_config: Option<String>,
}

impl Resolver<'_> {
    pub(crate) fn kafka_configs(&self, tool: &KafkaConfigs) -> Result<Parsed, Problem> {
        if tool.alter == tool.describe {
            let message = "Command must include exactly one action: --describe, --alter";
            return Err(self.misused(message));
        }
        if tool.describe
            && let Some(listing) = self.config_listing(tool)?
        {
            return Ok(listing.into());
        }
        let has_type = tool.entity_type.iter().any(|kind| kind == "brokers");
        if has_type || tool.broker.is_some() || tool.broker_defaults {
            return Ok(self.configs_of_brokers(tool)?.into());
        }
        let entity = self.entity(tool)?;
        if tool.describe {
            return Ok(Command::Inquire(match entity {
                Entity::Topic(topic) => Inquiry::DescribeTopicConfigs(topic),
                Entity::Quota(entity) => Inquiry::DescribeQuotas(entity),
            })
            .into());
        }
        let changes = self.changes(tool)?;
        match entity {
            Entity::Topic(topic) => Ok(self.topic_changes(topic, changes)?.into()),
            Entity::Quota(entity) => match self.scram(tool, &entity, &changes)? {
                Some(renewal) => Ok(renewal),
                None => self.quota(&entity, &changes),
            },
        }
    }

    pub(crate) fn topic_config(&self, name: &str, setting: &str) -> Result<Command, Problem> {
        let topic = self.topic_of_configs(name)?;
        let (key, value) = self.key_and_value(setting)?;
        self.topic_changes(topic, vec![(key, Some(value))])
    }

    pub(crate) fn misused(&self, message: &str) -> Problem {
        self.end(message, USAGE)
    }

    fn entity(&self, tool: &KafkaConfigs) -> Result<Entity, Problem> {
        let mut topic = tool.topic.clone();
        let mut quota = QuotaEntity {
            user: named(tool.user.as_ref(), tool.user_defaults),
            client_id: named(tool.client.as_ref(), tool.client_defaults),
        };
        let mut names = tool.entity_name.iter();
        for kind in &tool.entity_type {
            let name = match (names.next(), tool.entity_default) {
                (Some(name), _) => QuotaName::Of(name.clone()),
                (None, true) => QuotaName::Default,
                (None, false) => {
                    let message = format!("--entity-type {kind} needs an --entity-name");
                    return Err(self.misused(&message));
                }
            };
            match (kind.as_str(), name) {
                ("topics", QuotaName::Of(name)) => topic = Some(name),
                ("clients", name) => quota.client_id = Some(name),
                ("users", name) => quota.user = Some(name),
                ("topics" | "broker-loggers" | "ips" | "client-metrics" | "groups", _) => {
                    let message =
                        format!("`--entity-type {kind}` is not supported in this version");
                    return Err(Problem::unsupported(message, self.place.of(kind)));
                }
                _ => {
                    let message = format!("Invalid entity type {kind}");
                    let problem = Problem::new(message, self.place.of(kind));
                    return Err(problem.hint("expected topics, brokers, clients or users"));
                }
            }
        }
        let has_quota = quota.user.is_some() || quota.client_id.is_some();
        match topic {
            Some(_) if has_quota => Err(self.misused(NOT_TOGETHER)),
            Some(name) => Ok(Entity::Topic(self.topic_of_configs(&name)?)),
            None if has_quota => Ok(Entity::Quota(quota)),
            None => Err(self.misused("At least one entity type must be specified")),
        }
    }

    fn topic_of_configs(&self, name: &str) -> Result<TopicIndex, Problem> {
        let message = format!("The topic '{name}' doesn't exist and doesn't have dynamic config.");
        self.admin_topic(name).map_err(|it| it.saying(&message))
    }

    /// The changes from `--add-config` (with a value) and `--delete-config` (`None`).
    pub(crate) fn changes(
        &self,
        tool: &KafkaConfigs,
    ) -> Result<Vec<(String, Option<String>)>, Problem> {
        let mut changes = Vec::new();
        for setting in tool.add_config.iter().flat_map(|list| entries(list)) {
            let Some((key, value)) = setting.split_once('=') else {
                let message = format!(
                    "Invalid entity config: all configs to be added must be in \
                                       the format \"key=val\", and `{setting}` is not"
                );
                return Err(self.misused(&message));
            };
            let value = value.trim().trim_start_matches('[').trim_end_matches(']');
            changes.push((
                key.trim().to_owned(),
                Some(shown(key.trim(), value).to_owned()),
            ));
        }
        for key in tool.delete_config.iter().flat_map(|list| entries(list)) {
            changes.push((key.trim().to_owned(), None));
        }
        if changes.is_empty() {
            let message = "At least one of --add-config or --delete-config must be specified with \
                           --alter";
            return Err(self.misused(message));
        }
        Ok(changes)
    }

    fn topic_changes(
        &self,
        topic: TopicIndex,
        changes: Vec<(String, Option<String>)>,
    ) -> Result<Command, Problem> {
        let defaults = TopicSettings::defaults();
        let altered = topic::altered(KafkaVersion::DEFAULT, &defaults, &defaults, &changes);
        let settings = altered.map_err(|problems| {
            let refused = &problems[0];
            let message = format!("{ERROR}{}: {}", refused.error.name(), refused.text);
            let problem = Problem::new(message, 0..self.place.end);
            refused.hint.iter().fold(problem, Problem::hint)
        })?;

        if let Some(key) = topic::fixed_key(&changes) {
            let message = format!("{key} cannot change during a run in this version");
            return Err(Problem::unsupported(message, self.place.of(key))
                .hint("set it in the scenario's [[topic]] table")
                .lacking(Missing::Policy(topic, settings.cleanup_policy)));
        }
        Ok(Command::SetTopic { topic, changes })
    }
}

fn named(name: Option<&String>, is_default: bool) -> Option<QuotaName> {
    match name {
        Some(name) => Some(QuotaName::Of(name.clone())),
        None => is_default.then_some(QuotaName::Default),
    }
}

/// Splits a list at the commas that are outside brackets.
fn entries(list: &str) -> Vec<&str> {
    let mut entries = Vec::new();
    let mut start = 0;
    let mut depth = 0_u32;
    for (place, letter) in list.char_indices() {
        match letter {
            '[' => depth += 1,
            ']' => depth = depth.saturating_sub(1),
            ',' if depth == 0 => {
                entries.push(&list[start..place]);
                start = place + 1;
            }
            _ => {}
        }
    }
    entries.push(&list[start..]);
    entries.retain(|entry| !entry.trim().is_empty());
    entries
}

pub(crate) fn describe_line(entity: &str) -> String {
    format!("kafka-configs.sh --describe{entity}")
}

pub(crate) fn alter_line(entity: &str, changes: &[(String, Option<String>)]) -> String {
    format!("kafka-configs.sh --alter{entity}{}", change_flags(changes))
}

pub(crate) fn quota_line(entity: &QuotaEntity, producer_byte_rate: Option<u64>) -> String {
    let change = match producer_byte_rate {
        Some(rate) => format!("--add-config {PRODUCER_BYTE_RATE}={rate}"),
        None => format!("--delete-config {PRODUCER_BYTE_RATE}"),
    };
    format!("kafka-configs.sh --alter{} {change}", entity_flags(entity))
}

pub(crate) fn topic_flag(topic: TopicIndex, names: &Names) -> String {
    format!(" --topic {}", names.topic_name(topic))
}

/// The flags that select a quota entity, each with a leading space.
pub(crate) fn entity_flags(entity: &QuotaEntity) -> String {
    let flag = |kind: &str, name: Option<&QuotaName>| match name {
        Some(QuotaName::Of(name)) => format!(" --{kind} {}", shell_words::quote(name)),
        Some(QuotaName::Default) => format!(" --{kind}-defaults"),
        None => String::new(),
    };
    flag("user", entity.user.as_ref()) + &flag("client", entity.client_id.as_ref())
}

/// `--add-config` and `--delete-config` for these changes, each with a leading space.
fn change_flags(changes: &[(String, Option<String>)]) -> String {
    let set = changes.iter().filter_map(|(key, value)| {
        let value = value.as_ref()?;
        let list = if value.contains(',') {
            format!("[{value}]")
        } else {
            value.clone()
        };
        Some(format!("{key}={list}"))
    });
    let deleted = changes.iter().filter(|(_, value)| value.is_none());
    let given = |list: Vec<String>| (!list.is_empty()).then(|| list.join(","));
    let deleted = deleted.map(|(key, _)| key.clone()).collect();
    flag("--add-config", given(set.collect())) + &flag("--delete-config", given(deleted))
}
