//! Loads a Markdown runbook: its text, and the shell commands to play against a simulation.

mod code;
mod markdown;
mod placeholder;

use std::path::{Path, PathBuf};

use crate::kafka::config::MASK;
use crate::os::input::{self, FileKind};
use crate::secrets::{Secrets, Syntax, TooMany};
use crate::text::pattern::pattern;
use crate::text::strings::{escaped, nearest};

pub(crate) use code::is_assignment;
pub(crate) use placeholder::{Variable, replaced as with_placeholders};

const ENTRIES_MAX: usize = 10_000;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Runbook {
    pub(crate) path: PathBuf,
    pub(crate) entries: Vec<Entry>,
    /// The names of `--var` variables that no command uses.
    pub(crate) unused: Vec<String>,
    variables: Vec<Variable>,
}

/// A heading, paragraph, list item, command, or one line of any other code.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    /// The entry's first line in the file, from 1.
    pub(crate) line: usize,
    /// The list nesting depth.
    pub(crate) depth: usize,
    /// The text to display, once [`Runbook::mask`] has been applied.
    pub(crate) text: String,
    pub(crate) kind: Kind,
    /// Its lines that look like commands but are not marked as code, and so are not played.
    pub(crate) unfenced: Vec<usize>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Kind {
    /// A heading, with its level.
    Heading(usize),
    #[default]
    Text,
    /// A list item, with its number if the list is ordered.
    Item(Option<u64>),
    /// Sample output, or code in another language.
    Listing,
    Command(Command),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Command {
    /// A complete shell input, possibly of several lines.
    pub(crate) input: String,
    /// The first line of its block or paragraph, which is one step.
    pub(crate) step: usize,
    /// The names of its placeholders that have no value.
    pub(crate) missing: Vec<String>,
    /// The reason not to play the command, if any.
    pub(crate) skip: Option<&'static str>,
}

impl Entry {
    pub(crate) const fn command(&self) -> Option<&Command> {
        match &self.kind {
            Kind::Command(command) => Some(command),
            _ => None,
        }
    }
}

impl Command {
    /// Whether it has the comment `# kdrill: intended`, which accepts what it weakens or limits.
    pub(crate) fn is_intended(&self) -> bool {
        pattern!(r"(?m)\s#\s*kdrill:\s*intended(?-u:\b)").is_match(&self.input)
    }

    /// Whether a typed line is this command, apart from paths, quotes, addresses and placeholders.
    pub(crate) fn is_like(&self, typed: &str) -> bool {
        const ANY: &str = "\0";
        let own = code::words(&placeholder::replaced(&self.input, ANY));
        let typed = code::words(typed);
        own.len() == typed.len()
            && own
                .iter()
                .zip(&typed)
                .all(|(a, b)| a == b || a.contains(ANY))
    }
}

impl Runbook {
    /// Reads the file, or only the sections whose heading contains one of `sections`. The error is
    /// ready to print.
    pub(crate) fn open(
        path: &Path,
        variables: &[Variable],
        sections: &[String],
    ) -> Result<Self, String> {
        let text =
            input::read(path, FileKind::Script).map_err(|it| input::unreadable(path, &it))?;
        Self::parse(path, &text, variables, sections)
    }

    /// Like [`Self::open`], but for text that has already been read from `path`.
    pub(crate) fn parse(
        path: &Path,
        text: &str,
        variables: &[Variable],
        sections: &[String],
    ) -> Result<Self, String> {
        let problem = |text: String| escaped(&format!("error: {}: {text}", path.display()));
        let mut entries = select(markdown::read(text), sections).map_err(problem)?;
        if entries.is_empty() {
            return Err(problem("it has no text".to_owned()));
        }
        if entries.len() > ENTRIES_MAX {
            return Err(problem(format!(
                "too many paragraphs and lines of code (limit: {ENTRIES_MAX}); use --section"
            )));
        }
        let mut is_used = vec![false; variables.len()];
        for entry in &mut entries {
            if let Kind::Command(command) = &mut entry.kind {
                (command.input, command.missing) =
                    placeholder::fill(&command.input, variables, &mut is_used);
                entry.text.clone_from(&command.input);
            }
        }
        let unused = variables.iter().zip(is_used).filter(|(_, it)| !it);
        Ok(Self {
            variables: variables.to_vec(),
            path: path.to_owned(),
            entries,
            unused: unused.map(|(it, _)| it.name.clone()).collect(),
        })
    }

    /// Adds the credentials in its variables and its code to `secrets`.
    fn teach(&self, secrets: &mut Secrets) -> Result<(), TooMany> {
        for variable in &self.variables {
            secrets.learn_variable(&variable.name, &variable.value)?;
        }
        // A listing has one entry per line, and a value may be on the line below its name.
        for group in self
            .entries
            .chunk_by(|a, b| a.kind == Kind::Listing && b.kind == a.kind)
        {
            let text = group
                .iter()
                .map(|it| it.text.as_str())
                .collect::<Vec<_>>()
                .join("\n");
            match group[0].kind {
                Kind::Command(_) => secrets.learn(&text, Syntax::Command)?,
                Kind::Listing => secrets.learn(&text, Syntax::Data)?,
                Kind::Heading(_) | Kind::Text | Kind::Item(_) => {
                    let mut code = text.split('`').skip(1).step_by(2);
                    code.try_for_each(|it| secrets.learn(it, Syntax::Command))?;
                }
            }
        }
        Ok(())
    }

    /// Adds the runbook's credentials to `secrets`, and masks all known ones in every entry. If
    /// there are too many values to mask, nothing is shown or played.
    pub(crate) fn mask(&mut self, secrets: &mut Secrets) -> Result<(), TooMany> {
        let learned = self.teach(secrets);
        for entry in &mut self.entries {
            entry.text = if learned.is_ok() {
                secrets.mask(&entry.text)
            } else {
                if let Kind::Command(command) = &mut entry.kind {
                    command.skip = Some(TooMany::MESSAGE);
                }
                MASK.to_owned()
            };
        }
        learned
    }

    /// The folder of the files that the runbook's commands name; `None` if it came from a pipe.
    pub(crate) fn folder(&self) -> Option<&Path> {
        let folder = self.path.parent().filter(|it| !it.as_os_str().is_empty());
        (!input::is_inherited(&self.path)).then(|| folder.unwrap_or(Path::new(".")))
    }

    pub(crate) fn commands(&self) -> impl Iterator<Item = (&Entry, &Command)> + Clone {
        self.entries
            .iter()
            .filter_map(|it| Some((it, it.command()?)))
    }
}

/// The entries under the wanted headings, with their subsections.
fn select(mut entries: Vec<Entry>, sections: &[String]) -> Result<Vec<Entry>, String> {
    let has = |entry: &Entry, wanted: &String| {
        matches!(entry.kind, Kind::Heading(_))
            && entry.text.to_lowercase().contains(&wanted.to_lowercase())
    };
    let is_absent = |wanted: &&String| !entries.iter().any(|it| has(it, wanted));
    if let Some(wanted) = sections.iter().find(is_absent) {
        let headings = entries
            .iter()
            .filter(|it| matches!(it.kind, Kind::Heading(_)));
        let hint = nearest(wanted, headings.map(|it| it.text.as_str()))
            .map_or_else(String::new, |it| format!("; did you mean `{it}`?"));
        return Err(format!("no heading contains `{wanted}`{hint}"));
    }
    let mut inside = None;
    entries.retain(|entry| {
        if let Kind::Heading(level) = entry.kind
            && inside.is_none_or(|outer| level <= outer)
        {
            inside = sections.iter().any(|it| has(entry, it)).then_some(level);
        }
        sections.is_empty() || inside.is_some()
    });
    Ok(entries)
}
