//! The minimal HTTP server of the Prometheus exporter and of the control endpoint of `kdrill
//! serve`: one thread and one request per connection.
//!
//! Invariant: no client can lock out another. When [`CONNECTIONS_MAX`] connections are open, the
//! oldest that is not waiting for its handler is closed to admit the next.

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// The most open connections.
const CONNECTIONS_MAX: usize = 32;
/// The maximum size of a request's line and headers.
const HEAD_BYTES_MAX: usize = 16 * 1024;
const BODY_BYTES_MAX: usize = 64 * 1024;
/// The most bytes that are read and dropped after a response.
const DRAINED_BYTES_MAX: u64 = 4 << 20;
/// The most headers in a request.
const HEADERS_MAX: usize = 100;
/// The read and write timeout of a connection.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// The backoff after an accept error, and the timeout for waking the listener at shutdown.
const PAUSE: Duration = Duration::from_millis(200);

/// Responds to a request. It may block.
pub(crate) type Handler = dyn Fn(&Request<'_>) -> Response + Send + Sync;

pub(crate) struct Request<'a> {
    pub(crate) method: &'a str,
    pub(crate) path: &'a str,
    /// Without the `?`.
    pub(crate) query: &'a str,
    pub(crate) headers: &'a [httparse::Header<'a>],
    pub(crate) body: &'a [u8],
    /// The address that the client has connected to.
    pub(crate) local: SocketAddr,
}

