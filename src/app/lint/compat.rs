//! The released request type of `kdrill lint`, kept for library users. [`LintOptions`] replaces it.

use std::path::PathBuf;

use clap::{Args, Command, FromArgMatches};

use super::{Exit, LintOptions, explain, refuse};
use crate::app::import_options::ClientFileArgs;

/// The producer configuration to check, and the load to explain it for.
#[derive(Clone, Debug)]
pub struct Request {
    /// A configuration file.
    pub file: PathBuf,
    /// The client library: `java` or `librdkafka`.
    pub client: &'static str,
    /// The client's version; the latest by default.
    pub version: Option<String>,
    /// Records per second, above 0.
    pub rate: u64,
    /// The size of a record's value in bytes.
    pub value_bytes: u32,
    /// The number of partitions that the producer writes to.
    pub partitions: u32,
}

/// [`explain`] for a named client.
pub fn run(request: &Request) -> Exit {
    // Options that the request lacks keep their command-line defaults.
    let matches = LintOptions::augment_args(Command::new("lint")).get_matches_from(["lint", "-"]);
    let mut options = LintOptions::from_arg_matches(&matches).expect("only the file is required");
    options.client = match ClientFileArgs::of_client(request.client) {
        Ok(client) => client,
        Err(problem) => return refuse(problem),
    };
    options.client.version.clone_from(&request.version);
    options.file.clone_from(&request.file);
    options.rate = request.rate;
    options.value_bytes = request.value_bytes;
    options.partitions = request.partitions;
    explain(&options)
}

impl ClientFileArgs {
    /// For the released request types, which name the client as text.
    pub(crate) fn of_client(name: &str) -> Result<Self, String> {
        let client = clap::ValueEnum::from_str(name, true)
            .map_err(|_unknown| format!("error: unknown client `{name}`"))?;
        Ok(Self {
            client: Some(client),
            ..Self::default()
        })
    }
}
