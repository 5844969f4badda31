//! One run of `kdrill alerts`: an incident, or the same scenario without its faults.

use crate::app::EVENTS_PER_SLICE;
use crate::compact::SortedMap;
use crate::insight::ledger::Tally;
use crate::insight::monitor::{Doubt, Monitor, RuleId};
use crate::scenario::Loaded;
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};

/// Time for a symptom to develop, before a rule's `for` begins.
const ONSET: SimSpan = SimSpan::from_seconds(120);

pub(super) struct Drill {
    scenario: Loaded,
    /// `None` in a healthy run.
    fault: Option<SimTime>,
    /// The run lasts until then, and on while an alert is pending that can fire by `latest`.
    pub(super) end: SimTime,
    latest: SimTime,
}

pub(super) struct Outcome {
    pub(super) name: String,
    pub(super) title: String,
    pub(super) fault: Option<SimTime>,
    pub(super) end: SimTime,
    pub(super) ledger: Tally,
    pub(super) monitor: Monitor,
    /// For every evaluated rule.
    pub(super) doubts: SortedMap<RuleId, Doubt>,
}

impl Drill {
    /// The runs of a scenario whose own duration is `length`.
    pub(super) fn of(scenario: &Loaded, length: SimSpan, max_time: SimSpan) -> Vec<Self> {
        let first_command = scenario.setup.timeline.iter().map(|(at, _)| *at).min();
        // A rehearsal without a timeline has its fault in its configuration.
        let rehearsal = scenario.plan.as_ref().filter(|it| !it.victory.is_empty());
        let fault = first_command.or(rehearsal.map(|it| it.begins));
        let start = fault.unwrap_or(SimTime::ZERO);
        let setup = &scenario.monitor;
        let waits = setup.alerts().map(|((group, _), rule)| {
            let interval = setup.groups[group]
                .interval_ms
                .map(|it| SimSpan::from_millis(it as u64));
            SimSpan::from_millis(rule.for_ms as u64)
                + interval.unwrap_or(setup.evaluation_interval)
                + setup.scrape_interval
        });
        let wait = waits.filter(|it| *it <= max_time).max().unwrap_or_default();
        let end = (start + (wait + ONSET).min(max_time)).max(SimTime::ZERO + length);
        let drill = |scenario, fault| Self {
            scenario,
            fault,
            end,
            latest: (start + max_time).max(end),
        };
        let healthy = first_command.map(|_| drill(scenario.without_timeline(), None));
        std::iter::once(drill(scenario.clone(), fault))
            .chain(healthy)
            .collect()
    }

    /// `continues` hears of the progress; if it returns false, so does this `None`.
    pub(super) fn run(&self, continues: &mut dyn FnMut(SimSpan) -> bool) -> Option<Outcome> {
        let mut session = Session::open(self.scenario.clone(), Memory::ForwardsOnly);
        let mut end = self.end;
        while session.now() < end.min(session.end()) {
            let before = session.now().min(self.end);
            let reached = session.advance_to(end, EVENTS_PER_SLICE).reached;
            if !continues(reached.min(self.end).since(before)) {
                return None;
            }
            let monitor = session.insight().monitor();
            let has_fired = |rule| monitor.firings().any(|it| it.rule == rule);
            let mut due = monitor.pending().filter(|it| it.2 <= self.latest);
            if end <= reached && end < self.latest && due.any(|it| !has_fired(it.0)) {
                end += monitor.setup().evaluation_interval;
            }
        }
        Some(Outcome {
            name: self.scenario.name.clone(),
            title: self.scenario.title.clone(),
            fault: self.fault,
            end: session.now(),
            ledger: session.insight().ledger().total(),
            doubts: session.insight().monitor().doubts(),
            monitor: session.insight().monitor().clone(),
        })
    }
}
