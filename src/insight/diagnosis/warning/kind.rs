//! The types behind the warning table: a warning's definition, the dispatch of its check, and the
//! generated reference page.

use strum::VariantArray;

use super::table::{DEFINITIONS, WarningKind};
use super::{Checked, Checkup, Scope, Subject};
use crate::insight::measurement::condition::Observed;
use crate::remedy::Remedy;
use crate::sim::Simulation;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicIndex};

pub(crate) struct Definition {
    pub(super) check: Check,
    /// A plural phrase to follow a count.
    pub(crate) summary: &'static str,
    #[cfg(test)]
    pub(super) trigger: &'static str,
    /// For the condition itself. Those for its cause come first.
    pub(crate) remedies: &'static [Remedy],
    /// Where a condition's `why` chain ends if no command caused it.
    pub(crate) cause: &'static str,
    pub(crate) total: Total,
}

/// What the text of a warning adds up. Such a text supersedes the earlier ones.
#[derive(Clone, Copy)]
pub(crate) enum Total {
    None,
    OfRun,
    /// It starts again in each period, and falls towards the end of one.
    OfPeriod,
}

/// Returns `None` if nothing is wrong. A condition reads only the engine's present state, so `why`
/// can use it as a link.
#[derive(Clone, Copy)]
pub(super) enum Check {
    Run(fn(&Checkup<'_>) -> Option<Checked>),
    Producer(fn(ProducerIndex, &Checkup<'_>) -> Option<Checked>),
    Group(fn(GroupIndex, &Checkup<'_>) -> Option<Checked>),
    Broker(fn(BrokerIndex, &Checkup<'_>) -> Option<Checked>),
    Topic(fn(TopicIndex, &Checkup<'_>) -> Option<Checked>),
    ProducerCondition(fn(ProducerIndex, &Simulation) -> Option<Observed>),
    GroupCondition(fn(GroupIndex, &Simulation) -> Option<Observed>),
    BrokerCondition(fn(BrokerIndex, &Simulation) -> Option<Observed>),
}

impl WarningKind {
    /// The conditions that hold for a subject, in display order.
    pub(crate) fn conditions(
        subject: Subject,
        simulation: &Simulation,
    ) -> impl Iterator<Item = Self> {
        let all = Self::VARIANTS.iter().copied();
        all.filter(move |kind| kind.observe(subject, simulation).is_some())
    }

    /// The name that users see, such as `buffer-bound`.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub(crate) fn definition(self) -> &'static Definition {
        &DEFINITIONS[self as usize]
    }

    pub(super) fn scope(self) -> Scope {
        match self.definition().check {
            Check::Run(_) => Scope::Run,
            Check::Producer(_) | Check::ProducerCondition(_) => Scope::Producers,
            Check::Group(_) | Check::GroupCondition(_) => Scope::Groups,
            Check::Broker(_) | Check::BrokerCondition(_) => Scope::Brokers,
            Check::Topic(_) => Scope::Topics,
        }
    }

    pub(super) fn check(self, subject: Subject, checkup: &Checkup<'_>) -> Option<Checked> {
        match (self.definition().check, subject) {
            (Check::Run(check), _) => check(checkup),
            (Check::Producer(check), Subject::Producer(it)) => check(it, checkup),
            (Check::Group(check), Subject::Group(it)) => check(it, checkup),
            (Check::Broker(check), Subject::Broker(it)) => check(it, checkup),
            (Check::Topic(check), Subject::Topic(it)) => check(it, checkup),
            _ => self
                .observe(subject, checkup.simulation)
                .map(|it| Checked::Raised(it.message)),
        }
    }

    /// `None` unless this is a condition that holds for the subject now.
    pub(crate) fn observe(self, subject: Subject, simulation: &Simulation) -> Option<Observed> {
        match (self.definition().check, subject) {
            (Check::ProducerCondition(check), Subject::Producer(it)) => check(it, simulation),
            (Check::GroupCondition(check), Subject::Group(it)) => check(it, simulation),
            (Check::BrokerCondition(check), Subject::Broker(it)) => check(it, simulation),
            _ => None,
        }
    }
}

/// The Markdown page that lists every warning with its trigger.
#[cfg(test)]
pub(crate) fn reference() -> String {
    let rows = WarningKind::VARIANTS
        .iter()
        .map(|kind| format!("| `{}` | {} |\n", kind.name(), kind.definition().trigger));
    format!(
        "# Warnings\n\n\
         kdrill checks these conditions once per simulated second. A warning is active while \
         its condition holds,\nand stays in the report afterwards, with a fix for its cause.\n\n\
         | Warning | Trigger |\n|---|---|\n{}",
        rows.collect::<Vec<_>>().concat()
    )
}

#[test]
fn a_warning_kind_has_a_cause_if_and_only_if_it_is_a_condition() {
    use Check::{BrokerCondition, GroupCondition, ProducerCondition};
    for kind in WarningKind::VARIANTS {
        let Definition { check, cause, .. } = kind.definition();
        let is_condition = matches!(
            check,
            ProducerCondition(_) | GroupCondition(_) | BrokerCondition(_)
        );
        assert_ne!(cause.is_empty(), is_condition, "{kind:?}");
    }
}
