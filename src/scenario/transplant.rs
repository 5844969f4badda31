//! Applies a rehearsal's incident to another scenario, the host, for `--on` and `--variant`.
//!
//! The result is the text of an ordinary scenario that extends the host, or contains a generated
//! one. It has the incident's faults, alerts, playbook and victory conditions, renamed for the
//! victims: the host's affected clients, topic and brokers. The caller runs it to check that it can
//! be won.

mod decoys;
mod focus;
mod game;
mod generated;
mod kept;
mod needs;
mod phrases;
mod roles;
pub(crate) mod standalone;
mod subjects;
mod timeline;
pub(crate) mod twist;
mod variant;
mod victims;

use std::sync::LazyLock;

use regex::{Captures, Regex};
use toml::{Table, Value};

use crate::command::units::show_duration;
use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::monitor::Setup;
use crate::kafka::metric_name::MetricUnit;
use crate::sim::time::SimTime;
use crate::text::strings::{escaped, listed};

use super::fields::ROOT;
use super::merged::{document, document_with};
use super::{Overrides, Scenario, Source, open};
use kept::Kept;
use needs::Need;
use phrases::Rewriter;
use roles::Roles;

pub(crate) use focus::BYSTANDERS;
pub(crate) use game::{Game, TIME_LIMIT};
pub(crate) use generated::cluster as generated_cluster;
pub(super) use needs::NEED_NAMES;
pub(crate) use variant::common_briefing;
pub(crate) use victims::{Host, PartitionLoad, Victims};

/// The host's lists that the incident's lists replace.
const LISTS: [&str; 5] = ["timeline", "alert", "step", "victory", "escalation"];
/// The host's lists that describe its own timeline.
const CLEARED: [&str; 2] = ["expect", "narration"];
/// The maximum number of producers, topics or groups that a briefing lists.
const LISTED_MAX: usize = 6;

/// Whether a value of `--set` changes the host, rather than the incident.
pub(crate) fn changes_host(set: &str) -> bool {
    let key = set.split(['.', '=']).next().unwrap_or(set).trim();
    !LISTS.contains(&key)
        && !["rehearsal", "expect"].contains(&key)
        && !set.starts_with("scenario.duration")
}

/// Whether an incident has a `[portable]` table.
pub(crate) fn is_portable(incident: &Source) -> bool {
    document(incident).contains_key("portable")
}

/// An incident with its roles.
#[derive(Clone)]
pub(crate) struct Incident {
    loaded: Scenario,
    document: Table,
    roles: Roles,
    kept: Kept,
    /// The `--variant` number; 0 keeps the incident's timing and rules.
    variant: u64,
    /// Whether it is the basis of a [`Game`].
    is_game: bool,
}

impl Incident {
    /// Fails if `[portable]` excludes the host, or names something that the incident lacks.
    pub(crate) fn new(mut loaded: Scenario, host: &Host, variant: u64) -> Result<Self, String> {
        let source = loaded.origin.source.clone();
        let mut document = document(&source);
        let portable = table(&document, "portable");
        if let Some(reason) = portable.get("never").and_then(Value::as_str)
            && !host.is_generated()
        {
            return Err(escaped(reason));
        }
        let set = roles::texts(&portable, "variant");
        if variant > 0 && !set.is_empty() {
            document = document_with(&source, &set);
            let overrides = Overrides {
                set,
                ..Overrides::default()
            };
            loaded = open(source, &overrides)
                .map_err(|it| format!("`variant` in its [portable] table is invalid\n\n{it}"))?;
        }
        let mut roles = Roles::of(&loaded, &document)?;
        if host.is_generated() {
            // Its other producers are bystanders, unless the incident asks for one of them.
            let is_other = |it: &Need| {
                matches!(
                    it,
                    Need::Transactional | Need::ReadCommitted | Need::Librdkafka
                )
            };
            if !roles.needs.iter().any(is_other) {
                roles.needs.extend([Need::Java, Need::NotTransactional]);
            }
        }
        let kept = if host.is_generated() {
            Kept::of(&document, &roles.producer)?
        } else {
            Kept::default()
        };
        Ok(Self {
            loaded,
            document,
            roles,
            kept,
            variant,
            is_game: false,
        })
    }

    /// Suitable victims for a seed, or what the host lacks.
    pub(crate) fn victims(&self, host: &Host, seed: u64) -> Result<Victims, String> {
        victims::choose(&self.roles, self.kept.record_size, host, seed)
    }

