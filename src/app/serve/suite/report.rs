//! The report of `kdrill serve --suite`: a table that grows as runs finish, and the details of each
//! failure, as text, JSON or JUnit XML.

use std::io;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anstyle::{AnsiColor, Style};
use indicatif::ProgressBar;
use quick_junit::{NonSuccessKind, TestCaseStatus, TestSuite};
use serde::Serialize;
use serde_json::json;

use super::trial::{Ending, Observed};
use super::verdict::{Judgement, Verdict};
use crate::command::units::show_duration;
use crate::compact::SortedMap;
use crate::os::output::to_stdout;
use crate::os::progress::steps;
use crate::os::{paint_for, print_error};
use crate::report::{FORMAT, Format, junit};
use crate::scenario::Paint;
use crate::scenario::served::fault::Fault;
use crate::secrets::Secrets;
use crate::sim::time::SimSpan;
use crate::text::number::count;
use crate::text::strings::{abridged, append, escaped};
use crate::text::wrap::{labelled, wrapped};

const COLUMNS: usize = 80;
const TITLE_COLUMNS: usize = 23;
const VERDICT_COLUMNS: usize = 9;
const LABEL_COLUMNS: usize = 10;
/// The last lines of the application's output that the text report shows.
const OUTPUT_LINES: usize = 8;

#[derive(Debug, Serialize)]
pub(super) struct Row {
    name: String,
    title: String,
    description: String,
    #[serde(flatten)]
    pub(super) judgement: Judgement,
    /// The topic that the fault was aimed at, and its records before the fault.
    topic: Option<String>,
    after_records: Option<u64>,
    /// The fault's commands, each after its time.
    commands: Vec<String>,
    seconds: Option<f64>,
    longest_stall_seconds: Option<f64>,
    exit_code: Option<i32>,
    /// The server's notes about the clients' requests.
    notes: Vec<String>,
    /// The application's last lines; empty if it survived.
    output: Vec<String>,
    /// The command line that shows the fault on the dashboard.
    repeat: Option<String>,
}

impl Row {
    pub(super) fn new(fault: &Fault, judgement: Judgement) -> Self {
        Self::named([&fault.name, &fault.title, &fault.description], judgement)
    }

    pub(super) fn healthy(judgement: Judgement, run: &Observed) -> Self {
        Self::named(["healthy", "healthy", ""], judgement).with_run(run)
    }

    fn named(texts: [&str; 3], judgement: Judgement) -> Self {
        let [name, title, description] = texts.map(|text| escaped(&text.replace('\n', " ")));
        Self {
            name,
            title,
            description,
            judgement,
            topic: None,
            after_records: None,
            commands: Vec::new(),
            seconds: None,
            longest_stall_seconds: None,
            exit_code: None,
            notes: Vec::new(),
            output: Vec::new(),
            repeat: None,
        }
    }

    pub(super) fn with_run(mut self, run: &Observed) -> Self {
        let victims = run.traffic.victims.as_ref();
        self.topic = victims.map(|victims| victims.topic.clone());
        self.after_records = victims.map(|victims| victims.after_records);
        self.seconds = Some(run.elapsed.as_secs_f64());
        self.longest_stall_seconds = Some(run.traffic.longest_stall.as_seconds());
        if let Ending::Exited(status) = run.ending {
            self.exit_code = status.code();
        }
        self.notes = run.notes.iter().map(|note| escaped(note)).collect();
        if self.has_details() || self.exit_code != Some(0) {
            self.output = run.output.lines.iter().cloned().collect();
        }
        self
    }

    pub(super) fn with_commands(
        mut self,
        steps: &[(SimSpan, String)],
        repeat: &str,
        secrets: &Secrets,
    ) -> Self {
        let shown = |command: &str| escaped(&secrets.mask_command(command));
        let step =
            |(at, line): &(SimSpan, String)| format!("{}: {}", show_duration(*at), shown(line));
        self.commands = steps.iter().map(step).collect();
        self.repeat = Some(shown(repeat));
        self
    }

    fn has_details(&self) -> bool {
        self.judgement.verdict >= Verdict::Inconclusive || self.judgement.is_stopped()
    }

