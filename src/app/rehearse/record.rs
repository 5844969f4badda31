//! A player's record of each incident: `kdrill rehearse --list` shows it, and the draw of a game
//! prefers what it lacks.

use serde::Serialize;

use super::attempts::{self, Attempt};
use super::{Format, picker};
use crate::app::print;
use crate::compact::Sort;
use crate::os::Exit;
use crate::scenario::transplant::twist::Twist;
use crate::text::columns::Columns;
use crate::text::strings::escaped;

/// The stored attempts, oldest first.
#[derive(Default)]
pub(crate) struct Record(Vec<Attempt>);

/// One incident in `--list`.
#[derive(Serialize)]
struct Row {
    incident: String,
    level: Option<u8>,
    played: usize,
    won: usize,
    /// The highest score of a win.
    best: Option<u32>,
    twists_won: Vec<&'static str>,
}

impl Record {
    pub(crate) fn read() -> Self {
        Self(attempts::earlier())
    }

    fn of<'a>(&'a self, incident: &'a str) -> impl Iterator<Item = &'a Attempt> + Clone {
        self.0.iter().filter(move |it| it.scenario == incident)
    }

    pub(crate) fn has_won(&self, incident: &str) -> bool {
        self.of(incident).any(|it| it.is_won())
    }

    fn wins_with(&self, incident: &str, twist: &Twist) -> usize {
        let wins = self.of(incident).filter(|it| it.is_won());
        wins.filter(|it| it.twist.as_ref() == Some(&twist.name))
            .count()
    }

    /// The library's incidents of `level`, those with the fewest wins and then attempts first. The
    /// incident of the last attempt comes last, and `draw` orders equals.
    pub(super) fn incidents(&self, draw: u64, level: Option<u8>) -> Vec<String> {
        let mut names = picker::shuffle(draw, picker::names(level));
        let last = self.0.last().map(|it| &it.scenario);
        names.stable_sort_by_key(|name| {
            let wins = self.of(name).filter(|it| it.is_won()).count();
            (Some(name) == last, wins, self.of(name).count())
        });
        names
    }

    /// All twists, those with the fewest wins in this incident and then attempts in any first.
    pub(super) fn twists(&self, draw: u64, incident: &str) -> Vec<&'static Twist> {
        // Another draw than that of the incident.
        let mut twists = picker::shuffle(!draw, Twist::all().iter().collect());
        twists.stable_sort_by_key(|twist| {
            let attempts = self
                .0
                .iter()
                .filter(|it| it.twist.as_ref() == Some(&twist.name));
            (self.wins_with(incident, twist), attempts.count())
        });
        twists
    }

    fn rows(&self, level: Option<u8>) -> Vec<Row> {
        let row = |(incident, level): (String, Option<u8>)| {
            let wins = self.of(&incident).filter(|it| it.is_won());
            let twists = Twist::all().iter().filter(|it| it.is_some());
            let twists = twists.filter(|it| self.wins_with(&incident, it) > 0);
            Row {
                level,
                played: self.of(&incident).count(),
                won: wins.clone().count(),
                best: wins.map(|it| it.score).max(),
                twists_won: twists.map(|it| it.name.as_str()).collect(),
                incident,
            }
        };
        let mut all: Vec<_> = picker::all(level).collect();
        // A team's own incidents, and those on its cluster, have no level here.
        for played in self.0.iter().filter(|_| level.is_none()) {
            if all.iter().all(|(name, _)| *name != played.scenario) {
                all.push((played.scenario.clone(), None));
            }
        }
        all.into_iter().map(row).collect()
    }
}

/// Prints the record of each library incident of `level`; without one,
/// also of all others that were played.
pub(crate) fn list(level: Option<u8>, format: Format) -> Exit {
    let rows = Record::read().rows(level);
    let text = match format {
        Format::Json => serde_json::to_string_pretty(&rows).unwrap_or_default() + "\n",
        Format::Text => table(&rows),
    };
    print(&text)
}

fn table(rows: &[Row]) -> String {
    let or_dash = |it: Option<u32>| it.map_or_else(|| "-".to_owned(), |it| it.to_string());
    let header = ["INCIDENT", "LEVEL", "PLAYED", "WON", "BEST", "TWISTS WON"];
    let cells = rows.iter().map(|row| {
        [
            escaped(&row.incident),
            or_dash(row.level.map(u32::from)),
            row.played.to_string(),
            row.won.to_string(),
            or_dash(row.best),
            row.twists_won.len().to_string(),
        ]
    });
    let cells: Vec<_> = [header.map(str::to_owned)]
        .into_iter()
        .chain(cells)
        .collect();
    let columns = Columns::by_characters(&cells);
    let line = |cells: &[String; 6]| columns.line(cells, "  ").trim_end().to_owned();
    let lines: Vec<_> = cells.iter().map(line).collect();
    let won = rows.iter().filter(|it| it.won > 0).count();
    format!(
        "{}\n\nYou have won {won} of {}. `kdrill rehearse` draws the others first.\n",
        lines.join("\n"),
        rows.len()
    )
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
        let count = picker::all(None).count();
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
