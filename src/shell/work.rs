//! The simulated shell's work budget, which all commands, filters and expansions of one input
//! share.
//!
//! Work is counted, not timed, so a result does not depend on the machine. A unit is about a
//! nanosecond of a release build. Memory is bounded too, because a stored byte costs at least a
//! unit. The counter is thread-local, because jaq calls back through plain function pointers.

use std::cell::Cell;

const ALLOWANCE: usize = 500_000_000;
/// The cost of copying or scanning a byte.
pub(super) const BYTE: usize = 4;
/// The cost of a line, field or argument, beside that of its bytes.
pub(super) const ITEM: usize = 60;

thread_local! {
    static LEFT: Cell<usize> = const { Cell::new(ALLOWANCE) };
}

/// Resets the budget for a new input.
pub(super) fn renew() {
    LEFT.set(ALLOWANCE);
}

pub(crate) fn left() -> usize {
    LEFT.get()
}

/// Charges `count` times `cost` before the work is done. A failure exhausts the budget.
pub(crate) fn spend(count: usize, cost: usize) -> Result<(), String> {
    let left = LEFT.get().checked_sub(count.saturating_mul(cost));
    LEFT.set(left.unwrap_or(0));
    left.map(drop).ok_or_else(exhausted)
}

/// Charges for one pass over the lines of a text.
pub(super) fn spend_on(text: &str) -> Result<(), String> {
    spend(text.len(), BYTE)?;
    spend(memchr::memchr_iter(b'\n', text.as_bytes()).count(), ITEM)
}

pub(crate) fn exhausted() -> String {
    "the input needs too much time or memory".to_owned()
}
