//! A deterministic simulator of Kafka producer incidents.
//!
//! A scenario describes brokers, topics, clients and faults. The engine runs it in simulated time,
//! and the same scenario, seed and commands always give the same result.
//!
//! # Supported API
//!
//! | Step | Item |
//! |---|---|
//! | Load a file, a library scenario or text | [`scenario::open`] |
//! | Advance time and run commands | [`session::Session`] |
//! | Read record counts, metrics and expectations | [`report::Report`] |
//! | Print the command's report as text, JSON, `JUnit` or CSV | [`report::render_session`] |
//!
//! ```
//! use kdrill::report::{self, Format, Report};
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
//! println!("{}", report::render_session(&session, Format::Text));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Only the items in this documentation are supported. Hidden ones serve kdrill's own binary, tests
//! and benchmarks, and can change in any release.

#[doc(hidden)]
pub mod app;
#[doc(hidden)]
pub mod cli;
pub mod command;
mod compact;
mod experiment;
mod explain;
#[cfg(any(test, fuzzing))]
#[doc(hidden)]
pub mod fuzzing;
mod import;
#[doc(hidden)]
pub mod insight;
#[doc(hidden)]
pub mod kafka;
mod logs;
#[doc(hidden)]
pub mod os;
mod promql;
mod recording;
#[doc(hidden)]
pub mod rehearsal;
mod remedy;
pub mod report;
mod runbook;
pub mod scenario;
mod secrets;
pub mod session;
mod shell;
pub mod sim;
#[doc(hidden)]
pub mod text;
#[doc(hidden)]
pub mod tui;
mod wire;
