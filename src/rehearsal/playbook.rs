//! The extension point for [`Plan`](super::plan::Plan), which is exhaustive and never changes.

use crate::sim::extension::Action;
use crate::sim::time::SimSpan;

use super::meaning::Meaning;

/// What a rehearsal specifies beyond its plan.
#[derive(Clone, Debug, Default)]
pub(crate) struct Playbook {
    /// One for each step of the plan.
    pub(crate) steps: Vec<StepTerms>,
    /// The causes that count as a correct diagnosis.
    pub(crate) diagnoses: Vec<String>,
    pub(crate) escalations: Vec<Escalation>,
    /// The meanings of the reference solution.
    pub(crate) solution: Vec<Meaning>,
    /// The first line of the solution that no operator could type.
    pub(crate) simulator_only: Option<String>,
}

/// How a step is ordered and graded.
#[derive(Clone, Debug, Default)]
pub(crate) struct StepTerms {
    /// It has no `when`, and opens at the first page.
    pub(crate) opens_at_page: bool,
    /// The index of the step that must be done first.
    pub(crate) after: Option<usize>,
    /// Any of these completes it.
    pub(crate) required: Vec<Meaning>,
    pub(crate) forbidden: Vec<Meaning>,
    pub(crate) is_optional: bool,
}

/// What another team does when it is asked.
#[derive(Clone, Debug)]
pub(crate) struct Escalation {
    pub(crate) team: &'static str,
    pub(crate) delay: SimSpan,
    pub(crate) actions: Vec<Action>,
    pub(crate) reply: String,
}
