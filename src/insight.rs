//! Analysis of a run: derives metrics, the event log, the record ledger, warnings, diagnoses and
//! expectation results from the engine's output.
//!
//! [`Insight`] holds their state. The session passes it each batch of engine output
//! (`observe_batch`), and calls [`Insight::sample`] at every multiple of the sample interval.
//!
//! Invariants:
//! - Analysis never changes the engine: nothing here enters the digest of a run.
//! - Memory is bounded for any run length, by each part's named limits.
//! - Results depend on facts, flows and samples, not on how a run was sliced.
//!
//! The parts are grouped in stages. Each imports only the earlier ones, as `tests/tidy/cycles.rs`
//! checks:
//!
//! 1. `observation`: events, metrics and the ledger
//! 2. `measurement`: the accounts, and how the run ends
//! 3. `verdict`: expectations and their caveats
//! 4. `comparison`: the measures and verdicts of a run, beside those of another
//! 5. `diagnosis`: warnings, causes and problems
//! 6. `run_summary`: what a report shows of all these
//!
//! Only the last three stages use the whole [`Insight`].

pub(crate) mod comparison;
pub mod diagnosis;
mod finish;
pub(crate) mod measurement;
pub mod observation;
mod queries;
mod readings;
pub(crate) mod run_summary;
#[cfg(test)]
pub(crate) mod testing;
pub mod verdict;

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::config::focus::Focus;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{ErrorClass, Fact, Stamped};
use crate::sim::ids::ProducerIndex;
use crate::sim::simulation::sample::Views;
use crate::sim::time::SimTime;
use crate::sim::view::PartitionView;

/// The chunk size in which flows pass through all observers. A chunk stays in the CPU cache,
/// whereas the flows between two samples can take megabytes.
const FLOWS_AT_ONCE: usize = 128;

use diagnosis::warning::{Checkup, Evidence, WarningKind, Warnings};
use diagnosis::why;
pub(crate) use finish::Conclusion;
use finish::Settled;
use measurement::accounts::GroupAccount;
use measurement::history;
use measurement::trend::recorder::Curves;
use observation::events::log::{EventLog, exception_of, producer_of};
use observation::ledger::{Aborted, Audit, Ledger};
use observation::metrics::Metric;
use observation::metrics::latency::Latency;
use observation::metrics::reading::{Reading, reading_of};
use observation::metrics::sampler::{Sampler, SeriesId, TooManySeries, Watched};
use observation::metrics::transactions::Transactions;
use observation::monitor::Monitor;
use observation::overview::Overview;
use observation::real_clients::Contents;
use observation::record_trace::batch_history::Diary;
use observation::transaction_history::TransactionHistory;
use observation::{events, load_scale};
use verdict::caveat;
use verdict::expect::expectation::Expectation;
use verdict::expect::judge::gauge::{Gauge, GaugeSpec};
use verdict::expect::judge::{Judge, Records};

/// The state of all analyses of a run.
#[derive(Clone, Debug)]
pub struct Insight {
    config: Arc<Config>,
    /// The configuration at the start of the run, which deploys do not change.
    initial_config: Arc<Config>,
    sampler: Sampler,
    latency: Latency,
    transactions: Transactions,
    transaction_history: TransactionHistory,
    ledger: Ledger,
    aborted: Aborted,
    /// The batch history of individually tracked records.
    batch_history: Diary,
    /// The comparison of the ledger with the partition logs at the end of the run.
    audit: Audit,
    log: EventLog,
    history: why::History,
    value_sizes: why::ValueSizes,
    diagnoses: why::Diagnoses,
    is_diagnosing: bool,
    /// See [`Insight::reduce_to_trial`].
    is_trial: bool,
    warnings: Warnings,
    evidence: Evidence,
    judge: Judge,
    pub(crate) curves: Curves,
    /// Recorded only for a dashboard.
    pub(crate) lanes: Option<Box<history::History>>,
    group_accounts: Vec<GroupAccount>,
    /// When the accounts are next read.
    next_reading: SimTime,
    /// `None` until the run has ended.
    settled: Option<Arc<Settled>>,
    pub(crate) commands: caveat::CommandEvidence,
    /// The measures of the scenario's lesson.
    pub(crate) gauges: Vec<Gauge>,
    /// By producer: the records for which the application got an exception, by error class.
    errors: Vec<BTreeMap<ErrorClass, u64>>,
    /// The engine's state at the last sample.
    views: Views,
    monitor: Monitor,
    overview: Option<Overview>,
    /// Only a dashboard needs it, so it is computed on first use and shared by snapshots.
    pub(crate) load_scale: Arc<OnceLock<load_scale::LoadScale>>,
}

