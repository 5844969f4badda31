//! Simulates `kafka-dump-log.sh` (`DumpLogSegments`): prints a replica's log segments, even if its
//! broker is down.
//!
//! Simplifications: a batch whose records are not stored shows its append time; `crc` covers only
//! the header; generated values have a size but no content. Omissions are noted in `# kdrill:`
//! lines.

use crate::kafka::settings::{CompressionType, TimestampType};
use crate::sim::Simulation;
use crate::sim::command::{DumpDepth, Inspection, LogPath};
use crate::sim::ids::PartitionIndex;
use crate::sim::simulation::files::{Content, LogBatch, SegmentFile};
use crate::sim::time::SimTime;

use super::query::Query;
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::text::strings::{append, escaped};

/// Only about this many final lines of a replica's dump are shown; a batch is never split.
const LINES_MAX: usize = 2_000;
const FOLDED: &str = "# kdrill: earlier batches are not stored; history = \"batches\" keeps them\n";
const NO_RECORDS: &str = "# kdrill: records are not stored; history = \"records\" keeps them\n";
const CLEANED: &str = "# kdrill: compacted segments are not shown\n";

pub(crate) use crate::sim::simulation::health::{LOG_DIR, in_log_dir};

/// Flags of `DumpLogSegments`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaDumpLog {
    /// Segments, such as `/var/lib/kafka/kafka-logs-1/events-0/*.log`; `events-0` is the leader's
    /// whole log
    #[arg(long, value_name = "FILE,…")]
    files: String,
    /// Also show each record
    #[arg(long)]
    deep_iteration: bool,
    /// Show records with their keys and values
    #[arg(long)]
    print_data_log: bool,
}

impl Resolver<'_> {
    pub(super) fn kafka_dump_log(&self, tool: &KafkaDumpLog) -> Result<DumpLog, Problem> {
        let paths: Result<_, _> = tool.files.split(',').map(|it| self.log_path(it)).collect();
        let paths = paths.map_err(|mut problem| {
            problem.range = self.place.of(&tool.files);
            problem
        })?;
        let depth = match (tool.print_data_log, tool.deep_iteration) {
            (true, _) => DumpDepth::Data,
            (false, true) => DumpDepth::Records,
            (false, false) => DumpDepth::Batches,
        };
        Ok(DumpLog { paths, depth })
    }

    /// Parses `[LOG_DIR/]TOPIC-N[/FILE]`; any other directory means the leader's replica.
    fn log_path(&self, path: &str) -> Result<LogPath, Problem> {
        let mut parts = path.trim_end_matches('/').rsplit('/').peekable();
        let file = parts.next_if(|last| path.contains('/') && !last.contains('-'));
        let offset_of = |file: &str| {
            let offset = file.strip_suffix(".log").and_then(|name| name.parse().ok());
            offset.ok_or_else(|| {
                Problem::unsupported(format!("`{file}` is not a log segment"), 0..0)
                    .hint("expected a name such as 00000000000000000000.log, or *.log")
            })
        };
        let base_offset = file
            .filter(|it| *it != "*.log")
            .map(offset_of)
            .transpose()?;
        let partition = self.partition(parts.next().unwrap_or(path))?;
        let disk = in_log_dir(path).and_then(|it| it.split_once('/'));
        let broker = disk.map(|(id, _)| self.broker(id)).transpose()?;
        Ok(LogPath {
            broker,
            partition,
            base_offset,
        })
    }
}

pub(super) struct DumpLog {
    pub(super) paths: Vec<LogPath>,
    pub(super) depth: DumpDepth,
}

impl Query for DumpLog {
    fn line(&self, names: &Names) -> String {
        let paths: Vec<_> = self.paths.iter().map(|path| written(path, names)).collect();
        let flag = match self.depth {
            DumpDepth::Batches => "",
            DumpDepth::Records => " --deep-iteration",
            DumpDepth::Data => " --print-data-log",
        };
        format!("kafka-dump-log.sh --files {}{flag}", paths.join(","))
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let mut reply = Reply::default();
        for path in &self.paths {
            dump(path, self.depth, simulation, &mut reply)?;
        }
        Ok(reply)
    }

    fn inspection(&self) -> Option<Inspection> {
        Some(Inspection::DumpLog(self.paths.clone(), self.depth))
    }
}

/// A path as it is typed and printed.
fn written(path: &LogPath, names: &Names) -> String {
    let disk = path.broker.map_or(".".to_owned(), |it| {
        format!("{LOG_DIR}{}", names.broker_name(it))
    });
    let file = path
        .base_offset
        .map_or("*".to_owned(), |it| format!("{it:020}"));
    format!("{disk}/{}/{file}.log", names.partition_name(path.partition))
}

/// Prints the segment files that a path names; fails if there are none.
fn dump(
    path: &LogPath,
    depth: DumpDepth,
    simulation: &Simulation,
    reply: &mut Reply,
) -> Result<(), String> {
    let names = Names::of(simulation.config());
    let missing = || {
        format!(
            "java.nio.file.NoSuchFileException: {}",
            written(path, &names)
        )
    };
    let index = simulation
        .find_partition(path.partition)
        .ok_or_else(missing)?;
    let view = simulation.partition_state(index);
    let broker = path
        .broker
        .or(view.leader)
        .or(view.replicas.first().copied());
    let mut files = simulation.segment_files(index, broker.ok_or_else(missing)?);
    files.retain(|file| path.base_offset.is_none_or(|it| it == file.base_offset));
    let first = files.first().ok_or_else(missing)?;
    if path.base_offset.is_none() && view.log_start_offset < first.base_offset {
        reply.stderr += CLEANED;
    }
    let dump = Dump {
        simulation,
        index,
        depth,
    };
    let from = dump.first_shown(&files);
    for file in &files {
        let offset = file.base_offset;
        let path = LogPath {
            broker,
            base_offset: Some(offset),
            ..*path
        };
        let path = written(&path, &names);
        reply.print(&format!("Dumping {path}\nLog starting offset: {offset}\n"));
        dump.file(file, from, reply);
    }
    if depth != DumpDepth::Batches && !simulation.remembers_records(view.topic) {
        reply.stderr += NO_RECORDS;
    }
    Ok(())
}

