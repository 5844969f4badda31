//! The released entry point for picking a random rehearsal incident, kept for library users.

use super::pick_for;
use crate::scenario::Source;

/// A library incident, drawn by `seed` among those of `level` (1 is the easiest).
/// It is `last` only if there is no other.
pub fn pick(seed: u64, level: Option<u8>, last: Option<&str>) -> Option<Source> {
    pick_for(0, seed, level, last).map(Source::Embedded)
}
