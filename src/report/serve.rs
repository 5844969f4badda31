//! `/metrics` for Prometheus, while a run goes on.
//!
//! Invariants: the run only copies numbers, and never waits for a client; text is made by the
//! thread that answers; scrapes are answered with the last values for as long as the
//! [`Exporter`] lives.

mod http;
mod scrape;

use std::fmt;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use crate::session::Session;

use http::Server;
use scrape::Scrape;

/// Answers scrapes until it is dropped.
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
        let page = move || {
            let scrape = shared
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .clone();
            scrape.map(|scrape| scrape.text()).unwrap_or_default()
        };
        match Server::start(address, Arc::new(page)) {
            Ok(server) => Ok(Self { server, latest }),
            Err(cause) => Err(BindError { address, cause }),
        }
    }

    /// Where it listens.
    pub fn address(&self) -> SocketAddr {
        self.server.address()
    }

    /// What is scraped: `http://127.0.0.1:9464/metrics`.
    pub fn url(&self) -> String {
        format!("http://{}{}", self.address(), http::PATH)
    }

    /// From now on scrapes see `session` as it is now. It may be another one each time, or have
    /// gone back; cheap enough for every frame.
    pub fn publish(&self, session: &Session) {
        let scrape = Arc::new(Scrape::of(session));
        *self.latest.lock().unwrap_or_else(PoisonError::into_inner) = Some(scrape);
    }
}

/// An address cannot be listened at.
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
