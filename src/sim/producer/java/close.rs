//! Shutdown of the Java producer by `close()`, `close(timeout)` or process death, and moving the
//! application's threads to a replacement client.

use std::sync::Arc;

use crate::kafka::exception::ExceptionClass;
use crate::kafka::message;
use crate::kafka::rdkafka_partitioner::KeyHash;
use crate::sim::fact::Exception;
use crate::sim::fact::log_event::ProducerEvent;
use crate::sim::producer::api::Closing;
use crate::sim::producer::application::{AppCounts, Application, Waiting};
use crate::sim::producer::connections::Connections;
use crate::sim::producer::dialect::Dialect;
use crate::sim::producer::java::client::Client;
use crate::sim::producer::java::expiry::Abort;
use crate::sim::producer::java::sleep::Sleep;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimTime;
use crate::sim::workload::KeyTable;

impl Client {
    /// `close()`: everything queued is sent at once; then the client ends.
    pub fn close(&mut self, ctx: &mut Context<'_>) {
        if self.closing == Closing::No {
            self.log(ctx, ProducerEvent::Closing);
            self.closing = Closing::Gracefully;
            self.sleep.wake_by(ctx.now);
        }
    }

    pub(crate) fn is_closing(&self) -> bool {
        self.closing != Closing::No
    }

    /// Fails the remaining batches when `close(timeout)` expires.
    pub(crate) fn close_forcefully(&mut self, ctx: &mut Context<'_>) {
        self.finish_callbacks(ctx);
        let reason = Exception::shared(ExceptionClass::Kafka, message::CLOSED_FORCEFULLY);
        self.abort_batches(ctx, &reason, Abort::All);
        if self.closing != Closing::Done {
            self.end(ctx);
        }
    }

    /// Handles process death: the kernel closes the sockets, and responses are discarded.
    pub(crate) fn hang_up(&mut self, ctx: &mut Context<'_>) {
        self.connections.hang_up(ctx);
        if let Some(id) = self.completing.take() {
            ctx.requests.release(id);
            ctx.requests.release(id);
        }
        self.closing = Closing::Done;
        self.sleep = Sleep::indefinite();
        self.wakeups.clear();
    }
}

impl Connections {
    /// Continues an earlier client's connection generations, so its messages count as stale.
    pub(crate) fn go_on_counting_from(&mut self, earlier: &Self) {
        for (slot, connection) in earlier.iter() {
            self.get_mut(slot).generation = connection.generation;
        }
    }
}

impl Application {
    /// Counts at `now`, unfinished waits included.
    pub(crate) fn counts_at(&self, now: SimTime) -> AppCounts {
        let mut counts = self.counts;
        for thread in &self.threads {
            counts.add_wait(thread, self.limit, now);
        }
        counts
    }

    /// Threads stop until there is another client.
    pub(crate) fn wait_for_new_client(&mut self, ctx: &Context<'_>) {
        for thread in &mut self.threads {
            if thread.waiting == Waiting::Done {
                continue;
            }
            self.counts.add_wait(thread, self.limit, ctx.now);
            thread.waiting = Waiting::NewClient;
            thread.next_at = SimTime::NEVER;
        }
    }

    /// Cancels calls into the previous client. Their records are sent through the new one.
    pub(crate) fn forget_calls(&mut self, ctx: &Context<'_>) {
        self.renew_transactions();
        for thread in &mut self.threads {
            thread.call = None;
            thread.awaited.clear();
            if matches!(thread.waiting, Waiting::Blocked { .. } | Waiting::NewClient) {
                thread.waiting = Waiting::Working;
                thread.next_at = ctx.now;
            }
        }
    }

    /// Rehashes the key tables and waiting records for a new client, whose partitioner may differ.
    pub(crate) fn hash_keys_by<C: Dialect>(&mut self, hash: KeyHash, client: &C) {
        for load in &mut self.loads {
            let table = &load.keys.table;
            if table.hash != hash {
                let keys = &load.config.keys;
                let values = &load.config.values;
                let table = KeyTable::new(keys, hash, values.fixed(), table.partitions);
                load.keys.table = Arc::new(table);
            }
        }
        for thread in &mut self.threads {
            let Some(load) = thread.load.map(|at| &self.loads[at]) else {
                continue;
            };
            for record in thread.pending_record.iter_mut().chain(&mut thread.backlog) {
                record.route = load.route(client, record.key);
            }
        }
    }
}
