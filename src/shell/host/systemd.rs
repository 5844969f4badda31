//! The simulated shell's `systemctl`, `service`, `ps`, `kill`, and Kafka's start and stop scripts.

use super::{Control, Phase, is_broker_service, number_in, pid};
use crate::logs::processes::Exit;
use crate::shell::files::base_name;
use crate::shell::machine::{Machine, Status, Stop, invalid, unsupported};
use crate::shell::options::Options;
use crate::shell::{expand, filters};
use crate::sim::fact::log_event::Process;
use crate::text::pattern::is_in;
use crate::text::strings::append;

const SYSTEMCTL: &str = "no-pager l,full q,quiet no-block now user n,lines= s,signal= H,host=";
const BROKER_COMMAND: &str = "java kafka.Kafka config/server.properties";
/// The exit status of `systemctl status` for a unit that is not active.
const NOT_ACTIVE: u8 = 3;

pub(super) const fn active_state(phase: Phase) -> &'static str {
    match phase {
        Phase::Running => "active",
        Phase::Starting => "activating",
        Phase::Stopping => "deactivating",
        Phase::Created | Phase::Ended(Exit::Stopped) => "inactive",
        Phase::Ended(_) => "failed",
    }
}

impl Machine<'_> {
    /// The processes of a unit: a client by its name, or the broker on the current host.
    pub(super) fn unit(&self, unit: &str) -> Result<Vec<Process>, Stop> {
        expand::check_set(&[unit])?;
        let name = unit.trim_end_matches('*').trim_end_matches(".service");
        let names = self.backend.names();
        let is_client = names.producer(name).is_some() || names.group(name).is_some();
        if is_broker_service(name) && !is_client {
            return Ok(vec![Process::Broker(self.current_broker()?)]);
        }
        let found = self.find_service(name).map_err(|_| {
            format!("unit {name}.service could not be found\nthe units are `kafka` and the clients")
        })?;
        let here = self.current_host().ok();
        let here = here.filter(|it| it.iter().all(|it| found.contains(it)));
        Ok(here.unwrap_or(found))
    }

    pub(super) fn service(&mut self, words: &[String]) -> Status {
        match words {
            [name, unit, verb] => self.systemctl(&[name.clone(), verb.clone(), unit.clone()]),
            _ => Err("usage: service NAME start|stop|restart|status".into()),
        }
    }

    pub(super) fn systemctl(&mut self, words: &[String]) -> Status {
        let mut options = Options::parse(words, SYSTEMCTL)?;
        let verb = options.shift("a command")?;
        match options.value("H") {
            Some(host) => self.subshell(|machine| {
                machine.state.host = host.rsplit('@').next().map(str::to_owned);
                machine.units(&verb, &options)
            }),
            None => self.units(&verb, &options),
        }
    }

    fn units(&mut self, verb: &str, options: &Options) -> Status {
        if is_in(verb, "daemon-reload reset-failed") {
            return Ok(0);
        }
        if !is_in(verb, "start stop restart kill status is-active is-failed") {
            return Err(unsupported(format!(
                "`{} {verb}` is not supported\nuse start, stop, restart, kill, status or is-active",
                options.command
            )));
        }
        let mut processes = Vec::new();
        for unit in &options.operands {
            processes.extend(self.unit(unit)?);
        }
        if processes.is_empty() {
            return Err(invalid(format!("`{verb}` needs a unit, such as `kafka`")));
        }
        if let Ok(control) = verb.parse::<Control>() {
            let control = match control {
                Control::Kill => Control::of_signal(options.value("s").unwrap_or("TERM"))?,
                other => other,
            };
            return self.control_and_reply(&processes, control);
        }
        self.inspected_status(Some(&processes));
        let phases: Vec<_> = processes.iter().map(|it| self.see(*it).phase).collect();
        if verb == "status" {
            let lines = options.number("n")?.unwrap_or(10);
            for (index, &process) in processes.iter().enumerate() {
                let gap = if index == 0 { "" } else { "\n" };
                self.print(&format!("{gap}{}", self.unit_status(process)))?;
                self.status_log(process, lines)?;
            }
        } else if !options.has("q") {
            self.print(&filters::unlines(phases.iter().copied().map(active_state)))?;
        }
        let has_failed = |it: &Phase| matches!(it, Phase::Ended(Exit::Killed | Exit::Failed));
        Ok(match verb {
            "is-failed" => u8::from(!phases.iter().any(has_failed)),
            _ if phases.iter().all(|it| *it == Phase::Running) => 0,
            _ => NOT_ACTIVE,
        })
    }

    fn unit_status(&self, process: Process) -> String {
        let seen = self.see(process);
        let unit = self.service_name(process);
        let (mark, detail, end) = match seen.phase {
            Phase::Running => ('●', "running", "java"),
            Phase::Starting => ('●', "start", "java"),
            Phase::Stopping => ('●', "stop-sigterm", "java"),
            Phase::Created => ('○', "dead", ""),
            Phase::Ended(Exit::Stopped) => ('○', "dead", "code=exited, status=143"),
            Phase::Ended(Exit::Killed) => ('×', "Result: signal", "code=killed, signal=KILL"),
            Phase::Ended(Exit::Failed) => {
                ('×', "Result: exit-code", "code=exited, status=1/FAILURE")
            }
        };
        let mut text = format!(
            "{mark} {unit}.service - {unit} on {}\n     \
             Loaded: loaded (/etc/systemd/system/{unit}.service; enabled)\n     \
             Active: {} ({detail})",
            self.host_name(process),
            active_state(seen.phase),
        );
        if seen.phase != Phase::Created {
            let since = self.time_of(seen.since, "%a %F %T UTC");
            let age = self.age_of(seen.since);
            let pid = pid(process, &seen.life);
            append(
                &mut text,
                format_args!(" since {since}; {age} ago\n   Main PID: {pid} ({end})"),
            );
        }
        text + "\n"
    }

    pub(super) fn server_script(&mut self, words: &[String]) -> Status {
        let starts = base_name(&words[0]).contains("start");
        if words.iter().any(|it| it.starts_with("--")) {
            let hint = crate::shell::absent::STATIC_CHANGE;
            return Err(unsupported(format!(
                "options of the server scripts are not supported\n{hint}"
            )));
        }
        let file = words.last().filter(|it| it.ends_with(".properties"));
        let id = file.and_then(|it| number_in(base_name(it)));
        let named = id.and_then(|it| self.backend.names().broker(&it));
        let broker = named.map_or_else(|| self.current_broker(), Ok)?;
        let control = if starts {
            Control::Start
        } else {
            Control::Stop
        };
        self.control_and_reply(&[Process::Broker(broker)], control)
    }

    /// The broker on the current host, and its process id if it runs.
    fn broker_process(&self) -> Result<(Process, Option<usize>), Stop> {
        let process = Process::Broker(self.current_broker()?);
        let life = self.see(process).life;
        Ok((process, (!life.is_down).then(|| pid(process, &life))))
    }

    /// Only the broker's process is simulated.
    pub(super) fn list_processes(&mut self, words: &[String]) -> Status {
        let (process, pid) = self.broker_process()?;
        self.inspected_status(Some(&[process]));
        let line = |text: &dyn Fn(usize) -> String| pid.map_or_else(String::new, text);
        let text = match (base_name(&words[0]), words.get(1).map_or("", |it| it)) {
            ("jps", "-l" | "-lm" | "-ml") => line(&|pid| format!("{pid} kafka.Kafka\n")),
            ("jps", _) => line(&|pid| format!("{pid} Kafka\n")),
            ("ps", "aux" | "auxww" | "-aux" | "-ef" | "-efww") if words.len() == 2 => {
                let row = line(&|pid| format!("kafka  {pid}  {BROKER_COMMAND}\n"));
                format!("USER   PID   COMMAND\n{row}")
            }
            ("ps", _) => return Err("only `ps aux` and `ps -ef` are supported".into()),
            _ => {
                check_pattern(&Options::parse(words, "f i")?)?;
                self.print(&line(&|pid| format!("{pid}\n")))?;
                return Ok(u8::from(pid.is_none()));
            }
        };
        self.print(&text)
    }

    pub(super) fn signal(&mut self, words: &[String]) -> Status {
        if let [_, kind, name] = words
            && is_in(kind, "broker consumer producer")
        {
            let verb = if kind == "broker" { "kill" } else { "crash" };
            return Err(
                format!("kill: no such process\ndid you mean `{kind} {verb} {name}`?").into(),
            );
        }
        let mut words = words.to_vec();
        if words
            .get(1)
            .is_some_and(|it| it.starts_with('-') && !is_in(it, "-f -s -i"))
        {
            words[1].insert(1, 's');
        }
        let options = Options::parse(&words, "s= f i")?;
        let control = Control::of_signal(options.value("s").unwrap_or("TERM"))?;
        let (process, pid) = self.broker_process()?;
        expand::check_set(&words)?;
        if options.command == "pkill" {
            check_pattern(&options)?;
        } else if pid.is_none_or(|it| options.operands != [it.to_string()]) {
            return Err("kill: no such process\n`pgrep -f kafka` shows the broker's id".into());
        }
        self.control_and_reply(&[process], control)
    }
}

fn check_pattern(options: &Options) -> Result<(), String> {
    let is_broker =
        |it: &String| is_in(it, "java server.properties") || it.to_lowercase().contains("kafka");
    match &options.operands[..] {
        [pattern] if is_broker(pattern) => Ok(()),
        _ => Err(format!(
            "{}: only the pattern `kafka` is supported",
            options.command
        )),
    }
}
