//! Regular expressions in the dialects of grep, sed and awk, with a limit on backtracking.

use fancy_regex::{Captures, Regex, RegexBuilder};

/// Backtracking steps for a whole input.
const BACKTRACKING_MAX: usize = 20_000_000;
const PATTERN_BYTES_MAX: usize = 4_096;
const COMPILED_BYTES_MAX: usize = 2 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dialect {
    Fixed,
    Basic,
    Extended,
    Perl,
}

/// A pattern in the syntax of `fancy_regex`.
pub(super) fn translate(pattern: &str, dialect: Dialect) -> Result<String, String> {
    match dialect {
        Dialect::Fixed => return Ok(fancy_regex::escape(pattern).into_owned()),
        Dialect::Perl => return Ok(pattern.to_owned()),
        _ => {}
    }
    let (is_basic, mut rest, mut out) = (dialect == Dialect::Basic, pattern, String::new());
    // Whether nothing precedes that a quantifier could repeat.
    let mut is_start = true;
    while let Some(mut c) = rest.chars().next() {
        rest = &rest[c.len_utf8()..];
        let is_escaped = c == '\\';
        if is_escaped {
            c = rest
                .chars()
                .next()
                .ok_or("the pattern ends with a backslash")?;
            rest = &rest[c.len_utf8()..];
        }
        let is_operator = match c {
            '(' | ')' | '|' | '+' | '?' | '{' => is_escaped == is_basic,
            '^' => !is_escaped && (is_start || !is_basic),
            '$' => {
                let is_end = rest.is_empty() || rest.starts_with("\\)") || rest.starts_with("\\|");
                !is_escaped && (is_end || !is_basic)
            }
            '.' | '*' | '[' => !is_escaped,
            _ => false,
        };
        let bounds = rest
            .split_once(if is_basic { "\\}" } else { "}" })
            .filter(|(it, _)| !it.is_empty() && it.chars().all(|c| c.is_ascii_digit() || c == ','));
        match (c, bounds) {
            ('[', _) if is_operator => rest = bracket(rest, &mut out)?,
            ('{', Some((bounds, after))) if is_operator && !is_start => {
                out.extend([
                    "{",
                    if bounds.starts_with(',') { "0" } else { "" },
                    bounds,
                    "}",
                ]);
                rest = after;
            }
            ('*' | '+' | '?', _) if is_operator && !is_start => out.push(c),
            ('(' | ')' | '|' | '^' | '$' | '.', _) if is_operator => out.push(c),
            ('<', _) if is_escaped => out.push_str(r"\b(?=\w)"),
            ('>', _) if is_escaped => out.push_str(r"\b(?<=\w)"),
            _ if is_escaped && "bBdDsSwWtnr123456789".contains(c) => out.extend(['\\', c]),
            _ if is_escaped && c.is_ascii_alphabetic() => {
                return Err(format!("`\\{c}` needs a Perl pattern, as with `grep -P`"));
            }
            _ => out.push_str(&fancy_regex::escape(&c.to_string())),
        }
        is_start = is_operator && matches!(c, '(' | '|' | '^');
    }
    Ok(out)
}

/// Translates a bracket expression, and returns what follows it.
fn bracket<'a>(mut rest: &'a str, out: &mut String) -> Result<&'a str, String> {
    out.push('[');
    if let Some(after) = rest.strip_prefix('^') {
        out.push('^');
        rest = after;
    }
    let length = rest.len();
    loop {
        let c = rest
            .chars()
            .next()
            .ok_or("the pattern has a `[` without `]`")?;
        let class = rest.find(":]").filter(|_| rest.starts_with("[:"));
        let taken = match (c, class) {
            (']', _) if rest.len() < length => {
                out.push(']');
                return Ok(&rest[1..]);
            }
            (_, Some(end)) => end + 2,
            ('\\', _) if rest[1..].starts_with(['t', 'n']) => 2,
            _ => c.len_utf8(),
        };
        if taken == 1 && r"\[]&~^".contains(c) {
            out.push('\\');
        }
        out.push_str(&rest[..taken]);
        rest = &rest[taken..];
    }
}

pub(super) struct Pattern(Regex);

impl Pattern {
    /// `uses` is how often it will be applied.
    pub(super) fn new(translated: &str, ignores_case: bool, uses: usize) -> Result<Self, String> {
        if translated.len() > PATTERN_BYTES_MAX {
            return Err("the pattern is too long".to_owned());
        }
        RegexBuilder::new(translated)
            .case_insensitive(ignores_case)
            .backtrack_limit((BACKTRACKING_MAX / uses.max(20)).max(2_000))
            .delegate_size_limit(COMPILED_BYTES_MAX)
            .build()
            .map(Self)
            .map_err(|error| format!("invalid regular expression: {error}"))
    }

    pub(super) fn is_match(&self, text: &str) -> Result<bool, String> {
        self.0.is_match(text).map_err(|_| too_complex())
    }

    pub(super) fn matches<'a>(
        &'a self,
        text: &'a str,
    ) -> impl Iterator<Item = Result<std::ops::Range<usize>, String>> + 'a {
        let found = self.0.find_iter(text);
        found.map(|it| it.map(|it| it.range()).map_err(|_| too_complex()))
    }

    /// Replaces the matches whose numbers, from 1, are in `which`. In the replacement, `&` is the
    /// match and `\1` a group. Returns the text and the number of replacements.
    pub(super) fn replace(
        &self,
        text: &str,
        replacement: &str,
        which: std::ops::RangeInclusive<usize>,
    ) -> Result<(String, usize), String> {
        let (mut out, mut done, mut count) = (String::new(), 0, 0);
        let found = self.0.captures_iter(text).take(*which.end());
        for (number, found) in (1..).zip(found) {
            let found = found.map_err(|_| too_complex())?;
            if let Some(whole) = found
                .get(0)
                .filter(|it| which.contains(&number) && done <= it.start())
            {
                out.push_str(&text[done..whole.start()]);
                fill(&found, replacement, &mut out)?;
                (done, count) = (whole.end(), count + 1);
            }
        }
        Ok((out + &text[done..], count))
    }
}

fn fill(found: &Captures<'_, str>, replacement: &str, out: &mut String) -> Result<(), String> {
    let group = |number| found.get(number).map_or("", |it| it.as_str());
    let mut chars = replacement.chars();
    while let Some(c) = chars.next() {
        match c {
            '&' => out.push_str(group(0)),
            '\\' => match chars.next().unwrap_or('\\') {
                digit @ '0'..='9' => out.push_str(group(digit as usize - '0' as usize)),
                'n' => out.push('\n'),
                't' => out.push('\t'),
                c @ ('U' | 'L' | 'u' | 'l') => return Err(format!("`\\{c}` is not supported")),
                other => out.push(other),
            },
            _ => out.push(c),
        }
        super::check_size(out)?;
    }
    Ok(())
}

fn too_complex() -> String {
    "the regular expression backtracks too much".to_owned()
}
