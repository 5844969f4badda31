//! `ViewState`: the dashboard's per-run view state, such as each pane's chosen view, the followed
//! producer, the drill-down and the selected row.

pub(crate) mod action;
pub(crate) mod named;
pub(crate) mod selection;

use std::path::{Path, PathBuf};

use crate::command::pipe::Grep;
use crate::command::prompt::Mode;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::observation::metrics::Metric;
use crate::os::output::has_extension;
use crate::rehearsal::debrief::Debrief;
use crate::session::replay::offers::Offer;
use crate::session::undo::TypedChange;
use crate::sim::config::Peer;
use crate::sim::ids::{PartitionIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::state::console::Console;
use crate::tui::state::demo::Demo;
use crate::tui::state::dialog::Dialog;
use crate::tui::state::end_card::CardState;
use crate::tui::state::pacing::Pacing;
use crate::tui::state::pane::{PANES, Pane};
use crate::tui::state::preset::Preset;
use crate::tui::state::steady::Steady;
use selection::RowKey;

/// One of the things that a pane can show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum View {
    /// The content that `Scene::content` selects.
    Standard,
    Flow,
    Activity,
    Chart,
    /// The latency of a producer's records over time.
    Latency,
    Topics,
    HeatMap,
    /// The replicas of a partition on one offset axis.
    Log,
    /// The partitions that each key was written to.
    Keys,
    Consumers,
    UnfoldedEvents,
    Logs,
    /// The overview of operator mode.
    Metrics,
    Producers,
    Runbook,
}

/// Dashboard state of one run. `Model` cannot gain fields, so its settings carry this.
#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct ViewState {
    /// The view that the user chose, by `Pane::index`.
    pub(crate) chosen: [Option<View>; PANES],
    /// The value of `Model::producer` that following set last. Any other value is a pin.
    pub(crate) followed: Option<usize>,
    /// The topic that the load pane is limited to.
    pub(crate) topic: Option<TopicIndex>,
    /// The range of producer indices that the producers table is limited to.
    pub(crate) service: Option<(u16, u16)>,
    pub(crate) charted: Vec<Metric>,
    pub(crate) logs: LogsView,
    /// What the user did to the log view of the selected partition, in order.
    pub(crate) log_moves: Vec<LogMove>,
    /// The partition that was selected when another pane took the focus. The log view opens on it.
    pub(crate) partition: Option<PartitionIndex>,
    pub(crate) shift: Shift,
    /// Set in a rehearsal that a person plays.
    pub(crate) console: Option<Console>,
    /// The selected row of the focused pane.
    pub(crate) selected: Option<RowKey>,
    /// The row on each line of the focused pane, as last measured.
    pub(crate) rows: Vec<RowKey>,
    /// The number of views of the focused pane, as last measured.
    pub(crate) views: usize,
    /// Replaces the default title of the open sheet.
    pub(crate) sheet_title: Option<String>,
    /// Cells by which the open sheet is scrolled sideways, and can be at most.
    pub(crate) sheet_left: u16,
    pub(crate) sheet_left_max: u16,
    /// Whether the open sheet shows a command that is repeated.
    pub(crate) is_watching: bool,
    pub(crate) hides_captions: bool,
    /// Whether the footer has hints for a first launch.
    pub(crate) shows_hints: bool,
    /// Set in an automatic recording.
    pub(crate) demo: Option<Demo>,
    pub(crate) help: Help,
    /// The controls or the action menu; hidden while a layer is open.
    pub(crate) dialog: Option<Dialog>,
    pub(crate) what_if: Option<WhatIf>,
    /// The what-ifs that the open explanation offers.
    pub(crate) offers: Vec<Offer>,
    /// What is shown beside the words that the prompt offers.
    pub(crate) completion_notes: Vec<(String, String)>,
    /// The length of the whole time axis, as last measured.
    pub(crate) axis_span: Option<SimSpan>,
    /// The number of fired captions when a caption's focus was last applied.
    pub(crate) captions_seen: usize,
    /// The preset that the scenario chose; the next run does not inherit it.
    pub(crate) scenario_preset: Option<Preset>,
    /// The rows of `[view] panes`, which take the place of the overview.
    pub(crate) scenario_rows: Vec<Vec<Pane>>,
    /// Whether the user has asked for the overview instead of `scenario_rows`.
    pub(crate) hides_scenario_rows: bool,
    pub(crate) end_card: CardState,
    /// Whether the end card opens by itself. Scripts and library users get it only on request.
    pub(crate) opens_end_card: bool,
    /// Whether a person operates the dashboard, now or in a saved session that is being rendered.
    /// The tour then holds time, and the front end writes the files.
    pub(crate) is_attended: bool,
    pub(crate) controls: ControlSet,
    /// Set until the front end has answered it.
    pub(crate) save: Option<SaveRequest>,
    /// Whether no key has followed its answer. An end card then leaves that notice in place.
    pub(crate) is_save_unread: bool,
    /// What the end of the tour restores.
    pub(crate) before_tour: Option<BeforeTour>,
    /// The library scenario that the user has chosen on the end card.
    pub(crate) next_scenario: Option<String>,
    pub(crate) time: TimeSource,
    pub(crate) files: Files,
    pub(crate) steady: Steady,
    /// Set for a lesson that a person watches, until they choose a speed.
    pub(crate) pacing: Option<Pacing>,
    /// `Mode::Plain` if the front end is plain mode, which adds words to the prompt.
    pub(crate) front_end: Option<Mode>,
}

