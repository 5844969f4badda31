//! Regular expressions for the simulated shell's `grep`, `sed` and `awk`: translates their
//! dialects, and charges each search to the work budget before it runs.

use std::cell::{OnceCell, RefCell};
use std::ops::{Range, RangeInclusive};

use fancy_regex::{Error, Expr, Regex, RegexBuilder, RuntimeError};

use crate::shell::machine::{self, Stop, unsupported};
use crate::shell::work;
use crate::text::pattern::cost::Shape;

/// The costs of starting a search, and of backtracking once.
const SEARCH: usize = 120;
const BACKTRACK: usize = 100;
/// A text up to this many bytes is assumed to be one run of a loop, unless the pattern backtracks.
const SHORT: usize = 512;
const PATTERN_BYTES_MAX: usize = 4_096;
const COMPILED_BYTES_MAX: usize = 2 << 20;
const RECURSIVE: &str = "a recursive regular expression is not supported";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dialect {
    Fixed,
    Basic,
    Extended,
    Perl,
}

/// Translates a pattern to the syntax of `fancy_regex`.
pub(super) fn translate(pattern: &str, dialect: Dialect) -> Result<String, Stop> {
    match dialect {
        Dialect::Fixed => return Ok(fancy_regex::escape(pattern).into_owned()),
        Dialect::Perl => return Ok(pattern.to_owned()),
        _ => {}
    }
    check_length(pattern)?;
    let is_basic = dialect == Dialect::Basic;
    let mut rest = pattern;
    let mut out = String::new();
    // Whether nothing precedes that a quantifier could repeat.
    let mut is_start = true;
    while let Some(mut c) = rest.chars().next() {
        rest = &rest[c.len_utf8()..];
        let is_escaped = c == '\\';
        if is_escaped {
            c = rest
                .chars()
                .next()
                .ok_or_else(|| machine::invalid("the pattern ends with a backslash"))?;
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
                return Err(format!("`\\{c}` needs a Perl pattern, as with `grep -P`").into());
            }
            _ => out.push_str(&fancy_regex::escape(&c.to_string())),
        }
        is_start = is_operator && matches!(c, '(' | '|' | '^');
    }
    Ok(out)
}

/// Translates a bracket expression, and returns what follows it.
fn bracket<'a>(mut rest: &'a str, out: &mut String) -> Result<&'a str, Stop> {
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
            .ok_or_else(|| machine::invalid("the pattern has a `[` without `]`"))?;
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

fn check_length(pattern: &str) -> Result<(), String> {
    if pattern.len() > PATTERN_BYTES_MAX {
        return Err(format!(
            "the pattern is too long (limit: {PATTERN_BYTES_MAX} bytes)"
        ));
    }
    work::spend(pattern.len(), 1_000)
}

fn invalid(error: impl std::fmt::Display) -> Stop {
    machine::invalid(format!("invalid regular expression: {error}"))
}

pub(super) struct Pattern {
    source: String,
    shape: Shape,
    /// The regex engine does not report how often it backtracked, and its limit is fixed at compile
    /// time. So entry `n` may backtrack `4ⁿ` times, and a search moves up until one suffices.
    tiers: RefCell<Vec<Option<Regex>>>,
    names: Vec<Option<String>>,
    runs: OnceCell<Option<Regex>>,
}

pub(super) struct Match {
    pub(super) range: Range<usize>,
    /// The offset at which the search began.
    from: usize,
    reach: usize,
}

impl Pattern {
    pub(super) fn new(translated: &str, ignores_case: bool) -> Result<Self, Stop> {
        check_length(translated)?;
        let source = [if ignores_case { "(?i)" } else { "" }, translated].concat();
        let tree = Expr::parse_tree(&source).map_err(invalid)?;
        if tree.contains_subroutines {
            return Err(unsupported(RECURSIVE));
        }
        let shape = Shape::of(&tree.expr);
        let first = compile(&source, &shape, 1)?;
        let names = first.capture_names().map(|it| it.map(str::to_owned));
        Ok(Self {
            names: names.collect(),
            tiers: RefCell::new(vec![Some(first)]),
            runs: OnceCell::new(),
            source,
            shape,
        })
    }

    /// The name of each group, from the whole match on.
    pub(super) fn names(&self) -> impl Iterator<Item = Option<&str>> {
        self.names.iter().map(Option::as_deref)
    }

    /// Charges for reading a text once. Returns the most bytes that one match attempt can read.
    fn reach(&self, text: &str) -> Result<usize, String> {
        let shape = &self.shape;
        work::spend(text.len(), shape.per_byte())?;
        if shape.loops == 0 {
            return Ok(shape.length.min(text.len()));
        } else if !shape.backtracks && text.len() <= SHORT {
            return Ok(text.len());
        }
        let runs = self
            .runs
            .get_or_init(|| compile(&shape.runs(), shape, 1).ok());
        let mut longest = if runs.is_some() { 0 } else { text.len() };
        work::spend(text.len(), work::BYTE)?;
        for run in runs.iter().flat_map(|it| it.find_iter(text)) {
            work::spend(1, work::ITEM)?;
            longest = longest.max(run.map_or(text.len(), |it| it.range().len()));
        }
        let looped = longest.saturating_mul(shape.loops);
        Ok(looped.saturating_add(shape.length).min(text.len()))
    }

