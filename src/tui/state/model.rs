//! The state of the screen, and nothing else: what is focused, open, typed, scrolled. The run
//! itself lives in the session.

mod view;

use std::time::Duration;

use ratatui::layout::Rect;

use crate::command::screen::Branch;
use crate::insight::why::Chain;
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
use crate::tui::state::zoom::Zoom;
use crate::tui::style::theme::Theme;

/// The state of the screen while a scenario runs.
#[derive(Clone, Debug)]
pub struct Model {
    /// How the person likes it.
    pub settings: Settings,
    /// The looks that the settings come to.
    pub theme: Theme,
    /// The screen, as it was last laid out.
    pub area: Rect,
    /// How simulated time follows real time.
    pub pace: Pace,
    /// The seek under way, if there is one.
    pub seek: Option<Seek>,
    /// The branch in focus, where the run was split.
    pub fork: Option<Branch>,
    /// Whether the run can still go on.
    pub life: Life,
    /// Length of the run.
    pub run: SimSpan,
    /// The focused pane.
    pub focus: Pane,
    /// The pane that shows in the place that several share, where the screen is small.
    pub shared: Pane,
    /// How much of the screen the focused pane takes.
    pub detail: Detail,
    /// What lies over the dashboard.
    pub layer: Layer,
    /// The command prompt.
    pub prompt: Prompt,
    /// Which rows are shown.
    pub filter: LineEdit,
    /// The pane whose rows they are.
    pub filtered: Pane,
    /// The order of each pane's rows, by [`Pane::index`].
    pub orders: [Order; PANES],
    /// What the focused pane has to filter and sort, as it was last laid out.
    pub listing: Listing,
    /// What is looked for in the sheet on top.
    pub search: LineEdit,
    /// The first line shown of that sheet.
    pub sheet_scroll: u16,
    /// The caption of the tour that is shown, from 0.
    pub tour: Option<usize>,
    /// Where captions are shown without a presenter: what a key script said last, or nothing.
    pub caption: Option<String>,
    /// How much of the run charts show.
    pub zoom: Zoom,
    /// First line shown of each pane, by [`Pane::index`]; for events, lines up from the newest.
    pub scroll: [u16; PANES],
    /// How far each pane can scroll, as measured when it was last laid out.
    pub extents: [Extent; PANES],
    /// Extent of the layer on top.
    pub layer_extent: Extent,
    /// The producer that panes of one producer show.
    pub producer: usize,
    /// How many producers there are.
    pub producers: usize,
    /// What was said last, until the next key.
    pub notice: Option<Notice>,
    /// Where `Esc` leads when nothing is open.
    pub origin: Origin,
    /// How far a rehearsal is, where the run is one.
    pub rehearsing: Rehearsing,
    /// What the rehearsal came to when it was decided; going back afterwards does not change it.
    pub debrief: Option<Debrief>,
}

/// How far a rehearsal is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rehearsing {
    /// The run is none.
    #[default]
    Not,
    /// The briefing is read for the first time; time waits.
    Briefing,
    /// It can be won or lost; what is to be hidden is.
    UnderWay,
    /// It is won or lost, and nothing is hidden.
    Decided,
}

/// How much of the screen the focused pane takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// Its place among the others.
    Dashboard,
    /// All of it.
    Expanded,
}

/// What lies over the dashboard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Layer {
    /// Nothing.
    None,
    /// The command prompt.
    Prompt,
    /// A pane's filter, being typed.
    Filter,
    /// A text to read.
    Sheet(Sheet),
    /// The same, while what is looked for in it is typed.
    Search(Sheet),
    /// The settings, one of them selected.
    Settings(Setting),
    /// The question whether to leave this run for the list of scenarios.
    Leave,
}

/// A text that lies over the dashboard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sheet {
    /// Keys and commands.
    Help,
    /// What of the focused pane is exact, approximated or absent.
    Card,
    /// What the focused pane shows comes from.
    Why(Vec<Chain>),
    /// Why the scenario could not be read again.
    Problems(String),
    /// What one of Kafka's tools printed.
    Output(String),
    /// What the person on call knows at the start.
    Briefing,
    /// What the rehearsal came to.
    Debrief,
    /// A hint.
    Hint(String),
}

/// How much a pane holds and shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Extent {
    /// Lines that there are.
    pub lines: u16,
    /// Lines that fit.
    pub visible: u16,
}

impl Extent {
    /// The furthest that it makes sense to scroll.
    pub const fn scroll_max(self) -> u16 {
        self.lines.saturating_sub(self.visible)
    }
}

/// Something said to the person, until the next key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// It worked; what it did.
    Done(String),
    /// It did not.
    Failed(Trouble),
}

/// A seek that takes longer than anybody waits without seeing something.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seek {
    /// Where its frames began.
    pub from: SimTime,
    /// Real time that they took so far.
    pub spent: Duration,
    /// What is said on arrival.
    pub words: String,
}

impl Seek {
    /// Real time that the rest of the way takes, if it is like the way so far.
    pub fn left(&self, now: SimTime, to: SimTime) -> Option<Duration> {
        let gone = now.since(self.from).as_seconds();
        let rest = to.since(now).as_seconds();
        // The first frames after restoring a large snapshot are too slow to extrapolate from.
        (gone > rest / 200.0).then(|| self.spent.mul_f64(rest / gone))
    }
}

/// Where a run was started from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The command line.
    CommandLine,
    /// The list of scenarios.
    Picker,
}

/// What a model needs to know about the run that it shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunFacts {
    /// Its length.
    pub length: SimSpan,
    /// How many producers it has.
    pub producers: usize,
}

impl Model {
    /// The screen as it is when a run begins.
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
            zoom: Zoom::fitting(facts.length),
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

    /// The first line to show of a pane whose content has `lines` lines, `visible` of them at once.
    pub fn scroll_of(&self, pane: Pane, extent: Extent) -> u16 {
        self.scroll[pane.index()].min(extent.scroll_max())
    }

    /// Whether this pane has the focus.
    pub fn is_focused(&self, pane: Pane) -> bool {
        self.focus == pane
    }

    /// Lays a sheet on top, to be read from its start.
    pub(crate) fn open(&mut self, sheet: Sheet) {
        self.prompt.clear();
        self.search.take();
        self.sheet_scroll = 0;
        self.view_mut().sheet_left = 0;
        self.view_mut().help = Help::MainKeys;
        self.view_mut().sheet_title = None;
        self.view_mut().is_watching = false;
        self.layer = Layer::Sheet(sheet);
    }

    /// Changes the settings, and what follows from them.
    pub(crate) fn change(&mut self, change: impl FnOnce(&mut Settings)) {
        let preset = self.settings.preset;
        change(&mut self.settings);
        self.theme = self.settings.looks();
        if self.settings.preset != preset {
            self.detail = Detail::Dashboard;
            self.focus_on(first_pane(&self.settings));
        }
    }

    /// Moves the focus.
    pub(crate) fn focus_on(&mut self, pane: Pane) {
        if self.focus != pane {
            self.view_mut().selected = None;
            self.view_mut().rows.clear();
        }
        self.focus = pane;
        if pane >= Pane::Cluster {
            self.shared = pane;
        }
    }
}

fn first_pane(settings: &Settings) -> Pane {
    settings.layouts.panes(settings.preset)[0]
}
