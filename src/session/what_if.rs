//! The `what-if` command: replays a run and its commands with other settings or without a fault.

pub(crate) mod keys;

use std::sync::Arc;

use super::faults::Fault;
use super::{Memory, Session};
use crate::command::prompt::table::Change;
use crate::command::{self, Problem};
use crate::kafka::config::shown;
use crate::kafka::settings::CompressionType;
use crate::os::interrupt::Interrupted;
use crate::rehearsal::log::Scheduled;
use crate::scenario::{self, Overrides, Problems, Scenario, quoted};
use crate::secrets::is_scenario_path;
use crate::sim::command::deploy::{Deploy, generates_values};
use crate::sim::config::{Call, Config, LoadConfig, Peer};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::text::strings::listed;

/// The topic settings that `what-if` takes by name, each with its path within the topic's table.
pub(crate) const TOPIC_KEYS: [(&str, &str); 3] = [
    ("partitions", "partitions"),
    ("replication-factor", "replication-factor"),
    ("min.insync.replicas", "config.min.insync.replicas"),
];
pub(crate) const PARTITIONER_CLASS: &str = "partitioner.class";
/// The values of `partitioner.class` that the controls offer. The empty one is the default.
pub(crate) const PARTITIONER_CLASSES: [&str; 3] = [
    "",
    "com.example.Crc32",
    "org.apache.kafka.clients.producer.RoundRobinPartitioner",
];

/// A partitioner class without its package, as the controls show it and `what-if` accepts it.
pub(crate) fn class_name(class: &str) -> &str {
    match class.rsplit('.').next() {
        None | Some("") => "default",
        Some(name) => name,
    }
}

impl Session {
    /// A new run at time zero with these changes, which will replay this run's commands. Keys that
    /// are neither scenario paths nor challenge controls apply to `producer` and all other
    /// instances of its table. `label` describes the changes to the user.
    pub(crate) fn what_if(
        &self,
        producer: Option<ProducerIndex>,
        changes: &[Change],
        mut label: String,
    ) -> Result<Self, Problem> {
        let mut sets = self.spec.scenario.origin.overrides.set.clone();
        let changes = self.choose_variants(changes, &mut sets)?.into_iter();
        let changes: Vec<_> = changes.map(|it| self.expanded(producer, it)).collect();
        let (paths, keys): (Vec<_>, Vec<_>) =
            changes.iter().partition(|it| is_scenario_path(&it.0));
        let reopened = self.reopen_unchanged()?;
        if !keys.is_empty() {
            let producer = producer.ok_or_else(|| problem("the scenario has no producer"))?;
            let table = self.table_of(producer, &reopened)?;
            if self.names.producers().nth(1).is_some() {
                let all = if table == self.names.producer_name(producer) {
                    ""
                } else {
                    "-*"
                };
                label = format!("{table}{all} {label}");
            }
            if let Some(wider) = self.spec.scenario.focused_on(&[Peer::Producer(producer)]) {
                sets.extend(wider.origin.overrides.set.last().cloned());
            }
            self.change_producer((producer, table), keys, &mut sets)?;
        }
        sets.extend(paths.iter().map(|(path, value)| format!("{path}={value}")));
        // `--seed` and `--until` override every `--set`, but not a later change.
        let flags = &self.spec.scenario.origin.overrides;
        let keeps = |path: &str| paths.iter().all(|it| it.0 != path);
        let overrides = Overrides {
            set: sets,
            seed: flags.seed.filter(|_| keeps("scenario.seed")),
            until: flags.until.filter(|_| keeps("scenario.duration")),
            vary: flags.vary,
        };
        let mut loaded = self
            .spec
            .scenario
            .reopen(&overrides)
            .map_err(|it| first_problem(&it))?;
        if let Some(challenge) = self.challenge() {
            loaded.challenge = Some(Arc::clone(challenge));
            loaded.narration = Arc::default();
        }
        if !loaded.has_hosts_of(&self.spec.scenario) {
            let text = "a what-if cannot add, remove or rename brokers, topics or clients";
            return Err(problem(text).hint("compare such runs with `kdrill diff`"));
        }
        let typed = self.journal().iter();
        let typed = typed.filter_map(|it| it.operation.command());
        loaded.config.check_buffer_limit(typed).map_err(problem)?;

        let mut spec = self.spec.with_scenario(loaded);
        spec.what_ifs.push(label);
        Ok(self.successor(spec, Memory::Snapshots))
    }