/// What the arrow keys, `t`, `u`, `d` and Enter do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ControlSet {
    /// As in the releases before 0.8, for key scripts that declare nothing and for library users.
    #[default]
    Released,
    /// The arrows seek, tuning acts at once, and any change can be undone.
    Direct,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SaveRequest {
    /// `None` generates the name of a scenario file.
    pub(crate) file: Option<PathBuf>,
}

impl SaveRequest {
    /// The file, if its extension is that of a recording or a key script.
    pub(crate) fn demo(&self) -> Option<&Path> {
        self.file_with(&["cast", "gif", "keys"])
    }

    /// The file, if its extension is that of an image.
    pub(crate) fn screenshot(&self) -> Option<&Path> {
        self.file_with(&["png", "svg"])
    }

    fn file_with(&self, extensions: &[&str]) -> Option<&Path> {
        let file = self.file.as_deref()?;
        extensions
            .iter()
            .any(|it| has_extension(file, it))
            .then_some(file)
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct BeforeTour {
    pub(crate) focus: Pane,
    pub(crate) shared: Pane,
    /// Whether the tour has paused the run, and the user has not resumed it since.
    pub(crate) was_running: bool,
}

/// One step of the log view away from the offsets that it chooses by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogMove {
    ZoomIn,
    ZoomOut,
    Left,
    Right,
}

/// The clock that advances the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum TimeSource {
    #[default]
    Pace,
    /// Real clients take part.
    WallClock,
}

/// How much the help lists without a search.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Help {
    #[default]
    MainKeys,
    All,
}

/// Present while the run is a what-if, and the previous run is kept for comparison.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct WhatIf {
    /// Set until the run has caught up with the previous one.
    pub(crate) replay: Option<Replay>,
    pub(crate) relation: Relation,
    /// Those of the previous run, the worst first.
    pub(crate) problems: Vec<Symptom>,
    /// The last typed change before it. Any other was typed later, and is undone first.
    pub(crate) last_change: Option<TypedChange>,
}

/// How a what-if relates to the run before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Relation {
    SameFiles,
    Edited,
    /// Edited, with other hosts or commands. Charts cannot overlay the runs, and a command cannot
    /// go to both.
    Restructured,
}

/// Whether the scenario's files on disk are those of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Files {
    #[default]
    Current,
    Edited,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Replay {
    pub(crate) to: SimTime,
    /// Whether time was passing when the replay began.
    pub(crate) resumes: bool,
}

/// What the logs pane is set to show.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct LogsView {
    /// `None` is all processes.
    pub(crate) source: Option<Peer>,
    pub(crate) greps: Vec<Grep>,
    /// While the pane is scrolled up, it shows nothing later than this.
    pub(crate) held_at: Option<SimTime>,
}

impl LogsView {
    pub(crate) fn source(&self) -> Peer {
        self.source.unwrap_or(Peer::Any)
    }
}

/// The part of a rehearsal that `Model` has no fields for.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Shift {
    /// A copy of `Session::is_on_call`, because `update` and the keymap see only the model.
    pub(crate) is_on_call: bool,
    pub(crate) has_prompted_for_diagnosis: bool,
    /// The number of completed actions and replies that were announced.
    pub(crate) announced: usize,
    pub(crate) review: Option<Debrief>,
}
