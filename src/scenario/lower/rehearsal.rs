//! Converts a scenario's `[rehearsal]`, `[[alert]]` and `[[victory]]` tables to the playbook of an
//! on-call rehearsal, and validates their conditions.

use crate::command::units::show_duration;
use crate::insight::diagnosis::warning::{Subject, WarningKind, warning_names};
use crate::insight::verdict::expect::expectation::Across;
use crate::rehearsal::playbook::{
    Alert, Check, Objective, Playbook, Predicate, Purpose, Secrecy, Twist, Victory,
};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::tree::Node;
use crate::sim::command::operation::Operation;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::{append, nearest};

use super::{World, challenge, expect, metric, playbook, prometheus};

/// Each form of condition, with the keys that it accepts besides `for`.
const FORMS: [(&str, &[&str]); 6] = [
    (
        "metric",
        &[
            "below",
            "above",
            "equals",
            "between",
            "increase-over",
            "across",
        ],
    ),
    ("event", &["producer", "message", "count"]),
    ("expr", &["keep-firing-for"]),
    ("warning", &[]),
    ("alert", &[]),
    ("healthy", &[]),
];
/// Keys that are allowed with every form of condition.
const BESIDE: [&str; 4] = ["name", "say", "for", "follow-up"];

/// The rehearsal's playbook; `None` if the scenario is not a rehearsal.
pub(super) fn playbook(
    world: &mut World<'_>,
    root: Fields<'_>,
    config: &Config,
    timeline: &[(SimTime, Operation)],
) -> Option<Playbook> {
    // The playbook of a challenge's base would give the answer away.
    if challenge::own(root, world.main).is_some() {
        return None;
    }
    let names = ["rehearsal", "alert", "step", "victory"];
    if !names.iter().any(|name| root.has(name)) && world.monitor.alerts().next().is_none() {
        return None;
    }
    let alerts = alerts(world, root, config);
    let alert_names: Vec<&str> = alerts.iter().map(|alert| alert.name.as_str()).collect();
    let routine = playbook::routine(root, config);
    let mut faults = timeline
        .iter()
        .filter(|(_, it)| !it.commands.iter().all(|step| routine.contains(step)));
    let fault = faults.next().map(|it| it.0);
    // Beside a fault, a late start is only how the scenario begins.
    let rises = config.rises();
    let rises =
        rises.filter(|(at, it)| fault.is_none() || *at != config.producers[it.index()].start);
    let cause = rises.map(|it| it.0).chain(fault).min();
    let mut plan = Playbook {
        purpose: Purpose::Rehearsal,
        steps: playbook::steps(world, root, (config, &alert_names)),
        victory: victory(world, root, (config, &alert_names)),
        begins: cause
            .or(timeline.first().map(|it| it.0))
            .unwrap_or_default(),
        routine,
        ..Playbook::default()
    };
    if root
        .table("scenario")
        .is_some_and(|table| table.flag("blind"))
    {
        plan.secrecy = Secrecy::Blind;
    }
    plan.alerts = alerts;
    plan.escalations = playbook::escalations(world, root, config);
    if let Some(table) = root.table("rehearsal") {
        rehearsal(world, &table, config, &mut plan);
    }
    Some(plan)
}