    /// The first topic that a producer sends to, if the scenario creates it.
    pub(crate) fn first_topic(&self, producer: ProducerIndex) -> Option<TopicIndex> {
        let config = self.simulation.config();
        let producer = config.producers.get(producer.index())?;
        let scripted = producer.script.iter().filter_map(|step| match &step.call {
            Call::Produce(record) => Some(record.topic),
            _ => None,
        });
        let topic = producer
            .loads
            .iter()
            .map(|it| it.topic)
            .chain(scripted)
            .next()?;
        config.topics[topic.index()]
            .existing
            .as_ref()
            .map(|_| topic)
    }

    /// A change in which a name or value that the controls abbreviate is written in full.
    fn expanded(&self, producer: Option<ProducerIndex>, (key, value): &Change) -> Change {
        let path = TOPIC_KEYS.iter().find(|(name, _)| name == key);
        if let Some(((_, path), topic)) = path.zip(producer.and_then(|it| self.first_topic(it))) {
            let topic = self.names.topic_name(topic);
            return (format!("topic.{topic}.{path}"), value.clone());
        }
        // The producer's own settings apply to the selected producer, even if there are several.
        let client = producer.and_then(|it| self.simulation.config().producers.get(it.index()));
        let is_own = key == keys::KEY
            || command::deploy::PRODUCER_KEYS
                .iter()
                .any(|(name, _)| name == key)
            || client.is_some_and(|it| it.client.component().find(key).is_some());
        if !is_own && let Some(path) = self.spec.scenario.document.full_path(key) {
            return (path, value.clone());
        }
        let mut classes = PARTITIONER_CLASSES
            .into_iter()
            .filter(|_| key == PARTITIONER_CLASS);
        let class = classes.find(|class| class_name(class) == value);
        (key.clone(), class.unwrap_or(value).to_owned())
    }

    /// Adds the overrides for changes to a producer, which is an instance of `table`.
    fn change_producer(
        &self,
        (producer, table): (ProducerIndex, &str),
        mut changes: Vec<&Change>,
        sets: &mut Vec<String>,
    ) -> Result<(), Problem> {
        if let Some((_, form)) = changes.iter().find(|(key, _)| key == keys::KEY) {
            self.change_keys((producer, table), form, sets)?;
            changes.retain(|(key, _)| key != keys::KEY);
        }
        let mut deploy = self.deploy_at_start(producer, &changes)?;
        let removal = (PARTITIONER_CLASS.to_owned(), None);
        if deploy.settings.contains(&removal) {
            deploy.settings.retain(|setting| *setting != removal);
            self.remove_partitioner((producer, table), sets)?;
        }
        for (path, value) in overrides(&self.spec.scenario.config, producer, &deploy)? {
            sets.push(format!("producer.{table}.{path}={value}"));
        }
        Ok(())
    }

    /// Restores the default partitioner. No value of `partitioner.class` selects it.
    pub(crate) fn remove_partitioner(
        &self,
        (producer, table): (ProducerIndex, &str),
        sets: &mut Vec<String>,
    ) -> Result<(), Problem> {
        let path = format!("producer.{table}.config");
        sets.retain(|set| !set.starts_with(&format!("{path}.{PARTITIONER_CLASS}=")));
        let loaded = self
            .open_with(sets.clone())
            .map_err(|it| first_problem(&it))?;
        let given = &loaded.config.producers[producer.index()].given;
        let others = given.iter().filter(|(key, _)| key != PARTITIONER_CLASS);
        if others.clone().count() == given.len() {
            return Ok(());
        }
        if others
            .clone()
            .any(|(key, value)| shown(key, value) != value)
        {
            return Err(problem(
                "the scenario sets `partitioner.class` beside a possible secret",
            ));
        }
        let entry = |(key, value): &Change| format!("{} = {}", quoted(key), quoted(value));
        let entries: Vec<_> = others.map(entry).collect();
        sets.push(format!("{path}={{ {} }}", entries.join(", ")));
        Ok(())
    }

