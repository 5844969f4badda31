//! The steps of an incident, and the caption that each has at its time.

use std::ops::RangeInclusive;

use super::outcome::{self, sentence};
use super::{GAP, SETTLED, history};
use crate::compact::push_new;
use crate::insight::comparison::Measure;
use crate::insight::events::message::count;
use crate::insight::history::{History, Impact, Period, Periods};
use crate::insight::load_scale::scheduled_rate;
use crate::insight::names;
use crate::insight::obstacle::Obstacle;
use crate::insight::triage::{Class, Symptom};
use crate::insight::warning::{Subject, WarningKind};
use crate::insight::why::{Explanation, Link, Mechanism};
use crate::session::Session;
use crate::session::faults::triggers::{Kind, Trigger};
use crate::session::key_moment::KeyMoment;
use crate::sim::command::operation::Step as Operation;
use crate::sim::command::{Command, LinkFault};
use crate::sim::fact::Fact;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;
use crate::text::number;
use crate::text::strings::listed;
use crate::tui::panel::flow;
use crate::tui::panel::lanes::buffer;
use crate::tui::render::scene::Scene;

/// The most services that the opening names.
const SERVICES_MAX: usize = 3;
/// A cause has further links only while it has fewer characters than this.
const CAUSE_CHARS_MAX: usize = 140;

pub(super) enum Step<'a> {
    Opening {
        /// A limit that is there from the start, and causes a problem later.
        limit: Option<&'a Trigger>,
        is_healthy: bool,
    },
    Trigger(&'a Trigger),
    /// A trigger has not delayed or harmed any record.
    Unharmed,
    /// Acknowledgements stop, or come late. The others are the producers that stay unaffected.
    Delay {
        others: usize,
    },
    /// Why a problem with this symptom arises.
    Cause(&'a Explanation, Symptom),
    /// This producer's buffer is full.
    Full(ProducerIndex),
    /// Records of this subject are harmed.
    Harm(Symptom, Subject),
    Unread,
    /// A problem that no lane has.
    Problem(KeyMoment),
    /// The last fault is over, and its effects are not.
    Aftermath,
    /// The reason for it, if one is known, as a clause.
    Recovery(Option<&'static str>),
}

/// The first period within an episode that has at least this impact.
fn first_in(periods: &Periods, episode: Period, impact: Impact) -> Option<Period> {
    let mut all = periods.all().iter().copied();
    all.find(|it| (episode.from..=episode.to).contains(&it.from) && impact <= it.impact)
}

/// A time up to `most` into a period, whose end can be the recovery already.
pub(super) fn within(period: RangeInclusive<SimTime>, most: SimSpan) -> SimTime {
    let length = period.end().since(*period.start());
    *period.start() + most.min(SimSpan::from_nanos(length.as_nanos() / 2))
}

/// The steps of an episode, each with its time and rank.
pub(super) fn of_episode<'a>(
    played: &Session,
    episode: Period,
    triggers: &[Trigger],
) -> Vec<(SimTime, Step<'a>, usize)> {
    let Some(history) = history(played) else {
        return Vec::new();
    };
    let within = |it: Period, most| within(it.from..=it.to, most);
    let mut steps = Vec::new();

    let delay = first_in(&history.latency.periods, episode, Impact::Cost);
    let delay = delay.map(|it| episode.to.min(it.from + SETTLED));
    let producers = history.producers.values();
    let others = producers
        .filter(|it| first_in(&it.periods, episode, Impact::Cost).is_none())
        .count();
    steps.extend(delay.map(|at| (at, Step::Delay { others }, 3)));

    let full = history.producers.iter().filter_map(|(&producer, it)| {
        Some((
            first_in(&it.fill.periods, episode, Impact::Problem)?,
            producer,
        ))
    });
    let full = full.min_by_key(|(period, _)| period.from);
    steps.extend(full.map(|(it, producer)| (within(it, SETTLED), Step::Full(producer), 3)));

    // Records that have not arrived cannot be read either.
    let least = if delay.is_some() {
        Impact::Problem
    } else {
        Impact::Cost
    };
    let unread = first_in(&history.unread.periods, episode, least);
    steps.extend(unread.map(|it| (within(it, SETTLED.times(2)), Step::Unread, 3)));

    let faults = triggers
        .iter()
        .filter(|it| it.kind == Kind::Fault && it.at <= episode.to);
    let repaired = faults.map(|it| it.end.unwrap_or(SimTime::NEVER)).max();
    let repaired = repaired.filter(|&at| episode.from < at && GAP < episode.to.since(at));
    steps.extend(repaired.map(|at| (at + SETTLED, Step::Aftermath, 3)));

    if SETTLED <= episode.to.since(episode.from) {
        let reason = recovery_reason(played, episode, triggers).filter(|_| repaired.is_none());
        steps.push((episode.to + SETTLED, Step::Recovery(reason), 2));
    }
    steps
}

/// The last thing that ended a fault or worked around it before an episode ended.
fn recovery_reason(
    played: &Session,
    episode: Period,
    triggers: &[Trigger],
) -> Option<&'static str> {
    let during = episode.from..=episode.to + SETTLED;
    let of_trigger = |it: &Trigger| match it.kind {
        Kind::Fault => Some((it.end?, "the fault is over")),
        Kind::Change => Some((it.end?, "the change is reverted")),
        Kind::Relief => Some((it.at, "the load is lower")),
    };
    let ended = triggers.iter().filter_map(of_trigger);
    let ended = ended.filter(|(at, _)| during.contains(at)).max();

    let markers = played.insight().log().markers().iter();
    let mut recent = markers.filter(|it| during.contains(&it.at) && episode.to < it.at + GAP);
    let has_elected = recent.any(|it| {
        matches!(
            it.fact,
            Fact::LeaderChanged {
                leader: Some(_),
                ..
            }
        )
    });
    let elected = has_elected.then_some("the controller has elected new leaders");
    ended.map(|(_, reason)| reason).or(elected)
}

