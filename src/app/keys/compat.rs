//! The released entry points of `kdrill keys`, kept for library users.

use std::io::{self, Read};

use super::pass::{Ended, literal_reader, pass_with};
use super::{Lines, Options, Placed, Request, Rows, Tally, execute};
use crate::os::Exit;

/// Maps the keys and writes the result.
pub fn run(request: &Request) -> Exit {
    run_as(request, None)
}

/// Like [`run`], with a value of `--input-format` instead of detection.
pub fn run_as(request: &Request, format: Option<&str>) -> Exit {
    let options = Options {
        input_format: format.map(str::to_owned),
        ..Options::default()
    };
    execute(request, &options).unwrap_or_else(|exit| exit)
}

/// Maps every line of `lines`, taken literally, to partitions. `input` is the name and size in
/// bytes.
pub fn pass<R: Read>(
    lines: &mut Lines<'_, R>,
    request: &Request,
    rows: &mut dyn Rows,
    input: (&str, Option<u64>),
) -> Ended {
    pass_with(&mut literal_reader(request), lines, request, rows, input)
}

/// A sink that counts keys without listing them.
pub struct NoRows;

impl Rows for NoRows {
    fn take(&mut self, placed: &Placed<'_>, tally: &mut Tally) -> io::Result<()> {
        tally.count(placed);
        Ok(())
    }
}
