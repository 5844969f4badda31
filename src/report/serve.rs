//! The Prometheus exporter of a running simulation: serves `/metrics` and HTTP service discovery.
//!
//! Invariants: the simulation thread only copies numbers, and never waits for a scraper; the
//! connection's thread formats the text; scrapes get the last published values for as long as the
//! [`Exporter`] lives.

pub(crate) mod http;
mod scrape;
pub(super) mod targets;

use std::fmt;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use crate::session::Session;

use http::{Request, Response, Server, Status};
use scrape::{DISCOVERY_PATH, PATH, Page, Scrape};

/// Serves Prometheus scrapes until it is dropped.
#[derive(Debug)]
pub struct Exporter {
    server: Server,
    latest: Arc<Mutex<Option<Arc<Scrape>>>>,
}

impl Exporter {
    /// Listens at `address`; port 0 takes a free one. There are no metrics before the first
    /// [`Exporter::publish`].
    pub fn bind(address: SocketAddr) -> Result<Self, BindError> {
        let latest: Arc<Mutex<Option<Arc<Scrape>>>> = Arc::default();
        let shared = Arc::clone(&latest);
        let page = move |path: &str, host: &str| {
            let scrape = shared
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .clone();
            match (scrape, path) {
                (Some(scrape), _) => scrape.page(path, host),
                (None, PATH) => Page::Metrics(String::new()),
                (None, DISCOVERY_PATH) => Page::Json("[]\n".to_owned()),
                (None, _) => Page::Missing,
            }
        };
        let handler = move |request: &Request<'_>| respond(request, &page);
        match Server::start(address, Arc::new(handler)) {
            Ok(server) => Ok(Self { server, latest }),
            Err(cause) => Err(BindError { address, cause }),
        }
    }

    /// The address on which the exporter listens.
    pub fn address(&self) -> SocketAddr {
        self.server.address()
    }

    /// The scrape URL, such as `http://127.0.0.1:9464/metrics`.
    pub(crate) fn url(&self) -> String {
        format!("http://{}{}", self.address(), PATH)
    }

    /// Publishes the current state of `session` to scrapers. The session may differ between calls,
    /// or have been rewound. Cheap enough to call on every frame.
    pub fn publish(&self, session: &Session) {
        let latest = || self.latest.lock().unwrap_or_else(PoisonError::into_inner);

        let previous = latest().clone();
        let scrape = Scrape::of(session, session.naming().clone(), previous.as_deref());
        *latest() = Some(Arc::new(scrape));
    }
}

/// `page` gives the page for a path and a `Host` header.
fn respond(request: &Request<'_>, page: &dyn Fn(&str, &str) -> Page) -> Response {
    let refusal = |status| Response::text(status, format!("use GET {PATH} or GET /targets"));
    if !matches!(request.method, "GET" | "HEAD") {
        return refusal(Status::WrongMethod("GET, HEAD"));
    }
    let local = request.local.to_string();
    match page(request.path, request.header("host").unwrap_or(&local)) {
        Page::Metrics(body) => Response {
            status: Status::Ok,
            content_type: "text/plain; version=0.0.4; charset=utf-8",
            body,
        },
        Page::Json(body) => Response::json(body),
        Page::Down => Response::text(Status::Unavailable, "the process is down"),
        Page::Missing => refusal(Status::NotFound),
    }
}

/// The exporter could not listen on an address.
#[derive(Debug)]
pub struct BindError {
    address: SocketAddr,
    cause: io::Error,
}

impl fmt::Display for BindError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { address, cause } = self;
        let hint = match cause.kind() {
            ErrorKind::AddrNotAvailable => "use a local address, such as 127.0.0.1",
            _ => "use another port, or port 0 to pick a free one",
        };
        write!(f, "cannot serve metrics at {address}: {cause}\n\n{hint}")
    }
}

impl std::error::Error for BindError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        Some(&self.cause)
    }
}
