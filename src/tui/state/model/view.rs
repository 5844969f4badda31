//! `Model` methods that read and change its [`ViewState`]: the dashboard's dialogs, console, pinned
//! producer, row selection and drill-downs.

use super::{Layer, Model, Rehearsing, Sheet};
use crate::session::Session;
use crate::session::live::TIME_IS_REAL;
use crate::tui::state::checklist::{Checklist, PANE};
use crate::tui::state::console::Console;
use crate::tui::state::dialog::{Dialog, Kind, Mode};
use crate::tui::state::end_card::{CardState, EndCard};
use crate::tui::state::lesson::{Lesson, Page};
use crate::tui::state::listing::Order;
use crate::tui::state::msg::{Scroll, Trouble};
use crate::tui::state::pacing::Pacing;
use crate::tui::state::pane::Pane;
use crate::tui::state::settings::Switch;
use crate::tui::state::view::selection::RowKey;
use crate::tui::state::view::{ControlSet, Relation, TimeSource, View, ViewState};

impl Model {
    pub(crate) const fn view(&self) -> &ViewState {
        &self.settings.view
    }

    pub(in crate::tui::state) const fn view_mut(&mut self) -> &mut ViewState {
        &mut self.settings.view
    }

    pub(crate) fn has_direct_controls(&self) -> bool {
        self.view().controls == ControlSet::Direct
    }

    /// Whether Left and Right move through time. The log view pans with them, and a stray key must
    /// not rewind a rehearsal.
    pub(crate) fn arrows_seek(&self) -> bool {
        self.has_direct_controls()
            && self.view().time == TimeSource::Pace
            && !matches!(self.rehearsing, Rehearsing::Briefing | Rehearsing::UnderWay)
            && !self.view().is_reading_log(self.focus)
    }

    /// Whether the controls of a producer are open.
    pub(crate) fn is_tuning(&self) -> bool {
        self.dialog()
            .is_some_and(|it| matches!(it.kind, Kind::Controls(_)))
    }

    /// The controls or the action menu, unless a layer hides them.
    pub(crate) fn dialog(&self) -> Option<&Dialog> {
        let dialog = self.view().dialog.as_ref();
        dialog.filter(|_| self.layer == Layer::None)
    }

    pub(crate) fn end_card(&self) -> Option<&EndCard> {
        match &self.view().end_card {
            CardState::Open(card) => Some(card),
            CardState::Closed | CardState::Wanted => None,
        }
    }

    /// Whether the arrow keys and Enter go to the end card.
    pub(crate) fn is_at_end_card(&self) -> bool {
        self.layer == Layer::None && self.end_card().is_some_and(|card| !card.is_trying)
    }

    /// The lesson's own pace, while its captions are shown and hold.
    pub(crate) fn pacing(&self, session: &Session) -> Option<Pacing> {
        self.view().pacing.filter(|_| {
            !self.view().hides_captions
                && self.tour.is_none()
                && self.settings.presenter == Switch::Off
                && !session.are_captions_outdated()
        })
    }

    /// Whether a what-if is catching up.
    pub(crate) fn is_replaying(&self) -> bool {
        let what_if = self.view().what_if.as_ref();
        what_if.is_some_and(|what_if| what_if.replay.is_some())
    }

    /// Whether the run is a plain scenario, which has an end card and can be left for the picker.
    pub(crate) fn is_plain_run(&self) -> bool {
        self.rehearsing == Rehearsing::Not
            && self.lesson().is_none()
            && self.view().time == TimeSource::Pace
    }

    pub(crate) const fn console(&self) -> Option<&Console> {
        self.view().console.as_ref()
    }

    pub(in crate::tui::state) const fn console_mut(&mut self) -> Option<&mut Console> {
        self.view_mut().console.as_mut()
    }

    /// Whether the console's prompt is open.
    pub(crate) fn is_at_console(&self) -> bool {
        self.layer == Layer::Prompt && self.console().is_some()
    }

    /// Off call, the console shows only while its prompt is open.
    pub(crate) fn shows_console(&self) -> bool {
        self.is_at_console() || (self.is_on_call() && self.console().is_some())
    }

    pub(crate) const fn lesson(&self) -> Option<&Lesson> {
        self.settings.lesson.as_ref()
    }

    /// The page of the lesson that is open.
    pub(in crate::tui) fn page(&self) -> Option<Page> {
        let is_open = self.layer == Layer::Sheet(Sheet::Briefing);
        self.lesson().filter(|_| is_open).map(|it| it.page)
    }

    /// Whether Enter has nothing to open or apply, so that a lesson can use it.
    pub(crate) fn enter_proceeds(&self) -> bool {
        match self.dialog() {
            None => self.view().row_to_open().is_none(),
            Some(dialog) => match &dialog.kind {
                Kind::Controls(it) => {
                    it.mode == Mode::WhatIf && it.error.is_none() && !dialog.is_searching
                }
                Kind::Menu(_) => false,
            },
        }
    }

    /// Whether the buffer panes stay on one producer.
    pub(crate) fn is_pinned(&self) -> bool {
        self.view().followed != Some(self.producer)
    }

    pub(in crate::tui::state) const fn pin(&mut self, producer: usize) {
        self.producer = producer;
        self.view_mut().followed = None;
    }

    /// Focuses a pane and shows this view from its top, unfiltered and in its default order.
    pub(in crate::tui::state) fn show(&mut self, pane: Pane, view: View) {
        self.focus_on(pane);
        self.view_mut().chosen[pane.index()] = Some(view);
        self.view_mut().selected = None;
        self.scroll[pane.index()] = 0;
        self.orders[pane.index()] = Order::default();
        if self.filtered == pane {
            self.filter.take();
        }
    }

