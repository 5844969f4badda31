//! Parses and validates a rehearsal's playbook from its scenario file: steps, escalations, the
//! solution and the trap (a tempting but ineffective fix).

use super::rehearsal::check;
use super::timeline::pointed_at;
use super::{World, environment};
use crate::command::{self, Names, Parsed};
use crate::rehearsal::playbook::{
    Escalation, Opening, PlaybookStep, Script, Task, brokers_stopped,
};
use crate::rehearsal::subject::{Directory, EXAMPLES, Subject};
use crate::rehearsal::{inspection, operator, script};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::tree::{Node, Value};
use crate::sim::command::Command;
use crate::sim::command::operation::meaning::{Meaning, Target};
use crate::sim::command::operation::{Operation, Verb};
use crate::sim::config::Config;
use crate::text::strings::nearest;

/// The lines of a script whose times are valid, with their nodes.
pub(super) fn lines<'a>(
    world: &mut World<'_>,
    table: &Fields<'a>,
    key: &str,
) -> Vec<(&'a Node, script::ScriptLine)> {
    let numbered = (1..).zip(table.items(key));
    let lines = numbered.filter_map(|(number, node)| {
        let line = script::parse_line(node.as_text()?, number).map_err(|text| {
            world.problem(Problem::new("invalid script line").at(node.span, text));
        });
        Some((node, line.ok()?))
    });
    lines.collect()
}

/// The lines of `solution` or `trap`.
pub(super) fn script(
    world: &mut World<'_>,
    table: &Fields<'_>,
    key: &str,
    config: &Config,
) -> Script {
    let names = Names::planned(config);
    let mut script = Script::default();
    for (node, mut line) in lines(world, table, key) {
        let known = script.meanings.len();
        let operations = script.operations.len();
        reported(world, node, &line.command, |it| {
            parse_into(&mut script, it, &names, config)
        });
        let stops = script.operations[operations..].iter().map(brokers_stopped);
        let stops = std::iter::repeat_n(line.when.offset(), stops.sum());
        script.stops.extend(stops);

        let change = script.meanings[known..].iter().find(|it| it.is_change());
        let follows_change = script
            .changes
            .last()
            .is_some_and(|&(index, team)| team.is_none() && script.lines[index].when == line.when);
        let change = change.filter(|it| it.team().is_none() || !follows_change);
        script
            .changes
            .extend(change.map(|it| (script.lines.len(), it.team())));
        line.command = crate::secrets::masked(&line.command);
        script.lines.push(line);
    }
    script
}

/// Adds the meanings of a command, and its operation if it has one.
fn parse_into(
    script: &mut Script,
    line: &str,
    names: &Names,
    config: &Config,
) -> Result<(), command::Problem> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let on_host = |verb| match words[1..].last().filter(|it| !it.starts_with('-')) {
        None => Meaning::read(verb),
        Some(name) => match command::hosts(name, names) {
            Some(hosts) => Meaning::read(verb).on(hosts),
            None => Meaning::read(verb).target(Target::Name((*name).to_owned())),
        },
    };
    let meaning = match words.first().copied().unwrap_or_default() {
        "df" | "du" => on_host(Verb::DiskUsage),
        "iostat" => on_host(Verb::DiskLoad),
        "status" => on_host(Verb::Status),
        "query" => Meaning::read(Verb::Query),
        "wait" => Meaning::read(Verb::Wait),
        "diagnose" => Meaning::read(Verb::Diagnose),
        "escalate" => {
            let team = operator::team(words.get(1).unwrap_or(&""), line)?;
            Meaning::change(Verb::Escalate).target(Target::Team(team))
        }
        "logs" if words[1..] == ["brokers"] && names.peer("brokers").is_none() => {
            Meaning::read(Verb::Logs).on(config
                .broker_indices()
                .map(crate::sim::config::Peer::Broker))
        }
        "logs" => Meaning::read(Verb::Logs).on(command::logs::parse(line, names)?.source),
        _ => match command::parse_line(line, names)? {
            Parsed::Query(query) => query.meaning(config),
            Parsed::Operation(operation, _) if operation.deferred().is_some() => {
                let problem = command::Problem::on_line("a playbook cannot name a role", line);
                return Err(problem.hint("write the broker's id"));
            }
            Parsed::Operation(operation, _) => {
                script.meanings.extend(operation.meanings(config));
                script.operations.push(operation);
                return Ok(());
            }
        },
    };
    script.meanings.push(meaning);
    Ok(())
}

