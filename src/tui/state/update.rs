//! The one way to change the dashboard's model: `Model::update` takes a `Message`, may read the
//! session, and returns the `Task`s that need more than that. `tui::run` performs them, and reports
//! their results as further messages.
//!
//! Each part of the screen has its own message type and `update` function in a module below.

mod action;
pub(crate) mod checklist;
pub(crate) mod console;
mod dashboard;
pub(crate) mod dialog;
pub(crate) mod end_card;
pub(crate) mod front_end;
pub(crate) mod layout;
pub(crate) mod lesson;
mod logs;
pub(crate) mod panes;
pub(crate) mod rehearsal;
#[cfg(test)]
mod tests;
pub(crate) mod what_if;

use crate::session::Session;
use crate::tui::state::input::InputMsg;
use crate::tui::state::model::Model;
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::steady::Steady;
use crate::tui::state::view::action::Action;
use crate::tui::state::view::selection::RowKey;

/// Defines [`Message`], and its conversion from the message type of each part.
macro_rules! messages {
    ($($variant:ident($kind:ty),)+) => {
        pub(crate) enum Message {
            /// A key, a frame or a library user's message. It goes to the part that claims it.
            Input(InputMsg),
            $($variant($kind),)+
        }

        $(impl From<$kind> for Message {
            fn from(message: $kind) -> Self {
                Self::$variant(message)
            }
        })+
    };
}

messages! {
    Dashboard(Msg),
    Action(Action),
    Card(end_card::CardMsg),
    Checklist(checklist::ChecklistMsg),
    Console(console::ConsoleMsg),
    Dialog(dialog::DialogMsg),
    FrontEnd(front_end::FrontEndMsg),
    Layout(layout::LayoutMsg),
    Lesson(lesson::LessonMsg),
    Panes(panes::PanesMsg),
    Rehearsal(rehearsal::RehearsalMsg),
    WhatIf(what_if::WhatIfMsg),
}

/// Work that changes a session, reads what is drawn or uses a file.
pub(crate) enum Task {
    Effect(Effect),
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
    OpenEndCard,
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
    pub(crate) fn update(&mut self, message: Message, session: &Session) -> Vec<Task> {
        let mut task = None;
        match message {
            Message::Input(input) => return self.receive(input, session),
            Message::Dashboard(msg) => task = forward(self, msg),
            Message::Action(action) => task = action::update(self, action, session),
            Message::Card(message) => task = end_card::update(self, message, session),
            Message::Dialog(message) => task = dialog::update(self, message, session),
            Message::Lesson(message) => task = lesson::update(self, message, session),
            Message::Checklist(message) => checklist::update(self, message),
            Message::Console(message) => console::update(self, message),
            Message::FrontEnd(message) => front_end::update(self, message),
            Message::Layout(message) => layout::update(self, message),
            Message::Panes(message) => panes::update(self, message, session),
            Message::Rehearsal(message) => rehearsal::update(self, message, session),
            Message::WhatIf(message) => what_if::update(self, message, session),
        }
        Vec::from_iter(task)
    }

    /// Gives an input to the lesson, the console, the dialog or the end card, or else to the
    /// dashboard.
    fn receive(&mut self, input: InputMsg, session: &Session) -> Vec<Task> {
        let is_key = match &input {
            InputMsg::Msg(msg) => dashboard::is_key(msg),
            InputMsg::Action(_) => true,
        };
        if is_key {
            self.notice = None;
            self.view_mut().is_save_unread = false;
        }
        // A key can put other rows or another run into a pane.
        if is_key && !matches!(input, InputMsg::Msg(Msg::Edit(_) | Msg::TogglePause)) {
            self.view_mut().steady = Steady::default();
        }
        let message = match input {
            InputMsg::Msg(msg) => Message::Dashboard(msg),
            InputMsg::Action(action) => Message::Action(action),
        };
        let claimed = lesson::claim(self, &message)
            .map(Message::from)
            .or_else(|| console::claim(self, &message).map(Message::from))
            .or_else(|| dialog::claim(self, &message).map(Message::from))
            .or_else(|| end_card::claim(self, &message).map(Message::from));
        if let Some(claimed) = claimed {
            return self.update(claimed, session);
        }
        dialog::dismiss_menu(self, &message);
        end_card::dismiss(self, &message);
        let inspection = rehearsal::is_inspection(&message).then_some(Task::RecordInspection);
        let mut tasks = self.update(message, session);
        tasks.extend(inspection);
        tasks
    }
}

/// Passes a message on to the dashboard.
fn forward(model: &mut Model, msg: Msg) -> Option<Task> {
    dashboard::update(model, msg).map(Task::Effect)
}
