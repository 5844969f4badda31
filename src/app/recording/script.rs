//! Parses the key script of `kdrill record --keys`: the keys to press and the text to type, one
//! action per line.
//!
//! ```text
//! # comments and empty lines are ignored
//! at 12s press space              # when the simulated clock shows 12 s
//! type ":broker kill 2"           # one character per frame
//! press Enter
//! wait 2s                         # seconds of the recording
//! press Tab Tab e
//! say "The pool is full."         # a caption
//! ```

use std::fmt;
use std::path::Path;

use crossterm::event::KeyEvent;

use crate::command::units;
use crate::os::input::{self, FileKind};
use crate::sim::time::SimSpan;
use crate::text::strings::escaped;
use crate::tui::keys::key::Key;
use crate::tui::state::msg::Msg;
use crate::tui::state::pace::Speed;

/// One step of a recording.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Action {
    /// Wait until this simulated time.
    At(SimSpan),
    /// Wait this long in recording time.
    Wait(SimSpan),
    /// Press a key.
    Press(KeyEvent),
    /// Type a character, and end the frame so that it is seen.
    Type(char),
    /// Show a caption from now on. An empty one restores the playbook's captions.
    Say(String),
    /// Send a message to the dashboard, regardless of key bindings.
    Tell(Msg),
    /// If an overlay is open, leave time to read it and then close it.
    Read,
    /// Stop the simulated clock.
    Pause,
    /// Run at this speed.
    Play(Speed),
    /// Close what a command of an attempt has opened, and run at this speed.
    Resume(Speed),
}

/// A parsed key script.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Script {
    actions: Vec<Action>,
}

/// An invalid line of a key script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScriptProblem {
    /// The line number, from 1.
    pub line: usize,
    /// The error message.
    pub text: String,
}

impl fmt::Display for ScriptProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.text)
    }
}

impl std::error::Error for ScriptProblem {}

impl Script {
    /// Reads a script file. The error is ready to print.
    pub fn read(path: &Path) -> Result<Self, String> {
        let text =
            input::read(path, FileKind::Script).map_err(|error| input::unreadable(path, &error))?;
        Self::parse(&text)
            .map_err(|problem| escaped(&format!("error: {}, {problem}", path.display())))
    }

    /// Parses the text of a script.
    pub fn parse(text: &str) -> Result<Self, ScriptProblem> {
        let mut actions = Vec::new();
        for (number, line) in (1..).zip(text.lines()) {
            let problem = |text: String| ScriptProblem { line: number, text };
            let words = shell_words::split(line)
                .map_err(|_unclosed| problem("unterminated quotation mark".to_owned()))?;
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            read(&words, &mut actions).map_err(problem)?;
        }
        Ok(Self { actions })
    }

    /// All the text that the script types, with a line break for each non-character key.
    pub(super) fn typed(&self) -> String {
        let typed = self.actions().filter_map(|action| match action {
            Action::Type(c) => Some(*c),
            Action::Press(key) => Some(key.code.as_char().unwrap_or('\n')),
            _ => None,
        });
        typed.collect()
    }

    pub(super) fn actions(&self) -> impl Iterator<Item = &Action> {
        self.actions.iter()
    }
}

fn read(words: &[&str], actions: &mut Vec<Action>) -> Result<(), String> {
    const EXPECTED: &str =
        "expected `at TIME …`, `wait TIME`, `press KEY …`, `say \"TEXT\"` or `type \"TEXT\"`";
    match words {
        [] => {}
        ["at", time, rest @ ..] => {
            actions.push(Action::At(duration(time)?));
            read(rest, actions)?;
        }
        ["wait", time] => actions.push(Action::Wait(duration(time)?)),
        ["press", keys @ ..] if !keys.is_empty() => {
            for name in keys {
                actions.push(Action::Press(name.parse::<Key>()?.into()));
            }
        }
        ["say", text] => actions.push(Action::Say((*text).to_owned())),
        ["type", text] => actions.extend(text.chars().map(Action::Type)),
        _ => return Err(EXPECTED.to_owned()),
    }
    Ok(())
}

fn duration(text: &str) -> Result<SimSpan, String> {
    units::duration(text).map_err(|problem| problem.to_string())
}

#[cfg(test)]
mod tests {
    use crossterm::event::{KeyCode, KeyModifiers};

    use super::*;

    #[test]
    fn an_at_line_parses_into_a_wait_and_its_key_presses() {
        let script = Script::parse("# a demo\n\nat 12s press space Ctrl+R\n").unwrap();
        let press = |code, modifiers| Action::Press(KeyEvent::new(code, modifiers));
        let expected = [
            Action::At(SimSpan::from_seconds(12)),
            press(KeyCode::Char(' '), KeyModifiers::NONE),
            press(KeyCode::Char('r'), KeyModifiers::CONTROL),
        ];
        assert_eq!(script.actions, expected);
    }

    #[test]
    fn a_type_line_parses_into_one_action_per_character() {
        let script = Script::parse("type \":broker kill 2\"").unwrap();
        let typed: String = script
            .actions
            .iter()
            .map(|action| match action {
                Action::Type(c) => *c,
                other => panic!("{other:?}"),
            })
            .collect();
        assert_eq!(typed, ":broker kill 2");
    }

    #[test]
    fn an_invalid_line_is_reported_with_its_line_number() {
        let problem = |text| Script::parse(text).unwrap_err().to_string();
        assert_eq!(problem("\npress hyper"), "line 2: unknown key `hyper`");
        assert!(problem("jump").starts_with("line 1: expected `at TIME …`"));
        assert!(problem("type \"open").contains("unterminated"));
        assert!(problem("wait soon").starts_with("line 1: "));
    }
}
