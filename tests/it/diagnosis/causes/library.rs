//! Uses the library as a test of the findings: each lesson is about one of them.

use super::remedies::report;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

/// Each lesson with its key in one of the files that label them.
fn lessons(sandbox: &Sandbox, file: &str) -> Vec<[String; 2]> {
    let file: toml::Table = sandbox.read(file).parse().expect("well-formed");
    let mut all = Vec::new();
    for (subject, names) in file {
        let names: Vec<String> = names.try_into().expect("names");
        all.extend(names.into_iter().map(|name| [name, subject.clone()]));
    }
    all
}

fn check_subjects(tier: Tier) {
    let sandbox = Sandbox::of("remedies");
    let mechanisms = lessons(&sandbox, "mechanisms.toml");
    for [name, subject] in tier.select(lessons(&sandbox, "lessons.toml"), 8) {
        sandbox.write(
            "own.toml",
            format!("extends = '{name}'\nnarration = []\nexpect = []"),
        );
        let report = report(&sandbox, "own.toml --replay-budget 0");
        let mut findings = report["replays"]["problems"]
            .as_array()
            .expect("a list")
            .iter();
        let is_right = match subject.as_str() {
            "exceptions" => continue,
            "healthy" => findings.all(|it| it["role"] != "problem"),
            subject => findings.any(|it| it["symptom"] == subject && it["role"] != "intended"),
        };
        let why = report["answer"]["why"].to_string();
        let mut own = mechanisms.iter().filter(|[lesson, _]| *lesson == name);
        let names_mechanism = own.all(|[_, mechanism]| why.contains(mechanism));
        assert!(
            is_right && names_mechanism && report["answer"]["lesson"].is_null(),
            "{name}: {:#}",
            report["answer"]
        );
    }
}

#[test]
fn a_sampled_lesson_without_its_texts_has_its_subject_among_its_findings() {
    check_subjects(Tier::Sample);
}

#[test]
fn only_an_unchanged_lesson_gives_its_conclusion() {
    let lesson = |options| {
        report(&Sandbox::empty(), &format!("zombie {options}"))["answer"]["lesson"].is_string()
    };
    assert!(lesson("") && !lesson("--set timeline=[]") && !lesson("--until 3s"));
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "the whole library"]
    fn every_lesson_without_its_texts_has_its_subject_among_its_findings() {
        check_subjects(Tier::Rest);
    }

    #[test]
    #[ignore = "the whole library with its replays"]
    fn a_lessons_first_problem_has_a_tested_fix_unless_it_is_listed() {
        let sandbox = Sandbox::of("remedies");
        let unfixed = lessons(&sandbox, "unfixed.toml");
        for [name, _] in lessons(&sandbox, "lessons.toml") {
            let report = report(&sandbox, &name);
            let first = &report["replays"]["problems"][0];
            let lacks_fix = first["role"] == "problem" && first["fixes"][0]["verdict"] != "helps";
            let is_listed = unfixed.iter().any(|[lesson, _]| *lesson == name);
            assert_eq!(lacks_fix, is_listed, "{name}: {:#}", report["answer"]);
        }
    }
}
