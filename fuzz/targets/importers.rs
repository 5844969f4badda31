//! Fuzz target for the importers of cluster descriptions, offsets and key lists.

#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| kdrill::fuzzing::importers(text));
