//! A fix under construction: its subjects, and the `--set` paths of their settings.

use std::cmp::Reverse;
use std::fmt::Display;

use super::label::size_note;
use super::size::{Capacity, FIRST_STEP, Unit};
use super::target::{Kind, Target};
use super::{Fix, Shown, fit_of};
use crate::compact::{Sort, push_new};
use crate::explain::client::{Configured, Library};
use crate::explain::platform::spell_setting;
use crate::insight::diagnosis::triage::{Class, SymptomPart};
use crate::insight::diagnosis::warning::Subject;
use crate::insight::diagnosis::why::{Demand, Mechanism};
use crate::remedy::Remedy;
use crate::scenario::document::Document;
use crate::session::Session;
use crate::session::faults::Fault;
use crate::sim::command::Command;
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{
    ClientConfig, Config, ConsumerConfig, ExistingTopic, LoadConfig, Peer, ProducerConfig,
};
use crate::sim::fact::symptom::SymptomKind;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicIndex};

/// The maximum number of services, and of topics, that one fix changes.
const SUBJECTS_MAX: usize = 16;
/// The factor by which a new limit exceeds the need.
pub(super) const HEADROOM: f64 = 1.25;
pub(super) const MIB: u64 = 1 << 20;

/// A key and its new value; `None` if it needs no change.
pub(super) type Setting = Option<(&'static str, String)>;

pub(super) fn setting(is_needed: bool, key: &'static str, value: impl Display) -> Setting {
    is_needed.then(|| (key, value.to_string()))
}

/// A need with [`HEADROOM`], rounded up to two significant digits.
pub(super) fn ample(need: f64) -> u64 {
    let value = ((need * HEADROOM).ceil() as u64).clamp(1, u64::MAX / 2);
    value.next_multiple_of(10_u64.pow(value.ilog10().saturating_sub(1)))
}

/// A `[[producer]]` table, as configured at the start of the run.
#[derive(Clone, Copy)]
pub(super) struct Service<'a> {
    pub(super) name: &'a str,
    pub(super) first: ProducerIndex,
    pub(super) instances: usize,
    pub(super) config: &'a ProducerConfig,
    pub(super) client: Configured<'a>,
    /// That of one instance.
    pub(super) demand: Demand,
}

#[derive(Clone)]
pub(super) struct Draft<'a> {
    pub(super) run: &'a Session,
    /// As of the start of the run.
    pub(super) config: &'a Config,
    pub(super) part: &'a SymptomPart,
    /// That of the symptom.
    pub(super) class: Class,
    pub(super) causes: &'a [&'a Fault],
    /// The mechanism that calls for the remedy.
    pub(super) mechanism: Mechanism,
    pub(super) services: Vec<Service<'a>>,
    pub(super) topics: Vec<TopicIndex>,
    pub(super) groups: Vec<GroupIndex>,
    pub(super) fix: Fix,
    is_advice: bool,
}

