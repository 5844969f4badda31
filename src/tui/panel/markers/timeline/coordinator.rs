//! The notes below the transaction timeline on how each `transactional.id` finds its coordinator.

use ratatui::text::Line;

use crate::insight::observation::names;
use crate::kafka::hash::{coordinator_partition, java_string_hash};
use crate::sim::ids::TopicIndex;
use crate::sim::view::TransactionView;
use crate::tui::scene::Scene;
use crate::tui::style::text;

/// The most ids that get a note.
pub(super) const IDS_MAX: usize = 3;

/// The lines that lead from the hash of each id to its coordinator. Only an expanded pane has them,
/// or a run in which a coordinator is killed.
pub(super) fn notes(scene: &Scene<'_>, ids: &[TransactionView], width: u16) -> Vec<Line<'static>> {
    let is_relevant = scene.is_expanded() || scene.session.kills_coordinator();
    if !is_relevant || scene.is_secret() {
        return Vec::new();
    }

    let config = scene.config();
    let partitions = config.internal_partitions(TopicIndex::TRANSACTION_STATE);
    let note = |view: &TransactionView| {
        let id = &*view.transactional_id;
        let leader = view.coordinator.map_or_else(
            || "which has no leader".to_owned(),
            |it| {
                format!(
                    "whose leader, broker {}, is the coordinator",
                    names::broker(config, it)
                )
            },
        );
        let text = format!(
            "\"{}\" hashes to {}. Modulo {partitions}, that selects __transaction_state-{}, {leader}.",
            text::visible(id),
            java_string_hash(id).checked_abs().unwrap_or(0),
            coordinator_partition(id, partitions),
        );
        text::styled(text::wrap(&text, width), scene.theme().styles.text.plain)
    };
    ids.iter().take(IDS_MAX).flat_map(note).collect()
}
