#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| kdrill::fuzzing::rules(text));
