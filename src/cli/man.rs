//! `kdrill man`: the man pages, generated from the clap definition.

use std::io;
use std::path::Path;

use crate::app::{print, unwritten};
use crate::os::Content;
use crate::os::Exit;
use crate::os::output::Destination;

/// Prints the manual page, or writes a page for each subcommand.
pub(super) fn pages(folder: Option<&Path>) -> Exit {
    let command = super::command();
    let written = match folder {
        None => page(&command).map(|page| print(&page)),
        Some(folder) => write_all(command, folder),
    };
    written.unwrap_or_else(|error| unwritten(format!("could not write the man page: {error}")))
}

fn write_all(mut command: clap::Command, folder: &Path) -> io::Result<Exit> {
    // Subcommands get their full names: `kdrill run` is explained by kdrill-run(1).
    command.build();
    std::fs::create_dir_all(folder)?;
    let inner = command
        .get_subcommands()
        .filter(|one| one.get_name() != "help")
        .flat_map(clap::Command::get_subcommands);
    let pages = command.get_subcommands().chain(inner).chain([&command]);
    for one in pages.filter(|one| one.get_name() != "help") {
        let name = one.get_display_name().unwrap_or_else(|| one.get_name());
        let text = page(one)?;
        Destination::file(&folder.join(format!("{name}.1")), Content::Text)
            .and_then(|file| file.write(&text))
            .map_err(|error| error.cause)?;
    }
    Ok(Exit::Held)
}

fn page(command: &clap::Command) -> io::Result<String> {
    let mut page = Vec::new();
    clap_mangen::Man::new(command.clone()).render(&mut page)?;
    Ok(String::from_utf8_lossy(&page).into_owned())
}
