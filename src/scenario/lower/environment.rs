//! Converts a scenario's host limits (bandwidth, disk, heap), principals, callback times and ACLs
//! to the simulation's environment, and validates them.

use crate::compact::SortedMap;
use crate::insight::observation::events::symptom::client_name;
use crate::kafka::acl::{self, Acl, CLUSTER, Pattern, PatternType, Permission, ResourceType};
use crate::kafka::transport;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::command::Command;
use crate::sim::config::host::{BrokerHost, Capacity, ClientHost, ClientIndex};
use crate::sim::config::{Config, ProducerConfig};

use super::{World, zero};

/// Round trips in the life of a plaintext Java client that sends one record: TCP, ApiVersions and
/// Metadata to a bootstrap address; TCP, ApiVersions, InitProducerId and Produce to the leader.
const CLIENT_LIFE_ROUND_TRIPS: u64 = 7;

/// Reads a broker's limits. `of` gives the table that decides a key.
pub(super) fn broker<'a>(world: &mut World<'_>, of: impl Fn(&str) -> Fields<'a>) -> BrokerHost {
    BrokerHost {
        bandwidth: positive_rate(world, &of("host-bandwidth"), "host-bandwidth"),
        recovery_rate: positive_rate(world, &of("recovery-rate"), "recovery-rate"),
        disk: capacity(world, &of, ("disk-size", "disk-used")),
        heap: capacity(world, &of, ("heap-size", "heap-used")),
    }
}

fn capacity<'a>(
    world: &mut World<'_>,
    of: impl Fn(&str) -> Fields<'a>,
    (size, used): (&str, &str),
) -> Capacity {
    let capacity = Capacity {
        size: of(size).size(size),
        used: of(used).size(used).unwrap_or(0),
    };
    if capacity.size.is_some_and(|size| size <= capacity.used) {
        let problem = Problem::new(format!("`{size}` leaves no free space"));
        world.problem(problem.at(
            of(size).span_of(size),
            format!("must be greater than `{used}`, which is 0 by default"),
        ));
    }
    capacity
}

pub(super) fn positive_rate(world: &mut World<'_>, fields: &Fields<'_>, key: &str) -> Option<u64> {
    let rate = fields.byte_rate(key);
    if rate == Some(0) {
        world.problem(zero(fields, key));
    }
    rate
}

/// Reads the keys that `[[producer]]` and `[[consumer]]` share.
pub(super) fn client(world: &mut World<'_>, fields: &Fields<'_>) -> ClientHost {
    let principal = fields.text("principal");
    if principal.is_some_and(|name| name.trim().is_empty() || acl::principal(name) == "User:*") {
        let problem = Problem::new("invalid `principal`");
        world.problem(problem.at(fields.span_of("principal"), "expected a user name"));
    }
    ClientHost {
        bandwidth: positive_rate(world, fields, "host-bandwidth"),
        principal: principal.map(str::to_owned),
    }
}

/// Reads a producer's host, and checks what its loads do around `send()`.
pub(super) fn producer(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    config: &ProducerConfig,
) -> ClientHost {
    let mut host = client(world, fields);
    // The instances of one application share its credentials.
    if fields.has("count") && config.client.transport().is_authenticated() {
        host.principal = host
            .principal
            .or_else(|| fields.text("name").map(str::to_owned));
    }
    let mut callback_times = SortedMap::new();
    for (load, table) in config.loads.iter().zip(fields.tables("load")) {
        if *callback_times
            .entry(load.topic)
            .or_insert(load.callback_time)
            != load.callback_time
        {
            let problem = Problem::new(
                "loads of one producer to the same topic need the same `callback-time`",
            );
            world.problem(problem.at(
                table.span_of("callback-time"),
                "their records share batches",
            ));
        }
        if let Some(records) = load.records_per_client {
            check_churn(world, &table, config, records);
        }
    }
    host
}

fn check_churn(world: &mut World<'_>, table: &Fields<'_>, config: &ProducerConfig, records: u32) {
    let span = table.span_of("records-per-client");
    let is_alone =
        matches!(config.loads.as_slice(), [only] if only.threads == 1 && only.replay.is_none());
    let is_forwarding = config.client.transactional_id().is_some() && table.has("source");
    if !is_alone || !config.script.is_empty() || is_forwarding {
        let problem = Problem::new(
            "`records-per-client` needs a producer with one generated load and one thread",
        );
        let hint = "for concurrent clients, set `count` on the producer";
        return world.problem(
            problem
                .at(span, "scripts and transactional sources are not supported")
                .hint(hint),
        );
    }
    if config.client.transactional_id().is_some() {
        let note = Problem::new("all these clients share one producer id");
        let hint = "a new transactional.id for each client leaves a producer id in the brokers' \
            heaps each time. To simulate that growth, remove `transactional.id` and `transaction`";
        let note = note.at(span, "they have the same transactional.id");
        world.diagnostics.note(note.hint(hint));
    }
    let life = world.round_trip.times(CLIENT_LIFE_ROUND_TRIPS).as_seconds();
    let most = f64::from(records) / life;
    if table
        .record_rate("rate")
        .is_some_and(|rate| rate as f64 / 1e6 > most)
    {
        let note = Problem::new(format!(
            "one instance uses one client at a time, and reaches at most {most:.0} records/s"
        ));
        let hint = "divide the rate among several instances with `count`";
        world.diagnostics.note(
            note.at(
                span,
                format!("a client lives at least {CLIENT_LIFE_ROUND_TRIPS} round trips"),
            )
            .hint(hint),
        );
    }
}

