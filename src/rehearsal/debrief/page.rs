//! A rehearsal's debrief as a list of typed lines, which is rendered as Markdown or as plain text
//! for a terminal.

use crate::rehearsal::handover::{Handover, Standing};
use crate::text::columns::Columns;
use crate::text::strings::{append, escaped};
use crate::text::wrap;

const COLUMNS: usize = 80;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Title,
    Heading,
    Text,
    Item,
    /// Shown as it is: a row of the summary or the timeline.
    Code,
    /// A table row, with padded cells between `|`.
    Row,
    /// Syntax that only Markdown needs.
    Markup,
    /// On a terminal, the first cell of a row that is too wide for it, and a further cell.
    FirstCell,
    Cell,
}

impl Role {
    /// The prefix of a line's text in every format.
    pub(crate) const fn mark(self) -> &'static str {
        match self {
            Self::Item | Self::FirstCell => "- ",
            Self::Cell => "    ",
            _ => "",
        }
    }
}

/// Lines without control characters or Markdown escapes.
#[derive(Default)]
pub(crate) struct Page(Vec<(Role, String)>);

impl Page {
    pub(super) fn push(&mut self, role: Role, text: impl AsRef<str>) {
        self.0.push((role, escaped(text.as_ref())));
    }

    pub(super) fn item(&mut self, text: impl AsRef<str>) {
        self.push(Role::Item, text);
    }

    pub(super) fn paragraph(&mut self, text: impl AsRef<str>) {
        self.space();
        self.push(Role::Text, text);
    }

    pub(super) fn heading(&mut self, text: &str) {
        self.space();
        self.push(Role::Heading, text);
    }

    /// Ends a block with one empty line.
    pub(super) fn space(&mut self) {
        if self
            .0
            .last()
            .is_some_and(|it| it.0 != Role::Text || !it.1.is_empty())
        {
            self.push(Role::Text, "");
        }
    }

    /// The first row is the header.
    pub(super) fn table(&mut self, rows: &[Vec<String>]) {
        let columns = Columns::by_characters(rows);
        for (index, row) in rows.iter().enumerate() {
            self.push(Role::Row, columns.line(row, "|"));
            if index == 0 {
                let rule = columns.widths.iter().map(|width| "-".repeat(*width) + "|");
                self.push(Role::Markup, format!("|{}", rule.collect::<String>()));
            }
        }
    }

    /// A section whose lines are shown as they are, unless it has none.
    pub(super) fn verbatim(&mut self, title: &str, text: &str) {
        if text.is_empty() {
            return;
        }
        self.heading(title);
        self.push(Role::Markup, "```text");
        for line in text.lines() {
            self.push(Role::Code, line);
        }
        self.push(Role::Markup, "```");
    }

    /// A table in Markdown, and a list on a terminal. The timeline tells what is unfinished.
    pub(super) fn handover(&mut self, handover: &Handover) {
        self.heading("Handover");
        let rows = handover.rows().iter();
        let rows: Vec<_> = rows
            .filter(|it| it.standing != Standing::Unfinished)
            .collect();
        if rows.is_empty() {
            return self.push(Role::Text, Handover::EMPTY);
        }
        self.push(Role::Markup, format!("|{}|", Handover::COLUMNS.join("|")));
        self.push(Role::Markup, "|---|---|---|---|");
        for row in rows {
            let cells = row.cells();
            // In a table, a pipe needs an escape inside code too.
            let literals = cells.iter().map(|it| {
                literal(&escaped(it))
                    .replace("\\|", "|")
                    .replace('|', "\\|")
            });
            self.push(
                Role::Markup,
                format!("|{}|", literals.collect::<Vec<_>>().join("|")),
            );
            self.push(Role::FirstCell, &cells[0]);
            row.details().for_each(|it| self.push(Role::Cell, it));
        }
    }

    /// The lines for a terminal, without their marks.
    pub(crate) fn lines(&self) -> impl Iterator<Item = (Role, String)> {
        self.0.iter().filter_map(|(role, text)| match role {
            Role::Markup => None,
            Role::Row => Some((*role, text.replace('|', " ").trim_end().to_owned())),
            _ => Some((*role, text.clone())),
        })
    }

    pub(crate) fn plain(&self) -> String {
        let lines = self
            .lines()
            .map(|(role, text)| [role.mark(), &text, "\n"].concat());
        lines.collect()
    }

    /// [`Self::plain`] within 80 columns, with an empty line only before a heading.
    pub(super) fn compact(&self) -> String {
        let mut text = String::new();
        for (role, line) in self.lines() {
            match role {
                Role::Code => append(&mut text, format_args!("{line}\n")),
                Role::Heading => append(&mut text, format_args!("\n{line}\n")),
                _ => wrap::labelled(&mut text, role.mark(), role.mark().len()..COLUMNS, &line),
            }
        }
        text
    }

    pub(crate) fn markdown(&self) -> String {
        let mut markdown = String::new();
        for (role, text) in &self.0 {
            let line = match role {
                Role::Title => format!("# {}", literal(text)),
                Role::Heading => format!("## {text}"),
                Role::Text | Role::Item => literal(text),
                Role::Row => format!("|{text}|"),
                Role::Code | Role::Markup => text.clone(),
                Role::FirstCell | Role::Cell => continue,
            };
            append(&mut markdown, format_args!("{}{line}\n", role.mark()));
        }
        markdown
    }
}

/// Text that Markdown renders as written: no HTML, links, emphasis or headings. Simple code spans
/// stay code.
fn literal(text: &str) -> String {
    let has_code = text.matches('`').count().is_multiple_of(2) && !text.contains("``");
    let is_word = |c: Option<char>| c.is_some_and(char::is_alphanumeric);
    let mut markdown = String::new();
    let mut in_code = false;
    for (at, c) in text.char_indices() {
        let before = &text[..at];
        let after = &text[at + c.len_utf8()..];
        match c {
            '`' if has_code => {
                in_code = !in_code;
                markdown.push(c);
            }
            _ if in_code => markdown.push(c),
            '<' => markdown.push_str("&lt;"),
            '>' => markdown.push_str("&gt;"),
            '&' => markdown.push_str("&amp;"),
            '_' if is_word(before.chars().next_back()) && is_word(after.chars().next()) => {
                markdown.push(c);
            }
            ']' if after.starts_with(['(', '[', ':']) => markdown.extend(['\\', c]),
            '#' if before.trim_end().is_empty() => markdown.extend(['\\', c]),
            '\\' | '`' | '*' | '_' | '~' | '|' => markdown.extend(['\\', c]),
            _ => markdown.push(c),
        }
    }
    markdown
}
