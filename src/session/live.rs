//! A `kdrill serve` session: has real Kafka clients, follows the wall clock and cannot rewind.

mod control;
pub(crate) mod faults;

use std::path::PathBuf;

use super::Session;
use crate::command::render_operation;
use crate::insight::observation::real_clients::{Gauge, RealClients, TimelineStart};
use crate::os::interrupt::Interrupted;
use crate::scenario::served::{Served, placeholders};
use crate::sim::command::operation::Operation;
use crate::sim::ids::PartitionIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::{Advance, Simulation};

/// How far the end of an open-ended run stays ahead, and the steps in which it moves.
const LEAD: SimSpan = SimSpan::from_seconds(5);

/// Added to the timeouts that a cluster needs to settle, for elections and catching up.
const SETTLE_MARGIN: SimSpan = SimSpan::from_seconds(15);
/// Longer timeouts are not waited for. Records that depend on one remain at risk.
const SETTLE_MAX: SimSpan = SimSpan::from_seconds(600);
/// The window over which kdrill computes rates.
const RATE_WINDOW: SimSpan = SimSpan::from_seconds(1);

/// The message that refuses to pause, speed up or rewind a live run.
pub(crate) const TIME_IS_REAL: &str = "real clients are connected, so time is real";

impl Session {
    pub(crate) fn is_live(&self) -> bool {
        self.spec.scenario.served.is_some()
    }

    /// The engine, for the requests of real clients. They are not in the journal.
    pub(crate) const fn live(&mut self) -> &mut Simulation {
        &mut self.simulation
    }

    /// Records the bootstrap address, and starts tracking real clients.
    pub(crate) fn listen_at(&mut self, bootstrap: String) {
        let sample = self.spec.scenario.config.sample;
        self.real_clients = Some(Box::new(RealClients::new(
            bootstrap,
            self.next_sample,
            sample,
        )));
    }

    pub(crate) fn real_clients(&self) -> Option<&RealClients> {
        self.real_clients.as_deref()
    }

    pub(crate) fn real_clients_mut(&mut self) -> Option<&mut RealClients> {
        self.real_clients.as_deref_mut()
    }

    pub(crate) fn served(&self) -> Option<&Served> {
        self.spec.scenario.served.as_deref()
    }

    /// Whether the end time has been reached. That alone does not finish a live run.
    pub(crate) fn is_at_end(&self) -> bool {
        self.end() <= self.now()
    }

    /// Lets commands name the transactional ids of real clients.
    pub(super) fn follow_real_names(&mut self) {
        self.names.follow_real_ids(&self.simulation);
    }

    pub(super) fn sample_real_clients(&mut self) {
        self.follow_real_names();
        let Some(real) = &mut self.real_clients else {
            return;
        };
        let now = self.simulation.now();
        let sample = self.spec.scenario.config.sample;
        real.sample(now);
        if real.usage.last_record.is_some_and(|it| now <= it + sample) {
            // Traffic that stops at a fault is an outage, and not the end of a test.
            let is_open_ended = self.served().is_some_and(|it| it.is_open_ended);
            let may_end = is_open_ended && self.timeline_end() + RATE_WINDOW < now;
            self.insight.note_traffic(now, may_end);
        }
    }

    /// Converts a timeline time, which counts from its start, to run time.
    fn after_start(&self, at: SimTime) -> SimTime {
        let start = self.simulation.timeline_start().unwrap_or_default();
        start + at.since(SimTime::ZERO)
    }

    fn timeline_end(&self) -> SimTime {
        self.after_start(self.simulation.timeline_times().max().unwrap_or_default())
    }

    /// Records a gauge value for a client connection.
    pub(crate) fn record_gauge(&mut self, gauge: Gauge, connection: u64, value: f64) {
        if let Some(real) = &mut self.real_clients {
            real.record(gauge, connection, self.simulation.now(), value);
        }
    }

    /// The scenario file and every file that it refers to.
    pub(crate) fn files(&self) -> &[PathBuf] {
        self.spec.scenario.files()
    }

    /// The expectations and the timeline's commands that need a simulated client.
    pub(crate) fn not_applicable(&self) -> Vec<String> {
        let served = self.spec.scenario.served.iter();
        let expectations = served.flat_map(|it| &it.not_applicable).cloned();
        let commands = self
            .spec
            .scenario
            .config
            .timeline
            .iter()
            .filter_map(|(at, operation)| {
                self.simulation
                    .check_operation_is_simulated(operation)
                    .err()?;
                let line = render_operation(operation, &self.names);
                Some(format!("the command at {at}: {line}"))
            });
        expectations.chain(commands).collect()
    }

