//! Measures what each action saved. The run is replayed with no action, then with the first, then
//! with the first two, and so on, and an action's effect is the difference to the replay before.
//! All faults stay.
//!
//! Leaving out one action at a time would credit neither of two that each end the outage, so that
//! replay only qualifies the credit.

mod damage;
mod find;
pub(crate) mod goals;

use std::rc::Rc;

use super::findings::Findings;
use super::fixes::verdict::EFFECT;
use super::outcome::ReplayOutcome;
use super::problem::TestedProblem;
use super::toll::{Effect, Figure, Scale};
use super::{Replayer, Variation};
use crate::compact::{Sort, push_new};
use crate::insight::diagnosis::triage::{ProblemHarm, Role, Symptom};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::measurement::accounts::thresholds::is_remarkable;
use crate::rehearsal::log::{Entry, Scheduled};
use crate::session::Session;
use crate::session::faults::Fault;
use crate::session::faults::given::Given;
use crate::sim::time::{SimSpan, SimTime};
use goals::GoalCredit;

/// A warning about a rebalance is raised within this time.
const REBALANCE: SimSpan = SimSpan::from_seconds(60);
/// The share of an action's effect by which the later actions must change it, for that to be told.
const HINDSIGHT_SHARE: f64 = 0.25;

/// What was done about an incident.
#[derive(Clone, Debug, Default)]
pub(crate) struct Response {
    /// In time order.
    pub(crate) actions: Vec<Action>,
    /// The first figure in which the run differs from one without any action.
    pub(crate) total: Option<Effect>,
    /// The records that were due without a response, and that an action kept from being offered.
    pub(crate) shed: u64,
    /// The indexes of the faults that cause a problem without a response, and none with it.
    pub(crate) averted: Vec<usize>,
}

/// The commands of one decision, such as a typed line or a rollout.
#[derive(Clone, Debug)]
pub(crate) struct Action {
    /// Never empty.
    pub(crate) commands: Vec<Given>,
    pub(crate) credit: Credit,
    /// `None` if that adds nothing to its credit, or was not measured.
    pub(crate) hindsight: Option<Hindsight>,
    /// `None` unless it has changed when a rehearsal's goals are met.
    pub(crate) goals: Option<GoalCredit>,
    /// The records that were due, and that it kept from being offered.
    pub(crate) shed: u64,
}

/// What the run without only one action adds to its credit.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Hindsight {
    /// With the later actions, its main effect has this size.
    Resized(Effect),
    /// The later actions reverse the first of these effects, so that its credit is what it did in
    /// the run itself.
    Overturned(Vec<Effect>),
    /// The action abandoned records, but about as many are missed without it.
    NoNetCost,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Credit {
    /// The main effect comes first. It is empty if the action changes nothing.
    Effects(Vec<Effect>),
    /// It changes nothing by itself, but the run is worse without it.
    Needed,
    /// It reverses the action at this time, or harms only with it. That one has their effects.
    CountedWith(SimTime),
    Refused,
    Untested,
}

impl Action {
    pub(crate) fn at(&self) -> SimTime {
        self.commands[0].command.at
    }

    pub(crate) fn has(&self, command: &Scheduled) -> bool {
        self.commands.iter().any(|it| it.command == *command)
    }

    fn effects(&self) -> &[Effect] {
        match &self.credit {
            Credit::Effects(effects) => effects,
            _ => &[],
        }
    }

    pub(crate) fn affects_clients(&self) -> bool {
        self.effects().iter().any(Effect::is_felt)
    }

    /// Whether it has only gains, or has helped to meet a rehearsal's goals. Those must not be paid
    /// for with a notable share of the `delivered` records.
    pub(crate) fn helps(&self, delivered: u64) -> bool {
        let mut costs = self.effects().iter().filter(|it| !it.is_gain());
        match self.goals {
            Some(goals) => {
                let is_high = |it: &Effect| {
                    it.figure == Figure::Missed && is_remarkable(it.size() as u64, delivered)
                };
                goals.is_gain() && !costs.any(is_high)
            }
            None => {
                self.credit == Credit::Needed || (self.gain().is_some() && costs.next().is_none())
            }
        }
    }

