//! The space that a scenario needs for each pane. It is read from the scenario as written, so that
//! no pane moves during a run.

use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::compact::SortedSet;
use crate::insight::measurement::history::Level;
use crate::insight::observation::metrics::sampler::pressure::COMPARED_MAX;
use crate::insight::observation::overview::board::Table;
use crate::tui::layout::Wants;
use crate::tui::layout::lanes::Content;
use crate::tui::layout::overview::{LaneRows, Usage};
use crate::tui::panel::{lanes, markers, partition_log, partitions, producers};
use crate::tui::scene::Scene;
use crate::tui::state::demo::Demo;

/// The lanes that show a transaction: those of two producers and a partition.
const MARKERS_NEEDED: u16 = 3;

fn cells(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}

impl Scene<'_> {
    /// The number of rows that the run has for each pane.
    pub(crate) fn wants(&self) -> Wants {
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

    pub(super) fn usage(&self) -> Usage {
        let config = self.initial_config();
        let content = self.overview_content();
        Usage {
            focus: self.model.panes.focus,
            shared: self.model.panes.shared,
            doubled: self.doubled_pane(),
            needs_summary: self.demo().is_some_and(Demo::has_change)
                || (self.is_comparison()
                    && self
                        .model
                        .end_card()
                        .is_some_and(|it| it.comparison.is_some())),
            content,
            lanes: Pane::MAIN.map(|it| self.lane_rows(it, content)),
            log_lines: if self.is_log_asked_for() {
                partition_log::lines(self)
            } else {
                0
            },
            load_lines: partitions::lines(self),
            compared: match config.producers.len() {
                count @ 2..=COMPARED_MAX => cells(count),
                _ => 0,
            },
        }
    }

    fn lane_rows(&self, pane: Pane, content: Content) -> Option<LaneRows> {
        let runs = 1 + u16::from(self.is_comparison());
        let (least, factor_max) = match (pane, self.pane_view(pane)) {
            _ if !self.shows_lanes(pane) => return None,
            (_, View::Chart) => (runs * cells(self.model.panes.charted.len()), 6),
            (_, View::Producers) => (runs * cells(self.initial_config().producers.len()), 4),
            (_, View::Latency) => (3, 2),
            (Pane::Fill, _) => (4, 1),
            (Pane::Wait, _) => (1 + runs, 2),
            (Pane::Partitions, _) => (content.partitions, 3),
            _ => (content.markers.unwrap_or(0), 1),
        };
        Some(LaneRows { least, factor_max })
    }

    fn overview_content(&self) -> Content {
        if self.is_expanded() {
            return Content::default();
        }

        let has_markers = self.config().is_transactional()
            || self.model.panes.focus == Pane::Markers
            || self.is_log_asked_for();
        let (clients, partitions) = self.transaction_lanes();
        let readers = 2 * u16::from(self.demo().is_some_and(Demo::has_change));
        let content = Content {
            summary: lanes::summary::lanes(self),
            overlaps: lanes::overlaps(self),
            partitions: partitions::lanes::count(self)
                .saturating_add(partitions::lanes::paired(self)),
            markers: has_markers.then(|| cells(clients + partitions) + readers),
            markers_needed: (MARKERS_NEEDED + readers / 2)
                * u16::from(self.demo().is_some_and(|it| it.needs_markers)),
            has_view: Pane::MAIN.map(|it| {
                !self.shows_lanes(it) || matches!(self.pane_view(it), View::Chart | View::Latency)
            }),
            has_playbook: self.session.rehearsal().is_some(),
            is_maintenance: self.session.maintenance().is_some(),
            is_comparison: self.is_comparison(),
            producers: None,
            changing: self.changing().map(|it| {
                let lanes = |level| it.levels.contains(&level).into();
                [
                    lanes(Level::Fill),
                    lanes(Level::Wait),
                    cells(it.partitions.len()).saturating_add(partitions::lanes::paired(self)),
                ]
            }),
        };
        // On call, only what Prometheus has scraped may decide.
        let Some(board) = self.session.board() else {
            return content;
        };
        let partitions = cells(board.len(Table::Partitions));
        Content {
            partitions,
            markers: content.markers.map(|_| partitions),
            producers: Some(cells(board.len(Table::Fill))),
            ..content
        }
    }

    /// An estimate of the lines that the playbook may need; 0 without one.
    fn playbook_lines(&self) -> usize {
        if !self.session.scenario().is_rehearsal() {
            return 0;
        }
        let playbook = self.session.playbook();
        2 + 2 * playbook.alerts.len() + playbook.victory.len() + 2 * playbook.steps.len()
    }

    /// The lines that the transaction markers may come to need; 0 without transactions.
    fn lane_lines(&self) -> usize {
        if !self.config().is_transactional() {
            return 0;
        }
        let (clients, partitions) = self.transaction_lanes();
        clients + partitions + markers::timeline::MARGIN_LINES
    }

    /// The lanes of transactional producers and their ids, and those of their partitions.
    fn transaction_lanes(&self) -> (usize, usize) {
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
        (producers + ids.len(), partitions.sum())
    }
}
