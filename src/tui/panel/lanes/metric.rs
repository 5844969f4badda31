//! Lanes of metrics that have no impact of their own, such as those that the user charts.

use ratatui::text::{Line, Span};

use super::{Lane, Lanes, Plot, RUN_NAME_CELLS, Space, equal_height, equalize, push_right};
use crate::tui::scene::Scene;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::widget::lane::{Bars, Scale};

/// A value has up to this many cells more than the top of its scale, with the blank before it.
const VALUE_SLACK: u16 = 2;
const VALUE_CELLS_MIN: u16 = "no data ".len() as u16;

/// One metric of one subject.
pub(in crate::tui::panel) struct Plotted {
    pub(in crate::tui::panel) subject: String,
    pub(in crate::tui::panel) name: String,
    /// Its value at the displayed instant.
    pub(in crate::tui::panel) current: Option<f64>,
    /// Its value in each past column.
    pub(in crate::tui::panel) values: Vec<Option<f64>>,
    /// The top of its linear scale.
    pub(in crate::tui::panel) top: f64,
    pub(in crate::tui::panel) format: fn(f64) -> String,
    /// The values at which its alerts fire.
    pub(in crate::tui::panel) thresholds: Vec<f64>,
}

impl Plotted {
    /// `0 to 1, alert at 0.1`.
    fn scale(&self) -> String {
        let alerts = self.thresholds.iter();
        let alerts = alerts.map(|it| format!(", alert at {}", (self.format)(*it)));
        [format!("0 to {}", (self.format)(self.top))]
            .into_iter()
            .chain(alerts)
            .collect()
    }

    /// Whether both have the same name and scale.
    fn is_like(&self, other: &Self) -> bool {
        (&self.name, self.top, &self.thresholds) == (&other.name, other.top, &other.thresholds)
    }

    fn full_name(&self) -> String {
        format!("{} {}", self.subject, self.name).trim().to_owned()
    }
}

/// Lanes of equal height. If they differ only in their subject and the pane `has_title`, that has
/// their name and scale.
pub(in crate::tui::panel) fn lanes(
    scene: &Scene<'_>,
    all: Vec<Plotted>,
    space: Space,
    has_title: bool,
) -> Lanes {
    let theme = scene.theme();
    // A paired lane has one line, which ends with the name of its run.
    let is_paired = has_title && space.is_paired;
    let space = Space {
        text_cells: space
            .text_cells
            .saturating_sub(RUN_NAME_CELLS * u16::from(is_paired)),
        ..space
    };
    let height = equal_height(space, all.len());
    let widths = all.iter().map(|it| text::width(&(it.format)(it.top)));
    let value_cells = widths.fold(VALUE_CELLS_MIN, |most, it| most.max(it + VALUE_SLACK));
    let cells = space.text_cells.saturating_sub(value_cells);

    let first = all.first().filter(|_| has_title);
    let shared = first.filter(|first| all.iter().all(|it| it.is_like(first)));
    let shared = shared.map(|it| format!("{}   {}", it.name, it.scale()));

    let is_long = |it: &Plotted| text::width(&it.full_name()) > cells;
    let is_split = shared.is_none() && !is_paired && height > 1 && all.iter().any(is_long);
    let label = |it: &Plotted| {
        let is_subject = (shared.is_some() || is_split) && !it.subject.is_empty();
        let label = if is_subject {
            it.subject.clone()
        } else {
            it.full_name()
        };
        text::visible(&label).into_owned()
    };
    let labels: Vec<_> = all.iter().map(label).collect();
    let shortener = Shortener::of(
        labels.iter().map(String::as_str),
        cells,
        theme.glyphs.ellipsis,
    );

    let lane = |(it, label): (Plotted, &String)| {
        let value = it.current.map_or_else(|| "no data".to_owned(), it.format);
        let free = space.text_cells.saturating_sub(text::width(&value) + 1);
        let mut line = Line::from(theme.plain(shortener.fit(label, cells.min(free))));
        let value = Span::styled(value, theme.styles.text.strong);
        push_right(&mut line, value, space.text_cells);

        let name = (is_split && !it.subject.is_empty()).then(|| it.name.clone());
        let notes = name.into_iter().chain(shared.is_none().then(|| it.scale()));
        let notes = notes.map(|it| theme.dim(format!(" {}", text::visible(&it))).into());
        let text = [line]
            .into_iter()
            .chain(notes)
            .take(height.into())
            .collect();

        let label = it.full_name();
        let bars = Bars::new(theme, it.values, Scale::Linear(it.top));
        Lane::new(label, text, Plot::Bars(bars)).with_unit(it.format)
    };
    let mut lanes: Vec<_> = all.into_iter().zip(&labels).map(lane).collect();
    equalize(&mut lanes, height);
    Lanes {
        all: lanes,
        values: Vec::from_iter(shared.map(|it| theme.dim(text::visible(&it)).into())),
        ..Lanes::default()
    }
}
