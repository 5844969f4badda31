//! The released `lags`, which leaves out a partition in which a group has no offset.

use std::collections::BTreeMap;

use crate::sim::ids::PartitionIndex;
use crate::sim::view::GroupView;

/// The largest lag of any group, for each consumed partition.
pub fn lags(groups: &[GroupView]) -> BTreeMap<PartitionIndex, u64> {
    let mut lags = BTreeMap::new();
    for view in groups.iter().flat_map(|group| &group.partitions) {
        if let Some(lag) = view.lag() {
            let worst = lags.entry(view.partition).or_insert(0);
            *worst = lag.max(*worst);
        }
    }
    lags
}
