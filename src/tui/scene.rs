//! `Scene`: read-only access to the UI model and the session for drawing one dashboard frame, with
//! the queries that panes share, such as metric samples and what a blind rehearsal hides.

mod foresight;
mod on_call;
mod planned;
mod steady;
mod subjects;

pub(crate) use subjects::{COMPARED_TOPICS_MAX, FLEET_MIN};

use std::borrow::Cow;
use std::fmt;

use crate::command::screen::Branch;
use crate::command::screen::pane::Pane;
use crate::insight::measurement::history::History;
use crate::insight::observation::metrics::{Metric, PartitionMetric};
use crate::insight::observation::names;
use crate::insight::verdict::expect::expectation::Bound;
use crate::kafka::settings::JavaProducerSettings;
use crate::session::Session;
use crate::sim::config::Config;
use crate::sim::fact::Fact;
use crate::sim::ids::{PartitionIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{PartitionView, ProducerView, QueueView};
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::layout::{Slot, overview};
use crate::tui::state::demo::Demo;
use crate::tui::state::listing::SortKey;
use crate::tui::state::model::Model;
use crate::tui::state::panes::Detail;
use crate::tui::state::seek::{self, Told};
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::theme::Theme;
use crate::tui::widget::time_axis::Mark;

/// The maximum number of partitions whose rates are sampled for panes.
const PARTITIONS_SAMPLED_MAX: usize = 128;
/// Beyond this many producers, tables read the last sample.
const PRODUCERS_LIVE_MAX: usize = 32;
/// The shortest time axis, in seconds.
const FIRST_AXIS_SECONDS: u64 = 60;

/// The UI model and the session, borrowed for drawing one frame.
pub struct Scene<'a> {
    /// The state of the screen.
    pub model: &'a Model,
    /// The run.
    pub session: &'a Session,
    /// Marks on time axes.
    pub(crate) marks: Vec<Mark>,
    /// The branch that this scene shows, if the run is forked.
    pub(crate) branch: Option<Branch>,
    /// The other branch of a fork, or the run before a change. Scales are shared with it.
    beside: Option<&'a Session>,
    /// Whether this is the scene of the run beside the dashboard's own.
    is_other: bool,
    /// Index of the producer that both branches show; on call, its row of the board.
    producer: usize,
    shared: steady::Shared,
}

/// Omits the run, or the vtables of `dyn Panel` would compile `Debug` for the whole engine.
impl fmt::Debug for Scene<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Scene")
            .field("branch", &self.branch)
            .field("producer", &self.producer)
            .finish_non_exhaustive()
    }
}

/// Requests the extra time series that panes show. Sampling does not affect the run. Beyond the
/// session's series limit, panes show a dash.
pub(crate) fn ask_for_series(session: &mut Session) {
    session.record_lanes();
    let partitions = session.simulation().partitions();
    let names: Vec<_> = partitions
        .take(PARTITIONS_SAMPLED_MAX)
        .map(PartitionIndex::name)
        .collect();
    for name in names {
        let metric = Metric::partition(name, PartitionMetric::BytesInRate);
        if session.track(metric).is_err() {
            return;
        }
    }
}

impl<'a> Scene<'a> {
    /// The scene at the session's current time.
    pub fn new(model: &'a Model, session: &'a Session) -> Self {
        // Marks would reveal the faults that the user has to find.
        let visibility = if model.is_secret(session) {
            Told::Typed
        } else {
            Told::All
        };
        Self {
            model,
            session,
            marks: seek::marks(session, visibility),
            branch: model.fork,
            beside: None,
            is_other: false,
            shared: steady::Shared::default(),
            producer: if model.panes.is_pinned() {
                model.panes.producer
            } else {
                session.producer_under_pressure()
            },
        }
    }

    /// Adds the other branch, or the run before a what-if.
    #[must_use]
    pub fn beside(self, beside: Option<&'a Session>) -> Self {
        Self {
            beside: beside.or(self.session.before()),
            ..self
        }
    }