pub(super) fn steps(
    world: &mut World<'_>,
    root: Fields<'_>,
    context: (&Config, &[&str]),
) -> Vec<PlaybookStep> {
    let names = Names::planned(context.0);
    let mut steps = Vec::new();
    let mut step_names = Vec::new();
    for fields in root.tables("step") {
        let opens = match fields.table("when") {
            Some(table) => check(world, &table, context).map(Opening::When),
            None if fields.has("when") => world.moment(&fields, "when").map(Opening::At),
            None => Some(Opening::AtPage),
        };
        let after = after(world, &fields, &step_names);
        let forbidden = commands(world, list(&fields, "forbid"), &names, context.0).meanings;
        let require = if let Some(table) = fields.table("require") {
            check(world, &table, context).map(Task::State)
        } else {
            let nodes = list(&fields, "require");
            let mut parsed = commands(world, nodes, &names, context.0);
            let lines = nodes.iter().filter_map(Node::as_text);
            parsed.meanings.extend(lines.flat_map(inspection::of_query));

            nodes
                .iter()
                .find_map(Node::as_text)
                .map(|line| Task::Commands {
                    text: crate::secrets::masked(line),
                    meanings: parsed.meanings,
                    operations: parsed.operations,
                })
        };
        check_command(world, &fields, &step_names);
        let Some(opens) = opens else {
            continue;
        };
        step_names.push(fields.text("name"));
        let hints = fields.texts("hints").into_iter();
        steps.push(PlaybookStep {
            opens,
            after,
            say: fields.text("say").unwrap_or_default().trim().to_owned(),
            require,
            before: fields.duration("before"),
            is_optional: fields.flag("optional"),
            forbidden,
            hints: hints.map(str::to_owned).collect(),
        });
    }
    steps
}

fn check_command(world: &mut World<'_>, fields: &Fields<'_>, earlier: &[Option<&str>]) {
    for key in ["before", "optional"] {
        if fields.has(key) && !fields.has("require") {
            let problem = Problem::new(format!("`{key}` needs `require`"));
            world.problem(problem.at(fields.span_of(key), "this step has no `require`"));
        }
    }
    if let Some(name) = fields.text("name").filter(|it| earlier.contains(&Some(it))) {
        let problem = Problem::new(format!("duplicate step `{name}`"));
        world.problem(problem.at(fields.span_of("name"), "already defined"));
    }
}

fn after(world: &mut World<'_>, fields: &Fields<'_>, earlier: &[Option<&str>]) -> Option<usize> {
    let name = fields.text("after")?;
    let index = earlier.iter().position(|it| *it == Some(name));
    if index.is_none() {
        let near = nearest(name, earlier.iter().flatten().copied());
        let problem = Problem::unknown(format!("step `{name}`")).maybe(near);
        world.problem(problem.at(
            fields.span_of("after"),
            "expected the name of an earlier step",
        ));
    }
    index
}

