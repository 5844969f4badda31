//! The remedy that undoes each kind of fault.

use super::Remedy;
use crate::sim::command::operation::Step;
use crate::sim::command::{BrokerFault, Command, ConsumerFault, ProducerFault};

/// The remedy that a replay without this step tests.
pub(crate) fn repair_of(step: &Step) -> Remedy {
    match step {
        Step::Command(command) => match command {
            Command::SetClient { .. }
            | Command::SetTopic { .. }
            | Command::SetBroker { .. }
            | Command::SetQuota { .. } => Remedy::RollBack,
            Command::Broker(_, BrokerFault::DiskRate(_)) => Remedy::RepairDisk,
            Command::Broker(_, BrokerFault::DiskFull) => Remedy::LargerDisk,
            Command::Broker(_, BrokerFault::Slow(_) | BrokerFault::Pause) => Remedy::RepairBroker,
            Command::Broker(..) | Command::KillCoordinator(_) => Remedy::RestoreBroker,
            Command::Link(..) | Command::SwallowResponses { .. } => Remedy::RepairNetwork,
            Command::Producer(_, ProducerFault::Restart)
            | Command::Consumer(_, ConsumerFault::Restart)
            | Command::Group(_, ConsumerFault::Restart) => Remedy::StopGracefully,
            Command::Producer(..) | Command::Consumer(..) | Command::Group(..) => {
                Remedy::RestoreProcess
            }
            Command::ResetOffsets(_) | Command::DeleteOffsets { .. } | Command::DeleteGroup(_) => {
                Remedy::RewindOffsets
            }
            Command::Inject { .. } => Remedy::RemoveError,
            Command::SetRate { .. } => Remedy::LowerRate,
            Command::SetConsumerRate { .. } => Remedy::FasterConsumers,
            _ if command.growth().is_some() => Remedy::KeepPartitions,
            _ => Remedy::AvoidCommand,
        },
        Step::Deploy(it) if it.application.rate.is_some() && it.settings.is_empty() => {
            Remedy::LowerRate
        }
        Step::Deploy(_) | Step::ResizeHeap(..) => Remedy::RollBack,
        Step::ResizeDisk(..) => Remedy::LargerDisk,
        Step::AddAcls(_) => Remedy::RemoveDenial,
        Step::ResetGroups(_) => Remedy::RewindOffsets,
        Step::RemoveAcls(_) => Remedy::GrantAccess,
        Step::Credential(..) => Remedy::RenewCredentials,
        Step::Address(..) => Remedy::CorrectAddress,
        Step::Restart(_) | Step::RestartInTurn(_) => Remedy::RestoreBroker,
        Step::DelayRequest(_) | Step::IdleTimeout(..) => Remedy::RepairNetwork,
        Step::Start(_)
        | Step::Roll(_)
        | Step::RevertLink(..)
        | Step::RevertDiskRate(_)
        | Step::RevertRate(_)
        | Step::RevertIdleTimeout(..)
        | Step::FailScrapes(_)
        | Step::HealScrapes(_)
        | Step::Produce(_)
        | Step::StoreQuota(..)
        | Step::Deferred(_) => Remedy::AvoidCommand,
    }
}
