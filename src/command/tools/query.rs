//! The trait of read-only Kafka CLI invocations, which never reach the engine or the journal.

use std::any::TypeId;

use crate::command::names::Names;
use crate::command::parse::Parsed;
use crate::sim::Simulation;
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::{Command, Inquiry, Inspection};
use crate::sim::config::Config;

use super::{dump_log, features, metadata_quorum};
use crate::command::reply::Reply;

/// A read-only invocation of a tool, with its arguments resolved.
pub(crate) trait Query: 'static {
    fn line(&self, names: &Names) -> String;

    /// The tool's output, or its error message.
    fn output(&self, simulation: &Simulation) -> Result<Reply, String>;

    /// The meaning that playbook steps match. By default, any invocation of this query matches.
    fn meaning(&self, _config: &Config) -> Meaning {
        Meaning::read(Verb::Tool(TypeId::of::<Self>()))
    }

    /// Whether it fails with the admin client's timeout when no broker responds.
    fn is_admin_request(&self) -> bool {
        true
    }

    /// The equivalent [`Command`], which a timeline can run too. Without one, the query is only
    /// available at the prompt.
    fn inspection(&self) -> Option<Inspection> {
        None
    }
}

impl<Q: Query> From<Q> for Parsed {
    fn from(query: Q) -> Self {
        match query.inspection() {
            Some(inspection) => Command::Inquire(Inquiry::Inspect(inspection)).into(),
            None => Self::Query(Box::new(query)),
        }
    }
}

/// The inverse of [`Query::inspection`].
pub(crate) fn of(inspection: &Inspection) -> Box<dyn Query> {
    match inspection.clone() {
        Inspection::DumpLog(paths, depth) => Box::new(dump_log::DumpLog { paths, depth }),
        Inspection::QuorumStatus => Box::new(metadata_quorum::Describe::Status),
        Inspection::QuorumReplication => Box::new(metadata_quorum::Describe::Replication),
        Inspection::Features => Box::new(features::Describe),
    }
}
