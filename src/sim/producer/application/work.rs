//! Work that a producer application's threads do around `send()`: compression, delivery callbacks
//! in `poll()`, and replacing the client after a number of records.

use crate::kafka::compression::compression_time_ns;
use crate::kafka::settings::CompressionType;
use crate::sim::config::{LoadConfig, Pacing, Polling, ValueConfig};
use crate::sim::producer::application::{Application, Load, Waiting};
use crate::sim::producer::dialect::Dialect;
use crate::sim::runtime::context::Context;
use crate::sim::time::SimSpan;

/// How many keys are sampled for the mean key length.
const KEYS_MEASURED: usize = 1_000;

/// A load that closes its client after `records_per_client`, and creates another for the next.
#[derive(Clone, Copy, Debug)]
pub(super) struct Churn {
    records_per_client: u32,
    records: u32,
    /// Whether the current client has been closed.
    is_closed: bool,
}

impl Churn {
    pub(super) const fn new(records_per_client: u32) -> Self {
        Self {
            records_per_client,
            records: 0,
            is_closed: false,
        }
    }
}

impl Application {
    /// `send()` compresses with this codec from now on. That caps each thread's rate, and leaves a
    /// lower rate as it is.
    pub(crate) fn compress_with(&mut self, codec: CompressionType) {
        for load in &mut self.loads {
            let bytes = match codec {
                CompressionType::None => 0,
                _ => *load
                    .record_bytes
                    .get_or_insert_with(|| record_bytes(&load.config)),
            };
            load.compression_time = SimSpan::from_nanos(compression_time_ns(codec, bytes));
            // Open-loop records arrive however busy the thread is.
            if load.config.pacing == Pacing::Closed {
                load.pace.limit_interval(load.compression_time);
                load.step = None;
            }
        }
    }

    /// Holds a thread that polls by itself until the callbacks it runs are done.
    #[inline]
    pub(super) fn waits_for_callbacks<C: Dialect>(
        &mut self,
        ctx: &Context<'_>,
        client: &C,
        thread_index: usize,
    ) -> bool {
        let time = client.thread_time();
        let thread = &mut self.threads[thread_index];
        let polls = |load: usize| matches!(self.loads[load].config.polling, Polling::Calls(_));
        let waits = C::RUNS_CALLBACKS_IN_POLL
            && time.is_in_callback(ctx.now)
            && thread.waiting == Waiting::Working
            && thread.load.is_some_and(polls);
        if waits {
            thread.next_at = time.callbacks_until;
        }
        waits
    }
}

impl Load {
    /// Counts a finished record. Returns whether the client must be closed now.
    pub(super) fn count_for_client(&mut self) -> bool {
        if let Some(churn) = &mut self.churn {
            churn.records += 1;
        }
        self.is_client_spent()
    }

    #[inline]
    pub(super) fn is_client_spent(&self) -> bool {
        self.churn
            .is_some_and(|it| it.records >= it.records_per_client)
    }

    /// Whether the current client takes no further record.
    pub(super) fn is_between_clients(&self) -> bool {
        self.is_client_spent() || self.churn.is_some_and(|it| it.is_closed)
    }

    /// Handles the return of `close()`. Returns whether `records_per_client` was reached.
    pub(super) fn note_client_closed(&mut self) -> bool {
        let is_spent = self.is_client_spent();
        if let Some(churn) = self.churn.as_mut().filter(|_| is_spent) {
            churn.records = 0;
            churn.is_closed = true;
        }
        is_spent
    }

    /// Whether the next record needs a new client. Clears the flag.
    pub(super) fn take_new_client(&mut self) -> bool {
        self.churn
            .as_mut()
            .is_some_and(|it| std::mem::take(&mut it.is_closed))
    }
}

fn record_bytes(load: &LoadConfig) -> u64 {
    fn mean(lengths: impl ExactSizeIterator<Item = usize>) -> u64 {
        let count = lengths.len().max(1);
        (lengths.sum::<usize>() / count) as u64
    }
    let key = mean(load.keys.keys.iter().take(KEYS_MEASURED).map(Vec::len));
    key + match &load.values {
        ValueConfig::Null => 0,
        ValueConfig::Fixed(bytes) => u64::from(*bytes),
        ValueConfig::Uniform(least, most) => u64::from(least.midpoint(*most)),
        ValueConfig::Sample(values) => mean(values.iter().map(|value| value.len())),
    }
}
