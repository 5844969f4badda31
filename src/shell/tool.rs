//! Passes commands from the simulated shell to kdrill's command parser, after inlining the files
//! that Kafka tools name and dropping client configuration files.

use std::ops::Range;

use super::expand;
use super::files::base_name;
use super::machine::{Machine, Status, Stop, WHOLE, invalid, problem};
use crate::command::tools::dump_log::{LOG_DIR, in_log_dir};
use crate::command::{self, Kind, Missing, Problem, Reply, units, words};
use crate::os::interrupt;
use crate::sim::fact::log_event::Process;
use crate::sim::time::SimSpan;
use crate::text::pattern::{is_in, pattern};

/// Flags that name a client's properties file.
const CLIENT_FILES: &str = "--command-config --admin.config --consumer.config --producer.config \
    --admin-config --consumer-config --producer-config";
/// Flags whose value may be unset.
const ADDRESSES: &str = "--bootstrap-server --bootstrap-controller --zookeeper -b";
const JSON_FILES: &str = "--reassignment-json-file --topics-to-move-json-file --path-to-json-file \
    --offset-json-file";
const GROUP_TOOL: &str = "kafka-consumer-groups";
const ANY_ADDRESS: &str = "localhost:9092";

/// Whether `flag` is in the list, or is an abbreviation that no other flag of Kafka's tools shares.
fn abbreviates(flag: &str, list: &str) -> bool {
    const DISTINCT: [&str; 6] = [
        "--boot",
        "--command-c",
        "--reassignment",
        "--topics-to",
        "--path",
        "--offset-j",
    ];
    is_in(flag, list)
        || DISTINCT.iter().any(|it| flag.starts_with(it))
            && list.split_whitespace().any(|it| it.starts_with(flag))
}

pub(super) fn is_tool(name: &str) -> bool {
    name.starts_with("kafka-") || name.starts_with("zookeeper-") || is_in(name, "kcat kafkacat")
}

/// The brokers' addresses that a tool is given.
fn bootstrap_addresses(words: &[String]) -> Option<String> {
    let is_flag = |it: &str| it == "-b" || abbreviates(it, "--bootstrap-server");
    let mut rest = words.iter();
    while let Some(word) = rest.next() {
        match word.split_once('=') {
            Some((key, value)) if is_flag(key) || key == "bootstrap.servers" => {
                return Some(value.to_owned());
            }
            None if is_flag(word) => return rest.next().cloned(),
            _ => {}
        }
    }
    None
}

fn runs_tool(line: &str, tool: &str) -> bool {
    let program = line.split_whitespace().next().unwrap_or_default();
    base_name(program).trim_end_matches(".sh") == tool
}

/// Whether the real tool exits with 0 after this error. The group tool exits with 1 only for
/// invalid usage, and `kafka-configs.sh` describes a missing topic without failing.
fn exits_with_zero(line: &str, problem: &Problem) -> bool {
    let has = |words| line.split_whitespace().any(|it| is_in(it, words));
    let is_unknown = problem.missing == Some(Missing::Name);
    if runs_tool(line, GROUP_TOOL) {
        return is_unknown || problem.kind == Kind::Rejected;
    }
    is_unknown && runs_tool(line, "kafka-configs") && has("--describe") && has("--topic topics")
}

/// Quotes and joins words into a line that splits back into them.
pub(super) fn join(words: &[impl AsRef<str>]) -> String {
    let is_safe = |c: char| c.is_alphanumeric() || "-_./:,=*@+%".contains(c);
    let quoted = words.iter().map(|word| match word.as_ref() {
        word if !word.is_empty() && word.chars().all(is_safe) => word.to_owned(),
        word => format!("'{}'", word.replace('\'', r"'\''")),
    });
    quoted.collect::<Vec<_>>().join(" ")
}

