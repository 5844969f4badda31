//! Tests that no output of any subcommand replaces a scenario or has a misleading name.

use crate::support::sandbox::Sandbox;

/// Each ends with the flag that names an output.
const WRITERS: [&str; 14] = [
    "run base.toml -o",
    "run base.toml --format json -o",
    "run base.toml --trace",
    "diff base.toml base.toml -o",
    "sweep base.toml --format csv -o",
    "sweep base.toml --results",
    "swarm --runs 1 --results",
    "merge none.jsonl -o",
    "merge none.jsonl --results",
    "runbook none.md base.toml -o",
    "rehearse slow-acks --debrief",
    "alerts builtin base.toml -o",
    "serve base.toml -o",
    "keys a -o",
];
const PICTURES: [&str; 2] = [
    "shot base.toml --format txt -o",
    "record base.toml --asciicast v2 -o",
];

#[test]
fn no_output_replaces_a_scenario_under_any_name() {
    let sandbox = Sandbox::of("import");
    let scenario = sandbox.read("base.toml");
    let files = [
        ("mine.toml", &*scenario),
        ("mine.bak", &*scenario),
        ("unfinished.toml", "[scenario"),
    ];
    for (name, text) in files {
        sandbox.write(name, text);
        for writer in WRITERS.iter().chain(&PICTURES) {
            sandbox.run(&format!("{writer} {name}"), 2).has(name);
            assert_eq!(sandbox.read(name), text, "{writer}");
        }
    }
}

#[cfg(unix)]
#[test]
fn no_output_replaces_a_scenario_through_a_link_or_as_a_log() {
    let sandbox = Sandbox::of("import");
    sandbox.write("mine.toml", "[scenario");
    std::os::unix::fs::symlink("mine.toml", sandbox.path("report.txt")).unwrap();
    sandbox.run("run base.toml -o report.txt", 2);
    assert_eq!(sandbox.read("mine.toml"), "[scenario");

    sandbox.write("producer-p.log", "extends = 'base.toml'");
    sandbox.run("run base.toml --logs .", 4).has("a scenario");
    assert_eq!(sandbox.read("producer-p.log"), "extends = 'base.toml'");
}

#[test]
fn no_output_takes_the_name_of_another_format() {
    let sandbox = Sandbox::of("import");
    let all = WRITERS.iter().chain(&PICTURES).chain(&["new -o"]);
    let lines = all.flat_map(|it| [format!("{it} x.png"), format!("{it} x.PDF")]);
    let lines = lines.filter(|it| it != "diff base.toml base.toml -o x.png");
    let others = [
        "run base.toml --format text -o x.json",
        "diff base.toml base.toml -o x.csv",
        "sweep base.toml -o x.xml",
        "shot base.toml --format png -o x.txt",
    ];
    for line in lines.chain(others.map(String::from)) {
        sandbox.run(&line, 2).has("supported extensions");
        let name = line.rsplit(' ').next().unwrap();
        assert!(!sandbox.path(name).exists(), "{line}");
    }
}

#[test]
fn an_extension_selects_its_format() {
    let sandbox = Sandbox::of("import");
    for (command, name, format) in [
        ("run base.toml", "r.json", "json"),
        ("run base.toml", "r.xml", "junit"),
        ("run base.toml", "r.csv", "csv"),
        ("run base.toml", "r.out", "text"),
        ("diff base.toml base.toml", "r.json", "json"),
        ("keys a --partitions 3", "r.csv", "csv"),
        ("alerts builtin base.toml", "r.xml", "junit"),
    ] {
        sandbox.run(&format!("{command} -o {name}"), 0);
        let chosen = sandbox.run(&format!("{command} --format {format}"), 0);
        assert_eq!(sandbox.read(name), chosen.out, "{command} -o {name}");
    }
}
