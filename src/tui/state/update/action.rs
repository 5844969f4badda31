//! Applies the key actions that the released [`Msg`] has no variants for: opening rows and dialogs,
//! pinning a producer, and scrolling a sheet sideways.

use super::dialog::{self, DialogMsg};
use super::end_card::{self, CardMsg};
use super::{Task, checklist, forward, logs};
use crate::command::screen::Moment;
use crate::session::Session;
use crate::sim::time::SimSpan;
use crate::tui::state::model::{Detail, Layer, Model, Notice, Sheet};
use crate::tui::state::msg::Msg;
use crate::tui::state::pane::Pane;
use crate::tui::state::seek::Target;
use crate::tui::state::view::action::Action;
use crate::tui::state::view::selection::RowKey;
use crate::tui::state::view::{ControlSet, View};
use crate::tui::style::output::SIDEWAYS_CELLS;

pub(super) fn update(model: &mut Model, action: Action, session: &Session) -> Option<Task> {
    let producer = model.producer;
    let is_pinned = model.is_pinned();
    let view = model.view_mut();
    match action {
        Action::Runbook => checklist::toggle(model),
        Action::CopyStep => checklist::copy_step(model),
        Action::TickStep => checklist::tick_step(model),
        Action::Controls => {
            return dialog::update(model, DialogMsg::OpenControls(String::new()), session);
        }
        Action::Menu => return dialog::update(model, DialogMsg::OpenMenu, session),
        Action::EndCard => return end_card::update(model, CardMsg::Request, session),
        Action::Picker => return end_card::update(model, CardMsg::Leave, session),
        Action::NextCaption => return Some(Task::SkipToCaption),
        Action::Differences => return Some(Task::ListDifferences),
        Action::Undo if view.controls == ControlSet::Direct => return Some(Task::Undo),
        Action::Undo => return Some(Task::UndoWhatIf),
        Action::SeekBack | Action::AlwaysSeekBack => return seek(model, Moment::Earlier),
        Action::SeekAhead | Action::AlwaysSeekAhead => return seek(model, Moment::Later),
        Action::NextProducer => return forward(model, Msg::ProducerNext),
        Action::PreviousProducer => return forward(model, Msg::ProducerPrevious),
        Action::OfferA | Action::OfferB | Action::OfferC | Action::OfferD | Action::OfferE => {
            let index = action.offer().filter(|index| *index < view.offers.len())?;
            model.layer = Layer::None;
            return Some(Task::AcceptOffer(index));
        }
        Action::Open => return open_row(model, session),
        Action::NextView => return (view.views != 1).then_some(Task::NextView),
        Action::Pin if is_pinned => {
            view.followed = Some(producer);
            let notice = "following the producer under most pressure";
            model.notice = Some(Notice::Done(notice.to_owned()));
        }
        Action::Pin => model.pin(producer),
        Action::NextLog => logs::cycle_source(model, session, 1),
        Action::PreviousLog => logs::cycle_source(model, session, -1),
        Action::Captions => view.hides_captions = !view.hides_captions,
        Action::Left => view.sheet_left = view.sheet_left.saturating_sub(SIDEWAYS_CELLS),
        Action::Right => {
            let left = view.sheet_left.saturating_add(SIDEWAYS_CELLS);
            view.sheet_left = left.min(view.sheet_left_max);
        }
    }
    None
}

/// Moves by a round step of about one column of the time axis.
fn seek(model: &mut Model, moment: fn(SimSpan) -> Moment) -> Option<Task> {
    let step = model.zoom.step(model.view().axis_span.unwrap_or(model.run));
    forward(model, Msg::Seek(Target::Moment(moment(step))))
}

fn open_row(model: &mut Model, session: &Session) -> Option<Task> {
    match model.view().row_to_open() {
        Some(RowKey::Step(_)) => checklist::copy_step(model),
        None => return forward(model, Msg::Expand),
        Some(RowKey::Topic(topic)) => {
            model.show(Pane::Partitions, View::Standard);
            model.view_mut().topic = Some(topic);
        }
        Some(RowKey::Producers(from, to)) if to - from > 1 => {
            model.show(Pane::Expectations, View::Producers);
            model.view_mut().service = Some((from, to));
        }
        Some(RowKey::Producers(index, _)) => {
            model.pin(index.into());
            model.detail = Detail::Dashboard;
            model.focus_on(Pane::Fill);
        }
        Some(RowKey::Partition(_))
            if model.has_direct_controls() && model.focus != Pane::Markers =>
        {
            model.show(Pane::Markers, View::Log);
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
        Some(_) => return forward(model, Msg::AskWhy),
    }
    None
}
