//! `kdrill completions`: clap's scripts, extended with the names of the built-in scenarios.

use clap::{Command, CommandFactory};
use clap_complete::Shell;

use super::tree::Root;
use crate::app;
use crate::os::Exit;
use crate::scenario::library;

/// The subcommands that take a built-in scenario by name.
const TAKERS: [&str; 13] = [
    "run", "show", "diff", "metrics", "rehearse", "runbook", "alerts", "serve", "check", "sweep",
    "swarm", "record", "shot",
];
/// The first line of the function that clap generates for bash and zsh.
const ENTRY: &str = "_kdrill() {";

pub(super) fn print(shell: Shell) -> Exit {
    let root = Root::command();
    let names = root.get_subcommands().map(Command::get_name);
    let others: Vec<_> = names.filter(|it| !TAKERS.contains(it)).collect();
    let filled = |template: &str| {
        template
            .replace("@SCENARIOS@", &library::names().join(" "))
            .replace("@TAKERS@", &TAKERS.join(" "))
            .replace("@OTHERS@", &format!("{} help", others.join(" ")))
    };
    let wrapped = |command, wrapper| {
        let entry = filled(wrapper) + "_kdrill_arguments() {";
        generated(shell, command).replacen(ENTRY, &entry, 1)
    };

    app::print(&match shell {
        Shell::Bash => wrapped(root.clone(), include_str!("completions/wrapper.bash")),
        Shell::Zsh => {
            // zsh would take a subcommand for the optional scenario.
            let flags = root.get_arguments().filter(|it| !it.is_positional());
            let command = Command::new("kdrill")
                .version(env!("CARGO_PKG_VERSION"))
                .args(flags)
                .subcommands(root.get_subcommands());
            // After an argument that is marked `*::`, it would complete no more flags.
            wrapped(command, include_str!("completions/wrapper.zsh")).replace("\n'*::", "\n'*:")
        }
        Shell::Fish => {
            let line = "complete -c kdrill -a '@SCENARIOS@' \
                -n '__fish_kdrill_needs_command; or __fish_kdrill_using_subcommand @TAKERS@'\n";
            generated(shell, root.clone()) + &filled(line)
        }
        _ => generated(shell, root.clone()),
    })
}

fn generated(shell: Shell, mut command: Command) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command, "kdrill", &mut script);
    String::from_utf8_lossy(&script).into_owned()
}