    /// Whether [`Victims::stable_offset`] can be part of the scenario.
    pub(crate) fn names_stable_offset(&self) -> bool {
        self.document.to_string().contains(victims::STABLE_OFFSET)
    }

    /// The scenario in which the incident happens to these victims.
    pub(crate) fn on(&self, host: &Host, victims: &Victims) -> Source {
        let rewriter = Rewriter::new(&self.roles, host, victims);
        let mut root = self.portable_part();
        let victim = &host.loaded.config.producers[victims.producer.index()];
        if victim.client.transactional_id().is_some() && self.roles.group.is_none() {
            allow_restart(&mut root, &self.roles.producer.name);
        }
        let mut root = Value::Table(root);
        rewriter.rewrite(&mut root);
        let [from, to] = [&self.loaded, &host.loaded].map(|it| it.monitor.naming.profile);
        let series = from.renamed_in(to);
        phrases::each_text(&mut root, "", &|_, text| phrases::replaced(text, &series));
        let mut root = root.as_table().cloned().unwrap_or_default();
        for goal in tables_mut(&mut root, "victory") {
            scale(goal, &self.roles, host, victims);
        }
        if let Some(principal) = host.principal(victims.producer) {
            for producer in tables_mut(&mut root, "producer") {
                producer.insert("principal".to_owned(), principal.as_str().into());
            }
        }
        let mut own = document(&host.loaded.origin.source);
        self.kept.give_to(host, victims, &mut own);
        let mut assumed = table(&table(&self.document, "portable"), "cluster");
        let cluster = table(&own, "cluster");
        assumed.retain(|key, _| !cluster.contains_key(key));
        root.insert("cluster".to_owned(), assumed.into());
        Self::cover_client(&mut root, host, victims);
        // The host's own alerts stay, and win if a name is the same.
        if let Some(Value::Array(alerts)) = root.get_mut("alert") {
            widen_ranges(alerts, host);
            let own = items(&own, "alert");
            alerts.retain(|alert| own.iter().all(|it| it.get("name") != alert.get("name")));
            alerts.extend_from_slice(own);
        }
        if let Some(Value::Table(rehearsal)) = root.get_mut("rehearsal") {
            let own = rehearsal.get("briefing").and_then(Value::as_str);
            let briefing = format!("{} {}", description(&host.loaded), own.unwrap_or(""));
            rehearsal.insert("briefing".to_owned(), briefing.into());
        }
        if self.variant > 0 {
            root = variant::apply(root, self, host, victims);
        }
        focus::apply(&mut root, host, victims);
        let mut name = self.loaded.name.clone();
        if let Some(reference) = &host.reference {
            root.insert("extends".to_owned(), reference.clone().into());
            name = format!("{name}-on-{}", host.loaded.name);
            self.configure_victim(&mut root, host, victims);
        } else {
            let topic = &host.loaded.config.topics[victims.topic.index()];
            root = generated::join(own, root, &topic.name);
            self.excuse_victim(&mut root, &victim.name);
        }
        // The incident's own question is about its own cluster.
        let text = format!("# What is wrong, and how do you restore service?\n\n{root}");
        Source::Text { name, text }
    }

    /// Gives the victim's service the properties of `[portable] config`.
    fn configure_victim(&self, root: &mut Table, host: &Host, victims: &Victims) {
        let config = table(&self.document, "portable").remove("config");
        if let Some(config) = config
            && let Some(service) = host.loaded.config.focus.service_of(victims.producer)
        {
            let entries = [("name", service.name.as_str().into()), ("config", config)];
            let victim = Table::from_iter(entries.map(|(key, it)| (key.to_owned(), it)));
            extend(root, "producer", [victim.into()]);
        }
    }

    /// Drops a generated cluster's goal that the victim keeps sending, if `without` names it.
    fn excuse_victim(&self, root: &mut Table, victim: &str) {
        let metric = |producer: &str| format!("producer.{producer}.kdrill-records-acked");
        if self
            .roles
            .omitted
            .contains(&metric(&self.roles.producer.name))
            && let Some(Value::Array(goals)) = root.get_mut("victory")
        {
            goals.retain(|it| it.get("metric") != Some(&metric(victim).into()));
        }
    }

