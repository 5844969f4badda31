//! Regular-expression functions of the simulated shell's `jq`. They replace jaq's own, whose work
//! cannot be charged to the shell's budget.

use std::cell::RefCell;

use jaq_core::{Cv, Error, Exn, ValX};
use jaq_json::Val;

use super::{Data, HALT_PATTERN};
use crate::command::Kind;
use crate::compact::SortedMap;
use crate::shell::filters::pattern::Pattern;
use crate::shell::machine::{Stop, invalid};
use crate::shell::work;

/// The primitives of jaq's regex library, redefined in terms of `split_matches`.
pub(super) const DEFINITIONS: &str = r"
    def matches($re; $flags): [split_matches($re; $flags)[] | select(. >= [])];
    def split_($re; $flags): [split_matches($re; $flags)[] | select(. < [])];
";
/// The cost of a group's object, and of the library's steps on it.
const GROUP: usize = 5_000;

thread_local! {
    static PATTERNS: RefCell<SortedMap<String, Pattern>> = const { RefCell::new(SortedMap::new()) };
}

/// Drops the compiled patterns, so that the cost of a program does not depend on earlier ones.
pub(super) fn forget() {
    PATTERNS.take();
}

/// `split_matches(re; flags)`: an array of groups for each match, between the unmatched strings.
pub(super) fn split_matches(mut cv: Cv<'_, Data>) -> ValX<'_, Val> {
    let flags = cv.0.pop_var();
    let source = cv.0.pop_var();
    let parts = split(text(&cv.1)?, text(&source)?, text(&flags)?);
    parts.map_err(|stop| match stop {
        // Unlike an error, a halt cannot be caught.
        _ if work::spend(1, 1).is_err() => Exn::halt(1),
        Stop::Refused(it) if it.kind == Kind::Failed => Error::str(it.message).into(),
        _ => Exn::halt(HALT_PATTERN),
    })
}

fn text(value: &Val) -> Result<&str, Error<Val>> {
    let text = match value {
        Val::TStr(bytes) => std::str::from_utf8(bytes).ok(),
        _ => None,
    };
    text.ok_or_else(|| Error::typ(value.clone(), "string"))
}

fn split(text: &str, source: &str, flags: &str) -> Result<Val, Stop> {
    work::spend(source.len() + flags.len(), work::ITEM)?;
    let mode = |flag| match flag {
        'g' | 'n' => Ok(String::new()),
        'i' | 'm' | 's' | 'x' => Ok(format!("(?{flag})")),
        'p' => Ok("(?ms)".to_owned()),
        'l' => Ok("(?U)".to_owned()),
        _ => Err(invalid(format!("invalid regex flag: {flag}"))),
    };
    let source = flags.chars().map(mode).collect::<Result<String, _>>()? + source;
    PATTERNS.with_borrow_mut(|patterns| {
        if !patterns.contains_key(&source) {
            patterns.insert(source.clone(), Pattern::new(&source, false)?);
        }
        Ok(parts(&patterns[&source], text, flags)?)
    })
}

fn parts(pattern: &Pattern, text: &str, flags: &str) -> Result<Val, String> {
    let string = |text: &str| Val::from(text.to_owned());
    let is_global = flags.contains('g');
    let skips_empty = flags.contains('n');
    let mut parts = Vec::new();
    let mut done = 0;
    let mut chars_done = 0;
    for found in pattern.matches(text) {
        let found = found?;
        if skips_empty && found.range.is_empty() || found.range.start < done {
            continue;
        }
        let mut groups = Vec::new();
        for (range, name) in pattern
            .groups(text, &found)?
            .into_iter()
            .zip(pattern.names())
        {
            let Some(range) = range else { continue };
            // A look-behind can capture text before the previous match.
            let (from, before) = if range.start < done {
                (0, 0)
            } else {
                (done, chars_done)
            };
            work::spend(1, GROUP + (range.end - from) * work::BYTE)?;
            let fields = [
                (
                    "offset",
                    (before + text[from..range.start].chars().count()).into(),
                ),
                ("length", text[range.clone()].chars().count().into()),
                ("string", string(&text[range])),
            ];
            let fields = fields
                .into_iter()
                .chain(name.map(|it| ("name", string(it))));
            groups.push(Val::obj(
                fields.map(|(key, it)| (string(key), it)).collect(),
            ));
        }
        parts.extend([
            string(&text[done..found.range.start]),
            Val::from_iter(groups),
        ]);
        chars_done += text[done..found.range.end].chars().count();
        done = found.range.end;
        if !is_global {
            break;
        }
    }
    parts.push(string(&text[done..]));
    Ok(Val::from_iter(parts))
}
