//! Makes a drill of a scenario that has a fault but no goals. Trial runs find its page, its actions
//! and its deadline.
//!
//! Invariant: a drill pages, and was seen to be lost without a response.

use super::opening::Opening;
use super::setting::{Arranged, Setting};
use crate::command::units::show_duration;
use crate::compact::Sort;
use crate::experiment::replay::actions::Response;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::measurement::impact::RECOVERY;
use crate::os::progress::supervise;
use crate::os::task::Task;
use crate::rehearsal::Mode;
use crate::rehearsal::operator::ESCALATION;
use crate::scenario::drill::Drill;
use crate::scenario::transplant::TIME_LIMIT;
use crate::scenario::{self, Scenario};
use crate::session::faults::given::Given;
use crate::session::until::Stride;
use crate::session::{Memory, Session};
use crate::sim::config::{Config, DURATION_MAX, LoadConfig};
use crate::sim::time::{SimSpan, SimTime};

const PREPARING: &str = "preparing the drill";
/// An alert has until this long after the scenario's last cause, or else until its end.
const PAGE_WAIT: SimSpan = SimSpan::from_seconds(600);
/// The least and the most time for which the goals must hold.
const HOLD_MIN: SimSpan = SimSpan::from_seconds(20);
const HOLD_MAX: SimSpan = SimSpan::from_seconds(180);
/// A producer that seldom sends needs this many records to show that it is healthy.
const RECORDS_MIN: f64 = 3.0;

#[derive(Clone)]
struct Maker<'a> {
    scenario: &'a Scenario,
    setting: Setting<'a>,
    drill: Drill,
    /// A scenario that has harmed nobody by then, as it is written, is no incident.
    harmless_at: SimTime,
}

/// The error is a clause that says why the scenario makes no drill.
pub(super) fn arrange(scenario: &Scenario, setting: Setting<'_>) -> Result<Arranged, String> {
    let config = &scenario.config;
    let entries = scenario.document.timeline_entries().into_iter();
    let causes = entries.filter(|it| !it.is_routine).map(|it| it.at);
    let causes: Vec<_> = causes.chain(config.rises().map(|it| it.0)).collect();
    let (Some(&begins), Some(&last)) = (causes.iter().min(), causes.iter().max()) else {
        return Err("its timeline has no fault, and no load rises".to_owned());
    };

    let _progress = supervise(PREPARING, None);
    let clients = scenario::clients(config).into_iter();
    let exact = clients.filter(|it| it.1.iter().all(|&it| is_exact(it, config)));
    let drill = Drill {
        begins: Some(begins),
        deadline: within_limit((last + PAGE_WAIT).max(SimTime::ZERO + config.duration)),
        goals: exact.map(|it| it.0.to_owned()).collect(),
        hold: hold(config),
        ..Drill::default()
    };
    let mut maker = Maker {
        scenario,
        setting,
        drill,
        harmless_at: (last + HOLD_MAX).max(SimTime::ZERO + config.duration),
    };
    let mut run = maker.until_page()?;
    let actions = Response::planned(&run.ended());
    let made = maker.clone().make(&actions, &run);
    if made.is_ok() || actions.iter().all(|it| it.command.at <= run.now()) {
        return made;
    }

    // A command after the first page may be a cause, which only the rest of the run shows.
    let paged = run.clone();
    run.run_to(PREPARING, last + HOLD_MAX)
        .map_err(|it| it.to_string())?;
    maker.make(&Response::planned(&run.ended()), &paged)
}

