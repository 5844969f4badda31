//! The table of the dashboard's ledger pane that compares producers. The kinds of harm that any of
//! them had are its first columns.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Span;
use ratatui::widgets::Widget;

use super::Ledger;
use crate::compact::Sort;
use crate::insight::observation::ledger::Account;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::table::{Column, Table};

const NAME_CELLS_MAX: u16 = 24;

/// What a producer's account does not have.
#[derive(Debug)]
pub(super) struct Application {
    unsent: u64,
    clients: u64,
    p99: Option<SimSpan>,
}

impl Application {
    /// The latency is costly to read, and is left out unless `has_latency`.
    pub(super) fn read(scene: &Scene<'_>, producer: ProducerIndex, has_latency: bool) -> Self {
        let simulation = scene.session.simulation();
        let latency = has_latency.then(|| {
            scene
                .session
                .insight()
                .record_latency(simulation, [producer])
        });
        Self {
            unsent: simulation.records_unsent(producer).total(),
            clients: simulation.clients_created(producer),
            p99: latency.and_then(|it| it.quantile(0.99)),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// Harm that is found in the logs.
    Harm,
    /// Harm that brokers cannot count for real clients.
    ClientHarm,
    Traffic,
}

type Count = (&'static str, Kind, fn(&Account, &Application) -> u64);

const COUNTS: [Count; 11] = [
    ("acked but lost", Kind::Harm, |of, _| {
        of.tally.acknowledged_lost
    }),
    ("abandoned", Kind::ClientHarm, |of, _| of.tally.abandoned()),
    ("duplicated", Kind::Harm, |of, _| of.tally.duplicated),
    ("reordered", Kind::Harm, |of, _| of.tally.reordered),
    ("failed", Kind::ClientHarm, |of, _| of.tally.failed()),
    ("refused", Kind::ClientHarm, |of, _| of.tally.refused),
    ("unsent", Kind::ClientHarm, |_, of| of.unsent),
    ("failed but written", Kind::ClientHarm, |of, _| {
        of.tally.failed_present
    }),
    ("sent", Kind::Traffic, |of, _| of.sent),
    ("acknowledged", Kind::Traffic, |of, _| {
        of.tally.acknowledged()
    }),
    ("pending", Kind::Traffic, |of, _| of.under_way),
];

/// A column's position among the others.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Harm,
    Traffic,
    /// Harm that no producer had.
    Zeros,
    Last,
}

impl Ledger<'_> {
    /// The lines of the table above the totals of a pane that is not expanded.
    pub(super) fn table_height(&self) -> u16 {
        self.producer_indices.len() as u16 + u16::from(!self.producers.is_empty())
    }

    /// Draws the table from row `first` on.
    pub(super) fn draw_producers(&self, first: u16, area: Rect, buffer: &mut Buffer) {
        let theme = self.theme;
        let styles = self.theme.styles;
        let visible = self.producer_indices.iter().skip(first.into());
        let visible: Vec<usize> = visible.take(area.height.into()).copied().collect();
        let cells = |cell: &dyn Fn(usize) -> Span<'static>| -> Vec<_> {
            visible.iter().map(|&index| cell(index)).collect()
        };
        let mut columns = Vec::new();
        if self.applications.iter().any(|of| of.clients > 2) {
            let clients =
                |index: usize| theme.plain(number::count(self.applications[index].clients));
            columns.push((Rank::Traffic, "clients created", cells(&clients)));
        }
        for (heading, kind, read) in COUNTS {
            let value = |index: usize| read(&self.producers[index].1, &self.applications[index]);
            let (rank, style) = match kind {
                Kind::Traffic => (Rank::Traffic, styles.text.plain),
                _ if (0..self.producers.len()).all(|index| value(index) == 0) => {
                    (Rank::Zeros, styles.text.dim)
                }
                Kind::Harm => (Rank::Harm, styles.tone.bad),
                Kind::ClientHarm => (Rank::Harm, styles.tone.warn),
            };
            let count = |index: usize| {
                let is_real = self.real == Some(&self.producers[index].0);
                self.client_count_span(value(index), style, is_real && kind == Kind::ClientHarm)
            };
            if rank != Rank::Zeros || self.is_expanded {
                columns.push((rank, heading, cells(&count)));
            }
        }
        if self.applications.iter().any(|of| of.p99.is_some()) {
            let latency = |index: usize| match self.applications[index].p99 {
                Some(p99) => theme.plain(number::seconds(p99.as_seconds())),
                None => theme.dim(theme.glyphs.none),
            };
            let rank = if self.is_expanded {
                Rank::Last
            } else {
                Rank::Traffic
            };
            columns.push((rank, "p99 latency", cells(&latency)));
        }
        columns.stable_sort_by_key(|&(rank, ..)| rank);

        let names = cells(&|index| theme.plain(text::visible(&self.producers[index].0)));
        let width = |heading, spans: &[Span<'_>]| {
            text::widest(spans.iter().map(|span| &*span.content)).max(text::width(heading))
        };
        let name_cells = width("producer", &names)
            .min(NAME_CELLS_MAX)
            .min(area.width / 2);
        let mut headings = vec![Column::words("producer", name_cells)];
        let mut rows: Vec<_> = names.into_iter().map(|name| vec![name]).collect();
        for (_, heading, spans) in columns {
            headings.push(Column::numbers(heading, width(heading, &spans) + 1));
            for (row, span) in rows.iter_mut().zip(spans) {
                row.push(span);
            }
        }
        Table::new(theme, &headings, &rows).render(area, buffer);
    }
}
