//! The simulated shell's command dispatch, and builtins such as `echo`, `export` and `alias`.

use super::files::{base_name, normalized};
use super::filters::{self, printf};
use super::input::BYTES_MAX;
use super::machine::{DEFINITIONS_MAX, Machine, Status, Stop, invalid, unsupported};
use super::options::Options;
use super::{Switches, absent, clock, expand, tool, work};
use crate::command::Reply;
use crate::secrets::Syntax;
use crate::text::pattern::is_in;
use crate::text::strings::append;

/// The commands that completion offers.
pub(super) const OFFERED: &str = "alias cat df dig docker du echo export iostat journalctl kubectl \
    nc nslookup openssl ping service sleep ssh sudo sysctl systemctl tail watch";
const NUMBERS_MAX: i64 = 10_000;
/// The work units per byte of an argument that is parsed, or compared with known names.
const ARGUMENT_COST: usize = 300;
/// The maximum number of a command's variables that are checked for credentials.
const REFERENCES_MAX: usize = 32;

/// The shell's commands that start with `line`, if that is one word.
pub(crate) fn complete(line: &str) -> impl Iterator<Item = String> {
    let offered = OFFERED.split_whitespace();
    offered
        .filter(move |it| !line.is_empty() && it.starts_with(line))
        .map(str::to_owned)
}

