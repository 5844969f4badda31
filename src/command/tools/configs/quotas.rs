//! Alters and describes client quotas for the simulated `kafka-configs.sh`. Only
//! `producer_byte_rate` throttles; other quotas are only stored.

use super::{ERROR, PRODUCER_BYTE_RATE, output::completed};
use crate::command::faults::PERMANENT;
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::compact::SortedSet;
use crate::kafka::quota::{QuotaEntity, QuotaName};
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::text::strings::{append, escaped, listed};

/// The quota keys, in the order in which the tool prints them.
const KEYS: [&str; 4] = [
    "consumer_byte_rate",
    "request_percentage",
    PRODUCER_BYTE_RATE,
    "controller_mutation_rate",
];

impl Resolver<'_> {
    pub(super) fn quota(
        &self,
        entity: &QuotaEntity,
        changes: &[(String, Option<String>)],
    ) -> Result<Parsed, Problem> {
        let mut commands = Vec::new();
        let mut simulated = None;
        let mut deleted = Vec::new();
        for (key, value) in changes {
            let Some(key) = KEYS.into_iter().find(|it| it == key) else {
                let problem = self.invalid_quota(&format!("Invalid configuration key {key}"));
                return Err(problem.hint(format!("expected {}", listed(&KEYS, "or"))));
            };
            let value = value
                .as_ref()
                .map(|it| self.quota_value(key, it))
                .transpose()?;
            deleted.extend(value.is_none().then_some(key));
            if key == PRODUCER_BYTE_RATE {
                simulated = Some(Command::SetQuota {
                    entity: entity.clone(),
                    producer_byte_rate: value.map(|it| it as u64),
                });
            } else {
                commands.push(Command::StoreQuota(
                    entity.clone(),
                    key,
                    value.map(f64::to_bits),
                ));
            }
        }
        if commands.is_empty() {
            return self.operation(Vec::from_iter(simulated), PERMANENT);
        }
        commands.extend(simulated);
        let entity = entity.clone();
        self.change(commands.clone(), move |it| {
            check_deleted(&entity, &deleted, it)?;
            Ok(altered(&commands, &entity, it))
        })
    }

    fn quota_value(&self, key: &str, text: &str) -> Result<f64, Problem> {
        let is_long = key.ends_with("_byte_rate");
        match text.parse::<f64>() {
            Ok(it) if is_long && (!it.is_finite() || it.fract() != 0.0 || it >= 1e18) => {
                Err(self.invalid_quota(&format!("{key} must be a Long value")))
            }
            Ok(it) if it <= 0.0 => {
                Err(self.invalid_quota(&format!("Quota {key} must be greater than 0")))
            }
            Ok(it) if it.is_finite() => Ok(it),
            _ => {
                let message = format!("Cannot parse quota configuration value for {key}: {text}");
                Err(Problem::new(message, 0..self.place.end))
            }
        }
    }

    fn invalid_quota(&self, text: &str) -> Problem {
        let message = format!("{ERROR}InvalidRequestException: {text}");
        Problem::new(message, 0..self.place.end)
    }
}

/// Fails if an entity lacks a quota that is to be deleted. An unset key of a topic is no error.
pub(crate) fn check_deleted(
    entity: &QuotaEntity,
    keys: &[&'static str],
    simulation: &Simulation,
) -> Result<(), String> {
    let is_set = |key| match key {
        PRODUCER_BYTE_RATE => simulation.quotas().iter().any(|it| it.entity == *entity),
        _ => simulation
            .stored_quotas()
            .contains_key(&(entity.clone(), key)),
    };
    let absent: Vec<_> = keys.iter().copied().filter(|&it| !is_set(it)).collect();
    if absent.is_empty() {
        return Ok(());
    }
    Err(format!("Invalid config(s): {}", absent.join(",")))
}

/// The output of an `--alter` that includes stored quotas.
fn altered(commands: &[Command], entity: &QuotaEntity, simulation: &Simulation) -> Reply {
    let command = Command::SetQuota {
        entity: entity.clone(),
        producer_byte_rate: None,
    };
    let stdout = escaped(&completed(&command, simulation.config()).unwrap_or_default()) + "\n";
    let mut stderr = String::new();
    for step in commands {
        if let Command::StoreQuota(_, key, Some(_)) = step {
            append(
                &mut stderr,
                format_args!("# kdrill: {key} is stored, but not simulated\n"),
            );
        }
    }
    Reply::new(stdout, stderr)
}

/// A line for each selected entity that has quotas.
pub(crate) fn describe(selects: impl Fn(&QuotaEntity) -> bool, simulation: &Simulation) -> String {
    let simulated = simulation.quotas();
    let stored = simulation.stored_quotas();
    let entities = simulated.iter().map(|it| &it.entity);
    let entities: SortedSet<_> = entities.chain(stored.keys().map(|it| &it.0)).collect();
    let mut text = String::new();
    for entity in entities.into_iter().filter(|it| selects(it)) {
        let limits = KEYS.into_iter().filter_map(|key| {
            let value = if key == PRODUCER_BYTE_RATE {
                simulated
                    .iter()
                    .find(|it| it.entity == *entity)?
                    .producer_byte_rate as f64
            } else {
                f64::from_bits(*stored.get(&(entity.clone(), key))?)
            };
            Some(format!("{key}={}", java_double(value)))
        });
        let who = who(entity);
        let limits = limits.collect::<Vec<_>>().join(", ");
        append(
            &mut text,
            format_args!("Quota configs for {who} are {limits}\n"),
        );
    }
    text + &super::scram::describe(selects, simulation)
}

/// `Double.toString` of a positive number.
fn java_double(value: f64) -> String {
    if (1e-3..1e7).contains(&value) {
        return format!("{value:?}");
    }
    let text = format!("{value:E}");
    if text.contains('.') {
        text
    } else {
        text.replace('E', ".0E")
    }
}

fn who(entity: &QuotaEntity) -> String {
    let part = |kind: &str, name: &QuotaName| match name {
        QuotaName::Of(name) => format!("{kind} '{}'", escaped(name)),
        QuotaName::Default => format!("the default {kind}"),
    };
    let user = entity.user.iter().map(|name| part("user-principal", name));
    let client = entity.client_id.iter().map(|name| part("client-id", name));
    user.chain(client).collect::<Vec<_>>().join(", ")
}