impl<'a> Draft<'a> {
    /// The subjects are the victims, unless the mechanism lies in another service or in a broker.
    pub(super) fn new(
        run: &'a Session,
        part: &'a SymptomPart,
        class: Class,
        causes: &'a [&'a Fault],
        mechanism: Mechanism,
    ) -> Self {
        let config = &*run.scenario().config;
        let subjects = match mechanism.subject() {
            Some(it @ (Subject::Producer(_) | Subject::Broker(_)))
                if !part.victims.contains(&it) =>
            {
                vec![it]
            }
            _ => part.victims.clone(),
        };
        let groups: Vec<_> = config
            .group_indices()
            .filter(|&it| subjects.contains(&Subject::Group(it)))
            .collect();
        let is_read = |topic| {
            config
                .consumers
                .iter()
                .any(|it| groups.contains(&it.group) && it.topics.contains(&topic))
        };
        let mut topics: Vec<_> = config
            .topic_indices()
            .filter(|&it| subjects.contains(&Subject::Topic(it)) || is_read(it))
            .collect();
        let is_general = subjects
            .iter()
            .any(|it| matches!(it, Subject::Broker(_) | Subject::Run));
        let producers = config.producer_indices().filter(|&it| {
            is_general
                || subjects.contains(&Subject::Producer(it))
                || config.producers[it.index()]
                    .topics()
                    .any(|it| topics.contains(&it))
        });
        let services = services_of(run, producers);
        if topics.is_empty() {
            for topic in services.iter().flat_map(|it| it.config.topics()) {
                push_new(&mut topics, topic);
            }
        }
        topics.truncate(SUBJECTS_MAX);
        Self {
            run,
            config,
            part,
            class,
            causes,
            mechanism,
            services,
            topics,
            groups,
            fix: Fix::default(),
            is_advice: false,
        }
    }

    /// The remedy with its prerequisites; `None` if it does not apply.
    pub(super) fn complete(mut self, remedy: Remedy) -> Option<Fix> {
        self.fix.remedies.push(remedy);
        let advice = self.fix.clone();
        fit_of(remedy)(&mut self);
        if self.run.is_live() {
            // The settings of real clients are unknown, so any client setting may apply.
            let applies =
                self.is_advice || self.fix.can_be_replayed() || !remedy.settings().is_empty();
            return applies.then_some(advice);
        }

        if !self.fix.can_be_replayed() {
            return self.is_advice.then_some(self.fix);
        }
        self.add_prerequisites(remedy);
        // Only its first setting is essential, so another one can yield to a later deploy.
        let mut changes = self.fix.changes.clone();
        changes.retain(|it| !self.is_overridden(it));
        if changes.first() != self.fix.changes.first() {
            return None;
        }
        if changes.len() < self.fix.changes.len() {
            self.fix = self.fix.only(|path| changes.iter().any(|it| it.0 == path));
        }
        self.is_accepted().then_some(self.fix)
    }

    /// Whether each producer starts with its changes and its other settings.
    fn is_accepted(&self) -> bool {
        self.services.iter().all(|service| {
            let table = format!("producer.{}.config.", service.name);
            let own = self.fix.changes.iter().filter_map(|(path, value)| {
                Some((path.strip_prefix(&table)?.to_owned(), value.clone()))
            });
            let changes: Vec<_> = own.collect();
            changes.is_empty() || service.client.accepts(&changes)
        })
    }

    fn add_prerequisites(&mut self, remedy: Remedy) {
        for &needed in remedy.definition().needs {
            fit_of(needed)(self);
            self.add_prerequisites(needed);
        }
    }

    /// Keeps the remedy as advice if it gets no settings.
    pub(super) const fn advise(&mut self) {
        self.is_advice = true;
    }

    /// [`Draft::advise`] if some client has had this symptom.
    pub(super) fn advise_after(&mut self, kind: SymptomKind) {
        self.is_advice = ClientIndex::all(self.config).any(|it| {
            self.run
                .simulation()
                .symptoms(kind, Some(it))
                .next()
                .is_some()
        });
    }

    /// Whether the timeline gives the clients another value for a setting.
    fn is_overridden(&self, (path, own): &(String, String)) -> bool {
        let timeline = self
            .run
            .scenario()
            .config
            .timeline
            .iter()
            .filter(|(at, it)| !self.run.spec().omits(*at, it));
        timeline
            .flat_map(|(_, it)| it.client_changes())
            .any(|deploy| {
                let hosts = deploy.target.hosts();
                self.services
                    .iter()
                    .any(|it| hosts.contains(&Peer::Producer(it.first)))
                    && deploy.settings.iter().any(|(key, value)| {
                        path.ends_with(&format!(".config.{key}")) && Some(own) != value.as_ref()
                    })
            })
    }

    pub(super) fn document(&self) -> &'a Document {
        &self.run.scenario().document
    }

    /// The peak demand of all producers on a topic.
    pub(super) fn inflow(&self, topic: TopicIndex) -> Demand {
        self.config
            .producer_indices()
            .map(|it| {
                self.run
                    .insight()
                    .demand(self.run.simulation(), it, Some(topic))
            })
            .sum()
    }

    pub(super) fn existing(&self, topic: TopicIndex) -> Option<&'a ExistingTopic> {
        self.config.topics.get(topic.index())?.existing.as_ref()
    }

    /// Sets `path` without naming it in the fix's label.
    pub(super) fn put(&mut self, path: String, value: impl Display) {
        push_new(&mut self.fix.changes, (path, value.to_string()));
    }

    /// Names the last change in the fix's label.
    pub(super) fn show(&mut self, key: &str, text: String) {
        let path = self.fix.changes.last().map_or("", |(path, _)| path);
        self.show_on(Target::of(path, self.document()), key, text);
    }

    /// [`Draft::show`] for a change that the user makes elsewhere.
    pub(super) fn show_on(&mut self, target: Target, key: &str, text: String) {
        let (path, value) = self.fix.changes.last().cloned().unwrap_or_default();
        let shown = Shown {
            path,
            note: size_note(key, &value),
            ..Shown::new(target, key, text)
        };
        push_new(&mut self.fix.shown, shown);
    }

    /// Sets `key` in the table at `table`.
    pub(super) fn set(&mut self, table: &str, key: &str, value: impl Display) {
        self.put(format!("{table}.{key}"), &value);
        let key = key.trim_start_matches("config.");
        self.show(key, format!("{key}={value}"));
    }

    /// Raises a capacity at `table` above its `configured` value. Replays decide how far.
    pub(super) fn raise(&mut self, table: &str, key: &str, unit: Unit, configured: f64) {
        self.set(table, key, configured);
        self.size(format!("{table}.{key}"), unit, configured);
    }

    /// Makes the change at `path` a [`Capacity`]. A buffer is that of the service at the path.
    pub(super) fn size(&mut self, path: String, unit: Unit, configured: f64) {
        let mut services = self.services.iter();
        let owner = services.find(|it| path.starts_with(&format!("producer.{}.", it.name)));
        let capacity = Capacity {
            path,
            unit,
            configured,
            value: configured as u64,
            step: FIRST_STEP,
            producers: owner.map_or(0..0, |it| it.first.index()..it.first.index() + it.instances),
        };
        if self
            .fix
            .capacities
            .iter()
            .all(|it| it.path != capacity.path)
        {
            self.fix.capacities.push(capacity.clone());
        }
        self.fix.resize(&capacity, capacity.at(FIRST_STEP));
    }

    /// Adds a table to a numbered list, such as `quota`.
    pub(super) fn append(&mut self, kind: &str, table: &str) {
        let added = self
            .fix
            .changes
            .iter()
            .filter(|(path, _)| path.rsplit_once('.').is_some_and(|(list, _)| list == kind));
        let number = self.document().count(kind) + added.count() + 1;
        self.put(format!("{kind}.{number}"), table);
    }

    pub(super) fn clients(&mut self, change: impl Fn(&ClientConfig) -> Setting) {
        self.each_service(|it| change(&it.config.client));
    }

    /// Changes a client setting, under the name that each service's library has for it.
    pub(super) fn each_service(&mut self, change: impl Fn(&Service<'_>) -> Setting) {
        for service in self.services.clone() {
            if let Some((key, value)) = change(&service) {
                self.client(service, key, &value);
            }
        }
    }

    /// Returns the setting's path. It does nothing if the library lacks the setting.
    pub(super) fn client(
        &mut self,
        service: Service<'_>,
        key: &str,
        value: &str,
    ) -> Option<String> {
        let Configured { library, given } = service.client;
        let (key, text) = if let Library::Python(_) = library {
            let key = library.key(key)?;
            let text = library.spell(&format!("{key}={}", value.trim_matches('"')))?;
            (key, text)
        } else {
            // Under another alias, the old value would stay beside the new one.
            let alias = service.config.client.component().given(given, key);
            let key = alias.map_or(key, |(alias, _)| alias);
            let text = format!("{key}={value}");
            let platform = self.run.scenario().platforms.get(service.name);
            let spelled = platform.and_then(|it| spell_setting(it, &text));
            (key.to_owned(), spelled.unwrap_or(text))
        };
        let path = format!("producer.{}.config.{key}", service.name);
        self.put(path.clone(), value);
        self.show_on(Target::named(Kind::Producer, service.name), &key, text);
        Some(path)
    }

    pub(super) fn loads(&mut self, change: impl Fn(&ClientConfig, &LoadConfig) -> Setting) {
        for service in self.services.clone() {
            for (number, load) in (1..).zip(&service.config.loads) {
                if self.topics.contains(&load.topic)
                    && let Some((key, value)) = change(&service.config.client, load)
                    && !(key.starts_with("key") && self.has_partition_weights(service.name))
                {
                    self.set(
                        &format!("producer.{}.load.{number}", service.name),
                        key,
                        value,
                    );
                }
            }
        }
    }

    /// The keys of such a load are generated, and a scenario cannot replace them.
    fn has_partition_weights(&self, service: &str) -> bool {
        self.document().has_load_key(service, "partition-weights")
    }

    pub(super) fn topics(&mut self, change: impl Fn(&ExistingTopic) -> Setting) {
        for topic in self.topics.clone() {
            if let Some((key, value)) = self.existing(topic).and_then(&change) {
                self.topic(topic, key, value);
            }
        }
    }

    pub(super) fn topic(&mut self, topic: TopicIndex, key: &str, value: impl Display) {
        let name = &self.config.topics[topic.index()].name;
        self.set(&format!("topic.{name}"), key, value);
    }

    /// Changes every table of the groups' members, `source` loads included.
    pub(super) fn consumers(&mut self, change: impl Fn(&ConsumerConfig) -> Setting) {
        for group in self.groups.clone() {
            let name = &self.config.groups[group.index()].name;
            let Some((key, value)) = self
                .config
                .consumers
                .iter()
                .find(|it| it.group == group)
                .and_then(&change)
            else {
                continue;
            };
            let mut tables = self.document().tables_with("consumer", "group", name);
            let sources = services_of(
                self.run,
                self.run
                    .simulation()
                    .sources_of(group)
                    .map(|it| it.producer),
            );
            tables.extend(
                sources
                    .iter()
                    .map(|it| format!("producer.{}.load.1.source", it.name)),
            );
            for table in tables {
                self.put(format!("{table}.{key}"), &value);
            }
            let (kind, key) = match key.strip_prefix("config.") {
                Some(key) => (Kind::Consumer, key),
                None if key == "isolation" => (Kind::Consumer, "isolation.level"),
                None => (Kind::Application, key),
            };
            self.show_on(Target::named(kind, name), key, format!("{key}={value}"));
        }
    }

    pub(super) fn brokers(&mut self, key: &str, value: impl Display) {
        self.set("cluster", &format!("config.{key}"), value);
    }

    /// The tables that give these brokers a property of their hosts.
    pub(super) fn host_tables(
        &self,
        key: &str,
        is_selected: impl Fn(BrokerIndex) -> bool,
    ) -> Vec<String> {
        let own = self.document().tables_having("broker", key);
        let mut tables = Vec::new();
        for broker in self.config.broker_indices().filter(|&it| is_selected(it)) {
            let table = format!("broker.{}", self.config.brokers[broker.index()].id);
            push_new(
                &mut tables,
                if own.contains(&table) {
                    table
                } else {
                    "cluster".to_owned()
                },
            );
        }
        tables
    }
}

