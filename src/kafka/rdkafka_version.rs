//! librdkafka release numbers: parsing, the supported range, and behaviour that differs by release.
//!
//! Invariant: as with Kafka's versions, releases compare numerically and a missing patch is 0.

use std::fmt;
use std::str::FromStr;

use super::version::{KafkaVersion, VersionError};

/// A release of librdkafka: `major.minor.patch`, independent of Kafka's version numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RdkafkaVersion {
    /// The first number.
    pub(crate) major: u16,
    /// The second number.
    pub minor: u16,
    /// The third number, 0 where none was written.
    pub(crate) patch: u16,
}

impl RdkafkaVersion {
    /// The oldest release whose behaviour was measured.
    pub(crate) const OLDEST: Self = Self::new(2, 12, 0);
    /// The release that a scenario gets when it names none.
    pub(crate) const DEFAULT: Self = Self::new(2, 16, 0);
    /// The newest line; any patch of it is accepted.
    pub const NEWEST: Self = Self::new(2, 16, 0);

    /// The release `major.minor.patch`.
    pub const fn new(major: u16, minor: u16, patch: u16) -> Self {
        Self {
            major,
            minor,
            patch,
        }
    }

    /// Whether this release is `major.minor` or newer.
    #[inline]
    pub(crate) fn at_least(self, major: u16, minor: u16) -> bool {
        self >= Self::new(major, minor, 0)
    }

    /// Whether a client of this release can be simulated.
    pub(crate) fn is_supported(self) -> bool {
        self >= Self::OLDEST && !self.at_least(Self::NEWEST.major, Self::NEWEST.minor + 1)
    }

    /// Whether messages time out at their deadline while all brokers are down. Since 2.16 a
    /// rebootstrap takes the partitions from their brokers' threads, which notice
    /// `message.timeout.ms` only after their reconnect backoff.
    pub(crate) fn expires_while_disconnected(self) -> bool {
        self.at_least(2, 16)
    }
}

impl FromStr for RdkafkaVersion {
    type Err = VersionError;

    fn from_str(text: &str) -> Result<Self, VersionError> {
        let KafkaVersion {
            major,
            minor,
            patch,
        } = text.parse()?;
        Ok(Self::new(major, minor, patch))
    }
}

impl fmt::Display for RdkafkaVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> RdkafkaVersion {
        text.parse().unwrap()
    }

    #[test]
    fn measured_releases_are_supported_and_no_others() {
        for text in ["2.12.1", "2.15", "2.16.9"] {
            assert!(version(text).is_supported(), "{text}");
        }
        for text in ["1.9.2", "2.11.1", "2.17", "4.3"] {
            assert!(!version(text).is_supported(), "{text}");
        }
    }

    #[test]
    fn messages_expire_while_disconnected_since_2_16() {
        assert!(!version("2.15.3").expires_while_disconnected());
        assert!(version("2.16").expires_while_disconnected());
    }
}
