//! Expectations about how often an event occurs and when it first does.

use super::wording::time;
use super::{Decision, Outcome};
use crate::insight::observation::events::kind::FactKind;
use crate::insight::observation::events::log;
use crate::insight::observation::events::log::producer_of;
use crate::insight::observation::events::message::sentence;
use crate::insight::observation::monitor::Monitor;
use crate::insight::observation::names;
use crate::insight::verdict::expect::expectation::{Check, EventCheck, EventKind, Expectation};
use crate::sim::Simulation;
use crate::sim::config::{Call, Config};
use crate::sim::fact::exception::{ExceptionKind, Subclass};
use crate::sim::fact::{Exception, Fact};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;
use crate::text::{number, pattern};

/// The observations of an event expectation.
#[derive(Clone, Debug)]
pub(super) struct EventState {
    /// The kind of event or exception.
    kind: String,
    /// The producer and message filters, as a suffix for the observed value.
    filter: String,
    pub(super) count: u64,
    /// The times of the first and the last event.
    span: Option<(SimTime, SimTime)>,
}

impl EventState {
    pub(super) fn new(check: &EventCheck, config: &Config) -> Self {
        let kind = match &check.event {
            EventKind::Fact(kind) => kind.name(),
            EventKind::Exception(class) => check.subclass.map_or(class.name(), Subclass::name),
        };
        let producer = check.producer.map(|it| names::producer(config, it));
        let producer = producer.or(check.producers.as_deref());
        let filters = [
            producer.map(|name| format!(" of producer {name}")),
            check
                .message
                .as_ref()
                .map(|text| format!(" with \"{text}\"")),
        ];
        Self {
            kind: escaped(kind),
            filter: escaped(&filters.into_iter().flatten().collect::<String>()),
            count: 0,
            span: None,
        }
    }

    pub(super) fn record(&mut self, check: &EventCheck, at: SimTime) -> Outcome {
        self.count += 1;
        let first = self.span.map_or(at, |(first, _)| first);
        self.span = Some((first, at));
        let is_mistimed = check.first_at.is_some_and(|(expected, within)| {
            within < expected.since(first) || within < first.since(expected)
        });
        if is_mistimed || check.at_most.is_some_and(|most| most < self.count) {
            Outcome::Failed
        } else if check.at_least <= self.count && check.at_most.is_none() {
            Outcome::Held
        } else {
            Outcome::Pending
        }
    }

    /// Fails if the first event should have occurred by `now`.
    pub(super) fn overdue(&self, check: &EventCheck, now: SimTime) -> Option<Decision> {
        let (expected, within) = check.first_at?;
        (self.count == 0 && expected + within < now).then(|| Outcome::Failed.with(self.observed()))
    }

    pub(super) fn finish(&self, check: &EventCheck) -> Decision {
        let is_missing = check.first_at.is_some() && self.count == 0;
        Outcome::of(check.at_least <= self.count && !is_missing).with(self.observed())
    }

    pub(super) const fn has_seen_any(&self) -> bool {
        self.count > 0
    }

    /// The observed value in the JSON report, whose wording is stable.
    pub(super) fn plain(&self) -> String {
        match self.span {
            None => "never".to_owned(),
            Some((first, _)) if self.count == 1 => format!("once, at {first}"),
            Some((first, last)) => {
                let count = number::count(self.count);
                format!("{count} times, first at {first}, last at {last}")
            }
        }
    }

    pub(super) fn observed(&self) -> String {
        let kind = &self.kind;
        let filter = &self.filter;
        match self.span.map(|(first, last)| (time(first), time(last))) {
            None => format!("no {kind} event{filter}"),
            Some((first, _)) if self.count == 1 => format!("1 {kind} event{filter}, at {first}"),
            Some((first, last)) => {
                let count = number::count(self.count);
                format!("{count} {kind} events{filter}, first at {first}, last at {last}")
            }
        }
    }
}

/// Why an alert that the expectation is about might have fired on a real cluster.
pub(super) fn alert_gap(expectation: &Expectation, monitor: &Monitor) -> Option<String> {
    let message = counting(expectation, FactKind::AlertFiring)?
        .message
        .as_ref();
    if monitor.setup().groups.is_empty() && monitor.setup().skipped.is_empty() {
        return Some("the run has no alert rules".to_owned());
    }
    let is_selected =
        |name: &str| message.is_none_or(|it| it.contains(name) || pattern::contains(it, name));
    let mut alerts = monitor.unobserved_alerts().into_iter();
    let (name, reason) = alerts.find(|(name, _)| is_selected(name))?;
    Some(format!("alert {name} is undecided: {reason}"))
}

/// Why events of consumer groups may be missing.
pub(super) fn focus_gap(expectation: &Expectation, simulation: &Simulation) -> Option<String> {
    const OF_GROUPS: [FactKind; 13] = [
        FactKind::ConsumerStarted,
        FactKind::ConsumerExited,
        FactKind::ConsumerFailed,
        FactKind::MemberLeft,
        FactKind::GroupRebalancing,
        FactKind::GroupStable,
        FactKind::GroupEmpty,
        FactKind::PartitionsDiscovered,
        FactKind::OffsetReset,
        FactKind::CommitFailed,
        FactKind::OutOfOrderRead,
        FactKind::StaticMemberRejoined,
        FactKind::TruncationDetected,
    ];
    OF_GROUPS
        .into_iter()
        .find_map(|it| counting(expectation, it))?;
    let config = simulation.config();
    let group = config
        .group_indices()
        .find(|&it| !simulation.focus().has_group(it))?;
    let name = names::shown(&config.groups[group.index()].name);
    Some(format!("group `{name}` is outside the focus"))
}

/// The expectation's check, if it counts events of this kind.
pub(super) fn counting(expectation: &Expectation, kind: FactKind) -> Option<&EventCheck> {
    let Check::Event(check) = &expectation.check else {
        return None;
    };
    (check.event == EventKind::Fact(kind)).then_some(check)
}

/// Whether an event has the expected kind, producer and message.
pub(crate) fn matches(check: &EventCheck, fact: &Fact, config: &Config) -> bool {
    let exception = || exception_of(fact, config);
    let producer = || producer_of(fact);
    let is_kind = match &check.event {
        EventKind::Fact(kind) => FactKind::of(fact) == *kind,
        EventKind::Exception(class) => exception().is_some_and(|it| {
            it.class.is_a(*class)
                && check
                    .subclass
                    .is_none_or(|subclass| it.kind == ExceptionKind::Subclass(subclass))
        }),
    };
    is_kind
        && check
            .producer
            .is_none_or(|expected| producer() == Some(expected))
        && check.producers.as_ref().is_none_or(|expected| {
            producer().is_some_and(|it| pattern::matches(expected, names::producer(config, it)))
        })
        && check.message.as_ref().is_none_or(|expected| {
            exception().is_some_and(|it| pattern::contains(expected, &it.text))
                || pattern::contains(expected, &sentence(fact, config))
        })
}

/// The exception that the application received in this fact. A script's refused `send()` is
/// reported twice, as a refusal and as the call's return; the second does not count.
fn exception_of<'a>(fact: &'a Fact, config: &Config) -> Option<&'a Exception> {
    if let Fact::CallReturned { producer, call, .. } = fact
        && let Some(producer) = config.producers.get(producer.index())
        && let Some(step) = producer.script.get(*call as usize)
        && matches!(step.call, Call::Produce(_))
    {
        return None;
    }
    log::exception_of(fact)
}
