//! `kdrill rehearse --list`: the player's record of each incident.

use serde::Serialize;

use super::Format;
use crate::app::draw::record::Record;
use crate::app::{self, draw};
use crate::os::Exit;
use crate::scenario::transplant::twist::Twist;
use crate::text::columns::Columns;
use crate::text::strings::escaped;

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

/// Prints the record of each library incident of `level`; without one,
/// also of all others that were played.
pub(crate) fn print(level: Option<u8>, format: Format) -> Exit {
    let rows = rows(&Record::read(), level);
    let text = match format {
        Format::Json => serde_json::to_string_pretty(&rows).unwrap_or_default() + "\n",
        Format::Text => table(&rows),
    };
    app::print(&text)
}

fn rows(record: &Record, level: Option<u8>) -> Vec<Row> {
    let row = |(incident, level): (String, Option<u8>)| {
        let wins = record.of(&incident).filter(|it| it.is_won());
        let twists = Twist::all().iter().filter(|it| it.is_some());
        let twists = twists.filter(|it| record.wins_with(&incident, it) > 0);
        Row {
            level,
            played: record.of(&incident).count(),
            won: wins.clone().count(),
            best: wins.map(|it| it.score).max(),
            twists_won: twists.map(|it| it.name.as_str()).collect(),
            incident,
        }
    };
    let mut all: Vec<_> = draw::all(level).collect();
    // A team's own incidents, and those on its cluster, have no level here.
    for played in record.attempts().iter().filter(|_| level.is_none()) {
        if all.iter().all(|(name, _)| *name != played.scenario) {
            all.push((played.scenario.clone(), None));
        }
    }
    all.into_iter().map(row).collect()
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
