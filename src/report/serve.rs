//! The Prometheus exporter of a running simulation: serves `/metrics` and HTTP service discovery.
//!
//! Invariants: the simulation thread only copies numbers, and never waits for a scraper; the
//! connection's thread formats the text; scrapes get the last published values for as long as the
//! [`Exporter`] lives.

mod http;
mod scrape;
pub(super) mod targets;

use std::fmt;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use crate::insight::exposition::Profile;
use crate::session::Session;

use http::{Page, Server};
use scrape::{DISCOVERY_PATH, Scrape};

/// Serves Prometheus scrapes until it is dropped.
#[derive(Debug)]
pub struct Exporter {
    server: Server,
    latest: Arc<Mutex<Option<Arc<Scrape>>>>,
    /// Replaces each run's profile. Only the released API sets this and `labels`.
    pub(crate) profile: Option<Profile>,
    /// `NAME=VALUE` labels in addition to each run's.
    pub(crate) labels: Vec<String>,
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
                (None, http::PATH) => Page::Metrics(String::new()),
                (None, DISCOVERY_PATH) => Page::Json("[]\n".to_owned()),
                (None, _) => Page::Missing,
            }
        };
        match Server::start(address, Arc::new(page)) {
            Ok(server) => Ok(Self {
                server,
                latest,
                profile: None,
                labels: Vec::new(),
            }),
            Err(cause) => Err(BindError { address, cause }),
        }
    }

    /// The address on which the exporter listens.
    pub fn address(&self) -> SocketAddr {
        self.server.address()
    }

    /// The scrape URL, such as `http://127.0.0.1:9464/metrics`.
    pub fn url(&self) -> String {
        format!("http://{}{}", self.address(), http::PATH)
    }

    /// Publishes the current state of `session` to scrapers. The session may differ between calls,
    /// or have been rewound. Cheap enough to call on every frame.
    pub fn publish(&self, session: &Session) {
        let latest = || self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        let (mut naming, previous) = (session.naming().clone(), latest().clone());
        naming.profile = self.profile.unwrap_or(naming.profile);
        for label in &self.labels {
            let _skipped_if_invalid = naming.set_label(label);
        }
        let scrape = Scrape::of(session, naming, previous.as_deref());
        *latest() = Some(Arc::new(scrape));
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
