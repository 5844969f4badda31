//! Adapters that keep released methods of `Insight`, `Ledger` and `Diary` working: those that take
//! an [`Output`], an [`Expectation`] or a [`Metric`].

use std::sync::Arc;

use super::Insight;
use super::expect::expectation::Expectation;
use super::expect::spec::Spec;
use super::ledger::Ledger;
use super::metrics::metric::Metric;
use super::metrics::sampler::{SeriesId, TooManySeries};
use super::record_trace::batch_history::Diary;
use crate::sim::config::Config;
use crate::sim::time::SimTime;
use crate::sim::{Output, Simulation};

impl Insight {
    /// The initial state, before any engine output.
    pub fn new(config: &Arc<Config>, expectations: &Arc<[Expectation]>) -> Self {
        Self::from_specs(
            config,
            &crate::sim::config::focus::Focus::default(),
            &Spec::all(expectations),
        )
    }

    /// Takes the engine's output since the last call.
    pub fn observe(&mut self, output: &Output) {
        self.observe_batch(&output.to_batch());
    }

    /// Samples `metric` from `start` on, a multiple of the sample interval. The run is unaffected.
    pub fn ask(&mut self, metric: Metric, start: SimTime) -> Result<SeriesId, TooManySeries> {
        self.sampler.ask(metric, start, &self.config)
    }

    /// The last sample of a metric, or its current value if it is not sampled.
    pub fn latest(&self, metric: Metric, simulation: &Simulation) -> Option<f64> {
        self.value(metric.into(), simulation)
    }
}

impl Ledger {
    /// Takes the engine's output since the last call.
    pub fn observe(&mut self, output: &Output) {
        self.observe_batch(&output.to_batch());
    }

    /// Like [`Ledger::observe`], without the flows. Pass those to [`Ledger::take`] afterwards, in
    /// one call or several, and then call [`Ledger::count`].
    pub fn hear(&mut self, output: &Output) {
        self.begin_batch(&output.to_batch());
    }
}

impl Diary {
    /// Takes the engine's output since the last call.
    pub fn observe(&mut self, output: &Output) {
        self.observe_batch(&output.to_batch());
    }
}
