//! Tests of the expectations.
