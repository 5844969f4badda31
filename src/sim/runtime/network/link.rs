//! One simulated network link, and its effect on an arriving message: a cut, firewall or middlebox
//! may hold it with its connection, or drop it.

use std::cmp::Ordering;

use super::{Direction, Socket};
use crate::sim::config::{LinkConfig, Peer};
use crate::sim::runtime::event::Message;
use crate::sim::time::{SimSpan, SimTime};

/// TCP's first retransmission timeout on a data-centre network (Linux `TCP_RTO_MIN`).
pub(super) const RETRANSMISSION: SimSpan = SimSpan::from_millis(200);
/// TCP's longest time between two retransmissions (Linux `TCP_RTO_MAX`).
const RETRANSMISSION_MAX: SimSpan = SimSpan::from_seconds(120);
/// How long Linux retransmits the data of a closed socket: 8 retries, 200 ms × (2⁹ − 1).
const ORPHAN_LIFETIME: SimSpan = SimSpan::from_millis(102_200);

/// The first cache line holds all that a message on a healthy link reads.
#[derive(Clone, Debug)]
#[repr(C, align(64))]
pub(super) struct Link {
    pub(super) now: LinkConfig,
    pub(super) passing: Passing,
    flags: Flags,
    /// By client lane: the latest connection, and when its last message passed.
    activity: [Activity; 2],
    /// The host at each end, by the [`Direction`] in which it sends.
    pub(super) hosts: [u32; 2],
    stalls: Vec<Stall>,
    /// After how long without traffic a middlebox forgets a connection.
    idle_timeout: Option<SimSpan>,
    pub(super) ends: (Peer, Peer),
    pub(super) configured: LinkConfig,
    pub(super) configured_idle_timeout: Option<SimSpan>,
    /// When it last stopped passing everything.
    pub(super) stopped: SimTime,
    /// Orders links and names their random streams. Unlike the index, it does not depend on whether
    /// added producers or added consumers were reserved first.
    pub(super) number: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Passing {
    Open,
    Cut,
    Refusing,
}

/// Summaries of the fields beyond the first cache line.
#[derive(Clone, Copy, Debug)]
struct Flags {
    has_client: bool,
    has_stalls_or_middlebox: bool,
}

#[derive(Clone, Copy, Debug)]
struct Activity {
    generation: u32,
    /// [`SimTime::NEVER`] once the middlebox has forgotten the connection.
    last: SimTime,
}

/// The outcome for a message that is due to arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Arrival {
    Passes,
    /// It waits in a [`Stall`].
    Held,
    /// The link refuses connections.
    Refused,
    /// A middlebox has forgotten its connection, which had been idle this long; `None` for all
    /// messages after the first.
    Dropped(Option<SimSpan>),
}

/// One direction of one connection that makes no progress, with everything sent on it since.
#[derive(Clone, Debug)]
pub(crate) struct Stall {
    pub(crate) socket: Socket,
    pub(crate) direction: Direction,
    /// When the first message should have arrived.
    due: SimTime,
    /// When all of them arrive; unknown while the link is cut.
    pub until: Option<SimTime>,
    pub messages: Vec<Message>,
    /// Whether the sender closed the connection, and its kernel gave up before the link healed.
    pub(crate) is_abandoned: bool,
}

impl Stall {
    fn has_close(&self) -> bool {
        let is_close = |it: &Message| matches!(it, Message::Closed(_) | Message::ConsumerClosed(_));
        self.messages.iter().any(is_close)
    }
}

impl Link {
    pub(super) fn new(
        number: u32,
        ends: (Peer, Peer),
        hosts: [u32; 2],
        config: LinkConfig,
    ) -> Self {
        Self {
            now: config,
            passing: Passing::Open,
            hosts,
            stalls: Vec::new(),
            idle_timeout: None,
            flags: Flags {
                has_client: matches!(ends.0, Peer::Producer(_) | Peer::Member(..)),
                has_stalls_or_middlebox: false,
            },
            activity: [Activity {
                generation: 0,
                last: SimTime::NEVER,
            }; 2],
            ends,
            configured: config,
            configured_idle_timeout: None,
            stopped: SimTime::ZERO,
            number,
        }
    }

    #[inline]
    pub(super) fn has_client(&self) -> bool {
        self.flags.has_client
    }

    pub(super) fn idle_timeout(&self) -> Option<SimSpan> {
        self.idle_timeout
    }

    pub(super) fn set_idle_timeout(&mut self, timeout: Option<SimSpan>) {
        self.idle_timeout = timeout;
        self.update_flags();
    }

    fn update_flags(&mut self) {
        self.flags.has_stalls_or_middlebox = !self.stalls.is_empty() || self.idle_timeout.is_some();
    }

