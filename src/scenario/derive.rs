//! Derives one scenario from another: with other overrides, a wider focus, or no timeline.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::sources::Sources;
use super::{Clients, Overrides, Problems, Scenario, Source, key_tracking, open_with};
use crate::command::Names;
use crate::insight::verdict::caveat::Caveat;
use crate::insight::verdict::expect::expectation::{Check, Expectation};
use crate::sim::command::operation::Operation;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::config::{Config, HistoryDetail, Peer};
use crate::sim::time::SimTime;

impl Scenario {
    /// The value of `extends` that names this scenario from anywhere. The error is ready to print.
    pub(crate) fn reference(&self) -> Result<String, String> {
        let source = &self.origin.source;
        let shown = super::select::shown(source);
        match source {
            Source::Path(path) if !path.is_file() => Err(format!(
                "error: {shown}: the scenario must be a regular file"
            )),
            Source::Path(path) => std::path::absolute(path)
                .ok()
                .and_then(|path| path.to_str().map(str::to_owned))
                .ok_or_else(|| format!("error: {shown}: the path is not valid UTF-8")),
            Source::Embedded(name) | Source::Text { name, .. } => Ok(name.clone()),
        }
    }

    /// The scenario file and every file that it refers to.
    #[doc(hidden)]
    pub fn files(&self) -> &[PathBuf] {
        &self.files
    }

    /// The scenario with other overrides, from its files as they were when it was loaded.
    pub(crate) fn reopen(&self, overrides: &Overrides) -> Result<Self, Problems> {
        Ok(self
            .open_beside(&self.origin.source, overrides)?
            .with_caveats(&self.caveats))
    }

    /// The notes that each run repeats. `kdrill check` also shows the others.
    pub(crate) fn run_notes(&self) -> impl Iterator<Item = &super::Note> {
        self.notes.iter().filter(|note| !note.is_routine)
    }

    /// If none of the user's expectations applies, each stays as an inconclusive one.
    pub(crate) fn with_caveats(mut self, caveats: &[Caveat]) -> Self {
        if self.expectations.is_empty() {
            let left_out = caveats.iter().filter_map(|it| {
                let check = Check::LeftOut(it.detail.clone());
                Some(Expectation::new(it.expectation.clone()?, check))
            });
            self.expectations = left_out.collect();
        }
        self.caveats = caveats.to_vec();
        self
    }

    /// [`Scenario::reopen`] with further values of `--set`.
    pub(crate) fn with_sets(&self, sets: &[String]) -> Result<Self, Problems> {
        let mut overrides = self.origin.overrides.clone();
        overrides.set.extend_from_slice(sets);
        self.reopen(&overrides)
    }

    fn open_beside(&self, source: &Source, overrides: &Overrides) -> Result<Self, Problems> {
        open_with(
            Sources::of(&self.snapshot),
            source.clone(),
            (overrides, Clients::Simulated),
        )
    }

    /// From when the run differs from the lesson that the scenario is or extends.
    pub(crate) fn lesson_changed_from(&self) -> Option<SimTime> {
        self.changes.lesson.as_ref()?.changed_from
    }

    /// Whether the expectations are a lesson's, which describe its fault instead of a goal.
    pub(crate) fn has_lesson_expectations(&self) -> bool {
        self.changes
            .lesson
            .as_ref()
            .is_some_and(|it| it.has_expectations)
    }

    /// The lesson as it is written, with the end and the focus of this run.
    pub(crate) fn unchanged_lesson(&self) -> Option<Self> {
        let mut overrides = Overrides {
            until: Some(self.config.duration),
            ..Overrides::default()
        };
        overrides
            .set
            .push(focus_override(self.config.focus.named()));
        if self.config.focus.is_partial() {
            // They may be about clients outside the focus.
            overrides.set.push("expect=[]".to_owned());
        }
        self.open_beside(&self.changes.lesson.as_ref()?.source, &overrides)
            .ok()
    }

