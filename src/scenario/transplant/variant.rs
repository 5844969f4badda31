//! Randomizes a rehearsal for `--variant`: delays the incident, renames added producers, replaces
//! the briefing, and adds harmless decoy changes.

use toml::{Table, Value};

use super::decoys::Decoys;
use super::phrases::{each_text, replaced};
use super::victims::{Host, Victims};
use super::{Incident, description, generated, items, table};
use crate::command::units::{self, show_duration};
use crate::scenario::vary::Draws;
use crate::sim::time::{SimSpan, SimTime};

/// The keys whose values are times from the start of the run.
const TIMES: [&str; 4] = ["at", "start", "when", "duration"];
/// The incident is postponed by one to three times this many seconds.
const DELAY_SECONDS: u64 = 60;
/// The time from which a game is postponed, so that its history does not identify the incident.
const GAME_BEGINS: SimTime = SimTime::from_seconds(120);

/// The same in every incident, so that it reveals nothing.
const BRIEFING: &str = "Several teams share and change this cluster. Restore service, and name the \
    cause. Producers need acknowledgements at their usual rate and latency, and groups must \
    keep up. A client that floods a topic or fences another may be throttled or stopped, unless it \
    is that topic's only producer, or only has a wrong setting. Do not lose or duplicate records, \
    or move keys. Leave every broker in sync and leading its partitions, or escalate what you \
    cannot repair.";

/// Changes `root`, which has the incident's part of the scenario in the victims' names.
pub(super) fn apply(root: Table, incident: &Incident, host: &Host, victims: &Victims) -> Table {
    let number = incident.variant;
    let mut draws = Draws::new(number, "timing");
    let mut delay = SimSpan::from_seconds(DELAY_SECONDS + draws.below(2 * DELAY_SECONDS + 1));
    if incident.is_game {
        delay = (GAME_BEGINS + delay).since(incident.loaded.playbook.begins);
    }
    let spare = generated::spare_names(number).filter(|_| host.is_generated());
    let brought = incident.roles.brings.iter().cloned();
    let names: Vec<_> = brought.zip(spare.map(str::to_owned)).collect();
    let requests = escalation_requests(&root);
    let mut root = Value::Table(root);
    each_text(&mut root, "", &|key, text| {
        let text = match key {
            "solution" | "trap" => replaced(&postponed_line(text, delay), &requests),
            "hints" => replaced(text, &requests),
            _ if TIMES.contains(&key) => postponed(text, delay),
            _ => text.to_owned(),
        };
        replaced(&text, &names)
    });
    let mut root = root.as_table().cloned().unwrap_or_default();

    let begins = incident.loaded.playbook.begins + delay;
    Decoys::new(incident, host, victims, begins).add_to(&mut root, &mut draws);

    let mut rehearsal = table(&root, "rehearsal");
    let objective = [("share", "90%"), ("within", "2s")];
    let objective = objective.map(|(key, value)| (key.to_owned(), value.into()));
    let end = show_duration(incident.loaded.config.duration + delay);
    let values: [(&str, Value); 6] = [
        ("briefing", common_briefing(host, number).into()),
        ("objective", Table::from_iter(objective).into()),
        ("begins", show_duration(begins.since(SimTime::ZERO)).into()),
        ("deadline", end.into()),
        ("variant", (number as i64).into()),
        ("unavoidable", (victims.unavoidable as i64).into()),
    ];
    rehearsal.extend(values.map(|(key, value)| (key.to_owned(), value)));
    root.insert("rehearsal".to_owned(), rehearsal.into());
    root
}

/// The part of the briefing that depends on neither the incident nor its victims.
pub(crate) fn common_briefing(host: &Host, variant: u64) -> String {
    match variant {
        0 => description(&host.loaded),
        _ if host.is_generated() => {
            format!("You are on call for six brokers in three racks. {BRIEFING}")
        }
        _ => format!("{} {BRIEFING}", description(&host.loaded)),
    }
}

/// Pairs of `escalate TEAM` and the same with the first subject that the team accepts.
fn escalation_requests(root: &Table) -> Vec<(String, String)> {
    let request = |escalation: &Value| {
        let plain = format!("escalate {}", escalation.get("team")?.as_str()?);
        let named = format!("{plain} {}", escalation.get("about")?.get(0)?.as_str()?);
        // The longer phrase wins, so a request that has its subject stays as it is.
        Some([(plain, named.clone()), (named.clone(), named)])
    };
    let escalations = items(root, "escalation").iter();
    escalations.filter_map(request).flatten().collect()
}

/// Adds `delay` to a time. Zero, and text that is not a duration, stay unchanged.
fn postponed(time: &str, delay: SimSpan) -> String {
    let span = units::duration(time).ok().filter(|it| *it > SimSpan::ZERO);
    span.map_or_else(|| time.to_owned(), |it| show_duration(it + delay))
}

/// Delays a script line, unless its time is relative to the first page.
fn postponed_line(line: &str, delay: SimSpan) -> String {
    match line.splitn(3, ' ').collect::<Vec<_>>()[..] {
        ["at", time, command] => format!("at {} {command}", postponed(time, delay)),
        _ => line.to_owned(),
    }
}
