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
mod csv;
mod details;
mod diagnosis;
mod exposition;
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
#[doc(hidden)]
pub mod trace;
mod warnings;

use crate::session::Session;
use crate::session::replay::Budget;
use backfill::Backfill;

pub(crate) use details::Details;
pub use model::{
    ConsumerSummary, Expected, Fates, Happening, Latencies, LedgerSummary, Measured, MetricSummary,
    PartitionSummary, ProducerSummary, RecordStory, Report, SeriesRow, StoryStep, Totals,
    TransactionSummary, Warned,
};
pub(crate) use model::{FORMAT, rounded};
pub(crate) use text::{Verbosity, text_so_far};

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

impl Format {
    /// Whether the format contains the sampled series.
    pub const fn shows_series(self) -> bool {
        matches!(self, Self::Csv | Self::Openmetrics)
    }
}

/// The result of one scenario of an invocation.
#[derive(Clone, Debug)]
pub enum Outcome {
    /// The scenario ran, with this report.
    Ran(Box<Report>),
    /// The scenario could not be loaded.
    Unloadable {
        /// The scenario's name or path, as given.
        scenario: String,
        /// The error message.
        problem: String,
    },
}

impl Outcome {
    /// Collects what `format` shows of a finished session.
    pub(crate) fn of(session: &Session, format: Format) -> Self {
        Self::Ran(Box::new(match format {
            Format::Csv => Report::with_series(session),
            Format::Text => Report::without_producer_metrics(session),
            _ => Report::of(session),
        }))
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
    let details = if format.shows_series() {
        Details::default()
    } else {
        Details::of(session, Budget::default())
    };
    let outcome = Outcome::of(session, format);
    render_detailed(&[outcome], &[details], format, Verbosity::Verbose)
}

/// Renders the outcomes of all scenarios of an invocation as one document. A [`Report`] has no
/// answer, diagnosis or replays; [`render_session`] includes them.
pub fn render(outcomes: &[Outcome], format: Format) -> String {
    render_detailed(outcomes, &[], format, Verbosity::Verbose)
}

/// `details` has one element for each outcome, or none at all.
pub(crate) fn render_detailed(
    outcomes: &[Outcome],
    details: &[Details],
    format: Format,
    verbosity: Verbosity,
) -> String {
    match format {
        Format::Text => text::render(outcomes, details, verbosity),
        Format::Json => json::render(outcomes, details),
        Format::Junit => junit::render(outcomes, details),
        Format::Csv => csv::render(outcomes),
        Format::Openmetrics => openmetrics::render(outcomes),
    }
}
