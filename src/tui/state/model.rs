//! `Model`: the dashboard's UI state, such as focus, open overlays, typed text and scroll
//! positions. The simulation's state is in the session.

mod queries;

use ratatui::layout::Rect;

use crate::command::screen::Branch;
use crate::command::screen::pane::Pane;
use crate::command::screen::preset::Preset;
use crate::command::screen::view::View;
use crate::report::timeline::Timeline;
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::tui::state::checklist::Checklist;
use crate::tui::state::console::Console;
use crate::tui::state::demo::Demo;
use crate::tui::state::dialog::Dialog;
use crate::tui::state::end_card::CardState;
use crate::tui::state::footer::FooterState;
use crate::tui::state::front_end::{FrontEnd, Origin};
use crate::tui::state::lesson::Lesson;
use crate::tui::state::listing::Order;
use crate::tui::state::pace::{Motion, Pace, Speed};
use crate::tui::state::panes::{Detail, Opener, Panes, RowKey};
use crate::tui::state::playback::{Life, Playback, TimeSource};
use crate::tui::state::prompt::Prompt;
use crate::tui::state::rehearsal::RehearsalState;
use crate::tui::state::settings::{Setting, Settings};
use crate::tui::state::sheet::{Sheet, SheetState};
use crate::tui::state::what_if::WhatIf;
use crate::tui::style::theme::Theme;

/// The state of the screen while a scenario runs.
#[derive(Clone, Debug)]
pub struct Model {
    /// The user's display and key preferences.
    pub settings: Settings,
    /// The theme derived from the settings.
    pub theme: Theme,
    /// The screen, as it was last laid out.
    pub area: Rect,
    /// Who operates the run.
    pub front_end: FrontEnd,

    /// The header and its timeline.
    pub playback: Playback,
    /// The panes.
    pub panes: Panes,
    /// The focused branch, if the run is forked.
    pub fork: Option<Branch>,
    pub(crate) what_if: Option<WhatIf>,
    /// Set in a rehearsal that a person plays.
    pub(crate) console: Option<Console>,
    pub(crate) captions: Captions,
    /// The tour, which takes the place of the captions.
    pub tour: Option<Tour>,
    pub(crate) end_card: CardState,
    /// The last line.
    pub footer: FooterState,

    /// The overlay or input that has the keyboard.
    pub layer: Layer,
    /// The command prompt.
    pub prompt: Prompt,
    /// The open sheet.
    pub sheet: SheetState,
    /// The controls or the action menu; hidden while a layer is open.
    pub(crate) dialog: Option<Dialog>,

    /// The progress of a rehearsal.
    pub rehearsal: RehearsalState,
    /// The runbook beside a rehearsal.
    pub(crate) checklist: Option<Checklist>,
    /// Set in `kdrill learn`.
    pub(crate) lesson: Option<Lesson>,
    /// Set in an automatic recording.
    pub(crate) demo: Option<Demo>,
    /// Set for a picture, which names no keys. Its timeline is empty unless the run has actions.
    pub(crate) picture: Option<Timeline>,
}

/// The band of captions.
#[derive(Clone, Debug, Default)]
pub(crate) struct Captions {
    /// A key script's latest caption. `Some` shows the band without presenter mode.
    pub(crate) script: Option<String>,
    /// The number of fired captions when a caption's focus was last applied.
    pub(crate) seen: usize,
}

/// The tour's position, and what its end restores.
#[derive(Clone, Copy, Debug)]
pub struct Tour {
    /// The caption that is shown, from 0.
    pub index: usize,
    pub(crate) focus: Pane,
    pub(crate) shared: Pane,
    /// Whether the tour has paused the run, and the user has not resumed it since.
    pub(crate) was_running: bool,
}

/// The overlay or input that is open over the dashboard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Layer {
    /// Nothing.
    None,
    /// The command prompt.
    Prompt,
    /// A pane's filter, being typed.
    Filter,
    /// A scrollable text overlay.
    Sheet(Sheet),
    /// A sheet whose search text is being typed.
    Search(Sheet),
    /// The settings, one of them selected.
    Settings(Setting),
    /// The confirmation before leaving the run for the scenario picker.
    Leave,
}

