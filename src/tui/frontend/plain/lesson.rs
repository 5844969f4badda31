//! Runs a `kdrill learn` lesson in plain mode. Time passes only on request, so piped input always
//! gives the same output.

use std::io;

use super::changes::Changes;
use super::{PAGE, PlainFrontEnd};
use crate::command::prompt::table::{Line, PlainCommand};
use crate::tui::frontend::input::FRAME;
use crate::tui::panel;
use crate::tui::render::draw;
use crate::tui::state::lesson::{Page, Phase};
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::{FrontEndMsg, LessonMsg};
use crate::tui::state::pace::Speed;

pub(super) const USAGE: &str = "Type config to list the controls, what-if [PRODUCER] KEY=VALUE \
    to change one, and check to be judged.\n\
    Also: hint, briefing, restart, next, show PANE, why, goto TIME, quit.";

impl PlainFrontEnd<'_> {
    /// Executes a line. After a prediction, plays and prints the whole run.
    pub(super) fn learn(&mut self, line: &str) -> io::Result<()> {
        match self.parse(line) {
            _ if line.trim_start_matches(':').is_empty() => return Ok(()),
            Line::Plain(PlainCommand::Pause) => return Ok(()),
            Line::Help(search) if search.is_empty() => return writeln!(self.out, "{USAGE}"),
            _ => self.execute(line)?,
        }
        self.run.send(FrontEndMsg::Speed(Speed::Max));
        while self.is_in(Phase::Watching) && self.run.is_moving() {
            self.advance(FRAME)?;
        }
        self.apply(Msg::StopSeek);
        Ok(())
    }

    fn is_in(&self, phase: Phase) -> bool {
        self.run.model.lesson().is_some_and(|it| it.phase == phase)
    }

    /// Prints and closes the open page of a lesson, and says what to type next.
    pub(super) fn print_page(&mut self) -> io::Result<()> {
        let Some(page) = self.run.model.page() else {
            return Ok(());
        };
        if page == Page::Question {
            self.changes = Changes::default();
            self.run.send(FrontEndMsg::Plain);
            // Scripts rely on this heading.
            let title = panel::lesson::title(&self.run.scene()).unwrap_or_default();
            writeln!(self.out, "\nChallenge {title}")?;
        }
        let text = draw::overlay_text(&self.run.scene(), PAGE);
        writeln!(self.out, "\n{}", text.unwrap_or_default())?;
        let Some(lesson) = self.run.model.lesson() else {
            return Ok(());
        };
        let next = match page {
            Page::Assessment if lesson.assessment.is_solved() => {
                self.run.send(LessonMsg::Proceed);
                return self.print_page();
            }
            Page::Question => "Type the number of your prediction.",
            Page::Goals => USAGE,
            Page::Assessment => "Try again, or type hint. restart takes back all changes.",
            Page::Explanation if lesson.next().is_none() => "You have solved the whole course.",
            Page::Explanation => "Type next for the next exercise, or quit.",
        };
        self.run.send(Msg::Close);
        writeln!(self.out, "{next}")
    }
}
