//! The words that stand for an application's names in the commands of `kdrill serve --suite`.
//!
//! They are valid names themselves, so such a timeline also loads as an ordinary scenario.

use regex::Captures;

use crate::text::pattern::pattern;

/// The partition that the application writes to when the fault starts, and its topic.
pub(crate) const PARTITION: &str = "TOPIC-0";
pub(crate) const TOPIC: &str = "TOPIC";
/// The consumer group that was active last.
pub(crate) const GROUP: &str = "GROUP";
/// The id of the transaction that is open when the fault starts.
pub(crate) const TRANSACTIONAL_ID: &str = "TRANSACTIONAL_ID";
pub(super) const ALL: [&str; 4] = [PARTITION, TOPIC, GROUP, TRANSACTIONAL_ID];

fn words() -> &'static regex::Regex {
    pattern!(r"[A-Za-z0-9_.-]+")
}

/// Whether `placeholder` is a whole word of a command.
pub(crate) fn is_in(placeholder: &str, command: &str) -> bool {
    words()
        .find_iter(command)
        .any(|word| word.as_str() == placeholder)
}

/// Replaces whole words by their values, quoted as the prompt needs.
pub(crate) fn replaced(command: &str, values: &[(&str, String)]) -> String {
    let value = |word: &Captures<'_>| match values.iter().find(|(name, _)| *name == &word[0]) {
        Some((_, value)) => shell_words::quote(value).into_owned(),
        None => word[0].to_owned(),
    };
    words().replace_all(command, value).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_words_are_replaced_and_only_once() {
        let values = [(PARTITION, "GROUP-2"), (TOPIC, "GROUP"), (GROUP, "a b")];
        let values = values.map(|(name, value)| (name, value.to_owned()));
        assert_eq!(
            replaced(
                "leader:TOPIC-0 --topic=TOPIC TOPIC.DLT coordinator:GROUP",
                &values
            ),
            "leader:GROUP-2 --topic=GROUP TOPIC.DLT coordinator:'a b'"
        );
    }
}
