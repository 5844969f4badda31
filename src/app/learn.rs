//! `kdrill learn`: finds the challenges of a course, built in or in a folder, and shows, lists or
//! verifies them.

mod verify;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use include_dir::{Dir, include_dir};

use super::dashboard::{self, Extras};
use super::options::screen::ScreenOptions;
use super::{print, refuse};
use crate::compact::Sort;
use crate::os::input::{self, FileKind};
use crate::os::{Exit, paint_for, print_error};
use crate::report::serve::Exporter;
use crate::scenario::challenge::Challenge;
use crate::scenario::{Scenario, Source, library};
use crate::text::strings::{append, escaped, nearest};
use crate::tui::state::lesson::{Entry, Lesson, Progress};
use crate::tui::state::pace::Speed;

static BUILT_IN: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/src/app/learn/course");

/// Take a course: predict a run, watch it, then fix it.
///
/// Without a terminal, it reads commands from standard input, as with --plain.
#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 success, 1 an exercise failed --verify, 2 invalid usage or \
                  exercise."
)]
pub(crate) struct LearnArgs {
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
    screen: ScreenOptions,
}

impl LearnArgs {
    pub(crate) fn run(&self) -> Result<ExitCode, Exit> {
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
            return Ok(print(text).into());
        };
        show(course, index, &self.screen, None)
    }
}

