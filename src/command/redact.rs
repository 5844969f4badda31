//! Finds possible secrets in a command line, which may be incomplete or invalid.

use std::ops::Range;

use crate::kafka::config::secrets::suggests_secret;
use crate::kafka::config::{MASK, is_secret, shown};

use super::CommandProblem;

fn is_key_char(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '.' | '_' | '-')
}

/// The values that must not be shown. Each runs up to the next flag, in case it lacks its quotes.
pub(crate) fn spans(line: &str) -> Vec<Range<usize>> {
    let mut found: Vec<Range<usize>> = Vec::new();
    // Its argument is a record key.
    if line.trim_start().starts_with("follow ") {
        return found;
    }
    let (mut quote, mut open, mut is_escaped) = (None, None, false);
    for (at, c) in line.char_indices() {
        match open {
            Some(start) if quote.is_none() && line[at..].starts_with(" --") => {
                found.push(start..at);
                open = None;
            }
            None if starts_secret(&line[..at], c, &line[at + c.len_utf8()..]) => {
                open = Some(at + 1);
            }
            _ => {}
        }
        if !is_escaped {
            quote = next_quote(quote, c);
        }
        is_escaped = c == '\\' && !is_escaped;
    }
    found.extend(open.map(|start| start..line.len()));
    found
}

fn starts_secret(before: &str, separator: char, after: &str) -> bool {
    let before = match separator {
        // The user and password of a URL.
        '/' if before.ends_with(":/") => {
            return after
                .split([' ', '/'])
                .next()
                .is_some_and(|it| it.contains('@'));
        }
        '=' | ':' => before.trim_end_matches([' ', '"', '\'']),
        ' ' if before.ends_with("sshpass -p") => return true,
        ' ' if (before.ends_with(" -u") || before.ends_with(" --user"))
            && before.contains("curl") =>
        {
            return after.split(' ').next().is_some_and(|it| it.contains(':'));
        }
        ' ' if !after.starts_with(['=', '-']) => before,
        _ => return false,
    };
    let key = &before[before.trim_end_matches(is_key_char).len()..];
    if separator == '=' && !key.starts_with("--") {
        let value = after.split([' ', ',']).next().unwrap_or_default();
        if !key.trim_start_matches('.').contains('.') && is_shell_text(before) {
            return is_secret_name(key) || value.contains('@') && value.contains(':');
        }
        return is_secret(key) || shown(key, value) != value;
    }
    let is_named = key.contains('.') || key.starts_with("--") || separator == ':';
    is_named && suggests_secret(key) && (key.contains(['.', '-']) || is_shell_text(before))
}

/// Whether the name of a variable or key suggests a credential.
pub(crate) fn is_secret_name(name: &str) -> bool {
    const WORDS: [&str; 8] = [
        "creds",
        "pass",
        "pw",
        "pwd",
        "pin",
        "auth",
        "apikey",
        "authorization",
    ];
    const KEYS: [&str; 5] = ["api", "access", "private", "ssl", "tls"];
    let lower = name.to_ascii_lowercase();
    let parts: Vec<_> = lower.split(['_', '-', '.']).collect();
    suggests_secret(name)
        || parts.last().is_some_and(|it| WORDS.contains(it))
        || matches!(parts[..], [.., kind, "key"] if KEYS.contains(&kind))
}

/// Whether an `=` after this text belongs to the shell or a filter, and not to a Kafka setting.
fn is_shell_text(before: &str) -> bool {
    const SHELL: &str = "[ [[ alias awk do docker echo env export grep if jq kubectl local printf \
                         query sed ssh sudo then while | && ;";
    const SETTINGS: [&str; 6] = ["config", "propert", "-props", "producer", "deploy", "-X"];
    let line = before.rsplit('\n').next().unwrap_or_default();
    for (index, word) in line.split_whitespace().rev().take(200).enumerate() {
        if SHELL.split_whitespace().any(|it| it == word) || word.ends_with(';') {
            return true;
        }
        if index > 0 && SETTINGS.iter().any(|it| word.contains(it)) {
            return false;
        }
    }
    // A line that starts with an assignment.
    let first = line.split('=').next().unwrap_or_default().trim_start();
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    first.chars().all(is_name)
}

fn next_quote(open: Option<char>, c: char) -> Option<char> {
    match open {
        None if matches!(c, '"' | '\'') => Some(c),
        Some(quote) if quote == c => None,
        _ => open,
    }
}

/// The line with its secrets masked and its quotes still balanced.
pub(crate) fn masked(line: &str) -> String {
    let (mut text, mut done) = (String::new(), 0);
    for span in spans(line) {
        let kept = &line[done..span.start];
        text.extend([kept, MASK]);
        text.extend(kept.chars().fold(None, next_quote));
        done = span.end;
    }
    text + &line[done..]
}

/// The line with a `*` for each secret character, for the prompt.
pub(crate) fn starred(line: &str) -> String {
    let spans = spans(line);
    line.char_indices()
        .map(|(at, c)| {
            if spans.iter().any(|span| span.contains(&at)) {
                '*'
            } else {
                c
            }
        })
        .collect()
}

/// Masks what a parse error quotes, in backticks, from the secret parts of its line.
pub(super) fn problem(mut problem: CommandProblem, line: &str) -> CommandProblem {
    let letters = |text: &str| text.replace(|c: char| !c.is_alphanumeric(), "");
    let secrets: String = spans(line)
        .into_iter()
        .map(|span| letters(&line[span]))
        .collect();
    if !secrets.is_empty()
        && let Some((before, rest)) = problem.message.split_once('`')
        && let Some((quoted, after)) = rest.rsplit_once('`')
    {
        let quoted = if secrets.contains(&letters(quoted)) {
            MASK.to_owned()
        } else {
            masked(quoted)
        };
        problem.message = format!("{before}`{quoted}`{after}");
    }
    problem
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_values_of_known_harmless_keys_stay() {
        for (line, expected) in [
            ("set producer p linger.ms=5", "set producer p linger.ms=5"),
            ("x --topic=t my.pin=12 34", "x --topic=t my.pin=[hidden]"),
            (
                "x 'sasl.jaas.config=a --b' --c",
                "x 'sasl.jaas.config=[hidden]' --c",
            ),
            ("x ssl.key.password open", "x ssl.key.password [hidden]"),
            (
                "x bootstrap.servers=me:pw@host",
                "x bootstrap.servers=[hidden]",
            ),
        ] {
            assert_eq!(masked(line), expected);
        }
    }
}
