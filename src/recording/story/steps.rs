//! The steps of an incident, and the caption that each has at its time.

use std::ops::RangeInclusive;

use super::cause::{self, Cause};
use super::outcome::{self, sentence};
use super::{GAP, MARGIN, SETTLED, history, opening};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, Symptom};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::diagnosis::why::Explanation;
use crate::insight::measurement::history::History;
use crate::insight::measurement::impact::{Impact, Period, Periods};
use crate::insight::measurement::obstacle::Obstacle;
use crate::insight::observation::names;
use crate::session::Session;
use crate::session::faults::triggers::{Kind, Trigger};
use crate::session::key_moment::KeyMoment;
use crate::sim::fact::Fact;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;
use crate::text::number;
use crate::tui::panel::flow;
use crate::tui::panel::lanes::buffer;
use crate::tui::scene::Scene;

/// Consumers have caught up once less than this share of their largest backlog remains.
const CAUGHT_UP: f64 = 0.05;

pub(super) enum Step<'a> {
    Opening {
        /// A limit that is there from the start, and causes a problem later.
        limit: Option<&'a Trigger>,
        is_healthy: bool,
    },
    Trigger {
        trigger: &'a Trigger,
        /// A sentence that clears it, in a run in which something else does harm.
        acquittal: Option<&'static str>,
    },
    /// A trigger has not delayed or harmed any record.
    Unharmed,
    /// Acknowledgements stop, or come late.
    Delay,
    Cause(Cause<'a>),
    /// This producer's buffer is full.
    Full(ProducerIndex),
    Harm(Harm<'a>),
    /// Something that Kafka does by itself, as a clause.
    Event(String),
    Unread,
    /// A problem that no lane has.
    Problem(KeyMoment),
    /// The last fault or change is over, and its effects are not.
    Aftermath(Kind),
    Recovery {
        /// A clause, if the reason is known.
        reason: Option<&'static str>,
        /// Whether only consumers were affected.
        is_of_readers: bool,
    },
}

/// Records of one subject are harmed.
pub(super) struct Harm<'a> {
    pub(super) symptom: Symptom,
    pub(super) victim: Subject,
    /// The name of the error that the application gets.
    pub(super) error: Option<&'static str>,
    /// `None` if a caption with the whole chain follows.
    pub(super) cause: Option<&'a Explanation>,
    /// How long it lasts, if its episode goes on for much longer, and so may its caption.
    pub(super) span: Option<SimSpan>,
    /// When its cause began, if an unrelated trigger has come since.
    pub(super) earlier_cause: Option<SimTime>,
}

/// The first period within an episode that has at least this impact.
fn first_in(periods: &Periods, episode: Period, impact: Impact) -> Option<Period> {
    let mut all = periods.all().iter().copied();
    all.find(|it| (episode.from..=episode.to).contains(&it.from) && impact <= it.impact)
}

