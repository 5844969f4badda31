//! Entry point: parses the command line and runs a subcommand.

mod config;
mod diff;
mod man;
mod record;
mod rehearse;
mod screen;
mod shot;
mod sweep;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{ArgMatches, FromArgMatches};
use kdrill::cli::{
    Action, Cli, FormatName, KeysArgs, KeysFormat, ListedKeys, RunArgs, RunOptions, SerializerName,
    SwarmArgs,
};
use kdrill::headless::{self, Exit, Request, catalog, print_error, select};
use kdrill::kafka::serializer::KeySerializer;
use kdrill::keys;
use kdrill::lint;
use kdrill::report::Format;
use kdrill::scaffold;
use kdrill::swarm;

/// A large cluster touches hundreds of megabytes at random, and gains from huge pages.
#[cfg(target_os = "linux")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let matches = kdrill::cli::command().get_matches();
    match matches.subcommand() {
        Some(("lint", options)) => lint::explain(&parsed(options)).into(),
        Some(("new", options)) => scaffold::generate(&parsed(options)).into(),
        Some(("metrics", options)) => {
            catalog::metrics(options.get_one("scenario").map(PathBuf::as_path)).into()
        }
        Some(("keys", options)) => keys(
            parsed(options),
            options.get_one("input-format").map(String::as_str),
        ),
        Some(("shot", options)) => code(shot::run(options)),
        Some(("record", options)) => code(record::run(options)),
        Some(("alerts", options)) => kdrill::alerts::run(&parsed(options)).into(),
        Some(("sweep", options)) => code(sweep::run(options)),
        Some(("merge", options)) => code(sweep::merge(options)),
        Some(("swarm", options)) => swarm(parsed(options), &parsed(options)),
        Some(("rehearse", options)) => rehearse::run(
            &parsed(options),
            &parsed(options),
            &monitor(options),
            options.get_one("mode").copied(),
            &parsed(options),
        ),
        Some(("runbook", options)) => parsed::<kdrill::cli::RunbookOptions>(options).run().into(),
        Some(("run", options)) => run(parsed(options), &parsed(options)),
        None => run(parsed(&matches), &parsed(&matches)),
        _ => dispatch(parsed(&matches)),
    }
}

fn parsed<T: FromArgMatches>(matches: &ArgMatches) -> T {
    T::from_arg_matches(matches).unwrap_or_else(|error| error.exit())
}

/// `--rules`, `--naming` and `--label` as values of `--set`.
fn monitor(matches: &ArgMatches) -> Vec<String> {
    parsed::<kdrill::cli::MonitorOptions>(matches).overrides()
}

/// Runs a subcommand whose options [`Cli`] holds in full.
fn dispatch(cli: Cli) -> ExitCode {
    match cli.action {
        Some(Action::Check { paths }) => catalog::check(&paths).into(),
        Some(Action::List) => catalog::list().into(),
        Some(Action::Show { name }) => catalog::show(&name).into(),
        Some(Action::Diff(args)) => code(diff::run(args)),
        None
        | Some(
            Action::Run(_)
            | Action::Rehearse(_)
            | Action::Keys(_)
            | Action::New(_)
            | Action::Lint(_)
            | Action::Shot(_)
            | Action::Swarm(_)
            | Action::Record(_),
        ) => unreachable!("run by main"),
        Some(Action::Schema) => catalog::print(&kdrill::scenario::schema()).into(),
        Some(Action::Config { action }) => code(config::configure(action)),
        Some(Action::Completions { shell }) => man::completions(shell).into(),
        Some(Action::Man { folder }) => man::pages(folder.as_deref()).into(),
    }
}

/// The exit code of what ran to its end, or stopped before.
fn code(outcome: Result<impl Into<ExitCode>, Exit>) -> ExitCode {
    outcome.map_or_else(Into::into, Into::into)
}

/// Says what is wrong with the command line, or with a file that it names.
fn wrong_usage(problem: impl AsRef<str>) -> Exit {
    print_error(problem.as_ref());
    Exit::Usage
}

/// On the screen where there is a terminal and nothing asks for a report; headless otherwise.
fn run(mut args: RunArgs, options: &RunOptions) -> ExitCode {
    args.set.extend(options.monitor.overrides());
    if args.scenarios.is_empty() && !options.monitor.rules.is_empty() {
        return wrong_usage("error: --rules needs a scenario").into();
    }
    let wants_report = args.headless || args.format.is_some() || args.output.is_some();
    let wants_report = wants_report || args.outputs.trace.is_some() || options.logs.is_some();
    if (screen::has_terminal() || args.screen.plain)
        && !wants_report
        && !select::is_several(&args.scenarios)
    {
        return code(screen::run(&args, options));
    }
    if args.scenarios.is_empty() {
        print_error(
            "error: no scenario given, and the scenario picker needs a terminal\n\n\
             `kdrill list` shows the library",
        );
        return Exit::Usage.into();
    }
    headless::run_with(&request(args), options).into()
}

fn request(args: RunArgs) -> Request {
    Request {
        scenarios: args.scenarios,
        seed: args.seed,
        until: args.until,
        set: args.set,
        metrics: args.metrics,
        format: match args.format {
            None | Some(FormatName::Text) => Format::Text,
            Some(FormatName::Json) => Format::Json,
            Some(FormatName::Junit) => Format::Junit,
            Some(FormatName::Csv) => Format::Csv,
            Some(FormatName::Openmetrics) => Format::Openmetrics,
        },
        output: args.output,
        outputs: args.outputs,
        speed: args.screen.speed,
    }
}

/// Where keys go.
fn keys(args: KeysArgs, format: Option<&str>) -> ExitCode {
    if let Some(grow) = args.grow.filter(|grow| *grow <= args.partitions) {
        print_error(&format!(
            "error: a topic with {} partitions cannot grow to {grow}: Kafka only adds partitions",
            args.partitions
        ));
        return Exit::Usage.into();
    }
    let request = keys::Request {
        source: match args.file {
            Some(path) => keys::Source::File(path),
            None if args.keys.is_empty() => keys::Source::Stdin,
            None => keys::Source::Arguments(args.keys),
        },
        partitions: args.partitions,
        grow: args.grow,
        serializer: match args.serializer {
            SerializerName::String => KeySerializer::String,
            SerializerName::Int32 => KeySerializer::Int32,
            SerializerName::Int64 => KeySerializer::Int64,
            SerializerName::Json => KeySerializer::Json,
            SerializerName::Hex => KeySerializer::Hex,
        },
        separator: args
            .separator
            .map_or(keys::Separator::None, keys::Separator::Byte),
        null_marker: args.null_marker,
        format: match args.format {
            KeysFormat::Text => keys::Format::Text,
            KeysFormat::Json => keys::Format::Json,
            KeysFormat::Csv => keys::Format::Csv,
        },
        list: match args.list {
            None => keys::List::Usual,
            Some(ListedKeys::First(most)) => keys::List::First(most),
            Some(ListedKeys::All) => keys::List::All,
        },
        output: args.output,
    };
    keys::run_as(&request, format).into()
}

/// Random runs, and what must hold in all of them.
fn swarm(args: SwarmArgs, options: &kdrill::cli::ShardOptions) -> ExitCode {
    let jobs = args.jobs.map_or_else(
        || std::thread::available_parallelism().map_or(1, std::num::NonZeroUsize::get),
        usize::from,
    );
    let request = swarm::Request {
        scenarios: args.scenarios,
        runs: args.runs,
        seed: args.seed,
        jobs,
        output: args.output,
    };
    swarm::run_with(&request, options).into()
}
