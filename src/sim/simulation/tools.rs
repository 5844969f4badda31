//! The simulation's support for Kafka's command-line tools: starts their producers, resets several
//! groups' offsets at once, and stores unsimulated quotas.

use std::borrow::Cow;
use std::sync::Arc;

use crate::kafka::quota::QuotaEntity;
use crate::sim::command::operation::Address;
use crate::sim::command::tool::{GroupReset, ResetTarget, StoredQuotas, ToolProducer};
use crate::sim::command::{GroupScope, ResetOffsets, ResetTo};
use crate::sim::config::Peer;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::LinkState;
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, ProducerIndex};
use crate::sim::producer::Producer;
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;
use crate::sim::workload::keys_of_added;

/// Client tools run beside this producer, and share the state of its links.
const NEIGHBOR: ProducerIndex = ProducerIndex(0);

/// A partition's offset after a reset.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PlannedOffset {
    pub(crate) partition: PartitionIndex,
    pub(crate) offset: u64,
    pub(crate) source: OffsetSource,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OffsetSource {
    Exact,
    /// Interpolated, because the batches of that time are no longer stored.
    Estimated,
    /// The end of the log, because no record is as recent as the requested time.
    Latest,
}

impl Simulation {
    /// Reserves a tool's producer, without affecting the run.
    pub(super) fn admit_tool(&mut self, tool: &ToolProducer) {
        if !Arc::make_mut(&mut self.config).admit_tool(tool) {
            return;
        }
        self.cluster.make_room(&self.config);
        self.add_producer_slots();
        let tallies = &mut self.key_tallies;
        let tables = &mut self.key_tables;
        let keys = keys_of_added(&self.config, tool.index, tallies, tables);
        let producer = Producer::new(&self.config, &self.network, tool.index, keys);
        self.producers.push(producer);
    }

    pub(super) fn start_tool(&mut self, at: SimTime, tool: &ToolProducer) {
        let [neighbor, client] = [NEIGHBOR, tool.index].map(ClientIndex::Producer);
        self.network.copy_links(neighbor, client);
        self.access.add_tool(client);
        let (mut ctx, cluster, producers) = self.split(at);
        cluster.name_client(tool.index, tool.client.client_id());
        producers[tool.index.index()].start_now(&mut ctx);
    }

    /// Whether metadata responses list a broker.
    pub(crate) fn is_listed(&self, broker: BrokerIndex) -> bool {
        self.cluster.is_unfenced(broker)
    }

    /// Whether a client tool gets a response from a broker at this address.
    pub(crate) fn responds_to_tools(&self, broker: BrokerIndex, address: Address) -> bool {
        let is_cut = !self.config.producers.is_empty() && {
            let state = self.network.state(self.network.client(NEIGHBOR, broker));
            matches!(state, LinkState::Cut | LinkState::Refusing)
        };
        self.is_serving(broker)
            && !is_cut
            && self.access.address_fault(Peer::Any, address).is_none()
    }

    pub(crate) fn advertises_wrong_address(&self, broker: BrokerIndex) -> bool {
        let address = Address::Advertised(broker);
        address.is_wrong(self.access.address_fault(Peer::Any, address))
    }

    /// The size of a broker's replica; `None` if it has none.
    pub(crate) fn replica_size(&self, index: PartitionIndex, broker: BrokerIndex) -> Option<u64> {
        let partition = self.cluster.partition(index);
        partition.replica(broker)?;
        Some(partition.replica_bytes(broker))
    }

    pub(crate) fn stored_quotas(&self) -> &StoredQuotas {
        &self.stored_quotas
    }

    pub(super) fn store_quota(&mut self, key: (QuotaEntity, &'static str), bits: Option<u64>) {
        match bits {
            Some(bits) => self.stored_quotas.insert(key, bits),
            None => self.stored_quotas.remove(&key),
        };
    }

    /// The groups that a reset applies to.
    pub(crate) fn groups_to_reset(&self, reset: &GroupReset) -> Vec<GroupIndex> {
        let groups = reset.groups.iter().copied();
        groups
            .filter(|&it| !reset.is_all || self.is_group_known(it))
            .collect()
    }

    /// The offsets that a reset at `now` writes for one group, or why it is refused.
    pub(crate) fn plan_group_reset(
        &self,
        reset: &GroupReset,
        group: GroupIndex,
        now: SimTime,
    ) -> Result<Vec<PlannedOffset>, Cow<'static, str>> {
        let (to, since) = match reset.to {
            ResetTarget::Position(to) => (to, None),
            ResetTarget::Listed => return self.plan_listed_reset(reset, group),
            ResetTarget::Datetime(ms) => (ResetTo::Latest, Some(self.time_of_epoch_ms(ms))),
            ResetTarget::Ago(span) => {
                let nanos = now.as_nanos().saturating_sub(span.as_nanos());
                (ResetTo::Latest, Some(SimTime::from_nanos(nanos)))
            }
        };
        let scope = reset.scope.clone();
        let planned = self.plan_reset(&ResetOffsets { group, scope, to })?;
        let resolved = planned.into_iter().map(|(partition, offset)| {
            let (offset, source) = match since.map(|it| self.offset_at(partition, it)) {
                None => (offset, OffsetSource::Exact),
                Some(found) => found.unwrap_or((offset, OffsetSource::Latest)),
            };
            PlannedOffset {
                partition,
                offset,
                source,
            }
        });
        Ok(resolved.collect())
    }

    fn plan_listed_reset(
        &self,
        reset: &GroupReset,
        group: GroupIndex,
    ) -> Result<Vec<PlannedOffset>, Cow<'static, str>> {
        let mut planned = Vec::new();
        for &(_, name, offset) in reset.listed.iter().filter(|it| it.0 == group) {
            let scope = GroupScope::Partitions(vec![name]);
            let to = ResetTo::Offset(offset);
            planned.extend(self.plan_reset(&ResetOffsets { group, scope, to })?);
        }
        let exact = planned
            .into_iter()
            .map(|(partition, offset)| PlannedOffset {
                partition,
                offset,
                source: OffsetSource::Exact,
            });
        Ok(exact.collect())
    }

    /// Fails only if it fails for every group.
    pub(super) fn reset_groups(
        &mut self,
        at: SimTime,
        reset: &GroupReset,
    ) -> Result<(), Cow<'static, str>> {
        let mut outcome = Err("there are no consumer groups".into());
        for group in self.groups_to_reset(reset) {
            let planned = self.plan_group_reset(reset, group, at);
            for planned in planned.iter().flatten() {
                let one = ResetOffsets {
                    group,
                    scope: GroupScope::Partitions(vec![planned.partition.name()]),
                    to: ResetTo::Offset(planned.offset),
                };
                self.cluster.reset_offsets(&self.config, &one)?;
            }
            outcome = outcome.or(planned.map(drop));
        }
        outcome
    }
}
