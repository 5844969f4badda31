//! The dashboard's `save`. An attended run leaves the writing to its front end, so rendering a
//! saved session writes no file again.

use std::path::PathBuf;

use super::Run;
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::front_end::SaveRequest;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::{ConsoleMsg, FrontEndMsg};

pub(super) fn request(run: &Run, file: Option<PathBuf>) -> Msg {
    let request = SaveRequest { file };
    if run.model.front_end.is_attended {
        return FrontEndMsg::Save(request).into();
    }
    Msg::Answered(run.save_scenario(&request))
}

impl Run {
    /// Writes the run as a scenario, and returns the confirmation.
    pub(crate) fn save_scenario(&self, request: &SaveRequest) -> Result<String, Trouble> {
        if request.demo().is_some() {
            return Err(Trouble::with_hint(
                "this session cannot be saved as a demo",
                "that needs a person at the dashboard, and no real clients",
            ));
        }
        if request.screenshot().is_some() {
            return Err(Trouble::with_hint(
                "there is no screen to save here",
                "`kdrill shot` writes a screenshot of a scenario",
            ));
        }
        if let Err(refusal) = request.content() {
            return Err(Trouble::new(refusal.to_string()));
        }
        match self.session.save(request.file.as_deref()) {
            Ok(path) => Ok(format!(
                "saved: replay with `kdrill run {}`",
                path.display()
            )),
            Err(error) => Err(Trouble::new(error.to_string())),
        }
    }

    /// Shows the result of a write that the front end has made.
    pub(crate) fn answer(&mut self, result: Result<String, Trouble>) {
        if self.model.is_at_console() {
            self.send(ConsoleMsg::Reply(Box::new(Msg::Answered(result)), None));
        } else if self.model.layer == Layer::Prompt {
            self.send(Msg::Answered(result));
        } else {
            self.notify(result.map_or_else(Notice::Failed, Notice::Done));
        }
        self.send(FrontEndMsg::Saved);
    }
}
