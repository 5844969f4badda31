//! The arguments and help texts of `kdrill sweep`, which runs a grid of settings, and of `kdrill
//! merge`, which combines its shards.

use clap::Args;

use crate::app::dashboard::{self, Extras};
use crate::app::merge::{self, MergeOptions};
use crate::app::options::screen::{LooksArgs, ScreenArgs};
use crate::app::sweep::{self, SweepOptions};
use crate::os::{Exit, check_extension, protect_inputs};

/// The extensions that select the format of a report.
const EXTENSIONS: &[&str] = &["csv", "json", "svg", "txt"];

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
2 invalid usage, scenario or results file, 3 as 1, but some values are inconclusive, 4 a file \
could not be written, 130 stopped early.";

const MERGE_HELP: &str = "Exit codes: those of the sweep or swarm; 2 if a shard is missing, \
    incomplete, repeated or mismatched.";

#[derive(Args)]
#[command(after_help = SWEEP_HELP)]
#[command(mut_arg("plain", |it| it.help("Print the report instead of the heat map")))]
#[command(mut_arg("leave_last_frame", |it| it.hide(true)))]
pub(super) struct Sweep {
    #[command(flatten)]
    options: SweepOptions,
    #[command(flatten)]
    screen: ScreenArgs,
}

impl Sweep {
    /// Shows the heat map on a terminal, unless a report is requested. Returns the exit code.
    pub(super) fn run(&self) -> Result<u8, Exit> {
        let Self { options, screen } = self;
        protect_inputs(options.output.as_deref(), &screen.looks.config)?;
        let named = options.output.as_deref();
        check_extension(named.filter(|_| options.format.is_none()), EXTENSIONS)?;
        if options.is_headless() || !dashboard::has_terminal() || screen.is_plain() {
            return Ok(sweep::run(options, &screen.looks.settings()?).code());
        }
        let dashboard = |scenario| {
            let start = dashboard::start(scenario);
            dashboard::show(start, screen, Extras::default()).map(|outcome| outcome.exit)
        };
        sweep::show(options, &screen.settings()?, &dashboard)
    }
}

#[derive(Args)]
#[command(after_help = MERGE_HELP)]
#[command(mut_arg("marker", |it| it.hide(true)), mut_arg("preset", |it| it.hide(true)))]
#[command(mut_arg("presenter", |it| it.hide(true)))]
pub(super) struct Merge {
    #[command(flatten)]
    options: MergeOptions,
    #[command(flatten)]
    looks: LooksArgs,
}

impl Merge {
    pub(super) fn run(&self) -> Result<Exit, Exit> {
        let output = self.options.output.as_deref();
        protect_inputs(output, &self.looks.config)?;
        check_extension(output.filter(|_| self.options.format.is_none()), EXTENSIONS)?;
        Ok(merge::run(&self.options, &self.looks.settings()?))
    }
}