impl Insight {
    /// The initial state, before any engine output.
    pub(crate) fn new(
        config: &Arc<Config>,
        focus: &Focus,
        expectations: &Arc<[Expectation]>,
    ) -> Self {
        let mut sampler = Sampler::new(config, focus);
        let judge = Judge::new(expectations, &mut sampler, config);
        let producers = config.producers.len();
        let mut latency = Latency::new(producers);
        let limited = config.producer_indices();
        latency
            .by_record
            .count_unmeasured(limited.filter(|&it| judge.needs_stalls_of(it)));
        Self {
            config: Arc::clone(config),
            initial_config: Arc::clone(config),
            load_scale: Arc::default(),
            sampler,
            latency,
            transactions: Transactions::default(),
            transaction_history: TransactionHistory::default(),
            ledger: Ledger::new(config),
            aborted: Aborted::default(),
            batch_history: Diary::new(config),
            audit: Audit::NothingSeen,
            log: EventLog::default(),
            history: why::History::default(),
            value_sizes: why::ValueSizes::new(config),
            diagnoses: why::Diagnoses::default(),
            is_diagnosing: true,
            is_trial: false,
            warnings: Warnings::default(),
            evidence: Evidence::new(producers),
            judge,
            curves: Curves::new(config),
            lanes: None,
            group_accounts: Vec::new(),
            next_reading: SimTime::ZERO,
            settled: None,
            commands: caveat::CommandEvidence::default(),
            gauges: Vec::new(),
            errors: vec![BTreeMap::new(); producers],
            views: Views::default(),
            monitor: Monitor::new(&Arc::default(), config.start_epoch_ms),
            overview: None,
        }
    }

    /// Replaces the expectations. The new ones are evaluated from now on.
    pub(crate) fn expect(&mut self, expectations: &Arc<[Expectation]>) {
        self.judge = Judge::new(expectations, &mut self.sampler, &self.config);
    }

    /// Reads these measures from now on, and then the first for the subjects that it compares.
    pub(crate) fn measure(&mut self, specs: &[GaugeSpec]) {
        let compared = specs.first().and_then(|it| it.compared(&self.config));
        let all = specs.iter().chain(compared.iter().flatten());
        let open = |spec| Gauge::new(spec, &mut self.sampler, &self.config);
        self.gauges = all.map(open).collect();
    }

    /// Adopts the configuration after commands added producers or topics. The new producers'
    /// metrics are sampled from `start` on.
    pub(crate) fn follow_config(&mut self, simulation: &Simulation, start: SimTime) {
        let known = self.config.producers.len();
        self.config = Arc::clone(simulation.shared_config());
        for (producer, config) in (0..)
            .map(ProducerIndex)
            .zip(&self.config.producers)
            .skip(known)
        {
            self.sampler.add_producer(producer, start, &self.config);
            self.latency.add_producer();
            self.ledger.add_producer(&config.client);
            self.evidence.add_producer();
            self.errors.push(BTreeMap::new());
            self.views.producers.push(simulation.producer(producer));
        }
    }

    /// Processes the engine's output since the last call.
    pub(crate) fn observe_batch(&mut self, batch: &EventBatch) {
        self.ledger.begin_batch(batch);
        self.aborted.observe(batch, &self.config);
        if !self.is_trial {
            self.batch_history.observe_batch(batch);
            self.transaction_history.observe(batch, &self.config);
            self.diagnoses.observe(batch, &self.config);
        }
        self.observe_events(&batch.facts);
        for flows in batch.flows.chunks(FLOWS_AT_ONCE) {
            self.ledger.take(flows);
            self.evidence.observe_flows(flows);
            self.latency.observe(flows);
            self.commands.observe_flows(flows);
            self.sampler.observe(flows);
        }
        self.latency.by_record.observe(&batch.latencies);
        self.judge.observe_latencies(&batch.latencies);
        self.ledger.count();
        for (&(producer, class), calls) in &batch.repeated_refusals {
            if let Some(errors) = self.errors.get_mut(producer.index()) {
                *errors.entry(class).or_default() += calls;
            }
        }
    }

