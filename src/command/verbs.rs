//! Checks that a line begins with a command, and suggests one if it does not.

use super::problem::{Kind, Problem, Resembles};
use super::words::Word;
use crate::text::pattern::is_in;
use crate::text::strings::{listed, nearest};

const ANY_COMMAND: &str = "write a command such as `broker kill 1 --for 30s`; others begin with \
    link, disk, producer, consumer, topic, rate, deploy or a Kafka tool";

/// Checks that the command and its subcommands exist. `end` is the length of the line in bytes.
pub(super) fn verb_exists(
    line: &[Word],
    end: usize,
    grammar: &clap::Command,
) -> Result<(), Problem> {
    let mut definition = grammar;
    let mut words = line.iter();
    while definition.has_subcommands() {
        let known: Vec<&str> = definition
            .get_subcommands()
            .filter(|command| !command.is_hide_set())
            .map(clap::Command::get_name)
            .collect();
        let choices = || {
            if std::ptr::eq(definition, grammar) {
                return example_for(line).unwrap_or_else(|| ANY_COMMAND.to_owned());
            }
            format!("expected {}", listed(&known, "or"))
        };
        let Some(word) = next_verb(&mut words, definition) else {
            let message = match line.last() {
                Some(last) => format!("missing subcommand after `{}`", last.text),
                None => "empty command".to_owned(),
            };
            return Err(Problem::new(message, end..end).hint(choices()));
        };
        let Some(inner) = definition.find_subcommand(&word.text) else {
            let message = format!("unknown command `{}`", word.text);
            let near = nearest(&word.text, known.iter().copied());
            let resembles = match near {
                None => Resembles::Nothing,
                Some(tool) if is_misspelled_tool(&word.text, tool) => Resembles::KafkaTool,
                Some(_) => Resembles::Command,
            };
            let problem = Problem::new(message, word.range.clone());
            // A word that means something, such as `latency`, is no typo of a similar command.
            let problem = match example_for(std::slice::from_ref(word)) {
                Some(example) => problem.hint(example),
                None => problem.maybe(near, choices),
            };
            return Err(problem.of_kind(Kind::UnknownCommand(resembles)));
        };
        definition = inner;
    }
    Ok(())
}

/// A name that is further from a tool's may be a team's own script, such as `kafka-rebalance.sh`.
fn is_misspelled_tool(written: &str, tool: &str) -> bool {
    let [written, tool] = [written, tool].map(|name| name.trim_end_matches(".sh"));
    tool.starts_with("kafka-") && strsim::damerau_levenshtein(written, tool) <= 1 + tool.len() / 20
}

/// The next subcommand word, skipping any flags of `definition` that precede it.
fn next_verb<'a>(
    words: &mut impl Iterator<Item = &'a Word>,
    definition: &clap::Command,
) -> Option<&'a Word> {
    loop {
        let word = words.next()?;
        let attached = word.text.split_once('=');
        let flag = attached.map_or(&*word.text, |(flag, _)| flag);
        let mut known = definition.get_arguments().filter_map(clap::Arg::get_long);
        if !known.any(|it| flag.strip_prefix("--") == Some(it)) {
            return Some(word);
        }
        if attached.is_none() {
            words.next(); // Its value.
        }
    }
}

/// A hint with the command that the words suggest, if any.
fn example_for(words: &[Word]) -> Option<String> {
    #[rustfmt::skip]
    const EXAMPLES: [(&str, &str); 10] = [
        ("rollout rolling roll upgrade", "broker restart * --roll"),
        ("load rate traffic burst spike surge", "rate PRODUCER 5000 --for 5s"),
        ("latency delay lag", "link delay * * 50ms --for 30s"),
        ("network isolate cut netsplit", "link cut * 1 --for 30s"),
        ("rack zone az", "broker kill rack:RACK --for 30s"),
        ("scale members instances", "deploy GROUP members=6"),
        ("partitions", "kafka-topics.sh --alter --topic TOPIC --partitions 12"),
        ("group consumers", "consumer pause GROUP --for 30s"),
        ("set tune", "set producer PRODUCER linger.ms=20"),
        ("config release", "deploy PRODUCER linger.ms=20"),
    ];
    // A name such as `kafka-rebalance-partitions.sh` is a team's own script.
    let plain = words.iter().filter(|it| !it.text.contains(['.', '/']));
    let parts = || plain.clone().flat_map(|it| it.text.split(['-', '_']));
    let (_, example) = EXAMPLES
        .iter()
        .find(|(cues, _)| parts().any(|it| is_in(it, cues)))?;
    Some(format!("write a command such as `{example}`"))
}