impl<'a> Request<'a> {
    /// The value of the first header of this name, if it is text.
    pub(crate) fn header(&self, name: &str) -> Option<&'a str> {
        let mut headers = self.headers.iter();
        let header = headers.find(|header| header.name.eq_ignore_ascii_case(name))?;
        str::from_utf8(header.value).ok()
    }

    fn body_length(&self) -> Result<usize, Response> {
        let refusal = match self.header("content-length").map_or(Ok(0), str::parse) {
            _ if self.header("transfer-encoding").is_some() => {
                Response::text(Status::LengthRequired, "send a Content-Length")
            }
            Ok(length) if length <= BODY_BYTES_MAX => return Ok(length),
            Ok(_) => Response::text(
                Status::TooLarge,
                format!("the body is too large (limit: {BODY_BYTES_MAX} bytes)"),
            ),
            Err(_) => Response::text(Status::BadRequest, "the Content-Length is invalid"),
        };
        Err(refusal)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    Ok,
    BadRequest,
    Unauthorized,
    Forbidden,
    NotFound,
    /// With the methods that are allowed.
    WrongMethod(&'static str),
    Conflict,
    LengthRequired,
    TooLarge,
    Unavailable,
    Timeout,
}

impl Status {
    /// The code and reason, and any header that HTTP requires with them.
    fn head(self) -> String {
        let text = match self {
            Self::Ok => "200 OK",
            Self::BadRequest => "400 Bad Request",
            Self::Unauthorized => "401 Unauthorized\r\nWWW-Authenticate: Bearer",
            Self::Forbidden => "403 Forbidden",
            Self::NotFound => "404 Not Found",
            Self::WrongMethod(allowed) => {
                return format!("405 Method Not Allowed\r\nAllow: {allowed}");
            }
            Self::Conflict => "409 Conflict",
            Self::LengthRequired => "411 Length Required",
            Self::TooLarge => "413 Content Too Large",
            Self::Unavailable => "503 Service Unavailable",
            Self::Timeout => "504 Gateway Timeout",
        };
        text.to_owned()
    }
}

pub(crate) struct Response {
    pub(super) status: Status,
    pub(super) content_type: &'static str,
    pub(super) body: String,
}

impl Response {
    /// Plain text, which ends with a line feed unless it is empty.
    pub(crate) fn text(status: Status, text: impl Into<String>) -> Self {
        let mut body = text.into();
        if !body.is_empty() && !body.ends_with('\n') {
            body.push('\n');
        }
        Self {
            status,
            content_type: "text/plain; charset=utf-8",
            body,
        }
    }

    pub(crate) fn json(body: String) -> Self {
        Self {
            status: Status::Ok,
            content_type: "application/json",
            body,
        }
    }

    fn render(&self, has_body: bool) -> String {
        format!(
            "HTTP/1.1 {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}",
            self.status.head(),
            self.content_type,
            self.body.len(),
            if has_body { &self.body } else { "" }
        )
    }
}

/// Listens until it is dropped.
#[derive(Debug)]
pub(crate) struct Server {
    address: SocketAddr,
    is_stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Server {
    /// Listens at `address`.
    pub(crate) fn start(address: SocketAddr, handler: Arc<Handler>) -> io::Result<Self> {
        let listener = TcpListener::bind(address)?;
        let address = listener.local_addr()?;
        let is_stopped = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&is_stopped);
        let run = move || listen(&listener, &handler, &flag);
        let thread = Some(thread::Builder::new().spawn(run)?);
        Ok(Self {
            address,
            is_stopped,
            thread,
        })
    }

    /// The bound address, with the actual port.
    pub(crate) fn address(&self) -> SocketAddr {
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
    /// Set while the handler has its request.
    is_waiting: Arc<AtomicBool>,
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

fn listen(listener: &TcpListener, handler: &Arc<Handler>, is_stopped: &AtomicBool) {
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
        let is_idle = |connection: &Connection| !connection.is_waiting.load(Ordering::SeqCst);
        if CONNECTIONS_MAX <= open.len()
            && let Some(oldest) = open.iter().position(is_idle).and_then(|it| open.remove(it))
        {
            oldest.close();
        }
        let stream = Arc::downgrade(&client);
        let is_waiting = Arc::new(AtomicBool::new(false));
        let handler = Arc::clone(handler);
        let flag = Arc::clone(&is_waiting);
        let handle = move |request: &Request<'_>| {
            flag.store(true, Ordering::SeqCst);
            let response = handler(request);
            flag.store(false, Ordering::SeqCst);
            response
        };
        if let Ok(thread) = thread::Builder::new().spawn(move || converse(&client, &handle)) {
            open.push_back(Connection {
                stream,
                is_waiting,
                thread,
            });
        }
    }
    open.into_iter().for_each(Connection::close);
}

fn converse(mut client: &TcpStream, handler: &Handler) -> io::Result<()> {
    client.set_read_timeout(Some(SILENCE_MAX))?;
    client.set_write_timeout(Some(SILENCE_MAX))?;
    let local = client.local_addr()?;
    let mut request = vec![0; HEAD_BYTES_MAX + BODY_BYTES_MAX];
    let mut filled = 0;
    loop {
        match client.read(&mut request[filled..]) {
            Ok(0) => return Ok(()),
            Ok(bytes) => filled += bytes,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
        if let Some(response) = respond(&request[..filled], local, handler) {
            client.write_all(response.as_bytes())?;
            client.shutdown(Shutdown::Write)?;
            // Closing a socket with unread bytes resets it, which can discard the response.
            return io::copy(&mut client.take(DRAINED_BYTES_MAX), &mut io::sink()).map(drop);
        }
    }
}

/// The response to these bytes; `None` while the request is incomplete.
fn respond(bytes: &[u8], local: SocketAddr, handler: &Handler) -> Option<String> {
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    let mut head = httparse::Request::new(&mut headers);
    let body = match head.parse(&bytes[..bytes.len().min(HEAD_BYTES_MAX)]) {
        Ok(httparse::Status::Complete(length)) => &bytes[length..],
        Ok(httparse::Status::Partial) if bytes.len() < HEAD_BYTES_MAX => return None,
        Ok(httparse::Status::Partial) | Err(_) => {
            let refusal = Response::text(Status::BadRequest, "the request is invalid or too long");
            return Some(refusal.render(true));
        }
    };
    let target = head.path.unwrap_or_default();
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let mut request = Request {
        method: head.method.unwrap_or_default(),
        path,
        query,
        headers: head.headers,
        body,
        local,
    };
    let response = match request.body_length() {
        Ok(length) => {
            request.body = body.get(..length)?;
            handler(&request)
        }
        Err(refusal) => refusal,
    };
    Some(response.render(request.method != "HEAD"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The response of a server that repeats the request's path and body.
    fn echoed(request: &str) -> Option<String> {
        let echo = |request: &Request<'_>| {
            let body = String::from_utf8_lossy(request.body);
            Response::text(Status::Ok, format!("{}{body}", request.path))
        };
        respond(request.as_bytes(), (Ipv4Addr::LOCALHOST, 1).into(), &echo)
    }

    #[test]
    fn a_partial_request_gets_no_response_and_an_oversized_one_gets_400() {
        assert_eq!(echoed("GET /met"), None);
        let endless = format!("GET /{}", "m".repeat(HEAD_BYTES_MAX));
        assert!(echoed(&endless).unwrap().contains(" 400 "));
    }

    #[test]
    fn a_body_needs_a_length_within_the_limit() {
        let post =
            |header: &str, body| echoed(&format!("POST /a HTTP/1.1\r\n{header}\r\n\r\n{body}"));
        assert_eq!(post("Content-Length: 3", "bc"), None);
        assert!(
            post("Content-Length: 3", "bcde")
                .unwrap()
                .ends_with("\n/abcd\n")
        );
        for (header, status) in [
            ("Content-Length: 65537", " 413 "),
            ("Content-Length: -1", " 400 "),
            ("Transfer-Encoding: chunked", " 411 "),
        ] {
            assert!(post(header, "").unwrap().contains(status), "{header}");
        }
    }

    #[test]
    fn a_head_request_gets_the_content_length_without_a_body() {
        let response = echoed("HEAD /metrics?a=b HTTP/1.0\r\n\r\n").unwrap();
        assert!(response.contains("Length: 9\r\n") && response.ends_with("\r\n\r\n"));
    }
}
