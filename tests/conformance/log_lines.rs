//! Conformance of the simulated logs: every log template must match a line recorded from real Kafka
//! with the same logger and level.

use regex::Regex;

use crate::comparison::Comparison;
use crate::golden::{self, Golden};

#[path = "../../src/logs/templates.rs"]
mod templates;
use templates::Template;

/// The recording has no such lines; see "Logs" in `docs/fidelity.md`.
const NOT_RECORDED: [&str; 8] = [
    "CLIENT_GONE",
    "CONFIG_VALUES",
    "IDLE_PEER",
    "MEMBERS_LATE",
    "NO_MAJORITY",
    "OUT_OF_MEMORY",
    "PERFORMANCE",
    "REPEATED_FETCH",
];

fn checked() -> impl Iterator<Item = (&'static str, &'static Template)> {
    let all = templates::ALL.iter().copied();
    all.filter(|(name, it)| it.logger != "application" && !NOT_RECORDED.contains(name))
}

fn pattern(template: &Template) -> Regex {
    let Template {
        logger,
        level,
        text,
    } = *template;
    let context = "(Producer clientId=[^,]+(, transactionalId=[^,]+)?\
                   |Consumer (instanceId=[^,]+, )?clientId=[^,]+, groupId=[^,]+)";
    let holes = [
        ("%d", r"-?\d+"),
        ("%n", r"\d+"),
        ("%s", ".*"),
        ("%l", r"/\S+"),
        ("%b", r"\S+:9092/(\d+|bootstrap)"),
        ("%c", context),
    ];
    let text = holes.iter().fold(regex::escape(text), |text, (hole, it)| {
        text.replace(hole, it)
    });
    let start = match level.len() {
        1 => format!(r"%{level}\|\d+\.\d{{3}}\|{logger}\|\S+#producer-\d+\|"),
        _ => level.to_owned(),
    };
    Regex::new(&format!("^{start} {text}$")).expect("a valid pattern")
}

fn logger(case: &str) -> &str {
    case.split_once('/').expect("PROCESS/LOGGER").1
}

fn compare_case(golden: &Golden, case: &str) -> Comparison {
    let lines = golden.cases[case]["lines"].as_array().expect("lines");
    let is_recorded = |template| {
        let pattern = pattern(template);
        lines
            .iter()
            .filter_map(|it| it.as_str())
            .any(|it| pattern.is_match(it))
    };
    let own = || checked().filter(|(_, it)| it.logger == logger(case));
    let recorded: Vec<_> = own()
        .filter(|(_, it)| is_recorded(it))
        .map(|it| it.0)
        .collect();
    let all: Vec<_> = own().map(|it| it.0).collect();
    Comparison::new(golden.path(case), "log wording").list("templates", &recorded, &all)
}

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("log-lines");
    golden
        .cases
        .keys()
        .map(|case| compare_case(&golden, case))
        .collect()
}

#[test]
fn every_template_matches_a_recorded_line() {
    let golden = golden::of("log-lines");
    for (name, template) in checked() {
        let is_recorded = golden
            .cases
            .keys()
            .any(|case| logger(case) == template.logger);
        assert!(is_recorded, "the logger of {name} was not recorded");
    }
    for comparison in compare() {
        assert!(comparison.holds(), "{comparison:?}");
    }
}
