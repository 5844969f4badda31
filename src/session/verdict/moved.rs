//! Repeats a run with its commands at other instants. Nobody who writes `at = "10s"` means that the
//! fault may come only then, and seeds do not vary the instant of a constant load or a heartbeat.

use super::Session;
use crate::compact::push_new;
use crate::insight::verdict::expect::judge::Outcome;
use crate::insight::verdict::expect::judge::exposure::Shift;
use crate::insight::verdict::expect::judge::overruling::Ground;
use crate::os::interrupt::Interrupted;
use crate::os::task::{Task, cores};
use crate::rehearsal::log::Scheduled;
use crate::scenario::continued::moment;
use crate::session::fork::Forks;
use crate::sim::command::operation::Operation;
use crate::sim::time::{SimSpan, SimTime};

const ACTIVITY: &str = "moving the fault";
/// The instants that are tried for a producer without a guarantee.
const INSTANTS: u64 = 20;
/// They lie within this many seconds, which is the default interval of a broker's heartbeats.
const SPREAD_SECONDS: u64 = 2;
/// The golden ratio's fraction in millionths. Its multiples meet no period of a client twice.
const GOLDEN: u64 = 618_034;
/// A moved failover is over this long after the one as written: a later heartbeat, a later check
/// of the sessions, and the clients' retries.
const RECOVERY: SimSpan = SimSpan::from_seconds(4);

#[derive(Clone, Copy)]
pub(super) struct Try {
    shift: Shift,
    /// If set, the harm until this time decides whether the try goes on.
    recovery: Option<SimTime>,
}

impl Session {
    pub(super) fn shifts(&self) -> Vec<Try> {
        let judge = self.insight.judge();
        let mut producers = self.spec.scenario.config.producers.iter();
        if self.is_live() || producers.any(|it| !it.script.is_empty()) {
            return Vec::new();
        }

        let mut tries = Vec::new();
        for &shift in judge.worst_phases() {
            let expectations = judge.expectations();
            let is_met =
                |it| judge.depends_on_outage(it) && expectations[it].lasts_until(shift.from);
            let recovery = None;
            tries.extend(
                judge
                    .held_limits()
                    .any(is_met)
                    .then_some(Try { shift, recovery }),
            );
        }
        let exposures = judge.held_limits();
        let exposures = exposures.filter_map(|it| judge.exposed_until(it, &self.simulation));
        if let Some(last) = exposures.max()
            && let Some(fault) = self.applied_faults().first()
            && fault.at <= last
        {
            tries.extend((1..=INSTANTS).map(|number| Try {
                shift: Shift {
                    from: fault.at,
                    by: SimSpan::from_micros(number * GOLDEN % 1_000_000 * SPREAD_SECONDS),
                },
                recovery: Some(self.now().min(last + RECOVERY)),
            }));
        }
        tries
    }

    /// The first try that fails a limit decides, whatever the number of cores.
    pub(super) fn try_other_instants(&mut self) -> Result<(), Interrupted> {
        let tries = self.shifts();
        let Some(first) = tries.iter().map(|it| it.shift.from).min() else {
            return Ok(());
        };
        let mut start = Forks::default().before(self, first)?;
        start.stop_diagnosing();

        // Only a try that harms more records than every earlier one is played to the end.
        let mut worst = self.harm_by_chance();
        for group in tries.chunks(cores()) {
            let scouts = group.iter().map(|one| {
                let moved = start.shifted(one.shift);
                let scout = one.recovery.map(|it| moved.scout(it));
                (one.shift, moved, scout)
            });
            for (shift, mut moved, scout) in scouts.collect::<Vec<_>>() {
                if let Some(scout) = scout {
                    let harm = scout.wait()??;
                    let before = worst;
                    worst = std::array::from_fn(|it| before[it].max(harm[it]));
                    if worst == before {
                        continue;
                    }
                }
                moved.run_to(ACTIVITY, self.now())?;
                moved.finish();
                if self.adopt_failures(&moved, shift) {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Returns whether a limit that has held fails in the `other` run.
    fn adopt_failures(&mut self, other: &Self, shift: Shift) -> bool {
        let mut failed = self.held_limits();
        let judgements = other.insight.judgements();
        failed.retain(|&it| judgements[it].outcome == Outcome::Failed);
        for &index in &failed {
            let mut moved = judgements[index].clone();
            if let Some(cause) = self
                .insight
                .judge()
                .missing_guarantee(index, &self.simulation)
            {
                moved.observed = format!("{}; {cause}", moved.observed);
            }
            let judge = self.insight.judge_mut();
            judge.adopt(index, &moved, Ground::Moved(shift));
        }
        !failed.is_empty()
    }

    /// The counts of the records with each outcome that the instant of a fault can decide.
    fn harm_by_chance(&self) -> [u64; 7] {
        let total = self.insight.ledger().total();
        let groups = self.simulation.config().group_indices();
        let sources = groups.filter_map(|it| self.simulation.source_totals(it));
        [
            total.acknowledged_lost,
            total.failed(),
            self.accounts().aborted.total(),
            total.duplicated,
            total.reordered,
            total.abandoned(),
            sources.map(|it| it.duplicates).sum(),
        ]
    }

    /// Finds [`Session::harm_by_chance`] at a later time, without any other analysis.
    fn scout(&self, until: SimTime) -> Task<Result<[u64; 7], Interrupted>> {
        let mut copy = self.clone();
        copy.insight.reduce_to_trial();
        copy.insight.expect(&[].into());
        Task::start(move || {
            copy.run_to(ACTIVITY, until)?;
            Ok(copy.harm_by_chance())
        })
    }

    /// A copy of this run, which has not reached the commands that are to move.
    fn shifted(&self, shift: Shift) -> Self {
        let timeline = self.spec.scenario.config.timeline.iter();
        let timeline = timeline.filter(|(at, it)| !self.spec.omits(*at, it));
        let timeline = timeline.map(|(at, it)| Scheduled {
            at: *at,
            line: String::new(),
            operation: it.clone().into(),
        });
        let mut commands: Vec<_> = timeline.chain(self.spec.typed().cloned()).collect();
        commands.retain(|it| shift.apply(it.at, self.end()) != it.at);

        let mut copy = self.clone();
        copy.omit(&commands);
        for command in commands {
            let at = shift.apply(command.at, self.end());
            copy.simulation
                .enqueue(at, Operation::clone(&command.operation));
        }
        if self.spec.typed().next().is_some() {
            copy.follow_config();
        }
        copy.insight.judge_mut().shift(shift, self.end());
        copy
    }

    /// The values of `--set` that move the scenario's commands and windows like that. `None` if
    /// typed commands have moved too.
    pub(crate) fn shift_overrides(&self, shift: Shift) -> Option<Vec<String>> {
        let scenario = &self.spec.scenario;
        let commands = (1..).zip(scenario.document.timeline());
        let commands = commands.map(|(number, (at, _))| (format!("timeline.{number}.at"), at));
        let windows = scenario.expectations.iter().flat_map(|it| {
            let path = move |(key, at)| (format!("expect.{}.{key}", it.table + 1), at);
            it.times().into_iter().map(path)
        });

        let mut sets = Vec::new();
        for (path, at) in commands.chain(windows) {
            let moved = shift.apply(at, self.end());
            if moved != at {
                push_new(&mut sets, format!("{path}={}", moment(moved)));
            }
        }
        self.spec.typed().next().is_none().then_some(sets)
    }
}
