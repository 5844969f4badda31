//! The server of `kdrill serve`: speaks Kafka's wire protocol to real clients on behalf of the
//! simulated brokers.
//!
//! A thread reads and writes the sockets. The owner of the [`Session`] calls [`Server::serve_for`],
//! which advances the run with the wall clock, turns each frame into a request to the engine, and
//! writes the response once the engine has delivered it.
//!
//! A frame holds part of its connection's buffer until its response is written, which is how a
//! stalled broker stops reading.

#![expect(clippy::disallowed_methods, reason = "real clients live in real time")]
#![expect(
    clippy::needless_pass_by_value,
    reason = "all handlers own their request"
)]

mod acls;
mod admin;
mod alter_configs;
mod apis;
mod batch;
mod configs;
mod contents;
mod context;
mod decode;
mod fetch;
mod group_admin;
mod groups;
mod metadata;
mod offsets;
mod partition_admin;
mod produce;
mod records;
mod sockets;
mod store;
mod telemetry;
#[cfg(test)]
mod tests;
pub(crate) mod traffic;
mod transactions;
mod unsupported;
mod validation;

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::time::{Duration, Instant};

use crate::insight::observation::real_clients::{TimelineStart, Usage};
use crate::session::Session;
use crate::sim::external::{
    Channel, ConsumerRequest, ExternalEvent, ExternalRequest, Request, RequestId, TxnAsk,
};
use crate::sim::ids::BrokerIndex;
use crate::sim::time::{SimSpan, SimTime};

use apis::Accepted;
use context::{Context, Shared};
use sockets::{Frame, Inbound, Sockets, Writer};
use traffic::{Traffic, Trigger};

#[cfg(any(test, fuzzing))]
pub(crate) use apis::check_frame;
pub(crate) use context::Note;
pub(crate) use sockets::Listen;

/// The most engine events between two polls of the sockets.
const EVENTS_PER_STEP: u64 = 20_000;
/// The most frames handled between two steps of the engine.
const FRAMES_PER_STEP: usize = 64;
/// The shortest sleep, so that busy simulated clients do not keep a core spinning.
const SLEEP_MIN: Duration = Duration::from_micros(50);
/// The length and number of the steps in which sockets are drained after the application exits.
const DRAIN_STEP: Duration = Duration::from_millis(20);
const DRAIN_STEPS: u32 = 25;

/// Serves real clients for one frame of the dashboard, and returns a note to show.
pub(crate) type ServeFrame<'a> = &'a mut dyn FnMut(&mut Session, Duration) -> Option<Note>;

/// The brokers' listeners and the connections of real clients.
pub(crate) struct Server {
    sockets: Sockets,
    shared: Shared,
    /// By the connection number that [`Sockets`] assigned.
    connections: BTreeMap<u64, Connection>,
    /// Connection numbers, by the generation of their channel.
    numbers: BTreeMap<u32, u64>,
    /// A wall-clock time and its simulated time, which anchor the two clocks.
    clock: (Instant, SimTime),
}

struct Connection {
    channel: Channel,
    broker: BrokerIndex,
    writer: Writer,
    /// In the order of their requests, which is also that of the responses.
    pending: VecDeque<Pending>,
}

struct Pending {
    /// Its requests in the engine, each with its response once that has come.
    parts: Vec<(RequestId, Option<Request>)>,
    accepted: Accepted,
    /// Holds its share of the socket buffer.
    frame: Frame,
}

impl Server {
    /// Opens one port for each broker of a session that has real clients.
    pub(crate) fn bind(
        session: &mut Session,
        listen: &Listen,
        stored_max: u64,
    ) -> io::Result<Self> {
        let simulation = session.simulation();
        let brokers = simulation.config().broker_indices();
        let windows: Vec<_> = brokers.map(|it| simulation.receive_window(it)).collect();
        let sockets = Sockets::bind(listen, &windows)?;
        let shared = Shared::new(
            &listen.advertised,
            sockets.ports(),
            stored_max,
            session.now(),
        );
        session.listen_at(shared.bootstrap());
        Ok(Self {
            shared,
            sockets,
            connections: BTreeMap::new(),
            numbers: BTreeMap::new(),
            clock: (Instant::now(), session.now()),
        })
    }