    pub(crate) fn is_reading_logs(&self) -> bool {
        self.focus == Pane::Events && self.shows_logs()
    }

    pub(crate) fn shows_logs(&self) -> bool {
        self.is_on_call() || self.view().chosen[Pane::Events.index()] == Some(View::Logs)
    }

    /// Whether `Esc` has a selection to clear or a drill-down to leave.
    pub(crate) fn can_go_up(&self) -> bool {
        let view = self.view();
        view.selected.is_some()
            || (self.focus == Pane::Partitions && view.topic.is_some())
            || (self.focus == Pane::Expectations && view.service.is_some())
    }

    /// Returns from a drill-down to the row that opened it, or else clears the selection.
    pub(in crate::tui::state) fn go_up(&mut self) {
        let pane = self.focus;
        let view = self.view_mut();
        let parent = match pane {
            Pane::Partitions => view
                .topic
                .take()
                .map(|it| (View::Topics, RowKey::Topic(it))),
            Pane::Expectations => view
                .service
                .take()
                .map(|(from, to)| (View::Producers, RowKey::Producers(from, to))),
            _ => None,
        };
        if let Some((view, _)) = parent {
            self.show(pane, view);
        }
        self.view_mut().selected = parent.map(|(_, row)| row);
    }

    /// Whether the screen shows only what an operator could see.
    pub(crate) const fn is_on_call(&self) -> bool {
        self.view().shift.is_on_call
    }

    /// The panes of operator mode, in the order of Tab.
    pub(crate) fn on_call_panes(&self) -> Option<Vec<Pane>> {
        use Pane::{Cluster, Events, Expectations, Fill, Markers, Partitions, Wait};
        let panes = [
            Expectations,
            Fill,
            Wait,
            Partitions,
            Markers,
            Cluster,
            Events,
        ];
        self.is_on_call().then(|| panes.to_vec())
    }

    /// Whether operator mode hides this pane.
    pub(crate) fn hides(&self, pane: Pane) -> bool {
        self.on_call_panes().is_some_and(|it| !it.contains(&pane))
    }

    /// Whether information that would reveal the incident's cause is hidden now.
    pub(crate) fn is_secret(&self, session: &Session) -> bool {
        (session.scenario().is_blind() || session.is_on_call())
            && matches!(self.rehearsing, Rehearsing::Briefing | Rehearsing::UnderWay)
    }

    /// The reason that a what-if is not allowed now, if any.
    pub(crate) fn what_if_obstacle(&self, session: &Session) -> Option<Trouble> {
        if session.is_live() {
            return Some(Trouble::new(format!("no what-if: {TIME_IS_REAL}")));
        }
        if matches!(self.rehearsing, Rehearsing::Briefing | Rehearsing::UnderWay) {
            return Some(Trouble::new(
                "a rehearsal allows a what-if only after its debrief",
            ));
        }
        let forked = || {
            Trouble::with_hint(
                "a forked run cannot have a what-if",
                "`drop a` or `drop b` first",
            )
        };
        self.fork.map(|_| forked())
    }

    /// `None` without a what-if.
    pub(crate) fn what_if_relation(&self) -> Option<Relation> {
        Some(self.view().what_if.as_ref()?.relation)
    }

    pub(crate) const fn checklist(&self) -> Option<&Checklist> {
        self.settings.checklist.as_ref()
    }

    pub(crate) fn is_reading_checklist(&self) -> bool {
        let chosen = self.view().chosen[PANE.index()];
        self.checklist().is_some()
            && self.focus == PANE
            && chosen.is_none_or(|it| it == View::Runbook)
    }

    /// Forgets which runbook step was copied to the prompt, when the prompt opens empty.
    pub(in crate::tui::state) const fn forget_copied_step(&mut self) {
        if let Some(checklist) = &mut self.settings.checklist {
            checklist.copied = None;
        }
    }

    /// Moves the selection. The first arrow key selects the first visible row.
    pub(in crate::tui::state) fn select(&mut self, by: Scroll) {
        let (top, visible) = self.visible_rows();
        let view = self.view_mut();
        let line = match (view.selected_lines(), by) {
            (None, Scroll::PageDown) => top + visible,
            (None, _) => top,
            (Some((first, _)), Scroll::Up) => first.saturating_sub(1),
            (Some((first, _)), Scroll::PageUp) => first.saturating_sub(visible),
            (Some((_, last)), Scroll::Down) => last + 1,
            (Some((_, last)), Scroll::PageDown) => last + visible,
        };
        view.selected = view.rows.get(line).or(view.rows.last()).copied();
        self.reveal_selection();
    }

    /// Scrolls to the selected row, or clears the selection if the row is gone.
    pub(in crate::tui::state) fn reveal_selection(&mut self) {
        let Some((first, last)) = self.view().selected_lines() else {
            self.view_mut().selected = None;
            return;
        };
        let (top, visible) = self.visible_rows();
        let top = top.max((last + 1).saturating_sub(visible)).min(first);
        self.scroll[self.focus.index()] = u16::try_from(top).unwrap_or(u16::MAX);
    }

    /// The first visible line of the focused pane, and the number of visible lines.
    fn visible_rows(&self) -> (usize, usize) {
        let extent = self.extents[self.focus.index()];
        let lines = self.view().rows.len().min(extent.lines.into());
        let visible = lines.saturating_sub(extent.scroll_max().into());
        (self.scroll_of(self.focus, extent).into(), visible.max(1))
    }
}
