//! Resolves `[scenario] focus`, the clients that are simulated exactly, and rejects expectations
//! about clients outside it.

use crate::insight::observation::metrics::pattern;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::verdict::expect::expectation::{Check, EventKind, Expectation};
use crate::insight::verdict::expect::limit::LimitKind;
use crate::rehearsal::playbook::Playbook;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::config::{Config, Peer};
use crate::text::{self, strings::nearest};

use super::World;

/// Sets the focus of `config` and the services that its rehearsal counts, if the scenario has any.
pub(super) fn lower(
    world: &mut World<'_>,
    root: Fields<'_>,
    config: &mut Config,
    playbook: Option<&Playbook>,
) {
    let counted = names(world, (root.table("rehearsal"), "services"), config);
    if !counted.is_empty() {
        config.focus.count_only(&counted);
    }
    let named = names(world, (root.table("scenario"), "focus"), config);
    if named.is_empty() {
        return;
    }
    let operations = playbook.into_iter().flat_map(|it| {
        let escalations = it.escalations.iter().flat_map(|it| &it.operations);
        escalations.chain(&it.solution.operations)
    });
    let mut hosts = config.clients_named(operations);
    hosts.append(&mut world.watched_clients);
    config.set_focus(named, &hosts);
}

/// The services and groups in a list, each once.
fn names(
    world: &mut World<'_>,
    (table, key): (Option<Fields<'_>>, &str),
    config: &Config,
) -> Vec<String> {
    let mut names = Vec::new();
    for item in table.iter().flat_map(|it| it.items(key)) {
        match item.as_text().map(|name| resolve(name, key, config)) {
            Some(Ok(name)) if !names.contains(&name) => names.push(name),
            Some(Err(problem)) => world.problem(problem.at(item.span, "")),
            _ => {}
        }
    }
    names
}

/// The service or group that a name stands for. One producer stands for its service.
fn resolve(name: &str, key: &str, config: &Config) -> Result<String, Problem> {
    let focus = &config.focus;
    let services = focus.services().iter().map(|it| it.name.as_str());
    let known = services.chain(config.groups.iter().map(|it| it.name.as_str()));
    if known.clone().any(|it| it == name) {
        return Ok(name.to_owned());
    }
    let producer = config
        .producer_indices()
        .find(|it| config.producers[it.index()].name == name);
    let service = producer.and_then(|it| focus.service_of(it));
    service.map(|it| it.name.clone()).ok_or_else(|| {
        let problem = Problem::new(format!(
            "`{key}` names no producer or consumer group: `{name}`"
        ));
        problem.maybe(nearest(name, known))
    })
}

/// A background service has no client metrics and no record outcomes, so an expectation on them
/// could only hold by mistake.
pub(super) fn check(
    world: &mut World<'_>,
    tables: &[Fields<'_>],
    expectations: &[Expectation],
    config: &Config,
) {
    if !config.focus.is_partial() {
        return;
    }
    for expectation in expectations {
        let fields = &tables[expectation.table];
        if let Some((key, name)) = background_client(expectation, config) {
            let label = format!("this includes `{name}`, which is not simulated");
            world.problem(
                Problem::new("an expectation is outside the focus")
                    .at(fields.span_of(key), label)
                    .hint(format!(
                        "add `{name}` to the focus, or limit the expectation to the focus"
                    )),
            );
        }
    }
}

/// A background service or group that an expectation is about, and the key that says so.
fn background_client<'a>(
    expectation: &Expectation,
    config: &'a Config,
) -> Option<(&'static str, &'a str)> {
    let focus = &config.focus;
    let mut services = focus.background_services();
    let any = focus
        .background_services()
        .next()
        .map(|it| it.name.as_str());
    let name_of = |host| focus.background_name(host, config);
    Some(match &expectation.check {
        Check::Metric(check) => {
            let metrics = pattern::expand(&check.path, config).ok()?;
            let name = metrics.iter().find_map(|it| match it.subject {
                Subject::Ledger => any,
                subject => name_of(subject.client(config)?),
            });
            ("metric", name?)
        }
        Check::Event(check) => match (check.producer, &check.producers) {
            (Some(producer), _) => ("producer", name_of(Peer::Producer(producer))?),
            (None, Some(names)) => {
                let mut matching = config.producer_indices();
                let name = matching.find_map(|it| {
                    name_of(Peer::Producer(it)).filter(|_| {
                        text::pattern::matches(names, &config.producers[it.index()].name)
                    })
                });
                ("producer", name?)
            }
            (None, None) => ("event", any.filter(|_| is_about_producers(&check.event))?),
        },
        Check::Log { partition, .. } => {
            let (topic, _) = partition.rsplit_once('-')?;
            let writer = services.find(|it| {
                it.topics(config)
                    .any(|it| config.topics[it.index()].name == topic)
            });
            ("log", &*writer?.name)
        }
        Check::No { .. } => ("no", any?),
        Check::LeftOut(_) => return None,
        // The lag of a background group is measured too.
        Check::Limit(limit) if limit.kind == LimitKind::MaxLag => return None,
        Check::Limit(limit) => (
            limit.kind.key(),
            &services.find(|it| limit.selects(&it.name))?.name,
        ),
    })
}

fn is_about_producers(event: &EventKind) -> bool {
    match event {
        EventKind::Exception(_) => true,
        EventKind::Fact(kind) => kind.is_about_producers(),
    }
}