impl Maker<'_> {
    /// `paged` is the run with all `actions` at its first page, or else at its end.
    fn make(&mut self, actions: &[Given], paged: &Session) -> Result<Arranged, String> {
        let numbers = actions.iter().filter_map(|it| it.entry.as_ref());
        self.drill.actions = numbers.map(|it| it.number).collect();
        self.drill.begins = None;
        let begins = self.load()?.1.playbook.begins;
        let is_changed =
            paged.now() <= begins || actions.iter().any(|it| it.command.at <= paged.now());
        let unaided = is_changed.then(|| self.until_page()).transpose()?;
        let paged = unaided.as_ref().unwrap_or(paged);
        let page = paged
            .called_at()
            .ok_or("no alert fires without a response")?;

        let config = paged.simulation().config();
        self.drill.response = actions.iter().map(|it| line(it, page, config)).collect();
        self.drill.response.dedup();
        self.drill.deadline = within_limit(page + TIME_LIMIT);
        for (name, clients) in scenario::clients(config) {
            if !clients.iter().all(|&it| was_healthy(it, paged, begins)) {
                self.drill.goals.retain(|it| it != name);
            }
        }
        if self.drill.goals.is_empty() {
            return Err("no service or group is healthy before its fault".to_owned());
        }

        let mut idle = match self.tested()? {
            Ok(arranged) => return Ok(arranged),
            Err(idle) => idle,
        };
        self.play(&mut idle, |_| false)?;
        self.fit_to_trouble(&idle, page)?;
        self.tested()?
            .map_err(|_idle| "its clients recover without a response".to_owned())
    }

    fn load(&self) -> Result<(Arranged, Scenario), String> {
        let arranged = Arranged {
            is_drill: true,
            ..self.drill.of(self.scenario)?.into()
        };
        let scenario = arranged.open(self.setting.seed, self.setting.set)?;
        Ok((arranged, scenario))
    }

    /// The run at its first page, or else at its end.
    fn until_page(&self) -> Result<Session, String> {
        let mut run = Session::open(self.load()?.1, Memory::ForwardsOnly);
        run.set_mode(Mode::Operator);
        run.judge_as_written();
        self.play(&mut run, |it| it.called_at().is_some())?;
        Ok(run)
    }

    /// Goes on until the deadline, unless the run `is_done` or has proved harmless.
    fn play(&self, run: &mut Session, is_done: fn(&Session) -> bool) -> Result<(), String> {
        let clients = scenario::clients(&self.scenario.config).into_iter();
        let clients: Vec<_> = clients.flat_map(|it| it.1).collect();
        let is_harmless = |run: &Session| {
            self.drill.actions.is_empty()
                && self.harmless_at <= run.now()
                && clients
                    .iter()
                    .all(|&it| run.insight().trouble_of(it).is_empty())
        };
        let must_stop = |it: &Session| is_done(it) || is_harmless(it);
        let played = run.advance_until(PREPARING, self.drill.deadline, Stride::Samples, &must_stop);
        played.map_err(|it| it.to_string())
    }

    /// The drill, or else the run that has won it without a response. The original response and the
    /// player's own run are simulated beside that.
    fn tested(&self) -> Result<Result<Arranged, Box<Session>>, String> {
        let (mut arranged, scenario) = self.load()?;
        if self.setting.player == Some(Mode::Operator) {
            let set = &arranged.remaining(self.setting.set);
            let setting = Setting {
                set,
                ..self.setting
            };
            arranged.opening = Some(Opening::start(arranged.source.clone(), &setting));
        }
        let lines = scenario.playbook.reference().to_vec();
        let mut idle =
            Session::trial(scenario, Mode::Operator, &lines).map_err(|it| it.to_string())?;
        let mut other = (!lines.is_empty()).then(|| idle.clone());
        let responding = Task::start(move || {
            other.as_mut()?.play(&lines).ok()?;
            other
        });

        idle.play_lines(&[]).map_err(|it| it.text)?;
        if idle.is_won() {
            return Ok(Err(Box::new(idle)));
        }
        idle.finish();
        let response = responding.wait().map_err(|it| it.to_string())?;
        arranged.trials = Some(idle.into_trials(response, 0));
        Ok(Ok(arranged))
    }

    /// For trouble that pauses or ends by itself: the goals must outlast its pauses, and the
    /// deadline is its end, or that of its fault.
    fn fit_to_trouble(&mut self, idle: &Session, page: SimTime) -> Result<(), String> {
        let mut clients = scenario::clients(idle.simulation().config());
        clients.retain(|(name, _)| self.drill.goals.iter().any(|it| it == name));
        let clients = clients.iter().flat_map(|it| &it.1);
        let mut periods: Vec<_> = clients
            .flat_map(|&it| idle.insight().trouble_of(it))
            .collect();
        periods.stable_sort_by_key(|it| it.from);

        let mut end = page;
        for period in periods {
            let pause = period.from.since(end) + RECOVERY;
            self.drill.hold = self.drill.hold.max(pause);
            end = end.max(period.to);
        }
        if end == page {
            return Err(
                "its clients are healthy from the first page on, without a response".to_owned(),
            );
        }
        if end + self.drill.hold < self.drill.deadline {
            let ends = idle.applied_faults().into_iter().filter_map(|it| it.end);
            let fault_end = ends.filter(|&it| page < it && it <= end).max();
            self.drill.deadline = fault_end.unwrap_or(end);
        }

        // That is enough for a team's repair.
        let needed = ESCALATION + RECOVERY + self.drill.hold;
        let given = self.drill.deadline.since(page);
        if given < needed {
            let [given, needed] = [given, needed].map(|it| it.as_seconds().round());
            return Err(format!(
                "it ends by itself {given} s after the first page, and a response needs {needed} s"
            ));
        }
        Ok(())
    }
}

fn within_limit(at: SimTime) -> SimTime {
    at.min(SimTime::ZERO + DURATION_MAX)
}

fn is_exact(client: Subject, config: &Config) -> bool {
    match client {
        Subject::Producer(it) => {
            config.focus.counts(it) && config.focus.producers(config).any(|own| own == it)
        }
        Subject::Group(it) => config.focus.has_group(it),
        _ => false,
    }
}

/// A producer that only starts with the incident was not.
fn was_healthy(client: Subject, run: &Session, begins: SimTime) -> bool {
    let producers = &run.simulation().config().producers;
    let is_late = |start| SimTime::ZERO < start && begins <= start;
    let mut trouble = run.insight().trouble_of(client).iter();
    !matches!(client, Subject::Producer(it) if is_late(producers[it.index()].start))
        && !trouble.any(|it| it.from < begins && begins <= it.to)
}

fn hold(config: &Config) -> SimSpan {
    let rates = config
        .producers
        .iter()
        .map(|it| it.loads.iter().map(LoadConfig::first_rate).sum::<f64>());
    let seconds = rates
        .filter(|&it| it > 0.0)
        .map(|it| (RECORDS_MIN / it) as u64);
    SimSpan::from_seconds(seconds.max().unwrap_or(0).min(HOLD_MAX.as_seconds() as u64))
        .max(HOLD_MIN)
}

/// An action as a line of a script, no earlier than the page. A repair that no operator can make is
/// asked of its team.
fn line(Given { command, .. }: &Given, page: SimTime, config: &Config) -> String {
    let mut commands = command.operation.commands.iter();
    let team =
        commands.find_map(|it| Some(it.effects(config).assignments.first()?.property.owner()));
    let (at, text) = match team.filter(|_| command.operation.delay(config).is_none()) {
        Some(team) => (command.at - ESCALATION, format!("escalate {team}")),
        None => (command.at, command.line.clone()),
    };
    format!("at page+{} {text}", show_duration(at.since(page)))
}
