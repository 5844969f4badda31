//! The twists of `--twist`: complications that combine with any incident, read from `twists.toml`.

use std::sync::LazyLock;

use serde::{Deserialize, Deserializer};
use toml::{Table, Value};

use crate::command::units;
use crate::scenario::vary::Draws;
use crate::sim::config::ProducerConfig;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;

use super::needs::{self, Need};
use super::phrases::each_text;
use super::{Host, Incident, Victims};

/// The quota of a bystander, as a share of the bytes that it sends to an average broker.
const QUOTA_SHARE: f64 = 0.2;

static TABLES: LazyLock<Vec<Value>> = LazyLock::new(|| {
    let file: Table = include_str!("twists.toml").parse().expect("valid TOML");
    super::items(&file, "twist").to_vec()
});
static TWISTS: LazyLock<Vec<Twist>> = LazyLock::new(|| {
    let twists = TABLES.iter().cloned().map(Value::try_into);
    twists.collect::<Result<_, _>>().expect("valid twists")
});

/// A twist. Its texts have placeholders, unless [`Twist::filled`] returned it.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Twist {
    pub(crate) name: String,
    /// For the debrief; empty for the twist that changes nothing.
    pub(super) description: String,
    pub(super) hint: Option<String>,
    pub(crate) evidence: Option<Evidence>,
    /// The alert that pages, if that is the evidence.
    pub(crate) alert: String,
    /// An alert that only the trials have, so that the evidence depends on no scrape interval.
    pub(super) probe: Option<Value>,
    /// Whether it applies only where the incident's usual solution fails.
    pub(crate) is_decisive: bool,
    pub(crate) effect: Option<Effect>,
    /// The time after the page before which no win is declared.
    #[serde(deserialize_with = "duration")]
    pub(super) until: SimSpan,
    /// Pairs of a time, such as `page+20s`, `page-2s` or `fault-8s`, and a command.
    pub(super) timeline: Vec<(String, String)>,
    /// Lines that join the incident's solution.
    pub(super) solution: Vec<String>,
    /// The delay of the changes in the incident's solution.
    #[serde(deserialize_with = "duration")]
    pub(super) postpones: SimSpan,
    /// A response that the twist suggests, and that must fail.
    pub(super) trap: Vec<String>,
    /// Scenario tables that join the incident's, by list.
    pub(super) adds: Table,
}

/// How an operator can notice a twist.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Evidence {
    /// Its alert pages.
    Alert,
    /// `kubectl get events` lists its change.
    Event,
    /// A team replies to the usual request.
    Reply,
    /// The first alert resolves without any action.
    Recovery,
}

/// A change to the incident's own solution and escalations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Effect {
    /// Each team that has a fix refers the operator to another team.
    Handover,
    /// The solution's changes are made just before the page, so doing nothing wins.
    Repair,
}

fn duration<'de, D: Deserializer<'de>>(from: D) -> Result<SimSpan, D::Error> {
    let span = units::duration(&String::deserialize(from)?);
    span.map_err(|_| serde::de::Error::custom("expected a duration"))
}

impl Twist {
    /// All twists. The first, `none`, changes nothing.
    pub(crate) fn all() -> &'static [Self] {
        &TWISTS
    }

    /// Whether it changes anything.
    pub(crate) const fn is_some(&self) -> bool {
        self.evidence.is_some()
    }

    /// This twist with names for its placeholders, or what the host lacks for it.
    pub(super) fn filled(
        &self,
        incident: &Incident,
        host: &Host,
        victims: &Victims,
    ) -> Result<Self, String> {
        let table = TABLES
            .iter()
            .find(|it| it["name"].as_str() == Some(&self.name));
        let mut table = table.expect("a twist of the file").clone();
        for (placeholder, need, value) in subjects(incident, host, victims) {
            let placeholder = format!("{{{placeholder}}}");
            if table.to_string().contains(&placeholder) {
                let value = value.ok_or_else(|| format!("the complication needs {need}"))?;
                each_text(&mut table, "", &|_, it| it.replace(&placeholder, &value));
            }
        }
        Ok(table.try_into().expect("a valid twist"))
    }
}

/// Each placeholder, what it needs, and its value. An `other-` subject has no role in the incident.
fn subjects(
    incident: &Incident,
    host: &Host,
    victims: &Victims,
) -> [(&'static str, &'static str, Option<String>); 6] {
    const PRODUCER: &str = "a second Java producer without transactions, on another topic";
    let config = &host.loaded.config;
    let producer = |index: ProducerIndex| &config.producers[index.index()];
    let victim = producer(victims.producer);
    let mut draws = Draws::new(
        incident.variant,
        &format!("bystanders {}", victims.partition),
    );
    let mut draw = |count: usize| draws.below(count as u64) as usize;

    let brokers = victims.brokers.get(incident.roles.brokers.len().max(1)..);
    let broker = brokers.and_then(|it| it.get(draw(it.len())));
    let is_other = |it: &ProducerConfig| it.client.client_id() != victim.client.client_id();
    let others: Vec<_> = host
        .suitable(&[Need::Java, Need::NotTransactional])
        .filter(|(it, partition)| partition.topic != victims.topic && is_other(producer(*it)))
        .collect();
    let other = others.get(draw(others.len()));
    let quota = other.map(|(index, partition)| {
        let bytes = host.producer_rate(*index) * partition.bytes / partition.records;
        (QUOTA_SHARE * bytes / config.brokers.len() as f64).ceil()
    });
    let other = other.map(|it| producer(it.0));
    let groups: Vec<_> = host
        .partitions
        .iter()
        .filter(|it| it.topic != victims.topic && it.records > 0.0)
        .flat_map(|it| needs::groups(host, it, &[]))
        .filter(|it| Some(*it) != victims.group)
        .collect();
    let group = groups.get(draw(groups.len()));
    [
        ("producer", "a producer", Some(victim.name.clone())),
        (
            "other-broker",
            "a broker that the incident leaves alone",
            broker.map(|it| config.brokers[it.index()].id.to_string()),
        ),
        ("other-producer", PRODUCER, other.map(|it| it.name.clone())),
        (
            "other-client-id",
            PRODUCER,
            other.map(|it| shell_words::quote(it.client.client_id()).into_owned()),
        ),
        ("other-quota", PRODUCER, quota.map(|it| it.to_string())),
        (
            "other-group",
            "a consumer group on another topic",
            group.map(|it| config.groups[it.index()].name.clone()),
        ),
    ]
}
