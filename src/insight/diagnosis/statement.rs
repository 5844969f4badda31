//! Identifies the warning whose sentence a note or an event repeats.

use crate::insight::diagnosis::warning::{Subject, Warning, WarningKind};
use crate::sim::config::Config;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::symptom::{Symptom, SymptomKind};

/// What a sentence says, whatever its numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Statement {
    pub(crate) kind: WarningKind,
    pub(crate) subject: Subject,
}

impl Statement {
    pub(crate) const fn of_warning(warning: &Warning) -> Self {
        Self {
            kind: warning.kind,
            subject: warning.subject,
        }
    }

    pub(crate) fn of_symptom(symptom: &Symptom, config: &Config) -> Option<Self> {
        let kind = match symptom.kind {
            SymptomKind::AuthenticationFailed => WarningKind::AuthenticationFailing,
            SymptomKind::AuthorizationFailed => WarningKind::AuthorizationFailing,
            SymptomKind::ConnectFailed => WarningKind::AddressUnreachable,
            SymptomKind::ConnectionDropped => WarningKind::IdleConnectionsDropped,
            SymptomKind::LateRequest => WarningKind::LateRequests,
            SymptomKind::ProtocolMismatch => WarningKind::ProtocolMismatch,
            _ => return None,
        };
        Some(match symptom.client? {
            ClientIndex::Producer(it) => Self {
                kind,
                subject: Subject::Producer(it),
            },
            ClientIndex::Consumer(it) => Self {
                kind: WarningKind::ConsumersLockedOut,
                subject: Subject::Group(config.consumers.get(it.index())?.group),
            },
        })
    }
}