    /// The scene of the other branch.
    pub(crate) fn other(&self) -> Option<Self> {
        let beside = self.beside?;
        Some(Self {
            branch: self.branch.map(Branch::other),
            beside: Some(self.session),
            is_other: !self.is_other,
            producer: self.producer,
            ..Self::new(self.model, beside)
        })
    }

    /// The run before a what-if.
    pub(crate) fn previous(&self) -> Option<&'a Session> {
        self.beside.filter(|_| self.model.what_if.is_some())
    }

    /// The run before a what-if and the what-if, or else the branches A and B.
    pub(crate) fn compared(&self) -> Option<[&'a Session; 2]> {
        match self.branch {
            Some(Branch::A) => Some([self.session, self.beside?]),
            Some(Branch::B) => Some([self.beside?, self.session]),
            None => Some([self.previous()?, self.session]),
        }
    }

    /// The pane that shows in a slot.
    pub(crate) fn shown(&self, slot: &Slot) -> Pane {
        // On call, a slot returns to the alerts or the logs when it loses the focus.
        if self.model.is_on_call() && !slot.panes.contains(&self.model.panes.focus) {
            return slot.panes[0];
        }
        overview::shown(slot.panes, self.model.panes.focus, self.model.panes.shared)
    }

    /// Whether lanes are paired with those of another run, now or later in a demo.
    pub(crate) fn is_comparison(&self) -> bool {
        self.beside.is_some() || self.demo().is_some_and(Demo::has_change)
    }

    /// Whether the viewer can press keys, unlike that of a demo or a picture.
    pub(crate) const fn has_keys(&self) -> bool {
        self.model.demo.is_none() && self.model.picture.is_none()
    }

    pub(crate) fn demo(&self) -> Option<&'a Demo> {
        self.model.demo.as_ref()
    }

    /// The run that shows the state before this one's change, if it is drawn.
    pub(crate) fn before(&self) -> Option<&'a Session> {
        let own = if self.is_other {
            self.beside?
        } else {
            self.session
        };
        let is_replaced = self.model.fork.is_some() || self.model.what_if.is_some();
        own.before().filter(|_| !is_replaced)
    }

    /// `before` or `after`, or the name of the branch.
    pub(crate) fn run_name(&self) -> &'static str {
        match self.branch {
            Some(branch) => branch.name(),
            None if self.is_other => "before",
            None => "after",
        }
    }

    /// The recorded history; `None` for a session that no dashboard has been given.
    pub(crate) fn history(&self) -> Option<&'a History> {
        self.session.insight().lanes.as_deref()
    }

    /// The panes of the preset or of the scenario; `None` in the overview.
    pub(crate) fn rows(&self) -> Option<&'a [Vec<Pane>]> {
        let settings = &self.model.settings;
        let rows = settings.layouts.rows(settings.preset);
        rows.or_else(|| self.model.scenario_rows())
    }

    /// Whether the layout is the overview, and not a preset's, a scenario's or an expanded pane.
    pub(crate) fn is_default_layout(&self) -> bool {
        self.rows().is_none() && !self.is_expanded()
    }

    /// Whether the shown producer represents real, connected clients.
    pub(crate) fn is_real_producer(&self) -> bool {
        self.session.is_live() && self.producer() == self.session.simulation().external_producer()
    }

    /// Whether the producers only run scripts and no load, so that every call is worth showing.
    pub(crate) fn is_scripted(&self) -> bool {
        let mut producers = self.config().first_producers().iter();
        producers.all(|it| it.loads.is_empty())
    }

    /// Whether the run is so large that tables read the last sample instead of the engine.
    pub(crate) fn is_fleet(&self) -> bool {
        let insight = self.session.insight();
        insight.partitions().len() > PARTITIONS_SAMPLED_MAX
            || insight.producers().len() > PRODUCERS_LIVE_MAX
    }

    /// All partitions, ordered by topic.
    pub(crate) fn partitions(&self) -> Cow<'a, [PartitionView]> {
        if self.is_fleet() {
            self.session.insight().partitions().into()
        } else {
            self.session.simulation().partition_views().into()
        }
    }

    /// Whether consumer groups replace the transaction markers.
    pub(crate) fn shows_consumers(&self) -> bool {
        let config = self.config();
        !config.groups.is_empty() && !config.is_transactional()
    }

    /// Whether the incident's cause is hidden: in a blind or on-call rehearsal, until its verdict.
    pub(crate) fn is_secret(&self) -> bool {
        self.model.is_secret(self.session)
    }

    /// Whether a blind rehearsal hides this fact: one that no real operator could observe, such as
    /// a link change or a timeline command. Operator mode hides all but the problems of rules.
    pub(crate) fn hides(&self, at: SimTime, fact: &Fact) -> bool {
        match fact {
            Fact::RuleProblem(..) => return false,
            _ if fact.is_aside() && self.model.is_on_call() => return true,
            _ => {}
        }
        self.is_secret()
            && match fact {
                _ if self.model.is_on_call() => true,
                Fact::Symptom(symptom) if symptom.kind.is_logged() => false,
                Fact::AlertFiring(..) | Fact::AlertResolved(_) => false,
                _ if fact.is_aside() => !self.session.has_typed_at(at),
                Fact::LinkChanged { .. } => true,
                Fact::CommandApplied(command) | Fact::CommandRefused { command, .. } => {
                    let mut typed = self.session.journal().iter();
                    !typed.any(|it| it.at == at && it.operation.command() == Some(command))
                }
                _ => false,
            }
    }

    /// The filter of a pane, where it has one.
    pub fn filter(&self, pane: Pane) -> Option<&'a LineEdit> {
        let filter = &self.model.panes.filter;
        (self.model.panes.filtered == pane && !filter.is_empty()).then_some(filter)
    }

    /// Whether a row passes the pane's filter. `text_of` gives its text, and is called only if
    /// needed.
    pub fn shows(&self, pane: Pane, text_of: impl FnOnce() -> String) -> bool {
        self.filter(pane)
            .is_none_or(|filter| filter.is_found_in(&text_of()))
    }

    /// The indexes of the rows that pass the pane's filter, in its sort order.
    pub(crate) fn arranged<Row>(
        &self,
        pane: Pane,
        rows: &[Row],
        keys: &[SortKey<Row>],
        text_of: impl Fn(&Row) -> String,
    ) -> Vec<usize> {
        let mut indices = self.model.panes[pane].order.places(rows, keys);
        indices.retain(|&index| self.shows(pane, || text_of(&rows[index])));
        indices
    }

    /// The thresholds at which alerts on this metric fire.
    pub(crate) fn thresholds(&self, of: Metric) -> Vec<f64> {
        let alerts = self.session.playbook().alerts.iter();
        let limits = alerts.flat_map(|alert| match alert.check.metric() {
            Some((metric, bound, None)) if metric == of => match bound {
                Bound::Below(limit) | Bound::Above(limit) | Bound::Equals(limit) => vec![limit],
                Bound::Between(low, high) => vec![low, high],
            },
            _ => Vec::new(),
        });
        limits.collect()
    }

    /// The colours and glyphs to draw with.
    pub fn theme(&self) -> &'a Theme {
        &self.model.theme
    }

    /// The simulation's configuration.
    pub fn config(&self) -> &'a Config {
        self.session.simulation().config()
    }

    /// The current simulated time.
    pub fn now(&self) -> SimTime {
        self.session.now()
    }

    /// The time range that all lanes show.
    pub fn window(&self) -> TimeWindow {
        match self.demo() {
            Some(demo) => demo.window,
            None => self.model.panes.zoom.window(self.latest(), self.axis_end()),
        }
    }

    /// The current time, or during a what-if's replay the time that it is catching up to.
    fn latest(&self) -> SimTime {
        self.previous()
            .map_or(self.now(), |it| it.now().max(self.now()))
    }

    /// The end of the whole time axis. It reaches past the first fault, and doubles whenever it is
    /// used up. A rest of the run that is shorter than half of it is included at once.
    pub(crate) fn axis_end(&self) -> SimTime {
        let end = self.session.end();
        if let Some(after) = self.before().and(self.beside).filter(|_| self.is_other) {
            return after.end();
        }
        if self.before().is_some() {
            return end;
        }

        let planned = self
            .changes()
            .iter()
            .filter(|it| !self.session.has_typed_at(it.from));
        let first = planned.map(|it| it.from.as_millis()).find(|&it| it > 0);
        let millis = self.latest().as_millis().max(first.unwrap_or(0) * 5 / 4);
        let axes = millis.div_ceil(1_000 * FIRST_AXIS_SECONDS);
        let seconds = FIRST_AXIS_SECONDS * axes.next_power_of_two();
        if end <= SimTime::from_seconds(seconds * 3 / 2) {
            end
        } else {
            SimTime::from_seconds(seconds)
        }
    }

    /// Whether a pane has the whole screen.
    pub fn is_expanded(&self) -> bool {
        self.model.panes.detail == Detail::Expanded
    }

    /// The producer that the per-producer panes show; `None` if the run has none.
    pub fn producer(&self) -> Option<ProducerIndex> {
        let last = self.config().producers.len().checked_sub(1)?;
        Some(ProducerIndex(self.producer_index().min(last) as u16))
    }

    /// A producer's state now.
    pub fn view(&self, producer: ProducerIndex) -> ProducerView {
        self.session.simulation().producer(producer)
    }

    /// Whether titles say that the producer is pinned. The viewer of a demo cannot change that.
    pub(crate) fn shows_pin(&self) -> bool {
        self.model.panes.is_pinned() && self.has_keys()
    }

    /// A producer's name, with its position if there are several: `orders (2 of 5)`.
    pub(crate) fn producer_words(&self, producer: ProducerIndex) -> String {
        let name = names::producer(self.config(), producer);
        match self.config().producers.len() {
            1 => name.to_owned(),
            count if self.shows_pin() => {
                format!("{name} ({} of {count}) pinned", producer.index() + 1)
            }
            count => format!("{name} ({} of {count})", producer.index() + 1),
        }
    }

    /// The client settings of a producer with a Java client.
    pub fn settings(&self, producer: ProducerIndex) -> Option<&'a JavaProducerSettings> {
        self.config()
            .producers
            .get(producer.index())
            .and_then(|producer| producer.client.java())
    }

    /// Whether the shown producer uses librdkafka, even while its process is down.
    pub(crate) fn is_rdkafka(&self) -> bool {
        self.producer()
            .is_some_and(|it| self.settings(it).is_none())
    }

    /// The queue of the producer that the scene shows, if librdkafka is its client.
    pub fn queue(&self) -> Option<QueueView> {
        // Check the client first: building a view walks all batches.
        let producer = self
            .producer()
            .filter(|one| self.settings(*one).is_none())?;
        self.view(producer).queue
    }

    /// A metric's mean over the last `span`, if it is sampled and had a value.
    pub(crate) fn recent(&self, metric: Metric, span: SimSpan) -> Option<f64> {
        let series = self.session.insight().series(metric)?;
        let span = span.max(series.bucket_span());
        let to = self.now() + SimSpan::from_nanos(1);
        series.columns(to - span, to, 1).first()?.mean()
    }

    /// A metric's highest sample so far, in this run and in the one that it is compared with.
    pub(crate) fn peak(&self, metric: Metric) -> f64 {
        let runs = [self.session].into_iter().chain(self.beside);
        runs.filter_map(|it| Some(it.insight().series(metric)?.total().max))
            .filter(|it| it.is_finite())
            .fold(0.0, f64::max)
    }

    /// A metric's latest sample, if it is sampled and had a value.
    pub fn last(&self, metric: Metric) -> Option<f64> {
        let series = self.session.insight().series(metric)?;
        // Not `Series::last`, which walks through all buckets.
        let bucket = series.buckets().next_back()?;
        (!bucket.is_empty()).then_some(bucket.last)
    }
}
