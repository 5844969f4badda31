//! The check of `kdrill swarm` for consume-transform-produce applications: after recovery, a
//! `source` load has copied each record exactly once with transactions, or else at least once.

use super::drive::Observed;
use super::exemption::{Coverage, Exemption};
use super::invariant::{Broken, Invariant, violation};
use super::transactions;
use crate::kafka::api::Api;
use crate::kafka::settings::{IsolationLevel, OffsetReset};
use crate::kafka::transaction::TransactionVersion;
use crate::sim::config::ClientConfig;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::symptom::{Detail, SymptomKind};
use crate::sim::ids::{GroupIndex, ProducerIndex, TopicIndex};

pub(super) fn has_source(run: &Observed, producer: ProducerIndex) -> bool {
    let groups = run.groups.iter();
    let mut sources = groups.flat_map(|group| run.simulation.sources_of(group.index));
    sources.any(|source| source.producer == producer)
}

/// Compares the record counts of input and output, if the group is the output's only writer and
/// reads from the beginning.
pub(super) fn miscopied(
    run: &Observed,
    group: GroupIndex,
    coverage: &mut Coverage,
) -> Option<Broken> {
    let config = run.simulation.config();
    let sources: Vec<_> = run.simulation.sources_of(group).collect();
    let first = sources.first()?;
    let settings = &config.consumers[first.consumer.index()].settings;
    let load = run.config(first.producer).loads.first()?;
    let input = load.replay?;
    let output = load.topic;
    let loads = config.producers.iter().flat_map(|it| &it.loads);
    let members = config.consumers.iter().filter(|it| it.group == group);
    if loads.filter(|it| it.topic == output).count() != sources.len()
        || members.count() != sources.len()
        || settings.offset_reset != OffsetReset::Earliest
    {
        return None;
    }
    let partitions = |topic: TopicIndex| run.partitions.iter().filter(move |it| it.topic == topic);
    let visible = |topic, isolation| -> usize {
        let counts =
            partitions(topic).map(|it| transactions::visible(run, it.index, isolation).len());
        counts.sum()
    };
    let read = visible(input, settings.fetch.isolation);
    let written = visible(output, IsolationLevel::ReadCommitted);
    let name = &config.groups[group.index()].name;
    let text = format!("{name}: {read} source records, but {written} in the output");
    let broken = if written < read {
        Some(violation(Invariant::EverythingRead, text))
    } else if written > read && first.commit.is_transactional() {
        Some(violation(Invariant::CommittedOnce, text))
    } else {
        None
    };
    let is_shortened = partitions(input)
        .chain(partitions(output))
        .any(|view| run.is_shortened(view));
    let broken = coverage.waive(
        Exemption::LateEndTxn,
        sources.iter().any(|it| has_late_end(run, it.producer)),
        broken,
    );
    let both = partitions(input).chain(partitions(output));
    let affected = both.map(|view| transactions::affected_by_skips(run, view));
    let is_explained = written.abs_diff(read) <= affected.sum();
    let broken = coverage.waive(Exemption::SkippedMarker, is_explained, broken);
    let broken = coverage.waive(Exemption::LostMarker, run.watch.is_state_lost, broken);
    coverage.waive(Exemption::TruncatedLog, is_shortened, broken)
}

/// Without an epoch bump per transaction, a coordinator cannot tell which one an `EndTxn` means.
fn has_late_end(run: &Observed, producer: ProducerIndex) -> bool {
    let version = run.simulation.config().transactions.version;
    let is_version_1 = match &run.config(producer).client {
        ClientConfig::Java(java) => version.of_client(java.version) == TransactionVersion::One,
        ClientConfig::Rdkafka(_) => true,
    };
    let client = Some(ClientIndex::Producer(producer));
    let mut late = run.simulation.symptoms(SymptomKind::LateRequest, client);
    is_version_1 && late.any(|it| it.symptom.detail == Detail::LateRequest(Api::EndTxn))
}
