//! Test root and shared helpers for scenario loading: valid files, and the errors for invalid ones.

mod extending;
mod files;
mod invalid_input;
mod keys;
mod loading;
mod problems;
mod rdkafka;
mod secrets;

use super::*;

/// A minimal valid scenario.
const SMALL: &str = "\
[scenario]
title = \"Small\"
duration = \"60s\"

[cluster]
brokers = 3

[[topic]]
name = \"events\"
partitions = 6

[[producer]]
name = \"trips\"

[[producer.load]]
topic = \"events\"
rate = 100
";

/// [`SMALL`] with more text appended.
fn small_and(more: &str) -> String {
    format!("{SMALL}{more}")
}

fn load_text(text: &str) -> Result<Scenario, Problems> {
    load_with(text, &[])
}

fn load_with(text: &str, set: &[&str]) -> Result<Scenario, Problems> {
    let set = set.iter().map(|set| (*set).to_owned()).collect();
    let overrides = Overrides {
        set,
        ..Overrides::default()
    };
    open(
        Source::Text {
            name: "small.toml".into(),
            text: text.into(),
        },
        &overrides,
    )
}

/// The rendered errors of a scenario text.
fn refused(text: &str) -> String {
    match load_text(text) {
        Ok(_) => "nothing is wrong".to_owned(),
        Err(problems) => problems.render(Paint::Plain),
    }
}

/// The notes of a text that loads.
fn noted(text: &str) -> String {
    let scenario = load_text(text).unwrap();
    scenario
        .notes
        .iter()
        .map(|note| note.rendered.as_str())
        .collect::<Vec<_>>()
        .join("\n\n")
}

/// Compares with the snapshot file of this name.
fn golden(name: &str, text: &str) {
    insta::with_settings!({
        omit_expression => true,
        prepend_module_to_snapshot => false,
        snapshot_path => "tests/snapshots",
    }, {
        insta::assert_snapshot!(name, text);
    });
}
