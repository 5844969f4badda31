//! The report section on the real Kafka clients of `kdrill serve`: record counts as the brokers saw
//! them. Sends that failed or were refused inside a client are unknown.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::kafka::error::ErrorCode;
use crate::session::Session;
use crate::sim::time::SimTime;

/// The name of the check on the exit status of `-- COMMAND`.
pub(crate) const COMMAND_SUCCEEDS: &str = "the command succeeds";
pub(super) const COMMAND_IS_DOWN: &str = "the timeline left the command paused or dead";

#[derive(Clone, Debug, Serialize)]
pub(crate) struct RealClients {
    /// The name of the producer that represents all real clients.
    pub(super) producer: String,
    /// When the first real record arrived; `None` if none did.
    pub(super) timeline_start_seconds: Option<f64>,
    /// Excludes retries.
    pub(super) records_received: u64,
    /// Includes duplicates, and records that were truncated later.
    pub(super) records_appended: u64,
    pub(super) records_acked: u64,
    pub(super) records_lost_acknowledged: u64,
    pub(super) records_duplicated: u64,
    pub(super) records_reordered: u64,
    pub(super) records_aborted: u64,
    /// These three are `None` if they are unknown.
    pub(super) records_unwritten: Option<u64>,
    pub(super) records_left_open: Option<u64>,
    pub(super) records_repeated: Option<u64>,
    /// By error name. Each attempt counts.
    pub(super) batches_rejected: BTreeMap<String, u64>,
    /// The expectations and the timeline's commands that need a simulated client.
    pub(super) not_applicable: Vec<String>,
    /// The expectations of a library scenario, which describe its own clients.
    pub(super) lesson_expectations: Vec<String>,
    /// The names of the groups with real members.
    pub(super) groups: Vec<String>,
    /// The timeline has left the command paused or dead, so it has no exit status.
    pub(super) is_command_down: bool,
    #[serde(skip)]
    pub(super) are_alone: bool,
}

impl RealClients {
    /// `None` if all clients are simulated.
    pub(crate) fn of(session: &Session) -> Option<Self> {
        let simulation = session.simulation();
        let producer = simulation.external_producer()?;
        let tally = session.insight().ledger().of(producer);
        let (records_appended, records_aborted) = simulation.real_records();
        let real = session.real_clients()?;
        let contents = real.contents.as_ref();
        let rejected = real.batches_rejected.iter();
        let rejected = rejected.map(|(&code, &count)| {
            let name = ErrorCode::from_code(code).map(|it| it.name().to_owned());
            (name.unwrap_or_else(|| format!("error {code}")), count)
        });
        let groups = simulation
            .config()
            .group_indices()
            .filter(|&it| simulation.has_real_members(it) && !simulation.is_only_named(it))
            .map(|it| simulation.config().groups[it.index()].name.clone());
        Some(Self {
            producer: simulation.config().producers[producer.index()].name.clone(),
            timeline_start_seconds: simulation.timeline_start().map(SimTime::as_seconds),
            records_received: simulation.producer_totals(producer).records_sent,
            records_appended,
            records_acked: tally.acknowledged(),
            records_lost_acknowledged: tally.acknowledged_lost,
            records_duplicated: tally.duplicated,
            records_reordered: tally.reordered,
            records_aborted,
            records_unwritten: contents.and_then(|it| it.unwritten.known()),
            records_left_open: contents.and_then(|it| it.left_open.known()),
            records_repeated: contents.and_then(|it| it.repeated.known()),
            lesson_expectations: session.served()?.of_lesson.clone(),
            batches_rejected: rejected.collect(),
            not_applicable: session.not_applicable(),
            is_command_down: real.is_command_down,
            groups: groups.collect(),
            are_alone: simulation.config().producers.len() == 1,
        })
    }
}
