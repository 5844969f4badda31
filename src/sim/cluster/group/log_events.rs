//! What a group coordinator writes to its log.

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

    /// A member gives a reason for a rebalance, which starts one unless one is being prepared.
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

    /// Before dynamic members that have not rejoined are removed.
    pub(super) fn log_late(&self, ctx: &mut Context<'_>, index: GroupIndex) {
        let members = self.groups[index.index()].members.iter();
        let late = members.filter(|it| it.joining.is_none() && it.join.instance.is_none());
        let late = listed(late.map(|it| (it.consumer, it.id)));
        if !late.is_empty() {
            self.log_group(ctx, index, GroupEvent::Late(late));
        }
    }

    /// Before the next generation begins.
    pub(super) fn log_generation(&self, ctx: &mut Context<'_>, index: GroupIndex) {
        let group = &self.groups[index.index()];
        let (number, members) = (group.generation + 1, group.members.len() as u32);
        self.log_group(ctx, index, GroupEvent::Generation { number, members });
    }
}
