//! `kdrill learn`: chooses a challenge and shows it, or lists or verifies a course.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;

use super::ScreenArgs;
use super::dashboard::{self, Extras};
use crate::app::learn::Course;
use crate::app::{catalog, refuse};
use crate::os::Exit;
use crate::tui::state::lesson::Lesson;
use crate::tui::state::pace::Speed;

/// Take a course: predict a run, watch it, then fix it.
///
/// Without a terminal, it reads commands from standard input, as with --plain.
#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 success, 1 a challenge failed --verify, 2 invalid usage or challenge."
)]
pub(super) struct Learn {
    /// Challenge name or number; by default the first unsolved one.
    #[arg(value_name = "CHALLENGE")]
    challenge: Option<String>,
    /// List the challenges and your progress.
    #[arg(long, conflicts_with_all = ["challenge", "verify"])]
    list: bool,
    /// Take the challenges from FOLDER instead of the built-in course.
    #[arg(long, value_name = "FOLDER")]
    course: Option<PathBuf>,
    /// Check that the solutions pass, that the wrong answers fail, and that one choice is right.
    #[arg(long)]
    verify: bool,
    #[command(flatten)]
    screen: ScreenArgs,
}

impl Learn {
    pub(super) fn run(&self) -> Result<ExitCode, Exit> {
        let mut course = Course::open(self.course.as_deref()).map_err(refuse)?;
        let named = self.challenge.as_deref().map(|it| course.find(it));
        let named = named.transpose().map_err(refuse)?;
        if self.verify {
            let indices = named.map_or(0..course.entries.len(), |it| it..it + 1);
            return Ok(course.verify(indices).into());
        }
        course.read_progress();
        if self.list {
            return Ok(course.list().into());
        }
        let unsolved = course.entries.iter().position(|it| !it.is_solved);
        let Some(index) = named.or(unsolved) else {
            let text = "You have solved the whole course. Name a challenge to repeat it.\n";
            return Ok(catalog::print(text).into());
        };
        let (scenario, _) = course.load(index)?;
        let speed = self.screen.speed.map(Speed::nearest);
        let extras = Extras {
            lesson: Some(Lesson::new(course.entries, index, course.progress, speed)),
            ..Extras::default()
        };
        let outcome = dashboard::show(dashboard::start(scenario), &self.screen, extras)?;
        Ok(outcome.exit.code().into())
    }
}
