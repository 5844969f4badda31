//! Parses what was written for the user's terminal but typed at the prompt: `--set PATH=VALUE` and
//! `kdrill NAME`.

use super::table::{Change, Line, WhatIf};
use crate::command::{Problem, words};

/// The hint for a `kdrill` command that the prompt cannot run.
pub(crate) const IN_TERMINAL: &str = "`quit`, then type it in your terminal";

/// `None` if the input is no such line. `--set` values for the `running` scenario are a what-if.
pub(crate) fn parse(input: &str, running: &str) -> Option<Line> {
    let words = words::split(input).ok()?;
    let words: Vec<&str> = words.iter().map(|word| word.text.as_str()).collect();
    let invalid =
        |message: &str, hint: &str| Line::Invalid(Problem::on_line(message, input).hint(hint));
    let flags = match words[..] {
        ["kdrill", "run", name] | ["kdrill", name] if !name.starts_with('-') => {
            return Some(Line::Open(name.to_owned()));
        }
        ["kdrill", "run", name, ref flags @ ..] | ["kdrill", name, ref flags @ ..]
            if name == running =>
        {
            flags
        }
        ["kdrill", ..] => &[],
        [first, ..] if first == "--set" || first.starts_with("--set=") => &words[..],
        _ => return None,
    };
    Some(match changes(flags) {
        Some(changes) => Line::WhatIf(WhatIf {
            producer: None,
            changes,
        }),
        None if words[0] == "kdrill" => invalid("this prompt cannot run kdrill", IN_TERMINAL),
        None => invalid(
            "`--set` requires PATH=VALUE",
            "for example, --set producer.trips.config.linger.ms=20",
        ),
    })
}

/// The values of one or more `--set` flags; `None` if there is anything else.
fn changes(flags: &[&str]) -> Option<Vec<Change>> {
    let mut flags = flags.iter();
    let mut changes = Vec::new();
    while let Some(&flag) = flags.next() {
        let set = match flag {
            "--set" => *flags.next()?,
            _ => flag.strip_prefix("--set=")?,
        };
        let (path, value) = set.split_once('=')?;
        changes.push((path.to_owned(), value.to_owned()));
    }
    (!changes.is_empty()).then_some(changes)
}
