//! Parses a scenario's `[[timeline]]` entries into validated, time-ordered faults and commands.

use crate::command::prompt::{self, Word};
use crate::command::{self, Names};
use crate::compact::Sort;
use crate::scenario::Clients;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::sources::Sources;
use crate::scenario::tree::Span;
use crate::sim::command::deploy::{Rollback, Target};
use crate::sim::command::operation::Operation;
use crate::sim::command::{Command, Inquiry};
use crate::sim::config::Config;
use crate::sim::ids::TopicIndex;
use crate::sim::time::SimTime;

use super::{World, environment};

/// The `[[timeline]]` entries sorted by time; entries with the same time keep their order.
pub(super) fn timeline(
    world: &mut World<'_>,
    root: Fields<'_>,
    config: &mut Config,
) -> Vec<(SimTime, Operation)> {
    let newcomers = admit(root, config);
    let clones = config.producers.iter().skip(world.producers.len());
    world.producers.extend(clones.map(|it| it.name.clone()));
    let names = &grown(root, &made(config, &newcomers));
    // A line may depend on a setting or a transactional id that an earlier line gave.
    let mut changed = names.clone();
    let mut timeline = Vec::new();
    let mut changes = Vec::new();
    for (fields, newcomer) in root.tables("timeline").into_iter().zip(newcomers) {
        if world.diagnostics.is_full() {
            break;
        }
        let at = world.moment(&fields, "at");
        let Some(line) = fields.text("do") else {
            continue;
        };
        if let Some(verb) = prompt::word(line).map(Word::name) {
            let title =
                format!("`{verb}` is an interactive command and cannot be used in the timeline");
            let problem = Problem::new(title).at(fields.span_of("do"), "");
            world.problem(problem.hint("type it at the prompt"));
            continue;
        }
        let parse_with = match world.clients {
            Clients::Real => command::parse_served_operation,
            Clients::Simulated => command::parse_operation,
        };
        let parse = || parse_with(line, names).or_else(|_| parse_with(line, &changed));
        let action = newcomer.map_or_else(parse, Ok);
        if let (Ok(action), Some(at)) = (&action, at) {
            changed.follow_operation(action);
            changes.push((at, action.clone(), fields.span_of("do")));
        }
        let span = fields.span_of("do");
        match action.map(|it| (check(world, config, &it, span), it)) {
            Ok((Ok(()), operation)) => timeline.extend(at.map(|at| (at, operation))),
            Ok((Err(problem), _)) => world.problem(problem),
            Err(problem) => world.problem(pointed_at(&problem, line, span, world.sources)),
        }
    }
    check_deploys(world, config, changes);
    timeline.stable_sort_by_key(|(at, _)| *at);
    timeline
}

/// Whether the timeline can hold this operation.
fn check(
    world: &mut World<'_>,
    config: &Config,
    operation: &Operation,
    span: Span,
) -> Result<(), Problem> {
    match operation.command() {
        Some(command) if config.lacks_place_for(command) => {
            let title = "cannot clone a producer that a later timeline entry creates";
            Err(Problem::new(title).at(span, "move this entry after that one"))
        }
        // This tool's output is recorded as an event, so it is allowed.
        Some(Command::Inquire(Inquiry::Transactions(_))) => Ok(()),
        Some(Command::Inquire(_) | Command::Follow { .. }) => {
            let problem = Problem::new("this read-only command cannot be used in the timeline");
            Err(problem.at(span, "").hint("type it at the prompt"))
        }
        _ => operation
            .commands
            .iter()
            .try_for_each(|step| environment::check_command(world, config, step))
            .map_err(|why| Problem::new(why).at(span, "")),
    }
}

