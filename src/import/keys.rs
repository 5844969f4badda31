//! Reads lists of record keys (plain lines, CSV, `uniq -c` or console consumer output) for `kdrill
//! keys` and a scenario's `key = { file = … }`.
//!
//! A format is detected only when it is unmistakable. Otherwise each line is a key, and a note
//! names the format that it might be.

use std::borrow::Cow;

use super::pattern;

/// The number of leading bytes that format detection examines.
pub(crate) const HEAD_BYTES: usize = 64 << 10;
/// The values of `--input-format` and `file-format`.
pub(crate) const FORMATS: &[&str] = &["lines", "csv", "csv-header", "uniq", "console"];
const CONSOLE_TRAILER: &str = "Processed a total of ";
const FLAG: &str = "--input-format or `file-format`";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Format {
    /// A key, and optionally the separator and a count.
    Lines,
    Csv {
        key: usize,
        count: Option<usize>,
        columns: usize,
    },
    /// `uniq -c`: a count, a space and the key.
    Uniq,
    /// The console consumer with `print.key=true`: a key, the separator and the value.
    Console,
}

/// One line of a list.
#[derive(Default)]
pub(crate) struct Row<'a> {
    pub(crate) key: Cow<'a, [u8]>,
    pub(crate) count: Option<Cow<'a, [u8]>>,
    pub(crate) is_null: bool,
}

#[derive(Debug)]
pub(crate) struct KeyReader {
    format: Format,
    separator: Option<u8>,
    null_marker: Option<String>,
    csv: csv_core::Reader,
    /// Non-empty lines to skip: a header and what precedes it.
    header_lines: usize,
    /// How many empty lines were skipped; `None` if they are keys.
    empty_lines: Option<u64>,
    has_null_text: bool,
    has_trailer: bool,
    note: Option<String>,
}

impl KeyReader {
    /// Takes every line literally.
    pub(crate) fn lines(separator: Option<u8>, null_marker: Option<&str>) -> Self {
        Self {
            format: Format::Lines,
            separator,
            null_marker: null_marker.map(str::to_owned),
            csv: csv_core::Reader::new(),
            header_lines: 0,
            empty_lines: None,
            has_null_text: false,
            has_trailer: false,
            note: None,
        }
    }

    /// Switches to `format`, or to the format detected from the file's name and first bytes.
    pub(crate) fn detect(mut self, format: Option<&str>, name: &str, head: &[u8]) -> Self {
        let text = String::from_utf8_lossy(&head[..head.len().min(HEAD_BYTES)]);
        let mut lines: Vec<_> = text.lines().filter(|line| !line.is_empty()).collect();
        if head.len() >= HEAD_BYTES && lines.len() > 1 {
            lines.pop();
        }
        if format != Some("lines") && self.null_marker.as_deref() != Some("") {
            self.empty_lines = Some(0);
        }
        let all = |pattern: &regex::Regex| {
            !lines.is_empty() && lines.iter().all(|line| pattern.is_match(line))
        };
        let is_console = || {
            lines
                .last()
                .is_some_and(|line| line.starts_with(CONSOLE_TRAILER))
                || all(pattern!(
                    r#"^(CreateTime|LogAppendTime|Partition|Offset):[0-9]+\t|\t([{\["<].*[}\]>]|null)$"#
                ))
        };
        let detected = match format {
            Some("uniq") => {
                self.format = Format::Uniq;
                None
            }
            Some("console") => {
                self.format = Format::Console;
                None
            }
            Some("csv" | "csv-header") => self.detect_table(&lines, format, true),
            Some(_) => None,
            None if self.separator.is_none() => None,
            None if all(pattern!(r"^ *[0-9]+( |$)"))
                && lines.iter().any(|it| it.starts_with(' ')) =>
            {
                self.format = Format::Uniq;
                Some("`uniq -c` output".to_owned())
            }
            None if is_console() => {
                self.format = Format::Console;
                Some("console consumer output, where null is a record without a key".to_owned())
            }
            None => self.detect_table(&lines, None, pattern!(r"(?i)\.csv$").is_match(name)),
        };
        let mostly = |pattern: &regex::Regex| {
            2 * lines.iter().filter(|line| pattern.is_match(line)).count() > lines.len()
        };
        self.note = match detected {
            Some(what) => Some(format!("read as {what} (choose with {FLAG})")),
            None if format.is_some() || self.separator != Some(b'\t') => None,
            None if mostly(pattern!(r"^ *[0-9]+ ")) => Some(format!(
                "whole lines are keys; for `uniq -c` output set {FLAG} to uniq"
            )),
            None if mostly(pattern!(r#"^[^\t]*[,;|][^\t]*$|^".*"$"#)) => Some(format!(
                "whole lines are keys; for CSV set {FLAG} to csv or csv-header"
            )),
            None => None,
        };
        self
    }

