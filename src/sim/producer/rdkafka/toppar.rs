//! librdkafka's per-partition message queue (a "toppar"), in `produce()` order, and the rule for
//! when a new message wakes the broker thread.
//!
//! Retried messages are older than unsent ones, so the queue is the retries, by ordinal, and then
//! the fresh messages.

use std::collections::VecDeque;

use crate::kafka::size::varint_len;
use crate::sim::ids::{BrokerIndex, PartitionIndex, TopicIndex};
use crate::sim::time::SimTime;

/// A queued or in-flight message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Message {
    /// When `produce()` took it.
    pub(crate) enqueued: SimTime,
    /// When `produce()` was first called with it. It is earlier if the queue was full.
    pub(crate) called: SimTime,
    /// Bytes of its key.
    pub key: u32,
    /// Bytes of its value: what the queue's limit counts.
    pub value: u32,
}

impl Message {
    /// Key and value: what thresholds and `txmsg_bytes` count.
    pub const fn bytes(&self) -> u64 {
        self.key as u64 + self.value as u64
    }

    /// Key, value and headers as a record has them.
    pub(crate) const fn payload(&self) -> u32 {
        let key = self.key.saturating_add(varint_len(self.key as i32));
        let value = self.value.saturating_add(varint_len(self.value as i32));
        key.saturating_add(value).saturating_add(1)
    }
}

/// Whether a retried message may already be in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Persisted {
    /// It is not (`RD_KAFKA_MSG_STATUS_NOT_PERSISTED`).
    No,
    /// It may be (`RD_KAFKA_MSG_STATUS_POSSIBLY_PERSISTED`).
    Possibly,
}

/// A message requeued for a retry.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Returned {
    /// Its number in the partition.
    pub ordinal: u64,
    /// The message.
    pub message: Message,
    /// Retries so far that count against `retries`.
    pub retries: u32,
    /// The end of its retry backoff.
    pub(crate) not_before: SimTime,
    /// Whether it may already be in the log.
    pub(crate) persisted: Persisted,
    /// The ordinal of its batch's last message, so that idempotence can rebuild the same batch.
    pub(crate) batch_last: u64,
}

/// How many messages, and their bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Messages.
    pub messages: u64,
    /// Bytes of keys and values.
    pub bytes: u64,
}

impl Tally {
    fn add(&mut self, message: &Message) {
        self.messages += 1;
        self.bytes += message.bytes();
    }

    fn remove(&mut self, message: &Message) {
        self.messages -= 1;
        self.bytes -= message.bytes();
    }
}

/// The conditions, any one of which makes a new message wake the broker thread.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WakeRule {
    /// The message arrives at or after this time.
    pub at: SimTime,
    /// Whether the first message since the thread's last visit wakes it.
    pub first: OnFirstMessage,
    /// This many messages have arrived since the last visit.
    pub messages: u64,
    /// More than this many bytes have arrived since the last visit.
    pub bytes: u64,
    /// Whether the thread was woken already.
    pub(crate) signal: Signal,
}

/// Whether the first new message wakes the broker thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnFirstMessage {
    /// It does, because the queue was empty.
    Wakes,
    /// It does not, because the thread already has older messages.
    Waits,
}

/// Whether a thread was woken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// Not since its last visit.
    Off,
    /// It was woken since its last visit, or needs no wake-up.
    On,
}

/// Sequences of an idempotent producer in one partition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sequences {
    /// Producer id and epoch in use.
    pub producer_id: (i64, i16),
    /// The ordinal of the message with sequence 0.
    pub(crate) base: u64,
    /// The sequence that is to be acknowledged next.
    pub(crate) next_ack: i32,
    /// The sequence for which the next error is expected.
    pub(crate) next_err: i32,
    /// The ordinal of the last acknowledged message.
    pub acked: Option<u64>,
    /// Whether sending is paused until nothing is in flight.
    pub(crate) drain: Drain,
}

/// Whether a partition waits for its in-flight messages before sending more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Drain {
    /// It sends normally.
    No,
    /// It sends nothing until none is in flight.
    Until,
}

/// One partition.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(crate) struct Toppar {
    /// Number of the next message.
    pub(crate) next_ordinal: u64,
    /// The partition that the messages are for.
    pub partition: PartitionIndex,
    /// Its topic.
    pub topic: TopicIndex,
    /// Its number in the topic.
    pub number: u32,
    /// The leader's epoch, as the client knows it.
    pub leader_epoch: u32,
    /// The broker whose thread serves it; `None` without a leader.
    pub thread: Option<BrokerIndex>,
    /// Whether it is in the client's set of active partitions.
    pub(crate) is_active: bool,
    /// Messages awaiting a retry, by ordinal.
    pub returned: VecDeque<Returned>,
    /// Messages that were never sent.
    pub(crate) fresh: VecDeque<Message>,
    /// The total of `returned` and `fresh`.
    pub(crate) queued: Tally,
    /// Messages added since the thread last moved `msgq` to its `xmitq`.
    pub(crate) arrived: Tally,
    /// Messages in requests that are queued or await a response.
    pub in_flight: u64,
    /// When the next message wakes the thread.
    pub(crate) wake: WakeRule,
    /// The idempotent producer's sequence state.
    pub sequences: Sequences,
    /// `msgs`, `txmsgs`, `txbytes`.
    pub totals: (u64, u64, u64),
}

