//! Compatibility conversions between a fully [`Loaded`] scenario and the older public [`Scenario`]
//! type, which holds only part of a scenario file.

use std::path::Path;
use std::sync::Arc;

use super::view::View;
use super::{Loaded, Note, Overrides, Problems, Scenario, Source, open};
use crate::compact::SortedMap;
use crate::insight::expect::spec::Spec;
use crate::insight::exposition::Naming;
use crate::rehearsal::playbook::Playbook;
use crate::sim::extension::Setup;

/// Marks a [`Scenario`] that lacks part of its file.
const INCOMPLETE: &str = "this scenario uses keys that `scenario::load` cannot return; \
    use `scenario::open` and `Session::open`";

/// Like [`open`], but returns only what [`Scenario`] can hold.
pub fn load(source: Source, overrides: &Overrides) -> Result<Scenario, Problems> {
    open(source, overrides).map(Loaded::into_scenario)
}

impl Loaded {
    /// Converts to a `Scenario`, adding a note if that loses more than the view and narration.
    pub(crate) fn into_scenario(self) -> Scenario {
        let mut scenario = Arc::unwrap_or_clone(self.scenario);
        if self.setup != Setup::from(Arc::clone(&scenario.config))
            || self.specs.len() != scenario.expectations.len()
            || scenario.plan.as_ref().is_some_and(|it| it.is_incomplete())
        {
            scenario.notes.push(Note {
                text: INCOMPLETE.to_owned(),
                position: None,
                rendered: format!("note: {INCOMPLETE}"),
            });
        }
        scenario
    }

    /// A library rehearsal that came through the released API, with the conditions that `Scenario`
    /// cannot hold. Without them it would never page.
    fn of_library(scenario: &Arc<Scenario>) -> Option<Self> {
        let origin = &scenario.origin;
        if !matches!(origin.source, Source::Embedded(_))
            || scenario.plan.is_none()
            || scenario.notes.iter().all(|note| note.text != INCOMPLETE)
        {
            return None;
        }
        let mut whole = open(origin.source.clone(), &origin.overrides).ok()?;
        // The caller may have changed the scenario after loading it.
        if whole.config != scenario.config {
            whole.setup = Arc::clone(&scenario.config).into();
        }
        if whole.expectations != scenario.expectations {
            whole.specs = Spec::all(&scenario.expectations);
        }
        let conditions = |it: &Scenario| {
            let plan = it.plan.as_ref();
            plan.map(|it| (it.alerts.clone(), it.steps.clone(), it.victory.clone()))
        };
        (conditions(&whole) == conditions(scenario)).then(|| Self {
            scenario: Arc::clone(scenario),
            playbook: adapted(&whole.playbook, scenario),
            ..whole
        })
    }

    /// Undoes [`Loaded::into_scenario`] for a value that came through a released callback.
    pub(crate) fn restore(scenario: Scenario) -> Self {
        // A pipe cannot be read twice.
        let reopened = scenario
            .path
            .as_deref()
            .is_none_or(Path::is_file)
            .then(|| open(scenario.origin.source.clone(), &scenario.origin.overrides));
        match reopened {
            Some(Ok(loaded)) if scenario.notes.iter().any(|note| note.text == INCOMPLETE) => loaded,
            // The callback may have changed the scenario after loading it.
            Some(Ok(loaded)) if loaded.config == scenario.config => Self {
                playbook: adapted(&loaded.playbook, &scenario),
                view: loaded.view,
                shell: loaded.shell,
                narration: loaded.narration,
                lesson: loaded.lesson,
                monitor: loaded.monitor,
                naming: loaded.naming,
                document: loaded.document,
                changes: loaded.changes,
                snapshot: loaded.snapshot,
                optional_history: loaded.optional_history,
                python_clients: loaded.python_clients,
                platforms: loaded.platforms,
                file_caveats: loaded.file_caveats,
                ..Arc::new(scenario).into()
            },
            _ => Arc::new(scenario).into(),
        }
    }
}

/// The playbook with the plan of a scenario that a program may have changed.
fn adapted(playbook: &Playbook, scenario: &Scenario) -> Arc<Playbook> {
    let plan = scenario.plan.as_ref();
    let playbook = plan.map(|it| playbook.clone().with_plan(it, &scenario.config));
    Arc::new(playbook.unwrap_or_default())
}

impl From<Arc<Scenario>> for Loaded {
    fn from(scenario: Arc<Scenario>) -> Self {
        if let Some(whole) = Self::of_library(&scenario) {
            return whole;
        }
        Self {
            setup: Arc::clone(&scenario.config).into(),
            specs: Spec::all(&scenario.expectations),
            playbook: adapted(&Playbook::default(), &scenario),
            view: View::default(),
            shell: crate::shell::Profile::default(),
            narration: Arc::default(),
            lesson: Arc::default(),
            challenge: None,
            monitor: Arc::default(),
            naming: Naming::default(),
            served: None,
            caveats: Vec::new(),
            guesses: Vec::new(),
            routine_notes: Vec::new(),
            document: Arc::default(),
            changes: super::changes::Changes::default(),
            snapshot: super::snapshot::FileSnapshot::default(),
            optional_history: Vec::new(),
            python_clients: SortedMap::new(),
            platforms: SortedMap::new(),
            file_caveats: Vec::new(),
            note_producers: Vec::new(),
            files: scenario.path.iter().cloned().collect(),
            scenario,
        }
    }
}
