//! Puts the terminal into full-screen raw mode for the UI, and restores it. On return, error, panic
//! or signal, the terminal ends in cooked mode, on the main screen, with a visible cursor.

use std::io::{self, Stdout, Write};
use std::mem::ManuallyDrop;
use std::panic;
use std::sync::Once;
use std::thread;

use crossterm::clipboard::CopyToClipboard;
use crossterm::event::{DisableBracketedPaste, EnableBracketedPaste};
use crossterm::style::Print;
use crossterm::terminal::{
    EnterAlternateScreen, LeaveAlternateScreen, disable_raw_mode, enable_raw_mode,
};
use crossterm::{cursor, execute};
use ratatui::Terminal;
use ratatui::backend::CrosstermBackend;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use crate::tui::state::settings::Switch;

/// Reports buttons and drags, also past column 223. crossterm's capture would report every move.
const MOUSE_ON: &str = "\x1b[?1000h\x1b[?1002h\x1b[?1006h";
const MOUSE_OFF: &str = "\x1b[?1006l\x1b[?1002l\x1b[?1000l";

/// The terminal in full-screen mode. Dropping it restores the terminal.
#[derive(Debug)]
pub(crate) struct Screen {
    /// Never dropped: its `Drop` would print an error to a terminal that hung up, and panic.
    terminal: ManuallyDrop<Terminal<CrosstermBackend<Stdout>>>,
    mouse: Switch,
}

impl Screen {
    /// Enters raw mode and the alternate screen, and hides the cursor.
    pub fn enter() -> io::Result<Self> {
        // The theme has already weighed NO_COLOR against --colors.
        crossterm::style::force_color_output(true);
        restore_on_panic();
        take()?;
        // From here on, a failure must restore the terminal.
        match Terminal::new(CrosstermBackend::new(io::stdout())) {
            Ok(terminal) => Ok(Self {
                terminal: ManuallyDrop::new(terminal),
                mouse: Switch::Off,
            }),
            Err(error) => {
                restore();
                Err(error)
            }
        }
    }

    /// Draws one frame with `draw`, which returns the cursor position, or `None` to hide it.
    pub fn draw(&mut self, draw: impl FnOnce(&mut Buffer) -> Option<Position>) -> io::Result<()> {
        self.terminal.draw(|frame| {
            if let Some(cursor) = draw(frame.buffer_mut()) {
                frame.set_cursor_position(cursor);
            }
        })?;
        Ok(())
    }

    /// Turns mouse reporting on or off.
    pub(crate) fn listen_to_mouse(&mut self, mouse: Switch) -> io::Result<()> {
        if std::mem::replace(&mut self.mouse, mouse) == mouse {
            return Ok(());
        }
        let sequence = match mouse {
            Switch::On => MOUSE_ON,
            Switch::Off => MOUSE_OFF,
        };
        execute!(self.terminal.backend_mut(), Print(sequence))
    }

    /// Copies text to the clipboard with OSC 52, which also works over ssh.
    pub fn copy(&mut self, text: &str) -> io::Result<()> {
        execute!(
            self.terminal.backend_mut(),
            CopyToClipboard::to_clipboard_from(text)
        )
    }

    /// The screen's area; empty if its size cannot be queried.
    pub(crate) fn area(&self) -> Rect {
        self.terminal
            .size()
            .map_or(Rect::ZERO, |size| Rect::new(0, 0, size.width, size.height))
    }

    /// Clears the screen, so that the next frame redraws every cell.
    pub fn clear(&mut self) -> io::Result<()> {
        // Not `Terminal::clear`: that asks the terminal where its cursor is, and some never answer.
        let size = self.terminal.size()?;
        self.terminal
            .resize(Rect::new(0, 0, size.width, size.height))
    }

    /// Restores the terminal, stops the process as Ctrl+Z does, and re-enters full-screen mode when
    /// the process is continued.
    pub(crate) fn suspend(&mut self) -> io::Result<()> {
        restore();
        #[cfg(unix)]
        signal_hook::low_level::emulate_default_handler(signal_hook::consts::SIGTSTP)?;
        self.retake()
    }

    /// Re-enters full-screen mode after the process was stopped.
    pub(crate) fn retake(&mut self) -> io::Result<()> {
        // crossterm skips enabling raw mode while it believes that raw mode is on.
        disable_raw_mode()?;
        take()?;
        self.mouse = Switch::Off;
        self.clear()
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        restore();
    }
}

fn take() -> io::Result<()> {
    enable_raw_mode()?;
    let entered = execute!(
        io::stdout(),
        EnterAlternateScreen,
        EnableBracketedPaste,
        cursor::Hide
    );
    if entered.is_err() {
        restore();
    }
    entered
}

/// Restores the terminal as far as possible. Idempotent.
fn restore() {
    // Errors are ignored, because nothing can be done if the terminal is gone.
    let mut out = io::stdout();
    let _left = execute!(
        out,
        Print(MOUSE_OFF),
        DisableBracketedPaste,
        LeaveAlternateScreen,
        cursor::Show
    );
    let _flushed = out.flush();
    let _cooked = disable_raw_mode();
}

/// Installs a hook that restores the terminal before a panic prints its message. Panics on other
/// threads leave the screen as it is.
fn restore_on_panic() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let screens = thread::current().id();
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if thread::current().id() == screens {
                restore();
            }
            before(info);
        }));
    });
}