impl Toppar {
    /// A partition that nothing was produced to; its first message gets this number.
    pub fn new(partition: PartitionIndex, topic: TopicIndex, number: u32, first: u64) -> Self {
        Self {
            partition,
            topic,
            number,
            leader_epoch: 0,
            thread: None,
            is_active: false,
            returned: VecDeque::new(),
            fresh: VecDeque::new(),
            next_ordinal: first,
            queued: Tally::default(),
            arrived: Tally::default(),
            in_flight: 0,
            wake: WakeRule {
                at: SimTime::NEVER,
                first: OnFirstMessage::Wakes,
                messages: u64::MAX,
                bytes: u64::MAX,
                signal: Signal::Off,
            },
            sequences: Sequences {
                producer_id: (-1, -1),
                base: 0,
                next_ack: 0,
                next_err: 0,
                acked: None,
                drain: Drain::No,
            },
            totals: (0, 0, 0),
        }
    }

    /// Enqueues a message. Returns whether it wakes the broker thread.
    #[inline]
    pub fn push(&mut self, message: Message) -> Signal {
        self.fresh.push_back(message);
        self.next_ordinal += 1;
        self.queued.add(&message);
        self.arrived.add(&message);
        self.totals.0 += 1;
        let wake = &mut self.wake;
        let is_first = self.arrived.messages == 1 && wake.first == OnFirstMessage::Wakes;
        let wakes = wake.signal == Signal::Off
            && self.thread.is_some()
            && (is_first
                || message.enqueued >= wake.at
                || self.arrived.messages >= wake.messages
                || self.arrived.bytes > wake.bytes);
        if !wakes {
            return Signal::Off;
        }
        wake.signal = Signal::On;
        Signal::On
    }

    /// Number of the first fresh message.
    pub(crate) fn first_fresh(&self) -> u64 {
        self.next_ordinal - self.fresh.len() as u64
    }

    /// The oldest queued message, and the end of its retry backoff.
    pub(crate) fn head(&self) -> Option<(Message, SimTime)> {
        match self.returned.front() {
            Some(returned) => Some((returned.message, returned.not_before)),
            None => self.fresh.front().map(|fresh| (*fresh, SimTime::ZERO)),
        }
    }

    /// Removes the first message that awaits a retry.
    pub(crate) fn pop_returned(&mut self) -> Option<Returned> {
        let returned = self.returned.pop_front()?;
        self.queued.remove(&returned.message);
        Some(returned)
    }

    /// Takes the first fresh message, with its number.
    pub(crate) fn pop_fresh(&mut self) -> Option<(u64, Message)> {
        let ordinal = self.first_fresh();
        let message = self.fresh.pop_front()?;
        self.queued.remove(&message);
        Some((ordinal, message))
    }

    /// Removes the first message, with its ordinal. Retries come before fresh messages.
    pub(super) fn pop(&mut self) -> Option<(u64, Message)> {
        let returned = self.pop_returned().map(|it| (it.ordinal, it.message));
        returned.or_else(|| self.pop_fresh())
    }

    /// Moves `msgq` to the thread's `xmitq`, which here only resets `arrived`.
    pub(crate) fn take_over(&mut self) {
        self.arrived = Tally::default();
    }

    /// Requeues messages in ordinal order.
    pub(crate) fn put_back(&mut self, messages: &[Returned]) {
        // In reverse order, every message is inserted at the same index.
        for returned in messages.iter().rev() {
            self.queued.add(&returned.message);
            let at = self
                .returned
                .partition_point(|other| other.ordinal < returned.ordinal);
            self.returned.insert(at, *returned);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn toppar() -> Toppar {
        let mut toppar = Toppar::new(PartitionIndex::of_first_topic(0), TopicIndex(0), 0, 0);
        toppar.thread = Some(BrokerIndex(0));
        toppar
    }

    fn message(millis: u64) -> Message {
        Message {
            enqueued: SimTime::from_millis(millis),
            called: SimTime::from_millis(millis),
            key: 5,
            value: 10,
        }
    }

    #[test]
    fn only_the_first_message_wakes_a_thread_that_waits_for_one() {
        let mut toppar = toppar();
        assert_eq!(toppar.push(message(1)), Signal::On);
        assert_eq!(toppar.push(message(2)), Signal::Off);
        assert_eq!(
            toppar.queued,
            Tally {
                messages: 2,
                bytes: 30
            }
        );
    }

    #[test]
    fn a_full_batch_wakes_a_thread_that_waits_for_the_linger() {
        let mut toppar = toppar();
        toppar.wake.first = OnFirstMessage::Waits;
        toppar.wake.messages = 3;
        toppar.wake.bytes = 1_000;
        toppar.wake.at = SimTime::from_millis(100);
        let signals = [1, 2, 3].map(|millis| toppar.push(message(millis)));
        assert_eq!(signals, [Signal::Off, Signal::Off, Signal::On]);
    }

    #[test]
    fn retried_messages_are_queued_in_order_ahead_of_unsent_ones() {
        let mut toppar = toppar();
        for millis in 0..4 {
            toppar.push(message(millis));
        }
        let sent: Vec<_> = (0..3).filter_map(|_| toppar.pop_fresh()).collect();
        let returned = |&(ordinal, message): &(u64, Message)| Returned {
            ordinal,
            message,
            retries: 1,
            not_before: SimTime::ZERO,
            persisted: Persisted::No,
            batch_last: ordinal,
        };
        toppar.put_back(&[returned(&sent[2])]);
        toppar.put_back(&[returned(&sent[0]), returned(&sent[1])]);
        let order: Vec<_> = toppar.returned.iter().map(|other| other.ordinal).collect();
        assert_eq!((order, toppar.first_fresh()), (vec![0, 1, 2], 3));
    }
}