/// The first buffer that is full within an episode.
pub(super) fn first_full(history: &History, episode: Period) -> Option<(Period, ProducerIndex)> {
    let full = history.producers.iter().filter_map(|(&producer, it)| {
        let period = first_in(&it.fill.periods, episode, Impact::Problem)?;
        Some((period, producer))
    });
    full.min_by_key(|(period, _)| period.from)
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
    steps.extend(delay.map(|at| (at, Step::Delay, 3)));

    let full = first_full(history, episode);
    steps.extend(full.map(|(it, producer)| (within(it, SETTLED), Step::Full(producer), 3)));

    // Records that have not arrived cannot be read either.
    let least = if delay.is_some() {
        Impact::Problem
    } else {
        Impact::Cost
    };
    let unread = first_in(&history.unread.periods, episode, least);
    steps.extend(unread.map(|it| (within(it, SETTLED.times(2)), Step::Unread, 3)));

    let lasting = triggers.iter().filter(|it| {
        it.at <= episode.to
            && (it.kind == Kind::Fault
                || (matches!(it.kind, Kind::Change | Kind::Deploy) && it.end.is_some()))
    });
    let last = lasting.max_by_key(|it| it.end.unwrap_or(SimTime::NEVER));
    // Consumers that fell behind before it are no part of its recovery.
    let is_other_incident = |it: &&Trigger| {
        let after = it.end.map_or(SimTime::NEVER, |end| end + GAP);
        let mut producers = history.producers.values();
        unread.is_some_and(|period| period.from < it.at)
            && producers.all(|own| own.periods.since(after) == Impact::None)
    };
    let last = last.filter(|it| !is_other_incident(it));
    let repaired = last.and_then(|it| Some((it.end?, it.kind)));
    let repaired = repaired.filter(|&(at, _)| episode.from < at && GAP < episode.to.since(at));
    steps.extend(repaired.map(|(at, kind)| (at + SETTLED, Step::Aftermath(kind), 3)));

    if SETTLED <= episode.to.since(episode.from) {
        let reason = recovery_reason(played, episode, triggers).filter(|_| repaired.is_none());
        let mut producers = history.producers.values();
        let is_of_readers = unread.is_some()
            && producers.all(|it| first_in(&it.periods, episode, Impact::Cost).is_none());
        let recovery = Step::Recovery {
            reason,
            is_of_readers,
        };
        steps.push((episode.to + SETTLED, recovery, 1));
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
    let is_lasting = |it: &Trigger| {
        it.kind == Kind::Fault && it.at <= episode.to && it.end.is_none_or(|end| episode.to < end)
    };
    let of_trigger = |it: &Trigger| match it.kind {
        Kind::Fault if triggers.iter().any(is_lasting) => {
            Some((it.end?, "one of the faults is over"))
        }
        Kind::Fault => Some((it.end?, "the fault is over")),
        Kind::Change | Kind::Deploy => Some((it.end?, "the change is reverted")),
        Kind::Load => Some((it.end?, "the load is back to normal")),
        Kind::Relief => Some((it.at, "the load is lower")),
    };
    let ended = triggers.iter().filter_map(of_trigger);
    let ended = ended.filter(|(at, _)| during.contains(at)).max();
    // An end that lies far back is no news, and no reason why it is now.
    let ended = ended.filter(|&(at, _)| episode.to < at + MARGIN);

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
    match ended {
        Some((at, reason)) if !has_elected || episode.to < at + GAP => Some(reason),
        _ => elected,
    }
}

impl Step<'_> {
    /// Whether it is the first effect that a problem with this symptom has.
    pub(super) fn shows(&self, symptom: Symptom) -> bool {
        let is_of_readers = outcome::is_of_readers(symptom);
        match self {
            Self::Unread => is_of_readers,
            Self::Delay => {
                !is_of_readers && matches!(symptom.class(), Class::Delivery | Class::Delay)
            }
            Self::Harm(harm) => harm.symptom == symptom,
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
                let health = is_healthy.then(|| "So far, every record arrives in time.".to_owned());
                Some(outcome::joined([opening::of(scene.session), limit, health]))
                    .filter(|it| !it.is_empty())?
            }
            Self::Trigger { trigger, acquittal } => started(trigger, acquittal),
            Self::Unharmed => "Records keep flowing, and none is late.".to_owned(),
            Self::Delay => delay(scene, history)?,
            Self::Cause(ref cause) => cause.caption(scene)?,
            Self::Event(ref clause) => sentence(clause),
            Self::Full(producer) => full(scene, producer),
            Self::Harm(ref it) => harm(scene, it)?,
            Self::Unread => {
                let point = history.unread.last;
                let group = names::group(scene.config(), GroupIndex(point.subject as u16));
                format!("Consumer group `{group}` falls behind: unread records pile up.")
            }
            Self::Problem(key) => {
                sentence(&outcome::problem(scene.session, key.symptom?, key.victim)?)
            }
            Self::Aftermath(kind) => aftermath(scene, history, kind).to_owned(),
            Self::Recovery {
                reason,
                is_of_readers,
            } => {
                let peak = history.unread.peak.map_or(0.0, |it| it.value);
                let state = match history.unread.last.value {
                    _ if !is_of_readers => "records flow normally again",
                    left if left < CAUGHT_UP * peak => "the consumers have caught up",
                    _ => "the consumers are catching up",
                };
                sentence(&reason.map_or(state.to_owned(), |it| format!("{it}, and {state}")))
            }
        })
    }
}

fn started(trigger: &Trigger, acquittal: Option<&str>) -> String {
    let noun = match trigger.kind {
        Kind::Fault => "The fault",
        _ => "This",
    };
    let span = trigger.end.map(|it| it.since(trigger.at).as_seconds());
    outcome::joined([
        Some(sentence(&trigger.clause)),
        span.map(|it| format!("{noun} lasts {}.", number::seconds(it))),
        acquittal.map(str::to_owned),
    ])
}

