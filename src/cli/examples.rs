//! What `-h` shows of each subcommand: its common flags and some examples. `--help` has all flags.

use clap::{Arg, Command};

struct Page {
    subcommand: &'static str,
    /// The long names of the common flags; empty if all are shown.
    flags: &'static str,
    /// The arguments after the subcommand, in at most 60 columns.
    examples: &'static [&'static str],
}

const fn page(
    subcommand: &'static str,
    flags: &'static str,
    examples: &'static [&'static str],
) -> Page {
    Page {
        subcommand,
        flags,
        examples,
    }
}

#[rustfmt::skip]
const PAGES: [Page; 24] = [
    page("run", "headless brief set until seed format output", &[
        "hot-key",
        "outage.toml --brief --set linger.ms=20",
        "scenarios/ --format junit -o results.xml",
    ]),
    page("learn", "list course", &["--list", "3"]),
    page("explain", "properties all format", &[
        "'Expiring 12 record(s) for orders-0'",
        "app.log --properties producer.properties",
    ]),
    page("list", "", &["", "slow broker"]),
    page("show", "merged set on", &["hot-key > mine.toml", "mine.toml --merged"]),
    page("diff", "a b set headless format output", &[
        "hot-key hot-key-salted",
        "full-buffer --b linger.ms=20",
        "dead-leader --a acks=1 --b acks=all --headless",
    ]),
    page("metrics", "", &["", "outage.toml"]),
    page("rehearse", "list level mode on twist script", &[
        "",
        "slow-acks --mode operator",
        "slow-acks --on mine.toml",
    ]),
    page("runbook", "var section strict on format output", &[
        "runbook.md slow-acks",
        "runbook.md slow-acks --var BROKER=2 --strict",
    ]),
    page("alerts", "naming label on format output", &[
        "rules.yml",
        "rules.yml slow-acks --label job=kafka",
    ]),
    page("serve", "as port headless suite output", &[
        "outage.toml --as shop --port 9092",
        "--suite -- python orders.py",
    ]),
    page("new", "properties describe topic rate output", &[
        "-o mine.toml",
        "--properties producer.properties --rate 500 -o mine.toml",
    ]),
    page("check", "", &["outage.toml", "scenarios/"]),
    page("lint", "client version rate value-bytes allow", &[
        "producer.properties",
        "application.yml --rate 5000 --value-bytes 300",
    ]),
    page("keys", "file partitions grow serializer format", &[
        "user-1 user-2 user-3 --partitions 6",
        "--file tenants.tsv --partitions 12 --grow 18",
        "42 --serializer int64 --partitions 6",
    ]),
    page("sweep", "vary find seeds headless output", &[
        "outage.toml --vary linger.ms=0,5,20,100",
        "outage.toml --find buffer.memory=1MiB..64MiB",
    ]),
    page("swarm", "runs seed jobs", &["--runs 100"]),
    page("merge", "format output", &["outage.1-of-2.jsonl outage.2-of-2.jsonl"]),
    page("record", "auto fix size speed output", &[
        "acks-1-loss --auto --fix -o acks.gif",
        "full-buffer --speed 4 -o full-buffer.cast",
        "dead-leader --from 60s --keys demo.keys -o demo.cast",
    ]),
    page("shot", "at size set output", &[
        "full-buffer --at 61s -o full-buffer.svg",
        "zombie --at key",
        "hot-key --pane load --size 80x24",
    ]),
    page("completions", "", &["bash >> ~/.bash_completion", "zsh > ~/.zfunc/_kdrill"]),
    page("man", "", &["| man -l -"]),
    page("config", "", &["init", "check"]),
    page("schema", "", &["> kdrill.schema.json"]),
];

/// Gives each subcommand of `root` its short help.
pub(super) fn add(root: Command) -> Command {
    root.mut_subcommands(|command| {
        match PAGES.iter().find(|it| it.subcommand == command.get_name()) {
            Some(page) => page.apply(command),
            None => command,
        }
    })
}

impl Page {
    fn apply(&self, command: Command) -> Command {
        let line = |it: &&str| format!("\n  kdrill {} {it}", self.subcommand);
        let lines = self
            .examples
            .iter()
            .map(|it| line(it).trim_end().to_owned());
        let examples = format!("Examples:{}", lines.collect::<String>());
        let notes = command.get_after_long_help().or(command.get_after_help());
        let long = notes.map_or(examples.clone(), |it| format!("{it}\n\n{examples}"));

        let is_common = |arg: &Arg| {
            let mut names = arg.get_long().into_iter();
            self.flags.is_empty() || names.all(|name| self.flags.split(' ').any(|it| it == name))
        };
        let shorten = |arg: Arg| {
            // A game is played only with `rehearse`.
            let is_hidden = arg.get_long() == Some("twist") && self.subcommand != "rehearse";
            let is_rare = !is_common(&arg);
            let arg = arg.hide_short_help(is_rare);
            if is_hidden { arg.hide(true) } else { arg }
        };
        command
            .mut_args(shorten)
            .after_help(examples)
            .after_long_help(long)
    }
}
