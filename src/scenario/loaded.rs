//! `Loaded`: a scenario with everything that its files specify. New data goes here, because the
//! public [`Scenario`] struct is exhaustive and cannot gain fields.

use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::insight::expect::spec::Spec;
use crate::insight::exposition::Naming;
use crate::insight::monitor;
use crate::rehearsal::narration::Caption;
use crate::rehearsal::playbook::Playbook;
use crate::sim::config::Peer;
use crate::sim::extension::Setup;
use crate::sim::ids::ProducerIndex;

use super::challenge::Challenge;
use super::lesson::Lesson;
use super::served::Served;
use super::view::View;
use super::{Scenario, Source};

/// A scenario with everything that its files specify.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Loaded {
    pub(crate) scenario: Arc<Scenario>,
    /// Shares its `Config` with `scenario`.
    pub(crate) setup: Setup,
    /// All expectations. `scenario` has only those that `Expectation` can express.
    pub(crate) specs: Arc<[Spec]>,
    /// The full playbook that `scenario.plan` summarizes; empty if there is no plan.
    pub(crate) playbook: Arc<Playbook>,
    pub(crate) view: View,
    pub(crate) shell: crate::shell::Profile,
    pub(crate) narration: Arc<[Caption]>,
    pub(crate) lesson: Arc<Lesson>,
    /// Not set under `--set`, which could invalidate it. A what-if passes it on.
    pub(crate) challenge: Option<Arc<Challenge>>,
    pub(crate) monitor: Arc<monitor::Setup>,
    /// How metrics are named for Prometheus.
    pub(crate) naming: Naming,
    /// Set if real clients take part.
    pub(crate) served: Option<Arc<Served>>,
    /// For each note, the first producer of the only table that it is about.
    pub(super) note_producers: Vec<Option<ProducerIndex>>,
    pub(super) files: Vec<PathBuf>,
}

impl Loaded {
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

    /// The setup from which the simulation is built.
    pub fn setup(&self) -> &Setup {
        &self.setup
    }

    /// The scenario file and every file that it refers to.
    pub fn files(&self) -> &[PathBuf] {
        &self.files
    }

    /// Whether one of its files is a pipe, which cannot be read again.
    pub(crate) fn has_pipe(&self) -> bool {
        let is_pipe = |file: &PathBuf| !file.is_file() || file.starts_with("/dev");
        self.files.iter().any(is_pipe)
    }

    /// The scenario's file, or for a generated scenario the file that it extends.
    pub(crate) fn home(&self) -> Option<&Path> {
        let is_generated = matches!(self.origin.source, Source::Text { .. });
        let extended = self.files.first().filter(|_| is_generated);
        self.path.as_deref().or(extended.map(PathBuf::as_path))
    }

    /// The same scenario with these hosts in focus too; `None` if they are exact already.
    pub(crate) fn focused_on(&self, hosts: &[Peer]) -> Option<Self> {
        let focus = &self.setup.focus;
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
        let overrides = &mut Arc::make_mut(&mut wider.scenario).origin.overrides;
        overrides.set.push(focus_override(&named));
        // Clients that the playbook needs stay exactly simulated without being named.
        let producers = focus.producers(&self.config).map(Peer::Producer);
        let groups = self
            .config
            .group_indices()
            .filter(|it| focus.has_group(*it));
        let exact: Vec<_> = producers.chain(groups.map(Peer::Group)).collect();
        wider.setup.set_focus(named, &exact);
        Some(wider)
    }

    /// The same scenario without its faults and other commands.
    pub(crate) fn without_timeline(&self) -> Self {
        let mut healthy = self.clone();
        healthy.setup.timeline.clear();
        Arc::make_mut(&mut healthy.setup.config).timeline.clear();
        Arc::make_mut(&mut healthy.scenario).config = Arc::clone(&healthy.setup.config);
        healthy
    }
}

/// The value of `--set` that puts these services and groups in focus; none makes a run exact.
pub(crate) fn focus_override(names: &[String]) -> String {
    format!("scenario.focus={}", toml::Value::from(names.to_vec()))
}

impl Deref for Loaded {
    type Target = Scenario;

    fn deref(&self) -> &Scenario {
        &self.scenario
    }
}
