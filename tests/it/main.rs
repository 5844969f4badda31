//! The integration test suite. It is one binary, because each further one would link the whole
//! simulator again, costing build time and disk space.

mod cli;
mod compatibility;
mod dashboard;
mod diagnosis;
mod engine;
mod import;
mod library;
mod monitoring;
mod rehearsal;
mod serve;
mod support;
mod tools;

/// The binary's allocator. Many tests simulate in this process.
#[cfg(target_os = "linux")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
