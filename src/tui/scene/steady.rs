//! The rules that keep a frame quiet: rows keep their order while the run plays, and a sentence
//! appears once.

use std::cmp::Reverse;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

use ratatui::layout::Rect;

use super::Scene;
use crate::command::screen::pane::Pane;
use crate::compact::{Sort, SortedMap};
use crate::insight::diagnosis::statement::Statement;
use crate::insight::measurement::history::Changing;
use crate::insight::measurement::pipeline::Backlogs;
use crate::session::faults::changes::Change;
use crate::sim::time::SimSpan;
use crate::tui::state::listing::Order;
use crate::tui::state::pace::Motion;
use crate::tui::state::steady::{Held, Part, State};

/// What the panes of one frame share.
#[derive(Default)]
pub(super) struct Shared {
    backlogs: OnceLock<Backlogs>,
    changes: OnceLock<Vec<Change>>,
    pub(super) changing: OnceLock<Option<Changing>>,
    shows_events: OnceLock<bool>,
    summary: OnceLock<Rect>,
    speakers: Mutex<SortedMap<Statement, Pane>>,
}

impl Scene<'_> {
    /// Calls `update` with the memory of a part, which is empty unless the run is playing.
    pub(crate) fn remembering<M: Default + Send + 'static, R>(
        &self,
        part: Part,
        update: impl FnOnce(&mut M, Duration) -> R,
    ) -> R {
        let steady = &self.model.panes.steady;
        if self.model.playback.pace.motion == Motion::Running && steady.has_played_to(self.now()) {
            steady.with(part, self.branch, update)
        } else {
            update(&mut M::default(), Duration::ZERO)
        }
    }

    /// A costly value that follows the samples. A playing run reads it once for each, and at least
    /// four times in a simulated second.
    pub(crate) fn per_sample<V: Clone + Send + 'static>(
        &self,
        part: Part,
        read: impl FnOnce() -> V,
    ) -> V {
        let sample = self.now().as_nanos()
            / self
                .config()
                .sample
                .min(SimSpan::from_millis(250))
                .as_nanos();
        let known = self.remembering(part, |last: &mut Option<(u64, V)>, _| last.clone());
        if let Some((_, value)) = known.filter(|(number, _)| *number == sample) {
            return value;
        }
        let value = read();
        self.remembering(part, |last, _| *last = Some((sample, value.clone())));
        value
    }

    /// The value of `state`, or of an earlier one that is still to be read.
    pub(crate) fn hold<K, V>(&self, part: Part, state: State<K, V>) -> V
    where
        K: PartialEq + Send + 'static,
        V: Clone + Send + 'static,
    {
        self.remembering(part, |held, clock| Held::show(held, state, clock))
    }

    /// A value that changes only once it has settled.
    pub(crate) fn settled<V: Clone + PartialEq + Send + 'static>(&self, part: Part, value: V) -> V {
        let state = State {
            rank: 0,
            kind: value.clone(),
            value,
        };
        self.hold(part, state)
    }

    /// Orders rows by falling severity if they exceed `height` and the user has not sorted them.
    pub(crate) fn worst_first<S: Ord + Clone + Send + 'static>(
        &self,
        pane: Pane,
        order: &mut [usize],
        height: u16,
        severity: impl Fn(usize) -> S,
    ) {
        if order.len() > usize::from(height) && self.model.panes[pane].order == Order::default() {
            let rows = order.iter().max().map_or(0, |last| last + 1);
            let severities = self.per_sample(Part::Severities(pane, rows), || {
                (0..rows).map(severity).collect::<Vec<_>>()
            });
            let severities = self.settled(Part::Order(pane, rows), severities);
            order.stable_sort_by_key(|&index| Reverse(&severities[index]));
        }
    }

    pub(crate) fn backlogs(&self) -> &Backlogs {
        let session = self.session;
        let read = || Backlogs::of(session.insight().producers(), session.simulation());
        self.shared.backlogs.get_or_init(read)
    }

    /// The faults and commands on the time axis. A blind rehearsal has only the user's own.
    pub(crate) fn changes(&self) -> &[Change] {
        self.shared.changes.get_or_init(|| {
            if self.is_secret() {
                self.session.typed_changes()
            } else if let Some(timeline) = &self.model.picture {
                timeline.marked(self.session.all_changes())
            } else {
                let mut changes = self.session.all_changes();
                for change in changes.iter_mut().filter(|it| !it.is_fault) {
                    change.is_action = self
                        .demo()
                        .is_some_and(|it| it.actions.contains(&change.from));
                }
                changes
            }
        })
    }

    /// Notes whether the layout has a pane that lists errors.
    pub(in crate::tui) fn set_shows_events(&self, shows: bool) {
        self.shared.shows_events.get_or_init(|| shows);
    }

    pub(crate) fn shows_events(&self) -> bool {
        self.shared.shows_events.get() == Some(&true)
    }

    pub(in crate::tui) fn set_summary(&self, outline: Rect) {
        self.shared.summary.get_or_init(|| outline);
    }

    /// The outline of the summary in this frame's layout; empty if it has none.
    pub(crate) fn summary(&self) -> Rect {
        self.shared.summary.get().copied().unwrap_or_default()
    }

    /// Whether no other pane has made this statement. If so, it belongs to `pane`. Nothing is left
    /// out while the user selects rows.
    pub(crate) fn is_first_to_say(&self, pane: Pane, statement: Option<Statement>) -> bool {
        if self.is_expanded() || self.model.panes.selected.is_some() {
            return true;
        }
        let mut speakers = self
            .shared
            .speakers
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        statement.is_none_or(|it| *speakers.entry(it).or_insert(pane) == pane)
    }
}
