//! Runs `kdrill keys`: opens the input and output, and passes each mapped key to the writer of the
//! chosen format.

use std::io::{self, BufWriter, Read};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::block::KEYS_MAX;
use super::csv_rows::CsvRows;
use super::input::{self, Input};
use super::json_rows::JsonRows;
use super::lines::Lines;
use super::pass::{Ended, pass_arguments, pass_lines};
use super::place::Placed;
use super::tally::Tally;
use super::text::TextRows;
use super::{Format, KeysArgs};
use crate::app::{refuse, unwritten_to};
use crate::import::keys::{HEAD_BYTES, KeyReader};
use crate::insight::observation::events::message;
use crate::os::output::{Stream, Tap};
use crate::os::{Exit, open_output, paint_for, print_error};
use crate::text::number::count;

/// The size of the output buffer.
const WRITE_BYTES: usize = 256 * 1024;

/// The writer of each output format.
enum Listed {
    Text(TextRows, BufWriter<Stream>),
    Csv(Box<CsvRows<BufWriter<Stream>>>),
    Json(JsonRows<BufWriter<Stream>>),
}

/// The output, and the number of keys that may still be listed.
pub(super) struct Rows {
    listed: Listed,
    left: u64,
    tap: Tap,
}

/// Maps the keys and writes the result.
pub(super) fn write(args: &KeysArgs) -> Result<Exit, Exit> {
    let interrupted = Arc::new(AtomicBool::new(false));
    if args.output.is_some() {
        // A half-written file must be removed; a second Ctrl+C exits without waiting for that.
        let code = i32::from(Exit::Interrupted.code());
        let flag = Arc::clone(&interrupted);
        let signal = signal_hook::consts::SIGINT;
        let _second = signal_hook::flag::register_conditional_shutdown(signal, code, flag);
        let _first = signal_hook::flag::register(signal, Arc::clone(&interrupted));
    }
    let input = args.file().map(input::open).transpose();
    let input = input.map_err(|why| refuse(format!("error: {why}")))?;
    let file = args.file().map(Path::to_owned);
    let output = args.output.as_deref();
    let stream = open_output(output, args.format(), &file)?.stream();
    let mut rows = Rows::new(stream, args).map_err(|it| unwritten_to(output, &it))?;
    let ended = match input {
        Some(input) => read(input, args, &mut rows, &interrupted),
        None => pass_arguments(args, &mut rows),
    };
    if !matches!(ended, Ended::Whole(_)) {
        // Discards the buffered output too.
        rows.tap.close();
    }
    match ended {
        Ended::Whole(tally) => {
            rows.finish(args, &tally)
                .map_err(|it| unwritten_to(output, &it))?;
            let doubt = doubt(&tally).filter(|_| args.input_format.is_none());
            for note in doubt.into_iter().chain(note(args, &tally)) {
                print_error(&format!("note: {note}"));
            }
            Ok(Exit::Held)
        }
        Ended::Unfit(problems) => Err(refuse(problems.text())),
        Ended::Unread(error) => Err(refuse(format!(
            "error: the keys could not be read: {error}"
        ))),
        Ended::Unwritten(error) => Err(unwritten_to(output, &error)),
        Ended::Interrupted => Err(Exit::Interrupted),
    }
}

/// A list of counts has each key once, so the numbers of a list with repeats may be values.
fn doubt(tally: &Tally) -> Option<String> {
    let has_counts = !tally.is_estimate && tally.all.records != tally.all.keys + tally.repeats;
    (has_counts && tally.repeats > 0).then(|| {
        "keys repeat, and their numbers were added up as record counts. If those are the \
         records' values, remove them or use --input-format console"
            .to_owned()
    })
}

