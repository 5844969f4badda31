//! Randomizes a rehearsal for `--variant`: delays the incident, renames added producers, replaces
//! the briefing, and adds harmless decoy changes.

use toml::{Table, Value, toml};

use crate::command::units::{self, show_duration};
use crate::scenario::vary::Draws;
use crate::sim::time::{SimSpan, SimTime};

use super::phrases::{each_text, replaced};
use super::victims::{Host, Victims};
use super::{Incident, description, extend, game, generated, items, table};

/// The keys whose values are times from the start of the run.
const TIMES: [&str; 4] = ["at", "start", "when", "duration"];
/// The incident is postponed by one to three times this many seconds.
const DELAY_SECONDS: u64 = 60;
/// The time from which a game is postponed, so that its history does not identify the incident.
const GAME_BEGINS: SimTime = SimTime::from_seconds(120);
/// The last harmless change is at most this many seconds before the incident.
const COINCIDENCE_SECONDS: u64 = 30;

/// The same in every incident, so that it reveals nothing.
const BRIEFING: &str = "Several teams share and change this cluster. Restore service, and name the \
    cause. Producers need acknowledgements within a second at their usual rate, and groups must \
    keep up; only a client that causes the incident may be throttled or stopped. Do nothing that \
    loses or duplicates records, or moves keys. Aim to leave every broker running, in sync and \
    leading its partitions.";

/// Settings whose change has no noticeable effect, on either client library.
const PRODUCER_CHANGES: [&str; 3] = [
    "metadata.max.age.ms=240000",
    "retry.backoff.ms=150",
    "reconnect.backoff.ms=80",
];
const GROUP_CHANGES: [&str; 3] = [
    "max.poll.records=400",
    "fetch.max.wait.ms=400",
    "max.partition.fetch.bytes=2097152",
];
const TOPIC_CHANGES: [&str; 3] = [
    "segment.bytes=536870912",
    "segment.ms=86400000",
    "delete.retention.ms=43200000",
];
/// Client ids that get a decoy quota, but never run.
const ABSENT_CLIENTS: [&str; 4] = ["nightly-export", "reindex", "load-test", "migration"];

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
    let mut timeline = items(&root, "timeline").to_vec();
    timeline.extend(harmless_changes(
        host,
        begins.as_seconds() as u64,
        &mut draws,
    ));
    root.insert("timeline".to_owned(), timeline.into());
    if incident.is_game && host.is_generated() {
        add_game_decoys(&mut root, incident, (host, victims), begins);
    }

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
        0 => description(host),
        _ if host.is_generated() => {
            format!("You are on call for six brokers in three racks. {BRIEFING}")
        }
        _ => format!("{} {BRIEFING}", description(host)),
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

/// Adds harmless counterparts of two more faults, each to half of all games: a retired user loses
/// an ACL, and a small service is deployed. Both happen shortly before `begins`.
fn add_game_decoys(
    root: &mut Table,
    incident: &Incident,
    (host, victims): (&Host, &Victims),
    begins: SimTime,
) {
    let mut draws = Draws::new(incident.variant, "decoys");
    let mut time = || {
        let at = begins.as_seconds() as u64 - 5 - draws.below(COINCIDENCE_SECONDS);
        (draws.below(2) == 0).then_some(at)
    };
    let mut names = generated::spare_names(incident.variant).skip(incident.roles.brings.len());
    let topics = &host.loaded.config.topics;
    if let (Some(at), Some(user)) = (time(), names.next()) {
        let topic = &topics[victims.topic.index()].name;
        let command = format!(
            "kafka-acls.sh --remove --force --allow-principal User:{user} --operation Write \
             --topic {topic}"
        );
        let at = SimTime::ZERO + SimSpan::from_seconds(at);
        extend(root, "timeline", [game::entry(at, &command)]);
    }
    if let (Some(at), Some(name)) = (time(), names.next()) {
        let at = format!("{at}s");
        let topic = topics[(victims.topic.index() + 1) % topics.len()]
            .name
            .as_str();
        let producer = toml! {
            name = name
            start = at
            load = [{ topic = topic, rate = 3, key = { cycle = 600 }, value = { bytes = 300 } }]
        };
        extend(root, "producer", [producer.into()]);
    }
}

/// Decoy timeline entries before `begins` (seconds). One is timed to look like the cause.
fn harmless_changes(host: &Host, begins: u64, draws: &mut Draws) -> Vec<Value> {
    let config = &host.loaded.config;
    let mut one_of = |all: &[&str]| {
        let index = draws.below(all.len() as u64) as usize;
        all.get(index).map(|it| (*it).to_owned())
    };
    let mut change = |command: &str, names: Vec<&str>, settings: &[&str]| {
        Some(format!(
            "{command} {} {}",
            one_of(&names)?,
            one_of(settings)?
        ))
    };
    let producers = config.producers.iter().map(|it| it.name.as_str());
    let groups = config.groups.iter().map(|it| it.name.as_str());
    let topics = config.topics.iter().map(|it| it.name.as_str());
    let quota = "kafka-configs.sh --alter --entity-type clients --entity-name";
    let rates = [
        "--add-config producer_byte_rate=1048576",
        "--add-config producer_byte_rate=200000",
    ];
    let changes = [
        change("deploy", producers.collect(), &PRODUCER_CHANGES),
        change("deploy", groups.collect(), &GROUP_CHANGES),
        change("topic config", topics.collect(), &TOPIC_CHANGES),
        change(quota, ABSENT_CLIENTS.to_vec(), &rates),
    ];
    let mut changes: Vec<String> = changes.into_iter().flatten().collect();
    let first = draws.below(changes.len() as u64) as usize;
    changes.rotate_left(first);
    changes.truncate(3);
    let entry = |(index, command): (usize, String)| {
        let range = [COINCIDENCE_SECONDS, begins - 15][usize::from(index > 0)];
        let at = format!("{}s", begins - 5 - draws.below(range));
        let values = [("at", at), ("do", command)].map(|(key, it)| (key.to_owned(), it.into()));
        Table::from_iter(values).into()
    };
    changes.into_iter().enumerate().map(entry).collect()
}