impl Model {
    /// The initial state for a run.
    pub(crate) fn new(session: &Session, settings: Settings, speed: Speed, origin: Origin) -> Self {
        let first_pane = settings.layouts.panes(settings.preset)[0];
        Self {
            theme: settings.looks(),
            settings,
            area: Rect::ZERO,
            front_end: FrontEnd {
                origin,
                ..FrontEnd::default()
            },
            playback: Playback {
                pace: Pace::new(Motion::Running, speed),
                seek: None,
                life: Life::Going,
                length: session.end().since(SimTime::ZERO),
                time: TimeSource::Pace,
                pacing: None,
            },
            panes: Panes::new(first_pane, session.scenario().config.producers.len()),
            fork: None,
            what_if: None,
            console: None,
            captions: Captions::default(),
            tour: None,
            end_card: CardState::Closed,
            footer: FooterState::default(),
            layer: Layer::None,
            prompt: Prompt::default(),
            sheet: SheetState::default(),
            dialog: None,
            rehearsal: RehearsalState::default(),
            checklist: None,
            lesson: None,
            demo: None,
            picture: None,
        }
    }

    /// The settings for the next run, which lack a preset that the scenario has chosen.
    pub fn preferences(&self) -> Settings {
        let mut settings = self.settings.clone();
        if self.panes.layout.preset == Some(settings.preset) {
            settings.preset = Preset::Overview;
        }
        settings
    }

    /// Forgets what does not apply to a scenario with other hosts or topics.
    pub(super) fn forget_scenario(&mut self) {
        let preferences = self.preferences();
        self.panes.forget_scenario();
        self.playback.pacing = None;
        self.console = None;
        self.captions.seen = 0;
        self.end_card = CardState::Closed;
        self.footer.shows_hints = false;
        self.rehearsal.announced = 0;
        self.change(|settings| *settings = preferences);
    }

    /// Opens a sheet, scrolled to its top.
    pub(super) fn open(&mut self, sheet: Sheet) {
        self.prompt.clear();
        self.sheet.rewind();
        self.sheet.title = None;
        self.sheet.is_watching = false;
        self.layer = Layer::Sheet(sheet);
    }

    pub(super) fn open_titled(&mut self, title: String, sheet: Sheet) {
        self.open(sheet);
        self.sheet.title = Some(title);
    }

    /// Changes the settings, and updates the theme and the focus to match.
    pub(super) fn change(&mut self, change: impl FnOnce(&mut Settings)) {
        let preset = self.settings.preset;
        change(&mut self.settings);
        self.theme = self.settings.looks();
        if self.settings.preset != preset {
            self.panes.detail = Detail::Dashboard;
            self.focus_on(self.laid_out_panes()[0]);
        }
    }

    /// Moves the focus.
    pub(super) fn focus_on(&mut self, pane: Pane) {
        if self.panes.focus != pane {
            self.panes.partition = match self.panes.selected.take() {
                Some(RowKey::Partition(it)) if self.has_direct_controls() => Some(it),
                _ => None,
            };
            self.panes.rows.clear();
            self.panes.opener = None;
        }
        self.panes.focus = pane;
        if pane >= Pane::Markers {
            self.panes.shared = pane;
        }
    }

    /// Focuses a pane and shows this view from its top, unfiltered and in its default order.
    pub(super) fn show(&mut self, pane: Pane, view: View) {
        self.focus_on(pane);
        let panes = &mut self.panes;
        panes.selected = None;
        panes[pane].view = Some(view);
        panes[pane].scroll = 0;
        panes[pane].order = Order::default();
        if panes.filtered == pane {
            panes.filter.take();
        }
    }

    /// Opens a row of the focused pane in another, from which [`Self::go_up`] returns.
    pub(super) fn open_in(&mut self, pane: Pane, open: impl FnOnce(&mut Self)) {
        let opener = Opener {
            focus: self.panes.focus,
            detail: self.panes.detail,
            view: self.panes[pane].view,
        };
        open(self);
        self.panes.opener = (opener.focus != pane).then_some(opener);
    }

    /// Returns from a drill-down to the row that opened it, or else clears the selection.
    pub(super) fn go_up(&mut self) {
        let pane = self.panes.focus;
        if let Some(opener) = self
            .panes
            .opener
            .filter(|_| self.panes.log_moves.is_empty())
        {
            self.panes[pane].view = opener.view;
            self.panes.detail = opener.detail;
            return self.focus_on(opener.focus);
        }
        let panes = &mut self.panes;
        let parent = match pane {
            Pane::Partitions => panes
                .topic
                .take()
                .map(|it| (View::Topics, RowKey::Topic(it))),
            Pane::Expectations => panes
                .service
                .take()
                .map(|(from, to)| (View::Producers, RowKey::Producers(from, to))),
            _ => None,
        };
        if let Some((view, _)) = parent {
            self.show(pane, view);
        }
        self.panes.selected = parent.map(|(_, row)| row);
    }
}
