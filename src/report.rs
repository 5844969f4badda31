//! The report of a finished run, and its output formats: text, JSON, `JUnit`, CSV and
//! `OpenMetrics`.
//!
//! There is one [`Report`] model, and one module per format. Invariants: no wall-clock values,
//! sorted keys, floats rounded to six decimals, and `null` for a missing value. Equal runs
//! therefore give identical bytes.

mod answer;
pub(crate) mod assessment;
pub(crate) mod backfill;
mod build;
mod check;
mod compared;
mod csv;
mod debrief;
mod diagnosis;
mod lesson;
mod problems;

mod fixes;
mod focus;
mod harms;
mod json;
pub(crate) mod junit;
mod latency;
mod model;
mod openmetrics;
mod outlook;
mod replays;
mod result;
pub(crate) mod seeds;
#[doc(hidden)]
pub mod serve;
pub(crate) mod served;
pub(crate) mod summary;
mod text;
pub(crate) mod timeline;
#[doc(hidden)]
pub mod trace;
mod warnings;

use crate::experiment::replay::Budget;
use crate::session::Session;
use backfill::Backfill;

pub use model::{
    ConsumerSummary, Expected, Fates, Happening, HotKey, KeyOnPartition, KeysSummary, Latencies,
    LedgerSummary, Measured, MetricSummary, OutOfOrder, PartitionSummary, ProducerSummary,
    RecordStory, Report, SeriesRow, SkewSummary, StoryStep, TopicSummary, Totals,
    TransactionSummary,
};
pub(crate) use model::{FORMAT, rounded};
pub(crate) use text::{Presentation, Verbosity, text_so_far};
pub use warnings::Warned;

/// The output format of a report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// Human-readable text.
    #[default]
    Text,
    /// Machine-readable JSON.
    Json,
    /// XML test results for CI.
    Junit,
    /// Metric samples as rows.
    Csv,
    /// Timestamped samples for Prometheus backfill.
    Openmetrics,
}

crate::os::contents!(
    Format: Text => Text, Json => Json, Junit => Junit, Csv => Csv, Openmetrics => Text
);

impl Format {
    /// Whether the format contains the sampled series.
    pub const fn shows_series(self) -> bool {
        matches!(self, Self::Csv | Self::Openmetrics)
    }
}

/// The result of one scenario of an invocation.
#[derive(Clone, Debug)]
pub(crate) enum Outcome {
    Ran(Box<Report>),
    /// `scenario` is its name or path, as given.
    Unloadable {
        scenario: String,
        problem: String,
    },
    /// It does not apply to the cluster of `--on`.
    Skipped {
        scenario: String,
        reason: String,
    },
}

impl Report {
    /// This report alone as a document.
    #[doc(hidden)]
    pub fn render(self, format: Format) -> String {
        render(
            &[Outcome::Ran(Box::new(self))],
            format,
            Presentation::default(),
        )
    }
}

/// Renders a finished session as `kdrill run --headless` does, with the answer, the diagnosis and
/// the replays that test them.
///
/// The `OpenMetrics` format has the sampled series. Under a naming profile other than kdrill's own,
/// the command adds scrapes that it takes during the run, and this function cannot.
pub fn render_session(session: &Session, format: Format) -> String {
    if format == Format::Openmetrics {
        let mut backfill = Backfill::default();
        backfill.begin(session);
        backfill.end(session);
        return backfill.text();
    }
    let budget = if format.shows_series() {
        Budget::NONE
    } else {
        Budget::default()
    };
    Report::tested(session, &session.run_summary(), budget, format).render(format)
}

/// Renders the outcomes of all scenarios of an invocation as one document.
pub(crate) fn render(outcomes: &[Outcome], format: Format, presentation: Presentation) -> String {
    match format {
        Format::Text => text::render(outcomes, presentation),
        Format::Json => json::render(outcomes),
        Format::Junit => junit::render(outcomes),
        Format::Csv => csv::render(outcomes),
        // Its samples are collected during the runs, and reports have none.
        Format::Openmetrics => Backfill::default().text(),
    }
}
