//! The turning points of a problem that no command gives: Kafka's own timeouts, a link that is back
//! long before its traffic, and the peak of a backlog.

use super::{Kind, Row};
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::diagnosis::triage::Symptom;
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::impact::{Impact, PRECISION, Period, RECOVERY};
use crate::insight::observation::names;
use crate::session::Session;
use crate::sim::command::{Command, LinkFault};
use crate::sim::fact::{Fact, MemberLoss};
use crate::sim::ids::GroupIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::EndedBy;

/// Traffic that is not back this long after its link needs an explanation.
const SLOW_RETURN: SimSpan = SimSpan::from_seconds(5);

pub(super) fn rows(run: &Session, problem: &TestedProblem) -> Vec<Row> {
    let lead = problem.lead();
    let Some(&victim) = lead.main().victims.first() else {
        return Vec::new();
    };
    let mut periods = run.insight().trouble_of(victim).iter();
    let Some(&period) = periods.find(|it| lead.main().first <= it.to) else {
        return Vec::new();
    };

    let turn = match (victim, lead.symptom) {
        (Subject::Group(_), Symptom::Warning(WarningKind::ReadersWaitForTransaction)) => {
            timeout(run, period)
        }
        (Subject::Group(group), _) => {
            removal(run, group, period).or_else(|| peak(run, group, period))
        }
        _ => healing(run, problem, period),
    };
    Vec::from_iter(turn.map(|it| it.detail_if(true)))
}

/// The first transaction that timed out, and was the last that its id aborted.
fn timeout(run: &Session, trouble: Period) -> Option<Row> {
    let simulation = run.simulation();
    let producers = simulation.config().producers.iter();
    let ids = producers.filter_map(|it| it.client.transactional_id());
    let aborts = ids.filter_map(|id| {
        let abort = simulation.last_abort(id)?;
        let is_during = (trouble.from..=trouble.to + RECOVERY).contains(&abort.at);
        (abort.by == Some(EndedBy::Timeout) && is_during).then_some((abort.at, id))
    });
    let (at, id) = aborts.min()?;
    let text = format!(
        "transaction `{}` times out and is aborted",
        names::shown(id)
    );
    Some(Row::new(at, Kind::Step, &text))
}

/// The first member that a group removed while it was behind, unless it then had none.
fn removal(run: &Session, group: GroupIndex, trouble: Period) -> Option<Row> {
    let config = run.simulation().config();
    let markers = run.insight().log().markers();
    let mut during = markers
        .iter()
        .filter(|it| (trouble.from..=trouble.to + PRECISION).contains(&it.at));
    let (at, consumer, timeout) = during.find_map(|it| {
        let (consumer, timeout) = match it.fact {
            Fact::MemberLeft {
                consumer,
                why: MemberLoss::SessionTimeout,
            } => (consumer, "session.timeout.ms"),
            Fact::MemberLeft {
                consumer,
                why: MemberLoss::PollInterval,
            } => (consumer, "max.poll.interval.ms"),
            _ => return None,
        };
        (config.consumers[consumer.index()].group == group).then_some((it.at, consumer, timeout))
    })?;
    let is_stable =
        |fact: &Fact| matches!(*fact, Fact::GroupStable { group: it, .. } if it == group);
    markers
        .iter()
        .find(|it| at <= it.last_at && is_stable(&it.fact))?;

    let name = names::consumer(config, consumer);
    let text = format!("the group removes `{name}`: {timeout} is up");
    Some(Row {
        sequel: ", and its partitions are assigned anew",
        ..Row::new(at, Kind::Step, &text)
    })
}

/// When the backlog of a group was largest, if it then took a while to catch up.
fn peak(run: &Session, group: GroupIndex, trouble: Period) -> Option<Row> {
    let (_, at) = run.accounts().groups.get(group.index())?.peak_backlog;
    let name = names::group(run.simulation().config(), group);
    // A command at the peak is the turning point, and it may have skipped the backlog.
    let mut commands = run.changes_given().into_iter().map(|it| it.command.at);
    let is_given = commands.any(|it| at <= it + PRECISION && it <= at + PRECISION);
    (trouble.from < at && at + RECOVERY < trouble.to && !is_given)
        .then(|| Row::new(at, Kind::Step, &format!("`{name}` begins to catch up")))
}

/// The end of the last cut link, if its producers took long to recover.
fn healing(run: &Session, problem: &TestedProblem, trouble: Period) -> Option<Row> {
    let last = problem
        .faults
        .iter()
        .max_by_key(|it| it.end.unwrap_or(SimTime::NEVER))?;
    let is_cut = |it: &Command| matches!(it, Command::Link(.., LinkFault::Cut));
    // A command that heals the link has its own row.
    last.commands[0].operation.duration?;
    let at = last
        .end
        .filter(|&it| last.steps().iter().any(is_cut) && it + SLOW_RETURN < trouble.to)?;

    let mut acked = run
        .insight()
        .lanes
        .iter()
        .flat_map(|it| it.acked.periods.all());
    let is_silent =
        |it: &Period| it.impact == Impact::Problem && it.from <= at && at + SLOW_RETURN < it.to;
    Some(Row {
        sequel: if acked.any(is_silent) {
            ", but TCP has backed off, and nothing moves until its next attempt"
        } else {
            ", but the recovery takes time"
        },
        ..Row::new(at, Kind::Step, "the link is back")
    })
}
