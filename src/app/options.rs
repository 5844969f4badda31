//! The groups of flags and the value parsers that several subcommands share.

pub(crate) mod client_file;
mod defaulted;
pub(crate) mod focus;
pub(crate) mod image;
pub(crate) mod monitor;
pub(crate) mod screen;

use std::net::{Ipv4Addr, SocketAddr};

use crate::scenario::Overrides;

pub(crate) use defaulted::{Defaulted, DefaultedParser};

/// `--seed` and the values of `--set`, followed by the values that other flags stand for.
pub(crate) fn overrides(seed: Option<u64>, set: &[String], implied: &[Vec<String>]) -> Overrides {
    Overrides {
        seed,
        set: [set, &implied.concat()].concat(),
        ..Overrides::default()
    }
}

/// The arguments of a subcommand, from the words after its name.
#[cfg(test)]
pub(crate) fn parse<T: clap::Args>(words: &[&str]) -> Result<T, clap::Error> {
    let command = T::augment_args(clap::Command::new("test").no_binary_name(true));
    T::from_arg_matches(&command.try_get_matches_from(words)?)
}

/// Parses `--speed`: a factor above 0, a fraction, or `max` for infinity.
pub(crate) fn speed(text: &str) -> Result<f64, &'static str> {
    const EXPECTED: &str = "expected a number above 0, a fraction such as 1/2, or max";
    if text == "max" {
        return Ok(f64::INFINITY);
    }
    let (above, below) = text.split_once('/').unwrap_or((text, "1"));
    let number = |text: &str| text.trim().parse::<f64>().map_err(|_not_a_number| EXPECTED);
    let factor = number(above)? / number(below)?;
    if factor.is_finite() && 0.0 < factor {
        Ok(factor)
    } else {
        Err(EXPECTED)
    }
}

/// Parses a socket address. A port alone, or `localhost:PORT`, means the loopback interface.
pub(crate) fn address(text: &str) -> Result<SocketAddr, &'static str> {
    let port = text.strip_prefix("localhost:").unwrap_or(text);
    let local = port.parse().map(|port| (Ipv4Addr::LOCALHOST, port).into());
    local
        .or_else(|_no_port| text.parse())
        .map_err(|_neither| "expected an IP address and a port, such as 127.0.0.1:9464")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn speeds_are_factors_fractions_or_max() {
        assert_eq!(speed("4"), Ok(4.0));
        assert_eq!(speed("1/4"), Ok(0.25));
        assert_eq!(speed("max"), Ok(f64::INFINITY));
        assert!(
            ["0", "-1", "1/0", "fast", "nan", ""]
                .iter()
                .all(|text| speed(text).is_err())
        );
    }

    #[test]
    fn a_port_without_a_host_binds_to_loopback() {
        assert_eq!(address("9464").unwrap().to_string(), "127.0.0.1:9464");
        assert_eq!(address("localhost:9464"), address("127.0.0.1:9464"));
    }
}
