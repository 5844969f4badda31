//! Command-line options of `kdrill run` for the event trace, the metrics endpoint, logs and metric
//! names.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Args;

use crate::app::options::address;
use crate::app::options::monitor::MonitorOptions;
use crate::app::placement::ClusterOptions;
use crate::command::units::duration;
use crate::insight::observation::events::kind::FactKind;
use crate::report::Verbosity;
use crate::report::summary::Style;
use crate::session::replay::Budget;
use crate::sim::time::SimSpan;
use crate::text::strings::nearest;

/// Metrics endpoint and trace options.
#[derive(Clone, Debug, Default, Args)]
pub struct OutputArgs {
    /// Serve Prometheus metrics at ADDRESS/metrics and service discovery at ADDRESS/targets, such
    /// as 127.0.0.1:9464; port 0 picks a free port. Headless runs then follow real time, scaled
    /// by --speed.
    #[arg(long, value_name = "ADDRESS", value_parser = address)]
    pub serve_metrics: Option<SocketAddr>,
    /// Write events to FILE atomically as JSON lines; - prints them instead of the report. Implies
    /// --headless.
    #[arg(long, value_name = "FILE")]
    pub trace: Option<PathBuf>,
    /// Trace only these event kinds, such as leader-changed,batch-failed.
    #[arg(long, value_name = "KIND", requires = "trace")]
    #[arg(value_delimiter = ',', value_parser = kind)]
    pub trace_kind: Vec<FactKind>,
    /// Trace only these entities: producer.NAME, consumer.GROUP, broker.N, topic.T, topic.T.P,
    /// txn.ID.
    #[arg(long, value_name = "ENTITY", requires = "trace", value_delimiter = ',')]
    pub trace_entity: Vec<String>,
    /// Start the trace at this simulated time.
    #[arg(long, value_name = "TIME", requires = "trace", value_parser = duration)]
    pub trace_from: Option<SimSpan>,
    /// Trace up to and including this simulated time.
    #[arg(long, value_name = "TIME", requires = "trace", value_parser = duration)]
    pub trace_to: Option<SimSpan>,
    /// Maximum number of events to trace; 100000 by default.
    #[arg(long, value_name = "N", requires = "trace")]
    pub trace_limit: Option<u64>,
}

// clap would use a doc comment as the description of the command.
#[cfg_attr(
    doc,
    doc = "The options of `kdrill run` that the released types cannot hold."
)]
#[derive(Clone, Debug, Default, Args)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct RunOptions {
    /// Rule files and metric naming.
    #[command(flatten)]
    pub monitor: MonitorOptions,
    /// Write the log of each broker and client to a file in FOLDER. Implies --headless.
    #[arg(long, value_name = "FOLDER")]
    pub logs: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) cluster: ClusterOptions,
    /// Engine events for the replays that test a report's causes and fixes: a number such as 50M,
    /// 0 or unlimited. By default, a run of up to 12M events is tested. Implies --headless.
    #[arg(long, value_name = "EVENTS")]
    pub(crate) replay_budget: Option<Budget>,
    /// Run N seeds, starting with --seed or the scenario's, and fail if any of them fails. The
    /// report describes the first that does. Implies --headless.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    #[arg(conflicts_with = "serve_metrics")]
    pub(crate) seeds: Option<u32>,
    /// Also fail if the report has a caveat. Implies --headless.
    #[arg(long = "strict")]
    pub(crate) is_strict: bool,
    /// Print only the summary and the answer, as on a terminal. Implies --headless.
    #[arg(long, short = 'q', conflicts_with = "verbose")]
    brief: bool,
    /// Print the details after the answer, as in a pipe or file. Implies --headless.
    #[arg(long, short = 'v')]
    verbose: bool,
    #[arg(skip)]
    pub(crate) style: Style,
}

impl RunOptions {
    /// Whether an option asks for a report instead of the dashboard.
    pub(crate) fn wants_report(&self) -> bool {
        self.logs.is_some()
            || self.replay_budget.is_some()
            || self.seeds.is_some()
            || self.is_strict
            || self.verbosity().is_some()
    }

    /// `None` if the destination decides.
    pub(crate) fn verbosity(&self) -> Option<Verbosity> {
        let verbose = self.verbose.then_some(Verbosity::Verbose);
        verbose.or(self.brief.then_some(Verbosity::Brief))
    }
}

fn kind(text: &str) -> Result<FactKind, String> {
    FactKind::from_name(text).ok_or_else(|| {
        let known: Vec<&str> = FactKind::all().map(FactKind::name).collect();
        match nearest(text, known.iter().copied()) {
            Some(near) => format!("unknown event kind; did you mean `{near}`?"),
            None => format!("unknown event kind; expected one of {}", known.join(", ")),
        }
    })
}
