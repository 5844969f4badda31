//! `kdrill learn`: chooses a challenge and shows it, or lists or verifies a course.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;

use crate::app::dashboard::{self, Extras};
use crate::app::learn::Course;
use crate::app::options::screen::ScreenArgs;
use crate::app::{catalog, refuse};
use crate::os::{Exit, print_error};
use crate::report::serve::Exporter;
use crate::tui::state::lesson::Lesson;
use crate::tui::state::pace::Speed;

/// Take a course: predict a run, watch it, then fix it.
///
/// Without a terminal, it reads commands from standard input, as with --plain.
#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 success, 1 an exercise failed --verify, 2 invalid usage or \
                  exercise."
)]
pub(super) struct Learn {
    /// Exercise name or number; by default the first unsolved one.
    #[arg(value_name = "EXERCISE")]
    challenge: Option<String>,
    /// List the exercises and your progress.
    #[arg(long, conflicts_with_all = ["challenge", "verify"])]
    list: bool,
    /// Take the exercises from FOLDER instead of the built-in course.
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
        read_progress(&mut course);
        if self.list {
            return Ok(course.list().into());
        }
        let Some(index) = named.or(course.next()) else {
            let text = "You have solved the whole course. Name an exercise to repeat it.\n";
            return Ok(catalog::print(text).into());
        };
        show(course, index, &self.screen, None)
    }
}

/// Shows the built-in course at its first unsolved challenge, or else at its start.
pub(super) fn resume(screen: &ScreenArgs, exporter: Option<&Exporter>) -> Result<ExitCode, Exit> {
    let mut course = Course::open(None).map_err(refuse)?;
    read_progress(&mut course);
    let index = course.next().unwrap_or(0);
    show(course, index, screen, exporter)
}

fn read_progress(course: &mut Course) {
    if let Err(warning) = course.read_progress() {
        print_error(&warning);
    }
}

fn show(
    course: Course,
    index: usize,
    screen: &ScreenArgs,
    exporter: Option<&Exporter>,
) -> Result<ExitCode, Exit> {
    let (scenario, _) = course.load(index)?;
    let speed = screen.speed.map(Speed::nearest);
    let extras = Extras {
        exporter,
        lesson: Some(Lesson::new(course.entries, index, course.progress, speed)),
        ..Extras::default()
    };
    let outcome = dashboard::show(dashboard::start(scenario), screen, extras)?;
    Ok(outcome.exit.code().into())
}
