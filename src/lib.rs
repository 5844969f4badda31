//! A deterministic simulator of Kafka producer incidents.
//!
//! A scenario describes brokers, topics, clients and faults. The engine runs it in simulated time,
//! and the same scenario, seed and commands always give the same result.
//!
//! # Recommended API
//!
//! | Step | Item |
//! |---|---|
//! | Load a file, a library scenario or text | [`scenario::open`] |
//! | Advance time and run commands | [`session::Session`] |
//! | Read record counts, metrics and expectations | [`report::Report`] |
//! | Format text, JSON, `JUnit` or CSV | [`report::render`] |
//!
//! ```
//! use kdrill::report::Report;
//! use kdrill::scenario::{self, Overrides, Source};
//! use kdrill::session::{Memory, Session};
//!
//! let source = Source::Embedded("zombie".to_owned());
//! let scenario = scenario::open(source, &Overrides::default())?;
//! let mut session = Session::open(scenario, Memory::ForwardsOnly);
//! let _ = session.advance_to(session.end(), u64::MAX);
//! println!("{}", session.command("kafka-topics.sh --describe")?);
//! session.finish();
//!
//! let report = Report::of(&session);
//! assert!(report.expectations.iter().all(|it| it.held == Some(true)));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! The other modules are stable too, but lower level: [`kafka`] has hashes, sizes and
//! configuration rules, [`sim`] the engine, [`insight`] metrics and events, and [`tui`] the
//! dashboard. `docs/dev/architecture.md` describes the layers.

mod app;
pub mod cli;
pub mod command;
mod compact;
mod explain;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod import;
pub mod insight;
pub mod kafka;
mod logs;
mod os;
mod promql;
pub mod rehearsal;
pub mod report;
mod runbook;
pub mod scenario;
mod secrets;
pub mod session;
mod shell;
pub mod sim;
mod text;
pub mod tui;
mod wire;

// Public paths of modules that are defined elsewhere.
pub use crate::app::alerts;
pub use crate::app::diff;
pub use crate::app::headless;
pub use crate::app::keys;
pub use crate::app::lint;
pub use crate::app::merge;
pub use crate::app::recording;
pub use crate::app::scaffold;
pub use crate::app::screenshot as still;
pub use crate::app::swarm;
pub use crate::app::sweep;
pub use crate::os::home;
