//! The `kdrill check` subcommand: validates scenario files and folders, and lists errors and notes.

use std::path::{Path, PathBuf};

use crate::import::config::Selection;
use crate::kafka::config::catalog::Component;
use crate::os::is_scenario;
use crate::text::number::plural;
use crate::text::strings::{append, escaped};

use super::problem::Paint;
use super::select::{self, scenarios_in};
use super::sources::Source;
use super::{Overrides, Problems, Scenario, open, open_producer_file, served};

/// Whether all checked scenario files are valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Every file loads.
    Sound,
    /// At least one file fails to load.
    Faulty,
}

/// The result of checking scenario files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Checked {
    /// Text to print: problems, notes, and a line for each file.
    pub text: String,
    /// The verdict over all files.
    pub verdict: Verdict,
}

/// Checks files, and every `*.toml` in folders, in the order of their paths.
pub fn check(paths: &[PathBuf], paint: Paint) -> Checked {
    let mut checked = Checked {
        text: String::new(),
        verdict: Verdict::Sound,
    };
    let mut files = Vec::new();
    for path in paths {
        if path.is_dir() {
            let found = scenarios_in(path);
            if found.is_empty() {
                let shown = escaped(&path.display().to_string());
                append(
                    &mut checked.text,
                    format_args!("error: {shown} has no *.toml files\n"),
                );
                checked.verdict = Verdict::Faulty;
            }
            files.extend(found);
        } else {
            files.push(path.clone());
        }
    }
    for file in files {
        one(file, paint, &mut checked);
    }
    checked
}

/// Loads a scenario, and again with each suggestion of its lesson.
fn open_with_suggestions(source: &Source) -> Result<Scenario, Problems> {
    let scenario = open(source.clone(), &Overrides::default())?;
    // A changed lesson need not accept the suggestions.
    if scenario.lesson_changed_from().is_none() {
        for suggestion in &scenario.lesson.suggestions {
            scenario.with_sets(&suggestion.overrides())?;
        }
    }
    Ok(scenario)
}

fn is_client_configuration(file: &Path) -> bool {
    let selection = Selection::of(Component::Producer);
    file.is_file()
        && file.extension().is_some_and(|it| it != "toml")
        && !is_scenario(file)
        && open_producer_file(file, &selection, None).is_ok()
}

fn one(file: PathBuf, paint: Paint, checked: &mut Checked) {
    let shown = escaped(&file.display().to_string());
    if is_client_configuration(&file) {
        let command = format!("kdrill lint {}", shell_words::quote(&shown));
        let error = format!("error: {shown} is a client's configuration; `{command}` checks it\n");
        checked.text.push_str(&error);
        checked.verdict = Verdict::Faulty;
        return;
    }

    let source = select::one(&file).unwrap_or(Source::Path(file));
    let mut is_fault = false;
    let opened = open_with_suggestions(&source).or_else(|problems| {
        let fault = served::open_if_fault(&source);
        is_fault = fault.is_some();
        let served = fault.or_else(|| served::open_if_for_serve(&source, &Overrides::default()));
        served.unwrap_or(Err(problems))
    });
    match opened {
        Ok(scenario) => {
            for note in &scenario.notes {
                checked.text.push_str(&note.rendered);
                checked.text.push_str("\n\n");
            }
            if is_fault {
                let note = "note: this file has no brokers, so it was checked as a fault for \
                            `kdrill serve --suite --fault`\n";
                checked.text.push_str(note);
            } else if scenario.served.is_some() {
                let note = "note: this scenario is for real clients; only `kdrill serve` runs it\n";
                checked.text.push_str(note);
            }
            if !scenario.playbook.victory.is_empty() {
                let command = format!("kdrill rehearse {} --verify", shell_words::quote(&shown));
                let note = format!("note: this does not play the incident; `{command}` does\n");
                checked.text.push_str(&note);
            }
            append(&mut checked.text, format_args!("{shown}: ok\n"));
        }
        Err(problems) => {
            checked.verdict = Verdict::Faulty;
            checked.text.push_str(&problems.render(paint));
            let count = problems.count();
            let noun = plural(count, "problem", "problems");
            append(&mut checked.text, format_args!("{shown}: {count} {noun}\n"));
        }
    }
}
