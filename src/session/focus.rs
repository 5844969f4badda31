//! Widens a run's focus: when a command names a background client, which only loads the brokers,
//! that client becomes fully simulated (exact).
//!
//! The run is replayed from the start with the wider focus as one of its overrides. It then equals
//! a run that began with this focus and got the same commands, so it rewinds and saves like any
//! other.

use super::Session;
use crate::os::interrupt::Interrupted;
use crate::sim::config::Peer;
use crate::text::strings::{escaped, listed};

impl Session {
    /// Suggests `--focus` for a run that falls behind real time, if a focus could help.
    pub(crate) fn focus_advice(&self) -> Option<String> {
        let focus = self.simulation.focus();
        let [first, _, ..] = focus.services() else {
            return None;
        };
        let name = escaped(&first.name);
        (!focus.is_partial()).then(|| format!("try --focus {name}"))
    }

    /// The fully simulated services, or else groups; `None` if all clients are fully simulated.
    pub(crate) fn focus_names(&self) -> Option<Vec<&str>> {
        let focus = Some(self.simulation.focus()).filter(|it| it.is_partial())?;
        let [services, groups] = focus.names(true, self.simulation.config());
        Some(if services.is_empty() {
            groups
        } else {
            services
        })
    }

    /// The debrief's note on the focus; `None` if all clients are fully simulated.
    pub(super) fn focus_note(&self) -> Option<String> {
        let exact = self.focus_names()?;
        let focus = self.simulation.focus();
        let counted = focus
            .services()
            .iter()
            .filter(|it| focus.has_producer(it.first()) && focus.counts(it.first()));
        let counted: Vec<_> = counted.map(|it| it.name.as_str()).collect();
        Some(format!(
            "Focus: {}. The other services only loaded the brokers. Records are those of {}.",
            listed(&exact, "and"),
            listed(&counted, "and"),
        ))
    }

    /// Replays the run with `hosts` added to the focus. An interruption leaves the run unchanged.
    pub(super) fn focus_on(&mut self, hosts: &[Peer]) -> Result<(), Interrupted> {
        let wider = self.spec.scenario.focused_on(hosts);
        wider.map_or(Ok(()), |scenario| self.replay_as(scenario))
    }
}