fn rehearsal(world: &mut World<'_>, table: &Fields<'_>, config: &Config, plan: &mut Playbook) {
    let text = |name| table.text(name).unwrap_or_default().trim().to_owned();
    plan.briefing = text("briefing");
    plan.cause = text("cause");
    plan.begins = world.moment(table, "begins").unwrap_or(plan.begins);
    plan.variant = table.whole("variant").unwrap_or(0);
    plan.unavoidable = table.whole("unavoidable").unwrap_or(0);
    plan.deadline = world.moment(table, "deadline");
    plan.objective = table.table("objective").map(|objective| Objective {
        share_ppm: objective.share("share").unwrap_or(1_000_000),
        within: objective.duration("within").unwrap_or_default(),
    });
    plan.twist = table.table("twist").map(|twist| Twist {
        name: twist.text("name").unwrap_or_default().to_owned(),
        description: twist.text("description").unwrap_or_default().to_owned(),
        until: SimTime::ZERO + twist.duration("until").unwrap_or_default(),
    });
    plan.solution = playbook::script(world, table, "solution", config);
    plan.response = playbook::lines(world, table, "response")
        .into_iter()
        .map(|it| it.1)
        .collect();
    for line in &mut plan.response {
        line.command = crate::secrets::masked(&line.command);
    }
    plan.trap = playbook::script(world, table, "trap", config);
    let diagnoses = playbook::list(table, "diagnosis")
        .iter()
        .filter_map(Node::as_text);
    plan.diagnoses = diagnoses.map(str::to_owned).collect();
    for cause in table.tables("causes") {
        let [name, description] =
            ["diagnosis", "description"].map(|key| cause.text(key).unwrap_or_default().trim());
        if plan.causes.iter().any(|it| it.0.eq_ignore_ascii_case(name)) {
            let problem = Problem::new(format!("duplicate cause `{name}`"));
            world.problem(problem.at(cause.span_of("diagnosis"), "already defined"));
        }
        plan.causes.push((name.to_owned(), description.to_owned()));
    }
}

fn alerts(world: &mut World<'_>, root: Fields<'_>, config: &Config) -> Vec<Alert> {
    let mut list: Vec<Alert> = Vec::new();
    for fields in root.tables("alert") {
        let Some(name) = fields.text("name") else {
            continue;
        };
        if list.iter().any(|other| other.name == name) {
            let problem = Problem::new(format!("duplicate alert `{name}`"));
            world.problem(problem.at(fields.span_of("name"), "already defined"));
        }
        if let Some(check) = check(world, &fields, (config, &[])) {
            list.push(Alert {
                name: name.to_owned(),
                check,
                is_follow_up: fields.flag("follow-up"),
                say: fields.text("say").unwrap_or_default().trim().to_owned(),
            });
        }
    }
    for (id, rule) in prometheus::alerts_of_files(&world.monitor) {
        list.push(Alert {
            name: rule.name.clone(),
            check: Check {
                predicate: Predicate::Rule(id),
                hold: SimSpan::from_millis(rule.for_ms as u64),
                text: rule.expr.split_whitespace().collect::<Vec<_>>().join(" "),
            },
            say: String::new(),
            is_follow_up: false,
        });
    }
    list
}

fn victory(world: &mut World<'_>, root: Fields<'_>, context: (&Config, &[&str])) -> Vec<Victory> {
    let mut list = Vec::new();
    for fields in root.tables("victory") {
        if let Some(check) = check(world, &fields, context) {
            let name = fields.text("name").unwrap_or(&check.text).to_owned();
            list.push(Victory { name, check });
        }
    }
    list
}

/// The condition that a table holds, and for how long it must hold.
pub(super) fn check(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    context: (&Config, &[&str]),
) -> Option<Check> {
    let (predicate, mut words) = predicate(world, fields, context)?;
    let hold = fields.duration("for").unwrap_or_default();
    if hold.as_nanos() > 0 {
        append(&mut words, format_args!(" for {}", show_duration(hold)));
    }
    Some(Check {
        predicate,
        hold,
        text: words,
    })
}

/// A table's condition and its description. `alerts` has the names that it can refer to.
pub(super) fn predicate(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    (config, alerts): (&Config, &[&str]),
) -> Option<(Predicate, String)> {
    match expect::form(world, fields, &FORMS, &BESIDE)? {
        "metric" => metric(world, fields, config),
        "event" => event(world, fields),
        "expr" => {
            let rule = prometheus::rule_of(world, fields)?;
            Some((
                Predicate::Rule(rule),
                fields.text("expr")?.trim().to_owned(),
            ))
        }
        "warning" => warning(world, fields),
        "healthy" => healthy(world, fields, config),
        _ => alert(world, fields, alerts),
    }
}

