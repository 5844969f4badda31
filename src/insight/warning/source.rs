//! Duplicates from consume-transform-produce loads.

use super::{Checkup, Subject, Verdict};
use crate::insight::events::message::count;
use crate::insight::names;

pub(super) fn source_duplicates(subject: Subject, checkup: &Checkup<'_>) -> Verdict {
    let Subject::Group(group) = subject else {
        return Verdict::Quiet;
    };
    match checkup.simulation.source_totals(group) {
        Some(totals) if totals.duplicates > 0 => Verdict::Raised(format!(
            "group {} sent {} again after returning to its committed offsets",
            names::group(checkup.config(), group),
            count(totals.duplicates, "source record"),
        )),
        _ => Verdict::Quiet,
    }
}
