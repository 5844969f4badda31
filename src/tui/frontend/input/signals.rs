//! The signals that the dashboard handles, by platform.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use super::Input;
use crate::os::interrupt::ENDING_FLAG;

/// `SIGHUP`. A lost terminal exits with this number on every platform.
pub(crate) const HANG_UP: i32 = 1;

/// While set, signals have their default actions again, although their handlers stay installed.
static HAS_DEFAULTS: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Lets signals end the process until the next dashboard opens.
pub(crate) fn restore_defaults() {
    HAS_DEFAULTS.store(true, Ordering::Relaxed);
}

#[cfg(unix)]
#[derive(Debug)]
pub(super) struct Signals(Vec<(tokio::signal::unix::Signal, Input)>);

#[cfg(unix)]
impl Signals {
    pub(super) fn open() -> io::Result<Self> {
        use signal_hook::consts::{SIGCONT, SIGINT, SIGQUIT, SIGTERM, SIGTSTP};
        use tokio::signal::unix::{SignalKind, signal};
        let ending = [SIGTERM, HANG_UP, SIGINT, SIGQUIT];
        let flag = ENDING_FLAG.get_or_init(Arc::default);
        flag.store(false, Ordering::Relaxed);
        HAS_DEFAULTS.store(false, Ordering::Relaxed);
        for number in ending {
            signal_hook::flag::register_conditional_default(number, Arc::clone(&HAS_DEFAULTS))?;
            signal_hook::flag::register(number, Arc::clone(flag))?;
        }
        let ending = ending.map(|number| (number, Input::Ended(number)));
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
