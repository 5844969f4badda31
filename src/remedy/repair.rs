//! The remedy that undoes each kind of fault.

use super::Remedy;
use crate::sim::command::{BrokerFault, Command, ConsumerFault, ProducerFault};

/// The remedy that a replay without this command tests.
pub(crate) fn repair_of(command: &Command) -> Remedy {
    match command {
        Command::Deploy(it) if it.application.rate.is_some() && it.settings.is_empty() => {
            Remedy::LowerRate
        }
        Command::SetClient { .. }
        | Command::SetTopic { .. }
        | Command::SetBroker { .. }
        | Command::SetQuota { .. }
        | Command::Deploy(_)
        | Command::ResizeHeap(..) => Remedy::RollBack,
        Command::Broker(_, BrokerFault::DiskRate(_)) => Remedy::RepairDisk,
        Command::Broker(_, BrokerFault::DiskFull) | Command::ResizeDisk(..) => Remedy::LargerDisk,
        Command::Broker(_, BrokerFault::Slow(_) | BrokerFault::Pause) => Remedy::RepairBroker,
        Command::Broker(..)
        | Command::KillCoordinator(_)
        | Command::RestartBroker(_)
        | Command::RestartInTurn(_) => Remedy::RestoreBroker,
        Command::Link(..)
        | Command::SwallowResponses { .. }
        | Command::DelayRequest(_)
        | Command::IdleTimeout(..) => Remedy::RepairNetwork,
        Command::Producer(_, ProducerFault::Restart)
        | Command::Consumer(_, ConsumerFault::Restart)
        | Command::Group(_, ConsumerFault::Restart) => Remedy::StopGracefully,
        Command::Producer(..) | Command::Consumer(..) | Command::Group(..) => {
            Remedy::RestoreProcess
        }
        Command::ResetOffsets(_)
        | Command::DeleteOffsets { .. }
        | Command::DeleteGroup(_)
        | Command::ResetGroups(_) => Remedy::RewindOffsets,
        Command::Inject { .. } => Remedy::RemoveError,
        Command::SetRate { .. } => Remedy::LowerRate,
        Command::SetConsumerRate { .. } => Remedy::FasterConsumers,
        Command::AddAcls(_) => Remedy::RemoveDenial,
        Command::RemoveAcls(_) => Remedy::GrantAccess,
        Command::Credential(..) => Remedy::RenewCredentials,
        Command::Address(..) => Remedy::CorrectAddress,
        _ if command.growth().is_some() => Remedy::KeepPartitions,
        _ => Remedy::AvoidCommand,
    }
}