    fn observe_events(&mut self, events: &[Stamped]) {
        for event in events {
            self.history
                .observe(event, &self.views.partitions, &self.config);
            self.commands.observe(event, &self.config);
            self.evidence.observe(event);
            self.log.push(event);
            self.transactions.observe(event);
            self.count_error(&event.fact);
        }
        self.judge.observe(events, &self.config);
        for gauge in &mut self.gauges {
            gauge.observe(events, &self.config);
        }
    }

    /// Samples the engine. The session calls this once at every multiple of the sample interval.
    pub fn sample(&mut self, simulation: &Simulation) {
        let now = simulation.now();
        let partitions = self.views.partitions.len();
        self.views.update(simulation);
        if self.views.partitions.len() != partitions {
            let shown = self.views.partitions.iter().map(PartitionView::name);
            self.sampler.show(shown, now, &self.config);
        }
        self.latency.roll(now);
        self.latency
            .by_record
            .sample(simulation, &self.views.producers);
        self.add_group_accounts(simulation);
        let reading = reading_of!(self, simulation);
        if self.is_trial {
            self.sampler.sample_watched(&reading);
        } else {
            self.sampler.sample(&reading);
            self.curves
                .sample_producers(simulation, &self.views, &self.latency.by_record);
            self.curves
                .sample_cluster(simulation, &self.views, self.history.last_time());
            self.transaction_history.sample(
                now,
                simulation
                    .exact_producers()
                    .map(|it| &self.views.producers[it.index()]),
                &self.views.partitions,
                &self.config,
            );
            self.evidence.sample(simulation, &self.views.producers);
        }
        self.read_accounts_at_sample(simulation);
        self.sample_lanes(simulation);
        if self.warnings.is_due(now) {
            self.check_up(simulation);
        } else if !self.is_trial
            && self
                .group_accounts
                .iter()
                .any(|it| it.waits.has_just_stalled())
        {
            // The stall and its cause can be over by the next whole second.
            self.with_checkup(simulation, |warnings, checkup| {
                warnings.check_kind(WarningKind::LagGrows, checkup);
            });
        }
        self.diagnose(simulation);
        self.sample_monitoring(simulation);
        self.judge.sample(&self.sampler, now);
        self.judge.find_gaps(simulation);
        self.judge
            .sample_latency_limits(&self.latency.by_record, simulation);
        for gauge in &mut self.gauges {
            gauge.sample(&self.sampler, now);
        }
    }

    /// Runs the simulated Prometheus, and then the overview, which reads its series.
    fn sample_monitoring(&mut self, simulation: &Simulation) {
        let run = reading_of!(self, simulation);
        let events = self.monitor.sample(&run);
        if let Some(overview) = &mut self.overview {
            overview.sample(&run, &self.monitor);
        }
        if !events.is_empty() {
            self.observe_events(&events);
        }
    }

