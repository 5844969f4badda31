//! The released entry points of `kdrill record`, kept for library users.

use super::{Exit, Options, Request, execute};

/// Records a GIF if the output is named `*.gif`, and an asciicast otherwise.
pub fn run(request: &Request) -> Exit {
    run_with(request, &Options::default())
}

/// [`run`] with further options.
pub fn run_with(request: &Request, options: &Options) -> Exit {
    execute(request, options).unwrap_or_else(|exit| exit)
}