/// How the keys of the result differ from the lines of the input.
fn note(args: &KeysArgs, tally: &Tally) -> Option<String> {
    if tally.all.keys == 0 {
        let advice = "give them as arguments, with --file, or on standard input";
        return Some(format!("no keys were read; {advice}"));
    }
    if tally.is_estimate {
        return Some(format!(
            "equal keys are merged exactly up to {} different keys or 64 MiB. This input has \
             more, so the numbers of keys are estimates within about 2%, and a key can have \
             several rows. The records per partition are exact",
            count(KEYS_MAX as u64)
        ));
    }

    // A program might pair these rows with its lines.
    let has_rows = args.format() != Format::Text && args.listed_max() > 0;
    (has_rows && tally.repeats > 0).then(|| {
        let lines = message::count(tally.repeats, "repeated line");
        format!("equal keys share a row, so there is none for {lines}")
    })
}

fn read(mut input: Input, args: &KeysArgs, rows: &mut Rows, interrupted: &AtomicBool) -> Ended {
    let mut head = Vec::new();
    if let Err(error) = input
        .reader
        .by_ref()
        .take(HEAD_BYTES as u64)
        .read_to_end(&mut head)
    {
        return Ended::Unread(error);
    }
    let format = args.input_format.as_deref();
    let mut reader = KeyReader::lines(args.separator, args.null_marker.as_deref()).detect(
        format,
        &input.name,
        &head,
    );

    if !head.contains(&b'\n') && head.trim_ascii().contains(&b'\r') {
        return Ended::Unread(io::Error::other(
            "lines end with CR alone; save the file with LF or CRLF",
        ));
    }
    let mut lines = Lines::new(head.chain(input.reader), interrupted);
    let ended = pass_lines(
        &mut reader,
        &mut lines,
        args,
        rows,
        (&input.name, input.bytes),
    );
    for note in reader.notes() {
        print_error(&format!("note: {}: {note}", input.name));
    }
    ended
}

impl Rows {
    fn new(stream: Stream, args: &KeysArgs) -> io::Result<Self> {
        let tap = stream.tap();
        let output = BufWriter::with_capacity(WRITE_BYTES, stream);
        let partitions = args.partitions;
        let grow = args.grow;
        let listed = match args.format() {
            Format::Text => Listed::Text(TextRows::default(), output),
            Format::Json => Listed::Json(JsonRows::new(output, args)?),
            Format::Csv => {
                let columns: &[&str] = match args.listed_max() {
                    // Partitions are listed, keys are not.
                    0 => &["partition"],
                    _ => &["key", "count"],
                };
                Listed::Csv(Box::new(CsvRows::new(output, partitions, grow, columns)?))
            }
        };
        Ok(Self {
            listed,
            left: args.listed_max(),
            tap,
        })
    }

    fn finish(self, args: &KeysArgs, tally: &Tally) -> io::Result<()> {
        let output = match self.listed {
            Listed::Text(rows, mut output) => {
                let paint = match args.output {
                    None => paint_for(&io::stdout()),
                    Some(_) => crate::scenario::Paint::Plain,
                };
                io::Write::write_all(&mut output, rows.text(args, tally, paint).as_bytes())?;
                output
            }
            Listed::Json(rows) => rows.finish(args, tally)?,
            Listed::Csv(mut rows) => {
                if args.listed_max() == 0 {
                    rows.partitions(tally)?;
                }
                rows.finish()?
            }
        };
        let mut stream = output
            .into_inner()
            .map_err(io::IntoInnerError::into_error)?;
        io::Write::flush(&mut stream)?;
        stream.commit().map_err(|error| error.cause)
    }

    /// Lists a key, and counts it in `tally`.
    pub(super) fn take(&mut self, placed: &Placed<'_>, tally: &mut Tally) -> io::Result<()> {
        tally.count(placed);
        if self.left == 0 {
            return Ok(());
        }
        self.left -= 1;
        match &mut self.listed {
            Listed::Text(rows, _) => {
                rows.key(placed);
                Ok(())
            }
            Listed::Csv(rows) => rows.key(placed),
            Listed::Json(rows) => rows.key(placed),
        }
    }

    /// Whether the output's reader has gone, as with a closed pipe.
    pub(super) fn is_unread(&self) -> bool {
        self.tap.is_closed()
    }
}
