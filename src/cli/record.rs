//! The arguments of `kdrill record`, which renders a run as an asciicast or GIF, and their
//! conversion to a request.

use std::path::PathBuf;

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, ValueEnum};

use super::shot::{ScaleOption, size};
use crate::app::options::monitor::MonitorOptions;
use crate::app::options::screen::LooksArgs;
use crate::app::placement::ClusterOptions;
use crate::app::recording::attempt::Attempt;
use crate::app::recording::fix::Wanted;
use crate::app::recording::{self, Asciicast, Options, Request, Script};
use crate::app::refuse;
use crate::command::units::duration;
use crate::os::output::has_extension;
use crate::os::{Exit, check_extension, protect_inputs};
use crate::scenario::Overrides;
use crate::sim::time::SimSpan;
use crate::tui::state::pace::Speed;

/// Options of `kdrill record`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "A key script has one action per line:\n  \
 at 12s press space          when the simulated clock shows 12 s\n  \
 type \":broker kill 2\"      one character per frame\n  \
 press Enter                 a character, space, Enter, Esc, Tab, Up, F5, Ctrl+R \
 …\n  \
 say \"The pool is full.\"     a caption\n  \
 wait 2s                     seconds of the recording")]
pub struct RecordArgs {
    /// Scenario file or built-in name; an existing path takes precedence.
    #[arg(value_name = "SCENARIO")]
    pub scenario: PathBuf,
    /// Terminal size in columns and rows.
    #[arg(long, value_name = "WxH", default_value = "120x36", value_parser = size)]
    pub size: (u16, u16),
    /// Frames per second. Unless this is given, a GIF may use fewer to limit its size.
    #[arg(long, value_name = "N", default_value_t = recording::FPS,
          value_parser = clap::value_parser!(u32).range(5..=60))]
    pub fps: u32,
    /// Simulated seconds per recorded second, rounded to a power of two from 1/16 to 64.
    #[arg(long, value_name = "FACTOR", default_value = "1", value_parser = speed)]
    pub speed: f64,
    /// Simulated time of the first frame.
    #[arg(long, value_name = "TIME", default_value = "0s", value_parser = duration)]
    pub from: SimSpan,
    /// Simulated time of the last frame; the end of the run by default.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub to: Option<SimSpan>,
    /// Play the key script in FILE.
    #[arg(long, value_name = "FILE")]
    pub keys: Option<PathBuf>,
    /// Type the commands of a saved run at their original times.
    #[arg(long, value_name = "FILE")]
    pub follow_journal: Option<PathBuf>,
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Appearance options.
    #[command(flatten)]
    pub looks: LooksArgs,
    /// Asciicast format version.
    #[arg(long, value_name = "VERSION", value_enum, default_value_t)]
    pub asciicast: AsciicastName,
    /// Write the output to FILE atomically; a name ending in .gif selects an animated GIF.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

#[derive(Args)]
pub(super) struct Record {
    #[command(flatten)]
    args: RecordArgs,
    #[command(flatten)]
    monitor: MonitorOptions,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Make a short demo that tells the incident in captions. Without captions of its own, a
    /// scenario is then played again with a tested fix, if there is one.
    #[arg(long, display_order = 0)]
    #[arg(conflicts_with_all = ["speed", "keys", "follow_journal", "presenter"])]
    auto: bool,
    /// Play the run again with a change, below the first on the same time axis; implies --auto.
    /// CHANGE is PATH=VALUE or the number of an example's suggestion; by default the first that
    /// helps.
    #[arg(long, value_name = "CHANGE", num_args = 0..=1, display_order = 0)]
    #[arg(conflicts_with_all = ["speed", "keys", "follow_journal", "presenter", "script", "to"])]
    fix: Option<Vec<String>>,
    /// Show each pressed key in the bottom right corner.
    #[arg(long)]
    show_keys: bool,
    #[command(flatten)]
    scale: ScaleOption,
    /// Play the rehearsal script in FILE on call, from the page to the debrief.
    #[arg(long, value_name = "FILE", display_order = 0)]
    #[arg(conflicts_with_all = ["auto", "speed", "from", "keys", "follow_journal", "presenter"])]
    script: Option<PathBuf>,
}

impl Record {
    pub(super) fn run(self, matches: &ArgMatches) -> Result<Exit, Exit> {
        let args = self.args;
        protect_inputs(
            args.output.as_deref(),
            args.keys
                .iter()
                .chain(&args.looks.config)
                .chain(&self.script)
                .chain(&self.cluster.on),
        )?;
        let is_given = |id| matches.value_source(id) == Some(ValueSource::CommandLine);
        let named = args.output.as_deref().filter(|_| !is_given("asciicast"));
        // An asciicast is a sequence of JSON lines.
        check_extension(named, &["gif", "cast", "json", "jsonl"])?;
        let script = args
            .keys
            .as_deref()
            .map_or(Ok(Script::default()), Script::read)
            .map_err(refuse)?;
        let is_gif = args
            .output
            .as_ref()
            .is_some_and(|it| has_extension(it, "gif"));
        let scale = self.scale.check(is_gif, args.size)?;
        let fix = self
            .fix
            .as_deref()
            .map(Wanted::parse)
            .transpose()
            .map_err(refuse)?;
        let request = Request {
            settings: args.looks.settings()?,
            journal: args.follow_journal,
            scenario: args.scenario,
            overrides: Overrides {
                seed: args.seed,
                until: None,
                set: [args.set, self.monitor.overrides(), self.cluster.overrides()].concat(),
                vary: None,
            },
            size: args.size,
            fps: args.fps,
            speed: Speed::nearest(args.speed),
            from: args.from,
            to: args.to,
            script,
            format: match args.asciicast {
                AsciicastName::V2 => Asciicast::V2,
                AsciicastName::V3 => Asciicast::V3,
            },
            output: args.output,
        };
        let options = Options {
            is_auto: self.auto || fix.is_some(),
            fix,
            scale,
            shows_keys: self.show_keys,
            attempt: self.script.map(|script| Attempt { script }),
            cluster: self.cluster,
            keeps_fps: is_given("fps"),
        };
        recording::execute(&request, &options)
    }
}

/// A version of asciinema's file format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum AsciicastName {
    /// Supported by all players.
    #[default]
    V2,
    /// Requires asciinema 3.0 or later.
    V3,
}

/// Parses a recording speed: above 0 and at most 64.
fn speed(text: &str) -> Result<f64, &'static str> {
    let factor = crate::app::options::speed(text)?;
    if factor <= 64.0 {
        Ok(factor)
    } else {
        Err("expected a recording speed of at most 64")
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn record_rejects_max_speed_and_zero_fps() {
        let parse = |words: &[&str]| {
            let words = ["kdrill", "record", "full-buffer"].iter().chain(words);
            crate::cli::command().try_get_matches_from(words).is_ok()
        };
        assert!(parse(&["--speed", "4", "--fps", "30"]));
        assert!(!parse(&["--speed", "max"]));
        assert!(!parse(&["--fps", "0"]));
    }
}
