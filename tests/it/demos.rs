//! Tests of the demos.
