//! After an explanation on a terminal, waits for a key and opens the scenario that it chooses.

use std::io;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crossterm::event::{self, Event, KeyCode};
use crossterm::terminal;

use super::offer::Offer;
use crate::app::dashboard::{self, Extras, has_terminal};
use crate::app::options::screen::ScreenOptions;
use crate::app::{print, refuse};
use crate::os::Exit;
use crate::os::progress::loading;
use crate::tui::frontend::event_loop::Cue;

/// How long a key is awaited. It ends the wait on a terminal that nobody watches.
const PATIENCE: Duration = Duration::from_secs(120);

/// `exit` is the result if the user opens nothing.
pub(super) fn choose(offer: Option<Offer>, exit: Exit) -> Result<ExitCode, Exit> {
    let screen = ScreenOptions::default();
    let is_attended = has_terminal() && std::env::var_os("CI").is_none() && is_typed_command();
    let Some(offer) = offer.filter(|_| is_attended && !screen.is_plain()) else {
        return Ok(exit.into());
    };
    let _printed = print(&offer.prompt());
    let key = terminal::enable_raw_mode().and_then(|()| read_key());
    let _restored = terminal::disable_raw_mode();
    let Some(run) = key.ok().flatten().and_then(|it| offer.run_of(it)) else {
        return Ok(exit.into());
    };
    let offer = Arc::new(offer);
    let opening = loading("the scenario", &AtomicBool::new(false), move || {
        offer.open(run)
    })
    .ok_or(Exit::Interrupted)?
    .ok_or_else(|| refuse(format!("error: cannot open `kdrill {run}`")))?;
    let _printed = print(&opening.details);
    let extras = Extras {
        cue: Some(Cue {
            at: opening.at,
            notice: opening.notice,
        }),
        ..Extras::default()
    };
    let outcome = dashboard::show(dashboard::start(opening.scenario), &screen, extras)?;
    Ok(outcome.exit.code().into())
}

/// The character of the next key press; `None` for another key, or if none comes.
fn read_key() -> io::Result<Option<char>> {
    while event::poll(PATIENCE)? {
        if let Event::Key(key) = event::read()?
            && key.is_press()
        {
            return Ok(KeyCode::as_char(&key.code));
        }
    }
    Ok(None)
}

/// Whether this process is the terminal's foreground job, and no further commands were pasted. An
/// interactive shell starts a process group for each command; a script or `make` does not.
#[cfg(unix)]
fn is_typed_command() -> bool {
    rustix::termios::tcgetpgrp(io::stdin()) == Ok(rustix::process::getpid())
        && rustix::io::ioctl_fionread(io::stdin()) == Ok(0)
}

/// Elsewhere a script cannot be told from a typed command, and must not wait.
#[cfg(not(unix))]
fn is_typed_command() -> bool {
    false
}
