//! Dashboard layout: divides a terminal of any size into header, pane slots and footer. All
//! arithmetic saturates, so a rectangle may be empty but never out of bounds.
//!
//! ```text
//! narrower than 160         wide
//! header                    header
//! ┌ now ─────┬ time ─────┐  ┌ now ─────┬ time ────┬ activity ┐
//! ├ fill ────────────────┤  ├ fill ───────────────┼ cluster ─┤
//! ├ wait ────────────────┤  ├ wait ───────────────┼ expect. ─┤
//! ├ load ────────────────┤  ├ load ───────────────┼ ledger ──┤
//! ├ markers ─────────────┤  ├ markers ────────────┤          │
//! └──────────────────────┘  └─────────────────────┴──────────┘
//! footer                    footer
//! ```

pub(crate) mod lanes;
pub(crate) mod on_call;
pub(crate) mod overview;

use ratatui::layout::Rect;

use crate::command::screen::pane::Pane;

/// The minimum terminal width of the dashboard.
pub(crate) const WIDTH_MIN: u16 = 80;
/// The minimum terminal height of the dashboard: 24 rows, less a multiplexer's status line.
pub(crate) const HEIGHT_MIN: u16 = 23;

/// The number of rows that a run has for each pane, which decides how lines are allotted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Wants {
    /// Partitions.
    pub partitions: u16,
    /// Brokers and producers together.
    pub(crate) machines: u16,
    /// Consumer groups and their members together.
    pub consumers: u16,
    /// Lines for transactional ids and their lanes; 0 without transactional producers.
    pub(crate) lanes: u16,
    /// Expectations.
    pub expectations: u16,
    /// Lines of a rehearsal's playbook, which replaces the expectations; otherwise 0.
    pub playbook: u16,
}

impl Wants {
    /// Whether the markers' pane has neither lanes nor consumers to show.
    pub(crate) const fn has_no_markers(self) -> bool {
        self.lanes == 0 && self.consumers == 0
    }
}

/// A rectangle of the dashboard that holds one pane, or several as tabs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Slot {
    /// The slot's area including its borders, which it shares with its neighbours.
    pub(crate) outline: Rect,
    /// The panes that the slot can show.
    pub panes: &'static [Pane],
}

/// The dashboard's layout at one terminal size.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dashboard {
    /// Scenario, state and speed.
    pub(crate) header: Rect,
    /// The area between header and footer.
    pub body: Rect,
    /// The slots that divide the body.
    pub(crate) slots: Vec<Slot>,
    /// Keys, notices, the prompt.
    pub footer: Rect,
}

/// The height of the latency table, including the blank line above it.
pub(crate) const LATENCY_LINES: u16 = 8;
/// The height of the ledger with one item per line.
pub(crate) const LEDGER_LINES: u16 = 12;

/// Whether the terminal is large enough for the dashboard.
pub(crate) const fn is_large_enough(area: Rect) -> bool {
    area.width >= WIDTH_MIN && area.height >= HEIGHT_MIN
}

/// Lays out the header, the body and the footer. `divide` splits the body into slots.
pub(crate) fn with_header(area: Rect, divide: impl FnOnce(Rect) -> Vec<Slot>) -> Dashboard {
    let header = Rect {
        height: area.height.min(1),
        ..area
    };
    let footer_y = area.bottom().saturating_sub(1).max(header.bottom());
    let footer = Rect {
        y: footer_y,
        height: area.bottom().saturating_sub(footer_y),
        ..area
    };
    let body = Rect {
        y: header.bottom(),
        height: footer_y.saturating_sub(header.bottom()),
        ..area
    };
    Dashboard {
        header,
        body,
        slots: divide(body),
        footer,
    }
}

/// Splits a body into the panes' area and a console of `lines` lines below it, sharing a border. A
/// console that would leave the panes no content takes the whole body.
pub(crate) fn with_console(body: Rect, lines: u16) -> [Rect; 2] {
    match body.height.saturating_sub(lines) {
        _ if lines == 0 => [body, below(body, body.height)],
        0 | 1 => [Rect { height: 0, ..body }, body],
        above => rows(body, above + 1),
    }
}

const fn one(outline: Rect, panes: &'static [Pane]) -> Slot {
    Slot { outline, panes }
}

/// `percent` of a length.
fn share(length: u16, percent: u16) -> u16 {
    (u32::from(length) * u32::from(percent) / 100) as u16
}

/// Splits `area` into two columns that share a border. The left one gets `percent` of the width.
pub(crate) fn columns(area: Rect, percent: u16) -> [Rect; 2] {
    let left = share(area.width, percent).max(1).min(area.width);
    [
        Rect {
            width: left,
            ..area
        },
        right_of(area, left.saturating_sub(1)),
    ]
}

