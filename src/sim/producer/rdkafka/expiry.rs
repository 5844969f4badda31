//! librdkafka's timeouts for queued messages (`message.timeout.ms`), requests and connections.
//!
//! A broker thread scans for expired messages once a second and whenever it is interrupted, but not
//! while it sleeps through its reconnect backoff. Only the messages of a partition without a leader
//! time out exactly at their deadline.
//!
//! Source: `rd_kafka_broker_producer_serve`, `rd_kafka_broker_internal_serve`,
//! `rd_kafka_broker_timeout_scan`, `rd_kafka_broker_idle_check`, `rd_kafka_topic_scan_all`.

use std::collections::VecDeque;

use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::fact::Disconnect;
use crate::sim::ids::{BrokerIndex, TopicIndex};
use crate::sim::producer::connections::{InFlight, Slot};
use crate::sim::producer::rdkafka::idempotence::State;
use crate::sim::producer::rdkafka::partitioning::Unassigned;
use crate::sim::producer::rdkafka::retry::Lost;
use crate::sim::producer::rdkafka::serve::TryConnect;
use crate::sim::producer::rdkafka::toppar::Message;
use crate::sim::producer::rdkafka::transaction::Bump;
use crate::sim::producer::rdkafka::{Rdkafka, SCAN_INTERVAL, exception, next_tick};
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ConnectionState;

impl Rdkafka {
    /// When a message times out.
    pub(super) fn expires_at(&self, message: &Message) -> SimTime {
        let timeout = self.settings.message_timeout_ms;
        timeout.map_or(SimTime::NEVER, |ms| {
            message.enqueued + SimSpan::from_millis(ms)
        })
    }

    /// When a partition's oldest queued message times out.
    fn next_expiry(&self, toppar_index: u32) -> SimTime {
        let head = self.toppars[toppar_index as usize].head();
        head.map_or(SimTime::NEVER, |(head, _)| self.expires_at(&head))
    }

    /// Fails the messages of a partition that are too old, and returns their number.
    fn expire(&mut self, ctx: &mut Context<'_>, toppar_index: u32) -> usize {
        let mut gone = Vec::new();
        while self.next_expiry(toppar_index) <= ctx.now {
            gone.extend(self.toppars[toppar_index as usize].pop());
        }
        if !gone.is_empty() {
            self.fail(
                ctx,
                toppar_index,
                &gone,
                &exception(RdkafkaError::MsgTimedOut),
            );
        }
        gone.len()
    }

    /// A broker thread's scan. Messages that time out leave a gap in the sequence numbers, which
    /// ends the epoch and the transaction.
    pub(super) fn expire_messages(&mut self, ctx: &mut Context<'_>, broker: BrokerIndex) {
        for toppar_index in self.threads[broker.index()].active.rotated(0) {
            let count = self.expire(ctx, toppar_index);
            if count == 0 || !matches!(self.producer_ids.state, State::Assigned { .. }) {
                continue;
            }
            if self.transactions.is_none() {
                self.drain_and_bump(toppar_index);
                continue;
            }
            let toppar = &self.toppars[toppar_index as usize];
            let topic = &ctx.config.topics[toppar.topic.index()].name;
            let text = format!(
                "{count} message(s) timed out on {topic} [{}]",
                toppar.number
            );
            self.fail_transaction(ctx, (RdkafkaError::TimedOut, text), Bump::AfterAbort);
        }
    }

    /// The scan of the partitions without a leader; returns the next deadline. It bumps no epoch,
    /// so the next leader finds the gap.
    pub(super) fn expire_leaderless(&mut self, ctx: &mut Context<'_>) -> SimTime {
        let mut next = SimTime::NEVER;
        for toppar_index in self.active.rotated(0) {
            if self.toppars[toppar_index as usize].thread.is_none() {
                self.expire(ctx, toppar_index);
                next = next.min(self.next_expiry(toppar_index));
            }
        }
        next
    }

    /// The scan of the messages that wait for their topic's metadata.
    pub(super) fn expire_unpartitioned(&mut self, ctx: &mut Context<'_>, topic: TopicIndex) {
        let is_late = |it: &&Unassigned| self.expires_at(&it.message) <= ctx.now;
        let waiting = &self.topics[topic.index()].unassigned;
        let late = waiting.iter().take_while(is_late).count();
        if late > 0 {
            self.expire_unassigned(ctx, topic, late, exception(RdkafkaError::MsgTimedOut));
        }
    }

