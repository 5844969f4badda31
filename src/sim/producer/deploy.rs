//! Replaces a producer's process with one that has the run's current configuration.

use super::dialect::{Dialect, with_client};
use super::{NextClient, Producer};
use crate::sim::command::deploy::ApplicationChanges;
use crate::sim::config::ClientConfig;
use crate::sim::protocol::source::Signal;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;
use crate::sim::view::queues::Restart;

/// How long the old process may flush before it is killed. Kubernetes' default.
const GRACE_PERIOD: SimSpan = SimSpan::from_seconds(30);

impl Producer {
    pub(crate) fn properties(&self) -> &[(String, String)] {
        &self.given
    }

    /// The settings of its client, or during a restart those of the next one.
    pub(crate) const fn settings(&self) -> &ClientConfig {
        &self.settings
    }

    pub(crate) fn restart(&self) -> Option<Restart> {
        let is_closing = self.next_client == NextClient::AfterClose;
        (is_closing && self.state == ProcessState::Running).then(|| Restart {
            kill_at: self.is_deploying().then_some(self.kill_at),
        })
    }

    /// Closes the consumer of a `source` and the client, if they run, and starts another process.
    pub(crate) fn deploy(&mut self, ctx: &mut Context<'_>, changes: ApplicationChanges) {
        let config = &ctx.config.producers[self.me.index()];
        self.settings = config.client.clone();
        self.given = config.given.clone();
        if changes.record_size.is_some() {
            for (keys, load) in self.keys.iter_mut().zip(&config.loads) {
                keys.table = ctx
                    .key_tables
                    .table(load, keys.table.hash, keys.table.partitions);
            }
        }
        match self.state {
            ProcessState::NotStarted => {}
            ProcessState::Running if self.client.is_some() => {
                self.kill_at = self.kill_at.min(ctx.now + GRACE_PERIOD);
                if self.has_source {
                    self.signal_source(ctx, Signal::Stopping);
                } else {
                    self.close_client(ctx);
                }
            }
            _ => self.replace_process(ctx),
        }
        self.schedule(ctx);
    }

    /// Stops the application's threads and closes the client. Another client follows.
    pub(super) fn close_client(&mut self, ctx: &mut Context<'_>) {
        let Some(client) = &mut self.client else {
            return;
        };
        self.next_client = NextClient::AfterClose;
        with_client!(client, client => client.close(ctx));
        if let Some(application) = &mut self.application {
            application.wait_for_new_client(ctx);
        }
        with_client!(client, client => client.run_threads(ctx));
        self.after(ctx);
    }

    pub(super) fn is_deploying(&self) -> bool {
        self.kill_at != SimTime::NEVER
    }

    /// Ends the old process and starts the new one, which gets the same traffic.
    pub(super) fn replace_process(&mut self, ctx: &mut Context<'_>) {
        if self.state != ProcessState::Exited {
            self.end_process(ctx, ProcessState::Exited);
        }
        self.start_process(ctx);
    }
}
