//! The control endpoint of a headless `kdrill serve`, through which a test runs commands, starts
//! the timeline, waits for the cluster to settle and gets the report.
//!
//! The HTTP server's threads check and parse each request. The thread that owns the session
//! carries it out between two steps of serving, which also go on while a request waits.

mod request;

use std::env;
use std::io;
use std::mem;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::Duration;

use super::checks;
use crate::app::refuse;
use crate::command::Kind;
use crate::insight::observation::real_clients::TimelineStart;
use crate::os::Exit;
use crate::report::serve::http::{self, Response, Status};
use crate::report::{Format, Report};
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::simulation::settling::Unsettled;
use crate::sim::time::{SimSpan, SimTime};
use crate::wire::Server;

use request::Action;

const URL_VARIABLE: &str = "KDRILL_CONTROL_URL";
pub(super) const TOKEN_VARIABLE: &str = "KDRILL_CONTROL_TOKEN";
/// The shortest token that a user may choose.
const TOKEN_CHARS_MIN: usize = 16;
/// The most requests that wait for the cluster to settle at one time.
const WAITING_MAX: usize = 16;
/// How long a response waits for `forceTerminateTransaction`, which gives up after 60 s.
const TERMINATION_TIMEOUT: SimSpan = SimSpan::from_seconds(30);

/// Listens until it is dropped.
pub(super) struct Control {
    /// This and `waiting` are dropped before `http`, which joins the threads that wait for them.
    requests: Receiver<(Action, Sender<Response>)>,
    waiting: Vec<(Response, Wait, Sender<Response>)>,
    http: http::Server,
    token: String,
}

/// What a response waits for. At the deadline, a timeout is sent instead.
enum Wait {
    Nothing,
    Settled(SimTime),
    /// `forceTerminateTransaction` has an epoch for each of these transactional ids.
    Terminated(SimTime, Vec<String>),
}

impl Control {
    /// A command gets a random token. Without a command there is an endpoint only if kdrill's own
    /// environment has a token.
    pub(super) fn open(has_command: bool) -> Result<Option<Self>, Exit> {
        let token = match env::var_os(TOKEN_VARIABLE) {
            _ if has_command => random_token(),
            None => return Ok(None),
            Some(token) => Ok(token.into_string().ok().filter(|it| is_token(it)).ok_or_else(|| {
                refuse(format!(
                    "error: {TOKEN_VARIABLE} must be at least {TOKEN_CHARS_MIN} ASCII characters, \
                     without spaces"
                ))
            })?),
        };
        token
            .and_then(Self::listen)
            .map(Some)
            .map_err(|error| refuse(format!("error: cannot open the control endpoint: {error}")))
    }

