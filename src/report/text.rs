//! The human-readable text format of a run's report: 80 columns, with colour only in the summary.

use std::fmt::Write as _;

use super::summary::Style;
use crate::experiment::replay::findings::Findings;
use crate::insight::run_summary::RunSummary;
use crate::session::Session;

use super::answer::Answer;
use super::model::{Measured, RecordStory};
use super::served::{COMMAND_IS_DOWN, RealClients};
use super::{Expected, Format, Happening, Outcome, Report, diagnosis, latency, warnings};
use crate::experiment::replay::fixes::Trial;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::observation::ledger::DuplicateCause;
use crate::insight::verdict::expect::judge;
use crate::os::output::Destination;
use crate::text::clock::Clock;
use crate::text::number::{self, plural};
use crate::text::strings::{append, escaped, titled};
use crate::text::wrap::wrapped_command;

/// The maximum line width.
pub(super) const COLUMNS: usize = 80;
/// The most problem records shown per traced key; JSON has more.
const STORIES_MAX: usize = 3;
/// The most events listed. Beyond this, only the earliest and latest are shown, half each.
const HAPPENINGS_MAX: usize = 24;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Verbosity {
    /// The summary, the answer, the caveats and the expectations that did not hold.
    Brief,
    /// The details too.
    #[default]
    Verbose,
}

impl Verbosity {
    pub(crate) fn of(destination: &Destination) -> Self {
        if destination.is_terminal() {
            Self::Brief
        } else {
            Self::Verbose
        }
    }
}

/// How the text format looks.
#[derive(Clone, Copy, Default)]
pub(crate) struct Presentation {
    pub(crate) verbosity: Verbosity,
    pub(crate) style: Style,
}

/// All outcomes, with a summary line when there are several.
pub(super) fn render(outcomes: &[Outcome], presentation: Presentation) -> String {
    let mut text = reports(outcomes, presentation);
    if 1 < outcomes.len() {
        summary(&mut text, outcomes);
    }
    text
}

/// The start of the final text: the finished outcomes, and the report of the `next` run up to its
/// summary, which needs no replay.
pub(crate) fn text_so_far(
    outcomes: &[Outcome],
    presentation: Presentation,
    next: &Session,
    summary: &RunSummary,
) -> String {
    let mut text = reports(outcomes, presentation);
    if !outcomes.is_empty() {
        text.push('\n');
    }
    let report = Report::new(next, summary, Findings::default(), Format::Text);
    heading(&mut text, &report);
    text + "\n" + &report.summary.text(presentation.style)
}

fn reports(outcomes: &[Outcome], presentation: Presentation) -> String {
    let mut text = String::new();
    for (index, outcome) in outcomes.iter().enumerate() {
        if 0 < index {
            text.push('\n');
        }
        match outcome {
            Outcome::Ran(report) => one(&mut text, report, presentation),
            Outcome::Unloadable { scenario, .. } | Outcome::Skipped { scenario, .. } => {
                line(
                    &mut text,
                    "",
                    &format!("{} could not be loaded", escaped(scenario)),
                );
            }
        }
    }
    text
}

fn heading(text: &mut String, report: &Report) {
    line(text, "", &titled(&report.scenario, &report.title));
    let how = if report.ended {
        "completed"
    } else {
        "stopped early"
    };
    let run = format!(
        "{how}: {:.3} s of simulated time, seed {}, digest {}",
        report.simulated_seconds, report.seed, report.digest,
    );
    line(text, "  ", &run);
}

fn one(text: &mut String, report: &Report, presentation: Presentation) {
    let Presentation { verbosity, style } = presentation;
    let answer = Answer::of(report);
    heading(text, report);
    text.extend(["\n", &report.summary.text(style), "\n"]);
    answer.write(text, presentation);
    if let Some(focus) = &report.focus {
        line(text, "  ", &focus.text());
    }

    if let Some(seeds) = &report.seeds {
        append(text, format_args!("\n{}\n", seeds.heading()));
        line(text, "  ", &seeds.sentences(report.seed));
        if let Some(command) = seeds.command() {
            append(text, format_args!("{}\n", wrapped_command(command, 4)));
        }
    }
    if !report.caveats.is_empty() {
        text.push_str("\nCaveats\n");
    }
    for caveat in &report.caveats {
        line(text, "  - ", &caveat.text());
    }

    if verbosity == Verbosity::Verbose {
        return sections(text, report, answer.shown_trial().map(|it| it.trial));
    }
    expectations(text, report, |it| it.held != Some(true));
    not_applicable(text, report);
    if let Some(real) = &report.real_clients {
        real_records(text, real);
    }
}

