//! The text of `kdrill --help`, with the subcommands grouped by task. clap can show only one group.

use clap::Command;

/// Takes the place of the options of a run, so that the help fits two screens of 80x24.
const FOOTER: &str = "
Examples (`kdrill run --help` lists the options and exit codes of a run):
  kdrill tour                       Watch the four main panes
  kdrill new -o mine.toml           Start a scenario of your own
  kdrill mine.toml --brief          Run it, and print the answer
";
const LINE_WIDTH: usize = 80;
/// The width of a subcommand's name with its margins.
const NAME_WIDTH: usize = 15;

/// A help template that lists the subcommands of `root` in order. One that has a
/// `subcommand_help_heading` begins a group.
pub(super) fn template(root: &Command) -> String {
    let styles = root.get_styles();
    let header = styles.get_header();
    let literal = styles.get_literal();
    let heading = |title: &str| format!("\n{header}{title}:{header:#}\n");
    let row = |name: &str, about: &str| {
        let lines = textwrap::wrap(about, LINE_WIDTH - NAME_WIDTH);
        let about = lines.join(&format!("\n{:NAME_WIDTH$}", ""));
        format!("  {literal}{name:0$}{literal:#}  {about}\n", NAME_WIDTH - 4)
    };
    let mut text = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    // `swarm` tests kdrill itself.
    for subcommand in root.get_subcommands().filter(|it| it.get_name() != "swarm") {
        text.extend(subcommand.get_subcommand_help_heading().map(heading));
        let about = subcommand.get_about().cloned().unwrap_or_default();
        text += &row(subcommand.get_name(), &about.to_string());
    }
    // clap adds this subcommand later.
    text += &row("help", "Print this message or the help of a subcommand");
    text + FOOTER
}
