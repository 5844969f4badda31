//! A scenario that `kdrill swarm` has generated, held as removable parts and rendered as an
//! editable scenario file.
//!
//! A plan consists of TOML tables and episodes (a fault and its recovery). Minimization removes
//! them one by one.

use std::fmt::Write as _;

use crate::compact::Sort;

/// The time by which all faults have ended, in simulated ms.
pub(crate) const HEALED_MS: u64 = 15_000;

/// A generated run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The seed of both the plan and its run.
    pub seed: u64,
    /// How long the run takes, in seconds of simulated time.
    pub seconds: u64,
    /// The brokers' version, unless it is the default.
    pub kafka: Option<String>,
    /// The `[cluster]` table.
    pub cluster: String,
    /// `[[topic]]` tables.
    pub topics: Vec<Part>,
    /// `[[producer]]` tables with their loads.
    pub producers: Vec<Part>,
    /// `[[consumer]]` tables.
    pub groups: Vec<Part>,
    /// The faults, by start time.
    pub episodes: Vec<Episode>,
}

/// A TOML table and its subtables.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    /// The name by which episodes refer to it.
    pub name: String,
    /// Its TOML text.
    pub toml: String,
}

/// A fault and its recovery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Episode {
    /// The parts that it depends on.
    pub(crate) about: Vec<String>,
    /// Its commands, in order of time.
    pub steps: Vec<Step>,
}

/// A timed command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// When, in ms of simulated time.
    pub at_ms: u64,
    /// The command, as typed at `:`.
    pub line: String,
}

impl Plan {
    /// The scenario file, with `question` as its leading comment and `expectations` at its end.
    pub fn toml(&self, question: &str, expectations: &str) -> String {
        let mut text = format!("# {question}\n\n[scenario]\nformat = 1\n");
        let _written = writeln!(text, "title = \"Swarm run {}\"", self.seed);
        let _written = writeln!(text, "duration = \"{}s\"", self.seconds);
        // TOML has no integers beyond 63 bits.
        let seed = self.seed & i64::MAX as u64;
        let _written = writeln!(text, "seed = {seed}");
        text.extend(self.kafka.iter().map(|it| format!("kafka = \"{it}\"\n")));
        let _written = writeln!(text, "\n[cluster]\n{}", self.cluster);
        for part in self
            .topics
            .iter()
            .chain(&self.producers)
            .chain(&self.groups)
        {
            let _written = writeln!(text, "\n{}", part.toml.trim_end());
        }
        for step in self.steps() {
            let at = show_ms(step.at_ms);
            let _written = writeln!(
                text,
                "\n[[timeline]]\nat = \"{at}\"\ndo = \"{}\"",
                step.line
            );
        }
        if !expectations.is_empty() {
            let _written = writeln!(text, "\n{}", expectations.trim_end());
        }
        text
    }

    /// All commands by time, then by episode.
    pub fn steps(&self) -> Vec<&Step> {
        let all = self.episodes.iter().flat_map(|episode| &episode.steps);
        let mut steps: Vec<&Step> = all.collect();
        steps.stable_sort_by_key(|step| step.at_ms);
        steps
    }

    /// The plan with only the parts and episodes that `keep` accepts. Episodes that depend on a
    /// removed part are removed too.
    #[must_use]
    pub fn only(&self, keep: impl Fn(Piece) -> bool) -> Self {
        let mut plan = self.clone();
        let parts = |parts: &[Part], piece: fn(usize) -> Piece| {
            let kept = parts.iter().enumerate();
            let kept = kept.filter(|(index, _)| keep(piece(*index)));
            kept.map(|(_, part)| part.clone()).collect::<Vec<_>>()
        };
        plan.producers = parts(&self.producers, Piece::Producer);
        plan.groups = parts(&self.groups, Piece::Group);
        let named = |name: &String| {
            let all = plan.topics.iter().chain(&plan.producers);
            all.chain(&plan.groups).any(|part| part.name == *name)
        };
        let episodes = self.episodes.iter().enumerate();
        plan.episodes = episodes
            .filter(|(index, episode)| {
                keep(Piece::Episode(*index)) && episode.about.iter().all(named)
            })
            .map(|(_, episode)| episode.clone())
            .collect();
        plan
    }
}

/// A removable element of a plan, by index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Piece {
    /// A fault and its recovery.
    Episode(usize),
    /// A producer with its loads.
    Producer(usize),
    /// A consumer group.
    Group(usize),
}

/// Formats milliseconds as `1.25s` or `300ms`.
pub(super) fn show_ms(ms: u64) -> String {
    match (ms / 1_000, ms % 1_000) {
        (0, ms) => format!("{ms}ms"),
        (seconds, 0) => format!("{seconds}s"),
        (seconds, ms) => {
            let fraction = format!("{ms:03}");
            format!("{seconds}.{}s", fraction.trim_end_matches('0'))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn episode(about: &[&str], at_ms: u64, line: &str) -> Episode {
        let line = line.to_owned();
        Episode {
            about: about.iter().map(ToString::to_string).collect(),
            steps: vec![Step { at_ms, line }],
        }
    }

    fn plan() -> Plan {
        let part = |name: &str| Part {
            name: name.to_owned(),
            toml: format!("# {name}"),
        };
        Plan {
            seed: 7,
            seconds: 60,
            kafka: None,
            cluster: "brokers = 3".to_owned(),
            topics: vec![part("t-1")],
            producers: vec![part("p-1"), part("p-2")],
            groups: Vec::new(),
            episodes: vec![
                episode(&["p-1"], 3_000, "producer crash p-1"),
                episode(&[], 1_500, "broker kill 1"),
            ],
        }
    }

    #[test]
    fn times_use_the_shortest_form() {
        assert_eq!(
            [300, 2_000, 2_050, 14_125].map(show_ms),
            ["300ms", "2s", "2.05s", "14.125s"]
        );
    }

    #[test]
    fn commands_are_sorted_by_time() {
        let plan = plan();
        let lines: Vec<&str> = plan.steps().iter().map(|step| step.line.as_str()).collect();
        assert_eq!(lines, ["broker kill 1", "producer crash p-1"]);
    }

    #[test]
    fn removing_a_producer_removes_its_faults() {
        let smaller = plan().only(|piece| piece != Piece::Producer(0));
        assert_eq!(smaller.producers.len(), 1);
        assert_eq!(smaller.episodes, [episode(&[], 1_500, "broker kill 1")]);
    }
}