/// `None` for a process that is stopped, whose records wait for nothing else.
fn delay(scene: &Scene<'_>, history: &History) -> Option<String> {
    let latency = Some(history.current_latency()).filter(|it| it.impact != Impact::None)?;
    if scene.view(ProducerIndex(latency.subject as u16)).state != ProcessState::Running {
        return None;
    }

    let (subject, spared) = outcome::affected(scene, history);
    let effect = match history.acked.last.impact {
        Impact::Problem if history.acked.last.value > 0.0 => {
            format!("Acknowledgements almost stop, and the records of {subject} have to wait.")
        }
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
    Some(match spared {
        0 => effect,
        1 => format!("{effect} So far, the other service is not affected."),
        _ => format!("{effect} So far, the other services are not affected."),
    })
}

fn full(scene: &Scene<'_>, producer: ProducerIndex) -> String {
    let name = names::producer(scene.config(), producer);
    let view = scene.view(producer);
    let limit = buffer::limit(&view);
    let has_waited = view.totals.true_wait > SimSpan::ZERO;

    let (buffer, effect) = match (view.queue, has_waited) {
        (None, true) => ("buffer", "send() blocks"),
        (None, false) => ("buffer", "there is no room for new records"),
        (Some(_), true) => ("queue", "produce() has to wait for room"),
        (Some(_), false) => ("queue", "there is no room for new records"),
    };
    format!("The backlog has filled the {buffer} of `{name}` ({limit}), so {effect}.")
}

fn aftermath(scene: &Scene<'_>, history: &History, kind: Kind) -> &'static str {
    let slowest = ProducerIndex(history.current_latency().subject as u16);
    let routes = flow::visible_pipeline(scene, slowest).routes;
    let mut obstacles = routes.iter().filter_map(|it| it.obstacle);
    match kind {
        Kind::Fault if obstacles.any(|it| it == Obstacle::Retransmission) => {
            "The link is back, but TCP has backed off: nothing moves until its next retransmission."
        }
        Kind::Fault => "The fault is over, but the recovery takes time.",
        Kind::Deploy if history.account.queued > 0 => {
            "The change is rolled back. That restart drops whatever has queued up in the \
             application by the time that the old client has closed."
        }
        _ => "The change is rolled back, but the recovery takes time.",
    }
}

/// What a harm means, and its direct reason. The lane has its count.
fn harm(scene: &Scene<'_>, harm: &Harm<'_>) -> Option<String> {
    let simulation = scene.session.simulation();
    let producer = match harm.victim {
        Subject::Producer(producer) => Some(producer),
        _ => None,
    };
    let name = producer.map_or("the producer".to_owned(), |it| {
        format!("`{}`", names::service_of(simulation, it))
    });
    let is_down = producer.is_some_and(|it| scene.view(it).state != ProcessState::Running);
    let is_queued = producer.is_some_and(|it| scene.session.accounts().producer(it).queued > 0);
    let error = harm.error.unwrap_or("an error");

    let measure = match harm.symptom {
        Symptom::Unsent => Measure::NeverSent,
        Symptom::Records(measure) => measure,
        _ => return None,
    };
    let effect = match measure {
        Measure::NeverSent if is_queued => {
            format!("{name} cannot keep its rate, so records queue up in the application")
        }
        Measure::NeverSent if is_down => {
            format!("while {name} does not run, the records that are due are never sent")
        }
        Measure::NeverSent => format!("{name} cannot keep its rate, so records are never sent"),
        Measure::Lost => format!("acknowledged records of {name} are lost from the log"),
        Measure::Failed => format!("records of {name} fail with {error}"),
        Measure::Refused => format!("new records of {name} are refused with {error}"),
        Measure::Abandoned => format!("the records that {name} had buffered die with its process"),
        Measure::Duplicated => format!("records of {name} are stored twice"),
        Measure::Reordered => format!("records of {name} are stored out of order"),
        Measure::Deleted => "stored records are deleted".to_owned(),
        Measure::Aborted => format!("records of {name} are aborted"),
        _ => return None,
    };
    let effect = match harm.span.map(SimSpan::as_seconds) {
        Some(span @ 1.0..) if matches!(measure, Measure::Failed | Measure::Refused) => {
            format!("For {}, {effect}", number::seconds(span))
        }
        _ => effect,
    };
    let reason = harm.cause.and_then(cause::direct);
    let told = sentence(&match (measure, reason) {
        (Measure::Abandoned, _) | (_, None) => effect,
        (Measure::Aborted, Some(reason)) => reason.to_owned(),
        (_, Some(reason)) => format!("{effect}: {reason}"),
    });
    let origin = harm
        .earlier_cause
        .map(|it| number::seconds(it.as_seconds()));
    let origin = origin.map(|it| format!("That is due to what began at {it}."));
    Some(outcome::joined([Some(told), origin]))
}
