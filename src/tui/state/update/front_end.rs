//! Applies the messages of a front end: the event loop, plain mode or a recording.

use crate::command::prompt::Mode;
use crate::secrets::Secrets;
use crate::session::effects::MeasuredChange;
use crate::tui::state::demo::Demo;
use crate::tui::state::model::{Model, Notice};
use crate::tui::state::pace::{Motion, Pace, Speed};
use crate::tui::state::pacing::Pacing;
use crate::tui::state::pane::Pane;
use crate::tui::state::prompt::Prompt;
use crate::tui::state::settings::Switch;
use crate::tui::state::tour;
use crate::tui::state::view::{ControlSet, Files, SaveRequest, TimeSource, View};
use crate::tui::style::theme::Charset;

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
    UseDirectControls,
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
    /// Show the effects of a demo's change.
    Effects(Vec<MeasuredChange>),
    /// Do not pause at marks, because a script has its own pauses or nobody could resume.
    StopPresenting,
    /// Use the words of plain mode, ASCII, and tables instead of the flow and activity views.
    Plain,
}

pub(super) fn update(model: &mut Model, message: FrontEndMsg) {
    match message {
        FrontEndMsg::NoticePrinted => {
            model.notice = None;
            model.prompt.trouble = None;
        }
        FrontEndMsg::Notice(notice) => model.notice = Some(notice),
        FrontEndMsg::Caption(text) => model.caption = Some(text),
        FrontEndMsg::Prompt(prompt) => model.prompt = *prompt,
        FrontEndMsg::Input(text) => model.prompt.set(&text),
        FrontEndMsg::Pacing(pacing) => model.view_mut().pacing = Some(pacing),
        FrontEndMsg::Attend => model.view_mut().is_attended = true,
        FrontEndMsg::UseDirectControls => model.view_mut().controls = ControlSet::Direct,
        FrontEndMsg::Save(request) => model.view_mut().save = Some(request),
        FrontEndMsg::Saved => {
            model.view_mut().save = None;
            model.view_mut().is_save_unread = true;
        }
        FrontEndMsg::Secrets(secrets) => model.prompt.secrets = secrets,
        FrontEndMsg::CompletionNotes(notes) => model.view_mut().completion_notes = notes,
        FrontEndMsg::Files(files) => model.view_mut().files = files,
        FrontEndMsg::Speed(speed) => model.pace.speed = speed,
        FrontEndMsg::Motion(motion) => model.pace.motion = motion,
        FrontEndMsg::Play(speed) => model.pace = Pace::new(Motion::Running, speed),
        FrontEndMsg::WallClock => model.view_mut().time = TimeSource::WallClock,
        FrontEndMsg::Tour => tour::begin(model),
        FrontEndMsg::Hints => model.view_mut().shows_hints = true,
        FrontEndMsg::Demo(demo) => model.view_mut().demo = Some(*demo),
        FrontEndMsg::Effects(effects) => {
            if let Some(demo) = &mut model.view_mut().demo {
                demo.effects = effects;
            }
        }
        FrontEndMsg::StopPresenting => model.settings.presenter = Switch::Off,
        FrontEndMsg::Plain => {
            model.view_mut().front_end = Some(Mode::Plain);
            for pane in [Pane::Fill, Pane::Warnings] {
                model.view_mut().chosen[pane.index()] = Some(View::Standard);
            }
            model.change(|settings| settings.charset = Some(Charset::Ascii));
        }
    }
}
