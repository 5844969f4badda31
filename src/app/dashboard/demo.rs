//! The `kdrill record` command that renders a key script which the dashboard has saved.

use std::path::Path;

use crate::app::placement::ClusterOptions;
use crate::os::output::unused_names;
use crate::scenario::Source;
use crate::tui::run::Run;
use crate::tui::state::front_end::Origin;
use crate::tui::state::settings::{Setting, Settings, Switch};
use crate::tui::style::theme::Charset;

/// What the command line of a session had, beyond what its run knows.
#[derive(Clone, Copy)]
pub(super) struct Invocation<'a> {
    /// The arguments that select a rehearsal, or a scenario on another cluster.
    pub(super) arguments: Option<&'a str>,
    pub(super) config_file: Option<&'a Path>,
}

/// The command that renders the key script `file` of a session that began with `first`.
pub(super) fn command(
    first: &Run,
    (columns, rows): (u16, u16),
    file: &Path,
    invocation: Invocation<'_>,
) -> Result<String, String> {
    let model = &first.model;
    let is_recordable =
        model.lesson().is_none() && model.checklist().is_none() && first.other.is_none();
    let scenario = arguments(first, invocation)
        .filter(|_| is_recordable)
        .ok_or("`kdrill record` cannot open this kind of run; save it as a .cast or .gif file")?;
    let mut words = vec!["--size".to_owned(), format!("{columns}x{rows}")];
    let mut add = |flag: &str, value: String| words.extend([flag.to_owned(), value]);
    let settings = &model.settings;
    let config = invocation.config_file.filter(|it| it.is_file());
    if config.is_some() || settings.theme != Settings::default().theme {
        add("--theme", settings.get(Setting::Theme));
    }
    if settings.has_chosen_preset() && model.panes.layout.preset.is_none() {
        add("--preset", settings.get(Setting::Preset));
    }
    if let Some(config) = config {
        add("--config", config.display().to_string());
    }
    add("--keys", file.display().to_string());
    if let Some(output) = unused_names(&file.with_extension("cast")).next() {
        add("-o", output.display().to_string());
    }
    words.extend((model.theme.charset == Charset::Ascii).then(|| "--ascii".to_owned()));
    words.extend((settings.presenter == Switch::On).then(|| "--presenter".to_owned()));
    Ok(format!(
        "kdrill record {scenario} {}",
        shell_words::join(words)
    ))
}

/// The arguments that select the run's scenario, with secrets masked.
fn arguments(first: &Run, invocation: Invocation<'_>) -> Option<String> {
    if let Some(arguments) = invocation
        .arguments
        .filter(|_| first.model.front_end.origin == Origin::CommandLine)
    {
        return Some(arguments.to_owned());
    }
    let origin = &first.session.scenario().origin;
    let name = match &origin.source {
        Source::Path(path) => path.display().to_string(),
        Source::Embedded(name) => name.clone(),
        Source::Text { .. } => return None,
    };
    Some(ClusterOptions::default().arguments(&name, &origin.overrides))
}
