//! Maps the simulated shell's host, pod and container names to brokers and clients, and starts and
//! stops them for `systemctl`, `docker` and `kubectl`.
//!
//! Output shows only what the real tool could know: a paused or isolated process appears as
//! running.

mod bootstrap;
mod disk;
mod docker;
mod kubectl;
pub(super) mod logs;
mod network;
mod scale;
mod sysctl;
mod systemd;

use super::machine::{Machine, Status, Stop, needs_value, problem, unsupported};
use super::{clock, expand, tool};
use crate::command::{Kind, Missing, Reply};
use crate::logs::processes::{Exit, Life};
use crate::sim::command::operation::Verb;
use crate::sim::config::Peer;
use crate::sim::fact::BrokerState;
use crate::sim::fact::log_event::Process;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;
use crate::text::pattern::{is_in, pattern};

/// Parts of names that belong to other services, so that a number in them is no broker id.
const OTHER_SERVICES: &str = "zookeeper zk connect registry client exporter operator ui cli tools \
    toolbox bastion mirrormaker cruise rest ksql ksqldb";
/// Names of the service, stateful set or unit of all brokers end with one of these.
const BROKER_SERVICES: &str = "kafka broker brokers server";
/// The container that `docker run` starts.
const TOOL_HOST: &str = "client";
const OWN_NAMES: &str = "`[shell] hosts` in the scenario gives them your own names";
/// How long a process that was asked to start is shown as starting.
const START_PATIENCE: SimSpan = SimSpan::from_seconds(60);
/// How long a command waits for a broker to stop or start.
const WAIT_MAX_SECONDS: u64 = 120;

#[derive(Clone, Copy, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "lowercase")]
enum Control {
    #[strum(serialize = "start", serialize = "up")]
    Start,
    #[strum(serialize = "stop", serialize = "down")]
    Stop,
    Restart,
    Kill,
}

