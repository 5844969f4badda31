//! The simulated shell's `kubectl`: brokers are the stateful set `kafka`, clients are deployments.

mod describe;
mod events;
mod platform;
mod releases;

use super::{Control, Phase, row, table};
use crate::command::Kind;
use crate::logs::processes::Exit;
use crate::shell::machine::{Machine, Status, Stop, invalid, problem, unsupported};
use crate::shell::options::Options;
use crate::shell::{expand, filters};
use crate::sim::fact::BrokerState;
use crate::sim::fact::log_event::Process;
use crate::text::pattern::is_in;
use platform::{RESIZE, VOLUMES};

const OPTIONS: &str = "namespace,n= context= kubeconfig= c,container= A,all-namespaces i,stdin \
    t,tty q,quiet o,output= l,selector= w,watch no-headers all force grace-period= now wait? \
    timeout= replicas= n,tail= S,since,since-time= f,follow p,previous timestamps all-containers \
    prefix for= show-labels to-revision= revision= list sort-by= field-selector= types=";
const VERBS: &str = "use get, describe, events, logs, exec, delete pod, wait, scale, set env, \
    patch pvc, cp, or rollout restart, status, history or undo";
const TOP: &str = "`kubectl top` is not simulated; use `query jvm_memory_used_bytes` or `iostat`";
const PODS: &str = "pod pods po";
const WORKLOADS: &str = "deployment deployments deploy statefulset statefulsets sts";
/// A rollout checks this often whether a pod is ready.
const PROBE_SECONDS: u64 = 5;

const fn workload_kind(process: Process) -> &'static str {
    match process {
        Process::Broker(_) => "statefulset",
        _ => "deployment",
    }
}

