//! Infrastructure in the simulated `kubectl`: nodes, and the brokers' volumes and heap settings.

use crate::command::tools::properties::{CLIENT_IP, broker_ip};
use crate::command::units;
use crate::shell::absent::STATIC_CHANGE;
use crate::shell::host::disk::UNLIMITED_BYTES;
use crate::shell::host::row;
use crate::shell::machine::{Machine, Status, Stop, problem, unsupported};
use crate::shell::options::Options;
use crate::shell::{expand, tool};
use crate::sim::command::operation::Verb;
use crate::sim::fact::log_event::Process;
use crate::sim::ids::BrokerIndex;
use crate::text::number;
use crate::text::pattern::is_in;

pub(super) const VOLUMES: &str = "pvc pvcs persistentvolumeclaim persistentvolumeclaims";
pub(super) const RESIZE: &str = "grow a broker's volume with `disk resize ID SIZE`";
const PATCH: &str = "namespace,n= context= kubeconfig= p,patch= type=";
const HEAP: &str = "KAFKA_HEAP_OPTS";
pub(super) const ROLL: &str = "the pods restart one at a time, and only while every broker runs and \
    every replica is in sync";

/// A size in the largest binary unit that divides it. `units` start with that of bytes.
fn quantity(bytes: u64, units: [&str; 4]) -> String {
    let power = (bytes.trailing_zeros() / 10).min(3);
    format!("{}{}", bytes >> (10 * power), units[power as usize])
}

/// The bytes of the last `-Xmx` in a JVM's options.
fn maximum_heap(options: &str) -> Option<u64> {
    let mut sizes = options.split(' ').filter_map(|it| it.strip_prefix("-Xmx"));
    let size = sizes.next_back()?.to_lowercase();
    let digits = size.trim_end_matches(char::is_alphabetic);
    let units = ["", "k", "m", "g", "t"];
    let power = units.iter().position(|it| *it == &size[digits.len()..])?;
    digits.parse::<u64>().ok()?.checked_mul(1 << (10 * power))
}

impl Machine<'_> {
    /// A pod's address, node and zone. Each broker has its own node, and clients share a zone's.
    pub(super) fn placement(&self, process: Process) -> [String; 3] {
        let names = self.backend.names();
        let peer = crate::logs::peer(self.backend.simulation().config(), process);
        let has_peer = |it: &&str| names.rack(it).is_some_and(|it| it.contains(&peer));
        let zone = names.racks().find(has_peer);
        let (ip, node) = match (process, zone) {
            (Process::Broker(it), _) => (broker_ip(it), format!("node-{}", names.broker_name(it))),
            (_, Some(zone)) => (CLIENT_IP.to_owned(), format!("apps-{zone}")),
            (_, None) => (CLIENT_IP.to_owned(), "apps".to_owned()),
        };
        [ip, node, zone.unwrap_or("<none>").to_owned()]
    }

    /// Nodes do not fail, so that their status reveals no network fault.
    pub(super) fn node_rows(&mut self) -> Vec<Vec<String>> {
        self.inspected_status(None);
        let mut rows = vec![row(&["NAME", "STATUS", "INTERNAL-IP", "ZONE"])];
        for process in self.everything() {
            let [ip, node, zone] = self.placement(process);
            if rows.iter().all(|it| it[0] != node) {
                rows.push(row(&[&node, "Ready", &ip, &zone]));
            }
        }
        rows
    }

    pub(super) fn volume_name(&self, broker: BrokerIndex) -> String {
        format!("data-{}", self.host_name(Process::Broker(broker)))
    }

    pub(super) fn volume_rows(&mut self) -> Vec<Vec<String>> {
        self.backend.inspected("df", Verb::DiskUsage, None);
        let simulation = self.backend.simulation();
        let rows = simulation.config().broker_indices().map(|broker| {
            let name = self.volume_name(broker);
            let bytes = simulation.disk_size(broker).unwrap_or(UNLIMITED_BYTES);
            row(&[&name, "Bound", &quantity(bytes, ["", "Ki", "Mi", "Gi"])])
        });
        let header = row(&["NAME", "STATUS", "CAPACITY"]);
        std::iter::once(header).chain(rows).collect()
    }

    /// Only a volume's requested size can be patched.
    pub(super) fn patch(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, PATCH)?;
        let object = options.operands[1..].join("/");
        let Some((_, name)) = object.split_once('/').filter(|it| is_in(it.0, VOLUMES)) else {
            return Err(unsupported(format!(
                "only a `pvc` can be patched\nuse `kubectl set env` or `scale`, or {RESIZE}"
            )));
        };
        let patch = options.value("p").unwrap_or_default();
        expand::check_set(&[name, patch])?;
        let [broker @ Process::Broker(_)] = self.find(name.trim_start_matches("data-"))?[..] else {
            return Err("only brokers have volumes".into());
        };
        let patch: serde_json::Value = serde_json::from_str(patch).unwrap_or_default();
        let storage = "/spec/resources/requests/storage";
        let size = match patch.as_array().map(Vec::as_slice) {
            Some([only]) if only["path"] == storage => only["value"].as_str(),
            _ => patch.pointer(storage).and_then(|it| it.as_str()),
        };
        let size = size.ok_or_else(|| unsupported(format!("the patch sets no size\n{RESIZE}")))?;
        // Kubernetes writes `700Gi` and `700G` for 700 GiB and 700 GB.
        let id = self.grammar_name(broker);
        let size = format!("{size}B");
        self.check_growth(broker, &size)?;
        let reply = self.ask(&tool::join(&["disk", "resize", &id, &size]))?;
        self.print(&format!("persistentvolumeclaim/{name} patched\n"))?;
        self.reply_unless_captured(reply)
    }

    /// Kubernetes never shrinks a volume.
    fn check_growth(&self, broker: Process, size: &str) -> Result<(), Stop> {
        let Process::Broker(broker) = broker else {
            return Ok(());
        };
        match (
            units::size(size),
            self.backend.simulation().disk_size(broker),
        ) {
            (Ok(wanted), Some(present)) if wanted < present => {
                Err(Stop::Failed(problem(&format!(
                    "a volume cannot shrink, and this one has {}\n\
                     if yours is smaller, set `cluster.disk-size`",
                    number::bytes(present)
                ))))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn heap_options(&self, broker: BrokerIndex) -> Option<(String, String)> {
        let (_, bytes) = self.backend.simulation().heap_bytes(broker)?;
        let size = quantity(bytes, ["", "k", "m", "g"]);
        Some((HEAP.to_owned(), format!("-Xmx{size}")))
    }

    /// Applies `KAFKA_HEAP_OPTS`, the only variable of brokers that is simulated.
    pub(super) fn set_heap(&mut self, pods: &[Process], settings: &[String]) -> Result<(), Stop> {
        let bytes = match settings {
            [only] if pods.iter().all(|it| matches!(it, Process::Broker(_))) => {
                let options = only.split_once('=').filter(|it| it.0 == HEAP);
                options.and_then(|it| maximum_heap(it.1))
            }
            _ => None,
        };
        let bytes = bytes.ok_or_else(|| {
            unsupported(format!(
                "of the brokers' environment, only `{HEAP}=-XmxSIZE` is simulated\n{STATIC_CHANGE}"
            ))
        })?;
        let size = quantity(bytes, ["B", "KiB", "MiB", "GiB"]);
        for (_, id) in self.grammar_names(pods) {
            let reply = self.ask(&tool::join(&["broker", "heap", &id, &size, "--roll"]))?;
            self.reply_unless_captured(reply)?;
        }
        self.note(&format!("note: {ROLL}"));
        Ok(())
    }
}
