//! Root-cause analysis of infrastructure conditions, such as failed authentication, saturated
//! threads or a full disk or heap, and of brokers that halted because of them.

use super::actions::attribute_to;
use super::{Cause, Context, Effect, Link};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::condition::Observed;
use crate::sim::command::property::{CALLBACK_TIME, RECORDS_PER_CLIENT};
use crate::sim::command::{BrokerFault, Command};
use crate::sim::fact::symptom::{Seen, SymptomKind};
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::SimTime;

impl<'a> Context<'a> {
    pub(super) fn conditions(self, subject: Subject) -> Vec<Effect> {
        let conditions = WarningKind::conditions(subject, self.simulation);
        conditions
            .map(|condition| Effect::Condition(condition, subject))
            .collect()
    }

    pub(super) fn producer_condition(self, producer: ProducerIndex) -> Option<Cause> {
        self.first_condition(Subject::Producer(producer))
    }

    pub(super) fn broker_condition(self, broker: BrokerIndex) -> Option<Cause> {
        self.first_condition(Subject::Broker(broker))
    }

    /// The first condition about a subject that can delay it, as a cause.
    fn first_condition(self, subject: Subject) -> Option<Cause> {
        // These hold nothing up by themselves.
        let harmless = [
            WarningKind::ClientChurn,
            WarningKind::LateRequests,
            WarningKind::DiskFilling,
        ];
        let condition =
            WarningKind::conditions(subject, self.simulation).find(|it| !harmless.contains(it))?;
        Some(Cause::Effect(Effect::Condition(condition, subject)))
    }

    pub(super) fn condition(self, condition: WarningKind, subject: Subject) -> (Link, Cause) {
        let definition = condition.definition();
        let (link, seen) = match condition.observe(subject, self.simulation) {
            Some(Observed { at, message, seen }) => {
                let link = Link::new(at, message.text.clone());
                (link.briefly(message.brief().to_owned()), seen)
            }
            None => (Link::now(definition.summary.to_owned()), None),
        };
        let cause = match (condition, subject) {
            (WarningKind::DiskFull | WarningKind::DiskFilling, Subject::Broker(broker)) => {
                self.filled_disk(broker)
            }
            (WarningKind::HeapPressure, Subject::Broker(broker)) => self
                .churning_producer()
                .or_else(|| self.shrunk_heap(broker))
                .or_else(|| self.crowded_heap(broker)),
            (WarningKind::HandlersSaturated, Subject::Broker(broker)) => self
                .slow_requests_command(broker)
                .or_else(|| attribute_to(self.disk_rate_change(broker))),
            (WarningKind::BrokerBandwidthBound, Subject::Broker(it)) => self.network_load(it),
            (WarningKind::SlowCallbacks, Subject::Producer(producer)) => {
                self.deployed(producer, CALLBACK_TIME)
            }
            (WarningKind::ClientChurn, Subject::Producer(producer)) => {
                self.deployed(producer, RECORDS_PER_CLIENT)
            }
            _ => seen.map_or(Cause::Unknown, |it| self.symptom_cause(&it)),
        };
        let general = || Cause::remark(Link::now(definition.cause.to_owned()));
        (link, cause.or_else(general))
    }

    /// Why a broker's own process ended or is slow to start, if that came after `command`.
    pub(super) fn broker_failure(
        self,
        broker: BrokerIndex,
        command: Option<SimTime>,
    ) -> Option<Cause> {
        let kinds = [
            SymptomKind::LogDirectoryFailed,
            SymptomKind::OutOfMemory,
            SymptomKind::LogRecovery,
        ];
        let last = self
            .last_symptom(broker, &kinds)
            .filter(|it| Some(it.last) > command)?;
        let is_heap_full = || {
            self.simulation
                .heap_share(broker)
                .is_some_and(|it| it >= 1.0)
        };
        let condition = match last.symptom.kind {
            SymptomKind::LogDirectoryFailed => Some(WarningKind::DiskFull),
            _ => is_heap_full().then_some(WarningKind::HeapPressure),
        };
        let subject = Subject::Broker(broker);
        let holding = condition.filter(|it| it.observe(subject, self.simulation).is_some());
        Some(match holding {
            Some(condition) => Cause::Effect(Effect::Condition(condition, subject)),
            None => Cause::Effect(Effect::Halted(broker, last.symptom.kind)),
        })
    }

    fn last_symptom(self, broker: BrokerIndex, kinds: &[SymptomKind]) -> Option<&'a Seen> {
        let seen = kinds
            .iter()
            .flat_map(|&kind| self.simulation.symptoms(kind, None));
        seen.filter(|it| it.symptom.broker == broker)
            .max_by_key(|it| it.last)
    }

    /// Explains a broker failure whose condition may be over.
    pub(super) fn halted(self, broker: BrokerIndex, kind: SymptomKind) -> (Link, Cause) {
        let Some(seen) = self.last_symptom(broker, &[kind]) else {
            return (Link::now(kind.definition().1.to_owned()), Cause::Unknown);
        };
        let change = self.last_change(|it| {
            let is_cause = match (kind, &it.step) {
                (
                    SymptomKind::LogDirectoryFailed,
                    Command::ResizeDisk(other, _) | Command::Broker(other, BrokerFault::DiskFull),
                )
                | (SymptomKind::OutOfMemory, Command::ResizeHeap(other, _)) => *other == broker,
                (SymptomKind::LogRecovery, _) => it.takes_down(broker),
                _ => false,
            };
            (is_cause && it.at <= seen.last).then_some(true)
        });
        let crashes = [SymptomKind::LogDirectoryFailed, SymptomKind::OutOfMemory];
        let crash = self.last_symptom(broker, &crashes).filter(|it| {
            kind == SymptomKind::LogRecovery && Some(it.last) > change.map(|it| it.applied.at)
        });
        let setting = || {
            let condition = match kind {
                SymptomKind::LogDirectoryFailed => WarningKind::DiskFull,
                SymptomKind::OutOfMemory => WarningKind::HeapPressure,
                _ => return Cause::Unknown,
            };
            let churn = match condition {
                WarningKind::HeapPressure => self.churning_producer(),
                _ => Cause::Unknown,
            };
            churn.or_else(|| Cause::remark(Link::now(condition.definition().cause.to_owned())))
        };
        let cause = crash.map_or_else(
            || attribute_to(change).or_else(setting),
            |it| Cause::Effect(Effect::Halted(broker, it.symptom.kind)),
        );
        (
            Link::since(seen.last, seen.symptom.message(self.config()).text),
            cause,
        )
    }

    fn crowded_heap(self, broker: BrokerIndex) -> Cause {
        const CROWDED: f64 = 0.85;
        let heap = self.simulation.config().broker_host(broker).heap;
        match heap.size {
            Some(size) if CROWDED * size as f64 <= heap.used as f64 => Cause::Root(Link::now(
                "the broker's heap is nearly full of other data (heap-used)".to_owned(),
            )),
            _ => Cause::Unknown,
        }
    }

    fn churning_producer(self) -> Cause {
        let producers = self.config().producer_indices();
        let mut subjects = producers.map(Subject::Producer);
        let churning = subjects.find(|&it| {
            WarningKind::ClientChurn
                .observe(it, self.simulation)
                .is_some()
        });
        churning.map_or(Cause::Unknown, |it| {
            Cause::Effect(Effect::Condition(WarningKind::ClientChurn, it))
        })
    }
}
