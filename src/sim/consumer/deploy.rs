//! The consumer's side of `deploy` and scaling: stops its process, and starts one with the run's
//! current configuration.

use std::sync::Arc;

use super::Consumer;
use crate::sim::config::Config;
use crate::sim::ids::ConsumerIndex;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::view::ProcessState;

impl Consumer {
    /// A new member of the same group, which has not started. It has this one's processing rate,
    /// and its `group.instance.id` with its own number.
    pub(crate) fn replica(&self, config: &Config, me: ConsumerIndex) -> Self {
        let mut replica = Self::new(config, me);
        replica.micro_records_per_second = self.micro_records_per_second;
        if let Some(id) = self.instance_id() {
            let [own, number] = [self.me, me].map(|it| config.consumers[it.index()].number);
            let stem = id.strip_suffix(&format!("-{own}")).unwrap_or(id);
            replica.make_static(config, format!("{stem}-{number}").into());
        }
        replica
    }

    /// When it starts or was scaled in; `None` while its group is scaled to fewer members.
    pub(crate) fn deployed_at(&self) -> Option<SimTime> {
        (self.start != SimTime::NEVER).then_some(self.start)
    }

    /// In millionths of records per second; `None` takes no time.
    pub(crate) const fn processing_rate(&self) -> Option<u64> {
        self.micro_records_per_second
    }

    pub(crate) fn has_process(&self) -> bool {
        matches!(self.state, ProcessState::Running | ProcessState::Paused)
    }

    /// A running consumer commits and leaves its group; a frozen one is killed.
    pub(crate) fn stop_for_deploy(&mut self, ctx: &mut Context<'_>) {
        match self.state {
            ProcessState::Running => self.close(ctx),
            ProcessState::Paused => self.end_process(ctx, ProcessState::Exited),
            _ => {}
        }
    }

    pub(crate) fn reconfigure(
        &mut self,
        config: &Config,
        instance: Option<Arc<str>>,
        rate: Option<u64>,
    ) {
        let fresh = Self::new(config, self.me);
        self.settings = fresh.settings;
        self.client_id = fresh.client_id;
        self.micro_records_per_second = rate;
        self.instance = None;
        if let Some(instance) = instance {
            self.make_static(config, instance);
        }
    }

    /// `is_wanted` is set if the deploy gives a member count. Without one, a member that has not
    /// started keeps its start time, and one that was scaled away stays stopped.
    pub(crate) fn start_after_deploy(&mut self, ctx: &mut Context<'_>, is_wanted: Option<bool>) {
        match is_wanted {
            Some(true) => self.start = ctx.now,
            Some(false) => self.start = SimTime::NEVER,
            None => {}
        }
        if self.start <= ctx.now {
            self.start_process(ctx);
        }
        self.act(ctx);
    }
}
