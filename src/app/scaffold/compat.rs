//! The released request type of `kdrill new`, kept for library users. [`NewOptions`] replaces it.

use std::path::PathBuf;

use super::{Exit, NewOptions, generate, refuse};
use crate::app::import_options::ClientFileArgs;

/// The inputs and output of `kdrill new`.
#[derive(Clone, Debug)]
pub struct Request {
    /// A client's configuration file (`--properties`).
    pub properties: Option<PathBuf>,
    /// The client library: `java` or `librdkafka`.
    pub client: &'static str,
    /// A file with the output of `kafka-topics.sh --describe` (`--describe`).
    pub describe: Option<PathBuf>,
    /// The output file; `None` is standard output.
    pub output: Option<PathBuf>,
}

/// [`generate`] for at most one file of each kind.
pub fn run(request: &Request) -> Exit {
    match ClientFileArgs::of_client(request.client) {
        Ok(client) => generate(&NewOptions {
            properties: Vec::from_iter(request.properties.clone()),
            client,
            describe: Vec::from_iter(request.describe.clone()),
            output: request.output.clone(),
            ..NewOptions::default()
        }),
        Err(problem) => refuse(problem),
    }
}