/// A dump of one partition at the requested level of detail.
struct Dump<'a> {
    simulation: &'a Simulation,
    index: PartitionIndex,
    depth: DumpDepth,
}

impl Dump<'_> {
    /// The offset of the first batch to show, so that about [`LINES_MAX`] lines follow.
    fn first_shown(&self, files: &[SegmentFile]) -> u64 {
        let mut lines = 0;
        let mut batches = files.iter().flat_map(|file| &file.batches).rev();
        let first = batches.find(|batch| {
            lines += 1 + self.records(batch).len();
            lines >= LINES_MAX
        });
        first.map_or(0, |batch| batch.base_offset)
    }

    fn file(&self, file: &SegmentFile, from: u64, reply: &mut Reply) {
        if file.folded_bytes > 0 {
            reply.stderr += FOLDED;
        }
        let cut = file.batches.partition_point(|it| it.base_offset < from);
        if cut > 0 {
            append(
                &mut reply.stderr,
                format_args!("# kdrill: {cut} earlier batches omitted\n"),
            );
        }
        let mut position = file.folded_bytes;
        for batch in &file.batches {
            if from <= batch.base_offset {
                reply.print(&self.header(batch, position));
                reply.stdout.extend(self.records(batch));
            }
            position += u64::from(batch.bytes);
        }
    }

    fn header(&self, batch: &LogBatch, position: u64) -> String {
        let stamp = batch.stamp;
        let last = batch.records.saturating_sub(1);
        let is_control = matches!(stamp.content, Content::Marker(..));
        let head = format!(
            "baseOffset: {} lastOffset: {} count: {} baseSequence: {} lastSequence: {} \
             producerId: {} producerEpoch: {} partitionLeaderEpoch: {} isTransactional: {} \
             isControl: {is_control} deleteHorizonMs: OptionalLong.empty",
            batch.base_offset,
            batch.base_offset + u64::from(last),
            batch.records,
            stamp.base_sequence,
            sequence(batch, last),
            stamp.producer_id,
            stamp.epoch,
            batch.leader_epoch,
            stamp.content != Content::Plain
        );
        let youngest = self.simulation.stored_record(self.index, batch, last);
        let codec = if is_control {
            CompressionType::None
        } else {
            batch.codec
        };
        format!(
            "{head} position: {position} {} size: {} magic: 2 compresscodec: {} crc: {} \
             isvalid: true\n",
            self.time(batch, youngest.map(|it| it.created)),
            batch.bytes,
            codec.name(),
            crc32fast::hash(head.as_bytes())
        )
    }

    /// One line per record of a batch, if records were requested and are stored.
    fn records(&self, batch: &LogBatch) -> Vec<String> {
        match (self.depth, batch.stamp.content) {
            (DumpDepth::Batches, _) => Vec::new(),
            (_, Content::Marker(result, epoch)) => vec![format!(
                "| offset: {} {} keySize: 4 valueSize: 6 sequence: -1 headerKeys: [] \
                 endTxnMarker: {} coordinatorEpoch: {epoch}\n",
                batch.base_offset,
                self.time(batch, None),
                result.name()
            )],
            _ => (0..batch.records)
                .filter_map(|place| self.record(batch, place))
                .collect(),
        }
    }

    fn record(&self, batch: &LogBatch, place: u32) -> Option<String> {
        let record = self.simulation.stored_record(self.index, batch, place)?;
        let mut line = format!(
            "| offset: {} {} keySize: {} valueSize: {} sequence: {} headerKeys: []",
            batch.base_offset + u64::from(place),
            self.time(batch, Some(record.created)),
            record.key.map_or(-1, |key| key.len() as i64),
            record.value_bytes.map_or(-1, i64::from),
            sequence(batch, place)
        );
        if self.depth == DumpDepth::Data {
            let shown = |bytes| escaped(&String::from_utf8_lossy(bytes));
            let size = record.value_bytes.map(|bytes| format!("<{bytes} bytes>"));
            let value = record.value.map(shown).or(size);
            line.extend(record.key.map(|key| format!(" key: {}", shown(key))));
            line.extend(value.map(|value| format!(" payload: {value}")));
        }
        Some(line + "\n")
    }

    fn time(&self, batch: &LogBatch, created: Option<SimTime>) -> String {
        let settings = self.simulation.topic_settings(self.index.name().topic);
        let (clock, at) = match settings.map(|it| it.timestamp_type) {
            Some(TimestampType::LogAppendTime) => ("LogAppendTime", batch.appended),
            _ => ("CreateTime", created.unwrap_or(batch.appended)),
        };
        format!("{clock}: {}", self.simulation.epoch_ms(at))
    }
}

/// The sequence number of the record at index `place`; it wraps to 0 after `i32::MAX`.
fn sequence(batch: &LogBatch, place: u32) -> i32 {
    match batch.stamp.base_sequence {
        ..0 => -1,
        base => base.wrapping_add_unsigned(place) & i32::MAX,
    }
}
