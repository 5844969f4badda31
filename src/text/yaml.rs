//! Reads imported YAML, and repairs the indentation that `PyYAML` and `libyaml` accept, but the
//! YAML specification does not.

pub(crate) mod tree;

use std::borrow::Cow;

use saphyr_parser::Parser;

use super::pattern::pattern;

/// The most spaces that are added to one text.
const PADDING_MAX: usize = 4 << 20;

/// Indents the continuation lines of bracketed and quoted values deeper than their key.
///
/// Indentation has no meaning there, and no line is added, so values and line numbers stay the
/// same. Valid YAML is returned as it is.
fn reindented(text: &str) -> Cow<'_, str> {
    if Parser::new_from_str(text).all(|event| event.is_ok()) {
        return text.into();
    }
    padded(text).map_or(text.into(), Cow::Owned)
}

/// `None` if it takes too many spaces.
fn padded(text: &str) -> Option<String> {
    // The part of a line before its value: indentation, dashes, a key, and an anchor or a tag.
    let head = pattern!(
        r#"(?x) ^ \x20* (?: (?<dash> [-?:] ) (?: \s+ | $ ) )*
        (?<key> (?: [&!]\S* \x20+ )*
            (?: "(?: \\. | [^"\\] )*" | (?: '[^']*' )+ | [^\s"'\[{\#&!] (?: \S | \s+[^\s\#] )*? )
            \s* : (?: \s+ | $ ) )?
        (?: [&!]\S* \s* )*"#
    );
    let mut padded = String::new();
    let mut rest = text;
    // The column of the latest key or dash, and whether its value is a plain or block scalar.
    let mut parent = 0;
    let mut is_in_scalar = false;
    while let Some(line) = rest.split_inclusive('\n').next() {
        let mut length = line.len();
        is_in_scalar &= indentation(line) > parent || line.trim().is_empty();
        if let Some(found) = head.captures(line).filter(|_| !is_in_scalar) {
            let owner = found.name("key").or(found.name("dash"));
            parent = owner.map_or(parent, |owner| owner.start());
            let start = found[0].len();
            match line[start..].trim_start().chars().next() {
                Some('[' | '{' | '"' | '\'') => match enclosed_length(&rest[start..]) {
                    Some(value) => length = start + value,
                    // The parser reports it.
                    None => break,
                },
                Some('#') | None => {}
                Some(_) => is_in_scalar = !line.starts_with("---"),
            }
        }
        padded.push_str(line);
        for continuation in rest[line.len()..length].split_inclusive('\n') {
            let missing = (parent + 1).saturating_sub(indentation(continuation));
            padded.extend([&" ".repeat(missing), continuation]);
            if padded.len() > text.len() + PADDING_MAX {
                return None;
            }
        }
        rest = &rest[length..];
    }
    Some(padded + rest)
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

/// The bytes from an opening bracket or quote to the end of the line that closes it. `None` if it
/// is not closed within its document, or if further text follows it.
fn enclosed_length(text: &str) -> Option<usize> {
    let tokens = pattern!(
        r#"(?x) "(?s: \\. | [^"\\] )*" | (?: '[^']*' )+ | \#.* | [\[\]{}] | [&!][^\s\[\]{},]*
        | [^\s\[\]{},:] (?: :?[^\s\[\]{},:] | \s+[^\s\[\]{},:\#] )*"#
    );
    let mut depth = 0;
    let last = tokens.find_iter(text).find(|token| {
        match token.as_str() {
            "[" | "{" => depth += 1,
            "]" | "}" => depth -= 1,
            _ => {}
        }
        depth == 0
    })?;
    let (value, rest) = text.split_at(last.end());
    let line_end = pattern!(r"^[ \t]*(?:#.*)?\r?(?:\n|$)").find(rest)?;
    let ends_document = pattern!(r"\n(?:---|\.\.\.)\s").is_match(value);
    (!ends_document).then_some(value.len() + line_end.len())
}

#[cfg(test)]
mod tests {
    use saphyr_parser::Event;

    use super::*;

    fn events(text: &str) -> Vec<Event<'_>> {
        let events = Parser::new_from_str(text).map(|event| event.expect(text).0);
        events.collect()
    }

    #[test]
    fn a_value_over_several_lines_equals_that_on_one_line() {
        // Each `~` is a space in one text, and a line break without indentation in the other.
        for template in [
            "a:\n  b: [~x,~\"]\", it's, '[''x',~]\n  c: 1\n",
            "a:\n- b: &anchor {~x: [1,~2], \"y\":\"}\"~} # ]\n",
            "a:\n  - - [plain~words]\n  - \"one \\\"~two\"\n",
            "a:\r\n  'b: c':\r\n    # [\r\n    'one''~two'\r\n",
            "a:\n  script: |\n    b: [\"\n\n    - '\n  c: it's\n    \"so\n  d: [~]",
            "---\na:\n  http://b#c: [~1]\n---\nd: {~}\n",
        ] {
            let one_line = template.replace('~', " ");
            let several = template.replace('~', "\n");
            let reindented = reindented(&several);
            assert_eq!(events(&reindented), events(&one_line), "{several}");
            assert_eq!(reindented.lines().count(), several.lines().count());
        }
    }

    #[test]
    fn a_value_that_is_not_closed_is_left_to_the_parser() {
        for text in [
            "a:\n  b: [1,\n  c: 2\n",
            "a:\n  b: \"one\n  c: \"two\"\n",
            "a:\n  b: [1,\n---\n]\n",
        ] {
            assert_eq!(reindented(text), text);
        }
    }
}
