//! From the configuration file and the command line to settings, and `kdrill config`.

use std::path::PathBuf;

use kdrill::cli::{ConfigAction, LooksArgs, ScreenArgs};
use kdrill::headless::{Exit, catalog, print_error};
use kdrill::home;
use kdrill::tui::settings::{Settings, Switch, describe, file};
use kdrill::tui::theme::{Charset, Environment};

/// Settings for a still or a recording: nothing that was not named changes them.
pub fn for_file(args: &LooksArgs) -> Result<Settings, Exit> {
    layered(Settings::default(), None, args)
}

/// Settings for this terminal and this person.
pub fn for_terminal(args: &ScreenArgs) -> Result<Settings, Exit> {
    let terminal = Environment::of_process();
    let defaults = Settings::new(terminal.colors(), terminal.charset());
    let own = home::config_file().filter(|path| path.exists());
    let mut settings = layered(defaults, own, &args.looks)?;
    if args.mouse {
        settings.mouse = Switch::On;
    }
    if args.leave_last_frame {
        settings.leave_last_frame = Switch::On;
    }
    Ok(settings)
}

/// A file over the defaults, and flags over that.
fn layered(defaults: Settings, own: Option<PathBuf>, args: &LooksArgs) -> Result<Settings, Exit> {
    let mut settings = match args.config.clone().or(own) {
        Some(path) => file::load(&path, defaults).map_err(crate::wrong_usage)?,
        None => defaults,
    };
    settings.theme = args.theme.unwrap_or(settings.theme);
    settings.colors = args.colors.or(settings.colors);
    settings.marker = args.marker.unwrap_or(settings.marker);
    if let Some(preset) = args.preset {
        settings.force_preset(preset);
    }
    if args.ascii {
        settings.charset = Some(Charset::Ascii);
    }
    if args.presenter {
        settings.presenter = Switch::On;
    }
    Ok(settings)
}

/// `kdrill config`.
pub fn configure(action: ConfigAction) -> Result<Exit, Exit> {
    let own = || {
        home::config_file().ok_or_else(|| {
            crate::wrong_usage(
                "error: cannot locate the configuration directory\n\n\
                 set HOME or XDG_CONFIG_HOME",
            )
        })
    };
    let said = match action {
        ConfigAction::Defaults => describe::template(),
        ConfigAction::Schema => describe::schema(),
        ConfigAction::Path => format!("{}\n", own()?.display()),
        ConfigAction::Check { file } => {
            let path = file.map_or_else(own, Ok)?;
            file::load(&path, Settings::default()).map_err(crate::wrong_usage)?;
            format!("{} is valid\n", path.display())
        }
        ConfigAction::Init => {
            let path = own()?;
            let name = path.display();
            if path.symlink_metadata().is_ok() {
                return Err(crate::wrong_usage(format!(
                    "error: {name} already exists\n\n\
                     `kdrill config defaults` prints the default configuration"
                )));
            }
            if let Err(cause) = file::write(&path, &describe::template()) {
                print_error(&format!("error: could not write {name}: {cause}"));
                return Err(Exit::Unwritten);
            }
            format!("wrote {name}\n")
        }
    };
    Ok(catalog::print(&said))
}
