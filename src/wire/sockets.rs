//! The TCP listeners and connections of `kdrill serve`, which read and write Kafka frames on a
//! separate thread.
//!
//! A frame holds a share of its connection's buffer until its response is written. When the broker
//! makes no progress, the connection is therefore not read, and the client's own buffer fills.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, mpsc as blocking};
use std::time::Duration;

use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot, watch};

use crate::sim::ids::BrokerIndex;

/// The default of `socket.request.max.bytes`.
const FRAME_BYTES_MAX: u32 = 100 << 20;
/// API key, version and correlation id.
const FRAME_BYTES_MIN: u32 = 8;
/// Memory that is reserved for a frame before its bytes have arrived.
const RESERVED_BYTES_MAX: u32 = 2 << 20;
const CONNECTIONS_MAX: usize = 1_000;
/// A small request takes at least 1/N of the buffer, which limits the pending responses.
const REQUESTS_MAX: u32 = 64;
/// How long a closed connection may take to write its last responses.
const LINGER: Duration = Duration::from_secs(1);
/// The pause after `accept` or `listen` has failed, as for lack of file descriptors.
const RETRY: Duration = Duration::from_millis(50);

/// The addresses on which brokers listen.
#[derive(Clone, Debug)]
pub(crate) struct Listen {
    pub(crate) address: IpAddr,
    /// The first broker's port; the others follow consecutively. `None` picks free ports.
    pub(crate) port: Option<u16>,
    /// The host advertised in metadata.
    pub(crate) advertised: String,
}

/// An event on the connection with this number.
pub(super) enum Inbound {
    Opened(u64, BrokerIndex, Writer),
    Frame(u64, Frame),
    /// The connection closed, with the reason if kdrill closed it.
    Closed(u64, Option<String>),
}

pub(super) struct Frame {
    pub(super) bytes: Bytes,
    _share: OwnedSemaphorePermit,
}

impl Frame {
    /// Turns the request frame into its response, which keeps the same buffer share.
    pub(super) fn with(mut self, bytes: Bytes) -> Self {
        self.bytes = bytes;
        self
    }
}

/// The write side of a connection. Dropping it closes the connection.
pub(super) struct Writer {
    frames: mpsc::UnboundedSender<Frame>,
    _open: oneshot::Sender<()>,
}

impl Writer {
    pub(super) fn write(&self, frame: Frame) {
        // A closed connection is reported separately, as `Inbound::Closed`.
        let _gone = self.frames.send(frame);
    }
}

/// The handle of the socket thread. Dropping it ends the thread.
pub(super) struct Sockets {
    inbound: blocking::Receiver<Inbound>,
    /// By broker: its port, and whether it accepts connections.
    listeners: Vec<(u16, watch::Sender<bool>)>,
    _running: oneshot::Sender<()>,
}

/// One broker's port.
struct Port {
    broker: BrokerIndex,
    address: SocketAddr,
    /// `socket.receive.buffer.bytes`.
    window: u32,
    is_listening: watch::Receiver<bool>,
    inbound: blocking::Sender<Inbound>,
    connections: Arc<Semaphore>,
}

impl Sockets {
    /// `windows` has the receive buffer of each broker.
    pub(super) fn bind(listen: &Listen, windows: &[u32]) -> io::Result<Self> {
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_io().enable_time().build()?;
        let (sender, inbound) = blocking::channel();
        let connections = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        let mut listeners = Vec::new();
        for (index, &window) in (0..).zip(windows) {
            let port = listen.port.map_or(Some(0), |it| it.checked_add(index));
            let port = port.ok_or_else(|| io::Error::other("ports above 65535: lower --port"))?;
            let wanted = SocketAddr::new(listen.address, port);
            let _entered = runtime.enter();
            let listener = reserve(wanted, window)
                .and_then(start_listening)
                .map_err(|it| io::Error::new(it.kind(), format!("{wanted}: {it}")))?;
            let (switch, is_listening) = watch::channel(true);
            let port = Port {
                broker: BrokerIndex(index),
                address: listener.local_addr()?,
                window,
                is_listening,
                inbound: sender.clone(),
                connections: Arc::clone(&connections),
            };
            listeners.push((port.address.port(), switch));
            runtime.spawn(port.run(listener));
        }
        let (running, stopped) = oneshot::channel();
        let thread = std::thread::Builder::new().name("sockets".to_owned());
        thread.spawn(move || runtime.block_on(stopped))?;
        Ok(Self {
            inbound,
            listeners,
            _running: running,
        })
    }

    pub(super) fn ports(&self) -> Vec<u16> {
        self.listeners.iter().map(|it| it.0).collect()
    }

