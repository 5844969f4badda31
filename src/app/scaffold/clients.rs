//! The client part of `kdrill new`: reads producer configuration files, and writes the scenario's
//! `[[producer]]` and `[[consumer]]` tables.

use std::path::Path;

use crate::app::options::client_file::ClientName;
use crate::app::rendered;
use crate::app::scaffold::NewArgs;
use crate::command::units::show_millionths;
use crate::compact::{Sort, SortedSet};
use crate::import::cluster::Cluster;
use crate::import::cluster::offsets::Traffic;
use crate::import::config::{PythonClient, Selection};
use crate::kafka::listeners::{Listeners, Mismatch};
use crate::kafka::settings::{CompressionType, JavaProducerSettings};
use crate::kafka::transport::ClientTransport;
use crate::kafka::version::KafkaVersion;
use crate::os::{input, print_error};
use crate::scenario::guesses::MARK;
use crate::scenario::relocate::reference;
use crate::scenario::{ProducerFile, open_producer_file};
use crate::sim::config::{OnFailed, THREADS_MAX};
use crate::sim::time::SimSpan;
use crate::text::pattern::pattern;
use crate::text::strings::{abridged, escaped};

use super::cluster::{is_internal, partition_count};
use super::{Writer, quoted};

#[derive(Default)]
pub(super) struct Producer {
    pub(super) name: String,
    pub(super) topic: String,
    is_topic_known: bool,
    file: Option<ProducerFile>,
    /// The value of `config-file`; `None` copies the settings into the scenario.
    path: Option<String>,
    section: Option<String>,
}

impl Producer {
    pub(super) fn transactional_id(&self) -> Option<&str> {
        self.file.as_ref()?.client.transactional_id()
    }

    fn on_failed(&self) -> Option<OnFailed> {
        let file = self.file.as_ref()?;
        Some(file.imported.tolerance?.on_failed(&file.client))
    }
}

/// One producer for each client in each file; at least one. Paths are relative to `folder`.
pub(super) fn read(args: &NewArgs, folder: &Path) -> Result<Vec<Producer>, String> {
    let mut producers = Vec::new();
    let mut taken = SortedSet::new();
    for path in &args.properties {
        let open = |section| {
            let selection = Selection {
                section,
                ..args.client.selection()
            };
            open_producer_file(path, &selection, args.client.version.as_deref())
                .map_err(|problems| rendered(&problems))
        };
        let sections = match &args.client.section {
            Some(chosen) => vec![Some(chosen.clone())],
            None => match open(None)?.imported.sections {
                several if several.len() > 1 => several.into_iter().map(Some).collect(),
                _ => vec![None],
            },
        };
        let can_refer = !args.inline && path.is_file() && !input::is_inherited(path);
        let referred = reference(folder, path).filter(|_| can_refer);
        for section in sections {
            let file = open(section.clone())?;
            print_error(&escaped(&format!(
                "note: {}: read as {}, for {}",
                path.display(),
                file.imported.format,
                file.client_name()
            )));
            for note in &file.notes {
                print_error(note);
            }
            producers.push(Producer {
                name: unique(
                    section.as_deref().unwrap_or(&service_name(path)),
                    &mut taken,
                ),
                file: Some(file),
                path: referred.clone(),
                section,
                ..Producer::default()
            });
        }
    }
    if producers.len() <= 1 {
        producers.resize_with(1, Producer::default);
        "app".clone_into(&mut producers[0].name);
    }
    Ok(producers)
}

/// The file's stem or, for `orders/src/main/resources/application.yml`, its project folder.
fn service_name(path: &Path) -> String {
    let generic = [
        "application",
        "appsettings",
        "producer",
        "config",
        "resources",
        "main",
        "src",
        ".env",
    ];
    let mut stems = path.ancestors().filter_map(|it| it.file_stem()?.to_str());
    stems
        .find(|stem| !generic.contains(stem))
        .unwrap_or("app")
        .to_owned()
}

/// A name that commands can use and that is not taken yet.
fn unique(wanted: &str, taken: &mut SortedSet<String>) -> String {
    let mut base = wanted
        .replace(
            |c: char| !c.is_ascii_alphanumeric() && !matches!(c, '.' | '_'),
            "-",
        )
        .trim_matches(['-', '.'])
        .to_owned();
    base.truncate(200);
    if base == "controller" || base.bytes().all(|byte| byte.is_ascii_digit()) {
        base.insert_str(0, "app");
    }
    let mut name = base.clone();
    let mut number = 1;
    while !taken.insert(name.clone()) {
        number += 1;
        name = format!("{base}-{number}");
    }
    name
}

