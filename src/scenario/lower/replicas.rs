//! Validates and applies a scenario topic's explicit replica assignment and initial leaders.

use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::shape::written;
use crate::scenario::tree::Node;
use crate::sim::ids::BrokerIndex;

use super::World;

/// Overrides the default placement of the topic that is being lowered.
pub(super) fn assign(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    replicas: &mut [Vec<BrokerIndex>],
) -> Option<Vec<BrokerIndex>> {
    let leaders = place(world, fields, replicas).and_then(|()| elect(world, fields, replicas));
    leaders.map_err(|problem| world.problem(problem)).ok()?
}

fn per_partition<'a>(
    fields: &Fields<'a>,
    key: &str,
    partitions: usize,
) -> Result<&'a [Node], Problem> {
    let items = fields.items(key);
    match items.get(partitions) {
        Some(extra) => Err(Problem::new(format!(
            "`{key}` has {} entries for {partitions} partitions",
            items.len()
        ))
        .at(extra.span, "no such partition")),
        None => Ok(items),
    }
}

fn broker(world: &World<'_>, node: &Node) -> Result<BrokerIndex, Problem> {
    let text = written(&node.value);
    let id = text.parse().ok();
    let index = world
        .brokers
        .iter()
        .position(|broker| Some(broker.id) == id);
    index
        .map(|index| BrokerIndex(index as u16))
        .ok_or_else(|| Problem::unknown(format!("broker {text}")).at(node.span, ""))
}

fn place(
    world: &World<'_>,
    fields: &Fields<'_>,
    replicas: &mut [Vec<BrokerIndex>],
) -> Result<(), Problem> {
    let lists = per_partition(fields, "replicas", replicas.len())?;
    if lists.is_empty() {
        return Ok(());
    }
    let conflict = |key| {
        Problem::new(format!("`{key}` contradicts `replicas`"))
            .at(fields.span_of(key), "")
            .hint("remove one of them; `replicas = []` restores the default placement")
    };
    if fields.has("leaders") {
        return Err(conflict("leaders"));
    }
    if lists
        .iter()
        .filter_map(Node::as_array)
        .all(|list| list.len() != replicas[0].len())
    {
        return Err(conflict("replication-factor"));
    }
    for (list, slot) in lists.iter().zip(replicas) {
        let mut brokers = Vec::new();
        for node in list.as_array().unwrap_or_default() {
            let broker = broker(world, node)?;
            if brokers.contains(&broker) {
                return Err(Problem::new("duplicate broker in a replica list").at(node.span, ""));
            }
            brokers.push(broker);
        }
        if brokers.is_empty() {
            return Err(Problem::new("a partition needs at least one replica").at(list.span, ""));
        }
        *slot = brokers;
    }
    Ok(())
}

fn elect(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    replicas: &[Vec<BrokerIndex>],
) -> Result<Option<Vec<BrokerIndex>>, Problem> {
    let nodes = per_partition(fields, "initial-leaders", replicas.len())?;
    let mut leaders: Vec<_> = replicas.iter().map(|list| list[0]).collect();
    for (partition, node) in nodes.iter().enumerate() {
        leaders[partition] = broker(world, node)?;
        if !replicas[partition].contains(&leaders[partition]) {
            return Err(Problem::new(format!(
                "the leader of partition {partition} is not one of its replicas"
            ))
            .at(node.span, ""));
        }
    }
    Ok((!nodes.is_empty()).then_some(leaders))
}
