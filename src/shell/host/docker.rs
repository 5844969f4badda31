//! The simulated shell's `docker` and `docker compose`, with brokers and clients as containers.

use super::{Control, Phase, TOOL_HOST, exit_code, row, table};
use crate::compact::Sort;
use crate::shell::expand;
use crate::shell::machine::{Machine, Status, Stop, invalid, unsupported};
use crate::shell::options::Options;
use crate::sim::fact::log_event::Process;
use crate::text::pattern::is_in;

const GLOBAL: &str =
    "f,file= p,project-name= profile= env-file= project-directory= context= H,host=";
const EXEC: &str = "i,interactive t,tty T,no-TTY d,detach u,user= w,workdir= e,env= index= rm \
    network,net= v,volume= name= privileged";
const LOGS: &str = "n,tail= S,since= U,until= f,follow t,timestamps no-color no-log-prefix details";
const CONTROL: &str = "t,time,timeout= s,signal= d,detach force-recreate no-deps remove-orphans \
    no-recreate scale=";

impl Machine<'_> {
    pub(super) fn docker(&mut self, words: &[String]) -> Status {
        let global = Options::parse_until(words, GLOBAL, 0)?;
        let mut is_compose = global.command.contains("compose");
        let mut words = global.operands;
        if words
            .first()
            .is_some_and(|it| is_in(it, "compose container"))
        {
            is_compose = words[0] == "compose";
            words = Options::parse_until(&words, GLOBAL, 0)?.operands;
        }
        let verb = words.first().cloned().ok_or("docker needs a command")?;
        words[0] = format!("docker {verb}");
        match verb.as_str() {
            "exec" | "run" => self.docker_exec(&words, &verb),
            "cp" => self.copy_operands(&Options::parse(&words, "")?),
            "ps" | "ls" => self.docker_ps(&words, is_compose),
            "logs" => {
                let options = Options::parse(&words, LOGS)?;
                let processes = self.containers(&options, is_compose)?;
                self.print_logs(&processes, &self.selection(&options)?)
            }
            "scale" if is_compose => {
                let options = Options::parse(&words, "no-deps t,timeout=")?;
                if options.operands.is_empty() {
                    return Err("usage: docker compose scale SERVICE=REPLICAS".into());
                }
                for operand in &options.operands {
                    self.scale_service(operand)?;
                }
                Ok(0)
            }
            _ => {
                let control = verb.parse::<Control>().map_err(|_| {
                    unsupported(format!(
                        "`docker {verb}` is not supported\n\
                         use exec, ps, logs, start, stop, restart, kill, up, down, scale or cp"
                    ))
                })?;
                let options = Options::parse(&words, CONTROL)?;
                let control = match (control, options.value("s")) {
                    (Control::Kill | Control::Stop, Some(signal)) => Control::of_signal(signal)?,
                    _ if options.has("force-recreate") => Control::Restart,
                    _ => control,
                };
                if options.has("scale") && !(is_compose && verb == "up") {
                    return Err("only `docker compose up` has `--scale`".into());
                }
                let mut processes = self.containers(&options, is_compose)?;
                for value in options.values("scale") {
                    let scaled = self.scale_service(value)?;
                    processes.retain(|it| control == Control::Restart || !scaled.contains(it));
                }
                self.control_and_reply(&processes, control)
            }
        }
    }

    /// Applies `SERVICE=REPLICAS`, and returns the processes that the service had before.
    fn scale_service(&mut self, operand: &str) -> Result<Vec<Process>, Stop> {
        expand::check_set(&[operand])?;
        let (name, replicas) = operand
            .rsplit_once('=')
            .and_then(|(name, count)| Some((name, count.parse().ok()?)))
            .ok_or_else(|| format!("`{operand}` is not SERVICE=REPLICAS"))?;
        let processes = self.find_service(name)?;
        self.scale_workload(&processes, replicas)?;
        Ok(processes)
    }

    /// The named containers or services. For Compose, no name means all.
    fn containers(&self, options: &Options, is_compose: bool) -> Result<Vec<Process>, Stop> {
        if options.operands.is_empty() {
            let all = is_compose.then(|| self.everything());
            return all.ok_or_else(|| invalid(format!("{} needs a container", options.command)));
        }
        let mut processes = Vec::new();
        for name in &options.operands {
            let is_service = is_compose || self.brokers().len() == 1;
            let found = if is_service {
                self.find_service(name)?
            } else {
                self.find(name)?
            };
            processes.extend(found);
        }
        processes.stable_sort();
        processes.dedup();
        Ok(processes)
    }

    fn docker_exec(&mut self, words: &[String], verb: &str) -> Status {
        let mut options = Options::parse_until(words, EXEC, 0)?;
        let mut host = options.shift("a container")?;
        if let Some(index) = options.value("index") {
            host = format!("{host}-{index}");
        }
        if verb == "run" {
            // The image of kcat has it as its entry point.
            let is_kcat = host.contains("kcat") || host.contains("kafkacat");
            if is_kcat
                && options
                    .operands
                    .first()
                    .is_some_and(|it| it.starts_with('-'))
            {
                options.operands.insert(0, "kcat".to_owned());
            }
            TOOL_HOST.clone_into(&mut host);
        }
        self.in_container(&host, &options)
    }

    fn docker_ps(&mut self, words: &[String], is_compose: bool) -> Status {
        let options = Options::parse(words, "a,all q,quiet f,filter= format= no-trunc")?;
        let mut processes = self.deployed(&self.containers(&options, true)?);
        self.inspected_status((!options.operands.is_empty()).then_some(&processes));
        let mut shows_all = options.has("a");
        for filter in options.values("f") {
            match filter.split_once('=') {
                Some(("name", name)) => processes.retain(|it| self.host_name(*it).contains(name)),
                Some(("status", status @ ("running" | "exited"))) => {
                    shows_all = true;
                    processes.retain(|it| self.see(*it).is_up() == (status == "running"));
                }
                _ => return Err("docker ps: only `name` and `status` can be filtered".into()),
            }
        }
        let count = processes.len();
        processes.retain(|it| shows_all || self.see(*it).is_up());
        let default = match (options.has("q"), is_compose) {
            (true, _) => "{{.Names}}",
            (false, true) => "table {{.Name}}\t{{.Service}}\t{{.Status}}",
            (false, false) => "table {{.ID}}\t{{.Image}}\t{{.Status}}\t{{.Names}}",
        };
        let format = options.value("format").unwrap_or(default);
        self.print(&self.formatted(&processes, format)?)?;
        if processes.len() < count && !self.is_captured() {
            self.note("note: `-a` also lists stopped containers");
        }
        Ok(0)
    }

    /// Fills a `--format` template, which may have only plain fields.
    fn formatted(&self, processes: &[Process], format: &str) -> Result<String, String> {
        const FIELDS: [&str; 7] = ["ID", "Names", "Name", "Service", "Image", "Status", "State"];
        let format = format
            .replace("\\t", "\t")
            .replace("{{ ", "{{")
            .replace(" }}", "}}");
        let template = format.strip_prefix("table ").unwrap_or(&format);
        let fill = |values: [String; 7]| {
            let fields = FIELDS.iter().zip(values);
            fields.fold(template.to_owned(), |text, (field, value)| {
                text.replace(&format!("{{{{.{field}}}}}"), &value)
            })
        };
        let header = fill(FIELDS.map(str::to_uppercase));
        if header.contains("{{") || !template.contains("{{") || template.len() > 200 {
            return Err(format!(
                "docker ps: the supported fields are {}",
                FIELDS.join(", ")
            ));
        }
        let lines = processes.iter().map(|&process| {
            let seen = self.see(process);
            let name = self.host_name(process);
            let age = self.age_of(seen.since);
            let service = self.service_name(process);
            let (status, state) = match seen.phase {
                Phase::Created => ("Created".to_owned(), "created"),
                Phase::Starting => (format!("Up {age} (health: starting)"), "running"),
                Phase::Running | Phase::Stopping => (format!("Up {age}"), "running"),
                Phase::Ended(exit) => (format!("Exited ({}) {age} ago", exit_code(exit)), "exited"),
            };
            let id = name.clone();
            let names = name.clone();
            fill([
                id,
                names,
                name,
                service.clone(),
                service,
                status,
                state.to_owned(),
            ])
        });
        if template.len() == format.len() {
            return Ok(crate::shell::filters::unlines(lines));
        }
        let rows = std::iter::once(header).chain(lines);
        let rows = rows.map(|it| row(&it.split('\t').collect::<Vec<_>>()));
        Ok(table(&rows.collect::<Vec<_>>()))
    }
}
