//! Resolves the subject of a rehearsal's `escalate` command: a broker, rack, client or principal.

use super::handover::topics_of;
use crate::command::{self, CommandProblem, Names};
use crate::insight::names;
use crate::sim::config::environment::{ClientIndex, Environment};
use crate::sim::config::{ClientConfig, Config, Peer};
use crate::text::pattern::is_in;

/// Words that are ignored around a subject.
const FILLER: &str = "about at broker client consumer for group host node of on please pod \
    principal producer re regarding service team the to topic user volume with zone";
const EXAMPLES: &str =
    "name one broker, rack, client or principal: `broker ID`, `rack NAME`, `CLIENT` or `User:NAME`";

/// The brokers or clients that a name stands for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Subject {
    pub(crate) name: String,
    hosts: Vec<Peer>,
}

impl Subject {
    /// Whether both have a broker or client in common.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.includes_any(&other.hosts)
    }

    pub(crate) fn includes_any(&self, hosts: &[Peer]) -> bool {
        self.hosts.iter().any(|it| hosts.contains(it))
    }
}

/// The names by which a subject can be looked up.
pub(crate) struct Directory<'a> {
    pub(crate) names: &'a Names,
    pub(crate) config: &'a Config,
    pub(crate) environment: &'a Environment,
    /// The `[shell] hosts` of the scenario.
    pub(crate) aliases: &'a [(String, String)],
}

impl Directory<'_> {
    /// The one subject that `words` name; `None` if they are all filler. `line` contains them.
    pub(crate) fn subject(
        &self,
        words: &[&str],
        line: &str,
    ) -> Result<Option<Subject>, CommandProblem> {
        let problem = |text: String| CommandProblem::new(text, 0..line.len()).hint(EXAMPLES);
        let mut words = words
            .iter()
            .map(|it| it.trim_matches(['"', '\'', '`', '.', ',', ':']));
        let mut found = Vec::new();
        let mut fallback = None;
        while let Some(word) = words.next() {
            let lower = word.to_lowercase();
            if word.is_empty() || is_in(&lower, FILLER) {
                // A client may have such a name.
                fallback = self.find(word).or(fallback);
            } else if lower == "rack" {
                found.push(format!("rack:{}", words.next().unwrap_or_default()));
            } else {
                found.push(word.to_owned());
            }
        }
        let is_several = |name: &String| name.contains([',', ';', '*', '?', '{', '[', '|', '+']);
        let subjects = found.iter().map(|name| match self.find(name) {
            _ if is_several(name) => Err(problem(format!("`{name}` is not one subject"))),
            None => Err(problem(format!(
                "unknown host, client or principal `{name}`"
            ))),
            Some(subject) => Ok(subject),
        });
        let mut subjects = subjects.collect::<Result<Vec<_>, _>>()?;
        subjects.dedup();
        if subjects.len() > 1 {
            return Err(problem("a request has one subject".to_owned()));
        }
        Ok(subjects.pop().or(fallback))
    }

    fn find(&self, word: &str) -> Option<Subject> {
        let (name, hosts) = match word.split_once(':') {
            Some((kind, rack)) if kind.eq_ignore_ascii_case("rack") => self.rack(rack)?,
            Some((kind, user)) if kind.eq_ignore_ascii_case("user") => self.principal(user),
            _ => self
                .host(word)
                .or_else(|| self.rack(word))
                .or_else(|| self.users(word))
                .unwrap_or_else(|| self.principal(word)),
        };
        (!hosts.is_empty()).then_some(Subject { name, hosts })
    }

    fn rack(&self, name: &str) -> Option<(String, Vec<Peer>)> {
        let mut brokers = self.names.rack(name)?.to_vec();
        brokers.retain(|it| matches!(it, Peer::Broker(_)));
        Some((format!("rack {name}"), brokers))
    }

    /// The clients that have this `client.id` or `transactional.id`, or use this topic.
    fn users(&self, word: &str) -> Option<(String, Vec<Peer>)> {
        let config = self.config;
        let name = word.trim_start_matches("topic/");
        let has_id = |client: &ClientConfig| {
            client.client_id() == name || client.transactional_id() == Some(name)
        };
        let clients = config
            .producer_indices()
            .map(Peer::Producer)
            .chain(config.group_indices().map(Peer::Group));
        let hosts: Vec<_> = clients
            .filter(|&host| {
                matches!(host, Peer::Producer(it) if has_id(&config.producers[it.index()].client))
                    || topics_of(host, config)
                        .iter()
                        .any(|&it| [name, names::service(name)].contains(&config.topic_name(it)))
            })
            .collect();
        (!hosts.is_empty()).then(|| (name.to_owned(), hosts))
    }

    /// A broker or client, by its name or that of its host, pod, node, volume or deployment.
    fn host(&self, word: &str) -> Option<(String, Vec<Peer>)> {
        let bare = match word.split_once('/') {
            Some((kind, name))
                if is_in(
                    kind,
                    "pod pods po deploy deployment deployment.apps node pvc secret",
                ) =>
            {
                name
            }
            _ => word,
        };
        let short = bare.split(['.', ':']).next().unwrap_or(bare);
        let alias = self.aliases.iter().find(|it| it.0 == bare || it.0 == short);
        let name = alias.map_or(bare, |it| &it.1);
        let id = ["broker", "kafka", "node", "data-kafka"]
            .iter()
            .find_map(|stem| {
                let id = short.strip_prefix(stem)?.trim_start_matches('-');
                self.names.broker(id).map(|_| id)
            });
        // Kubernetes adds suffixes to the name of a client.
        let stems = name.rmatch_indices('-').map(|(at, _)| &name[..at]);
        let stems = stems.filter(|it| self.names.broker(it).is_none());
        let mut candidates = [name].into_iter().chain(id).chain(stems);
        candidates.find_map(|name| match command::hosts(name, self.names)?[..] {
            [Peer::Any] => None,
            [broker @ Peer::Broker(_)] => Some((format!("broker {name}"), vec![broker])),
            [Peer::Member(group, _)] => Some((name.to_owned(), vec![Peer::Group(group)])),
            ref hosts => Some((name.to_owned(), hosts.to_vec())),
        })
    }

    /// A principal, with the clients that log in as it.
    fn principal(&self, user: &str) -> (String, Vec<Peer>) {
        let config = self.config;
        let environment = self.environment;
        let clients = ClientIndex::all(config).filter_map(|client| {
            let host = match client {
                ClientIndex::Producer(it) => Peer::Producer(it),
                ClientIndex::Consumer(it) => Peer::Group(config.consumers[it.index()].group),
            };
            (environment.principal(config, client)? == user).then_some(host)
        });
        (format!("User:{user}"), clients.collect())
    }
}
