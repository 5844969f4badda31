//! The table of the dashboard's ledger pane that compares producers. The kinds of harm that any of
//! them had are its first columns.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Span;
use ratatui::widgets::Widget;

use super::Ledger;
use crate::compact::Sort;
use crate::insight::observation::ledger::Account;
use crate::insight::observation::names;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::table::{Column, Table};

const NAME_CELLS_MAX: u16 = 24;

/// One row of the table.
#[derive(Debug)]
pub(super) struct Producer<'a> {
    pub(super) name: &'a str,
    pub(super) account: Account,
    /// Whether it stands for real clients.
    is_real: bool,
    unsent: u64,
    clients: u64,
    p99: Option<SimSpan>,
}

impl<'a> Producer<'a> {
    /// The latency is costly to read, and is left out unless `has_latency`.
    pub(super) fn read(scene: &Scene<'a>, producer: ProducerIndex, has_latency: bool) -> Self {
        let simulation = scene.session.simulation();
        let insight = scene.session.insight();
        let sent = simulation.producer_totals(producer).records_sent;
        let latency = has_latency.then(|| insight.record_latency(simulation, [producer]));
        Self {
            name: names::producer(scene.config(), producer),
            account: insight.ledger().account_of(producer, sent),
            is_real: simulation.external_producer() == Some(producer),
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

type Count = (&'static str, Kind, fn(&Producer<'_>) -> u64);

const COUNTS: [Count; 11] = [
    ("acked but lost", Kind::Harm, |it| {
        it.account.tally.acknowledged_lost
    }),
    ("abandoned", Kind::ClientHarm, |it| {
        it.account.tally.abandoned()
    }),
    ("duplicated", Kind::Harm, |it| it.account.tally.duplicated),
    ("reordered", Kind::Harm, |it| it.account.tally.reordered),
    ("failed", Kind::ClientHarm, |it| it.account.tally.failed()),
    ("refused", Kind::ClientHarm, |it| it.account.tally.refused),
    ("unsent", Kind::ClientHarm, |it| it.unsent),
    ("failed but written", Kind::ClientHarm, |it| {
        it.account.tally.failed_present
    }),
    ("sent", Kind::Traffic, |it| it.account.sent),
    ("acknowledged", Kind::Traffic, |it| {
        it.account.tally.acknowledged()
    }),
    ("pending", Kind::Traffic, |it| it.account.under_way),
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
        let visible = visible.take(area.height.into());
        let cells = |cell: &dyn Fn(&Producer<'_>) -> Span<'static>| -> Vec<_> {
            visible
                .clone()
                .map(|&it| cell(&self.producers[it]))
                .collect()
        };
        let mut columns = Vec::new();
        if self.producers.iter().any(|it| it.clients > 2) {
            let clients = |it: &Producer<'_>| theme.plain(number::count(it.clients));
            columns.push((Rank::Traffic, "clients created", cells(&clients)));
        }
        for (heading, kind, value) in COUNTS {
            let (rank, style) = match kind {
                Kind::Traffic => (Rank::Traffic, styles.text.plain),
                _ if self.producers.iter().all(|it| value(it) == 0) => {
                    (Rank::Zeros, styles.text.dim)
                }
                Kind::Harm => (Rank::Harm, styles.tone.bad),
                Kind::ClientHarm => (Rank::Harm, styles.tone.warn),
            };
            let count = |it: &Producer<'_>| {
                self.client_count_span(value(it), style, it.is_real && kind == Kind::ClientHarm)
            };
            if rank != Rank::Zeros || self.is_expanded {
                columns.push((rank, heading, cells(&count)));
            }
        }
        if self.producers.iter().any(|it| it.p99.is_some()) {
            let latency = |it: &Producer<'_>| match it.p99 {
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

        let names = cells(&|it| theme.plain(text::visible(it.name)));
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
