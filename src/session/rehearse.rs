//! The rehearsal's side of a session: what was typed, hints, pages, the debrief.
//!
//! Deeds are remembered beside the journal: going back in time keeps them, as it keeps the
//! journal, until another command is given.

use crate::insight::monitor::and_more;
use crate::rehearsal::debrief::{Debrief, Moment};
use crate::rehearsal::meaning::Effect;
use crate::rehearsal::plan::{AlertRule, Predicate};
use crate::rehearsal::typed::{DEEDS_MAX, Deed, DeedKind};
use crate::rehearsal::{AlertState, Rehearsal, Verdict, grade};
use crate::sim::extension::Action;
use crate::sim::time::SimTime;

use super::Session;

impl Session {
    /// The rehearsal, where the scenario is one.
    pub fn rehearsal(&self) -> Option<&Rehearsal> {
        self.rehearsal.as_ref()
    }

    /// What the page of an alert says at a time. A Prometheus rule has its expanded annotation.
    pub(crate) fn page_text(&self, rule: &AlertRule, at: SimTime) -> String {
        let Predicate::Rule(id) = self.scenario.predicates.get(&rule.sustained.condition) else {
            return rule.say.clone();
        };
        let mut firings = self.insight.monitor().firings().rev();
        let firing = firings.find(|it| it.rule == id && it.at <= at);
        firing.map_or_else(String::new, |it| and_more(&it.alerts[0].1, it.alerts.len()))
    }

    /// Whether the operator may read a step. On call, a forbidden action would give the cause away.
    pub(crate) fn shows_step(&self, index: usize) -> bool {
        let terms = self.scenario.playbook.steps.get(index);
        !self.is_on_call() || terms.is_none_or(|it| it.forbidden.is_empty())
    }

    /// When commands changed the run. On call, what another team did is not among them.
    pub(crate) fn change_times(&self) -> Vec<SimTime> {
        if !self.is_on_call() {
            return self.journal.iter().map(|it| it.at).collect();
        }
        let changes = self
            .attempt
            .actions
            .iter()
            .filter(|it| it.meaning.effect == Effect::Change);
        changes.map(|it| it.at).collect()
    }

    /// What the person did, in order; after going back, also what lies ahead.
    pub fn deeds(&self) -> &[Deed] {
        &self.deeds
    }

    /// How the rehearsal stands.
    pub fn verdict(&self) -> Verdict {
        self.rehearsal
            .as_ref()
            .map_or(Verdict::UnderWay, |rehearsal| {
                rehearsal.verdict(&self.deeds)
            })
    }

    /// What the rehearsal came to so far.
    pub fn debrief(&self) -> Option<Debrief> {
        let rehearsal = self.rehearsal.as_ref()?;
        let names = (self.scenario.name.as_str(), self.scenario.title.as_str());
        let mut debrief = Debrief::of(
            names,
            (rehearsal, &self.deeds),
            &self.insight,
            &self.simulation,
        );
        grade::apply(&mut debrief, rehearsal, &self.attempt);
        // `Config::timeline` has only the released commands.
        for (at, action) in self
            .scenario
            .setup
            .timeline
            .iter()
            .filter(|it| it.0 <= self.now())
        {
            if let Action::Operation(operation) = action {
                let (at, text) = (at.as_seconds(), operation.line.clone());
                let index = debrief.faults.partition_point(|it| it.at <= at);
                debrief.faults.insert(index, Moment { at, text });
            }
        }
        Some(debrief)
    }

    /// The run at the time of its verdict, which a frame or a seek may have passed.
    pub(crate) fn at_verdict(&self) -> Option<Self> {
        let (Verdict::Won { at, .. } | Verdict::Lost { at, .. }) = self.verdict() else {
            return None;
        };
        let mut then = self.copy_near(at).unwrap_or_else(|| self.clone());
        if then.now() <= at {
            let _reached = then.advance_to(at, u64::MAX);
        }
        Some(then)
    }

    /// The next hint, which costs score.
    pub fn take_hint(&mut self) -> Option<String> {
        let rehearsal = self.rehearsal.as_ref()?;
        let (id, text) = rehearsal.next_hint(&self.deeds)?;
        let text = text.to_owned();
        self.remember(&text, DeedKind::Hint(id));
        Some(text)
    }

    /// Somebody has seen all alerts that fire; their names.
    pub fn acknowledge_all(&mut self) -> Vec<String> {
        let Some(rehearsal) = &self.rehearsal else {
            return Vec::new();
        };
        let alerts = rehearsal.plan().alerts.iter().enumerate();
        let firing: Vec<String> = alerts
            .filter(|(place, _)| matches!(rehearsal.alert(*place), AlertState::Firing { .. }))
            .map(|(_, rule)| rule.name.clone())
            .collect();
        for name in &firing {
            self.remember(name, DeedKind::Acknowledged);
        }
        firing
    }

    /// Somebody looks at something on the screen. Only the first look after a page is remembered:
    /// it is the one that tells when the page was noticed.
    pub fn viewed(&mut self, what: &str) {
        let Some(page) = self.rehearsal.as_ref().and_then(|all| all.pages().last()) else {
            return;
        };
        let (fired, now) = (page.fired, self.now());
        let mut since = self.deeds.iter().filter(|deed| fired <= deed.at);
        if !since.any(|deed| deed.at <= now && deed.kind.is_detection()) {
            self.remember(what, DeedKind::Viewed);
        }
    }

    /// The rehearsal is lost, and its cause may be told.
    pub fn give_up(&mut self) {
        if self.verdict() == Verdict::UnderWay {
            self.remember("give-up", DeedKind::GaveUp);
        }
    }

    /// Remembers what somebody did, where it is a rehearsal.
    pub(super) fn remember(&mut self, line: &str, kind: DeedKind) {
        if self.rehearsal.is_none() || DEEDS_MAX <= self.deeds.len() {
            return;
        }
        let at = self.now();
        // What was done after going back comes before what lies ahead.
        let place = self.deeds.partition_point(|deed| deed.at <= at);
        let line = line.trim().to_owned();
        self.deeds.insert(place, Deed { at, line, kind });
    }
}
