//! Root-cause analysis of a client's network or security symptom, such as a denied ACL or a refused
//! address: finds the command that caused it.

use super::actions::{Change, attribute_to, ended};
use super::{Cause, Context, Explanation, Link, Mechanism};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::measurement::condition::RECENT;
use crate::insight::measurement::obstacle;
use crate::kafka::acl::{AclOperation, Authorizer};
use crate::sim::command::Command;
use crate::sim::command::operation::{Credential, Validity};
use crate::sim::command::property::joins;
use crate::sim::config::Peer;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::log_event::Denial;
use crate::sim::fact::symptom::{Detail, Seen, SymptomKind};
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::SimTime;

impl<'a> Context<'a> {
    /// The fault that affects this client and broker, came first, and is still in force.
    pub(super) fn symptom_cause(self, seen: &Seen) -> Cause {
        let change = match &seen.symptom.detail {
            Detail::AuthorizationFailed(denial) => self.acl_change(denial, SimTime::NEVER),
            Detail::LateRequest(_) => self.request_delay(seen),
            _ => self.last_change(|it| {
                let is_fault = self.is_fault_for(&it.step, seen)?;
                (!is_fault || it.at <= seen.last).then_some(is_fault)
            }),
        };
        match change {
            Some(repair) if !repair.is_fault && seen.last <= repair.applied.at => {
                ended(repair, self.fault_before(seen))
            }
            change => attribute_to(change),
        }
    }

    /// Why brokers last rejected a producer's login or request.
    pub(super) fn denial(self, producer: ProducerIndex) -> Option<Explanation> {
        let client = Some(ClientIndex::Producer(producer));
        let kinds = [
            SymptomKind::AuthenticationFailed,
            SymptomKind::AuthorizationFailed,
        ];
        let seen = kinds
            .into_iter()
            .flat_map(|it| self.simulation.symptoms(it, client));
        let seen = seen.filter(|it| !it.is_resolved).max_by_key(|it| it.last)?;
        // A fatal error outlasts its fault, so look for what was in force at the time.
        let cause = self.follow(self.fault_before(seen));
        let kind = match seen.symptom.kind {
            SymptomKind::AuthenticationFailed => WarningKind::AuthenticationFailing,
            _ => WarningKind::AuthorizationFailing,
        };
        // A restarted client can be denied another operation for the same reason.
        let since = cause.command().map_or(SimTime::ZERO, |it| it.0);
        let events = self.insight.log().asides(0);
        let first = events
            .filter(|it| since <= it.at)
            .filter_map(|it| it.fact.symptom())
            .find(|it| it.kind == seen.symptom.kind && it.client == client);
        let first = first.unwrap_or(&seen.symptom);
        let message = first.message(self.config());
        // Every broker denies the same.
        let brief = match first.detail {
            Detail::AuthorizationFailed(_) => first.detail.to_string(),
            _ => message.headline().to_owned(),
        };
        let link = Link::now(message.text).briefly(brief);
        Some(cause.after(Mechanism::of_producer(kind, producer), link))
    }

    /// The fault that was in force when a symptom was last seen.
    fn fault_before(self, seen: &Seen) -> Cause {
        attribute_to(match &seen.symptom.detail {
            Detail::AuthorizationFailed(denial) => self.acl_change(denial, seen.last),
            _ => self.last_change(|it| {
                self.is_fault_for(&it.step, seen)
                    .filter(|&is_fault| is_fault && it.at <= seen.last)
            }),
        })
    }

    /// The `request delay` that is holding a request of this producer, to one broker or to any.
    pub(super) fn held_request(
        self,
        producer: ProducerIndex,
        broker: Option<BrokerIndex>,
    ) -> Cause {
        let hold = obstacle::held_request(producer, broker, self.simulation);
        hold.map_or(Cause::Unknown, |it| self.symptom_cause(it))
    }

    /// Whether a command causes this symptom or ends it; `None` if it is about something else.
    fn is_fault_for(self, command: &Command, seen: &Seen) -> Option<bool> {
        let client = seen.symptom.client?.peer(self.config());
        let ends = (client, Peer::Broker(seen.symptom.broker));
        match (&seen.symptom.detail, command) {
            (
                Detail::AuthenticationFailed { credential, .. },
                Command::Credential(named, validity),
            ) => covers(named, credential).then_some(*validity == Validity::Expired),
            (Detail::ConnectFailed(address, _), Command::Address(named, clients, fault)) => {
                (named == address && clients.includes(client)).then_some(fault.is_some())
            }
            (Detail::ConnectionDropped(_), &Command::IdleTimeout(a, b, timeout)) => {
                joins((a, b), ends).then_some(timeout.is_some())
            }
            (Detail::ConnectionDropped(_), &Command::RevertIdleTimeout(a, b)) => {
                joins((a, b), ends).then_some(false)
            }
            (Detail::RequestDelayed(delay), Command::DelayRequest(named)) => {
                (named == delay).then_some(true)
            }
            _ => None,
        }
    }

    /// The `request delay` that held this client's connection until shortly before a late request.
    fn request_delay(self, late: &Seen) -> Option<Change<'a>> {
        let mut holds = self
            .simulation
            .symptoms(SymptomKind::RequestDelayed, late.symptom.client);
        let hold = holds.find(|it| it.symptom.broker == late.symptom.broker)?;
        let Detail::RequestDelayed(delay) = hold.symptom.detail else {
            return None;
        };
        if late.last.since(hold.last + delay.by) > RECENT {
            return None;
        }
        self.last_change(|it| {
            self.is_fault_for(&it.step, hold)
                .filter(|_| it.at <= hold.last)
        })
    }

    /// The latest command that changed the authorizer's decision, found by replaying them.
    fn acl_change(self, denial: &Denial, until: SimTime) -> Option<Change<'a>> {
        let principal = &denial.principal;
        let (kind, name) = &denial.resource;
        let is_denied = |authorizer: &Authorizer| match denial.operation {
            AclOperation::IdempotentWrite => !authorizer.allows_idempotence(principal),
            operation => !authorizer.allows(principal, operation, (*kind, name)),
        };
        let mut authorizer = self.simulation.authorizer()?.clone();
        let initial = self.simulation.config().acls.iter().flatten();
        authorizer.acls = initial.cloned().collect();
        let mut was_denied = is_denied(&authorizer);
        let mut change = None;
        for applied in self.insight.history.steps().filter(|it| it.at <= until) {
            match &applied.step {
                Command::AddAcls(acls) => authorizer.acls.extend(acls.iter().cloned()),
                Command::RemoveAcls(filter) => authorizer.acls.retain(|acl| !filter.selects(acl)),
                _ => continue,
            }
            let is_fault = is_denied(&authorizer);
            if std::mem::replace(&mut was_denied, is_fault) != is_fault {
                change = Some(Change { applied, is_fault });
            }
        }
        change
    }
}

/// Whether a command's credential is, or includes, the one that was rejected.
fn covers(named: &Credential, rejected: &Credential) -> bool {
    match (named, rejected) {
        (Credential::Sasl(None), Credential::Sasl(_))
        | (Credential::ClientCertificate(None), Credential::ClientCertificate(_)) => true,
        _ => named == rejected,
    }
}
