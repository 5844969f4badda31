//! Executes each engine [`Command`] on the simulated cluster, network or clients, and reports
//! whether it was applied or refused.

use crate::sim::command::deploy::Deploy;
use crate::sim::command::operation::Operation;
use crate::sim::command::{BrokerFault, Command, CoordinatorKill, Inquiry};
use crate::sim::consumer::Consumer;
use crate::sim::fact::Fact;
use crate::sim::ids::{ConsumerIndex, GroupIndex};
use crate::sim::runtime::context::Context;
use crate::sim::runtime::network::LinkChange;
use crate::sim::runtime::queue::Rank;
use crate::sim::simulation::Simulation;
use crate::sim::time::SimTime;
use std::borrow::Cow;
use std::sync::Arc;

impl Simulation {
    #[cold]
    pub(super) fn run_action(&mut self, at: SimTime, number: u32) {
        self.barriers.pop_front();
        self.apply_operation(at, Operation::clone(&self.actions[number as usize].1));
    }

    /// Returns the command as it was applied, unless it was refused.
    pub(super) fn apply_command(&mut self, at: SimTime, command: Command) -> Option<Arc<Command>> {
        self.apply_until(at, command, None)
    }

    /// `until` is the end of its `--for`. A rate ends then by itself, and a fault is reverted.
    pub(super) fn apply_until(
        &mut self,
        at: SimTime,
        command: Command,
        until: Option<SimTime>,
    ) -> Option<Arc<Command>> {
        let command = self.resolve_coordinator(Arc::new(command));
        let outcome = self.execute_until(at, &command, until);
        let outcome = outcome.and_then(|()| self.show(at, &command));
        if outcome.is_ok() {
            for key in command.unsimulated_keys(&self.config) {
                self.outbox
                    .fact(at, Rank::CONTROLLER, Fact::ConfigNotSimulated(key.clone()));
            }
        }
        let applied = outcome.is_ok().then(|| Arc::clone(&command));
        let (mut ctx, ..) = self.split(at);
        let fact = match outcome {
            Ok(None) => Fact::CommandApplied(command),
            Ok(Some(shown)) => shown,
            Err(reason) => Fact::CommandRefused { command, reason },
        };
        ctx.fact(Rank::CONTROLLER, fact);
        applied
    }

    /// Fills in the broker that currently coordinates a transactional id.
    fn resolve_coordinator(&self, command: Arc<Command>) -> Arc<Command> {
        let Command::KillCoordinator(kill) = &*command else {
            return command;
        };
        let found = self.cluster.transaction_leader(&kill.transactional_id);
        let kill = kill.clone();
        Arc::new(Command::KillCoordinator(CoordinatorKill { found, ..kill }))
    }