impl Control {
    /// The action for the signal of a `kill` command.
    fn of_signal(signal: &str) -> Result<Self, Stop> {
        match signal.to_uppercase().trim_start_matches("SIG") {
            "9" | "KILL" => Ok(Self::Kill),
            "15" | "TERM" | "2" | "INT" => Ok(Self::Stop),
            _ => Err(unsupported(format!(
                "the signal `{signal}` is not supported"
            ))),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// It has never run.
    Created,
    Starting,
    Running,
    Stopping,
    Ended(Exit),
}

/// A process's status as its host would report it.
struct Seen {
    phase: Phase,
    /// When it entered this phase.
    since: SimTime,
    life: Life,
}

impl Seen {
    const fn is_up(&self) -> bool {
        matches!(
            self.phase,
            Phase::Starting | Phase::Running | Phase::Stopping
        )
    }
}

const fn exit_code(exit: Exit) -> u8 {
    match exit {
        Exit::Killed => 137,
        Exit::Stopped => 143,
        Exit::Failed => 1,
    }
}

/// A process id that is unique among brokers, and changes with each start.
fn pid(process: Process, life: &Life) -> usize {
    let index = match process {
        Process::Controller => 0,
        Process::Broker(it) => it.index(),
        Process::Producer(it) => it.index(),
        Process::Consumer(it) => it.index(),
    };
    2_000 + 1_000 * life.restarts as usize + index
}

/// The broker id in a name such as `kafka-2`, `kafka2` or `b-2.example.com`.
fn number_in(name: &str) -> Option<String> {
    let is_address = name.chars().all(|c| c.is_ascii_digit() || c == '.') && name.contains('.');
    let host = name.split(['.', ':']).next().filter(|_| !is_address)?;
    let digits = &host[host.trim_end_matches(|c: char| c.is_ascii_digit()).len()..];
    Some(digits.parse::<u32>().ok()?.to_string())
}

impl Machine<'_> {
    /// `None` if the command is not a host tool.
    pub(super) fn host_tool(&mut self, name: &str, words: &[String]) -> Option<Status> {
        let run: fn(&mut Self, &[String]) -> Status = match name.trim_end_matches(".sh") {
            "systemctl" => Self::systemctl,
            "service" => Self::service,
            "kafka-server-start" | "kafka-server-stop" => Self::server_script,
            "journalctl" => Self::journalctl,
            "ps" | "jps" | "pgrep" | "pidof" => Self::list_processes,
            "kill" | "pkill" => Self::signal,
            "kubectl" | "oc" => Self::kubectl,
            "docker" | "docker-compose" | "podman" => Self::docker,
            "df" => Self::df,
            "du" => Self::du,
            "iostat" => Self::iostat,
            "find" => Self::find_files,
            "ping" => Self::ping,
            "nc" | "ncat" | "netcat" | "telnet" => Self::nc,
            "dig" | "nslookup" | "host" | "getent" => Self::look_up,
            "openssl" => Self::openssl,
            "sysctl" => Self::sysctl,
            "hostname" => Self::hostname,
            _ => return None,
        };
        self.backend.settle();
        Some(run(self, words))
    }

    fn hostname(&mut self, _: &[String]) -> Status {
        let host = self.state.host.clone().ok_or_else(|| self.no_host())?;
        expand::check_set(&[&host])?;
        self.print(&format!("{host}\n"))
    }

    /// The current broker's `server.properties`.
    pub(super) fn server_properties(&mut self) -> Result<String, Stop> {
        self.backend.settle();
        let broker = self.current_broker()?;
        let host = Some(Peer::Broker(broker));
        self.backend
            .inspected("cat server.properties", Verb::DescribeConfigs, host);
        let all = crate::command::tools::properties::of(self.backend.simulation(), broker);
        let lines = all.iter().map(|(key, value)| format!("{key}={value}"));
        Ok(super::filters::unlines(lines))
    }

    fn of_peer(&self, peer: Peer) -> Vec<Process> {
        crate::logs::processes(self.backend.simulation().config(), peer).collect()
    }

    /// All brokers and clients.
    fn everything(&self) -> Vec<Process> {
        self.of_peer(Peer::Any).split_off(1)
    }

    fn brokers(&self) -> Vec<Process> {
        let mut all = self.everything();
        all.retain(|it| matches!(it, Process::Broker(_)));
        all
    }

    /// The process's name in kdrill commands.
    fn grammar_name(&self, process: Process) -> String {
        let config = self.backend.simulation().config();
        let peer = crate::logs::peer(config, process);
        self.backend.names().peer_name(peer)
    }

    /// The name of a process's host, pod or container.
    fn host_name(&self, process: Process) -> String {
        let name = self.grammar_name(process);
        let mut declared = self.state.hosts.iter();
        match (declared.find(|it| it.1 == name), process) {
            (Some((host, _)), _) => host.clone(),
            (None, Process::Broker(_)) => format!("kafka-{name}"),
            (None, _) => name.replace('/', "-"),
        }
    }

    /// The name of the deployment or service that a process belongs to.
    fn service_name(&self, process: Process) -> String {
        let config = self.backend.simulation().config();
        let name = self.grammar_name(match process {
            Process::Producer(it) => Process::Producer(config.original_of(it)),
            other => other,
        });
        let service = match process {
            Process::Broker(_) => "kafka",
            Process::Consumer(_) => name.rsplit_once('/').map_or(&*name, |it| it.0),
            _ => {
                let parts = name.rsplit_once('-');
                let member = parts.filter(|it| it.1.parse::<u32>().is_ok());
                member.map_or(&*name, |it| it.0)
            }
        };
        service.to_owned()
    }

    /// The processes on a host, or of a client that has this name.
    fn find(&self, name: &str) -> Result<Vec<Process>, Stop> {
        expand::check_set(&[name])?;
        let names = self.backend.names();
        let short = name.split('.').next().unwrap_or(name);
        let mut hosts = self.state.hosts.iter();
        let declared = hosts.find(|it| it.0 == name || it.0 == short);
        let member = |name: &str| {
            let (group, number) = name.rsplit_once('-')?;
            names.peer(&format!("{group}/{number}"))
        };
        let parts: Vec<_> = short.split(['-', '_']).collect();
        let exact = names.peer(declared.map_or(name, |it| &it.1));
        let peer = exact.filter(|it| *it != Peer::Any).or_else(|| member(name));
        let peer = peer.or_else(|| {
            // Compose adds the project's name, and Kubernetes a random suffix.
            let is_in_name = |it: &&str| format!("-{name}-").contains(&format!("-{it}-"));
            let clients = names.producers().chain(names.groups()).filter(is_in_name);
            let client = clients.max_by_key(|it| it.len());
            let client = client.filter(|it| it.contains("kafka") || !parts.contains(&"broker"))?;
            let own = member(&name[name.find(client)?..]);
            let is_broker = parts.contains(&"kafka") && !client.contains("kafka");
            own.or(names.peer(client)).filter(|_| !is_broker)
        });
        let is_other = parts.iter().any(|it| {
            let word = it.trim_end_matches(|c: char| c.is_ascii_digit());
            is_in(word, OTHER_SERVICES)
        });
        let is_combined = !self.backend.simulation().config().controllers.is_empty();
        let broker = number_in(name)
            .and_then(|it| names.broker(&it))
            .map(Peer::Broker);
        let peer = peer.or(match broker {
            _ if is_other => None,
            Some(broker) if is_combined => Some(broker),
            _ if parts.contains(&"controller") => Some(Peer::Controller),
            broker => broker,
        });
        let found = peer.map(|it| self.of_peer(it));
        let is_member = matches!(peer, Some(Peer::Member(..)));
        let found = found.filter(|it| !is_member || !self.deployed(it).is_empty());
        found.ok_or_else(|| {
            let all = self.deployed(&self.everything());
            let known: Vec<_> = all.iter().take(8).map(|it| self.host_name(*it)).collect();
            let more = if all.len() > known.len() { ", …" } else { "" };
            let known = known.join(", ");
            let text = format!(
                "no host, pod or container named `{name}`\n\
                 available: {known}{more}; {OWN_NAMES}"
            );
            let kind = if self.is_named_like_a_broker(name) {
                Kind::Failed
            } else {
                Kind::Unsupported
            };
            Stop::Refused(problem(&text).of_kind(kind).lacking(Missing::Name))
        })
    }

    /// Whether a name differs from that of a broker's host or address only in its number.
    /// Number 0 does not count, because a stateful set starts there and kdrill's brokers need not.
    fn is_named_like_a_broker(&self, name: &str) -> bool {
        let numbered = pattern!(r"^([A-Za-z][\w-]*?)[-_]?[0-9]+(?:[.:]|$)");
        let stem = |name: &str| Some(numbered.captures(name)?[1].to_owned());
        let hosts = self.brokers().into_iter();
        let mut hosts = hosts.map(|broker| stem(&self.host_name(broker)));
        let is_first = pattern!(r"^[A-Za-z][\w-]*?[A-Za-z_-]0(?:[.:]|$)").is_match(name);
        stem(name).filter(|_| !is_first).is_some_and(|own| {
            is_in(&own, "kafka broker") || hosts.any(|stem| stem.as_ref() == Some(&own))
        })
    }

    /// An unknown host may be one from which a team runs Kafka's tools, and gets a note. In a
    /// runbook, a broker that does not exist fails.
    pub(super) fn check_host(&mut self, host: &str) -> Result<(), Stop> {
        match self.find_service(host) {
            Err(Stop::Refused(problem)) if problem.kind == Kind::NeedsValue => {
                self.state.caveats.untested = Some(problem);
            }
            Err(stop) if self.state.is_runbook && self.is_named_like_a_broker(host) => {
                return Err(stop);
            }
            Err(_) if host != TOOL_HOST => {
                let note = format!("the host `{host}` is unknown, and is assumed to be running");
                self.note(&format!("note: {note}"));
                self.state.caveats.unknown_host = Some(note);
            }
            _ => {}
        }
        Ok(())
    }

    /// The processes of a deployment, stateful set or Compose service.
    fn find_service(&self, name: &str) -> Result<Vec<Process>, Stop> {
        let mut members = self.everything();
        members.retain(|it| self.service_name(*it) == name);
        if !members.is_empty() {
            return Ok(members);
        }
        match self.find(name) {
            Err(_) if is_broker_service(name) => Ok(self.brokers()),
            found => found,
        }
    }

    fn no_host(&self) -> Stop {
        let example = self.brokers().first().map(|it| self.host_name(*it));
        let example = example.unwrap_or_default();
        needs_value(
            Missing::Host,
            &format!(
                "this command needs a current host\n\
             start on one with `--set shell.host={example}`, choose one with `ssh {example}`, \
             or write `ssh {example} COMMAND`"
            ),
        )
    }

    pub(super) fn current_host(&self) -> Result<Vec<Process>, Stop> {
        match (&self.state.host, self.brokers()) {
            (Some(host), brokers) if brokers.len() == 1 => self.find_service(host),
            (Some(host), _) => self.find(host),
            (None, brokers) if brokers.len() == 1 => Ok(brokers),
            (None, _) => Err(self.no_host()),
        }
    }

    fn current_broker(&self) -> Result<BrokerIndex, Stop> {
        match self.current_host()?[..] {
            [Process::Broker(broker)] => Ok(broker),
            _ => Err("the current host is not a broker; only brokers' hosts are simulated".into()),
        }
    }

    pub(super) fn describe_host(&self, host: &str) -> Result<String, Stop> {
        let is_tool_host =
            is_broker_service(host) || host.split(['-', '.']).any(|it| is_in(it, OTHER_SERVICES));
        let found = match self.find(host) {
            Err(_) if is_tool_host => return Ok("only for Kafka's tools".to_owned()),
            found => found?,
        };
        Ok(match found.first() {
            Some(&it @ Process::Broker(_)) => format!("broker {}", self.grammar_name(it)),
            Some(&it @ Process::Producer(_)) => format!("producer {}", self.grammar_name(it)),
            Some(&it @ Process::Consumer(_)) => format!("group {}", self.service_name(it)),
            _ => "the controller".to_owned(),
        })
    }

    fn see(&self, process: Process) -> Seen {
        let simulation = self.backend.simulation();
        let mut life = self.backend.processes().life(process);
        let (state, start) = match process {
            Process::Producer(it) => {
                let start = simulation.config().producers[it.index()].start;
                (Some(simulation.producer(it).state), start)
            }
            Process::Consumer(it) => {
                let start = simulation.deployed_at(it).unwrap_or(SimTime::ZERO);
                // Scaling up creates a new pod, which has no history.
                if life.restarts > 0 && life.started == start && !life.is_down {
                    life = Life::new(start);
                }
                (Some(simulation.consumer(it).state), start)
            }
            _ => (None, SimTime::ZERO),
        };
        // A background client (outside the focus) counts as running from its start time.
        let is_flow = !process.is_exact(simulation) && start <= self.now();
        let state = state.map(|it| if is_flow { ProcessState::Running } else { it });
        let is_down = state.map_or(life.is_down, |it| match process {
            Process::Consumer(_) => matches!(it, ProcessState::Exited | ProcessState::Closed),
            _ => it == ProcessState::Exited,
        });
        let (ended, exit) = life.last_exit.unwrap_or((start, Exit::Failed));
        let asked = self.state.starts.get(&process).copied();
        let pending = asked.filter(|&it| {
            life.started < it && it <= self.now() && self.now() < it + START_PATIENCE
        });
        let started = life.started.max(start).min(self.now());
        let (phase, since) = match (process, pending) {
            _ if state == Some(ProcessState::NotStarted) => (Phase::Created, started),
            (_, Some(asked)) if is_down => (Phase::Starting, asked),
            _ if is_down => (Phase::Ended(exit), ended),
            (Process::Broker(it), _) => match simulation.broker(it).state {
                BrokerState::Starting => (Phase::Starting, started),
                BrokerState::ShuttingDown => (Phase::Stopping, started),
                _ => (Phase::Running, started),
            },
            _ => (Phase::Running, started),
        };
        Seen { phase, since, life }
    }

    fn time_of(&self, at: SimTime, pattern: &str) -> String {
        clock::format(self.backend.simulation().epoch_ms(at), pattern)
    }

    fn age_of(&self, at: SimTime) -> String {
        clock::age(self.now().since(at))
    }

    /// Records that the operator inspected the status of these processes, or of all.
    fn inspected_status(&mut self, processes: Option<&[Process]>) {
        let Some(processes) = processes else {
            return self.backend.inspected("status", Verb::Status, None);
        };
        for (_, host) in self.hosts_of(processes) {
            self.backend.inspected("status", Verb::Status, Some(host));
        }
    }

    /// The command target of each process. A consumer group that is fully listed is one target.
    fn hosts_of(&self, processes: &[Process]) -> Vec<(Process, Peer)> {
        let config = self.backend.simulation().config();
        let mut hosts: Vec<(Process, Peer)> = Vec::new();
        for &process in processes {
            let mut host = crate::logs::peer(config, process);
            if let Peer::Member(group, _) = host {
                if hosts.last().is_some_and(|it| it.1 == Peer::Group(group)) {
                    continue;
                }
                let members = self.deployed(&self.of_peer(Peer::Group(group)));
                if members.iter().all(|it| processes.contains(it)) {
                    host = Peer::Group(group);
                }
            }
            hosts.push((process, host));
        }
        hosts
    }

    /// [`Machine::hosts_of`], with each target as its name in kdrill commands.
    fn grammar_names(&self, processes: &[Process]) -> Vec<(Process, String)> {
        let named = |(process, host)| (process, self.backend.names().peer_name(host));
        self.hosts_of(processes).into_iter().map(named).collect()
    }

    /// Whether a delayed command on a process, or on its whole group, has yet to finish.
    fn is_changing(&self, process: Process) -> bool {
        let host = crate::logs::peer(self.backend.simulation().config(), process);
        self.backend.is_changing(host)
            || matches!(host, Peer::Member(it, _) if self.backend.is_changing(Peer::Group(it)))
    }

    fn ignores_sigterm(&self, process: Process) -> bool {
        let simulation = self.backend.simulation();
        match process {
            Process::Broker(it) => matches!(
                simulation.broker(it).state,
                BrokerState::Paused | BrokerState::Starting
            ),
            Process::Consumer(it) => simulation.consumer(it).state == ProcessState::Paused,
            _ => true,
        }
    }

    /// The kdrill command verbs that apply `control` to a process in its current state.
    fn verbs(&self, process: Process, control: Control) -> &'static [&'static str] {
        use Control::{Kill, Restart, Start, Stop};
        let seen = self.see(process);
        // A process that ignores SIGTERM is killed. Operator mode does that after a timeout.
        let is_deaf = self.ignores_sigterm(process)
            && !(self.backend.is_operator() && matches!(process, Process::Broker(_)));
        let is_pending = seen.phase == Phase::Starting && seen.life.is_down;
        let will_run = self.backend.will_run(crate::logs::peer(
            self.backend.simulation().config(),
            process,
        ));
        // The state that counts is the one after the actions in progress.
        let is_queued = will_run == Some(seen.life.is_down);
        match (process, control, seen.phase) {
            (_, Start | Restart, _) if is_queued || will_run == Some(false) => &["restart"],
            (Process::Broker(_), Stop | Kill, _) if is_queued && seen.life.is_down => &["stop"],
            (_, Stop | Kill, _) if is_queued && seen.life.is_down => &["crash"],
            _ if is_pending => &[],
            (_, _, Phase::Created)
            | (_, Stop | Kill, Phase::Ended(_))
            | (_, Start, Phase::Starting | Phase::Running)
            | (_, Stop, Phase::Stopping) => &[],
            (Process::Broker(_), Start, _)
            | (Process::Broker(_), Restart, Phase::Ended(_) | Phase::Stopping) => &["start"],
            (Process::Broker(_), Restart, _) if is_deaf => &["kill", "start"],
            (Process::Broker(_), Stop, _) if !is_deaf => &["stop"],
            (Process::Broker(_), Stop | Kill, _) => &["kill"],
            (_, Start | Restart, _) => &["restart"],
            (_, Stop, _) if !is_deaf => &["close"],
            (_, Stop | Kill, _) => &["crash"],
        }
    }

