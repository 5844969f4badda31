//! The rows of the transaction timeline on the dashboard, one per producer, coordinator and
//! partition: their names, order and current status.

use std::cmp::Reverse;

use ratatui::text::{Line, Span};

use super::strip::{Bins, Strip};
use crate::command::screen::pane::Pane;
use crate::compact::Sort;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::insight::observation::transaction_history::{Activity, Lane, planned_length};
use crate::kafka::transaction::TransactionState;
use crate::sim::ids::{ProducerIndex, TopicPartition};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{EndedBy, ProcessState, TransactionView};
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::state::steady::Part;
use crate::tui::style::text;

/// What precedes a `transactional.id` in the name of its lane.
pub(super) const ID_PREFIX: &str = "txn.id ";

/// With more transactions than this, their counts matter more than the details of the latest.
const FEW_TRANSACTIONS: u64 = 3;
/// For this long after a routine commit, a row does not show the phases of the next transaction.
const AFTER_COMMIT: SimSpan = SimSpan::from_seconds(2);
/// A routine transaction ends within this of its planned length.
const OVERDUE: SimSpan = SimSpan::from_millis(500);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Subject<'a> {
    Producer(ProducerIndex),
    Coordinator(&'a str),
    Partition(TopicPartition),
}

#[derive(Debug)]
pub(super) struct Row<'a> {
    pub(super) subject: Subject<'a>,
    pub(super) name: String,
    pub(super) lane: &'a Lane,
}

