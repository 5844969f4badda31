//! What the command line can say about the screen, and `kdrill config`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use crate::tui::preset::Preset;
use crate::tui::theme::{Colors, Marker, ThemeName};

/// How a run on a terminal looks, listens and goes.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "flags are given or not")]
pub struct ScreenArgs {
    /// Simulated seconds in a real one: 4, 1/2, max.
    #[arg(long, value_name = "FACTOR", value_parser = super::speed)]
    pub speed: Option<f64>,
    /// One line for each change instead of panes, for screen readers and logs; so with TERM=dumb.
    #[arg(long)]
    pub plain: bool,
    /// Listen to the mouse: click a pane, turn the wheel, drag the timeline; Shift selects text.
    #[arg(long)]
    pub mouse: bool,
    /// Leave the last frame in the terminal.
    #[arg(long)]
    pub leave_last_frame: bool,
    /// What frames look like.
    #[command(flatten)]
    pub looks: LooksArgs,
}

/// What frames look like, on a terminal or in a file.
#[derive(Clone, Debug, Args)]
pub struct LooksArgs {
    /// The choice of colours.
    #[arg(long, value_name = "NAME", help_heading = "Looks")]
    pub theme: Option<ThemeName>,
    /// How many colours are used; by default what the terminal has, and truecolor in files.
    #[arg(long, value_name = "COUNT", help_heading = "Looks")]
    pub colors: Option<Colors>,
    /// Draw with ASCII characters only.
    #[arg(long, help_heading = "Looks")]
    pub ascii: bool,
    /// What charts are drawn with.
    #[arg(long, value_name = "NAME", help_heading = "Looks")]
    pub marker: Option<Marker>,
    /// Which panes are shown.
    #[arg(long, value_name = "NAME", help_heading = "Looks")]
    pub preset: Option<Preset>,
    /// Captions, a big clock, and a pause at each mark.
    #[arg(long, help_heading = "Looks")]
    pub presenter: bool,
    /// Take settings from this file. Without it a terminal takes your own; stills and recordings
    /// take none.
    #[arg(long, value_name = "FILE", help_heading = "Looks")]
    pub config: Option<PathBuf>,
}

/// What to do with the configuration file.
#[derive(Debug, Subcommand)]
pub enum ConfigAction {
    /// Write a commented one, unless there is one.
    Init,
    /// Print where it is looked for.
    Path,
    /// Say what is wrong with it.
    Check {
        /// Another file than your own.
        #[arg(value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Print the commented one: every setting, preset, key and style.
    Defaults,
    /// Print its JSON schema, for editors.
    Schema,
}
