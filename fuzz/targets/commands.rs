//! Fuzz target for the command parsers of the dashboard's prompt.

#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| kdrill::fuzzing::commands(text));