    /// The output of a tool that the timeline runs.
    fn show(&self, at: SimTime, command: &Command) -> Result<Option<Fact>, Cow<'static, str>> {
        let Command::Inquire(Inquiry::Transactions(inquiry)) = command else {
            return Ok(None);
        };
        let here = (&*self.config, at);
        let answer = self.cluster.transactions_answer(inquiry, here)?;
        Ok(Some(Fact::TransactionsShown {
            inquiry: inquiry.clone(),
            answer: Arc::new(answer),
        }))
    }

    /// Applies `act` to members of a group. Fails only if it fails for all of them.
    fn each_member(
        &mut self,
        at: SimTime,
        members: Vec<ConsumerIndex>,
        mut act: impl FnMut(&mut Consumer, &mut Context<'_>) -> Result<(), &'static str>,
    ) -> Result<(), &'static str> {
        let (mut ctx, consumers) = self.split_consumers(at);
        let mut outcome = Err("the group has no members");
        for member in members {
            let this = act(&mut consumers[member.index()], &mut ctx);
            outcome = if outcome.is_ok() { outcome } else { this };
        }
        outcome
    }

    /// The members within a group's current size; all of them if it is scaled to zero.
    fn fault_targets(&self, group: GroupIndex) -> Vec<ConsumerIndex> {
        let members = self.members_of(group);
        let (deployed, removed): (Vec<_>, _) =
            members.partition(|&it| self.deployed_at(it).is_some());
        if deployed.is_empty() {
            removed
        } else {
            deployed
        }
    }

    pub(super) fn execute(
        &mut self,
        at: SimTime,
        command: &Command,
    ) -> Result<(), Cow<'static, str>> {
        self.execute_until(at, command, None)
    }

    #[expect(clippy::too_many_lines, reason = "one exhaustive match")]
    fn execute_until(
        &mut self,
        at: SimTime,
        command: &Command,
        until: Option<SimTime>,
    ) -> Result<(), Cow<'static, str>> {
        self.count_turns(at);
        if matches!(
            command,
            Command::SetBroker { .. }
                | Command::SetTopic { .. }
                | Command::CreateTopic(_)
                | Command::DeleteTopic(..)
        ) {
            self.check_admin_at(at, command)?;
        }
        if let Command::Producer(producer, fault) = command
            && self.external_producer() == Some(*producer)
        {
            return Ok(self.on_real_process_fault(*fault)?);
        }
        self.check_command_is_simulated(command)?;
        let (mut ctx, cluster, producers) = self.split(at);
        let ctx = &mut ctx;
        match command {
            Command::Link(a, b, fault) => {
                self.change_links(at, (*a, *b), LinkChange::Apply(*fault))?;
            }
            Command::Broker(broker, fault) => cluster.on_fault(ctx, *broker, *fault)?,
            Command::KillCoordinator(kill) => {
                let found = kill
                    .found
                    .ok_or("the transactional id has no coordinator")?;
                let lose_tail_records = kill.lose_tail_records;
                cluster.on_fault(ctx, found, BrokerFault::Kill { lose_tail_records })?;
            }
            Command::SwallowResponses { broker, count } => cluster.swallow(*broker, *count),
            Command::Inject {
                error,
                partition,
                count,
            } => {
                let partition = cluster
                    .find(*partition)
                    .ok_or("the partition does not exist")?;
                cluster.inject(partition, *error, *count);
            }
            Command::SetBroker { broker, changes } => cluster.set_broker(ctx, *broker, changes),
            Command::SetQuota {
                entity,
                producer_byte_rate,
            } => cluster.set_quota(entity, *producer_byte_rate),

            Command::CreateTopic(new) => cluster.create_topic(ctx, new),
            Command::DeleteTopic(name, _) => cluster.delete_topic(ctx, name),
            Command::SetTopic { topic, changes } => cluster.set_topic(ctx, *topic, changes)?,
            Command::AddPartitions { topic, partitions } => {
                cluster.add_partitions(ctx, *topic, *partitions)?;
            }
            Command::PlacePartitions { topic, replicas } => {
                cluster.place_partitions(ctx, *topic, replicas)?;
            }
            Command::ElectLeaders {
                election,
                partition,
            } => cluster.run_election(ctx, *election, *partition)?,
            Command::Reassign(reassign) => cluster.on_reassign(ctx, reassign)?,
            Command::AbortTransaction(abort) => cluster.abort_transaction(ctx, abort)?,
            Command::ForceTerminate(id) => cluster.force_terminate(ctx, id)?,

            Command::Producer(producer, fault) => {
                producers[producer.index()].on_fault(ctx, *fault)?;
            }
            Command::CloneProducer { original, .. } if producers[original.index()].has_source() => {
                return Err("a producer with a `source` cannot be cloned; use `count`".into());
            }
            Command::CloneProducer { original, clone } => self.start_clone(at, *original, *clone),
            Command::SetClient {
                producer,
                key,
                value,
            } => {
                let release = self.release(at, &Deploy::of_setting(*producer, key, value), None);
                let (mut ctx, cluster, producers) = self.split(at);
                producers[producer.index()].set_client(&mut ctx, (key, value))?;
                if key == "client.id" {
                    cluster.name_client(*producer, value);
                }
                self.reconfigurations += 1;
                self.releases.push(Arc::new(release));
            }
            Command::SetRate {
                producer,
                micro_records_per_second: rate,
            } => producers[producer.index()].set_rate(ctx, *rate, until)?,

            Command::Consumer(consumer, fault) => {
                let (mut ctx, consumers) = self.split_consumers(at);
                consumers[consumer.index()].on_fault(&mut ctx, *fault)?;
            }
            Command::Group(group, fault) => {
                let members = self.fault_targets(*group);
                self.each_member(at, members, |member, ctx| member.on_fault(ctx, *fault))?;
            }
            Command::SetConsumerRate {
                group,
                micro_records_per_second: rate,
            } => {
                let members = self.members_of(*group).collect();
                self.each_member(at, members, |member, ctx| member.set_rate(ctx, *rate))?;
            }
            Command::ResetOffsets(reset) => cluster.reset_offsets(ctx.config, reset)?,
            Command::DeleteOffsets { group, scope } => {
                cluster.delete_offsets(ctx.config, *group, scope)?;
            }
            Command::DeleteGroup(group) => cluster.delete_group(ctx.config, *group)?,

            Command::RestartBroker(broker) => {
                if !cluster.broker(*broker).is_stopping_or_down() {
                    self.apply_command(at, Command::Broker(*broker, BrokerFault::Stop))
                        .ok_or("the broker cannot shut down now")?;
                }
                self.execute(at, &Command::StartWhenDown(*broker))?;
            }
            Command::StartWhenDown(broker) => cluster.start_when_down(ctx, *broker)?,
            Command::RevertLink(a, b, fault) => {
                self.change_links(at, (*a, *b), LinkChange::Revert(*fault))?;
            }
            Command::RevertDiskRate(broker) => cluster.revert_disk_rate(ctx, *broker),
            Command::ResizeDisk(broker, size) => cluster.resize_disk(ctx, *broker, *size),
            Command::ResizeHeap(broker, size) => cluster.resize_heap(*broker, *size)?,
            Command::Roll(broker) => cluster.roll(*broker)?,
            Command::RestartInTurn(broker) => cluster.restart_in_turn(ctx, *broker),
            Command::DelayRequest(delay) => self.request_delays.push(*delay),
            Command::IdleTimeout(a, b, timeout) => {
                let is_found = self.network.set_idle_timeout((*a, *b), |_| *timeout);
                is_found
                    .then_some(())
                    .ok_or("there is no client link between these hosts")?;
            }
            Command::RevertIdleTimeout(a, b) => {
                self.network
                    .set_idle_timeout((*a, *b), |configured| configured);
            }
            Command::Address(address, clients, fault) => {
                self.access.set_address(*address, *clients, *fault);
            }
            Command::FailScrapes(host) => self.failing_scrapes.push(*host),
            Command::HealScrapes(host) => self.failing_scrapes.retain(|it| it != host),
            Command::Credential(credential, validity) => {
                self.access.check(credential)?;
                self.access.set_credential(credential, *validity, at);
            }
            Command::Deploy(deploy) => self.deploy(at, deploy)?,
            Command::Produce(tool) => self.start_tool(at, tool),
            Command::ResetGroups(reset) => self.reset_groups(at, reset)?,
            Command::StoreQuota(entity, key, bits) => {
                self.store_quota((entity.clone(), *key), *bits);
            }
            Command::Deferred(_) => return Err("its names are not resolved".into()),
            Command::AddAcls(acls) => self.authorizer_mut()?.acls.extend(acls.iter().cloned()),
            Command::RemoveAcls(filter) => self
                .authorizer_mut()?
                .acls
                .retain(|acl| !filter.selects(acl)),

            Command::Inquire(_) | Command::RevertRate(_) | Command::Follow { .. } => {}
        }
        Ok(())
    }
}