    fn listen(token: String) -> io::Result<Self> {
        let (sender, requests) = mpsc::channel();
        let expected = token.clone();
        let handler = move |request: &http::Request<'_>| {
            let action = match request::accept(request, &expected) {
                Ok(action) => action,
                Err(refusal) => return refusal,
            };
            let (reply, response) = mpsc::channel();
            let _sent = sender.send((action, reply));
            let ended = |_| Response::text(Status::Unavailable, "the run has ended");
            response.recv().unwrap_or_else(ended)
        };
        Ok(Self {
            requests,
            waiting: Vec::new(),
            http: http::Server::start((Ipv4Addr::LOCALHOST, 0).into(), Arc::new(handler))?,
            token,
        })
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}", self.http.address())
    }

    /// The variables that the command gets.
    pub(super) fn environment(&self) -> [(&'static str, String); 2] {
        [
            (URL_VARIABLE, self.url()),
            (TOKEN_VARIABLE, self.token.clone()),
        ]
    }

    /// Carries out the next request, and responds to those whose wait is over.
    pub(super) fn step(&mut self, session: &mut Session, server: &mut Server) {
        if let Ok((action, reply)) = self.requests.try_recv() {
            let (response, wait) = self.carry_out(action, session, server);
            self.waiting.push((response, wait, reply));
            // A fault closes its ports before the test learns that it has been applied.
            server.serve_for(session, Duration::ZERO);
        }
        for (response, wait, reply) in mem::take(&mut self.waiting) {
            let response = match wait.obstacle(session.simulation()) {
                None => response,
                Some((_, deadline)) if session.now() < deadline => {
                    self.waiting.push((response, wait, reply));
                    continue;
                }
                Some((unsettled, _)) => {
                    let reason = session.unsettled_reason(unsettled);
                    Response::text(Status::Timeout, format!("not settled: {reason}"))
                }
            };
            let _sent = reply.send(response);
        }
    }

    fn carry_out(
        &self,
        action: Action,
        session: &mut Session,
        server: &Server,
    ) -> (Response, Wait) {
        match action {
            Action::Command(text) => {
                let known = session.journal().len();
                let response = run_command(session, &text);
                let deadline = session.now() + TERMINATION_TIMEOUT;
                let ids = session.terminated_ids(known);
                (response, Wait::Terminated(deadline, ids))
            }
            Action::StartTimeline { after_records } => {
                (start(session, after_records), Wait::Nothing)
            }
            Action::Report => (report_so_far(session, server), Wait::Nothing),
            Action::Settle { .. } if self.waiting.len() >= WAITING_MAX => {
                let message = format!("{WAITING_MAX} requests are already waiting");
                (Response::text(Status::Unavailable, message), Wait::Nothing)
            }
            Action::Settle { timeout } => (
                Response::text(Status::Ok, "settled"),
                Wait::Settled(session.now() + timeout),
            ),
        }
    }
}

impl Wait {
    /// What it is still waiting for, and until when.
    fn obstacle(&self, simulation: &Simulation) -> Option<(Unsettled, SimTime)> {
        match self {
            Self::Nothing => None,
            Self::Settled(deadline) => Some((simulation.unsettled()?, *deadline)),
            Self::Terminated(deadline, ids) => {
                let is_own = |id: &str| ids.iter().any(|own| own == id);
                Some((simulation.unsettled_termination(is_own)?, *deadline))
            }
        }
    }
}

/// 128 bits from the operating system, in hexadecimal.
fn random_token() -> io::Result<String> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
    Ok(format!("{:032x}", u128::from_be_bytes(bytes)))
}

fn is_token(text: &str) -> bool {
    text.len() >= TOKEN_CHARS_MIN && text.bytes().all(|byte| byte.is_ascii_graphic())
}

fn run_command(session: &mut Session, text: &str) -> Response {
    match session.run_requested(text) {
        Ok(output) => Response::text(Status::Ok, output),
        Err(problem) => {
            let status = match problem.kind {
                Kind::Rejected => Status::Conflict,
                _ => Status::BadRequest,
            };
            let error = || format!("error: {problem}");
            let output = session.partial_output().map(str::to_owned);
            Response::text(status, output.unwrap_or_else(error))
        }
    }
}

/// Starts the timeline now, or lets real clients send this many more records first.
fn start(session: &mut Session, after_records: Option<u64>) -> Response {
    if session.simulation().timeline_start().is_some() {
        let message = "the timeline has already started; use --start request to hold it back";
        return Response::text(Status::Conflict, message);
    }
    let Some(count) = after_records else {
        session.set_timeline_start(TimelineStart::OnRequest);
        session.start_timeline();
        return Response::text(Status::Ok, "started");
    };
    let sent = session.real_clients().map_or(0, |real| real.records_sent);
    session.set_timeline_start(TimelineStart::AfterRecords(sent.saturating_add(count)));
    Response::text(Status::Ok, format!("starts after {count} more records"))
}

/// Ends a copy of the run, and reports on that.
fn report_so_far(session: &Session, server: &Server) -> Response {
    let mut copy = session.clone();
    let unplayed = checks::unplayed_timeline(&copy);
    server.finish(&mut copy);
    let mut report = Report::of(&copy);
    checks::add(&mut report.expectations, &copy, None, unplayed);
    Response::json(report.render(Format::Json))
}