    /// A message for a what-if that gives a codec to a producer whose values do not compress.
    pub(crate) fn compression_caveat(&self, before: &Self) -> Option<String> {
        let mut producers = self
            .spec
            .scenario
            .config
            .producers
            .iter()
            .zip(&before.spec.scenario.config.producers);
        producers.find_map(|(producer, earlier)| {
            let [codec, old] = [producer, earlier].map(|it| it.client.codec().compression.codec);
            (codec != old && codec != CompressionType::None && is_incompressible(&producer.loads))
                .then(|| {
                    format!(
                        "{} cannot help: these values are incompressible",
                        codec.name()
                    )
                })
        })
    }

    /// The same run from the start, with these settings and without these commands. Unlike a typed
    /// what-if, it may add clients.
    pub(crate) fn what_if_changed(
        &self,
        sets: &[String],
        omitted: impl Iterator<Item = Scheduled>,
        label: String,
    ) -> Result<Self, Problem> {
        self.reopen_unchanged()?;
        let scenario = self
            .spec
            .scenario
            .with_sets(sets)
            .map_err(|it| first_problem(&it))?;
        let mut spec = self.spec_for(scenario);
        spec.omitted.extend(omitted);
        spec.what_ifs.push(label);
        Ok(self.successor(spec, Memory::Snapshots))
    }

    /// The same run from the start, without a fault.
    pub(crate) fn what_if_without(&self, fault: &Fault) -> Self {
        let mut spec = self.spec.clone();
        spec.omitted.extend_from_slice(&fault.commands);
        spec.what_ifs.push(format!("without {}", fault.line));
        self.successor(spec, Memory::Snapshots)
    }

    /// A label for the what-ifs applied after those of `base`; `None` if there are none.
    pub(crate) fn what_if_label(&self, base: Option<&Self>) -> Option<String> {
        let labels = self
            .spec
            .what_ifs
            .get(base.map_or(self.spec.what_ifs_replaced, |it| it.spec.what_ifs.len())..)?;
        (!labels.is_empty()).then(|| format!("what if {}", labels.join("; ")))
    }

    /// Takes over the commands of a run that differs from this one only by a what-if, and widens
    /// the focus with it, so that both count the same services.
    pub(crate) fn follow(&mut self, other: &Self) -> Result<(), Interrupted> {
        if self.simulation.focus() != other.simulation.focus() {
            self.focus_on(&other.spec.scenario.exact_clients())?;
        }
        let commands = self.journal();
        let other_commands = other.journal();
        let common = commands
            .iter()
            .zip(other_commands)
            .take_while(|(a, b)| a == b)
            .count();
        let differing = commands
            .get(common)
            .into_iter()
            .chain(other_commands.get(common));
        let Some(from) = differing.map(|it| it.at).min() else {
            return Ok(());
        };
        if let Some(scenario) = other.spec.prepared(&self.spec.scenario) {
            self.replay_as(scenario)?;
        }
        *self.log_mut() = other.command_log().clone();
        self.keep_commands(common, from);
        self.rewind_to(from);
        Ok(())
    }

