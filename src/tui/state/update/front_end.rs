//! Applies the messages of a front end: the event loop, plain mode or a recording.

use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::tui::state::front_end::{ControlSet, Medium};
use crate::tui::state::model::Model;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::pace::{Motion, Pace};
use crate::tui::state::playback::TimeSource;
use crate::tui::state::settings::Switch;
use crate::tui::state::tour;
use crate::tui::style::theme::Charset;

pub(super) fn update(model: &mut Model, message: FrontEndMsg) {
    match message {
        FrontEndMsg::NoticePrinted => {
            model.footer.notice = None;
            model.prompt.trouble = None;
        }
        FrontEndMsg::Notice(notice) => model.footer.notice = Some(notice),
        FrontEndMsg::Caption(text) => model.captions.script = Some(text),
        FrontEndMsg::Prompt(prompt) => model.prompt = *prompt,
        FrontEndMsg::Input(text) => model.prompt.set(&text),
        FrontEndMsg::Pacing(pacing) => model.playback.pacing = Some(pacing),
        FrontEndMsg::Attend => model.front_end.is_attended = true,
        FrontEndMsg::UseIndirectControls => model.front_end.controls = ControlSet::Indirect,
        FrontEndMsg::Save(request) => model.front_end.save = Some(request),
        FrontEndMsg::Saved => {
            model.front_end.save = None;
            model.footer.is_save_unread = true;
        }
        FrontEndMsg::Secrets(secrets) => model.prompt.secrets = secrets,
        FrontEndMsg::CompletionNotes(notes) => model.footer.completion_notes = notes,
        FrontEndMsg::Files(files) => model.front_end.files = files,
        FrontEndMsg::Speed(speed) => model.playback.pace.speed = speed,
        FrontEndMsg::Motion(motion) => model.playback.pace.motion = motion,
        FrontEndMsg::Play(speed) => model.playback.pace = Pace::new(Motion::Running, speed),
        FrontEndMsg::WallClock => model.playback.time = TimeSource::WallClock,
        FrontEndMsg::Tour => tour::begin(model),
        FrontEndMsg::Hints => model.footer.shows_hints = true,
        FrontEndMsg::Picture(timeline) => model.picture = Some(timeline),
        FrontEndMsg::Demo(demo) => model.demo = Some(*demo),
        FrontEndMsg::StopPresenting => model.settings.presenter = Switch::Off,
        FrontEndMsg::Plain => {
            model.front_end.medium = Medium::Lines;
            for pane in [Pane::Fill, Pane::Warnings] {
                model.panes[pane].view = Some(View::Standard);
            }
            model.change(|settings| settings.charset = Some(Charset::Ascii));
        }
    }
}
