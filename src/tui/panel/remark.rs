//! The text that replaces panes 1 and 2 while nothing is known about a producer's buffer: it is a
//! background service, or stands for real clients that have sent no data.

use ratatui::layout::Rect;

use super::real_clients;
use super::text_pane::TextPane;
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::sim::config::Peer;
use crate::tui::scene::Scene;
use crate::tui::style::text;

/// `None` if the pane has data to show.
pub(super) fn read(scene: &Scene<'_>, pane: Pane, area: Rect) -> Option<TextPane> {
    let is_of_one =
        pane.is_of_one_producer() && matches!(scene.pane_view(pane), View::Standard | View::Flow);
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
    let theme = scene.theme();
    let lines = text::styled(text::wrap(&text, area.width), theme.styles.text.dim);
    // It takes the whole pane, and does not scroll.
    Some(TextPane::page(theme.dim(value), lines, area.height.into()).unfiltered())
}