/// The producers, coordinators and partitions that pass the filter.
pub(super) fn groups<'a>(scene: &Scene<'a>) -> [Vec<Row<'a>>; 3] {
    let history = scene.session.insight().transaction_history();
    let config = scene.config();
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
        row(
            Subject::Coordinator(id),
            &format!("{ID_PREFIX}{id}"),
            "coordinator",
            lane,
        )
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
pub(super) fn arrange<'a>(
    scene: &Scene<'_>,
    groups: [Vec<Row<'a>>; 3],
    page: usize,
) -> Vec<Row<'a>> {
    let lanes = scene
        .session
        .insight()
        .transaction_history()
        .partitions
        .iter();
    let stalled = lanes.filter(|(_, lane)| lane.is(Activity::Stalled));
    let stalled: Vec<_> = stalled.map(|(&it, _)| Subject::Partition(it)).collect();
    let stalled = scene.settled(Part::Order(Pane::Markers, groups[2].len()), stalled);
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
                Reverse((stalled.contains(&row.subject), seen, is_late))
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
    pub(super) fn strip(&self, scene: &Scene<'_>, ids: &[TransactionView], bins: Bins) -> Strip {
        let timeouts = self.timeouts(scene, ids);
        Strip::read(self.lane, bins, &timeouts, scene.is_secret())
    }

    /// When the coordinator recently aborted this row's transaction for `transaction.timeout.ms`.
    fn timeouts(&self, scene: &Scene<'_>, ids: &[TransactionView]) -> Vec<SimTime> {
        let id = match self.subject {
            _ if scene.is_secret() => None,
            Subject::Producer(index) => scene.config().producers[index.index()]
                .client
                .transactional_id(),
            Subject::Coordinator(id) => Some(id),
            Subject::Partition(_) => None,
        };
        let Some(view) = id.and_then(|id| find(ids, id)) else {
            return Vec::new();
        };
        let last = scene
            .session
            .simulation()
            .last_abort(&view.transactional_id);
        let ends = view.steps.iter().map(|step| (step.at, step.ended_by));
        let ends = ends.chain(last.map(|abort| (abort.at, abort.by)));
        // Of the producers that share an id, only the owner has the abort in its lane.
        let is_shared = is_shared(scene, &view.transactional_id);
        let is_own = |at: SimTime| {
            let mut aborts = self.lane.runs(Activity::Abort).iter();
            matches!(self.subject, Subject::Coordinator(_))
                || !is_shared
                || aborts.any(|run| run.from == at || run.to == at)
        };
        ends.filter(|&(at, by)| by == Some(EndedBy::Timeout) && is_own(at))
            .map(|(at, _)| at)
            .collect()
    }

    /// Whether transactions commit too often for their phases to be read.
    fn is_committing(&self, scene: &Scene<'_>) -> bool {
        let last = self.lane.last(Activity::Commit);
        !scene.is_scripted()
            && last > self.lane.last(Activity::Abort)
            && last.is_some_and(|at| scene.now() < at + AFTER_COMMIT.min(usual_length(scene)))
    }

    /// As much of its status as fits.
    pub(super) fn status_line(
        &self,
        scene: &Scene<'_>,
        ids: &[TransactionView],
        width: u16,
    ) -> Line<'static> {
        let mut items = self.status(scene, ids, width).into_iter();
        let mut line: Line<'_> = items.next().into_iter().collect();
        for item in items {
            if line.width() + 2 + item.width() <= width.into() {
                line.extend([Span::styled(", ", item.style), item]);
            }
        }
        line
    }

    /// The current state, then details in descending order of importance.
    fn status(&self, scene: &Scene<'_>, ids: &[TransactionView], width: u16) -> Vec<Span<'static>> {
        let theme = scene.theme();
        let simulation = scene.session.simulation();
        let timeout = self.timeouts(scene, ids).into_iter().max();
        let mut status = match self.subject {
            Subject::Producer(producer) => self.producer_status(scene, producer, timeout, width),
            Subject::Coordinator(id) => match find(ids, id) {
                Some(_) if self.is_committing(scene) => vec![theme.plain("committing")],
                Some(view) => coordinator_status(scene, view, timeout),
                None => vec![Span::styled("no coordinator", theme.styles.tone.warn)],
            },
            Subject::Partition(name) => {
                let Some(index) = simulation.find_partition(name) else {
                    return vec![theme.dim("deleted")];
                };
                let view = simulation.partition_state(index);
                let stable = view.last_stable_offset;
                let high = view.high_watermark;
                let lag = count(high.saturating_sub(stable), "offset");
                let is_stalled = self.lane.is(Activity::Stalled);
                let wait = self.lane.held_since().map(|it| scene.now().since(it));
                let usual = usual_length(scene);
                if let Some(wait) = wait.filter(|&it| stable < high && (is_stalled || usual < it)) {
                    let style = if is_stalled {
                        theme.styles.tone.warn
                    } else {
                        theme.styles.text.plain
                    };
                    let state = Span::styled(format!("readers wait {}", number::span(wait)), style);
                    vec![state, theme.dim(format!("{lag} behind"))]
                } else if self.is_committing(scene) {
                    vec![theme.plain("flowing")]
                } else if stable >= high {
                    vec![theme.plain("not blocked")]
                } else {
                    vec![theme.plain("open"), theme.dim(format!("{lag} behind"))]
                }
            }
        };
        let outcomes = [(Activity::Abort, "abort"), (Activity::Commit, "commit")];
        let outcomes = outcomes.map(|(event, noun)| (self.lane.count(event), noun));
        let seen = outcomes.into_iter().filter(|&(number, _)| number > 0);
        let counts: Vec<_> = seen.map(|(number, noun)| count(number, noun)).collect();
        if outcomes[0].0 + outcomes[1].0 > FEW_TRANSACTIONS {
            status.splice(1..1, counts.into_iter().map(|count| theme.dim(count)));
        } else if !counts.is_empty() {
            status.push(theme.dim(counts.join(", ")));
        }
        status
    }

    fn producer_status(
        &self,
        scene: &Scene<'_>,
        producer: ProducerIndex,
        timeout: Option<SimTime>,
        width: u16,
    ) -> Vec<Span<'static>> {
        let theme = scene.theme();
        let lane = self.lane;
        let view = scene.view(producer);
        let text = theme.styles.text;
        let tone = theme.styles.tone;
        let initialized = lane.last(Activity::Init);
        let progress = initialized
            .max(lane.last(Activity::Begin))
            .max(lane.last(Activity::Commit));
        let has_failed = lane.last(Activity::Error) > progress;
        let has_crashed = !scene.is_secret()
            && lane
                .last(Activity::Exit)
                .is_some_and(|at| lane.has_crashed_at(at));
        let fenced = lane
            .fenced_by
            .filter(|_| !scene.is_secret())
            .map(|other| format!("fenced by {}", names::producer(scene.config(), other)))
            .filter(|state| text::width(state) <= width);
        let fenced = fenced.as_deref().unwrap_or("fenced");
        let (state, style) = match view.state {
            _ if scene.session.simulation().is_real(producer) => ("real clients", text.dim),
            ProcessState::NotStarted => ("not started", text.dim),
            ProcessState::Exited if has_crashed => ("crashed", tone.bad),
            _ if lane.last(Activity::Fenced) > initialized => (fenced, tone.bad),
            ProcessState::Exited
                if lane
                    .last(Activity::Error)
                    .is_some_and(|at| Some(at) >= lane.last(Activity::Exit)) =>
            {
                ("exited on error", tone.bad)
            }
            ProcessState::Exited => ("exited", text.dim),
            ProcessState::Closed => ("closed", text.dim),
            ProcessState::Paused if !scene.is_secret() => ("paused", tone.warn),
            _ if timeout > progress => ("timed out", tone.bad),
            _ if initialized.is_none() && has_failed => ("failed, no epoch", tone.bad),
            _ if has_failed => ("failed", tone.bad),
            _ if initialized.is_none() => ("not initialized", text.dim),
            _ if self.is_committing(scene) => ("committing", text.plain),
            _ if lane.is(Activity::Open) => ("in transaction", text.plain),
            _ => ("idle", text.plain),
        };
        let mut status = vec![Span::styled(text::visible(state).into_owned(), style)];
        status.extend(
            view.producer_id
                .map(|(_, epoch)| theme.dim(format!("epoch {epoch}"))),
        );
        status
    }
}

