//! Combines what all inputs say about Kafka nodes into the scenario's brokers and controllers.

use crate::compact::{SortedMap, SortedSet};
use crate::import::pattern;
use crate::sim::config::BROKERS_MAX;
use crate::text::number::plural;

use super::{Cluster, Settings, check_broker_count, strimzi, topics};

/// The number of brokers, and of racks, if no input gives it.
const COUNT_GUESS: usize = 3;
/// A cluster that works has at least as many brokers as each of these settings.
const BROKER_COUNT_KEYS: [&str; 4] = [
    "default.replication.factor",
    "min.insync.replicas",
    "offsets.topic.replication.factor",
    "transaction.state.log.replication.factor",
];

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) enum Role {
    #[default]
    Broker,
    Controller,
    Combined,
}

impl Role {
    /// Reads a list such as that of `process.roles`.
    pub(super) fn of(roles: &str) -> Self {
        match (roles.contains("broker"), roles.contains("controller")) {
            (true, true) => Self::Combined,
            (false, true) => Self::Controller,
            (_, false) => Self::Broker,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Node {
    /// The id that the node's own description gives.
    pub(super) id: Option<u32>,
    pub(super) role: Role,
    /// The values may be secret.
    pub(crate) settings: Settings,
    pub(crate) disk_bytes: Option<u64>,
    pub(crate) guessed_rack: Option<String>,
}

impl Node {
    pub(crate) fn rack(&self) -> Option<&String> {
        self.settings
            .get("broker.rack")
            .or(self.guessed_rack.as_ref())
    }
}

/// The replicas of a workload or pool, which cannot share an id.
pub(super) fn replicated(mut node: Node, count: u32) -> Result<Vec<Node>, String> {
    check_broker_count(count as usize)?;
    node.id = node.id.filter(|_| count == 1);
    Ok(vec![node; count as usize])
}

/// The settings on which all nodes agree, other than a rack.
pub(crate) fn agreed<'a>(mut nodes: impl Iterator<Item = &'a Node>) -> Settings {
    let mut settings = nodes
        .next()
        .map(|it| it.settings.clone())
        .unwrap_or_default();
    settings.remove("broker.rack");
    for node in nodes {
        settings.retain(|key, value| node.settings.get(key) == Some(&*value));
    }
    settings
}

/// The nodes as the inputs describe them.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Inventory {
    /// The nodes of each service, workload or pool. Together they are the whole cluster.
    pub(super) deployed: SortedMap<String, Vec<Node>>,
    /// The nodes that have a configuration file. The cluster may have more.
    files: Vec<Node>,
    /// The settings of a Strimzi `Kafka` resource, which apply to every node.
    pub(super) defaults: Option<Settings>,
    /// Each distinct value of `controller.quorum.voters` or `zookeeper.connect`, as a set.
    quorums: Vec<SortedSet<String>>,
    voters: SortedSet<u32>,
    /// Whether brokers take their racks from the Kubernetes nodes that they run on.
    pub(super) has_unnamed_racks: bool,
    pub(super) numbers_from_zero: bool,
    /// Whether a tool listed every broker.
    pub(super) is_listed: bool,
}

impl Inventory {
    /// Adds a service, workload or pool. True if it replaces one of the same name.
    pub(super) fn deploy(&mut self, name: &str, nodes: Vec<Node>) -> Result<bool, String> {
        check_broker_count(self.deployed.len())?;
        Ok(self.deployed.insert(name.to_owned(), nodes).is_some())
    }

    pub(super) fn add_file(&mut self, node: Node) -> Result<(), String> {
        if !self.files.contains(&node) {
            self.files.push(node);
        }
        check_broker_count(self.files.len())
    }

