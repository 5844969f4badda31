//! Decides which stops and restarts of a command were needed.

use super::Builder;
use crate::insight::observation::names;
use crate::rehearsal::handover::state::whole;
use crate::rehearsal::log::Entry;
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::property::{Property, PropertyOwner};
use crate::sim::config::Peer;

impl Builder<'_> {
    /// The deployment, group, broker or topic that a part belongs to.
    pub(super) fn subject(&self, part: PropertyOwner) -> PropertyOwner {
        match part {
            PropertyOwner::Host(Peer::Producer(it)) => {
                let config = self.survey.config();
                let deployment = |producer| names::service(names::producer(config, producer));
                let first = config
                    .producer_indices()
                    .find(|&other| deployment(other) == deployment(it));
                PropertyOwner::Host(Peer::Producer(first.unwrap_or(it)))
            }
            PropertyOwner::Host(it) => PropertyOwner::Host(whole(it)),
            _ => part,
        }
    }

    /// All entries of the command that has this one.
    fn command(&self, index: usize) -> impl Iterator<Item = &Entry> {
        let entries = self.survey.entries;
        entries
            .iter()
            .filter(move |it| it.is_same_command(&entries[index]))
    }

    pub(super) fn is_called_for(&self, entry: &Entry, meaning: &Meaning) -> bool {
        let playbook = self.survey.playbook();
        if meaning.hosts().any(|it| self.rule.is_culprit(it, entry)) {
            playbook.calls_for(meaning)
        } else {
            playbook.calls_for_on_healthy(meaning)
        }
    }

    /// Whether a command replaces a process of this part that has failed, or whose restart the
    /// playbook calls for. A rollout cannot spare its siblings.
    pub(super) fn replaces_faulty(&self, index: usize, part: PropertyOwner) -> bool {
        self.command(index).any(|entry| {
            entry.meanings.iter().any(|meaning| {
                let mut hosts = meaning.hosts().map(|it| PropertyOwner::Host(whole(it)));
                hosts.any(|host| {
                    let has_failed = |it: &Property| {
                        matches!(it, Property::Process(_) | Property::Members(_))
                            && it.part() == host
                    };
                    (entry.impact.faults.iter().any(has_failed)
                        || self.is_called_for(entry, meaning))
                        && self.subject(host) == self.subject(part)
                })
            })
        })
    }

    /// Whether a restart follows a change that a real process may notice only when it starts.
    pub(super) fn applies_change(&self, index: usize, meaning: &Meaning) -> bool {
        let survey = self.survey;
        let impact = &survey.entries[index].impact;
        let renewed = survey
            .struck
            .iter()
            .filter(|it| matches!(it, Property::Credential(_)) && !impact.faults.contains(it));
        let renewed: Vec<_> = renewed.flat_map(|it| it.hosts(survey.simulation)).collect();
        let is_changed = |host: Peer| {
            let mut earlier = survey.entries[..index].iter();
            renewed.contains(&whole(host))
                || earlier.any(|it| it.impact.reconfigures(host, survey.simulation))
        };
        // Brokers may only restart one at a time.
        let is_safe = match meaning.verb {
            Verb::RestartClient => true,
            Verb::RestartBroker => {
                survey.entries[index].meanings.len() == 1 && impact.out_of_sync.is_empty()
            }
            _ => false,
        };
        is_safe && meaning.hosts().all(is_changed)
    }

    /// Whether a command stops or restarts several brokers or deployments.
    pub(super) fn is_blanket(&self, index: usize) -> bool {
        let meanings = self.command(index).flat_map(|it| &it.meanings);
        let controls =
            meanings.filter(|it| it.leaves_running().is_some() && it.verb != Verb::Deploy);
        let mut subjects = controls
            .flat_map(Meaning::hosts)
            .map(|it| self.subject(PropertyOwner::Host(it)));
        subjects
            .next()
            .is_some_and(|first| subjects.any(|it| it != first))
    }
}
