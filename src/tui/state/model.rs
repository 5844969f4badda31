//! `Model`: the dashboard's UI state, such as focus, open overlays, typed text and scroll
//! positions. The simulation's state is in the session.

mod view;

use std::time::Duration;

use ratatui::layout::Rect;

use crate::command::screen::Branch;
use crate::insight::diagnosis::why::Chain;
use crate::rehearsal::debrief::Debrief;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::state::listing::{Listing, Order};
use crate::tui::state::msg::{Life, Trouble};
use crate::tui::state::pace::{Motion, Pace, Speed};
use crate::tui::state::pane::{PANES, Pane};
use crate::tui::state::prompt::Prompt;
use crate::tui::state::settings::{Setting, Settings};
use crate::tui::state::view::Help;
use crate::tui::state::view::selection::RowKey;
use crate::tui::state::zoom::Zoom;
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
    /// How simulated time follows real time.
    pub pace: Pace,
    /// The seek in progress, if any.
    pub seek: Option<Seek>,
    /// The focused branch, if the run is forked.
    pub fork: Option<Branch>,
    /// Whether the run has reached its end.
    pub life: Life,
    /// Length of the run.
    pub run: SimSpan,
    /// The focused pane.
    pub focus: Pane,
    /// The pane last chosen for the slot that several panes share.
    pub shared: Pane,
    /// How much of the screen the focused pane takes.
    pub detail: Detail,
    /// The overlay or input that has the keyboard.
    pub layer: Layer,
    /// The command prompt.
    pub prompt: Prompt,
    /// The row filter's text.
    pub filter: LineEdit,
    /// The pane that `filter` applies to.
    pub filtered: Pane,
    /// The order of each pane's rows, by [`Pane::index`].
    pub orders: [Order; PANES],
    /// Whether the focused pane can be filtered and sorted, as last measured.
    pub listing: Listing,
    /// The search text for the open sheet.
    pub search: LineEdit,
    /// The first visible line of the open sheet.
    pub sheet_scroll: u16,
    /// The caption of the tour that is shown, from 0.
    pub tour: Option<usize>,
    /// A key script's latest caption. `Some` shows the caption band without presenter mode.
    pub caption: Option<String>,
    /// How much of the run charts show.
    pub zoom: Zoom,
    /// First line shown of each pane, by [`Pane::index`]; for events, lines up from the newest.
    pub scroll: [u16; PANES],
    /// How far each pane can scroll, as measured when it was last laid out.
    pub extents: [Extent; PANES],
    /// The extent of the open overlay.
    pub layer_extent: Extent,
    /// The index of the producer that the per-producer panes show.
    pub producer: usize,
    /// How many producers there are.
    pub producers: usize,
    /// The footer's status message, cleared by the next key.
    pub notice: Option<Notice>,
    /// Where the run was started. From the picker, `Esc` can return there.
    pub origin: Origin,
    /// The rehearsal's phase.
    pub rehearsing: Rehearsing,
    /// The debrief at the rehearsal's verdict. A later rewind does not change it.
    pub debrief: Option<Debrief>,
}

/// The phase of a rehearsal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rehearsing {
    /// The run is not a rehearsal.
    #[default]
    Not,
    /// The initial briefing is open, and the run is paused.
    Briefing,
    /// In progress. A blind rehearsal hides the cause.
    UnderWay,
    /// Won or lost. Nothing is hidden any more.
    Decided,
}

/// How much of the screen the focused pane takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// Its normal slot.
    Dashboard,
    /// The whole body.
    Expanded,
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

/// A scrollable text overlay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sheet {
    /// Keys and commands.
    Help,
    /// The fidelity card: what is exact, approximated or absent in the focused pane.
    Card,
    /// The causal chains that explain the focused pane or the selected row.
    Why(Vec<Chain>),
    /// The errors from reloading the scenario.
    Problems(String),
    /// The output of a command.
    Output(String),
    /// A rehearsal's briefing, or a page of a lesson.
    Briefing,
    /// A rehearsal's debrief.
    Debrief,
    /// A hint.
    Hint(String),
}

/// The size of scrollable content.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Extent {
    /// The total number of lines.
    pub lines: u16,
    /// The number of lines that fit.
    pub visible: u16,
}

