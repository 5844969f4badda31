//! The playbook of a rehearsal: steps, escalations, the solution and the trap.

use crate::command::{self, CommandProblem, Names};
use crate::rehearsal::meaning::Meaning;
use crate::rehearsal::operator;
use crate::rehearsal::plan::{Requirement, StepRule, Trigger};
use crate::rehearsal::playbook::{Escalation, StepTerms};
use crate::rehearsal::script::{self, ScriptLine};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::tree::{Node, Value};
use crate::sim::config::Config;
use crate::sim::extension::Action;
use crate::sim::time::SimTime;
use crate::text::strings::nearest;

use super::rehearsal::sustained;
use super::timeline::pointed_at;
use super::{World, environment};

/// The lines of `solution` or `trap`.
pub(super) fn script(
    world: &mut World<'_>,
    table: &Fields<'_>,
    key: &str,
    config: &Config,
) -> Vec<ScriptLine> {
    let names = Names::planned(config);
    let mut lines = Vec::new();
    for (number, node) in (1..).zip(table.items(key)) {
        let Some(line) = node.as_text() else {
            continue;
        };
        let mut line = match script::parse_line(line, number) {
            Ok(line) => line,
            Err(text) => {
                world.problem(Problem::new("invalid script line").at(node.place, text));
                continue;
            }
        };
        let meanings = reported(world, node, &line.command, |it| Meaning::parse(it, &names));
        line.command = crate::secrets::masked(&line.command);
        if key == "solution" {
            let playbook = &mut world.playbook;
            playbook.solution.extend(meanings.into_iter().flatten());
            if playbook.simulator_only.is_none() && operator::is_simulator_only(&line.command) {
                playbook.simulator_only = Some(line.command.clone());
            }
        }
        lines.push(line);
    }
    lines
}

pub(super) fn steps(
    world: &mut World<'_>,
    root: Fields<'_>,
    context: (&Config, &[&str]),
) -> Vec<StepRule> {
    let names = Names::planned(context.0);
    let (mut rules, mut step_names) = (Vec::new(), Vec::new());
    for fields in root.tables("step") {
        let when = match fields.table("when") {
            Some(table) => sustained(world, &table, context).map(Trigger::When),
            None if fields.has("when") => world.moment(&fields, "when").map(Trigger::At),
            None => Some(Trigger::At(SimTime::ZERO)),
        };
        let mut terms = StepTerms {
            opens_at_page: !fields.has("when"),
            after: after(world, &fields, &step_names),
            required: Vec::new(),
            forbidden: meanings(world, list(&fields, "forbid"), &names),
            is_optional: fields.flag("optional"),
        };
        let require = if let Some(table) = fields.table("require") {
            sustained(world, &table, context).map(Requirement::State)
        } else {
            let nodes = list(&fields, "require");
            terms.required = meanings(world, nodes, &names);
            let lines = || nodes.iter().filter_map(Node::as_text);
            let commands = lines().filter_map(|it| command::parse(it, &names).ok());
            let words = lines().next().map(crate::secrets::masked);
            words.map(|words| Requirement::Commands(commands.collect(), words))
        };
        check_step(world, &fields, &step_names);
        let Some(when) = when else {
            continue;
        };
        step_names.push(fields.text("name"));
        world.playbook.steps.push(terms);
        rules.push(StepRule {
            when,
            say: fields.text("say").unwrap_or_default().trim().to_owned(),
            require,
            before: fields.duration("before"),
            hints: fields
                .texts("hints")
                .into_iter()
                .map(str::to_owned)
                .collect(),
        });
    }
    rules
}

fn check_step(world: &mut World<'_>, fields: &Fields<'_>, earlier: &[Option<&str>]) {
    for key in ["before", "optional"] {
        if fields.has(key) && !fields.has("require") {
            let problem = Problem::new(format!("`{key}` needs `require`"));
            world.problem(problem.at(fields.place_of(key), "this step has no `require`"));
        }
    }
    if let Some(name) = fields.text("name").filter(|it| earlier.contains(&Some(it))) {
        let problem = Problem::new(format!("duplicate step `{name}`"));
        world.problem(problem.at(fields.place_of("name"), "already defined"));
    }
}

fn after(world: &mut World<'_>, fields: &Fields<'_>, earlier: &[Option<&str>]) -> Option<usize> {
    let name = fields.text("after")?;
    let index = earlier.iter().position(|it| *it == Some(name));
    if index.is_none() {
        let near = nearest(name, earlier.iter().flatten().copied());
        let problem = Problem::new(format!("unknown step `{name}`")).maybe(near);
        world.problem(problem.at(
            fields.place_of("after"),
            "expected the name of an earlier step",
        ));
    }
    index
}

pub(super) fn escalations(world: &mut World<'_>, root: Fields<'_>, config: &Config) {
    let names = Names::planned(config);
    for fields in root.tables("escalation") {
        let Some((node, name)) = fields.node("team").zip(fields.text("team")) else {
            continue;
        };
        let Some(team) = reported(world, node, name, |it| operator::team(it, it)) else {
            continue;
        };
        if world.playbook.escalations.iter().any(|it| it.team == team) {
            let problem = Problem::new(format!("duplicate escalation to `{team}`"));
            world.problem(problem.at(node.place, "already defined"));
        }
        let nodes = list(&fields, "do").iter();
        let actions = nodes.filter_map(|node| team_action(world, node, (config, &names)));
        let escalation = Escalation {
            team,
            actions: actions.collect(),
            delay: fields.duration("delay").unwrap_or(operator::ESCALATION),
            reply: fields.text("reply").unwrap_or_default().trim().to_owned(),
        };
        world.playbook.escalations.push(escalation);
    }
}

fn team_action(
    world: &mut World<'_>,
    node: &Node,
    (config, names): (&Config, &Names),
) -> Option<Action> {
    let action = reported(world, node, node.as_text()?, |it| {
        command::parse_action(it, names)
    })?;
    let checked = match &action {
        Action::Command(command) if config.lacks_place_for(command) => {
            Err("a team cannot clone a producer or create a topic".into())
        }
        Action::Command(_) => Ok(()),
        Action::Operation(operation) => (operation.steps.iter())
            .try_for_each(|step| environment::check_step(world, config, step)),
    };
    if let Err(why) = checked {
        world.problem(Problem::new(why).at(node.place, ""));
    }
    Some(action)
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

fn meanings(world: &mut World<'_>, nodes: &[Node], names: &Names) -> Vec<Meaning> {
    let of = |node: &Node| reported(world, node, node.as_text()?, |it| Meaning::parse(it, names));
    nodes.iter().filter_map(of).flatten().collect()
}

/// Parses `line`, which `node` holds, and reports a problem at its place in the file.
fn reported<T>(
    world: &mut World<'_>,
    node: &Node,
    line: &str,
    parse: impl FnOnce(&str) -> Result<T, CommandProblem>,
) -> Option<T> {
    let report = |problem| {
        let problem = pointed_at(&problem, line, node.place, world.sources);
        world.problem(problem);
    };
    parse(line).map_err(report).ok()
}
