//! Allocates the clients and topics that commands add, and brings the clients into the run.

use std::sync::Arc;

use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::config::host::ClientIndex;
use crate::sim::consumer::Consumer;
use crate::sim::fact::LinkState;
use crate::sim::ids::{ConsumerIndex, GroupIndex, ProducerIndex};
use crate::sim::runtime::queue::Rank;
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;

impl Simulation {
    /// Reserves the producer or topic that a command adds, without affecting the run.
    pub(super) fn admit(&mut self, command: &Command) {
        if !self.config.lacks_place_for(command) {
            return;
        }
        Arc::make_mut(&mut self.config).admit(command);
        self.cluster.make_room(&self.config);
        if let Command::CloneProducer { original, clone } = *command {
            self.add_producer_slots();
            let twin = self.producers[original.index()].twin(&self.config, &self.network, clone);
            self.producers.push(twin);
        }
    }

    pub(super) fn add_producer_slots(&mut self) {
        self.reserve_ranks();
        self.records.add_producer();
        let added = ProducerIndex(self.producers.len() as u16);
        self.network
            .reserve(&self.config, ClientIndex::Producer(added));
    }

    /// Reserves the members that a deploy adds, without affecting the run.
    pub(super) fn admit_members(&mut self, count: (GroupIndex, u16)) {
        // A count beyond a limit is refused when the deploy is applied.
        let _reserved = Arc::make_mut(&mut self.config).admit_members(count);
        self.add_consumer_slots();
    }

    pub(super) fn add_consumer_slots(&mut self) {
        self.reserve_ranks();
        for index in self.consumers.len()..self.config.consumers.len() {
            let added = ConsumerIndex(index as u16);
            self.network
                .reserve(&self.config, ClientIndex::Consumer(added));
            self.consumers.push(Consumer::new(&self.config, added));
        }
    }

    fn reserve_ranks(&mut self) {
        let ranks = Rank::count(&self.config);
        self.queue.reserve_ranks(ranks);
        self.outbox.reserve_ranks(ranks);
    }

    /// Sets up those of `members` that are new to their group, without starting them.
    pub(super) fn add_members(&mut self, group: GroupIndex, members: &[ConsumerIndex]) {
        let (known, added) = members.split_at(self.members_of(group).count());
        let Some(&last) = known.last().filter(|_| !added.is_empty()) else {
            return;
        };
        // A new host inherits link faults only if every member has some.
        let is_healthy = |member: &&ConsumerIndex| {
            let peer = ClientIndex::Consumer(**member).peer(&self.config);
            self.link_state(peer, Peer::Any) == LinkState::Up
        };
        let neighbor = ClientIndex::Consumer(*known.iter().rfind(is_healthy).unwrap_or(&last));
        for &index in added {
            let client = ClientIndex::Consumer(index);
            self.network.copy_links(neighbor, client);
            self.access
                .copy_identity(ClientIndex::Consumer(last), client);
            self.consumers[index.index()] =
                self.consumers[last.index()].replica(&self.config, index);
            Arc::make_mut(&mut self.rosters)[group.index()]
                .members
                .push(index);
        }
    }

    /// `producer clone`: starts another process with the original's current configuration.
    pub(super) fn start_clone(
        &mut self,
        at: SimTime,
        original: ProducerIndex,
        clone: ProducerIndex,
    ) {
        let [from, to] = [original, clone].map(ClientIndex::Producer);
        self.network.copy_links(from, to);
        self.access.copy_identity(from, to);
        self.copy_application(original, clone);
        self.begin_replays(at, clone);
        let (mut ctx, cluster, producers) = self.split(at);
        let mut twin = producers[original.index()].twin(ctx.config, ctx.network, clone);
        cluster.name_client(clone, twin.client_id());
        twin.start_now(&mut ctx);
        producers[clone.index()] = twin;
    }

    pub(super) fn turns_of(&self, clone: ProducerIndex, now: SimTime) -> [u64; 2] {
        let original = self.config.original_of(clone);
        self.producers[clone.index()].turns(&self.producers[original.index()], now)
    }

    pub(super) fn count_turns(&mut self, now: SimTime) {
        for (clone, _) in self.config.clones() {
            let counted = self.turns_of(clone, now);
            self.producers[clone.index()].count_turns(counted, now);
        }
    }

    /// A clone has the code and the load that deploys have given its original.
    fn copy_application(&mut self, original: ProducerIndex, clone: ProducerIndex) {
        let loads = self.config.producers[original.index()].loads.clone();
        Arc::make_mut(&mut self.config).producers[clone.index()].loads = loads;
    }
}