impl Extent {
    /// The maximum scroll offset.
    pub const fn scroll_max(self) -> u16 {
        self.lines.saturating_sub(self.visible)
    }
}

/// A status message in the footer, shown until the next key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// A confirmation.
    Done(String),
    /// An error.
    Failed(Trouble),
}

/// The progress of a seek that continues over several frames.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seek {
    /// The simulated time at which the frame-by-frame part began.
    pub from: SimTime,
    /// The real time spent so far.
    pub spent: Duration,
    /// The notice to show on arrival.
    pub words: String,
}

impl Seek {
    /// The estimated real time remaining, extrapolated from the progress so far.
    pub fn left(&self, now: SimTime, to: SimTime) -> Option<Duration> {
        let covered = now.since(self.from).as_seconds();
        let rest = to.since(now).as_seconds();
        // The first frames after restoring a large snapshot are too slow to extrapolate from.
        (covered > rest / 200.0).then(|| self.spent.mul_f64(rest / covered))
    }
}

/// Where a run was started from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The command line.
    CommandLine,
    /// The scenario picker.
    Picker,
}

/// What a model needs to know about the run that it shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunFacts {
    /// The run's simulated duration.
    pub length: SimSpan,
    /// The number of producers.
    pub producers: usize,
}

impl Model {
    /// The initial state for a run.
    pub fn new(mut settings: Settings, facts: RunFacts, origin: Origin) -> Self {
        settings.reset_view();
        Self {
            theme: settings.looks(),
            focus: first_pane(&settings),
            settings,
            area: Rect::ZERO,
            pace: Pace::new(Motion::Running, Speed::REAL),
            seek: None,
            fork: None,
            life: Life::Going,
            run: facts.length,

            shared: Pane::Warnings,
            detail: Detail::Dashboard,
            layer: Layer::None,
            prompt: Prompt::default(),
            filter: LineEdit::default(),
            filtered: Pane::Events,
            orders: [Order::default(); PANES],
            listing: Listing::None,
            search: LineEdit::default(),
            sheet_scroll: 0,
            tour: None,
            caption: None,
            zoom: Zoom::Whole,
            scroll: [0; PANES],
            extents: [Extent::default(); PANES],
            layer_extent: Extent::default(),
            producer: 0,
            producers: facts.producers,
            notice: None,
            origin,
            rehearsing: Rehearsing::Not,
            debrief: None,
        }
    }

    /// A pane's scroll offset, clamped to `extent`.
    pub fn scroll_of(&self, pane: Pane, extent: Extent) -> u16 {
        self.scroll[pane.index()].min(extent.scroll_max())
    }

    /// Whether this pane has the focus.
    pub fn is_focused(&self, pane: Pane) -> bool {
        self.focus == pane
    }

    /// Opens a sheet, scrolled to its top.
    pub(super) fn open(&mut self, sheet: Sheet) {
        self.prompt.clear();
        self.search.take();
        self.sheet_scroll = 0;
        self.view_mut().sheet_left = 0;
        self.view_mut().help = Help::MainKeys;
        self.view_mut().sheet_title = None;
        self.view_mut().is_watching = false;
        self.layer = Layer::Sheet(sheet);
    }

    pub(super) fn open_titled(&mut self, title: String, sheet: Sheet) {
        self.open(sheet);
        self.view_mut().sheet_title = Some(title);
    }

    /// Changes the settings, and updates the theme and the focus to match.
    pub(super) fn change(&mut self, change: impl FnOnce(&mut Settings)) {
        let preset = self.settings.preset;
        change(&mut self.settings);
        self.theme = self.settings.looks();
        if self.settings.preset != preset {
            self.detail = Detail::Dashboard;
            self.focus_on(first_pane(&self.settings));
        }
    }

    /// Moves the focus.
    pub(super) fn focus_on(&mut self, pane: Pane) {
        if self.focus != pane {
            let selected = self.view_mut().selected.take();
            self.view_mut().partition = match selected {
                Some(RowKey::Partition(it)) if self.has_direct_controls() => Some(it),
                _ => None,
            };
            self.view_mut().rows.clear();
        }
        self.focus = pane;
        if pane >= Pane::Markers {
            self.shared = pane;
        }
    }
}

fn first_pane(settings: &Settings) -> Pane {
    settings.panes()[0]
}