fn warning(world: &mut World<'_>, fields: &Fields<'_>) -> Option<(Predicate, String)> {
    let name = fields.text("warning")?;
    if let Ok(kind) = name.parse::<WarningKind>() {
        let text = format!("warning {name} is active");
        return Some((Predicate::Warning(kind), text));
    }
    let names = warning_names();
    let problem = Problem::unknown(format!("warning `{name}`"));
    let problem = problem.at(fields.span_of("warning"), "");
    world.problem(match nearest(name, names.iter().copied()) {
        None => problem.hint(format!("warnings: {}", names.join(", "))),
        near => problem.maybe(near),
    });
    None
}

fn healthy(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    config: &Config,
) -> Option<(Predicate, String)> {
    let name = fields.text("healthy")?;
    let known = clients(config);
    let own = known.iter().filter(|it| it.0 == name);
    let own: Vec<_> = own.flat_map(|it| it.1.iter().copied()).collect();
    if own.is_empty() {
        let near = nearest(name, known.iter().map(|it| it.0));
        let problem = Problem::unknown(format!("producer or group `{name}`")).maybe(near);
        world.problem(problem.at(fields.span_of("healthy"), ""));
        return None;
    }
    world
        .watched_clients
        .extend(own.iter().filter_map(|it| match *it {
            Subject::Producer(it) => Some(Peer::Producer(it)),
            Subject::Group(it) => Some(Peer::Group(it)),
            _ => None,
        }));
    Some((Predicate::Healthy(own), format!("{name} is healthy")))
}

/// The names that `healthy` accepts, each with its producers or its group.
pub(crate) fn clients(config: &Config) -> Vec<(&str, Vec<Subject>)> {
    let services = config.focus.services().iter().map(|it| {
        let producers = it
            .producers
            .clone()
            .map(|it| Subject::Producer(ProducerIndex(it)));
        (it.name.as_str(), producers.collect())
    });
    let groups = config.group_indices().zip(&config.groups);
    let groups = groups.map(|(index, it)| (it.name.as_str(), vec![Subject::Group(index)]));
    services.chain(groups).collect()
}

fn metric(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    config: &Config,
) -> Option<(Predicate, String)> {
    // As in Prometheus, an alert fires for any matching series.
    let is_alert = fields.spec.name == "[[alert]]";
    let default = if is_alert { Across::Any } else { Across::All };
    let metric::Selection {
        metrics,
        across,
        description,
    } = metric::select(world, fields, config, default)?;
    if let [metric] = metrics[..] {
        world.watched_clients.extend(metric.subject.client(config));
    }
    let (bound, what) = expect::bound(world, fields)?;
    let growth = fields.duration("increase-over");
    let words = match growth {
        Some(span) => format!(
            "increase of {description} over {} {what}",
            show_duration(span)
        ),
        None => format!("{description} {what}"),
    };
    Some((
        Predicate::Metric {
            metrics,
            across,
            bound,
            growth,
        },
        words,
    ))
}

fn event(world: &mut World<'_>, fields: &Fields<'_>) -> Option<(Predicate, String)> {
    let (words, check) = expect::event_check(world, fields)?;
    Some((Predicate::Event(check), words))
}

fn alert(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    alerts: &[&str],
) -> Option<(Predicate, String)> {
    let name = fields.text("alert")?;
    if let Some(index) = alerts.iter().position(|known| *known == name) {
        return Some((Predicate::Alert(index), format!("alert {name} fires")));
    }
    let near = nearest(name, alerts.iter().copied());
    let problem = Problem::unknown(format!("alert `{name}`")).maybe(near);
    world.problem(problem.at(fields.span_of("alert"), "expected the name of an [[alert]]"));
    None
}
