//! A second instance of an application: a scale-out.
//!
//! Simplifications: its process starts at once; it has the whole load of the original, not a share;
//! its script begins with the first call, and makes those whose time has passed without a pause.

use super::Producer;
use crate::sim::config::Config;
use crate::sim::ids::ProducerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::Network;

impl Producer {
    /// Another producer, not started, whose client is configured as this one's is by now.
    pub fn twin(&self, config: &Config, network: &Network, me: ProducerIndex) -> Self {
        Self {
            settings: self.settings.clone(),
            given: self.given.clone(),
            work: self.work.clone(),
            ..Self::new(config, network, me, self.keys.clone())
        }
    }

    /// `client.id`, as it is configured.
    pub fn client_id(&self) -> &str {
        self.settings.client_id()
    }

    /// Starts the process of a tool.
    pub(crate) fn start_now(&mut self, ctx: &mut Context<'_>) {
        self.start_process(ctx);
        self.schedule(ctx);
    }

    /// Its process starts now, at the rate of the original.
    pub fn start_beside(&mut self, ctx: &mut Context<'_>, original: &Self) {
        self.start_process(ctx);
        self.rate_set = original.rate_set;
        if let (Some(application), Some(rate)) = (&mut self.application, self.rate_set) {
            application.set_rate(rate, ctx.now);
        }
        self.schedule(ctx);
    }
}
