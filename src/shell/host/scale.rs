//! Scales a workload, and tells which of its processes have a pod or container.

use super::Control;
use crate::shell::machine::{Machine, Stop, unsupported};
use crate::shell::tool;
use crate::sim::config::Peer;
use crate::sim::log_event::Process;
use crate::sim::time::SimTime;

impl Machine<'_> {
    /// When a process's pod was created; `None` if its workload is scaled to fewer pods.
    pub(super) fn created(&self, process: Process) -> Option<SimTime> {
        match process {
            Process::Consumer(it) => self.backend.simulation().deployed_at(it),
            _ => Some(SimTime::ZERO),
        }
    }

    /// The processes that have a pod.
    pub(super) fn deployed(&self, processes: &[Process]) -> Vec<Process> {
        let all = processes.iter().copied();
        all.filter(|it| self.created(*it).is_some()).collect()
    }

    /// The processes that have a pod. Starting also brings back a group that is scaled to zero.
    pub(super) fn controlled(&self, processes: &[Process], control: Control) -> Vec<Process> {
        let simulation = self.backend.simulation();
        let is_revived = |process| {
            let Process::Consumer(it) = process else {
                return false;
            };
            let mut members =
                simulation.members_of(simulation.config().consumers[it.index()].group);
            control == Control::Start && members.all(|it| simulation.deployed_at(it).is_none())
        };
        let all = processes.iter().copied();
        all.filter(|&it| self.created(it).is_some() || is_revived(it))
            .collect()
    }

    /// Fails unless a workload can have this many replicas. Only consumer groups can grow.
    pub(super) fn check_replicas(&self, pods: &[Process], replicas: usize) -> Result<(), Stop> {
        match pods.first() {
            Some(&first) if pods.len() < replicas && !matches!(first, Process::Consumer(_)) => {
                let (name, count) = (self.service_name(first), pods.len());
                Err(unsupported(format!(
                    "adding replicas is not supported for `{name}`, which has {count}\n\
                     only consumer groups can be scaled up"
                )))
            }
            _ => Ok(()),
        }
    }

    /// Scales the workload that consists of `pods`.
    pub(super) fn scale_workload(&mut self, pods: &[Process], replicas: usize) -> Result<(), Stop> {
        self.check_replicas(pods, replicas)?;
        let Some(&first @ Process::Consumer(member)) = pods.first() else {
            self.control(&pods[replicas..], Control::Stop)?;
            return self.control(&pods[..replicas], Control::Start).map(drop);
        };
        let (name, deployed) = (self.service_name(first), self.deployed(pods));
        let group = self.backend.simulation().config().consumers[member.index()].group;
        if deployed.len() == replicas && !self.backend.is_changing(Peer::Group(group)) {
            return self.control(&deployed, Control::Start).map(drop);
        }
        self.ask(&tool::join(&[
            "deploy",
            &name,
            &format!("replicas={replicas}"),
        ]))?;
        self.backend.settle();
        Ok(())
    }
}