    /// Compares the run with one `without` only this action, because its worth can depend on the
    /// later ones. `main` is the figure that the whole response has changed.
    fn revise(&mut self, main: Option<Figure>, scale: Scale<'_>, without: &ReplayOutcome) {
        let Credit::Effects(effects) = &mut self.credit else {
            return;
        };
        let runs = [without, scale.actual];
        let overall = scale.effects(runs);
        let is_needed = overall
            .first()
            .is_some_and(|it| it.is_gain() && (effects.is_empty() || it.is_felt()));
        if is_needed && effects.iter().all(|it| it.is_gain() && !it.is_felt()) {
            self.credit = Credit::Needed;
            return;
        }
        let Some(&first) = effects.first() else {
            *effects = overall;
            return;
        };

        let own = effects.clone();
        // Only the leading figure can be of a run without the later actions. Damage is never.
        let leads = !first.figure.is_damage();
        let others = effects.split_off(leads.into());
        effects.extend(others.iter().filter_map(|it| scale.effect(it.figure, runs)));

        let has_main = effects.iter().any(|it| Some(it.figure) == main);
        let hides_main = !has_main && main.is_some_and(|it| scale.effect(it, runs).is_some());
        if effects.is_empty() || hides_main {
            *effects = overall;
        } else if leads && first.is_felt() {
            let nothing = Effect {
                before: first.after,
                is_open: false,
                ..first
            };
            let later = scale.effect(first.figure, runs).unwrap_or(nothing);
            let change = (first.before - first.after) - (later.before - later.after);
            if later != nothing && later.is_gain() != first.is_gain() {
                *effects = overall;
                effects.stable_sort_by_key(|it| it.is_gain() == first.is_gain());
                self.hindsight = Some(Hindsight::Overturned(own));
            } else if HINDSIGHT_SHARE * first.size() < change.abs() {
                self.hindsight = Some(Hindsight::Resized(later));
            }
        }
    }

    /// Abandoned records may have been doomed anyway, which the run `without` this action shows.
    fn weigh_abandoned(&mut self, scale: Scale<'_>, without: &ReplayOutcome) {
        let abandons = |it: &Effect| it.figure == Figure::Abandoned && !it.is_gain();
        if let (Credit::Effects(effects), None) = (&mut self.credit, &self.hindsight)
            && effects.first().is_some_and(abandons)
        {
            let missed = scale.effect(Figure::Missed, [without, scale.actual]);
            effects.splice(..0, missed);
            self.hindsight = missed.is_none().then_some(Hindsight::NoNetCost);
        }
    }

    /// Whether the run is worse for it in this figure, with all the other actions.
    pub(super) fn costs(&self, figure: Figure) -> bool {
        let effect = match &self.hindsight {
            Some(Hindsight::Resized(later)) => Some(later),
            _ => self.effects().first(),
        };
        effect.is_some_and(|it| it.figure == figure && it.before < it.after)
    }

    /// Its main effect, if that is a gain.
    pub(super) fn gain(&self) -> Option<Effect> {
        self.effects().first().copied().filter(Effect::is_gain)
    }
}

impl Response {
    /// Whether a run has an action after a fault, whatever its problems. A lesson that shows a
    /// procedure working is no incident.
    pub(crate) fn may_have_averted(run: &Session) -> bool {
        !run.follows_its_lesson() && !Self::commands(run, &run.suspect_faults()).is_empty()
    }

    /// The commands of the actions, as far as they can be told from causes without a replay.
    pub(super) fn commands(run: &Session, faults: &[Fault]) -> Vec<Scheduled> {
        let actions = find::actions(run, faults, &[], &[], run.now()).into_iter();
        actions
            .flat_map(|it| it.commands)
            .map(|it| it.command)
            .collect()
    }

    /// The actions of the whole timeline, for a run that has ended at its first page or later.
    pub(crate) fn planned(run: &Session) -> Vec<Given> {
        let summary = run.run_summary();
        // Only replays can tell which of several commands are causes.
        let mut findings = match run.timeline_times().filter(|&at| at <= run.now()).count() {
            0 | 1 => Findings::untested(run, &summary),
            _ => Findings::without_fixes(run, &summary),
        };
        let all = run.faults_until(SimTime::NEVER).into_iter();
        findings.faults.extend(all.filter(|it| run.now() < it.at));
        let actions = find::actions(
            run,
            &findings.faults,
            &findings.problems,
            &[],
            SimTime::NEVER,
        );
        actions.into_iter().flat_map(|it| it.commands).collect()
    }