    /// The tables that the incident carries to the host, still with the incident's names.
    fn portable_part(&self) -> Table {
        let portable = table(&self.document, "portable");
        let mut root = Table::new();
        for key in LISTS.into_iter().filter(|key| ROOT.field(key).is_some()) {
            let items = [items(&self.document, key), items(&portable, key)].concat();
            root.insert(key.to_owned(), items.into());
        }
        for key in CLEARED {
            root.insert(key.to_owned(), Value::Array(Vec::new()));
        }
        let is_brought = |it: &&Value| {
            let name = it.get("name").and_then(Value::as_str);
            self.roles.brings.iter().any(|it| Some(it.as_str()) == name)
        };
        let brought = items(&self.document, "producer").iter().filter(is_brought);
        root.insert(
            "producer".to_owned(),
            Value::Array(brought.cloned().collect()),
        );
        let mut scenario = table(&self.document, "scenario");
        scenario.retain(|key, _| ["title", "duration", "level", "blind"].contains(&key));
        scenario.insert("description".to_owned(), "".into());
        root.insert("scenario".to_owned(), scenario.into());
        root.insert("rehearsal".to_owned(), self.rehearsal(&portable).into());
        root
    }

    /// Sets every key that could otherwise be inherited from a host that is a rehearsal itself.
    fn rehearsal(&self, portable: &Table) -> Table {
        let mut rehearsal = table(&self.document, "rehearsal");
        rehearsal.insert("briefing".to_owned(), "".into());
        rehearsal.insert("vary".to_owned(), Value::Array(Vec::new()));
        for key in ["solution", "trap"] {
            rehearsal.entry(key).or_insert(Value::Array(Vec::new()));
        }
        for key in ["briefing", "cause", "solution", "trap"] {
            rehearsal.extend(portable.get(key).map(|it| (key.to_owned(), it.clone())));
        }
        if self.loaded.is_rehearsal() {
            let playbook = &self.loaded.playbook;
            let end = SimTime::ZERO + self.loaded.config.duration;
            for (key, at) in [
                ("begins", playbook.begins),
                ("deadline", playbook.deadline.unwrap_or(end)),
            ] {
                rehearsal.insert(
                    key.to_owned(),
                    show_duration(at.since(SimTime::ZERO)).into(),
                );
            }
        }
        rehearsal
    }

    /// Adds an alert if those of the incident cannot see the victim's client library.
    fn cover_client(root: &mut Table, host: &Host, victims: &Victims) {
        let mut exprs = items(root, "alert")
            .iter()
            .filter_map(|it| it.get("expr")?.as_str());
        let watches_java =
            exprs.any(|it| it.contains("kafka_producer_") && !it.contains("librdkafka_"));
        let producer = &host.loaded.config.producers[victims.producer.index()];
        if let Some(Value::Array(alerts)) = root.get_mut("alert")
            && watches_java
            && producer.client.java().is_none()
        {
            alerts.push(backlog_alert(&producer.name).into());
        }
    }
}

/// A transactional application exits if its transaction times out during an outage. Restarting it
/// is then part of the solution, and its uncommitted records do not count as lost.
fn allow_restart(root: &mut Table, producer: &str) {
    let restart = format!("producer restart {producer}");
    let has =
        |value: Option<&Value>, text: &str| value.is_some_and(|it| it.to_string().contains(text));
    for (list, key, text) in [
        ("step", "forbid", restart.as_str()),
        ("victory", "metric", "ledger.records-abandoned"),
    ] {
        if let Some(Value::Array(items)) = root.get_mut(list) {
            items.retain(|it| !has(it.get(key), text));
        }
    }
    if let Some(Value::Table(rehearsal)) = root.get_mut("rehearsal")
        && !has(rehearsal.get("solution"), &restart)
    {
        if let Some(Value::Array(lines)) = rehearsal.get_mut("solution") {
            lines.push(format!("at page+3m {restart}").into());
        }
        if let Some(Value::String(cause)) = rehearsal.get_mut("cause") {
            *cause = format!(
                "{} Restart {producer} if it has exited after a transaction timed out.",
                cause.trim_end()
            );
        }
    }
}

/// The ranges of an incident's alerts have enough samples at the default scrape interval. A host
/// that is scraped less often needs longer ones.
fn widen_ranges(alerts: &mut [Value], host: &Host) {
    static RANGE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\[([0-9]{1,6})([smh])\]").expect("a valid pattern"));
    let interval = host.loaded.monitor.scrape_interval.as_millis();
    let factor = interval.div_ceil(Setup::default().scrape_interval.as_millis());
    let widen = |range: &Captures<'_>| {
        format!(
            "[{}{}]",
            range[1].parse().unwrap_or(0_u64) * factor,
            &range[2]
        )
    };
    for alert in alerts {
        if let Some(Value::String(expr)) = alert.get_mut("expr") {
            *expr = RANGE.replace_all(expr, widen).into_owned();
        }
    }
}

