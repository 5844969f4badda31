//! The value of a flag that has a default, for a subcommand that must know whether it was given.

use std::ffi::OsStr;

use clap::builder::TypedValueParser;
use clap::parser::ValueSource;
use clap::{Arg, Command};

/// Unlike with an `Option`, the help shows the default.
#[derive(Clone, Copy)]
pub(crate) struct Defaulted<T> {
    pub(crate) value: T,
    pub(crate) is_given: bool,
}

/// Parses a [`Defaulted`] value with the parser that it holds.
#[derive(Clone)]
pub(crate) struct DefaultedParser<P>(pub(crate) P);

impl<P: TypedValueParser> TypedValueParser for DefaultedParser<P> {
    type Value = Defaulted<P::Value>;

    fn parse_ref(
        &self,
        command: &Command,
        arg: Option<&Arg>,
        value: &OsStr,
    ) -> Result<Self::Value, clap::Error> {
        self.parse_ref_(command, arg, value, ValueSource::CommandLine)
    }

    fn parse_ref_(
        &self,
        command: &Command,
        arg: Option<&Arg>,
        value: &OsStr,
        source: ValueSource,
    ) -> Result<Self::Value, clap::Error> {
        Ok(Defaulted {
            value: self.0.parse_ref(command, arg, value)?,
            is_given: source == ValueSource::CommandLine,
        })
    }
}