    /// The value of `bootstrap.servers`.
    pub(crate) fn bootstrap(&self) -> String {
        self.shared.bootstrap()
    }

    /// Records the clients' traffic from now on. Only `trigger` starts the timeline, if given.
    pub(crate) fn observe(&mut self, session: &mut Session, trigger: Option<Trigger>) {
        if trigger.is_some() {
            session.set_timeline_start(TimelineStart::OnRequest);
        }
        self.shared.traffic = Some(Traffic::new(trigger));
    }

    /// What has been recorded since [`Server::observe`].
    pub(crate) fn take_traffic(&mut self) -> Traffic {
        self.shared.traffic.take().unwrap_or_default()
    }

    /// The notes since the last call, without repetitions.
    pub(crate) fn take_notes(&mut self) -> &[Note] {
        self.shared.take_notes()
    }

    /// Serves requests for this much real time, or until the run ends.
    pub(crate) fn serve_for(&mut self, session: &mut Session, span: Duration) {
        let until = Instant::now() + span;
        loop {
            self.catch_up(session);
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() || session.is_at_end() {
                return;
            }
            let is_awaited = self.connections.values().any(|it| !it.pending.is_empty());
            let next = session.next_at().since(self.now()).as_nanos();
            let next = Duration::from_nanos(next).max(SLEEP_MIN);
            let wait = if is_awaited { next.min(left) } else { left };
            let Some(first) = self.sockets.next(wait) else {
                continue;
            };
            self.catch_up(session);
            self.receive(session, first);
            for _ in 1..FRAMES_PER_STEP {
                let Some(inbound) = self.sockets.next(Duration::ZERO) else {
                    break;
                };
                self.receive(session, inbound);
            }
        }
    }

    /// [`Server::serve_for`], which also returns the latest new problem.
    pub(crate) fn serve_frame(&mut self, session: &mut Session, span: Duration) -> Option<Note> {
        self.serve_for(session, span);
        self.take_notes()
            .iter()
            .rfind(|note| note.is_problem)
            .cloned()
    }

    /// After the application has exited, drains its sockets and closes its connections. Returns
    /// whether any was still open.
    pub(crate) fn disconnect(&mut self, session: &mut Session) -> bool {
        for _ in 0..DRAIN_STEPS {
            self.serve_for(session, DRAIN_STEP);
            if self.connections.is_empty() {
                return false;
            }
        }
        while let Some(&number) = self.connections.keys().next() {
            self.close(session, number, None);
        }
        true
    }

    /// Ends the run, compares the records of its clients, and decides the expectations.
    pub(crate) fn finish(&self, session: &mut Session) {
        session.end_live();
        let contents = contents::compare(session, &self.shared, !self.connections.is_empty());
        if let Some(real) = session.real_clients_mut() {
            real.contents = Some(contents);
        }
        session.finish();
    }

    /// The simulated time that the wall clock has reached.
    fn now(&self) -> SimTime {
        self.clock.1 + SimSpan::from_nanos(self.clock.0.elapsed().as_nanos() as u64)
    }

    fn catch_up(&mut self, session: &mut Session) {
        // A tool at the prompt can take the run ahead of the clock.
        if self.now() < session.now() {
            self.clock = (Instant::now(), session.now());
        }
        let _reached = session.advance_live(self.now(), EVENTS_PER_STEP);
        for event in session.live().take_external_events() {
            match event {
                ExternalEvent::Response(id, request) => self.on_response(session, id, *request),
                ExternalEvent::Closed(channel) => {
                    if let Some(number) = self.numbers.remove(&channel.generation) {
                        self.connections.remove(&number);
                        self.shared.store.close(number);
                    }
                }
            }
        }
        for broker in session.simulation().config().broker_indices() {
            let is_listening = session.simulation().is_listening(broker);
            self.sockets.set_listening(broker, is_listening);
        }
    }

