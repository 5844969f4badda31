//! `kdrill record`: opens a run, and renders it as an asciicast or GIF.

mod attempt;

use std::path::PathBuf;

use clap::Args;

use super::options::image::{ScaleOption, size};
use super::options::monitor::MonitorOptions;
use super::options::screen::AppearanceOptions;
use super::options::{self, Defaulted, DefaultedParser};
use super::placement::ClusterOptions;
use super::{refuse, unwritten};
use crate::command::units::duration;
use crate::os::progress::{interrupt_flag, supervise};
use crate::os::{Content, Exit, check_output, open_output, print_error, protect_inputs};
use crate::recording::fix::Wanted;
use crate::recording::journal::{self, Journal};
use crate::recording::spec::{Direction, Encoding, RecordingSpec, Wishes};
use crate::recording::{Asciicast, Recording, Script};
use crate::scenario::{Overrides, Scenario, select};
use crate::session::{Memory, Session};
use crate::sim::time::SimSpan;
use crate::text::strings::escaped;
use crate::tui::state::pace::Speed;

use attempt::Replay;

/// Render a run as an asciinema recording or a GIF.
#[derive(Args)]
#[command(after_help = "A key script has one action per line:\n  \
 at 12s press space          when the simulated clock shows 12 s\n  \
 type \":broker kill 2\"      one character per frame\n  \
 press Enter                 a character, space, Enter, Esc, Tab, Up, F5, Ctrl+R \
 …\n  \
 say \"The pool is full.\"     a caption\n  \
 wait 2s                     seconds of the recording")]
pub(crate) struct RecordArgs {
    /// Scenario file or built-in name; an existing path takes precedence.
    #[arg(value_name = "SCENARIO")]
    scenario: PathBuf,
    /// Terminal size in columns and rows.
    #[arg(long, value_name = "WxH", default_value = "120x36", value_parser = size)]
    size: (u16, u16),
    /// Frames per second. Unless this is given, a GIF may use fewer to limit its size.
    #[arg(long, value_name = "N", default_value = "15",
          value_parser = DefaultedParser(clap::value_parser!(u32).range(5..=60)))]
    fps: Defaulted<u32>,
    /// Simulated seconds per recorded second, rounded to a power of two from 1/16 to 64. With
    /// --auto, how many times faster than usual the demo plays.
    #[arg(long, value_name = "FACTOR", default_value = "1", value_parser = speed)]
    speed: f64,
    /// Simulated time of the first frame.
    #[arg(long, value_name = "TIME", default_value = "0s", value_parser = duration)]
    from: SimSpan,
    /// Simulated time of the last frame; the end of the run by default.
    #[arg(long, value_name = "TIME", value_parser = duration)]
    to: Option<SimSpan>,
    /// Play the key script in FILE.
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// Type the commands of a saved run at their original times.
    #[arg(long, value_name = "FILE")]
    follow_journal: Option<PathBuf>,
    /// Override the random seed.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    set: Vec<String>,
    #[command(flatten)]
    appearance: AppearanceOptions,
    /// Asciicast format version.
    #[arg(long, value_name = "VERSION", default_value = "v2")]
    asciicast: Asciicast,
    /// Write the output to FILE atomically; a name ending in .gif selects an animated GIF.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    #[command(flatten)]
    monitor: MonitorOptions,
    #[command(flatten)]
    cluster: ClusterOptions,
    /// Make a demo of about 45 s. A scenario without captions gets those of its timeline, and is
    /// then played again with a tested fix, if there is one.
    #[arg(long, display_order = 0)]
    #[arg(conflicts_with_all = ["keys", "follow_journal", "presenter"])]
    auto: bool,
    /// Play the run again with a change, below the first on the same time axis; implies --auto.
    /// CHANGE is PATH=VALUE or the number of an example's suggestion; by default the first that
    /// helps.
    #[arg(long, value_name = "CHANGE", num_args = 0..=1, display_order = 0)]
    #[arg(conflicts_with_all = ["keys", "follow_journal", "presenter", "script", "to"])]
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

