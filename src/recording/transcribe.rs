//! Writes the inputs of a dashboard session as a key script, with secrets masked and pauses
//! shortened.

use std::time::Duration;

use super::header::Header;
use crate::scenario::continued::moment;
use crate::secrets::{Quoting, Secrets, Syntax};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;
use crate::tui::frontend::input_log::{Entry, Gesture, InputLog, Kind};
use crate::tui::run::Run;
use crate::tui::state::footer::{Notice, Trouble};

/// The longest time for which a still screen is shown.
const PAUSE_MAX: Duration = Duration::from_secs(3);

struct Writer<'a> {
    secrets: &'a Secrets,
    lines: Vec<String>,
}

/// The secrets of the run, and those of commands in a branch that it has left.
pub(super) fn secrets(log: &InputLog, run: &Run) -> Secrets {
    let mut secrets = run.model.prompt.secrets.clone();
    for command in log
        .entries
        .iter()
        .filter_map(|it| it.result.command.as_ref())
    {
        // Beyond the limit on secrets, those that a command's own text shows are still masked.
        let _is_known = secrets.learn(command, Syntax::Command);
    }
    secrets
}

/// The script that leads to `run`. It ends before the user opened the prompt to save it.
pub(super) fn script(log: &InputLog, run: &Run, secrets: &Secrets) -> String {
    let mut writer = Writer {
        secrets,
        lines: vec![Header::of(&log.first).to_string()],
    };
    if let Some(Notice::Done(text)) = &log.first.model.footer.notice {
        writer.reply(&Ok(text.clone()));
    }
    let last = log.entries.iter().rposition(|it| it.kind == Kind::Other);
    let (shown, saving) = log.entries.split_at(last.map_or(0, |index| index + 1));
    writer.entries(shown);
    if saving.iter().any(|it| it.at.is_some()) || run.is_moving() {
        writer
            .lines
            .push(format!("at {}", moment(run.session.now())));
    }
    writer.lines.extend(saving.first().and_then(wait));
    writer
        .lines
        .push(format!("digest {:016x}", run.session.digest()));
    writer.lines.join("\n") + "\n"
}

impl Writer<'_> {
    fn entries(&mut self, mut entries: &[Entry]) {
        let mut before = "";
        let mut plain = 0;
        let all = entries;
        while !entries.is_empty() {
            let edits = entries
                .iter()
                .take_while(|it| matches!(it.kind, Kind::Edit | Kind::Recall))
                .count();
            let (line, rest) = entries.split_at(edits.max(1));
            let last = &line[line.len() - 1];
            let mut inputs = line
                .iter()
                .map(|it| it.result.prompt.as_str())
                .chain([before]);
            // The keys would spell a secret, even one that was deleted again.
            if edits > 0 && inputs.any(|it| self.secrets.starred(it) != it) {
                self.keys(&all[plain..all.len() - entries.len()]);
                plain = all.len() - rest.len();
                let is_run = rest.first().is_some_and(|it| it.result.command.is_some());
                let input = &last.result.prompt;
                let masked = if is_run {
                    self.secrets.mask_for_replay(input)
                } else {
                    self.secrets.starred(input)
                };
                let at = line.iter().rev().find_map(|it| it.at);
                self.action(&Entry { at, ..last.clone() }, &prompt(&masked));
            }
            before = &last.result.prompt;
            entries = rest;
        }
        self.keys(&all[plain..]);
    }

    fn keys(&mut self, entries: &[Entry]) {
        let is_typed_on = |a: &Entry, b: &Entry| {
            typed(a).is_some() && typed(b).is_some() && b.was_typing && a.was_moving == b.was_moving
        };
        let mut runs = entries.chunk_by(is_typed_on).peekable();
        while let Some(run) = runs.next() {
            let entry = &run[0];
            match &entry.gesture {
                _ if entry.kind == Kind::Recall => {
                    self.action(entry, &prompt(&entry.result.prompt));
                    for _ in 0..entry.result.after_cursor {
                        self.action(
                            &Entry {
                                pause: Duration::ZERO,
                                ..entry.clone()
                            },
                            "press Left",
                        );
                    }
                }
                Gesture::Seek(at) => self.action(entry, &format!("seek {}", moment(*at))),
                Gesture::Key(key) if typed(entry).is_none() => {
                    self.action(entry, &format!("press {}", word(&key.to_string())));
                }
                Gesture::Key(_) | Gesture::Paste(_) => {
                    let last = &run[run.len() - 1];
                    let text: String = run.iter().filter_map(typed).collect();
                    // The prompt's inputs have been checked whole.
                    let text = if last.kind == Kind::Other {
                        self.secrets.starred(&text)
                    } else {
                        text
                    };
                    self.action(entry, &format!("type {}", quoted(&text)));
                    // A debrief that takes the keyboard must come after these characters.
                    if runs.peek().is_some_and(|next| !next[0].was_moving) {
                        self.lines
                            .extend(last.at.map(|at| format!("at {}", moment(at))));
                    }
                }
            }
            if let Some(reply) = &entry.result.reply {
                self.reply(reply);
            }
        }
    }

    /// Adds an action at the time of `entry`.
    fn action(&mut self, entry: &Entry, action: &str) {
        let interruption = entry
            .result
            .stopped_at
            .map(|at| format!("interrupt {}", moment(at)));
        let mut lines = wait(entry)
            .into_iter()
            .chain(interruption)
            .chain([action.to_owned()]);
        if let Some((at, first)) = entry.at.and_then(|at| Some((at, lines.next()?))) {
            self.lines.push(format!("at {} {first}", moment(at)));
        }
        self.lines.extend(lines);
    }

    fn reply(&mut self, reply: &Result<String, Trouble>) {
        let (verb, text, hint) = match reply {
            Ok(text) => ("reply", text, None),
            Err(error) => ("error", &error.text, error.hint.as_ref()),
        };
        let texts: Vec<_> = [text]
            .into_iter()
            .chain(hint)
            .map(|it| quoted(&escaped(&self.secrets.mask(it))))
            .collect();
        self.lines.push(format!("{verb} {}", texts.join(" ")));
    }
}

/// The characters of an entry that go into a text field, or open one.
fn typed(entry: &Entry) -> Option<String> {
    match &entry.gesture {
        _ if !entry.result.is_typing || entry.kind == Kind::Recall => None,
        Gesture::Key(key) if key.modifiers.is_empty() => key.code.as_char().map(String::from),
        Gesture::Paste(text) => Some(text.replace(char::is_control, " ")),
        Gesture::Key(_) | Gesture::Seek(_) => None,
    }
}

fn wait(entry: &Entry) -> Option<String> {
    let tenths = entry.pause.min(PAUSE_MAX).as_millis() as u64 / 100;
    (tenths > 0).then(|| format!("wait {}", moment(SimTime::from_millis(tenths * 100))))
}

fn prompt(input: &str) -> String {
    let lines: Vec<_> = input.split('\n').map(quoted).collect();
    format!("prompt {}", lines.join(" "))
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", Quoting::Json.escape(text))
}

fn word(name: &str) -> String {
    if name.contains(['"', '\'', '\\', '#']) {
        quoted(name)
    } else {
        name.to_owned()
    }
}
