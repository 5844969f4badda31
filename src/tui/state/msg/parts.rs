//! The messages for one part of the screen each. A module of `update` applies each kind.

use crate::report::timeline::Timeline;
use crate::runbook::Runbook;
use crate::tui::state::checklist::Attempt;
use crate::tui::state::console::Kind;
use crate::tui::state::end_card::{Comparison, EndCard};
use ratatui::layout::{Rect, Size};

use super::Msg;
use crate::command::logs::LogsCommand;
use crate::command::prompt::table::Table;
use crate::command::screen::Branch;
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::experiment::replay::offers::Offer;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::observation::metrics::Metric;
use crate::rehearsal::debrief::Debrief;
use crate::secrets::Secrets;
use crate::session::challenge::{Assessment, Check};
use crate::session::key_moment::KeyMoment;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::demo::Demo;
use crate::tui::state::footer::Notice;
use crate::tui::state::front_end::{Files, SaveRequest};
use crate::tui::state::listing::Listing;
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::pacing::Pacing;
use crate::tui::state::panes::RowKey;
use crate::tui::state::prompt::Prompt;
use crate::tui::state::scroll::{Extent, Scroll};
use crate::tui::state::sheet::Sheet;
use crate::tui::state::what_if::{Relation, Replay, WhatIf};

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum CardMsg {
    /// Open the card by itself whenever the run plays to its end.
    OpenAtEnd,
    /// The run has just played to its end.
    Ended,
    Show(Box<EndCard>),
    /// Move the selection by this many choices.
    Select(isize),
    Unfold,
    Choose,
    /// The selected suggestion is replaying.
    Trying,
    Compared(Option<Comparison>),
    /// Play the shown run again from its start.
    Replay,
    Close,
}