impl Step<'_> {
    /// Whether it is the first effect that a problem with this symptom has.
    pub(super) fn shows(&self, symptom: Symptom) -> bool {
        let is_of_readers = outcome::is_of_readers(symptom);
        match self {
            Self::Unread => is_of_readers,
            Self::Delay { .. } => {
                !is_of_readers && matches!(symptom.class(), Class::Delivery | Class::Delay)
            }
            Self::Harm(own, _) => *own == symptom,
            Self::Full(_) => matches!(
                symptom,
                Symptom::Warning(WarningKind::BufferBound | WarningKind::QueueFull)
            ),
            _ => false,
        }
    }

    /// `None` if the scene does not show the step.
    pub(super) fn caption(&self, scene: &Scene<'_>) -> Option<String> {
        let history = scene.history()?;
        Some(match *self {
            Self::Opening { limit, is_healthy } => {
                let limit = limit.map(|it| sentence(&it.clause));
                let health = is_healthy.then(|| "So far, all is well.".to_owned());
                let all = [opening(scene.session), limit, health];
                all.into_iter()
                    .flatten()
                    .reduce(|a, b| format!("{a} {b}"))?
            }
            Self::Trigger(trigger) => {
                let span = trigger
                    .end
                    .map(|it| number::seconds(it.since(trigger.at).as_seconds()));
                let noun = if trigger.kind == Kind::Fault {
                    "The fault"
                } else {
                    "This"
                };
                let lasts = span.map(|it| format!(" {noun} lasts {it}."));
                sentence(&trigger.clause) + &lasts.unwrap_or_default()
            }
            Self::Unharmed => "Records keep flowing, and none is late.".to_owned(),
            Self::Delay { others } => delay(scene, history, others)?,
            Self::Cause(cause, symptom) => why(scene, cause, symptom)?,
            Self::Full(producer) => full(scene, producer),
            Self::Harm(symptom, victim) => harm(scene, symptom, victim)?.to_owned(),
            Self::Unread => {
                let point = history.unread.last;
                let group = names::group(scene.config(), GroupIndex(point.subject as u16));
                format!("Consumer group `{group}` falls behind: unread records pile up.")
            }
            Self::Problem(key) => {
                sentence(&outcome::problem(scene.session, key.symptom?, key.victim)?)
            }
            Self::Aftermath => aftermath(scene, history).to_owned(),
            Self::Recovery(Some(reason)) => {
                sentence(&format!("{reason}, and records flow normally again"))
            }
            Self::Recovery(None) => "Records flow normally again.".to_owned(),
        })
    }
}

