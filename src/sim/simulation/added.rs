//! Allocates the producers and topics that commands add, and starts clones.

use std::sync::Arc;

use crate::sim::command::Command;
use crate::sim::environment::ClientIndex;
use crate::sim::ids::ProducerIndex;
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;

impl Simulation {
    /// Makes room for what a command brings. The run does not notice.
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
        self.queue.add_rank();
        self.outbox.add_rank();
        self.records.add_producer();
        self.network.add_clone(&self.config);
    }

    /// `producer clone`: one more process, as the original is configured by now.
    pub(super) fn start_clone(
        &mut self,
        at: SimTime,
        original: ProducerIndex,
        clone: ProducerIndex,
    ) {
        self.network.copy_links(original, clone);
        self.access.copy_identity(
            ClientIndex::Producer(original),
            ClientIndex::Producer(clone),
        );
        self.begin_replays(at, clone);
        let (mut ctx, cluster, producers) = self.split(at);
        let mut twin = producers[original.index()].twin(ctx.config, ctx.network, clone);
        cluster.name_client(clone, twin.client_id());
        twin.start_beside(&mut ctx, &producers[original.index()]);
        producers[clone.index()] = twin;
    }
}
