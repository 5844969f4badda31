//! The history of a simulated application's deploys, and the rollback to an earlier revision.
//!
//! Revision 1 of an application is the scenario's. Each release of any of its clients adds one.

use std::sync::Arc;

use crate::kafka::config::shown;
use crate::sim::command::Command;
use crate::sim::command::deploy::{ApplicationChanges, Deploy, INSTANCE_ID, Rollback, Target};
use crate::sim::command::operation::Operation;
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{ClientConfig, Config, ConsumerConfig, LoadConfig, ProducerConfig, Rate};
use crate::sim::simulation::Simulation;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::workload::GivenRate;

/// A `set producer`, a rollback, or a deploy that does more than scale.
#[derive(Debug)]
pub(super) struct Release {
    pub(super) at: SimTime,
    target: Target,
    /// A rollback has those of the releases that it undid.
    changes: ApplicationChanges,
    /// The position of the first release that a rollback undid.
    undid: Option<usize>,
    /// The target's clients before the release, in order.
    before: Vec<Template>,
}

/// Everything that a deploy can change about a client.
#[derive(Clone, Debug)]
pub(crate) struct Template {
    pub(crate) client: Client,
    /// The rate that commands had given its process.
    pub(super) rate: GivenRate,
    pub(super) instance: Option<Arc<str>>,
    pub(super) is_deployed: bool,
}

#[derive(Clone, Debug)]
pub(crate) enum Client {
    Producer(ProducerConfig),
    Consumer(ConsumerConfig),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Revision {
    pub(crate) number: usize,
    pub(crate) at: SimTime,
    /// The revision that last changed the application's code.
    pub(crate) build: usize,
    pub(crate) changes: ApplicationChanges,
    /// The revision that a rollback restored.
    pub(crate) restores: Option<usize>,
    /// A client that it changed.
    pub(crate) client: ClientIndex,
    /// The position of the release that replaced it, for [`Simulation::template`].
    pub(crate) end: usize,
}

/// A rollback, resolved against the history.
pub(super) struct Undo {
    /// The position of the first release that it undoes.
    pub(super) from: usize,
    /// The clients and the application's settings that have changed since then.
    pub(super) deploy: Deploy,
}

impl Template {
    /// The client properties that the application sets, without secrets.
    pub(crate) fn properties(&self) -> Vec<(String, String)> {
        let given = match &self.client {
            Client::Producer(producer) => &producer.given,
            Client::Consumer(consumer) => &consumer.given,
        };
        let given = given.iter().filter(|it| it.0 != INSTANCE_ID);
        let instance = self
            .instance
            .iter()
            .map(|it| (INSTANCE_ID.to_owned(), it.to_string()));
        let given = given.map(|(key, value)| (key.clone(), shown(key, value).to_owned()));
        given.chain(instance).collect()
    }

    /// The millionths of records per second that it sends or processes; `None` without a limit.
    pub(crate) fn rate_at(&self, now: SimTime) -> Option<u64> {
        let given = self.rate.at(now);
        let (None, Client::Producer(producer)) = (given, &self.client) else {
            return given;
        };
        let rates = producer.loads.iter().map(|load| match &load.rate {
            Rate::Steps(steps) => Some(
                steps
                    .iter()
                    .rfind(|it| it.from <= now)
                    .map_or(0, |it| it.micro_records_per_second),
            ),
            Rate::Max => None,
        });
        rates.sum()
    }

    /// The first load whose application has a slow callback or replaces its client.
    pub(crate) fn work(&self) -> Option<&LoadConfig> {
        let Client::Producer(producer) = &self.client else {
            return None;
        };
        producer
            .loads
            .iter()
            .find(|it| it.callback_time > SimSpan::ZERO || it.records_per_client.is_some())
    }

    /// The client library and its version.
    pub(crate) fn library(&self) -> String {
        match &self.client {
            Client::Producer(producer) => match &producer.client {
                ClientConfig::Java(it) => format!("kafka-clients-{}", it.version),
                ClientConfig::Rdkafka(it) => format!("librdkafka-{}", it.version),
            },
            Client::Consumer(it) => format!("kafka-clients-{}", it.settings.version),
        }
    }

    /// Writes these client settings back into a configuration.
    pub(super) fn restore(self, index: ClientIndex, config: &mut Config) {
        match (self.client, index) {
            (Client::Producer(old), ClientIndex::Producer(it)) => {
                config.producers[it.index()] = old;
            }
            (Client::Consumer(old), ClientIndex::Consumer(it)) => {
                let member = &mut config.consumers[it.index()];
                member.settings = old.settings;
                member.given = old.given;
                member.micro_records_per_second = old.micro_records_per_second;
            }
            _ => {}
        }
    }
}

impl Release {
    /// A client as it was before this release; `None` if the release is not for it.
    fn template(&self, client: ClientIndex, config: &Config) -> Option<Template> {
        match (&self.target, client) {
            (Target::Producers(all), ClientIndex::Producer(it)) => {
                self.before.get(all.binary_search(&it).ok()?).cloned()
            }
            (Target::Group(group), ClientIndex::Consumer(it)) => {
                let member = Some(&config.consumers[it.index()]).filter(|it| it.group == *group)?;
                if let Some(own) = self.before.get(usize::from(member.number) - 1) {
                    return Some(own.clone());
                }
                // A member that was added later is a replica of the last one.
                let mut last = self.before.last()?.clone();
                last.is_deployed = false;
                last.instance = last.instance.map(|id| {
                    let stem = id.strip_suffix(&format!("-{}", self.before.len()));
                    format!("{}-{}", stem.unwrap_or(&id), member.number).into()
                });
                Some(last)
            }
            _ => None,
        }
    }
}

impl Simulation {
    pub(super) fn clients_of(&self, target: &Target) -> Vec<ClientIndex> {
        match target {
            Target::Producers(all) => all.iter().copied().map(ClientIndex::Producer).collect(),
            Target::Group(it) => self.members_of(*it).map(ClientIndex::Consumer).collect(),
        }
    }

