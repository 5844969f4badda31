//! Fuzz target for client configuration files of every syntax, and their validation.

#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| kdrill::fuzzing::properties(text));
