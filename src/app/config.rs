//! `kdrill config`: creates, locates, validates and describes the dashboard's configuration file.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::{print, refuse, unwritten_to};
use crate::os::{Exit, home};
use crate::tui::state::settings::{Settings, describe, file};

/// Manage the configuration file: theme, presets and key bindings.
#[derive(Args)]
pub(crate) struct ConfigArgs {
    #[command(subcommand)]
    action: Action,
}

#[derive(Subcommand)]
enum Action {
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

impl ConfigArgs {
    pub(crate) fn run(&self) -> Result<Exit, Exit> {
        let own = || {
            home::config_file().ok_or_else(|| {
                refuse(
                    "error: cannot locate the configuration directory\n\n\
                     set HOME or XDG_CONFIG_HOME",
                )
            })
        };
        let text = match &self.action {
            Action::Defaults => describe::template(),
            Action::Schema => describe::schema(),
            Action::Path => format!("{}\n", own()?.display()),
            Action::Check { file } => {
                let path = file.clone().map_or_else(own, Ok)?;
                file::load(&path, Settings::default()).map_err(refuse)?;
                format!("{} is valid\n", path.display())
            }
            Action::Init => {
                let path = own()?;
                let name = path.display();
                if path.symlink_metadata().is_ok() {
                    return Err(refuse(format!(
                        "error: {name} already exists\n\n\
                         `kdrill config defaults` prints the default configuration"
                    )));
                }
                file::write(&path, &describe::template())
                    .map_err(|cause| unwritten_to(Some(&path), &cause))?;
                format!("wrote {name}\n")
            }
        };
        Ok(print(&text))
    }
}