    /// Starts or stops processes, and returns the replies of the kdrill commands.
    fn control(&mut self, processes: &[Process], control: Control) -> Result<Reply, Stop> {
        if processes.contains(&Process::Controller) {
            return Err(unsupported(
                "stopping and starting a dedicated controller is not simulated",
            ));
        }
        let processes = &self.controlled(processes, control);
        for &process in processes {
            if matches!(control, Control::Start | Control::Restart) {
                self.wait_for(process, 1, |it, process| {
                    it.see(process).phase != Phase::Stopping
                })?;
            }
        }
        let mut plans: Vec<(&[&str], Vec<Process>)> = Vec::new();
        for &process in processes {
            let verbs = self.verbs(process, control);
            match plans.iter_mut().find(|it| it.0 == verbs) {
                Some(plan) => plan.1.push(process),
                None => plans.push((verbs, vec![process])),
            }
        }
        let mut replies = Vec::new();
        for (verbs, processes) in plans {
            for (process, name) in self.grammar_names(&processes) {
                let kind = match process {
                    Process::Producer(_) => "producer",
                    Process::Consumer(_) => "consumer",
                    _ => "broker",
                };
                for verb in verbs {
                    replies.push(self.ask(&tool::join(&[kind, verb, &name]))?);
                }
                if verbs == ["stop"] && self.ignores_sigterm(process) {
                    self.wait_for(process, 5, |it, process| it.see(process).life.is_down)?;
                }
                if verbs.is_empty() {
                    let state = systemd::active_state(self.see(process).phase);
                    replies.push(Reply::confirmation(format!(
                        "{kind} {name} is already {state}"
                    )));
                }
            }
            if verbs.last().is_some_and(|it| it.ends_with("start")) {
                let now = self.now();
                self.state
                    .starts
                    .extend(processes.iter().map(|it| (*it, now)));
            }
        }
        self.backend.settle();
        let joined = replies.into_iter().reduce(|mut all, next| {
            all.add_line(&next.text());
            all
        });
        Ok(joined.unwrap_or_default())
    }

