//! What a runbook's run cannot show: effects that are not simulated or not finished, and outcomes
//! that depend on luck. They leave the verdict open.

use super::finding::{Finding, Severity};
use super::report::{Played, line_with};
use super::waiting;
use crate::insight::measurement::accounts::simulated;
use crate::rehearsal::handover::{Handover, NEW_PARTITIONS_ADVICE, Standing};
use crate::session::Session;
use crate::sim::command::Command;
use crate::sim::command::operation::Verb;
use crate::sim::config::Peer;

/// The groups that skip records unless they happen to find the partitions that the runbook has
/// added before a producer does.
pub(super) fn racing_groups(session: &Session) -> Vec<Peer> {
    if !session.command_log().has_added_partitions() {
        return Vec::new();
    }
    let groups = waiting::unaware_groups(session).filter(|&(_, skips)| skips);
    groups.map(|(group, _)| Peer::Group(group)).collect()
}

/// `races` are the [`racing_groups`] soon after the last line.
pub(super) fn findings(
    session: &Session,
    lines: &[Played],
    handover: &Handover,
    races: &[Peer],
) -> Vec<Finding> {
    let lucky = races
        .iter()
        .filter(|it| !handover.explained_losses.contains(it));
    let mut findings: Vec<_> = lucky.map(|&it| of_race(it, session)).collect();
    findings.extend(unsimulated(session, lines));
    findings.extend(of_kill(session, lines, handover));
    findings.extend(of_unfinished_move(session, lines));
    findings.extend(of_topic_changes(session, lines));
    findings
}

fn of_race(group: Peer, session: &Session) -> Finding {
    let name = session.names().peer_name(group);
    let text = format!("group {name} skips records if a producer finds the new partitions first");
    Finding::effect(Severity::Open, text).advising(NEW_PARTITIONS_ADVICE)
}

/// A finding for each setting of a line whose effect the simulation lacks.
fn unsimulated(session: &Session, lines: &[Played]) -> Vec<Finding> {
    let config = session.simulation().config();
    let mut seen = Vec::new();
    let mut findings = Vec::new();
    for (index, entry) in session.command_log().entries().iter().enumerate() {
        let line = line_with(lines, index);
        let number = line.map(|it| it.line);
        let commands = entry.scheduled.iter().flat_map(|it| &it.operation.commands);
        for setting in commands.flat_map(|it| it.unsimulated(config)) {
            let text = format!("the effect of `{}` is not simulated", setting.key);
            let finding = if setting.can_limit_traffic {
                Finding::effect(
                    Severity::Open,
                    text + ", and it can limit or delete traffic",
                )
                .unless_intended(line.is_some_and(|it| it.is_intended))
            } else {
                Finding::effect(Severity::Note, text)
            };

            let place = (number, setting.key);
            if !seen.contains(&place) {
                seen.push(place);
                findings.push(finding.at(number));
            }
        }
    }
    findings
}

/// Whether a killed leader takes acknowledged records with it depends on the instant.
fn of_kill(session: &Session, lines: &[Played], handover: &Handover) -> Option<Finding> {
    let kill = handover.commands(Standing::UncleanStop).min()?;
    let at = session.command_log().entries()[kill].at;
    let judge = session.insight().judge();
    let text = judge.chance_of_loss(at, session.simulation())?;
    Some(Finding::effect(Severity::Open, text).at(line_with(lines, kill).map(|it| it.line)))
}

/// Changes of a topic whose harm needs a later fault or a later reader.
fn of_topic_changes(session: &Session, lines: &[Played]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (index, entry) in session.command_log().entries().iter().enumerate() {
        let line = line_with(lines, index);
        let commands = entry.scheduled.iter().flat_map(|it| &it.operation.commands);
        for text in commands.filter_map(|it| latent_harm(it, session)) {
            let finding = Finding::effect(Severity::Open, text);
            let finding = finding.unless_intended(line.is_some_and(|it| it.is_intended));
            findings.push(finding.at(line.map(|it| it.line)));
        }
    }
    findings
}

fn latent_harm(command: &Command, session: &Session) -> Option<String> {
    let simulation = session.simulation();
    let config = simulation.config();
    match *command {
        Command::AddPartitions { topic, .. } | Command::PlacePartitions { topic, .. } => {
            let compacts = simulation.topic_settings(topic)?.cleanup_policy.compacts();
            let has_moved = session.insight().curves.keys.shares.contains_key(&topic);
            (compacts && has_moved).then(|| {
                let name = config.topic_name(topic);
                format!(
                    "{name} is compacted, so a moved key keeps its old value in its old partition"
                )
            })
        }
        Command::SetTopic { topic, ref changes } => {
            changes.iter().find(|(key, _)| key == "max.message.bytes")?;
            let limit = simulation.topic_settings(topic)?.max_message_bytes;
            // The Java client splits a batch that is too large.
            let producer = simulated(simulation).find(|&it| {
                let client = simulation.client_settings(it).rdkafka();
                let mut loads = config.producers[it.index()].loads.iter();
                client.is_some_and(|it| limit < it.batch_size_bytes.min(it.message_max_bytes))
                    && loads.any(|it| it.topic == topic)
            })?;
            let name = session.names().peer_name(Peer::Producer(producer));
            Some(format!(
                "after any stall, the batches of {name} can exceed `max.message.bytes` and fail"
            ))
        }
        _ => None,
    }
}

fn of_unfinished_move(session: &Session, lines: &[Played]) -> Option<Finding> {
    session.maintenance()?;
    let mut entries = session.command_log().entries().iter();
    let last = entries.rposition(|it| it.has_verb(Verb::Reassign))?;
    let simulation = session.simulation();
    let partition = simulation.moving_partitions().into_iter().next()?;

    let name = simulation.partition_name(partition);
    let text = format!("the reassignment of {name} has not finished at the end of the run");
    Some(Finding::effect(Severity::Open, text).at(line_with(lines, last).map(|it| it.line)))
}
