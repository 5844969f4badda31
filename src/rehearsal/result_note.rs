//! Writes and parses the comment that records the result in a saved rehearsal attempt, such as `#
//! result: won, score 85`, so that a replay can be checked against it.

use std::fmt;

use super::debrief::Debrief;

const PREFIX: &str = "# result: ";
const UNSCORED: &str = "unscored";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ResultNote {
    verdict: String,
    /// `None` after a rewind or restart.
    score: Option<u32>,
}

impl ResultNote {
    pub(crate) fn of(debrief: &Debrief) -> Self {
        Self {
            verdict: debrief.verdict.to_owned(),
            score: debrief.is_scored.then_some(debrief.score),
        }
    }

    /// The note in a script, if it has one.
    pub(crate) fn find(script: &str) -> Option<Self> {
        script.lines().find_map(|line| {
            let (verdict, score) = line.trim().strip_prefix(PREFIX)?.split_once(", ")?;
            let score = match score {
                UNSCORED => None,
                _ => Some(score.strip_prefix("score ")?.parse().ok()?),
            };
            let verdict = verdict.to_owned();
            Some(Self { verdict, score })
        })
    }

    pub(crate) fn comment(&self) -> String {
        format!("{PREFIX}{self}")
    }

    /// Whether a replay has this verdict and, unless the attempt was unscored, at least this score.
    pub(crate) fn is_met_by(&self, replay: &Self) -> bool {
        self.verdict == replay.verdict && self.score <= replay.score
    }
}

impl fmt::Display for ResultNote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.score {
            Some(score) => write!(f, "{}, score {score}", self.verdict),
            None => write!(f, "{}, {UNSCORED}", self.verdict),
        }
    }
}
