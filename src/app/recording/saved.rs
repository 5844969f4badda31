//! The dashboard's `save FILE.cast`, `.gif` and `.keys`. A recording is rendered from the same key
//! script that `.keys` gets.

use std::path::{Path, PathBuf};

use super::director::Director;
use super::{Asciicast, Options, Request, Script, transcribe};
use crate::app::placement::ClusterOptions;
use crate::os::output::{Destination, has_extension, unused_names};
use crate::scenario::{Overrides, Scenario, Source};
use crate::sim::time::SimSpan;
use crate::text::strings::escaped;
use crate::tui::frontend::input_log::InputLog;
use crate::tui::run::Run;
use crate::tui::state::front_end::Origin;
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::{Setting, Settings, Switch};
use crate::tui::style::theme::Charset;

/// What the command line of a session had, beyond what its run knows.
#[derive(Clone, Copy)]
pub(crate) struct Invocation<'a> {
    /// The arguments that select a rehearsal, or a scenario on another cluster.
    pub(crate) arguments: Option<&'a str>,
    pub(crate) config_file: Option<&'a Path>,
}

/// Writes the session to `wanted`, or to a numbered name if that exists. Returns the confirmation.
pub(crate) fn save(
    log: &InputLog,
    run: &Run,
    wanted: &Path,
    invocation: Invocation<'_>,
) -> Result<String, String> {
    if run.model.is_secret(&run.session) {
        return Err("a demo names the incident; save it after the debrief".to_owned());
    }
    let file = unused_names(wanted)
        .next()
        .ok_or("no unused file name is available")?;
    let destination = Destination::file(&file).map_err(|it| it.to_string())?;
    let secrets = transcribe::secrets(log, run);
    let script = transcribe::script(log, run, &secrets);
    let size = (run.model.area.width, run.model.area.height);
    if has_extension(&file, "keys") {
        let first = &log.first.session;
        let is_edit =
            |it: &Result<Scenario, String>| !it.as_ref().is_ok_and(|it| !first.is_edited_in(it));
        if first.scenario().snapshot.is_outdated() || log.loads.iter().any(is_edit) {
            return Err(
                "a key script cannot repeat an edit of the scenario; save a .cast or .gif file"
                    .to_owned(),
            );
        }
        let command = escaped(&command(&log.first, size, &file, invocation)?);
        destination
            .write(&format!("# {command}\n{script}"))
            .map_err(|it| it.to_string())?;
        return Ok(format!(
            "saved {}; its first line is the command that renders it",
            file.display()
        ));
    }
    let mut first = log.first.clone();
    // Later input can show that something on an earlier screen is secret.
    *first.session.secrets() = secrets;
    first.share_secrets();
    let request = Request {
        scenario: PathBuf::new(),
        overrides: Overrides::default(),
        size,
        fps: super::FPS,
        speed: Speed::REAL,
        from: SimSpan::ZERO,
        to: None,
        settings: run.model.settings.clone(),
        script: Script::parse(&script).map_err(|it| it.to_string())?,
        journal: None,
        format: Asciicast::V2,
        output: Some(file.clone()),
    };
    let mut director = Director::of_session(first, log.loads.clone(), &request);
    let Ok(bytes) = super::render(&mut director, &request, &Options::default()) else {
        return Ok("interrupted; nothing was saved".to_owned());
    };
    destination
        .write_bytes(&bytes)
        .map_err(|it| it.to_string())?;
    let note = director
        .note()
        .map_or_else(String::new, |note| format!(", but {note}"));
    Ok(format!("saved {}{note}", file.display()))
}

/// The command that renders the key script `file` of a session that began with `first`.
fn command(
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
    for (flag, setting) in [("--theme", Setting::Theme), ("--marker", Setting::Marker)] {
        if config.is_some() || settings.get(setting) != Settings::default().get(setting) {
            add(flag, settings.get(setting));
        }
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
