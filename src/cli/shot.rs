//! The arguments of `kdrill shot`, which saves a dashboard screenshot, and their conversion to a
//! request.

use std::path::PathBuf;

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::{ArgMatches, Args, ValueEnum};

use crate::app::options::monitor::MonitorOptions;
use crate::app::options::screen::LooksArgs;
use crate::app::placement::ClusterOptions;
use crate::app::refuse;
use crate::app::screenshot::raster::Scale;
use crate::app::screenshot::{self, Background, Options, Request, StillFormat};
use crate::command::units::duration;
use crate::os::output::has_extension;
use crate::os::{Exit, check_extension, protect_inputs};
use crate::scenario::Overrides;
use crate::sim::time::SimSpan;
use crate::tui::state::pane::Pane;

/// The maximum number of columns or rows in a screenshot.
const CELLS_MAX: u16 = 1_000;

/// Options of `kdrill shot`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "The file extension selects the format: .svg, .png, .ansi or .txt.")]
pub struct ShotArgs {
    /// Scenario file or built-in name; an existing path takes precedence.
    #[arg(value_name = "SCENARIO")]
    pub scenario: PathBuf,
    /// Simulated time, such as 61s; the end of the run by default.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub at: Option<SimSpan>,
    /// Terminal size in columns and rows.
    #[arg(long, value_name = "WxH", default_value = "120x36", value_parser = size)]
    pub size: (u16, u16),
    /// Expand one pane to full screen.
    #[arg(long, value_name = "NAME", value_enum)]
    pub pane: Option<Pane>,
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    pub set: Vec<String>,
    /// Appearance options.
    #[command(flatten)]
    pub looks: LooksArgs,
    /// Image background colour; by default the theme's, or dark.
    #[arg(long, value_name = "NAME")]
    pub background: Option<Background>,
    /// Output format; by default taken from the file extension, or txt without a file.
    #[arg(long, value_name = "FORMAT", value_enum)]
    pub format: Option<StillFormatName>,
    /// Write the output to FILE atomically.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

impl ShotArgs {
    /// The output format: `--format`, or else the output file's extension, or else text.
    pub fn format(&self) -> StillFormatName {
        let ending = self.output.as_deref().and_then(|path| path.extension());
        let named = ending
            .and_then(|ending| ending.to_str())
            .and_then(|ending| StillFormatName::from_str(ending, true).ok());
        self.format.or(named).unwrap_or(StillFormatName::Txt)
    }
}

/// What a still is written as.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum StillFormatName {
    /// Plain text.
    Txt,
    /// Text with ANSI escape sequences.
    Ansi,
    /// SVG image.
    Svg,
}

#[derive(Args)]
#[command(
    mut_arg("at", accept_key),
    mut_arg("pane", accept_views),
    mut_arg("format", accept_png)
)]
pub(super) struct Shot {
    #[command(flatten)]
    args: ShotArgs,
    #[command(flatten)]
    monitor: MonitorOptions,
    #[command(flatten)]
    cluster: ClusterOptions,
    #[command(flatten)]
    scale: ScaleOption,
}

#[derive(Args)]
pub(super) struct ScaleOption {
    /// Enlarge a GIF or PNG image by this factor; at 1, a cell has 8x16 pixels.
    #[arg(long, value_name = "1..4", value_parser = clap::value_parser!(u8).range(1..=4))]
    scale: Option<u8>,
}

impl ScaleOption {
    /// The scale for an output of this size. Only an image of pixels can have one.
    pub(super) fn check(
        &self,
        has_pixels: bool,
        (columns, rows): (u16, u16),
    ) -> Result<Scale, Exit> {
        let Some(factor) = self.scale else {
            return Ok(Scale::default());
        };
        if !has_pixels {
            return Err(refuse("error: --scale applies only to GIF and PNG images"));
        }
        if columns.max(rows) * u16::from(factor) > CELLS_MAX {
            return Err(refuse(format!(
                "error: --size times --scale is at most {CELLS_MAX} in each direction"
            )));
        }
        Ok(Scale(factor.into()))
    }
}

