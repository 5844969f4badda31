//! The dashboard's message and effect types: `Msg` is every input to `update`, and `Effect` is
//! every action that `update` can request.

pub(crate) mod target;

use std::time::Duration;

use crate::command::CommandProblem;
use crate::command::screen::Branch;
use crate::insight::diagnosis::why::{Chain, Question};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::pane::Pane;
use crate::tui::state::preset::Preset;
use crate::tui::state::setting::Setting;
use target::Target;

/// An input to `update`: a key's action, a frame tick, or a result from the session.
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
    /// Focus the next pane.
    FocusNext,
    /// Focus the previous pane.
    FocusPrevious,
    /// Focus this pane.
    Focus(Pane),
    /// Expand or restore the focused pane.
    Expand,
    /// A shorter time axis.
    ZoomIn,
    /// A longer time axis.
    ZoomOut,
    /// Scroll the open overlay, or else the focused pane.
    Scroll(Scroll),
    /// Pin the next producer in the per-producer panes.
    ProducerNext,
    /// Pin the previous producer.
    ProducerPrevious,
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
    /// Copy the open overlay, or else the focused pane.
    Copy,
    /// Open the fidelity card of the focused pane.
    OpenCard,
    /// Explain the causes behind the selected row or the focused pane.
    AskWhy,
    /// Seek to this numbered event of the open explanation, from 1. 128 and above are reserved.
    Jump(u8),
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
    /// The output or error of a command.
    Answered(Result<String, Trouble>),
    /// The completions of the word before the cursor.
    Completed(Completion),
    /// The causal chains that answer a why question.
    Explained(Vec<Chain>),
    /// The run restarted, with this notice.
    Restarted(String),
    /// The restart failed with this error.
    NotRestarted(String),
    /// The rehearsal is won or lost.
    Decided,
    /// The text of a requested hint.
    Hinted(String),
    /// A key's action was refused.
    Refused(Trouble),
}

/// How far a key scrolls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scroll {
    /// One line up.
    Up,
    /// One line down.
    Down,
    /// One page up.
    PageUp,
    /// One page down.
    PageDown,
}

/// The result of advancing the simulation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Advanced {
    /// The simulated time before.
    pub from: SimTime,
    /// The simulated time after.
    pub to: SimTime,
    /// The real time that the frame covered; zero for a step or a seek.
    pub elapsed: Duration,
    /// Whether the run is over.
    pub life: Life,
}

/// The start of a seek.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sought {
    /// The progress made before the first frame.
    pub way: Advanced,
    /// The destination.
    pub to: SimTime,
    /// The notice to show on arrival.
    pub words: String,
}

/// The state of the run after its branches changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Branched {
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

/// Whether a run has reached its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Life {
    /// The end of the scenario is still ahead.
    Going,
    /// The end of the scenario is reached.
    Over,
}

/// An error to show for a command or a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trouble {
    /// The one-line error message.
    pub text: String,
    /// A suggested fix.
    pub hint: Option<String>,
}

impl Trouble {
    pub(crate) fn new(text: impl Into<String>) -> Self {
        let text = text.into();
        Self { text, hint: None }
    }

    pub(crate) fn of(problem: CommandProblem) -> Self {
        let text = problem.message;
        let hint = problem.hint;
        Self { text, hint }
    }

    pub(crate) fn with_hint(text: &str, hint: &str) -> Self {
        let text = text.to_owned();
        let hint = Some(hint.to_owned());
        Self { text, hint }
    }
}

/// The completions of the word before the cursor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Completion {
    /// Where the word starts, in bytes of the text before the cursor.
    pub start: usize,
    /// Whole words, in order.
    pub words: Vec<String>,
}

/// An action that `update` requests of the session or the front end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Leave the program.
    Quit,
    /// Leave the run for the scenario picker.
    ToPicker,
    /// Advance by this much real time at the current pace, within one frame's budget.
    Advance(Duration),
    /// Step one event forward.
    Step,
    /// Step one event back.
    StepBack,
    /// Hand a command line to the session.
    Command(String),
    /// Compute the completions of the last word of this text.
    Complete(String),
    /// Compute the causal chains that answer this question.
    Why(Question),
    /// Seek to a time.
    Seek(Target),
    /// Save the run as a scenario.
    Save,
    /// Acknowledge the firing alerts.
    Acknowledge,
    /// Ask the session for the next hint.
    Hint,
    /// Split the run into two branches.
    Fork,
    /// Put the other branch into focus.
    Flip,
    /// Read the scenario's file again and start over.
    Restart,
    /// Stop the process as Ctrl+Z does.
    Suspend,
    /// Copy the text of the open overlay, or else of the focused pane.
    Copy,
    /// Hand this text to the terminal's clipboard.
    Clipboard(String),
    /// Remember this line for the prompt of later runs.
    Remember(String),
    /// Write this setting into the configuration file.
    Keep(Setting),
    /// Clear the terminal and redraw.
    Clear,
}
