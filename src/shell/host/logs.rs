//! The simulated shell's `journalctl`, container logs and log files, read from the run's logs.

use crate::command::logs::{NO_LINES, OMITTED};
use crate::compact::Sort;
use crate::logs::Line;
use crate::shell::files::base_name;
use crate::shell::machine::{Machine, Status, Stop, unsupported};
use crate::shell::options::Options;
use crate::shell::{clock, filters, tool, work};
use crate::sim::config::Peer;
use crate::sim::fact::log_event::Process;
use crate::text::pattern::is_in;

const JOURNALCTL: &str = "u,unit= n,lines= # S,since= U,until= f,follow p,priority= g,grep= \
    o,output= r,reverse no-pager x,catalog e,pager-end b,boot q,quiet l,full a,all utc no-hostname";

#[derive(Default)]
pub(super) struct Selection {
    pub(super) tail: Option<usize>,
    /// Milliseconds since 1970; both ends are included.
    pub(super) since: Option<i64>,
    pub(super) until: Option<i64>,
    pub(super) follows: bool,
    /// Whether `since` and `until` are the start and end of one process.
    pub(super) is_one_process: bool,
    /// The lowest syslog severity shown, from 0 (emergency) to 7 (debug).
    pub(super) priority: Option<usize>,
    pub(super) logger: Option<&'static str>,
}

/// Whether a path names a log that a process writes.
pub(in crate::shell) fn is_log(path: &str) -> bool {
    let name = base_name(path).trim_end_matches('*');
    is_broker_log(name) || path.starts_with("/var/log/") || path.contains("/logs/")
}

fn is_broker_log(name: &str) -> bool {
    let names = "server.log kafka.log kafkaServer.out controller.log state-change.log \
                 kafka-authorizer.log";
    is_in(name, names)
}