impl RecordArgs {
    /// Records a GIF if the output is named `*.gif`, and an asciicast otherwise.
    pub(crate) fn run(&self) -> Result<Exit, Exit> {
        let output = self.output.as_deref();
        let inputs = [
            &self.keys,
            &self.appearance.config,
            &self.script,
            &self.cluster.on,
        ];
        protect_inputs(output, inputs.into_iter().flatten())?;
        check_output(output, &[Content::Cast, Content::Gif])?;
        let content = match output {
            Some(path) if Content::Gif.is_named_by(path) => Content::Gif,
            _ => Content::Cast,
        };
        let request = self.request(content == Content::Gif)?;
        let Replay {
            session,
            journal,
            note,
        } = self.open(&request.script).map_err(refuse)?;

        let interrupted = interrupt_flag();
        let inputs = session.scenario().files().iter().chain([&self.scenario]);
        let destination = open_output(output, content, inputs)?;
        let supervision = supervise(&session.scenario().name, Some(interrupted.clone()));
        let recording = Recording::of(session, journal, &request, &interrupted)?;
        drop(supervision);
        if let Some(note) = &recording.note {
            print_error(&format!("note: {note}"));
        }
        destination
            .write_bytes(&recording.bytes)
            .map_err(unwritten)?;
        if let Some(path) = output {
            print_error(&format!("wrote {}", escaped(&path.to_string_lossy())));
        }
        let result = recording.result.as_ref();
        // `--to` can end the recording before the verdict.
        let note = note.filter(|_| result.is_some() || self.to.is_none());
        Ok(note.map_or(Exit::Held, |note| attempt::compare(&note, result)))
    }

    /// Reads the key script and the settings.
    fn request(&self, is_gif: bool) -> Result<RecordingSpec, Exit> {
        let script = self.keys.as_deref().map(Script::read).transpose();
        let script = script.map_err(refuse)?.unwrap_or_default();
        let scale = self.scale.check(is_gif, self.size)?;
        let fix = self.fix.as_deref().map(Wanted::parse).transpose();
        let direction = match fix.map_err(refuse)? {
            _ if self.script.is_some() => Direction::OnCall,
            None if !self.auto => Direction::Scripted,
            fix => Direction::Auto(Wishes {
                fix,
                pace: self.speed,
            }),
        };
        let encoding = if is_gif {
            let keeps_fps = self.fps.is_given;
            Encoding::Gif { scale, keeps_fps }
        } else {
            Encoding::Cast(self.asciicast)
        };
        Ok(RecordingSpec {
            size: self.size,
            fps: self.fps.value,
            speed: Speed::nearest(self.speed),
            from: self.from,
            to: self.to,
            settings: self.appearance.settings()?,
            script,
            direction,
            encoding,
            shows_keys: self.show_keys,
        })
    }

    fn overrides(&self) -> Overrides {
        options::overrides(
            self.seed,
            &self.set,
            &[self.monitor.overrides(), self.cluster.overrides()],
        )
    }

    /// The run in which the key script `keys` is played.
    fn open(&self, keys: &Script) -> Result<Replay, String> {
        if let Some(path) = &self.script {
            return attempt::open(self, path);
        }
        if keys.is_saved_session() && (SimSpan::ZERO < self.from || self.follow_journal.is_some()) {
            return Err(
                "error: --from and --follow-journal do not apply to a saved session".to_owned(),
            );
        }
        let (session, journal) = if let Some(mode) = keys.rehearsal() {
            (attempt::begin_rehearsal(self, mode)?, Journal::new())
        } else {
            let (scenario, journal) = self.load(keys.until())?;
            (Session::open(scenario, Memory::Snapshots), journal)
        };
        Ok(Replay {
            session,
            journal,
            note: None,
        })
    }

    fn load(&self, until: Option<SimSpan>) -> Result<(Scenario, Journal), String> {
        let overrides = Overrides {
            until,
            ..self.overrides()
        };
        let scenario = self.cluster.open(&self.scenario, &overrides)?;
        let loaded = match &self.follow_journal {
            None => (scenario, Journal::new()),
            Some(path) => journal::split(select::open_one(path, &self.overrides())?, &scenario)?,
        };
        let from = self.from;
        let end = loaded.0.config.duration;
        let to = self.to.map_or(end, |to| to.min(end));
        if to < from {
            return Err(format!(
                "error: the recording would end at {to}, before it begins at {from}\n\ngive an earlier --from"
            ));
        }
        Ok(loaded)
    }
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
    use super::*;
    use crate::app::options::parse;
    use crate::recording::spec::FPS;

    #[test]
    fn record_rejects_max_speed_and_zero_fps() {
        let is_valid = |words: &[&str]| parse::<RecordArgs>(words).is_ok();
        assert!(is_valid(&["a", "--speed", "4", "--fps", "30"]));
        assert!(!is_valid(&["a", "--speed", "max"]));
        assert!(!is_valid(&["a", "--fps", "0"]));
    }

    #[test]
    fn the_default_frame_rate_is_that_of_a_saved_session_and_differs_from_a_given_one() {
        let fps = |words: &[&str]| {
            let fps = parse::<RecordArgs>(words).unwrap().fps;
            (fps.value, fps.is_given)
        };
        assert_eq!(fps(&["a"]), (FPS, false));
        assert_eq!(fps(&["a", "--fps", "15"]), (15, true));
    }
}
