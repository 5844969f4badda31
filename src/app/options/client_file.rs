//! The flags with which `lint`, `new` and `explain` read a client's configuration file, and the
//! parsers of its load.

use std::ffi::OsStr;

use clap::builder::{EnumValueParser, PossibleValue, TypedValueParser};
use clap::error::ErrorKind;
use clap::{Arg, Args, Command, ValueEnum};

use crate::command::units;
use crate::import::config::{FORMATS, Selection};
use crate::import::unsupported::client_advice;
use crate::kafka::config::catalog::Component;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ClientFileOptions {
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

impl ClientFileOptions {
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

pub(crate) fn rate(text: &str) -> Result<u64, &'static str> {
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

pub(crate) fn value_bytes(text: &str) -> Result<u32, &'static str> {
    units::bytes(text)
        .ok()
        .filter(|bytes| *bytes < 1 << 30)
        .map(|bytes| bytes as u32)
        .ok_or("expected a size below 1GiB, such as 200 or 1KiB")
}

/// A client library.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum ClientName {
    /// The Apache Kafka Java client.
    #[default]
    Java,
    /// librdkafka and its language bindings.
    Librdkafka,
}
