//! The turning points of an incident that no command causes, such as Kafka's own timers.

use super::{GAP, SETTLED, goes_on_after};
use crate::compact::Sort;
use crate::insight::diagnosis::triage::ProblemHarm;
use crate::insight::measurement::impact::Period;
use crate::insight::observation::names;
use crate::session::Session;
use crate::sim::fact::symptom::SymptomKind;
use crate::sim::fact::{Fact, MemberLoss};
use crate::sim::time::SimTime;
use crate::sim::view::EndedBy;

/// Two are enough to take most partitions below their minimum ISR.
const HALTS_MAX: usize = 2;

/// A time, and what happened then as a clause.
type Event = (SimTime, String);

/// The first time that a group has removed a member, and gone on with others.
pub(super) fn removed_member(played: &Session) -> Option<Event> {
    let config = played.simulation().config();
    let markers = played.insight().log().markers();
    markers.iter().find_map(|marker| {
        let Fact::MemberLeft { consumer, why } = marker.fact else {
            return None;
        };
        let timeout = match why {
            MemberLoss::SessionTimeout => "session.timeout.ms",
            MemberLoss::PollInterval => "max.poll.interval.ms",
            MemberLoss::Left | MemberLoss::RebalanceTimeout => return None,
        };
        let own = config.consumers[consumer.index()].group;
        let mut later = markers.iter().filter(|it| marker.at <= it.last_at);
        later.find(|it| matches!(it.fact, Fact::GroupStable { group, .. } if group == own))?;

        let name = names::consumer(config, consumer);
        let clause = format!("after `{timeout}`, the group removes `{name}` and rebalances");
        Some((marker.at, clause))
    })
}

/// The recovery of a harmed producer, if the episode goes on for others.
pub(super) fn early_recovery(
    played: &Session,
    harm: &ProblemHarm,
    episodes: &[Period],
) -> Option<Event> {
    let part = harm.whole();
    let producer = part.producers().next()?;
    let own = super::history(played)?.producers.get(&producer)?;
    let mut end = part.last;
    for period in own.periods.all() {
        if period.from <= end + GAP {
            end = end.max(period.to);
        }
    }

    let simulation = played.simulation();
    let name = names::service_of(simulation, producer);
    let event = (
        end + SETTLED,
        format!("the records of `{name}` flow normally again"),
    );
    goes_on_after(episodes, end).then_some(event)
}

/// The first brokers that have stopped by themselves.
pub(super) fn halted_brokers(played: &Session) -> Vec<Event> {
    let simulation = played.simulation();
    let kinds = [
        (SymptomKind::LogDirectoryFailed, "has filled its disk"),
        (SymptomKind::OutOfMemory, "runs out of memory"),
    ];
    let events = kinds.into_iter().flat_map(|(kind, state)| {
        simulation.symptoms(kind, None).map(move |seen| {
            let broker = names::broker(simulation.config(), seen.symptom.broker);
            (seen.last, format!("broker {broker} {state}, and stops"))
        })
    });
    let mut events: Vec<_> = events.collect();
    events.stable_sort();
    events.truncate(HALTS_MAX);
    events
}

/// The first of the transactions that have timed out, and were the last that their id aborted.
pub(super) fn expired_transaction(played: &Session) -> Option<Event> {
    let simulation = played.simulation();
    let config = simulation.config();
    let events = simulation.exact_producers().filter_map(|producer| {
        let id = config.producers[producer.index()]
            .client
            .transactional_id()?;
        let abort = simulation.last_abort(id)?;
        let name = names::producer(config, producer);
        let clause = format!(
            "after `transaction.timeout.ms`, the coordinator aborts the open transaction of \
             `{name}`, which no longer holds up read_committed consumers"
        );
        (abort.by == Some(EndedBy::Timeout)).then_some((abort.at, clause))
    });
    events.min()
}