    fn detect_table(
        &mut self,
        lines: &[&str],
        format: Option<&str>,
        is_csv: bool,
    ) -> Option<String> {
        let given = self.separator.filter(|it| *it != b'\t');
        let delimiter = delimiter(given, lines);
        self.csv = csv_core::ReaderBuilder::new().delimiter(delimiter).build();
        let rows = self.first_rows(lines);
        // Titles and `sep=;` above a header fill one column.
        let filled = |row: &Vec<String>| row.iter().filter(|it| !it.is_empty()).count();
        let titles = rows
            .iter()
            .take(5)
            .position(|row| filled(row) > 1)
            .unwrap_or(0);
        let (first, body) = rows[titles..].split_first()?;
        let is_number = |row: &[String], column: usize| {
            row.get(column)
                .is_some_and(|it| pattern!(r"^[-+]?[0-9]").is_match(it))
        };
        let is_numeric =
            |column| 2 * body.iter().filter(|row| is_number(row, column)).count() > body.len();
        let named = |pattern: &regex::Regex| first.iter().position(|name| pattern.is_match(name));
        let count = named(pattern!(
            r"(^|[ _])(count|cnt|records|messages|events|weight|total|n)($|[ _(])"
        ));
        let key = named(pattern!(r"^((record|message|partition)[ _]?)?key$"));
        let has_labels =
            (0..first.len()).any(|it| is_numeric(it) && first[it].starts_with(char::is_alphabetic));
        let has_header = format.map_or(
            has_labels && (first.len() > 1 || is_csv)
                || (is_csv && (key.is_some() || count.is_some())),
            |it| it == "csv-header",
        );
        let has_counts = first.len() == 2 && (is_numeric(1) || is_number(first, 1));
        let is_quoted = given.is_some() && lines.iter().any(|line| line.starts_with('"'));
        if !(has_header
            || format.is_some()
            || is_quoted
            || (is_csv && given.is_none() && delimiter != b'\t'))
        {
            return None;
        }
        let count = count
            .filter(|_| has_header && first.len() > 1)
            .or((has_counts && key != Some(1)).then_some(1));
        let key = key.filter(|_| has_header).or_else(|| {
            (0..first.len()).find(|it| Some(*it) != count && !(has_header && first[*it].is_empty()))
        })?;
        self.format = Format::Csv {
            key,
            count,
            columns: first.len(),
        };
        self.header_lines = if has_header { titles + 1 } else { 0 };
        let counts = count.map_or("no counts".to_owned(), |column| {
            format!("counts in column {}", column + 1)
        });
        Some(format!(
            "CSV {} a header, keys in column {}, {counts}",
            if has_header { "with" } else { "without" },
            key + 1
        ))
    }

    /// The first non-empty rows, trimmed and in lower case.
    fn first_rows(&mut self, lines: &[&str]) -> Vec<Vec<String>> {
        lines
            .iter()
            .take(200)
            .map(|line| {
                self.fields(line.as_bytes())
                    .unwrap_or_default()
                    .iter()
                    .map(|it| String::from_utf8_lossy(it).trim().to_lowercase())
                    .collect()
            })
            .filter(|row: &Vec<String>| row.iter().any(|it| !it.is_empty()))
            .collect()
    }

    /// The fields of a CSV line, unless it ends inside quotes.
    fn fields(&mut self, line: &[u8]) -> Option<Vec<Vec<u8>>> {
        let mut bytes = vec![0; line.len() + 1];
        let mut ends = [0; 256];
        self.csv.reset();
        let (result, .., count) =
            self.csv
                .read_record(&[line, b"\n"].concat(), &mut bytes, &mut ends);
        let fields = ends[..count].iter().scan(0, |start, end| {
            Some(bytes[std::mem::replace(start, *end)..*end].to_vec())
        });
        (result == csv_core::ReadRecordResult::Record).then(|| fields.collect())
    }