impl Machine<'_> {
    /// The selected lines of these processes, in time order.
    fn read_logs(&mut self, processes: &[Process], selection: &Selection) -> Result<String, Stop> {
        let sources = if processes.len() > 1 && processes == self.everything() {
            vec![Peer::Any]
        } else {
            self.hosts_of(processes)
                .into_iter()
                .map(|it| it.1)
                .collect()
        };
        self.read_sources(&sources, selection)
    }

    fn read_sources(&mut self, sources: &[Peer], selection: &Selection) -> Result<String, Stop> {
        let mut lines = Vec::new();
        for &source in sources {
            self.step()?;
            let (all, is_cut) = self.backend.logs(source);
            work::spend(all.iter().map(|it| it.text.len()).sum(), work::BYTE)?;
            if is_cut && selection.tail.is_none() {
                self.note(OMITTED);
            }
            let label = match source {
                _ if sources.len() == 1 => String::new(),
                Peer::Broker(broker) => self.host_name(Process::Broker(broker)) + " | ",
                _ => self.backend.names().peer_name(source) + " | ",
            };
            for mut line in all {
                if selection.since.is_none_or(|it| it <= line.epoch_ms)
                    && selection.until.is_none_or(|it| line.epoch_ms <= it)
                    && selection.priority.is_none_or(|it| line.severity <= it)
                    && selection.logger.is_none_or(|it| line.logger == it)
                {
                    line.label.insert_str(0, &label);
                    lines.push(line);
                }
            }
        }
        lines.stable_sort_by_key(|it| it.epoch_ms);
        if selection.is_one_process {
            // A broker can start in the millisecond in which its predecessor ends.
            let start_at = |lines: &[Line], at| {
                let mut lines = lines.iter();
                lines.position(|it| Some(it.epoch_ms) == at && it.is_start)
            };
            lines.truncate(start_at(&lines, selection.until).unwrap_or(usize::MAX));
            lines.drain(..start_at(&lines, selection.since).unwrap_or(0));
        }
        // `--tail` never drops lines that were written since following began.
        let began = self.watching.as_ref().and_then(|it| it.follows_from);
        let began = began.map(|it| self.backend.simulation().epoch_ms(it));
        let earlier = lines.partition_point(|it| began.is_none_or(|began| it.epoch_ms <= began));
        let skipped = selection.tail.map_or(0, |it| earlier.saturating_sub(it));
        if selection.follows {
            self.follow();
        }
        Ok(filters::unlines(
            lines[skipped..].iter().map(Line::labelled),
        ))
    }

    pub(super) fn print_logs(&mut self, processes: &[Process], selection: &Selection) -> Status {
        let text = self.read_logs(processes, selection)?;
        self.print_lines(&text)
    }

    fn print_lines(&mut self, text: &str) -> Status {
        if text.is_empty() && !self.is_captured() {
            return self.print(&format!("{NO_LINES}\n"));
        }
        self.print(text)
    }

    /// Prints the log lines at the end of `systemctl status`.
    pub(super) fn status_log(&mut self, process: Process, lines: usize) -> Status {
        if lines == 0 {
            return Ok(0);
        }
        let selection = Selection {
            tail: Some(lines),
            ..Selection::default()
        };
        match self.read_logs(&[process], &selection)? {
            text if text.is_empty() => Ok(0),
            text => self.print(&format!("\n{text}")),
        }
    }

    /// `logs` before a pipe or with `--follow`.
    pub(in crate::shell) fn piped_logs(&mut self, words: &[String]) -> Status {
        crate::shell::expand::check_set(words)?;
        let line = tool::join(words);
        let Ok(command) = crate::command::logs::parse(&line, self.backend.names()) else {
            return self.execute(&line);
        };
        let Some(source) = command.source else {
            return self.execute(&line);
        };
        let selection = Selection {
            tail: command.tail,
            follows: command.follows,
            ..Selection::default()
        };
        let text = self.read_sources(&[source], &selection)?;
        self.print_lines(&text)
    }

    /// A log file of the current host. With `followed`, that many last lines and all later ones.
    pub(in crate::shell) fn log_file(
        &mut self,
        path: &str,
        followed: Option<usize>,
    ) -> Result<String, Stop> {
        self.backend.settle();
        let name = base_name(path).trim_end_matches('*');
        let mut parts = path.trim_end_matches(".log").rsplit('/');
        let names = self.backend.names();
        let client = parts.find(|it| names.producer(it).is_some() || names.group(it).is_some());
        let here = self.current_host();
        let is_all = name.is_empty() || is_in(name, "*.log kafka");
        let is_client_host = matches!(
            here.as_deref(),
            Ok([Process::Producer(_) | Process::Consumer(_), ..])
        );
        let processes = match client {
            _ if name == "controller.log" => vec![Process::Controller],
            Some(client) => self.find(client)?,
            None if is_broker_log(name) || is_all || is_client_host => here?,
            None => {
                return Err(unsupported(format!(
                    "{path} is not simulated\nbrokers write server.log, controller.log, \
                     state-change.log and kafka-authorizer.log"
                )));
            }
        };
        let selection = Selection {
            tail: followed,
            follows: followed.is_some(),
            logger: match name {
                "state-change.log" => Some("state.change.logger"),
                "kafka-authorizer.log" => Some("kafka.authorizer.logger"),
                _ => None,
            },
            ..Selection::default()
        };
        self.read_logs(&processes, &selection)
    }

    /// The selection of `--since`, `--until`, `--tail` and `--follow`.
    pub(super) fn selection(&self, options: &Options) -> Result<Selection, Stop> {
        let simulation = self.backend.simulation();
        let time = |key| options.value(key).map(|it| clock::instant(it, simulation));
        let tail = match options.value("n") {
            Some("all" | "-1") => None,
            _ => options.number("n")?.or(options.number("#")?),
        };
        Ok(Selection {
            tail,
            since: time("S").transpose()?,
            until: time("U").transpose()?,
            follows: options.has("f"),
            ..Selection::default()
        })
    }

    pub(super) fn journalctl(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, JOURNALCTL)?;
        if let Some(operand) = options.operands.first() {
            return Err(unsupported(format!(
                "journalctl: `{operand}` is not supported"
            )));
        }
        if options
            .value("o")
            .is_some_and(|it| it != "cat" && !it.starts_with("short"))
        {
            return Err("journalctl: only `-o cat` and `-o short` are supported".into());
        }
        let mut processes = Vec::new();
        for unit in options.values("u") {
            processes.extend(self.unit(unit)?);
        }
        if processes.is_empty() {
            processes = self.current_host()?;
        }
        let mut selection = self.selection(&options)?;
        if selection.follows && selection.since.is_none() && !options.has("n") {
            selection.tail = selection.tail.or(Some(10));
        }
        selection.priority = options.value("p").map(priority).transpose()?;
        let tail = selection
            .tail
            .take_if(|_| options.has("g") && !selection.follows);
        let text = self.read_logs(&processes, &selection)?;
        let mut lines: Vec<_> = text.lines().collect();
        if let Some(pattern) = options.value("g") {
            lines = filters::matching(&lines, pattern)?;
            lines.drain(..tail.map_or(0, |it| lines.len().saturating_sub(it)));
        }
        if options.has("r") {
            lines.reverse();
        }
        self.print_lines(&filters::unlines(lines))
    }
}

fn priority(text: &str) -> Result<usize, Stop> {
    const NAMES: [&str; 8] = [
        "emerg", "alert", "crit", "err", "warning", "notice", "info", "debug",
    ];
    let named = NAMES.iter().position(|it| *it == text);
    named.or_else(|| text.parse().ok()).ok_or_else(|| {
        unsupported(format!(
            "journalctl: the priority `{text}` is not supported"
        ))
    })
}
