//! Fuzz target for the parsing and evaluation of Prometheus rule files.

#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| kdrill::fuzzing::rules(text));
