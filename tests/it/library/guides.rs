//! Runs the examples of every page of the manual and the README, each page in a sandbox.
//!
//! `CONTRIBUTING.md` lists the kinds of example, and the `<!-- test: … -->` comments that say how
//! to run one.

use std::fs;
use std::path::Path;

use crossterm::event::KeyCode;
use regex::Regex;

use crate::library::docs::{pages, root};
use crate::support::sandbox::{Printed, Sandbox};
use crate::support::stage::Stage;
use crate::support::tier::Tier;

const IMPORT_PAGE: &str = "docs/reference/imports.md";

/// A fenced code block.
struct Block {
    language: String,
    text: String,
    /// The instruction in a `<!-- test: … -->` comment directly before the block.
    mark: Option<String>,
    /// Whether only blank lines separate it from the previous block.
    adjacent: bool,
}

impl Block {
    /// The name in a first line such as `# checkout.toml`.
    fn file_name(&self) -> Option<&str> {
        let name = self.text.lines().next()?.strip_prefix("# ")?;
        (name.contains('.') && !name.contains(' ')).then_some(name)
    }

    /// The rest of the block's mark, if it starts with `kind`.
    fn marked(&self, kind: &str) -> Option<&str> {
        self.mark.as_deref()?.strip_prefix(kind)
    }
}

fn blocks(page: &Path) -> Vec<Block> {
    let text = fs::read_to_string(page).expect("a page");
    let mut lines = text.lines();
    let mut found = Vec::new();
    let mut mark = None;
    let mut adjacent = false;
    while let Some(line) = lines.next() {
        let line = line.trim();
        if let Some(language) = line.strip_prefix("```") {
            let body = lines.by_ref().take_while(|next| next.trim() != "```");
            found.push(Block {
                language: language.to_owned(),
                text: body.flat_map(|next| [next, "\n"]).collect(),
                mark: mark.take(),
                adjacent,
            });
            adjacent = true;
        } else if !line.is_empty() {
            assert!(mark.is_none(), "{}: a mark has no block", page.display());
            let comment = line.strip_prefix("<!-- test: ");
            mark = comment.map(|rest| rest.trim_end_matches(" -->").to_owned());
            adjacent = false;
        }
    }
    found
}

/// The blocks of all pages that name a file. Any page's commands can use them.
fn example_files() -> Vec<Block> {
    let mut found: Vec<Block> = Vec::new();
    for block in pages().iter().flat_map(|page| blocks(page)) {
        if let Some(name) = block.file_name() {
            let repeated = found.iter().any(|other| other.file_name() == Some(name));
            assert!(!repeated, "two examples are named {name}");
            found.push(block);
        }
    }
    found
}

/// The text of the manual's example file with this name.
pub fn example_file(name: &str) -> String {
    let mut files = example_files().into_iter();
    let file = files.find(|file| file.file_name() == Some(name));
    file.expect("an example of that name").text
}

/// Asserts that the output has every line of an excerpt, in which `…` stands for omitted text.
fn assert_excerpt<'a>(printed: Printed, lines: impl Iterator<Item = &'a str>) {
    let parts = lines.flat_map(|line| line.split('…'));
    parts.fold(printed, |printed, part| {
        printed.has(&part.split_whitespace().collect::<Vec<_>>().join(" "))
    });
}

/// Asserts that the command line accepts the arguments, up to a shell operator.
fn assert_parses(arguments: &str) {
    let words = shell_words::split(arguments).expect("balanced quotes");
    let own = words.iter().map(String::as_str);
    let own = own.take_while(|word| !["|", "&", ">"].contains(word));
    if let Err(error) = kdrill::cli::command().try_get_matches_from(own) {
        panic!("{arguments}\n{error}");
    }
}

fn key(name: &str) -> KeyCode {
    match name {
        "Space" => KeyCode::Char(' '),
        "Enter" => KeyCode::Enter,
        "Down" => KeyCode::Down,
        "Esc" => KeyCode::Esc,
        letter => KeyCode::Char(letter.parse().expect("a key")),
    }
}

/// The state of somebody who follows one page from the top.
struct Reader {
    sandbox: Sandbox,
    /// The dashboard that a `dashboard` mark opened, until a `prompt` mark.
    stage: Option<Stage>,
    /// The output of the previous block's last command.
    printed: Option<Printed>,
}

impl Reader {
    fn new(files: &[Block]) -> Self {
        let sandbox = Sandbox::empty();
        for file in files {
            let name = file.file_name().expect("a name");
            fs::create_dir_all(sandbox.path(name).parent().expect("a folder")).expect("writable");
            sandbox.write(name, &file.text);
        }
        Self {
            sandbox,
            stage: None,
            printed: None,
        }
    }

    fn follow(&mut self, block: &Block) {
        let printed = self.printed.take().filter(|_| block.adjacent);
        if let Some(name) = block.marked("dashboard ") {
            let stage = Stage::narrated(name, (80, 24));
            self.stage = Some(stage);
        } else if let Some(arguments) = block.marked("prompt ") {
            self.stage = None;
            return self.type_at_prompt(arguments, block);
        }
        match block.language.as_str() {
            "sh" => self.run_commands(block),
            "toml" => self.load_scenario(block),
            "console" => self.use_dashboard(block),
            "text" if self.stage.is_some() => self.use_dashboard(block),
            _ => {
                let stray = block.text.lines().find(|line| line.starts_with("kdrill "));
                assert_eq!(stray, None, "a command belongs in an `sh` block");
                if let Some(printed) = printed {
                    assert_excerpt(printed, block.text.lines());
                }
            }
        }
    }

