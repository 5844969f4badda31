//! Imports consumer groups, their members and lag from `kafka-consumer-groups.sh --describe`
//! output. Columns are found by name, because they differ between versions.

use crate::import::pattern;
use crate::sim::config::CONSUMERS_MAX;

use super::{Cluster, each_line};

pub(super) fn describe(cluster: &mut Cluster, text: &str) -> Result<bool, String> {
    let mut columns: Vec<&str> = Vec::new();
    // Older versions have no GROUP column, but a paste may include the command.
    let mut named = "group".to_owned();
    each_line(text, |line| {
        if let Some(found) =
            pattern!(r"(?:--group[ =]|Consumer group ')([A-Za-z0-9._-]+)").captures(line)
        {
            found[1].clone_into(&mut named);
        }
        let is_header = line.contains("CURRENT-OFFSET");
        if columns.is_empty() && !is_header {
            return Ok(false);
        }
        let cells: Vec<_> = line.split_whitespace().take(16).collect();
        if is_header {
            columns = cells;
            return Ok(false);
        }
        let cell = |name: &str| {
            cells
                .get(columns.iter().position(|it| *it == name)?)
                .copied()
        };
        let is_offset = |it: &str| matches!(it, "-" | "unknown") || it.parse::<u64>().is_ok();
        let (Some(topic), Some(partition), Some(_)) = (
            cell("TOPIC"),
            cell("PARTITION").filter(|it| is_offset(it)),
            cell("CURRENT-OFFSET").filter(|it| is_offset(it)),
        ) else {
            return Ok(false);
        };
        if cluster.groups.len() > CONSUMERS_MAX {
            return Err(format!("a run has at most {CONSUMERS_MAX} consumers"));
        }
        let group = cluster
            .groups
            .entry(cell("GROUP").unwrap_or(&named).to_owned())
            .or_default();
        group.members.extend(
            cell("CONSUMER-ID")
                .or(cell("OWNER"))
                .filter(|it| *it != "-")
                .map(str::to_owned),
        );
        group.lag = group
            .lag
            .saturating_add(cell("LAG").and_then(|it| it.parse().ok()).unwrap_or(0));
        // A member without an assignment has dashes here.
        if let Ok(partition) = partition.parse() {
            group.topics.insert(topic.to_owned());
            cluster.mention(topic, partition)?;
        }
        Ok(true)
    })
}
