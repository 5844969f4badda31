//! Records what is piped into `kdrill serve --suite`, and gives it to each run at the same pace.
#![expect(clippy::disallowed_methods, reason = "applications run in real time")]

use std::io::{self, IsTerminal, Read, Write};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use crate::app::refuse;
use crate::os::Exit;

const BYTES_MAX: usize = 64 << 20;
/// A pipe that is silent for this long is only inherited, as from a CI runner.
const FIRST_WAIT: Duration = Duration::from_secs(2);
const POLL: Duration = Duration::from_millis(100);

struct Chunk {
    /// Its time since the reading began.
    at: Duration,
    bytes: Vec<u8>,
}

pub(super) struct Input(Arc<[Chunk]>);

impl Input {
    /// Reads standard input to its end, within `limit`; `None` if it has nothing.
    pub(super) fn read(limit: Duration, interrupted: &AtomicBool) -> Result<Option<Self>, Exit> {
        if io::stdin().is_terminal() {
            return Ok(None);
        }
        let began = Instant::now();
        let (sender, received) = sync_channel(1);
        thread::spawn(move || {
            let mut buffer = vec![0; 1 << 16];
            while let Ok(length @ 1..) = io::stdin().read(&mut buffer)
                && sender.send(buffer[..length].to_vec()).is_ok()
            {}
        });
        let mut chunks = Vec::new();
        let mut total = 0;
        while !chunks.is_empty() || began.elapsed() < FIRST_WAIT {
            match received.recv_timeout(POLL) {
                _ if interrupted.load(Ordering::Relaxed) => return Err(Exit::Interrupted),
                _ if total > BYTES_MAX || (total > 0 && began.elapsed() > limit) => {
                    return Err(refuse(
                        "error: the piped input must end within 64 MiB and the --time-limit",
                    ));
                }
                Ok(bytes) => {
                    total += bytes.len();
                    chunks.push(Chunk {
                        at: began.elapsed(),
                        bytes,
                    });
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        Ok((!chunks.is_empty()).then(|| Self(chunks.into())))
    }

    /// The standard input of one run.
    pub(super) fn replay(&self) -> io::Result<Stdio> {
        let (reader, mut writer) = io::pipe()?;
        let chunks = Arc::clone(&self.0);
        let began = Instant::now();
        thread::Builder::new().spawn(move || {
            chunks.iter().try_for_each(|chunk| {
                thread::sleep(chunk.at.saturating_sub(began.elapsed()));
                writer.write_all(&chunk.bytes)
            })
        })?;
        Ok(reader.into())
    }
}