    fn receive(&mut self, session: &mut Session, inbound: Inbound) {
        match inbound {
            Inbound::Opened(number, broker, writer) => {
                if let Some(channel) = session.live().open_connection(broker) {
                    let connection = Connection {
                        channel,
                        broker,
                        writer,
                        pending: VecDeque::new(),
                    };
                    self.numbers.insert(channel.generation, number);
                    self.connections.insert(number, connection);
                } else if let Some(real) = session.real_clients_mut() {
                    real.usage.was_refused = true;
                }
            }
            Inbound::Frame(number, frame) => {
                if let Err(problem) = self.on_frame(session, number, frame) {
                    self.close(session, number, Some(problem));
                }
            }
            Inbound::Closed(number, problem) => self.close(session, number, problem),
        }
    }

    fn on_frame(
        &mut self,
        session: &mut Session,
        number: u64,
        mut frame: Frame,
    ) -> Result<(), String> {
        let Some(connection) = self.connections.get_mut(&number) else {
            return Ok(());
        };
        let channel = connection.channel;
        let bytes = std::mem::take(&mut frame.bytes);
        let size = bytes.len() as u32 + 4;
        let mut context = Context::new(session, &mut self.shared, connection.broker, number);
        let (requests, accepted) = apis::accept(&mut context, bytes)?;
        let size = size.div_ceil(requests.len() as u32);
        let parts = requests.into_iter().map(|request| {
            if let Some(real) = session.real_clients_mut() {
                note_usage(&mut real.usage, &request, connection.broker);
            }
            if let Some(traffic) = &mut self.shared.traffic {
                traffic.note_request(&request, session.simulation());
            }
            (session.live().send_request(channel, request, size), None)
        });
        let parts = parts.collect();
        connection.pending.push_back(Pending {
            parts,
            accepted,
            frame,
        });
        Ok(())
    }

    fn on_response(&mut self, session: &mut Session, id: RequestId, request: Request) {
        let Some(&number) = self.numbers.get(&request.channel.generation) else {
            return;
        };
        let Some(connection) = self.connections.get_mut(&number) else {
            return;
        };
        if let Some(real) = session.real_clients_mut() {
            real.usage.was_throttled |= request.throttle_ms > 0;
        }
        let mut parts = connection.pending.iter_mut().flat_map(|it| &mut it.parts);
        if let Some((_, response)) = parts.find(|it| it.0 == id && it.1.is_none()) {
            *response = Some(request);
        }
        let is_complete = |it: &Pending| it.parts.iter().all(|it| it.1.is_some());
        while connection.pending.front().is_some_and(is_complete)
            && let Some(pending) = connection.pending.pop_front()
        {
            let mut context = Context::new(session, &mut self.shared, connection.broker, number);
            let requests = pending.parts.into_iter().filter_map(|it| it.1).collect();
            match pending.accepted.respond(&mut context, requests) {
                Ok(Some(bytes)) => connection.writer.write(pending.frame.with(bytes)),
                Ok(None) => {}
                Err(problem) => return self.close(session, number, Some(problem)),
            }
        }
    }

    fn close(&mut self, session: &mut Session, number: u64, problem: Option<String>) {
        if let Some(connection) = self.connections.remove(&number) {
            self.numbers.remove(&connection.channel.generation);
            session.live().close_connection(connection.channel);
            self.shared.store.close(number);
        }
        if let Some(problem) = problem {
            self.shared
                .note_problem(format!("closed a connection: {problem}"));
        }
    }
}

/// Records the partitions and broker that a request uses. Only leaders and coordinators count.
fn note_usage(usage: &mut Usage, request: &ExternalRequest, broker: BrokerIndex) {
    match request {
        ExternalRequest::Produce { parts, .. } => {
            usage.partitions.extend(parts.iter().map(|it| it.partition));
        }
        ExternalRequest::Consumer(ConsumerRequest::Fetch(fetch), _) => {
            usage
                .partitions
                .extend(fetch.parts.iter().map(|it| it.partition));
        }
        ExternalRequest::Other
        | ExternalRequest::Metadata(_)
        | ExternalRequest::InitProducerId
        | ExternalRequest::Transactional(TxnAsk::FindCoordinator(_), _) => return,
        ExternalRequest::Transactional(..) | ExternalRequest::Consumer(..) => {}
    }
    usage.brokers.insert(broker);
}
