//! The `JUnit` XML report format: one suite per scenario, and one test case per expectation.
//!
//! A failed expectation is a failure. An inconclusive one, or a scenario that could not be loaded,
//! is an error. Durations are omitted, because wall-clock times are not reproducible.

use crate::insight::verdict::caveat::CaveatKind;
use crate::insight::verdict::expect::judge;
use crate::text::strings::escaped_lines;
use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus, TestSuite};

use super::seeds::Seeds;
use super::served;
use super::{Expected, Outcome, Report, diagnosis};

/// All outcomes as XML.
pub(super) fn render(outcomes: &[Outcome]) -> String {
    let suites = outcomes.iter().map(|outcome| match outcome {
        Outcome::Ran(report) => of_run(report),
        Outcome::Unloadable { scenario, problem } => {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
            status
                .set_message("the scenario could not be loaded")
                .set_description(problem.as_str());
            single_case(scenario, "loads", status)
        }
        Outcome::Skipped { scenario, reason } => single_case(scenario, "applies", skipped(reason)),
    });
    document("kdrill", suites.collect())
}

/// Renders suites as XML, with a trailing newline.
pub(crate) fn document(name: &str, suites: Vec<TestSuite>) -> String {
    let mut all = quick_junit::Report::new(name);
    all.add_test_suites(suites);
    // The writer fails only on I/O, and this writes to memory.
    let xml = all.to_string().unwrap_or_default();
    format!("{}\n", escaped_lines(&xml).trim_end())
}

pub(crate) fn test_case(class: &str, name: &str, status: TestCaseStatus) -> TestCase {
    let mut case = TestCase::new(name, status);
    case.set_classname(class);
    case
}

fn of_run(report: &Report) -> TestSuite {
    let mut suite = TestSuite::new(report.scenario.as_str());
    let case = |name: &str, status| test_case(&report.scenario, name, status);
    if report.expectations.is_empty() {
        suite.add_test_case(case("the run", TestCaseStatus::success()));
    }
    if let Some(focus) = &report.focus {
        suite.add_property(("focus", focus.text().as_str()));
    }
    let expectations = report.expectations.iter();
    suite.add_test_cases(expectations.map(|it| case(&it.name, status(it))));
    if let Some(seeds) = &report.seeds {
        suite.add_test_case(case("every seed", of_seeds(seeds, report.seed)));
    }
    for caveat in &report.caveats {
        match caveat.kind {
            _ if report.is_strict => {
                suite.add_test_case(case(&caveat.summary, failure(&caveat.detail)))
            }
            CaveatKind::FaultRefitted | CaveatKind::LessonChanged => {
                suite.add_property(("caveat", caveat.text().as_str()))
            }
            _ => suite.add_test_case(case(&caveat.summary, skipped(&caveat.detail))),
        };
    }
    let real = report.real_clients.as_ref();
    for name in real.iter().flat_map(|it| &it.not_applicable) {
        let status = skipped("not applicable: it needs a simulated client");
        suite.add_test_case(case(name, status));
    }
    for name in real.iter().flat_map(|it| &it.lesson_expectations) {
        let status = skipped("not applicable: it describes the library scenario's own clients");
        suite.add_test_case(case(name, status));
    }
    if real.is_some_and(|it| it.is_command_down) {
        let status = skipped(served::COMMAND_IS_DOWN);
        suite.add_test_case(case(served::COMMAND_SUCCEEDS, status));
    }
    let text = diagnosis::text(report, None);
    if !text.is_empty() {
        suite.set_system_out(text.trim_start());
    }
    suite
}

fn of_seeds(seeds: &Seeds, shown: u64) -> TestCaseStatus {
    let kind = match seeds.outcome() {
        judge::Outcome::Held => return TestCaseStatus::success(),
        judge::Outcome::Failed => NonSuccessKind::Failure,
        _ => NonSuccessKind::Error,
    };
    let replay = seeds.command().unwrap_or_default();
    let mut status = TestCaseStatus::non_success(kind);
    status
        .set_message(seeds.summary())
        .set_description(format!("{} {replay}", seeds.sentences(shown)).trim_end());
    status
}

pub(crate) fn failure(reason: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
    status.set_message(reason);
    status
}

pub(crate) fn skipped(reason: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::skipped();
    status.set_message(reason);
    status
}

fn status(expected: &Expected) -> TestCaseStatus {
    let kind = match expected.held {
        Some(true) => return TestCaseStatus::success(),
        Some(false) => NonSuccessKind::Failure,
        None => NonSuccessKind::Error,
    };
    let mut status = TestCaseStatus::non_success(kind);
    let (summary, diff) = expected.summary_and_diff();
    status.set_message(summary).set_type(expected.word());
    let description = expected.replay.as_deref().unwrap_or(diff);
    if !description.is_empty() {
        status.set_description(description);
    }
    status
}

fn single_case(scenario: &str, name: &str, status: TestCaseStatus) -> TestSuite {
    let mut suite = TestSuite::new(scenario);
    suite.add_test_case(test_case(scenario, name, status));
    suite
}
