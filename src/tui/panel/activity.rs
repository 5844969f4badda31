//! The dashboard's activity pane: active warnings, then the important events, newest first and
//! untruncated.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::{Panel, events, list, warnings};
use crate::insight::events::kind::Severity;
use crate::insight::warning::Standing;
use crate::tui::render::scene::Scene;
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::selection::RowKey;
use crate::tui::style::text;

/// The events pane has the older ones.
const EVENTS_MAX: usize = 100;

#[derive(Debug)]
pub(super) struct Activity<'a> {
    scene: &'a Scene<'a>,
    lines: Vec<Line<'static>>,
}

impl<'a> Activity<'a> {
    pub(super) fn read(scene: &'a Scene<'a>, area: Rect) -> (Self, Vec<RowKey>) {
        let (theme, config) = (scene.theme(), scene.config());
        let (mut lines, mut keys) = (Vec::new(), Vec::new());
        let all = scene
            .session
            .insight()
            .warnings()
            .with_history()
            .enumerate();
        let active =
            all.filter(|(_, (it, _))| it.standing == Standing::Active && !scene.is_secret());
        let active = active
            .filter(|(_, (it, _))| scene.shows(Pane::Warnings, || it.text.clone()))
            .map(|(index, it)| {
                (
                    RowKey::Warning(index),
                    warnings::active_lines(theme, it, area.width),
                )
            });
        let is_scripted = scene.is_scripted();
        let items = events::items(scene);
        let important = events::keys(&items)
            .zip(&items)
            .filter(|(_, it)| is_scripted || it.row.event.severity() > Severity::Info)
            .filter(|(_, it)| scene.shows(Pane::Warnings, || it.row.event.text(config)))
            .take(EVENTS_MAX)
            .map(|(key, it)| (key, events::wrapped(scene, it, area.width)));
        // Wrapping is costly, and only the focused pane needs to know its length.
        let needed = if scene.model.is_focused(Pane::Warnings) {
            usize::MAX
        } else {
            usize::from(scene.model.scroll[Pane::Warnings.index()]) + usize::from(area.height)
        };
        for (key, wrapped) in active.chain(important) {
            lines.extend(wrapped);
            keys.resize(lines.len(), key);
            if lines.len() >= needed {
                break;
            }
        }
        (Self { scene, lines }, keys)
    }
}

impl Panel for Activity<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        let (theme, warnings) = (self.scene.theme(), self.scene.session.insight().warnings());
        let active = warnings.active().count();
        match (active, warnings.all().len() - active) {
            _ if self.scene.is_secret() => theme.dim("warnings hidden").into(),
            (0, 0) => theme.dim("no warnings").into(),
            (active, past) => warnings::counts(theme, active, past),
        }
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.lines.len(), area.height)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        if self.lines.is_empty() {
            let style = self.scene.theme().styles.text.dim;
            text::put(buffer, area, (0, 0), "no warnings, faults or errors", style);
        }
        let visible = self.scene.visible(Pane::Warnings, &self.lines, area.height);
        text::put_lines(buffer, area, visible);
    }
}
