//! Chains through findings: sockets, hosts, addresses, logins, threads, disks and heaps.

use super::{Case, Cause, Effect, Link};
use crate::insight::events::row::Event;
use crate::insight::finding::Finding;
use crate::insight::warning::Subject;
use crate::sim::extension::Occurrence;
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::symptom::SymptomKind;
use crate::sim::time::SimTime;

impl Case<'_> {
    pub(super) fn findings(self, subject: Subject) -> Vec<Effect> {
        let findings = Finding::all(subject, self.simulation);
        findings
            .map(|finding| Effect::Finding(finding, subject))
            .collect()
    }

    /// The most telling finding about a subject, as a cause.
    pub(super) fn first_finding(self, subject: Subject) -> Option<Cause> {
        // These hold nothing up by themselves.
        let harmless = [
            Finding::ClientChurn,
            Finding::LateRequests,
            Finding::DiskFilling,
        ];
        let finding = Finding::all(subject, self.simulation).find(|it| !harmless.contains(it))?;
        Some(Cause::Effect(Effect::Finding(finding, subject)))
    }

    pub(super) fn finding(self, finding: Finding, subject: Subject) -> (Link, Cause) {
        let about = finding.about();
        let link = finding.observe(subject, self.simulation).map_or_else(
            || Link::now(about.summary.to_owned()),
            |it| Link {
                at: it.at,
                text: it.text,
            },
        );
        let cause = match (finding, subject) {
            (Finding::DiskFull, Subject::Broker(broker)) => self.filled_disk(broker),
            (Finding::HeapPressure, _) => self.churning_producer(),
            (Finding::HandlersSaturated, Subject::Broker(broker)) => {
                match self.deed_against_requests(broker) {
                    Cause::Unknown => self.deed_against_disk(broker),
                    cause => cause,
                }
            }
            _ => self.last_operation(about.commands),
        };
        match cause {
            Cause::Unknown => (link, Cause::Root(Link::now(about.cause.to_owned()))),
            cause => (link, cause),
        }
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
        let seen = kinds
            .into_iter()
            .flat_map(|kind| self.simulation.symptoms(kind, None));
        let seen = seen.filter(|it| it.symptom.broker == broker && Some(it.last) > command);
        let last = seen.max_by_key(|it| it.last)?;
        let finding = match last.symptom.kind {
            SymptomKind::LogDirectoryFailed => Finding::DiskFull,
            _ if self
                .simulation
                .heap_share(broker)
                .is_some_and(|it| it >= 1.0) =>
            {
                Finding::HeapPressure
            }
            _ => {
                return Some(Cause::Root(Link::since(
                    last.last,
                    last.symptom.text(self.config()),
                )));
            }
        };
        let subject = Subject::Broker(broker);
        Some(match finding.observe(subject, self.simulation) {
            Some(_) => Cause::Effect(Effect::Finding(finding, subject)),
            None => Cause::Root(Link::since(last.last, last.symptom.text(self.config()))),
        })
    }

    fn churning_producer(self) -> Cause {
        let producers = (0..self.config().producers.len() as u16).map(ProducerIndex);
        let mut subjects = producers.map(Subject::Producer);
        let churning =
            subjects.find(|&it| Finding::ClientChurn.observe(it, self.simulation).is_some());
        churning.map_or(Cause::Unknown, |it| {
            Cause::Effect(Effect::Finding(Finding::ClientChurn, it))
        })
    }

    /// The latest operation whose line begins in one of these ways.
    fn last_operation(self, beginnings: &[&str]) -> Cause {
        let mut rows = self.insight.log().occurrences(0).rev();
        let found = rows.find(|row| {
            matches!(row.event, Event::Occurrence(Occurrence::OperationApplied(line))
                if beginnings.iter().any(|it| line.starts_with(it)) && !grants_access(line))
        });
        found.map_or(Cause::Unknown, |row| {
            Cause::Root(Link::since(row.at, row.event.text(self.config())))
        })
    }
}

/// Whether a `kafka-acls.sh` line adds an allow rule or removes a deny rule.
fn grants_access(line: &str) -> bool {
    line.starts_with("kafka-acls") && line.contains("--add") != line.contains("--deny-")
}