/// Numbers are indices of the runbook's entries.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ChecklistMsg {
    /// A run begins with this runbook, whose secrets are masked.
    Reset(Box<Runbook>),
    Show,
    Toggle(usize),
    /// The next line that runs comes from this command.
    Copied(usize),
    /// This line of the prompt has been run.
    Ran(String, Box<Attempt>),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ConsoleMsg {
    /// Create the console, with this shell prompt.
    Open(String),
    Scroll(Scroll),
    ScrollLeft,
    ScrollRight,
    ToggleSize,
    /// Discard the typed line, end a watch and scroll to the end.
    Cancel,
    /// Copy the runbook's next command to the prompt.
    CopyStep,
    Leave,
    /// Return to the prompt from the sheet that a command opened.
    Resume,
    /// A key that does nothing here.
    Ignore,
    Clear,
    /// A command has run. `prompt` is for the next one.
    Echo {
        time: String,
        command: String,
        prompt: String,
        has_changed_view: bool,
    },
    /// The result of that command, and the status of the watch that it began.
    Reply(Box<Msg>, Option<String>),
    /// The new output of a watch, if it was due, and its status.
    Renew(Option<String>, Option<String>),
    /// Replies and alerts. The notice follows them if the open prompt would hide it.
    News {
        blocks: Vec<(Kind, String)>,
        alerts_seen: usize,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum DialogMsg {
    /// Open the controls of the followed producer, with this search text.
    OpenControls(String),
    /// Open the menu of the selected row.
    OpenMenu,
    Close,
    Select(Scroll),
    BeginSearch,
    /// Stop typing the search text, and keep it.
    EndSearch,
    ClearSearch,
    Edit(Edit),
    Paste(String),
    Row(RowMsg),
    /// The result of `Task::TryEdits`.
    Tried {
        has_replayed: bool,
        error: Option<String>,
    },
    /// The edits have been deployed by the session's last change.
    Applied,
}

/// A key whose meaning depends on the kind of dialog and on its selected row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RowMsg {
    Accept,
    Next,
    Previous,
    /// Change between trying and deploying the edits.
    SwitchMode,
    /// Leave the command at the prompt, to be changed there.
    EditCommand,
    /// Take back all edits.
    Revert,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum FrontEndMsg {
    Notice(Notice),
    /// The notice and the prompt's error have been printed.
    NoticePrinted,
    /// Show this instead of the scenario's caption.
    Caption(String),
    /// Replace the prompt, for example to bring the history of earlier runs.
    Prompt(Box<Prompt>),
    /// Replace the input at the prompt.
    Input(String),
    Pacing(Pacing),
    /// A person operates the dashboard from now on.
    Attend,
    /// The keys are those of a script without `direct-controls`.
    UseIndirectControls,
    /// The file that the front end is to write.
    Save(SaveRequest),
    /// The front end has answered that request.
    Saved,
    /// The credentials that the prompt must mask.
    Secrets(Secrets),
    /// The descriptions beside the words that the prompt offers.
    CompletionNotes(Vec<(String, String)>),
    Files(Files),
    Speed(Speed),
    Motion(Motion),
    /// Play at this speed, and forget the frames so far.
    Play(Speed),
    /// Real clients take part from now on.
    WallClock,
    /// Begin the tour, and keep the notice.
    Tour,
    /// Show hints on the main keys while the run plays.
    Hints,
    Demo(Box<Demo>),
    /// Draw a picture, with this timeline.
    Picture(Timeline),
    /// Do not pause at marks, because a script has its own pauses or nobody could resume.
    StopPresenting,
    /// Use the words of plain mode, ASCII, and tables instead of the flow and activity views.
    Plain,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum LayoutMsg {
    /// The size of the terminal, on which the other measurements depend.
    Area(Rect),
    Content {
        /// The length of the whole time axis.
        axis_span: SimSpan,
        /// The number of views of the focused pane.
        views: usize,
        /// The inside of the console, if it is shown.
        console: Option<Size>,
        overlay: Extent,
        /// Cells by which the overlay can scroll sideways.
        overlay_left_max: u16,
        /// The focused pane and the row on each of its lines, if it is shown.
        focused: Option<(Extent, Listing, Vec<RowKey>)>,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum LessonMsg {
    /// Show the story and the question.
    Begin,
    /// Take the choice with this number, from 1, and start the run.
    Predict(usize),
    /// Go on to the next step.
    Proceed,
    Briefing,
    Hint,
    OpenControls,
    /// Open the controls of the following producer, whichever pane has the focus.
    NextProducer,
    Check,
    NextChallenge,
    /// The run has just ended.
    Ended,
    /// The result of each choice in the unchanged run.
    Judged(Vec<Check>),
    /// The result of a check, and any warning from saving the progress.
    Assessed(Box<Assessment>, Option<String>),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum PanesMsg {
    /// Apply the scenario's `[view]`.
    Open,
    /// The scenario has been loaded again.
    Reloaded {
        has_changed: bool,
    },
    /// The session may have moved or been replaced.
    Follow,
    Show(Pane, View),
    /// Show the victim of a problem, in the pane that makes it plain.
    Problem(KeyMoment),
    /// Give a pane the whole screen, in this view or in its current one.
    Maximize(Pane, Option<View>),
    /// Open a table with this row filter.
    Table(Table, String),
    /// Chart these metrics; none closes the chart.
    Chart(Vec<Metric>),
    FollowLogs(LogsCommand),
    /// Open a sheet with this title.
    Sheet(String, Sheet),
    /// The open sheet shows a repeated command. `output` replaces its text.
    Watch {
        title: String,
        output: Option<String>,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum RehearsalMsg {
    /// Make the run a rehearsal, if its scenario has victory conditions.
    Begin,
    /// Open the briefing, and pause until it is closed.
    Brief,
    /// Of the `total` delayed actions that have finished, these are new.
    Finished {
        news: Vec<String>,
        total: usize,
    },
    /// Ask for the diagnosis once, if the session waits for it.
    AwaitDiagnosis,
    /// Drop the debrief, which is that of another scenario.
    Forget,
    Decided(Option<Box<Debrief>>),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum WhatIfMsg {
    /// The what-ifs that the open explanation offers.
    Offered(Vec<Offer>),
    /// The session is now a what-if, which may have changed one producer.
    Began(Replay, Relation, Option<ProducerIndex>),
    /// The replay has arrived or was stopped.
    Settled,
    /// The problems of the previous run.
    Problems(Vec<Symptom>),
    /// The comparison with the previous run, for plain mode.
    Compared(Option<String>),
    /// The session is the previous run again.
    Undone,
    /// That run is this earlier what-if.
    Resumed(WhatIf),
    /// The two runs are the branches of an ordinary fork, and this one has the focus.
    Forked(Branch),
}