    /// The row of the table. A healthy run that went well has no verdict.
    fn line(&self, is_healthy: bool, paint: Paint) -> String {
        let (word, style) = match self.judgement.verdict {
            Verdict::Survived if is_healthy => ("", Style::new()),
            Verdict::Survived if self.judgement.is_stopped() => {
                ("stopped", AnsiColor::Yellow.on_default())
            }
            Verdict::Survived => ("survived", AnsiColor::Green.on_default()),
            Verdict::Skipped => ("skipped", Style::new().dimmed()),
            Verdict::Inconclusive => ("inconclusive", AnsiColor::Yellow.on_default()),
            Verdict::Failed => ("FAILED", AnsiColor::Red.on_default().bold()),
        };
        let style = if paint == Paint::Coloured {
            style
        } else {
            Style::new()
        };
        let width = if word.is_empty() {
            0
        } else {
            VERDICT_COLUMNS.max(word.len() + 1)
        };
        let margin = TITLE_COLUMNS + width;
        let mut summary = self.judgement.summary.clone();
        if margin + summary.chars().count() > COLUMNS {
            summary = wrapped(&summary.replace("; ", ";\n"), COLUMNS - margin);
        }
        let summary = summary.replace('\n', &format!("\n{:margin$}", ""));
        let title = match &self.title {
            long if long.chars().count() >= TITLE_COLUMNS => {
                format!("{long}\n{:TITLE_COLUMNS$}", "")
            }
            short => format!("{short:TITLE_COLUMNS$}"),
        };
        format!("{title}{style}{word:width$}{style:#}{summary}\n")
    }

    /// What happened, why, and what to do, as labelled paragraphs.
    pub(super) fn details(&self) -> String {
        let mut text = String::new();
        let mut add = |label: &str, paragraph: &str| {
            labelled(
                &mut text,
                &format!("  {label}"),
                LABEL_COLUMNS..COLUMNS,
                paragraph,
            );
        };
        let start = self.topic.as_ref().zip(self.after_records);
        let start =
            start.map(|(topic, n)| format!("It starts at record {} of {topic}.", count(n + 1)));
        add(
            "Fault",
            format!("{} {}", self.description, start.unwrap_or_default()).trim(),
        );
        self.commands.iter().for_each(|command| add("", command));
        if self.judgement.findings.is_empty() {
            add("Result", &self.judgement.summary);
        }
        let mut findings = self.judgement.findings.iter().peekable();
        while let Some(finding) = findings.next() {
            let place =
                (!finding.topics.is_empty()).then(|| format!(" in {}", abridged(&finding.topics)));
            add(
                "Found",
                &format!("{}{}", finding.summary, place.unwrap_or_default()),
            );
            if findings
                .peek()
                .is_none_or(|next| !next.shares_advice(finding))
            {
                add("Cause", &finding.explanation);
                add("Fix", &finding.fix);
            }
        }
        self.notes.iter().for_each(|note| add("Note", note));
        let last = &self.output[self.output.len().saturating_sub(OUTPUT_LINES)..];
        add("Output", if last.is_empty() { "none" } else { "" });
        // These lines stay whole, so that they can be copied.
        let output = (0..)
            .zip(last)
            .map(|(index, line)| (if index == 0 { "Output" } else { "" }, line));
        for (label, line) in output.chain(self.repeat.iter().map(|line| ("Repeat", line))) {
            append(
                &mut text,
                format_args!("  {label:0$}{line}\n", LABEL_COLUMNS - 2),
            );
        }
        text
    }
}

/// The names of the runs in progress, on a terminal.
pub(super) struct Progress {
    bar: ProgressBar,
    running: Mutex<Vec<String>>,
}

impl Progress {
    pub(super) fn during<T>(&self, title: &str, work: impl FnOnce() -> T) -> T {
        let title = escaped(title);
        self.change(|running| running.push(title.clone()));
        let result = work();
        self.change(|running| {
            let index = running.iter().position(|other| *other == title);
            index.map(|index| running.remove(index));
        });
        self.bar.inc(1);
        result
    }

    fn change(&self, change: impl FnOnce(&mut Vec<String>)) {
        let mut running = self.running.lock().unwrap_or_else(PoisonError::into_inner);
        change(&mut running);
        self.bar.set_message(running.join(", "));
    }
}

/// The healthy row, at index 0, and the faults' rows. Each is printed once those before it are.
pub(super) struct Table {
    rows: SortedMap<usize, Row>,
    printed: usize,
    /// Whether the rows are printed as the start of the report, or else to standard error.
    is_streamed: bool,
    bar: ProgressBar,
    pub(super) notes: Vec<String>,
}

impl Table {
    pub(super) fn new(is_streamed: bool, rows: usize) -> Self {
        Self {
            rows: SortedMap::new(),
            printed: 0,
            is_streamed,
            bar: steps(rows as u64),
            notes: Vec::new(),
        }
    }

    pub(super) fn progress(&self) -> Progress {
        Progress {
            bar: self.bar.clone(),
            running: Mutex::default(),
        }
    }

    pub(super) fn expect(&self, rows: usize) {
        self.bar.set_length(rows as u64);
    }

