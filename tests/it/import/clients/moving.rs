//! Tests that scenario files written by `new` and `save` still open after their folder has moved.

use std::fs::{self, File};

use kdrill::scenario::{self, Overrides, Scenario, Source};
use kdrill::session::{Memory, Session};

use crate::support::sandbox::Sandbox;

const RULES: &str = "groups: [{ name: g, rules: [{ alert: Down, expr: up == 0 }] }]";

/// A sandbox with a project in `old/`.
fn project() -> Sandbox {
    let sandbox = Sandbox::of("import");
    fs::create_dir_all(sandbox.path("old/drills/deep")).expect("a folder");
    for (name, text) in [
        ("base.toml", &*sandbox.read("base.toml")),
        ("app.properties", "linger.ms=40"),
        ("keys.txt", "a\nb\n"),
        ("rules.yml", RULES),
    ] {
        sandbox.write(&format!("old/{name}"), text);
    }
    sandbox
}

/// Renames the project, and opens its scenarios, which must have read `app.properties`.
fn moved(sandbox: &Sandbox, files: &[&str]) -> Vec<Scenario> {
    fs::rename(sandbox.path("old"), sandbox.path("new")).expect("it moves");
    let open = |file: &&str| {
        let loaded = sandbox.open(&format!("new/{file}"), &[]);
        let client = loaded.config.producers[0].client.java().expect("Java");
        assert_eq!(client.linger_ms, 40, "{file}");
        loaded
    };
    files.iter().map(open).collect()
}

#[test]
fn a_new_scenario_refers_to_its_inputs_from_its_own_folder() {
    let sandbox = project();
    let absolute = sandbox.path("old/app.properties");
    sandbox.run("new --properties old/app.properties -o old/a.toml", 0);
    let line = format!(
        "new --properties '{}' -o old/drills/b.toml",
        absolute.display()
    );
    sandbox.run(&line, 0);
    assert!(
        sandbox
            .read("old/drills/b.toml")
            .contains("config-file = \"../app.properties\"")
    );
    // A pipe's destination is unknown, so paths are relative to the working directory.
    let piped = sandbox.run("new --properties old/app.properties", 0);
    let piped = piped.has("config-file = \"old/app.properties\"").out;
    sandbox.pipe(&piped, "check /dev/stdin", 0);
    let older = piped.replace("old/app.properties", absolute.to_str().unwrap());
    sandbox.write("old/drills/absolute.toml", older);
    sandbox.run("check old/drills/absolute.toml", 0);
    moved(&sandbox, &["a.toml", "drills/b.toml"]);
}

#[test]
#[cfg(target_os = "linux")]
fn redirected_output_refers_to_its_inputs_from_the_folder_of_the_file() {
    let sandbox = project();
    let file = File::create(sandbox.path("old/drills/a.toml")).unwrap();
    let mut command = sandbox.command("new --properties old/app.properties");
    assert!(command.stdout(file).output().unwrap().status.success());
    moved(&sandbox, &["drills/a.toml"]);
}

#[test]
#[cfg(unix)]
fn symbolic_links_do_not_change_what_a_path_means() {
    let sandbox = project();
    let link = |target: &str, name| {
        std::os::unix::fs::symlink(sandbox.path(target), sandbox.path(name)).unwrap();
    };
    link("old/drills/deep", "shortcut");
    sandbox.run("new --properties old/app.properties -o shortcut/a.toml", 0);
    link("old/drills/b.toml", "link.toml");
    sandbox.run("new --properties old/app.properties -o link.toml", 0);
    sandbox.run("check link.toml shortcut/a.toml", 0);
    // A link inside the project moves with it.
    fs::create_dir(sandbox.path("shared")).unwrap();
    sandbox.write("shared/app.properties", "linger.ms=40");
    link("shared", "old/conf");
    sandbox.run("new --properties old/conf/app.properties -o old/c.toml", 0);
    assert!(
        sandbox
            .read("old/c.toml")
            .contains("\"conf/app.properties\"")
    );
    moved(&sandbox, &["drills/deep/a.toml", "drills/b.toml", "c.toml"]);
}

fn save(sandbox: &Sandbox, loaded: Scenario, file: &str) {
    let session = Session::open(loaded, Memory::ForwardsOnly);
    session
        .save(Some(&sandbox.path(file)))
        .expect("it is saved");
}

#[test]
fn a_saved_run_keeps_the_files_of_its_overrides() {
    let sandbox = project();
    let rules = sandbox.path("old/rules.yml");
    let set = [
        &format!("prometheus.extra-rules=['{}', 'builtin']", rules.display()),
        "producer.p.config-file=app.properties",
        "producer.p.load.1.key={ file = 'keys.txt' }",
    ];
    for file in ["old/a.toml", "old/drills/b.toml"] {
        save(&sandbox, sandbox.open("old/base.toml", &set), file);
    }
    // Its `set` entries are inherited in another folder, which has a decoy.
    sandbox.write("old/drills/app.properties", "linger.ms=1");
    save(
        &sandbox,
        sandbox.open("old/a.toml", &[]),
        "old/drills/c.toml",
    );
    for loaded in moved(&sandbox, &["a.toml", "drills/b.toml", "drills/c.toml"]) {
        for name in ["rules.yml", "keys.txt"] {
            assert!(loaded.files().iter().any(|it| it.ends_with(name)), "{name}");
        }
    }
}

#[test]
fn a_run_that_is_saved_whole_keeps_the_files_of_its_text() {
    let sandbox = project();
    let own = "[[producer]]\nname = 'p'\nconfig-file = 'app.properties' # ours\n";
    sandbox.write("old/own.toml", format!("extends = 'base'\n{own}"));
    // As `--on` generates it.
    let source = Source::Text {
        name: "generated".to_owned(),
        text: format!("extends = '{}'", sandbox.path("old/own.toml").display()),
    };
    let generated = scenario::open(source, &Overrides::default()).unwrap();
    save(&sandbox, generated, "old/drills/a.toml");
    sandbox.write("old/gone.toml", sandbox.read("old/own.toml"));
    let loaded = sandbox.open("old/gone.toml", &[]);
    fs::remove_file(sandbox.path("old/gone.toml")).unwrap();
    save(&sandbox, loaded, "old/drills/b.toml");
    assert!(
        sandbox
            .read("old/drills/b.toml")
            .contains("\"../app.properties\" # ours")
    );
    moved(&sandbox, &["drills/a.toml", "drills/b.toml"]);
}
