//! Finds the brokers, clients, topics and other names in a command, with their source spans.
//!
//! The command's parser assigns each word to an argument, whose id gives the syntax of its value.
//! Names are not resolved, so the command need not be valid in any one scenario.

use std::ops::Range;
use std::sync::LazyLock;

use clap::parser::ValueSource;
use regex::Regex;

use super::parse::{is_verb, matched};
use super::words::Word;
use crate::compact::Sort;
use crate::text::pattern::{compiled, is_in, pattern};
use NameKind::{
    Broker, Client, ClientId, ListedBroker, Partition, Principal, Rack, Topic, TransactionalId,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NameKind {
    Broker,
    /// A broker in a list, such as a partition's replicas.
    ListedBroker,
    Rack,
    /// A producer or a consumer group.
    Client,
    ClientId,
    TransactionalId,
    /// Without `User:`.
    Principal,
    Topic,
    /// The number of a partition of the nearest topic in the text.
    Partition,
}

/// A name in a text.
pub(crate) struct Mention {
    pub(crate) kind: NameKind,
    /// In bytes.
    pub(crate) range: Range<usize>,
}

/// Argument ids, as `VERB:ID` if only one verb's is meant; the kind of name in each capture
/// group; and the pattern that is searched for in the value. `NAME` is a topic's name, and `ROLE`
/// is [`ROLE`].
#[rustfmt::skip]
const SYNTAX: &[(&str, &[NameKind], &str)] = &[
    (
        "a b address application broker brokers client consumer from group group_id process \
         producer to",
        &[Topic, Partition, Client, TransactionalId, Rack, Broker, Client],
        "^(?:ROLE|rack:(.+)|([0-9]+)$|([^/]+))",
    ),
    (
        "owner",
        &[Topic, Partition, Client, TransactionalId, Rack, Broker, Principal],
        "^(?:ROLE|rack:(.+)|([0-9]+)$|(?:User:)?(.+))",
    ),
    ("broker_list replica_assignment", &[ListedBroker], "([0-9]+)"),
    ("principal allow_principal deny_principal user users", &[Principal], "(?:User:)?(.+)"),
    ("kafka-configs.sh:client clients", &[ClientId], "(.+)"),
    ("transactional_id", &[TransactionalId], "(.+)"),
    (
        "changes command_property property setting",
        &[ClientId, TransactionalId, Client],
        r#"^client\.id=["']?(.+)|^transactional\.id=["']?(.+)|^group\.id=["']?(.+)"#,
    ),
    (
        "include topic topics topic_list topic_partitions",
        &[Partition, Topic, Partition],
        ",([0-9]+)(?-u:\\b)|(NAME)(?::(?:[0-9]*-[0-9]*|([0-9]+)(?::-?[0-9]+)?))?",
    ),
    ("number kafka-get-offsets.sh:partitions", &[Partition], "[0-9]*-[0-9]*|([0-9]+)"),
    ("partition files", &[Broker, Topic, Partition], "/kafka-logs-([0-9]+)|(NAME)-([0-9]+)"),
    (
        "path_to_json_file reassignment_json_file topics_to_move_json_file",
        &[Topic, Partition, ListedBroker],
        r#""topic[\\": ]+(NAME)|"partition[\\": ]+([0-9]+)|[\[,] *([0-9]+)"#,
    ),
];
/// A broker's role. It captures a topic, a partition, a client and a transactional id.
const ROLE: &str = "(?:leader|followers):(NAME)-([0-9]+)$|coordinator:(.+)|txn-coordinator:(.+)";
/// The most words of a command that is quoted in prose.
const QUOTED_WORDS_MAX: usize = 24;

/// The names in the command at `span` of `text`, in order; `None` if it does not parse.
pub(crate) fn in_command(text: &str, span: Range<usize>) -> Option<Vec<Mention>> {
    let line = &text[span.clone()];
    let (words, matches) = matched(line)?;
    let (verb, mut matches) = matches.subcommand()?;
    let mut next = 1;
    while let Some((_, inner)) = matches.subcommand() {
        matches = inner;
        next += 1;
    }
    let raw = |id| matches.try_get_raw(id).ok().flatten().into_iter().flatten();
    let mut values = Vec::new();
    for id in matches.ids().map(clap::Id::as_str) {
        if matches.value_source(id) == Some(ValueSource::CommandLine) {
            let indexed = matches.indices_of(id).into_iter().flatten().zip(raw(id));
            values.extend(indexed.filter_map(|(index, it)| Some((index, id, it.to_str()?))));
        }
    }
    values.stable_sort_by_key(|&(index, ..)| index);
    let mut found = Vec::new();
    let mut entity_types = raw("entity_type");
    for (_, mut id, value) in values {
        if id == "entity_name" {
            id = entity_types.next().and_then(|it| it.to_str()).unwrap_or(id);
        }
        // A switch has no word, and the later items of a list are in the word of the first.
        let mut rest = words.iter().enumerate().skip(next);
        if let Some((at, own)) = rest.find_map(|(at, it)| Some((at, locate(value, it, line)?))) {
            next = at + 1;
            let own = span.start + own.start..span.start + own.end;
            found.extend(in_value((verb, id), text, own));
        }
    }
    Some(found)
}

/// The span of `value` in `line`, without its flag and quotes, if it is in this word.
fn locate(value: &str, word: &Word, line: &str) -> Option<Range<usize>> {
    let source = line[word.range.clone()].trim_end_matches(['"', '\'']);
    let (own, text) = match word.text.strip_prefix('-') {
        Some(long) if long.starts_with('-') => (source.split_once('=')?.1, long.split_once('=')?.1),
        Some(short) if short.len() > value.len() && short.ends_with(value) => {
            (&source[source.rfind(value)?..], value)
        }
        _ => (source, word.text.as_str()),
    };
    let end = word.range.start + source.len();
    let is_there = text == value || text.split(',').next() == Some(value);
    is_there.then(|| end - own.trim_start_matches(['"', '\'']).len()..end)
}

fn in_value((verb, id): (&str, &str), text: &str, span: Range<usize>) -> Vec<Mention> {
    static PATTERNS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
        let name = r"[A-Za-z0-9_-]+(?:\.[A-Za-z0-9_-]+)*";
        let patterns = SYNTAX.iter().map(|(.., it)| it.replace("ROLE", ROLE));
        patterns
            .map(|it| compiled(&it.replace("NAME", name)))
            .collect()
    });
    let row = |id: &str| SYNTAX.iter().position(|(ids, ..)| is_in(id, ids));
    let Some(row) = row(&format!("{verb}:{id}")).or_else(|| row(id)) else {
        return Vec::new();
    };
    let mut found = Vec::new();
    for captures in PATTERNS[row].captures_iter(&text[span.clone()]) {
        for (&kind, name) in SYNTAX[row].1.iter().zip(captures.iter().skip(1)) {
            let range = name.map(|it| span.start + it.start()..span.start + it.end());
            found.extend(range.map(|range| Mention { kind, range }));
        }
    }
    found
}

