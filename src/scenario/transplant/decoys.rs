//! The harmless changes of a variant, which look like its faults in `kubectl get events`.
//!
//! Invariant: each kind has its own draws, so that a variant keeps its times and victims.

use toml::{Table, Value, toml};

use super::game::routine;
use super::{Host, Incident, Victims, extend, generated};
use crate::scenario::vary::Draws;
use crate::sim::command::Command;
use crate::sim::config::{Peer, ValueConfig};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// The last harmless change is at most this many seconds before the incident.
const COINCIDENCE_SECONDS: u64 = 30;

/// Settings whose change has no noticeable effect, on either client library.
const PRODUCER_CHANGES: [&str; 3] = [
    "metadata.max.age.ms=240000",
    "retry.backoff.ms=150",
    "reconnect.backoff.ms=80",
];

const GROUP_CHANGES: [&str; 3] = [
    "max.poll.records=400",
    "fetch.max.wait.ms=400",
    "max.partition.fetch.bytes=2097152",
];

const TOPIC_CHANGES: [&str; 3] = [
    "segment.bytes=536870912",
    "segment.ms=86400000",
    "delete.retention.ms=43200000",
];

/// Changes of an application's code that leave a generated service's behaviour as it is.
const CODE_CHANGES: [&str; 4] = [
    "",
    " callback-time=0",
    " records-per-client=",
    " compresses-to=0.5",
];
/// Harmless doses of the releases that cause incidents.
const LOOKALIKES: [&str; 3] = [
    "callback-time=20us",
    "records-per-client=1000000",
    "retry.backoff.ms=120",
];
/// Client ids that never run. They get the quota on a team's own cluster, whose quotas must stay.
const ABSENT_CLIENTS: [&str; 4] = ["nightly-export", "reindex", "load-test", "migration"];
const QUOTA: &str = "kafka-configs.sh --alter --entity-type clients --entity-name";

/// The changes after a fault come within this many seconds.
const AFTERMATH_SECONDS: u64 = 12;
/// Timeline entries within this time of an incident's beginning belong to its onset.
const ONSET: SimSpan = SimSpan::from_seconds(30);

pub(super) struct Decoys<'a> {
    incident: &'a Incident,
    host: &'a Host,
    victims: &'a Victims,
    begins: SimTime,
    /// Whether a fault strikes a broker, so that all clients may have a backlog.
    is_widespread: bool,
}

impl<'a> Decoys<'a> {
    pub(super) fn new(
        incident: &'a Incident,
        host: &'a Host,
        victims: &'a Victims,
        begins: SimTime,
    ) -> Self {
        let mut commands = incident
            .loaded
            .config
            .timeline
            .iter()
            .flat_map(|(_, it)| &it.commands);
        let is_widespread = commands.any(|it| {
            matches!(
                it,
                Command::Broker(..)
                    | Command::Link(Peer::Broker(_) | Peer::Any, ..)
                    | Command::RestartBroker(_)
                    | Command::RestartInTurn(_)
                    | Command::Address(..)
            )
        });
        Self {
            incident,
            host,
            victims,
            begins,
            is_widespread,
        }
    }

    /// `draws` continue those of the variant's timing.
    pub(super) fn add_to(&self, root: &mut Table, draws: &mut Draws) {
        extend(root, "timeline", self.earlier_changes(draws));
        if self.host.is_generated() {
            if self.incident.is_game {
                self.add_for_game(root);
            }
            extend(root, "timeline", self.later_changes());
        }
    }

    /// A time from 5 to `5 + range` seconds before the incident.
    fn before(&self, range: u64, draws: &mut Draws) -> SimTime {
        SimTime::from_seconds(self.begins.as_seconds() as u64 - 5 - draws.below(range))
    }

    /// Three changes before the incident. One is timed to look like the cause.
    fn earlier_changes(&self, draws: &mut Draws) -> Vec<Value> {
        let config = &self.host.loaded.config;
        let mut change = |command: &str, names: Vec<&str>, settings: &[&str]| {
            Some(format!(
                "{command} {} {}",
                one_of(&names, draws)?,
                one_of(settings, draws)?
            ))
        };
        let producers = config.producers.iter().map(|it| it.name.as_str());
        let groups = config.groups.iter().map(|it| it.name.as_str());
        let topics = config.topics.iter().map(|it| it.name.as_str());
        let rates = [
            "--add-config producer_byte_rate=1048576",
            "--add-config producer_byte_rate=200000",
        ];
        let mut release = change("deploy", producers.collect(), &PRODUCER_CHANGES);
        let group = change("deploy", groups.collect(), &GROUP_CHANGES);
        let topic = change("topic config", topics.collect(), &TOPIC_CHANGES);
        let mut quota = change(QUOTA, ABSENT_CLIENTS.to_vec(), &rates);
        if self.host.is_generated() {
            let mut own = Draws::new(self.incident.variant, "earlier changes");
            release = release
                .zip(one_of(&CODE_CHANGES, &mut own))
                .map(|(settings, code)| settings + code);
            quota = self.quota(&self.bystanders(), &mut own).or(quota);
        }
        let mut changes: Vec<String> = [release, group, topic, quota]
            .into_iter()
            .flatten()
            .collect();
        let first = draws.below(changes.len() as u64) as usize;
        changes.rotate_left(first);
        let history = self.begins.as_seconds() as u64 - 15;
        let timed = changes.iter().zip([COINCIDENCE_SECONDS, history, history]);
        timed
            .map(|(command, range)| routine(self.before(range, draws), command))
            .collect()
    }

