//! Scale-out: starts a second instance of a producer application.
//!
//! Simplifications: its process starts at once, with the whole load of the original rather than a
//! share. Its script starts from the first call, and makes overdue calls without pausing.

use super::Producer;
use crate::sim::config::Config;
use crate::sim::ids::ProducerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::Network;

impl Producer {
    /// A copy of this producer, not started, with its current client configuration and rate.
    pub(crate) fn twin(&self, config: &Config, network: &Network, me: ProducerIndex) -> Self {
        Self {
            settings: self.settings.clone(),
            given: self.given.clone(),
            rate: self.rate.clone(),
            ..Self::new(config, network, me, self.keys.clone())
        }
    }

    /// `client.id`, as it is configured.
    pub(crate) fn client_id(&self) -> &str {
        self.settings.client_id()
    }

    /// Starts the process of a clone or a tool.
    pub(crate) fn start_now(&mut self, ctx: &mut Context<'_>) {
        self.start_process(ctx);
        self.schedule(ctx);
    }
}
