//! The terminal UI's input source: awaits the next key, mouse event, resize, signal or frame tick.

pub(crate) mod signals;

use std::io;
use std::time::Duration;

use crossterm::event::{Event, EventStream, KeyEvent, KeyEventKind, MouseEvent};
use futures_util::StreamExt;
use tokio::time::{Instant, sleep_until};

use signals::Signals;

/// The minimum interval between frames: at most 20 per second.
pub const FRAME: Duration = Duration::from_millis(50);
/// Consecutive read errors after which the terminal counts as lost.
const ERRORS_MAX: u32 = 16;

/// An event from the terminal, the operating system or the frame timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Input {
    /// A key was pressed.
    Key(KeyEvent),
    /// A button or the wheel of the mouse.
    Mouse(MouseEvent),
    /// Text was pasted.
    Paste(String),
    /// The terminal was resized.
    Resized,
    /// The next frame is due.
    Frame,
    /// A terminating signal with this number arrived.
    Ended(i32),
    /// `SIGTSTP` arrived: the process must suspend itself.
    #[cfg_attr(windows, expect(dead_code, reason = "Windows has no job control"))]
    Suspended,
    /// `SIGCONT` arrived: the process resumed after being stopped.
    #[cfg_attr(windows, expect(dead_code, reason = "Windows has no job control"))]
    Continued,
    /// The terminal was closed or cannot be read.
    Lost,
}

/// The terminal's event stream and the signal handlers.
#[derive(Debug)]
pub(crate) struct Inputs {
    events: EventStream,
    signals: Signals,
    errors: u32,
}

impl Inputs {
    /// Opens the event stream and installs the signal handlers.
    pub fn open() -> io::Result<Self> {
        Ok(Self {
            events: EventStream::new(),
            signals: Signals::open()?,
            errors: 0,
        })
    }

    /// Awaits the next input. Returns `Input::Frame` at the deadline `frame`, if there is one.
    pub async fn next(&mut self, frame: Option<Instant>) -> Input {
        loop {
            let frame_due = async {
                match frame {
                    Some(at) => sleep_until(at).await,
                    None => std::future::pending().await,
                }
            };
            let event = tokio::select! {
                biased;
                input = self.signals.next() => return input,
                event = self.events.next() => event,
                () = frame_due => return Input::Frame,
            };
            if let Some(input) = self.read(event) {
                return input;
            }
        }
    }

    fn read(&mut self, event: Option<io::Result<Event>>) -> Option<Input> {
        match event {
            Some(Ok(event)) => {
                self.errors = 0;
                translate(event)
            }
            Some(Err(_)) if self.errors < ERRORS_MAX => {
                self.errors += 1;
                None
            }
            Some(Err(_)) | None => Some(Input::Lost),
        }
    }
}

pub(crate) fn translate(event: Event) -> Option<Input> {
    match event {
        Event::Key(key) if key.kind != KeyEventKind::Release => Some(Input::Key(key)),
        Event::Mouse(event) => Some(Input::Mouse(event)),
        Event::Paste(text) => Some(Input::Paste(text)),
        Event::Resize(..) => Some(Input::Resized),
        Event::Key(_) | Event::FocusGained | Event::FocusLost => None,
    }
}
