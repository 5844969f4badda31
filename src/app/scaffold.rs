//! `kdrill new`: generates a commented scenario file, from a template or from a team's client
//! configurations and cluster description.
//!
//! The scenario is loaded before it is written, and every value that no input gave is marked.

mod clients;
mod cluster;

use std::fmt::Display;
use std::path::{Path, PathBuf};

use clap::Args;

use super::options::client_file::{ClientFileOptions, rate, value_bytes};
use super::{refuse, rendered, unwritten};
use crate::command::units;
use crate::import::cluster::offsets::{self, Traffic};
use crate::import::cluster::{Cluster, Outcome};
use crate::kafka::config::catalog::Component;
use crate::os::input::{self, FileKind};
use crate::os::output::folder_of;
use crate::os::{Content, Exit, check_output, open_output, print_error};
use crate::scenario::guesses::MARK;
use crate::scenario::{Source, open_in};
use crate::sim::time::SimSpan;
use crate::text::strings::{append, escaped};

/// Generate a scenario from a template, or your clients and cluster.
#[derive(Args)]
pub(crate) struct NewArgs {
    /// Producer configuration files, in any format that `lint` reads; - is standard input.
    #[arg(long, visible_alias = "producer", value_name = "FILE", num_args = 1..)]
    properties: Vec<PathBuf>,
    #[command(flatten)]
    client: ClientFileOptions,
    /// Copy the simulated settings into the scenario instead of referring to the files.
    #[arg(long)]
    inline: bool,
    /// The cluster: output of `kafka-topics.sh --describe`, `kcat -L` or
    /// `kafka-consumer-groups.sh --describe`, Strimzi resources, a Compose file, or
    /// server.properties.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    describe: Vec<PathBuf>,
    /// Two outputs of `kafka-get-offsets.sh`, the earlier first, for each partition's traffic.
    #[arg(long, value_name = "FILE", num_args = 1..=2, requires = "interval")]
    offsets: Vec<PathBuf>,
    /// The time between the two --offsets outputs, such as 60s.
    #[arg(long, value_name = "TIME", value_parser = units::duration, requires = "offsets")]
    interval: Option<SimSpan>,
    /// The topic to write to: once for all producers, or once for each.
    #[arg(long, value_name = "NAME")]
    topic: Vec<String>,
    /// Records per second of each producer, such as 500 or 10k.
    #[arg(long, value_name = "N", value_parser = rate, conflicts_with = "offsets")]
    rate: Option<u64>,
    /// Size of a record's value, such as 200 or 1KiB.
    #[arg(long, value_name = "BYTES", value_parser = value_bytes)]
    value_bytes: Option<u32>,
    /// Write the scenario to FILE, which must not exist.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

impl NewArgs {
    /// Writes a new scenario. Notes about its inputs go to standard error.
    pub(crate) fn run(&self) -> Result<Exit, Exit> {
        let output = self.output.as_deref().unwrap_or(Path::new("-"));
        if output.exists() && !is_stream(output) {
            let why = "it already exists; choose another name, or remove it first";
            return Err(refuse(about(output, why)));
        }
        check_output(Some(output), &[Content::Toml])?;

        let text = scenario(self, &folder_of_output(output)).map_err(refuse)?;
        let destination = open_output(Some(output), Content::Toml, [])?;
        destination.write(&text).map_err(unwritten)?;
        Ok(Exit::Held)
    }
}

/// The folder that the scenario's paths start from. A stream counts as the file that it is
/// redirected to or, where that is unknown, as a file in the working directory.
fn folder_of_output(output: &Path) -> PathBuf {
    if !is_stream(output) {
        // A link's target is what gets written.
        let file = output.read_link().map(|it| folder_of(output).join(it));
        return folder_of(file.as_deref().unwrap_or(output)).to_owned();
    }
    let stream = if output == Path::new("-") {
        Path::new("/dev/stdout")
    } else {
        output
    };
    let file = stream.canonicalize().ok();
    let file = file.filter(|it| it.is_file() && !input::is_descriptor(it));
    folder_of(&file.unwrap_or_default()).to_owned()
}

fn is_stream(output: &Path) -> bool {
    input::is_inherited(output) || output == Path::new("/dev/stdout")
}

fn about(path: &Path, why: &str) -> String {
    escaped(&format!("error: {}: {why}", path.display()))
}

fn read<T>(path: &Path, parse: impl FnOnce(&str) -> Result<T, String>) -> Result<T, String> {
    let text =
        input::read(path, FileKind::Import).map_err(|error| input::unreadable(path, &error))?;
    parse(&text).map_err(|why| about(path, &why))
}

/// Reads the cluster's files. One that describes no cluster is skipped, unless none does.
fn describe(paths: &[PathBuf]) -> Result<Cluster, String> {
    let mut cluster = Cluster::default();
    let mut refusals = Vec::new();
    let mut files = Vec::new();
    for path in paths {
        let name = path.to_string_lossy();
        let text = read(path, |it| Ok(it.to_owned()))?;
        cluster
            .read(&name, &text)
            .map_err(|why| about(path, &why))?;
        files.push((path, name, text));
    }
    cluster.restart();
    for (path, name, text) in files {
        match cluster
            .read(&name, &text)
            .map_err(|why| about(path, &why))?
        {
            Outcome::Read(format) => {
                print_error(&escaped(&format!("note: {name}: read as {format}")));
            }
            Outcome::Unrecognized(why) => {
                cluster.notes.push(format!("{name}: skipped: {why}"));
                refusals.push(about(path, &why));
            }
        }
    }
    if !paths.is_empty() && refusals.len() == paths.len() {
        return Err(refusals.join("\n"));
    }
    cluster
        .settle()
        .map_err(|why| escaped(&format!("error: {why}")))?;
    Ok(cluster)
}

fn scenario(args: &NewArgs, folder: &Path) -> Result<String, String> {
    let inputs = args
        .properties
        .iter()
        .chain(&args.describe)
        .chain(&args.offsets);
    if inputs.filter(|path| *path == Path::new("-")).count() > 1 {
        return Err("error: only one input can be standard input".to_owned());
    }
    let mut cluster = describe(&args.describe)?;
    let traffic = match &args.offsets[..] {
        [] => Traffic::new(),
        [before, after] if args.interval > Some(SimSpan::ZERO) => offsets::traffic(
            &mut cluster,
            &read(before, offsets::parse)?,
            &read(after, offsets::parse)?,
        )
        .map_err(|why| about(after, &why))?,
        _ => return Err("error: --offsets takes two files, and an --interval above 0".to_owned()),
    };
    let mut producers = clients::read(args, folder)?;
    clients::choose_topics(&mut producers, &mut cluster, &traffic, args)
        .map_err(|why| escaped(&format!("error: {why}")))?;
    let mut out = Writer {
        text: HEAD.to_owned(),
    };
    cluster::write_version(&mut out, &cluster);
    for note in &cluster.notes {
        out.note(note);
    }
    let is_transactional = producers.iter().any(|it| it.transactional_id().is_some());
    cluster::write(&mut out, &cluster, is_transactional)?;
    clients::write(&mut out, &producers, &cluster, &traffic, args);
    let topic = cluster
        .topics
        .iter()
        .find(|it| it.name == producers[0].topic);
    let first = cluster.nodes.keys().next().copied().unwrap_or_default();
    let leader = topic
        .and_then(|it| it.partitions.get(&0))
        .map_or(first, cluster::leader);
    out.text
        .push_str(&TAIL.replace("LINK", &format!("{} {leader}", producers[0].name)));
    let source = Source::Text {
        name: "the new scenario".to_owned(),
        text: out.text.clone(),
    };
    open_in(folder, source).map_err(|problems| rendered(&problems))?;
    Ok(out.text)
}

/// The scenario's text so far.
struct Writer {
    text: String,
}

impl Writer {
    fn line(&mut self, line: impl Display) {
        append(&mut self.text, format_args!("{line}\n"));
    }

