//! `kdrill shot`: runs a scenario to a given time, and writes one dashboard frame atomically.
//!
//! The frame depends only on the scenario, time, size and appearance options, never on the terminal
//! or environment.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::options::image::{ScaleOption, size};
use super::options::monitor::MonitorOptions;
use super::options::screen::AppearanceOptions;
use super::placement::ClusterOptions;
use super::{options, refuse, unwritten};
use crate::command::screen::named::NamedPane;
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::command::units::{QuantityError, duration};
use crate::os::progress::{ProgressLine, interrupt_flag, supervise};
use crate::os::{Exit, open_output, output_format, protect_inputs};
use crate::recording::screenshot::{self, Background, Format};
use crate::report::timeline::Timeline;
use crate::scenario::{Scenario, time_of_day};
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::Run;
use crate::tui::state::front_end::Origin;
use crate::tui::state::msg::parts::{FrontEndMsg, PanesMsg};
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::Settings;

/// Save a dashboard screenshot as SVG, PNG, ANSI or text.
#[derive(Args)]
#[command(after_help = "The file extension selects the format: .svg, .png, .ansi or .txt.")]
pub(crate) struct ShotArgs {
    /// Scenario file or built-in name; an existing path takes precedence.
    #[arg(value_name = "SCENARIO")]
    scenario: PathBuf,
    /// Terminal size in columns and rows.
    #[arg(long, value_name = "WxH", default_value = "120x36", value_parser = size)]
    size: (u16, u16),
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
    #[command(flatten)]
    appearance: AppearanceOptions,
    /// Image background colour; by default the theme's, or dark.
    #[arg(long, value_name = "NAME")]
    background: Option<Background>,
    /// Write the output to FILE atomically.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten)]
    monitor: MonitorOptions,
    #[command(flatten)]
    cluster: ClusterOptions,
    #[command(flatten)]
    scale: ScaleOption,
    /// Simulated time, such as 61s or 02:14:30, or `key` for the scenario's key moment; the end of
    /// the run by default.
    #[arg(long, value_name = "TIME", value_parser = at, display_order = 0)]
    at: Option<At>,
    /// Expand one pane to full screen. It keeps a view that the scenario has chosen.
    #[arg(long, value_name = "NAME", value_parser = pane(), display_order = 1)]
    pane: Option<(Pane, Option<View>)>,
    /// Output format; by default taken from the file extension, or txt without a file.
    #[arg(long, value_name = "FORMAT", value_enum, display_order = 11)]
    format: Option<Format>,
}

/// The value of `--at`.
#[derive(Clone, Copy)]
enum At {
    Time(SimSpan),
    /// In milliseconds since midnight.
    TimeOfDay(i64),
    KeyMoment,
}

fn at(text: &str) -> Result<At, QuantityError> {
    match (text, time_of_day::parse(text)) {
        ("key", _) => Ok(At::KeyMoment),
        (_, Some(millis)) => Ok(At::TimeOfDay(millis)),
        (time, None) => duration(time).map(At::Time),
    }
}

/// Parses the name of a pane, or of one view of a pane.
fn pane() -> impl TypedValueParser<Value = (Pane, Option<View>)> {
    let panes = Pane::value_variants()
        .iter()
        .filter_map(Pane::to_possible_value);
    let views = [
        PossibleValue::new("log").help("Each replica's log on one offset axis"),
        PossibleValue::new("keys").help("The partitions that each key was written to"),
        PossibleValue::new("logs").help("Logs of all processes"),
    ];
    PossibleValuesParser::new(panes.chain(views)).try_map(|name| match NamedPane::find(&name) {
        Some(named) => Ok((named.pane, named.view)),
        // A scenario cannot name this view.
        None if name == "logs" => Ok((Pane::Events, Some(View::Logs))),
        None => Err("unknown pane"),
    })
}

impl ShotArgs {
    /// Runs the scenario up to the requested time and writes the frame.
    pub(crate) fn run(&self) -> Result<Exit, Exit> {
        let output = self.output.as_deref();
        protect_inputs(output, &self.appearance.config)?;
        let format = output_format(self.format, output)?;
        let scale = self.scale.check(format == Format::Png, self.size)?;
        let mut settings = self.appearance.settings()?;
        let background = self
            .background
            .or(Background::wanted_by(settings.theme))
            .unwrap_or_default();
        settings.is_on_light = background == Background::Light;

        let overrides = options::overrides(
            self.seed,
            &self.set,
            &[self.monitor.overrides(), self.cluster.overrides()],
        );
        let scenario = self
            .cluster
            .open(&self.scenario, &overrides)
            .map_err(refuse)?;
        let interrupted = interrupt_flag();
        let destination = open_output(output, format, scenario.files())?;
        let mut run = start(scenario, settings);
        self.lay_out(&mut run);
        let _progress = supervise(&run.session.scenario().name, Some(interrupted.clone()));
        self.advance(&mut run, &interrupted)?;
        if self.pane.is_none() {
            run.send(FrontEndMsg::Picture(Timeline::for_picture(&run.session)));
        }

        let mut buffer = Buffer::empty(self.lay_out(&mut run));
        let _cursor = run.draw(&mut buffer);
        if interrupted.load(Ordering::Relaxed) {
            return Err(Exit::Interrupted);
        }
        let title = screenshot::title(&run.session.scenario().name, run.session.now());
        let bytes = format.render(&buffer, &title, background, scale);
        destination.write_bytes(&bytes).map_err(unwritten)?;
        Ok(Exit::Held)
    }