impl Machine<'_> {
    pub(super) fn kubectl(&mut self, words: &[String]) -> Status {
        // These have options of their own.
        let start = Options::parse_until(words, OPTIONS, 0)?.operands;
        match start.first().map(String::as_str) {
            Some("patch") => return self.patch(words),
            Some("top") => return Err(unsupported(TOP)),
            Some("edit") if start.iter().any(|it| it.starts_with("pvc")) => {
                return Err(unsupported(format!("editing is not simulated; {RESIZE}")));
            }
            _ => {}
        }
        // Without `--`, the command of `exec` starts after the pod.
        let is_old_exec = words.iter().any(|it| it == "exec") && !words.iter().any(|it| it == "--");
        let last = if is_old_exec { 2 } else { usize::MAX };
        let mut options = Options::parse_until(words, OPTIONS, last)?;
        let mut verb = options.shift("a command")?;
        if is_in(&verb, "rollout set") {
            verb = format!("{verb} {}", options.shift("a subcommand")?);
        }
        let is_events = |it: &String| is_in(it, "events event ev");
        if verb == "get" && options.operands.first().is_some_and(is_events) {
            "events".clone_into(&mut verb);
            options.operands.remove(0);
        }
        if verb != "events" && (options.has("sort-by") || options.has("field-selector")) {
            return Err(unsupported(
                "only events can be sorted or selected by field; use `sort` or `grep`",
            ));
        }
        match verb.as_str() {
            "exec" => {
                let pod = options.shift("a pod")?;
                self.in_container(pod.rsplit('/').next().unwrap_or(&pod), &options)
            }
            "events" => self.print_events(&options),
            "rollout history" => self.history(&mut options),
            "cp" => self.copy_operands(&options),
            "get" => self.get(&mut options),
            "describe" => self.describe(&mut options),
            "logs" => self.pod_logs(&mut options),
            "delete" => self.delete(&mut options),
            "rollout restart" => self.rollout(&mut options),
            "rollout undo" => self.undo(&mut options),
            "rollout status" | "wait" => self.await_ready(&mut options),
            "scale" => self.scale(&mut options),
            "set env" => self.set_env(&mut options),
            _ => Err(unsupported(format!(
                "`kubectl {verb}` is not supported\n{VERBS}"
            ))),
        }
    }

    /// Reads `KIND NAME…` or `KIND/NAME…`, and returns whether the kind is a workload.
    fn resources(&self, options: &mut Options) -> Result<(bool, Vec<Process>), Stop> {
        let first = options.shift("a resource, such as `pods`")?;
        let kind = first.split(['/', '.']).next().unwrap_or_default();
        let is_workload = is_in(kind, WORKLOADS);
        if !is_workload && !is_in(kind, PODS) {
            let hint = "use pods, deployments, statefulsets, or `get` of events, nodes or pvc";
            return Err(unsupported(format!(
                "the resource type `{kind}` is not simulated\n{hint}"
            )));
        }
        if first.contains('/') {
            options.operands.insert(0, first.clone());
        }
        let mut processes = Vec::new();
        for name in &options.operands {
            let name = name.rsplit('/').next().unwrap_or(name);
            processes.extend(if is_workload {
                self.find_service(name)?
            } else {
                self.find(name)?
            });
        }
        if !is_workload && !processes.is_empty() && self.pods(&processes).is_empty() {
            let name = self.host_name(processes[0]);
            let text = format!("pods \"{name}\" not found\nits workload is scaled down");
            return Err(Stop::Failed(problem(&text)));
        }
        if options.operands.is_empty() {
            processes = self.selected(options.value("l"))?;
            let wants_brokers = kind.starts_with('s');
            processes
                .retain(|it| !is_workload || matches!(it, Process::Broker(_)) == wants_brokers);
        }
        Ok((is_workload, processes))
    }

    /// Labels are not simulated, so a selector's values are taken as names of workloads.
    fn selected(&self, selector: Option<&str>) -> Result<Vec<Process>, Stop> {
        let Some(selector) = selector else {
            return Ok(self.everything());
        };
        expand::check_set(&[selector])?;
        let terms = selector.split(',').filter_map(|it| it.rsplit_once('='));
        let found = terms.filter_map(|(key, value)| match key {
            "strimzi.io/cluster" => Some(self.brokers()),
            _ => self.find_service(value).ok(),
        });
        let found = found
            .min_by_key(Vec::len)
            .filter(|_| !selector.contains('!'));
        found.ok_or_else(|| {
            unsupported(format!(
                "the selector `{selector}` names no workload\nuse `app=kafka`, or a client's name"
            ))
        })
    }

    fn inspected_pods(&mut self, options: &Options, processes: &[Process]) {
        self.inspected_status((!options.operands.is_empty()).then_some(processes));
    }

    /// Groups processes by their workload.
    fn workloads(&self, processes: &[Process]) -> Vec<(String, Vec<Process>)> {
        let mut workloads: Vec<(String, Vec<Process>)> = Vec::new();
        for &process in processes {
            let name = self.service_name(process);
            match workloads.iter_mut().find(|it| it.0 == name) {
                Some(workload) => workload.1.push(process),
                None => workloads.push((name, vec![process])),
            }
        }
        workloads
    }

    /// The ready and the desired replicas of a workload.
    fn replicas(&self, processes: &[Process]) -> (usize, usize) {
        let pods = self.pods(processes);
        let ready = pods
            .iter()
            .filter(|it| self.see(**it).phase == Phase::Running);
        (ready.count(), pods.len())
    }

    fn get(&mut self, options: &mut Options) -> Status {
        let first = options.operands.first().cloned().unwrap_or_default();
        let (kind, mut rows) = if is_in(&first, "nodes node no") {
            ("node", self.node_rows())
        } else if is_in(&first, VOLUMES) {
            if !self.is_captured() {
                self.note(&format!("note: {RESIZE}, or `kubectl patch pvc`"));
            }
            ("persistentvolumeclaim", self.volume_rows())
        } else {
            return self.get_pods(options);
        };
        let names = &options.operands[1..];
        expand::check_set(names)?;
        if let Some(name) = names
            .iter()
            .find(|it| rows.iter().all(|row| row[0] != **it))
        {
            // A team's nodes and volumes have other names than the simulated ones.
            let problem = problem(&format!("{kind} `{name}` not found"));
            return Err(Stop::Failed(problem.of_kind(Kind::Unsupported)));
        }
        rows.retain(|it| names.is_empty() || it[0] == "NAME" || names.contains(&it[0]));
        self.print_rows(kind, &rows, options)
    }

    fn get_pods(&mut self, options: &mut Options) -> Status {
        let (is_workload, processes) = self.resources(options)?;
        self.inspected_pods(options, &processes);
        if matches!(options.value("o"), Some("yaml" | "json")) {
            return self.print(&self.manifests(is_workload, &processes, options));
        }
        let (kind, narrow, mut rows) = if is_workload {
            let mut rows = vec![row(&["NAME", "READY", "AGE", "IMAGES"])];
            for (name, pods) in self.workloads(&processes) {
                let (ready, desired) = self.replicas(&pods);
                let created = self.releases(&pods).first().map(|it| it.at.min(self.now()));
                let age = self.age_of(created.unwrap_or_default());
                let image = self.image(&pods);
                rows.push(row(&[&name, &format!("{ready}/{desired}"), &age, &image.0]));
            }
            ("deployment.apps", 3, rows)
        } else {
            let header = "NAME READY STATUS RESTARTS AGE IP NODE ZONE".split(' ');
            let mut rows = vec![header.map(str::to_owned).collect()];
            rows.extend(self.pods(&processes).iter().map(|it| self.pod_row(*it)));
            ("pod", 5, rows)
        };
        if options.value("o") != Some("wide") {
            for row in &mut rows {
                row.truncate(narrow);
            }
        }
        self.print_rows(kind, &rows, options)
    }

    /// Prints a header and rows that start with a name, in the format of `-o`.
    fn print_rows(&mut self, kind: &str, rows: &[Vec<String>], options: &Options) -> Status {
        let names = rows[1..].iter().map(|it| it[0].as_str());
        let text = match options.value("o") {
            None | Some("wide") => table(&rows[usize::from(options.has("no-headers"))..]),
            Some("name") => filters::unlines(names.map(|it| format!("{kind}/{it}"))),
            Some("jsonpath={.items[*].metadata.name}") => names.collect::<Vec<_>>().join(" "),
            Some("jsonpath={.items[0].metadata.name}") => names.take(1).collect(),
            Some(other) => {
                let hint = "use `-o wide`, `-o name` or `-o yaml` of a pod or deployment";
                return Err(unsupported(format!(
                    "kubectl: the output `{other}` is not supported\n{hint}"
                )));
            }
        };
        if options.has("w") {
            self.follow();
        }
        self.print(&text)
    }

    fn pod_row(&self, process: Process) -> Vec<String> {
        let seen = self.pod(process);
        let (ready, status) = match seen.phase {
            Phase::Created => ("0/1", "Pending"),
            Phase::Starting if seen.life.is_down => ("0/1", "ContainerCreating"),
            Phase::Starting => ("0/1", "Running"),
            Phase::Running => ("1/1", "Running"),
            Phase::Stopping => ("1/1", "Terminating"),
            Phase::Ended(Exit::Stopped) => ("0/1", "Completed"),
            Phase::Ended(_) => ("0/1", "Error"),
        };
        let restarts = match seen.life.restarts {
            0 => "0".to_owned(),
            count => format!("{count} ({} ago)", self.age_of(seen.life.started)),
        };
        let name = self.host_name(process);
        let age = self.age_of(seen.life.created);
        let [ip, node, zone] = self.placement(process);
        row(&[&name, ready, status, &restarts, &age, &ip, &node, &zone])
    }

    fn pod_logs(&mut self, options: &mut Options) -> Status {
        // The second operand would be a container.
        options.operands.truncate(1);
        if options.operands.is_empty() && !options.has("l") {
            return Err(invalid("kubectl logs needs a pod"));
        }
        if !options.operands.first().is_some_and(|it| it.contains('/')) {
            options.operands.insert(0, "pod".to_owned());
        }
        let (_, processes) = self.resources(options)?;
        let mut selection = self.selection(options)?;
        let epoch = |at| Some(self.backend.simulation().epoch_ms(at));
        if let [process] = processes[..] {
            // Unlike in Kubernetes, `--previous` still has the log of a deleted pod.
            let life = self.see(process).life;
            let mut start = life.started;
            if options.has("p") && !life.is_down {
                let (ended, _) = life.last_exit.ok_or_else(|| {
                    let pod = self.host_name(process);
                    let text = format!("previous terminated container in pod \"{pod}\" not found");
                    Stop::Failed(problem(&text))
                })?;
                start = life.previous_start;
                selection.until = epoch(ended);
            }
            selection.since = selection.since.max(epoch(start));
            selection.is_one_process = true;
        } else if options.has("p") {
            return Err("`--previous` needs one pod".into());
        }
        self.print_logs(&processes, &selection)
    }

    fn delete(&mut self, options: &mut Options) -> Status {
        let (is_workload, processes) = self.resources(options)?;
        if is_workload {
            let hint = "stop it with `kubectl scale --replicas=0`";
            return Err(unsupported(format!(
                "deleting a workload is not supported\n{hint}"
            )));
        }
        if options.operands.is_empty() && !options.has("all") && !options.has("l") {
            return Err(invalid("kubectl delete pod needs a name, `-l` or `--all`"));
        }
        if options.has("force") || options.has("now") || options.value("grace-period") == Some("0")
        {
            let mut brokers = processes.clone();
            brokers.retain(|it| matches!(it, Process::Broker(_)));
            self.control(&brokers, Control::Kill)?;
        }
        self.delete_pods(&processes, Control::Restart)?;
        let processes = self.deployed(&processes);
        let names = processes.iter().map(|it| self.host_name(*it));
        self.print(&filters::unlines(
            names.map(|it| format!("pod \"{it}\" deleted")),
        ))
    }

    fn report(&mut self, processes: &[Process], what: &str) -> Status {
        let workloads = self.workloads(processes).into_iter();
        let lines =
            workloads.map(|(name, pods)| format!("{}.apps/{name} {what}", workload_kind(pods[0])));
        self.print(&filters::unlines(lines))
    }

    /// Whether a pod is scaled away, or runs and has done so since it was last asked to restart.
    fn is_ready(&self, process: Process) -> bool {
        let seen = self.see(process);
        let asked = self
            .state
            .starts
            .get(&process)
            .filter(|it| **it <= self.now());
        let is_fenced = matches!(process, Process::Broker(it)
            if self.backend.simulation().broker(it).state == BrokerState::Fenced);
        let runs = seen.phase == Phase::Running
            && !is_fenced
            && asked.is_none_or(|it| *it <= seen.life.started);
        (runs || self.created(process).is_none()) && !self.is_changing(process)
    }

    /// Brokers restart one at a time, the last one first, so simulated time passes.
    fn rollout(&mut self, options: &mut Options) -> Status {
        let (_, processes) = self.resources(options)?;
        let (brokers, clients): (Vec<_>, Vec<_>) = processes
            .iter()
            .partition(|it| matches!(it, Process::Broker(_)));
        self.delete_pods(&clients, Control::Restart)?;
        self.report(&processes, "restarted")?;
        for (index, &broker) in brokers.iter().enumerate().rev() {
            self.delete_pods(&[broker], Control::Restart)?;
            if index > 0 {
                self.wait_for(broker, PROBE_SECONDS, Self::is_ready)?;
            }
        }
        Ok(0)
    }

    fn await_ready(&mut self, options: &mut Options) -> Status {
        let condition = options.value("for").map(str::to_lowercase);
        if condition.is_some_and(|it| !is_in(&it, "condition=ready condition=available")) {
            return Err("kubectl wait: only `--for=condition=Ready` is supported".into());
        }
        let (_, processes) = self.resources(options)?;
        self.inspected_pods(options, &processes);
        for &process in &processes {
            self.wait_for(process, PROBE_SECONDS, Self::is_ready)?;
        }
        let waiting = self.backend.simulation().brokers_to_roll();
        if waiting > 0 && processes.iter().any(|it| matches!(it, Process::Broker(_))) {
            let how = platform::ROLL;
            self.note(&format!(
                "note: the rollout continues, with {waiting} to go; {how}"
            ));
        }
        self.report(&processes, "is ready")
    }

    fn scale(&mut self, options: &mut Options) -> Status {
        let replicas: usize = options
            .number("replicas")?
            .ok_or_else(|| invalid("`--replicas` is missing"))?;
        let (is_workload, processes) = self.resources(options)?;
        if !is_workload || options.operands.is_empty() && !options.has("all") && !options.has("l") {
            return Err("usage: kubectl scale deployment NAME --replicas=N".into());
        }
        let workloads = self.workloads(&processes);
        for (_, pods) in &workloads {
            self.check_replicas(pods, replicas)?;
        }
        for (_, pods) in &workloads {
            self.scale_workload(pods, replicas)?;
        }
        self.report(&processes, "scaled")
    }
}
