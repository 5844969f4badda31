//! The rows of the transaction timeline on the dashboard, one per producer, coordinator and
//! partition: their names, order and current status.

use std::cmp::Reverse;

use ratatui::text::Span;

use crate::compact::Sort;
use crate::insight::names;
use crate::insight::transaction_history::{Activity, Lane};
use crate::kafka::transaction::TransactionState;
use crate::sim::ids::{ProducerIndex, TopicPartition};
use crate::sim::view::{ProcessState, TransactionView};
use crate::text::number;
use crate::tui::panel::markers::owner;
use crate::tui::render::scene::Scene;
use crate::tui::state::pane::Pane;
use crate::tui::style::text;

#[derive(Clone, Copy, Debug)]
pub(super) enum Subject<'a> {
    Producer(ProducerIndex),
    Coordinator(&'a str),
    Partition(TopicPartition),
    /// The distance from last stable offset to high watermark, below its partition.
    Lag(TopicPartition),
}

#[derive(Debug)]
pub(super) struct Row<'a> {
    pub(super) subject: Subject<'a>,
    pub(super) name: String,
    pub(super) lane: &'a Lane,
}

/// The producers, coordinators and partitions that pass the filter.
pub(super) fn groups<'a>(scene: &Scene<'a>) -> [Vec<Row<'a>>; 3] {
    let (history, config) = (
        scene.session.insight().transaction_history(),
        scene.config(),
    );
    let row = |subject, name: &str, id: &str, lane| {
        let name = text::visible(name).into_owned();
        let is_shown = scene.shows(Pane::Markers, || format!("{name} {id}"));
        is_shown.then_some(Row {
            subject,
            name,
            lane,
        })
    };
    let producers = history.producers.iter().filter_map(|(&index, lane)| {
        let producer = config.producers.get(index.index())?;
        let id = producer.client.transactional_id().unwrap_or("");
        row(Subject::Producer(index), &producer.name, id, lane)
    });
    let coordinators = history.coordinators.iter().filter_map(|(id, lane)| {
        let name = match history.coordinators.len() {
            1 => "coordinator".to_owned(),
            _ => format!("coord {id}"),
        };
        row(Subject::Coordinator(id), &name, id, lane)
    });
    let partitions = history.partitions.iter().filter_map(|(&partition, lane)| {
        let name = names::topic_partition(config, partition);
        row(Subject::Partition(partition), &name, "", lane)
    });
    let mut coordinators: Vec<_> = coordinators.collect();
    // `fares-2` comes before `fares-10`.
    coordinators.stable_sort_by_key(|row| row.name.len());
    [producers.collect(), coordinators, partitions.collect()]
}

