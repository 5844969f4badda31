//! Converts a scenario's `[[producer]]` tables to validated client settings, loads and scripts.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::import::config::{Selection, Tolerance};
use crate::kafka::config;
use crate::kafka::config::catalog::Component;
use crate::kafka::settings::JavaProducerSettings;
use crate::kafka::version::KafkaVersion;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::set;
use crate::sim::config::focus::Service;
use crate::sim::config::host::ClientHost;
use crate::sim::config::{
    ClientConfig, Monitor, PRODUCERS_MAX, ProducerConfig, ProducerOrigin, THREADS_MAX,
};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

use super::dialect::{self, Dialect};
use super::settings::Settings;
use super::{World, config_file, environment, is_reserved, load, rdkafka, script, too_many};

/// The shortest interval between two reads by a monitoring agent.
const MONITOR_EVERY_MIN: SimSpan = SimSpan::from_millis(100);

/// The producers of one table, by final name; several if it has a `count`.
pub(super) struct Plan<'a> {
    names: Vec<String>,
    /// The index of the first.
    first: usize,
    fields: Fields<'a>,
}

impl Plan<'_> {
    pub(super) fn service(&self) -> Option<Service> {
        let service = Service {
            name: self.fields.text("name")?.to_owned(),
            producers: self.first as u16..(self.first + self.names.len()) as u16,
        };
        (!self.names.is_empty()).then_some(service)
    }
}

/// Assigns names and indexes to all producers, expanding `count`.
pub(super) fn plan<'a>(world: &mut World<'_>, root: Fields<'a>) -> Vec<Plan<'a>> {
    let mut plans: Vec<Plan<'a>> = Vec::new();
    let mut first_at: SortedMap<String, Fields<'a>> = SortedMap::new();
    for fields in root.tables("producer") {
        let name = fields.text("name").unwrap_or("?");
        if is_reserved(name) {
            let label = "reserved for brokers and the controller";
            let problem = Problem::new(format!("invalid producer name `{name}`"));
            world.problem(problem.at(fields.span_of("name"), label));
        }
        let names: Vec<String> = match fields.whole::<u32>("count") {
            Some(count) => (1..=count).map(|n| format!("{name}-{n}")).collect(),
            None => vec![name.to_owned()],
        };
        if first_at.len() + names.len() > PRODUCERS_MAX {
            world.problem(too_many("producers", PRODUCERS_MAX, fields.span));
            break;
        }
        for name in &names {
            // Duplicate tables were reported earlier; names expanded from `count` can collide too.
            let other = first_at.insert(name.clone(), fields);
            if let Some(other) = other.filter(|other| other.has("count") || fields.has("count")) {
                world.problem(
                    Problem::new(format!("duplicate producer name `{name}`"))
                        .at(
                            fields.span_of("name"),
                            "duplicate after `count` is expanded",
                        )
                        .at(other.span_of("name"), "first defined here"),
                );
            }
        }
        let first = plans.last().map_or(0, |last| last.first + last.names.len());
        plans.push(Plan {
            names,
            first,
            fields,
        });
    }
    if plans.is_empty() && root.has("producer") {
        let problem = Problem::new("the scenario has no producers");
        world.problem(problem.at(root.span_of("producer"), "expected at least one"));
    }
    world.producers = plans
        .iter()
        .flat_map(|plan| plan.names.iter().cloned())
        .collect();
    plans
}

