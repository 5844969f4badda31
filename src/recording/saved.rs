//! The dashboard's `save FILE.cast`, `.gif` and `.keys`. A recording is rendered from the same key
//! script that `.keys` gets.

use std::path::Path;

use super::director::Director;
use super::spec::{Encoding, RecordingSpec};
use super::{Script, transcribe};
use crate::os::Content;
use crate::os::output::Destination;
use crate::recording::screenshot::raster::Scale;
use crate::scenario::Scenario;
use crate::text::strings::escaped;
use crate::tui::frontend::input_log::InputLog;
use crate::tui::run::Run;

/// Writes the session to `wanted`, or to a numbered name if that exists. Returns the confirmation.
/// `command` gives the command that renders a key script, from its screen size and file.
pub(crate) fn save(
    log: &InputLog,
    run: &Run,
    (wanted, content): (&Path, Content),
    command: impl FnOnce((u16, u16), &Path) -> Result<String, String>,
) -> Result<String, String> {
    if run.model.is_secret(&run.session) {
        return Err("a demo names the incident; save it after the debrief".to_owned());
    }
    let (destination, file) = Destination::unused(wanted, content).map_err(|it| it.to_string())?;
    let secrets = transcribe::secrets(log, run);
    let script = transcribe::script(log, run, &secrets);
    let size = (run.model.area.width, run.model.area.height);
    if content == Content::Keys {
        let first = &log.first.session;
        let is_edit =
            |it: &Result<Scenario, String>| !it.as_ref().is_ok_and(|it| !first.is_edited_in(it));
        if first.scenario().snapshot.is_outdated() || log.loads.iter().any(is_edit) {
            return Err(
                "a key script cannot repeat an edit of the scenario; save a .cast or .gif file"
                    .to_owned(),
            );
        }
        let command = escaped(&command(size, &file)?);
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
    let script = Script::parse(&script).map_err(|it| it.to_string())?;
    let mut spec = RecordingSpec::new(size, run.model.settings.clone(), script);
    if content == Content::Gif {
        spec.encoding = Encoding::Gif {
            scale: Scale::default(),
            keeps_fps: false,
        };
    }
    let mut director = Director::of_session(first, log.loads.clone(), &spec);
    let Ok(bytes) = super::render(&mut director, &spec) else {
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
