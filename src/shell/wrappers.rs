//! Simulated shell commands that run another one: `sudo`, `ssh`, `bash -c`, `timeout` and others.

use brush_parser::ast::CompoundList;

use super::files::base_name;
use super::machine::{Handling, Machine, Status, Stop, invalid};
use super::options::Options;
use super::scope::Inherits;
use super::{Switches, Watch, clock, expand, work};
use crate::command::Reply;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::pattern::is_in;

const SHELLS: &str = "bash sh zsh ash dash";
const SSH: &str = "t T q v A n x X C 4 6 i= p= l= o= J= F=";
const TIMEOUT: &str = "s,signal= k= foreground preserve-status";
/// The statuses of `timeout` after its limit.
const TIMED_OUT: u8 = 124;
const KILLED: u8 = 137;
const TERMINATED: u8 = 143;
const WATCH: &str = "n,interval= d,differences? t,no-title c,color x,exec p,precise b,beep";
const WATCH_INTERVAL: SimSpan = SimSpan::from_seconds(2);
const WATCH_INTERVAL_MIN: SimSpan = SimSpan::from_millis(100);
const FOLLOW_INTERVAL: SimSpan = SimSpan::from_seconds(1);

impl Machine<'_> {
    /// `None` if the command is not a wrapper.
    pub(super) fn wrapper(&mut self, name: &str, words: &[String]) -> Option<Status> {
        Some(match name {
            "sudo" => self.sudo(words),
            "time" => self.operands(words, "p", Self::dispatch),
            "command" => self.operands(words, "p", Self::undeclared),
            "exec" if words.len() == 1 => Err("`exec` without a command is not supported".into()),
            "exec" => self.operands(words, "", |machine, command| {
                let result = machine.run_program(command);
                Err(Stop::Exit(machine.survive(result, Handling::Unhandled)?))
            }),
            "nohup" | "nice" | "stdbuf" => self.operands(words, "n= o= e= i=", Self::run_program),
            "timeout" => self.timeout(words),
            "printenv" if words.len() == 1 => self.print_environment(),
            "env" => self.env(words),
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

    /// Runs the command after the options, if there is one.
    fn operands(
        &mut self,
        words: &[String],
        spec: &'static str,
        run: fn(&mut Self, &[String]) -> Status,
    ) -> Status {
        match &Options::parse_until(words, spec, 0)?.operands[..] {
            [] => Ok(0),
            command => self.nested(|it| run(it, command)),
        }
    }

    fn sudo(&mut self, words: &[String]) -> Status {
        let options = Options::parse_until(words, "u,user= g= E H i s n S", 0)?;
        let inherits = if options.has("E") {
            Inherits::Exports
        } else {
            Inherits::Login
        };
        self.spawn(inherits, |it| it.run_with_environment(&options.operands))
    }

    fn env(&mut self, words: &[String]) -> Status {
        let options = Options::parse_until(words, "i u=", 0)?;
        let inherits = if options.has("i") {
            Inherits::Nothing
        } else {
            Inherits::Exports
        };
        self.spawn(inherits, |machine| {
            for name in options.values("u") {
                machine.state.scope.unset(name);
            }
            let status = machine.run_with_environment(&options.operands)?;
            if options.operands.iter().all(|it| it.contains('=')) {
                return machine.print_environment();
            }
            Ok(status)
        })
    }

    /// Only waits take simulated time, so the limit can end a command only there.
    fn timeout(&mut self, words: &[String]) -> Status {
        let mut options = Options::parse_until(words, TIMEOUT, 0)?;
        let limit = options.shift("a duration")?;
        expand::check_set(&[&limit])?;
        let limit = clock::duration(&limit)?;
        let own = if limit == SimSpan::ZERO {
            SimTime::NEVER
        } else {
            self.now() + limit
        };
        let signal = options.value("s").unwrap_or("TERM").to_uppercase();
        let ended = match (
            signal.trim_start_matches("SIG"),
            options.has("preserve-status"),
        ) {
            ("9" | "KILL", _) => KILLED,
            ("15" | "TERM", true) => TERMINATED,
            ("15" | "TERM" | "2" | "INT", false) => TIMED_OUT,
            _ => return Err(format!("timeout: the signal `{signal}` is not supported").into()),
        };

        let outer = self.deadline;
        self.deadline = outer.min(own);
        let status = self.run_program(&options.operands);
        self.deadline = outer;
        if self.followed.take().or(self.state.watch.take()).is_some() {
            return Err("`timeout` cannot end a command that watches or follows".into());
        }
        match status {
            Err(Stop::TimedOut) if own < outer => Ok(ended),
            other => other,
        }
    }

    fn su(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "c,command= l,login s=")?;
        let is_login = options.has("l") || options.operands.iter().any(|it| it == "-");
        let inherits = if is_login {
            Inherits::Login
        } else {
            Inherits::Exports
        };
        options.value("c").map_or(Ok(0), |text| {
            self.spawn(inherits, |it| it.run_shell(Switches::default(), &[], text))
        })
    }

    fn shell(&mut self, words: &[String]) -> Status {
        let mut switches = Switches::default();
        let mut given = Vec::new();
        let operands = switches.apply(&words[1..], &mut |option| {
            given.push(option.to_owned());
            is_in(option, "c s l i --login --norc --noprofile")
        })?;
        let operands = operands
            .strip_prefix(&["--".to_owned()])
            .unwrap_or(operands);
        let has = |option| given.iter().any(|it| it == option);
        let (text, arguments) = match operands {
            [text, arguments @ ..] if has("c") => (text.clone(), arguments.to_vec()),
            [] if has("c") => return Err(invalid("-c needs a command")),
            [path, ..] if !has("s") => (self.read_file(path)?, operands.to_vec()),
            _ => (
                self.stdin.take().unwrap_or_default(),
                [&words[..1], operands].concat(),
            ),
        };
        // An unset `$0` would move the other arguments.
        let unset = arguments.first().filter(|it| expand::vanishes(it));
        expand::check_set(unset.as_slice())?;
        self.run_shell(switches, &arguments, &text)
    }

    /// Unless it has `-n`, it reads all of its input, such as the remaining lines of a loop.
    fn ssh(&mut self, words: &[String]) -> Status {
        let mut options = Options::parse_until(words, SSH, 1)?;
        let host = options.shift("a host")?;
        let host = host.rsplit('@').next().unwrap_or_default();
        if self.is_cut_off(host) {
            let error = format!("ssh: connect to host {host} port 22: Connection timed out");
            return Err(error.into());
        }
        let kept = if options.has("n") {
            self.stdin.take()
        } else {
            self.stdin.as_ref().map(|_| String::new())
        };
        let status = match &options.operands[..] {
            [] => self.on_host(host, &[], &["sh".to_owned()]),
            words => self.on_host(
                host,
                &[],
                &["sh".to_owned(), "-c".to_owned(), words.join(" ")],
            ),
        };
        self.stdin = kept;
        status
    }

    /// Runs a command on a host, with these assignments in its environment. An interactive shell
    /// makes it the current host.
    pub(super) fn on_host(
        &mut self,
        host: &str,
        environment: &[String],
        command: &[String],
    ) -> Status {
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
        let here = self.state.host.replace(host.to_owned());
        let status = self.spawn(Inherits::Login, |machine| {
            machine.run_with_environment(environment)?;
            machine.dispatch(command)
        });
        self.state.host = here;
        status
    }

    fn watch(&mut self, words: &[String]) -> Status {
        let options = Options::parse_until(words, WATCH, 0)?;
        if options.operands.is_empty() {
            return Err("usage: watch [-n SECONDS] COMMAND".into());
        }
        let every = options.value("n").map(clock::duration).transpose()?;
        self.start_watch(options.operands.join(" "), every.unwrap_or(WATCH_INTERVAL))
    }

    /// Treats `while true; do …; sleep N; done` as `watch`. `None` for any other loop, and under
    /// `timeout`.
    pub(super) fn endless_loop(
        &mut self,
        condition: &CompoundList,
        body: &CompoundList,
    ) -> Option<Status> {
        if self.deadline != SimTime::NEVER {
            return None;
        }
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
