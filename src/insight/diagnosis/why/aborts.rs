//! Root-cause analysis of why a transaction was aborted, and why its producer was fenced.

use super::evidence::Evidence;
use super::{Cause, Context, Explanation, Link, Mechanism};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::observation::names::{self, transactional_id};
use crate::insight::observation::transaction_history::Activity;
use crate::sim::command::{Command, LinkFault, ProducerFault};
use crate::sim::config::Peer;
use crate::sim::fact::Fact;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::time::SimTime;
use crate::sim::view::{Abort, EndedBy};

impl Context<'_> {
    /// Why a producer's records have just been aborted.
    pub(super) fn abort(self, producer: ProducerIndex, evidence: &Evidence) -> Explanation {
        let abort = self.last_abort(producer);
        let since = abort.map_or(SimTime::ZERO, |it| it.at);
        let by_tool = self.caused_by(|it| matches!(it, Command::AbortTransaction(_)));
        let abort = match (abort, by_tool) {
            (_, Cause::Command(applied)) if applied.at >= since => {
                return self.follow(Cause::Command(applied));
            }
            (Some(abort), _) => abort,
            (None, _) => return self.follow(Cause::Unknown),
        };
        let failure = || {
            let failed = evidence.failed.clone().filter(|it| abort.started <= it.1);
            failed
                .map(|it| it.0)
                .or_else(|| evidence.longest_delay(abort.started))
        };
        let is_script = self.config().producers[producer.index()].loads.is_empty();
        let (text, cause) = match abort.by {
            Some(EndedBy::Timeout) => return self.timed_out(producer, abort, evidence),
            Some(EndedBy::NewOwner) => {
                let replaced = self.fault(self.process_change(producer, abort.started));
                let terminated = || self.fault(self.termination(producer, abort.started));
                let cause = self
                    .fencing_producer(producer)
                    .map(|it| it.0)
                    .or(replaced)
                    .or_else(terminated)
                    .or_else(failure)
                    .or_else(|| self.earlier_fault(producer, evidence));
                (
                    "a new InitProducerId request aborted the open transaction",
                    cause,
                )
            }
            // A script aborts at a step of its own, unless a record has failed.
            Some(EndedBy::Owner) | None => (
                "the application aborted the transaction",
                failure()
                    .filter(|_| !is_script || evidence.failed.is_some())
                    .or_else(|| self.fault(self.process_change(producer, abort.started)))
                    .or_else(|| self.rebalance(producer, abort.started))
                    .or_else(|| evidence.last_error.clone()),
            ),
        };
        // Aborting is right for the work of a process that has ended, and on the application's
        // request.
        let is_intended = cause.as_ref().is_none_or(|it| {
            it.mechanisms().all(|it| it == Mechanism::Stopped)
                && matches!(
                    it.command(),
                    Some((
                        _,
                        Command::Deploy(_) | Command::Producer(..) | Command::SetClient { .. }
                    ))
                )
        });
        let command = cause.as_ref().and_then(Explanation::command);
        let is_deploy = matches!(command, Some((_, Command::Deploy(_))));
        let text = match abort.by {
            Some(EndedBy::Owner) if is_intended && is_deploy => {
                "the restart aborted the open transaction, as it would with any settings"
            }
            _ => text,
        };
        let mechanism = if is_intended {
            Mechanism::Intended
        } else {
            Mechanism::Reason
        };
        cause
            .unwrap_or_default()
            .after(mechanism, Link::since(abort.at, text.to_owned()))
    }

    /// Why the epoch of a producer's transactional id was bumped since it initialized.
    pub(super) fn fencing(
        self,
        producer: ProducerIndex,
        evidence: &Evidence,
    ) -> Option<Explanation> {
        let initialized = self.initialized(producer)?;
        let abort = self.last_abort(producer);
        let abort = abort.filter(|it| initialized < it.at && it.by == Some(EndedBy::Timeout));
        match (abort, self.fencing_producer(producer)) {
            (Some(abort), fencer) if fencer.as_ref().is_none_or(|it| abort.at < it.1) => {
                Some(self.timed_out(producer, abort, evidence))
            }
            (_, Some((cause, _))) => Some(cause),
            _ => self.fault(self.termination(producer, initialized)),
        }
    }

    fn timed_out(self, producer: ProducerIndex, abort: Abort, evidence: &Evidence) -> Explanation {
        let text = format!(
            "the coordinator aborted the transaction and fenced its producer, because it was \
             open for longer than transaction.timeout.ms={}",
            abort.timeout_ms
        );
        let brief = format!("transaction.timeout.ms={} is up", abort.timeout_ms);
        let stopped = || self.fault(self.process_change(producer, abort.started));
        let setting = "the application had neither committed nor aborted it".to_owned();
        let setting = Link::since(abort.started, setting)
            .briefly("the application leaves a transaction open".to_owned());
        let crash = Command::Producer(producer, ProducerFault::Crash);
        let change = self.process_change(producer, abort.started);
        let has_crashed = matches!(change, Cause::Command(it) if it.step == crash);
        let mechanism = if has_crashed {
            Mechanism::Intended
        } else {
            Mechanism::of_producer(WarningKind::TransactionTimedOut, producer)
        };
        evidence
            .longest_delay(abort.started)
            .or_else(stopped)
            .or_else(|| self.fault(self.delay_cause(producer)))
            .or_else(|| self.earlier_fault(producer, evidence))
            .unwrap_or_else(|| self.follow(Cause::Root(setting)))
            .after(mechanism, Link::since(abort.at, text).briefly(brief))
    }

    /// The fault behind a rebalance of the group that feeds a producer, if there was one since a
    /// time. Its offsets cannot be committed after that.
    pub(super) fn rebalance(self, producer: ProducerIndex, since: SimTime) -> Option<Explanation> {
        let feeds = |&group: &GroupIndex| {
            self.simulation
                .sources_of(group)
                .any(|it| it.producer == producer)
        };
        let group = self.config().group_indices().find(feeds)?;
        let at =
            self.last(|it| matches!(it, Fact::GroupRebalancing { group: it, .. } if *it == group));
        let text = format!("group `{}` rebalanced", names::group(self.config(), group));
        let link = Link::since(at.filter(|&at| since <= at)?, text);
        Some(
            self.follow(self.member_change(group))
                .after(Mechanism::Reason, link),
        )
    }

    /// Another producer that initialized the same transactional id later, and when.
    fn fencing_producer(self, producer: ProducerIndex) -> Option<(Explanation, SimTime)> {
        let config = self.config();
        let id = transactional_id(config, producer)?;
        let others = config
            .producer_indices()
            .filter(|&it| it != producer && transactional_id(config, it) == Some(id));
        let initialized_at = self.initialized(producer)?;
        let is_starting = |&it: &ProducerIndex| {
            let started = self.last_start(it).filter(|&at| initialized_at < at)?;
            Some((it, self.initialized(it).max(Some(started))?))
        };
        let later = |it| Some((it, self.initialized(it).filter(|&at| initialized_at < at)?));
        let (fencer, at) = others
            .filter_map(|it| later(it).or_else(|| is_starting(&it)))
            .max_by_key(|it| it.1)?;
        let [new, old] = [fencer, producer].map(|it| names::producer(config, it));
        let id = names::shown(id);
        let text =
            format!("`{new}` initialized the same transactional.id, `{id}`, which fenced `{old}`");
        let link =
            Link::since(at, text).briefly(format!("`{new}` fences `{old}`: same transactional.id"));
        let cloned = self.caused_by(
            |command| matches!(command, Command::CloneProducer { clone, .. } if *clone == fencer),
        );
        let cause = cloned.or_else(|| self.process_change(fencer, initialized_at));
        Some((
            self.follow(cause).after(self.fencing_kind(producer), link),
            at,
        ))
    }

    /// What it means that the producers with this one's transactional id fence one another.
    pub(super) fn fencing_kind(self, producer: ProducerIndex) -> Mechanism {
        let config = self.config();
        let id = transactional_id(config, producer);
        let sharing: Vec<_> = config
            .producer_indices()
            .filter(|&it| transactional_id(config, it) == id)
            .collect();
        // An instance that was stopped or cut off when another started, or has no lasting load, is
        // meant to be replaced.
        let is_replaced = |&it: &ProducerIndex| {
            let fault = self.caused_by(|command| match *command {
                Command::Producer(other, fault) => {
                    other == it && !matches!(fault, ProducerFault::Restart | ProducerFault::Resume)
                }
                Command::Link(
                    one,
                    other,
                    LinkFault::Cut | LinkFault::Refuse | LinkFault::Delay(_),
                ) => [one, other].contains(&Peer::Producer(it)),
                _ => false,
            });
            let others = sharing.iter().filter(|&&other| other != it);
            let takeover = others.filter_map(|&it| self.last_start(it)).max();
            let lasts = |fault| {
                self.repair_time(fault)
                    .is_none_or(|end| takeover <= Some(end))
            };
            matches!(&fault, Cause::Command(it) if lasts(it))
                || config.producers[it.index()].loads.is_empty()
        };
        let has_returned = |it: &ProducerIndex| {
            let lane = self.insight.transaction_history().producers.get(it);
            lane.and_then(|it| it.last(Activity::Fenced))
                .is_some_and(|fenced| Some(fenced) < self.last_start(*it))
        };
        if !sharing.iter().any(is_replaced) {
            Mechanism::SharedId
        } else if sharing.iter().any(has_returned) {
            Mechanism::Refencing
        } else {
            Mechanism::Intended
        }
    }

    fn last_start(self, producer: ProducerIndex) -> Option<SimTime> {
        self.last(
            |fact| matches!(fact, Fact::ClientStarted { producer: it, .. } if *it == producer),
        )
    }

    fn initialized(self, producer: ProducerIndex) -> Option<SimTime> {
        let lane = self
            .insight
            .transaction_history()
            .producers
            .get(&producer)?;
        lane.last(Activity::Init)
    }

    fn last_abort(self, producer: ProducerIndex) -> Option<Abort> {
        self.simulation
            .last_abort(transactional_id(self.config(), producer)?)
    }

    /// `kafka-transactions.sh forceTerminateTransaction` for this producer's id.
    fn termination(self, producer: ProducerIndex, since: SimTime) -> Cause {
        let id = transactional_id(self.config(), producer);
        match self.caused_by(|it| matches!(it, Command::ForceTerminate(it) if Some(&**it) == id)) {
            Cause::Command(applied) if applied.at >= since => Cause::Command(applied),
            _ => Cause::Unknown,
        }
    }
}
