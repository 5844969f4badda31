//! Values outside their tolerance. `docs/conformance.md` publishes each one, which also pins it:
//! the page goes stale if the simulated value changes. The other values of a case must still agree.

/// An explanation, and the `(probe/case, value)` pairs that it covers.
pub const KNOWN_MISSES: &[(&str, &[(&str, &str)])] = &[];

/// Whether a value is a known miss.
pub fn contains(case: &str, name: &str) -> bool {
    KNOWN_MISSES
        .iter()
        .any(|(_, misses)| misses.contains(&(case, name)))
}
