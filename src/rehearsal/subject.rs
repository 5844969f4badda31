//! Resolves the subject of a rehearsal's `escalate` command: a broker, rack, client or principal.

use super::handover::topics_of;
use crate::command::{self, Names};
use crate::insight::observation::names;
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{ClientConfig, Config, Peer};
use crate::text::pattern::is_in;

pub(crate) const EXAMPLES: &str =
    "name a broker, rack, client or principal: `broker ID`, `rack NAME`, `CLIENT` or `User:NAME`";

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
    /// The `[shell] hosts` of the scenario.
    pub(crate) aliases: &'a [(String, String)],
}

impl Directory<'_> {
    /// The subjects that a text names, in its order. A bare number may be an amount, so it counts
    /// as a broker only if there is no name.
    pub(crate) fn subjects(&self, words: &[&str]) -> Vec<Subject> {
        let mut named = Vec::new();
        let mut numbered = Vec::new();
        let mut previous = String::new();
        for word in words.iter().flat_map(|it| it.split_whitespace()) {
            let word = word
                .trim_matches(|c| "\"'`.,:;!?()".contains(c))
                .trim_end_matches("'s");
            match previous.as_str() {
                // A list or a pattern would ask about everything at once.
                _ if word.contains([',', ';', '*', '?', '{', '[', '|', '+']) => {}
                "rack" if self.names.rack(word).is_some() => {
                    named.extend(self.find(&format!("rack:{word}")));
                }
                kind if kind != "broker" && word.parse::<u32>().is_ok() => {
                    numbered.extend(self.find(word));
                }
                _ => named.extend(self.find(word).or_else(|| self.find(&word.to_lowercase()))),
            }
            previous = word.to_lowercase();
        }
        named.dedup();
        if named.is_empty() { numbered } else { named }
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
        let clients = ClientIndex::all(config).filter_map(|client| {
            let host = match client {
                ClientIndex::Producer(it) => Peer::Producer(it),
                ClientIndex::Consumer(it) => Peer::Group(config.consumers[it.index()].group),
            };
            (config.principal(client)? == user).then_some(host)
        });
        (format!("User:{user}"), clients.collect())
    }
}
