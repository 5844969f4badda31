//! `kubectl`. Brokers are the stateful set `kafka`, and each client is a deployment.

use super::{Control, Phase, exit_code, row, table};
use crate::logs::processes::Exit;
use crate::shell::machine::{Machine, Status, Stop, problem, unsupported};
use crate::shell::options::Options;
use crate::shell::{clock, expand, filters, tool};
use crate::sim::fact::BrokerState;
use crate::sim::log_event::Process;
use crate::sim::time::SimTime;
use crate::text::pattern::is_in;
use crate::text::strings::append;

const OPTIONS: &str = "namespace,n= context= kubeconfig= c,container= A,all-namespaces i,stdin \
    t,tty q,quiet o,output= l,selector= w,watch no-headers all force grace-period= now wait? \
    timeout= replicas= n,tail= S,since,since-time= f,follow p,previous timestamps all-containers \
    prefix for= show-labels to-revision=";
const VERBS: &str = "use get, describe, logs, exec, delete pod, rollout restart, status or undo, wait, \
    scale, set env or cp";
const PODS: &str = "pod pods po";
const WORKLOADS: &str = "deployment deployments deploy statefulset statefulsets sts";
/// A rollout checks this often whether a pod is ready.
const PROBE_SECONDS: u64 = 5;

impl Machine<'_> {
    pub(super) fn kubectl(&mut self, words: &[String]) -> Status {
        // Without `--`, the command of `exec` starts after the pod.
        let is_old_exec = words.iter().any(|it| it == "exec") && !words.iter().any(|it| it == "--");
        let last = if is_old_exec { 2 } else { usize::MAX };
        let mut options = Options::parse_until(words, OPTIONS, last)?;
        let mut verb = options.shift("a command")?;
        if is_in(&verb, "rollout set") {
            verb = format!("{verb} {}", options.shift("a subcommand")?);
        }
        match verb.as_str() {
            "exec" => {
                let pod = options.shift("a pod")?;
                self.on_host(pod.rsplit('/').next().unwrap_or(&pod), &options.operands)
            }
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
            let hint = "only pods, deployments and stateful sets are";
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
        if options.operands.is_empty() {
            processes = self.selected(options.value("l"))?;
            let wants_brokers = kind.starts_with('s');
            processes
                .retain(|it| !is_workload || matches!(it, Process::Broker(_)) == wants_brokers);
        }
        Ok((is_workload, processes))
    }

    /// Labels are not simulated, so a selector's values are taken as names of workloads.
    fn selected(&self, selector: Option<&str>) -> Result<Vec<Process>, String> {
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
            format!(
                "the selector `{selector}` names no workload\nuse `app=kafka`, or a client's name"
            )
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

    fn get(&mut self, options: &mut Options) -> Status {
        let (is_workload, processes) = self.resources(options)?;
        self.inspected_pods(options, &processes);
        let is_ready = |it: &&Process| self.see(**it).phase == Phase::Running;
        let (mut rows, kind) = (
            Vec::new(),
            if is_workload {
                "deployment.apps"
            } else {
                "pod"
            },
        );
        if is_workload {
            rows.push(row(&["NAME", "READY", "AGE"]));
            for (name, pods) in self.workloads(&processes) {
                let pods = self.deployed(&pods);
                let ready = format!("{}/{}", pods.iter().filter(is_ready).count(), pods.len());
                rows.push(row(&[&name, &ready, &self.age_of(SimTime::ZERO)]));
            }
        } else {
            rows.push(row(&["NAME", "READY", "STATUS", "RESTARTS", "AGE"]));
            rows.extend(self.deployed(&processes).iter().map(|it| self.pod_row(*it)));
        }
        let names = rows[1..].iter().map(|it| it[0].as_str());
        let text = match options.value("o") {
            None | Some("wide") => table(&rows[usize::from(options.has("no-headers"))..]),
            Some("name") => filters::unlines(names.map(|it| format!("{kind}/{it}"))),
            Some("jsonpath={.items[*].metadata.name}") => names.collect::<Vec<_>>().join(" "),
            Some("jsonpath={.items[0].metadata.name}") => names.take(1).collect(),
            Some(other) => {
                let hint = "use `-o wide`, `-o name` or `kubectl describe pod`";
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
        let seen = self.see(process);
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
        let age = self.age_of(self.created(process).unwrap_or_default().min(self.now()));
        row(&[&self.host_name(process), ready, status, &restarts, &age])
    }

    fn describe(&mut self, options: &mut Options) -> Status {
        let (_, processes) = self.resources(options)?;
        self.inspected_pods(options, &processes);
        let mut pods = Vec::new();
        for process in self.deployed(&processes) {
            let (seen, mut text) = (self.see(process), String::new());
            let time = |at| self.time_of(at, "%a, %d %b %Y %T +0000");
            let mut line = |name: &str, value: &dyn std::fmt::Display| {
                append(&mut text, format_args!("{name:<20}{value}\n"));
            };
            line("Name:", &self.host_name(process));
            line("Labels:", &format!("app={}", self.service_name(process)));
            let is_ended = matches!(seen.phase, Phase::Ended(_));
            if seen.is_up() && !seen.life.is_down {
                line("State:", &"Running");
                line("  Started:", &time(seen.since));
            } else if !is_ended {
                line("State:", &"Waiting");
            }
            if let Some((at, exit)) = seen.life.last_exit {
                line(
                    if is_ended { "State:" } else { "Last State:" },
                    &"Terminated",
                );
                line(
                    "  Reason:",
                    &if exit == Exit::Stopped {
                        "Completed"
                    } else {
                        "Error"
                    },
                );
                line("  Exit Code:", &exit_code(exit));
                line("  Finished:", &time(at));
            }
            line(
                "Ready:",
                &if seen.phase == Phase::Running {
                    "True"
                } else {
                    "False"
                },
            );
            line("Restart Count:", &seen.life.restarts);
            pods.push(text);
        }
        self.print(&pods.join("\n"))
    }

    fn pod_logs(&mut self, options: &mut Options) -> Status {
        // The second operand would be a container.
        options.operands.truncate(1);
        if options.operands.is_empty() && !options.has("l") {
            return Err("kubectl logs needs a pod".into());
        }
        if !options.operands.first().is_some_and(|it| it.contains('/')) {
            options.operands.insert(0, "pod".to_owned());
        }
        let (_, processes) = self.resources(options)?;
        let mut selection = self.selection(options)?;
        let epoch = |at| Some(clock::epoch_ms(self.backend.simulation(), at));
        if let [process] = processes[..] {
            let life = self.see(process).life;
            let mut start = life.started;
            if options.has("p") && !life.is_down {
                let (ended, _) = life.last_exit.ok_or_else(|| {
                    let pod = self.host_name(process);
                    let text = format!("previous terminated container in pod \"{pod}\" not found");
                    Stop::Failed(problem(&text))
                })?;
                (start, selection.until) = (life.previous_start, epoch(ended));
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
            return Err("kubectl delete pod needs a name, `-l` or `--all`".into());
        }
        if options.has("force") || options.has("now") || options.value("grace-period") == Some("0")
        {
            let mut brokers = processes.clone();
            brokers.retain(|it| matches!(it, Process::Broker(_)));
            self.control(&brokers, Control::Kill)?;
        }
        self.control(&processes, Control::Restart)?;
        let processes = self.deployed(&processes);
        let names = processes.iter().map(|it| self.host_name(*it));
        self.print(&filters::unlines(
            names.map(|it| format!("pod \"{it}\" deleted")),
        ))
    }

    fn report(&mut self, processes: &[Process], what: &str) -> Status {
        let workloads = self.workloads(processes).into_iter();
        let lines = workloads.map(|(name, pods)| match pods[0] {
            Process::Broker(_) => format!("statefulset.apps/{name} {what}"),
            _ => format!("deployment.apps/{name} {what}"),
        });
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
        self.control(&clients, Control::Restart)?;
        self.report(&processes, "restarted")?;
        for (index, &broker) in brokers.iter().enumerate().rev() {
            self.control(&[broker], Control::Restart)?;
            if index > 0 {
                self.wait_for(broker, PROBE_SECONDS, Self::is_ready)?;
            }
        }
        Ok(0)
    }

    fn undo(&mut self, options: &mut Options) -> Status {
        let revision: usize = options.number("to-revision")?.unwrap_or(0);
        let (is_workload, processes) = self.resources(options)?;
        if !is_workload || options.operands.is_empty() && !options.has("l") {
            return Err("usage: kubectl rollout undo deployment/NAME [--to-revision=N]".into());
        }
        if processes.iter().any(|it| matches!(it, Process::Broker(_))) {
            return Err(unsupported(
                "the brokers' revisions are not simulated\nuse `kafka-configs.sh --alter`",
            ));
        }
        for (service, pods) in self.workloads(&processes) {
            let name = match pods[..] {
                [only @ Process::Producer(_)] => self.grammar_name(only),
                _ => service,
            };
            let mut words = vec!["rollback".to_owned(), name];
            words.extend((revision > 0).then(|| format!("--to-revision={revision}")));
            self.ask(&tool::join(&words))?;
        }
        self.report(&processes, "rolled back")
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
        self.report(&processes, "is ready")
    }

    fn scale(&mut self, options: &mut Options) -> Status {
        let replicas: usize = options
            .number("replicas")?
            .ok_or("`--replicas` is missing")?;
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

    fn set_env(&mut self, options: &mut Options) -> Status {
        let operands = std::mem::take(&mut options.operands).into_iter();
        let (settings, names): (Vec<_>, Vec<_>) = operands.partition(|it| it.contains('='));
        options.operands = names;
        let (_, processes) = self.resources(options)?;
        expand::check_set(&settings)?;
        if settings.is_empty() || options.operands.is_empty() {
            return Err("usage: kubectl set env deployment/NAME KEY=VALUE…".into());
        }
        if processes.iter().any(|it| matches!(it, Process::Broker(_))) {
            let hint = "change a broker with `kafka-configs.sh --alter`";
            return Err(unsupported(format!(
                "the brokers' environment is not simulated\n{hint}"
            )));
        }
        for (_, name) in self.grammar_names(&processes) {
            let mut words = vec!["deploy".to_owned(), name];
            words.extend(settings.iter().map(|it| setting(it)));
            self.ask(&tool::join(&words))?;
        }
        self.report(&processes, "env updated")
    }
}

/// `KAFKA_PRODUCER_LINGER_MS=5` as `linger.ms=5`.
fn setting(variable: &str) -> String {
    let (name, value) = variable.split_once('=').unwrap_or((variable, ""));
    if name.contains(char::is_lowercase) {
        return variable.to_owned();
    }
    let prefixes = ["SPRING_", "KAFKA_", "PRODUCER_", "CONSUMER_", "PROPERTIES_"];
    let key = prefixes
        .iter()
        .fold(name, |name, it| name.strip_prefix(it).unwrap_or(name));
    format!("{}={value}", key.to_lowercase().replace('_', "."))
}
