//! Scale-out: starts a second instance of a producer application.
//!
//! Simplifications: its process starts at once, with the whole load of the original rather than a
//! share. Its script starts from the first call, and makes overdue calls without pausing.

use super::Producer;
use crate::sim::config::Config;
use crate::sim::ids::ProducerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::Network;
use crate::sim::time::SimTime;

/// A clone and its original take turns while they share a `transactional.id`, because each fences
/// the other. Only the original's load is due then.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Turns {
    /// [`Producer::turns`] and [`Producer::load_so_far`] at the last command.
    counted: [u64; 2],
    mark: [u64; 2],
}

impl Producer {
    /// The records of its load that it has taken care of, and those that it has missed.
    fn load_so_far(&self, now: SimTime) -> [u64; 2] {
        let unsent = self.records_unsent(now);
        let sent = self.totals(now).records_sent;
        [sent + unsent.excusable(), unsent.stalled()]
    }

    /// The part of [`Self::load_so_far`] from the times when this clone took turns.
    pub(crate) fn turns(&self, original: &Self, now: SimTime) -> [u64; 2] {
        let Turns { counted, mark } = self.turns;
        let id = self.settings.transactional_id();
        if id.is_none() || id != original.settings.transactional_id() {
            return counted;
        }
        let all = self.load_so_far(now);
        [0, 1].map(|it| counted[it] + all[it].saturating_sub(mark[it]))
    }

    /// Keeps its [`Self::turns`] so far, because a command can change either id.
    pub(crate) fn count_turns(&mut self, counted: [u64; 2], now: SimTime) {
        let mark = self.load_so_far(now);
        self.turns = Turns { counted, mark };
    }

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