    pub(super) fn add_quorum(&mut self, members: &str) {
        let voters = pattern!("(?:^|,) *([0-9]+)@").captures_iter(members);
        self.voters
            .extend(voters.filter_map(|it| it[1].parse().ok()));
        let members: SortedSet<_> = members.split(',').map(|it| it.trim().to_owned()).collect();
        if self.quorums.len() < 2 && !self.quorums.contains(&members) {
            self.quorums.push(members);
        }
    }
}

impl Cluster {
    /// Sets `nodes` and `controllers`, once all files are read.
    pub(crate) fn settle(&mut self) -> Result<(), String> {
        strimzi::deploy(self)?;
        topics::declare(self)?;
        let inventory = std::mem::take(&mut self.inventory);
        let (dedicated, mut nodes): (Vec<_>, Vec<_>) = inventory
            .deployed
            .values()
            .flatten()
            .cloned()
            .partition(|it| it.role == Role::Controller);
        let deployed = nodes.len();
        self.add_files(&inventory, &mut nodes)?;
        let files = inventory
            .files
            .iter()
            .filter(|it| it.role == Role::Controller);
        let dedicated: Vec<_> = dedicated.iter().chain(files).map(|it| it.id).collect();
        let is_combined = nodes.iter().any(|it| it.role == Role::Combined);
        let mut settings = inventory.defaults.clone().unwrap_or_default();
        settings.extend(agreed(nodes.iter()));
        let other = Node {
            role: if is_combined {
                Role::Combined
            } else {
                Role::Broker
            },
            settings,
            ..Node::default()
        };
        self.has_broker_settings = !nodes.is_empty() || inventory.defaults.is_some();
        self.brokers.extend(nodes.iter().filter_map(|it| it.id));
        let count = self.count(&inventory, deployed, nodes.len(), &other)?;
        let mut unnamed = nodes.iter().filter(|it| it.id.is_none());
        if unnamed
            .next()
            .is_some_and(|first| unnamed.any(|it| it != first))
        {
            self.note("brokers differ but have no ids, so which id each one has is guessed");
        }
        nodes.resize(count, other);

        // Nodes without an id take the listed ids, then the voters', then unused ones.
        let mut taken: SortedSet<_> = nodes.iter().filter_map(|it| it.id).collect();
        let voters = inventory.voters.iter().copied().filter(|_| is_combined);
        let unused =
            (u32::from(!inventory.numbers_from_zero)..).filter(|id| !inventory.voters.contains(id));
        let guesses = voters
            .chain(unused)
            .filter(|id| !dedicated.contains(&Some(*id)));
        let mut ids = self
            .brokers
            .iter()
            .copied()
            .chain(guesses)
            .filter(|id| taken.insert(*id));
        let numbered = nodes
            .into_iter()
            .filter_map(|it| Some((it.id.or_else(|| ids.next())?, it)));
        self.nodes = numbered.collect();
        self.choose_controllers(&inventory, !dedicated.is_empty());
        self.choose_racks(&inventory);
        Ok(())
    }

    /// Adds the settings of configuration files to the deployed brokers, or adds their brokers.
    fn add_files(&mut self, inventory: &Inventory, nodes: &mut Vec<Node>) -> Result<(), String> {
        let is_deployed = !nodes.is_empty();
        let mut ids = SortedSet::new();
        if let Some(id) = nodes
            .iter()
            .filter_map(|it| it.id)
            .find(|id| !ids.insert(*id))
        {
            return Err(format!(
                "two brokers have the id {id}; describe one cluster at a time"
            ));
        }
        let files = || {
            inventory
                .files
                .iter()
                .filter(|it| it.role != Role::Controller)
        };
        let shared = agreed(files());
        for file in files() {
            match nodes
                .iter_mut()
                .find(|it| it.id.is_some() && it.id == file.id)
            {
                Some(node) => {
                    let own = std::mem::replace(&mut node.settings, file.settings.clone());
                    node.settings.extend(own);
                    self.note(
                        "a broker is described twice; its environment, or its first file, wins",
                    );
                }
                None if !is_deployed => nodes.push(file.clone()),
                None if file.settings.len() > shared.len() => self.note(
                    "a configuration file matches no deployed broker's id, so only the settings \
                     that all files share are imported, without racks",
                ),
                None => {}
            }
        }
        for node in nodes {
            let base = inventory
                .defaults
                .iter()
                .flat_map(Settings::iter)
                .chain(shared.iter());
            for (key, value) in base {
                node.settings
                    .entry(key.clone())
                    .or_insert_with(|| value.clone());
            }
            if files().any(|it| it.role == Role::Combined && it.id.is_none()) {
                node.role = Role::Combined;
            }
        }
        Ok(())
    }

