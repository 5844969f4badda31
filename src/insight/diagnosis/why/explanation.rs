//! A causal chain together with the typed mechanism of each link, and the command at its root.

use std::sync::Arc;

use super::history::Applied;
use super::{Link, Mechanism};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::remedy::repair::repair_of;
use crate::sim::command::Command;
use crate::sim::time::SimTime;

/// A chain that may be empty, and where it ends.
#[derive(Clone, Debug, Default)]
pub(crate) struct Explanation {
    pub(super) chain: Arc<[Link]>,
    /// One for each link.
    pub(super) mechanisms: Arc<[Mechanism]>,
    /// Whether it ends at a command that injected a fault, not at the load, a setting or nothing.
    pub(super) is_fault: bool,
    /// The command that the last link describes, if it is one.
    pub(super) command: Option<Arc<Applied>>,
}

impl Explanation {
    /// A chain that has nothing but its command.
    #[cfg(test)]
    pub(crate) fn of_step(at: SimTime, step: Command) -> Self {
        let applied = Applied {
            at,
            step,
            assignments: Arc::default(),
            operation: None,
        };
        Self {
            command: Some(Arc::new(applied)),
            ..Self::default()
        }
    }

    pub(crate) fn links(&self) -> &[Link] {
        &self.chain
    }

    pub(crate) const fn is_fault(&self) -> bool {
        self.is_fault
    }

    /// The links that say more than the command at the root does, with their mechanisms.
    pub(crate) fn notable(&self) -> impl DoubleEndedIterator<Item = (&Link, Mechanism)> {
        let all = self.chain.iter().zip(self.mechanisms.iter().copied());
        all.filter(|(_, mechanism)| match mechanism {
            Mechanism::Detail => false,
            Mechanism::Stopped | Mechanism::Unanswered => self.command.is_none(),
            _ => true,
        })
    }

    /// The mechanisms that characterize the chain, from the direct cause to the root.
    pub(crate) fn mechanisms(&self) -> impl DoubleEndedIterator<Item = Mechanism> {
        self.mechanisms
            .iter()
            .copied()
            .filter(|it| !matches!(it, Mechanism::Detail | Mechanism::Reason))
    }

    /// Whether it has found a command or a mechanism.
    pub(super) fn is_conclusive(&self) -> bool {
        self.command.is_some() || self.mechanisms().next().is_some()
    }

    pub(crate) fn has(&self, mechanism: Mechanism) -> bool {
        self.mechanisms().any(|it| it.is_like(mechanism))
    }

    pub(crate) fn has_condition(&self, kind: WarningKind) -> bool {
        self.has(Mechanism::Condition(kind, Subject::Run))
    }

    /// The command at which the chain ends and its time, unless it ends at a setting.
    pub(crate) fn command(&self) -> Option<(SimTime, &Command)> {
        self.command.as_ref().map(|it| (it.at, &it.step))
    }

    /// Whether both end at one and the same command, or else at the same mechanism.
    pub(super) fn ends_like(&self, other: &Self) -> bool {
        self.command() == other.command()
            && (self.command.is_some()
                || self.mechanisms().next_back() == other.mechanisms().next_back())
    }

    /// Whether both end at the same command or at simultaneous ones of one kind, or else at the
    /// same kind of mechanism.
    pub(crate) fn has_root_of(&self, other: &Self) -> bool {
        match (self.command(), other.command()) {
            (Some((at, step)), Some((other_at, other_step))) => {
                step == other_step || (at == other_at && repair_of(step) == repair_of(other_step))
            }
            (None, None) => match [self, other].map(|it| it.mechanisms().next_back()) {
                [Some(one), Some(two)] => one.is_like(two),
                [one, two] => one == two,
            },
            _ => false,
        }
    }

    /// Gives the first link the time `now` if it has none, so that the chain can be shown later.
    pub(super) fn dated(mut self, now: SimTime) -> Self {
        if let Some(first) = Arc::make_mut(&mut self.chain).first_mut() {
            first.at.get_or_insert(now);
        }
        self
    }

    /// The chain without its command and its times.
    pub(crate) fn generalized(&self) -> Self {
        let length = self.chain.len() - usize::from(self.command.is_some());
        Self {
            chain: self.chain[..length]
                .iter()
                .map(|it| Link {
                    at: None,
                    seen: None,
                    ..it.clone()
                })
                .collect(),
            mechanisms: self.mechanisms[..length].into(),
            ..Self::default()
        }
    }

    /// Replaces the text of the first link with this kind of mechanism.
    pub(crate) fn restate(&mut self, mechanism: Mechanism, text: &str) {
        if let Some(link) = self.link_mut(mechanism) {
            text.clone_into(&mut link.text);
            link.brief = None;
        }
    }

    /// [`Explanation::restate`] with a total of the whole run, which did not hold at its time.
    pub(crate) fn sum_up(&mut self, mechanism: Mechanism, text: &str) {
        if let Some(link) = self.link_mut(mechanism) {
            let first = std::mem::replace(&mut link.text, text.to_owned());
            link.brief.get_or_insert(first);
        }
    }

    fn link_mut(&mut self, mechanism: Mechanism) -> Option<&mut Link> {
        let index = self
            .mechanisms
            .iter()
            .position(|it| it.is_like(mechanism))?;
        Arc::make_mut(&mut self.chain).get_mut(index)
    }

    /// The chain with other links between its first refuted one and its command. A link that only
    /// leads to that one is replaced too.
    pub(crate) fn replaced_from(
        &self,
        is_refuted: impl Fn(Mechanism) -> bool,
        links: Vec<(Mechanism, String)>,
    ) -> Self {
        let mut all: Vec<_> = self
            .mechanisms
            .iter()
            .copied()
            .zip(self.chain.iter().cloned())
            .collect();
        let end = all.len() - usize::from(self.command.is_some());
        let refuted = all[..end]
            .iter()
            .position(|it| is_refuted(it.0))
            .unwrap_or(end);
        let start = all[..refuted]
            .iter()
            .rposition(|it| it.0 != Mechanism::Detail)
            .map_or(0, |it| it + 1);
        all.splice(
            start..end,
            links
                .into_iter()
                .map(|(mechanism, text)| (mechanism, Link::now(text))),
        );

        let (mechanisms, chain): (Vec<_>, Vec<_>) = all.into_iter().unzip();
        Self {
            chain: chain.into(),
            mechanisms: mechanisms.into(),
            ..self.clone()
        }
    }

    /// Prepends a link.
    pub(crate) fn after(self, mechanism: Mechanism, link: Link) -> Self {
        Self {
            chain: [&[link], &self.chain[..]].concat().into(),
            mechanisms: [&[mechanism], &self.mechanisms[..]].concat().into(),
            ..self
        }
    }

    /// Continues the chain with another, whose root it then has.
    pub(crate) fn followed_by(&self, rest: Self) -> Self {
        Self {
            chain: [&self.chain[..], &rest.chain].concat().into(),
            mechanisms: [&self.mechanisms[..], &rest.mechanisms].concat().into(),
            ..rest
        }
    }
}
