//! One run of a scenario: the simulation engine, its analysis (insight), the command journal and
//! the snapshots for rewinding.
//!
//! The dashboard, headless runs, recordings and tests drive the same [`Session`]. It has getters,
//! methods that advance simulated time, such as [`Session::advance_to`], and [`Session::command`],
//! which runs user input.
//!
//! Invariants:
//! - The run does not depend on how time is sliced: a sample is taken exactly once at every
//!   multiple of the sample interval, after all events of that instant.
//! - A run is defined by its `RunSpec`: replaying the journal's lines at their times
//!   gives the same digest. A rewind is such a replay, from a snapshot.
//! - A command given after a rewind discards the later journal entries.

pub(crate) mod assumptions;
mod background;
mod caveats;
pub(crate) mod challenge;
mod execute;
pub(crate) mod faults;
mod focus;
mod foresight;
pub(crate) mod fork;
mod journal;
pub(crate) mod key_moment;
mod known;
pub(crate) mod live;
mod logs;
mod maintenance;
mod narration;
pub(crate) mod operator;
#[doc(hidden)]
pub mod pair;
mod prompt;
mod query;
mod rehearse;
mod reload;
mod rewind;
mod save;
mod script;
mod settling;
mod shell;
pub(crate) mod snapshot;
pub(crate) mod spec;
mod trial;
pub(crate) mod undo;
pub(crate) mod until;
pub(crate) mod verdict;
pub(crate) mod what_if;

use std::any::Any;
use std::sync::{Arc, OnceLock};

use crate::command::Names;
use crate::insight::Insight;
use crate::insight::measurement::accounts::Accounts;
use crate::insight::observation::events::log::Marker;
use crate::insight::observation::exposition::Naming;
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::sampler::{self, TooManySeries};
use crate::insight::observation::monitor::Monitor;
use crate::insight::observation::real_clients::RealClients;
use crate::insight::verdict::caveat::Caveat;
use crate::logs::Logs;
use crate::rehearsal::Rehearsal;
use crate::rehearsal::narration::Narrator;
use crate::scenario::Scenario;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::ids::TopicIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::{Advance, Progress, Simulation};

use known::Known;
use snapshot::Snapshots;
use spec::RunSpec;

pub(crate) use script::Trials;
#[doc(hidden)]
pub use snapshot::BYTES_MAX as SNAPSHOT_BYTES_MAX;

/// From this many producers, the engine's output is drained every `FLEET_DRAIN`.
const FLEET_PRODUCERS_MIN: usize = 100;
const FLEET_DRAIN: SimSpan = SimSpan::from_millis(10);

/// Whether a session keeps snapshots, which it needs to rewind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Memory {
    /// Snapshots are kept.
    Snapshots,
    /// No snapshots are kept: the run cannot rewind, and uses less memory.
    ForwardsOnly,
}

/// One run of a scenario. A clone continues independently, and shares the existing snapshots.
#[derive(Clone, Debug)]
pub struct Session {
    spec: RunSpec,
    names: Names,
    /// The metadata version at which `names` was last updated.
    names_version: u64,
    /// The number of client reconfigurations at which `names` was last updated.
    reconfigurations: u64,
    simulation: Simulation,
    insight: Insight,
    logs: Logs,
    shell: crate::shell::State,
    /// `None` unless the scenario is a rehearsal.
    rehearsal: Option<Rehearsal>,
    narrator: Narrator,
    /// How many of the log's scheduled operations have been submitted to the engine.
    given: usize,
    /// The time of the next sample.
    next_sample: SimTime,
    /// Whether a command was typed at this instant after it was sampled.
    is_sample_stale: bool,
    snapshots: Snapshots,
    /// The furthest time reached and its markers, which survive a rewind.
    known: Known,