    /// Charges for one search in `rest` bytes, and runs it.
    fn search<T>(
        &self,
        (rest, reach): (usize, usize),
        run: impl Fn(&Regex) -> Result<T, Error>,
    ) -> Result<T, String> {
        let shape = &self.shape;
        let reach = reach.min(rest);
        // An attempt may read on past the end of its match, and the next search reads that again.
        work::spend(
            1,
            reach
                .saturating_mul(shape.per_byte())
                .saturating_add(SEARCH),
        )?;
        let reread = reach.saturating_pow(shape.degree.max(1));
        let attempt = reread.saturating_mul(shape.per_byte()) / 4;
        // The engine backtracks once for each position at which no match starts.
        let positions = if shape.backtracks {
            rest.clamp(1, 255)
        } else {
            0
        };
        let mut tier = positions.checked_ilog(4).map_or(0, |it| it as usize + 1);
        let mut tiers = self.tiers.borrow_mut();
        loop {
            let limit = 1 << (2 * tier);
            if shape.backtracks {
                work::spend(limit, attempt.saturating_add(BACKTRACK + shape.length))?;
            }
            if tiers.len() <= tier {
                tiers.resize(tier + 1, None);
            }
            let regex = match &mut tiers[tier] {
                Some(regex) => regex,
                empty => empty.insert(compile(&self.source, shape, limit)?),
            };
            match run(regex) {
                Err(Error::RuntimeError(RuntimeError::BacktrackLimitExceeded)) => tier += 1,
                result => return result.map_err(|_| work::exhausted()),
            }
            // The shape may have missed a reason to backtrack.
            work::spend(
                if shape.backtracks { 0 } else { limit },
                BACKTRACK + attempt,
            )?;
        }
    }

    pub(super) fn is_match(&self, text: &str) -> Result<bool, String> {
        let reach = if self.shape.backtracks {
            self.reach(text)?
        } else {
            text.len()
        };
        self.search((text.len(), reach), |it| it.is_match(text))
    }

    /// The matches from left to right. An empty one never directly follows another.
    pub(super) fn matches<'a>(
        &'a self,
        text: &'a str,
    ) -> impl Iterator<Item = Result<Match, String>> + 'a {
        let mut next = Some(0);
        let mut last_end = None;
        let reach = self.reach(text);
        let mut find = move || {
            while let Some(from) = next.take() {
                let reach = reach.clone()?;
                let found = self.search((text.len() - from, reach), |it| {
                    it.find_from_pos(text, from)
                })?;
                let Some(range) = found.map(|it| it.range()) else {
                    break;
                };
                next = if range.is_empty() {
                    let after = text[range.end..].chars().next();
                    after.map(|it| range.end + it.len_utf8())
                } else {
                    Some(range.end).filter(|it| *it > from)
                };
                if last_end.replace(range.end) != Some(range.end) || !range.is_empty() {
                    return Ok(Some(Match { range, from, reach }));
                }
            }
            Ok(None)
        };
        std::iter::from_fn(move || find().transpose())
    }

    /// The range of each group of a match, from the whole match on.
    pub(super) fn groups(
        &self,
        text: &str,
        found: &Match,
    ) -> Result<Vec<Option<Range<usize>>>, String> {
        if self.names.len() == 1 {
            return Ok(vec![Some(found.range.clone())]);
        }
        let per_byte = self.names.len() * work::ITEM + self.shape.per_byte();
        work::spend(found.range.len() + 1, per_byte)?;
        let groups = self.search((text.len() - found.from, found.reach), |it| {
            it.captures_from_pos(text, found.from)
        })?;
        let groups = groups.iter().flat_map(fancy_regex::Captures::iter);
        Ok(groups.map(|it| Some(it?.range())).collect())
    }

    /// Replaces the matches whose numbers, from 1, are in `which`. In the replacement, `&` is the
    /// match and `\1` a group. Returns the text and the number of replacements.
    pub(super) fn replace(
        &self,
        text: &str,
        replacement: &str,
        which: RangeInclusive<usize>,
    ) -> Result<(String, usize), Stop> {
        let mut out = String::new();
        let mut done = 0;
        let mut count = 0;
        for (number, found) in (1..).zip(self.matches(text).take(*which.end())) {
            let found = found?;
            if which.contains(&number) && done <= found.range.start {
                out.push_str(&text[done..found.range.start]);
                let groups = self.groups(text, &found)?;
                let length = out.len();
                let group = |number: usize| {
                    let range = groups.get(number).cloned().flatten();
                    range.map_or("", |it| &text[it])
                };
                fill(group, replacement, &mut out)?;
                work::spend(replacement.len() + out.len() - length, work::BYTE)?;
                done = found.range.end;
                count += 1;
            }
        }
        Ok((out + &text[done..], count))
    }
}

fn compile(source: &str, shape: &Shape, backtracks: usize) -> Result<Regex, String> {
    work::spend(1, shape.compiling)?;
    RegexBuilder::new(source)
        .backtrack_limit(backtracks)
        .delegate_size_limit(COMPILED_BYTES_MAX)
        .build()
        .map_err(|error| format!("invalid regular expression: {error}"))
}

fn fill<'a>(
    group: impl Fn(usize) -> &'a str,
    replacement: &str,
    out: &mut String,
) -> Result<(), Stop> {
    let mut chars = replacement.chars();
    while let Some(c) = chars.next() {
        match c {
            '&' => out.push_str(group(0)),
            '\\' => match chars.next().unwrap_or('\\') {
                digit @ '0'..='9' => out.push_str(group(digit as usize - '0' as usize)),
                'n' => out.push('\n'),
                't' => out.push('\t'),
                c @ ('U' | 'L' | 'u' | 'l') => {
                    return Err(unsupported(format!("`\\{c}` is not supported")));
                }
                other => out.push(other),
            },
            _ => out.push(c),
        }
        super::check_size(out)?;
    }
    Ok(())
}