    /// The scenario that an unchanged lesson names as its state before.
    pub(crate) fn lesson_before(&self) -> Option<Self> {
        let name = self.lesson.before.clone()?;
        if self.lesson_changed_from() == Some(SimTime::ZERO) {
            return None;
        }
        self.open_beside(&Source::Embedded(name), &Overrides::default())
            .ok()
    }

    /// Whether brokers, topics and clients match. Commands and panes refer to them by index.
    pub(crate) fn has_hosts_of(&self, other: &Self) -> bool {
        let one = Names::of(&self.config);
        let other = Names::of(&other.config);
        one.all() == other.all()
            && one.brokers().eq(other.brokers())
            && one.members().eq(other.members())
    }

    /// The scenario with the key tracking and focus that it would have with these operations in its
    /// timeline; `None` if it has them already. `config` includes what earlier commands have added.
    pub(crate) fn prepared_for(&self, operations: &[&Operation], config: &Config) -> Option<Self> {
        let operations = operations.iter().copied();
        let mut moved = key_tracking::moved(&self.optional_history, operations.clone(), config);
        moved.retain(|&topic| key_tracking::history(config, topic) == Some(HistoryDetail::Sums));
        let tracking = (!moved.is_empty()).then(|| {
            let mut tracking = self.clone();
            key_tracking::track(tracking.config_mut(), &moved);
            if self.config.focus.is_partial() {
                // All producers of a tracked topic must be exact.
                tracking
                    .config_mut()
                    .set_focus(self.config.focus.named().to_vec(), &self.exact_clients());
            }
            tracking
        });
        if !self.config.focus.is_partial() {
            return tracking;
        }
        let changes = operations.filter(|it| it.meanings(config).iter().any(Meaning::is_change));
        let hosts = config.clients_named(changes);
        tracking
            .as_ref()
            .unwrap_or(self)
            .focused_on(&hosts)
            .or(tracking)
    }

    /// The producers and groups that are simulated exactly.
    pub(crate) fn exact_clients(&self) -> Vec<Peer> {
        let focus = &self.config.focus;
        let producers = focus.producers(&self.config).map(Peer::Producer);
        let groups = self
            .config
            .group_indices()
            .filter(|it| focus.has_group(*it));
        producers.chain(groups.map(Peer::Group)).collect()
    }

    /// The configuration, which is copied first if a run shares it.
    pub(crate) fn config_mut(&mut self) -> &mut Config {
        Arc::make_mut(&mut self.config)
    }

    /// The scenario's file, or for a generated scenario the file that it extends.
    pub(crate) fn home(&self) -> Option<&Path> {
        let is_generated = matches!(self.origin.source, Source::Text { .. });
        let extended = self.files.first().filter(|_| is_generated);
        self.path.as_deref().or(extended.map(PathBuf::as_path))
    }

    /// The same scenario with these hosts in focus too; `None` if they are exact already.
    pub(crate) fn focused_on(&self, hosts: &[Peer]) -> Option<Self> {
        let focus = &self.config.focus;
        let mut named = focus.named().to_vec();
        for name in hosts
            .iter()
            .filter_map(|it| focus.background_name(*it, &self.config))
        {
            if !named.iter().any(|it| it == name) {
                named.push(name.to_owned());
            }
        }
        if named.len() == focus.named().len() {
            return None;
        }
        let mut wider = self.clone();
        let overrides = &mut wider.origin.overrides;
        overrides.set.push(focus_override(&named));
        // Clients that the playbook needs stay exactly simulated without being named.
        wider.config_mut().set_focus(named, &self.exact_clients());
        Some(wider)
    }

    /// The same scenario without its faults and other commands.
    pub(crate) fn without_timeline(&self) -> Self {
        let mut healthy = self.clone();
        healthy.config_mut().timeline.clear();
        healthy
    }
}

/// The value of `--set` that puts these services and groups in focus; none makes a run exact.
pub(crate) fn focus_override(names: &[String]) -> String {
    format!("scenario.focus={}", toml::Value::from(names.to_vec()))
}