/// The details. They leave out the trial that the answer has `shown`.
fn sections(text: &mut String, report: &Report, shown: Option<&Trial>) {
    text.push_str(&diagnosis::text(report, shown));
    warnings::write(text, report, shown);
    expectations(text, report, |_| true);
    let head = |label: &str| format!("  {label:<12}  ");
    diagnosis::write_replays(text, report, (Symptom::Expectations, shown), head);
    not_applicable(text, report);
    happenings(text, report);
    skew(text, report);
    if let Some(real) = &report.real_clients {
        real_records(text, real);
    }
    if !report.real_clients.as_ref().is_some_and(|it| it.are_alone) {
        records(text, report);
    }
    keys(text, report);
    consumers(text, report);
}

/// Lists the partitions and offsets of traced keys, for topics that have any.
fn keys(text: &mut String, report: &Report) {
    let clock = report.timeline.clock;
    for (topic, keys) in report
        .keys
        .iter()
        .filter(|(_, keys)| !keys.traced.is_empty())
    {
        let split = number::count(keys.split) + plural(keys.split, " key has", " keys have");
        let head = format!("Keys in {topic}: {split} records on several partitions");
        text.push('\n');
        line(text, "", &head);
        for (key, partitions) in &keys.traced {
            line(text, "  ", key);
            for (partition, span) in partitions {
                let words = format!(
                    "{partition}: {} records, offsets {} to {}, from {} to {}",
                    number::count(span.records),
                    span.first_offset,
                    span.last_offset,
                    clock.precise(span.first_seconds),
                    clock.precise(span.last_seconds),
                );
                line(text, "    ", &words);
            }
            let stories = keys.stories.get(key).into_iter().flatten();
            let troubled = stories.filter(|story| story.troubled);
            for story in troubled.take(STORIES_MAX) {
                record_story(text, story, clock);
            }
        }
    }
}

/// Writes the trace of one record that had a problem.
fn record_story(text: &mut String, story: &RecordStory, clock: Clock) {
    let head = format!(
        "record {}, from {} to {}: {}",
        story.number,
        escaped(&story.producer),
        escaped(&story.partition),
        story.fate,
    );
    line(text, "    ", &head);
    for step in &story.steps {
        line(
            text,
            &format!("    {:>11}  ", clock.precise(step.seconds)),
            &escaped(&step.text),
        );
    }
}

/// Lists the consumer groups, with their members, records consumed and lag.
fn consumers(text: &mut String, report: &Report) {
    if report.consumers.is_empty() {
        return;
    }
    text.push_str("\nConsumers\n");
    for (group, summary) in &report.consumers {
        let total = number::count(summary.lag.values().sum());
        let lag = if summary.lag.is_empty() {
            "no committed offsets".to_owned()
        } else if !summary.has_committed {
            format!("no committed offsets, lag {total}")
        } else {
            format!("lag {total}")
        };
        let members = summary.members.to_string() + plural(summary.members, " member", " members");
        let idle = match summary.idle_members {
            0 => String::new(),
            idle => format!(", {idle} idle"),
        };
        let consumed = match summary.records_consumed {
            Some(records) => number::count(records) + " records consumed",
            None => "real consumers".to_owned(),
        };
        let said = format!(
            "{}: {}, {members}{idle}, generation {}; {consumed}, {lag}",
            escaped(group),
            summary.state,
            summary.generation,
        );
        line(text, "  ", &said);
        let furthest = summary.lag.iter().max_by_key(|(_, lag)| **lag);
        if let Some((partition, lag)) = furthest.filter(|(_, lag)| **lag > 0) {
            let said = format!("largest lag: {} on {partition}", number::count(*lag));
            line(text, "    ", &said);
        }
    }
}

