//! `Msg` is every input to the dashboard's `update`, and `Effect` is what it asks of the front end.

pub(crate) mod parts;

use std::time::Duration;

use crate::command::screen::Branch;
use crate::command::screen::pane::Pane;
use crate::command::screen::preset::Preset;
use crate::insight::diagnosis::why::Chain;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::footer::Trouble;
use crate::tui::state::playback::Life;
use crate::tui::state::prompt::Completion;
use crate::tui::state::scroll::Scroll;
use crate::tui::state::seek::Target;
use crate::tui::state::setting::Setting;
use parts::{
    CardMsg, ChecklistMsg, ConsoleMsg, DialogMsg, FrontEndMsg, LayoutMsg, LessonMsg, PanesMsg,
    RehearsalMsg, WhatIfMsg,
};

/// An input to `update`: a key's action, a frame tick, a result from the session, or a message for
/// one part of the screen.
#[expect(private_interfaces, reason = "only this crate addresses a part")]
#[derive(Clone, Debug, PartialEq)]
pub enum Msg {
    /// Leave the program.
    Quit,
    /// Close the top layer.
    Close,
    /// Open the help.
    Help,
    /// Open the help, searching for this text.
    HelpOn(String),
    /// Pause or resume.
    TogglePause,
    /// Step one event forward, and pause.
    Step,
    /// Step one event back, and pause.
    StepBack,
    /// The next slower speed.
    Slower,
    /// The next faster speed.
    Faster,
    /// Set the speed to real time.
    RealTime,
    /// Seek to a time, and pause.
    Seek(Target),
    /// Stop seeking, and pause at the time reached.
    StopSeek,
    /// Go back by about one column of the time axis, unless the arrows are needed otherwise.
    SeekBack,
    /// Go forward likewise.
    SeekAhead,
    /// Go back in any pane.
    AlwaysSeekBack,
    /// Go forward in any pane.
    AlwaysSeekAhead,
    /// Skip to the next caption, or else to the next mark or the end.
    NextCaption,
    /// Focus the next pane.
    FocusNext,
    /// Focus the previous pane.
    FocusPrevious,
    /// Focus this pane.
    Focus(Pane),
    /// Expand or restore the focused pane.
    Expand,
    /// Open the selected row, or else expand the pane.
    Open,
    /// Show the next view of the focused pane.
    NextView,
    /// Show the logs, or those of the next process.
    NextLog,
    /// Show the logs of the previous process.
    PreviousLog,
    /// A shorter time axis.
    ZoomIn,
    /// A longer time axis.
    ZoomOut,
    /// Scroll the open overlay, or else the focused pane.
    Scroll(Scroll),
    /// Scroll the open sheet to the left.
    ScrollLeft,
    /// Scroll it to the right.
    ScrollRight,
    /// Pin the next producer in the per-producer panes.
    ProducerNext,
    /// Pin the previous producer.
    ProducerPrevious,
    /// [`Self::ProducerNext`], from a key that never seeks.
    PinNext,
    /// [`Self::ProducerPrevious`], likewise.
    PinPrevious,
    /// Pin the shown producer, or follow the one under most pressure.
    Pin,
    /// Open the command prompt.
    OpenPrompt,
    /// Open the filter of a pane, or the search in a sheet.
    OpenFilter,
    /// Sort the focused table by its next column.
    Sort,
    /// Reverse the sort order.
    Reverse,
    /// Switch to a preset, or back to the overview if it is already shown.
    Preset(Preset),
    /// Open the settings.
    OpenSettings,
    /// The next value of the selected setting.
    ValueNext,
    /// The previous value of the selected setting.
    ValuePrevious,
    /// The next value of this setting.
    Turn(Setting),
    /// Begin the tour.
    Tour,
    /// Hide or show the captions.
    Captions,
    /// Copy the open overlay, or else the focused pane.
    Copy,
    /// Open the fidelity card of the focused pane.
    OpenCard,
    /// Explain the causes behind the selected row or the focused pane.
    AskWhy,
    /// Seek to this numbered event of the open explanation, from 1.
    Jump(u8),
    /// Begin the what-if with this index among those that the open explanation offers.
    Offer(usize),
    /// Open the producer's controls.
    Controls,
    /// Open the menu of faults and repairs.
    Menu,
    /// Undo the last change.
    Undo,
    /// List all differences of the what-if.
    Differences,
    /// Show the result of the run.
    EndCard,
    /// Go back to the scenario picker.
    Picker,
    /// Expand or restore the runbook.
    Runbook,
    /// Copy the runbook's selected or next command to the prompt.
    CopyStep,
    /// Tick or untick the runbook's selected step.
    TickStep,
    /// Acknowledge the firing alerts.
    Acknowledge,
    /// Ask for the next hint.
    Hint,
    /// The briefing of a rehearsal, or its debrief once it is decided.
    OpenBriefing,
    /// Read the scenario again and start over.
    Restart,
    /// Save the run as a scenario.
    Save,
    /// Split the run into two branches.
    Fork,
    /// Focus the other branch.
    Flip,
    /// Clear and redraw the screen.
    Redraw,
    /// Stop the process as Ctrl+Z does.
    Suspend,
    /// Change the line that is being typed.
    Edit(Edit),
    /// Text from the clipboard.
    Paste(String),
    /// Submit the line, or confirm (Enter).
    Accept,
    /// Recall the previous line of the history.
    HistoryOlder,
    /// Recall the next line of the history.
    HistoryNewer,
    /// Complete the word before the cursor.
    Complete,

