//! The `getopt_long`-style option parser of the simulated shell. An unknown option is an error.

use std::str::FromStr;

use super::expand;
use super::machine::{Stop, invalid, unsupported};

/// A command's options and operands.
///
/// A specification lists the options, separated by spaces. Each has its names, separated by commas,
/// and ends with `=` if it takes a value, or with `?` if `--name=VALUE` is optional. The first name
/// identifies it. The name `#` stands for a number, as in `head -5`.
#[derive(Default)]
pub(super) struct Options {
    pub(super) command: String,
    found: Vec<(&'static str, String)>,
    pub(super) operands: Vec<String>,
    /// The number of operands before `--`.
    pub(super) separator: Option<usize>,
}

impl Options {
    /// Options may follow operands.
    pub(super) fn parse(words: &[String], spec: &'static str) -> Result<Self, Stop> {
        Self::parse_until(words, spec, usize::MAX)
    }

    /// Everything from operand number `last` on, counted from 0, is an operand.
    pub(super) fn parse_until(
        words: &[String],
        spec: &'static str,
        last: usize,
    ) -> Result<Self, Stop> {
        let mut words = words.iter();
        let command = words.next().map_or("", |it| super::files::base_name(it));
        let mut options = Self {
            command: command.to_owned(),
            ..Self::default()
        };
        while let Some(word) = words.next() {
            if word == "--" {
                options.separator = Some(options.operands.len());
                break;
            } else if let Some(long) = word.strip_prefix("--") {
                let (name, value) = match long.split_once('=') {
                    Some((name, value)) => (name, Some(value)),
                    None => (long, None),
                };
                let (key, takes_value) = options.find(spec, "--", name)?;
                let value = value.or_else(|| {
                    if takes_value {
                        words.next().map(String::as_str)
                    } else {
                        Some("")
                    }
                });
                options.add(key, value)?;
            } else if let Some(letters) = word.strip_prefix('-').filter(|it| !it.is_empty()) {
                options.letters(spec, letters, &mut words)?;
            } else {
                options.operands.push(word.clone());
                if options.operands.len() > last {
                    break;
                }
            }
        }
        options.operands.extend(words.cloned());
        Ok(options)
    }

    fn letters<'w>(
        &mut self,
        spec: &'static str,
        letters: &'w str,
        words: &mut impl Iterator<Item = &'w String>,
    ) -> Result<(), Stop> {
        if letters.bytes().all(|it| it.is_ascii_digit())
            && let Ok((key, _)) = self.find(spec, "-", "#")
        {
            return self.add(key, Some(letters));
        }
        for (at, letter) in letters.char_indices() {
            let (key, takes_value) = self.find(spec, "-", &letter.to_string())?;
            if takes_value {
                let value = match &letters[at + letter.len_utf8()..] {
                    "" => words.next().map(String::as_str),
                    rest => Some(rest),
                };
                return self.add(key, value);
            }
            self.add(key, Some(""))?;
        }
        Ok(())
    }

    fn find(
        &self,
        spec: &'static str,
        dashes: &str,
        name: &str,
    ) -> Result<(&'static str, bool), Stop> {
        let entry = spec.split_whitespace().find_map(|entry| {
            let mut names = entry.trim_end_matches(['=', '?']).split(',');
            let key = names.clone().next()?;
            let found = names.any(|it| it == name);
            found.then_some((key, entry.ends_with('=')))
        });
        entry.ok_or_else(|| {
            unsupported(format!(
                "{}: option `{dashes}{name}` is not supported",
                self.command
            ))
        })
    }

    fn add(&mut self, key: &'static str, value: Option<&str>) -> Result<(), Stop> {
        let missing = || invalid(format!("{}: option `{key}` needs a value", self.command));
        self.found
            .push((key, value.ok_or_else(missing)?.to_owned()));
        Ok(())
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.value(key).is_some_and(|it| it != "false")
    }

    pub(super) fn values(&self, key: &str) -> Vec<&str> {
        let found = self.found.iter().filter(|it| it.0 == key);
        found.map(|it| it.1.as_str()).collect()
    }

    /// The last value of an option.
    pub(super) fn value(&self, key: &str) -> Option<&str> {
        self.values(key).pop()
    }

    pub(super) fn number<T: FromStr>(&self, key: &str) -> Result<Option<T>, Stop> {
        let parse = |text: &str| {
            expand::check_set(&[text])?;
            let message = || format!("{}: invalid number `{text}`", self.command);
            // Real tools take further forms, such as `10k` and `-1`.
            text.parse().map_err(|_| unsupported(message()))
        };
        self.value(key).map(parse).transpose()
    }

    /// Removes and returns the first operand.
    pub(super) fn shift(&mut self, what: &str) -> Result<String, Stop> {
        if self.operands.is_empty() {
            return Err(invalid(format!("{} needs {what}", self.command)));
        }
        self.separator = self.separator.map(|it| it.saturating_sub(1));
        Ok(self.operands.remove(0))
    }
}
