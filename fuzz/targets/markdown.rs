//! Fuzz target for runbook Markdown and its placeholders.

#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| kdrill::fuzzing::markdown(text));
