//! The released request, which [`NewOptions`] replaces.

use std::path::PathBuf;

use super::{Exit, NewOptions, generate, refuse};
use crate::app::import_options::ClientFileArgs;

/// What the new scenario is made of.
#[derive(Clone, Debug)]
pub struct Request {
    /// A client's configuration file (`--properties`).
    pub properties: Option<PathBuf>,
    /// Whose configuration it is: `java` or `librdkafka`.
    pub client: &'static str,
    /// What `kafka-topics.sh --describe` printed (`--describe`).
    pub describe: Option<PathBuf>,
    /// Where it goes; `None` is standard output.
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
