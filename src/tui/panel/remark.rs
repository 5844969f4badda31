//! The placeholder in the dashboard's per-producer panes for a background service, which loads the
//! brokers but is not simulated in detail.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::{Extent, Panel, whole};
use crate::sim::config::Peer;
use crate::tui::render::scene::Scene;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::View;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

#[derive(Debug)]
pub(super) struct NotSimulated<'a> {
    theme: &'a Theme,
    service: &'a str,
}

impl<'a> NotSimulated<'a> {
    /// `None` unless the pane is about a background producer.
    pub(super) fn read(scene: &'a Scene<'a>, pane: Pane) -> Option<Self> {
        let is_of_one = pane.is_of_one_producer()
            && matches!(scene.pane_view(pane), View::Standard | View::Flow);
        let producer = Peer::Producer(scene.producer().filter(|_| is_of_one)?);
        Some(Self {
            theme: scene.theme(),
            service: scene
                .session
                .simulation()
                .focus()
                .background_name(producer, scene.config())?,
        })
    }
}

impl Panel for NotSimulated<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        self.theme.dim("not simulated").into()
    }

    fn extent(&self, area: Rect) -> Extent {
        whole(area)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let text = format!(
            "{} is outside the focus, and only loads the brokers. A command that names one of its \
             producers, such as `logs`, replays the run with it in focus.",
            text::visible(self.service)
        );
        for (row, line) in (0..area.height).zip(textwrap::wrap(&text, usize::from(area.width))) {
            text::put(buffer, area, (0, row), &line, self.theme.styles.text.dim);
        }
    }
}
