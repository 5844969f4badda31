//! Tests what a report's opening leads with, and that its details say each thing once.

use serde::Deserialize;

use crate::library::demos::words;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

/// A row of `cases.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    run: String,
    says: Vec<String>,
    #[serde(default)]
    omits: Vec<String>,
    #[serde(default)]
    is_large: bool,
}

const STRIDE: usize = 10;

fn cases(is_large: bool) -> Vec<Case> {
    let text = Sandbox::of("answers").read("cases.toml");
    let file: toml::Table = text.parse().expect("well-formed");
    let mut cases: Vec<Case> = file["case"].clone().try_into().expect("well-formed");
    cases.retain(|it| it.is_large == is_large);
    cases
}

fn check_cases(cases: &[Case]) {
    let sandbox = Sandbox::of("answers");
    let mut misses = Vec::new();
    for case in cases {
        let mut command = sandbox.command(&format!("run --headless --brief {}", case.run));
        let report = String::from_utf8(command.output().expect("it runs").stdout).expect("text");
        let opening = words(&report);
        let mut phrases = case.says.iter();
        let rest = phrases.try_fold(&*opening, |rest, it| Some(rest.split_once(it)?.1));
        if rest.is_none() || case.omits.iter().any(|it| opening.contains(it)) {
            misses.push(format!("{}: {opening}", case.run));
        }
    }
    assert!(misses.is_empty(), "{}", misses.join("\n"));
}

#[test]
fn a_sampled_opening_leads_with_the_worst_harm_or_says_that_there_is_none() {
    check_cases(&Tier::Sample.select(cases(false), STRIDE));
}

#[test]
fn a_report_has_one_chain_one_fix_and_one_message_for_each_warning() {
    let report = Sandbox::empty().run("dead-leader --headless", 0).out;
    for phrase in [
        "← broker 1 killed",
        "replication-factor=3 on topic events",
        "is filling its buffer",
        "records due, but never sent",
    ] {
        assert_eq!(
            words(&report).matches(phrase).count(),
            1,
            "{phrase}: {report}"
        );
    }
}

#[test]
fn a_brief_report_is_the_start_of_a_verbose_one_and_its_command_applies_the_fix() {
    let sandbox = Sandbox::of("answers");
    let run = |options: &str| {
        sandbox
            .run(&format!("faraway.toml --headless {options}"), 0)
            .out
    };
    let [brief, verbose, piped] = ["--brief", "--verbose", ""].map(run);
    let replay = verbose.find("  Replay ").expect("that row");
    let fix = verbose.find("  Fix ").expect("the next row");
    let opening = [&verbose[..replay], &verbose[fix..]].concat();
    assert!(
        opening.starts_with(&brief) && !brief.contains("Diagnosis"),
        "{brief}"
    );
    assert_eq!(verbose, piped);

    let (_, command) = brief.split_once("Try it   kdrill ").expect("a command");
    let fixed = sandbox.run(&format!("{} --format json", command.replace("\\\n", "")), 0);
    assert_eq!(fixed.json()["totals"]["records_unsent"], 0);
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a run with its replays for each case"]
    fn every_remaining_opening_leads_with_the_worst_harm_or_says_that_there_is_none() {
        check_cases(&Tier::Rest.select(cases(false), STRIDE));
    }

    #[test]
    #[ignore = "runs of millions of events with their replays"]
    fn the_opening_of_a_large_run_leads_with_its_worst_harm() {
        check_cases(&cases(true));
    }
}