/// Lowers the producers of one table: they differ in nothing but their name.
pub(super) fn producers(world: &mut World<'_>, plan: &Plan<'_>) -> Vec<ProducerConfig> {
    let fields = plan.fields;
    world.diagnostics.producer = Some(ProducerIndex(plan.first as u16));
    let (client, given, dialect, tolerance) = client(world, &fields);
    let on_failed = tolerance.map(|it| it.on_failed(&client));
    check_state_log(world, &fields, &client);
    check_loads(world, &fields, &client);
    let loads: Vec<_> = fields
        .tables("load")
        .iter()
        .take(THREADS_MAX as usize + 1)
        .map(|load| load::load(world, load, dialect, &client, on_failed))
        .collect();
    let script = script::script(world, &fields, dialect);
    let start = world.moment(&fields, "start").unwrap_or(SimTime::ZERO);
    let threads = loads
        .iter()
        .map(|load| load.threads)
        .fold(0, u32::saturating_add);
    if threads > THREADS_MAX {
        let most = THREADS_MAX as usize;
        world.problem(too_many(
            "threads across the loads of a producer",
            most,
            fields.span,
        ));
    }
    // `kdrill serve` adds a producer without work through `--set`.
    let is_added = world.sources.path(fields.span.source) == set::SHOWN_AS;
    if loads.is_empty() && script.is_empty() && !is_added {
        let name = fields.text("name").unwrap_or("?");
        let note = Problem::new(format!("producer `{name}` sends nothing"));
        world
            .diagnostics
            .note(note.at(fields.span, "no load or script"));
    }
    let mut first = ProducerConfig {
        host: ClientHost::default(),
        name: String::new(),
        origin: ProducerOrigin::Scenario,
        rack: client
            .java()
            .and_then(|client| client.client_rack.clone())
            .or_else(|| fields.text("rack").map(str::to_owned)),
        client,
        given,
        start,
        monitor: monitor(world, &fields, dialect),
        loads,
        script,
        trace: fields
            .texts("trace")
            .iter()
            .map(|key| key.as_bytes().to_vec())
            .collect(),
        curves: Arc::new([]),
    };
    first.host = environment::producer(world, &fields, &first);
    let named = |name: &String| ProducerConfig {
        name: name.clone(),
        ..first.clone()
    };
    plan.names.iter().map(named).collect()
}

fn monitor(world: &mut World<'_>, fields: &Fields<'_>, dialect: Dialect) -> Option<Monitor> {
    let table = fields.table("monitor")?;
    if dialect != Dialect::Java {
        let problem = Problem::new("`monitor` is not supported by librdkafka");
        world.problem(
            problem
                .at(fields.span_of("monitor"), "Java client only")
                .hint("set config.statistics.interval.ms"),
        );
        return None;
    }
    let from = world.moment(&table, "from")?;
    let every = table.duration("every")?;
    if every < MONITOR_EVERY_MIN {
        let problem = Problem::new("`every` is too short");
        let least = crate::command::units::show_duration(MONITOR_EVERY_MIN);
        let label = format!("expected at least {least}");
        world.problem(problem.at(table.span_of("every"), label));
        return None;
    }
    Some(Monitor { every, from })
}

/// A client's properties as supplied.
type Given = Vec<(String, String)>;

/// A producer's effective client configuration, supplied properties, library and error tolerance.
fn client(
    world: &mut World<'_>,
    fields: &Fields<'_>,
) -> (ClientConfig, Given, Dialect, Option<Tolerance>) {
    let mut settings = Settings::default();
    let mut inline = Settings::default();
    inline.put_table(fields);
    let selection = Selection {
        client: stated_client(fields, &inline),
        release: fields.version("version").filter(|_| !fields.has("client")),
        overrides: inline.pairs(),
        ..Selection::of(Component::Producer)
    };
    let imported = config_file::import(world, fields, &selection, &mut settings);
    settings.put_table(fields);
    let tolerance = imported.as_ref().and_then(|it| it.tolerance);
    if imported
        .as_ref()
        .map(|it| it.component)
        .or(selection.client)
        == Some(Component::Librdkafka)
    {
        let (client, given) = rdkafka::client(world, fields, &settings);
        let dialect = Dialect::Librdkafka(client.delivery_reports);
        return (
            ClientConfig::Rdkafka(Box::new(client)),
            given,
            dialect,
            tolerance,
        );
    }
    rdkafka::no_delivery_report(world, fields);
    if let Some((name, python)) = fields
        .text("name")
        .zip(imported.as_ref().and_then(|it| it.python))
    {
        world.python_clients.insert(name.to_owned(), python);
    }
    if let Some((name, platform)) = fields
        .text("name")
        .zip(imported.as_ref().and_then(|it| it.platform))
    {
        world.platforms.insert(name.to_owned(), platform);
    }
    let detected = imported.and_then(|it| {
        it.version
            .filter(|_| !fields.has("version") || it.takes_release(&selection))
    });
    let version = detected.unwrap_or_else(|| dialect::java_version(world, fields));
    let (client, given) = java(world, fields, version, settings);
    (
        ClientConfig::Java(Arc::new(client)),
        given,
        Dialect::Java,
        tolerance,
    )
}

