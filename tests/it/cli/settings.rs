//! Tests the dashboard's configuration file, and the command line's help, manual and completions.

use std::fs;
use std::path::Path;
use std::process::Command;

use crossterm::event::KeyCode;
use kdrill::tui::state::settings::{Setting, Settings, describe, file};
use kdrill::tui::style::theme::ThemeName;
use proptest::prelude::*;
use ratatui::style::Style;

use crate::support::embedded;
use crate::support::stage::{MEDIUM, Stage};

fn read(text: &str) -> Result<Settings, String> {
    file::parse("config.toml", text, Settings::default())
}

fn stage(text: &str) -> Stage {
    Stage::of(
        embedded("full-buffer"),
        MEDIUM,
        read(text).expect("a sound file"),
    )
}

/// The exit code and standard output of `kdrill` with its configuration in `home`.
fn kdrill(home: &Path, words: &str) -> (Option<i32>, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_kdrill"))
        .args(words.split(' '))
        .env("XDG_CONFIG_HOME", home)
        .current_dir(home)
        .output()
        .expect("it runs");
    (
        output.status.code(),
        String::from_utf8_lossy(&output.stdout).into_owned(),
    )
}

#[test]
fn the_config_template_equals_the_defaults_and_its_commented_examples_parse() {
    let template = describe::template();
    assert_eq!(read(&template), Ok(Settings::default()));
    let examples: Vec<&str> = template
        .lines()
        .map(|line| {
            line.strip_prefix("# ")
                .filter(|rest| rest.contains(" = "))
                .unwrap_or(line)
        })
        .collect();
    assert_eq!(
        read(&examples.join("\n")).unwrap().layouts,
        Settings::default().layouts
    );
}

#[test]
fn every_config_file_error_is_marked_with_a_caret() {
    let text = "theme = 'ligth'\nmose = true\n[keys]\npause = 's'\nwhy = 'Hyper'\nfork = '1'\n[presets]\ncluster = ['fill lod']\nproducer = []\n[styles]\ntone.bad = 'bold blod'\n";
    insta::assert_snapshot!(read(text).unwrap_err());
}

proptest! {
    #[test]
    fn no_text_makes_the_reader_fail(
        text in r#"(theme|\[keys\]|\[\[presets\]\]|pause|styles\.|[=\[\]{}'"\n\r é日\x1b\\1]){0,20}"#
    ) {
        prop_assert!(!read(&text).err().unwrap_or_default().contains('\x1b'));
    }
}

#[test]
fn a_rebound_key_replaces_the_default_and_is_shown_in_hints() {
    let stage = stage("[keys]\npause = 'p'\nfaster = 'Ctrl+F'")
        .shows("p pause")
        .shows("< Ctrl+F speed");
    stage
        .type_in(" ")
        .lacks("paused")
        .type_in("p")
        .shows("paused")
        .type_in("T")
        .press(&[KeyCode::Enter; 4])
        .shows("p pauses, ");
}

#[test]
fn two_actions_may_swap_their_keys() {
    stage("[keys]\nwhy = 'i'\nfidelity = 'w'")
        .type_in("w")
        .shows("Fidelity:");
}

#[test]
fn a_preset_has_the_panes_that_the_file_gives_it() {
    stage("[presets]\ncluster = ['wait ledger']")
        .press(&[KeyCode::F(4)])
        .shows("9 Ledger")
        .lacks("5 Cluster");
}

#[test]
fn a_style_is_changed_by_its_meaning() {
    let looks = read("[styles]\ntone.bad = 'bold white on red'")
        .unwrap()
        .looks();
    assert_eq!(looks.styles.tone.bad, Style::new().bold().white().on_red());
}

#[test]
fn saving_a_setting_leaves_the_rest_of_the_file_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("config.toml");
    let text = "# Mine\ntheme  = \"dark\" # at night\n[keys]\nwhy = 'W'\n";
    fs::write(&path, text).unwrap();
    let mut settings = Settings::default();
    settings.theme = ThemeName::Light;
    file::keep(&path, Setting::Theme, &settings).unwrap();
    assert_eq!(
        fs::read_to_string(path).unwrap(),
        text.replace("dark", "light")
    );
}

#[test]
fn config_init_never_overwrites_and_shot_reads_the_file_only_with_the_config_flag() {
    let home = tempfile::tempdir().unwrap();
    let kdrill = |words| kdrill(home.path(), words);
    assert_eq!(
        (kdrill("config init").0, kdrill("config check").0),
        (Some(0), Some(0))
    );
    fs::write(kdrill("config path").1.trim(), "charset = 'ascii'").unwrap();
    assert_eq!(kdrill("config init").0, Some(2));
    assert!(kdrill("shot zombie").1.contains('╭'));
    assert!(
        kdrill("shot zombie --config kdrill/config.toml")
            .1
            .contains("+ 4 Transaction markers")
    );
}

#[test]
fn every_flag_is_in_the_help_the_manual_and_the_completions() {
    let home = tempfile::tempdir().unwrap();
    kdrill(home.path(), "man .");
    let completions = kdrill(home.path(), "completions fish").1;
    for command in kdrill::cli::command().get_subcommands() {
        let name = command.get_name();
        let help = kdrill(home.path(), &format!("{name} --help")).1;
        let page = fs::read_to_string(home.path().join(format!("kdrill-{name}.1")))
            .unwrap()
            .replace('\\', "");
        let shown = command.get_arguments().filter(|it| !it.is_hide_set());
        for flag in shown.filter_map(clap::Arg::get_long) {
            let completes = |line: &str| {
                line.contains(&format!("subcommand {name}\""))
                    && line.contains(&format!("-l {flag} "))
            };
            assert!(completions.lines().any(completes), "{name} {flag}");
            assert!(
                [&help, &page]
                    .iter()
                    .all(|text| text.contains(&format!("--{flag}"))),
                "{name} {flag}"
            );
        }
    }
}
