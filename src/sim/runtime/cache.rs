//! CPU cache prefetch helpers, which speed up the simulation engine and never change a result.
//!
//! A large cluster's state is far bigger than any cache, and each event reads another part of it.

use prefetch_index::prefetch_index;

const LINE: usize = 64;

/// Prefetches the cache line in which a value begins.
#[inline]
pub(crate) fn prefetch<T>(value: &T) {
    prefetch_index(std::slice::from_ref(value), 0);
}

/// Prefetches the first cache line of an element, which need not exist.
#[inline]
pub(crate) fn prefetch_at<T>(slice: &[T], index: usize) {
    prefetch_index(slice, index);
}

/// Prefetches `bytes` starting at a small field. `#[repr(C)]` decides what follows it.
#[inline]
pub(crate) fn prefetch_from<T>(first: &T, bytes: usize) {
    for line in 0..bytes.div_ceil(LINE) {
        prefetch_index(
            std::slice::from_ref(first),
            (line * LINE).div_ceil(size_of::<T>()),
        );
    }
}

/// Prefetches the first cache lines of a slice of small elements.
#[inline]
pub(crate) fn prefetch_start<T>(slice: &[T]) {
    const LINES_MAX: usize = 8;
    let per_line = const {
        if size_of::<T>() < LINE {
            LINE / size_of::<T>()
        } else {
            1
        }
    };
    let end = slice.len().min(LINES_MAX * per_line);
    let mut index = 0;
    while index < end {
        prefetch_index(slice, index);
        index += per_line;
    }
}