/// All rows, such that the first `page` of them include the worst of each group.
pub(super) fn arrange(groups: [Vec<Row<'_>>; 3], page: usize) -> Vec<Row<'_>> {
    let overflows = groups.iter().map(Vec::len).sum::<usize>() > page;
    let mut ranked = Vec::new();
    for (group, mut rows) in groups.into_iter().enumerate() {
        if overflows {
            rows.stable_sort_by_key(|row| {
                let failures = [
                    Activity::Fenced,
                    Activity::Abort,
                    Activity::Error,
                    Activity::Exit,
                ];
                let seen = failures.map(|event| row.lane.last(event).is_some());
                // A producer that starts late usually replaces one that failed.
                let is_late = matches!(row.subject, Subject::Producer(_))
                    && row
                        .lane
                        .runs(Activity::Idle)
                        .first()
                        .is_some_and(|run| run.from.as_seconds() >= 1.0);
                Reverse((row.lane.is(Activity::Stalled), seen, is_late))
            });
        }
        ranked.extend(
            rows.into_iter()
                .enumerate()
                .map(|(rank, row)| (rank, group, row)),
        );
    }
    ranked.stable_sort_by_key(|&(rank, ..)| rank);
    let page = page.min(ranked.len());
    ranked[..page].stable_sort_by_key(|&(_, group, _)| group);
    ranked[page..].stable_sort_by_key(|&(_, group, _)| group);
    ranked.into_iter().map(|(.., row)| row).collect()
}

impl Row<'_> {
    /// The current state, then details in descending order of importance.
    pub(super) fn status(&self, scene: &Scene<'_>, ids: &[TransactionView]) -> Vec<Span<'static>> {
        let (styles, simulation) = (scene.theme().styles, scene.session.simulation());
        let dim = |text: String| Span::styled(text, styles.text.dim);
        let mut status = match self.subject {
            Subject::Producer(producer) => self.producer_status(scene, producer),
            Subject::Coordinator(id) => match ids.iter().find(|it| &*it.transactional_id == id) {
                Some(view) => coordinator_status(scene, view),
                None => vec![Span::styled("unavailable", styles.tone.warn)],
            },
            Subject::Partition(name) | Subject::Lag(name) => {
                let Some(index) = simulation.find_partition(name) else {
                    return vec![dim("deleted".to_owned())];
                };
                let view = simulation.partition_state(index);
                let (stable, high) = (view.last_stable_offset, view.high_watermark);
                let lag = number::short(high.saturating_sub(stable) as f64);
                if let Subject::Lag(_) = self.subject {
                    let peak = self.lane.lag.as_ref().map_or(0.0, |lag| lag.total().max);
                    return vec![dim(format!("peak {}", number::short(peak)))];
                }
                if stable < high {
                    let lag = Span::styled(format!("LSO lag {lag}"), styles.tone.warn);
                    vec![lag, dim(format!("LSO {stable}, HW {high}"))]
                } else {
                    vec![Span::styled(format!("LSO=HW {high}"), styles.text.plain)]
                }
            }
        };
        for (event, name) in [
            (Activity::Commit, "committed"),
            (Activity::Abort, "aborted"),
        ] {
            let count = self.lane.count(event);
            status.extend((count > 0).then(|| dim(format!("{} {name}", number::count(count)))));
        }
        status
    }

    fn producer_status(&self, scene: &Scene<'_>, producer: ProducerIndex) -> Vec<Span<'static>> {
        let (styles, lane, view) = (scene.theme().styles, self.lane, scene.view(producer));
        let (state, style) = match view.state {
            _ if scene.session.simulation().external_producer() == Some(producer) => {
                ("real clients", styles.text.dim)
            }
            ProcessState::NotStarted => ("not started", styles.text.dim),
            ProcessState::Exited => ("exited", styles.text.dim),
            _ if lane.last(Activity::Fenced) > lane.last(Activity::Init) => {
                ("fenced", styles.tone.bad)
            }
            ProcessState::Closed => ("closed", styles.text.dim),
            ProcessState::Paused if !scene.is_secret() => ("paused", styles.tone.warn),
            _ if lane.last(Activity::Init).is_none() => ("uninitialized", styles.text.dim),
            _ if lane.is(Activity::Open) => ("open", styles.text.plain),
            _ => ("idle", styles.text.plain),
        };
        let mut status = vec![Span::styled(state, style)];
        if let Some((_, epoch)) = view.producer_id {
            status.push(Span::styled(format!("epoch {epoch}"), styles.text.dim));
        }
        status
    }
}

fn coordinator_status(scene: &Scene<'_>, view: &TransactionView) -> Vec<Span<'static>> {
    let dim = |text: String| Span::styled(text, scene.theme().styles.text.dim);
    let style = owner::style_of(scene.theme(), view.state);
    let mut status = vec![Span::styled(view.state.name(), style)];
    if let (TransactionState::Ongoing, Some(started)) = (view.state, view.started) {
        let timeout = number::seconds(view.timeout_ms as f64 / 1e3);
        status.push(dim(number::span(scene.now().since(started))));
        status.push(dim(format!("timeout {timeout}")));
    }
    status.push(dim(format!("epoch {}", view.producer.1)));
    if let Some(broker) = view.coordinator {
        status.push(dim(format!(
            "broker {}",
            names::broker(scene.config(), broker)
        )));
    }
    status
}
