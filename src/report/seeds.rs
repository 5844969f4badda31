//! The result of `kdrill run --seeds`. The rest of the report describes one of these runs.

use serde::Serialize;

use crate::insight::observation::events::message::count;
use crate::insight::verdict::expect::judge::Outcome;
use crate::text::number;
use crate::text::strings::abridged;

const EVEN_PACING: &str = " Records are sent at the same times with every seed. To vary those \
    too, give a load `arrival = \"poisson\"`.";

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Seeds {
    pub(crate) count: u32,
    /// The others follow it in steps of 1.
    pub(crate) first: u64,
    /// In the order of the runs.
    pub(crate) failed: Vec<u64>,
    pub(crate) inconclusive: Vec<u64>,
    /// The command that repeats the report's own run; `None` if that takes more than one.
    pub(crate) replay: Option<String>,
    /// Whether no load sends at random times, so that a fault meets the same instant in each run.
    pub(crate) is_evenly_paced: bool,
    /// The first seed that held with a caveat.
    #[serde(skip)]
    pub(crate) with_caveat: Option<u64>,
}

impl Seeds {
    /// The worst outcome. Unless all held, its seeds come with it.
    fn worst(&self) -> (Outcome, &[u64]) {
        match (&self.failed[..], &self.inconclusive[..]) {
            ([], []) => (Outcome::Held, &[]),
            ([], seeds) => (Outcome::Inconclusive, seeds),
            (seeds, _) => (Outcome::Failed, seeds),
        }
    }

    pub(crate) fn outcome(&self) -> Outcome {
        self.worst().0
    }

    /// The seed that decides a check, and that its report describes.
    pub(crate) fn deciding(&self, is_strict: bool) -> u64 {
        let worst = self.worst().1.first().copied();
        let strict = self.with_caveat.filter(|_| is_strict);
        worst.or(strict).unwrap_or(self.first)
    }

    /// A sentence without its full stop.
    pub(super) fn summary(&self) -> String {
        let all = count(self.count.into(), "seed");
        let (outcome, seeds) = self.worst();
        let verb = match outcome {
            Outcome::Held => return format!("The expectations held with {all}"),
            Outcome::Failed => "failed",
            _ => "left an expectation inconclusive",
        };
        format!("{} of {all} {verb}", number::count(seeds.len() as u64))
    }

    /// The command that [`Seeds::sentences`] announces, if any.
    pub(super) fn command(&self) -> Option<&str> {
        let replay = self.replay.as_deref();
        replay.filter(|_| self.outcome() != Outcome::Held)
    }

    pub(super) fn heading(&self) -> String {
        let [failed, inconclusive] = [&self.failed, &self.inconclusive].map(Vec::len);
        let held = self.count as usize - failed - inconclusive;
        format!("Seeds: {held} held, {failed} failed, {inconclusive} inconclusive")
    }

    /// Sentences on the seeds that did not hold, and on the `shown` one.
    pub(super) fn sentences(&self, shown: u64) -> String {
        if self.outcome() == Outcome::Held {
            let advice = if self.is_evenly_paced {
                EVEN_PACING
            } else {
                ""
            };
            return format!("This report describes seed {shown}.{advice}");
        }

        let lists = [
            ("Failed", &self.failed),
            ("Inconclusive", &self.inconclusive),
        ];
        let lists = lists.into_iter().filter(|(_, seeds)| !seeds.is_empty());
        let mut sentences: Vec<_> = lists
            .map(|(label, seeds)| format!("{label}: {}.", abridged(seeds)))
            .collect();

        sentences.push(match self.replay {
            Some(_) => format!("This report describes seed {shown}. To replay it:"),
            None => format!(
                "This report describes seed {shown}. All seeds have the same targets. To replay \
                 it, save what `kdrill show` prints with the same --on, --variant, --seed and \
                 --set, and run that file with `--seed {shown}`."
            ),
        });
        sentences.join(" ")
    }
}