    fn records<'a>(
        &'a self,
        simulation: &'a Simulation,
        contents: Option<&'a Contents>,
    ) -> Records<'a> {
        Records {
            simulation,
            ledger: &self.ledger,
            audit: &self.audit,
            accounts: self.accounts(simulation),
            contents,
        }
    }

    /// Lends the judge the other analyses, among which it is empty meanwhile.
    fn with_judge(
        &mut self,
        simulation: &Simulation,
        contents: Option<&Contents>,
        update: impl FnOnce(&mut Judge, Records<'_>, &Self),
    ) {
        let mut judge = std::mem::take(&mut self.judge);
        update(&mut judge, self.records(simulation, contents), self);
        self.judge = judge;
    }

    /// If the run ends between two samples, reads the instantaneous metrics once more.
    fn read_end(&mut self, simulation: &Simulation) {
        let now = simulation.now();
        if now != simulation.end() || now.as_nanos().is_multiple_of(self.config.sample.as_nanos()) {
            return;
        }
        self.sampler.refresh(&reading_of!(self, simulation));
        self.judge.read_end(&self.sampler, now);
        self.judge
            .sample_latency_limits(&self.latency.by_record, simulation);
        for gauge in &mut self.gauges {
            gauge.read_end(&self.sampler, now);
        }
    }

    /// Real clients have produced or consumed records since the sample before this one. With
    /// `may_end`, rates and averages end here unless more records follow.
    pub(crate) fn note_traffic(&mut self, now: SimTime, may_end: bool) {
        self.judge.note_traffic(&self.sampler, now, may_end);
    }

    /// Samples `metric` from `start` on, a multiple of the sample interval. The run is unaffected.
    pub(crate) fn track(
        &mut self,
        metric: Metric,
        start: SimTime,
    ) -> Result<SeriesId, TooManySeries> {
        self.sampler.track(metric, start, &self.config)
    }

    /// Like [`Insight::watch`], but never keeps a series.
    pub(crate) fn probe(&mut self, metrics: &[Metric]) -> Vec<Watched> {
        self.sampler.probe(metrics, &self.config)
    }

    /// Samples the metrics of a condition from the start.
    pub(crate) fn watch(&mut self, metrics: &[Metric]) -> Vec<Watched> {
        self.sampler.watch(metrics, &self.config)
    }

    /// Records the overview and scrapes the metrics that `other` does, from now on.
    pub(crate) fn watch_like(&mut self, other: &Self) {
        self.monitor
            .select_metrics(other.monitor.selected_metrics().cloned());
        if other.overview.is_some() {
            self.start_overview();
        }
    }

    pub(crate) fn start_overview(&mut self) {
        self.overview = Some(Overview::new(&mut self.monitor));
    }

    /// The approximate bytes that a clone copies instead of sharing.
    pub fn bytes_copied(&self) -> usize {
        self.sampler.bytes_copied()
            + self.views.heap_bytes()
            + self.ledger.bytes_copied()
            + self.latency.bytes()
            + self.curves.bytes()
            + self.lanes.as_ref().map_or(0, |it| it.bytes_copied())
            + self
                .group_accounts
                .iter()
                .map(GroupAccount::bytes)
                .sum::<usize>()
            + self.transaction_history.bytes_copied()
            + self.log.entries().len() * size_of::<events::log::Entry>()
    }

    fn check_up(&mut self, simulation: &Simulation) {
        self.evidence.note_groups(&self.views.groups);
        self.ledger.follow_idempotence(simulation);
        if self.is_trial {
            return self.warnings.postpone(simulation.now());
        }
        self.evidence.moves.note(&self.views.partitions, simulation);
        self.with_checkup(simulation, Warnings::check);
    }

    fn with_checkup(&mut self, simulation: &Simulation, check: fn(&mut Warnings, &Checkup<'_>)) {
        let checkup = Checkup {
            simulation,
            producers: &self.views.producers,
            partitions: &self.views.partitions,
            groups: &self.views.groups,
            accounts: &self.group_accounts,
            ledger: &self.ledger,
            evidence: &self.evidence,
            traffic: self.sampler.traffic(),
        };
        check(&mut self.warnings, &checkup);
    }

    /// Turns diagnoses off, to speed up a run of which only the totals matter.
    pub(crate) const fn stop_diagnosing(&mut self) {
        self.is_diagnosing = false;
    }

    /// Stops sampling what only panes and a report's tables show.
    pub(crate) fn reduce_to_replay(&mut self) {
        self.sampler.reduce_to_replay();
        self.latency.drop_stages();
        self.lanes = None;
    }

    /// Keeps only what a rehearsal's verdict and comparison need. Diagnoses, warnings, record
    /// traces and the series that no condition watches stay empty.
    pub(crate) const fn reduce_to_trial(&mut self) {
        self.is_trial = true;
        self.stop_diagnosing();
    }

    pub(crate) const fn is_trial(&self) -> bool {
        self.is_trial
    }

    fn diagnose(&mut self, simulation: &Simulation) {
        if !self.is_diagnosing {
            return;
        }
        let mut diagnoses = std::mem::take(&mut self.diagnoses);
        diagnoses.sample(simulation, self);
        self.diagnoses = diagnoses;
    }

    fn count_error(&mut self, fact: &Fact) {
        let records = match fact {
            Fact::RecordRefused { .. } => 1,
            Fact::BatchFailed { records, .. } | Fact::UnassignedFailed { records, .. } => *records,
            _ => return,
        };
        if let Some((producer, exception)) = producer_of(fact).zip(exception_of(fact))
            && let Some(errors) = self.errors.get_mut(producer.index())
        {
            *errors.entry(exception.class).or_default() += u64::from(records);
        }
    }
}
