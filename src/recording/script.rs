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
//!
//! A saved session begins with a [`Header`], and has further actions for what is not a key.

use std::path::Path;

use crossterm::event::KeyEvent;

use super::header::Header;
use crate::command::screen::Moment;
use crate::command::units;
use crate::os::input::{self, FileKind};
use crate::rehearsal::Mode;
use crate::rehearsal::script::ScriptProblem;
use crate::secrets::{Secrets, Syntax};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::escaped;
use crate::tui::keys::key::Key;
use crate::tui::state::footer::Trouble;
use crate::tui::state::msg::Msg;
use crate::tui::state::pace::Speed;
use crate::tui::state::seek::Target;

/// The longest recording at the default frame rate.
pub(super) const LENGTH_MAX: SimSpan = SimSpan::from_seconds(9_000);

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
    /// Replace the input at the prompt.
    Prompt(String),
    /// Show this result of a file write, which is not repeated.
    Reply(Result<String, Trouble>),
    /// Interrupt the work of the next key at this simulated time.
    Interrupt(SimSpan),
    /// Compare the run's digest with that of the saved session.
    Digest(u64),
    /// Replace the run by a demo's second run, at this time.
    PlayAgain(SimTime),
}

/// A parsed key script.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Script {
    actions: Vec<Action>,
    /// Set for a saved session.
    pub(super) header: Option<Header>,
}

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
        let mut header = None;
        let mut waited = SimSpan::ZERO;
        let mut excess = None;
        for (number, line) in (1..).zip(text.lines()) {
            let problem = |text: String| ScriptProblem { line: number, text };
            let words = shell_words::split(line)
                .map_err(|_unclosed| problem("unterminated quotation mark".to_owned()))?;
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            let known = actions.len();
            match &words[..] {
                ["session", words @ ..] if actions.is_empty() && header.is_none() => {
                    header = Some(Header::parse(words).map_err(problem)?);
                }
                words => read(words, &mut actions).map_err(problem)?,
            }
            if let Some(Action::Wait(span)) = actions[known..].last() {
                waited += *span;
                excess = excess.or((LENGTH_MAX < waited).then_some(number));
            }
        }

        // What the dashboard has saved must open, however long the session was.
        let is_saved = actions.iter().any(|it| matches!(it, Action::Digest(_)));
        if let Some(line) = excess.filter(|_| !is_saved) {
            let text = "the waits up to here exceed 2.5 hours, which is the longest recording";
            let text = text.to_owned();
            return Err(ScriptProblem { line, text });
        }
        Ok(Self { actions, header })
    }

    /// Whether the script is a saved session, which has its own start and commands.
    pub(crate) const fn is_saved_session(&self) -> bool {
        self.header.is_some()
    }

    /// The mode of a saved session that was a rehearsal.
    pub(crate) fn rehearsal(&self) -> Option<Mode> {
        self.header.as_ref()?.rehearsal()
    }

    /// The `--until` of a saved session.
    pub(crate) fn until(&self) -> Option<SimSpan> {
        self.header.as_ref()?.until
    }

    /// Learns the script's secrets in advance: a password is recognized only by what follows it
    /// in `https://me:PASSWORD@host`.
    pub(super) fn teach(&self, secrets: &mut Secrets) {
        for typed in self.typed().lines() {
            // Beyond the limit on secrets, the prompt refuses the line and masks those it
            // recognizes.
            let _is_known = secrets.learn(typed.trim_start_matches(':'), Syntax::Command);
        }
    }

    /// All the text that the script types, with a line break for each non-character key.
    fn typed(&self) -> String {
        let typed = self.actions().filter_map(|action| match action {
            Action::Type(c) => Some(c.to_string()),
            Action::Prompt(text) => Some(format!("\n{text}")),
            Action::Press(key) => Some(key.code.as_char().unwrap_or('\n').to_string()),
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
        ["prompt", lines @ ..] if !lines.is_empty() => {
            actions.push(Action::Prompt(lines.join("\n")));
        }
        ["seek", time] => actions.push(Action::Tell(Msg::Seek(Target::Moment(Moment::At(
            SimTime::ZERO + duration(time)?,
        ))))),
        ["interrupt", time] => actions.push(Action::Interrupt(duration(time)?)),
        ["reply", text] => actions.push(Action::Reply(Ok((*text).to_owned()))),
        ["error", text] => actions.push(Action::Reply(Err(Trouble::new(*text)))),
        ["error", text, hint] => actions.push(Action::Reply(Err(Trouble::with_hint(text, hint)))),
        ["digest", hex] => {
            let digest =
                u64::from_str_radix(hex, 16).map_err(|_| "a digest is a hexadecimal number")?;
            actions.push(Action::Digest(digest));
        }
        ["session", ..] => return Err("`session` must be the first action".to_owned()),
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
        assert!(problem("wait 700h").starts_with("line 1: the waits up to here exceed 2.5 hours"));
        assert!(problem("wait 2h\npress e\nat 1s wait 31m").starts_with("line 3: the waits"));
        assert!(problem("session direct-controls\nwait 700h").starts_with("line 2: the waits"));
        assert!(Script::parse("wait 2h\nwait 30m").is_ok());
        assert!(Script::parse("session direct-controls\nwait 3h\ndigest 1f").is_ok());
        assert!(problem("wait soon").starts_with("line 1: "));
    }
}
