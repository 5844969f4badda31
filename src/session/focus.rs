//! Widens a run's focus: when a command names a background client, which only loads the brokers,
//! that client becomes fully simulated (exact).
//!
//! The run is replayed from the start with the wider focus as one of its overrides. It then equals
//! a run that began with this focus and got the same commands, so it rewinds and saves like any
//! other.

use super::{Memory, Session};
use crate::os::interrupt::Interrupted;
use crate::sim::command::operation::Operation;
use crate::sim::command::operation::meaning::Meaning;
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

    pub(super) fn focus_on_clients_of(&mut self, operation: &Operation) -> Result<(), Interrupted> {
        let setup = &self.scenario.setup;
        let config = self.simulation.config();
        if !setup.focus.is_partial() || !operation.meanings(config).iter().any(Meaning::is_change) {
            return Ok(());
        }
        let hosts = setup.clients_named(config, [operation].into_iter());
        self.focus_on(&hosts)
    }

    /// Replays the run with `hosts` added to the focus. An interruption leaves the run unchanged.
    pub(super) fn focus_on(&mut self, hosts: &[Peer]) -> Result<(), Interrupted> {
        let Some(scenario) = self.scenario.focused_on(hosts) else {
            return Ok(());
        };
        let memory = if self.snapshots.are_kept() {
            Memory::Snapshots
        } else {
            Memory::ForwardsOnly
        };
        let mut wider = Self::open(scenario, memory);
        wider.attempt = self.attempt.clone();
        wider.insight.watch_like(&self.insight);
        for &metric in &self.tracked {
            // Cannot fail: the original run tracked these within the same series limit.
            let _tracked = wider.track(metric);
        }
        wider.restart_snapshots();
        wider.run_to("replaying with a wider focus", self.now())?;
        if self.is_on_call() && self.called_at().is_some() {
            // The page may now come a little later.
            wider.skip_to_page();
        }
        wider.shell = self.shell.clone();
        wider.what_ifs = std::mem::take(&mut self.what_ifs);
        wider.trials = self.trials.take();
        *self = wider;
        Ok(())
    }
}