/// Takes each producer's topic from `--topic` or its file, or else guesses the busiest.
pub(super) fn choose_topics(
    producers: &mut [Producer],
    cluster: &mut Cluster,
    traffic: &Traffic,
    args: &NewArgs,
) -> Result<(), String> {
    if args.topic.len() > 1 && args.topic.len() != producers.len() {
        return Err(format!(
            "--topic is given {} times for {} producers",
            args.topic.len(),
            producers.len()
        ));
    }
    let mut known: Vec<_> = cluster
        .topics
        .iter()
        .map(|it| it.name.clone())
        .filter(|name| !is_internal(name))
        .collect();
    known.stable_sort_by_cached_key(|name| {
        let is_infrastructure = name.starts_with('_')
            || name.contains("connect-")
            || ["-changelog", "-repartition", ".internal", "heartbeats"]
                .iter()
                .any(|end| name.ends_with(end));
        (is_infrastructure, std::cmp::Reverse(records(traffic, name)))
    });
    let exists = |name: &String| known.is_empty() || known.contains(name);
    for (index, producer) in producers.iter_mut().enumerate() {
        let chosen = args.topic.get(index).or(args.topic.first());
        if let Some(unknown) = chosen.filter(|name| !exists(name)) {
            return Err(format!(
                "unknown topic `{unknown}`; the cluster has {}",
                abridged(&known)
            ));
        }
        let named = chosen.or(producer
            .file
            .as_ref()
            .and_then(|it| it.imported.topic.as_ref()));
        if let Some(missing) = named.filter(|name| !exists(name)) {
            cluster.notes.push(format!(
                "{} writes to `{missing}`, which the cluster description lacks",
                producer.name
            ));
        }
        let named = named.filter(|name| exists(name));
        producer.is_topic_known = named.is_some();
        producer.topic = named
            .or(known.first())
            .cloned()
            .unwrap_or_else(|| "events".to_owned());
        cluster.topic(&producer.topic)?;
    }
    Ok(())
}

fn records(traffic: &Traffic, topic: &str) -> u64 {
    traffic
        .get(topic)
        .map_or(0, |it| it.values().copied().fold(0, u64::saturating_add))
}

pub(super) fn write(
    out: &mut Writer,
    producers: &[Producer],
    cluster: &Cluster,
    traffic: &Traffic,
    args: &NewArgs,
) {
    let loads = Loads {
        producers,
        cluster,
        traffic,
        args,
    };
    let mut ids = SortedSet::new();
    for producer in producers {
        write_client(out, producer, args);
        match &producer.file {
            Some(file) => check_protocol(out, cluster, &producer.name, file),
            None => guess_protocol(out, cluster),
        }
        if let Some(id) = producer.transactional_id()
            && !ids.insert(id)
        {
            out.note(&format!(
                "{} shares its transactional.id with another producer; one will be fenced",
                producer.name
            ));
        }
        loads.write(out, &producer.topic, Some(producer));
    }
    let mut taken = producers.iter().map(|it| it.name.clone()).collect();
    let others: Vec<_> = traffic
        .keys()
        .filter(|topic| producers.iter().all(|it| it.topic != **topic))
        .collect();
    for topics in others.chunks(THREADS_MAX as usize) {
        out.line("\n[[producer]]");
        out.guess(
            "name",
            quoted(&unique("others", &mut taken)),
            "a default Java client sends the remaining traffic",
        );
        guess_protocol(out, cluster);
        for topic in topics {
            loads.write(out, topic, None);
        }
    }
    write_groups(out, cluster, &mut taken);
    if cluster.groups.is_empty() {
        out.line(format_args!(
            "\n# [[consumer]]\n# group = \"timelines\"\n# topic = {}",
            quoted(&producers[0].topic)
        ));
        out.line("# rate = 2000                           # records/s that one member can process");
    }
}

/// How a client's protocol differs from that of the listener that it reaches on any broker.
fn mismatch(cluster: &Cluster, client: ClientTransport) -> Option<Mismatch> {
    cluster.nodes.values().find_map(|node| {
        Listeners::of(|key| node.settings.get(key).map(String::as_str)).mismatch(client)
    })
}