/// A Java client's effective settings. Reports validation errors and falls back to the defaults.
fn java(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    version: KafkaVersion,
    mut settings: Settings,
) -> (JavaProducerSettings, Given) {
    let defaults = || (JavaProducerSettings::defaults(version), Vec::new());
    rack(world, fields, version, &mut settings);
    let pairs = settings.pairs();
    settings
        .report(
            config::java::validate(version, &pairs),
            fields.span,
            world.diagnostics,
        )
        .map_or_else(defaults, |effective| (effective, pairs))
}

/// Checks `transaction`: one load of a transactional producer has it, unless it has a source.
fn check_loads(world: &mut World<'_>, fields: &Fields<'_>, client: &ClientConfig) {
    let is_transactional = client.transactional_id().is_some();
    let tables = fields.tables("load");
    let says = |load: &Fields<'_>| load.has("transaction");
    for load in tables.iter().filter(|load| says(load) && !is_transactional) {
        let problem = Problem::new("`transaction` requires a transactional producer");
        let span = load.span_of("transaction");
        let hint = "set config.transactional.id on the producer";
        world.problem(
            problem
                .at(span, "the producer has no transactional.id")
                .hint(hint),
        );
    }
    let Some(first) = tables.first() else { return };
    if is_transactional && !tables.iter().any(|load| says(load) || load.has("source")) {
        let problem = Problem::new("a load of a transactional producer needs `transaction`");
        let hint = "for example, transaction = { records = 500 }";
        let label = "no commit interval is set";
        world.problem(problem.at(first.span, label).hint(hint));
    }
    for load in tables.iter().filter(|load| says(load)).skip(1) {
        let problem = Problem::new("`transaction` can be set on only one load per producer");
        let label = "already set by an earlier load";
        world.problem(problem.at(load.span_of("transaction"), label));
    }
}

/// Warns if there are too few brokers for `__transaction_state`, so that no transaction can start.
fn check_state_log(world: &mut World<'_>, fields: &Fields<'_>, client: &ClientConfig) {
    let Some(first) = world.brokers.first() else {
        return;
    };
    let factor = first.settings.transactions.state_log_replication_factor;
    let brokers = world.brokers.len();
    if client.transactional_id().is_none() || usize::from(factor) <= brokers {
        return;
    }
    let title = format!(
        "`__transaction_state` needs {factor} replicas but the cluster has {brokers} broker(s): \
         init_transactions will time out"
    );
    let note = Problem::new(title).at(fields.span, "this producer is transactional");
    let hint = "lower config.transaction.state.log.replication.factor and \
                config.transaction.state.log.min.isr in [cluster]";
    world.diagnostics.note(note.hint(hint));
}

/// The client that the table names, or that its other keys imply. Otherwise `config-file` decides.
fn stated_client(fields: &Fields<'_>, inline: &Settings) -> Option<Component> {
    if fields.text("client") == Some("librdkafka") {
        return Some(Component::Librdkafka);
    }
    let is_java = ["client", "version", "monitor"]
        .iter()
        .any(|key| fields.has(key))
        || fields
            .tables("load")
            .iter()
            .any(|load| load.has("throttle"))
        || inline
            .list
            .iter()
            .any(|it| !Component::Librdkafka.accepts(&it.key));
    is_java.then_some(Component::Producer)
}

/// Sets `client.rack` from `rack`, if the client version has that property.
fn rack(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    version: KafkaVersion,
    settings: &mut Settings,
) {
    const KEY: &str = "client.rack";
    if fields.text("rack").is_none() || settings.get(KEY).is_some() {
        return;
    }
    let span = fields.span_of("rack");
    let is_known = config::java::find(KEY).is_some_and(|key| key.is_known_to(version));
    if !is_known {
        let note = Problem::new(format!(
            "`rack` only sets the host's location: Java client {version} has no {KEY}"
        ));
        return world
            .diagnostics
            .note(note.at(span, "the property was added in 4.4"));
    }
    settings.put_field(KEY, fields, "rack");
}