/// The services of these producers, the busiest first if there are too many.
pub(super) fn services_of(
    run: &Session,
    producers: impl Iterator<Item = ProducerIndex>,
) -> Vec<Service<'_>> {
    let config = &run.scenario().config;
    // A clone has the settings of its original.
    let original = |producer| {
        let found = config.commands().find_map(|(_, command)| match *command {
            Command::CloneProducer { original, clone } if clone == producer => Some(original),
            _ => None,
        });
        found.unwrap_or(producer)
    };
    let mut services: Vec<Service<'_>> = Vec::new();
    for service in producers.filter_map(|it| config.focus.service_of(original(it))) {
        let first = service.first();
        if services.iter().all(|it| it.first != first) {
            let config = &config.producers[first.index()];
            let python = run
                .scenario()
                .python_clients
                .get(service.name.as_str())
                .copied();
            services.push(Service {
                name: &service.name,
                first,
                instances: service.producers.len(),
                config,
                client: Configured {
                    library: Library::of(&config.client, python),
                    given: &config.given,
                },
                demand: run.insight().demand(run.simulation(), first, None),
            });
        }
    }
    if services.len() > SUBJECTS_MAX {
        services.stable_sort_by_key(|it| Reverse(it.demand.bytes as usize * it.instances));
        services.truncate(SUBJECTS_MAX);
    }
    services
}
