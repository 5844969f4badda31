//! `df`, `du` and `iostat` for a broker's log directory.

use super::{row, table};
use crate::command::tools::dump_log::LOG_DIR;
use crate::compact::Sort;
use crate::shell::expand;
use crate::shell::files::base_name;
use crate::shell::machine::{Machine, Status};
use crate::shell::options::Options;
use crate::sim::config::Peer;
use crate::sim::ids::BrokerIndex;
use crate::sim::operation::Verb;
use crate::text::strings::append;

const DEVICE: &str = "sdb";
/// The free space that is shown for a disk without `disk-size`.
const UNLIMITED_BYTES: u64 = 1 << 40;
/// The throughput against which the utilization of a disk without a limit is shown.
const UNLIMITED_RATE: f64 = 1e9;

/// A size in the unit that the options ask for, rounded up.
fn size(bytes: u64, options: &Options) -> String {
    if !options.has("h") && !options.has("H") {
        return bytes
            .div_ceil(if options.has("m") { 1 << 20 } else { 1 << 10 })
            .to_string();
    }
    let base = if options.has("H") { 1000.0 } else { 1024.0 };
    let (mut value, mut unit) = (bytes as f64, "");
    for next in ["K", "M", "G", "T", "P", "E"] {
        if value >= base {
            (value, unit) = (value / base, next);
        }
    }
    if value <= 9.9 && !unit.is_empty() {
        format!("{:.1}{unit}", (value * 10.0).ceil() / 10.0)
    } else {
        format!("{}{unit}", value.ceil())
    }
}

impl Machine<'_> {
    /// The current host's broker, or the one whose log directory is named, and that directory.
    fn inspect_disk(
        &mut self,
        tool: &str,
        verb: Verb,
        path: Option<&String>,
    ) -> Result<(BrokerIndex, String), String> {
        let id = path.and_then(|it| it.strip_prefix(LOG_DIR)?.split('/').next());
        let named = id.and_then(|it| self.backend.names().broker(it));
        let broker = named.map_or_else(|| self.current_broker(), Ok)?;
        let id = self.backend.names().broker_name(broker);
        self.backend
            .inspected(tool, verb, Some(Peer::Broker(broker)));
        Ok((broker, format!("{LOG_DIR}{id}")))
    }

    pub(super) fn df(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "h,human-readable k m H,si P,portability T l x=")?;
        let path = options.operands.first().filter(|it| !expand::is_unset(it));
        let (broker, directory) = self.inspect_disk("df", Verb::DiskUsage, path)?;
        let simulation = self.backend.simulation();
        let stored = simulation.disk_used(broker);
        let total = simulation.disk_size(broker);
        let total = total
            .unwrap_or(stored.saturating_add(UNLIMITED_BYTES))
            .max(1);
        let used = if simulation.is_disk_full(broker) {
            total
        } else {
            stored.min(total)
        };
        let share = (u128::from(used) * 100).div_ceil(total.into());
        let (unit, free) = match (options.has("h") || options.has("H"), options.has("m")) {
            (true, _) => ("Size", "Avail"),
            (false, true) => ("1M-blocks", "Available"),
            (false, false) => ("1K-blocks", "Available"),
        };
        let [total, used, rest] = [total, used, total - used].map(|it| size(it, &options));
        let (device, share) = (format!("/dev/{DEVICE}"), format!("{share}%"));
        let mut rows = [
            row(&[
                "Filesystem",
                "Type",
                unit,
                "Used",
                free,
                "Use%",
                "Mounted on",
            ]),
            row(&[
                &device,
                "xfs",
                &total,
                &used,
                &rest,
                &share,
                path.unwrap_or(&directory),
            ]),
        ];
        if !options.has("T") {
            for row in &mut rows {
                row.remove(1);
            }
        }
        self.print(&table(&rows))
    }

    /// Every path stands for the log directory, or for partitions in it.
    pub(super) fn du(&mut self, words: &[String]) -> Status {
        const OPTIONS: &str = "h,human-readable k m s,summarize x d,max-depth=";
        let options = Options::parse(words, OPTIONS)?;
        let path = options.operands.first();
        if options.operands.len() > 1 || path.is_some_and(|it| it.starts_with("/var/log")) {
            return Err("du: only one path, in the broker's data directory, is simulated".into());
        }
        let (broker, directory) = self.inspect_disk("df", Verb::DiskUsage, path)?;
        let path = path.map_or(directory, |it| expand::shown(it.trim_end_matches('/')));
        let simulation = self.backend.simulation();
        let replicas = simulation.replica_sizes(broker);
        let mut replicas: Vec<_> = replicas
            .map(|(it, bytes)| (simulation.partition_name(it), bytes))
            .collect();
        replicas.stable_sort();
        let (last, mut text) = (base_name(&path), String::new());
        let is_named = |name: &str| match last.strip_suffix('*') {
            Some(prefix) => name.starts_with(prefix),
            None => name == last,
        };
        let is_directory = !last.contains('*') && self.backend.names().partition(last).is_none();
        let lists = !options.has("s") && options.value("d") != Some("0");
        for (name, bytes) in &replicas {
            let folder = match is_directory {
                true if lists => format!("{path}/"),
                false if is_named(name) => path[..path.len() - last.len()].to_owned(),
                _ => continue,
            };
            append(
                &mut text,
                format_args!("{}\t{folder}{name}\n", size(*bytes, &options)),
            );
        }
        let used = simulation.disk_used(broker);
        let others = used.saturating_sub(replicas.iter().map(|it| it.1).sum());
        if is_directory {
            append(
                &mut text,
                format_args!("{}\t{path}\n", size(used, &options)),
            );
        } else if text.is_empty() {
            return Err(format!("du: {path}: no such partition on this broker").into());
        } else if last == "*" && others > 0 {
            let others = crate::text::number::bytes(others);
            self.note(&format!("note: {others} of older data are not listed"));
        }
        self.print(&text)
    }

    pub(super) fn iostat(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "x z d k m t y h N")?;
        let (broker, _) = self.inspect_disk("iostat", Verb::DiskLoad, None)?;
        let simulation = self.backend.simulation();
        let limit = simulation
            .disk_rate(broker)
            .map_or(UNLIMITED_RATE, |it| it as f64);
        let wait = simulation.broker(broker).disk_backlog.as_seconds();
        let rate = self.backend.processes().write_rate(broker, simulation);
        // Writes are counted when they are queued, and a long queue keeps the disk busy.
        let rate = if wait >= 1.0 { limit } else { rate.min(limit) };
        let (name, unit) = if options.has("m") {
            ("wMB/s", 1 << 20)
        } else {
            ("wkB/s", 1 << 10)
        };
        let values = [rate / f64::from(unit), wait * 1e3, rate / limit * 100.0];
        let [written, wait, busy] = values.map(|it| format!("{it:.2}"));
        self.print(&table(&[
            row(&["Device", name, "w_await", "%util"]),
            row(&[DEVICE, &written, &wait, &busy]),
        ]))?;
        self.note("note: one report, for the last 5 seconds; only writes are simulated");
        Ok(0)
    }
}
