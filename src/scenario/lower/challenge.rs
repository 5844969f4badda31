//! Validates a scenario's `[challenge]` table and converts it to a `kdrill learn` challenge.

use super::{World, expect, playbook};
use crate::command::Names;
use crate::scenario::Overrides;
use crate::scenario::challenge::limit::{Limit, Reading};
use crate::scenario::challenge::{Challenge, Choice, Control, TimedLine, Variant};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::secrets::{Secrets, masked};
use crate::sim::config::Config;

/// One digit chooses an answer.
const CHOICES_MAX: usize = 9;

/// The `[challenge]` of the file itself. An inherited one does not count.
pub(in crate::scenario) fn own(root: Fields<'_>, main: super::SourceId) -> Option<Fields<'_>> {
    root.table("challenge").filter(|it| it.span.source == main)
}

pub(super) fn lower(
    world: &mut World<'_>,
    root: Fields<'_>,
    config: &Config,
    overrides: &Overrides,
) -> Option<Challenge> {
    let table = own(root, world.main).filter(|_| overrides.set.is_empty())?;
    if root.items("expect").is_empty() || root.span_of("expect").source != world.main {
        let problem = Problem::new("an exercise needs goals").at(table.span, "");
        world.problem(problem.hint("add [[expect]] tables to this file"));
    }
    if table.has("choice") && !(2..=CHOICES_MAX).contains(&table.items("choice").len()) {
        let problem = Problem::new(format!("an exercise needs 2 to {CHOICES_MAX} choices"));
        world.problem(problem.at(table.span_of("choice"), ""));
    }
    let choices = table.tables("choice").into_iter().filter_map(|it| {
        let fields = it.table("expect")?;
        let mut specs = expect::of_table(world, &fields, config);
        if specs.len() > 1 {
            world.problem(Problem::new("a choice has one expectation").at(fields.span, ""));
        }
        let spec = specs.pop()?;
        Some(Choice {
            answer: text(&it, "say"),
            spec,
            evidence: text(&it, "evidence"),
        })
    });
    let choices = choices.collect();
    let names = Names::planned(config);
    let commands = table.items("commands").iter().filter_map(|node| {
        let parsed = playbook::commands(world, std::slice::from_ref(node), &names, config);
        Some((masked(node.as_text()?), parsed.meanings))
    });
    let commands = commands.collect();
    let limits = table.tables("limit").into_iter();
    let limits = limits.filter_map(|it| limit(world, &it, config)).collect();
    let mut controls = Vec::new();
    for fields in table.tables("control") {
        controls.push(control(world, &fields, &controls));
    }
    let mut secrets = Secrets::default();
    secrets.set_controls(controls.iter().map(|it| it.name.clone()));
    Some(Challenge {
        story: text(&table, "story"),
        question: text(&table, "question"),
        choices,
        task: text(&table, "task"),
        hints: texts(&table, "hints"),
        explanation: text(&table, "explanation"),
        solution: lines(world, &table, "solution", &secrets),
        wrong: lines(world, &table, "wrong", &secrets),
        why_wrong: text(&table, "why-wrong"),
        allow: texts(&table, "allow"),
        commands,
        limits,
        controls,
    })
}

fn text(fields: &Fields<'_>, key: &str) -> String {
    fields.text(key).unwrap_or("").trim().to_owned()
}

fn texts(fields: &Fields<'_>, key: &str) -> Vec<String> {
    let texts = fields.texts(key).into_iter();
    texts.map(|it| it.trim().to_owned()).collect()
}

fn lines(
    world: &mut World<'_>,
    table: &Fields<'_>,
    key: &str,
    secrets: &Secrets,
) -> Vec<TimedLine> {
    let line = |it: Fields<'_>| {
        Some((
            world.moment(&it, "at")?,
            secrets.mask_command(it.text("do")?),
        ))
    };
    let lines: Vec<_> = table.tables(key).into_iter().filter_map(line).collect();
    if !lines
        .iter()
        .map(|it| it.0)
        .filter(|it| it.as_nanos() > 0)
        .is_sorted()
    {
        let problem = Problem::new(format!("the commands of `{key}` are not in time order"));
        world.problem(problem.at(table.span_of(key), ""));
    }
    lines
}

fn limit(world: &mut World<'_>, fields: &Fields<'_>, config: &Config) -> Option<Limit> {
    let span = fields.span_of("path");
    let Some(limit) = Limit::of(fields.text("path")?, config) else {
        let hint = "use producer.NAME.config.KEY, topic.NAME.partitions, \
                    topic.NAME.replication-factor or topic.NAME.config.min.insync.replicas";
        let problem = Problem::new("no producer or topic has this setting");
        world.problem(problem.at(span, "").hint(hint));
        return None;
    };
    let at_least = fields.number("at-least");
    let at_most = fields.number("at-most");
    let is_word = limit
        .subjects
        .iter()
        .any(|it| matches!(it.1, Reading::Word(_)));
    if is_word && at_least.or(at_most).is_some() {
        let problem = Problem::new("this setting is not a number").at(span, "");
        world.problem(problem.hint("without `at-least` and `at-most`, it must stay as it is"));
    }
    Some(Limit {
        at_least,
        at_most,
        ..limit
    })
}

fn control(world: &mut World<'_>, fields: &Fields<'_>, earlier: &[Control]) -> Control {
    let name = text(fields, "name");
    if earlier.iter().any(|it| it.name == name) {
        let problem = Problem::new(format!("duplicate control `{name}`"));
        world.problem(problem.at(fields.span_of("name"), ""));
    }
    if fields.has("option") && fields.items("option").len() < 2 {
        let problem = Problem::new("a control needs at least two options");
        world.problem(problem.at(fields.span_of("option"), ""));
    }
    let mut variants: Vec<Variant> = Vec::new();
    for option in fields.tables("option") {
        let name = text(&option, "name");
        let sets = texts(&option, "set");
        if sets.is_empty() != variants.is_empty() {
            let problem = Problem::new("the first option has no `set`, and all others need one");
            world.problem(problem.at(option.span, ""));
        } else if variants.iter().any(|it| it.name == name || it.sets == sets) {
            world.problem(Problem::new("duplicate option").at(option.span, ""));
        }
        variants.push(Variant { name, sets });
    }
    Control {
        name,
        meaning: text(fields, "meaning"),
        variants,
    }
}
