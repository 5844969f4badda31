//! Entry point of the `kdrill` binary: selects the allocator and calls `kdrill::cli::main`.

/// A large cluster touches hundreds of megabytes at random, and gains from huge pages.
#[cfg(target_os = "linux")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    kdrill::cli::main()
}
