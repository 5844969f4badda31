//! Captures what an application prints during one run of the suite: its last lines, and the number
//! of records that it says it delivered.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, PipeWriter, Read};
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use crate::compact::SortedMap;
use crate::secrets::{Secrets, Syntax};
use crate::text::pattern::pattern;
use crate::text::strings::escaped;

const LINES_MAX: usize = 200;
/// The rest of a longer line is dropped.
const LINE_BYTES_MAX: u64 = 2_000;
const STATEMENTS_MAX: usize = 1_000;
/// How long to wait for the end of the output, which a process outside the group can keep open.
const CLOSE_WAIT: Duration = Duration::from_secs(1);

/// Delivered records by topic; the key `None` stands for all topics together.
pub(super) type Statements = SortedMap<Option<String>, u64>;

#[derive(Debug, Default)]
pub(super) struct Output {
    /// The last lines of standard output and standard error.
    pub(super) lines: VecDeque<String>,
    /// The last statement about each topic.
    pub(super) statements: Statements,
    /// Whether a line looks like a statement, but is not one.
    pub(super) has_malformed_statement: bool,
}

pub(super) struct Capture {
    output: Arc<Mutex<Output>>,
    /// Disconnects at the end of the output.
    closed: Receiver<()>,
}

impl Capture {
    /// Starts to read a pipe, and returns its other end.
    pub(super) fn start() -> io::Result<(Self, PipeWriter)> {
        let (reader, writer) = io::pipe()?;
        let output = Arc::<Mutex<Output>>::default();
        let (open, closed) = channel();
        let shared = Arc::clone(&output);
        std::thread::Builder::new().spawn(move || {
            let _open = open;
            let mut reader = BufReader::new(reader);
            let mut line = Vec::new();
            while reader
                .by_ref()
                .take(LINE_BYTES_MAX)
                .read_until(b'\n', &mut line)?
                > 0
            {
                if !line.ends_with(b"\n") {
                    reader.skip_until(b'\n')?;
                }
                let mut output = shared.lock().unwrap_or_else(PoisonError::into_inner);
                output.add(String::from_utf8_lossy(&line).trim_end());
                line.clear();
            }
            io::Result::Ok(())
        })?;
        Ok((Self { output, closed }, writer))
    }

    /// The output, masked and escaped. Call this after the application has ended.
    pub(super) fn finish(self, secrets: &Secrets) -> Output {
        let _ended = self.closed.recv_timeout(CLOSE_WAIT);
        let mut shared = self.output.lock().unwrap_or_else(PoisonError::into_inner);
        let mut output = std::mem::take(&mut *shared);
        let mut secrets = secrets.clone();
        let text = output.lines.make_contiguous().join("\n");
        output.lines = match secrets.learn(&text, Syntax::Data) {
            Ok(()) => secrets.mask(&text).lines().map(shown).collect(),
            Err(_too_many) => VecDeque::new(),
        };
        output
    }
}

/// A line without colours or other control characters.
fn shown(line: &str) -> String {
    let plain = pattern!(r"\x1b\[[0-9;]*m").replace_all(line, "");
    escaped(&plain.replace('\t', "    "))
}

impl Output {
    fn add(&mut self, line: &str) {
        if let Some((_, statement)) = line.split_once("kdrill: delivered") {
            match parse(statement) {
                Some((topic, count)) if self.statements.len() < STATEMENTS_MAX => {
                    self.statements.insert(topic, count);
                }
                _ => self.has_malformed_statement = true,
            }
        }
        if self.lines.len() == LINES_MAX {
            self.lines.pop_front();
        }
        self.lines.push_back(line.to_owned());
    }
}

/// Reads ` N [records] [to TOPIC]`. A quote ends it, as in a JSON log.
fn parse(statement: &str) -> Option<(Option<String>, u64)> {
    let form = pattern!(r#"(?-u)^ ([0-9]+)(?: records?)?(?: to ([\w.-]+))?(?:$|["\x1b])"#);
    let found = form.captures(statement)?;
    let topic = found.get(2).map(|name| name.as_str().to_owned());
    Some((topic, found[1].parse().ok()?))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    fn captured(text: &str) -> Output {
        let (capture, mut pipe) = Capture::start().unwrap();
        pipe.write_all(text.as_bytes()).unwrap();
        drop(pipe);
        capture.finish(&Secrets::default())
    }

    #[test]
    fn the_last_delivered_statement_for_each_topic_wins() {
        let output = captured(
            "kdrill: delivered 1\nINFO kdrill: delivered 2 records\r\n\
             {\"message\":\"kdrill: delivered 3 to a.b\"}",
        );
        let expected = [(None, 2), (Some("a.b".to_owned()), 3)];
        assert_eq!(output.statements, expected.into_iter().collect());
        assert!(!output.has_malformed_statement);
    }

    #[test]
    fn a_malformed_delivered_statement_is_flagged_and_not_parsed() {
        for rest in [
            " 4,000",
            " 4000 of 5000",
            " -1",
            "",
            " 1.5",
            " 99999999999999999999",
        ] {
            let output = captured(&format!("kdrill: delivered{rest}\n"));
            assert!(
                output.statements.is_empty() && output.has_malformed_statement,
                "{rest}"
            );
        }
    }

    #[test]
    fn output_is_bounded_masked_and_escaped() {
        let long = "x".repeat(3 * LINE_BYTES_MAX as usize);
        let filler = "line\n".repeat(LINES_MAX);
        let output = captured(&format!(
            "{filler}{long}\n\x1b[31mpassword=hunter2222\x1b[0m \x07\n"
        ));
        assert_eq!(output.lines.len(), LINES_MAX);
        assert_eq!(output.lines[LINES_MAX - 2].len() as u64, LINE_BYTES_MAX);
        let last = &output.lines[LINES_MAX - 1];
        assert!(
            last.starts_with("password=[hidden]") && !last.contains('\x07'),
            "{last}"
        );
    }
}
