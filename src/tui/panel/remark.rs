//! The text that replaces panes 1 and 2 while nothing is known about a producer's buffer: it is a
//! background service, or stands for real clients that have sent no data.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::{Extent, Listing, Panel, real_clients, whole};
use crate::sim::config::Peer;
use crate::tui::scene::Scene;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::View;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

#[derive(Debug)]
pub(super) struct Remark<'a> {
    theme: &'a Theme,
    value: &'static str,
    text: String,
}

impl<'a> Remark<'a> {
    /// `None` if the pane has data to show.
    pub(super) fn read(scene: &'a Scene<'a>, pane: Pane) -> Option<Self> {
        let is_of_one = pane.is_of_one_producer()
            && matches!(scene.pane_view(pane), View::Standard | View::Flow);
        let producer = Peer::Producer(scene.producer().filter(|_| is_of_one)?);

        let focus = scene.session.simulation().focus();
        let (value, text) = match focus.background_name(producer, scene.config()) {
            Some(service) => (
                "not simulated",
                format!(
                    "{} is outside the focus, and only loads the brokers. A command that names \
                     one of its producers, such as `logs`, replays the run with it in focus.",
                    text::visible(service)
                ),
            ),
            None => ("unknown", real_clients::absence(scene, pane)?),
        };
        Some(Self {
            theme: scene.theme(),
            value,
            text,
        })
    }
}

impl Panel for Remark<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        self.theme.dim(self.value).into()
    }

    fn extent(&self, area: Rect) -> Extent {
        whole(area)
    }

    fn listing(&self) -> Listing {
        Listing::None
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let lines = text::wrap(&self.text, area.width);
        text::put_lines(
            buffer,
            area,
            &text::styled(lines, self.theme.styles.text.dim),
        );
    }
}
