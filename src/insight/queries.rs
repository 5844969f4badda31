//! Access to the results that [`Insight`] holds.

use std::collections::BTreeMap;

use super::{
    Aborted, Audit, Diary, EventLog, Insight, Latency, Ledger, Metric, Monitor, Overview, Reading,
    Sampler, TransactionHistory, Warnings, reading_of,
};
use crate::insight::diagnosis::why;
use crate::insight::observation::ledger::Account;
use crate::insight::observation::metrics::OwnMetric;
use crate::insight::observation::metrics::latency::by_record::Distribution;
use crate::insight::observation::metrics::latency::windowed::Period;
use crate::insight::observation::metrics::series::Series;
use crate::insight::observation::record_trace;
use crate::insight::verdict::expect::judge::Judgement;
use crate::promql::Labels;
use crate::sim::Simulation;
use crate::sim::fact::{ErrorClass, Fact};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::sim::view::{ConsumerView, GroupView, PartitionView, ProducerView};

impl Insight {
    /// The series of a metric, if it is sampled.
    pub fn series(&self, metric: Metric) -> Option<&Series> {
        self.sampler.series_of(metric)
    }

    /// The last sample of a metric, or its present value if it is not sampled.
    pub(crate) fn value(&self, metric: Metric, simulation: &Simulation) -> Option<f64> {
        self.sampler.latest(metric, &self.reading(simulation))
    }

    pub(crate) fn reading<'a>(&'a self, simulation: &'a Simulation) -> Reading<'a> {
        reading_of!(self, simulation)
    }

    /// The series of one of kdrill's own producer metrics, if it is sampled.
    pub(crate) fn own_series(&self, producer: ProducerIndex, metric: OwnMetric) -> Option<&Series> {
        self.series(Metric::own(producer, metric))
    }

    /// All series and sums.
    pub fn sampler(&self) -> &Sampler {
        &self.sampler
    }

    pub(crate) fn transaction_history(&self) -> &TransactionHistory {
        &self.transaction_history
    }

    pub(crate) const fn monitor(&self) -> &Monitor {
        &self.monitor
    }

    pub(crate) const fn monitor_mut(&mut self) -> &mut Monitor {
        &mut self.monitor
    }

    /// The current series of the metrics whose name is wanted, in the scenario's naming profile.
    pub(crate) fn scrape(
        &self,
        simulation: &Simulation,
        is_selected: &dyn Fn(&str) -> bool,
    ) -> Vec<(Labels, f64)> {
        let naming = &self.monitor.setup().naming;
        naming.scrape(&self.reading(simulation), is_selected)
    }

    pub(crate) const fn overview(&self) -> Option<&Overview> {
        self.overview.as_ref()
    }

    /// Latencies by stage.
    pub fn latency(&self) -> &Latency {
        &self.latency
    }

    /// The latency of these producers' records over the whole run.
    pub(crate) fn record_latency<'a>(
        &'a self,
        simulation: &'a Simulation,
        producers: impl IntoIterator<Item = ProducerIndex>,
    ) -> Distribution<'a> {
        self.latency
            .by_record
            .read(simulation, producers, Period::Run)
    }

    /// When a producer's buffer or queue was first full. An event is more exact than a sample.
    pub(crate) fn first_full(&self, producer: ProducerIndex) -> Option<SimTime> {
        let loads = &self.sampler.pressure().loads;
        let sampled = loads.get(producer.index())?.first_full?;
        let mut markers = self.log().markers().iter();
        let exact = markers.find(|it| it.fact == Fact::PoolExhausted { producer });
        Some(exact.map_or(sampled, |it| sampled.min(it.at)))
    }

    /// Whether a record of the producer has been late, as of the last sample.
    pub(crate) fn has_been_late(&self, producer: ProducerIndex) -> bool {
        let latency = self.latency.by_record.producer(producer);
        latency.is_some_and(|it| it.last_late.is_some())
    }

    pub(crate) const fn judge(&self) -> &super::Judge {
        &self.judge
    }

    /// The ledger of record outcomes.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    pub(crate) const fn ledger_mut(&mut self) -> &mut Ledger {
        &mut self.ledger
    }

    /// Acknowledged records whose transaction was aborted.
    pub(crate) fn aborted(&self) -> &Aborted {
        &self.aborted
    }

    /// The causes of the harm to records so far.
    pub(crate) fn diagnoses(&self) -> &why::Diagnoses {
        &self.diagnoses
    }

    /// The batch history of individually tracked records.
    pub(crate) fn diary(&self) -> &Diary {
        &self.batch_history
    }

    /// The record trace of a key's records, or of one of them. The error says why there is none.
    pub fn follow(
        &self,
        simulation: &Simulation,
        key: &str,
        record: Option<u32>,
    ) -> Result<String, String> {
        record_trace::record::follow(&self.batch_history, simulation, (key, record))
    }

    /// The result of comparing the ledger with the partition logs when the run finished.
    pub fn audit(&self) -> &Audit {
        &self.audit
    }

    /// The current outcome counts of all records sent.
    pub fn account(&self, simulation: &Simulation) -> Account {
        self.ledger
            .checked_account(simulation, self.config.producer_indices())
    }

    /// The latest events, and the markers for the time axis.
    pub fn log(&self) -> &EventLog {
        &self.log
    }

    /// The warnings raised so far.
    pub fn warnings(&self) -> &Warnings {
        &self.warnings
    }

    /// The expectations and their current outcomes.
    pub fn judgements(&self) -> &[Judgement] {
        self.judge.judgements()
    }

    /// Describes the first limit of the engine that changed the run's course.
    pub(crate) fn limit_reached(&self) -> Option<String> {
        self.judge.limit_reached()
    }

    /// The records for which a producer's application got an exception, by error class.
    pub fn errors(&self, producer: ProducerIndex) -> &BTreeMap<ErrorClass, u64> {
        const NONE: &BTreeMap<ErrorClass, u64> = &BTreeMap::new();
        self.errors.get(producer.index()).unwrap_or(NONE)
    }

    /// Views of all producers at the last sample.
    pub fn producers(&self) -> &[ProducerView] {
        &self.views.producers
    }

    /// Views of all consumer groups at the last sample.
    pub fn groups(&self) -> &[GroupView] {
        &self.views.groups
    }

    /// Views of all consumers at the last sample.
    pub fn consumers(&self) -> &[ConsumerView] {
        &self.views.consumers
    }

    /// Views of all partitions at the last sample.
    pub fn partitions(&self) -> &[PartitionView] {
        &self.views.partitions
    }
}