/// Who sends how much to what, at the start.
fn opening(session: &Session) -> Option<String> {
    let simulation = session.simulation();
    let config = simulation.config();
    let mut services = Vec::new();
    let mut topics = Vec::new();
    let mut instances = 0;
    let mut rate = Some(0.0);
    for index in simulation.exact_producers() {
        let producer = &config.producers[index.index()];
        if producer.start <= session.now() + GAP && !producer.loads.is_empty() {
            let service = names::service_of(simulation, index);
            let client = producer.client.java().map_or(" (librdkafka)", |_| "");
            push_new(&mut services, format!("`{service}`{client}"));
            instances += 1;
            for load in &producer.loads {
                push_new(&mut topics, load.topic);
                rate = rate
                    .zip(scheduled_rate(load, true))
                    .map(|(sum, it)| sum + it);
            }
        }
    }

    let names: Vec<_> = services.iter().map(String::as_str).collect();
    let subject = match names[..] {
        [] => return None,
        [name] if instances == 1 => format!("Producer {name} sends"),
        [name] => format!("{instances} instances of {name} send"),
        _ if names.len() <= SERVICES_MAX => format!("Producers {} send", listed(&names, "and")),
        _ => format!("{} services send", names.len()),
    };
    let target = match topics[..] {
        [topic] => format!("topic `{}`", names::topic(config, topic)),
        _ => count(topics.len() as u64, "topic"),
    };
    let rate = rate
        .filter(|it| *it > 0.0)
        .map_or("records".to_owned(), number::records_per_second);
    let brokers = count(config.brokers.len() as u64, "broker");
    let is_transactional = config
        .producers
        .iter()
        .all(|it| it.client.transactional_id().is_some());
    let manner = if is_transactional {
        ", in transactions"
    } else {
        ""
    };
    Some(format!(
        "{subject} {rate} to {target} on {brokers}{manner}."
    ))
}

fn delay(scene: &Scene<'_>, history: &History, others: usize) -> Option<String> {
    let latency = Some(history.current_latency()).filter(|it| it.impact != Impact::None)?;
    let subject = match history.producers.len() - others {
        0 | 1 => format!(
            "`{}`",
            names::producer(scene.config(), ProducerIndex(latency.subject as u16))
        ),
        _ if others == 0 => "all producers".to_owned(),
        affected => count(affected as u64, "producer"),
    };

    let effect = match history.acked.last.impact {
        Impact::Problem => {
            format!("Acknowledgements stop, and the records of {subject} have to wait.")
        }
        Impact::Cost => {
            format!("Acknowledgements fall behind the load, and the records of {subject} queue up.")
        }
        Impact::None => {
            format!("The records of {subject} now wait longer for their acknowledgement.")
        }
    };
    Some(match others {
        0 => effect,
        1 => format!("{effect} The other producer is not affected."),
        _ => format!("{effect} The other {others} are not affected."),
    })
}

/// A link of a chain, unless another step shows it. The usual ones leave out figures, which are of
/// another time.
fn link_text(
    scene: &Scene<'_>,
    link: &Link,
    mechanism: Mechanism,
    symptom: Symptom,
) -> Option<String> {
    use WarningKind::{BufferBound, DiskBound, LagGrows, QueueFull, ReadersWaitForTransaction};

    let text = match mechanism {
        Mechanism::Condition(BufferBound | QueueFull | LagGrows, _) | Mechanism::AbsentMember => {
            return None;
        }
        Mechanism::Condition(ReadersWaitForTransaction, _) => {
            "A read_committed consumer cannot read past a transaction that is still open."
        }
        Mechanism::Condition(DiskBound, Subject::Broker(broker)) => {
            let broker = names::broker(scene.config(), broker);
            return Some(format!(
                "Records arrive faster than broker {broker} can write them to its disk."
            ));
        }
        Mechanism::Condition(kind, _) if symptom == Symptom::Warning(kind) => return None,
        Mechanism::Failover => {
            "A silent broker stays a leader and in the ISR until the controller fences it."
        }
        Mechanism::SlowFollower => "With acks=all, a leader waits for every replica in the ISR.",
        Mechanism::LinkSaturated => "The load is more than the link to the broker can carry.",
        _ => return Some(sentence(&link.text)),
    };
    Some(text.to_owned())
}