    fn run_commands(&mut self, block: &Block) {
        let embedded = Regex::new(r"(?:^|[|;&(] ?|\b(?:do|time) )(kdrill\b.*)").expect("a pattern");
        let stated = Regex::new(r"# .*exits with (\d+)").expect("a pattern");
        for line in block.text.lines().map(str::trim) {
            if let Some(folder) = line.strip_prefix("cd ") {
                let folder = folder.split(' ').next().expect("a folder");
                self.sandbox.copy_files(&root().join(folder));
            }
            let Some((_, [command])) = embedded.captures(line).map(|it| it.extract()) else {
                continue;
            };
            if block.marked("not run, ").is_some() {
                assert_parses(command);
                continue;
            }
            let arguments = line.strip_prefix("kdrill").expect("a plain command");
            let code = stated
                .captures(line)
                .map(|found| found[1].parse().expect("a code"));
            self.printed = Some(self.sandbox.run(arguments, code.unwrap_or(0)));
        }
    }

    /// Runs a whole scenario, and validates a fragment as an extension of the marked scenario.
    fn load_scenario(&self, block: &Block) {
        let Some(name) = block.file_name() else {
            let base = block.marked("extends ");
            let base = base.unwrap_or_else(|| panic!("no name or mark:\n{}", block.text));
            let mut words = base.split(" with ");
            let base = words.next().expect("a scenario");
            let set: Vec<_> = words.collect();
            let text = format!("extends = {base:?}\nset = {set:?}\n{}", block.text);
            self.sandbox.write("fragment.toml", text);
            self.sandbox.run("check fragment.toml", 0);
            return;
        };
        let line = if block.marked("configuration").is_some() {
            format!("config check {name}")
        } else if block.text.contains("[challenge]") || block.marked("fails").is_some() {
            // The unchanged run is meant to miss its expectations.
            format!("check {name}")
        } else {
            format!("run {name} --replay-budget 0")
        };
        self.sandbox.run(&line, 0);
    }

    /// Plays the `:` lines as a runbook. The other lines are excerpts of their output.
    fn type_at_prompt(&self, arguments: &str, block: &Block) {
        let lines = block.text.lines();
        let commands: Vec<_> = lines.filter_map(|line| line.strip_prefix(':')).collect();
        let runbook = format!("```sh\n{}\n```", commands.join("\n"));
        self.sandbox.write("prompt.md", runbook);
        let line = format!("runbook prompt.md {arguments} --verbose --strict");
        let output = block.text.lines().filter(|line| !line.starts_with(':'));
        assert_excerpt(self.sandbox.run(&line, 0), output);
    }

    /// Presses keys and types commands. A line that is neither must be on the screen.
    fn use_dashboard(&mut self, block: &Block) {
        let mut stage = self.stage.take().expect("a `dashboard` or `prompt` mark");
        for line in block.text.lines() {
            stage = match line.strip_prefix("press ") {
                Some(keys) => stage.press(&keys.split(' ').map(key).collect::<Vec<_>>()),
                None if line.starts_with(':') => stage.type_in(line).press(&[KeyCode::Enter]),
                None => stage.shows(line),
            };
        }
        self.stage = Some(stage);
    }
}

fn check_pages(tier: Tier) {
    let files = example_files();
    let mut all = pages();
    all.sort();
    let mut failed = tier.select(all, 4);
    // A thread per page, one at a time, so that one failure does not hide the others.
    failed.retain(|page| {
        std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().name(page.display().to_string());
            let reading = thread.stack_size(8 << 20).spawn_scoped(scope, || {
                let mut reader = Reader::new(&files);
                for block in blocks(page) {
                    reader.follow(&block);
                }
            });
            reading.expect("a thread").join().is_err()
        })
    });
    assert!(failed.is_empty(), "{failed:#?}");
}

#[test]
fn the_examples_of_sampled_pages_work() {
    check_pages(Tier::Sample);
}

#[test]
fn every_client_sample_sets_the_linger() {
    let sandbox = Sandbox::empty();
    let page = fs::read_to_string(root().join(IMPORT_PAGE)).unwrap();
    let (_, table) = page.split_once("| Format | File | Sample |").unwrap();
    let (table, _) = table.split_once("\n\n").unwrap();
    for row in table.lines().skip(2) {
        let code: Vec<_> = row.split('`').skip(1).step_by(2).collect();
        sandbox.write(code[0], code[1..].join("\n"));
        sandbox.lint(code[0]).has(".ms=20");
    }
}

#[test]
fn every_cluster_sample_is_recognized() {
    let sandbox = Sandbox::of("../../docs/team-example");
    let blocks = blocks(&root().join(IMPORT_PAGE));
    let samples = blocks.iter().find(|block| block.text.starts_with("==> "));
    for sample in samples.unwrap().text.split("==> ").skip(1) {
        let (heading, content) = sample.split_once(" <==\n").unwrap();
        let (name, _) = heading.split_once(',').unwrap();
        sandbox.write(name, content);
        sandbox
            .run(&format!("new --describe topics.txt {name}"), 0)
            .has(&format!("{name}: read as"));
    }
}

#[test]
fn the_imported_team_example_works_in_another_folder() {
    let [first, second] = ["../../docs/team-example"; 2].map(Sandbox::of);
    let import = "new --properties application.yml --describe topics.txt --rate 20 -o ours.toml";
    first.run(import, 0);
    second.write("ours.toml", first.read("ours.toml"));
    drop(first);
    second.run(
        "runbook runbook.md missing-replica --on ours.toml --seed 1",
        0,
    );
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every page"]
    fn the_examples_of_the_other_pages_work() {
        check_pages(Tier::Rest);
    }
}
