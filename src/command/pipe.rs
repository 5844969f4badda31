//! Minimal `| grep` filtering of a command's output. Patterns are fixed strings, as with `grep -F`.

use super::problem::Problem;
use super::words::{self, Word};

/// One `| grep [-i] [-v] TEXT`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Grep {
    text: String,
    ignores_case: bool,
    is_inverted: bool,
}

/// Splits a line into its command and the greps that filter the output.
pub fn split(line: &str) -> Result<(&str, Vec<Grep>), Problem> {
    // An unclosed quote is reported by the command's parser.
    let words = words::split(line).unwrap_or_default();
    let is_bar = |word: &Word| line.get(word.range.clone()) == Some("|");
    let end = words
        .iter()
        .find(|word| is_bar(word))
        .map_or(line.len(), |bar| bar.range.start);
    let greps: Option<Vec<Grep>> = words.split(is_bar).skip(1).map(Grep::of).collect();
    let problem = || {
        Problem::new("only grep is supported after `|`", end..line.len())
            .hint("usage: | grep [-i] [-v] TEXT (a fixed string, not a regular expression)")
    };
    Ok((line[..end].trim_end(), greps.ok_or_else(problem)?))
}

impl Grep {
    fn of(words: &[Word]) -> Option<Self> {
        let [program, flags @ .., text] = words else {
            return None;
        };
        let flags: String = flags
            .iter()
            .map(|flag| flag.text.strip_prefix('-'))
            .collect::<Option<_>>()?;
        (program.text == "grep" && flags.chars().all(|flag| "ivF".contains(flag))).then(|| Self {
            text: text.text.clone(),
            ignores_case: flags.contains('i'),
            is_inverted: flags.contains('v'),
        })
    }

    /// The lines of `output` that pass.
    pub fn filter(&self, output: &str) -> String {
        let lines = output.split_inclusive('\n');
        lines.filter(|line| self.passes(line)).collect()
    }

    pub(crate) fn passes(&self, line: &str) -> bool {
        let has = if self.ignores_case {
            line.to_lowercase().contains(&self.text.to_lowercase())
        } else {
            line.contains(&self.text)
        };
        has != self.is_inverted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chained_greps_filter_the_output_in_order() {
        let (command, greps) = split("tool | grep -i leader | grep -v 'r: 1'").unwrap();
        assert_eq!(command, "tool");
        assert_eq!(
            greps[1].filter(&greps[0].filter("Topic\nLeader: 1\nLeader: 2\n")),
            "Leader: 2\n"
        );
    }

    #[test]
    fn a_quoted_pipe_is_literal_and_unsupported_pipelines_are_rejected() {
        assert_eq!(split("follow '|'").unwrap(), ("follow '|'", Vec::new()));
        assert!(
            ["a | wc -l", "a |", "a | grep -E x"]
                .iter()
                .all(|line| split(line).is_err())
        );
    }
}
