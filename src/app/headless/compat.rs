//! The released entry points of headless runs, kept for library users.

use std::net::SocketAddr;

use super::{Exit, Request, RunOptions, execute};
use crate::report::serve::{BindError, Exporter};

/// Runs the requested scenarios and writes the report.
pub fn run(request: &Request) -> Exit {
    run_with(request, &RunOptions::default())
}

/// [`run`] with the options that [`Request`] cannot hold.
pub fn run_with(request: &Request, options: &RunOptions) -> Exit {
    execute(request, options).unwrap_or_else(|exit| exit)
}

impl RunOptions {
    /// Listens at `address`, and serves every run under these options' names and labels.
    pub fn serve(&self, address: SocketAddr) -> Result<Exporter, BindError> {
        let mut exporter = Exporter::bind(address)?;
        exporter.profile = self.monitor.naming.as_ref().and_then(|it| it.parse().ok());
        exporter.labels.clone_from(&self.monitor.labels);
        Ok(exporter)
    }
}
