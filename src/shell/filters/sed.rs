//! The simulated shell's `sed`: addresses, blocks, and the commands `s`, `p`, `d`, `n` and `q`.

use std::ops::RangeInclusive;

use super::check_size;
use super::pattern::{Dialect, Pattern, translate};
use crate::shell::machine::{Stop, invalid, unsupported};
use crate::shell::options::Options;
use crate::shell::work;

const COMMANDS_MAX: usize = 32;
const SUPPORTED: &str = "sed: only the commands s, p, d, n and q are supported";

enum Address {
    Line(usize),
    Last,
    Match(Box<Pattern>),
}

enum Action {
    Substitute {
        pattern: Box<Pattern>,
        replacement: String,
        which: RangeInclusive<usize>,
        prints: bool,
    },
    /// With the index of the command after the block.
    Block(usize),
    Letter(char),
}

struct Command {
    first: Option<Address>,
    last: Option<Address>,
    is_negated: bool,
    is_in_range: bool,
    action: Action,
}

struct Parser<'a> {
    rest: &'a str,
    dialect: Dialect,
}

impl Parser<'_> {
    fn eat(&mut self, c: char) -> bool {
        let rest = self.rest.trim_start_matches(' ').strip_prefix(c);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    fn next(&mut self) -> Option<char> {
        let c = self.rest.chars().next()?;
        self.rest = &self.rest[c.len_utf8()..];
        Some(c)
    }

    fn number(&mut self) -> Option<usize> {
        let rest = self.rest.trim_start_matches(|c: char| c.is_ascii_digit());
        let number = self.rest[..self.rest.len() - rest.len()].parse().ok()?;
        self.rest = rest;
        Some(number)
    }

    /// The text up to the next unescaped delimiter.
    fn until(&mut self, delimiter: char) -> Result<String, Stop> {
        let mut text = String::new();
        loop {
            match self
                .next()
                .ok_or_else(|| invalid(format!("sed: a closing `{delimiter}` is missing")))?
            {
                c if c == delimiter => return Ok(text),
                '\\' => match self.next() {
                    Some(c) if c == delimiter => text.push(c),
                    other => text.extend(std::iter::once('\\').chain(other)),
                },
                c => text.push(c),
            }
        }
    }

    fn pattern(&self, text: &str, ignores_case: bool) -> Result<Box<Pattern>, Stop> {
        if text.is_empty() {
            return Err(unsupported("sed: an empty pattern is not supported"));
        }
        Pattern::new(&translate(text, self.dialect)?, ignores_case).map(Box::new)
    }

    fn address(&mut self) -> Result<Option<Address>, Stop> {
        if self.eat('/') {
            let text = self.until('/')?;
            let ignores_case = self.eat('I');
            return Ok(Some(Address::Match(self.pattern(&text, ignores_case)?)));
        }
        Ok(if self.eat('$') {
            Some(Address::Last)
        } else {
            self.number().map(Address::Line)
        })
    }

    fn substitution(&mut self) -> Result<Action, Stop> {
        let delimiter = self.next().ok_or(SUPPORTED)?;
        let text = self.until(delimiter)?;
        let replacement = self.until(delimiter)?;
        let first = self.number().unwrap_or(1);
        let rest = self.rest.trim_start_matches(['g', 'p', 'i', 'I']);
        let flags = &self.rest[..self.rest.len() - rest.len()];
        self.rest = rest;
        Ok(Action::Substitute {
            pattern: self.pattern(&text, flags.contains(['i', 'I']))?,
            replacement,
            which: first..=if flags.contains('g') {
                usize::MAX
            } else {
                first
            },
            prints: flags.contains('p'),
        })
    }

    fn commands(&mut self) -> Result<Vec<Command>, Stop> {
        let mut commands = Vec::<Command>::new();
        let mut open = Vec::<usize>::new();
        loop {
            self.rest = self.rest.trim_start_matches([' ', '\n', ';']);
            if self.eat('}') {
                let start = open.pop().ok_or_else(|| invalid("sed: unexpected `}`"))?;
                commands[start].action = Action::Block(commands.len());
                continue;
            } else if self.rest.is_empty() && open.is_empty() {
                return Ok(commands);
            } else if commands.len() == COMMANDS_MAX {
                return Err(format!("sed: too many commands (limit: {COMMANDS_MAX})").into());
            }
            let first = self.address()?;
            let last = if self.eat(',') {
                Some(self.address()?.ok_or(SUPPORTED)?)
            } else {
                None
            };
            let is_negated = self.eat('!');
            self.rest = self.rest.trim_start();
            let action = match self.next() {
                Some('s') => self.substitution()?,
                Some('{') => {
                    open.push(commands.len());
                    Action::Block(0)
                }
                Some(letter @ ('p' | 'd' | 'n' | 'q')) => Action::Letter(letter),
                _ => return Err(SUPPORTED.into()),
            };
            commands.push(Command {
                first,
                last,
                is_negated,
                is_in_range: false,
                action,
            });
        }
    }
}

impl Command {
    /// Whether it applies to a line, given its number and that of the last line.
    fn applies(&mut self, line: &str, number: usize, count: usize) -> Result<bool, Stop> {
        let matches = |address: &Address| match address {
            Address::Line(wanted) => Ok(number == *wanted),
            Address::Last => Ok(number == count),
            Address::Match(pattern) => pattern.is_match(line),
        };
        let was_in_range = self.is_in_range;
        let is_selected = was_in_range || self.first.as_ref().map_or(Ok(true), matches)?;
        self.is_in_range = match &self.last {
            Some(Address::Line(last)) => is_selected && number < *last,
            Some(last) => is_selected && !(was_in_range && matches(last)?),
            None => false,
        };
        Ok(is_selected != self.is_negated)
    }
}

pub(super) fn run(options: &Options, script: &str, input: &str) -> Result<String, Stop> {
    let count = input.lines().count();
    let mut parser = Parser {
        rest: script,
        dialect: if options.has("E") {
            Dialect::Extended
        } else {
            Dialect::Basic
        },
    };
    let mut commands = parser.commands()?;
    let is_quiet = options.has("n");
    let mut lines = (1..).zip(input.lines().map(str::to_owned));
    let mut text = String::new();
    'lines: while let Some((mut number, mut line)) = lines.next() {
        let mut index = 0;
        let mut quits = false;
        while let Some(command) = commands.get_mut(index).filter(|_| !quits) {
            index += 1;
            work::spend(1, work::ITEM)?;
            match (command.applies(&line, number, count)?, &command.action) {
                (false, Action::Block(end)) => index = *end,
                (false, _) | (true, Action::Block(_)) => {}
                (true, Action::Letter('p')) => text.extend([&line, "\n"]),
                (true, Action::Letter('d')) => continue 'lines,
                (true, Action::Letter('n')) if number < count => {
                    if !is_quiet {
                        text.extend([&line, "\n"]);
                    }
                    (number, line) = lines.next().unwrap_or_default();
                }
                (true, Action::Letter(_)) => quits = true,
                (
                    true,
                    Action::Substitute {
                        pattern,
                        replacement,
                        which,
                        prints,
                    },
                ) => {
                    let (replaced, times) = pattern.replace(&line, replacement, which.clone())?;
                    line = replaced;
                    if *prints && times > 0 {
                        text.extend([&line, "\n"]);
                    }
                }
            }
            check_size(&text)?;
        }
        if !is_quiet {
            text.extend([&line, "\n"]);
        }
        if quits {
            break;
        }
    }
    Ok(text)
}
