//! Fuzz target for scenario files, their diagnostics and `--set`.

#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| kdrill::fuzzing::scenario(text));