    /// The action that a typed command is part of.
    pub(crate) fn action_of(&self, entry: &Entry) -> Option<&Action> {
        let mut actions = self.actions.iter();
        actions.find(|action| entry.scheduled.iter().any(|it| action.has(it)))
    }

    /// Whether a problem is only the rebalance after an action, whose credit includes that.
    pub(super) fn has_started(&self, problem: &TestedProblem) -> bool {
        let lead = problem.lead();
        let mut commands = self.actions.iter().flat_map(|it| &it.commands);
        matches!(
            lead.symptom,
            Symptom::Warning(WarningKind::RebalanceStalls | WarningKind::RepeatedRebalances)
        ) && commands
            .any(|it| (it.command.at..=it.command.at + REBALANCE).contains(&lead.main().first))
    }

    /// Whether a problem is only that of an action whose records were doomed anyway.
    pub(super) fn costs_nothing_in(&self, problem: &TestedProblem) -> bool {
        let mut free = self
            .actions
            .iter()
            .filter(|it| it.hindsight == Some(Hindsight::NoNetCost));
        matches!(&problem.faults[..], [only] if free.any(|it| it.has(&only.commands[0])))
            && problem.lead().symptom.measure() == Figure::Abandoned.measure()
    }

    pub(crate) fn has(&self, command: &Scheduled) -> bool {
        self.actions.iter().any(|it| it.has(command))
    }
}

