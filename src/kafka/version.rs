//! Apache Kafka version numbers of clients and brokers: parsing, ordering and the supported range.
//!
//! Invariant: versions compare numerically (`3.10` is newer than `3.9`), and a missing patch is 0
//! (`4.2` is `4.2.0`).

use std::fmt;
use std::str::FromStr;

/// A release of Apache Kafka: `major.minor.patch`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KafkaVersion {
    /// The first number.
    pub(crate) major: u16,
    /// The second number.
    pub minor: u16,
    /// The third number, 0 where none was written.
    pub(crate) patch: u16,
}

impl KafkaVersion {
    /// The oldest Java client whose behaviour is known here: the first with
    /// `delivery.timeout.ms` (KIP-91).
    pub(crate) const OLDEST_CLIENT: Self = Self::new(2, 1, 0);
    /// The oldest broker line: the first in which `KRaft` is ready for production (KIP-833).
    pub(crate) const OLDEST_BROKER: Self = Self::new(3, 3, 0);
    /// The line that a scenario gets when it names none.
    pub(crate) const DEFAULT: Self = Self::new(4, 3, 0);
    /// The newest line, for clients and brokers alike; any patch of it is accepted.
    pub const NEWEST: Self = Self::new(4, 4, 0);
    /// The last line that can run with `ZooKeeper`.
    pub(crate) const LAST_WITH_ZOOKEEPER: Self = Self::new(3, 9, 0);

    /// The version `major.minor.patch`.
    pub const fn new(major: u16, minor: u16, patch: u16) -> Self {
        Self {
            major,
            minor,
            patch,
        }
    }

    /// Whether a broker answers a commit with `PRODUCER_FENCED` once it has aborted the
    /// transaction (KAFKA-20785). 4.4.0 lacks that change.
    pub(crate) fn fences_late_commits(self) -> bool {
        (Self::new(4, 3, 2)..Self::new(4, 4, 0)).contains(&self)
    }

    /// The Apache Kafka release in the Confluent Platform release, from 5.0, with this number.
    pub(crate) const fn of_confluent_platform(self) -> Self {
        match self.major {
            5 => Self::new(2, self.minor, self.patch),
            6 => Self::new(2, self.minor + 6, self.patch),
            7.. => Self::new(self.major - 4, self.minor, self.patch),
            _ => self,
        }
    }

    /// Whether this release is `major.minor` or newer.
    pub(crate) fn at_least(self, major: u16, minor: u16) -> bool {
        self >= Self::new(major, minor, 0)
    }

    /// Whether a Java client of this version can be simulated.
    pub(crate) fn is_supported_client(self) -> bool {
        self >= Self::OLDEST_CLIENT && !self.at_least(Self::NEWEST.major, Self::NEWEST.minor + 1)
    }

    /// Whether a broker of this version can be simulated.
    pub(crate) fn is_supported_broker(self) -> bool {
        self >= Self::OLDEST_BROKER && self.is_supported_client()
    }
}

/// A text that is not `major.minor` or `major.minor.patch`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VersionError {
    /// The rejected text.
    pub text: String,
}

impl fmt::Display for VersionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "'{}' is not a version; write it as 4.3 or 4.3.1",
            self.text
        )
    }
}

impl std::error::Error for VersionError {}

impl FromStr for KafkaVersion {
    type Err = VersionError;

    fn from_str(text: &str) -> Result<Self, VersionError> {
        let error = || VersionError {
            text: text.to_owned(),
        };
        let number = |part: &str| {
            let digits = !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
            part.parse::<u16>()
                .ok()
                .filter(|_| digits)
                .ok_or_else(error)
        };
        let parts: Vec<&str> = text.trim().split('.').collect();
        match parts[..] {
            [major, minor] => Ok(Self::new(number(major)?, number(minor)?, 0)),
            [major, minor, patch] => Ok(Self::new(number(major)?, number(minor)?, number(patch)?)),
            _ => Err(error()),
        }
    }
}

impl fmt::Display for KafkaVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn version(text: &str) -> KafkaVersion {
        text.parse().unwrap()
    }

    #[test]
    fn a_version_without_a_patch_number_parses_as_patch_0() {
        assert_eq!(version("4.3"), version("4.3.0"));
        assert_eq!(version("4.3").to_string(), "4.3.0");
    }

    #[test]
    fn versions_order_as_numbers() {
        assert!(version("3.9.2") < version("3.10"));
        assert!(version("3.9.1").at_least(3, 9));
    }

    #[test]
    fn clients_are_supported_from_2_1_and_brokers_from_3_3_up_to_4_4() {
        assert!(version("2.1").is_supported_client());
        assert!(!version("2.0.1").is_supported_client());
        assert!(version("3.3").is_supported_broker());
        assert!(!version("3.2.3").is_supported_broker());
        assert!(version("4.4.7").is_supported_broker());
        assert!(!version("4.5").is_supported_client());
    }

    #[test]
    fn a_malformed_version_is_refused_with_an_error_that_holds_the_input() {
        for text in ["", "4", "4.x", "4.3.1.2", "4.+3", "4.99999", "v4.3"] {
            assert_eq!(text.parse::<KafkaVersion>().unwrap_err().text, text);
        }
    }
}
