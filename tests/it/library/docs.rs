//! The manual: its generated pages are current, and links to it and within it resolve.

use std::fs;
use std::path::{Path, PathBuf};

use kdrill::scenario;
use regex::Regex;

pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The repository's files, without build output, recordings and fixtures.
fn files(folder: &Path) -> Vec<PathBuf> {
    const SKIPPED: [&str; 6] = [
        "target",
        "golden",
        "fixtures",
        "corpus",
        "artifacts",
        "node_modules",
    ];
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("readable").flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let hidden = name.starts_with('.') && name != ".ci" && name != ".github";
        if hidden || SKIPPED.contains(&name.as_str()) {
            continue;
        }
        if entry.file_type().expect("a file type").is_dir() {
            found.extend(files(&entry.path()));
        } else {
            found.push(entry.path());
        }
    }
    found
}

fn is_page(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "md")
}

/// Every Markdown page of the manual, the top folder and the conformance harness.
pub fn pages() -> Vec<PathBuf> {
    let mut pages = files(&root().join("docs"));
    let top = fs::read_dir(root()).expect("readable").flatten();
    pages.extend(top.map(|entry| entry.path()));
    pages.extend(files(&root().join("conformance")));
    pages.retain(|path| is_page(path));
    pages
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

#[test]
fn the_scenario_reference_is_current() {
    assert_current("docs/reference/scenario.md", &scenario::reference());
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

#[test]
fn every_page_that_the_source_and_scripts_name_exists() {
    let mention = Regex::new(r"(?:[^/\w]|\.\./)(docs/[\w./-]*\w)").unwrap();
    let folders = [
        "src",
        "scenarios",
        "tests",
        "benches",
        "conformance",
        "docs",
        "fuzz",
        "monitoring",
        "recipes",
        ".ci",
    ];
    // A published crate has neither `fuzz` nor `.ci`.
    let folders = folders.iter().map(|folder| root().join(folder));
    let sources = folders.filter(|it| it.exists()).flat_map(|it| files(&it));
    let top = ["Cargo.toml", "README.md", "CONTRIBUTING.md"].map(|name| root().join(name));
    let mut broken = Vec::new();
    for file in sources.chain(top) {
        let text = fs::read_to_string(&file).unwrap_or_default();
        for (_, [path]) in mention.captures_iter(&text).map(|it| it.extract()) {
            if !root().join(path).exists() {
                broken.push(format!("{}: {path}", file.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}
