//! One simulation run of `kdrill alerts`, with the Prometheus rules evaluated: an incident, or the
//! same scenario without its faults as a healthy baseline.

use crate::command::units::show_duration;
use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::ledger::Tally;
use crate::insight::observation::monitor::{Doubt, Monitor, RuleId, Setup};
use crate::insight::verdict::caveat::{Caveat, CaveatKind};
use crate::promql::rules::{Kind, Rule};
use crate::scenario::Scenario;
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};

/// Time for a symptom to develop, before a rule's `for` begins.
const ONSET: SimSpan = SimSpan::from_seconds(120);

/// How many recording rules are followed to find what an alert reads.
pub(super) const RECORDED_DEPTH_MAX: usize = 3;

pub(super) struct Drill {
    scenario: Scenario,
    /// The time of the first fault; `None` in a healthy run.
    fault: Option<SimTime>,
    /// The earliest end of the run. The run is extended while a pending alert can fire by `latest`.
    /// A healthy run is also extended while an alert fires whose range is not yet full.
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
    pub(super) caveats: Vec<Caveat>,
    /// Whether every fault was refused, came after all traffic or hit only idle brokers.
    pub(super) is_untested: bool,
    /// For every evaluated rule, the reasons to distrust its firing or its silence.
    pub(super) doubts: SortedMap<RuleId, Doubt>,
}

