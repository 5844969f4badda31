//! Opens the selected row of a pane: drills down into it, or shows its details.

use super::{Task, checklist, dashboard};
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::session::Session;
use crate::tui::state::model::Model;
use crate::tui::state::msg::Msg;
use crate::tui::state::panes::{Detail, RowKey};
use crate::tui::state::sheet::Sheet;

pub(super) fn open(model: &mut Model, session: &Session) -> Option<Task> {
    match model.panes.row_to_open() {
        Some(RowKey::Step(_)) => checklist::copy_step(model),
        None => return dashboard::update(model, Msg::Expand),
        Some(RowKey::Topic(topic)) => {
            model.show(Pane::Partitions, View::Standard);
            model.panes.topic = Some(topic);
        }
        Some(RowKey::Producers(from, to)) if to - from > 1 => {
            model.show(Pane::Expectations, View::Producers);
            model.panes.service = Some((from, to));
        }
        Some(RowKey::Producers(index, _)) => {
            model.panes.pin(index.into());
            model.open_in(Pane::Fill, |model| {
                model.panes.detail = Detail::Dashboard;
                model.focus_on(Pane::Fill);
            });
        }
        Some(RowKey::Partition(_))
            if model.has_direct_controls() && model.panes.focus != Pane::Markers =>
        {
            model.open_in(Pane::Markers, |it| it.show(Pane::Markers, View::Log));
        }
        Some(key @ RowKey::Event(..)) => return Some(Task::OpenEvent(key)),
        Some(RowKey::Warning(index)) => {
            let warning = session.insight().warnings().all().get(index)?;
            let mut text = format!("{}.", warning.text);
            text.extend(session.advice_for(warning).map(|it| format!(" Fix: {it}")));
            // One headline stands for all producers of a service.
            let service = warning.service(session.simulation());
            for other in session.insight().warnings().active() {
                if other.kind == warning.kind
                    && other.subject != warning.subject
                    && service.is_some()
                    && other.service(session.simulation()) == service
                {
                    text.extend(["\n\n", &other.text, "."]);
                }
            }
            model.open_titled("Warning".to_owned(), Sheet::Hint(text));
        }
        Some(_) => return dashboard::update(model, Msg::AskWhy),
    }
    None
}