/// The links of a chain from its root on. The load at its root is no news.
fn why(scene: &Scene<'_>, cause: &Explanation, symptom: Symptom) -> Option<String> {
    let is_limited = matches!(
        cause.command(),
        Some((
            _,
            Operation::Command(Command::Link(.., LinkFault::Limit(_)))
        ))
    );
    let links = cause
        .notable()
        .rev()
        .filter_map(|(link, mechanism)| match mechanism {
            Mechanism::Overload(_) => None,
            Mechanism::RoundTrips if is_limited => Some((link, Mechanism::LinkSaturated)),
            _ => Some((link, mechanism)),
        });
    let texts = links.filter_map(|(link, mechanism)| link_text(scene, link, mechanism, symptom));
    let join = |all: String, next: String| match all.len() + next.len() {
        ..CAUSE_CHARS_MAX => format!("{all} {next}"),
        _ => all,
    };
    texts.reduce(join).map(|it| format!("Why? {it}"))
}

fn full(scene: &Scene<'_>, producer: ProducerIndex) -> String {
    let name = names::producer(scene.config(), producer);
    let view = scene.view(producer);
    let limit = buffer::limit(&view);
    let has_waited = view.totals.true_wait > SimSpan::ZERO;

    let (buffer, effect) = match (view.queue, has_waited) {
        (None, true) => ("buffer", "send() blocks"),
        (None, false) => ("buffer", "send() refuses new records"),
        (Some(_), true) => ("queue", "produce() has to wait for room"),
        (Some(_), false) => ("queue", "produce() fails with QUEUE_FULL"),
    };
    format!("The backlog has filled the {buffer} of `{name}` ({limit}), so {effect}.")
}

fn aftermath(scene: &Scene<'_>, history: &History) -> &'static str {
    let slowest = ProducerIndex(history.current_latency().subject as u16);
    let routes = flow::visible_pipeline(scene, slowest).routes;
    if routes
        .iter()
        .any(|it| it.obstacle == Some(Obstacle::Retransmission))
    {
        "The link is back, but TCP has backed off: nothing moves until its next retransmission."
    } else {
        "The fault is over, but its effects are not."
    }
}

/// What a harm means. The lane has its count.
fn harm(scene: &Scene<'_>, symptom: Symptom, victim: Subject) -> Option<&'static str> {
    let is_down =
        matches!(victim, Subject::Producer(it) if scene.view(it).state != ProcessState::Running);
    let measure = match symptom {
        Symptom::Unsent if is_down => {
            return Some(
                "While its process does not run, the records that are due are never sent.",
            );
        }
        Symptom::Unsent => Measure::NeverSent,
        Symptom::Records(measure) => measure,
        _ => return None,
    };
    Some(match measure {
        Measure::Lost => "Records that were acknowledged are no longer in the log: they are lost.",
        Measure::Failed => "The client gives up on records, and reports them as failed.",
        Measure::NeverSent => "The application cannot keep its rate, so records are never sent.",
        Measure::Refused => {
            "The client refuses new records, and the application gets an error for each."
        }
        Measure::Abandoned => {
            "The records that were still buffered are abandoned with the process."
        }
        Measure::Duplicated => "Records that are sent again are stored twice.",
        Measure::Reordered => "Records are stored out of order.",
        Measure::Deleted => "Stored records are deleted.",
        Measure::Aborted => {
            "A transaction is aborted, and read_committed consumers never see its records."
        }
        _ => return None,
    })
}
