//! Backslash escapes and format strings for the simulated shell's `printf`, `echo -e` and `awk`.

use awk_rs::Value;
use awk_rs::value::format_number;

use super::check_size;
use crate::shell::machine::{Stop, unsupported};
use crate::shell::work;
use crate::text::pattern::pattern;

/// The cost of an escape or a `%` field.
pub(in crate::shell) const FIELD_COST: usize = 500;

pub(in crate::shell) fn unescape(text: &str) -> String {
    let escape = pattern!(r#"\\([ntr\\"'])"#);
    let plain = |found: &regex::Captures<'_>| match &found[1] {
        "n" => "\n".to_owned(),
        "t" => "\t".to_owned(),
        "r" => "\r".to_owned(),
        other => other.to_owned(),
    };
    escape.replace_all(text, plain).into_owned()
}

/// The `printf` command, which repeats its format until no argument is left.
pub(in crate::shell) fn command(arguments: &[String]) -> Result<String, Stop> {
    if arguments.first().is_some_and(|it| it.starts_with("-v")) {
        return Err(unsupported(
            "`printf -v` is not supported\nuse `NAME=$(printf …)`",
        ));
    }
    let arguments = arguments
        .strip_prefix(&["--".to_owned()])
        .unwrap_or(arguments);
    let (template, values) = arguments.split_first().ok_or("printf needs a format")?;
    let template = unescape(template);
    let mut values = values.iter().cloned().map(Value::from_string);
    let mut text = String::new();
    loop {
        let left = values.len();
        text += &format(&template, &mut values)?;
        check_size(&text)?;
        if values.len() == 0 || values.len() == left {
            return Ok(text);
        }
    }
}

pub(super) fn format(
    template: &str,
    values: &mut dyn Iterator<Item = Value>,
) -> Result<String, Stop> {
    let field = pattern!(r"%([-+0']*)([0-9]{0,3})(?:\.([0-9]{1,2}))?l*(.?)");
    let mut text = String::new();
    let mut done = 0;
    work::spend(template.len(), 4 * work::BYTE)?;
    for found in field.captures_iter(template) {
        work::spend(1, FIELD_COST + found[0].len() * work::ITEM)?;
        let whole = found.get(0).map_or(0..0, |it| it.range());
        text.push_str(&template[done..whole.start]);
        done = whole.end;
        if &found[4] == "%" {
            text.push('%');
            continue;
        }
        let flags = &found[1];
        let width = found[2].parse().unwrap_or(0_usize);
        let precision = found
            .get(3)
            .and_then(|it| it.as_str().parse::<usize>().ok());
        let value = values.next().unwrap_or(Value::Uninitialized);
        let number = value.to_number();
        let digits = precision.unwrap_or(6);
        let body = match &found[4] {
            "s" => value
                .as_str()
                .chars()
                .take(precision.unwrap_or(usize::MAX))
                .collect(),
            "b" => unescape(&value.as_str()),
            "d" | "i" | "u" => (number as i64).to_string(),
            "x" => format!("{:x}", number as i64),
            "f" => format!("{number:.digits$}"),
            "g" => format_number(number, &format!("%.{digits}g")),
            _ => {
                return Err(unsupported(format!(
                    "printf: `{}` is not supported",
                    &found[0]
                )));
            }
        };
        let sign = if flags.contains('+') && number >= 0.0 {
            "+"
        } else {
            ""
        };
        let body = format!("{sign}{body}");
        let padded = match body.strip_prefix('-') {
            _ if flags.contains('-') => format!("{body:<width$}"),
            Some(digits) if flags.contains('0') => {
                format!("-{digits:0>0$}", width.saturating_sub(1))
            }
            None if flags.contains('0') => format!("{body:0>width$}"),
            _ => format!("{body:>width$}"),
        };
        work::spend(padded.len(), 4 * work::BYTE)?;
        text.push_str(&padded);
        check_size(&text)?;
    }
    Ok(text + &template[done..])
}
