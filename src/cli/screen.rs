//! What the command line can say about the screen, and `kdrill config`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use crate::tui::preset::Preset;
use crate::tui::theme::{Colors, Marker, ThemeName};

/// Dashboard options.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "flags are given or not")]
pub struct ScreenArgs {
    /// Simulated seconds per real second, such as 4, 1/2 or max.
    #[arg(long, value_name = "FACTOR", value_parser = super::speed)]
    pub speed: Option<f64>,
    /// Print one line per change, for screen readers and logs; implied by TERM=dumb.
    #[arg(long)]
    pub plain: bool,
    /// Enable the mouse: click panes, scroll, drag the timeline; Shift selects text.
    #[arg(long)]
    pub mouse: bool,
    /// Keep the last frame in the terminal on exit.
    #[arg(long)]
    pub leave_last_frame: bool,
    /// Appearance options.
    #[command(flatten)]
    pub looks: LooksArgs,
}

/// Appearance options for the dashboard, screenshots and recordings.
#[derive(Clone, Debug, Args)]
pub struct LooksArgs {
    /// Colour theme.
    #[arg(long, value_name = "NAME", help_heading = "Appearance")]
    pub theme: Option<ThemeName>,
    /// Colour depth; by default detected from the terminal, and truecolor in files.
    #[arg(long, value_name = "COUNT", help_heading = "Appearance")]
    pub colors: Option<Colors>,
    /// Draw with ASCII characters only.
    #[arg(long, help_heading = "Appearance")]
    pub ascii: bool,
    /// Chart drawing style.
    #[arg(long, value_name = "NAME", help_heading = "Appearance")]
    pub marker: Option<Marker>,
    /// Pane layout.
    #[arg(long, value_name = "NAME", help_heading = "Appearance")]
    pub preset: Option<Preset>,
    /// Show captions and a large clock, and pause at each timeline mark.
    #[arg(long, help_heading = "Appearance")]
    pub presenter: bool,
    /// Read settings from FILE. By default the dashboard reads your configuration file; screenshots
    /// and recordings read none.
    #[arg(long, value_name = "FILE", help_heading = "Appearance")]
    pub config: Option<PathBuf>,
}

/// Subcommands of `kdrill config`.
#[derive(Debug, Subcommand)]
pub enum ConfigAction {
    /// Create a commented configuration file if none exists.
    Init,
    /// Print the path of the configuration file.
    Path,
    /// Validate the configuration file.
    Check {
        /// File to validate instead of your configuration file.
        #[arg(value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Print the default settings, presets, key bindings and styles.
    Defaults,
    /// Print the JSON Schema for the configuration file.
    Schema,
}
