//! What a run gives to other programs beside its report: what can be written.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use clap::Args;

use crate::command::units::duration;
use crate::insight::events::kind::FactKind;
use crate::sim::time::SimSpan;
use crate::text::strings::nearest;

/// What a run gives to other programs beside its report.
#[derive(Clone, Debug, Default, Args)]
pub struct OutputArgs {
    /// Answer Prometheus at /metrics of this address, such as 127.0.0.1:9464; port 0 takes a free
    /// one. A headless run then goes in real time, times --speed.
    #[arg(long, value_name = "ADDRESS", value_parser = address)]
    pub serve_metrics: Option<SocketAddr>,
    /// Write what happens as JSON lines, whole or not at all; with - they are printed instead of
    /// the report. Implies --headless.
    #[arg(long, value_name = "FILE")]
    pub trace: Option<PathBuf>,
    /// Trace only facts of these kinds, such as leader-changed,batch-failed.
    #[arg(long, value_name = "KIND", requires = "trace")]
    #[arg(value_delimiter = ',', value_parser = kind)]
    pub trace_kind: Vec<FactKind>,
    /// Trace only facts about one of these: producer.NAME, consumer.GROUP, broker.N, topic.T,
    /// topic.T.P, txn.ID.
    #[arg(long, value_name = "ENTITY", requires = "trace", value_delimiter = ',')]
    pub trace_entity: Vec<String>,
    /// Trace from this simulated time on.
    #[arg(long, value_name = "TIME", requires = "trace", value_parser = duration)]
    pub trace_from: Option<SimSpan>,
    /// Trace up to and including this simulated time.
    #[arg(long, value_name = "TIME", requires = "trace", value_parser = duration)]
    pub trace_to: Option<SimSpan>,
    /// Trace at most this many facts; 100000 by default.
    #[arg(long, value_name = "N", requires = "trace")]
    pub trace_limit: Option<u64>,
}

/// An address with a port; a port alone, or one of `localhost`, is on loopback.
fn address(text: &str) -> Result<SocketAddr, &'static str> {
    let port = text.strip_prefix("localhost:").unwrap_or(text);
    let local = port.parse().map(|port| (Ipv4Addr::LOCALHOST, port).into());
    local
        .or_else(|_no_port| text.parse())
        .map_err(|_neither| "write an IP address and a port, such as 127.0.0.1:9464")
}

fn kind(text: &str) -> Result<FactKind, String> {
    FactKind::from_name(text).ok_or_else(|| {
        let known: Vec<&str> = FactKind::ALL.iter().map(|kind| kind.name()).collect();
        match nearest(text, known.iter().copied()) {
            Some(near) => format!("no fact is of this kind; did you mean `{near}`?"),
            None => format!("the kinds of facts are {}", known.join(", ")),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_alone_is_not_open_to_the_network() {
        assert_eq!(address("9464").unwrap().to_string(), "127.0.0.1:9464");
        assert_eq!(address("localhost:9464"), address("127.0.0.1:9464"));
    }
}