    /// A frame tick, with the real time since the last one.
    Frame(Duration),
    /// The simulation advanced.
    Advanced(Advanced),
    /// Presenter mode reached a cue with this description.
    Cued(String),
    /// A seek began.
    Sought(Sought),
    /// The run was forked, or a branch was dropped or focused.
    Branched(Branched),
    /// The terminal was resized.
    Resized,
    /// The one-line confirmation or the error of a command.
    Answered(Result<String, Trouble>),
    /// The output of a tool.
    Printed(String),
    /// The completions of the word before the cursor.
    Completed(Completion),
    /// The causal chains that answer a why question.
    Explained(Vec<Chain>),
    /// The run restarted, with this notice.
    Restarted(String),
    /// The restart failed with this error.
    NotRestarted(String),
    /// The text of a requested hint.
    Hinted(String),
    /// A key's action was refused.
    Refused(Trouble),

    /// For the end card.
    Card(CardMsg),
    /// For the runbook.
    Checklist(ChecklistMsg),
    /// For the console.
    Console(ConsoleMsg),
    /// For the controls or the action menu.
    Dialog(DialogMsg),
    /// From the front end.
    FrontEnd(FrontEndMsg),
    /// The sizes that the renderer has measured.
    Layout(LayoutMsg),
    /// For the exercise.
    Lesson(LessonMsg),
    /// For the panes.
    Panes(PanesMsg),
    /// For the rehearsal.
    Rehearsal(RehearsalMsg),
    /// For the what-if.
    WhatIf(WhatIfMsg),
}

/// Implements `From` for the message of each part.
macro_rules! from_parts {
    ($($variant:ident($part:ty)),+ $(,)?) => {
        $(impl From<$part> for Msg {
            fn from(part: $part) -> Self {
                Self::$variant(part)
            }
        })+
    };
}

from_parts!(
    Card(CardMsg),
    Checklist(ChecklistMsg),
    Console(ConsoleMsg),
    Dialog(DialogMsg),
    FrontEnd(FrontEndMsg),
    Layout(LayoutMsg),
    Lesson(LessonMsg),
    Panes(PanesMsg),
    Rehearsal(RehearsalMsg),
    WhatIf(WhatIfMsg)
);

/// The result of advancing the simulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Advanced {
    /// The simulated time before.
    pub from: SimTime,
    /// The simulated time after.
    pub to: SimTime,
    /// The real time that the frame covered; zero for a step or a seek.
    pub(crate) elapsed: Duration,
    /// Whether the run is over.
    pub life: Life,
}

/// The start of a seek.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Sought {
    /// The progress made before the first frame.
    pub way: Advanced,
    /// The destination.
    pub to: SimTime,
    /// The notice to show on arrival.
    pub words: String,
}

/// The state of the run after its branches changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Branched {
    /// The focused branch; `None` if the run is not forked.
    pub focus: Option<Branch>,
    /// Whether the focused branch is over.
    pub life: Life,
    /// The focused branch's simulated duration.
    pub length: SimSpan,
    /// The focused branch's number of producers.
    pub producers: usize,
    /// The notice to show.
    pub words: String,
}

/// Work that needs the terminal or the user's files, which the front end does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Leave the program.
    Quit,
    /// Leave the run for the scenario picker.
    ToPicker,
    /// Leave the run for this scenario of the library.
    Open(String),
    /// Stop the process as Ctrl+Z does.
    Suspend,
    /// Hand this text to the terminal's clipboard.
    Clipboard(String),
    /// Remember this line for the prompt of later runs.
    Remember(String),
    /// Write this setting into the configuration file.
    Keep(Setting),
    /// Clear the terminal and redraw.
    Clear,
}