    fn set(&mut self, key: &str, value: impl Display) {
        self.line(format_args!("{key} = {value}"));
    }

    fn guess(&mut self, key: &str, value: impl Display, hint: &str) {
        self.line(format_args!(
            "{:<39} {MARK}: {hint}",
            format!("{key} = {value}")
        ));
    }

    /// Marks a setting that keeps its default, because the inputs leave its value open. An explicit
    /// default would override a `config-file`, and clients validate it more strictly.
    fn guess_default(&mut self, component: Component, key: &str) {
        if component.needs_value(key) {
            self.line(format_args!(
                "{MARK}: config.{}; no input gives a usable value",
                escaped(key)
            ));
        }
    }

    fn set_or_guess(&mut self, key: &str, value: impl Display, is_known: bool, hint: &str) {
        if is_known {
            self.set(key, value);
        } else {
            self.guess(key, value, hint);
        }
    }

    fn config(&mut self, key: &str, value: &str) {
        // TOML would take librdkafka's `max.in.flight` for the parent of its longer alias.
        let key = if key == "max.in.flight" {
            quoted(key)
        } else {
            key.to_owned()
        };
        self.set(&format!("config.{key}"), quoted(value));
    }

    /// Writes a note both as a comment in the file and to standard error.
    fn note(&mut self, note: &str) {
        let note = format!("note: {}", escaped(note));
        print_error(&note);
        self.line(format_args!("# {note}"));
    }
}

/// `text` as a TOML string.
fn quoted(text: &str) -> String {
    toml::Value::from(text).to_string()
}

const HEAD: &str = r#"# What happens when the link from the application to one broker is cut for half a minute?
#
# The first line is the question that this scenario answers. Change anything, then:
#   kdrill check FILE    validate this file        kdrill FILE               dashboard
#   kdrill schema        list all keys             kdrill FILE --headless    report
# Values marked "guessed" came from none of your files, and reports name them until you remove
# the mark. The timeline is an example.

[scenario]
format = 1
title = "A link is cut"
duration = "120s"
seed = 1                                # random seed
"#;

const TAIL: &str = r#"
[[timeline]]                            # same commands as at the ':' prompt: broker kill 2
at = "30s"
do = "link cut LINK"

[[timeline]]
at = "60s"
do = "link heal LINK"

[[expect]]                              # a headless run exits with 1 if one of these fails
min-delivered = "100%"
max-p99 = "45s"                         # records wait for as long as the link is cut
max-blocked = "1s"
# max-lag = 5000                        # with a [[consumer]]

[[expect]]
name = "no acknowledged record is lost"
no = ["acknowledged-loss"]
"#;
