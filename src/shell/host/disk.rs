//! The simulated shell's `df`, `du`, `ls`, `find` and `iostat`, for a broker's log directory.

use super::{row, table};
use crate::command::tools::dump_log::{LOG_DIR, in_log_dir};
use crate::compact::Sort;
use crate::shell::expand;
use crate::shell::files::base_name;
use crate::shell::machine::{Machine, Status, Stop, unsupported};
use crate::shell::options::Options;
use crate::sim::command::operation::Verb;
use crate::sim::config::Peer;
use crate::sim::ids::BrokerIndex;
use crate::sim::simulation::health::MOUNT_POINT;
use crate::text::pattern::matches;
use crate::text::strings::append;

/// The file that `disk full` leaves in the log directory.
const FILLER: &str = "debug.log";
const DEVICE: &str = "sdb";
/// The free space that is shown for a disk without `disk-size`.
pub(super) const UNLIMITED_BYTES: u64 = 1 << 40;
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
    let mut value = bytes as f64;
    let mut unit = "";
    for next in ["K", "M", "G", "T", "P", "E"] {
        if value >= base {
            value /= base;
            unit = next;
        }
    }
    if value <= 9.9 && !unit.is_empty() {
        format!("{:.1}{unit}", (value * 10.0).ceil() / 10.0)
    } else {
        format!("{}{unit}", value.ceil())
    }
}

