//! Public rehearsal methods that take a [`Plan`], an [`Output`] or a list of [`Deed`]s, kept for
//! API compatibility. They convert to the internal types.

use std::sync::Arc;

use crate::command::{self, Names};
use crate::insight::Insight;
use crate::insight::expect::spec::{Across, Options};
use crate::rehearsal::handover::Handover;
use crate::sim::config::Config;
use crate::sim::time::SimTime;
use crate::sim::{Output, Simulation};

use super::attempt::Attempt;
use super::debrief::Debrief;
use super::log::{Entry, Kind};
use super::plan::{Condition, Plan, Requirement, StepRule, Sustained, Trigger};
use super::playbook::{Alert, Check, Opening, Playbook, PlaybookStep, Predicate, Task, Victory};
use super::typed::{Deed, DeedKind, HintId};
use super::{Rehearsal, Verdict};

impl Rehearsal {
    /// A rehearsal at time zero. Starts sampling the metrics that its conditions need.
    pub fn new(plan: &Arc<Plan>, insight: &mut Insight, config: &Arc<Config>) -> Self {
        let playbook = Playbook::default().with_plan(plan, config);
        Self::open(&Arc::new(playbook), plan, insight, config)
    }

    /// The rehearsal's specification.
    pub fn plan(&self) -> &Plan {
        &self.summary
    }

    /// Takes the engine's output since the last call.
    pub fn observe(&mut self, output: &Output) {
        self.observe_batch(
            &output.to_batch(),
            &crate::sim::config::focus::Focus::default(),
        );
    }

    /// Evaluates the current sample, and the commands given before it.
    pub fn sample(&mut self, insight: &Insight, actions: &[Deed], simulation: &Simulation) {
        self.evaluate(insight, &attempt(actions), simulation);
    }

    /// Decides the verdict at the end of the run, if it is still open.
    pub fn finish(&mut self, actions: &[Deed], now: SimTime) {
        self.conclude(attempt(actions).log.entries(), now);
    }

    /// The verdict so far. Giving up loses at once, before the next sample.
    pub fn verdict(&self, actions: &[Deed]) -> Verdict {
        self.verdict_after(attempt(actions).log.entries())
    }

    /// The next hint: of the first step that is not done, or else of any step.
    pub fn next_hint(&self, actions: &[Deed]) -> Option<(HintId, &str)> {
        self.available_hints(attempt(actions).log.entries())
            .into_iter()
            .next()
    }

    /// How many hints are available now.
    pub fn hints_left(&self, actions: &[Deed]) -> usize {
        self.available_hints(attempt(actions).log.entries()).len()
    }
}

impl Debrief {
    /// The debrief of `rehearsal` so far. The first pair is the scenario's name and title.
    pub fn of(
        (name, title): (&str, &str),
        (rehearsal, actions): (&Rehearsal, &[Deed]),
        insight: &Insight,
        simulation: &Simulation,
    ) -> Self {
        Self::new(
            name,
            title,
            rehearsal,
            &attempt(actions),
            &Handover::default(),
            insight,
            simulation,
        )
    }
}

fn attempt(actions: &[Deed]) -> Attempt {
    let mut attempt = Attempt::default();
    for action in actions {
        let kind = match &action.kind {
            DeedKind::Acted(_) => Kind::Change,
            DeedKind::Looked(_) => Kind::Read,
            DeedKind::Refused(why) => Kind::Refused(why.clone()),
            DeedKind::Viewed => Kind::Viewed,
            DeedKind::Acknowledged => Kind::Acknowledged,
            DeedKind::Hint(id) => Kind::Hint(*id),
            DeedKind::GaveUp => Kind::GaveUp,
        };
        attempt.log.record(Entry {
            operation: action.kind.command().map(|it| Arc::new(it.clone().into())),
            ..Entry::new(action.at, &action.line, kind)
        });
    }
    attempt
}

impl Playbook {
    /// Adopts a plan that a library user wrote or changed. The playbook keeps its own alerts, steps
    /// and goals wherever the plan still matches their summary.
    pub(crate) fn with_plan(mut self, plan: &Plan, config: &Config) -> Self {
        let summarized = Plan::summarizing(&self);
        if summarized.alerts != plan.alerts {
            let alerts = plan.alerts.iter().map(|it| Alert {
                name: it.name.clone(),
                check: check(&it.sustained),
                say: it.say.clone(),
                is_follow_up: false,
            });
            self.alerts = alerts.collect();
        }
        if summarized.steps != plan.steps {
            self.steps = plan.steps.iter().map(step).collect();
        }
        if summarized.victory != plan.victory {
            let goals = plan.victory.iter().map(|it| Victory {
                name: it.name.clone(),
                check: check(&it.sustained),
            });
            self.victory = goals.collect();
        }
        let names = Names::planned(config);
        let lines = plan.solution.iter();
        let operations = lines.filter_map(|it| command::parse_action(&it.command, &names).ok());
        self.solution.operations = operations.collect();
        self.solution.lines.clone_from(&plan.solution);
        self.trap.lines.clone_from(&plan.trap);
        Self {
            secrecy: plan.secrecy,
            briefing: plan.briefing.clone(),
            cause: plan.cause.clone(),
            begins: plan.begins,
            deadline: plan.deadline,
            objective: plan.objective,
            ..self
        }
    }
}

impl Plan {
    /// Whether it has a condition that [`Condition`] cannot express.
    pub(crate) fn is_incomplete(&self) -> bool {
        let of_steps = self.steps.iter().flat_map(|step| {
            let trigger = match &step.when {
                Trigger::When(sustained) => Some(sustained),
                Trigger::At(_) => None,
            };
            let state = match &step.require {
                Some(Requirement::State(sustained)) => Some(sustained),
                _ => None,
            };
            trigger.into_iter().chain(state)
        });
        self.alerts
            .iter()
            .map(|it| &it.sustained)
            .chain(self.victory.iter().map(|it| &it.sustained))
            .chain(of_steps)
            .any(|it| it.condition == Condition::NEVER)
    }
}

fn step(rule: &StepRule) -> PlaybookStep {
    PlaybookStep {
        opens: match &rule.when {
            Trigger::At(at) => Opening::At(*at),
            Trigger::When(sustained) => Opening::When(check(sustained)),
        },
        require: rule.require.as_ref().map(|it| match it {
            Requirement::Commands(commands, text) => Task::Commands {
                text: text.clone(),
                meanings: Vec::new(),
                operations: commands.iter().cloned().map(Into::into).collect(),
            },
            Requirement::State(sustained) => Task::State(check(sustained)),
        }),
        say: rule.say.clone(),
        before: rule.before,
        hints: rule.hints.clone(),
        ..PlaybookStep::default()
    }
}

fn check(sustained: &Sustained) -> Check {
    let predicate = match sustained.condition {
        Condition::Figure {
            metric,
            bound,
            growth,
        } => Predicate::Metric {
            metrics: vec![metric.into()],
            across: Across::All,
            bound,
            growth,
        },
        Condition::Event(ref event) => Predicate::Event(event.clone(), Options::default()),
        Condition::Alert(index) => Predicate::Alert(index),
    };
    Check {
        predicate,
        hold: sustained.hold,
        text: sustained.words.clone(),
    }
}