    pub(super) fn insert(&mut self, index: usize, row: Row) {
        self.rows.insert(index, row);
        while let Some(row) = self.rows.get(&self.printed) {
            let is_healthy = self.printed == 0;
            self.bar.suspend(|| {
                if self.is_streamed {
                    // An error shows again when the rest of the report is written.
                    let _written = to_stdout(&row.line(is_healthy, paint_for(&io::stdout())));
                } else {
                    print_error(&row.line(is_healthy, paint_for(&io::stderr())));
                }
            });
            self.printed += 1;
        }
    }

    /// Hides the progress bar during `work`.
    pub(super) fn suspend<T>(&self, work: impl FnOnce() -> T) -> T {
        self.bar.suspend(work)
    }

    pub(super) fn faults(&self) -> impl Iterator<Item = &Row> {
        self.rows.values().skip(1)
    }

    /// The worst verdict. A suite in which no fault applied is inconclusive.
    pub(super) fn verdict(&self) -> Verdict {
        match self.faults().map(|row| row.judgement.verdict).max() {
            None => self.rows[&0].judgement.verdict,
            Some(Verdict::Skipped) => Verdict::Inconclusive,
            Some(worst) => worst,
        }
    }

    /// The report, without the rows that have been streamed.
    pub(super) fn render(&self, format: Format, elapsed: Duration) -> String {
        self.bar.finish_and_clear();
        match format {
            Format::Json => {
                let report = json!({
                    "format": FORMAT,
                    "verdict": self.verdict(),
                    "seconds": elapsed.as_secs_f64(),
                    "healthy": self.rows[&0],
                    "faults": self.faults().collect::<Vec<_>>(),
                    "notes": self.notes,
                });
                format!("{report:#}\n")
            }
            Format::Junit => self.junit(),
            _ => self.text(elapsed),
        }
    }

    fn text(&self, elapsed: Duration) -> String {
        let mut text = String::new();
        for (&index, row) in self.rows.iter().filter(|_| !self.is_streamed) {
            text.push_str(&row.line(index == 0, Paint::Plain));
        }
        for row in self.rows.values().filter(|row| row.has_details()) {
            append(
                &mut text,
                format_args!("\n{}\n{}", row.title, row.details()),
            );
        }
        text.push('\n');
        for note in &self.notes {
            labelled(&mut text, "Note", "Note  ".len()..COLUMNS, note);
        }
        let verdicts = [
            (Verdict::Survived, "survived"),
            (Verdict::Failed, "failed"),
            (Verdict::Inconclusive, "inconclusive"),
            (Verdict::Skipped, "skipped"),
        ];
        let (stopped, others): (Vec<_>, Vec<_>) = self
            .faults()
            .map(|row| &row.judgement)
            .partition(|it| it.is_stopped());
        let mut counts = verdicts
            .map(|(verdict, word)| {
                format!(
                    "{} {word}",
                    others.iter().filter(|it| it.verdict == verdict).count()
                )
            })
            .to_vec();
        if !stopped.is_empty() {
            counts.insert(1, format!("{} stopped", stopped.len()));
        }
        if self.faults().next().is_none() {
            return text + "No fault was run.\n";
        }
        format!(
            "{text}Faults: {}, in {} s\n",
            counts.join(", "),
            elapsed.as_secs()
        )
    }

    fn junit(&self) -> String {
        let mut suite = TestSuite::new("suite");
        for row in self.rows.values() {
            let summary = row.judgement.summary.as_str();
            let mut status = match row.judgement.verdict {
                Verdict::Survived => TestCaseStatus::success(),
                Verdict::Skipped => junit::skipped(summary),
                Verdict::Inconclusive => TestCaseStatus::non_success(NonSuccessKind::Error),
                Verdict::Failed => TestCaseStatus::non_success(NonSuccessKind::Failure),
            };
            if row.has_details() {
                status.set_message(summary).set_description(row.details());
            }
            let has_namesake = self.faults().filter(|other| other.name == row.name).count() > 1;
            let name = match &row.topic {
                Some(topic) if has_namesake => format!("{} in {topic}", row.title),
                _ => row.title.clone(),
            };
            let mut case = junit::test_case("suite", &name, status);
            case.set_time(Duration::from_secs_f64(row.seconds.unwrap_or(0.0)));
            case.set_system_out(format!("{summary}\n{}", row.output.join("\n")).trim_end());
            suite.add_test_case(case);
        }
        if !self.notes.is_empty() {
            suite.set_system_out(self.notes.join("\n"));
        }
        if self.faults().next().is_some()
            && self
                .faults()
                .all(|row| row.judgement.verdict == Verdict::Skipped)
        {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
            status.set_message("every fault was skipped");
            suite.add_test_case(junit::test_case("suite", "a fault applies", status));
        }
        junit::document("kdrill", vec![suite])
    }
}
