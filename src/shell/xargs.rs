//! `xargs` in the simulated shell, as GNU has it.

use super::machine::{Handling, Machine, Status, Stop, unsupported};
use super::options::Options;
use super::process::NOT_FOUND;
use super::work;

/// Its statuses after a command that has failed, and after one that has exited with 255.
const FAILED: u8 = 123;
const ABORTED: u8 = 124;

impl Machine<'_> {
    pub(super) fn xargs(&mut self, words: &[String]) -> Status {
        let options = Options::parse_until(words, "I= n= L= P= r,no-run-if-empty t", 0)?;
        let text = self.read_stdin("xargs")?;
        work::spend(text.len(), 2 * work::ITEM)?;
        let commands = commands(&options, &text)?;
        let is_parallel = options.value("P").is_some_and(|it| it != "1") && commands.len() > 1;

        let mut status = 0;
        for command in commands {
            self.step()?;
            let result = self.subshell(|it| {
                it.context.is_background |= is_parallel;
                it.run_program(&command)
            });
            if matches!(&result, Err(Stop::Failed(it)) if it.status == NOT_FOUND) {
                return result;
            }
            match self.survive(result, Handling::Unhandled)? {
                0 => {}
                u8::MAX => return Ok(ABORTED),
                _ => status = FAILED,
            }
        }
        Ok(status)
    }
}

fn commands(options: &Options, text: &str) -> Result<Vec<Vec<String>>, Stop> {
    let echo = ["echo".to_owned()];
    let command = Some(&options.operands[..]).filter(|it| !it.is_empty());
    let command = command.unwrap_or(&echo);
    let lines = text
        .lines()
        .map(str::trim_start)
        .filter(|it| !it.is_empty());
    let has_quotes = text.contains(['"', '\'']);
    if text.contains('\\') || has_quotes && (text.contains('#') || options.has("I")) {
        return Err(unsupported(
            "xargs: this quoting in its input is not supported",
        ));
    }

    if let Some(mark) = options.value("I").filter(|it| !it.is_empty()) {
        let replaced = lines.map(|line| {
            let bytes = |it: &String| it.len() + it.matches(mark).count() * line.len() + 32;
            work::spend(command.iter().map(bytes).sum(), work::BYTE)?;
            Ok(command.iter().map(|it| it.replace(mark, line)).collect())
        });
        return replaced.collect();
    }

    let split = |text: &str| {
        if has_quotes {
            shell_words::split(text).map_err(|_| "xargs: unclosed quote")
        } else {
            Ok(text.split_ascii_whitespace().map(str::to_owned).collect())
        }
    };
    let mut groups: Vec<Vec<String>> = match options.number::<usize>("L")? {
        // White space at the end of a line would join it with the next.
        Some(1) if !lines.clone().any(|it| it.ends_with([' ', '\t'])) => {
            lines.map(split).collect::<Result<_, _>>()?
        }
        Some(_) => return Err("xargs: only `-L 1` is supported, without trailing blanks".into()),
        None => {
            let size = options.number("n")?.unwrap_or(usize::MAX).max(1);
            split(text)?.chunks(size).map(<[_]>::to_vec).collect()
        }
    };
    if groups.is_empty() && !options.has("r") {
        groups.push(Vec::new());
    }
    let bytes: usize = command.iter().map(|it| it.len() + 32).sum();
    work::spend(groups.len(), bytes * work::BYTE)?;
    Ok(groups.iter().map(|it| [command, it].concat()).collect())
}
