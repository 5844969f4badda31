//! Fuzz target for Kafka protocol request frames, without their length prefix.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| kdrill::fuzzing::frames(bytes));
