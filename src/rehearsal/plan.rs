//! The playbook under the name by which `Scenario::plan` is still read.

pub use super::playbook::Playbook as Plan;

impl Plan {
    pub(crate) fn summarizing(&self) -> Self {
        self.clone()
    }
}