/// The `[[acl]]` tables. Any of them, or `authorizer.class.name`, turns authorization on.
pub(super) fn acls(world: &mut World<'_>, root: Fields<'_>) -> Option<Vec<Acl>> {
    let tables = root.tables("acl");
    let has_authorizer = world.brokers.iter().any(|broker| {
        transport::text(&broker.given, "authorizer.class.name").is_some_and(|it| !it.is_empty())
    });
    let acls = tables.iter().flat_map(|table| acl_entries(world, table));
    (has_authorizer || !tables.is_empty()).then(|| acls.collect())
}

/// An authorizer without any ACL would deny everything, which is not what a team's broker
/// configuration means. Unless the timeline adds ACLs, everybody starts with full access.
pub(super) fn default_acls(world: &mut World<'_>, root: Fields<'_>, config: &mut Config) {
    let by_default = config
        .brokers
        .first()
        .and_then(|it| transport::text(&it.given, "allow.everyone.if.no.acl.found"));
    if config.acls.as_ref().is_some_and(Vec::is_empty)
        && !world.adds_acls
        && !by_default.is_some_and(|it| it.eq_ignore_ascii_case("true"))
    {
        config.acls = Some(Acl::allow_all());
        let note = Problem::new(
            "brokers have an authorizer but no ACL allows anything, so `User:*` is allowed everything",
        );
        world.diagnostics.note(
            note.at(root.span_of("cluster"), "")
                .hint("add [[acl]] tables"),
        );
    }
}

/// Notes the first client that cannot connect because of its security protocol.
pub(super) fn check_protocols(world: &mut World<'_>, root: Fields<'_>, config: &Config) {
    let found = ClientIndex::all(config).find_map(|client| {
        let transport = config.transport(client);
        config.brokers.iter().find_map(|broker| {
            let listeners = &broker.settings.listeners;
            let mismatch = listeners.mismatch(transport)?;
            let port = listeners.port_for(mismatch.client);
            Some((client, mismatch.client, mismatch.listener, port))
        })
    });
    let Some((client, own, listener, port)) = found else {
        return;
    };
    let note = Problem::new(format!(
        "`{}` cannot connect: its security.protocol is {own}, but the listener's is {listener}",
        client_name(client, config)
    ));
    // Another port keeps the client's encryption and authentication.
    let fix = match port {
        Some(port) => format!("use port {port} in bootstrap.servers"),
        None => format!("set config.security.protocol = \"{listener}\""),
    };
    let hint = format!("unless that is the incident, {fix}");
    world
        .diagnostics
        .note(note.at(root.span_of("cluster"), "").hint(hint));
}

/// Fails if a timeline command cannot work, as far as that is known before the run.
pub(super) fn check_command(
    world: &mut World<'_>,
    config: &Config,
    command: &Command,
) -> Result<(), String> {
    if let Command::AddAcls(acls) = command {
        world.adds_acls |= acls.iter().any(|it| it.permission == Permission::Allow);
    }
    match command {
        Command::Credential(credential, _) => {
            crate::sim::simulation::health::check_credential(config, credential)
        }
        Command::AddAcls(_) | Command::RemoveAcls(_) if config.acls.is_none() => Err(
            "brokers have no authorizer; add [[acl]] tables or set authorizer.class.name"
                .to_owned(),
        ),
        Command::ResizeHeap(broker, _) if config.broker_host(*broker).heap.size.is_none() => {
            Err("the broker's heap is unlimited; set `heap-size`".to_owned())
        }
        _ => Ok(()),
    }
}

fn acl_entries(world: &mut World<'_>, table: &Fields<'_>) -> Vec<Acl> {
    let named = [
        ("topic", ResourceType::Topic),
        ("group", ResourceType::Group),
        ("transactional-id", ResourceType::TransactionalId),
    ];
    let named = named
        .into_iter()
        .filter_map(|(key, kind)| Some((kind, table.text(key)?)));
    let resources: Vec<_> = named
        .chain(
            table
                .flag("cluster")
                .then_some((ResourceType::Cluster, CLUSTER)),
        )
        .collect();
    let [(resource, name)] = resources[..] else {
        let problem = Problem::new("an ACL needs exactly one resource");
        world.problem(problem.at(
            table.span,
            "set one of `topic`, `group`, `transactional-id` and `cluster`",
        ));
        return Vec::new();
    };
    let kind = match table.text("pattern") {
        Some("prefixed") => PatternType::Prefixed,
        _ => PatternType::Literal,
    };
    let permission = match table.text("permission") {
        Some("deny") => Permission::Deny,
        _ => Permission::Allow,
    };
    let operations = table.texts("operations");
    if operations.is_empty() && table.has("operations") {
        world.problem(
            Problem::new("`operations` is empty")
                .at(table.span_of("operations"), "expected at least one"),
        );
    }
    let mut acls = Vec::new();
    for operation in operations {
        match resource.operation(operation) {
            Ok(operation) => acls.push(Acl {
                pattern: Pattern {
                    resource,
                    name: name.to_owned(),
                    kind,
                },
                principal: acl::principal(table.text("principal").unwrap_or_default()),
                operation,
                permission,
            }),
            Err(why) => world.problem(
                Problem::new(format!("invalid operation `{operation}`"))
                    .at(table.span_of("operations"), why),
            ),
        }
    }
    acls
}
