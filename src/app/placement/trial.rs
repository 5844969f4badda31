//! For `kdrill rehearse --on` and `--variant`: chooses an incident's victims in the host scenario,
//! and verifies the choice with trial runs.
//!
//! An incident applies only if it was seen to work: with the chosen victims, doing nothing loses
//! and the reference solution wins.

mod game;

use crate::insight::observation::events::kind::FactKind;
use crate::insight::observation::events::message::sentence;
use crate::os::task::Task;
use crate::rehearsal::log::Kind;
use crate::rehearsal::{Mode, Rehearsal};
use crate::scenario::transplant::twist::Twist;
use crate::scenario::transplant::{Host, Incident, Victims};
use crate::scenario::{self, Overrides, Problem, Scenario, Source};
use crate::session::faults::Fault;
use crate::session::{Memory, Session};
use crate::sim::config::Config;
use crate::sim::config::focus::Focus;
use crate::sim::time::SimTime;
use crate::text::strings::{escaped, listed};

use crate::app::draw::record::Record;
use crate::app::placement::open_rehearsal;
use crate::app::placement::opening::Opening;
use crate::app::placement::setting::{Arranged, Detail, Setting, Twists};
use crate::app::placement::survey::survey;

/// The number of victim choices that are tried before an incident is rejected.
const TRIALS_MAX: u64 = 3;
/// [`TRIALS_MAX`] for a generated cluster, whose runs are short.
const GENERATED_TRIALS_MAX: u64 = 8;
/// [`TRIALS_MAX`] for a twist, which can give way to another.
const TWISTED_TRIALS_MAX: u64 = 2;

pub(super) struct Trial<'a> {
    pub(super) host: Host,
    setting: Setting<'a>,
}

impl<'a> Trial<'a> {
    pub(super) fn new(setting: Setting<'a>) -> Result<Self, String> {
        let host = survey(&setting)?;
        Ok(Self { host, setting })
    }

    /// The message for a scenario that does not fit.
    pub(super) fn refusal(&self, name: &str, why: &str) -> String {
        let name = escaped(name);
        let shown = &self.host.shown;
        format!("`{name}` does not apply to {shown}: {why}")
    }

    /// An incident, or the timeline of any other scenario, for a run that is not a rehearsal.
    pub(super) fn fit_any(&self, scenario: Scenario) -> Result<Source, String> {
        let mut moved = match self.setting.variant {
            _ if !scenario.playbook.victory.is_empty() => {
                self.fit(scenario, &Record::default())?.source
            }
            0 if self.setting.twist.is_none() => self.fit_timeline(scenario)?,
            _ => return Err("only a rehearsal has variants".to_owned()),
        };
        if let (Source::Text { name, .. }, variant @ 1..) = (&mut moved, self.setting.variant) {
            *name = format!("{name}-variant-{variant}");
        }
        Ok(moved)
    }

    /// A timeline applies if it has a fault, and the host accepts all its commands.
    fn fit_timeline(&self, scenario: Scenario) -> Result<Source, String> {
        let faults =
            Session::open(scenario.clone(), Memory::ForwardsOnly).faults_until(SimTime::NEVER);
        if faults.iter().all(Fault::is_setting) {
            return Err(
                "it is about its own settings and load, and has no fault to move".to_owned(),
            );
        }

        let incident = Incident::of_timeline(scenario, &self.host)?;
        let victims = incident.victims(&self.host, self.setting.seed.unwrap_or(0))?;
        let moved = incident.timeline_on(&self.host, &victims);
        let overrides = Overrides {
            seed: self.setting.seed,
            set: [&["expect=[]".to_owned()], self.setting.set].concat(),
            ..Overrides::default()
        };
        let loaded = scenario::open(moved.clone(), &overrides).map_err(|problems| {
            let first = problems.iter().next().map_or("", Problem::title);
            format!("it is invalid there: {first}")
        })?;
        let mut session = Session::open(loaded.clone(), Memory::ForwardsOnly);
        for (at, _) in &loaded.config.timeline {
            let _never_stopped = session.run_to("trying the faults", *at);
            check_timeline(&session)?;
        }

        Ok(moved)
    }

    /// The incident with the first twist and victims that pass the trial. Any twist is tried in the
    /// order that `record` prefers.
    pub(super) fn fit(&self, incident: Scenario, record: &Record) -> Result<Arranged, String> {
        match self.setting.twist {
            None => self.fit_victims(incident, None),
            Some(Twists::Named(twist)) => self
                .fit_victims(incident, Some(twist))
                .map_err(|why| format!("with the complication `{}`, {why}", twist.name)),
            Some(Twists::Any) => {
                let mut reason = String::new();
                for twist in record.twists(self.setting.variant, &incident.name) {
                    match self.fit_victims(incident.clone(), Some(twist)) {
                        Ok(arranged) => return Ok(arranged),
                        Err(why) if !twist.is_some() => reason = why,
                        Err(_) => {}
                    }
                }
                Err(reason)
            }
        }
    }

