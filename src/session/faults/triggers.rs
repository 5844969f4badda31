//! What can start an incident, in the sentences of a demo's captions: a fault, a command, a burst,
//! a hot key or a service that starts late.

mod clause;

use super::Fault;
use super::changes::LoadStep;
use crate::compact::Sort;
use crate::insight::observation::load_scale::scheduled_rate;
use crate::insight::observation::names;
use crate::session::Session;
use crate::sim::command::Command;
use crate::sim::config::{Config, RATE_MAX};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;

/// The longest clause that two triggers share.
const JOINT_CHARS_MAX: usize = 120;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Trigger {
    pub(crate) at: SimTime,
    /// When a fault or a burst is over.
    pub(crate) end: Option<SimTime>,
    /// Without its capital and its full stop. It is not escaped.
    pub(crate) clause: String,
    pub(crate) kind: Kind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Fault,
    /// A command that breaks nothing.
    Change,
    /// A change that restarts a client, as its rollback does too.
    Deploy,
    /// More load, or a command that sets it.
    Load,
    /// Less load.
    Relief,
}

impl Session {
    /// The triggers so far, in time order.
    pub(crate) fn triggers(&self) -> Vec<Trigger> {
        let config = self.simulation.config();
        let faults = self.applied_faults();
        let applied = faults
            .iter()
            .filter(|it| !self.has_refused(&it.commands[0]));
        let mut triggers: Vec<_> = applied.map(|it| self.trigger_of(it)).collect();
        let steps = self.load_steps();
        let past = steps.iter().filter(|it| it.at <= self.now());
        triggers.extend(past.map(|it| of_load(it, config)));
        triggers.stable_sort_by_key(|it| it.at);

        // Like triggers that come together are told together.
        triggers.dedup_by(|next, first| {
            let is_joint = (next.at, next.end, next.kind) == (first.at, first.end, first.kind)
                && first.clause.len() + next.clause.len() < JOINT_CHARS_MAX;
            if is_joint {
                first.clause = format!("{}, and {}", first.clause, next.clause);
            }
            is_joint
        });
        triggers
    }

    fn trigger_of(&self, fault: &Fault) -> Trigger {
        let commands = self.resolved_commands(&fault.commands[0]);
        let kind = match commands[..] {
            _ if self.change_of(fault).is_fault => Kind::Fault,
            [Command::SetRate { .. }, ..] => Kind::Load,
            _ if fault.is_deploy() => Kind::Deploy,
            _ => Kind::Change,
        };
        Trigger {
            at: fault.at,
            end: fault.end,
            clause: clause::of(fault, &commands, &self.simulation),
            kind,
        }
    }
}

/// `1,500 records/s`, or that there is no limit.
fn rate(micro_records_per_second: u64) -> String {
    if RATE_MAX * 1_000_000 <= micro_records_per_second {
        return "as many records as possible".to_owned();
    }
    number::records_per_second(micro_records_per_second as f64 / 1e6)
}

fn of_load(step: &LoadStep<'_>, config: &Config) -> Trigger {
    let service = if step.service == step.producer.name {
        format!("`{}`", step.service)
    } else {
        format!("each instance of `{}`", step.service)
    };
    let topic = step.load.topic;
    let trigger = |kind, clause| Trigger {
        at: step.at,
        end: None,
        clause,
        kind,
    };
    let Some([old, new]) = step.rates else {
        let rate = scheduled_rate(step.load, true)
            .map_or_else(|| rate(u64::MAX), number::records_per_second);
        let topic = names::topic(config, topic);
        return trigger(
            Kind::Load,
            format!("{service} starts, and sends {rate} to `{topic}`"),
        );
    };

    let [before, after] = [old, new].map(|it| it.micro_records_per_second);
    let kind = if after < before {
        Kind::Relief
    } else {
        Kind::Load
    };
    let is_alone = step.producer.loads.len() == 1;
    let clause = match step.key() {
        Some(key) if after == 0 => format!("the traffic of key `{}` stops", names::key(key)),
        Some(key) if kind == Kind::Relief => {
            format!(
                "the traffic of key `{}` falls to {}",
                names::key(key),
                rate(after)
            )
        }
        Some(key) => {
            let client = &step.producer.client;
            let number = client.partition_of_key(key, config.partitions_of(topic));
            let topic = names::topic(config, topic);
            let target =
                number.map(|it| format!(", all of which hash to partition `{topic}-{it}`"));
            let target = target.unwrap_or_default();
            format!("key `{}` now gets {}{target}", names::key(key), rate(after))
        }
        None if after == 0 && is_alone => format!("{service} stops sending"),
        None if after == 0 => format!("the extra load of {service} stops"),
        None if before == 0 && is_alone => format!("{service} starts to send {}", rate(after)),
        None if before == 0 => format!("{service} gets an extra load of {}", rate(after)),
        None => {
            let verb = match (kind, new.ramp == SimSpan::ZERO) {
                (Kind::Relief, _) => "falls",
                (_, true) => "jumps",
                (_, false) => "begins to climb",
            };
            let from = number::signed_count(before as f64 / 1e6);
            format!(
                "the load of {service} {verb} from {from} to {}",
                rate(after)
            )
        }
    };
    trigger(kind, clause)
}