fn check_protocol(out: &mut Writer, cluster: &Cluster, name: &str, file: &ProducerFile) {
    if let Some(Mismatch { client, listener }) = mismatch(cluster, file.client.transport()) {
        out.note(&format!(
            "{name} cannot connect: it uses {client}, and the brokers' listener {listener}; if it \
             is configured elsewhere, set config.security.protocol here"
        ));
    }
}

/// Lets a client that no file describes connect to the brokers' listeners.
fn guess_protocol(out: &mut Writer, cluster: &Cluster) {
    let default = JavaProducerSettings::defaults(KafkaVersion::DEFAULT);
    let Some(mismatch) = mismatch(cluster, default.transport) else {
        return;
    };
    let protocol = quoted(&mismatch.listener.to_string());
    out.guess("config.security.protocol", protocol, "the first listener's");
    if mismatch.listener.has_sasl() {
        let settings = cluster.nodes.values().flat_map(|it| it.settings.iter());
        let enabled = settings
            .filter(|(key, _)| key.ends_with("sasl.enabled.mechanisms"))
            .find_map(|(_, it)| pattern!("PLAIN|SCRAM-SHA-(256|512)|OAUTHBEARER|GSSAPI").find(it));
        let (mechanism, hint) = enabled.map_or(("PLAIN", "or SCRAM-SHA-512"), |it| {
            (it.as_str(), "the first that the brokers enable")
        });
        out.guess("config.sasl.mechanism", quoted(mechanism), hint);
    }
}

fn write_client(out: &mut Writer, producer: &Producer, args: &NewArgs) {
    let file = producer.file.as_ref();
    let flags = &args.client;
    out.line("\n[[producer]]");
    out.set("name", quoted(&producer.name));
    let is_rdkafka = file.map_or(flags.client == Some(ClientName::Librdkafka), |it| {
        it.client.rdkafka().is_some()
    });
    let client = quoted(if is_rdkafka { "librdkafka" } else { "java" });
    let is_python = file.is_some_and(|it| it.imported.python.is_some()) && flags.client.is_none();
    if !is_python || producer.path.is_none() {
        let hint = "--client chooses another";
        let is_known = flags.client.is_some() || file.is_some_and(|it| it.imported.shows_client);
        out.set_or_guess("client", client, is_known, hint);
    }
    write_version(out, producer, flags.version.as_deref(), is_python);
    let Some(ProducerFile { imported, .. }) = file else {
        return out.guess("config.linger.ms", 5, "use Kafka's configuration names");
    };
    for key in &imported.unknown {
        out.guess_default(imported.component, key);
    }
    if let Some(path) = &producer.path {
        if Path::new(path).is_absolute() {
            out.note(
                "config-file is absolute, as it shares no folder with this file; see --inline",
            );
        }
        out.set("config-file", quoted(path));
        for (key, value) in [
            ("config-format", &flags.config_format),
            ("config-profile", &flags.profile),
            ("config-section", &producer.section),
        ] {
            if let Some(value) = value {
                out.set(key, quoted(value));
            }
        }
    }
    for setting in imported
        .settings
        .iter()
        .filter(|it| imported.component.simulates(&it.key))
    {
        match producer.path {
            Some(_) => out.line(escaped(&format!(
                "# config.{} = {}",
                setting.key,
                quoted(&setting.value)
            ))),
            None => out.config(&setting.key, &setting.value),
        }
    }
}

/// If the file `is_python`, `version` is the release of its own client, unless it is copied inline.
fn write_version(out: &mut Writer, producer: &Producer, given: Option<&str>, is_python: bool) {
    const HINT: &str = "the client library's; defaults depend on it";
    let is_translated = is_python && producer.path.is_none();
    if let Some(version) = given.filter(|_| !is_translated) {
        return out.set("version", quoted(version));
    }
    let Some(file) = &producer.file else {
        return;
    };
    let imported = &file.imported;
    if !is_python || is_translated {
        let is_known = imported.version.is_some() && !imported.is_version_assumed;
        let version = imported
            .version
            .map_or_else(|| file.version(), |it| it.to_string());
        out.set_or_guess("version", quoted(&version), is_known, HINT);
    }
    match imported.python.and_then(PythonClient::assumed_release) {
        Some(release) if is_translated => out.line(format_args!(
            "{MARK}: kafka-python {release}; --version chooses another"
        )),
        Some(release) if is_python => out.guess("version", quoted(&release.to_string()), HINT),
        _ => {}
    }
}