    /// [`Self::control`] for a command that prints nothing of its own.
    fn control_and_reply(&mut self, processes: &[Process], control: Control) -> Status {
        let reply = self.control(processes, control)?;
        self.reply_unless_captured(reply)
    }

    /// Advances simulated time in steps of `seconds` until `is_done`, like a blocking command.
    fn wait_for(
        &mut self,
        process: Process,
        seconds: u64,
        is_done: impl Fn(&Self, Process) -> bool,
    ) -> Result<(), Stop> {
        for _ in 0..WAIT_MAX_SECONDS / seconds {
            self.backend.settle();
            if is_done(self, process) {
                return Ok(());
            }
            self.wait(SimSpan::from_seconds(seconds))?;
        }
        let name = self.host_name(process);
        let message = format!("timed out after {WAIT_MAX_SECONDS}s waiting for {name}");
        Err(Stop::Failed(problem(&message).of_kind(Kind::Rejected)))
    }
}

fn is_broker_service(name: &str) -> bool {
    let last = name.rsplit(['-', '_']).next().unwrap_or(name);
    is_in(last, BROKER_SERVICES) && !name.split('-').any(|it| is_in(it, OTHER_SERVICES))
}

/// Rows with aligned columns, three spaces apart.
fn table(rows: &[Vec<String>]) -> String {
    super::filters::aligned(rows, "   ")
}

fn row(cells: &[&str]) -> Vec<String> {
    cells.iter().map(|it| (*it).to_owned()).collect()
}
