//! Subcommands that run no simulation: `list`, `show`, `metrics` and `check`.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use crate::insight::metrics::listing;
use crate::os::output::{Destination, WriteError};
use crate::scenario::{Overrides, Verdict, check as check_files, library, select};
use crate::text::strings::escaped;

use super::headless::{Exit, paint_for, print_error};

/// Prints `text`.
pub fn print(text: &str) -> Exit {
    match Destination::stdout().write(text) {
        Ok(()) => Exit::Held,
        Err(error) => unwritten(&error),
    }
}

/// Prints what the library has.
pub fn list() -> Exit {
    print(&contents())
}

/// Prints the text of a scenario of the library.
pub fn show(name: &str) -> Exit {
    match library::find(name) {
        Ok(text) => print(text),
        Err(missing) => {
            let hint = match missing.nearest {
                Some(nearest) => format!("did you mean `{nearest}`?"),
                None => "`kdrill list` lists the built-in scenarios".to_owned(),
            };
            print_error(&format!(
                "error: unknown built-in scenario `{}`\n\n{hint}",
                escaped(name)
            ));
            Exit::Usage
        }
    }
}

/// Prints the metric paths of a scenario, or every metric if none is given.
pub fn metrics(scenario: Option<&Path>) -> Exit {
    match scenario.map(|path| select::open_one(path, &Overrides::default())) {
        None => print(&listing(None)),
        Some(Ok(scenario)) => print(&listing(Some(&scenario.config))),
        Some(Err(error)) => {
            print_error(&error);
            Exit::Usage
        }
    }
}

/// Prints what is wrong with files.
pub fn check(paths: &[PathBuf]) -> Exit {
    let checked = check_files(paths, paint_for(&std::io::stdout()));
    let exit = match checked.verdict {
        Verdict::Sound => Exit::Held,
        Verdict::Faulty => Exit::Usage,
    };
    exit.merge(print(&checked.text))
}

fn unwritten(error: &WriteError) -> Exit {
    print_error(&format!("error: {error}"));
    Exit::Unwritten
}

fn contents() -> String {
    let mut text = String::new();
    let mut category = String::new();
    for entry in library::list() {
        if entry.category != category {
            let gap = if text.is_empty() { "" } else { "\n" };
            let _written = writeln!(text, "{gap}{}", entry.category);
            category.clone_from(&entry.category);
        }
        let _written = writeln!(
            text,
            "  {:<24}  {} ({:.0} s)\n      {}",
            entry.name,
            escaped(&entry.title),
            entry.duration.as_seconds(),
            escaped(&entry.question),
        );
    }
    text
}
