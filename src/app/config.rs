//! `kdrill config`: creates, locates, validates and describes the dashboard's configuration file.

use std::path::PathBuf;

use crate::app::{catalog, refuse, unwritten_to};
use crate::os::{Exit, home};
use crate::tui::state::settings::{Settings, describe, file};

#[derive(clap::Subcommand)]
pub(crate) enum Subcommand {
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

pub(crate) fn run(action: Subcommand) -> Result<Exit, Exit> {
    let own = || {
        home::config_file().ok_or_else(|| {
            refuse(
                "error: cannot locate the configuration directory\n\n\
                 set HOME or XDG_CONFIG_HOME",
            )
        })
    };
    let said = match action {
        Subcommand::Defaults => describe::template(),
        Subcommand::Schema => describe::schema(),
        Subcommand::Path => format!("{}\n", own()?.display()),
        Subcommand::Check { file } => {
            let path = file.map_or_else(own, Ok)?;
            file::load(&path, Settings::default()).map_err(refuse)?;
            format!("{} is valid\n", path.display())
        }
        Subcommand::Init => {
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
    Ok(catalog::print(&said))
}
