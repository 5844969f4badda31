//! The figure that a plain limit reads for one service or group, and whether the run proves it.

use super::selection::Selection;
use crate::insight::measurement::accounts::{Delivery, ProducerAccount};
use crate::insight::measurement::ending::Ending;
use crate::insight::measurement::trend::Trend;
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::latency::unmeasured::Missing;
use crate::insight::observation::metrics::latency::windowed::Period;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::observation::subject;
use crate::insight::verdict::expect::judge::breach::{Breach, Concern};
use crate::insight::verdict::expect::judge::proof::latency::Counts;
use crate::insight::verdict::expect::judge::proof::{Proof, unsettled_text};
use crate::insight::verdict::expect::judge::{Outcome, Records};
use crate::insight::verdict::expect::limit::{Limit, LimitKind};
use crate::kafka::histogram::Union;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::text::strings::escaped;

pub(super) struct Figure {
    /// In the limit's unit.
    pub(super) value: f64,
    /// A clause with the subject and the value.
    pub(super) text: String,
    /// Why the verdict could differ from what the value says, and what to do.
    pub(super) doubt: Option<String>,
    pub(super) recovery: Recovery,
    pub(super) breach: Breach,
}

/// What can bring a value back within its limit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Recovery {
    Nothing,
    /// Enough healthy traffic.
    Dilution,
    /// The delivery of the records that still wait.
    Delivery,
}

impl Figure {
    pub(super) fn outcome(&self, limit: &Limit) -> Outcome {
        match self.doubt {
            Some(_) => Outcome::Inconclusive,
            None => Outcome::of(limit.allows(self.value)),
        }
    }
}

/// What is known only at the end of a run.
#[derive(Clone, Copy)]
pub(in crate::insight::verdict::expect::judge) struct End<'a> {
    pub(crate) proof: &'a Proof<'a>,
    pub(crate) ending: &'a Ending,
}

pub(super) struct Service<'a> {
    pub(super) name: &'a str,
    pub(super) instances: Vec<(ProducerIndex, &'a Selection)>,
    pub(super) limit: &'a Limit,
    pub(super) records: Records<'a>,
}