/// Lists the topics with partition skew.
fn skew(text: &mut String, report: &Report) {
    let skewed = report.topics.iter().filter_map(|(name, topic)| {
        let skew = topic.skew.as_ref()?;
        Some((name, topic, skew))
    });
    for (place, (name, topic, skew)) in skewed.enumerate() {
        if place == 0 {
            text.push_str("\nSkew\n");
        }
        let figure = |value: Measured| value.get().map_or("–".to_owned(), |v| format!("{v:.3}"));
        let words = format!(
            "{}: max/mean {}, stddev/mean {} over {} partitions; largest partition {}: {}",
            escaped(name),
            figure(topic.max_over_mean),
            figure(topic.cv),
            number::count(topic.partitions),
            escaped(&skew.partition),
            escaped(&skew.text),
        );
        line(text, "  ", &words);
    }
}

fn happenings(text: &mut String, report: &Report) {
    if report.happenings.is_empty() {
        return;
    }
    text.push_str("\nEvents\n");
    let count = report.happenings.len();
    let clock = report.timeline.clock;
    let half = HAPPENINGS_MAX / 2;
    for (place, happening) in report.happenings.iter().enumerate() {
        if HAPPENINGS_MAX < count && place == half {
            let _written = writeln!(text, "               … {} more", count - HAPPENINGS_MAX);
        }
        if count <= HAPPENINGS_MAX || place < half || count - half <= place {
            let head = format!("  {:>11}  ", clock.precise(happening.seconds));
            line(
                text,
                &head,
                &(escaped(&happening.text) + &repetition(happening, clock)),
            );
        }
    }
}

fn repetition(happening: &Happening, clock: Clock) -> String {
    match happening.count {
        1 => String::new(),
        count => format!(
            " ({} times until {})",
            number::count(count),
            clock.precise(happening.last_seconds)
        ),
    }
}

fn expectations(text: &mut String, report: &Report, is_listed: fn(&Expected) -> bool) {
    if !report.expectations.iter().any(is_listed) {
        return;
    }
    let count = |held| {
        report
            .expectations
            .iter()
            .filter(|e| e.held == held)
            .count()
    };
    let held = count(Some(true));
    let failed = count(Some(false));
    let open = count(None);
    let _written = writeln!(
        text,
        "\nExpectations: {held} held, {failed} failed, {open} inconclusive"
    );
    for expected in report.expectations.iter().filter(|it| is_listed(it)) {
        expectation(text, expected);
    }
}

fn expectation(text: &mut String, expected: &Expected) {
    let head = format!("  {:<12}  ", expected.word());
    line(text, &head, &escaped(&expected.name));
    let indent = " ".repeat(head.len());
    let (summary, diff) = expected.summary_and_diff();
    line(text, &indent, &format!("observed: {}", escaped(summary)));
    for row in diff.lines() {
        let _written = writeln!(text, "{indent}{}", escaped(row));
    }
    if let Some(command) = &expected.replay {
        let command = wrapped_command(command, indent.len());
        append(text, format_args!("{command}\n"));
    }
}

fn not_applicable(text: &mut String, report: &Report) {
    let Some(real) = &report.real_clients else {
        return;
    };
    for (reason, names) in [
        ("they need a simulated client", &real.not_applicable),
        (
            "they describe the library scenario's own clients",
            &real.lesson_expectations,
        ),
    ] {
        if !names.is_empty() {
            let _written = writeln!(text, "\nNot applicable, because {reason}");
        }
        for name in names {
            line(text, "  ", &escaped(name));
        }
    }
    if real.is_command_down {
        let _written = writeln!(text, "\nNo exit status: {COMMAND_IS_DOWN}");
    }
}

fn real_records(text: &mut String, real: &RealClients) {
    let _written = writeln!(
        text,
        "\nRecords of real clients, as {}",
        escaped(&real.producer)
    );
    record_line(text, "received by brokers", real.records_received);
    record_line(text, "appended", real.records_appended);
    record_line(text, "acknowledged", real.records_acked);
    record_line(
        text,
        "acknowledged but lost",
        real.records_lost_acknowledged,
    );
    record_line(text, "duplicated", real.records_duplicated);
    record_line(text, "reordered", real.records_reordered);
    record_line(
        text,
        "aborted by client or coordinator",
        real.records_aborted,
    );
    for (what, count) in [
        ("received but never written", real.records_unwritten),
        ("client never ended the transaction", real.records_left_open),
        ("same key and value stored again", real.records_repeated),
    ] {
        let count = count.map_or("unknown".to_owned(), number::count);
        figure_line(text, what, &count);
    }
    for (error, &count) in &real.batches_rejected {
        let said = format!("batches answered with {error}: {}", number::count(count));
        line(text, "  ", &said);
    }
    let limit = format!(
        "Brokers cannot see records that never left the client. To check those, expect a value \
         for ledger.{}.records-acked.",
        real.producer
    );
    line(text, "  ", &limit);
}

