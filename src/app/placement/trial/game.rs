//! Verifies a game: an incident's variant with a twist.
//!
//! A combination applies only if its solution wins, an operator can notice the twist, and what the
//! debrief says about the twist was seen in a run.
//!
//! The time of the page is not known in advance, so the variant is first run until it pages, and
//! then written again with that time.

use super::super::opening::Opening;
use super::{
    Arranged, Trial, bad_records, check_idle, check_solved, check_timeline, counted,
    follow_stable_offset, until_page,
};
use crate::os::task::Task;
use crate::rehearsal::log::{Kind, Request};
use crate::rehearsal::script::{ScriptLine, ScriptProblem};
use crate::rehearsal::{Mode, Page, Rehearsal};
use crate::scenario::Scenario;
use crate::scenario::transplant::twist::{Effect, Evidence, Twist};
use crate::scenario::transplant::{Game, Incident, Victims};
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// The name of the run in which the incident's own solution ignores the twist.
const USUAL: &str = "solution without twist";
/// A response fails if it loses, or scores less than this.
const PASSING_SCORE: u32 = 60;
/// Before this time, no connection can have been idle for long enough to page.
const IDLE_PAGE_MIN: SimTime = SimTime::from_seconds(500);

impl Trial<'_> {
    /// Stored scripts rely on the twist and victims of a numbered variant, some of which come from
    /// a trial in which an idle connection gave the page. Where one would, that trial therefore
    /// decides whether the game applies. The game keeps that page only if it fails without it.
    pub(super) fn verify_game(
        &self,
        incident: &Incident,
        victims: Victims,
        twist: &Twist,
    ) -> Result<Arranged, String> {
        let start = |incident| {
            let game = self.game(incident, &victims, twist)?;
            let first = until_page(&self.load(&game.source(None))?, Mode::Operator)?;
            Ok::<_, String>(Start { game, first })
        };
        let usual_start = start(incident)?;
        let page = usual_start.first.called_at();
        let is_late = page.is_none_or(|it| IDLE_PAGE_MIN < it);
        let idle = is_late.then(|| incident.paging_on_idle()).flatten();
        let mut fallback = None;
        if let Some(idle) = &idle {
            let start = start(idle)?;
            if start.first.called_at() != page {
                fallback = Some(self.try_game(start, idle, victims.clone(), twist)?);
            }
        }
        self.try_game(usual_start, incident, victims, twist)
            .or_else(|why| fallback.ok_or(why))
    }

    pub(super) fn game(
        &self,
        incident: &Incident,
        victims: &Victims,
        twist: &Twist,
    ) -> Result<Game, String> {
        let variant = self.load(&incident.on(&self.host, victims))?;
        Game::new(variant, twist, (incident, &self.host, victims))
    }

    fn try_game(
        &self,
        Start { mut game, first }: Start,
        incident: &Incident,
        mut victims: Victims,
        twist: &Twist,
    ) -> Result<Arranged, String> {
        let page = first.called_at().ok_or("its fault fires no alert there")?;
        if follow_stable_offset(incident, &mut victims, &first) {
            game = self.game(incident, &victims, twist)?;
        }
        let scenario = self.load(&game.trial_source(page))?;

        victims.counted = counted(&scenario.config.focus, &scenario.config);
        let opening = (self.setting.player == Some(Mode::Operator)).then(|| {
            game.rebase(&incident.on(&self.host, &victims));
            Opening::start(game.source(Some(page)), &self.setting)
        });
        let paged = until_page(&scenario, Mode::Operator)?;
        if paged.called_at() != Some(page) {
            return Err("the complication changes its page".to_owned());
        }
        let runs = Runs::play(&paged, &scenario, &game, twist)?;
        check_evidence(&runs, &game, twist, page)?;

        victims.unavoidable = bad_records(&runs.solved);
        let usual = runs
            .usual
            .and_then(|it| it.into_outcome(USUAL, victims.unavoidable));
        // A twist is not decisive only because its fault is left for the handover.
        let defeats_usual = usual.as_ref().is_some_and(|it| {
            it.score + it.handover_points * u32::from(twist.is_decisive) < PASSING_SCORE
        });
        if twist.is_decisive && !defeats_usual {
            return Err("its usual solution wins in spite of the complication".to_owned());
        }
        let mut trials = runs
            .idle
            .into_trials(Some(runs.solved), victims.unavoidable);
        trials.1.extend(usual);
        game.rebase(&incident.on(&self.host, &victims));
        Ok(Arranged {
            trials: Some(trials),
            opening,
            is_quickened: self.is_quickened(),
            twist: Some(twist.name.clone()),
            defeats_usual,
            ..game.source(Some(page)).into()
        })
    }
}