    pub(super) fn set_listening(&self, broker: BrokerIndex, is_listening: bool) {
        let switch = &self.listeners[broker.index()].1;
        switch.send_if_modified(|it| std::mem::replace(it, is_listening) != is_listening);
    }

    /// The next socket event, waiting at most `wait`.
    pub(super) fn next(&self, wait: Duration) -> Option<Inbound> {
        self.inbound.recv_timeout(wait).ok()
    }
}

/// A socket that is bound but not listening, and so holds its port and refuses connections.
fn reserve(address: SocketAddr, window: u32) -> io::Result<TcpSocket> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4(),
        SocketAddr::V6(_) => TcpSocket::new_v6(),
    }?;
    // On Windows the option would let two programs share a port.
    socket.set_reuseaddr(cfg!(unix))?;
    socket.set_recv_buffer_size(window)?;
    socket.bind(address)?;
    Ok(socket)
}

fn start_listening(socket: TcpSocket) -> io::Result<TcpListener> {
    socket.listen(CONNECTIONS_MAX as u32)
}

impl Port {
    async fn run(mut self, mut listener: TcpListener) -> Option<()> {
        // Each broker numbers its connections in a range of its own.
        let mut number = u64::from(self.broker.0) << 48;
        loop {
            while *self.is_listening.borrow_and_update() {
                tokio::select! {
                    changed = self.is_listening.changed() => changed.ok()?,
                    accepted = listener.accept() => match accepted {
                        Ok((stream, _)) => {
                            number += 1;
                            self.open(stream, number);
                        }
                        Err(_) => tokio::time::sleep(RETRY).await,
                    },
                }
            }
            drop(listener);
            listener = loop {
                let socket = reserve(self.address, self.window);
                self.is_listening.wait_for(|it| *it).await.ok()?;
                match socket.and_then(start_listening) {
                    Ok(listener) => break listener,
                    Err(_) => tokio::time::sleep(RETRY).await,
                }
            };
        }
    }

    fn open(&self, mut stream: TcpStream, number: u64) {
        let inbound = self.inbound.clone();
        let Ok(place) = Arc::clone(&self.connections).try_acquire_owned() else {
            let problem = format!("there are {CONNECTIONS_MAX} already");
            let _stopped = inbound.send(Inbound::Closed(number, Some(problem)));
            return;
        };
        let _unsupported = stream.set_nodelay(true);
        let (frames, mut responses) = mpsc::unbounded_channel::<Frame>();
        let (open, closed) = oneshot::channel();
        let writer = Writer {
            frames,
            _open: open,
        };
        let _stopped = inbound.send(Inbound::Opened(number, self.broker, writer));
        let window = self.window;
        tokio::spawn(async move {
            let (reader, mut writer) = stream.split();
            let writing = async {
                while let Some(frame) = responses.recv().await
                    && writer.write_all(&frame.bytes).await.is_ok()
                {}
            };
            let lingering = async {
                let _closed = closed.await;
                tokio::time::sleep(LINGER).await;
            };
            let forward = |frame| drop(inbound.send(Inbound::Frame(number, frame)));
            let problem = tokio::select! {
                problem = read_frames(BufReader::new(reader), window, forward) => problem,
                () = writing => None,
                () = lingering => None,
            };
            let _stopped = inbound.send(Inbound::Closed(number, problem));
            drop(place);
        });
    }
}

/// Reads until the client closes the connection, or returns what is wrong with a frame.
async fn read_frames(
    mut reader: impl AsyncRead + Unpin,
    window: u32,
    forward: impl Fn(Frame),
) -> Option<String> {
    // One large request can travel while the broker handles another.
    let window = window.max(REQUESTS_MAX);
    let buffer = Arc::new(Semaphore::new(2 * window as usize));
    loop {
        let length = reader.read_u32().await.ok()?;
        if !(FRAME_BYTES_MIN..=FRAME_BYTES_MAX).contains(&length) {
            return Some(match length.to_be_bytes() {
                [0x16, 3, ..] => "it uses TLS; set security.protocol=PLAINTEXT".to_owned(),
                _ => format!(
                    "the length of a request is not between {FRAME_BYTES_MIN} and \
                     {FRAME_BYTES_MAX} bytes"
                ),
            });
        }
        let share = length.clamp(2 * window / REQUESTS_MAX, window);
        let share = Arc::clone(&buffer).acquire_many_owned(share).await.ok()?;
        let mut bytes = Vec::with_capacity(length.min(RESERVED_BYTES_MAX) as usize);
        let mut rest = (&mut reader).take(length.into());
        while bytes.len() < length as usize {
            rest.read_buf(&mut bytes).await.ok().filter(|it| *it > 0)?;
        }
        forward(Frame {
            bytes: bytes.into(),
            _share: share,
        });
    }
}
