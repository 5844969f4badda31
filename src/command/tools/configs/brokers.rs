//! Parses and renders the dynamic broker settings of `broker config` and `kafka-configs.sh`.

use crate::kafka::config::broker::dynamic;
use crate::sim::command::{Command, Inquiry};
use crate::sim::ids::BrokerIndex;

use super::KafkaConfigs;
use super::{ERROR, NOT_TOGETHER};
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;

impl Resolver<'_> {
    pub(crate) fn broker_config(&self, id: &str, setting: &str) -> Result<Command, Problem> {
        let broker = (id != "*").then(|| self.broker(id)).transpose()?;
        let (key, value) = self.key_and_value(setting)?;
        self.broker_changes(broker, vec![(key, Some(value))])
    }

    /// Resolves a `kafka-configs.sh` line that selects broker entities.
    pub(crate) fn configs_of_brokers(&self, tool: &KafkaConfigs) -> Result<Command, Problem> {
        let named = [&tool.broker, &tool.topic, &tool.client, &tool.user].map(Option::is_some);
        let defaults = [
            tool.broker_defaults,
            tool.client_defaults,
            tool.user_defaults,
        ];
        let short = named.into_iter().chain(defaults).filter(|&it| it).count();
        if short + tool.entity_type.len() > 1 {
            return Err(self.misused(NOT_TOGETHER));
        }
        let broker = match tool.broker.as_ref().or(tool.entity_name.first()) {
            Some(id) => Some(self.broker(id)?),
            None if tool.broker_defaults || tool.entity_default => None,
            None if tool.describe => {
                let brokers = (0..self.names.brokers().count() as u16).map(BrokerIndex);
                let all = brokers.map(Some).chain([None]).collect();
                return Ok(Command::Inquire(Inquiry::DescribeBrokerConfigs(all)));
            }
            None => {
                let message = "An entity-name or default entity must be specified with --alter of \
                               users, clients, brokers or ips";
                return Err(self.misused(message));
            }
        };
        if tool.describe {
            return Ok(Command::Inquire(Inquiry::DescribeBrokerConfigs(vec![
                broker,
            ])));
        }
        self.broker_changes(broker, self.changes(tool)?)
    }

    fn broker_changes(
        &self,
        broker: Option<BrokerIndex>,
        changes: Vec<(String, Option<String>)>,
    ) -> Result<Command, Problem> {
        if changes.iter().any(|(key, _)| key == "log.cleanup.policy") {
            let message = "log.cleanup.policy cannot change during a run in this version";
            return Err(
                Problem::unsupported(message, 0..self.place.end).hint("set it in [cluster.config]")
            );
        }
        dynamic::check(&changes).map_err(|refused| {
            let message = format!("{ERROR}InvalidRequestException: {}", refused.text);
            let problem = Problem::new(message, 0..self.place.end);
            let is_static = crate::kafka::config::broker::find(&refused.key).is_some()
                && dynamic::keys().all(|it| it.name != refused.key);
            let hint = is_static.then(|| "in a rehearsal, `escalate platform` for it".to_owned());
            refused
                .hint
                .or(hint)
                .into_iter()
                .fold(problem, Problem::hint)
        })?;
        Ok(Command::SetBroker { broker, changes })
    }
}

/// The flags that name one broker, the default of the cluster, or all of them.
pub(crate) fn flags(brokers: &[Option<BrokerIndex>], names: &Names) -> String {
    match brokers {
        [Some(broker)] => format!(" --broker {}", names.broker_name(*broker)),
        [None] => " --broker-defaults".to_owned(),
        _ => " --entity-type brokers".to_owned(),
    }
}