/// librdkafka has no statistic for failed records, so this stands in for the Java client's alerts:
/// the queue holds more than 5 s of traffic, or nothing is sent.
fn backlog_alert(producer: &str) -> Table {
    let sent = format!("rate(librdkafka_txmsgs{{producer=\"{producer}\"}}[30s])");
    let expr = format!("librdkafka_msg_cnt > 5 * {sent} + 10 or {sent} == 0");
    let entries = [
        ("name", "ProducerBacklog"),
        ("expr", expr.as_str()),
        ("for", "20s"),
        (
            "say",
            "{{ $labels.producer }} is not delivering its records",
        ),
    ];
    let entries = entries.map(|(key, value)| (key.to_owned(), value.into()));
    entries.into_iter().collect()
}

/// Scales a bound in records or records/s by the ratio of the victim's load to the incident's.
fn scale(goal: &mut Table, roles: &Roles, host: &Host, victims: &Victims) {
    let path = goal.get("metric").and_then(Value::as_str).unwrap_or("");
    let name = path.rsplit('.').next().unwrap_or(path);
    let scopes = <Scope as strum::VariantArray>::VARIANTS.iter();
    let counts_records = scopes.flat_map(|it| it.definitions()).any(|it| {
        it.name == name && matches!(it.unit, MetricUnit::Records | MetricUnit::RecordsPerSecond)
    });
    let ratio = if path.starts_with("producer.") {
        host.producer_rate(victims.producer) / roles.producer_rate
    } else {
        host.topic_rate(victims.topic) / roles.topic_rate
    };
    if !counts_records || !ratio.is_finite() {
        return;
    }
    for key in ["below", "above"] {
        if let Some(bound) = goal.get_mut(key)
            && let Some(value) = bound.as_float().or(bound.as_integer().map(|it| it as f64))
        {
            // A count must be able to get below its bound.
            let round = if key == "below" {
                f64::ceil
            } else {
                f64::floor
            };
            *bound = Value::Integer(round(value * ratio) as i64);
        }
    }
}

/// Describes the whole host, so that the briefing does not point at the victims.
pub(super) fn description(host: &Scenario) -> String {
    let config = &host.config;
    let producers = config.producers.iter().map(|it| it.name.as_str());
    let topics = config.topics.iter().map(|it| it.name.as_str());
    let groups = config.groups.iter().map(|it| it.name.as_str());
    let kinds: [(&str, Vec<&str>); 3] = [
        ("Producers", producers.collect()),
        ("Topics", topics.collect()),
        ("Consumer groups", groups.collect()),
    ];
    let mut sentences = vec![format!(
        "You are on call for {}, a {}-broker cluster.",
        host.name,
        config.brokers.len()
    )];
    for (kind, mut names) in kinds.into_iter().filter(|it| !it.1.is_empty()) {
        let more = format!("{} more", names.len().saturating_sub(LISTED_MAX));
        if names.len() > LISTED_MAX {
            names.truncate(LISTED_MAX);
            names.push(&more);
        }
        sentences.push(format!("{kind}: {}.", listed(&names, "and")));
    }
    sentences.join(" ")
}

pub(super) fn table(parent: &Table, key: &str) -> Table {
    let table = parent.get(key).and_then(Value::as_table);
    table.cloned().unwrap_or_default()
}

pub(super) fn items<'a>(parent: &'a Table, key: &str) -> &'a [Value] {
    let items = parent.get(key).and_then(Value::as_array);
    items.map_or(&[], Vec::as_slice)
}

fn extend(root: &mut Table, list: &str, more: impl IntoIterator<Item = Value>) {
    let all = items(root, list).iter().cloned().chain(more).collect();
    root.insert(list.to_owned(), Value::Array(all));
}

fn tables_mut<'a>(parent: &'a mut Table, key: &str) -> impl Iterator<Item = &'a mut Table> {
    let items = parent.get_mut(key).and_then(Value::as_array_mut);
    items.into_iter().flatten().filter_map(Value::as_table_mut)
}
