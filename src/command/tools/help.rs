//! Generates the `--help` and `--version` output of the simulated Kafka CLI tools.

use super::query::Query;
use crate::command::names::Names;
use crate::command::reference::{argument, usage};
use crate::command::reply::Reply;
use crate::sim::Simulation;
use crate::text::strings::append;

pub(in crate::command) struct Help {
    line: String,
    /// `None` prints the version.
    text: Option<String>,
}

impl Help {
    /// The simulated flags of a tool, or of one of its subcommands.
    pub(super) fn usage(tool: &clap::Command, chosen: &clap::Command) -> Self {
        let mut path = vec![tool.get_name(), chosen.get_name()];
        path.dedup();
        let about = |it: &clap::Command| it.get_about().map(ToString::to_string);
        let flags = chosen.get_arguments().filter(|it| !it.is_hide_set());
        let flags = flags.map(|it| {
            let name = argument(it).trim_matches(['[', ']']).to_owned();
            (name, it.get_help().map(ToString::to_string))
        });
        let subcommands = chosen.get_subcommands();
        let rows: Vec<_> = subcommands
            .map(|it| (it.get_name().to_owned(), about(it)))
            .chain(flags)
            .collect();
        let width = rows
            .iter()
            .map(|it| it.0.chars().count())
            .max()
            .unwrap_or(0);
        let mut text = format!(
            "{}\n\nusage: {}\n\n",
            about(chosen).unwrap_or_default(),
            usage(&path, chosen)
        );
        for (name, help) in rows {
            let row = format!("  {name:width$}  {}", help.unwrap_or_default());
            append(&mut text, format_args!("{}\n", row.trim_end()));
        }
        Self {
            line: format!("{} --help", path.join(" ")),
            text: Some(text),
        }
    }

    pub(super) fn version(tool: &clap::Command) -> Self {
        Self {
            line: format!("{} --version", tool.get_name()),
            text: None,
        }
    }
}

impl Query for Help {
    fn line(&self, _names: &Names) -> String {
        self.line.clone()
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let version = || format!("{}\n", simulation.config().kafka);
        Ok(self.text.clone().unwrap_or_else(version).into())
    }
}
