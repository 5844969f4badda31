//! Applies the rates that commands give a producer to its application.

use super::Producer;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::workload::GivenRate;

impl Producer {
    pub(crate) const fn given_rate(&self) -> &GivenRate {
        &self.rate
    }

    /// Replaces [`Self::given_rate`] for the process that a deploy starts.
    pub(crate) fn replace_given_rate(&mut self, rate: GivenRate) {
        self.rate = rate;
    }

    /// Sets the rate of all its loads together. A burst, which lasts `until` a time, is demand from
    /// outside, and so needs no running process.
    pub(crate) fn set_rate(
        &mut self,
        ctx: &mut Context<'_>,
        micro_records_per_second: u64,
        until: Option<SimTime>,
    ) -> Result<(), &'static str> {
        if self.application.is_none() && until.is_none() {
            return Err("the producer is not running");
        }
        self.rate.give(micro_records_per_second, ctx.now, until);
        if let Some(application) = self.application.as_mut().or(self.ended.as_deref_mut()) {
            application.set_rate(&self.rate, ctx.now);
        }
        self.schedule(ctx);
        Ok(())
    }
}