    /// Requested metrics, which are sampled again after a rewind.
    tracked: Vec<Metric>,
    is_finished: bool,
    /// The caveats of this finished run about faults that met no record, once they are needed.
    missed_commands: OnceLock<Vec<Caveat>>,
    judging: verdict::Judging,
    /// The longer run that has tested the limits of this finished one.
    continued: Option<Box<Self>>,
    /// For a changed lesson, the finished run of the unchanged one, once it has been played.
    unchanged: Option<Box<Self>>,
    /// A run that the dashboard draws with this one, as the state before a change.
    before: Option<Box<Self>>,
    /// The debrief's comparison runs, if they have already been played in this mode.
    trials: Option<Trials>,
    /// Set once `kdrill serve` listens for real clients.
    real_clients: Option<Box<RealClients>>,
    /// See [`Session::with_attached`].
    attached: background::Slot<Box<dyn Any + Send>>,
    settling: settling::Settling,
    /// The faults on the time axis, and how far the run was when they were listed.
    fault_changes: background::Slot<([usize; 3], Vec<faults::changes::Change>)>,
    foreseen: background::Slot<foresight::Foreseen>,
    /// Reusable buffer for the engine's output.
    output: EventBatch,
}

impl Session {
    /// Starts a run, at time zero, of a scenario loaded by [`crate::scenario::open`].
    pub fn open(scenario: impl Into<Arc<Scenario>>, memory: Memory) -> Self {
        Self::start(RunSpec::new(scenario.into()), memory)
    }

    /// Starts the run that `spec` describes. Every session begins here.
    pub(crate) fn start(spec: RunSpec, memory: Memory) -> Self {
        let scenario = &spec.scenario;
        let mut simulation = Simulation::new(scenario.config.clone());
        for command in &spec.omitted {
            simulation.cancel(command.at, &command.operation);
        }

        let config = Arc::clone(&scenario.config);
        let mut insight = Insight::new(&config, &scenario.config.focus, &scenario.expectations);
        *insight.monitor_mut() = Monitor::new(&scenario.monitor, config.start_epoch_ms);
        insight.measure(&scenario.lesson.measures);
        // Every snapshot needs the history, or a rewind would lose it.
        if memory == Memory::Snapshots {
            insight.record_lanes(SimTime::ZERO);
        }
        let rehearsal = spec.rehearsal(&mut insight);

        let mut session = Self {
            names: Names::of(&config),
            names_version: 0,
            reconfigurations: 0,
            simulation,
            narrator: Narrator::new(&scenario.narration, &mut insight, &config),
            insight,
            logs: Logs::default(),
            shell: crate::shell::State::new(&scenario.shell, scenario.home()),
            rehearsal,
            given: 0,
            next_sample: SimTime::ZERO,
            is_sample_stale: false,
            snapshots: Snapshots::new(memory),
            known: Known::default(),
            tracked: Vec::new(),
            is_finished: false,
            missed_commands: OnceLock::new(),
            judging: verdict::Judging::Check,
            continued: None,
            unchanged: None,
            before: None,
            trials: None,
            real_clients: None,
            attached: background::Slot::empty(),
            settling: background::Slot::empty(),
            fault_changes: background::Slot::empty(),
            foreseen: background::Slot::empty(),
            output: EventBatch::default(),
            spec,
        };

        session.keep_snapshot();
        session
    }

    // === Getters ===

    /// The scenario being run.
    pub fn scenario(&self) -> &Scenario {
        &self.spec.scenario
    }

    /// The Prometheus naming of the run's metrics.
    pub(crate) fn naming(&self) -> &Naming {
        &self.spec.scenario.naming
    }

    /// The engine.
    #[doc(hidden)]
    pub fn simulation(&self) -> &Simulation {
        &self.simulation
    }

    /// The analysis of the run so far: metrics, ledger, warnings and diagnoses.
    #[doc(hidden)]
    pub fn insight(&self) -> &Insight {
        &self.insight
    }

