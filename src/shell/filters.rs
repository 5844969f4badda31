//! Dispatches the simulated shell's text filters (`grep`, `awk`, `sed`, `jq`, `sort` and others).
//! Each is a function from its options and input to its output.

mod awk;
mod grep;
mod jq;
mod pattern;
pub(super) mod printf;
mod sed;
mod text;

use super::machine::{Machine, Status, Stop};
use super::options::Options;
use super::{TEXT_BYTES_MAX, expand, host, work};
use crate::text::pattern::is_in;

pub(super) use grep::matching;
pub(super) use text::aligned;

const NAMES: &str = "awk gawk cat column cut egrep fgrep grep zgrep head jq less more paste rg sed \
    sort tac tail tee tr uniq wc";

pub(super) fn is_filter(name: &str) -> bool {
    is_in(name, NAMES)
}

pub(super) fn too_large() -> String {
    format!(
        "the output is too large (limit: {} MiB)",
        TEXT_BYTES_MAX >> 20
    )
}

fn check_size(text: &str) -> Result<(), String> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(too_large());
    }
    Ok(())
}

/// Joins lines, ending each with a line feed.
pub(super) fn unlines(lines: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let mut text = String::new();
    for line in lines {
        text.extend([line.as_ref(), "\n"]);
    }
    text
}

impl Machine<'_> {
    pub(super) fn filter(&mut self, name: &str, words: &[String]) -> Status {
        let checked: Vec<_> = words[1..]
            .iter()
            .filter(|it| !host::logs::is_log(it))
            .collect();
        expand::check_set(&checked)?;
        let (text, status) = match name {
            "grep" | "egrep" | "fgrep" | "zgrep" | "rg" => {
                let mut options = Options::parse(words, grep::OPTIONS)?;
                let patterns = programs(&mut options, "a pattern")?;
                grep::run(&options, &patterns, &self.input(&options)?)?
            }
            "jq" => {
                let (mut options, variables) = jq::options(words)?;
                let program = options.shift("").unwrap_or_else(|_| ".".to_owned());
                let input = if options.has("n") {
                    String::new()
                } else {
                    self.input(&options)?
                };
                jq::run(&options, (&program, &variables), &input)?
            }
            "awk" | "gawk" => {
                let mut options = Options::parse_until(words, "F= v=", 0)?;
                let program = awk::parse(&options.shift("a program")?)?;
                let input = if awk::reads(&program) {
                    self.input(&options)?
                } else {
                    String::new()
                };
                awk::run(&options, &program, &input)?
            }
            _ => (self.text_filter(name, words)?, 0),
        };
        self.print(&text)?;
        Ok(status)
    }

    fn text_filter(&mut self, name: &str, words: &[String]) -> Result<String, Stop> {
        type Filter = fn(&Options, &str) -> Result<String, Stop>;
        let (spec, filter): (_, Filter) = match name {
            "sed" => return self.sed(words),
            "head" | "tail" => return self.head_or_tail(words),
            "tr" => {
                let options = Options::parse(words, "d,delete s,squeeze-repeats c,complement")?;
                return text::tr(&options, &self.read_stdin("tr")?);
            }
            "tee" => {
                let options = Options::parse(words, "a,append")?;
                let text = self.read_stdin("tee")?;
                for path in &options.operands {
                    self.write_file(path, &text, options.has("a"))?;
                }
                return Ok(text);
            }
            "sort" => (text::SORT, text::sort),
            "uniq" => ("c,count d,repeated u,unique i,ignore-case", text::uniq),
            "wc" => ("l,lines w,words c,bytes m,chars", text::wc),
            "cut" => (
                "d,delimiter= f,fields= c,characters,b= s,only-delimited",
                text::cut,
            ),
            "column" => ("t,table s,separator=", text::column),
            "paste" => ("s,serial d,delimiters=", text::paste),
            "tac" => ("", |_, input| Ok(unlines(input.lines().rev()))),
            "cat" => ("", |_, input| Ok(input.to_owned())),
            _ => ("S R r N F X", |_, input| Ok(input.to_owned())),
        };
        let options = Options::parse(words, spec)?;
        filter(&options, &self.input(&options)?)
    }

    /// The named files one after the other, or else standard input.
    fn input(&mut self, options: &Options) -> Result<String, Stop> {
        let mut text = String::new();
        if options.operands.is_empty() {
            text = self.read_stdin(&options.command)?;
        }
        for path in &options.operands {
            text += &self.read_file(path)?;
            check_size(&text)?;
        }
        work::spend_on(&text)?;
        Ok(text)
    }

    fn sed(&mut self, words: &[String]) -> Result<String, Stop> {
        let spec = "n,quiet,silent E,r,regexp-extended e,expression= i,in-place u";
        let mut options = Options::parse(words, spec)?;
        let script = programs(&mut options, "a script")?.join("\n");
        if !options.has("i") {
            return sed::run(&options, &script, &self.input(&options)?);
        }
        let [path] = &options.operands[..] else {
            return Err("`sed -i` needs one file".into());
        };
        super::files::check_writable(path)?;
        let text = sed::run(&options, &script, &self.read_file(path)?)?;
        self.write_file(path, &text, false).map(|()| String::new())
    }

    fn head_or_tail(&mut self, words: &[String]) -> Result<String, Stop> {
        // `tail -100f` is an old spelling.
        let words = words.iter().flat_map(|word| match word.strip_suffix('f') {
            Some(count) if count.parse::<i32>().is_ok_and(|it| it < 0) => vec![count, "-f"],
            _ => vec![word.as_str()],
        });
        let words: Vec<_> = words.map(str::to_owned).collect();
        let options = Options::parse(&words, "n,lines,#= c,bytes= f,F,follow q")?;
        match &options.operands[..] {
            [path] if options.has("f") && host::logs::is_log(path) => {
                self.log_file(path, Some(options.number("n")?.unwrap_or(10)))
            }
            [_, _, ..] => Err(format!("{} takes one file here", options.command).into()),
            _ => text::head_or_tail(&options, &self.input(&options)?),
        }
    }
}

/// The values of `-e`, or else the first operand.
fn programs(options: &mut Options, what: &str) -> Result<Vec<String>, Stop> {
    match options.values("e") {
        values if values.is_empty() => Ok(vec![options.shift(what)?]),
        values => Ok(values.into_iter().map(str::to_owned).collect()),
    }
}