struct Loads<'a> {
    producers: &'a [Producer],
    cluster: &'a Cluster,
    traffic: &'a Traffic,
    args: &'a NewArgs,
}

impl Loads<'_> {
    fn write(&self, out: &mut Writer, topic: &str, producer: Option<&Producer>) {
        out.line("\n[[producer.load]]");
        let is_known = producer.is_none_or(|it| it.is_topic_known);
        out.set_or_guess("topic", quoted(topic), is_known, "--topic chooses another");
        if let Some(measured) = self.traffic.get(topic) {
            let writers = self
                .producers
                .iter()
                .filter(|it| it.topic == topic)
                .count()
                .max(1);
            let rate = records(self.traffic, topic) as f64
                / self.args.interval.map_or(1.0, SimSpan::as_seconds)
                / writers as f64;
            let rate = show_millionths(((rate * 1e6).round() as u64).max(1));
            out.set_or_guess(
                "rate",
                rate,
                writers == 1,
                "an equal share of the measured rate",
            );
            let count = self
                .cluster
                .topics
                .iter()
                .find(|it| it.name == topic)
                .map_or(0, |it| partition_count(self.cluster, it));
            let weights: Vec<_> = (0..count)
                .map(|number| measured.get(&number).copied().unwrap_or(0))
                .collect();
            out.set_or_guess(
                "partition-weights",
                format_args!("{weights:?}"),
                measured.len() == count as usize,
                "0 for partitions without offsets",
            );
        } else {
            if !self.traffic.is_empty() {
                out.note(&format!(
                    "{topic} had no traffic between the two offsets files"
                ));
            }
            out.set_or_guess(
                "rate",
                self.args.rate.unwrap_or(1_000),
                self.args.rate.is_some(),
                "records/s; --offsets measures it",
            );
            out.guess(
                "key",
                r#"{ uniform = 5000, format = "rider-{n}" }"#,
                r#"or { file = "keys.txt" }"#,
            );
        }
        self.write_records(out, producer);
    }

    fn write_records(&self, out: &mut Writer, producer: Option<&Producer>) {
        let compresses = producer
            .and_then(|it| it.file.as_ref())
            .is_some_and(|it| it.client.codec().compression.codec != CompressionType::None);
        let value = format!(
            "{{ bytes = {}{} }}",
            self.args.value_bytes.unwrap_or(1_024),
            if compresses {
                ", compresses-to = 0.5"
            } else {
                ""
            }
        );
        out.set_or_guess(
            "value",
            value,
            self.args.value_bytes.is_some() && !compresses,
            r#"or { sample = "payloads.json" }"#,
        );
        if producer.and_then(Producer::transactional_id).is_some() {
            out.guess(
                "transaction",
                r#"{ every = "100ms" }"#,
                "or { records = 500 }",
            );
        }
        match producer.filter(|it| it.on_failed() == Some(OnFailed::Exit)) {
            Some(Producer { path: None, .. }) => out.set("on-failed", quoted("exit")),
            // `config-file` implies it.
            Some(_) => out.line("# on-failed = \"exit\""),
            None => {}
        }
    }
}

fn write_groups(out: &mut Writer, cluster: &Cluster, taken: &mut SortedSet<String>) {
    for (id, group) in &cluster.groups {
        let topics: Vec<_> = group
            .topics
            .iter()
            .filter(|name| !is_internal(name))
            .collect();
        if topics.is_empty() {
            out.note(&format!(
                "group {id} consumes none of the topics and is omitted"
            ));
            continue;
        }
        let name = unique(id, taken);
        out.line("\n[[consumer]]");
        out.set("group", quoted(&name));
        out.set("topic", format_args!("{topics:?}"));
        out.set_or_guess(
            "members",
            group.members.len().max(1),
            !group.members.is_empty(),
            "the group had no active members",
        );
        out.line("# guessed: default consumers; processing takes no time unless you set `rate`");
        guess_protocol(out, cluster);
        if name != *id {
            out.note(&format!("group {id} is renamed to {name}"));
        }
        if group.lag > 0 {
            out.note(&format!(
                "group {id} had a lag of {}; the scenario starts without lag",
                group.lag
            ));
        }
    }
}
