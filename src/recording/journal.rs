//! Extracts the typed commands from a saved run, so that `kdrill record --follow-journal` can type
//! them again.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::command::render_operation;
use crate::scenario::Scenario;
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

/// Command lines with their simulated times, in order.
pub(crate) type Journal = VecDeque<(SimTime, String)>;

/// Splits a saved run into the scenario without the commands that `original` lacks, and those
/// commands. The saved run's seed and overrides are kept, so that the replay has the same digest.
pub(crate) fn split(
    mut saved: Scenario,
    original: &Scenario,
) -> Result<(Scenario, Journal), String> {
    let names = saved.names();
    let config = Arc::make_mut(&mut saved.config);
    let end = SimTime::ZERO + config.duration;
    let mut planned = original
        .config
        .timeline
        .iter()
        .filter(|(at, _)| *at <= end)
        .peekable();
    let mut journal = Journal::new();
    config.timeline.retain(|entry| {
        let stays = planned.next_if_eq(&entry).is_some();
        if !stays {
            journal.push_back((entry.0, render_operation(&entry.1, &names)));
        }
        stays
    });
    if planned.next().is_some()
        || saved.title != original.title
        || config.first_producers().len() != original.config.first_producers().len()
    {
        return Err(format!(
            "error: '{}' is not a saved run of '{}': title, producers or timeline differ\n\n\
             specify the scenario that it extends, or record it directly",
            escaped(&saved.name),
            escaped(&original.name)
        ));
    }
    // Typed clones and topics get their indexes when they are typed, as in the saved run.
    let mut consumers = std::mem::take(&mut config.consumers);
    consumers.truncate(original.config.consumers.len());
    config.forget_added();
    config.consumers = consumers;
    let timeline = &original.config.timeline;
    while let Some((_, action)) = timeline.iter().find(|(_, one)| config.lacks_slot_for(one)) {
        config.admit_operation(action);
    }
    saved.name.clone_from(&original.name);
    Ok((saved, journal))
}
