//! A broker's ends of client connections.
//!
//! Each connection is its own object, so an old one stays open beside its successor until the
//! client's close arrives. It has one request in progress; later ones wait in the socket buffer
//! (`KafkaChannel` muting).

use std::collections::VecDeque;

use smallvec::SmallVec;

use crate::sim::cache::prefetch_at;
use crate::sim::protocol::consumer::ConnectionId;
use crate::sim::runtime::event::Channel;
use crate::sim::time::{SimSpan, SimTime};

/// Identifies one connection.
pub(crate) trait Key: Copy + PartialEq {
    /// The index of the producer or consumer.
    fn client(self) -> usize;
    /// Whether the client opened `self` to replace `other`.
    fn replaces(self, other: Self) -> bool;
}

/// The open connections of all producers or all consumers, whose requests are `R`.
#[derive(Clone, Debug)]
pub(crate) struct Sockets<K, R> {
    by_client: Vec<SmallVec<[Socket<K, R>; 1]>>,
}

#[derive(Clone, Debug)]
pub(crate) struct Socket<K, R> {
    pub key: K,
    pub(crate) pending: VecDeque<R>,
    is_muted: bool,
    /// Whether its responses are dropped (`responses swallow`).
    pub(crate) swallows: bool,
    peer: PeerState,
    pub(crate) last_used: SimTime,
    /// Bytes of `acks=0` requests read since the last TCP window update.
    pub(crate) unreported: u32,
    /// A consumer's fetch session.
    pub session: Option<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PeerState {
    Open,
    /// The client has closed its end. Earlier requests can still be read.
    Closed,
    /// A response to the closed socket provoked a reset, which arrives at this time.
    Resets(SimTime),
}

/// The outcome of writing a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Write {
    Sent,
    /// The client never receives it, but the broker keeps reading.
    Lost,
    /// The write failed, so the broker closes the connection.
    Failed,
}

impl Key for Channel {
    fn client(self) -> usize {
        self.producer.index()
    }

    fn replaces(self, other: Self) -> bool {
        self.slot == other.slot && self.generation > other.generation
    }
}

impl Key for ConnectionId {
    fn client(self) -> usize {
        self.consumer.index()
    }

    fn replaces(self, other: Self) -> bool {
        self.lane() == other.lane() && self.generation > other.generation
    }
}

impl<K, R> Default for Sockets<K, R> {
    fn default() -> Self {
        Self {
            by_client: Vec::new(),
        }
    }
}

impl<K: Key, R> Sockets<K, R> {
    pub fn open(&mut self, key: K, now: SimTime) {
        if self.by_client.len() <= key.client() {
            self.by_client.resize_with(key.client() + 1, SmallVec::new);
        }
        self.by_client[key.client()].push(Socket {
            key,
            pending: VecDeque::new(),
            is_muted: false,
            swallows: false,
            peer: PeerState::Open,
            last_used: now,
            unreported: 0,
            session: None,
        });
    }

    #[inline]
    pub(crate) fn prefetch(&self, key: K) {
        prefetch_at(&self.by_client, key.client());
        prefetch_at(&self.by_client, key.client() + 1);
    }

    pub fn get(&self, key: K) -> Option<&Socket<K, R>> {
        let mut sockets = self.by_client.get(key.client())?.iter();
        sockets.find(|socket| socket.key == key)
    }

    #[inline]
    pub fn get_mut(&mut self, key: K) -> Option<&mut Socket<K, R>> {
        let mut sockets = self.by_client.get_mut(key.client())?.iter_mut();
        sockets.find(|socket| socket.key == key)
    }

    pub(crate) fn of(&self, client: usize) -> impl Iterator<Item = &Socket<K, R>> {
        self.by_client.get(client).into_iter().flatten()
    }

    /// Whether the client has opened another connection in place of this one.
    #[inline]
    pub(crate) fn is_replaced(&self, key: K) -> bool {
        self.of(key.client()).any(|socket| socket.key.replaces(key))
    }

    /// Closes one connection, and returns its unread requests.
    pub fn close(&mut self, key: K) -> VecDeque<R> {
        let Some(sockets) = self.by_client.get_mut(key.client()) else {
            return VecDeque::new();
        };
        let index = sockets.iter().position(|socket| socket.key == key);
        index
            .map(|index| sockets.remove(index).pending)
            .unwrap_or_default()
    }

    /// Closes the connections that match, and returns them.
    pub(crate) fn close_all(
        &mut self,
        matches: impl Fn(&Socket<K, R>) -> bool,
    ) -> Vec<Socket<K, R>> {
        let mut closed = Vec::new();
        for sockets in &mut self.by_client {
            while let Some(index) = sockets.iter().position(&matches) {
                closed.push(sockets.remove(index));
            }
        }
        closed
    }

    /// Handles the client's close, which the broker notices after reading all earlier requests.
    pub(crate) fn on_closed(&mut self, key: K) {
        match self.get_mut(key) {
            Some(socket) if socket.is_muted => socket.peer = PeerState::Closed,
            _ => drop(self.close(key)),
        }
    }

    /// Ends the request in progress, and returns the next one to handle.
    pub(crate) fn read_next(&mut self, key: K, now: SimTime) -> Option<R> {
        let socket = self.get_mut(key)?;
        let next = socket.pending.pop_front();
        socket.is_muted = next.is_some();
        socket.last_used = now;
        if next.is_none() && socket.peer != PeerState::Open {
            self.close(key);
        }
        next
    }

    /// Since when the least recently used idle connection has been idle.
    pub(crate) fn idle_since(&self) -> Option<SimTime> {
        self.by_client
            .iter()
            .flatten()
            .filter_map(Socket::idle_since)
            .min()
    }
}

impl<K, R> Socket<K, R> {
    /// Queues an arriving request, or returns it if it can be handled now.
    #[inline]
    pub(crate) fn receive(&mut self, request: R) -> Option<R> {
        if std::mem::replace(&mut self.is_muted, true) {
            self.pending.push_back(request);
            return None;
        }
        Some(request)
    }

    /// Writes a response, over a link with this round-trip time.
    pub fn write(&mut self, now: SimTime, round_trip: SimSpan) -> Write {
        match self.peer {
            PeerState::Open if self.swallows => Write::Lost,
            PeerState::Open => Write::Sent,
            PeerState::Closed => {
                self.peer = PeerState::Resets(now + round_trip);
                Write::Lost
            }
            PeerState::Resets(at) if now < at => Write::Lost,
            PeerState::Resets(_) => Write::Failed,
        }
    }

    pub(crate) fn idle_since(&self) -> Option<SimTime> {
        (!self.is_muted).then_some(self.last_used)
    }
}
