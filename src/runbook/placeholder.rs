//! Fills placeholders in runbook commands, such as `<topic>` and `{{ topic }}`, from `--var`.

use std::str::FromStr;
use std::sync::LazyLock;

use regex::Regex;

use crate::secrets::{Quoting, is_credential};
use crate::text::pattern::{compiled, pattern};

/// A placeholder or a shell variable. `<<` is matched so that it does not begin a placeholder.
static HOLE: LazyLock<Regex> = LazyLock::new(|| {
    compiled(
        r"(?x) <<
        | < [\p{L}0-9_] (?: [^<>\n;&$`\x22]{0,80} [^<>\s;&$`\x22|] )? >
        | %[A-Z][A-Z0-9_]{2,}% | (?-u:\b) YOUR_[A-Z0-9_]+ =?
        | \{ [A-Za-z][A-Za-z0-9_-]+ \} | \[ [A-Za-z][A-Za-z0-9_-]+ \]
        | \{\{ \x20* (?: \$labels\. )?
            [A-Za-z] [A-Za-z0-9_.-]* (?: \x20* [-+*/] \x20* \w+ )* \x20* \}\}
        | \$ [A-Za-z_] [A-Za-z0-9_]*
        | \$\{ [A-Za-z_] [A-Za-z0-9_]* (?: :?[-?=] (?: [^{}] | \{ [^{}]* \} )* )? \}",
    )
});
/// The names of placeholders that need no value, because kdrill ignores it.
const IGNORED_NAMES: [&str; 4] = ["namespace", "ns", "kafkahome", "bootstrapserver"];
/// Bytes before a placeholder that are searched for its flag.
const LOOK_BACK: usize = 100;
/// A credential is quoted only this far into an input, which keeps the work linear.
const QUOTED_BYTES_MAX: usize = 4_096;
/// The most placeholders without a value that are named for one command.
const MISSING_MAX: usize = 20;

/// `NAME=VALUE`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Variable {
    pub(super) name: String,
    pub(super) value: String,
}

impl FromStr for Variable {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (name, value) = text
            .split_once('=')
            .filter(|(name, _)| !key(name).is_empty())
            .ok_or("expected NAME=VALUE, such as topic=orders")?;
        Ok(Self {
            name: name.trim_matches(['<', '>', '$', '{', '}', ' ']).to_owned(),
            value: value.to_owned(),
        })
    }
}

impl Variable {
    /// The replacement for a placeholder that follows `before`. A credential is quoted, because the
    /// shell would otherwise run parts of it, and name them in errors. Any other value is shell
    /// text.
    fn text_after(&self, before: &str) -> String {
        let document = pattern!(r#"<<-?\s*(['"]?)\w+.*\n"#);
        let value = &self.value;
        let is_plain = value
            .chars()
            .all(|c| c.is_alphanumeric() || "-_./:,=@+%".contains(c));
        if is_plain || before.len() > QUOTED_BYTES_MAX || !is_credential(&self.name, value) {
            return value.clone();
        }
        match document.captures(before) {
            Some(tag) if tag[1].is_empty() => return Quoting::HereDocument.escape(value),
            Some(_) => return value.clone(),
            None => {}
        }
        let is_closed_by = |quote: &str| shell_words::split(&format!("{before}{quote}")).is_ok();
        match ["", "'", "\""].into_iter().find(|it| is_closed_by(it)) {
            Some("\"") => Quoting::Double.escape(value),
            Some("'") => Quoting::Single.escape(value),
            _ => format!("'{}'", Quoting::Single.escape(value)),
        }
    }
}

/// Names are compared without case and punctuation.
fn key(name: &str) -> String {
    name.replace(|c: char| !c.is_alphanumeric(), "")
        .to_lowercase()
}

/// The name in a match of [`HOLE`], unless that is a shell variable.
fn placeholder(hole: &str) -> Option<&str> {
    let name = hole
        .trim_matches(['<', '>', '{', '}', '[', ']', '%', ' '])
        .trim_start_matches("$labels.");
    // These belong to the Go templates of kubectl and docker.
    let is_template = hole.starts_with('{') && ["end", "else"].contains(&name);
    // Comparisons, as in `a<5 or b>7` and `awk 'NR<n' 2>err`.
    let is_shell = pattern!(r"^[0-9.]+($|[^\w .*]| [^*x])|' ").is_match(name);
    (!name.is_empty()
        && !hole.ends_with('=')
        && !is_shell
        && !hole.starts_with('$')
        && !is_template)
        .then_some(name)
}

fn variable(hole: &str) -> Option<&str> {
    let rest = hole.strip_prefix('$')?.trim_start_matches('{');
    rest.split([':', '-', '?', '=', '}']).next()
}

/// Whether `{name}` or `[name]` is a pattern, a program or a list. It is a placeholder only at the
/// start of an unquoted argument, or after `/` or `-`.
fn is_syntax(before: &str, hole: &str) -> bool {
    let is_single = hole.starts_with(['{', '[']) && !hole.starts_with("{{");
    let is_quoted = || before.len() > QUOTED_BYTES_MAX || shell_words::split(before).is_err();
    is_single
        && (!before.ends_with([' ', '/', '-'])
            || pattern!(r"^\[(.-.)+\]$").is_match(hole)
            || is_quoted())
}

/// Replaces each match of [`HOLE`] with the result of `value` for its offset and text, if any.
fn substituted(input: &str, mut value: impl FnMut(usize, &str) -> Option<String>) -> String {
    let mut text = String::new();
    let mut done = 0;
    for hole in HOLE
        .find_iter(input)
        .filter(|it| !is_syntax(&input[..it.start()], it.as_str()))
    {
        if let Some(value) = value(hole.start(), hole.as_str()) {
            text.extend([&input[done..hole.start()], &value]);
            done = hole.end();
        }
    }
    text + &input[done..]
}

/// Substitutes `variables` in `input`, and also returns the names of the unfilled placeholders.
/// Shell variables without a value are left to the simulated shell.
pub(super) fn fill(
    input: &str,
    variables: &[Variable],
    is_used: &mut [bool],
) -> (String, Vec<String>) {
    let mut missing = Vec::new();
    let comment = super::code::comment_start(input);
    let keys: Vec<_> = variables.iter().map(|it| key(&it.name)).collect();
    let filled = substituted(input, |start, hole| {
        let wanted = key(placeholder(hole).or(variable(hole))?);
        if let Some(index) = keys
            .iter()
            .rposition(|it| *it == wanted || wanted.strip_prefix("your") == Some(it))
        {
            is_used[index] = true;
            return Some(variables[index].text_after(&input[..start]));
        }
        let name = placeholder(hole).filter(|_| start < comment)?;
        let from = (start.saturating_sub(LOOK_BACK)..start).find(|it| input.is_char_boundary(*it));
        let before = &input[from.unwrap_or(start)..start];
        // The text before a value that kdrill ignores.
        let ignored = pattern!(r"(--bootstrap-server|--namespace|--command-config)[ =]\S*$");
        if ignored.is_match(before) || IGNORED_NAMES.contains(&wanted.as_str()) {
            return Some(wanted);
        }
        if missing.len() < MISSING_MAX && !missing.iter().any(|it| it == name) {
            missing.push(name.to_owned());
        }
        None
    });
    (filled, missing)
}

/// Replaces every placeholder with `text`.
pub(crate) fn replaced(input: &str, text: &str) -> String {
    substituted(input, |_, hole| placeholder(hole).map(|_| text.to_owned()))
}
