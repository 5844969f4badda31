//! Connects a producer's process to the consumer of its `source` load.

use super::Producer;
use super::application::source::{Source, signal};
use crate::sim::ids::GroupIndex;
use crate::sim::protocol::source::{HANDOVER, Signal, Work};
use crate::sim::runtime::context::Context;
use crate::sim::view::ProcessState;
use crate::sim::workload::replay::Replayed;

impl Producer {
    /// Marks the load as a source. Its consumer can interrupt at any time, so the producer stays
    /// within one handover of the simulation's clock.
    pub(crate) fn attach_source(&mut self) {
        self.has_source = true;
        self.lookahead = HANDOVER;
    }

    pub(crate) fn has_source(&self) -> bool {
        self.has_source
    }

    pub(super) fn start_source(&mut self, ctx: &mut Context<'_>) {
        if let Some(application) = self.application.as_mut().filter(|_| self.has_source) {
            application.source = Some(Box::new(Source::new(self.incarnation)));
            signal(ctx, self.me, Signal::Started(self.incarnation));
        }
    }

    pub(super) fn stop_source(&self, ctx: &mut Context<'_>) {
        if let Some(source) = self.source() {
            signal(ctx, self.me, Signal::Exited(source.sent));
        }
    }

    pub(super) fn signal_source(&self, ctx: &mut Context<'_>, what: Signal) {
        if self.has_source {
            signal(ctx, self.me, what);
        }
    }

    fn source(&self) -> Option<&Source> {
        self.application.as_ref()?.source.as_deref()
    }

    /// Whether the process with this number is still alive.
    pub(crate) fn is_process(&self, process: u16) -> bool {
        self.source().is_some_and(|it| it.process == process)
    }

    /// The consumer's `poll()` returned.
    pub(crate) fn on_work(
        &mut self,
        ctx: &mut Context<'_>,
        group: GroupIndex,
        work: Work,
        records: Vec<Replayed>,
    ) {
        if let Some(application) = &mut self.application {
            application.on_work(ctx.now, group, work, records);
            self.schedule(ctx);
        }
    }

    /// In a deploy, the client closes next. Otherwise `poll()` threw, which ends the process.
    pub(crate) fn on_consumer_closed(&mut self, ctx: &mut Context<'_>) {
        if !self.is_deploying() {
            self.end_process(ctx, ProcessState::Exited);
        } else if self.restart().is_none() {
            self.close_client(ctx);
        }
        self.schedule(ctx);
    }
}
