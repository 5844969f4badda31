//! The log view's note on what preceded a leader election: a lone or empty ISR, and a lost tail.

use ratatui::text::Line;

use super::{Need, Picture, Row};
use crate::insight::observation::names;
use crate::sim::command::{BrokerFault, Command};
use crate::sim::fact::Fact;
use crate::text::number::moment;
use crate::tui::panel::partition_log::log::Log;
use crate::tui::style::text;

impl Picture<'_> {
    pub(super) fn election(&mut self, width: u16) {
        let log = self.log;
        let view = &self.log.view;
        let mut clauses = clauses(log).unwrap_or_default();
        if view.leader.is_none() && !log.scene.is_secret() {
            let eligible = view
                .elr
                .iter()
                .map(|&it| names::broker(log.scene.config(), it));
            clauses.extend(eligible.map(|id| format!("broker {id} is an eligible leader replica")));
        }
        let note = clauses.join("; ");
        if note.is_empty() {
            return;
        }
        let lines = text::wrap(&note, width).into_iter();
        let lines = lines.map(|line| Line::from(self.theme.plain(line)));
        self.rows.push(Row {
            need: Need::evidence_if(log.tally.acknowledged_lost > 0 || view.leader.is_none()),
            lines: lines.collect(),
        });
    }
}

/// In time order, for the latest unclean election or else the latest leader change. `None` unless
/// the event log still has it, and it followed an ISR of one replica.
fn clauses(log: &Log<'_>) -> Option<Vec<String>> {
    let scene = log.scene;
    let view = &log.view;
    if scene.is_secret() || scene.is_fleet() || view.leader_epoch == 0 || view.replicas.len() < 2 {
        return None;
    }
    let name = |broker| names::broker(scene.config(), broker);
    let wanted = (view.index, log.unclean_epoch.unwrap_or(view.leader_epoch));
    let entries = scene.session.insight().log().entries();
    let mut events = entries.rev().map(|entry| &entry.first);
    let (elected_at, leader, is_unclean) = events.find_map(|event| match event.fact {
        Fact::LeaderChanged {
            partition,
            leader,
            epoch,
            unclean,
        } if (partition, epoch) == wanted => Some((event.at, leader, unclean)),
        _ => None,
    })?;
    let mut clauses = Vec::new();
    let mut was_empty = false;
    for event in events.filter(|event| event.at < elected_at) {
        let at = event.at;
        match &event.fact {
            Fact::CommandApplied(command) => {
                if let Command::Broker(broker, BrokerFault::Kill { lose_tail_records }) = **command
                    && lose_tail_records > 0
                    && view.replicas.contains(&broker)
                {
                    let broker = name(broker);
                    let at = moment(at);
                    clauses.push(format!("broker {broker} lost its tail in a crash at {at}"));
                }
            }
            Fact::IsrChanged { partition, isr } if *partition == view.index => match isr[..] {
                [] => was_empty = true,
                [alone] => {
                    let alone = name(alone);
                    let at = moment(at);
                    clauses.push(format!("the ISR was broker {alone} alone from {at}"));
                    clauses.reverse();
                    if let Some(leader) = leader.filter(|_| was_empty && !is_unclean) {
                        let leader = name(leader);
                        clauses.push(format!(
                            "broker {leader} was elected as an eligible replica"
                        ));
                    }
                    return Some(clauses);
                }
                _ => return None,
            },
            _ => {}
        }
    }
    None
}
