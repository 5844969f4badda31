//! Keeps the dashboard responsive while a command takes long: shows its progress on the last line,
//! and stops it on Esc, Ctrl+C or a signal.

use std::cell::RefCell;
use std::io;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossterm::event::{self, KeyCode, KeyModifiers};
use crossterm::style::{Attribute, Print, SetAttribute};
use crossterm::{cursor, execute, terminal};
use tokio::time::Instant;

use crate::os::interrupt::ENDING_FLAG;
use crate::os::interrupt::{self, Interrupted, Status, Supervision};
use crate::os::print_error;
use crate::sim::time::SimTime;
use crate::tui::frontend::input::{FRAME, Input, translate};

/// Work that ends sooner shows nothing, and leaves the keyboard alone.
const DELAY: Duration = Duration::from_millis(200);
const PLAIN_DELAY: Duration = Duration::from_secs(1);
const PLAIN_INTERVAL: Duration = Duration::from_secs(5);
const BAR_CELLS: usize = 12;

/// Terminal activity while a long command ran.
#[derive(Default)]
pub(crate) struct BusyActivity {
    /// The progress line is on the screen.
    pub(crate) has_drawn: bool,
    /// Input that is still to be handled.
    pub(crate) inputs: Vec<Input>,
    /// The simulated time at which a key stopped the work.
    pub(crate) stopped_at: Option<SimTime>,
}

/// Runs `work`, which a key or a signal may interrupt.
pub(crate) fn supervised<T>(work: impl FnOnce() -> T) -> (T, BusyActivity) {
    let meanwhile = Rc::new(RefCell::new(BusyActivity::default()));
    let shared = Rc::clone(&meanwhile);
    let mut due = Instant::now() + DELAY;
    let _supervision = interrupt::supervise(move |status| {
        if ENDING_FLAG
            .get()
            .is_some_and(|it| it.load(Ordering::Relaxed))
        {
            return Err(Interrupted);
        }
        if Instant::now() < due {
            return Ok(());
        }
        due = Instant::now() + FRAME;
        let mut meanwhile = shared.borrow_mut();
        meanwhile.has_drawn = true;
        // A lost terminal stops the work too.
        draw(status).map_err(|_lost| Interrupted)?;
        read_keys(&mut meanwhile.inputs).inspect_err(|_| meanwhile.stopped_at = Some(status.now))
    });
    (work(), meanwhile.take())
}

/// Prints periodic progress lines in plain mode, where Ctrl+C ends the process.
pub(crate) fn announce_on_stderr() -> Supervision {
    let mut due = Instant::now() + PLAIN_DELAY;
    interrupt::supervise(move |status| {
        if due <= Instant::now() {
            due = Instant::now() + PLAIN_INTERVAL;
            print_error(&status.to_string());
        }
        Ok(())
    })
}

fn read_keys(inputs: &mut Vec<Input>) -> Result<(), Interrupted> {
    // Without any time to wait, crossterm does not read the terminal.
    while event::poll(Duration::from_millis(1)).map_err(|_lost| Interrupted)? {
        let input = event::read().ok().and_then(translate);
        if let Some(Input::Key(key)) = &input
            && (key.code == KeyCode::Esc
                || (key.code, key.modifiers) == (KeyCode::Char('c'), KeyModifiers::CONTROL))
        {
            // Drop type-ahead, which assumed that the command would finish.
            inputs.retain(|it| *it == Input::Resized);
            return Err(Interrupted);
        }
        inputs.extend(input);
    }
    Ok(())
}

fn draw(status: Status) -> io::Result<()> {
    let (columns, rows) = terminal::size()?;
    let done = "=".repeat((status.share() * BAR_CELLS as f64) as usize);
    let line = format!(" [{done:BAR_CELLS$}] {status}  Esc stops");
    // The last cell stays empty, or the screen could scroll.
    let width = usize::from(columns.saturating_sub(1));
    execute!(
        io::stdout(),
        cursor::Hide,
        cursor::MoveTo(0, rows.saturating_sub(1)),
        SetAttribute(Attribute::Reset),
        terminal::Clear(terminal::ClearType::CurrentLine),
        SetAttribute(Attribute::Reverse),
        Print(format!("{line:width$.width$}")),
        SetAttribute(Attribute::Reset),
    )
}
