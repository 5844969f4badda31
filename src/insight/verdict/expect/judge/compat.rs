//! The released adapter `is_event`, which matches one fact against an event expectation.

use super::matches;
use crate::insight::events::row::Event;
use crate::insight::expect::expectation::EventCheck;
use crate::insight::expect::spec::Options;
use crate::sim::config::Config;
use crate::sim::fact::Fact;

/// Whether `check` counts `fact`.
pub fn is_event(check: &EventCheck, fact: &Fact, config: &Config) -> bool {
    matches(check, &Options::default(), Event::Fact(fact), config)
}
