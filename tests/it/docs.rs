//! Generated pages are current, links resolve, and the README's commands work.

use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use kdrill::scenario;
use regex::Regex;

use crate::sandbox::Sandbox;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The contents of a page's fenced code blocks in `language`.
pub fn code_blocks(page: &str, language: &str) -> Vec<String> {
    let text = fs::read_to_string(root().join(page)).expect("a page");
    let blocks = text.split("```").skip(1).step_by(2);
    blocks
        .filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n'))
        .map(str::to_owned)
        .collect()
}

/// Runs a page's `kdrill` lines in order. Each must exit with 0, or with 1 if its comment says so.
pub fn run_commands(page: &str, sandbox: &Sandbox) {
    let script = code_blocks(page, "sh").concat();
    let lines: Vec<_> = script
        .lines()
        .filter_map(|line| line.strip_prefix("kdrill "))
        .collect();
    assert!(!lines.is_empty(), "{page} has no commands");
    for line in lines {
        sandbox.run(line, i32::from(line.contains("exits with 1")));
    }
}

fn assert_current(page: &str, generated: &str) {
    let path = root().join(page);
    if std::env::var_os("KDRILL_UPDATE").is_some() {
        fs::write(&path, generated).expect("writable");
    }
    assert!(
        fs::read_to_string(path).is_ok_and(|stored| stored == generated),
        "{page} is out of date: run `KDRILL_UPDATE=1 cargo test is_current`"
    );
}

/// Appends the help of `command` and of all its subcommands.
fn append_help(page: &mut String, name: &str, command: &clap::Command) {
    let help = command.clone().term_width(80).render_long_help();
    writeln!(page, "\n## {name}\n\n```text").expect("a string");
    for line in help.to_string().trim_end().lines() {
        writeln!(page, "{}", line.trim_end()).expect("a string");
    }
    page.push_str("```\n");
    for sub in command.get_subcommands() {
        if sub.get_name() != "help" && !sub.is_hide_set() {
            append_help(page, &format!("{name} {}", sub.get_name()), sub);
        }
    }
}

#[test]
fn the_cli_reference_is_current() {
    let mut command = kdrill::cli::command();
    command.build();
    let mut page = "# Command line\n\nGenerated from `--help`.\n".to_owned();
    append_help(&mut page, "kdrill", &command);
    assert_current("docs/reference/cli.md", &page);
}

#[test]
fn the_scenario_reference_is_current() {
    assert_current("docs/reference/scenario.md", &scenario::reference());
}

#[test]
fn the_scenario_list_is_current() {
    let mut page = "# Scenarios\n\nGenerated from `scenarios/`. \
                    `kdrill NAME` runs a scenario, and `kdrill show NAME` prints its file.\n"
        .to_owned();
    for entries in scenario::library::list().chunk_by(|one, next| one.category == next.category) {
        writeln!(page, "\n## {}\n", entries[0].category).unwrap();
        page.push_str("| Scenario | Question | Level | Duration |\n|---|---|---|--:|\n");
        for entry in entries {
            writeln!(
                page,
                "| `{}` | {} | {} | {} s |",
                entry.name,
                crate::support::embedded(&entry.name).asks(),
                entry.level.expect("every scenario has a level").word(),
                entry.duration.as_seconds()
            )
            .unwrap();
        }
    }
    assert_current("docs/scenarios.md", &page);
}

#[test]
fn the_readme_commands_work() {
    run_commands("README.md", &Sandbox::of("../../docs/team-example"));
}

fn pages() -> impl Iterator<Item = PathBuf> {
    ["", "conformance", "docs", "docs/reference"]
        .into_iter()
        .flat_map(|folder| fs::read_dir(root().join(folder)).expect("readable"))
        .map(|entry| entry.expect("readable").path())
        .filter(|path| path.extension().is_some_and(|it| it == "md"))
}

/// A page without its fenced code blocks.
fn prose(page: &Path) -> String {
    let text = fs::read_to_string(page).expect("readable");
    text.split("```").step_by(2).collect()
}

/// Whether GitHub derives `anchor` from one of the page's headings.
fn has_anchor(page: &Path, anchor: &str) -> bool {
    let text = prose(page).to_lowercase();
    let mut headings = text.lines().filter(|line| line.starts_with('#'));
    headings.any(|heading| {
        let mut slug = heading.trim_start_matches(['#', ' ']).replace(' ', "-");
        slug.retain(|it| it.is_alphanumeric() || "-_".contains(it));
        slug == anchor
    })
}

#[test]
fn relative_links_and_source_paths_resolve() {
    let link = Regex::new(r"\]\(([^):#]*)#?([^):]*)\)").unwrap();
    let source = Regex::new(r"`((?:src|tests)/[a-z0-9_./-]+)`").unwrap();
    let mut broken = Vec::new();
    for page in pages() {
        let text = prose(&page);
        for (whole, [file, anchor]) in link.captures_iter(&text).map(|it| it.extract()) {
            let target = match file {
                "" => page.clone(),
                _ => page.parent().unwrap().join(file),
            };
            if !(target.exists() && (anchor.is_empty() || has_anchor(&target, anchor))) {
                broken.push(format!("{}: {whole}", page.display()));
            }
        }
        for (_, [path]) in source.captures_iter(&text).map(|it| it.extract()) {
            if !root().join(path).exists() {
                broken.push(format!("{}: {path}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}
