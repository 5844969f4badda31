//! Masks secrets as they enter a variable, file or pipe, so that no later command can print them.

use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::input::pattern;
use crate::command::redact::is_secret_name;
use crate::kafka::config::secrets::is_plausible_key;
use crate::kafka::config::{MASK, shown};

/// The value that a variable keeps.
pub(super) fn variable(name: &str, value: &str) -> String {
    if is_secret_name(name) && !value.is_empty() {
        return MASK.to_owned();
    }
    scrub(value)
}

/// Masks private keys, passwords in URLs, and the values of names that suggest a secret.
pub(crate) fn scrub(text: &str) -> String {
    static KEY: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"(?s)-----BEGIN [A-Z ]*KEY-----.*?(?:-----END[A-Z ]*-----|\z)"));
    static URL: LazyLock<Regex> = LazyLock::new(|| pattern(r"://[^/\s@]+@"));
    static NAME: LazyLock<Regex> = LazyLock::new(|| {
        pattern(r#"(--[A-Za-z][\w.-]*) +|([A-Za-z][\w.-]*)\\?["']?[ \t]*[=:][ \t]*"#)
    });
    static VALUE: LazyLock<Regex> =
        LazyLock::new(|| pattern(r#"^(?:"(?:\\.|[^"\\])*"|'[^']*'|(?:\\\n|.)*)"#));
    let text = KEY.replace_all(text, MASK);
    let text = URL.replace_all(&text, |_: &Captures<'_>| format!("://{MASK}@"));
    let (mut safe, mut done) = (String::new(), 0);
    for found in NAME.captures_iter(&text) {
        let (Some(whole), Some(name)) = (found.get(0), found.get(1).or(found.get(2))) else {
            continue;
        };
        if whole.start() < done || !is_secret_name(name.as_str()) {
            continue;
        }
        let value = VALUE
            .find(&text[whole.end()..])
            .map_or("", |it| it.as_str());
        if !value.is_empty() {
            let quote = value.get(..1).filter(|it| "\"'".contains(it)).unwrap_or("");
            safe.extend([&text[done..whole.end()], quote, MASK, quote]);
            done = whole.end() + value.len();
        }
    }
    safe + &text[done..]
}

/// The text of a file. A properties file shows only the values of keys known to be harmless.
pub(super) fn file(path: &str, text: &str) -> String {
    let text = scrub(text);
    if !path.to_ascii_lowercase().ends_with(".properties") {
        return text;
    }
    let line = |line: &str| match line.split_once(['=', ':']) {
        _ if line.trim().is_empty() || line.trim_start().starts_with(['#', '!']) => line.to_owned(),
        Some((key, value)) if is_plausible_key(key.trim()) => {
            format!("{}={}", key.trim(), shown(key.trim(), value.trim()))
        }
        _ => MASK.to_owned(),
    };
    let text = text.replace("\\\n", "");
    text.lines().map(|it| line(it) + "\n").collect()
}
