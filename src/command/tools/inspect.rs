//! The tools that look inside the cluster: what their flags ask for, and their lines.

pub(crate) mod flags;

use crate::sim::Simulation;
use crate::sim::command::{Command, DumpDepth, Inquiry, Inspection, LogPath};

use super::{dump_log, features, metadata_quorum};
use crate::command::grammar::{KafkaDumpLog, QuorumVerb};
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::CommandProblem;

/// A broker's `log.dirs` is this and its id.
pub(crate) const LOG_DIR: &str = "/tmp/kafka-logs-";

impl Resolver<'_> {
    pub(crate) fn kafka_dump_log(&self, tool: &KafkaDumpLog) -> Result<Command, CommandProblem> {
        let paths: Result<_, _> = tool.files.split(',').map(|it| self.log_path(it)).collect();
        let range = self.place.of(&tool.files);
        let paths = paths.map_err(|problem| CommandProblem { range, ..problem })?;
        let depth = match (tool.print_data_log, tool.deep_iteration) {
            (true, _) => DumpDepth::Data,
            (false, true) => DumpDepth::Records,
            (false, false) => DumpDepth::Batches,
        };
        let inspection = Inspection::DumpLog(paths, depth);
        Ok(Command::Inquire(Inquiry::Inspect(inspection)))
    }

    /// `[/tmp/kafka-logs-N/]TOPIC-N[/FILE]`; any other folder is taken to be the leader's.
    fn log_path(&self, path: &str) -> Result<LogPath, CommandProblem> {
        let mut parts = path.trim_end_matches('/').rsplit('/').peekable();
        let file = parts.next_if(|last| path.contains('/') && !last.contains('-'));
        let offset_of = |file: &str| {
            let offset = file.strip_suffix(".log").and_then(|name| name.parse().ok());
            offset.ok_or_else(|| {
                CommandProblem::new(format!("`{file}` is no segment of a log"), 0..0)
                    .hint("it can be 00000000000000000000.log, or *.log for all")
            })
        };
        let base_offset = file
            .filter(|it| *it != "*.log")
            .map(offset_of)
            .transpose()?;
        let partition = self.partition(parts.next().unwrap_or(path))?;
        let disk = path.strip_prefix(LOG_DIR).and_then(|it| it.split_once('/'));
        let broker = disk.map(|(id, _)| self.broker(id)).transpose()?;
        Ok(LogPath {
            broker,
            partition,
            base_offset,
        })
    }

    pub(crate) fn kafka_metadata_quorum(
        &self,
        verb: &QuorumVerb,
    ) -> Result<Command, CommandProblem> {
        let QuorumVerb::Describe {
            status,
            replication,
        } = *verb;
        if status == replication {
            let message = if status {
                "Only one of --status or --replication should be specified with describe sub-command"
            } else {
                "One of --status or --replication must be specified with describe sub-command"
            };
            return Err(CommandProblem::new(message, self.place.end..self.place.end));
        }
        Ok(Command::Inquire(Inquiry::Inspect(if status {
            Inspection::QuorumStatus
        } else {
            Inspection::QuorumReplication
        })))
    }
}

/// The line that asks for it.
pub(crate) fn line(inspection: &Inspection, names: &Names) -> String {
    match inspection {
        Inspection::DumpLog(paths, depth) => {
            let paths: Vec<_> = paths.iter().map(|path| written(path, names)).collect();
            let flag = match depth {
                DumpDepth::Batches => "",
                DumpDepth::Records => " --deep-iteration",
                DumpDepth::Data => " --print-data-log",
            };
            format!("kafka-dump-log.sh --files {}{flag}", paths.join(","))
        }
        Inspection::QuorumStatus => "kafka-metadata-quorum.sh describe --status".to_owned(),
        Inspection::QuorumReplication => {
            "kafka-metadata-quorum.sh describe --replication".to_owned()
        }
        Inspection::Features => "kafka-features.sh describe".to_owned(),
    }
}

/// A path as it is typed and printed.
pub(crate) fn written(path: &LogPath, names: &Names) -> String {
    let disk = path.broker.map_or(".".to_owned(), |it| {
        format!("{LOG_DIR}{}", names.broker_name(it))
    });
    let file = path
        .base_offset
        .map_or("*".to_owned(), |it| format!("{it:020}"));
    format!("{disk}/{}/{file}.log", names.partition_name(path.partition))
}

/// What the tool prints, or why it fails.
pub(crate) fn answer(inspection: &Inspection, simulation: &Simulation) -> Result<String, String> {
    match inspection {
        Inspection::DumpLog(paths, depth) => paths
            .iter()
            .map(|path| dump_log::dump(path, *depth, simulation))
            .collect(),
        Inspection::QuorumStatus => Ok(metadata_quorum::status(&simulation.quorum()?, simulation)),
        Inspection::QuorumReplication => Ok(metadata_quorum::replication(
            &simulation.quorum()?,
            simulation,
        )),
        Inspection::Features => Ok(features::describe(
            simulation.config(),
            simulation.quorum()?.high_watermark,
        )),
    }
}
