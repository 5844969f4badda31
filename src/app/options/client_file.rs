//! The options of `kdrill lint` and `kdrill new`.

use std::ffi::OsStr;
use std::path::PathBuf;

use clap::builder::{EnumValueParser, PossibleValue, TypedValueParser};
use clap::error::ErrorKind;
use clap::{Arg, Args, Command, ValueEnum};

use crate::command::units;
use crate::import::config::{FORMATS, Selection};
use crate::import::unsupported::client_advice;
use crate::kafka::config::catalog::Component;
use crate::sim::time::SimSpan;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ClientFileArgs {
    /// The client library; detected by default.
    #[arg(long, value_name = "CLIENT", value_parser = ClientParser, ignore_case = true)]
    pub(crate) client: Option<ClientName>,
    /// The client's version, such as 3.9; for a kafka-python file, its release.
    #[arg(long, value_name = "VERSION")]
    pub(crate) version: Option<String>,
    /// The format of the configuration file; detected by default.
    #[arg(long, value_name = "FORMAT", value_parser = FORMATS.to_vec())]
    pub(crate) config_format: Option<String>,
    /// Active Spring, Quarkus or .NET profiles, separated by commas.
    #[arg(long, value_name = "NAMES")]
    pub(crate) profile: Option<String>,
    /// Which producer to read, if the file configures several.
    #[arg(long, value_name = "NAME")]
    pub(crate) section: Option<String>,
}

impl ClientFileArgs {
    pub(crate) fn selection(&self) -> Selection {
        Selection {
            client: self.client.map(|client| match client {
                ClientName::Java => Component::Producer,
                ClientName::Librdkafka => Component::Librdkafka,
            }),
            format: self.config_format.clone(),
            profile: self.profile.clone(),
            section: self.section.clone(),
            release: self
                .version
                .as_ref()
                .filter(|_| self.client.is_none())
                .and_then(|it| it.parse().ok()),
            ..Selection::of(Component::Producer)
        }
    }
}

/// Parses a [`ClientName`], and names the nearest one for a library that is not simulated.
#[derive(Clone)]
struct ClientParser;

impl TypedValueParser for ClientParser {
    type Value = ClientName;

    fn parse_ref(
        &self,
        command: &Command,
        arg: Option<&Arg>,
        value: &OsStr,
    ) -> Result<ClientName, clap::Error> {
        match value.to_str().and_then(client_advice) {
            Some(advice) => Err(clap::Error::raw(ErrorKind::InvalidValue, advice + "\n")),
            None => EnumValueParser::new().parse_ref(command, arg, value),
        }
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        let names = ClientName::value_variants().iter();
        Some(Box::new(names.filter_map(ValueEnum::to_possible_value)))
    }
}

/// Validate a producer configuration, and explain its guarantees.
#[derive(Clone, Debug, Args)]
#[non_exhaustive]
pub struct LintOptions {
    /// Properties, YAML, JSON, an env file, Python or a client's log; - is standard input.
    #[arg(value_name = "FILE")]
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) client: ClientFileArgs,
    /// Records per second, such as 500 or 10k.
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = rate)]
    pub(crate) rate: u64,
    /// Size of a record's value, such as 200 or 1KiB.
    #[arg(long, value_name = "BYTES", default_value_t = 1_024, value_parser = value_bytes)]
    pub(crate) value_bytes: u32,
    /// Number of partitions that the producer writes to.
    #[arg(long, value_name = "N", default_value_t = 12, value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) partitions: u32,
    /// Exit with 1 if the settings put records at risk, and with 3 if the file leaves that open.
    #[arg(long = "strict")]
    pub(crate) is_strict: bool,
    /// Output format.
    #[arg(id = "output-format", long = "format", value_name = "FORMAT")]
    #[arg(value_enum, default_value_t)]
    pub(crate) format: LintFormat,
}

#[derive(Clone, Copy, Debug, Default, clap::ValueEnum)]
pub(crate) enum LintFormat {
    #[default]
    Text,
    Json,
}

/// Generate a scenario from a template, or your clients and cluster.
#[derive(Clone, Debug, Default, Args)]
#[non_exhaustive]
pub struct NewOptions {
    /// Producer configuration files, in any format that `lint` reads; - is standard input.
    #[arg(long, visible_alias = "producer", value_name = "FILE", num_args = 1..)]
    pub(crate) properties: Vec<PathBuf>,
    #[command(flatten)]
    pub(crate) client: ClientFileArgs,
    /// Copy the simulated settings into the scenario instead of referring to the files.
    #[arg(long)]
    pub(crate) inline: bool,
    /// The cluster: output of `kafka-topics.sh --describe`, `kcat -L` or
    /// `kafka-consumer-groups.sh --describe`, Strimzi resources, a Compose file, or
    /// server.properties.
    #[arg(long, value_name = "FILE", num_args = 1..)]
    pub(crate) describe: Vec<PathBuf>,
    /// Two outputs of `kafka-get-offsets.sh`, the earlier first, for each partition's traffic.
    #[arg(long, value_name = "FILE", num_args = 1..=2, requires = "interval")]
    pub(crate) offsets: Vec<PathBuf>,
    /// The time between the two --offsets outputs, such as 60s.
    #[arg(long, value_name = "TIME", value_parser = units::duration, requires = "offsets")]
    pub(crate) interval: Option<SimSpan>,
    /// The topic to write to: once for all producers, or once for each.
    #[arg(long, value_name = "NAME")]
    pub(crate) topic: Vec<String>,
    /// Records per second of each producer, such as 500 or 10k.
    #[arg(long, value_name = "N", value_parser = rate, conflicts_with = "offsets")]
    pub(crate) rate: Option<u64>,
    /// Size of a record's value, such as 200 or 1KiB.
    #[arg(long, value_name = "BYTES", value_parser = value_bytes)]
    pub(crate) value_bytes: Option<u32>,
    /// Write the scenario to FILE, which must not exist.
    #[arg(short, long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
}

fn rate(text: &str) -> Result<u64, &'static str> {
    let with_unit = || {
        units::record_rate(text)
            .ok()
            .filter(|micro| micro.is_multiple_of(1_000_000))
            .map(|micro| micro / 1_000_000)
    };
    text.parse()
        .ok()
        .or_else(with_unit)
        .filter(|rate| *rate > 0)
        .ok_or("expected a whole number above 0, such as 500 or 10k")
}

fn value_bytes(text: &str) -> Result<u32, &'static str> {
    units::bytes(text)
        .ok()
        .filter(|bytes| *bytes < 1 << 30)
        .map(|bytes| bytes as u32)
        .ok_or("expected a size below 1GiB, such as 200 or 1KiB")
}

/// A client library.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum ClientName {
    /// The Apache Kafka Java client.
    #[default]
    Java,
    /// librdkafka and its language bindings.
    Librdkafka,
}
