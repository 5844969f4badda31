//! The terminal, taken and given back. Whatever ends the program (return, error, panic, a signal)
//! ends with the terminal as it was: cooked mode, main screen, visible cursor.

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

/// Buttons, drags, and places beyond column 223. Not crossterm's capture: that reports every move.
const MOUSE_ON: &str = "\x1b[?1000h\x1b[?1002h\x1b[?1006h";
const MOUSE_OFF: &str = "\x1b[?1006l\x1b[?1002l\x1b[?1000l";

/// The screen in use; dropping it gives the terminal back.
#[derive(Debug)]
pub struct Screen {
    /// Never dropped: it would complain to a terminal that hung up, and panic over that.
    terminal: ManuallyDrop<Terminal<CrosstermBackend<Stdout>>>,
    mouse: Switch,
}

impl Screen {
    /// Takes the terminal: raw mode, alternate screen, hidden cursor.
    pub fn enter() -> io::Result<Self> {
        // The theme has already weighed NO_COLOR against --colors.
        crossterm::style::force_color_output(true);
        restore_on_panic();
        take()?;
        // From here on, failing must give it back.
        match Terminal::new(CrosstermBackend::new(io::stdout())) {
            Ok(terminal) => Ok(Self {
                terminal: ManuallyDrop::new(terminal),
                mouse: Switch::Off,
            }),
            Err(error) => {
                give_back();
                Err(error)
            }
        }
    }

    /// Draws one frame with `draw`, which returns where the cursor belongs, if anywhere.
    pub fn draw(&mut self, draw: impl FnOnce(&mut Buffer) -> Option<Position>) -> io::Result<()> {
        self.terminal.draw(|frame| {
            if let Some(cursor) = draw(frame.buffer_mut()) {
                frame.set_cursor_position(cursor);
            }
        })?;
        Ok(())
    }

    /// Has the terminal report the mouse, or keep it for itself.
    pub fn listen_to_mouse(&mut self, mouse: Switch) -> io::Result<()> {
        if std::mem::replace(&mut self.mouse, mouse) == mouse {
            return Ok(());
        }
        let sequence = match mouse {
            Switch::On => MOUSE_ON,
            Switch::Off => MOUSE_OFF,
        };
        execute!(self.terminal.backend_mut(), Print(sequence))
    }

    /// Hands text to the terminal's clipboard (OSC 52), which works through ssh, too.
    pub fn copy(&mut self, text: &str) -> io::Result<()> {
        execute!(
            self.terminal.backend_mut(),
            CopyToClipboard::to_clipboard_from(text)
        )
    }

    /// The size of the screen; nothing where it cannot be asked.
    pub fn area(&self) -> Rect {
        self.terminal
            .size()
            .map_or(Rect::ZERO, |size| Rect::new(0, 0, size.width, size.height))
    }

    /// Forgets what is on the screen, so that the next frame draws all of it.
    pub fn clear(&mut self) -> io::Result<()> {
        // Not `Terminal::clear`: that asks the terminal where its cursor is, and some never answer.
        let size = self.terminal.size()?;
        self.terminal
            .resize(Rect::new(0, 0, size.width, size.height))
    }

    /// Gives the terminal back, stops the process as Ctrl+Z does, and takes the terminal again
    /// when the process is continued.
    pub fn suspend(&mut self) -> io::Result<()> {
        give_back();
        #[cfg(unix)]
        signal_hook::low_level::emulate_default_handler(signal_hook::consts::SIGTSTP)?;
        self.retake()
    }

    /// Takes the terminal again after somebody else had it.
    pub fn retake(&mut self) -> io::Result<()> {
        // crossterm skips enabling raw mode while it believes that raw mode is on.
        disable_raw_mode()?;
        take()?;
        self.mouse = Switch::Off;
        self.clear()
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        give_back();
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
        give_back();
    }
    entered
}

/// Undoes everything, as far as the terminal still listens; harmless when repeated.
fn give_back() {
    // Nothing helps when the terminal is gone, so errors are of no use here.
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

/// Lets a panic give the terminal back before it prints its message. That of another thread
/// does not end the screen.
fn restore_on_panic() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let screens = thread::current().id();
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if thread::current().id() == screens {
                give_back();
            }
            before(info);
        }));
    });
}