impl Service<'_> {
    /// `None` if it had no record in the window.
    pub(super) fn figure(&self, end: Option<End<'_>>) -> Option<Figure> {
        match self.limit.kind {
            LimitKind::MinDelivered => self.delivered(end),
            LimitKind::MaxP99 => self.p99(end),
            LimitKind::MaxBlocked => self.blocked(end),
            LimitKind::MaxLag => None,
        }
    }

    fn producers(&self) -> Vec<ProducerIndex> {
        self.instances.iter().map(|&(it, _)| it).collect()
    }

    fn sum(&self, count: impl Fn(&Selection) -> u64) -> u64 {
        self.instances.iter().map(|(_, it)| count(it)).sum()
    }

    fn quoted(&self) -> String {
        format!("`{}`", escaped(self.name))
    }

    fn breach(&self, concern: Concern) -> Breach {
        let producers = self.producers().into_iter();
        Breach {
            concern,
            subjects: producers.map(Subject::Producer).collect(),
        }
    }

    fn blocked(&self, end: Option<End<'_>>) -> Option<Figure> {
        let instances = self.instances.iter();
        let value: f64 = instances.map(|(_, it)| it.blocked_seconds()).sum();
        let due = self.sum(|it| it.counts.measured + it.missed().never_sent);
        if value == 0.0 && due == 0 {
            return None;
        }

        let name = self.quoted();
        let text = match value {
            0.0 => format!("send() of {name} never blocked"),
            _ => format!("send() of {name} blocked for {}", span(value)),
        };
        let now = self.records.simulation.now();
        let is_open = self.limit.allows(value) && now < self.limit.to;
        let doubt = end.filter(|it| is_open && it.proof.stays_blocked(&self.producers()));
        let wait = SimSpan::from_nanos((self.limit.value * 1e9) as u64);
        Some(Figure {
            value,
            text,
            doubt: doubt.map(|_| unsettled_text("a blocked send() call", Some(now + wait))),
            recovery: Recovery::Nothing,
            breach: self.breach(Concern::Other),
        })
    }

    fn p99(&self, end: Option<End<'_>>) -> Option<Figure> {
        let simulation = self.records.simulation;
        let latencies = self.records.accounts.latencies;
        let selections = || self.instances.iter().map(|(_, it)| it);
        let p99 = if self.limit.is_of_whole_run() {
            let all = latencies.read(simulation, self.producers(), Period::Run);
            all.quantile(0.99)
        } else {
            let micros = Union::of(selections().map(|it| &it.latencies)).quantile(0.99);
            let max = selections().map(|it| it.latency_max).max();
            micros.map(SimSpan::from_micros).min(max)
        };
        let missing = Missing {
            undelivered: self.sum(|it| it.counts.missing.undelivered),
            sent_late: self.sum(|it| it.counts.missing.sent_late),
            unsent: self.sum(Selection::held_up),
            stalled: 0,
        };
        if p99.is_none() && missing.unsent + missing.sent_late == 0 {
            return None;
        }

        let name = self.quoted();
        let text = match p99 {
            Some(p99) => format!("the p99 of {name} is {}", span(p99.as_seconds())),
            None => format!("{name} sent no record"),
        };
        let p99 = p99.unwrap_or_default();
        let measured = self.sum(|it| it.counts.measured);
        let counts = Counts {
            missing,
            headroom: Counts::headroom(0.99, measured, self.sum(|it| it.counts.slow), missing),
            waiting: self.sum(|it| it.counts.waiting),
        };
        let doubt = |end: End<'_>| match counts.reason(&name) {
            None => end
                .proof
                .of_waiting(counts, &self.producers(), self.limit.latency()),
            reason => reason,
        };
        Some(Figure {
            value: p99.as_seconds(),
            text,
            doubt: end
                .filter(|_| self.limit.allows(p99.as_seconds()))
                .and_then(doubt),
            recovery: Recovery::Dilution,
            breach: self.breach(Concern::Latency(p99)),
        })
    }

    fn delivered(&self, end: Option<End<'_>>) -> Option<Figure> {
        let whole = self.records.accounts.sum(self.producers());
        let (delivery, skipped) = if self.limit.is_of_whole_run() {
            (whole.delivery(), whole.skipped)
        } else {
            let delivery = self.delivery_in_window(whole);
            let missed = self.sum(|it| it.missed().never_sent + it.missed().skipped);
            (delivery, missed.saturating_sub(delivery.never_sent))
        };
        let value = delivery.share()?;

        let name = self.quoted();
        let offered = count(delivery.offered, "record");
        let mut text = match delivery.offered - delivery.delivered {
            0 => format!("{name} delivered all {offered}"),
            missing => format!(
                "{name} delivered {}, and missed {} of {offered}",
                number::share(value),
                number::count(missing)
            ),
        };
        if end.is_some() && skipped > 0 {
            let skipped = number::count(skipped);
            text = format!("{text}; {skipped} more were skipped during its own waits for results");
        }

        let waiting = delivery.unsettled + whole.queued.min(delivery.never_sent);
        let at_best = (delivery.delivered + waiting) as f64 / delivery.offered as f64;
        Some(Figure {
            value,
            text,
            doubt: end.and_then(|it| self.delivery_doubt(delivery, it)),
            recovery: if self.limit.value >= 1.0 && self.sum(|it| it.counts.failed) > 0 {
                Recovery::Nothing
            } else if self.limit.allows(at_best) {
                Recovery::Delivery
            } else {
                Recovery::Dilution
            },
            breach: self.breach(Concern::Undelivered {
                has_unsent: delivery.never_sent > 0,
            }),
        })
    }

    /// No more records count as unsent or pending than in the account of the `whole` run.
    fn delivery_in_window(&self, whole: ProducerAccount) -> Delivery {
        let mut never_sent = self.sum(|it| it.missed().never_sent);
        if self.records.simulation.now() <= self.limit.to {
            never_sent += self.sum(Selection::backlog);
        }
        let never_sent = never_sent.min(whole.never_sent);
        let pending = self.sum(|it| it.counts.pending);
        let unsettled = whole.delivery().unsettled.min(pending);

        let acknowledged = self.sum(|it| it.counts.acknowledged);
        Delivery {
            offered: acknowledged + self.sum(|it| it.counts.failed) + never_sent + unsettled,
            delivered: acknowledged.saturating_sub(self.sum(Selection::gone)),
            never_sent,
            unsettled,
        }
    }

    fn delivery_doubt(&self, delivery: Delivery, end: End<'_>) -> Option<String> {
        let simulation = self.records.simulation;
        let producers = self.producers();
        let allowed = ((1.0 - self.limit.value) * delivery.offered as f64 + 1e-6) as u64;
        let missed = delivery.offered - delivery.delivered;
        let certain = missed.saturating_sub(delivery.unsettled);
        let headroom = allowed.checked_sub(certain)?;

        // A backlog that rises does not settle, however long the run is.
        let is_rising = |&producer: &ProducerIndex| {
            let trend = end.ending.trend(subject::Subject::Producer(producer));
            matches!(trend, Trend::Rising(_))
        };
        if allowed < missed && producers.iter().any(is_rising) {
            return None;
        }

        let whole = self.records.accounts.sum(self.producers());
        let later = (whole.lost + whole.aborted).saturating_sub(self.sum(|it| it.end.gone));
        if headroom < later {
            return Some(format!(
                "{} that were lost or aborted later may belong to the window; omit `to`",
                count(later, "record")
            ));
        }
        if self.limit.to < simulation.now() && self.sum(|it| it.counts.pending) == 0 {
            return None;
        }

        let mut outcomes = vec![RecordOutcome::Unwritten, RecordOutcome::AcknowledgedLoss];
        // The records of an open transaction are not counted, so only a limit of all is in doubt.
        outcomes.extend((headroom == 0).then_some(RecordOutcome::Aborted));
        end.proof
            .unsettled_beyond(headroom, &outcomes, &|it| producers.contains(&it))
    }
}

/// A time with enough digits to compare it with a limit.
fn span(seconds: f64) -> String {
    match seconds {
        ..0.1 => format!("{:.1} ms", seconds * 1e3),
        ..1.0 => format!("{:.0} ms", seconds * 1e3),
        _ => format!("{seconds:.2} s"),
    }
}