/// Validates each deploy against the settings that its clients have by then.
fn check_deploys(
    world: &mut World<'_>,
    config: &Config,
    mut actions: Vec<(SimTime, Operation, Span)>,
) {
    actions.retain(|(_, action, _)| !action.client_changes().is_empty());
    let is_deploy =
        |action: &Operation| !matches!(action.command(), Some(Command::SetClient { .. }));
    if !actions.iter().any(|(_, action, _)| is_deploy(action)) {
        return;
    }
    actions.stable_sort_by_key(|(at, ..)| *at);
    let mut state = config.clone();
    // The settings after a rollback are known only to the run, which checks later deploys.
    let mut deployed = Vec::new();
    let mut rolled_back = Vec::new();
    for (_, action, span) in actions {
        for deploy in action.client_changes() {
            let overlaps = |it: &Target| it.within(&deploy.target).is_some();
            if deploy.rollback.is_some() {
                if !deployed.iter().any(overlaps) {
                    world.problem(Problem::new(Rollback::NO_HISTORY).at(span, ""));
                }
                rolled_back.push(deploy.target);
                continue;
            }
            deployed.extend((!deploy.only_scales()).then(|| deploy.target.clone()));
            if rolled_back.iter().any(overlaps) {
                continue;
            }
            let mut next = state.clone();
            match deploy.apply(&mut next) {
                Ok(()) => state = next,
                Err(why) if is_deploy(&action) => world.problem(Problem::new(why).at(span, "")),
                Err(_) => {}
            }
        }
    }
}

/// Assigns indexes to the clients and topics that the timeline adds, in file order. Returns, for
/// each entry, its operation if it adds one.
fn admit(root: Fields<'_>, config: &mut Config) -> Vec<Option<Operation>> {
    let mut names = Names::of(config);
    let of_line = |fields: &Fields<'_>| {
        let action = command::parse_operation(fields.text("do")?, &names).ok()?;
        let adds = matches!(
            action.command(),
            Some(Command::CloneProducer { .. } | Command::CreateTopic(_))
        );
        (adds || action.tool_producer().is_some() || config.lacks_slot_for(&action)).then(|| {
            config.admit_operation(&action);
            names = Names::of(config);
            action
        })
    };
    root.tables("timeline").iter().map(of_line).collect()
}

/// The run's names plus the topics that the timeline creates or that brokers may auto-create.
fn made(config: &Config, newcomers: &[Option<Operation>]) -> Names {
    let mut names = Names::of(config);
    let brokers = &config.brokers[0].settings;
    let all = (0..config.topics.len() as u16).map(|index| (TopicIndex(index), None));
    let asked_for = all.filter(|_| brokers.auto_create_topics);
    let created = newcomers
        .iter()
        .filter_map(|action| match action.as_ref()?.command() {
            Some(Command::CreateTopic(new)) => Some((new.topic, new.layout.partitions())),
            _ => None,
        });
    for (topic, partitions) in asked_for.chain(created) {
        let partitions = partitions.unwrap_or(brokers.num_partitions);
        names.set_partitions(topic, partitions.max(names.partitions_of(topic)));
    }
    names
}

/// Adds the partitions that the timeline creates, so that other entries can name them. An entry
/// that runs before its partition exists is rejected at run time.
fn grown(root: Fields<'_>, names: &Names) -> Names {
    let mut grown = names.clone();
    for fields in root.tables("timeline") {
        let command = fields
            .text("do")
            .map(|line| command::parse_operation(line, names));
        let growth = command.and_then(|action| action.ok()?.command()?.growth());
        if let Some((topic, partitions)) = growth
            && grown.partitions_of(topic) < partitions
        {
            grown.set_partitions(topic, partitions);
        }
    }
    grown
}

/// Converts a command error to a scenario error that points inside the TOML string.
pub(super) fn pointed_at(
    problem: &command::Problem,
    line: &str,
    span: Span,
    sources: &Sources,
) -> Problem {
    let text = sources.text(span.source);
    let written = text.get(span.range()).unwrap_or("");
    // If the string has escapes, offsets do not map to the file: underline the whole string.
    let span = match written.find(line) {
        Some(offset) if !line.is_empty() => {
            let start = span.start + offset as u32;
            let from = problem.range.start as u32;
            let to = problem.range.end as u32;
            Span {
                start: start + from,
                end: start + to,
                ..span
            }
        }
        _ => span,
    };
    let pointed = Problem::new(problem.headline()).at(span, "");
    match &problem.hint {
        Some(hint) => pointed.hint(hint),
        None => pointed,
    }
}
