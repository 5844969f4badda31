//! The events that a group coordinator writes to its simulated server log: rebalances, departed
//! members and new generations.

use crate::sim::cluster::Cluster;
use crate::sim::fact::log_event::{GroupEvent, LogEvent, Member, Process, Reason, listed};
use crate::sim::ids::GroupIndex;
use crate::sim::runtime::context::Context;
use crate::sim::view::GroupState;

impl Cluster {
    pub(super) fn log_group(&self, ctx: &mut Context<'_>, index: GroupIndex, event: GroupEvent) {
        if let Some(at) = self.groups[index.index()].host {
            ctx.log(Process::Broker(at), None, LogEvent::Group(index, event));
        }
    }

    /// Logs a member's departure, and the reason for a rebalance unless one is being prepared.
    pub(super) fn log_reason(
        &self,
        ctx: &mut Context<'_>,
        index: GroupIndex,
        member: Member,
        reason: Reason,
    ) {
        if let Reason::Left(why) = reason {
            self.log_group(ctx, index, GroupEvent::Left(member, why));
        }
        let group = &self.groups[index.index()];
        if group.state != GroupState::PreparingRebalance {
            self.log_group(
                ctx,
                index,
                GroupEvent::Rebalancing(member, reason, group.generation),
            );
        }
    }

    /// Logs the dynamic members that have not rejoined. Call it before they are removed.
    pub(super) fn log_late(&self, ctx: &mut Context<'_>, index: GroupIndex) {
        let members = self.groups[index.index()].members.iter();
        let late = members.filter(|it| it.joining.is_none() && it.join.instance.is_none());
        let late = listed(late.map(|it| (it.consumer, it.id)));
        if !late.is_empty() {
            self.log_group(ctx, index, GroupEvent::Late(late));
        }
    }

    /// Logs the next generation. Call it before the generation is incremented.
    pub(super) fn log_generation(&self, ctx: &mut Context<'_>, index: GroupIndex) {
        let group = &self.groups[index.index()];
        let number = group.generation + 1;
        let members = group.members.len() as u32;
        self.log_group(ctx, index, GroupEvent::Generation { number, members });
    }
}