    /// A client as it was before the release at position `end`; as it is now if there is none.
    pub(crate) fn template(&self, index: ClientIndex, end: usize) -> Template {
        let mut later = self.releases.iter().skip(end);
        if let Some(saved) = later.find_map(|it| it.template(index, &self.config)) {
            return saved;
        }
        let (client, rate, instance, is_deployed) = match index {
            // `set producer` and `producer clone` change only the producer itself.
            ClientIndex::Producer(it) => {
                let producer = &self.producers[it.index()];
                let config = ProducerConfig {
                    client: producer.settings().clone(),
                    given: producer.properties().to_vec(),
                    ..self.config.producers[it.index()].clone()
                };
                (
                    Client::Producer(config),
                    producer.given_rate().clone(),
                    None,
                    true,
                )
            }
            ClientIndex::Consumer(it) => {
                let member = &self.consumers[it.index()];
                (
                    Client::Consumer(self.config.consumers[it.index()].clone()),
                    GivenRate::lasting(member.processing_rate()),
                    member.instance_id().map(Arc::from),
                    member.deployed_at().is_some(),
                )
            }
        };
        Template {
            client,
            rate,
            instance,
            is_deployed,
        }
    }

    /// A client as it was at the end of an instant.
    pub(crate) fn template_at(&self, client: ClientIndex, at: SimTime) -> Template {
        self.template(client, self.releases.partition_point(|it| it.at <= at))
    }

    /// The revisions of an application, oldest first. There is at least one.
    pub(crate) fn revisions(&self, target: &Target) -> Vec<Revision> {
        let client = self.clients_of(target)[0];
        let mut last = Revision {
            number: 1,
            at: match client {
                ClientIndex::Producer(it) => self.config.producers[it.index()].start,
                ClientIndex::Consumer(it) => self.config.consumers[it.index()].start,
            },
            build: 1,
            changes: ApplicationChanges::default(),
            restores: None,
            client,
            end: usize::MAX,
        };
        let mut all: Vec<Revision> = Vec::new();
        for (end, release) in self.releases.iter().enumerate() {
            let Some(common) = release.target.within(target) else {
                continue;
            };
            all.push(Revision { end, ..last });
            let restored = release
                .undid
                .and_then(|from| all.iter().find(|it| from <= it.end));
            last = Revision {
                number: last.number + 1,
                at: release.at,
                build: match restored {
                    Some(revision) => revision.build,
                    None if release.changes.changes_code() => last.number + 1,
                    None => last.build,
                },
                changes: release.changes,
                restores: restored.map(|it| it.number),
                client: self.clients_of(&common)[0],
                end: usize::MAX,
            };
        }
        all.push(last);
        all
    }

    /// The releases that a rollback undoes; `None` for any other deploy.
    pub(super) fn undo(&self, deploy: &Deploy) -> Result<Option<Undo>, String> {
        let Some(rollback) = deploy.rollback else {
            return Ok(None);
        };
        let revisions = self.revisions(&deploy.target);
        let current = revisions.len();
        let from = match rollback {
            Rollback::Previous if current == 1 => Err(Rollback::NO_HISTORY.to_owned()),
            Rollback::Previous => Ok(revisions[current - 2].end),
            Rollback::To(it) if it == current => Err(format!("revision {it} is already deployed")),
            Rollback::To(it) if (1..current).contains(&it) => Ok(revisions[it - 1].end),
            Rollback::To(it) => Err(format!(
                "there is no revision {it}; the latest is {current}"
            )),
        }?;
        let mut undone = self.releases[from..].to_vec();
        undone.retain(|it| it.target.within(&deploy.target).is_some());
        let mut deploy = deploy.clone();
        if let Target::Producers(all) = &mut deploy.target {
            all.retain(|producer| {
                undone.iter().any(|release| match &release.target {
                    Target::Producers(it) => it.binary_search(producer).is_ok(),
                    Target::Group(_) => false,
                })
            });
        }
        let changes = &mut deploy.application;
        changes.rate = undone.iter().find_map(|it| it.changes.rate);
        changes.members = undone.iter().find_map(|it| it.changes.members);
        changes.record_size = undone.iter().find_map(|it| it.changes.record_size);
        Ok(Some(Undo { from, deploy }))
    }

    /// Names the revision of a rollback that takes effect later, so that a deploy in the meantime
    /// does not change it.
    pub(crate) fn pin_rollback(&self, operation: &mut Operation) {
        if let [Command::Deploy(deploy)] = &mut operation.commands[..]
            && deploy.rollback == Some(Rollback::Previous)
            && let previous @ 1.. = self.revisions(&deploy.target).len() - 1
        {
            deploy.rollback = Some(Rollback::To(previous));
            operation.line = format!("{} --to-revision {previous}", operation.line);
        }
    }

    /// The record of a release that is about to be applied.
    pub(super) fn release(&self, at: SimTime, deploy: &Deploy, undid: Option<usize>) -> Release {
        let clients = self.clients_of(&deploy.target).into_iter();
        Release {
            at,
            target: deploy.target.clone(),
            changes: deploy.application,
            undid,
            before: clients.map(|it| self.template(it, usize::MAX)).collect(),
        }
    }
}
