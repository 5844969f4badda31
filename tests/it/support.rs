//! Shared helpers of the integration tests: loading and running scenarios, running the binary, and
//! checking expectations and error messages.

pub mod plays;
pub mod sandbox;
pub mod stage;
pub mod tier;

use std::process::Command;
use std::sync::Arc;

use kdrill::insight::diagnosis::why::{Question, why};
use kdrill::insight::verdict::expect::judge::Outcome;
use kdrill::report::{Format, Report};
use kdrill::scenario::{self, Overrides, Paint, Scenario, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::Progress;
use kdrill::sim::time::{SimSpan, SimTime};

/// A scenario of the library.
pub fn embedded(name: &str) -> Arc<Scenario> {
    loaded(Source::Embedded(name.to_string()))
}

/// A scenario given as text.
pub fn written(text: &str) -> Arc<Scenario> {
    loaded(Source::Text {
        name: "test".to_string(),
        text: text.to_string(),
    })
}

/// Loads a scenario for the default layout, and panics if it is invalid.
pub fn loaded(source: Source) -> Arc<Scenario> {
    let mut it = scenario::open(source, &Overrides::default())
        .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
    (it.view, it.narration, it.lesson, it.challenge) = Default::default();
    Arc::new(it)
}

/// Runs a scenario to its end, as a headless run does.
pub fn run_to_end(scenario: Arc<Scenario>) -> Session {
    let mut session = Session::open(scenario, Memory::ForwardsOnly);
    while session.advance_to(session.end(), 1_000_000).progress == Progress::BudgetSpent {}
    session.finish();
    session
}

/// Runs a scenario up to this time.
pub fn run_to(scenario: Arc<Scenario>, moment: SimTime) -> Session {
    let mut session = Session::open(scenario, Memory::Snapshots);
    let _ = session.advance_to(moment, u64::MAX);
    session
}

/// `kdrill run` with these space-separated arguments.
pub fn kdrill_run(words: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kdrill"));
    command.arg("run").args(words.split(' '));
    command
}

/// What `kdrill run` prints.
pub fn printed(words: &str) -> String {
    String::from_utf8(kdrill_run(words).output().expect("it runs").stdout).expect("text")
}

/// The [`messages`] with which `kdrill run` refuses these arguments.
pub fn complaint(words: &str) -> String {
    let output = kdrill_run(words).output().expect("it runs");
    assert_eq!(output.status.code(), Some(2));
    messages(&String::from_utf8(output.stderr).expect("text"))
}

/// The simulated time at this many seconds.
pub fn seconds(seconds: f64) -> SimTime {
    SimTime::ZERO + SimSpan::from_nanos((seconds * 1e9) as u64)
}

/// Asserts that all expectations hold and the ledger balances. A failure prints a replay command.
pub fn assert_kept(session: &Session) {
    let name = &session.scenario().name;
    let replay = format!("replay: cargo run -- run {name} --headless");
    let broken: Vec<_> = session
        .insight()
        .judgements()
        .iter()
        .filter(|judgement| judgement.outcome != Outcome::Held)
        .map(|judgement| format!("{}: {}", judgement.name, judgement.observed))
        .collect();
    assert!(broken.is_empty(), "{name}: {broken:#?}\n{replay}");
    let account = session.insight().account(session.simulation());
    assert_eq!(account.imbalance(), None, "{name}\n{replay}");
}

/// The text report.
pub fn report_of(session: &Session) -> String {
    Report::of(session).render(Format::Text)
}

/// A scenario at its start, with its view and captions.
pub fn open_text(text: &str, memory: Memory) -> Session {
    let source = Source::Text {
        name: "test".to_owned(),
        text: text.to_owned(),
    };
    let loaded = scenario::open(source, &Overrides::default())
        .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
    Session::open(loaded, memory)
}

/// Runs [`open_text`] to its end.
pub fn run_text(text: &str) -> Session {
    let mut session = open_text(text, Memory::ForwardsOnly);
    let _ = session.advance_to(session.end(), u64::MAX);
    session.finish();
    session
}

/// Rendered problems without the input lines that they quote, which would match any word of the
/// input.
pub fn messages(rendered: &str) -> String {
    let is_quoted = |line: &&str| {
        let margin = line.split_once(" |");
        margin.is_some_and(|(number, _)| number.trim().parse::<usize>().is_ok())
    };
    let lines = rendered.lines().filter(|line| !is_quoted(line));
    lines.collect::<Vec<_>>().join("\n")
}

/// The [`messages`] with which `scenario::open` rejects a scenario.
pub fn rejection(text: &str) -> String {
    messages(&rendered_rejection(text))
}

/// A rejection as users see it, with the input lines that it quotes.
pub fn rendered_rejection(text: &str) -> String {
    let source = Source::Text {
        name: "test".to_owned(),
        text: text.to_owned(),
    };
    let problems = scenario::open(source, &Overrides::default()).expect_err("it is rejected");
    problems.render(Paint::Plain)
}

#[test]
fn a_rejection_does_not_contain_its_input() {
    let text = rejection("scenario = { title = 'quoted', duraton = '1s' }");
    assert!(
        text.contains("`duraton`") && !text.contains("quoted"),
        "{text}"
    );
}

/// The chains that explain the active warnings, one link per line.
pub fn why_warnings(session: &Session) -> String {
    let chains = why(Question::Warnings, session.simulation(), session.insight());
    let links = chains.iter().flatten().map(|link| link.text.as_str());
    links.collect::<Vec<_>>().join("\n")
}
