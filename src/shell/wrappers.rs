//! Simulated shell commands that run another one: `sudo`, `ssh`, `bash -c`, `xargs`, `watch`, etc.

use brush_parser::ast::CompoundList;

use super::files::base_name;
use super::machine::{Handling, Machine, Status, Stop};
use super::options::Options;
use super::{Switches, Watch, clock, expand, work};
use crate::command::Reply;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::pattern::is_in;

const SHELLS: &str = "bash sh zsh ash dash";
const SSH: &str = "t T q v A n x X C 4 6 i= p= l= o= J= F=";
const TIMEOUT: &str = "s,signal= k= foreground preserve-status";
/// The statuses of `timeout` after its limit, and of `xargs` after a failed command.
const TIMED_OUT: u8 = 124;
const XARGS_FAILED: u8 = 123;
const WATCH: &str = "n,interval= d,differences? t,no-title c,color x,exec p,precise b,beep";
const WATCH_INTERVAL: SimSpan = SimSpan::from_seconds(2);
const WATCH_INTERVAL_MIN: SimSpan = SimSpan::from_millis(100);
const FOLLOW_INTERVAL: SimSpan = SimSpan::from_seconds(1);

impl Machine<'_> {
    /// `None` if the command is not a wrapper.
    pub(super) fn wrapper(&mut self, name: &str, words: &[String]) -> Option<Status> {
        Some(match name {
            "sudo" => self.transparent(words, "u,user= g= E H i s n S", 0),
            "nohup" | "time" | "command" | "exec" => self.transparent(words, "p", 0),
            "nice" | "stdbuf" => self.transparent(words, "n= o= e= i=", 0),
            "timeout" => self.timeout(words),
            "env" | "printenv" if words.len() == 1 => self.print_variables(),
            "env" => self.transparent(words, "i u=", 0),
            "su" => self.su(words),
            "ssh" => self.ssh(words),
            "scp" => Options::parse(words, "q r p i= P= o=").and_then(|it| self.copy_operands(&it)),
            "xargs" => self.xargs(words),
            "watch" => self.watch(words),
            _ if is_in(name, SHELLS) => self.shell(words),
            _ => return None,
        })
    }

    pub(super) fn copy_operands(&mut self, options: &Options) -> Status {
        match &options.operands[..] {
            [from, to] => self.copy(from, to),
            _ => Err("copying needs one source and one destination".into()),
        }
    }

    /// Runs the command after the options, `skipped` operands and any assignments.
    fn transparent(&mut self, words: &[String], spec: &'static str, skipped: usize) -> Status {
        let operands = Options::parse_until(words, spec, 0)?.operands;
        let mut rest = operands.get(skipped..).unwrap_or_default();
        let mut assignments = Vec::new();
        while let Some((name, value)) = rest.first().and_then(|it| it.split_once('='))
            && expand::is_name(name)
        {
            assignments.push((name, value));
            rest = &rest[1..];
        }
        if rest.is_empty() {
            return Ok(0);
        }
        if assignments.is_empty() {
            return self.nested(|it| it.dispatch(rest));
        }
        self.subshell(|machine| {
            for (name, value) in assignments {
                machine.assign(name, value)?;
            }
            machine.dispatch(rest)
        })
    }

    /// Only waits take simulated time, so the limit can end a command only there.
    fn timeout(&mut self, words: &[String]) -> Status {
        let operands = Options::parse_until(words, TIMEOUT, 0)?.operands;
        let limit = operands.first().ok_or("usage: timeout SECONDS COMMAND")?;
        expand::check_set(&[limit])?;
        let limit = clock::duration(limit)?;
        let own = if limit == SimSpan::ZERO {
            SimTime::NEVER
        } else {
            self.now() + limit
        };

        let outer = self.deadline;
        self.deadline = outer.min(own);
        let status = self.transparent(words, TIMEOUT, 1);
        self.deadline = outer;
        match status {
            Err(Stop::TimedOut) if own < outer => Ok(TIMED_OUT),
            other => other,
        }
    }

    fn su(&mut self, words: &[String]) -> Status {
        match Options::parse(words, "c,command= l,login s=")?.value("c") {
            Some(text) => self.subshell(|it| it.script(text)),
            None => Ok(0),
        }
    }

    fn shell(&mut self, words: &[String]) -> Status {
        let mut options = Options::parse_until(words, "c l,login e u x i s o=", 0)?;
        let text = if options.has("c") {
            let text = options.shift("a command")?;
            // This one would be `$0`.
            let _name = options.shift("");
            text
        } else if let Ok(path) = options.shift("") {
            self.read_file(&path)?
        } else {
            self.stdin.take().unwrap_or_default()
        };
        self.subshell(|machine| {
            machine.begin_process(Switches {
                exits_on_error: options.has("e"),
                is_pipefail: options.value("o") == Some("pipefail"),
            });
            machine.with_arguments(&options.operands, |it| it.script(&text))
        })
    }

    fn ssh(&mut self, words: &[String]) -> Status {
        let mut options = Options::parse_until(words, SSH, 1)?;
        let host = options.shift("a host")?;
        let host = host.rsplit('@').next().unwrap_or_default();
        match &options.operands[..] {
            [] => self.on_host(host, &["sh".to_owned()]),
            words => self.on_host(host, &["sh".to_owned(), "-c".to_owned(), words.join(" ")]),
        }
    }

    /// Runs a command on a host. An interactive shell makes it the current host.
    pub(super) fn on_host(&mut self, host: &str, command: &[String]) -> Status {
        let is_interactive = self.stdin.is_none()
            && command
                .first()
                .is_some_and(|it| is_in(base_name(it), SHELLS))
            && command[1..].iter().all(|it| is_in(it, "-l -i --login"));
        if is_interactive {
            expand::check_set(&[host])?;
            let what = self.describe_host(host)?;
            self.state.host = Some(host.to_owned());
            let sentence = format!("now on {host} ({what}); `exit` leaves it");
            return self.reply(Reply::confirmation(sentence));
        }
        self.check_host(host)?;
        self.subshell(|machine| {
            machine.state.host = Some(host.to_owned());
            machine.dispatch(command)
        })
    }

    fn xargs(&mut self, words: &[String]) -> Status {
        let options = Options::parse_until(words, "I= n= L= P= r,no-run-if-empty t", 0)?;
        let text = self.read_stdin("xargs")?;
        work::spend(text.len(), 2 * work::ITEM)?;
        let echo = ["echo".to_owned()];
        let command = Some(&options.operands[..]).filter(|it| !it.is_empty());
        let command = command.unwrap_or(&echo);
        let split = |text: &str| shell_words::split(text).map_err(|_| "xargs: unclosed quote");
        let lines = text.lines().map(str::trim).filter(|it| !it.is_empty());
        let mut commands = Vec::new();
        if let Some(mark) = options.value("I").filter(|it| !it.is_empty()) {
            for line in lines {
                let bytes = |it: &String| it.len() + it.matches(mark).count() * line.len() + 32;
                work::spend(command.iter().map(bytes).sum(), work::BYTE)?;
                commands.push(command.iter().map(|it| it.replace(mark, line)).collect());
            }
        } else {
            let groups: Vec<Vec<String>> = match options.number::<usize>("L")? {
                Some(1) => lines.map(split).collect::<Result<_, _>>()?,
                Some(_) => return Err("xargs: only `-L 1` is supported".into()),
                None => {
                    let size = options.number("n")?.unwrap_or(usize::MAX).max(1);
                    split(&text)?.chunks(size).map(<[_]>::to_vec).collect()
                }
            };
            for group in groups {
                work::spend(command.iter().map(|it| it.len() + 32).sum(), work::BYTE)?;
                commands.push([command, &group].concat());
            }
        }
        let mut status = 0;
        for command in commands {
            self.step()?;
            let result = self.nested(|it| it.dispatch(&command));
            if self.survive(result, Handling::Unhandled)? != 0 {
                status = XARGS_FAILED;
            }
        }
        Ok(status)
    }

    fn watch(&mut self, words: &[String]) -> Status {
        let options = Options::parse_until(words, WATCH, 0)?;
        if options.operands.is_empty() {
            return Err("usage: watch [-n SECONDS] COMMAND".into());
        }
        let every = options.value("n").map(clock::duration).transpose()?;
        self.start_watch(options.operands.join(" "), every.unwrap_or(WATCH_INTERVAL))
    }

    /// Treats `while true; do …; sleep N; done` as `watch`. `None` for any other loop.
    pub(super) fn endless_loop(
        &mut self,
        condition: &CompoundList,
        body: &CompoundList,
    ) -> Option<Status> {
        let texts =
            |list: &CompoundList| -> Vec<_> { list.0.iter().map(|it| it.0.to_string()).collect() };
        let body = texts(body);
        if let Err(problem) = work::spend(body.iter().map(String::len).sum(), work::ITEM) {
            return Some(Err(problem.into()));
        }
        let (last, commands) = body.split_last()?;
        let every = clock::duration(last.strip_prefix("sleep ")?).ok()?;
        let text = commands.join("\n");
        let is_endless = is_in(&texts(condition).concat(), "true :")
            && !["break", "return", "exit"]
                .iter()
                .any(|it| text.contains(it));
        is_endless.then(|| self.start_watch(text, every))
    }

    fn new_watch(&self, text: String, every: SimSpan) -> Watch {
        Watch {
            text,
            host: self.state.host.clone(),
            every: every.max(WATCH_INTERVAL_MIN),
            renewed: self.now(),
            follows_from: None,
        }
    }

    fn start_watch(&mut self, text: String, every: SimSpan) -> Status {
        if self.watching.is_some() || self.is_captured() {
            return Err("`watch` cannot be piped, redirected or nested\n\
                        quote the whole pipeline: watch 'COMMAND | grep TEXT'"
                .into());
        }
        self.repeat(self.new_watch(text, every))
    }

    /// Runs a watch once, and keeps it unless its command is refused or changes the run.
    pub(super) fn repeat(&mut self, mut watch: Watch) -> Status {
        let changes = self.backend.changes();
        watch.renewed = self.now();
        self.watching = Some(watch.clone());
        let status = self.subshell(|machine| {
            machine.state.host.clone_from(&watch.host);
            machine.script(&watch.text)
        });
        self.watching = None;
        // Verifying a reassignment clears its throttles, and is safe to repeat.
        if self.backend.changes() != changes && !watch.text.contains("--verify") {
            self.note("note: this command changes the run, so it is not repeated");
        } else if status.is_ok() {
            self.state.watch = Some(watch);
        }
        status
    }

    /// Asks for the current pipeline to be repeated, as `tail -f` does.
    pub(super) fn follow(&mut self) {
        if self.watching.is_none() {
            self.followed = Some(Watch {
                follows_from: Some(self.now()),
                ..self.new_watch(String::new(), FOLLOW_INTERVAL)
            });
        }
    }
}
