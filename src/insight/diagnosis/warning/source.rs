//! The warning for records that a consume-transform-produce (`source`) load sent twice.

use super::{Checked, Checkup};
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::sim::ids::GroupIndex;

pub(super) fn source_duplicates(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    match checkup.simulation.source_totals(group) {
        Some(totals) if totals.duplicates > 0 => Some(Checked::raised(format!(
            "group `{}` sent {} again after returning to its committed offsets",
            names::group(checkup.config(), group),
            count(totals.duplicates, "source record")
        ))),
        _ => None,
    }
}