    /// The number of brokers. `other` is what a broker without a description is like.
    fn count(
        &mut self,
        inventory: &Inventory,
        deployed: usize,
        described: usize,
        other: &Node,
    ) -> Result<usize, String> {
        let known = self.brokers.len().max(described);
        let unplaced = self.topics.iter().filter(|it| it.partitions.is_empty());
        let widest = unplaced
            .filter_map(|it| Some((it.factor? as usize, &it.name)))
            .max();
        self.is_count_known = deployed > 0 || inventory.is_listed;
        if self.is_count_known {
            if let Some((factor, name)) = widest.filter(|(factor, _)| *factor > known) {
                return Err(format!(
                    "topic {name} has {factor} replicas, but the cluster has {known} broker{}",
                    plural(known, "", "s")
                ));
            }
            if deployed > 0 && known > deployed {
                self.note(format!(
                    "the inputs name {known} brokers, but deploy only {deployed}"
                ));
            }
            return check_broker_count(known).map(|()| known);
        }
        let is_placed = self.topics.iter().any(|it| !it.partitions.is_empty());
        let likely = match inventory.voters.len() {
            voters @ 1.. if other.role == Role::Combined && !is_placed => voters,
            _ if is_placed || known > 1 => known,
            _ => COUNT_GUESS,
        };
        let needed = BROKER_COUNT_KEYS
            .iter()
            .filter_map(|key| other.settings.get(*key)?.parse().ok());
        let counts = needed.chain(widest.map(|it| it.0)).chain([known, likely]);
        let count = counts.max().unwrap_or(likely).min(BROKERS_MAX);
        self.is_count_known = is_placed && count == known;
        if self.is_count_known {
            self.note(
                "a broker that holds no listed replica is missing; `kcat -L` lists all brokers",
            );
        } else if self.has_broker_settings || !self.topics.is_empty() {
            self.note(format!(
                "no input gives the number of brokers; assuming {count}"
            ));
        }
        check_broker_count(known).map(|()| count)
    }

    fn choose_controllers(&mut self, inventory: &Inventory, has_dedicated: bool) {
        let voters = &inventory.voters;
        let combined = self.nodes.iter().filter(|(id, node)| {
            voters.contains(*id) || (voters.is_empty() && node.role == Role::Combined)
        });
        self.controllers = combined.map(|(id, _)| *id).collect();
        if !self.controllers.is_empty() && (has_dedicated || self.controllers.len() < voters.len())
        {
            self.controllers.clear();
            self.note(
                "only some controllers are brokers; all are simulated as separate nodes \
                 that never fail",
            );
        }
        if has_dedicated {
            self.note(
                "controller-only nodes are left out, with their settings; the \
                 simulated controllers never fail",
            );
        }
        if inventory.quorums.len() > 1 {
            self.note(
                "the brokers name different quorums or ZooKeeper addresses, but are \
                 imported as one cluster",
            );
        }
        if self.uses_zookeeper {
            self.note(
                "ZooKeeper is not simulated; the brokers use KRaft controllers that never fail",
            );
        }
    }

    fn choose_racks(&mut self, inventory: &Inventory) {
        let racked = self.nodes.values().filter(|it| it.rack().is_some());
        let racked = racked.count();
        if racked > 0 && racked < self.nodes.len() {
            self.note(
                "only some brokers have a known rack; set `rack` in the others' [[broker]] tables",
            );
        }
        if racked > 0 || !inventory.has_unnamed_racks {
            return;
        }
        let racks: SortedMap<_, _> = self
            .nodes
            .keys()
            .copied()
            .zip((0..COUNT_GUESS).cycle())
            .collect();
        // Kafka spreads each partition's replicas over as many racks as it can.
        let is_possible = self
            .topics
            .iter()
            .flat_map(|it| it.partitions.values())
            .all(|it| {
                let used: SortedSet<_> = it.replicas.iter().map(|id| racks.get(id)).collect();
                used.len() == it.replicas.len().min(COUNT_GUESS)
            });
        if !is_possible {
            return self.note(
                "`rack` is set, but no input names the zones; set `rack` in the [[broker]] tables",
            );
        }
        for (id, node) in self.nodes.iter_mut() {
            node.guessed_rack = racks.get(id).map(|index| format!("zone-{}", index + 1));
        }
        self.note(format!(
            "`rack` is set, but no input names the zones; assuming {}",
            COUNT_GUESS.min(racks.len())
        ));
    }
}
