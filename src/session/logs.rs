//! The `logs` prompt command: lists the simulated brokers and clients, or prints their log lines.

use super::Session;
use crate::command::logs::{LogsCommand, NO_LINES, OMITTED};
use crate::logs::{self, Line, Logs};
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::config::Peer;
use crate::sim::fact::log_event::Process;
use crate::text::strings::append;

/// The command prints at most this many lines, the newest, and about as many lines of settings.
const LINES_MAX: usize = 5_000;

impl Session {
    pub(crate) const fn logs(&self) -> &Logs {
        &self.logs
    }

    pub(crate) fn record_logs_read(&mut self, source: Peer) {
        let line = format!("logs {}", self.names.peer_name(source));
        self.record_read(&line, Meaning::read(Verb::Logs).on([source]));
    }

    pub(crate) fn read_logs(&mut self, command: &LogsCommand) -> String {
        let Some(source) = command.source else {
            return command
                .greps
                .iter()
                .fold(self.log_sources(), |text, it| it.filter(&text));
        };
        let (lines, is_cut) = self.log_lines(source, command);
        let notes = [(is_cut, OMITTED), (lines.is_empty(), NO_LINES)];
        let notes = notes.iter().filter(|it| it.0).map(|it| it.1.to_owned());
        let lines = notes.chain(lines.iter().map(Line::labelled));
        lines.map(|it| it + "\n").collect()
    }

    /// The selected lines, oldest first, and whether older ones are omitted.
    pub(super) fn log_lines(&mut self, source: Peer, command: &LogsCommand) -> (Vec<Line>, bool) {
        // The shell reports an interruption.
        let _stopped = self.focus_on(&[source]);
        self.record_logs_read(source);
        let entries = self.logs.newest_first(source, self.now(), &self.simulation);
        let passes = |line: &Line| command.greps.iter().all(|it| it.passes(&line.labelled()));
        let mut processes = logs::processes(self.simulation.config(), source);
        let mut is_cut = command.tail.is_none() && processes.any(|it| self.logs.counts(it).1 > 0);
        let mut unread = command.tail.unwrap_or(usize::MAX);
        // Settings are counted separately, so that many starts do not displace everything else.
        let mut lines = Vec::new();
        let mut settings = 0;
        for line in entries.flat_map(|lines| lines.into_iter().rev()) {
            let is_full = lines.len() - settings >= LINES_MAX;
            is_cut |= is_full && unread > 0;
            if unread == 0 || is_full && (settings > 0 || source == Peer::Any) {
                break;
            }
            // A client's latest settings are printed however much it has logged since.
            if is_full && line.settings_of.is_none() {
                continue;
            }
            let whole = if settings < LINES_MAX {
                line.with_settings(&self.simulation)
            } else {
                is_cut |= line.settings_of.is_some();
                vec![line]
            };
            for (index, line) in whole.into_iter().enumerate().rev().take(unread) {
                unread -= 1;
                if passes(&line) {
                    settings += usize::from(index > 0);
                    lines.push(line);
                }
            }
        }
        lines.reverse();
        (lines, is_cut)
    }

    fn log_sources(&self) -> String {
        let config = self.simulation.config();
        let processes = logs::processes(config, Peer::Any);
        let rows: Vec<_> = processes.map(|it| (logs::name(config, it), it)).collect();
        let width = rows
            .iter()
            .map(|(name, _)| name.chars().count())
            .max()
            .unwrap_or(0);
        let mut text = format!("{:width$}  {:19}  ENTRIES\n", "NAME", "KIND");
        for (name, process) in rows {
            let kind = match process {
                Process::Controller => "active controller",
                Process::Broker(_) => "broker",
                Process::Producer(it) if config.producers[it.index()].client.java().is_some() => {
                    "Java producer"
                }
                Process::Producer(_) => "librdkafka producer",
                Process::Consumer(_) => "Java consumer",
            };
            let (kept, dropped) = self.logs.counts(process);
            let entries = process
                .is_exact(&self.simulation)
                .then(|| (kept as u64 + dropped).to_string());
            let entries = entries.as_deref().unwrap_or("not simulated");
            append(
                &mut text,
                format_args!("{name:width$}  {kind:19}  {entries}\n"),
            );
        }
        text
    }
}

#[cfg(test)]
mod tests;
