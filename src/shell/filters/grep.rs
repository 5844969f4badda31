//! The simulated shell's `grep`, with its pattern dialects, context lines and counts.

use super::pattern::{Dialect, Pattern, translate};
use crate::shell::machine::Stop;
use crate::shell::options::Options;

pub(super) const OPTIONS: &str = "E,extended-regexp F,fixed-strings P,perl-regexp G e,regexp= \
    i,ignore-case v,invert-match w,word-regexp x,line-regexp c,count o,only-matching q,quiet \
    n,line-number m,max-count= A,after-context= B,before-context= C,context,#= h,no-filename s a \
    r,R color,colour? line-buffered";

/// The lines that match a Perl pattern, in any case unless it has a capital.
pub(in crate::shell) fn matching<'a>(
    lines: &[&'a str],
    pattern: &str,
) -> Result<Vec<&'a str>, Stop> {
    let pattern = Pattern::new(pattern, !pattern.contains(char::is_uppercase))?;
    let mut found = Vec::new();
    for &line in lines {
        found.extend(pattern.is_match(line)?.then_some(line));
    }
    Ok(found)
}

fn compile(options: &Options, patterns: &[String]) -> Result<Pattern, Stop> {
    let dialect = match options.command.as_str() {
        _ if options.has("P") => Dialect::Perl,
        name if name == "fgrep" || options.has("F") => Dialect::Fixed,
        name if name == "egrep" || name == "rg" || options.has("E") => Dialect::Extended,
        _ => Dialect::Basic,
    };
    let each = patterns.iter().flat_map(|it| it.split('\n'));
    let each = each.map(|it| Ok(format!("(?:{})", translate(it, dialect)?)));
    let any = each.collect::<Result<Vec<_>, Stop>>()?.join("|");
    let whole = match (options.has("x"), options.has("w")) {
        (true, _) => format!("^(?:{any})$"),
        (false, true) => format!(r"(?<!\w)(?:{any})(?!\w)"),
        (false, false) => any,
    };
    Pattern::new(&whole, options.has("i"))
}

pub(super) fn run(
    options: &Options,
    patterns: &[String],
    input: &str,
) -> Result<(String, u8), Stop> {
    let lines: Vec<_> = input.lines().collect();
    let pattern = compile(options, patterns)?;
    let most = options.number("m")?.unwrap_or(usize::MAX);
    let is_inverted = options.has("v");
    let mut selected = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        if selected.len() < most && pattern.is_match(line)? != is_inverted {
            selected.push(index);
        }
    }
    let status = u8::from(selected.is_empty());
    let mut text = String::new();
    let is_numbered = options.has("n");
    let number = |index: usize, mark| {
        if is_numbered {
            format!("{}{mark}", index + 1)
        } else {
            String::new()
        }
    };
    if options.has("q") {
        return Ok((text, status));
    } else if options.has("c") {
        return Ok((format!("{}\n", selected.len()), status));
    } else if options.has("o") {
        for index in selected {
            for found in pattern.matches(lines[index]) {
                if let Some(part) = lines[index].get(found?.range).filter(|it| !it.is_empty()) {
                    text.extend([&number(index, ':'), part, "\n"]);
                }
            }
        }
        return Ok((text, status));
    }
    let both: Option<usize> = options.number("C")?;
    let before = options.number("B")?.or(both);
    let after = options.number("A")?.or(both);
    let mut next = 0;
    for &found in &selected {
        let first = found.saturating_sub(before.unwrap_or(0)).max(next);
        if first > next && next > 0 && before.or(after).is_some() {
            text.push_str("--\n");
        }
        next = found
            .saturating_add(after.unwrap_or(0))
            .min(lines.len() - 1)
            + 1;
        for (index, line) in (first..next).zip(&lines[first..]) {
            let mark = if selected.binary_search(&index).is_ok() {
                ':'
            } else {
                '-'
            };
            text.extend([&number(index, mark), *line, "\n"]);
        }
    }
    Ok((text, status))
}