impl Machine<'_> {
    /// Runs a line of the grammar and returns its reply.
    pub(super) fn ask(&mut self, line: &str) -> Result<Reply, Stop> {
        self.step()?;
        let line = &self.state.secrets.mask_arguments(line);
        let changes = self.backend.changes();
        let result = self.backend.execute(line);
        if changes != self.backend.changes()
            && let Some(earlier) = self.backend.awaited()
        {
            self.note(&format!("note: this waits until {earlier}"));
        }
        interrupt::check()?;
        self.follow_retries(line, result.as_ref().err());
        result.map_err(|mut problem| {
            problem.range = self.located(problem.range, line);
            match problem.kind {
                Kind::UnknownCommand(_) => Stop::Refused(problem),
                _ => Stop::Failed(problem),
            }
        })
    }

    /// Lets simulated time pass, and returns the reply.
    pub(super) fn wait(&mut self, span: SimSpan) -> Result<Reply, Stop> {
        self.check_may_wait()?;
        let left = self.deadline.since(self.now());
        let reply = self.ask(&format!("wait {}", units::show_duration(span.min(left))))?;
        if left <= span {
            return Err(Stop::TimedOut);
        }
        Ok(reply)
    }

    pub(super) fn check_may_wait(&self) -> Result<(), Stop> {
        match self.watching {
            Some(_) => Err("a watched command cannot wait".into()),
            None if self.context.is_background => {
                Err("a job that runs in parallel cannot wait, because that is not simulated".into())
            }
            None => Ok(()),
        }
    }

    /// Runs a line of the grammar and prints its reply.
    pub(super) fn execute(&mut self, line: &str) -> Status {
        let hides_refusals = runs_tool(line, GROUP_TOOL);
        self.state.hides_refusals = hides_refusals;
        let mut reply = match self.ask(line) {
            Err(Stop::Failed(problem)) if exits_with_zero(line, &problem) => {
                return self.refuse_silently(line, problem);
            }
            result => result?,
        };

        match reply.refusal.take() {
            Some(message) if self.state.is_runbook => {
                self.add_silent_failure(line, problem(&message).of_kind(Kind::Rejected));
            }
            None if hides_refusals => self.state.caveats.accepted.push(line.to_owned()),
            _ => {}
        }

        let status = reply.status;
        if self.is_captured() {
            reply.stderr.lines().for_each(|it| self.note(it));
            reply.stderr.clear();
        }
        self.reply(reply)?;
        Ok(status)
    }

    /// Maps an error span in the executed line to a span in the shell's input.
    fn located(&self, range: Range<usize>, line: &str) -> Range<usize> {
        if let Some(at) = self.input.find(line) {
            return at + range.start..at + range.end;
        }
        let part = line.get(range).filter(|it| !it.is_empty());
        let found = part.and_then(|it| Some((self.input.rfind(it)?, it.len())));
        found.map_or(WHOLE, |(at, length)| at..at + length)
    }

    /// Whether a command starts with a word of the grammar.
    pub(super) fn is_grammar(&self, command: &str) -> bool {
        let first = command.split_whitespace().next().unwrap_or_default();
        let verbs = command::complete(first, first.len(), self.backend.names());
        is_tool(first) || first == "logs" || verbs.iter().any(|it| it.text == first)
    }

    /// Runs any command that the shell does not implement itself.
    pub(super) fn grammar(&mut self, words: &[String]) -> Status {
        let name = base_name(&words[0]);
        let addresses = bootstrap_addresses(words).filter(|_| is_tool(name));
        let words = match name {
            "query" => {
                expand::check_set(words)?;
                return self.execute(&words.join(" "));
            }
            "logs" if self.is_captured() || words.iter().any(|it| is_in(it, "-f --follow")) => {
                return self.piped_logs(words);
            }
            "wait" if words.len() == 1 => {
                return Err(
                    "`wait` takes one duration; background jobs are not simulated\n\
                            usage: wait DURATION, such as `wait 5m`"
                        .into(),
                );
            }
            "wait" => self.check_may_wait().map(|()| words.to_vec())?,
            _ if is_tool(name) => self.tool_words(name, &words[1..])?,
            _ => words.to_vec(),
        };
        expand::check_set(&words).map_err(|unset| self.script_refusal(name).unwrap_or(unset))?;
        let line = self.as_written(&words).unwrap_or_else(|| join(&words));
        if let Some(addresses) = addresses
            && let Some(problem) = self.bootstrap(name, &addresses)?
        {
            let line = self.state.secrets.mask_arguments(&line);
            self.follow_retries(&line, Some(&problem));
            self.state.hides_refusals = runs_tool(&line, GROUP_TOOL);
            if exits_with_zero(&line, &problem) {
                return self.refuse_silently(&line, problem);
            }
            return Err(Stop::Failed(problem));
        }
        self.execute(&line)
    }

    /// Why a script cannot run, whatever its arguments are.
    fn script_refusal(&self, name: &str) -> Option<Stop> {
        let is_script = is_tool(name) || pattern!(r"^[\w-]+\.\w+$").is_match(name);
        let mut problem = command::parse_line(name, self.backend.names()).err()?;
        problem.range = WHOLE;
        (is_script && problem.kind != Kind::Failed).then_some(Stop::Refused(problem))
    }

    /// The start of the current command as written, if it consists of exactly these words.
    fn as_written(&self, expanded: &[String]) -> Option<String> {
        let written = words::split(&self.source).ok()?;
        let texts = written.get(..expanded.len())?.iter().map(|it| &it.text);
        let end = match written.get(expanded.len()) {
            Some(_) => written[expanded.len() - 1].range.end,
            None => self.source.len(),
        };
        let line = &self.source[..end];
        (texts.eq(expanded) && !line.contains('\n')).then(|| line.to_owned())
    }

    fn tool_words(&mut self, name: &str, arguments: &[String]) -> Result<Vec<String>, Stop> {
        let is_kcat = is_in(name, "kcat kafkacat");
        let has_address_list = is_kcat || name.contains("console") || name.contains("run-class");
        let mut words = vec![name.to_owned()];
        let mut arguments = arguments.iter();
        while let Some(word) = arguments.next() {
            let (flag, attached) = match word.split_once('=') {
                Some((flag, value)) if flag.starts_with("--") => (flag, Some(value)),
                _ => (word.as_str(), None),
            };
            let is_client_file = abbreviates(flag, CLIENT_FILES) || is_kcat && flag == "-F";
            let is_address =
                abbreviates(flag, ADDRESSES) || has_address_list && flag == "--broker-list";
            let is_file = abbreviates(flag, JSON_FILES)
                || is_in(flag, "--files --add-config-file --from-file")
                || is_kcat && flag == "-l";
            if !is_client_file && !is_address && !is_file {
                let is_unset = word.starts_with("bootstrap.servers=") && expand::is_unset(word);
                let address = is_unset.then(|| format!("bootstrap.servers={ANY_ADDRESS}"));
                words.push(address.unwrap_or_else(|| word.clone()));
                continue;
            }
            let value = attached.or_else(|| arguments.next().map(String::as_str));
            let (flag, value) = match value {
                None if !is_client_file => {
                    words.push(word.clone());
                    continue;
                }
                None => return Err(invalid(format!("{flag} needs a value"))),
                Some(value) if is_client_file && value.starts_with("--") => {
                    return Err(invalid(format!("{flag} needs a value")));
                }
                Some(_) if is_client_file => continue,
                Some(value) if is_address && expand::is_unset(value) => (flag, ANY_ADDRESS.into()),
                Some(value) if is_address => (flag, value.to_owned()),
                Some(value) if flag == "--files" => (flag, self.segments(value)),
                Some(value) if flag == "-l" => ("--stdin", self.read_file(value)?),
                Some(value) if flag == "--from-file" => (flag, self.read_file(value)?),
                Some(value) if flag == "--add-config-file" => {
                    ("--add-config", settings(&self.read_file(value)?))
                }
                Some(value) => (flag, self.json(value)?),
            };
            match attached {
                Some(_) => words.push(format!("{flag}={value}")),
                None => words.extend([flag.to_owned(), value]),
            }
        }
        let produces = name.starts_with("kafka-console-producer")
            || is_kcat && !words.iter().any(|it| is_in(it, "-C -L -Q -G --stdin"));
        if produces && self.stdin.is_some() {
            words.extend(["--stdin".to_owned(), self.read_stdin(name)?]);
        }
        Ok(words)
    }

    /// Inline JSON, or the JSON in a file.
    fn json(&mut self, value: &str) -> Result<String, Stop> {
        if value.trim_start().starts_with(['{', '[']) {
            return Ok(value.replace('\n', " "));
        }
        let json: serde_json::Value = serde_json::from_str(&self.read_file(value)?)
            .map_err(|error| Stop::Failed(problem(&format!("{value} is not JSON: {error}"))))?;
        Ok(json.to_string())
    }

    /// Moves the paths of log segments to the log directory of the current host.
    fn segments(&self, paths: &str) -> String {
        let broker = match self.current_host().as_deref() {
            Ok(&[Process::Broker(it)]) => Some(self.backend.names().broker_name(it)),
            _ => None,
        };
        let moved = paths.split(',').map(|path| {
            let parts: Vec<_> = path.trim_end_matches('/').rsplit('/').collect();
            let kept = if parts[0].contains('-') { 1 } else { 2 };
            let mut end: Vec<_> = parts.iter().take(kept).copied().collect();
            end.reverse();
            match &broker {
                Some(id) if in_log_dir(path).is_none() => {
                    format!("{LOG_DIR}{id}/{}", end.join("/"))
                }
                _ if expand::is_unset(path) => end.join("/"),
                _ => path.to_owned(),
            }
        });
        moved.collect::<Vec<_>>().join(",")
    }
}

/// The lines of a properties file as the value of `--add-config`.
fn settings(text: &str) -> String {
    let lines = text.lines().map(str::trim);
    let lines = lines.filter(|it| !it.is_empty() && !it.starts_with(['#', '!']));
    let settings = lines.map(|line| match line.split_once('=') {
        Some((key, value)) if value.contains(',') => format!("{}=[{}]", key.trim(), value.trim()),
        Some((key, value)) => format!("{}={}", key.trim(), value.trim()),
        None => line.to_owned(),
    });
    settings.collect::<Vec<_>>().join(",")
}
