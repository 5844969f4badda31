//! The signals that the dashboard handles, by platform.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use crate::tui::input::Input;

/// `SIGHUP`. A lost terminal exits with this number on every platform.
pub(super) const HANG_UP: i32 = 1;
#[cfg(unix)]
const ENDING: [i32; 4] = {
    use signal_hook::consts::{SIGINT, SIGQUIT, SIGTERM};
    [SIGTERM, HANG_UP, SIGINT, SIGQUIT]
};

/// A flag that the signals which end the dashboard set, for work that cannot await [`Signals`].
#[cfg_attr(
    windows,
    expect(clippy::unnecessary_wraps, reason = "Ctrl+C is a key there")
)]
pub(super) fn ending_flag() -> io::Result<Arc<AtomicBool>> {
    let flag = Arc::default();
    #[cfg(unix)]
    for number in ENDING {
        signal_hook::flag::register(number, Arc::clone(&flag))?;
    }
    Ok(flag)
}

#[cfg(unix)]
#[derive(Debug)]
pub(super) struct Signals(Vec<(tokio::signal::unix::Signal, Input)>);

#[cfg(unix)]
impl Signals {
    pub(super) fn open() -> io::Result<Self> {
        use signal_hook::consts::{SIGCONT, SIGTSTP};
        use tokio::signal::unix::{SignalKind, signal};
        let ending = ENDING.map(|number| (number, Input::Ended(number)));
        let all = ending
            .into_iter()
            .chain([(SIGTSTP, Input::Suspended), (SIGCONT, Input::Continued)]);
        all.map(|(number, input)| Ok((signal(SignalKind::from_raw(number))?, input)))
            .collect::<io::Result<_>>()
            .map(Self)
    }

    pub(super) async fn next(&mut self) -> Input {
        use std::task::Poll;
        std::future::poll_fn(|context| {
            for (signal, input) in &mut self.0 {
                if signal.poll_recv(context).is_ready() {
                    return Poll::Ready(input.clone());
                }
            }
            Poll::Pending
        })
        .await
    }
}

#[cfg(windows)]
#[derive(Debug)]
pub(super) struct Signals(tokio::signal::windows::CtrlBreak);

#[cfg(windows)]
impl Signals {
    pub(super) fn open() -> io::Result<Self> {
        tokio::signal::windows::ctrl_break().map(Self)
    }

    pub(super) async fn next(&mut self) -> Input {
        self.0.recv().await;
        Input::Ended(signal_hook::consts::SIGINT)
    }
}
