//! Makes a background client exact when a command names it.
//!
//! The run is replayed from the start with the wider focus, which becomes one of its overrides.
//! It is then the run that this focus gives with the same commands, so it rewinds and saves as
//! any other does.

use super::{Memory, Session};
use crate::os::interrupt::Interrupted;
use crate::sim::command::operation::Operation;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::config::Peer;
use crate::text::strings::{escaped, listed};

impl Session {
    /// What to tell the user of a run that falls behind real time, if a focus could help.
    pub(crate) fn focus_advice(&self) -> Option<String> {
        let focus = self.simulation.focus();
        let [first, _, ..] = focus.services() else {
            return None;
        };
        let name = escaped(&first.name);
        (!focus.is_partial()).then(|| format!("try --focus {name}"))
    }

    /// The exact services, or else groups; `None` if all clients are exact.
    pub(crate) fn focus_names(&self) -> Option<Vec<&str>> {
        let focus = Some(self.simulation.focus()).filter(|it| it.is_partial())?;
        let [services, groups] = focus.names(true, self.simulation.config());
        Some(if services.is_empty() {
            groups
        } else {
            services
        })
    }

    /// What a debrief says about the focus.
    pub(super) fn focus_note(&self) -> Option<String> {
        let (exact, focus) = (self.focus_names()?, self.simulation.focus());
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
        let (setup, config) = (&self.scenario.setup, self.simulation.config());
        if !setup.focus.is_partial() || !operation.meanings(config).iter().any(Meaning::is_change) {
            return Ok(());
        }
        let hosts = setup.clients_named(config, [operation].into_iter());
        self.focus_on(&hosts)
    }

    /// An interruption leaves the run as it was.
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
            // This run samples them within the same limit.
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