/// Splits `area` into two rows that share a border. The upper one has `upper` lines, including both
/// of its borders.
pub(crate) fn rows(area: Rect, upper: u16) -> [Rect; 2] {
    let upper = upper.max(1).min(area.height);
    [
        Rect {
            height: upper,
            ..area
        },
        below(area, upper.saturating_sub(1)),
    ]
}

/// A box in the middle of `area`, at most this large.
pub(crate) fn centered(area: Rect, width: u16, height: u16) -> Rect {
    let width = width.min(area.width);
    let height = height.min(area.height);
    Rect {
        x: area.x + (area.width - width) / 2,
        y: area.y + (area.height - height) / 2,
        width,
        height,
    }
}

/// `area` from row `lines` on.
pub fn below(area: Rect, lines: u16) -> Rect {
    let lines = lines.min(area.height);
    Rect {
        y: area.y + lines,
        height: area.height - lines,
        ..area
    }
}

/// `area` from column `cells` on.
pub(crate) fn right_of(area: Rect, cells: u16) -> Rect {
    let cells = cells.min(area.width);
    Rect {
        x: area.x + cells,
        width: area.width - cells,
        ..area
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const WANTS: Wants = Wants {
        partitions: 12,
        machines: 4,
        lanes: 0,
        consumers: 0,
        expectations: 9,
        playbook: 0,
    };

    fn lay_out(area: Rect, wants: Wants, focus: Pane) -> Dashboard {
        let usage = overview::Usage {
            focus,
            shared: Pane::Warnings,
            doubled: None,
            needs_summary: false,
            content: lanes::Content {
                has_playbook: wants.playbook > 0,
                markers: Some(wants.lanes),
                partitions: wants.partitions,
                ..lanes::Content::default()
            },
            lanes: [None; 4],
            log_lines: 0,
            load_lines: wants.partitions.saturating_add(2),
            compared: 0,
        };
        with_header(area, |body| overview::slots(body, wants, usage))
    }

    proptest! {
        #[test]
        fn every_slot_lies_within_the_body_and_no_interiors_overlap(
            width in 0_u16..420, height in 0_u16..130, x in 0_u16..5, y in 0_u16..5,
            partitions in 0_u16.., machines in 0_u16.., consumers in 0_u16..,
            expectations in 0_u16.., lanes in 0_u16.., playbook in 0_u16..,
            focus in 0..Pane::ALL.len(),
        ) {
            let area = Rect::new(x, y, width, height);
            let wants = Wants {
                partitions, machines, consumers, lanes, expectations, playbook,
            };
            let dashboard = lay_out(area, wants, Pane::ALL[focus]);
            for slot in &dashboard.slots {
                prop_assert_eq!(slot.outline.intersection(dashboard.body), slot.outline);
            }
            let insides: Vec<Rect> = dashboard
                .slots
                .iter()
                .map(|slot| crate::tui::widget::frame::inside(slot.outline))
                .filter(|inside| !inside.is_empty())
                .collect();
            for (n, one) in insides.iter().enumerate() {
                for other in &insides[n + 1..] {
                    prop_assert!(!one.intersects(*other), "{} {}", one, other);
                }
            }
        }
    }

    #[test]
    fn the_four_panes_are_on_the_first_screen_at_every_size_that_is_large_enough() {
        for (width, height) in [
            (80, 23),
            (100, 34),
            (120, 36),
            (160, 24),
            (200, 60),
            (400, 120),
        ] {
            let wants = Wants { lanes: 5, ..WANTS };
            let dashboard = lay_out(Rect::new(0, 0, width, height), wants, Pane::Warnings);
            for pane in [Pane::Fill, Pane::Wait, Pane::Partitions, Pane::Markers] {
                let slot = dashboard
                    .slots
                    .iter()
                    .find(|slot| slot.panes.contains(&pane));
                let inside = crate::tui::widget::frame::inside(slot.expect("a place").outline);
                assert!(
                    inside.width >= 30 && inside.height >= 2,
                    "{pane:?} at {width}×{height}"
                );
            }
        }
    }

    #[test]
    fn every_pane_has_a_slot_at_every_terminal_size() {
        for (width, height) in [(80, 24), (120, 36), (200, 60)] {
            let dashboard = lay_out(Rect::new(0, 0, width, height), WANTS, Pane::Warnings);
            for pane in Pane::ALL {
                assert!(
                    dashboard
                        .slots
                        .iter()
                        .any(|slot| slot.panes.contains(&pane))
                );
            }
        }
    }
}
