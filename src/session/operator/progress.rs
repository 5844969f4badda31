//! Tells a rehearsal's operator why a quiet incident is still open, without revealing its cause.

use crate::insight::diagnosis::warning;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::verdict::expect::expectation::Bound;
use crate::rehearsal::Verdict;
use crate::rehearsal::playbook::Predicate;
use crate::session::Session;

impl Session {
    /// Why the incident is not over although its first alert has resolved.
    pub(crate) fn outstanding(&self) -> Option<String> {
        let rehearsal = self.rehearsal.as_ref()?;
        let pages = rehearsal.pages();
        let first = pages.first()?.alert;
        let firing = || pages.iter().filter(|it| it.resolved.is_none());
        let goals = &self.playbook().victory;
        if firing().any(|it| it.alert == first)
            || !self.is_on_call()
            || goals.is_empty()
            || rehearsal
                .recovery()
                .is_some_and(|it| it.is_partial && !it.is_undone)
            || self.verdict() != Verdict::UnderWay
        {
            return None;
        }
        let mut kinds = Vec::new();
        for (index, goal) in goals.iter().enumerate() {
            let kind = kind_of(&goal.check.predicate);
            let state = rehearsal.goal(index)?;
            if state.since.is_none() && !state.is_confirming && !kinds.contains(&kind) {
                kinds.push(kind);
            }
        }
        if kinds.is_empty() {
            kinds.push(match rehearsal.recovery() {
                Some(it) if it.is_undone => "the page has returned since your last change",
                _ => "the recovery is being confirmed",
            });
        }
        let alerts = firing()
            .next()
            .map_or("The alerts are quiet", |_| "The first alert has resolved");
        Some(format!(
            "{alerts}, but the incident is not over: {}.",
            kinds.join("; ")
        ))
    }
}

/// A generic description of an unmet goal, which does not reveal the cause.
fn kind_of(goal: &Predicate) -> &'static str {
    const OTHER: &str = "a goal of the briefing is not met";
    if let Predicate::Healthy(clients) = goal {
        return match clients[..] {
            [warning::Subject::Group(_)] => "a consumer group is behind",
            _ => "a producer is not healthy",
        };
    }
    let Predicate::Metric {
        metrics,
        bound,
        growth,
        ..
    } = goal
    else {
        return OTHER;
    };
    let Some(metric) = metrics.first() else {
        return OTHER;
    };
    match metric.subject {
        Subject::Producer(_)
        | Subject::JavaTopic(..)
        | Subject::JavaNode(..)
        | Subject::Quota(..)
        | Subject::Rdkafka(..) => match bound {
            Bound::Above(_) => "a producer delivers less than it should",
            _ => "a producer is not healthy",
        },
        Subject::Broker(_) | Subject::Controller(_) | Subject::BrokerTopic(..) => {
            "the brokers are not back to normal"
        }
        Subject::Topic(_) | Subject::Partition(_) | Subject::Replica(..) => {
            "a topic is not back to normal"
        }
        Subject::Group(_)
        | Subject::GroupClient(_)
        | Subject::Member(_)
        | Subject::GroupTopic(..)
        | Subject::GroupPartition(..) => "a consumer group is behind",
        Subject::Transaction(_) => "transactions are not completing normally",
        Subject::Ledger | Subject::ProducerLedger(_) if growth.is_some() => {
            "records have recently failed, or been lost or duplicated"
        }
        Subject::Ledger | Subject::ProducerLedger(_) => {
            "too many records have failed, or been lost or duplicated"
        }
    }
}
