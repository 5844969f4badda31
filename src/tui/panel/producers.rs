//! The dashboard's producers table, grouped by service. A service shows its worst instance's fill,
//! wait and latency, and the sum of its instances' rates.

use ratatui::layout::Rect;
use ratatui::text::Span;

use super::rollup::{Rollup, cell, no_value};
use crate::command::screen::pane::Pane;
use crate::insight::observation::metrics::sampler::pressure::Load;
use crate::insight::observation::names;
use crate::sim::config::Config;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::sim::view::ProcessState;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::panes::RowKey;
use crate::tui::style::text;
use crate::tui::widget::table::Column;

const PANE: Pane = Pane::Expectations;
/// Values from which a fill and a wait ratio are flagged.
const FILL_HIGH: f64 = 0.8;
const WAIT_HIGH: f64 = 0.1;
const COLUMNS: &[Column] = &[
    Column::words("name", 9),
    Column::numbers("fill", 6),
    Column::numbers("wait", 5),
    Column::numbers("errors/s", 8),
    Column::numbers("run p99", 7),
    Column::numbers("up", 7),
    Column::numbers("records/s", 9),
];

struct Row<'a> {
    scene: &'a Scene<'a>,
    from: u16,
    to: u16,
    loads: &'a [Load],
}

/// The name of a service, or of a single producer.
pub(crate) fn name(config: &Config, from: u16, to: u16) -> &str {
    let name = &config.producers[usize::from(from)].name;
    if to - from > 1 {
        names::service(name)
    } else {
        name
    }
}

/// The producer indices of each row.
pub(crate) fn ranges(scene: &Scene<'_>) -> Vec<(u16, u16)> {
    let producers = &scene.config().producers;
    if let Some((from, to)) = scene.model.panes.service {
        return (from..to.min(producers.len() as u16))
            .map(|it| (it, it + 1))
            .collect();
    }
    let services = scene
        .config()
        .producer_indices()
        .map(|it| names::service_of(scene.session.simulation(), it));
    let services: Vec<_> = services.collect();
    let mut end = 0;
    let range = |instances: &[&str]| {
        let from = end;
        end += instances.len() as u16;
        (from, end)
    };
    services.chunk_by(PartialEq::eq).map(range).collect()
}

pub(super) fn read<'a>(scene: &'a Scene<'a>, area: Rect) -> (Rollup<'a>, Vec<RowKey>) {
    let sort_keys: [SortKey<Row<'a>>; 5] = [
        ("fill", |row| row.max(|it| it.fill)),
        ("wait", |row| row.max(|it| it.wait_ratio)),
        ("errors/s", |row| row.sum(|it| it.error_rate)),
        ("run p99", |row| row.p99().map_or(0.0, SimSpan::as_seconds)),
        ("records/s", |row| row.sum(|it| it.send_rate)),
    ];
    let producers = &scene.config().producers;
    let loads = &scene.session.insight().sampler().pressure().loads;
    let row = |(from, to): (u16, u16)| Row {
        scene,
        from,
        to,
        loads: loads.get(from.into()..to.into()).unwrap_or_default(),
    };
    let rows: Vec<_> = ranges(scene).into_iter().map(row).collect();
    let mut order = scene.arranged(PANE, &rows, &sort_keys, |row| {
        let instances = producers[row.from.into()..row.to.into()].iter();
        instances.flat_map(|it| [&it.name, " "]).collect()
    });
    let height = area.height.saturating_sub(1);
    scene.worst_first(PANE, &mut order, height, |it| {
        rows[it].loads.iter().map(Load::severity).max()
    });
    let visible = scene.visible(PANE, &order, height).iter();
    let up = loads.iter().filter(|it| it.score.is_some()).count();
    // A command-line tool that has exited is not down.
    let tools = scene.config().tool_producers();
    let done = tools.filter(|it| loads.get(it.index()).is_none_or(|it| it.score.is_none()));
    let exact = scene.session.simulation().exact_producers().count();
    let expected = exact - done.count();
    let table = Rollup {
        theme: scene.theme(),
        columns: COLUMNS,
        visible: visible.map(|&it| rows[it].cells()).collect(),
        rows: order.len(),
        listing: Listing::table(&sort_keys),
        value: match producers.len() - exact {
            0 => format!("{up} of {expected} up"),
            others => format!("{up} of {expected} up, {others} not simulated"),
        },
    };
    let key = |&it: &usize| RowKey::Producers(rows[it].from, rows[it].to);
    (table, order.iter().map(key).collect())
}

impl Row<'_> {
    fn max(&self, of: fn(&Load) -> f64) -> f64 {
        self.loads.iter().map(of).fold(0.0, f64::max)
    }

    fn sum(&self, of: fn(&Load) -> f64) -> f64 {
        self.loads.iter().map(of).sum()
    }

    /// Over the records of all instances.
    fn p99(&self) -> Option<SimSpan> {
        let session = self.scene.session;
        let producers = (self.from..self.to).map(ProducerIndex);
        session
            .insight()
            .record_latency(session.simulation(), producers)
            .quantile(0.99)
    }

    fn has_been_late(&self) -> bool {
        (self.from..self.to).any(|it| {
            self.scene
                .session
                .insight()
                .has_been_late(ProducerIndex(it))
        })
    }

    fn cells(&self) -> Vec<Span<'static>> {
        let theme = self.scene.theme();
        let styles = theme.styles.text;
        let name = text::visible(name(self.scene.config(), self.from, self.to)).into_owned();
        if !self
            .scene
            .session
            .simulation()
            .focus()
            .has_producer(ProducerIndex(self.from))
        {
            let cells = COLUMNS[1..].iter().map(|_| no_value(theme));
            return [Span::styled(name, styles.dim)]
                .into_iter()
                .chain(cells)
                .collect();
        }
        let up = self.loads.iter().filter(|it| it.score.is_some()).count();
        let fill = self.max(|it| it.fill);
        let wait = self.max(|it| it.wait_ratio);
        let errors = self.sum(|it| it.error_rate);
        let first = self
            .scene
            .session
            .insight()
            .producers()
            .get(usize::from(self.from));
        let fill = match first.map(|view| view.state) {
            _ if up > 0 => cell(
                theme,
                fill,
                |it| format!("{:.0}%", it * 100.0),
                fill >= FILL_HIGH,
            ),
            Some(ProcessState::Exited) => Span::styled("exited", styles.dim),
            Some(ProcessState::Closed) => Span::styled("closed", styles.dim),
            _ => no_value(theme),
        };
        let limit = self
            .scene
            .session
            .simulation()
            .latency_limit(ProducerIndex(self.from));
        vec![
            Span::styled(name, styles.plain),
            fill,
            cell(theme, wait, number::ratio, wait >= WAIT_HIGH),
            cell(theme, errors, number::short, errors > 0.0),
            self.p99().map_or(no_value(theme), |it| {
                cell(
                    theme,
                    it.as_seconds(),
                    number::seconds,
                    it > limit.latency && self.has_been_late(),
                )
            }),
            Span::styled(format!("{up}/{}", self.to - self.from), styles.dim),
            cell(theme, self.sum(|it| it.send_rate), number::short, false),
        ]
    }
}