pub(super) fn escalations(
    world: &mut World<'_>,
    root: Fields<'_>,
    config: &Config,
) -> Vec<Escalation> {
    let names = Names::planned(config);
    let mut escalations: Vec<Escalation> = Vec::new();
    // A twist may give a team a second subject.
    let has_twist = root.table("rehearsal").is_some_and(|it| it.has("twist"));
    for fields in root.tables("escalation") {
        let Some((node, name)) = fields.node("team").zip(fields.text("team")) else {
            continue;
        };
        let Some(team) = reported(world, node, name, |it| operator::team(it, it)) else {
            continue;
        };
        if !has_twist && escalations.iter().any(|it| it.team == team) {
            let problem = Problem::new(format!("duplicate escalation to `{team}`"));
            world.problem(problem.at(node.span, "already defined"));
        }
        let nodes = list(&fields, "do").iter();
        let operations = nodes.filter_map(|node| team_operation(world, node, config, &names));
        escalations.push(Escalation {
            team,
            operations: operations.collect(),
            about: subjects(world, list(&fields, "about"), &names, config),
            delay: fields.duration("delay").unwrap_or(operator::ESCALATION),
            reply: fields.text("reply").unwrap_or_default().trim().to_owned(),
        });
    }
    escalations
}

/// The subjects that `about` lists.
fn subjects(world: &mut World<'_>, nodes: &[Node], names: &Names, config: &Config) -> Vec<Subject> {
    let directory = Directory {
        names,
        config,
        aliases: &[],
    };
    let parse = |text: &str| {
        let problem = match &directory.subjects(&[text])[..] {
            [only] => return Ok(only.clone()),
            [] => format!("unknown host, client or principal `{text}`"),
            _ => format!("`{text}` is not one subject"),
        };
        Err(command::Problem::on_line(problem, text).hint(EXAMPLES))
    };
    let subject = |node: &Node| reported(world, node, node.as_text()?, parse);
    nodes.iter().filter_map(subject).collect()
}

fn team_operation(
    world: &mut World<'_>,
    node: &Node,
    config: &Config,
    names: &Names,
) -> Option<Operation> {
    let operation = reported(world, node, node.as_text()?, |it| {
        command::parse_operation(it, names)
    })?;
    let checked = match operation.command() {
        Some(command) if config.lacks_place_for(command) => {
            Err("a team cannot clone a producer or create a topic".into())
        }
        _ => operation
            .commands
            .iter()
            .try_for_each(|step| environment::check_command(world, config, step)),
    };
    if let Err(why) = checked {
        world.problem(Problem::new(why).at(node.span, ""));
    }
    Some(operation)
}

/// The value of a key that takes one item or a list.
pub(super) fn list<'a>(fields: &Fields<'a>, key: &str) -> &'a [Node] {
    match fields.node(key) {
        Some(Node {
            value: Value::Array(items),
            ..
        }) => items,
        Some(node) => std::slice::from_ref(node),
        None => &[],
    }
}

/// The commands of `require` or `forbid`, which have no times.
pub(super) fn commands(
    world: &mut World<'_>,
    nodes: &[Node],
    names: &Names,
    config: &Config,
) -> Script {
    let mut parsed = Script::default();
    for (node, line) in nodes.iter().filter_map(|it| Some((it, it.as_text()?))) {
        reported(world, node, line, |it| {
            parse_into(&mut parsed, it, names, config)
        });
    }
    parsed
}

/// Parses `line`, the text of `node`, and reports any error at its span in the file.
fn reported<T>(
    world: &mut World<'_>,
    node: &Node,
    line: &str,
    parse: impl FnOnce(&str) -> Result<T, command::Problem>,
) -> Option<T> {
    let report = |problem| {
        let problem = pointed_at(&problem, line, node.span, world.sources);
        world.problem(problem);
    };
    parse(line).map_err(report).ok()
}

/// The commands of the timeline entries with `routine = true`. Their errors are reported elsewhere.
pub(super) fn routine(root: Fields<'_>, config: &Config) -> Vec<Command> {
    let names = Names::planned(config);
    let marked = root
        .tables("timeline")
        .into_iter()
        .filter(|it| it.flag("routine"));
    marked
        .filter_map(|it| command::parse_operation(it.text("do")?, &names).ok())
        .flat_map(|it| it.commands)
        .collect()
}