impl Shot {
    pub(super) fn run(self, matches: &ArgMatches) -> Result<Exit, Exit> {
        let args = self.args;
        protect_inputs(args.output.as_deref(), &args.looks.config)?;
        let named = args.output.as_deref().filter(|_| args.format.is_none());
        check_extension(named, &["svg", "png", "ansi", "txt"])?;
        let raw = |id| matches.get_raw(id)?.next()?.to_str();
        let is_png =
            raw("format") == Some("png") || named.is_some_and(|it| has_extension(it, "png"));
        let scale = self.scale.check(is_png, args.size)?;
        let mut settings = args.looks.settings()?;
        let background = args
            .background
            .or(Background::wanted_by(settings.theme))
            .unwrap_or_default();
        settings.is_on_light = background == Background::Light;
        let format = match args.format() {
            _ if is_png => StillFormat::Svg(background),
            StillFormatName::Txt => StillFormat::Text,
            StillFormatName::Ansi => StillFormat::Ansi,
            StillFormatName::Svg => StillFormat::Svg(background),
        };
        let mut request = Request {
            settings,
            pane: args.pane,
            scenario: args.scenario,
            overrides: Overrides {
                seed: args.seed,
                until: None,
                set: [args.set, self.monitor.overrides(), self.cluster.overrides()].concat(),
                vary: None,
            },
            at: args.at,
            size: args.size,
            format,
            output: args.output,
        };

        if let Some(name) = raw("pane") {
            request.show_view(name);
        }
        let is_at_key = raw("at") == Some("key");
        screenshot::execute(
            &request,
            &Options {
                is_at_key,
                png: is_png.then_some(scale),
                cluster: self.cluster,
            },
        )
    }
}

/// Lets `--at` take `key`. [`ShotArgs::at`] cannot hold it, so callers check the raw value.
fn accept_key(at: clap::Arg) -> clap::Arg {
    at.help(
        "Simulated time, such as 61s, or `key` for the scenario's key moment; the end of the \
         run by default",
    )
    .value_parser(|text: &str| match text {
        "key" => Ok(SimSpan::ZERO),
        time => duration(time),
    })
}

/// Lets `--format` take `png`, which [`StillFormatName`] lacks. Callers check the raw value.
fn accept_png(format: clap::Arg) -> clap::Arg {
    let formats = StillFormatName::value_variants()
        .iter()
        .filter_map(ValueEnum::to_possible_value);
    let parser =
        PossibleValuesParser::new(formats.chain([PossibleValue::new("png").help("PNG image")]));
    format.value_parser(
        parser.map(|name| StillFormatName::from_str(&name, false).unwrap_or(StillFormatName::Svg)),
    )
}

/// Lets `--pane` take the views that [`Pane`] has no variant for. Callers check the raw value.
fn accept_views(pane: clap::Arg) -> clap::Arg {
    let panes = Pane::value_variants()
        .iter()
        .filter_map(Pane::to_possible_value);
    let views = [
        PossibleValue::new("log").help("Each replica's log on one offset axis"),
        PossibleValue::new("keys").help("The partitions that each key was written to"),
        PossibleValue::new("logs").help("Logs of all processes"),
    ];
    let parser = PossibleValuesParser::new(panes.chain(views));
    pane.value_parser(parser.map(|name| Pane::from_str(&name, false).unwrap_or(Pane::Events)))
}

/// Parses a terminal size such as `120x36`.
pub(super) fn size(text: &str) -> Result<(u16, u16), String> {
    let expected = || format!("expected columns x rows, such as 120x36, up to {CELLS_MAX} each");
    let (columns, lines) = text.split_once(['x', 'X', '×']).ok_or_else(expected)?;
    let number = |text: &str| {
        let number = text.trim().parse::<u16>().ok();
        number.filter(|number| (1..=CELLS_MAX).contains(number))
    };
    Ok((
        number(columns).ok_or_else(expected)?,
        number(lines).ok_or_else(expected)?,
    ))
}

#[cfg(test)]
mod tests {
    use clap::FromArgMatches;

    use super::*;

    fn shot(words: &[&str]) -> ShotArgs {
        let words = ["kdrill", "shot"].iter().chain(words);
        let matches = crate::cli::command().get_matches_from(words);
        ShotArgs::from_arg_matches(matches.subcommand().unwrap().1).unwrap()
    }

    #[test]
    fn the_file_extension_selects_the_format_unless_one_is_given() {
        assert_eq!(shot(&["a", "-o", "a.svg"]).format(), StillFormatName::Svg);
        assert_eq!(shot(&["a", "-o", "a.out"]).format(), StillFormatName::Txt);
        let args = shot(&["a", "-o", "a.svg", "--format", "ansi"]);
        assert_eq!(args.format(), StillFormatName::Ansi);
        assert_eq!(shot(&["a"]).format(), StillFormatName::Txt);
    }

    #[test]
    fn a_size_parses_as_columns_x_lines_within_bounds() {
        assert_eq!(size("80x24"), Ok((80, 24)));
        for wrong in ["80", "0x24", "80x", "80x1001", "-1x5", "axb"] {
            assert!(size(wrong).is_err(), "{wrong}");
        }
    }
}
