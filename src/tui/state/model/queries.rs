//! The questions about a `Model` that span several of its parts, or that many modules ask.

use super::{Layer, Model};
use crate::command::screen::pane::Pane;
use crate::command::screen::preset::Preset;
use crate::command::screen::view::View;
use crate::session::Session;
use crate::session::live::TIME_IS_REAL;
use crate::tui::state::checklist::{Checklist, PANE};
use crate::tui::state::console::Console;
use crate::tui::state::dialog::{Dialog, Kind, Mode};
use crate::tui::state::end_card::{CardState, EndCard};
use crate::tui::state::footer::Trouble;
use crate::tui::state::front_end::{ControlSet, Medium};
use crate::tui::state::lesson::{Lesson, Page};
use crate::tui::state::pacing::Pacing;
use crate::tui::state::playback::TimeSource;
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::settings::Switch;
use crate::tui::state::sheet::Sheet;
use crate::tui::state::what_if::Relation;

impl Model {
    pub(crate) fn is_plain_mode(&self) -> bool {
        self.front_end.medium == Medium::Lines
    }

    pub(crate) fn hides_captions(&self) -> bool {
        self.settings.captions == Switch::Off
    }

    /// The rows of `[view] panes`, while they are shown.
    pub(crate) fn scenario_rows(&self) -> Option<&[Vec<Pane>]> {
        let layout = &self.panes.layout;
        let is_shown = self.settings.preset == Preset::Overview && !layout.is_hidden;
        (is_shown && !layout.rows.is_empty()).then_some(&layout.rows)
    }

    /// The panes of the current layout, in Tab order.
    pub(crate) fn laid_out_panes(&self) -> Vec<Pane> {
        let of_preset = || self.settings.layouts.panes(self.settings.preset);
        self.scenario_rows().map_or_else(of_preset, <[_]>::concat)
    }

    pub(crate) fn has_direct_controls(&self) -> bool {
        self.front_end.controls == ControlSet::Direct
    }

    /// Whether Left and Right move through time. The log view pans with them, and a stray key must
    /// not rewind a rehearsal.
    pub(crate) fn arrows_seek(&self) -> bool {
        self.has_direct_controls()
            && self.playback.time == TimeSource::Pace
            && !matches!(
                self.rehearsal.stage,
                Rehearsing::Briefing | Rehearsing::UnderWay
            )
            && !self.panes.is_reading_log()
    }

    /// Whether the controls of a producer are open.
    pub(crate) fn is_tuning(&self) -> bool {
        self.dialog()
            .is_some_and(|it| matches!(it.kind, Kind::Controls(_)))
    }

    /// The controls or the action menu, unless a layer hides them.
    pub(crate) fn dialog(&self) -> Option<&Dialog> {
        let dialog = self.dialog.as_ref();
        dialog.filter(|_| self.layer == Layer::None)
    }

    pub(crate) fn end_card(&self) -> Option<&EndCard> {
        match &self.end_card {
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
        self.playback.pacing.filter(|_| {
            !self.hides_captions()
                && self.tour.is_none()
                && self.settings.presenter == Switch::Off
                && !session.are_captions_outdated()
        })
    }

    /// Whether a what-if is catching up.
    pub(crate) fn is_replaying(&self) -> bool {
        let what_if = self.what_if.as_ref();
        what_if.is_some_and(|what_if| what_if.replay.is_some())
    }

    /// Whether the run is a plain scenario, which has an end card and can be left for the picker.
    pub(crate) fn is_plain_run(&self) -> bool {
        self.rehearsal.stage == Rehearsing::Not
            && self.lesson().is_none()
            && self.playback.time == TimeSource::Pace
    }

    pub(crate) const fn console(&self) -> Option<&Console> {
        self.console.as_ref()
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
        self.lesson.as_ref()
    }

    /// The page of the lesson that is open.
    pub(in crate::tui) fn page(&self) -> Option<Page> {
        let is_open = self.layer == Layer::Sheet(Sheet::Briefing);
        self.lesson().filter(|_| is_open).map(|it| it.page)
    }

    /// Whether Enter has nothing to open or apply, so that a lesson can use it.
    pub(crate) fn enter_proceeds(&self) -> bool {
        match self.dialog() {
            None => self.panes.row_to_open().is_none(),
            Some(dialog) => match &dialog.kind {
                Kind::Controls(it) => {
                    it.mode == Mode::WhatIf && it.error.is_none() && !dialog.is_searching
                }
                Kind::Menu(_) => false,
            },
        }
    }

    pub(crate) fn is_reading_logs(&self) -> bool {
        self.panes.focus == Pane::Events && self.shows_logs()
    }

    pub(crate) fn shows_logs(&self) -> bool {
        self.is_on_call() || self.panes[Pane::Events].view == Some(View::Logs)
    }

    /// Whether the screen shows only what an operator could see.
    pub(crate) const fn is_on_call(&self) -> bool {
        self.rehearsal.is_on_call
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
            && matches!(
                self.rehearsal.stage,
                Rehearsing::Briefing | Rehearsing::UnderWay
            )
    }

    /// The reason that a what-if is not allowed now, if any.
    pub(crate) fn what_if_obstacle(&self, session: &Session) -> Option<Trouble> {
        if session.is_live() {
            return Some(Trouble::new(format!("no what-if: {TIME_IS_REAL}")));
        }
        if matches!(
            self.rehearsal.stage,
            Rehearsing::Briefing | Rehearsing::UnderWay
        ) {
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
        Some(self.what_if.as_ref()?.relation)
    }

    pub(crate) const fn checklist(&self) -> Option<&Checklist> {
        self.checklist.as_ref()
    }

    pub(crate) fn is_reading_checklist(&self) -> bool {
        let chosen = self.panes[PANE].view;
        self.checklist().is_some()
            && self.panes.focus == PANE
            && chosen.is_none_or(|it| it == View::Runbook)
    }
}