    /// The game of the first victims, and of the first twist that can apply, if it passes its
    /// trial. [`Self::fit`] gives the same game for that twist.
    pub(super) fn fit_first(&self, incident: Scenario, record: &Record) -> Option<Arranged> {
        let variant = self.setting.variant;
        let twists = match self.setting.twist? {
            Twists::Named(twist) => vec![twist],
            Twists::Any => record.twists(variant, &incident.name),
        };
        let incident = Incident::new(incident, &self.host, variant).and_then(Incident::for_games);
        let incident = incident.ok()?;
        let victims = incident.victims(&self.host, self.draw(0)).ok()?;

        let applies = |twist: &&Twist| self.game(&incident, &victims, twist).is_ok();
        let twist = twists.into_iter().find(applies)?;
        self.verify_game(&incident, victims, twist).ok()
    }

    const fn trials(&self) -> u64 {
        if self.host.is_generated() {
            GENERATED_TRIALS_MAX
        } else {
            TRIALS_MAX
        }
    }

    /// The number that chooses the victims of an attempt.
    fn draw(&self, attempt: u64) -> u64 {
        let seed = match self.setting.variant {
            0 => self.setting.seed.unwrap_or(0),
            variant => variant,
        };
        seed.wrapping_mul(self.trials()).wrapping_add(attempt)
    }

    /// The incident with the first victims that pass the trial, or why the first choice failed.
    fn fit_victims(&self, incident: Scenario, twist: Option<&Twist>) -> Result<Arranged, String> {
        let mut incident = Incident::new(incident, &self.host, self.setting.variant)?;
        if twist.is_some() {
            incident = incident.for_games()?;
        }
        let attempts = match twist {
            Some(twist) if twist.is_some() => TWISTED_TRIALS_MAX,
            _ => self.trials(),
        };
        let mut tried = Vec::new();
        let mut reason = None;
        for attempt in 0..attempts {
            let victims = incident.victims(&self.host, self.draw(attempt))?;
            if tried.contains(&victims) {
                continue;
            }
            tried.push(victims.clone());
            let verified = match twist {
                None => self.verify(&incident, victims),
                Some(twist) => self.verify_game(&incident, victims, twist),
            };
            match verified {
                Ok(arranged) => return Ok(arranged),
                Err(why) => reason = reason.or(Some(why)),
            }
        }
        Err(reason.unwrap_or_default())
    }

    /// Doing nothing and the solution continue one run from its first page, in parallel. The
    /// player's own run is simulated beside them.
    fn verify(&self, incident: &Incident, mut victims: Victims) -> Result<Arranged, String> {
        let (mut scenario, mut opening) = self.prepare(incident, &victims)?;
        let mut idle = until_page(&scenario, Mode::Operator)?;
        let mut paged = Some(idle.clone());
        // The solution may name the stable offset at the end, which is usually that at the page.
        if follow_stable_offset(incident, &mut victims, &idle) {
            (scenario, opening) = self.prepare(incident, &victims)?;
            paged = None;
        }
        let mut solving = Task::start(move || solve(&scenario, paged));
        idle.play_idle().map_err(|it| it.text)?;
        check_idle(&idle)?;
        if follow_stable_offset(incident, &mut victims, &idle) {
            let scenario;
            (scenario, opening) = self.prepare(incident, &victims)?;
            solving = Task::start(move || solve(&scenario, None));
        }
        let solved = solving.wait().map_err(|it| it.to_string())??;
        check_solved(&solved)?;

        victims.counted = counted(solved.simulation().focus(), solved.simulation().config());
        let opening = opening.filter(|it| it.source == incident.on(&self.host, &victims));
        victims.unavoidable = bad_records(&solved);
        let unavoidable = if self.setting.variant > 0 {
            victims.unavoidable
        } else {
            solved.playbook().unavoidable
        };
        Ok(Arranged {
            trials: Some(idle.into_trials(Some(solved), unavoidable)),
            opening,
            is_quickened: self.is_quickened(),
            ..incident.on(&self.host, &victims).into()
        })
    }

    fn is_quickened(&self) -> bool {
        let is_unasked = self.host.focus.as_ref().is_some_and(Vec::is_empty);
        is_unasked && self.setting.detail == Detail::Quick
    }

    /// Loads the scenario of the trials, and starts the run of a player who will be on call.
    fn prepare(
        &self,
        incident: &Incident,
        victims: &Victims,
    ) -> Result<(Scenario, Option<Opening>), String> {
        let scenario = self.load(&incident.on(&self.host, victims))?;
        let opening = (self.setting.player == Some(Mode::Operator)).then(|| {
            let mut victims = victims.clone();
            victims.counted = counted(&scenario.config.focus, &scenario.config);
            Opening::start(incident.on(&self.host, &victims), &self.setting)
        });
        Ok((scenario, opening))
    }