impl Machine<'_> {
    /// The broker that `path` names or whose log directory it is in, or else the current host's.
    fn broker_of(&self, path: &str) -> Result<BrokerIndex, Stop> {
        let id = in_log_dir(path).and_then(|it| it.split('/').next());
        let named = self.backend.names().broker(id.unwrap_or(path));
        named.map_or_else(|| self.current_broker(), Ok)
    }

    fn filler_bytes(&self, broker: BrokerIndex) -> Option<u64> {
        let simulation = self.backend.simulation();
        let bytes = simulation.disk_filler(broker)?;
        Some(
            simulation
                .disk_size(broker)
                .map_or(UNLIMITED_BYTES, |_| bytes),
        )
    }

    /// The names and sizes in a broker's log directory.
    fn entries(&self, broker: BrokerIndex) -> Vec<(String, u64)> {
        let simulation = self.backend.simulation();
        let replicas = simulation.replica_sizes(broker);
        let mut entries: Vec<_> = replicas
            .map(|(it, bytes)| (simulation.partition_name(it), bytes))
            .chain(self.filler_bytes(broker).map(|it| (FILLER.to_owned(), it)))
            .collect();
        entries.stable_sort();
        entries
    }

    /// The broker, if a path names the file that fills its disk.
    pub(in crate::shell) fn filler_at(&self, path: &str) -> Option<BrokerIndex> {
        let name = base_name(path);
        let is_named = name != "*" && matches(name, FILLER) && !path.starts_with("/var/log");
        let broker = is_named.then(|| self.broker_of(path).ok())??;
        self.filler_bytes(broker).map(|_| broker)
    }

    /// Removes the file that fills a disk, and returns whether the path named it.
    pub(in crate::shell) fn remove_filler(&mut self, path: &str) -> Result<bool, Stop> {
        let Some(broker) = self.filler_at(path) else {
            return Ok(false);
        };
        let id = self.backend.names().broker_name(broker);
        let line = format!("rm {LOG_DIR}{id}/{FILLER}");
        self.backend
            .free_disk(broker, &line)
            .map_err(Stop::Failed)?;
        self.backend.settle();
        Ok(true)
    }

    /// Lists the log directory, or some of its entries.
    pub(in crate::shell) fn ls(&mut self, options: &Options) -> Status {
        let path = options.operands[0].trim_end_matches('/').to_owned();
        let last = base_name(&path);
        let is_data = in_log_dir(&path).is_some() || path.contains("lib/kafka") || last == FILLER;
        if !is_data || options.operands.len() > 1 || self.backend.names().partition(last).is_some()
        {
            return Err(unsupported(format!(
                "listing `{path}` is not simulated; use `ls {LOG_DIR}ID`, `cat server.properties` \
                 or `tail server.log`"
            )));
        }
        self.backend.settle();
        let (broker, directory) = self.inspect_disk("df", Verb::DiskUsage, Some(&path))?;
        let mut entries = match path.as_str() {
            MOUNT_POINT => vec![(base_name(&directory).to_owned(), 0)],
            _ => self.entries(broker),
        };
        entries.retain(|it| last != FILLER && !last.contains('*') || matches(last, &it.0));
        let mut rows = Vec::new();
        for (name, bytes) in entries {
            let (mode, bytes) = match name.as_str() {
                FILLER => ("-rw-r--r--", bytes),
                _ => ("drwxr-xr-x", 4096),
            };
            let shown = if options.has("h") {
                size(bytes, options)
            } else {
                bytes.to_string()
            };
            let cells = [mode, "1", "kafka", "kafka", &shown, &name];
            rows.push(row(if options.has("l") {
                &cells
            } else {
                &cells[5..]
            }));
        }
        self.print(&crate::shell::filters::aligned(&rows, " "))
    }

    /// `find -size +N`, which sees every large file except log segments.
    pub(super) fn find_files(&mut self, words: &[String]) -> Status {
        let usage = || unsupported("only `find PATH -size +N` is simulated; or use `du`");
        let mut least = None;
        let mut name = "*";
        let mut action = &[][..];
        let path = words
            .get(1)
            .filter(|it| !it.starts_with(['-']) && !it.starts_with("/var/log"));
        let mut rest = &words[1 + usize::from(path.is_some())..];
        while let [flag, others @ ..] = rest {
            let value = others.first().map_or("", String::as_str);
            let used = match (flag.as_str(), value) {
                ("-xdev" | "-print", _) => 0,
                ("-type", "f") => 1,
                ("-name", _) if !value.is_empty() => {
                    name = value;
                    1
                }
                ("-size", _) => {
                    let amount = value.strip_prefix('+').ok_or_else(usage)?.to_uppercase();
                    least = crate::command::units::size(&format!("{amount}i")).ok();
                    1
                }
                ("-delete" | "-ls" | "-exec", _) => {
                    action = rest;
                    others.len()
                }
                _ => return Err(usage()),
            };
            rest = &others[used..];
        }
        let least = least.ok_or_else(usage)?;
        let (broker, directory) = self.inspect_disk("df", Verb::DiskUsage, path)?;
        self.note("note: log segments are not listed");
        if self.filler_bytes(broker).is_none_or(|it| it <= least) || !matches(name, FILLER) {
            return Ok(0);
        }
        let file = format!("{directory}/{FILLER}");
        let command = match action {
            [] => return self.print(&format!("{file}\n")),
            [only] if only == "-delete" => row(&["rm", &file]),
            [only] if only == "-ls" => row(&["ls", "-l", &file]),
            [_, command @ .., _] => command.iter().map(|it| it.replace("{}", &file)).collect(),
            [_] => return Err(usage()),
        };
        self.run_program(&command)
    }

    /// [`Self::broker_of`], and its log directory.
    fn inspect_disk(
        &mut self,
        tool: &str,
        verb: Verb,
        path: Option<&String>,
    ) -> Result<(BrokerIndex, String), Stop> {
        let broker = self.broker_of(path.map_or("", |it| it))?;
        let id = self.backend.names().broker_name(broker);
        self.backend
            .inspected(tool, verb, Some(Peer::Broker(broker)));
        Ok((broker, format!("{LOG_DIR}{id}")))
    }

    pub(super) fn df(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "h,human-readable k m H,si P,portability T l x=")?;
        let path = options.operands.first().filter(|it| !expand::is_unset(it));
        let (broker, _) = self.inspect_disk("df", Verb::DiskUsage, path)?;
        let simulation = self.backend.simulation();
        let stored = simulation.volume_used(broker);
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
        let device = format!("/dev/{DEVICE}");
        let share = format!("{share}%");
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
            row(&[&device, "xfs", &total, &used, &rest, &share, MOUNT_POINT]),
        ];
        if !options.has("T") {
            for row in &mut rows {
                row.remove(1);
            }
        }
        if path.is_some_and(|it| it.starts_with("/var/log") || it == "/") {
            self.note("note: only the data volume is simulated");
        }
        self.print(&table(&rows))
    }

    /// `du`. Every path is taken to mean the log directory, or partitions in it.
    pub(super) fn du(&mut self, words: &[String]) -> Status {
        const OPTIONS: &str = "h,human-readable k m s,summarize a,all x d,max-depth=";
        let options = Options::parse(words, OPTIONS)?;
        let path = options.operands.first();
        if options.operands.len() > 1 || path.is_some_and(|it| it.starts_with("/var/log")) {
            return Err("du: only one path, in the broker's data directory, is simulated".into());
        }
        let (broker, directory) = self.inspect_disk("df", Verb::DiskUsage, path)?;
        let is_inside =
            |it: &&String| !directory.starts_with(it.trim_end_matches('*')) || *it == "*";
        let path = path
            .filter(is_inside)
            .map(|it| expand::shown(it.trim_end_matches('/')));
        let path = path.unwrap_or(directory);
        let simulation = self.backend.simulation();
        let replicas = self.entries(broker);
        let last = base_name(&path);
        let mut text = String::new();
        let is_directory =
            !last.contains('*') && last != FILLER && self.backend.names().partition(last).is_none();
        let lists = !options.has("s") && options.value("d") != Some("0");
        for (name, bytes) in &replicas {
            let folder = match is_directory {
                true if lists => format!("{path}/"),
                false if matches(last, name) => path[..path.len() - last.len()].to_owned(),
                _ => continue,
            };
            append(
                &mut text,
                format_args!("{}\t{folder}{name}\n", size(*bytes, &options)),
            );
        }
        let used = simulation.disk_used(broker) + self.filler_bytes(broker).unwrap_or(0);
        let others = used.saturating_sub(replicas.iter().map(|it| it.1).sum());
        if is_directory {
            append(
                &mut text,
                format_args!("{}\t{path}\n", size(used, &options)),
            );
        } else if text.is_empty() {
            return Err(format!("du: {path}: no such file on this broker").into());
        } else if last == "*" && others > 0 {
            let others = crate::text::number::bytes(others);
            self.note(&format!("note: {others} of older data are not listed"));
        }
        self.print(&text)
    }

    pub(super) fn iostat(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "x z d k m t y h N")?;
        // On a host, or after a flag, a number is the interval between reports.
        let named = words
            .get(1)
            .filter(|_| words.len() == 2 && self.state.host.is_none());
        let (broker, _) = self.inspect_disk("iostat", Verb::DiskLoad, named)?;
        if named.is_some() {
            let id = self.backend.names().broker_name(broker);
            self.note(&format!("note: this is the disk of broker {id}"));
        }
        let simulation = self.backend.simulation();
        let slowed = simulation.disk_rate(broker).map(|it| it as f64);
        let limit = slowed.unwrap_or(UNLIMITED_RATE);
        let wait = simulation.broker(broker).disk_backlog.as_seconds();
        let rate = self.backend.processes().write_rate(broker, simulation);
        // Writes are counted when they are queued, and a long queue keeps the disk busy.
        let rate = slowed.filter(|_| wait >= 1.0).unwrap_or(rate.min(limit));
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