    fn advance(&self, run: &mut Run, interrupted: &AtomicBool) -> Result<(), Exit> {
        match self.at {
            Some(At::Time(at)) => run.go_showing_progress(SimTime::ZERO + at, interrupted),
            Some(At::TimeOfDay(millis)) => {
                let start = run.session.clock().0;
                let at = start.map(|it| time_of_day::since_start(millis, it));
                let at = at.filter(|&it| it <= run.session.end()).ok_or_else(|| {
                    refuse(
                        "error: --at is no time of day in this run\n\nthe run begins at the \
                        scenario's `start`, in UTC",
                    )
                })?;
                run.go_showing_progress(at, interrupted);
            }
            Some(At::KeyMoment) => {
                run.session.play_unchanged_lesson()?;
                go_to_key(run, interrupted)
                    .map_err(|why| refuse(format!("error: {why}\n\ngive --at a time instead")))?;
            }
            None => {
                run.session.play_unchanged_lesson()?;
                run.go_showing_progress(run.session.end(), interrupted);
            }
        }
        Ok(())
    }

    fn lay_out(&self, run: &mut Run) -> Rect {
        if let Some((pane, view)) = self.pane {
            let view = view.or((pane == Pane::Warnings).then_some(View::Standard));
            run.send(PanesMsg::Maximize(pane, view));
        }
        let area = Rect::new(0, 0, self.size.0, self.size.1);
        run.measure(area);
        area
    }
}

fn start(scenario: Scenario, settings: Settings) -> Run {
    // Only a rehearsal's debrief needs snapshots of the past.
    let memory = if scenario.is_rehearsal() {
        Memory::Snapshots
    } else {
        Memory::ForwardsOnly
    };
    let session = Session::open(scenario, memory);
    picture_of(session, settings)
}

/// A dashboard that is only drawn.
pub(super) fn picture_of(session: Session, settings: Settings) -> Run {
    let mut run = Run::new(session, settings, Speed::REAL, Origin::CommandLine);
    run.send(FrontEndMsg::Picture(Timeline::default()));
    run
}

/// Advances to the key moment or, in a rehearsal without a key caption, to the first page.
fn go_to_key(run: &mut Run, interrupted: &AtomicBool) -> Result<(), &'static str> {
    let has_key = run.session.narration().iter().any(|it| it.is_key);
    if !has_key && run.session.rehearsal().is_none() {
        let mut whole = run.clone();
        whole.go_showing_progress(SimTime::NEVER, interrupted);
        if !interrupted.load(Ordering::Relaxed) {
            let key = whole
                .session
                .key_moment()
                .ok_or("the run has no problem, and no [[narration]] with `key = true`")?;
            run.send(PanesMsg::Problem(key));
            run.go_showing_progress(key.at, interrupted);
        }
        return Ok(());
    }

    let mut progress = ProgressLine::new(&run.session.scenario().name, run.session.end());
    while progress.continues(run.session.now(), interrupted) {
        let session = &run.session;
        if session.key_caption_time().is_some() {
            // Another caption may have fired at the same sample.
            let key = session.captions().find(|(_, caption)| caption.is_key);
            if let Some((_, key)) = key
                && session.caption() != Some(key)
            {
                run.send(FrontEndMsg::Caption(key.say.clone()));
            }
            return Ok(());
        }
        if !has_key && session.rehearsal().is_some_and(|it| !it.pages().is_empty()) {
            return Ok(());
        }
        if session.end() <= session.now() {
            return Err("the key moment does not occur in this run");
        }
        run.go_to(session.now() + session.scenario().config.sample);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::options::parse;

    #[test]
    fn the_file_extension_selects_the_format_unless_one_is_given() {
        let format = |words: &[&str]| {
            let args = parse::<ShotArgs>(words).unwrap();
            crate::os::format_of(args.format, args.output.as_deref())
        };
        assert_eq!(format(&["a", "-o", "a.svg"]), Format::Svg);
        assert_eq!(format(&["a", "-o", "a.PNG"]), Format::Png);
        assert_eq!(format(&["a", "-o", "a.out"]), Format::Txt);
        assert_eq!(
            format(&["a", "-o", "a.svg", "--format", "ansi"]),
            Format::Ansi
        );
        assert_eq!(format(&["a"]), Format::Txt);
    }
}