/// Shows the built-in course at its first unsolved challenge, or else at its start.
pub(super) fn resume(
    screen: &ScreenOptions,
    exporter: Option<&Exporter>,
) -> Result<ExitCode, Exit> {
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
    screen: &ScreenOptions,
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

/// The challenges in course order. There is at least one.
pub(crate) struct Course {
    pub(crate) entries: Vec<Entry>,
    pub(crate) progress: Progress,
}

impl Course {
    /// The course in `folder`, or the built-in one. The error is ready to print.
    pub(crate) fn open(folder: Option<&Path>) -> Result<Self, String> {
        let (mut files, key) = match folder {
            None => (built_in(), None),
            Some(folder) => {
                let unreadable = |cause| format!("error: {}", input::unreadable(folder, &cause));
                let key = fs::canonicalize(folder).map_err(unreadable)?;
                let files = files_in(folder).map_err(unreadable)?;
                (files, Some(key.display().to_string()))
            }
        };
        files.stable_sort_by_key(|(stem, _)| {
            (numbered(stem).map_or(u64::MAX, |it| it.0), stem.clone())
        });
        let mut entries: Vec<Entry> = Vec::new();
        for (stem, source) in files {
            let name = numbered(&stem).map_or(stem.as_str(), |it| it.1).to_owned();
            if entries.iter().any(|it| it.name == name) {
                let name = escaped(&name);
                return Err(format!("error: two exercises are named `{name}`"));
            }
            entries.push(Entry {
                name,
                source,
                is_solved: false,
            });
        }
        if entries.is_empty() {
            return Err("error: the folder has no *.toml file with a [challenge]".to_owned());
        }
        let progress = Progress::of(key);
        Ok(Self { entries, progress })
    }

    /// Marks the solved challenges. The error is a warning to show.
    pub(crate) fn read_progress(&mut self) -> Result<(), String> {
        let solved = self.progress.solved()?;
        for entry in &mut self.entries {
            entry.is_solved = solved.contains(&entry.name);
        }
        Ok(())
    }

    /// The number of solved challenges.
    pub(crate) fn solved(&self) -> usize {
        self.entries.iter().filter(|entry| entry.is_solved).count()
    }

    /// The index of the first unsolved challenge.
    pub(crate) fn next(&self) -> Option<usize> {
        self.entries.iter().position(|entry| !entry.is_solved)
    }

    /// The index of the challenge with this name or number. The error is ready to print.
    pub(crate) fn find(&self, wanted: &str) -> Result<usize, String> {
        let names = || self.entries.iter().map(|it| it.name.as_str());
        let stem = wanted.trim_end_matches(".toml");
        let name = numbered(stem).map_or(stem, |it| it.1);
        let number = wanted.parse().ok();
        let number = number.filter(|it| (1..=self.entries.len()).contains(it));
        let found = number.map(|it| it - 1);
        let found = found.or_else(|| names().position(|it| it == wanted || it == name));
        found.ok_or_else(|| {
            let hint = match nearest(name, names()) {
                Some(near) => format!("did you mean `{}`?", escaped(near)),
                None => format!("--list shows all {}", self.entries.len()),
            };
            format!(
                "error: there is no exercise `{}`\n\n{hint}",
                escaped(wanted)
            )
        })
    }

    /// Loads the challenge at an index, or prints why not.
    pub(crate) fn load(&self, index: usize) -> Result<(Scenario, std::sync::Arc<Challenge>), Exit> {
        let paint = paint_for(&std::io::stderr());
        self.entries[index].open(paint).map_err(refuse)
    }

    /// A challenge's title. Only a user's challenge is loaded for it, because it may be invalid.
    pub(crate) fn title(&self, index: usize) -> Result<String, Exit> {
        if let Source::Text { text, .. } = &self.entries[index].source
            && let Some(title) = library::title_of(text)
        {
            return Ok(title);
        }
        Ok(self.load(index)?.0.title.clone())
    }

    /// Prints every challenge and whether it is solved.
    pub(crate) fn list(&self) -> Exit {
        let names: Vec<_> = self.entries.iter().map(|it| escaped(&it.name)).collect();
        let width = names.iter().map(|it| it.chars().count()).max().unwrap_or(0);
        let next = self.next();
        let mut text = String::new();
        let mut exit = Exit::Held;
        for (index, (entry, name)) in self.entries.iter().zip(names).enumerate() {
            let title = self.title(index).map(|title| escaped(&title));
            let title = title.unwrap_or_else(|refused| {
                exit = refused;
                "(invalid)".to_owned()
            });
            let state = match next {
                _ if entry.is_solved => "solved",
                Some(next) if next == index => "next",
                _ => "",
            };
            let number = index + 1;
            append(
                &mut text,
                format_args!("{number:>2}  {state:<6}  {name:<width$}  {title}\n"),
            );
        }
        let solved = self.solved();
        let all = self.entries.len();
        append(&mut text, format_args!("\n{solved} of {all} solved.\n"));
        print(&text).merge(exit)
    }
}

/// The number and the name in a stem such as `03-hot-key`.
fn numbered(stem: &str) -> Option<(u64, &str)> {
    let (number, name) = stem.split_once('-')?;
    Some((number.parse().ok()?, name))
}

fn stem_of(path: &Path) -> Option<String> {
    let name = path.file_name()?.to_string_lossy();
    let stem = name.strip_suffix(".toml").filter(|it| !it.starts_with('.'));
    stem.map(str::to_owned)
}

fn built_in() -> Vec<(String, Source)> {
    let files = BUILT_IN.files().filter_map(|file| {
        let name = stem_of(file.path())?;
        let text = file.contents_utf8()?.to_owned();
        Some((name.clone(), Source::Text { name, text }))
    });
    files.collect()
}

/// Every scenario directly in a folder, except those that are clearly only a base for others.
fn files_in(folder: &Path) -> std::io::Result<Vec<(String, Source)>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let Some(stem) = stem_of(&path).filter(|_| path.is_file()) else {
            continue;
        };
        let is_base = numbered(&stem).is_none()
            && input::read(&path, FileKind::Scenario).is_ok_and(|text| {
                text.parse::<toml::Table>()
                    .is_ok_and(|it| !it.contains_key("challenge"))
            });
        if !is_base {
            files.push((stem, Source::Path(path)));
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_listed_title_is_that_of_the_loaded_challenge() {
        let course = Course::open(None).unwrap();
        for index in 0..course.entries.len() {
            let (scenario, _) = course.load(index).unwrap();
            assert_eq!(course.title(index).unwrap(), scenario.title);
        }
    }
}
