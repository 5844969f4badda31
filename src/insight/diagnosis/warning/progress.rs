//! The `no-progress` warning: a producer has records to deliver, but delivers none for seconds.

use super::{Checked, Checkup, bottleneck};
use crate::insight::observation::events::message::sentence;
use crate::insight::observation::message::Message;
use crate::kafka::settings::Acks;
use crate::sim::Simulation;
use crate::sim::config::{AtEnd, Call, ProducerConfig};
use crate::sim::fact::{BlockedOn, Stamped};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{ProcessState, ProducerView, ThreadState};
use crate::text::number;

/// Longer than a healthy start or leader change takes.
const STALL: SimSpan = SimSpan::from_seconds(5);

/// A reason for no progress that the producer's own view does not show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Blocker {
    /// The consumer of its `source` load gets no records, although some are unread.
    Source,
    /// Its latest transactions all failed, so acknowledgements are no progress.
    Aborts,
    /// With `acks=0`, it counts records as delivered that no broker appends.
    Unstored,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Progress {
    pub(super) last_ack: Option<SimTime>,
    pub(super) last_append: Option<SimTime>,
    /// The latest exception that the application got.
    pub(super) last_error: Option<Stamped>,
    /// Whether the application had nothing left to send when its process was last alive.
    is_idle: bool,
    blocker: Option<Blocker>,
    /// The first of the consecutive checks at which it was waiting.
    waiting_since: Option<SimTime>,
}

impl Progress {
    /// Called once per second; `previous` is the time of the call before.
    pub(super) fn note(
        &mut self,
        view: &ProducerView,
        blocker: Option<Blocker>,
        previous: SimTime,
        simulation: &Simulation,
    ) {
        let config = &simulation.config().producers[view.index.index()];
        let client = simulation.client_settings(view.index);
        let is_unstored = self.last_append < self.last_ack
            && self.last_append <= Some(previous)
            && client.acks() == Some(Acks::None);
        self.blocker = blocker.or(is_unstored.then_some(Blocker::Unstored));
        self.is_idle = match view.state {
            ProcessState::NotStarted => false,
            ProcessState::Exited => self.is_idle || is_exit_due(config, view, simulation.now()),
            _ => {
                view.threads.iter().all(|it| it.state == ThreadState::Done)
                    || (view.rate_asked == 0.0 && config.script.is_empty())
            }
        };
        let has_progressed = Some(previous) < self.last_ack
            && !matches!(self.blocker, Some(Blocker::Aborts | Blocker::Unstored));
        let is_waiting = !has_progressed && self.is_waiting(view, simulation);
        self.waiting_since = is_waiting.then(|| self.waiting_since.unwrap_or(simulation.now()));
    }

    /// The time without progress, if it is long enough for a warning.
    pub(super) fn stall(&self, now: SimTime) -> Option<SimSpan> {
        Some(now.since(self.waiting_since?)).filter(|it| STALL <= *it)
    }

    fn is_waiting(&self, view: &ProducerView, simulation: &Simulation) -> bool {
        let is_down = matches!(view.state, ProcessState::Paused | ProcessState::Exited);
        let has_failed = self.error().is_some();
        let is_blocked = is_down || has_failed || self.blocker.is_some();
        let linger = simulation.client_settings(view.index).linger();
        (is_blocked && !self.is_idle)
            || (has_failed && self.last_ack.is_none())
            || view.oldest_age().is_some_and(|age| linger < age)
            || blocked_on(view).is_some()
            || simulation.restart(view.index).is_some()
    }

    /// The latest exception, unless the producer has made progress since.
    fn error(&self) -> Option<&Stamped> {
        let is_aborting = self.blocker == Some(Blocker::Aborts);
        let error = self.last_error.as_ref();
        error.filter(|it| is_aborting || self.last_ack <= Some(it.at))
    }
}

/// A wait for acknowledgements or reports does not count: it may be for `linger.ms`, or a poll.
fn blocked_on(view: &ProducerView) -> Option<BlockedOn> {
    let (on, _) = view.longest_wait()?;
    (!matches!(on, BlockedOn::Acks | BlockedOn::Reports)).then_some(on)
}

/// Whether a load or the script has reached the point at which it ends the process.
pub(super) fn is_exit_due(config: &ProducerConfig, view: &ProducerView, now: SimTime) -> bool {
    let records = view.totals.records_sent + view.totals.records_refused;
    let mut exiting = config.loads.iter().filter(|it| it.at_end == AtEnd::Exit);
    let mut due = config.script.iter().take_while(|step| step.at <= now);
    exiting.any(|load| load.records_max.is_some_and(|it| it <= records))
        || due.any(|step| step.call == Call::Exit)
}

pub(super) fn no_progress(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, evidence, name) = checkup.producer(producer)?;
    let stall = evidence.progress.stall(checkup.now())?;
    // That case has its own warning.
    if checkup.simulation.has_exited_on_failure(producer) {
        return None;
    }
    let restart = match checkup.simulation.restart(producer) {
        Some(_) => ", and cannot restart before its client has closed",
        None => "",
    };
    let headline = format!(
        "producer `{name}` has made no progress for {}{restart}",
        number::seconds(stall.as_seconds())
    );
    let detail = format!(": {}", reason(view, &evidence.progress, checkup.simulation));
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

fn reason(view: &ProducerView, progress: &Progress, simulation: &Simulation) -> String {
    let error = progress.error().map(|it| {
        let text = sentence(&it.fact, simulation.config());
        format!("its last error was {}", text.trim_end_matches('.'))
    });
    let in_transaction = matches!(blocked_on(view), Some(BlockedOn::Transaction(_)));
    let cause = match (view.state, error) {
        (ProcessState::Paused, _) => Some("its process is paused".to_owned()),
        (ProcessState::Exited, None) => Some("its process has exited".to_owned()),
        (ProcessState::Exited, Some(error)) => Some(format!("its process has exited; {error}")),
        (_, Some(error)) if progress.blocker == Some(Blocker::Aborts) => {
            Some(format!("its transactions keep aborting; {error}"))
        }
        (_, error) => bottleneck::of(view.index, simulation)
            .or_else(|| in_transaction.then(|| "it waits for its transaction coordinator".into()))
            .or(error),
    };
    cause.unwrap_or_else(|| match progress.blocker {
        Some(Blocker::Source) => "the consumer of its source gets no records".to_owned(),
        Some(Blocker::Unstored) => "no broker appends what it sends with acks=0".to_owned(),
        _ => "its requests get no response".to_owned(),
    })
}
