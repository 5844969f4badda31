//! Runs every library scenario headless: its expectations hold, its record counts balance, and its
//! report matches the regression snapshot in `tests/golden/scenarios`.

use std::sync::Arc;

use crate::support::{assert_kept, embedded, report_of, run_to_end};
use kdrill::insight::judge::Outcome;
use kdrill::scenario::{self, Overrides, Source, library};

const SECOND_SEED: u64 = 12_345;

/// Ends the name of an expectation that need only hold with the scenario's own seed.
const SEED_SPECIFIC: &str = "(seed-specific)";

#[test]
fn every_scenario_meets_its_expectations_and_matches_its_snapshot() {
    for name in library::names() {
        let session = run_to_end(embedded(&name));
        assert_kept(&session);
        let mut settings = insta::Settings::clone_current();
        settings.set_snapshot_path("../golden/scenarios");
        settings.set_prepend_module_to_snapshot(false);
        settings.set_description("regression snapshot");
        settings.set_omit_expression(true);
        settings.bind(|| insta::assert_snapshot!(name, report_of(&session)));
    }
}

#[test]
fn every_scenario_meets_its_expectations_with_a_second_seed() {
    let overrides = Overrides {
        seed: Some(SECOND_SEED),
        ..Overrides::default()
    };
    let mut failures = Vec::new();
    for name in library::names() {
        let scenario = scenario::load(Source::Embedded(name.clone()), &overrides);
        let session = run_to_end(Arc::new(scenario.expect("library scenarios load")));
        for result in session.insight().judgements() {
            if result.outcome != Outcome::Held && !result.name.ends_with(SEED_SPECIFIC) {
                failures.push(format!("{name}: {}: {}", result.name, result.observed));
            }
        }
        let account = session.insight().account(session.simulation());
        assert_eq!(account.imbalance(), None, "{name}");
    }
    assert!(failures.is_empty(), "--seed {SECOND_SEED}: {failures:#?}");
}
