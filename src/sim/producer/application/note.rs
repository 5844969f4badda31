//! Logs the key and value of each record that a producer application sends, so that consumers and
//! record traces can show individual records.

use std::sync::Arc;

use crate::sim::config::{Call, ValueConfig};
use crate::sim::fact::{Fact, Limit};
use crate::sim::ids::PartitionIndex;
use crate::sim::producer::application::{Application, PendingRecord};
use crate::sim::producer::dialect::Dialect;
use crate::sim::runtime::context::Context;
use crate::sim::trace::{Trace, TraceStep};
use crate::sim::tracking::records::{NotedValue, Room};

impl Application {
    /// Logs the key of a record just appended, if its topic keeps per-record history. A resent
    /// record keeps its original key.
    pub(super) fn note_record<C: Dialect>(
        &self,
        ctx: &mut Context<'_>,
        client: &mut C,
        thread_index: usize,
        (record, taken): (&PendingRecord, u32),
    ) {
        // Records typed into a producer tool are logged on every topic, to be read back.
        let is_typed = || self.threads[thread_index].load.is_none() && ctx.config.is_tool(self.me);
        if !ctx.records.notes(record.topic) && !is_typed() {
            return;
        }
        if let Some((partition, ordinal)) = record.before {
            let known = ctx.records.find(self.me, partition, ordinal);
            if let Some(known) = known {
                let key = known.key.map(|key| Arc::clone(ctx.records.key(key)));
                let room = client.note(ctx, taken, key.as_deref(), known.value);
                self.emit_tracking_limit(ctx, room);
            }
            return;
        }
        let thread = &self.threads[thread_index];
        let replayed = thread.load.and_then(|at| self.loads[at].replayed.as_ref());
        let (key, has_value) = if let Some(replayed) = replayed {
            let key = replayed.key.as_deref();
            let room = client.note(ctx, taken, key, replayed.value);
            self.emit_tracking_limit(ctx, room);
            return;
        } else if let Some(load) = thread.load.map(|at| &self.loads[at]) {
            let keys = &load.config.keys.keys;
            let key = record.key.and_then(|key| keys.get(key as usize));
            if key.is_none() && !keys.is_empty() {
                return;
            }
            (key, load.config.values != ValueConfig::Null)
        } else {
            let script = &ctx.config.producers[self.me.index()].script;
            match script.get(thread.next_call).map(|step| &step.call) {
                Some(Call::Produce(record)) => (record.key.as_ref(), record.value.is_some()),
                _ => return,
            }
        };
        let value = match (thread.load, u16::try_from(thread.next_call)) {
            _ if !has_value => NotedValue::Tombstone,
            (None, Ok(call)) => NotedValue::Scripted(record.payload, call),
            _ => NotedValue::Payload(record.payload),
        };
        let key = key.map(Vec::as_slice);
        let room = client.note(ctx, taken, key, value);
        self.emit_tracking_limit(ctx, room);
    }

    /// Links a resent record to the failed original in the record trace.
    pub(super) fn trace_again(
        &self,
        ctx: &mut Context<'_>,
        now: Option<(PartitionIndex, u64)>,
        before: Option<(PartitionIndex, u64)>,
    ) {
        let Some(((partition, first_ordinal), before)) = now.zip(before) else {
            return;
        };
        let step = TraceStep::SentAgain {
            partition: before.0,
            ordinal: before.1,
        };
        ctx.trace(Trace {
            at: ctx.now,
            producer: self.me,
            partition,
            first_ordinal,
            records: 1,
            step,
        });
    }

    fn emit_tracking_limit(&self, ctx: &mut Context<'_>, room: Room) {
        if room == Room::JustFull {
            let limit = Limit::Records;
            ctx.fact(self.rank, Fact::LimitReached { limit });
        }
    }
}