    /// Half of all games each: a retired user loses an ACL, and a small service is deployed.
    fn add_for_game(&self, root: &mut Table) {
        let mut draws = Draws::new(self.incident.variant, "decoys");
        let mut time =
            || Some(self.before(COINCIDENCE_SECONDS, &mut draws)).filter(|_| draws.below(2) == 0);
        let mut names =
            generated::spare_names(self.incident.variant).skip(self.incident.roles.brings.len());
        let topics = &self.host.loaded.config.topics;
        let victim = self.victims.topic.index();
        if let (Some(at), Some(user)) = (time(), names.next()) {
            extend(
                root,
                "timeline",
                [routine(at, &revocation(user, &topics[victim].name))],
            );
        }
        if let (Some(at), Some(name)) = (time(), names.next()) {
            let at = format!("{}s", at.as_seconds());
            let topic = topics[(victim + 1) % topics.len()].name.as_str();
            let producer = toml! {
                name = name
                start = at
                load = [{ topic = topic, rate = 3, key = { cycle = 600 }, value = { bytes = 300 } }]
            };
            extend(root, "producer", [producer.into()]);
        }
    }

    /// A quota, a revoked ACL and a release after the fault, each in three variants of four.
    fn later_changes(&self) -> Vec<Value> {
        let config = &self.host.loaded.config;
        let loaded = &self.incident.loaded;
        let mut draws = Draws::new(
            self.incident.variant,
            &format!("later changes {}", self.victims.partition),
        );
        let offsets = loaded
            .config
            .timeline
            .iter()
            .map(|(at, _)| at.since(loaded.playbook.begins));
        let fault = self.begins + offsets.filter(|it| *it <= ONSET).max().unwrap_or_default();
        let revoked = one_of(&self.bystanders(), &mut draws).and_then(|user| {
            let user = &config.producers[user.index()];
            let unused: Vec<_> = config
                .topic_indices()
                .filter(|it| user.loads.iter().all(|load| load.topic != *it))
                .collect();
            Some(revocation(
                &user.name,
                config.topic_name(one_of(&unused, &mut draws)?),
            ))
        });
        let is_plain_java = |it: &ProducerIndex| {
            let client = &config.producers[it.index()].client;
            client.java().is_some() && client.transactional_id().is_none()
        };
        let mut restartable = self.bystanders();
        restartable.retain(|it| self.tolerates_restart() && is_plain_java(it));
        let release = one_of(&restartable, &mut draws)
            .zip(one_of(&LOOKALIKES, &mut draws))
            .map(|(it, change)| format!("deploy {} {change}", config.producers[it.index()].name));
        // After a long onset, this quota could replace one that a twist gives such a client.
        let mut limitable = self.bystanders();
        limitable.retain(|it| fault == self.begins || !is_plain_java(it));
        let changes = [self.quota(&limitable, &mut draws), revoked, release]
            .into_iter()
            .flatten();
        changes
            .filter_map(|command| {
                let at = fault + SimSpan::from_seconds(1 + draws.below(AFTERMATH_SECONDS));
                (draws.below(4) > 0).then(|| routine(at, &command))
            })
            .collect()
    }

    /// Whether the incident is a limit, a surge or a slow callback. Any other may depend on the
    /// producer ids and connections that a bystander's restart changes.
    fn tolerates_restart(&self) -> bool {
        let timeline = &self.incident.loaded.config.timeline;
        !timeline.is_empty()
            && timeline
                .iter()
                .flat_map(|(_, it)| &it.commands)
                .all(|step| match step {
                    Command::Deploy(it) => it.application.callback_time.is_some(),
                    _ => matches!(
                        step,
                        Command::RemoveAcls(_) | Command::SetQuota { .. } | Command::SetRate { .. }
                    ),
                })
    }

    /// The producers that do not write to the victim's topic.
    fn bystanders(&self) -> Vec<ProducerIndex> {
        let config = &self.host.loaded.config;
        config
            .producer_indices()
            .filter(|it| {
                config.producers[it.index()]
                    .loads
                    .iter()
                    .all(|it| it.topic != self.victims.topic)
            })
            .collect()
    }

    /// A quota for a bystander, which it does not reach even while it catches up.
    fn quota(&self, bystanders: &[ProducerIndex], draws: &mut Draws) -> Option<String> {
        let index = one_of(bystanders, draws)?;
        let producer = &self.host.loaded.config.producers[index.index()];
        let ValueConfig::Fixed(bytes) = producer.loads.first()?.values else {
            return None;
        };
        let traffic = (self.host.producer_rate(index) * f64::from(bytes)) as u64;
        let headroom = if self.is_widespread { 60 } else { 3 };
        let rate = headroom * traffic + draws.below(traffic);
        Some(format!(
            "{QUOTA} {} --add-config producer_byte_rate={rate}",
            producer.client.client_id()
        ))
    }
}

fn one_of<T: Copy>(all: &[T], draws: &mut Draws) -> Option<T> {
    all.get(draws.below(all.len() as u64) as usize).copied()
}

fn revocation(user: &str, topic: &str) -> String {
    format!(
        "kafka-acls.sh --remove --force --allow-principal User:{user} --operation Write \
         --topic {topic}"
    )
}
