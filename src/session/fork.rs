//! Starts a replay from the last state that it shares with its run.
//!
//! Invariant: a fork continues as a replay from time zero would, and always begins just before the
//! first difference. The snapshots that a run has only decide how soon it gets there.

use std::sync::Arc;

use super::snapshot::Snapshots;
use super::spec::RunSpec;
use super::{Memory, Session};
use crate::os::interrupt::Interrupted;
use crate::sim::command::operation::Operation;
use crate::sim::config::Config;
use crate::sim::time::{SimSpan, SimTime};

/// The most states that are kept beside the run's own snapshots.
const KEPT_MAX: usize = 16;

/// The states of one run from which earlier replays have begun.
#[derive(Default)]
pub(crate) struct Forks {
    kept: Vec<Session>,
}

impl Forks {
    /// The replay that `spec` describes, just before it first differs from `run`.
    pub(crate) fn open(&mut self, run: &Session, spec: RunSpec) -> Result<Session, Interrupted> {
        let at = run.spec.diverges_from(&spec).min(run.now());
        if at == SimTime::ZERO {
            let mut replay = Session::start(spec, Memory::ForwardsOnly);
            replay.reduce_to_replay();
            return Ok(replay);
        }
        let mut fork = self.before(run, at)?;
        fork.continue_as(spec);
        Ok(fork)
    }

    /// A replay of `run` itself, which has handled every event before `at`.
    pub(crate) fn before(&mut self, run: &Session, at: SimTime) -> Result<Session, Interrupted> {
        let stop = at - SimSpan::from_nanos(1);
        let snapshot = run.snapshots.before(stop).map(|it| it.simulation.now());
        let kept = self.kept.iter().filter(|it| it.now() <= stop);
        let mut fork = match kept.max_by_key(|it| it.now()) {
            Some(kept) if snapshot <= Some(kept.now()) => kept.clone(),
            _ => run.snapshot_before(at),
        };
        fork.reduce_to_replay();

        let is_far = fork.now() + fork.simulation.config().sample < stop;
        if fork.now() < stop {
            fork.run_to("replaying", stop)?;
        }
        if is_far && self.kept.len() < KEPT_MAX {
            self.kept.push(fork.clone());
        }
        Ok(fork)
    }
}

impl RunSpec {
    /// The timeline's commands that are not left out.
    fn planned(&self) -> impl Iterator<Item = (SimTime, &Operation)> {
        let timeline = self.scenario.config.timeline.iter();
        timeline
            .map(|(at, operation)| (*at, operation))
            .filter(|&(at, operation)| !self.omits(at, operation))
    }

    /// The time of the first command that only one of two runs has. It is zero if they differ in
    /// more than their commands.
    fn diverges_from(&self, other: &Self) -> SimTime {
        if !self.has_setup_of(other) {
            return SimTime::ZERO;
        }
        let specs = [self, other];
        let typed = specs.map(|spec| spec.typed().map(|it| (it.at, &*it.operation)).collect());
        let planned = specs.map(|spec| spec.planned().collect());
        first_difference(&typed).min(first_difference(&planned))
    }

    fn has_setup_of(&self, other: &Self) -> bool {
        let scenarios = [&self.scenario, &other.scenario];
        let setups = || {
            scenarios.map(|it| {
                let topics = it.config.topic_indices();
                let planned: Vec<_> = topics
                    .map(|own| it.config.partitions_planned(own))
                    .collect();
                let config = Config {
                    timeline: Vec::new(),
                    ..Config::clone(&it.config)
                };
                (planned, config)
            })
        };
        // An expectation can take its times from the timeline.
        let is_alike = || {
            scenarios.iter().all(|it| it.expectations.is_empty())
                && matches!(setups(), [one, two] if one == two)
        };
        self.attempt.log.schedule() == other.attempt.log.schedule()
            && (Arc::ptr_eq(scenarios[0], scenarios[1]) || is_alike())
    }
}