    /// Tells the ledger whether a real client's batch is idempotent.
    pub(crate) fn note_batch(&mut self, partition: PartitionIndex, has_producer_id: bool) {
        if let Some(producer) = self.simulation.external_producer() {
            let ledger = self.insight.ledger_mut();
            ledger.note_real_batch((producer, partition), has_producer_id);
        }
    }

    /// Counts a batch that a broker rejected with this error code.
    pub(crate) fn count_rejected(&mut self, error: i16) {
        if let Some(real) = &mut self.real_clients {
            *real.batches_rejected.entry(error).or_default() += 1;
        }
    }

    /// [`Session::advance_to`]. The scenario's duration counts from the timeline's start.
    pub(crate) fn advance_live(&mut self, target: SimTime, events_max: u64) -> Advance {
        if let Some(served) = self
            .spec
            .scenario
            .served
            .as_ref()
            .filter(|_| !self.is_finished)
        {
            let start = self.simulation.timeline_start().unwrap_or(target);
            let end = start + self.spec.scenario.config.duration;
            let later = end
                .max(target + LEAD)
                .as_nanos()
                .next_multiple_of(LEAD.as_nanos());
            let open_end = served.is_open_ended.then(|| SimTime::from_nanos(later));
            self.simulation.set_end(open_end.unwrap_or(end));
        }
        self.advance_to(target, events_max)
    }

    /// Chooses what starts the timeline. Call this after the server is bound.
    pub(crate) fn set_timeline_start(&mut self, start: TimelineStart) {
        if let Some(real) = &mut self.real_clients {
            real.timeline_start = start;
        }
    }

    /// Counts the new records of a Produce request that is about to be handled, and starts the
    /// timeline if it is due.
    pub(crate) fn note_produce(&mut self, new_records: u64) {
        let Some(real) = &mut self.real_clients else {
            return;
        };
        real.records_sent += new_records;
        let is_due = match real.timeline_start {
            TimelineStart::FirstRecord => true,
            TimelineStart::AfterRecords(count) => real.records_sent > count,
            TimelineStart::OnRequest => false,
        };
        if is_due {
            self.start_timeline();
        }
    }

    /// [`Session::start_timeline`], with these names for the placeholders in its commands.
    pub(crate) fn start_timeline_with(&mut self, names: &[(&str, String)]) {
        self.simulation
            .rewrite_deferred(|line| placeholders::replaced(line, names));
        self.start_timeline();
    }

    /// Starts the timeline and the expectations now, unless they have started.
    pub(crate) fn start_timeline(&mut self) {
        let is_waiting = self.simulation.timeline_start().is_none();
        if let Some(served) = self.spec.scenario.served.as_ref().filter(|_| is_waiting) {
            let specs = served.specs(self.simulation.now(), self.spec.scenario.config.duration);
            self.insight.expect(&specs);
            self.simulation.start_timeline();
        }
    }

    /// Whether the scenario's duration has passed, and its faults have left the real application
    /// paused or dead.
    pub(crate) fn has_outlasted_application(&self) -> bool {
        let start = self.simulation.timeline_start();
        self.simulation.is_real_process_down()
            && start.is_some_and(|it| it + self.spec.scenario.config.duration <= self.now())
    }

    /// Applies the command of a real admin client now.
    pub(crate) fn apply_live(&mut self, command: impl Into<Operation>) {
        self.simulation.enqueue(self.now(), command.into());
        let _reached = self.advance_to(self.now(), u64::MAX);
        self.simulation.deliver_metadata();
    }

    /// Without waiting for the wall clock, plays what is left of the timeline, and then as long as
    /// the cluster needs to fence a broker and to shrink an ISR.
    pub(crate) fn settle_cluster(&mut self) -> Result<(), Interrupted> {
        let (Some(served), Some(_)) = (self.served(), self.simulation.timeline_start()) else {
            return Ok(());
        };
        let config = self.simulation.config();
        let timeouts = config.brokers.iter().map(|broker| {
            let settings = &broker.settings;
            // A leader checks its ISR at half of `replica.lag.time.max.ms`.
            let shrink = settings.replication.lag_time_max_ms.saturating_mul(3) / 2;
            shrink.max(settings.controller.broker_session_timeout_ms)
        });
        let span =
            SimSpan::from_millis(timeouts.max().unwrap_or(0)).min(SETTLE_MAX) + SETTLE_MARGIN;
        let expected = self.after_start(served.last_time(config.duration));
        let until = self.now().max(self.timeline_end()).max(expected) + span;
        self.simulation.set_end(until + LEAD);
        self.run_to("settling", until)
    }

    /// Ends the run at its next sample, so that expectations see its last state.
    pub(crate) fn end_live(&mut self) {
        if !self.is_at_end() {
            self.simulation.set_end(self.next_sample);
            let _ended = self.advance_to(self.next_sample, u64::MAX);
        }
    }
}