impl Machine<'_> {
    /// Runs a command whose words are expanded.
    pub(super) fn dispatch(&mut self, words: &[String]) -> Status {
        let Some(first) = words.first() else {
            return Err("a command is missing".into());
        };
        self.is_inspecting = super::intent::is_inspection(words);
        self.state.hides_refusals = false;
        let is_copied = is_in(first, "echo printf test [ export readonly local");
        let cost = if is_copied { work::BYTE } else { ARGUMENT_COST };
        work::spend(words.iter().map(String::len).sum(), cost)?;
        // Expansion may have put a value behind a flag such as `--password`.
        let names = self.source.split('$').skip(1).map(|reference| {
            let mut words = reference
                .trim_start_matches('{')
                .split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
            words.next().unwrap_or_default()
        });
        work::spend(self.source.len(), 1)?;
        let values = names.filter_map(|name| self.state.scope.text(name));
        let values: Vec<&str> = values.take(REFERENCES_MAX).collect();
        self.state
            .secrets
            .learn_expanded(&tool::join(words), &values)?;
        self.declared(words)
            .unwrap_or_else(|| self.undeclared(words))
    }

    /// Runs a builtin or a program, whatever aliases and functions there are.
    pub(super) fn undeclared(&mut self, words: &[String]) -> Status {
        let name = base_name(&words[0]);
        let arguments = &words[1..];
        self.check_builtin(name)?;
        if let Some(status) = self.wrapper(name, words) {
            return status;
        }
        if let Some(status) = self.host_tool(name, words) {
            return status;
        }
        match name {
            "true" | ":" | "cd" | "pushd" | "popd" | "mkdir" | "chmod" | "clear" => Ok(0),
            "false" => Ok(1),
            "break" => self.leave_loops(arguments, Stop::Break),
            "continue" => self.leave_loops(arguments, Stop::Continue),
            "return" if self.context.can_return => {
                Err(Stop::Return(self.status_argument(arguments)))
            }
            "return" => Err(invalid("`return` needs a function or a sourced file")),
            "exit" | "logout" => self.exit(arguments),
            "export" | "readonly" | "local" => self.declare(words),
            "shift" => self.shift(arguments),
            "unset" => self.unset(words),
            "set"
                if arguments
                    .first()
                    .is_some_and(|it| it.starts_with(['-', '+'])) =>
            {
                self.set(arguments)
            }
            "test" | "[" => self.test(words),
            "kafka" if !arguments.is_empty() => {
                let tool = [format!("kafka-{}", arguments[0])];
                self.dispatch(&[&tool, &arguments[1..]].concat())
            }
            _ if filters::is_filter(name) => self.filter(name, words),
            _ => absent::refusal(name).map_or_else(|| self.builtin(name, words), Err),
        }
    }

    fn builtin(&mut self, name: &str, words: &[String]) -> Status {
        let arguments = &words[1..];
        if is_in(
            name,
            "echo printf sleep seq date read alias unalias rm cp mv touch source .",
        ) {
            expand::check_set(arguments)?;
            let escapes = arguments.iter().map(|it| it.matches('\\').count());
            work::spend(escapes.sum(), printf::FIELD_COST)?;
        }
        match name {
            "echo" => self.print_literal(&echo(arguments)),
            "printf" => self.print_literal(&printf::command(arguments)?),
            "sleep" => {
                let [time] = arguments else {
                    return Err("usage: sleep SECONDS".into());
                };
                let reply = self.wait(clock::duration(time)?)?;
                self.reply_unless_captured(reply)
            }
            "seq" => self.print(&seq(arguments)?),
            "date" => self.print(&clock::date(words, self.backend.simulation())?),
            "read" => self.read(words),
            "alias" => self.alias(arguments),
            "unalias" => {
                self.state
                    .scope
                    .aliases
                    .retain(|it, _| !arguments.contains(it));
                Ok(0)
            }
            "source" | "." => {
                let path = arguments.first().ok_or("`source` needs a file")?;
                let text = self.read_file(path)?;
                let arguments = Some(&arguments[1..]).filter(|it| !it.is_empty());
                self.returning(arguments, |it| it.script(&text))
            }
            "truncate" => match &Options::parse(words, "s,size=")? {
                it if it.value("s") == Some("0") && it.operands.len() == 1 => {
                    self.write_file(&it.operands[0], "", false).map(|()| 0)
                }
                _ => Err(unsupported("only `truncate -s 0 FILE` is simulated")),
            },
            "ls" | "rm" | "cp" | "mv" | "touch" => self.manage_files(words),
            _ if !tool::is_tool(name) && words[0].starts_with("./") => {
                let text = self.read_file(&words[0])?;
                self.run_shell(Switches::default(), words, &text)
            }
            _ => {
                self.check_function(&words[0])?;
                work::spend(self.source.len(), 4 * work::BYTE)?;
                self.grammar(words)
                    .map_err(|stop| self.unknown(stop, words))
            }
        }
    }

    /// Prints text that the user wrote, which may hold credentials.
    fn print_literal(&mut self, text: &str) -> Status {
        let syntax = if self.is_captured() {
            Syntax::Data
        } else {
            Syntax::Output
        };
        self.state.secrets.learn(text, syntax)?;
        self.print(text)
    }

    /// Runs an alias or a function, if the command is one.
    fn declared(&mut self, words: &[String]) -> Option<Status> {
        for count in (1..=words.len().min(3)).rev() {
            let name = words[..count].join(" ");
            let Some(value) = self.state.scope.aliases.get(&name) else {
                continue;
            };
            if !self.active_aliases.contains(&name) {
                let text = format!("{value} {}", tool::join(&words[count..]));
                self.active_aliases.push(name);
                let status = if self.state.scope.is_program {
                    self.run_shell(Switches::default(), &[], &text)
                } else {
                    self.nested(|it| it.script(&text))
                };
                self.active_aliases.pop();
                return Some(status);
            }
        }
        let scope = &self.state.scope;
        let function = scope.functions.get(&words[0]).filter(|_| !scope.is_program);
        let body = function?.body.clone()?;
        Some(self.call(&body, &words[1..]))
    }

    /// An `exit` by itself leaves a login, such as that of `ssh` or `su`, and ends no script.
    fn exit(&mut self, arguments: &[String]) -> Status {
        if self.depth == 0 && arguments.is_empty() {
            if let Some(host) = self.state.host.take() {
                let sentence = format!("left {}", expand::shown(&host));
                return self.reply(Reply::confirmation(sentence));
            }
            if is_in(self.source.trim(), "exit logout") {
                return Ok(0);
            }
        }
        Err(Stop::Exit(self.status_argument(arguments)))
    }

    /// The status of `exit` or `return`, modulo 256. Bash gives 2 for anything but a number.
    fn status_argument(&self, arguments: &[String]) -> u8 {
        let parsed = |text: &String| text.parse().map_or(2, |it: i64| it as u8);
        arguments.first().map_or(self.state.status, parsed)
    }

    /// `break` or `continue`, which do nothing outside a loop.
    fn leave_loops(&mut self, arguments: &[String], stop: fn(usize) -> Stop) -> Status {
        self.state.status = 0;
        match arguments.first().map_or(Ok(1), |it| it.parse::<usize>()) {
            _ if self.context.loops == 0 => Ok(0),
            Ok(loops @ 1..) => Err(stop(loops.min(self.context.loops))),
            _ => Err(invalid("the number of loops must be 1 or more")),
        }
    }

    fn alias(&mut self, arguments: &[String]) -> Status {
        let mut text = String::new();
        for (name, value) in &self.state.scope.aliases {
            if arguments.is_empty() || arguments.contains(name) {
                append(
                    &mut text,
                    format_args!("alias {name}={}\n", tool::join(&[value])),
                );
            }
        }
        for (name, value) in arguments.iter().filter_map(|it| it.split_once('=')) {
            let known = &self.state.scope.aliases;
            let is_full = known.len() >= DEFINITIONS_MAX && !known.contains_key(name);
            if is_full || name.len() + value.len() > BYTES_MAX {
                let limit = format!("{DEFINITIONS_MAX} of {} KiB each", BYTES_MAX >> 10);
                return Err(format!("too many or too long aliases (limit: {limit})").into());
            }
            self.state.secrets.learn(value, Syntax::Command)?;
            self.state
                .scope
                .aliases
                .insert(name.to_owned(), value.to_owned());
        }
        self.print(&text)
    }

    fn manage_files(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "f r R l a h t S v 1")?;
        match (options.command.as_str(), &options.operands[..]) {
            ("ls", []) => {
                self.note("note: these are the files that were written in this run");
                let names = self
                    .state
                    .files
                    .keys()
                    .filter(|it| !it.starts_with("/dev/"));
                self.print(&filters::unlines(names))
            }
            ("ls", _) => self.ls(&options),
            ("touch", paths) => {
                for path in paths {
                    self.write_file(path, "", true)?;
                }
                Ok(0)
            }
            ("cp", [from, to]) => self.copy(from, to),
            ("mv", [from, to]) => {
                let text = self.remove(from)?;
                self.write_file(to, &text, false).map(|()| 0)
            }
            ("rm", paths) => paths.iter().try_fold(0, |_, it| {
                if !self.remove_filler(it)? {
                    self.remove(it)?;
                }
                Ok(0)
            }),
            (command, _) => Err(format!("usage: {command} FROM TO").into()),
        }
    }

    fn remove(&mut self, path: &str) -> Result<String, Stop> {
        let text = self.state.files.remove(normalized(path));
        let absent = || format!("{path}: only files written in this run can be moved or removed");
        Ok(text.ok_or_else(absent)?.to_string())
    }

    /// All hosts share their files, so `HOST:` is ignored.
    pub(super) fn copy(&mut self, from: &str, to: &str) -> Status {
        let [from, to] = [from, to].map(|it| it.split_once(':').map_or(it, |(_, path)| path));
        let text = self.read_file(from)?;
        let to = match to {
            "" | "." => base_name(from).to_owned(),
            folder if folder.ends_with('/') || folder == "/tmp" => {
                format!("{}/{}", folder.trim_end_matches('/'), base_name(from))
            }
            file => file.to_owned(),
        };
        self.write_file(&to, &text, false).map(|()| 0)
    }
}

fn echo(arguments: &[String]) -> String {
    let is_flag = |word: &&String| is_in(word, "-n -e -E -ne -en");
    let flags: String = arguments
        .iter()
        .take_while(is_flag)
        .map(String::as_str)
        .collect();
    let mut text = arguments[flags.matches('-').count()..].join(" ");
    if flags.contains('e') {
        text = printf::unescape(&text);
    }
    if !flags.contains('n') {
        text.push('\n');
    }
    text
}

fn seq(arguments: &[String]) -> Result<String, String> {
    let numbers: Result<Vec<i32>, _> = arguments.iter().map(|it| it.parse()).collect();
    let [first, step, last] = match numbers.as_deref() {
        Ok(&[last]) => [1, 1, last],
        Ok(&[first, last]) => [first, 1, last],
        Ok(&[first, step, last]) if step != 0 => [first, step, last],
        _ => return Err("usage: seq [FIRST [STEP]] LAST".to_owned()),
    }
    .map(i64::from);
    let count = (last - first + step) / step;
    if count > NUMBERS_MAX {
        return Err(format!("seq: too many numbers (limit: {NUMBERS_MAX})"));
    }
    Ok(filters::unlines(
        (0..count).map(|it| (first + it * step).to_string()),
    ))
}
