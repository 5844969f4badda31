//! The remedy that undoes each kind of fault.

use super::Remedy;
use crate::sim::command::{BrokerFault, Command, ConsumerFault, ProducerFault};

/// The remedy that a replay without this command tests.
pub(crate) fn repair_of(command: &Command) -> Remedy {
    match command {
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
        Command::Deploy(it) if it.application.rate.is_some() && it.settings.is_empty() => {
            Remedy::LowerRate
        }
        Command::Deploy(_) | Command::ResizeHeap(..) => Remedy::RollBack,
        Command::ResizeDisk(..) => Remedy::LargerDisk,
        Command::AddAcls(_) => Remedy::RemoveDenial,
        Command::ResetGroups(_) => Remedy::RewindOffsets,
        Command::RemoveAcls(_) => Remedy::GrantAccess,
        Command::Credential(..) => Remedy::RenewCredentials,
        Command::Address(..) => Remedy::CorrectAddress,
        Command::RestartBroker(_) | Command::RestartInTurn(_) => Remedy::RestoreBroker,
        Command::DelayRequest(_) | Command::IdleTimeout(..) => Remedy::RepairNetwork,
        _ if command.growth().is_some() => Remedy::KeepPartitions,
        _ => Remedy::AvoidCommand,
    }
}
