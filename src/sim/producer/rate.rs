//! The send rates that commands give a producer, permanently or for a burst.

use super::Producer;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;

/// A `rate` command with `--for`. Rates are in millionths of records per second.
#[derive(Clone, Copy, Debug)]
pub(super) struct Burst {
    rate: u64,
    until: SimTime,
    /// The rate that it has replaced; `None` for that of the scenario.
    previous: Option<u64>,
}

impl Producer {
    /// Sets the rate of all its loads together; `None` restores the scenario's schedules.
    pub(crate) fn set_rate(
        &mut self,
        ctx: &mut Context<'_>,
        micro_records_per_second: Option<u64>,
    ) -> Result<(), &'static str> {
        let application = self
            .application
            .as_mut()
            .ok_or("the producer is not running")?;
        application.set_rate(micro_records_per_second, ctx.now);
        self.rate_set = micro_records_per_second;
        self.schedule(ctx);
        Ok(())
    }

    /// Notes that the rate which is about to be set ends at `until`.
    pub(crate) fn begin_burst(&mut self, rate: u64, until: SimTime) {
        if self.application.is_some() {
            self.bursts.push(Burst {
                rate,
                until,
                previous: self.rate_set,
            });
        }
    }

    /// The rate in force, if it is that of a burst. A restart does not end one.
    pub(super) fn burst_rate(&self) -> Option<u64> {
        self.rate_set
            .filter(|&rate| self.bursts.iter().any(|it| it.rate == rate))
    }

    /// Ends the burst that is due. A rate that a later command has set stays in force.
    pub(crate) fn end_burst(&mut self, ctx: &mut Context<'_>) {
        let Some(index) = self.bursts.iter().position(|it| it.until <= ctx.now) else {
            return;
        };
        let Burst { rate, previous, .. } = self.bursts.remove(index);

        if let Some(later) = self.bursts.get_mut(index) {
            if later.previous == Some(rate) {
                later.previous = previous;
            }
        } else if self.rate_set == Some(rate) && self.set_rate(ctx, previous).is_err() {
            // A deploy gives this rate to the next process.
            self.rate_set = previous;
        }
    }
}