    /// Applies the changes of a challenge's controls to `sets`, and returns the other changes.
    fn choose_variants<'a>(
        &self,
        changes: &'a [Change],
        sets: &mut Vec<String>,
    ) -> Result<Vec<&'a Change>, Problem> {
        let controls = self.challenge().map_or(&[][..], |it| &it.controls);
        let mut others = Vec::new();
        for change @ (key, value) in changes {
            let Some(control) = controls.iter().find(|it| it.name == *key) else {
                others.push(change);
                continue;
            };
            let Some(variant) = control.variants.iter().find(|it| it.name == *value) else {
                let names: Vec<_> = control.variants.iter().map(|it| it.name.as_str()).collect();
                return Err(problem(format!("`{key}` can be {}", listed(&names, "or"))));
            };
            if let Some(before) = control.chosen(sets) {
                sets.retain(|it| !before.sets.contains(it));
            }
            sets.extend_from_slice(&variant.sets);
        }
        Ok(others)
    }

    /// The scenario with these overrides in place of its own.
    fn open_with(&self, set: Vec<String>) -> Result<Scenario, Problems> {
        let origin = &self.spec.scenario.origin;
        let overrides = Overrides {
            set,
            ..origin.overrides.clone()
        };
        self.spec.scenario.reopen(&overrides)
    }

    /// The scenario as its files give it. Fails if a program has changed it since loading it, which
    /// would look like a what-if's effect.
    fn reopen_unchanged(&self) -> Result<Scenario, Problem> {
        if let Ok(reopened) = self.spec.scenario.with_sets(&self.detail_overrides())
            && let reopened = self.spec.prepared(&reopened).unwrap_or(reopened)
            && scenario::continued::is_same_run(&reopened, &self.spec.scenario)
        {
            return Ok(reopened);
        }
        let text = "the scenario's files no longer give this run";
        Err(problem(text).hint("restart to load them again"))
    }

    /// The name of a producer's table: its own, or that of all instances of a `count`.
    fn table_of<'a>(
        &self,
        producer: ProducerIndex,
        scenario: &'a Scenario,
    ) -> Result<&'a str, Problem> {
        let service = scenario.config.focus.service_of(producer);
        service.map(|service| service.name.as_str()).ok_or_else(|| {
            let name = self.names.producer_name(producer);
            problem(format!("`{name}` was started by a command")).hint("change it with `deploy`")
        })
    }

    /// The changes as a deploy, which the client has validated against its first configuration.
    fn deploy_at_start(
        &self,
        producer: ProducerIndex,
        changes: &[&Change],
    ) -> Result<Deploy, Problem> {
        let name = self.names.producer_name(producer);
        let deploy = command::parse_deploy(name, changes.iter().copied(), &self.names)?;
        let mut config = Config::clone(&self.spec.scenario.config);
        deploy.apply(&mut config).map_err(problem)?;
        if let Some((key, _)) = changes
            .iter()
            .find(|(key, value)| shown(key, value) != value)
        {
            return Err(problem(format!(
                "a what-if cannot set `{key}`, which may hold a secret"
            )));
        }
        Ok(deploy)
    }
}

/// Whether there are loads, and all of them generate random bytes.
pub(crate) fn is_incompressible(loads: &[LoadConfig]) -> bool {
    let is_random = |load: &LoadConfig| {
        generates_values(load) && load.compresses_to_ppm.is_none_or(|ppm| ppm >= 1_000_000)
    };
    !loads.is_empty() && loads.iter().all(is_random)
}

/// The paths within a producer's table, and the TOML values, that have the effect of a deploy.
fn overrides(
    config: &Config,
    producer: ProducerIndex,
    deploy: &Deploy,
) -> Result<Vec<Change>, Problem> {
    let producer = &config.producers[producer.index()];
    let changes = deploy.application;
    let mut sets = Vec::new();
    for (key, value) in &deploy.settings {
        let value = value.as_deref();
        let value = value.ok_or_else(|| problem(format!("`{key}` needs a value")))?;
        // Reuse the alias that the scenario has, or the old value would stay beside the new one.
        let given = producer.client.component().given(&producer.given, key);
        let key = given.map_or(key, |it| &it.0);
        sets.push((format!("config.{key}"), scenario::set_value(value)));
    }
    let millionths = command::units::show_millionths;
    for (number, load) in (1..).zip(&producer.loads) {
        let mut set = |key: &str, value: Option<String>| {
            sets.extend(value.map(|value| (format!("load.{number}.{key}"), value)));
        };
        let rate = changes.rate.map(|it| it / producer.loads.len() as u64);
        set("rate", rate.map(millionths));
        // Replace the whole table, so that no `min` or `max` remains.
        set(
            "value",
            changes.record_size.map(|it| format!("{{ bytes = {it} }}")),
        );
        let kept = changes.record_size.and(load.compresses_to_ppm);
        let ratio = changes.compresses_to_ppm.or(kept);
        if ratio.is_some() && changes.record_size.is_none() {
            set("value.bytes", load.values.fixed().map(|it| it.to_string()));
        }
        set("value.compresses-to", ratio.map(|it| millionths(it.into())));
        set(
            "callback-time",
            changes.callback_time.map(command::units::show_duration),
        );
        set(
            "records-per-client",
            changes.records_per_client.map(|it| it.to_string()),
        );
    }
    Ok(sets)
}

fn problem(message: impl AsRef<str>) -> Problem {
    Problem::new(message, 0..0)
}

fn first_problem(problems: &Problems) -> Problem {
    let Some(first) = problems.iter().next() else {
        return problem("the scenario is invalid with this change");
    };
    let hints = first.hints().iter().take(1);
    hints.fold(problem(first.title()), Problem::hint)
}