    #[inline]
    pub(super) fn arrive(
        &mut self,
        (socket, direction): (Socket, Direction),
        now: SimTime,
        message: Message,
    ) -> Arrival {
        if self.passing != Passing::Open || self.flags.has_stalls_or_middlebox {
            self.meet_obstacles((socket, direction), now, message)
        } else if self.has_client() {
            self.pass_middlebox(socket, now, None)
        } else {
            Arrival::Passes
        }
    }

    #[inline(never)]
    fn meet_obstacles(
        &mut self,
        (socket, direction): (Socket, Direction),
        now: SimTime,
        message: Message,
    ) -> Arrival {
        if self.passing == Passing::Refusing {
            // Only refusals, resets and connect timeouts pass.
            return match message {
                Message::Refused(_)
                | Message::SynTimeout(_)
                | Message::Reset(_)
                | Message::Refusal(_)
                | Message::ConsumerReset(_) => Arrival::Passes,
                _ => Arrival::Refused,
            };
        }
        let mut stalls = self.stalls.iter_mut();
        if let Some(stall) =
            stalls.find(|stall| (stall.socket, stall.direction) == (socket, direction))
        {
            stall.messages.push(message);
            Arrival::Held
        } else if self.passing == Passing::Cut {
            self.stall((socket, direction), (now, None), message);
            Arrival::Held
        } else if self.has_client() {
            self.pass_middlebox(socket, now, self.idle_timeout)
        } else {
            Arrival::Passes
        }
    }

    #[inline]
    fn pass_middlebox(
        &mut self,
        socket: Socket,
        now: SimTime,
        timeout: Option<SimSpan>,
    ) -> Arrival {
        let Activity { generation, last } = &mut self.activity[socket.lane as usize];
        match socket.generation.cmp(generation) {
            Ordering::Less => return Arrival::Passes,
            Ordering::Greater => *generation = socket.generation,
            Ordering::Equal if *last == SimTime::NEVER => return Arrival::Dropped(None),
            Ordering::Equal if timeout.is_some_and(|it| it < now.since(*last)) => {
                let last = std::mem::replace(last, SimTime::NEVER);
                return Arrival::Dropped(Some(now.since(last)));
            }
            Ordering::Equal => {}
        }
        *last = now;
        Arrival::Passes
    }

    pub(super) fn stall(
        &mut self,
        (socket, direction): (Socket, Direction),
        (due, until): (SimTime, Option<SimTime>),
        message: Message,
    ) {
        self.stalls.push(Stall {
            socket,
            direction,
            due,
            until,
            messages: vec![message],
            is_abandoned: false,
        });
        self.update_flags();
    }

    /// A cut has ended. Each connection resumes at its own next retransmission, or meets the
    /// refusal at once. Returns the direction and time of each.
    pub(super) fn end_cut(&mut self, now: SimTime) -> Vec<(Direction, SimTime)> {
        let waiting = self.stalls.iter_mut().filter(|stall| stall.until.is_none());
        let resume = |stall: &mut Stall| {
            let resent = resent(stall.due, now);
            stall.is_abandoned = resent.since(stall.due) > ORPHAN_LIFETIME && stall.has_close();
            let until = match self.passing {
                Passing::Refusing => now,
                Passing::Open | Passing::Cut => resent + self.now.latency,
            };
            stall.until = Some(until);
            (stall.direction, until)
        };
        waiting.map(resume).collect()
    }

    /// Whether a connection that is still open has messages that TCP has yet to retransmit.
    pub(super) fn awaits_retransmission(&self) -> bool {
        let is_closed = |socket| {
            self.stalls
                .iter()
                .any(|it| it.socket == socket && it.has_close())
        };
        self.stalls.iter().any(|it| !is_closed(it.socket))
    }

    /// Removes a stall that is over.
    pub(super) fn take_stall(&mut self, now: SimTime) -> Option<Stall> {
        let index = self
            .stalls
            .iter()
            .position(|stall| stall.until == Some(now))?;
        let stall = self.stalls.remove(index);
        self.update_flags();
        Some(stall)
    }
}

/// TCP's first retransmission at or after `healed` of a message that was due at `due`.
pub(super) fn resent(due: SimTime, healed: SimTime) -> SimTime {
    let mut at = due;
    let mut timeout = RETRANSMISSION;
    while at < healed {
        at += timeout;
        timeout = timeout.times(2).min(RETRANSMISSION_MAX);
    }
    at
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_resent_message_comes_at_the_next_doubling_of_the_timeout() {
        let at = |healed_ms| resent(SimTime::ZERO, SimTime::from_millis(healed_ms)).as_millis();
        assert_eq!([at(0), at(1), at(201), at(601)], [0, 200, 600, 1400]);
    }
}