/// Both lists are in time order.
fn first_difference(lists: &[Vec<(SimTime, &Operation)>; 2]) -> SimTime {
    let pairs = lists[0].iter().zip(&lists[1]);
    let common = pairs.take_while(|(one, other)| one == other).count();
    let next = lists.iter().filter_map(|it| it.get(common));
    next.map(|it| it.0).min().unwrap_or(SimTime::NEVER)
}

impl Session {
    /// This run at its last snapshot before `at`, or else at time zero. It keeps no snapshots.
    pub(super) fn snapshot_before(&self, at: SimTime) -> Self {
        let stop = at - SimSpan::from_nanos(1);
        let snapshot = self.snapshots.before(stop);
        if snapshot.is_none_or(|it| it.simulation.now() == SimTime::ZERO) {
            return self.rerun();
        }
        let mut copy = self.clone();
        copy.restore_before(stop);
        copy.snapshots = Snapshots::new(Memory::ForwardsOnly);
        copy
    }

    /// Goes on as `spec`, which has had the same commands so far. All later commands are submitted
    /// again, so that those of one instant have the order of its timeline.
    fn continue_as(&mut self, spec: RunSpec) {
        let now = self.now();
        for (at, operation) in self.spec.planned().filter(|it| now < it.0) {
            self.simulation.cancel(at, operation);
        }
        for (at, operation) in spec.planned().filter(|it| now < it.0) {
            self.simulation.enqueue(at, operation.clone());
        }
        self.spec = spec;
    }
}

#[cfg(test)]
mod tests {
    use rand::seq::IndexedRandom;
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::scenario::{Overrides, Source, open};

    const SCENARIO: &str = "
        cluster.brokers = 3
        topic = [{ name = 'orders', partitions = 3, replication-factor = 3 }]
        producer = [{ name = 'shop', load = [{ topic = 'orders', rate = 50 }] }]
        consumer = [{ group = 'mail', topic = 'orders' }]
        scenario = { title = 'Forks', duration = '20s' }";
    const COMMANDS: [&str; 8] = [
        "broker kill 1 --for 3s",
        "broker stop 2",
        "broker start 2",
        "link cut shop 3 --for 2s",
        "disk slow 3 1KB/s",
        "deploy shop acks=1",
        "rate shop 200",
        "consumer restart mail",
    ];

    fn played(mut run: Session) -> Session {
        run.run_to("", SimTime::NEVER).unwrap();
        run
    }

    #[test]
    fn a_fork_has_the_digest_and_the_findings_of_a_run_from_time_zero() {
        let mut forked = 0;
        for seed in 0..40 {
            let mut random = ChaCha8Rng::seed_from_u64(seed);
            let mut entry = || {
                let line = COMMANDS.choose(&mut random).unwrap();
                format!(
                    "{{ at = '{}s', do = '{line}' }}",
                    random.random_range(0..9) * 2
                )
            };
            let timeline = [entry(), entry(), entry()].join(",");
            let change = format!("timeline.{}={}", 1 + seed % 4, entry());
            let source = Source::Text {
                name: "forks".to_owned(),
                text: format!("{SCENARIO}\ntimeline = [{timeline}]"),
            };
            let scenario = open(source, &Overrides::default()).unwrap();
            let other = scenario.with_sets(&[change]).unwrap();
            let mut run = Session::open(scenario, Memory::ForwardsOnly);
            if seed % 3 > 0 {
                run.keep_forks();
            }
            let run = played(run);

            let mut omitting = run.spec.clone();
            let last = run.changes_given().pop().unwrap();
            omitting.omitted.push(last.command);
            let mut forks = Forks::default();
            for spec in [omitting, run.spec_for(other)] {
                let fork = forks.open(&run, spec.clone()).unwrap();
                forked += u32::from(SimTime::ZERO < fork.now());
                let fork = played(fork);
                let whole = played(Session::start(spec, Memory::ForwardsOnly));
                assert_eq!(fork.digest(), whole.digest(), "seed {seed}");
                let findings = |it: &Session| format!("{:?}", it.run_summary().triage.findings);
                assert_eq!(findings(&fork), findings(&whole), "seed {seed}");
            }
        }
        assert!(forked > 50, "{forked}");
    }
}
