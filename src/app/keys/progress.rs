//! The progress bar of `kdrill keys`, shown on standard error for large inputs.

use std::io::IsTerminal;

use indicatif::ProgressBar;

use super::{Format, KeysArgs};
use crate::os::progress::bar;

/// The number of keys after which the bar appears. A smaller input ends too soon for it to be read.
const KEYS_MIN: u64 = 500_000;

/// A bar that appears after [`KEYS_MIN`] keys.
pub(super) struct Progress {
    bytes: Option<u64>,
    /// False if rows are streaming to the terminal.
    is_visible: bool,
    bar: Option<ProgressBar>,
}

impl Progress {
    /// A bar for an input of `bytes`, if the size is known.
    pub(super) fn new(bytes: Option<u64>, args: &KeysArgs) -> Self {
        let rows_on_screen = args.output.is_none()
            && args.format() != Format::Text
            && args.listed_max() > 0
            && std::io::stdout().is_terminal();
        Self {
            bytes,
            is_visible: !rows_on_screen,
            bar: None,
        }
    }

    /// Shows how many keys and bytes are done.
    pub(super) fn show(&mut self, keys: u64, bytes: u64) {
        if !self.is_visible || keys < KEYS_MIN {
            return;
        }
        let bar = self.bar.get_or_insert_with(|| bar(self.bytes));
        bar.set_position(bytes);
        bar.set_message(format!("{:.1} million keys", keys as f64 / 1e6));
    }
}
