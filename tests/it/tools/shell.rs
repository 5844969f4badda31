//! Tests the simulated shell with commands as runbooks write them. This file has the shared
//! fixture: a run of four brokers, of which broker 3 is dead.

mod blocks;
#[cfg(target_os = "linux")]
mod control_flow;
mod evidence;
mod filters;
mod hosts;
mod kubernetes;
mod markdown;
#[cfg(target_os = "linux")]
mod processes;
mod prompt;
mod runbook_lines;
mod safety;
mod statuses;
mod syntax;
mod work;

use std::path::{Path, PathBuf};
use std::sync::{LazyLock, Mutex};

use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::{SimSpan, SimTime};

fn scenario_file() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/bookings/bookings.toml")
}

#[derive(Clone)]
struct Shell(Session);

impl Shell {
    /// The run at 40 s.
    fn new() -> Self {
        static START: LazyLock<Mutex<Shell>> = LazyLock::new(|| {
            let loaded = scenario::open(Source::Path(scenario_file()), &Overrides::default());
            let mut session = Session::open(loaded.expect("it is valid"), Memory::Snapshots);
            let _ = session.advance_to(SimTime::from_seconds(40), u64::MAX);
            Mutex::new(Shell(session))
        });
        START.lock().expect("it is not poisoned").clone()
    }

    #[track_caller]
    fn ok(&mut self, text: &str) -> String {
        match self.0.command(text) {
            Ok(output) => output,
            Err(problem) => panic!("`{text}` failed: {problem}"),
        }
    }

    #[track_caller]
    fn shows(&mut self, text: &str, part: &str) -> &mut Self {
        let output = self.ok(text);
        assert!(output.contains(part), "`{text}` lacks `{part}`:\n{output}");
        self
    }

    #[track_caller]
    fn prints(&mut self, text: &str, expected: &str) -> &mut Self {
        assert_eq!(self.ok(text), expected, "{text}");
        self
    }

    #[track_caller]
    fn fails(&mut self, text: &str, part: &str) -> &mut Self {
        match self.0.command(text) {
            Ok(output) => panic!("`{text}` did not fail:\n{output}"),
            Err(problem) => {
                assert!(problem.to_string().contains(part), "`{text}`: {problem}");
                assert!(text.get(problem.range).is_some(), "{text}");
            }
        }
        self
    }

    fn pass(&mut self, seconds: u64) -> &mut Self {
        let target = self.0.now() + SimSpan::from_seconds(seconds);
        let _ = self.0.advance_to(target, u64::MAX);
        self
    }

    fn journal(&self) -> Vec<&str> {
        self.0.journal().iter().map(|it| it.line.as_str()).collect()
    }
}
