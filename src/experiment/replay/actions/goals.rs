//! What an action has done for the goals of a rehearsal.

use crate::experiment::replay::outcome::ReplayOutcome;
use crate::experiment::replay::toll::{Effect, Figure, Scale};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum GoalCredit {
    Own(Effect),
    /// It has met them, as the later actions alone would have, or only later by the second effect.
    Shared(Effect, Option<Effect>),
    /// It does nothing for them by itself, but the later actions need it.
    Needed,
}

impl GoalCredit {
    /// `runs` have the earlier actions, without this one and with it. `without` has all the others.
    pub(super) fn of(
        scale: Scale<'_>,
        runs: [&ReplayOutcome; 2],
        without: Option<&ReplayOutcome>,
    ) -> Option<Self> {
        let overall = without.and_then(|it| scale.goal_effect([it, scale.actual]));
        let Some(own) = scale.goal_effect(runs) else {
            return overall.map(|it| {
                if it.is_gain() {
                    Self::Needed
                } else {
                    Self::Own(it)
                }
            });
        };
        let meets_goals = |run| scale.value(Figure::Outage, run) == 0.0;
        let is_shared = own.figure == Figure::Outage
            && own.is_gain()
            && meets_goals(scale.actual)
            && without.is_some_and(meets_goals);
        Some(if is_shared {
            Self::Shared(own, overall.filter(Effect::is_gain))
        } else {
            Self::Own(own)
        })
    }

    pub(crate) const fn effect(self) -> Option<Effect> {
        match self {
            Self::Own(effect) | Self::Shared(effect, _) => Some(effect),
            Self::Needed => None,
        }
    }

    pub(super) fn is_gain(self) -> bool {
        self.effect().is_none_or(|it| it.is_gain())
    }
}
