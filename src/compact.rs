//! Sorting and ordered collections that compile to little code.
//!
//! The standard library generates a B-tree for each combination of key and value types, and a sort
//! for each comparison. kdrill has hundreds of both. The B-trees alone would add 7% to its machine
//! code, whose generation is most of a first build. Hot loops keep the standard sorts.

mod chunks;
mod map;
mod set;
mod sort;

pub(crate) use chunks::Chunks;
pub(crate) use map::SortedMap;
pub(crate) use set::SortedSet;
pub(crate) use sort::Sort;

/// Appends an item unless the list has it.
pub(crate) fn push_new<T: PartialEq>(items: &mut Vec<T>, item: T) {
    if !items.contains(&item) {
        items.push(item);
    }
}

/// The output function of the `SplitMix64` generator: neighbouring inputs give unrelated results,
/// the same on every platform.
pub(crate) const fn mix(state: u64) -> u64 {
    let state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let state = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let state = (state ^ (state >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    state ^ (state >> 31)
}
