//! What the table says about a warning, and how its check is run.

use strum::VariantArray;

use super::table::{DEFINITIONS, WarningKind};
use super::{Checkup, Scope, Subject, Verdict};
use crate::insight::finding::Observed;
use crate::sim::Simulation;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex};

pub(crate) struct Definition {
    pub(super) check: Check,
    /// What fits behind a count.
    pub(crate) summary: &'static str,
    /// The trigger and the fix.
    #[cfg(test)]
    pub(super) reference: [&'static str; 2],
    /// Where a finding's `why` chain ends if no command caused it.
    pub(crate) cause: &'static str,
}

/// A check that reads only the engine's present state is a finding: `why` uses it as a link.
#[derive(Clone, Copy)]
pub(super) enum Check {
    Sampled(Scope, fn(Subject, &Checkup<'_>) -> Verdict),
    Producer(fn(ProducerIndex, &Simulation) -> Option<Observed>),
    Group(fn(GroupIndex, &Simulation) -> Option<Observed>),
    Broker(fn(BrokerIndex, &Simulation) -> Option<Observed>),
}

impl WarningKind {
    /// The findings that hold for a subject, in display order.
    pub(crate) fn findings(
        subject: Subject,
        simulation: &Simulation,
    ) -> impl Iterator<Item = Self> {
        let all = Self::VARIANTS.iter().copied();
        all.filter(move |kind| kind.observe(subject, simulation).is_some())
    }

    pub(crate) fn name(self) -> &'static str {
        self.into()
    }

    pub(crate) fn definition(self) -> &'static Definition {
        &DEFINITIONS[self as usize]
    }

    pub(super) fn scope(self) -> Scope {
        match self.definition().check {
            Check::Sampled(scope, _) => scope,
            Check::Producer(_) => Scope::Producers,
            Check::Group(_) => Scope::Groups,
            Check::Broker(_) => Scope::Brokers,
        }
    }

    pub(super) fn check(self, subject: Subject, checkup: &Checkup<'_>) -> Verdict {
        if let Check::Sampled(_, check) = self.definition().check {
            return check(subject, checkup);
        }
        let observed = self.observe(subject, checkup.simulation);
        observed.map_or(Verdict::Quiet, |it| Verdict::Raised(it.text))
    }

    /// `None` unless this is a finding that holds for the subject now.
    pub(crate) fn observe(self, subject: Subject, simulation: &Simulation) -> Option<Observed> {
        match (self.definition().check, subject) {
            (Check::Producer(check), Subject::Producer(producer)) => check(producer, simulation),
            (Check::Group(check), Subject::Group(group)) => check(group, simulation),
            (Check::Broker(check), Subject::Broker(broker)) => check(broker, simulation),
            _ => None,
        }
    }
}

/// The Markdown page that lists every warning.
#[cfg(test)]
pub(crate) fn reference() -> String {
    let rows = WarningKind::VARIANTS.iter().map(|kind| {
        let [trigger, fix] = kind.definition().reference;
        format!("| `{}` | {trigger} | {fix} |\n", kind.name())
    });
    format!(
        "# Warnings\n\n\
         kdrill checks these conditions once per simulated second. A warning is active while \
         its condition holds,\nand stays in the report afterwards.\n\n\
         | Warning | Trigger | Fix |\n|---|---|---|\n{}",
        rows.collect::<Vec<_>>().concat()
    )
}

#[test]
fn exactly_the_findings_have_a_cause() {
    for kind in WarningKind::VARIANTS {
        let Definition { check, cause, .. } = kind.definition();
        let is_sampled = matches!(check, Check::Sampled(..));
        assert_eq!(cause.is_empty(), is_sampled, "{kind:?}");
    }
}