/// The names in the commands that prose quotes. Each is the longest start of a clause that parses.
pub(crate) fn in_prose(text: &str) -> Vec<Mention> {
    let verbs = pattern!("[A-Za-z0-9_.-]+").find_iter(text);
    let longest = |start: usize| {
        let clause = pattern!(r"[.,:;?!)]+(?:[ \n]|$)|[`|]").split(&text[start..]);
        let words = clause
            .take(1)
            .flat_map(|it| pattern!("[^ \n]+").find_iter(it));
        let ends: Vec<_> = words.take(QUOTED_WORDS_MAX).map(|it| it.end()).collect();
        ends.iter()
            .rev()
            .find_map(|end| in_command(text, start..start + end))
    };
    let starts = verbs.filter(|it| is_verb(it.as_str())).map(|it| it.start());
    let mut found: Vec<_> = starts.filter_map(longest).flatten().collect();
    found.stable_sort_by_key(|it| it.range.start);
    found
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::super::grammar::Line;
    use super::*;

    /// Value names that never stand for a broker, topic, partition, client or principal.
    const NAMELESS_VALUES: &str = "ACKS API BYTES CODEC CSV DURATION EPOCH ERROR FILE FORMAT HOST \
        HOST:PORT KEY KEY,… LEVEL MINUTES MS OFFSET OPERATION PnDTnHnMnS RATE SHARE SIZE STATE,… \
        TEXT TIME TYPE YYYY-MM-DDTHH:mm:SS.sss preferred|unclean";
    /// The ids of other arguments without such a name. `entity_name` takes the row of its type.
    const NAMELESS_IDS: &str = "add_config broker_setting count entity_name formatter_property \
        lose_tail max_messages message_send_max_retries num_records partitions producer_id rate \
        reader_property record replication_factor shift_by throughput to_revision topic_setting";

    fn unclassified(verb: &str, command: &clap::Command) -> Vec<String> {
        let has_row = |id: &str| SYNTAX.iter().any(|(ids, ..)| is_in(id, ids));
        let is_classified = |argument: &clap::Arg| {
            let id = argument.get_id().as_str();
            let mut values = argument.get_value_names().into_iter().flatten();
            !argument.get_action().takes_values()
                || has_row(id)
                || has_row(&format!("{verb}:{id}"))
                || is_in(id, NAMELESS_IDS)
                || values.any(|it| is_in(it, NAMELESS_VALUES))
        };
        let own = command.get_arguments().filter(|it| !is_classified(it));
        let own = own.map(|it| format!("{verb}:{}", it.get_id()));
        let inner = command.get_subcommands();
        own.chain(inner.flat_map(|it| unclassified(verb, it)))
            .collect()
    }

    #[test]
    fn every_argument_has_a_syntax_or_is_known_to_name_nothing() {
        let grammar = Line::command();
        let verbs = grammar.get_subcommands();
        let missing: Vec<_> = verbs
            .flat_map(|it| unclassified(it.get_name(), it))
            .collect();
        assert!(
            missing.is_empty(),
            "add to SYNTAX, unless they name nothing: {missing:?}"
        );
    }
}
