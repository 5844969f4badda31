//! Built-in functions of the simulated shell's `awk`, such as `length`, `split` and `gsub`.

use awk_rs::Value;
use awk_rs::ast::Expr;

use super::{Awk, ELEMENT, Jump, number, spend, unsupported};
use crate::shell::work;

impl Awk {
    pub(super) fn call(&mut self, name: &str, arguments: &[Expr]) -> Result<Value, Jump> {
        Ok(match (name, arguments) {
            ("length", []) => {
                spend(self.fields[0].len())?;
                number(self.fields[0].chars().count())
            }
            ("length", [Expr::Var(it, _)]) if self.arrays.contains_key(it) => {
                number(self.arrays[it].len())
            }
            ("length", [text]) => number(self.text(text)?.chars().count()),
            ("int", [value]) => Value::Number(self.value(value)?.to_number().trunc()),
            ("tolower", [text]) => Value::String(self.text(text)?.to_lowercase()),
            ("toupper", [text]) => Value::String(self.text(text)?.to_uppercase()),
            ("sprintf", [template, rest @ ..]) => Value::String(self.format(template, rest)?),
            ("index", [text, part]) => {
                let text = self.text(text)?;
                let part = self.text(part)?;
                number(
                    text.find(&part)
                        .map_or(0, |it| text[..it].chars().count() + 1),
                )
            }
            ("substr", [text, start, length @ ..]) => {
                let text = self.text(text)?;
                let start = self.value(start)?.to_number();
                let length = length.first().map(|it| self.value(it)).transpose()?;
                let end = start + length.map_or(f64::MAX, |it| it.to_number());
                let chars = text.chars().take((end - 1.0) as usize);
                Value::String(chars.skip((start - 1.0) as usize).collect())
            }
            ("split", [text, Expr::Var(array, _), separator @ ..]) => {
                let text = self.text(text)?;
                let default = self.get("FS").to_string_val();
                let separator = separator
                    .first()
                    .map_or(Ok(default), |it| self.source(it))?;
                let parts = self
                    .split(&text, &separator)?
                    .into_iter()
                    .map(Value::from_string);
                work::spend(parts.len(), ELEMENT / 2)?;
                let keys = (1..=parts.len()).map(|it| it.to_string());
                self.arrays.insert(array.clone(), keys.zip(parts).collect());
                number(self.arrays[array].len())
            }
            _ => self.search(name, arguments)?,
        })
    }

    /// The functions that take a regular expression.
    fn search(&mut self, name: &str, arguments: &[Expr]) -> Result<Value, Jump> {
        match (name, arguments) {
            ("match", [text, pattern]) => {
                let text = self.text(text)?;
                let source = self.source(pattern)?;
                let found = self.pattern(&source)?.matches(&text).next().transpose()?;
                let found = found.map(|it| it.range);
                let count = |range: std::ops::Range<usize>| text[range].chars().count();
                let start = found.as_ref().map_or(0, |it| count(0..it.start) + 1);
                self.set("RSTART", number(start));
                self.set(
                    "RLENGTH",
                    found.map_or(Value::Number(-1.0), |it| number(count(it))),
                );
                Ok(number(start))
            }
            ("sub" | "gsub", [pattern, replacement, target @ ..]) => {
                let source = self.source(pattern)?;
                let replacement = self.text(replacement)?;
                let at = awk_rs::SourceLocation::new(0, 0);
                let record = Expr::Field(Box::new(Expr::Number(0.0, at)), at);
                let target = target.first().unwrap_or(&record);
                let which = 1..=if name == "sub" { 1 } else { usize::MAX };
                let old = self.text(target)?;
                let (new, count) = self.pattern(&source)?.replace(&old, &replacement, which)?;
                spend(new.len())?;
                if count > 0 {
                    self.update(target, |_| Ok(Value::String(new)))?;
                }
                Ok(number(count))
            }
            _ => unsupported(&format!("`{name}` with {} arguments", arguments.len())),
        }
    }
}
