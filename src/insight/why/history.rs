//! The steps that commands have applied, among which a chain finds its root cause.

use std::collections::VecDeque;
use std::sync::Arc;

use super::Link;
use crate::insight::events::action;
use crate::sim::command::Command;
use crate::sim::config::Config;
use crate::sim::event_batch::Emitted;
use crate::sim::extension::Occurrence;
use crate::sim::fact::Fact;
use crate::sim::operation::{Operation, Step};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// Steps kept at most.
const STEPS_MAX: usize = 4_096;

/// The latest steps, reverts included, oldest first. Clones share them until either adds one.
#[derive(Clone, Debug, Default)]
pub(in crate::insight) struct History(Arc<VecDeque<Applied>>);

#[derive(Clone, Debug)]
pub(super) struct Applied {
    pub(super) at: SimTime,
    pub(super) step: Step,
    /// `None` for a `Step::Command`, which has a fact of its own.
    operation: Option<Arc<Operation>>,
}

impl History {
    pub(in crate::insight) fn observe(&mut self, event: &Emitted) {
        match event {
            Emitted::Fact(stamped) => {
                if let Fact::CommandApplied(command) = &stamped.fact {
                    self.push(stamped.at, Step::Command(Command::clone(command)), None);
                }
            }
            Emitted::Occurrence(occurred) => {
                let is_refused = matches!(occurred.occurrence, Occurrence::OperationRefused(..));
                let Some(operation) = occurred.operation.as_ref().filter(|_| !is_refused) else {
                    return;
                };
                for step in operation
                    .steps
                    .iter()
                    .filter(|it| !matches!(it, Step::Command(_)))
                {
                    self.push(occurred.at, step.clone(), Some(Arc::clone(operation)));
                }
            }
        }
    }

    fn push(&mut self, at: SimTime, step: Step, operation: Option<Arc<Operation>>) {
        let steps = Arc::make_mut(&mut self.0);
        if steps.len() == STEPS_MAX {
            steps.pop_front();
        }
        steps.push_back(Applied {
            at,
            step,
            operation,
        });
    }

    pub(super) fn steps(&self) -> impl DoubleEndedIterator<Item = &Applied> {
        self.0.iter()
    }
}

impl Applied {
    /// The command, as the end of a chain.
    pub(super) fn link(&self, config: &Config) -> Link {
        let text = match (&self.step, &self.operation) {
            (Step::Command(command), _) => action::words(command, config),
            (_, operation) => escaped(operation.as_ref().map_or("", |it| &it.line)),
        };
        Link::since(self.at, text)
    }
}
