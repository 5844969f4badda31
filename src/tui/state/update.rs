//! The one way to change the dashboard's model: `Model::update` takes a `Msg`, may read the
//! session, and returns a `Task` for what needs more than that. `tui::run` performs it, and reports
//! its result as a further message.
//!
//! Each part of the screen has its own `update` function in a module below.

mod checklist;
mod console;
mod dashboard;
pub(crate) mod dialog;
mod end_card;
mod front_end;
mod layout;
mod lesson;
mod logs;
mod panes;
mod rehearsal;
mod rows;
#[cfg(test)]
mod tests;
mod what_if;

use std::time::Duration;

use crate::insight::diagnosis::why::Question;
use crate::session::Session;
use crate::tui::state::model::Model;
use crate::tui::state::msg::parts::DialogMsg;
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::panes::RowKey;
use crate::tui::state::seek::Target;
use crate::tui::state::steady::Steady;

/// Work that changes a session, reads what is drawn or uses a file.
#[derive(Debug, PartialEq)]
pub(crate) enum Task {
    Effect(Effect),
    /// Advance by this much real time at the current pace, within one frame's budget.
    Advance(Duration),
    Step,
    StepBack,
    Seek(Target),
    /// Run a line of the prompt.
    Command(String),
    /// Compute the completions of the last word of this text.
    Complete(String),
    Why(Question),
    Save,
    /// Copy the text of the open overlay, or else of the focused pane.
    Copy,
    Acknowledge,
    Hint,
    Fork,
    Flip,
    Restart,
    /// Record that the user has inspected the focused pane. The first inspection after a page
    /// counts as detection.
    RecordInspection,
    NextView,
    OpenEvent(RowKey),
    /// Replay the run with the edits of the controls, or check that they can be deployed.
    TryEdits,
    /// Begin the what-if with this index among the offers of the open explanation.
    AcceptOffer(usize),
    /// Undo the last change of any kind.
    Undo,
    UndoWhatIf,
    ListDifferences,
    /// Describe the finished run, which may need replays.
    /// With whether nobody has asked for it.
    OpenEndCard(bool),
    /// Begin the what-if that is selected on the end card.
    TrySuggestion,
    ReplayFromStart,
    SkipToCaption,
    JudgePrediction,
    AssessGoals,
    ShowLessonHints,
    NextChallenge,
}

impl Model {
    /// Gives the user's input to the lesson, the console, the dialog or the end card if one of them
    /// claims it, or else to the dashboard.
    pub(crate) fn receive(&mut self, msg: Msg, session: &Session) -> Vec<Task> {
        if dashboard::is_key(&msg) {
            self.footer.notice = None;
            self.footer.is_save_unread = false;
            // A key can put other rows or another run into a pane.
            if !matches!(msg, Msg::Edit(_) | Msg::TogglePause) {
                self.panes.steady = Steady::default();
            }
        }
        let claimed = lesson::claim(self, &msg)
            .map(Msg::Lesson)
            .or_else(|| console::claim(self, &msg).map(Msg::Console))
            .or_else(|| dialog::claim(self, &msg).map(Msg::Dialog))
            .or_else(|| end_card::claim(self, &msg).map(Msg::Card));
        if let Some(claimed) = claimed {
            return Vec::from_iter(self.update(claimed, session));
        }
        dialog::dismiss_menu(self, &msg);
        end_card::dismiss(self, &msg);
        let inspection = rehearsal::is_inspection(&msg).then_some(Task::RecordInspection);
        self.update(msg, session)
            .into_iter()
            .chain(inspection)
            .collect()
    }

    pub(crate) fn update(&mut self, msg: Msg, session: &Session) -> Option<Task> {
        match msg {
            Msg::Card(it) => return end_card::update(self, it, session),
            Msg::EndCard => return end_card::request(self),
            Msg::Picker => return end_card::leave(self, session),
            Msg::Dialog(it) => return dialog::update(self, it, session),
            Msg::Controls => {
                return dialog::update(self, DialogMsg::OpenControls(String::new()), session);
            }
            Msg::Menu => return dialog::update(self, DialogMsg::OpenMenu, session),
            Msg::Lesson(it) => return lesson::update(self, it, session),
            Msg::Checklist(it) => checklist::update(self, it),
            Msg::Runbook => checklist::toggle(self),
            Msg::CopyStep => checklist::copy_step(self),
            Msg::TickStep => checklist::tick_step(self),
            Msg::Console(it) => console::update(self, it),
            Msg::FrontEnd(it) => front_end::update(self, it),
            Msg::Layout(it) => layout::update(self, it),
            Msg::Panes(it) => panes::update(self, it, session),
            Msg::Open => return rows::open(self, session),
            Msg::NextLog => logs::cycle_source(self, session, 1),
            Msg::PreviousLog => logs::cycle_source(self, session, -1),
            Msg::Rehearsal(it) => rehearsal::update(self, it, session),
            Msg::WhatIf(it) => what_if::update(self, it, session),
            _ => return dashboard::update(self, msg),
        }
        None
    }
}