impl Replayer<'_> {
    pub(super) fn measure_actions(&mut self, problems: &[TestedProblem]) -> Response {
        let helpful = self.helpful(problems);
        let mut actions = find::actions(self.run, &self.faults, problems, &helpful, self.run.now());
        if actions.is_empty() || (problems.is_empty() && self.run.follows_its_lesson()) {
            return Response::default();
        }

        self.purse.renew();
        let first = |count| -> Vec<_> { (0..actions.len()).map(|it| it < count).collect() };
        // A healthy run needs no other replay, unless it would have had a problem.
        let is_attempt = self.run.is_attempt();
        let counts = 0..if problems.is_empty() && !is_attempt {
            1
        } else {
            actions.len()
        };
        self.replay_all(
            counts
                .map(|it| self.with_only(&actions, &first(it)))
                .collect(),
        );
        let no_response = self.with_only(&actions, &first(0));
        let unaided = self.known(&no_response);

        let findings = unaided.iter().flat_map(|it| &it.findings);
        let leads = findings.filter(|it| it.role == Role::Problem);
        let leads: Vec<_> = leads.map(|it| ProblemHarm::of(it, it.main)).collect();
        // A rehearsal knows its faults.
        let harms = if is_attempt { &[][..] } else { &leads };
        let averted = self.averted(&no_response, harms, problems);
        if problems.is_empty() && averted.is_empty() && !is_attempt {
            return Response::default();
        }

        let actual = self.original();
        let symptoms: Vec<_> = problems.iter().map(|it| it.lead().symptom).collect();
        let scale = unaided.as_deref().map(|unaided| Scale {
            unaided,
            actual: &actual,
            lead: problems.first().map(TestedProblem::lead).or(leads.first()),
            symptoms: &symptoms,
        });
        let total = scale.and_then(|it| {
            // Records that never arrive cause no lag either.
            let effects = it.effects([it.unaided, &actual]);
            let saved = effects
                .iter()
                .find(|it| it.figure == Figure::Missed && it.is_gain());
            let total = *saved.or(effects.first())?;
            let after = it.value(total.figure, &self.original_for(false));
            Some(Effect { after, ..total })
        });
        if let Some(scale) = scale {
            self.credit(&mut actions, scale, total.map(|it| it.figure));
            damage::assign(&mut actions, problems, scale);
        }
        Response {
            actions,
            total,
            shed: scale.map_or(0, |it| it.shed(&actual)),
            averted,
        }
    }

    /// The causes of problems without which another problem is worse, by the replays so far.
    fn helpful(&self, problems: &[TestedProblem]) -> Vec<Fault> {
        let actual = self.original();
        let helps = |&(index, _): &(usize, &Fault)| {
            self.known_harm(&Variation::without(index, 0))
                .is_some_and(|without| {
                    let mut leads = problems.iter().map(TestedProblem::lead);
                    leads.any(|it| {
                        it.amount as f64 <= EFFECT * without.remainder(it, &actual) as f64
                    })
                })
        };
        let all = self.faults.iter().enumerate();
        all.filter(helps).map(|(_, it)| it.clone()).collect()
    }

    /// The faults that cause one of these `harms` of the run `unaided`, as a replay confirms, and
    /// none of the `problems` of the run itself.
    fn averted(
        &mut self,
        unaided: &Variation,
        harms: &[ProblemHarm],
        problems: &[TestedProblem],
    ) -> Vec<usize> {
        let mut averted = Vec::new();
        for harm in harms {
            let is_known = |&fault: &usize| {
                let mut causes = problems.iter().flat_map(|it| &it.faults);
                averted.contains(&fault) || causes.any(|it| *it == self.faults[fault])
            };
            let Some(fault) = self.fault_of(&harm.main().cause).filter(|it| !is_known(it)) else {
                continue;
            };
            let mut faultless = unaided.clone();
            push_new(&mut faultless.omitted, fault);
            faultless.omitted.stable_sort_by_key(|&it| it);
            if let (Some(with), Some(without)) = (self.known(unaided), self.harm_of(&faultless))
                && without.remainder(harm, &with) as f64 <= EFFECT * harm.amount as f64
            {
                averted.push(fault);
            }
        }
        averted
    }

    /// The run with only the actions that are `kept`.
    fn with_only(&self, actions: &[Action], kept: &[bool]) -> Variation {
        let others = actions
            .iter()
            .zip(kept)
            .filter(|&(it, &is_kept)| !is_kept && it.credit != Credit::Refused);
        let commands = others.flat_map(|(it, _)| &it.commands);
        self.without(commands.map(|it| it.command.clone()).collect())
    }

    fn outcome_with(&mut self, actions: &[Action], kept: &[bool]) -> Option<Rc<ReplayOutcome>> {
        self.replay(&self.with_only(actions, kept)).ok()
    }

    /// Gives each action its credit, for as long as the budget lasts. `main` is the figure that the
    /// whole response has changed.
    fn credit(
        &mut self,
        actions: &mut [Action],
        scale: Scale<'_>,
        main: Option<Figure>,
    ) -> Option<()> {
        let in_main = |effects: &[Effect]| {
            effects
                .iter()
                .copied()
                .find(|it| main.is_none_or(|main| it.figure == main))
        };
        let mut kept = vec![false; actions.len()];
        let mut before = self.outcome_with(actions, &kept)?;
        for index in 0..actions.len() {
            if actions[index].credit != Credit::Untested {
                continue;
            }
            kept[index] = true;
            let mut after = self.outcome_with(actions, &kept)?;

            // Otherwise the start after a useless stop would save all that the stop had cost.
            let runs = [&*before, &*after];
            let mut own = in_main(&scale.effects(runs))
                .into_iter()
                .chain(scale.goal_effect(runs));
            let helps = own.any(|it| it.is_gain());
            let reversals = self.reversals(actions, index);
            if !helps && !reversals.is_empty() {
                for &later in &reversals {
                    kept[later] = true;
                    actions[later].credit = Credit::CountedWith(actions[index].at());
                }
                after = self.outcome_with(actions, &kept)?;
            }

            actions[index].credit = Credit::Effects(scale.effects([&before, &after]));
            let all = 0..actions.len();
            let others: Vec<_> = all
                .map(|it| it != index && (helps || !reversals.contains(&it)))
                .collect();
            let without = self.outcome_with(actions, &others);
            actions[index].goals = GoalCredit::of(scale, [&before, &after], without.as_deref());
            actions[index].shed = scale.shed(&after).saturating_sub(scale.shed(&before));
            if let Some(without) = without {
                if kept.contains(&false) {
                    actions[index].revise(main, scale, &without);
                }
                actions[index].weigh_abandoned(scale, &without);
            }
            before = after;
        }
        Some(())
    }

    /// The indexes of the later actions that only undo this one.
    fn reversals(&self, actions: &[Action], index: usize) -> Vec<usize> {
        let own = self
            .faults
            .iter()
            .filter(|it| actions[index].has(&it.commands[0]));
        let undoing: Vec<_> = own
            .filter(|it| it.times() == 1)
            .flat_map(|it| &it.commands[1..])
            .collect();
        let is_reversal = |&later: &usize| {
            let Action {
                commands, credit, ..
            } = &actions[later];
            *credit == Credit::Untested && commands.iter().all(|it| undoing.contains(&&it.command))
        };
        (index + 1..actions.len()).filter(is_reversal).collect()
    }
}
