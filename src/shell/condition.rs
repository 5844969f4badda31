//! The simulated shell's `test`, `[ … ]` and `[[ … ]]`. An unset variable is empty here.

use brush_parser::ast::ExtendedTestExpr;

use super::expand;
use super::machine::{Machine, Status, Stop, invalid, problem, unsupported};
use super::switches::Switch;
use crate::text::pattern::is_in;

pub(super) const UNSUPPORTED: &str =
    "this test is not supported\nuse -z, -n, -f, -s, =, !=, -eq, -ne, -lt, -le, -gt or -ge";

const BINARY: &str = "= == != -eq -ne -lt -le -gt -ge";

/// Whether the outermost operator of a test is supported.
pub(super) fn is_supported(expr: &ExtendedTestExpr) -> bool {
    match expr {
        ExtendedTestExpr::UnaryTest(test, _) => is_in(&test.to_string(), "-z -n -f -e -r -s"),
        ExtendedTestExpr::BinaryTest(test, _, right) => {
            let is_pattern = right.value.contains(['*', '?', '[']);
            !is_pattern && is_in(&test.to_string(), BINARY)
        }
        _ => true,
    }
}

/// An operand of `[[ … -eq … ]]` is arithmetic, of which only plain numbers are supported.
fn integer(text: &str) -> Result<&str, Stop> {
    match text.trim() {
        "" => Ok("0"),
        text if expand::decimal(text).is_some() => Ok(text),
        text => Err(unsupported(format!(
            "`[[ … ]]`: `{text}` is not a plain integer"
        ))),
    }
}

impl Machine<'_> {
    pub(super) fn test(&mut self, words: &[String]) -> Status {
        // An unset variable is empty, but if that makes the test invalid, report the variable.
        let unset = expand::check_set(words).err();
        if let Some(unset) = unset.clone().filter(|_| self.rejects_unset()) {
            return Err(unset);
        }
        let words = words.iter().filter(|it| !expand::vanishes(it));
        let words: Vec<_> = words.map(|it| expand::emptied(it)).collect();
        let words: Vec<_> = words.iter().map(String::as_str).collect();
        let operands = match &words[..] {
            ["[", inner @ .., "]"] => inner,
            ["[", ..] => return Err(invalid("`[` needs a closing `]`")),
            _ => &words[1..],
        };
        let holds = match operands {
            ["!"] | [_, "=" | "==" | "!=", _] => self.compare(operands),
            ["!", rest @ ..] => self.compare(rest).map(|holds| !holds),
            _ => self.compare(operands),
        };
        Ok(u8::from(!holds.map_err(|stop| unset.unwrap_or(stop))?))
    }

    pub(super) fn extended_test(&mut self, expr: &ExtendedTestExpr) -> Result<bool, Stop> {
        match expr {
            ExtendedTestExpr::And(a, b) => Ok(self.extended_test(a)? && self.extended_test(b)?),
            ExtendedTestExpr::Or(a, b) => Ok(self.extended_test(a)? || self.extended_test(b)?),
            ExtendedTestExpr::Not(inner) => Ok(!self.extended_test(inner)?),
            ExtendedTestExpr::Parenthesized(inner) => self.extended_test(inner),
            ExtendedTestExpr::UnaryTest(test, word) => {
                let word = self.operand_of_test(&word.value)?;
                self.compare(&[&test.to_string(), &word])
            }
            ExtendedTestExpr::BinaryTest(test, left, right) => {
                let test = test.to_string();
                let is_quoted = right.value.starts_with(['"', '\'']);
                let left = self.operand_of_test(&left.value)?;
                let right = self.operand_of_test(&right.value)?;
                if test.starts_with('-') {
                    self.compare(&[integer(&left)?, &test, integer(&right)?])
                } else if !is_quoted && right.contains(['*', '?', '[', '(', '\\']) {
                    Err(unsupported(UNSUPPORTED))
                } else {
                    self.compare(&[&left, &test, &right])
                }
            }
        }
    }

    const fn rejects_unset(&self) -> bool {
        self.state.switches.has(Switch::RejectsUnset)
    }

    fn operand_of_test(&mut self, word: &str) -> Result<String, Stop> {
        let word = self.word(word)?;
        if self.rejects_unset() {
            expand::check_set(&[&word])?;
        }
        Ok(expand::emptied(&word))
    }

    /// Reads a tested file. A missing one is a caveat, because a real host may have it.
    fn tested_file(&mut self, path: &str) -> Result<Option<String>, Stop> {
        let text = self.stored(path)?;
        if text.is_none() {
            self.state.caveats.untested = Some(self.no_such_file(path));
        }
        Ok(text)
    }

    fn compare(&mut self, operands: &[&str]) -> Result<bool, Stop> {
        let number = |text: &str| {
            let refusal = |_| {
                let problem = problem(&format!("test: `{text}` is not an integer"));
                Stop::Failed(problem.exiting_with(2))
            };
            text.trim().parse::<i64>().map_err(refusal)
        };
        Ok(match *operands {
            [] => false,
            ["-z", text] => text.is_empty(),
            [text] | ["-n", text] => !text.is_empty(),
            ["-f" | "-e" | "-r", path] => self.tested_file(path)?.is_some(),
            ["-s", path] => self.tested_file(path)?.is_some_and(|it| !it.is_empty()),
            [left, "=" | "==", right] => left == right,
            [left, "!=", right] => left != right,
            [left, "-eq", right] => number(left)? == number(right)?,
            [left, "-ne", right] => number(left)? != number(right)?,
            [left, "-lt", right] => number(left)? < number(right)?,
            [left, "-le", right] => number(left)? <= number(right)?,
            [left, "-gt", right] => number(left)? > number(right)?,
            [left, "-ge", right] => number(left)? >= number(right)?,
            [first, second] if is_in(first, BINARY) || is_in(second, BINARY) => {
                let problem = problem("test: an operand is missing\nput variables in quotes");
                return Err(Stop::Failed(problem.exiting_with(2)));
            }
            _ => return Err(unsupported(UNSUPPORTED)),
        })
    }
}
