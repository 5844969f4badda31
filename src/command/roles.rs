//! Resolves the roles that stand for brokers in commands: `leader:TOPIC-N`, `followers:TOPIC-N`,
//! `coordinator:NAME` and `txn-coordinator:ID`.
//!
//! Invariant: an operation never holds a resolved role as text. Its line has the brokers' ids, so a
//! replay or a saved run affects the same brokers.

use std::cell::RefCell;

use super::names::Names;
use super::parse::Resolver;
use super::problem::Problem;
use super::words;
use crate::sim::Simulation;
use crate::sim::ids::{BrokerIndex, TopicPartition};

pub(super) const LEADER: &str = "leader:";
pub(super) const FOLLOWERS: &str = "followers:";
pub(super) const COORDINATOR: &str = "coordinator:";
pub(super) const TXN_COORDINATOR: &str = "txn-coordinator:";

#[derive(PartialEq, Eq)]
pub(crate) enum Role<'a> {
    Leader(&'a str),
    Followers(&'a str),
    /// Of a consumer group, or else of a transactional id.
    Coordinator(&'a str),
    TransactionCoordinator(&'a str),
}

impl<'a> Role<'a> {
    fn parse(word: &'a str) -> Option<Self> {
        let after = |prefix| word.strip_prefix(prefix);
        after(LEADER)
            .map(Self::Leader)
            .or(after(FOLLOWERS).map(Self::Followers))
            .or(after(COORDINATOR).map(Self::Coordinator))
            .or(after(TXN_COORDINATOR).map(Self::TransactionCoordinator))
    }
}

/// Whether a command that has not been parsed names such a role, also as the value of a flag.
pub(crate) fn any_in_command(line: &str, is_wanted: impl Fn(Role<'_>) -> bool) -> bool {
    let words = words::split(line).unwrap_or_default();
    let parts = words.iter().flat_map(|word| word.text.split('='));
    parts.filter_map(Role::parse).any(is_wanted)
}

pub(super) fn is_role(word: &str) -> bool {
    Role::parse(word).is_some()
}

/// The roles that one line names.
#[derive(Default)]
pub(super) struct Roles<'a> {
    /// `None` before the run. Each role then gets an index that no broker has.
    cluster: Option<&'a Simulation>,
    found: RefCell<Vec<(String, Vec<BrokerIndex>)>>,
}

impl<'a> Roles<'a> {
    pub(super) fn of(cluster: Option<&'a Simulation>) -> Self {
        let found = RefCell::default();
        Self { cluster, found }
    }

    pub(super) fn are_used(&self) -> bool {
        !self.found.borrow().is_empty()
    }

    /// The word with broker ids in the place of a role. It may begin with `--flag=`.
    pub(super) fn with_ids(&self, word: &str, names: &Names) -> Option<String> {
        self.cluster?;
        self.found.borrow().iter().find_map(|(role, brokers)| {
            let flag = word.strip_suffix(role)?;
            let ids: Vec<_> = brokers.iter().map(|&it| names.broker_name(it)).collect();
            (flag.is_empty() || flag.ends_with('=')).then(|| flag.to_owned() + &ids.join(","))
        })
    }
}

impl Resolver<'_> {
    /// The brokers of a role, or of a list of ids such as `2,3`. `None` if `word` is neither.
    pub(super) fn several_brokers(&self, word: &str) -> Option<Result<Vec<BrokerIndex>, Problem>> {
        if let Some(role) = Role::parse(word) {
            return Some(self.role(&role, word));
        }
        let is_list = word.contains(',') && word.split(',').all(|id| id.parse::<u32>().is_ok());
        let listed = || {
            let mut brokers = Vec::new();
            for id in word.split(',') {
                let broker = self.broker(id).map_err(|it| self.pointing_at(word, it))?;
                brokers.extend((!brokers.contains(&broker)).then_some(broker));
            }
            Ok(brokers)
        };
        is_list.then(listed)
    }

    fn role(&self, role: &Role<'_>, word: &str) -> Result<Vec<BrokerIndex>, Problem> {
        let holders = self
            .holders(role)
            .map_err(|it| self.pointing_at(word, it))?;
        let mut found = self.roles.found.borrow_mut();
        let brokers = holders.unwrap_or_else(|| vec![BrokerIndex(u16::MAX - found.len() as u16)]);
        found.push((word.to_owned(), brokers.clone()));
        Ok(brokers)
    }

    /// The brokers that have a role now: at least one, or `None` before the run.
    fn holders(&self, role: &Role<'_>) -> Result<Option<Vec<BrokerIndex>>, Problem> {
        let vacant = |name: &str, what: &str| {
            let message = format!("`{name}` has no {what} at present");
            Problem::new(message, 0..0).rejected()
        };
        let cluster = self.roles.cluster;
        let (name, coordinator) = match *role {
            Role::Leader(name) | Role::Followers(name) => {
                let partition = self.any_partition(name)?;
                let Some(cluster) = cluster else {
                    return Ok(None);
                };
                let view = cluster.described_partition(partition);
                let led = view.and_then(|view| Some((view.leader?, view.replicas)));
                let (leader, mut replicas) = led.ok_or_else(|| vacant(name, "leader"))?;
                replicas.retain(|&it| (it == leader) == matches!(role, Role::Leader(_)));
                if replicas.is_empty() {
                    return Err(vacant(name, "followers"));
                }
                return Ok(Some(replicas));
            }
            Role::Coordinator(name) => match self.names.group(name) {
                Some(group) => (name, cluster.map(|it| it.group_coordinator(group))),
                None if self.names.has_transactional_id(name) => {
                    (name, cluster.map(|it| it.transaction_coordinator(name)))
                }
                None => {
                    let ids = self.names.transactional_ids().iter().map(String::as_str);
                    let known = self.names.groups().chain(ids);
                    return Err(self.unknown("consumer group or transactional id", name, known));
                }
            },
            Role::TransactionCoordinator(id) => {
                self.check_transactional_id(id)?;
                (id, cluster.map(|it| it.transaction_coordinator(id)))
            }
        };
        let found = coordinator.map(|broker| broker.ok_or_else(|| vacant(name, "coordinator")));
        Ok(found.transpose()?.map(|broker| vec![broker]))
    }

    /// A partition, which may be of an internal topic.
    fn any_partition(&self, name: &str) -> Result<TopicPartition, Problem> {
        let parts = name.rsplit_once('-');
        let Some((topic, Ok(number))) = parts.map(|(topic, number)| (topic, number.parse())) else {
            let problem = Problem::new(format!("`{name}` is not a partition"), 0..0);
            return Err(problem.hint("write TOPIC-N, as in leader:orders-0"));
        };
        self.names
            .admin_partition(topic, number)
            .map_or_else(|| self.partition(name), Ok)
    }

    fn pointing_at(&self, word: &str, mut problem: Problem) -> Problem {
        problem.range = self.place.of(word);
        problem
    }
}
