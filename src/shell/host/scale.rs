//! Scales workloads for the simulated `kubectl` and `docker compose`, and tracks which brokers and
//! clients have a pod or container.

use super::{Control, Phase, Seen};
use crate::command::Kind;
use crate::logs::processes::Life;
use crate::shell::machine::{Machine, Status, Stop, problem, unsupported};
use crate::shell::options::Options;
use crate::shell::tool;
use crate::sim::config::Peer;
use crate::sim::fact::log_event::Process;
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

    /// When a broker or producer was scaled away, unless a rewind has undone that.
    fn scaled_down(&self, process: Process) -> Option<SimTime> {
        let at = self.state.scaled_down.get(&process).copied();
        at.filter(|it| *it <= self.now())
    }

    /// [`Self::deployed`], without brokers and producers that have ended because of scaling.
    pub(super) fn pods(&self, processes: &[Process]) -> Vec<Process> {
        let mut pods = self.deployed(processes);
        pods.retain(|&process| {
            let seen = self.see(process);
            let is_gone = |at| matches!(seen.phase, Phase::Ended(_)) && seen.life.started <= at;
            !self.scaled_down(process).is_some_and(is_gone)
        });
        pods
    }

    /// When a process's pods were deleted, up to now.
    pub(super) fn deletions(&self, process: Process) -> impl Iterator<Item = SimTime> {
        let all = self.state.deleted.get(&process).into_iter().flatten();
        let rolled = match process {
            Process::Broker(it) => Some(self.backend.simulation().rolled_at(it)),
            _ => None,
        };
        all.copied()
            .chain(rolled.into_iter().flatten())
            .filter(|it| *it <= self.now())
    }

    /// Stops or restarts processes by deleting their pods.
    pub(super) fn delete_pods(&mut self, pods: &[Process], control: Control) -> Result<(), Stop> {
        let now = self.now();
        self.control(pods, control)?;
        for &process in pods {
            self.state.deleted.entry(process).or_default().push(now);
        }
        Ok(())
    }

    /// [`Self::see`] for a pod, whose history starts with a release or after a deletion.
    pub(super) fn pod(&self, process: Process) -> Seen {
        let mut seen = self.see(process);
        let life = &mut seen.life;
        let deleted = self.deletions(process).max().unwrap_or(SimTime::NEVER);
        let changes = self.backend.processes().audit.processes.iter();
        let mut starts = changes.filter(|it| deleted <= it.0 && it.1 == (process, None));
        if let Some(&(created, _)) = starts.next().filter(|it| life.created <= it.0) {
            life.created = created;
            life.restarts = starts.filter(|it| created < it.0).count() as u32;
            if life.restarts == 0 && !life.is_down {
                *life = Life::new(created);
            }
        }
        let start = match process {
            Process::Producer(it) => self.backend.simulation().config().producers[it.index()].start,
            _ => self.created(process).unwrap_or_default(),
        };
        life.created = life.created.max(start).min(self.now());
        seen
    }

    /// Runs a command in a container, which must be running.
    pub(super) fn in_container(&mut self, name: &str, options: &Options) -> Status {
        let processes = self.find(name).unwrap_or_default();
        let is_ended = |it: &Process| matches!(self.see(*it).phase, Phase::Ended(_));
        if !processes.is_empty() && processes.iter().all(is_ended) {
            let text = format!(
                "the container `{name}` is not running\nuse `ssh {name} COMMAND` for its host"
            );
            return Err(Stop::Failed(problem(&text).of_kind(Kind::Rejected)));
        }
        // `-e NAME` passes on the caller's value.
        let assignment = |text: &str| {
            let mut exported = self.state.scope.environment();
            match exported.find(|it| it.0 == text) {
                Some((name, it)) => Some(format!("{name}={}", it.text()?)),
                None => text.contains('=').then(|| text.to_owned()),
            }
        };
        let environment: Vec<_> = options
            .values("e")
            .into_iter()
            .filter_map(assignment)
            .collect();
        self.on_host(name, &environment, &options.operands)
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
                let name = self.service_name(first);
                let count = pods.len();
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
            let now = self.now();
            let removed = self.pods(&pods[replicas..]);
            self.delete_pods(&removed, Control::Stop)?;
            self.state
                .scaled_down
                .extend(removed.into_iter().map(|it| (it, now)));
            return self.control(&pods[..replicas], Control::Start).map(drop);
        };
        let name = self.service_name(first);
        let deployed = self.deployed(pods);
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
