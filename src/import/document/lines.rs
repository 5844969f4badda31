//! Configuration import: parses Java properties files and env files into key-value entries.

use crate::import::pattern;
use crate::kafka::properties::{self, MalformedEscape};

use super::{ENTRIES_MAX, Entries, Form, Written, joined};

/// Also accepts Spring's `#---` document separators and INI section headers.
pub(super) fn properties(text: &str, out: &mut Entries) -> Result<(), String> {
    if text.lines().count() > ENTRIES_MAX {
        return Err(format!("it has more than {ENTRIES_MAX} lines"));
    }
    let parsed = properties::parse(text)
        .map_err(|error| format!("line {}: {}", error.line, MalformedEscape::TEXT))?;
    let separators: Vec<u32> = (1..)
        .zip(text.lines())
        .filter(|(_, line)| matches!(line.trim_end(), "#---" | "!---"))
        .map(|(number, _)| number)
        .collect();
    let mut section = "";
    for property in &parsed {
        out.document = separators.partition_point(|line| *line < property.line);
        match property
            .key
            .strip_prefix('[')
            .and_then(|key| key.strip_suffix(']'))
        {
            Some(name) => section = name,
            None => out.push(
                &joined(section, &property.key),
                &property.value,
                property.line as usize,
                Written::new(&property.key, Form::default()),
            )?,
        }
    }
    Ok(())
}

/// Accepts both Docker's unquoted values and a shell's quoted ones. The dotenv crates refuse the
/// former, and substitute variables from kdrill's own environment.
pub(super) fn env(text: &str, out: &mut Entries) -> Result<(), String> {
    let assignment = pattern!(
        r#"(?m)^[ \t]*(?:export +|set +|ENV +|- +)?([A-Za-z_][A-Za-z0-9_.]*)[ \t]*=[ \t]*("(?s:[^"\\]|\\.)*"|'[^']*'|(?:.*\\\n)*.*)"#
    );
    let mut line = 1;
    let mut counted = 0;
    for found in assignment.captures_iter(text) {
        let start = found.get(0).map_or(0, |it| it.start());
        line += text[counted..start].matches('\n').count();
        counted = start;
        let value = if found[2].starts_with(['"', '\'']) {
            shell_words::split(&found[2])
                .map_err(|_unclosed| format!("line {line}: a quote is not closed"))?
                .concat()
        } else {
            pattern!(r"[ \t]+#.*")
                .replace(&found[2], "")
                .trim()
                .to_owned()
        };
        let mut leads = ["export ", "set ", "ENV ", "- "].into_iter();
        let lead = leads.find(|it| found[0].trim_start().starts_with(it));
        let form = Form::Line(lead.unwrap_or_default());
        out.push(&found[1], &value, line, Written::new(&found[1], form))?;
    }
    Ok(())
}
