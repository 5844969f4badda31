//! The end card: every suggestion of the library has the effect that it promises.