    /// When a thread next has to look for timeouts.
    pub(super) fn next_scan(&self, slot: Slot) -> SimTime {
        let thread = self.thread(slot);
        let connection = self.connections.get(slot);
        let has_messages = || self.settings.message_timeout_ms.is_some() && self.has_queued(slot);
        let is_idle = connection.in_flight.is_empty()
            && thread.outbufs.is_empty()
            && connection.state != ConnectionState::Connecting
            && !has_messages();
        let closes_at = self.connection_deadline(slot).0;
        if is_idle {
            return closes_at;
        }
        thread.scan_at.min(closes_at)
    }

    /// When a connection is closed for being idle or for an unfinished setup, and why.
    #[inline]
    fn connection_deadline(&self, slot: Slot) -> (SimTime, Disconnect) {
        let connection = self.connections.get(slot);
        match (connection.state, self.settings.connections.idle_max_ms) {
            (ConnectionState::Ready, Some(idle_ms)) => {
                let at_ms = connection.used_ms.saturating_add(idle_ms);
                (SimTime::from_millis(at_ms), Disconnect::Idle)
            }
            (ConnectionState::Connecting | ConnectionState::CheckingApiVersions, _)
                if !connection.handshake.is_renewal() =>
            {
                let setup = SimTime::from_millis(connection.setup_deadline_ms);
                match connection.in_flight.front() {
                    Some(sent) if sent.deadline < setup => {
                        (sent.deadline, Disconnect::RequestTimeout)
                    }
                    _ => (setup, Disconnect::SetupTimeout),
                }
            }
            _ => (SimTime::NEVER, Disconnect::Idle),
        }
    }

    /// Closes a connection at its deadline, and once a second fails the requests that are late.
    pub(super) fn time_out_requests(&mut self, ctx: &mut Context<'_>, slot: Slot) {
        let (closes_at, why) = self.connection_deadline(slot);
        if closes_at <= ctx.now {
            if why == Disconnect::RequestTimeout {
                self.fail_late_requests(ctx, slot, false);
            }
            return self.lose_connection(ctx, slot, why);
        }
        let thread = self.thread_mut(slot);
        if thread.scan_at > ctx.now {
            return;
        }
        thread.scan_at = next_tick(thread.scan_at, SCAN_INTERVAL, ctx.now);
        let is_waiting =
            thread.try_connect == TryConnect::Yes && thread.reconnect_at > Some(ctx.now);
        if is_waiting && self.connections.get(slot).state == ConnectionState::Disconnected {
            return;
        }
        self.thread_mut(slot).is_scan_due = true;

        // Nothing can follow a partly written request, whatever `socket.max.fails` allows.
        let partial = self.connections.unwritten(ctx, slot).next();
        let is_partial_late = partial.is_some_and(|it| it.deadline <= ctx.now);
        if is_partial_late {
            self.take_back_writes(ctx, slot);
        }
        let count = self.fail_late_requests(ctx, slot, is_partial_late);
        self.thread_mut(slot).timed_out += count;
        let fails_max = self.settings.connections.socket_fails_max;
        if is_partial_late || fails_max.is_some_and(|max| self.thread(slot).timed_out >= max) {
            self.lose_connection(ctx, slot, Disconnect::RequestTimeout);
        }
    }

    /// Times out overdue in-flight and unsent requests, and returns their number.
    fn fail_late_requests(&mut self, ctx: &mut Context<'_>, slot: Slot, has_partial: bool) -> u32 {
        let now = ctx.now;
        let is_late = |sent: &InFlight| sent.deadline <= now;
        let connection = self.connections.get_mut(slot);
        let late: Vec<InFlight> = connection
            .in_flight
            .iter()
            .copied()
            .filter(is_late)
            .collect();
        connection.in_flight.retain(|sent| !is_late(sent));
        let thread = self.thread_mut(slot);
        let outbufs = std::mem::take(&mut thread.outbufs);
        let (late_out, kept): (VecDeque<_>, VecDeque<_>) =
            outbufs.into_iter().partition(|out| out.deadline <= now);
        thread.outbufs = kept;
        let count = (late.len() + late_out.len()) as u32;
        if count == 0 {
            return 0;
        }
        self.is_main_due = true;
        self.log_timeouts(ctx, slot, &late, late_out.len(), has_partial);
        self.statistics_of(slot).request_timeouts += u64::from(count);
        for sent in late {
            self.give_up(ctx, (sent.request, sent.api), Lost::TimedOut);
        }
        for out in late_out {
            ctx.requests.release(out.request);
            self.give_up(ctx, (out.request, out.api), Lost::TimedOutQueue);
        }
        count
    }
}