/// The longest that a routine transaction is open.
fn usual_length(scene: &Scene<'_>) -> SimSpan {
    let planned = planned_length(scene.config());
    planned + planned.min(OVERDUE)
}

/// Whether several producers have this `transactional.id`.
pub(super) fn is_shared(scene: &Scene<'_>, id: &str) -> bool {
    let producers = scene.config().producers.iter();
    let mut own = producers.filter(|it| it.client.transactional_id() == Some(id));
    own.nth(1).is_some()
}

fn find<'v>(ids: &'v [TransactionView], id: &str) -> Option<&'v TransactionView> {
    ids.iter().find(|view| &*view.transactional_id == id)
}

fn coordinator_status(
    scene: &Scene<'_>,
    view: &TransactionView,
    timeout: Option<SimTime>,
) -> Vec<Span<'static>> {
    let theme = scene.theme();
    let tone = scene.theme().styles.tone;
    let limit = number::seconds(view.timeout_ms as f64 / 1e3);
    let has_begun = |(producer, lane): (&ProducerIndex, &Lane)| {
        let config = scene.config().producers.get(producer.index());
        let id = config.and_then(|config| config.client.transactional_id());
        id == Some(&*view.transactional_id) && lane.is(Activity::Open)
    };
    let producers = &scene.session.insight().transaction_history().producers;
    let mut status = match (view.state, view.started) {
        // A coordinator learns of a transaction only with its first partition.
        (TransactionState::Empty, _) if producers.iter().any(has_begun) => {
            vec![theme.dim("no partition yet")]
        }
        (TransactionState::Empty, _) => vec![theme.dim("no transaction")],
        (TransactionState::Ongoing, started) => {
            let age = scene.now().since(started.unwrap_or(view.updated));
            let state = theme.plain(format!("open {}", number::span(age)));
            vec![state, theme.dim(format!("timeout {limit}"))]
        }
        (TransactionState::PrepareCommit, _) => vec![Span::styled("committing", tone.good)],
        (TransactionState::CompleteCommit, _) => vec![Span::styled("committed", tone.good)],
        (_, started) if timeout > started => {
            let state = Span::styled("timed out", tone.bad);
            vec![state, theme.dim(format!("timeout {limit}"))]
        }
        (TransactionState::PrepareAbort, _) => vec![Span::styled("aborting", tone.warn)],
        (TransactionState::CompleteAbort, _) => vec![Span::styled("aborted", tone.warn)],
    };
    status.push(theme.dim(format!("epoch {}", view.producer.1)));
    if let Some(broker) = view.coordinator {
        let broker = names::broker(scene.config(), broker);
        status.push(theme.dim(format!("coordinator {broker}")));
    }
    status
}
