//! `kdrill sweep` and `kdrill merge` on the command line.

use clap::{Args, Command};

use super::{LooksArgs, ScreenArgs};
use crate::app::merge::MergeOptions;
use crate::app::sweep::SweepOptions;

const SWEEP_HELP: &str = "\
Values of --vary:
  0,1,all            a list; its items may be ranges
  1..5               every integer
  10s..60s:10s       steps of 10s
  1MiB..64MiB:x2     doubling
  0..100:lin5        5 evenly spaced values
  1ms..1s:log4       4 logarithmically spaced values
Kafka properties accept units here, such as buffer.memory=32MiB.

Exit codes: 0 the sweep finished, 1 --find found no value at which the expectations hold, \
2 invalid usage, scenario or results file, 4 a file could not be written, 130 stopped early.";

const MERGE_HELP: &str = "Exit codes: those of the sweep or swarm; 2 if a shard is missing, \
    incomplete, repeated or mismatched.";

pub(super) fn sweep() -> Command {
    let command = ScreenArgs::augment_args(SweepOptions::augment_args(Command::new("sweep")));
    command
        .about("Run a scenario over a grid of settings, or find the value at which it holds")
        .long_about(None)
        .after_help(SWEEP_HELP)
        .mut_arg("plain", |it| {
            it.help("Print the report instead of the heat map")
        })
        .mut_arg("leave_last_frame", |it| it.hide(true))
}

pub(super) fn merge() -> Command {
    let command = LooksArgs::augment_args(MergeOptions::augment_args(Command::new("merge")));
    let of_dashboard = ["marker", "preset", "presenter"].into_iter();
    of_dashboard
        .fold(command, |command, id| {
            command.mut_arg(id, |it| it.hide(true))
        })
        .about("Combine the shards of a sweep or swarm into one report")
        .long_about(None)
        .after_help(MERGE_HELP)
}
