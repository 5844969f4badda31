//! Why records were lost after their acknowledgement.

use super::evidence::Evidence;
use super::{Cause, Context, Effect, Explanation, Link, Mechanism};
use crate::kafka::settings::Acks;
use crate::sim::ids::ProducerIndex;

const LEADER_ONLY: &str = "with acks=1, the leader acknowledges records that its followers lack";

impl Context<'_> {
    pub(super) fn loss(self, producer: ProducerIndex, evidence: &Evidence) -> Explanation {
        let acks = self.simulation.client_settings(producer).acks();
        let truncated = evidence.truncated.filter(|&(_, at)| {
            acks != Some(Acks::None) || evidence.interrupted(None).is_none_or(|it| it.1 <= at)
        });
        let Some((partition, _)) = truncated else {
            let cause = self
                .earlier_fault(producer, evidence)
                .or_else(|| self.silent_rejection(producer));
            let cause = cause.unwrap_or_else(|| self.current_delay_cause(producer));
            let text = match acks {
                Some(Acks::None) => {
                    "with acks=0, a record counts as delivered once it is written to the socket"
                }
                // A replaced leader goes on acknowledging, and truncates its log only later.
                Some(Acks::Leader) => LEADER_ONLY,
                _ => return cause,
            };
            return cause.after(Mechanism::WeakAcks, Link::now(text.to_owned()));
        };
        let view = self.simulation.partition_state(partition);
        let settings = self.simulation.topic_settings(view.topic);
        let cause = self.follow(Cause::Effect(Effect::Truncated(partition)));
        let because = |mechanism, text: &str| cause.after(mechanism, Link::now(text.to_owned()));
        match acks {
            _ if view.replicas.len() == 1 => {
                because(Mechanism::FewCopies, "the partition has only one replica")
            }
            Some(Acks::None) => because(
                Mechanism::WeakAcks,
                "with acks=0, the client waits for no replica",
            ),
            Some(Acks::Leader) => because(Mechanism::WeakAcks, LEADER_ONLY),
            _ if settings.is_some_and(|it| it.unclean_leader_election) => because(
                Mechanism::UncleanElection,
                "unclean.leader.election.enable=true lets an out-of-sync replica lead",
            ),
            _ if self
                .insight
                .ledger()
                .sites_of(partition)
                .is_some_and(|it| it.unclean_epoch.is_some()) =>
            {
                because(
                    Mechanism::UncleanElection,
                    "an unclean election made an out-of-sync replica the leader",
                )
            }
            _ => {
                let text = format!(
                    "acks=all waits only for the replicas that are in sync (min.insync.replicas={})",
                    view.min_isr
                );
                because(Mechanism::FewCopies, &text)
            }
        }
    }
}
