//! Fuzz target for rehearsal scripts, key scripts and `config.toml`.

#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| kdrill::fuzzing::scripts(text));
