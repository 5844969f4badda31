//! Preprocesses a Kafka CLI tool's arguments before clap parses them: expands abbreviated flags,
//! drops connection flags, and rejects those that are outdated or not simulated.

mod table;

use super::help::Help;
use super::outdated;
use crate::command::problem::Problem;
use crate::command::words::Word;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::is_secret;
use crate::text::strings::listed;
use table::Treatment;

/// The preprocessed words, or a request for help or the version.
pub(in crate::command) enum Prepared {
    Words(Vec<Word>),
    Help(Help),
}

/// Preprocesses a tool's arguments. Lines of other commands pass unchanged.
pub(in crate::command) fn prepare(
    mut words: Vec<Word>,
    grammar: &clap::Command,
) -> Result<Prepared, Problem> {
    let is_tool = |word: &Word| {
        ["kafka", "kcat", "zookeeper-"]
            .iter()
            .any(|start| word.text.starts_with(start))
    };
    if !words.first().is_some_and(is_tool) {
        return Ok(Prepared::Words(words));
    }
    outdated::check_tool(&mut words)?;
    let Some(tool) = grammar.find_subcommand(&words[0].text) else {
        return Ok(Prepared::Words(words));
    };
    if tool.get_name() == "kcat" {
        "kcat".clone_into(&mut words[0].text);
    }
    let mut scan = Scan {
        tool,
        current: tool,
        kept: Vec::new(),
    };
    let mut rest = words.into_iter().peekable();
    scan.kept.extend(rest.next());
    while let Some(word) = rest.next() {
        let Some((flag, treatment)) = scan.flag(&word)? else {
            scan.operand(word);
            continue;
        };
        let attached = word.text.split_once('=').map(|(_, value)| value);
        match treatment {
            Treatment::Help => return Ok(Prepared::Help(Help::usage(tool, scan.current))),
            Treatment::Version => return Ok(Prepared::Help(Help::version(tool))),
            Treatment::Outdated(hint) => {
                let what = format!("{} no longer has `{flag}`", tool.get_name());
                return Err(outdated::problem(&what, hint, &word));
            }
            Treatment::NotSimulated => {
                let message = format!("`{flag}` of {} is not simulated", tool.get_name());
                let hint = format!("see `{} --help`", tool.get_name());
                return Err(Problem::unsupported(message, word.range).hint(hint));
            }
            Treatment::IgnoredWithValue if attached.is_none() => {
                let is_input = flag == "--stdin";
                if rest
                    .next_if(|it| is_input || !it.text.starts_with("--"))
                    .is_none()
                {
                    return Err(Problem::new(format!("{flag} needs a value"), word.range));
                }
            }
            Treatment::Ignored | Treatment::IgnoredWithValue => {}
            Treatment::Parsed { takes_text } => {
                let value = rest.next_if(|_| takes_text && attached.is_none());
                let attached = attached.filter(|it| takes_text || !is_connection_setting(it));
                let text = attached.map_or_else(|| flag.clone(), |it| format!("{flag}={it}"));
                let range = word.range.clone();
                scan.kept.push(Word { text, range });
                scan.kept.extend(value);
            }
        }
    }
    Ok(Prepared::Words(scan.kept))
}

struct Scan<'a> {
    tool: &'a clap::Command,
    /// The tool, or the subcommand that the words have chosen.
    current: &'a clap::Command,
    kept: Vec<Word>,
}

impl Scan<'_> {
    fn operand(&mut self, word: Word) {
        if let Some(inner) = self.current.find_subcommand(&word.text) {
            self.current = inner;
        }
        if !is_connection_setting(&word.text) {
            self.kept.push(word);
        }
    }

    /// The full name of a flag and its treatment; `None` for any other word.
    fn flag(&self, word: &Word) -> Result<Option<(String, Treatment)>, Problem> {
        if !word.text.starts_with('-') && !self.current.has_subcommands() {
            return Ok(None);
        }
        let mut known = self.known_flags();
        let is_long = word.text.starts_with("--");
        let typed = match word.text.split_once('=') {
            Some((name, _)) if is_long => name,
            _ => &word.text,
        };
        if let Some(at) = known.iter().position(|(name, _)| name == typed) {
            return Ok(Some(known.swap_remove(at)));
        }
        known.retain(|(name, treatment)| {
            let is_listed = !matches!(treatment, Treatment::Outdated(_)) && name != "--stdin";
            is_listed && typed.len() > 2 && is_long && name.starts_with(typed)
        });
        if known.len() <= 1 {
            return Ok(known.pop());
        }
        let names: Vec<&str> = known.iter().map(|(name, _)| name.as_str()).collect();
        let problem = Problem::new(format!("`{typed}` is ambiguous"), word.range.clone());
        Err(problem.hint(format!("did you mean {}?", listed(&names, "or"))))
    }

    /// The tool's flags, without duplicates. The table overrides the grammar, except for `--stdin`.
    fn known_flags(&self) -> Vec<(String, Treatment)> {
        let listed = table::flags(self.tool.get_name());
        let mut known: Vec<_> = listed.map(|(name, it)| (name.to_owned(), it)).collect();
        for argument in self.current.get_arguments() {
            // A list of properties ends at the next flag, and each of them is an operand.
            let is_list = argument
                .get_num_args()
                .is_some_and(|it| it.min_values() == 0);
            let takes_text = argument.get_action().takes_values() && !is_list;
            let long = argument.get_long().map(|it| format!("--{it}"));
            let aliases = argument.get_all_aliases().into_iter().flatten();
            let names = long
                .into_iter()
                .chain(aliases.map(|it| format!("--{it}")))
                .chain(argument.get_short().map(|it| format!("-{it}")));
            for name in names {
                known.retain(|(known, _)| name != "--stdin" || *known != name);
                if known.iter().all(|(known, _)| *known != name) {
                    known.push((name, Treatment::Parsed { takes_text }));
                }
            }
        }
        known
    }
}

/// Whether a word is a client property that holds an address, a login or another secret.
fn is_connection_setting(word: &str) -> bool {
    const STARTS: [&str; 5] = [
        "bootstrap.servers",
        "metadata.broker.list",
        "sasl.",
        "security.",
        "ssl.",
    ];
    let word = word.strip_prefix("-X").unwrap_or(word);
    word.split_once('=').is_some_and(|(key, _)| {
        let clients = [
            Component::Producer,
            Component::Consumer,
            Component::Librdkafka,
        ];
        STARTS.iter().any(|start| key.starts_with(start))
            || (is_secret(key) && clients.iter().any(|it| it.accepts(key)))
    })
}