/// A game, and its run up to the first page.
struct Start {
    game: Game,
    first: Session,
}

/// The finished trials of a game.
struct Runs {
    solved: Session,
    idle: Session,
    /// `None` if the twist leaves the solution as it is.
    usual: Option<Session>,
}

impl Runs {
    /// Plays from the first page, and checks each verdict but that of the usual solution.
    fn play(
        paged: &Session,
        scenario: &Scenario,
        game: &Game,
        twist: &Twist,
    ) -> Result<Self, String> {
        let start = |lines: &[ScriptLine]| {
            let mut session = paged.clone();
            let lines = lines.to_vec();
            Task::start(move || session.play(&lines).map(|()| session))
        };
        let finish = |task: Task<Result<Session, _>>| {
            let played = task.wait().map_err(|it| it.to_string())?;
            played.map_err(|it: ScriptProblem| format!("a script fails there in {it}"))
        };
        let mut idle = paged.clone();
        let is_repaired = twist.effect == Some(Effect::Repair);
        let idling = Task::start(move || {
            // Only a full run shows that the alert resolves.
            let played = if is_repaired {
                idle.play(&[])
            } else {
                idle.play_idle()
            };
            played.map(|()| idle)
        });
        let solution = &scenario.playbook.solution;
        let trap = &scenario.playbook.trap;
        let solved = finish(start(&solution.lines))?;
        check_accepted(&solved)?;
        check_solved(&solved)?;
        let usual = (game.usual_solution() != solution.lines).then(|| start(game.usual_solution()));
        let trap = game.has_trap().then(|| start(&trap.lines));
        // A second fault makes doing nothing lose, even if the first one needs no action.
        let partial = game.twist_solution();
        let partial = (!partial.is_empty()).then(|| start(&partial));

        // A run that wins ends early, and so do the others with it.
        let wins = |run: Option<_>| run.map_or(Ok(false), |it| finish(it).map(|it| it.is_won()));
        if wins(trap)? {
            return Err("the action that the complication suggests restores service".to_owned());
        }
        if wins(partial)? {
            return Err("service recovers from the first fault without any action".to_owned());
        }

        let idle = idling.wait().map_err(|it| it.to_string())?;
        let idle = idle.map_err(|it| it.text)?;
        if !is_repaired {
            check_idle(&idle)?;
        }
        let usual = usual.map(finish).transpose()?;
        Ok(Self {
            solved,
            idle,
            usual,
        })
    }
}

/// Neither the operator's commands nor the timeline's may be refused.
fn check_accepted(solved: &Session) -> Result<(), String> {
    let mut entries = solved.command_log().entries().iter();
    if let Some(entry) = entries.find(|it| matches!(it.kind, Kind::Refused(_))) {
        return Err(format!("an operator cannot run `{}`", escaped(&entry.line)));
    }
    check_timeline(solved)
}

fn check_evidence(runs: &Runs, game: &Game, twist: &Twist, page: SimTime) -> Result<(), String> {
    let pages = |run: &Session| -> Vec<Page> {
        run.rehearsal()
            .map_or_else(Vec::new, |it| it.pages().to_vec())
    };
    let is_visible = match twist.evidence {
        None => true,
        Some(Evidence::Alert) => {
            let alerts = &runs.solved.playbook().alerts;
            let is_own = |it: &Page| twist.alert == alerts[it.alert].name;
            pages(&runs.solved).iter().any(is_own)
        }
        Some(Evidence::Event) => {
            let mut times = game.twist_times(page);
            times.all(|at| runs.solved.has_audited(at))
        }
        Some(Evidence::Reply) => runs.usual.as_ref().is_some_and(|usual| {
            let mut entries = usual.command_log().entries().iter();
            entries
                .any(|it| it.request == Some(Request::Correct) && !it.is_in_progress(usual.now()))
        }),
        Some(Evidence::Recovery) => {
            let first = pages(&runs.idle).first().copied();
            let recovery = runs.idle.rehearsal().and_then(Rehearsal::recovery);
            first
                .and_then(|it| it.resolved)
                .zip(recovery)
                .is_some_and(|(resolved, it)| resolved <= it.at)
        }
    };
    is_visible
        .then_some(())
        .ok_or_else(|| "an operator could not notice the complication".to_owned())
}
