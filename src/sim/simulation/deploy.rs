//! Applies a [`Deploy`] to the configuration and restarts its clients.

use std::sync::Arc;

use crate::kafka::config::catalog::Component;
use crate::sim::command::deploy::{self, Deploy, INSTANCE_ID, Target};
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{ClientConfig, Config};
use crate::sim::fact::Fact;
use crate::sim::ids::{GroupIndex, ProducerIndex};
use crate::sim::runtime::queue::Rank;
use crate::sim::simulation::Simulation;
use crate::sim::simulation::revisions::Template;
use crate::sim::time::SimTime;
use crate::sim::view::queues::Restart;

impl Simulation {
    /// Grows whenever client settings change.
    pub(crate) fn reconfigurations(&self) -> u64 {
        self.reconfigurations
    }

    /// A producer's current client properties.
    pub(crate) fn client_properties(&self, producer: ProducerIndex) -> &[(String, String)] {
        self.producers[producer.index()].properties()
    }

    /// The settings that result from [`Self::client_properties`].
    pub(crate) fn client_settings(&self, producer: ProducerIndex) -> &ClientConfig {
        self.producers[producer.index()].settings()
    }

    /// A producer's pending restart with new settings.
    pub(crate) fn restart(&self, producer: ProducerIndex) -> Option<Restart> {
        self.producers[producer.index()].restart()
    }

    /// The configuration after a deploy, or why the deploy fails.
    pub(crate) fn deployed(&self, deploy: &Deploy) -> Result<Config, String> {
        let mut config = Config::clone(&self.config);
        match deploy.target {
            // `set producer` and `producer clone` change only the producer itself.
            Target::Producers(ref producers) => {
                for &index in producers {
                    self.check_simulated(index)?;
                    let producer = &self.producers[index.index()];
                    config.producers[index.index()].given = producer.properties().to_vec();
                }
            }
            Target::Group(group) => {
                for member in self.members_of(group) {
                    self.consumers[member.index()].check_standalone()?;
                }
            }
        }
        if let Some(undo) = self.undo(deploy)? {
            for client in self.clients_of(&undo.deploy.target) {
                let template = self.template(client, undo.from);
                template.restore(client, &mut config);
            }
            config.check_buffer_limit([])?;
        } else {
            deploy.apply(&mut config)?;
        }
        Ok(config)
    }

    pub(super) fn deploy(&mut self, at: SimTime, deploy: &Deploy) -> Result<(), String> {
        let config = self.deployed(deploy)?;
        let undo = self.undo(deploy)?;
        let (deploy, undid) = undo
            .as_ref()
            .map_or((deploy, None), |it| (&it.deploy, Some(it.from)));
        let release = (!deploy.only_scales()).then(|| self.release(at, deploy, undid));
        let clients = self.clients_of(&deploy.target).into_iter();
        let restored: Vec<_> = clients
            .filter_map(|it| Some(self.template(it, undid?)))
            .collect();
        let released = undid.map(|it| self.releases[it].at);
        self.releases.extend(release.map(Arc::new));
        self.config = Arc::new(config);
        self.reconfigurations += 1;
        let mut component = Component::Consumer;
        match deploy.target {
            Target::Producers(ref indexes) => {
                let (mut ctx, cluster, producers) = self.split(at);
                for (position, &index) in indexes.iter().enumerate() {
                    let client = ClientIndex::Producer(index);
                    let transport = ctx.config.transport(client);
                    ctx.access.set_transport(client, transport);
                    let producer = &mut producers[index.index()];
                    if deploy.application.rate.is_some() {
                        // A deploy's rate is in the new configuration.
                        let before = restored.get(position).zip(released);
                        let rate =
                            before.map(|(it, at)| producer.given_rate().rolled_back(&it.rate, at));
                        producer.replace_given_rate(rate.unwrap_or_default());
                    }
                    producer.deploy(&mut ctx, deploy.application);
                    cluster.name_client(index, producer.client_id());
                    component = ctx.config.producers[index.index()].client.component();
                }
            }
            Target::Group(group) => self.deploy_group(at, group, deploy, &restored),
        }
        for (key, _) in &deploy.settings {
            if !component.simulates(key) {
                let fact = Fact::ConfigNotSimulated(key.clone());
                self.outbox.fact(at, Rank::CONTROLLER, fact);
            }
        }
        Ok(())
    }

    /// `restored` has the members as a rollback restores them, and is empty for any other deploy.
    fn deploy_group(
        &mut self,
        at: SimTime,
        group: GroupIndex,
        deploy: &Deploy,
        restored: &[Template],
    ) {
        let members = deploy::members(&self.config, group);
        self.add_members(group, &members);
        let (mut ctx, consumers) = self.split_consumers(at);
        for (number, index) in (1..).zip(members) {
            let client = ClientIndex::Consumer(index);
            let consumer = &mut consumers[index.index()];
            let restored = restored.get(usize::from(number) - 1);
            let is_wanted = deploy
                .application
                .members
                .map(|count| restored.map_or(number <= count, |it| it.is_deployed));
            let rate = match deploy.application.rate {
                Some(rate) => restored.map_or(Some(rate), |it| it.rate.lasting),
                None => consumer.processing_rate(),
            };
            if deploy.only_scales() && is_wanted == Some(true) && consumer.has_process() {
                continue;
            }
            let instance = if let Some(template) = restored {
                template.instance.clone()
            } else if deploy.changes(INSTANCE_ID) {
                let member = &ctx.config.consumers[index.index()];
                member.settings.instance_id.clone()
            } else {
                consumer.instance_id().map(Arc::from)
            };
            consumer.stop_for_deploy(&mut ctx);
            let transport = ctx.config.transport(client);
            ctx.access.set_transport(client, transport);
            consumer.reconfigure(ctx.config, instance, rate);
            consumer.start_after_deploy(&mut ctx, is_wanted);
        }
    }
}
