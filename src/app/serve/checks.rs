//! The checks that `kdrill serve` adds to a scenario's expectations: the command succeeded, the
//! timeline was played, and its faults reached the application.

use std::process::ExitStatus;

use crate::insight::observation::real_clients::TimelineStart;
use crate::report::Expected;
use crate::report::served::COMMAND_SUCCEEDS;
use crate::scenario::served::Served;
use crate::session::Session;
use crate::session::live::faults::Miss;
use crate::text::strings::listed;

/// The maximum number of partitions that a message names.
const NAMED_MAX: usize = 4;

fn inconclusive(name: &str, observed: String) -> Expected {
    Expected::new(name, None, observed)
}

fn start_of(session: &Session) -> TimelineStart {
    session
        .real_clients()
        .map_or_else(TimelineStart::default, |real| real.timeline_start)
}

/// Why the timeline has not started.
fn never_started(session: &Session) -> String {
    let sent = session.real_clients().map_or(0, |real| real.records_sent);
    match start_of(session) {
        TimelineStart::OnRequest => "the start of the timeline was never requested".to_owned(),
        TimelineStart::AfterRecords(count) if sent > 0 => format!(
            "the timeline starts after {count} records, but no more than {sent} were produced"
        ),
        _ => "no record was produced, so the timeline never started".to_owned(),
    }
}

/// A test that ends before its fault has proved nothing. Call this when the application ends.
pub(super) fn unplayed_timeline(session: &Session) -> Option<Expected> {
    let next = session.simulation().next_timeline_command()?;
    let origin = match start_of(session) {
        TimelineStart::FirstRecord => "the first record",
        _ => "the timeline started",
    };
    let observed = match session.simulation().timeline_start() {
        None => never_started(session),
        Some(start) => format!(
            "the run ended {:.1} s after {origin}, before the timeline's step at {next}",
            session.now().since(start).as_seconds()
        ),
    };
    Some(inconclusive("the whole timeline is played", observed))
}

/// The result for a command that exited while processes that it had started were still connected.
pub(super) fn left_running() -> Expected {
    let observed = "the command ended, but processes that it had started were still connected";
    inconclusive("the application ends with the command", observed.to_owned())
}

/// Adds the command's result, and each reason why the run has proved less than it should.
pub(super) fn add(
    all: &mut Vec<Expected>,
    session: &Session,
    status: Option<ExitStatus>,
    unplayed: Option<Expected>,
) {
    let has_started = session.simulation().timeline_start().is_some();
    for expected in all.iter_mut().filter(|_| !has_started) {
        *expected = inconclusive(&expected.name, never_started(session));
    }
    all.extend(
        status.map(|status| {
            Expected::new(COMMAND_SUCCEEDS, Some(status.success()), status.to_string())
        }),
    );
    if let Some(unplayed) = unplayed {
        all.push(unplayed);
    } else if !has_started {
        let name = match start_of(session) {
            TimelineStart::FirstRecord => "a record is produced",
            _ => "the timeline is started",
        };
        all.push(inconclusive(name, never_started(session)));
    } else if is_idle_since_start(session) {
        let observed = "no record was produced or consumed after the timeline started";
        all.push(inconclusive(
            "the application is active",
            observed.to_owned(),
        ));
    } else if let Some(miss) = session.missed_faults() {
        let (name, reason) = match miss {
            Miss::All => ("a fault", "no fault in that time concerned it".to_owned()),
            Miss::Late(at) => (
                "each fault",
                format!("the fault at {:.1} s came after that", at.as_seconds()),
            ),
        };
        let observed = format!("{}, and {reason}", usage(session));
        all.push(inconclusive(
            &format!("{name} reaches the application"),
            observed,
        ));
    }
    if let Some(refusal) = session.real_clients().and_then(|it| it.refusal.clone()) {
        all.push(inconclusive("every fault is applied", refusal));
    }
    if session.served().is_some_and(Served::has_nothing_to_judge) {
        let observed = "all of the scenario's expectations need a simulated client".to_owned();
        all.push(inconclusive("an expectation applies", observed));
    }
}

/// Whether all records came before the timeline, as those of a fixture do.
fn is_idle_since_start(session: &Session) -> bool {
    let last = session.real_clients().and_then(|it| it.usage.last_record);
    last < session.simulation().timeline_start()
}

/// A message about which partitions the application used, and for how long.
fn usage(session: &Session) -> String {
    let simulation = session.simulation();
    let usage = session.real_clients().map(|it| &it.usage);
    let partitions = usage.iter().flat_map(|it| it.partitions.iter());
    let mut names: Vec<_> = partitions
        .map(|&it| simulation.partition_name(it))
        .collect();
    if names.len() > NAMED_MAX {
        let more = names.split_off(NAMED_MAX - 1).len();
        names.push(format!("{more} other partitions"));
    } else if names.is_empty() {
        names.push("no partition".to_owned());
    }
    let last = usage.and_then(|it| it.last_record).unwrap_or_default();
    format!(
        "it used {} for {:.1} s",
        listed(&names.iter().map(String::as_str).collect::<Vec<_>>(), "and"),
        last.since(simulation.timeline_start().unwrap_or_default())
            .as_seconds(),
    )
}