impl Drill {
    /// The runs of a scenario whose own duration is `length`.
    pub(super) fn of(scenario: &Scenario, length: SimSpan, max_time: SimSpan) -> Vec<Self> {
        let first_command = scenario.config.timeline.iter().map(|(at, _)| *at).min();
        // A rehearsal without a timeline has its fault in its configuration.
        let rehearsal = Some(&scenario.playbook).filter(|it| !it.victory.is_empty());
        let fault = first_command.or(rehearsal.map(|it| it.begins));
        let start = fault.unwrap_or(SimTime::ZERO);
        let setup = &scenario.monitor;
        let waits = setup.alerts().map(|(id, _)| reaction_time(setup, id));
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

    /// Runs the drill, and passes each gain in simulated time to `continues`. Returns `None` as
    /// soon as that returns false.
    pub(super) fn run(&self, continues: &mut dyn FnMut(SimSpan) -> bool) -> Option<Outcome> {
        let mut session = Session::open(self.scenario.clone(), Memory::ForwardsOnly);
        session.judge_as_written();
        let mut end = self.end;
        let mut reported = SimTime::ZERO;
        let mut report = |now: SimTime| {
            let before = std::mem::replace(&mut reported, now.min(self.end));
            continues(reported.since(before))
        };
        let setup = &self.scenario.monitor;
        // The alerts that were seen firing after their averages had a full range.
        let mut confirmed = SortedSet::new();
        while session.now() < end.min(session.end()) {
            let times = setup.alerts().map(|(_, rule)| averaged_at(rule));
            let next = times
                .filter(|it| session.now() < *it)
                .fold(end, SimTime::min);
            session.advance_while(next, &mut report).ok()?;

            let monitor = session.insight().monitor();
            let full = setup.alerts().filter(|(_, rule)| averaged_at(rule) <= next);
            confirmed.extend(full.map(|it| it.0).filter(|&id| is_firing(monitor, id)));
            if next == end && end < self.latest && self.is_undecided(monitor, end) {
                end += monitor.setup().evaluation_interval;
            }
        }
        session.finish();
        let mut caveats = session.caveats();
        // Expectations take no part in this report.
        caveats.retain(|it| {
            !matches!(
                it.kind,
                CaveatKind::ExpectationLeftOut | CaveatKind::LatencyByBatch
            )
        });
        Some(Outcome {
            is_untested: caveats.iter().any(Caveat::is_about_command)
                && !session.has_effective_fault(),
            caveats,
            name: self.scenario.name.clone(),
            title: self.scenario.title.clone(),
            fault: self.fault,
            end: session.now(),
            ledger: session.insight().ledger().total(),
            doubts: self.doubts(session.insight().monitor(), session.now(), &confirmed),
            monitor: session.insight().monitor().clone(),
        })
    }

    /// Whether an alert needs a run that is longer than `now`.
    fn is_undecided(&self, monitor: &Monitor, now: SimTime) -> bool {
        let has_fired = |rule| monitor.firings().any(|firing| firing.rule == rule);
        let is_filling = |(id, rule)| is_firing(monitor, id) && now < filled_at(rule);
        monitor
            .pending()
            .any(|(rule, _, due)| due <= self.latest && !has_fired(rule))
            || (self.fault.is_none() && monitor.setup().alerts().any(is_filling))
    }

    /// Adds the doubts that arise because a run has no samples from before its start, or
    /// after its end.
    fn doubts(
        &self,
        monitor: &Monitor,
        end: SimTime,
        confirmed: &SortedSet<RuleId>,
    ) -> SortedMap<RuleId, Doubt> {
        let mut doubts = monitor.doubts();
        for (id, rule) in monitor.setup().alerts() {
            let (Ok(query), Some(doubt)) = (&rule.query, doubts.get_mut(&id)) else {
                continue;
            };
            let spans = query.spans();
            let reason = |what: &str, ms: i64| {
                let span = show_duration(SimSpan::from_millis(ms as u64));
                format!("its {what} of {span} reaches back before the start of the run")
            };
            if (self.fault.unwrap_or(end).as_millis() as i64) < spans.offset_ms {
                doubt
                    .silence
                    .get_or_insert_with(|| reason("offset", spans.offset_ms));
            }
            let needed = reaction_time(monitor.setup(), id);
            // A condition that is false over its whole range stays false during its `for`.
            let is_filling =
                |fault| end.since(fault) < longest_range(monitor.setup(), rule, RECORDED_DEPTH_MAX);
            let is_pending = monitor.pending().any(|(pending, ..)| pending == id);
            if self
                .fault
                .is_some_and(|fault| is_pending || is_filling(fault))
            {
                let reason = format!(
                    "it can take {} to fire; raise --max-time",
                    show_duration(needed)
                );
                doubt.silence.get_or_insert(reason);
            }
            let mut firings = monitor.firings().filter(|it| it.rule == id).peekable();
            let is_transient = firings.peek().is_some()
                && firings.all(|it| it.at < filled_at(rule))
                && (!is_firing(monitor, id) || end < filled_at(rule));
            if is_transient && self.fault.is_none() {
                doubt
                    .firing
                    .get_or_insert_with(|| reason("range", spans.range_ms));
            }
            // A fault moves an average further if that has fewer healthy samples.
            let last = monitor.firings().rfind(|it| it.rule == id);
            let is_early = last.is_some_and(|it| it.at < averaged_at(rule));
            if is_early && self.fault.is_some() && !confirmed.contains(&id) {
                doubt
                    .firing
                    .get_or_insert_with(|| reason("average", spans.averaged_ms));
            }
        }
        doubts
    }
}

/// The longest time that an alert takes to fire once its symptom is there.
fn reaction_time(setup: &Setup, id @ (group, _): RuleId) -> SimSpan {
    let rule = setup.rule(id);
    let interval = setup.groups[group]
        .interval_ms
        .map(|it| SimSpan::from_millis(it as u64));
    longest_range(setup, rule, RECORDED_DEPTH_MAX)
        + SimSpan::from_millis(rule.for_ms as u64)
        + interval.unwrap_or(setup.evaluation_interval)
        + setup.scrape_interval
}

/// How far back a rule reads, also through the recording rules that it uses.
fn longest_range(setup: &Setup, rule: &Rule, depth: usize) -> SimSpan {
    let Ok(query) = &rule.query else {
        return SimSpan::ZERO;
    };
    let is_input = |it: &&Rule| {
        depth > 0
            && it.kind == Kind::Record
            && query
                .selectors()
                .any(|selector| selector.matches_name(&it.name))
    };
    let inputs = setup.rules().map(|(_, it)| it).filter(is_input);
    let recorded = inputs.map(|it| longest_range(setup, it, depth - 1)).max();
    SimSpan::from_millis(query.spans().range_ms as u64) + recorded.unwrap_or_default()
}

fn is_firing(monitor: &Monitor, rule: RuleId) -> bool {
    monitor.active(rule).is_some_and(|it| it.is_firing)
}

/// The time at which the rule's longest average has a full range.
fn averaged_at(rule: &Rule) -> SimTime {
    let range_ms = rule.query.as_ref().map_or(0, |it| it.spans().averaged_ms);
    SimTime::from_millis(range_ms as u64)
}

/// The time at which the run has enough history for the rule's longest range.
fn filled_at(rule: &Rule) -> SimTime {
    let range_ms = rule.query.as_ref().map_or(0, |it| it.spans().range_ms);
    SimTime::ZERO + SimSpan::from_millis(range_ms as u64)
}
