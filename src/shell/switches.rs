//! The options of `set` and `bash` in the simulated shell.

use super::machine::{Stop, unsupported};
use crate::text::pattern::is_in;

/// These have no effect on standard output or on a status, since there is no globbing or `trap`.
const IGNORED: &str = "x xtrace v verbose f noglob E errtrace T functrace h hashall history";

#[derive(Clone, Copy)]
pub(super) enum Switch {
    ExitsOnError,
    Pipefail,
    RejectsUnset,
    ExportsAll,
}

/// The options that are on.
#[derive(Clone, Copy, Default)]
pub(crate) struct Switches([bool; 4]);

impl Switches {
    pub(super) const fn has(self, switch: Switch) -> bool {
        self.0[switch as usize]
    }

    pub(super) const fn turn(&mut self, switch: Switch, is_on: bool) {
        self.0[switch as usize] = is_on;
    }

    /// Applies the leading options, and returns the other words, from any `--` on. `is_own` takes
    /// the caller's own options.
    pub(super) fn apply<'a>(
        &mut self,
        mut words: &'a [String],
        is_own: &mut dyn FnMut(&str) -> bool,
    ) -> Result<&'a [String], Stop> {
        while let Some((word, rest)) = words.split_first()
            && let Some(letters) = word.strip_prefix(['-', '+'])
            && word != "--"
        {
            words = rest;
            if is_own(word) {
                continue;
            }
            for letter in letters.matches(|_| true) {
                let name = match (letter, words.split_first()) {
                    ("o", Some((name, rest))) => {
                        words = rest;
                        name
                    }
                    _ => letter,
                };
                let switch = match name {
                    "e" | "errexit" => Switch::ExitsOnError,
                    "pipefail" => Switch::Pipefail,
                    "u" | "nounset" => Switch::RejectsUnset,
                    "a" | "allexport" => Switch::ExportsAll,
                    _ if is_in(name, IGNORED) || is_own(name) => continue,
                    _ => return Err(unsupported(format!("the option `{word}` is not supported"))),
                };
                self.turn(switch, word.starts_with('-'));
            }
        }
        Ok(words)
    }
}