    fn load(&self, source: &Source) -> Result<Scenario, String> {
        let Setting { seed, set, .. } = self.setting;
        open_rehearsal(source, seed, set).map_err(|rendered| {
            // The lines of the combined text are in no file of the user's.
            let overrides = Overrides {
                seed,
                set: set.to_vec(),
                ..Overrides::default()
            };
            let problems = scenario::open(source.clone(), &overrides).err();
            let first = problems
                .as_ref()
                .and_then(|it| it.iter().next())
                .map_or(rendered.as_str(), Problem::title);
            format!("the combined scenario is invalid: {}", escaped(first))
        })
    }
}

/// The simulation must have accepted every command so far.
fn check_timeline(session: &Session) -> Result<(), String> {
    let mut rows = session.insight().log().rows_newest_first();
    match rows.find(|it| FactKind::of(it.fact) == FactKind::CommandRefused) {
        Some(row) => Err(escaped(&sentence(row.fact, session.simulation().config()))),
        None => Ok(()),
    }
}

/// A run without any operator action must page and lose.
fn check_idle(idle: &Session) -> Result<(), String> {
    let rehearsal = idle.rehearsal().ok_or("it is not a rehearsal")?;
    let plan = rehearsal.playbook();
    match (rehearsal.pages().first(), idle.is_won()) {
        (None, _) if !plan.alerts.is_empty() => Err("its fault fires no alert there".to_owned()),
        (Some(page), true) if page.fired < plan.begins => {
            let name = escaped(&plan.alerts[page.alert].name);
            Err(format!("the alert `{name}` fires there before the fault"))
        }
        (_, true) => Err("service recovers from its fault without any action".to_owned()),
        (_, false) => Ok(()),
    }
}

/// The solution must win.
fn check_solved(solved: &Session) -> Result<(), String> {
    if solved.is_won() {
        return Ok(());
    }
    let rehearsal = solved.rehearsal().into_iter();
    let unmet = rehearsal.flat_map(Rehearsal::unmet_goals);
    let unmet: Vec<_> = unmet.map(|it| format!("\"{}\"", escaped(it))).collect();
    let unmet: Vec<_> = unmet.iter().map(String::as_str).collect();
    let unmet = listed(&unmet, "and");
    Err(format!(
        "its solution does not restore service there; not reached: {unmet}"
    ))
}

/// A trial up to the first page, or to the solution's first command if that is earlier.
fn until_page(scenario: &Scenario, mode: Mode) -> Result<Session, String> {
    let lines = &scenario.playbook.solution.lines;
    Session::trial(scenario.clone(), mode, lines).map_err(|it| it.to_string())
}

/// Plays the solution, from `paged` if the scenario has such a trial in operator mode.
fn solve(scenario: &Scenario, paged: Option<Session>) -> Result<Session, String> {
    let lines = &scenario.playbook.solution.lines;
    if lines.is_empty() {
        return Err("it has no `solution` to show that it can be won there".to_owned());
    }
    let played = |mut session: Session| {
        session
            .play(lines)
            .map_err(|it| format!("its solution fails there in {it}"))?;
        Ok::<_, String>(session)
    };
    let solved = played(paged.map_or_else(|| until_page(scenario, Mode::Operator), Ok)?)?;
    // The solution may need a practice-mode command, such as `link heal`.
    if solved
        .command_log()
        .entries()
        .iter()
        .any(|it| matches!(it.kind, Kind::Refused(_)))
    {
        return played(until_page(scenario, Mode::Practice)?);
    }
    Ok(solved)
}

/// Updates the victims' stable offset if the incident names it, and returns whether it changed.
fn follow_stable_offset(incident: &Incident, victims: &mut Victims, idle: &Session) -> bool {
    let mut partitions = idle.insight().partitions().iter();
    let partition =
        partitions.find(|it| (it.topic, it.number) == (victims.topic, victims.partition));
    let offset = partition.map_or(0, |it| it.last_stable_offset);
    incident.names_stable_offset()
        && std::mem::replace(&mut victims.stable_offset, offset) != offset
}

/// The services that are exact in a focused run; empty without a focus.
fn counted(focus: &Focus, config: &Config) -> Vec<String> {
    let [services, _] = focus.names(true, config);
    let services = services.into_iter().filter(|_| focus.is_partial());
    services.map(str::to_owned).collect()
}

/// The records of a run that use error budget.
fn bad_records(session: &Session) -> u64 {
    let budget = session.debrief().and_then(|it| it.budget);
    budget.map_or(0, |it| it.bad)
}

#[cfg(test)]
mod tests;