    /// The key of a line, if it has one.
    #[inline]
    pub(crate) fn row<'a>(&mut self, line: &'a [u8]) -> Result<Option<Row<'a>>, &'static str> {
        if line.is_empty()
            && let Some(skipped) = &mut self.empty_lines
        {
            *skipped += 1;
            return Ok(None);
        }
        let is_trailer = line.starts_with(CONSOLE_TRAILER.as_bytes());
        let (key, count): (Cow<'a, [u8]>, _) = match self.format {
            Format::Lines => {
                self.has_trailer |= is_trailer;
                match self.separator.and_then(|it| memchr::memrchr(it, line)) {
                    Some(at) => (line[..at].into(), Some(line[at + 1..].into())),
                    None => (line.into(), None),
                }
            }
            Format::Uniq => {
                let mut parts = line.trim_ascii_start().splitn(2, |byte| *byte == b' ');
                let count = parts.next().map(Cow::from);
                (parts.next().unwrap_or_default().into(), count)
            }
            Format::Console if is_trailer => return Ok(None),
            Format::Console => (
                line.split(|byte| Some(*byte) == self.separator)
                    .find(|part| !is_metadata(part))
                    .unwrap_or_default()
                    .into(),
                None,
            ),
            Format::Csv {
                key,
                count,
                columns,
            } => {
                let mut fields = self
                    .fields(line)
                    .ok_or("a CSV row must close its quotes and have at most 256 columns")?;
                if fields.iter().all(|it| it.trim_ascii().is_empty()) {
                    return Ok(None);
                }
                if self.header_lines > 0 {
                    self.header_lines -= 1;
                    return Ok(None);
                }
                if fields.iter().skip(columns).any(|it| !it.is_empty()) {
                    return Err("the row has more columns than the first");
                }
                let mut take = |column: usize| {
                    fields
                        .get_mut(column)
                        .map(|it| Cow::from(std::mem::take(it)))
                        .ok_or("the row has too few columns")
                };
                (take(key)?, count.map(take).transpose()?)
            }
        };
        let marker = self
            .null_marker
            .as_deref()
            .or((self.format == Format::Console).then_some("null"));
        self.has_null_text |= marker.is_none() && *key == *b"null";
        Ok(Some(Row {
            is_null: marker.is_some_and(|it| *key == *it.as_bytes()),
            key,
            count,
        }))
    }

    /// Returns the number of empty lines skipped since the last call, in a plain list. `kdrill
    /// keys` counts them as empty keys if another key follows.
    pub(crate) fn take_empty_lines(&mut self) -> u64 {
        match (&mut self.empty_lines, self.format) {
            (Some(count), Format::Lines) => std::mem::take(count),
            _ => 0,
        }
    }

    /// Notes for the user on how the list was read.
    pub(crate) fn notes(&self) -> Vec<String> {
        let empty = self.empty_lines.filter(|count| *count > 0);
        let notes = [
            self.note.clone(),
            empty.map(|count| {
                format!(
                    "empty lines skipped: {count}; to read them as empty keys set {FLAG} to \
                 lines"
                )
            }),
            self.has_null_text.then(|| {
                "`null` is hashed as text; if it means no key, pass --null-marker null or \
                 set `null-marker`"
                    .to_owned()
            }),
            self.has_trailer
                .then(|| format!("this looks like console consumer output; set {FLAG} to console")),
        ];
        notes.into_iter().flatten().collect()
    }
}

/// Whether a console consumer printed this column before the key.
fn is_metadata(part: &[u8]) -> bool {
    [
        "CreateTime:",
        "LogAppendTime:",
        "Partition:",
        "Offset:",
        "NO_TIMESTAMP",
        "NO_HEADERS",
    ]
    .iter()
    .any(|it| part.starts_with(it.as_bytes()))
}

fn delimiter(given: Option<u8>, lines: &[&str]) -> u8 {
    let is_common = |it: &u8| {
        2 * lines
            .iter()
            .filter(|line| {
                pattern!(r#""[^"]*""#)
                    .replace_all(line, "")
                    .as_bytes()
                    .contains(it)
            })
            .count()
            > lines.len()
    };
    given
        .or_else(|| [b'\t', b';', b',', b'|'].into_iter().find(is_common))
        .unwrap_or(b',')
}
