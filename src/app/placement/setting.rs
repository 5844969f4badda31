//! The setting of a rehearsal: the host scenario or variant that an incident is applied to, and the
//! combined scenario that results.

use std::path::Path;

use crate::app::options::focus::VICTIMS;
use crate::rehearsal::Mode;
use crate::scenario::drill::Drill;
use crate::scenario::transplant::twist::Twist;
use crate::scenario::{Scenario, Source};
use crate::secrets;
use crate::session::Trials;

use crate::app::placement::open_rehearsal;
use crate::app::placement::opening::Opening;

/// The host scenario, variant, seed and overrides for an incident.
#[derive(Clone, Copy)]
pub(crate) struct Setting<'a> {
    /// A team's own scenario; `None` is the cluster that `variant` generates.
    pub(crate) on: Option<&'a Path>,
    pub(crate) variant: u64,
    /// `None` is a plain variant, and not a game.
    pub(crate) twist: Option<Twists>,
    pub(crate) seed: Option<u64>,
    /// Values of `--set`.
    pub(crate) set: &'a [String],
    pub(crate) detail: Detail<'a>,
    /// The mode of a player who waits at a terminal, and reads the briefing meanwhile.
    pub(crate) player: Option<Mode>,
    /// Whether the variant is a random draw, so that any game will do.
    pub(crate) is_random: bool,
}

/// The value of `--twist`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Twists {
    /// The first that applies, in an order that the variant draws.
    Any,
    Named(&'static Twist),
}

/// Which of the host's clients are simulated exactly.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail<'a> {
    /// All clients, unless the host has a focus; then that focus, the victims and a few bystanders.
    AsWritten,
    /// Like `AsWritten`, but also uses such a focus if an exact run would be slow.
    Quick,
    Exact,
    /// These services, the victims and a few bystanders.
    Focused(&'a [String]),
}

/// An incident as it happens in a [`Setting`].
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Arranged {
    pub(crate) source: Source,
    pub(crate) trials: Option<Trials>,
    pub(crate) opening: Option<Opening>,
    /// Whether [`Detail::Quick`] chose a focus.
    pub(super) is_quickened: bool,
    /// The name of the twist, if it is a game.
    pub(crate) twist: Option<String>,
    /// Whether the twist makes the incident's own solution fail.
    pub(crate) defeats_usual: bool,
    /// Whether it was made from a scenario without goals.
    pub(super) is_drill: bool,
}

impl Arranged {
    /// Loads it with the `seed` and `set` of its setting. The error is ready to print.
    pub(crate) fn open(&self, seed: Option<u64>, set: &[String]) -> Result<Scenario, String> {
        open_rehearsal(&self.source, seed, &self.remaining(set))
    }

    /// The values of `--set` that are not part of its text.
    pub(crate) fn remaining(&self, set: &[String]) -> Vec<String> {
        let remaining = set
            .iter()
            .filter(|it| !(self.is_drill && Drill::includes(it)));
        remaining.cloned().collect()
    }
}

impl From<Source> for Arranged {
    fn from(source: Source) -> Self {
        Self {
            source,
            trials: None,
            opening: None,
            is_quickened: false,
            twist: None,
            defeats_usual: false,
            is_drill: false,
        }
    }
}

impl Setting<'_> {
    /// Whether an incident stays on its own cluster.
    pub(crate) const fn is_as_written(&self) -> bool {
        self.on.is_none() && self.variant == 0 && self.twist.is_none()
    }

    /// The arguments that select `incident` as it was `arranged`, without credentials.
    pub(crate) fn arguments(&self, incident: &str, arranged: &Arranged) -> String {
        let focus = match self.detail {
            _ if self.is_as_written() => None,
            Detail::Focused(names) => Some(("--focus", names.join(","))),
            Detail::Exact => Some(("--exact", String::new())),
            Detail::AsWritten | Detail::Quick => arranged
                .is_quickened
                .then(|| ("--focus", VICTIMS.to_owned())),
        };
        let on = self.on.map(|it| ("--on", it.display().to_string()));
        let variant = (self.variant > 0).then(|| ("--variant", self.variant.to_string()));
        let seed = self.seed.map(|it| ("--seed", it.to_string()));
        let set = self.set.iter().map(|it| ("--set", it.clone()));
        let twist = arranged.twist.clone().map(|it| ("--twist", it));
        let options = [on, variant, twist, seed, focus]
            .into_iter()
            .flatten()
            .chain(set);
        let words = options.flat_map(|(flag, value)| [flag.to_owned(), value]);
        let words = words.filter(|it| !it.is_empty());
        secrets::masked(&shell_words::join(
            [incident.to_owned()].into_iter().chain(words),
        ))
    }
}
