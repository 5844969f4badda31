//! The minimal HTTP server of the Prometheus exporter: one thread and one request per connection.
//!
//! Invariant: no client can lock out another. When [`CONNECTIONS_MAX`] connections are open, the
//! oldest is closed to admit the next.

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// The main scrape path.
pub(super) const PATH: &str = "/metrics";
/// The most open connections.
const CONNECTIONS_MAX: usize = 32;
/// The maximum size of a request.
const REQUEST_BYTES_MAX: usize = 16 * 1024;
/// The most headers in a request.
const HEADERS_MAX: usize = 100;
/// The read and write timeout of a connection.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// The backoff after an accept error, and the timeout for waking the listener at shutdown.
const PAUSE: Duration = Duration::from_millis(200);

/// Produces the page for a request's path and `Host` header.
type Site = dyn Fn(&str, &str) -> Page + Send + Sync;

pub(super) enum Page {
    Metrics(String),
    Json(String),
    /// The target's process is dead or hangs.
    Down,
    Missing,
}

/// Listens until it is dropped.
#[derive(Debug)]
pub(super) struct Server {
    address: SocketAddr,
    is_stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Server {
    /// Listens at `address`.
    pub(super) fn start(address: SocketAddr, page: Arc<Site>) -> io::Result<Self> {
        let listener = TcpListener::bind(address)?;
        let address = listener.local_addr()?;
        let is_stopped = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&is_stopped);
        let thread = Some(thread::Builder::new().spawn(move || listen(&listener, &page, &flag))?);
        Ok(Self {
            address,
            is_stopped,
            thread,
        })
    }

    /// The bound address, with the actual port.
    pub(super) fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.is_stopped.store(true, Ordering::SeqCst);
        let mut address = self.address;
        if address.ip().is_unspecified() {
            address.set_ip(match address {
                SocketAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
                SocketAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
            });
        }
        // Only a connection wakes the thread that is blocked in `accept`.
        if TcpStream::connect_timeout(&address, PAUSE).is_ok() {
            let _ended = self.thread.take().map(JoinHandle::join);
        }
    }
}

/// A client that is being served. Its socket closes when its thread ends.
struct Connection {
    stream: Weak<TcpStream>,
    thread: JoinHandle<io::Result<()>>,
}

impl Connection {
    fn close(self) {
        if let Some(stream) = self.stream.upgrade() {
            let _closed = stream.shutdown(Shutdown::Both);
        }
        let _ended = self.thread.join();
    }
}

fn listen(listener: &TcpListener, page: &Arc<Site>, is_stopped: &AtomicBool) {
    let mut open: VecDeque<Connection> = VecDeque::new();
    for client in listener.incoming() {
        if is_stopped.load(Ordering::SeqCst) {
            break;
        }
        let Ok(client) = client.map(Arc::new) else {
            thread::park_timeout(PAUSE);
            continue;
        };
        open.retain(|connection| !connection.thread.is_finished());
        if CONNECTIONS_MAX <= open.len()
            && let Some(oldest) = open.pop_front()
        {
            oldest.close();
        }
        let (stream, page) = (Arc::downgrade(&client), Arc::clone(page));
        if let Ok(thread) = thread::Builder::new().spawn(move || converse(&client, &*page)) {
            open.push_back(Connection { stream, thread });
        }
    }
    open.into_iter().for_each(Connection::close);
}

fn converse(mut client: &TcpStream, page: &Site) -> io::Result<()> {
    client.set_read_timeout(Some(SILENCE_MAX))?;
    client.set_write_timeout(Some(SILENCE_MAX))?;
    let local = client.local_addr()?.to_string();
    let mut request = vec![0; REQUEST_BYTES_MAX];
    let mut filled = 0;
    loop {
        match client.read(&mut request[filled..]) {
            Ok(0) => return Ok(()),
            Ok(bytes) => filled += bytes,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
        if let Some(answer) = answer(&request[..filled], &local, page) {
            return client.write_all(answer.as_bytes());
        }
    }
}

/// The response to these bytes; `None` while the request is incomplete.
fn answer(bytes: &[u8], local: &str, page: &Site) -> Option<String> {
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut request = httparse::Request::new(&mut headers);
    let refusal = |status| (status, format!("use GET {PATH} or GET /targets\n"));
    let mut content_type = "text/plain; version=0.0.4; charset=utf-8";
    let parsed = request.parse(bytes);
    let path = request.path.and_then(|path| path.split('?').next());
    let host = request
        .headers
        .iter()
        .find(|it| it.name.eq_ignore_ascii_case("host"));
    let host = host.and_then(|it| str::from_utf8(it.value).ok());
    let (status, body) = match parsed {
        Ok(httparse::Status::Partial) if bytes.len() < REQUEST_BYTES_MAX => return None,
        Ok(httparse::Status::Partial) | Err(_) => refusal("400 Bad Request"),
        Ok(_) if matches!(request.method, Some("GET" | "HEAD")) => {
            match page(path.unwrap_or_default(), host.unwrap_or(local)) {
                Page::Metrics(text) => ("200 OK", text),
                Page::Json(text) => {
                    content_type = "application/json";
                    ("200 OK", text)
                }
                Page::Down => (
                    "503 Service Unavailable",
                    "the process is down\n".to_owned(),
                ),
                Page::Missing => refusal("404 Not Found"),
            }
        }
        Ok(_) => refusal("405 Method Not Allowed"),
    };
    let length = body.len();
    let body = if request.method == Some("HEAD") {
        ""
    } else {
        &body
    };
    Some(format!(
        "HTTP/1.1 {status}\r\nContent-Type: {content_type}\r\n\
         Content-Length: {length}\r\nAllow: GET, HEAD\r\nConnection: close\r\n\r\n{body}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn said(request: &str) -> Option<String> {
        answer(request.as_bytes(), "", &|path, _| match path {
            PATH => Page::Metrics("up 1\n".to_owned()),
            _ => Page::Missing,
        })
    }

    #[test]
    fn half_a_request_is_waited_for_but_not_an_endless_one() {
        assert_eq!(said("GET /met"), None);
        let endless = format!("GET /{}", "m".repeat(REQUEST_BYTES_MAX));
        assert!(said(&endless).unwrap().contains(" 400 "));
    }

    #[test]
    fn other_paths_and_methods_are_refused() {
        assert!(said("GET / HTTP/1.1\r\n\r\n").unwrap().contains(" 404 "));
        assert!(
            said("PUT /metrics HTTP/1.1\r\n\r\n")
                .unwrap()
                .contains(" 405 ")
        );
    }

    #[test]
    fn head_gets_the_length_without_the_page() {
        let answer = said("HEAD /metrics?a=b HTTP/1.0\r\n\r\n").unwrap();
        assert!(answer.contains("Length: 5\r\n") && answer.ends_with("\r\n\r\n"));
    }
}
