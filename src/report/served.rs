//! What a report says about real clients. Brokers see no failed or refused sends.

use serde::Serialize;
use serde_json::{Value, json};

use crate::session::Session;
use crate::sim::time::SimTime;

#[derive(Clone, Debug, Serialize)]
pub(crate) struct RealClients {
    /// The producer that stands for them.
    pub(super) producer: String,
    /// When the first record came; `None` if none did.
    pub(super) timeline_start_seconds: Option<f64>,
    /// Without retries.
    pub(super) records_received: u64,
    /// With duplicates, and with those that were truncated later.
    pub(super) records_appended: u64,
    pub(super) records_acked: u64,
    pub(super) records_lost_acknowledged: u64,
    pub(super) records_duplicated: u64,
    pub(super) records_reordered: u64,
    pub(super) records_aborted: u64,
    /// The names of the expectations that need a simulated client.
    pub(super) not_applicable: Vec<String>,
    /// The names of the groups with real members.
    pub(super) groups: Vec<String>,
    #[serde(skip)]
    pub(super) are_alone: bool,
}

impl RealClients {
    /// `None` if all clients are simulated.
    pub(crate) fn of(session: &Session) -> Option<Self> {
        let simulation = session.simulation();
        let producer = simulation.external_producer()?;
        let tally = session.insight().ledger().of(producer);
        let logs = simulation
            .partitions()
            .map(|it| &simulation.partition_log(it).log);
        let logs: Vec<_> = logs.filter_map(|it| it.real_records()).collect();
        let groups = (simulation.config().group_indices())
            .filter(|&it| simulation.has_real_members(it))
            .map(|it| simulation.config().groups[it.index()].name.clone());
        Some(Self {
            producer: simulation.config().producers[producer.index()].name.clone(),
            timeline_start_seconds: simulation.timeline_start().map(SimTime::as_seconds),
            records_received: simulation.producer_totals(producer).records_sent,
            records_appended: logs.iter().map(|it| it.appended).sum(),
            records_acked: tally.acknowledged(),
            records_lost_acknowledged: tally.acknowledged_lost,
            records_duplicated: tally.duplicated,
            records_reordered: tally.reordered,
            records_aborted: logs.iter().map(|it| it.aborted).sum(),
            not_applicable: session.not_applicable().to_vec(),
            groups: groups.collect(),
            are_alone: simulation.config().producers.len() == 1,
        })
    }

    /// Adds itself to the JSON object of a report, and removes what brokers cannot know.
    pub(super) fn extend(&self, report: &mut Value) {
        report["real_clients"] = json!(self);
        for group in &self.groups {
            report["consumers"][group]["records_consumed"] = Value::Null;
        }
        if let Some(stages) = report["producers"][&self.producer]["latency_ms"].as_object_mut() {
            stages.remove("accumulator");
        }
    }
}