fn records(text: &mut String, report: &Report) {
    let totals = &report.totals;
    let scope = match (&report.real_clients, &report.focus) {
        (Some(_), _) => " of real and simulated clients",
        (None, Some(_)) => " in focus",
        (None, None) => "",
    };
    let _written = writeln!(text, "\nRecords{scope}");

    record_line_if_any(text, "due, but never sent", totals.records_unsent);
    record_line_if_any(
        text,
        "  in the application's backlog",
        totals.records_unsent_backlog,
    );
    record_line(text, "accepted by send()", totals.records_sent);
    record_line(text, "acknowledged", totals.records_acked);
    let [failed, pending, refused] = match report.real_clients {
        Some(_) => [
            "failed, if simulated",
            "others unacknowledged",
            "refused, if simulated",
        ],
        None => ["failed", "pending at the end", "send() calls refused"],
    };
    record_line(text, failed, totals.records_failed);
    record_line_if_any(text, "  failed but written", totals.records_failed_present);
    record_line_if_any(text, "abandoned on exit", totals.records_abandoned);
    record_line(text, pending, totals.records_under_way);
    record_line(text, refused, totals.refusals);
    record_line_if_any(text, "  records dropped", totals.records_refused);
    record_line(
        text,
        "acknowledged but lost",
        totals.records_lost_acknowledged,
    );
    record_line_if_any(
        text,
        "acknowledged but aborted",
        totals.records_aborted_acknowledged,
    );
    record_line(text, "duplicated", totals.records_duplicated);
    for cause in DuplicateCause::ALL {
        if let Some(count) = report.ledger.all.duplicated.get(cause.name()) {
            record_line(text, &format!("  resent {}", cause.words()), *count);
        }
    }
    record_line(text, "reordered", totals.records_reordered);
    if let Some(difference) = &report.ledger.difference {
        line(text, "  ledger audit failed: ", &escaped(difference));
    }
    latency::write(text, &report.services);
}

fn record_line(text: &mut String, what: &str, count: u64) {
    figure_line(text, what, &number::count(count));
}

fn figure_line(text: &mut String, what: &str, figure: &str) {
    let _written = writeln!(text, "  {what:<34} {figure:>15}");
}

fn record_line_if_any(text: &mut String, what: &str, count: u64) {
    if 0 < count {
        record_line(text, what, count);
    }
}

fn summary(text: &mut String, outcomes: &[Outcome]) {
    let mut failed = 0;
    let mut inconclusive = 0;
    let mut unloadable = 0;
    for outcome in outcomes {
        match outcome {
            Outcome::Ran(report) => {
                let verdict = report.verdict();
                failed += usize::from(verdict == judge::Outcome::Failed);
                inconclusive += usize::from(verdict == judge::Outcome::Inconclusive);
            }
            Outcome::Unloadable { .. } | Outcome::Skipped { .. } => unloadable += 1,
        }
    }
    let held = outcomes.len() - failed - inconclusive - unloadable;
    let _written = writeln!(
        text,
        "\n{} scenarios: {held} held, {failed} failed, {inconclusive} inconclusive, \
         {unloadable} could not be loaded",
        outcomes.len(),
    );
}

/// Appends `head` and the wrapped `words`. Continuation lines are indented to the width of `head`.
pub(super) fn line(text: &mut String, head: &str, words: &str) {
    let indent = " ".repeat(head.chars().count());
    let options = textwrap::Options::new(COLUMNS)
        .initial_indent(head)
        .subsequent_indent(&indent)
        .break_words(false)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    let _written = writeln!(text, "{}", textwrap::fill(words, options));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_messages_wrap_with_a_hanging_indent() {
        let mut text = String::new();
        line(&mut text, "   60.000 s  ", &"word ".repeat(30));
        assert!(text.lines().all(|line| line.chars().count() <= COLUMNS));
        assert!(
            text.lines()
                .skip(1)
                .all(|line| line.starts_with("             word"))
        );
    }

    #[test]
    fn a_word_longer_than_a_line_stays_whole() {
        let mut text = String::new();
        line(&mut text, "  ", &"x".repeat(200));
        assert_eq!(text.lines().count(), 1);
    }
}
