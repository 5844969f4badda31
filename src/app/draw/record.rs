//! A player's record of each incident: `kdrill rehearse --list` shows it, and the draw of a game
//! prefers what it lacks.

use super::{names, shuffle};
use crate::app::attempts::{self, Attempt};
use crate::compact::Sort;
use crate::scenario::transplant::twist::Twist;

/// The stored attempts, oldest first.
#[derive(Default)]
pub(crate) struct Record(Vec<Attempt>);

impl Record {
    pub(crate) fn read() -> Self {
        Self(attempts::earlier())
    }

    pub(crate) fn attempts(&self) -> &[Attempt] {
        &self.0
    }

    pub(crate) fn of<'a>(&'a self, incident: &'a str) -> impl Iterator<Item = &'a Attempt> + Clone {
        self.0.iter().filter(move |it| it.scenario == incident)
    }

    pub(crate) fn has_won(&self, incident: &str) -> bool {
        self.of(incident).any(Attempt::is_won)
    }

    pub(crate) fn wins_with(&self, incident: &str, twist: &Twist) -> usize {
        let wins = self.of(incident).filter(|it| it.is_won());
        wins.filter(|it| it.twist.as_ref() == Some(&twist.name))
            .count()
    }

    /// The library's incidents of `level`, those with the fewest wins and then attempts first. The
    /// incident of the last attempt comes last, and `draw` orders equals.
    pub(crate) fn incidents(&self, draw: u64, level: Option<u8>) -> Vec<String> {
        let mut names = shuffle(draw, names(level));
        let last = self.0.last().map(|it| &it.scenario);
        names.stable_sort_by_key(|name| {
            let wins = self.of(name).filter(|it| it.is_won()).count();
            (Some(name) == last, wins, self.of(name).count())
        });
        names
    }

    /// All twists, those with the fewest wins in this incident and then attempts in any first.
    pub(crate) fn twists(&self, draw: u64, incident: &str) -> Vec<&'static Twist> {
        // Another draw than that of the incident.
        let mut twists = shuffle(!draw, Twist::all().iter().collect());
        twists.stable_sort_by_key(|twist| {
            let attempts = self
                .0
                .iter()
                .filter(|it| it.twist.as_ref() == Some(&twist.name));
            (self.wins_with(incident, twist), attempts.count())
        });
        twists
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn play(record: &mut Record, draw: u64, is_won: bool) -> (String, &'static str) {
        let incident = record.incidents(draw, None).remove(0);
        let twist = record.twists(draw, &incident)[0].name.as_str();
        record.0.push(Attempt {
            scenario: incident.clone(),
            seed: 0,
            verdict: if is_won { "won" } else { "lost" }.to_owned(),
            score: 0,
            detect_after: None,
            mitigate_after: None,
            twist: Some(twist.to_owned()),
        });
        (incident, twist)
    }

    #[test]
    fn no_incident_repeats_until_all_are_played_and_then_a_lost_one_comes_first() {
        let mut record = Record::default();
        let count = names(None).len();
        let draws = 0..count as u64;
        let games: Vec<_> = draws.map(|it| play(&mut record, it, it != 3)).collect();
        let incidents: std::collections::BTreeSet<_> = games.iter().map(|it| &it.0).collect();
        assert_eq!(incidents.len(), count);
        let round = games.iter().take(Twist::all().len());
        let twists: std::collections::BTreeSet<_> = round.map(|it| it.1).collect();
        assert_eq!(twists.len(), Twist::all().len());
        assert_eq!(play(&mut record, 99, false).0, games[3].0);
        assert_ne!(play(&mut record, 99, true).0, games[3].0);
    }
}
