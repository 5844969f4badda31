//! The side outputs of a headless run: the event trace, log files, the `/metrics` endpoint and the
//! `OpenMetrics` backfill.

use std::io::BufWriter;
use std::path::{Path, PathBuf};

use super::RunArgs;
use crate::app::{dashboard, refuse, unwritten, unwritten_to};
use crate::insight::observation::events::message::count;
use crate::logs::export::Export;
use crate::os::output::Stream;
use crate::os::{Content, Exit, open_output, print_error};
use crate::report::Format;
use crate::report::backfill::Backfill;
use crate::report::serve::Exporter;
use crate::report::trace::{FACTS_MAX, Filter, Trace};
use crate::session::Session;
use crate::sim::Advance;
use crate::sim::time::SimTime;

/// The requested outputs. Every failure is printed to standard error before it is returned.
pub(super) struct Outputs<'a> {
    exporter: Option<Exporter>,
    logs: Option<Export>,
    pub(super) backfill: Option<Backfill>,
    trace: Option<(&'a Path, Trace<BufWriter<Stream>>)>,
}

impl<'a> Outputs<'a> {
    /// Opens the outputs before the run, so that a bad path or address fails at once.
    pub(super) fn open(args: &'a RunArgs) -> Result<Self, Exit> {
        let trace = match args.trace.as_deref() {
            Some(path) => Some((path, open_trace(path, args)?)),
            None => None,
        };
        let exporter = dashboard::serve(args.serve_metrics)?;
        if let Some(exporter) = &exporter {
            print_error(&format!("serving metrics at {}", exporter.url()));
        }
        let backfill = (args.format() == Format::Openmetrics).then(Backfill::default);
        Ok(Self {
            exporter,
            logs: None,
            backfill,
            trace,
        })
    }

    /// Creates the log files of a run that has not begun.
    pub(super) fn begin_logs(
        &mut self,
        folder: &Path,
        session: &Session,
        inputs: &[PathBuf],
    ) -> Result<(), Exit> {
        let export = Export::create(folder, session.simulation(), inputs);
        self.logs = Some(export.map_err(unwritten)?);
        Ok(())
    }

    pub(super) fn end_logs(&mut self) -> Result<(), Exit> {
        let committed = self.logs.take().map_or(Ok(()), Export::commit);
        committed.map_err(unwritten)
    }

    /// [`Session::advance_to`], which also feeds every output.
    pub(super) fn advance(
        &mut self,
        session: &mut Session,
        target: SimTime,
        events_max: u64,
    ) -> Result<Advance, Exit> {
        let mut written = Ok(());
        let mut logged = Ok(());
        let target = self
            .backfill
            .as_ref()
            .map_or(target, |it| target.min(it.next_scrape()));
        let advance = session.advance_observing(target, events_max, &mut |session, batch| {
            if let (Some((_, trace)), Ok(())) = (&mut self.trace, &written) {
                written = trace.observe(batch, session);
            }
            if let (Some(logs), Ok(())) = (&mut self.logs, &logged) {
                logged = logs.observe(batch, session.simulation());
            }
        });
        logged.map_err(unwritten)?;
        if let Some((path, trace)) = &mut self.trace {
            let written = written.and_then(|()| trace.push_rule_events(session));
            let flushed = written.and_then(|()| trace.flush());
            flushed.map_err(|cause| unwritten_to(Some(path), &cause))?;
        }
        if let Some(exporter) = &self.exporter {
            exporter.publish(session);
        }
        if let Some(backfill) = &mut self.backfill {
            backfill.scrape_if_due(session);
        }
        Ok(advance)
    }

    /// Moves the trace file into place, after the last run.
    pub(super) fn commit(self) -> Result<(), Exit> {
        let Some((path, trace)) = self.trace else {
            return Ok(());
        };
        let omitted = trace.omitted();
        let stream = trace.finish().and_then(|out| Ok(out.into_inner()?));
        let stream = stream.map_err(|cause| unwritten_to(Some(path), &cause))?;
        stream.commit().map_err(unwritten)?;
        if 0 < omitted {
            print_error(&format!(
                "note: the trace reached its limit and omits {}\n\n\
                 raise --trace-limit, or filter with --trace-kind, --trace-entity, \
                 --trace-from and --trace-to",
                count(omitted, "event")
            ));
        }
        Ok(())
    }
}

fn open_trace(path: &Path, args: &RunArgs) -> Result<Trace<BufWriter<Stream>>, Exit> {
    let from = args
        .trace_from
        .map_or(SimTime::ZERO, |from| SimTime::ZERO + from);
    let to = SimTime::limit(args.trace_to);
    if to < from {
        return Err(refuse(format!(
            "error: --trace-to {to} is before --trace-from {from}: swap them"
        )));
    }
    let place = |path: &Path| {
        path.canonicalize()
            .or_else(|_new| std::path::absolute(path))
            .ok()
    };
    let mut others = args
        .output
        .iter()
        .chain(args.scenarios.iter().filter(|it| *it != Path::new("-")));
    if others.any(|other| place(other) == place(path)) {
        return Err(refuse(
            "error: --trace would overwrite the report or a scenario: choose another file",
        ));
    }
    let destination = open_output(Some(path), Content::JsonLines, [])?;
    let filter = Filter {
        kinds: args.trace_kind.clone(),
        entities: args.trace_entity.clone(),
        time: from..=to,
    };
    let limit = args.trace_limit.unwrap_or(FACTS_MAX);
    Ok(Trace::new(
        BufWriter::new(destination.stream()),
        filter,
        limit,
    ))
}