    pub(crate) fn accounts(&self) -> Accounts<'_> {
        self.insight.accounts(&self.simulation)
    }

    /// The current simulated time. All events up to and including it have been handled.
    pub fn now(&self) -> SimTime {
        self.simulation.now()
    }

    /// When the run ends.
    pub fn end(&self) -> SimTime {
        self.simulation.end()
    }

    /// Whether the run has reached its end and is finished.
    pub fn is_over(&self) -> bool {
        self.is_finished && self.end() <= self.now()
    }

    /// The furthest time that the run has reached. After a rewind, it is later than `now`.
    #[doc(hidden)]
    pub fn furthest(&self) -> SimTime {
        self.known.furthest
    }

    /// Whether the run has been rewound to before its furthest time. It repeats itself up to that
    /// time, unless a new command is given.
    #[doc(hidden)]
    pub fn is_past(&self) -> bool {
        self.now() < self.known.furthest
    }

    /// The markers of notable events, up to the furthest time reached.
    #[doc(hidden)]
    pub fn marks(&self) -> &[Marker] {
        let marks = self.insight.log().markers();
        if self.is_past() && marks.len() < self.known.marks.len() {
            &self.known.marks
        } else {
            marks
        }
    }

    /// The time of the next event or journal command, or else the end of the run.
    #[doc(hidden)]
    pub fn next_at(&self) -> SimTime {
        let end = self.end();
        let event = self.simulation.next_at().unwrap_or(end);
        let command = self.pending().map_or(end, |entry| entry.at);
        event.min(command).min(end).max(self.now())
    }

    /// The names of brokers, topics and clients that commands can refer to.
    #[doc(hidden)]
    pub fn names(&self) -> &Names {
        &self.names
    }

    /// The digest of all events so far.
    pub fn digest(&self) -> u64 {
        self.simulation.digest()
    }

    // === Advancing time ===

    /// Advances to `target` or the end of the run, whichever is earlier. Stops early after about
    /// `events_max` events.
    pub fn advance_to(&mut self, target: SimTime, events_max: u64) -> Advance {
        self.advance_observing(target, events_max, &mut |_, _| {})
    }

    /// Like [`Session::advance_to`], but passes every event batch to `listener`.
    pub(crate) fn advance_observing(
        &mut self,
        target: SimTime,
        events_max: u64,
        listener: &mut dyn FnMut(&Self, &EventBatch),
    ) -> Advance {
        let target = target.min(self.end());
        if self.is_sample_stale && self.now() < target {
            let _reached = self.advance_observing(self.now(), u64::MAX, listener);
            self.resample();
        }

        let mut budget = events_max;
        loop {
            let advance = self.simulation.advance_to(self.next_stop(target), budget);
            let emitted = self.observe();
            listener(self, &self.output);
            self.known.reach(self.now());
            if self.insight.next_reading() <= self.now() && self.now() < self.next_sample {
                self.insight.read_accounts(&self.simulation);
            }
            if self.samples_after_commands() && self.submit_due() {
                continue;
            }

            // The engine always completes an instant, so sampling is safe with a spent budget.
            self.sample_if_due();
            if advance.progress == Progress::BudgetSpent {
                return advance;
            }
            if self.submit_due() {
                // Handle the command's effects at this instant first.
                continue;
            }

            if self.end() <= self.now() {
                // The server finishes a live run, because it has the records to compare.
                if !self.is_live() {
                    self.finish();
                }
                return Advance {
                    reached: self.now(),
                    progress: Progress::Ended,
                };
            }
            if target <= self.now() {
                return Advance {
                    reached: self.now(),
                    progress: Progress::Reached,
                };
            }

            // The engine does not return an event count, so its output size stands in for one.
            budget = budget.saturating_sub(emitted + 1);
            if budget == 0 {
                return Advance {
                    reached: self.now(),
                    progress: Progress::BudgetSpent,
                };
            }
        }
    }

    /// Advances to the next event or journal command.
    #[doc(hidden)]
    pub fn step(&mut self) -> Advance {
        self.advance_to(self.next_at(), u64::MAX)
    }

    /// Finishes the run, and judges the expectations that are still open. To decide a limit, it may
    /// continue a copy of the run, or repeat the run with its faults at other instants.
    pub fn finish(&mut self) {
        if !self.is_finished {
            self.is_finished = true;
            self.missed_commands.take();
            let (conclusion, continued) = self.settled_conclusion().unzip();
            let unfinished = conclusion.is_none().then(|| self.continuable());
            let contents = self
                .real_clients
                .as_ref()
                .and_then(|it| it.contents.as_ref());
            self.insight
                .finish_with(&self.simulation, contents, conclusion);
            self.continued = continued.flatten();
            if let Some(unfinished) = unfinished {
                self.test_limits(unfinished);
            }
            self.narrator.fire_due(self.simulation.now());
            if let Some(rehearsal) = &mut self.rehearsal {
                rehearsal.conclude(self.spec.attempt.log.entries(), self.simulation.now());
            }
        }
    }

    // === Sampling ===

    /// Records the history for the dashboard's lanes. A session with snapshots always does.
    pub(crate) fn record_lanes(&mut self) {
        self.insight.record_lanes(self.next_sample);
    }

    /// Starts sampling `metric`, unless it is sampled already. This does not affect the simulation.
    #[doc(hidden)]
    pub fn track(&mut self, metric: Metric) -> Result<sampler::SeriesId, TooManySeries> {
        let id = self.insight.track(metric, self.next_sample)?;
        if !self.tracked.contains(&metric) {
            self.tracked.push(metric);
        }
        Ok(id)
    }

    // === Internals ===

    /// Updates the names, insight and the rehearsal to the engine's current producers and topics.
    fn follow_config(&mut self) {
        self.names = Names::of(self.simulation.config());
        self.names.follow_clients(&self.simulation);
        self.reconfigurations = self.simulation.reconfigurations();
        self.follow_topics();
        self.insight
            .follow_config(&self.simulation, self.next_sample);
        for &metric in &self.tracked {
            // A restored snapshot may predate the request, which was within the limit.
            let _id = self.insight.track(metric, self.next_sample);
        }
        if let Some(rehearsal) = &mut self.rehearsal {
            rehearsal.follow_config(self.simulation.shared_config());
        }
    }

    /// Updates the partition counts in `names` from the cluster's metadata.
    fn follow_topics(&mut self) {
        self.names_version = self.simulation.metadata_version();
        let topics = 0..self.simulation.config().topics.len();
        for topic in topics.map(|index| TopicIndex(index as u16)) {
            let partitions = self.simulation.partitions_of(topic);
            self.names.set_partitions(topic, partitions);
        }
    }

    /// Where the engine must stop next: a sample, a reading of the accounts, a command, a routine
    /// log line, or the target.
    fn next_stop(&self, target: SimTime) -> SimTime {
        let command = self.pending().map_or(SimTime::NEVER, |entry| entry.at);
        // A fleet's output for a whole sample interval would not fit in the CPU cache.
        let drain = if self
            .simulation
            .exact_producers()
            .nth(FLEET_PRODUCERS_MIN - 1)
            .is_some()
        {
            self.now() + FLEET_DRAIN
        } else {
            SimTime::NEVER
        };
        let routine = if self.playbook().variant > 0 {
            self.logs.next_routine()
        } else {
            SimTime::NEVER
        };

        target
            .min(routine)
            .min(self.next_sample)
            .min(self.insight.next_reading())
            .min(command)
            .min(drain)
            .max(self.now())
    }

    /// Passes the engine's output to the observers, and returns the number of facts and flows.
    fn observe(&mut self) -> u64 {
        self.simulation.drain(&mut self.output);
        self.insight.observe_batch(&self.output);

        if self.playbook().variant > 0 {
            self.output.log.extend(self.logs.routine(&self.simulation));
        }
        self.logs.observe(&self.output, &self.simulation);
        self.note_refused_faults();
        if let Some(rehearsal) = &mut self.rehearsal {
            rehearsal.observe_batch(&self.output, self.simulation.focus());
        }
        self.narrator
            .observe(&self.output, self.simulation.config());

        if self.reconfigurations != self.simulation.reconfigurations() {
            self.follow_config();
        }
        if self.names_version != self.simulation.metadata_version() {
            self.follow_topics();
        }

        (self.output.facts.len() + self.output.flows.len()) as u64
    }

    fn sample_if_due(&mut self) {
        if self.next_sample <= self.now() {
            self.insight.sample(&self.simulation);
            self.sample_real_clients();
            if let Some(rehearsal) = &mut self.rehearsal {
                rehearsal.evaluate(&self.insight, &self.spec.attempt, &self.simulation);
            }
            self.narrator.sample(
                &self.insight,
                self.rehearsal.as_ref(),
                self.simulation.now(),
            );
            let sample = self.simulation.config().sample;
            self.next_sample += sample.max(SimSpan::from_nanos(1));
            self.keep_snapshot();
        }
    }
}
