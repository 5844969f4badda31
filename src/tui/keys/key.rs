//! Parses and formats key names, such as `Ctrl+R`, for configuration files, key scripts, the footer
//! and the help.

use std::fmt;
use std::str::FromStr;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

/// Named keys. If a key has two names, the first is displayed.
const NAMES: [(&str, KeyCode); 20] = [
    ("Space", KeyCode::Char(' ')),
    ("Enter", KeyCode::Enter),
    ("Return", KeyCode::Enter),
    ("Esc", KeyCode::Esc),
    ("Escape", KeyCode::Esc),
    ("Tab", KeyCode::Tab),
    ("Shift+Tab", KeyCode::BackTab),
    ("BackTab", KeyCode::BackTab),
    ("Backspace", KeyCode::Backspace),
    ("Delete", KeyCode::Delete),
    ("Left", KeyCode::Left),
    ("Right", KeyCode::Right),
    ("Up", KeyCode::Up),
    ("Down", KeyCode::Down),
    ("Home", KeyCode::Home),
    ("End", KeyCode::End),
    ("PgUp", KeyCode::PageUp),
    ("PageUp", KeyCode::PageUp),
    ("PgDn", KeyCode::PageDown),
    ("PageDown", KeyCode::PageDown),
];
const MODIFIERS: [(&str, KeyModifiers); 3] = [
    ("Ctrl+", KeyModifiers::CONTROL),
    ("Alt+", KeyModifiers::ALT),
    ("Shift+", KeyModifiers::SHIFT),
];

/// One key of a binding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Key {
    /// The key.
    pub code: KeyCode,
    /// With Ctrl, Alt, or neither. Only Left and Right have Shift, which is otherwise part of a
    /// character.
    pub modifiers: KeyModifiers,
}

impl From<&KeyEvent> for Key {
    /// Drops Shift, except on Left and Right: it is part of a character, and terminals report it
    /// inconsistently otherwise.
    fn from(event: &KeyEvent) -> Self {
        let mut wanted = KeyModifiers::CONTROL | KeyModifiers::ALT;
        wanted.set(
            KeyModifiers::SHIFT,
            matches!(event.code, KeyCode::Left | KeyCode::Right),
        );
        let modifiers = event.modifiers & wanted;
        let code = match event.code {
            KeyCode::Char(c) if modifiers.contains(KeyModifiers::CONTROL) => {
                KeyCode::Char(c.to_ascii_lowercase())
            }
            KeyCode::Tab if event.modifiers.contains(KeyModifiers::SHIFT) => KeyCode::BackTab,
            code => code,
        };
        Self { code, modifiers }
    }
}

impl From<Key> for KeyEvent {
    fn from(key: Key) -> Self {
        Self::new(key.code, key.modifiers)
    }
}

impl FromStr for Key {
    type Err = String;

    /// Parses a character or a name such as `Space`, `Enter`, `F5`, `Ctrl+R` or `Alt+x`.
    fn from_str(name: &str) -> Result<Self, String> {
        let mut modifiers = KeyModifiers::NONE;
        let mut rest = name;
        for (prefix, modifier) in MODIFIERS {
            if let Some((head, tail)) = rest.split_at_checked(prefix.len())
                && head.eq_ignore_ascii_case(prefix)
            {
                modifiers |= modifier;
                rest = tail;
            }
        }
        let allows_shift = |code: &KeyCode| {
            !modifiers.contains(KeyModifiers::SHIFT)
                || matches!(code, KeyCode::Left | KeyCode::Right | KeyCode::Tab)
        };
        let code = code(rest)
            .filter(allows_shift)
            .ok_or_else(|| format!("unknown key `{}`", name.escape_debug()))?;
        Ok(Self::from(&KeyEvent::new(code, modifiers)))
    }
}

fn code(name: &str) -> Option<KeyCode> {
    if let Ok(only) = name.parse::<char>() {
        return (!only.is_control()).then_some(KeyCode::Char(only));
    }
    if let Some((_, code)) = NAMES
        .iter()
        .find(|(known, _)| known.eq_ignore_ascii_case(name))
    {
        return Some(*code);
    }
    let number = name.strip_prefix(['f', 'F'])?.parse().ok()?;
    (1..=12).contains(&number).then_some(KeyCode::F(number))
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (prefix, modifier) in MODIFIERS {
            if self.modifiers.contains(modifier) {
                f.write_str(prefix)?;
            }
        }
        match (NAMES.iter().find(|(_, code)| *code == self.code), self.code) {
            (Some((name, _)), _) => f.write_str(name),
            (None, KeyCode::Char(c)) if self.modifiers.contains(KeyModifiers::CONTROL) => {
                write!(f, "{}", c.to_ascii_uppercase())
            }
            (None, code) => write!(f, "{code}"),
        }
    }
}
