//! The words of the log view: what is wrong with a partition, and the labels that point at the
//! offsets concerned.

use std::ops::Range;

use ratatui::style::Style;
use ratatui::text::Span;

use super::axis::Axis;
use super::entry::{Content, Entry, Grain, site_style};
use super::log::{Log, length, overlap};
use super::strip::{Label, Target};
use crate::insight::diagnosis::triage::partition::PartitionFinding;
use crate::insight::observation::events::message;
use crate::insight::observation::ledger::DuplicateCause;
use crate::insight::observation::ledger::sites::{Site, SiteKind};
use crate::insight::observation::names;
use crate::insight::observation::repeats::{self, Repeat};
use crate::kafka::settings::Acks;
use crate::sim::fact::BrokerState;
use crate::sim::simulation::blocker::Blocker;
use crate::sim::view::log::ReplicaView;
use crate::text::number::{self, count};
use crate::tui::style::text;

/// The most labels for sites on one axis.
const SITE_LABELS_MAX: usize = 4;

/// What is wrong with a partition, the worst first. A sound one names the harm that only others
/// have had.
pub(super) fn findings(log: &Log<'_>, is_brief: bool) -> Vec<Span<'static>> {
    let view = &log.view;
    let styles = log.scene.theme().styles;
    let bad = styles.tone.bad;
    let config = log.scene.config();
    let mut all = Vec::new();
    if log.blocker.is_some_and(|open| open.is_hanging) {
        all.push(Span::styled("hanging transaction", bad));
    }
    let found = PartitionFinding::of(view, log.simulation(), log.scene.session.insight().ledger());
    all.extend(found.into_iter().map(|it| heading(log, it, is_brief)));
    let mut add = |records: u64, what: &str, style: Style| {
        if records > 0 {
            all.push(Span::styled(format!("{} {what}", count(records)), style));
        }
    };

    let reprocessed = log.cluster.reprocessed.get(&view.index).copied();
    let twice = if is_brief {
        "duplicates in topic"
    } else {
        "input records were sent to this topic twice"
    };
    add(reprocessed.unwrap_or(0), twice, bad);
    for reader in &log.readers {
        let group = text::visible(names::group(config, reader.group));
        add(
            reader.skipped.iter().map(length).sum(),
            &format!("skipped by {group}"),
            bad,
        );
    }
    all.extend(stale_values(log));
    let settings = producer_settings(log).into_iter().flatten();
    all.extend(settings.map(|text| log.scene.theme().plain(text)));
    all.extend(is_brief.then(|| largest_lag(log)).flatten());
    all
}

fn heading(log: &Log<'_>, finding: PartitionFinding, is_brief: bool) -> Span<'static> {
    use PartitionFinding as Finding;
    let tone = log.scene.theme().styles.tone;
    let counted = |records, what, style| Span::styled(format!("{} {what}", count(records)), style);
    match finding {
        Finding::Lost(it) if is_brief => counted(it, "lost", tone.bad),
        Finding::Lost(it) if log.has_diverged() => counted(it, "acknowledged but lost", tone.bad),
        Finding::Lost(it) => counted(it, "acknowledged but lost, never written", tone.bad),
        Finding::Duplicated(it) => counted(it, "duplicated", tone.bad),
        Finding::Reordered(it) => counted(it, "reordered", tone.bad),
        Finding::FailedButWritten(it) => counted(it, "failed but written", tone.warn),
        Finding::AbandonedButWritten(it) => counted(it, "abandoned but written", tone.warn),
        Finding::Offline => Span::styled("no leader", tone.bad),
        Finding::UnderMinIsr if is_brief => Span::styled("below min ISR", tone.bad),
        Finding::UnderMinIsr => {
            Span::styled("below min.insync.replicas: acks=all is rejected", tone.bad)
        }
        Finding::NoneLost => Span::styled("none lost", tone.good),
        Finding::InOrder => Span::styled("in order", tone.good),
    }
}

/// The stale values of tracked keys that are still in this partition.
fn stale_values(log: &Log<'_>) -> Vec<Span<'static>> {
    let warn = log.scene.theme().styles.tone.warn;
    PartitionFinding::stale_offsets(&log.view, log.simulation())
        .map(|offset| Entry::at(log, Grain::Record, offset))
        .filter(|entry| entry.record(log).is_some())
        .map(|entry| Span::styled(format!("{} is stale", entry.text), warn))
        .collect()
}

/// The lag of the group that is furthest behind, if any is.
fn largest_lag(log: &Log<'_>) -> Option<Span<'static>> {
    let readers = log.readers.iter();
    let lags = readers.filter_map(|reader| Some((reader.progress.lag()?, reader.group)));
    let (lag, group) = lags.max().filter(|&(lag, _)| lag > 0)?;
    let group = text::visible(names::group(log.scene.config(), group));
    Some(log.scene.theme().dim(match log.readers.len() {
        1 => format!("lag {}", count(lag)),
        _ => format!("lag {} ({group})", count(lag)),
    }))
}

/// A replica's role. A rehearsal that hides its cause shows only what the controller knows.
pub(super) fn role(log: &Log<'_>, replica: ReplicaView) -> (&'static str, Style) {
    let view = &log.view;
    let broker = replica.broker;
    let styles = log.scene.theme().styles;
    let simulation = log.simulation();
    let is_known = !log.scene.is_secret();
    let is_in_isr = view.isr.contains(&broker);
    if is_known && simulation.is_broker_down(broker) {
        (
            if is_in_isr { "down, in ISR" } else { "down" },
            styles.tone.bad,
        )
    } else if is_known && simulation.broker(broker).state == BrokerState::Paused {
        ("paused", styles.tone.warn)
    } else if view.leader == Some(broker) {
        ("leader", styles.text.accent)
    } else if is_known && replica.claims_leadership {
        ("stale leader", styles.tone.bad)
    } else if is_in_isr {
        ("in sync", styles.text.plain)
    } else if view.elr.contains(&broker) {
        ("eligible", styles.tone.warn)
    } else if view.adding.contains(&broker) {
        ("being added", styles.text.plain)
    } else {
        ("out of sync", styles.tone.warn)
    }
}

/// The wordings for offsets that the log has lost. `state` says where their records are now.
pub(super) fn truncation(log: &Log<'_>, offsets: &Range<u64>, state: &str) -> (Vec<String>, Style) {
    let tone = log.scene.theme().styles.tone;
    let all = length(offsets);
    let records = message::count(all, "record");
    let number = count(all);
    let tally = log
        .scene
        .session
        .insight()
        .ledger()
        .of_partition(log.view.index);
    match log.lost_in(offsets) {
        Some(0) => {
            let long = format!("{records} {state}; no acknowledged one lost");
            (
                vec![
                    long,
                    format!("{number} {state}, no acknowledged loss"),
                    format!("{number} {state}"),
                    number,
                ],
                tone.warn,
            )
        }
        // The heading has the partition's loss.
        Some(lost) if lost == all && lost == tally.acknowledged_lost => {
            let texts = [format!("acknowledged, but {state}"), "lost".to_owned()];
            (texts.into(), tone.bad)
        }
        Some(lost) => {
            let some = if lost == all {
                "all".to_owned()
            } else {
                count(lost)
            };
            let texts = vec![
                format!("{records} {state}, {some} acknowledged"),
                format!("{} acknowledged, {state}", count(lost)),
                format!("{} acknowledged, lost", count(lost)),
                format!("{} lost", count(lost)),
            ];
            (texts, tone.bad)
        }
        None => (vec![format!("{records} {state}"), records], tone.bad),
    }
}

/// Labels for the irregular records on the axis.
pub(super) fn record_labels(log: &Log<'_>, axis: &Axis) -> Vec<Label> {
    let theme = log.scene.theme();
    let shown = log
        .sites
        .iter()
        .filter(|site| overlap(&site.offsets, &axis.offsets));
    let mut labels = Vec::new();
    let mut kinds = Vec::new();
    for site in shown.clone() {
        // To scale, one label counts all sites of a kind.
        let is_repeated = axis.entries.is_empty() && kinds.contains(&site.kind);
        if is_repeated || labels.len() >= SITE_LABELS_MAX {
            continue;
        }
        kinds.push(site.kind);
        let like = shown.clone().filter(|other| other.kind == site.kind);
        let entries = axis.entries.iter();
        let entries = entries.filter(|(entry, _)| overlap(&entry.offsets, &site.offsets));
        let named = entries
            .filter_map(|(entry, cells)| Some((cells.start, named(log, entry, site, axis)?)));
        let mut found: Vec<_> = named.take(2).collect();
        if found.is_empty() {
            let mut total = (length(&site.offsets), 1);
            if axis.entries.is_empty() {
                total = like.fold((0, 0), |(records, places), other| {
                    (records + length(&other.offsets), places + 1)
                });
            }
            found.push((axis.x(site.offsets.start), counted(log, site.kind, total)));
        }
        labels.extend(found.into_iter().map(|(x, texts)| Label {
            target: Target::Cell(x),
            texts,
            style: site_style(theme, site.kind),
        }));
    }
    let repeats = if axis.entries.is_empty() {
        Vec::new()
    } else {
        repeats::find(
            log.simulation(),
            log.view.index,
            axis.offsets.start..axis.offsets.end.min(log.view.log_end_offset),
        )
    };
    for (index, (entry, cells)) in axis.entries.iter().enumerate() {
        let earlier = axis.entries[..index].iter().map(|(earlier, _)| earlier);
        labels.extend(
            remark(log, entry, earlier, &repeats).map(|(texts, style)| Label {
                target: Target::Cell(cells.start),
                texts,
                style,
            }),
        );
    }
    labels
}

/// The wordings for an entry of a site that name the entry that it repeats or should precede.
fn named(log: &Log<'_>, entry: &Entry, site: &Site, axis: &Axis) -> Option<Vec<String>> {
    let (producer, ordinal) = entry.identity()?;
    let earlier = axis.entries.iter().map(|(earlier, _)| earlier);
    let earlier = earlier.filter(|earlier| earlier.offsets.start < entry.offsets.start);
    let mut earlier = earlier.filter_map(|earlier| {
        let (of, ordinal) = earlier.identity()?;
        (of == producer).then_some((earlier, ordinal))
    });
    match site.kind {
        SiteKind::Duplicate(cause) => {
            let (first, _) = earlier.find(|(_, other)| *other == ordinal)?;
            let short = format!("duplicate of offset {}", count(first.offsets.start));
            let long = format!("{short}, {}", sent_again(log, cause));
            Some(vec![long, short, "duplicate".to_owned()])
        }
        SiteKind::Reordered => {
            let (later, _) = earlier.find(|(_, other)| *other > ordinal)?;
            let long = format!("reordered: sent before {}", later.text);
            Some(vec![long, "reordered".to_owned()])
        }
        SiteKind::Unacknowledged | SiteKind::Deduplicated => None,
    }
}

/// Why a duplicate was sent, unless a rehearsal asks for that.
fn sent_again(log: &Log<'_>, cause: DuplicateCause) -> String {
    if log.scene.is_secret() {
        "sent again".to_owned()
    } else {
        format!("sent again {}", cause.words())
    }
}

/// The wordings for the records of one or more sites, at the first of them.
fn counted(log: &Log<'_>, kind: SiteKind, (records, places): (u64, usize)) -> Vec<String> {
    let (short, more) = match kind {
        SiteKind::Duplicate(cause) => ("duplicated", sent_again(log, cause)),
        SiteKind::Reordered => ("reordered", "stored after later records".to_owned()),
        SiteKind::Unacknowledged => {
            let short = match (log.tally.failed_present, log.tally.abandoned_present) {
                (_, 0) => "failed but written",
                (0, _) => "abandoned but written",
                _ => "unacknowledged",
            };
            (short, "the producer saw no success".to_owned())
        }
        SiteKind::Deduplicated => (
            number::plural(records, "retry deduplicated", "retries deduplicated"),
            "stored only once".to_owned(),
        ),
    };
    let extent = if places > 1 { " from here on" } else { "" };
    let short = format!("{} {short}{extent}", count(records));
    vec![format!("{short}: {more}"), short]
}

/// What the ledger does not know of an entry: that compaction left it, or that it repeats a value.
fn remark<'a>(
    log: &Log<'_>,
    entry: &Entry,
    mut earlier: impl Iterator<Item = &'a Entry>,
    repeats: &[Repeat<'_>],
) -> Option<(Vec<String>, Style)> {
    let styles = log.scene.theme().styles;
    let view = &log.view;
    if let Some(partition) = entry.newer_in(log) {
        let name = log.simulation().partition_name(partition);
        let long = format!("stale: a newer value is in {}", text::visible(&name));
        return Some((vec![long, "stale".to_owned()], styles.tone.warn));
    }
    if entry.content == Content::Gap && earlier.by_ref().all(|other| other.content != Content::Gap)
    {
        let removed = count(view.log_end_offset - view.log_start_offset - view.records_kept);
        let texts = vec![
            format!("gaps: compaction removed {removed}"),
            "compacted".to_owned(),
        ];
        return Some((texts, styles.text.dim));
    }
    let repeat = repeats
        .iter()
        .find(|it| entry.offsets == (it.offset..it.offset + 1))?;
    if !repeat.has_value {
        let long = "the application sent this key again, with a new producer id";
        let texts = [long, "sent again, new producer id"].map(str::to_owned);
        return Some((texts.into(), styles.tone.warn));
    }
    let offset = count(repeat.original);
    let texts = vec![
        format!("same key and value as offset {offset}"),
        format!("same as {offset}"),
    ];
    Some((texts, styles.tone.warn))
}

/// The label of a last stable offset that a transaction holds back, from longest to shortest.
fn blocked_texts(open: &Blocker, stable: &str) -> Vec<String> {
    let (id, epoch) = open.producer;
    let (state, short) = match open.age {
        _ if open.is_hanging => ("hangs, unknown to its coordinator".to_owned(), "hanging"),
        Some(age) => (format!("is open for {}", number::span(age)), "open"),
        None => ("is open".to_owned(), "open"),
    };
    vec![
        format!("last stable offset {stable}: transaction {id}/{epoch} {state}"),
        format!("last stable offset {stable}: {short} transaction"),
        format!("LSO {stable}: {short} transaction"),
        format!("LSO {stable}"),
    ]
}

/// Labels for the high watermark, the last stable offset, the log's start and its latest epochs.
pub(super) fn offset_labels(log: &Log<'_>, axis: &Axis) -> Vec<Label> {
    let view = &log.view;
    let styles = log.scene.theme().styles;
    let mut labels = Vec::new();
    let mut add = |offset: u64, texts: Vec<String>, style: Style| {
        let target = match offset {
            _ if offset < axis.offsets.start => Target::Before,
            _ if offset > axis.offsets.end => Target::After,
            _ => Target::Cell(axis.x(offset)),
        };
        labels.push(Label {
            target,
            texts,
            style,
        });
    };
    let watermark = count(view.high_watermark);
    let stable = count(view.last_stable_offset);
    let mut texts = vec![
        format!("high watermark {watermark}"),
        format!("HW {watermark}"),
    ];
    let leader = view.leader.and_then(|it| {
        log.partition
            .replicas()
            .find(|replica| replica.broker == it)
    });
    if leader.is_some_and(|leader| leader.end_offset < view.high_watermark) {
        let texts = texts.iter().map(|text| format!("former {text}"));
        add(view.high_watermark, texts.collect(), styles.text.plain);
    } else if let Some(open) = log.blocker.filter(Blocker::is_stuck) {
        add(view.high_watermark, texts, styles.text.plain);
        let texts = blocked_texts(&open, &stable);
        add(view.last_stable_offset, texts, styles.tone.warn);
    } else if log.partition.has_transactions() {
        // One label, so that the rows stay in place while transactions come and go.
        let texts = vec![
            format!("last stable offset {stable}, high watermark {watermark}"),
            format!("LSO {stable}, HW {watermark}"),
        ];
        add(view.last_stable_offset, texts, styles.text.plain);
    } else {
        if axis.x(view.high_watermark) + 1 < axis.x(view.log_end_offset) {
            let above = message::count(view.log_end_offset - view.high_watermark, "record");
            texts.insert(0, format!("{}: {above} not committed", texts[0]));
        }
        add(view.high_watermark, texts, styles.text.plain);
    }
    let start = view.log_start_offset;
    if start > 0 && start >= axis.offsets.start && axis.entries.is_empty() {
        add(
            start,
            vec![format!("log start {}", count(start))],
            styles.text.dim,
        );
    }
    for epoch in log.partition.epochs().rev().take(2) {
        if epoch.epoch > 0 && axis.offsets.contains(&epoch.start_offset) {
            let short = format!("epoch {}", epoch.epoch);
            let long = format!("leader {short} from {}", count(epoch.start_offset));
            let (texts, style) = if log.unclean_epoch == Some(epoch.epoch) {
                let short = "unclean election".to_owned();
                (vec![format!("{short}: {long}"), short], styles.tone.bad)
            } else {
                (vec![long, short], styles.text.dim)
            };
            add(epoch.start_offset, texts, style);
        }
    }
    labels
}

/// The settings that decide on loss and duplicates, in a run that has had either: those of the
/// partition's only producer, or of the only one that lost records. `None` after a deploy has
/// changed them, since the harm may precede it.
fn producer_settings(log: &Log<'_>) -> Option<Vec<String>> {
    let simulation = log.simulation();
    let ledger = log.scene.session.insight().ledger();
    let only = ledger.only_producer_of(log.view.index);
    let has_loss = log.tally.acknowledged_lost > 0;
    let producer = only.or_else(|| has_loss.then(|| ledger.only_loser_in(log.view.index))?)?;
    if log.scene.is_secret() || simulation.is_real(producer) {
        return None;
    }
    let client = simulation.client_settings(producer);
    let total = ledger.total();
    let first = &log.scene.config().producers.get(producer.index())?.client;
    if (first.acks(), first.is_idempotent()) != (client.acks(), client.is_idempotent()) {
        return None;
    }
    if total.acknowledged_lost > 0 {
        let acks = match client.acks()? {
            Acks::None => "0",
            Acks::Leader => "1",
            Acks::All => "all",
        };
        let name = text::visible(names::producer(log.scene.config(), producer));
        let mut texts = vec![format!("acks={acks}")];
        texts.extend(only.is_none().then(|| format!("producer {name}")));
        return Some(texts);
    }
    let state = if client.is_idempotent() {
        "idempotent"
    } else {
        "not idempotent"
    };
    (total.duplicated + total.reordered > 0).then(|| vec![state.to_owned()])
}
