//! The space that a scenario needs for each pane. It is read from the scenario as written, so that
//! no pane or column moves during a run.

use super::Scene;
use super::views::FLEET_MIN;
use crate::compact::SortedSet;
use crate::insight::metrics::sampler::pressure::COMPARED_MAX;
use crate::report::summary::live;
use crate::sim::config::Config;
use crate::sim::ids::TopicIndex;
use crate::tui::panel::{markers, partition_log, partitions, producers};
use crate::tui::render::layout::Wants;
use crate::tui::render::layout::overview::{RunKind, Usage};
use crate::tui::state::pane::Pane;
use crate::tui::state::view::View;

fn cells(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}

impl<'a> Scene<'a> {
    /// The configuration before any command.
    pub(crate) fn initial_config(&self) -> &'a Config {
        &self.session.scenario().config
    }

    /// The number of rows that the run has for each pane.
    pub fn wants(&self) -> Wants {
        let config = self.initial_config();
        let partitions = match self.pane_view(Pane::Partitions) {
            View::Topics => config.topics.len(),
            _ => self.planned_partitions(self.topic()),
        };
        // The producers table gets as much space as a playbook.
        let playbook = match self.pane_view(Pane::Expectations) {
            View::Producers => producers::ranges(self).len() + 1,
            _ => self.playbook_lines(),
        };

        Wants {
            partitions: cells(partitions),
            machines: cells(config.brokers.len() + config.producers.len()),
            consumers: cells(config.groups.len() + config.consumers.len()),
            lanes: cells(self.lane_lines()),
            expectations: cells(self.session.insight().judgements().len()),
            playbook: cells(playbook),
        }
    }

    pub(crate) fn usage(&self) -> Usage {
        let config = self.initial_config();
        Usage {
            focus: self.model.focus,
            shared: self.model.shared,
            run: if self.session.rehearsal().is_some() {
                RunKind::Rehearsal
            } else if FLEET_MIN <= config.producers.len() {
                RunKind::Fleet
            } else {
                RunKind::Usual
            },
            log_lines: if self.is_log_asked_for() {
                partition_log::lines(self)
            } else {
                0
            },
            load_lines: partitions::lines(self),
            summary_lines: cells(live::kinds(self.session).count()),
            compared: match config.producers.len() {
                count @ 2..=COMPARED_MAX => cells(count),
                _ => 0,
            },
        }
    }

    /// Whether a key, a caption or a demo has opened the log view.
    pub(crate) fn is_log_asked_for(&self) -> bool {
        let is_chosen = self.model.view().chosen[Pane::Markers.index()].is_some();
        self.pane_view(Pane::Markers) == View::Log
            && (is_chosen || self.model.focus == Pane::Markers)
    }

    /// The partitions of one topic or of all. Those that the timeline will add count from the
    /// start, unless that would reveal a rehearsal's fault.
    pub(crate) fn planned_partitions(&self, topic: Option<TopicIndex>) -> usize {
        let config = self.initial_config();
        let count = |topic| match self.session.rehearsal() {
            Some(_) => config.partitions_of(topic) as usize,
            None => config.partitions_planned(topic) as usize,
        };
        topic.map_or_else(|| config.topic_indices().map(count).sum(), count)
    }

    /// The width of the longest partition name, of one topic or of all.
    pub(crate) fn partition_name_cells(&self, topic: Option<TopicIndex>) -> u16 {
        let config = self.config();
        let width = |topic| {
            let last = self.planned_partitions(Some(topic)).saturating_sub(1);
            config.topic_name(topic).len() + "-0".len() + last.max(1).ilog10() as usize
        };
        let widest = || self.initial_config().topic_indices().map(width).max();
        cells(topic.map(width).or_else(widest).unwrap_or(0))
    }

    /// An estimate of the lines that the playbook may need; 0 without one.
    fn playbook_lines(&self) -> usize {
        let plan = self.session.scenario().plan.as_ref();
        plan.map_or(0, |plan| {
            2 + 2 * plan.alerts.len() + plan.victory.len() + 2 * plan.steps.len()
        })
    }

    /// The lines that the transaction markers may come to need; 0 without transactions.
    fn lane_lines(&self) -> usize {
        if !self.config().is_transactional() {
            return 0;
        }

        let mut producers = 0;
        let mut ids = SortedSet::new();
        let mut topics = SortedSet::new();
        for producer in &self.initial_config().producers {
            if let Some(id) = producer.client.transactional_id() {
                producers += 1;
                ids.insert(id);
                topics.extend(producer.topics());
            }
        }
        let partitions = topics.iter().map(|&it| self.planned_partitions(Some(it)));
        markers::timeline::lines(producers + ids.len(), partitions.sum())
    }
}
