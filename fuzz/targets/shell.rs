//! Fuzz target for the simulated shell that runs operators' commands.

#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| kdrill::fuzzing::shell(text));
