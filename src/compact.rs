//! Sorting and ordered collections that compile to little code.
//!
//! The standard library generates about 8 KB of machine code for every call of `sort_by` or
//! `collect` into a `BTreeMap`, and about as much for every combination of key and value types.
//! kdrill has hundreds of each. Public interfaces keep the standard types, and hot loops keep the
//! standard sorts.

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
